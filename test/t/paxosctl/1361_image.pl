# Runs as root (scripts/test), or not at all: it makes roots and namespaces.
# Takes long.
# Needs the system's PostgreSQL.
#
# The image of containers/Containerfile on a stand-in for the official one, and its entry point as the first process of
# each node.  Every start gives a node a new address, and its name resolves only while it runs.
#
# IMAGE_CACHE names a directory that keeps the roots for the next run.
use strict;
use warnings;
use File::Basename;
use File::Path qw(remove_tree);
use lib dirname(__FILE__) . '/../../containers';
use Container;
use Image qw(must);
use PaxosCluster;
use PaxosCtl qw(slurp spew);
use Test::More;

my ($major) = must("$PaxosCluster::BINDIR/pg_config", '--version') =~ / (\d+)/;
plan skip_all => 'only root may make namespaces' if $> != 0 || system('unshare', '--net', '--mount', '--pid', '--fork', '--', 'true') != 0;
plan skip_all => "apt has no PostgreSQL $major" if !eval { must('apt-cache', 'show', "postgresql-server-dev-$major") };
if ($$ != 1)
{
	exec 'unshare', '--mount-proc', '--pid', '--fork', '--kill-child', '--', $^X, map({ "-I$_" } @INC), $0 or die "unshare: $!\n";
}

my $dir = "$ENV{PAXOS_WORK}/containers";
my $images = $ENV{IMAGE_CACHE} // "$dir/images";
remove_tree($dir);
mkdir $_ for $dir, $images;

# ---- the image, and one with a later version ----

my $image = Image->base($images, $major)->build("$ENV{PAXOS_TOP}/containers/Containerfile", $ENV{PAXOS_TOP}, $images, MAKE_OPTIONS => 'COPT=-O0');
like($image->run('paxos-entrypoint.sh --version'), qr/^postgres \(PostgreSQL\) $major/, 'the entry point passes options to postgres');
is($image->run('paxos-entrypoint.sh echo other'), "other\n", '... and runs other commands');

my $next = $image->derive("$images/next");
my $builder = $image->derive("$images/build");
$builder->run(qq{sed -i "s/^default_version.*/default_version = '$PaxosCluster::NEXT_EXTENSIONS[0]'/" /source/paxos_ext.control && }
	  . 'make -s -C /build -f /source/Makefile with_llvm=no COPT=-O0 PRETEND_NEXT=1 install DESTDIR=/next && '
	  . 'cd /build && rm paxos_ext.so src/base/version.o src/bin/paxosctl/paxosctl src/bin/paxosctl/options.o');
$next->copy($builder->{root}, "/next/usr/$_/postgresql", "/usr/$_/postgresql/") for qw(lib share);

# ---- the nodes ----

my $secret = 'b7e151628aed2a6abf7158809cf4f3c762e7160f38b4da56a784d9045190cfef';
Container::network($dir);
spew("$dir/secrets/cluster", "$secret\n");
spew("$dir/secrets/other", reverse($secret) . "\n");
spew("$dir/secrets/password", "the password\n");
spew("$dir/scripts/1.sql", <<'END');
CREATE TABLE item (id serial PRIMARY KEY, name text UNIQUE);
INSERT INTO item (name) VALUES ('seed');
CREATE ROLE web LOGIN PASSWORD 'of web';
GRANT ALL ON item, item_id_seq TO web;
END
spew("$dir/scripts/2.sh", qq{echo "log_statement = ddl" >>"\$PGDATA/postgresql.conf"\n});

my %env = (PAXOS_PEERS => 'db1,db2,db3', PAXOS_SECRET_FILE => '/secrets/cluster', PAXOS_SERVICE_NAMES => 'db', PGDATA => '/volume/data',
	POSTGRES_DB => 'app', POSTGRES_USER => 'shop', POSTGRES_PASSWORD_FILE => '/secrets/password', PGDATABASE => 'app', PGUSER => 'shop');

# Some start as root, as with the Compose file, and some as the user postgres, as with the chart.
my @all = map { Container->new("db$_", image => $image, env => \%env, user => $_ % 2 ? undef : 999) } 1 .. 5;
my ($db1, $db2, $db3, $db4, $db5) = @all;
my @three = ($db1, $db2, $db3);

sub probe { my ($c, @check) = @_; return ($c->execute(qw(paxosctl probe), @check))[0] }
sub sql { my ($c, $sql) = @_; return ($c->execute(qw(psql -XAtq -c), $sql))[1] }
sub says { my ($c, $pattern, $name) = @_; return ok(PaxosCluster::poll("$c->{name}: $pattern", sub { $c->output =~ $pattern }), $name) }
sub await_ready { my (@nodes) = @_; for my $c (@nodes) { PaxosCluster::poll("$c->{name} is ready", sub { probe($c) == 0 }) } return }

my ($cluster, @items);

# Each node writes a row, and each has all rows, in one cluster.
sub all_work
{
	my ($name, @nodes) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	await_ready(@nodes);
	$cluster //= sql($nodes[0], 'SELECT cluster_id FROM paxos.status');
	for my $c (@nodes)
	{
		push @items, "$c->{name}: $name";
		PaxosCluster::poll("a write on $c->{name}", sub { sql($c, "INSERT INTO item (name) VALUES ('$items[-1]') ON CONFLICT DO NOTHING") eq '' });
	}
	my $expected = join '|', $cluster, join(',', map { $_->{name} } @nodes), scalar @nodes, join ',', 'seed', @items;
	return is_deeply([ map { sql($_, q{SELECT cluster_id, (SELECT string_agg(name, ',' ORDER BY name) FROM paxos.members), voters,
		(SELECT string_agg(name, ',' ORDER BY id) FROM item) FROM paxos.status}) } @nodes ], [ ($expected) x @nodes ], $name);
}

# ---- any order of start ----

for my $order ([ 1, 2, 3 ], [ 2, 1, 3 ], [ 3, 2, 1 ])
{
	# The first has the defaults: the database and the role postgres.
	local @env{qw(POSTGRES_DB POSTGRES_USER PGDATABASE PGUSER)} = $order->[0] == 1 ? ('', '', 'postgres', 'postgres') : qw(app shop app shop);
	my @nodes = map { $all[ $_ - 1 ] } @$order;
	for my $c (@nodes[ 0, 1 ])
	{
		$c->start;
		says($c, qr/waiting for db\d:5432: (?:Name or service not known|Temporary failure)/, "order @$order: $c->{name} waits for a name that does not resolve");
		is(join(' ', map({ probe($c, $_) } qw(startup liveness readiness)), sql($c, 'SELECT count(*) FROM paxos.node')), '0 0 5 0', '... alive, not ready, and in no cluster');
	}
	$nodes[2]->start;
	all_work("order @$order forms one cluster", @three);
	next if $order->[0] == 3;
	for my $c (@three) { $c->crash; $c->lose_volume }
	($cluster, @items) = ();
}

is(sql($_, 'SHOW log_statement'), 'ddl', "the initialization scripts have run on $_->{name}") for @three;
is(($db1->execute('psql', '-XAtc', 'SELECT count(*) FROM item',
	"host=db hostaddr=$db2->{address} user=web password='of web' sslmode=verify-full sslrootcert=/volume/data/paxosctl/ca.crt"))[1], 4,
	'their role logs in, under the name of the service');
is(($db1->execute(qw(paxosctl doctor)))[0], 0, 'doctor finds no problem');
like(($db1->execute(qw(paxosctl restart)))[1], qr/Restart the container/, 'restart leaves that to the engine');
$db1->execute(qw(paxosctl renew));
like(must('openssl', qw(x509 -noout -ext subjectAltName -in), "$db1->{volume}/data/paxosctl/node.pem"), qr/DNS:db1, DNS:db$/, 'renew keeps the name of the service');
is(must('ps', '-o', 'uid=,comm=', '-p', $db1->{pid}) =~ s/\s+/ /gr, ' 999 paxosctl ', 'the first process has given up root');

# ---- failures ----

$db2->crash;
$db2->start;
all_work('a node that was killed returns at another address', @three);

$_->signal for @three;
is($_->ends, 0, "$_->{name} stops together with the others") for @three;
$_->start for reverse @three;
all_work('all three were stopped, and return at other addresses', @three);

$db3->crash;
$db3->lose_volume;
$db3->start;
all_work('a node has lost its volume', @three);

$_->crash for @three;
$db1->lose_volume;
$db1->start;
says($db1, qr/waiting for db\d:5432/, 'the first peer has lost its volume, and waits while it is alone');
$db3->start;
says($db1, qr/waiting for a member that can add this node/, '... and while the cluster has no majority');
is(sql($db1, 'SELECT count(*) FROM paxos.node'), 0, '... without forming a second one');
$db2->start;
all_work('... and then replaces itself', @three);

for my $c ($db1, $db3) { $c->crash; $c->lose_volume; $c->start }
says($db1, qr/waiting for a member that can add this node; db2/, 'two volumes are lost, and their nodes wait');
my ($code, $said) = $db2->execute(qw(paxosctl recover --accept-loss));
is($code, 0, '... until the survivor is recovered') or diag($said);
undef $cluster;
all_work('... and then join it', @three);

# ---- a wrong secret ----

$db2->stop;
$db2->{env} = { %env, PAXOS_SECRET_FILE => '/secrets/other' };
is($db2->start->ends, 1, 'a member does not start with a wrong secret');
like($db2->output, qr/\Apaxosctl: error: wrong secret\n/, '... and says so');
$db2->lose_volume;
my $members = sql($db1, 'SELECT array_agg(node_id ORDER BY node_id) FROM paxos.members');
says($db2->start, qr/error: wrong secret: this node and db3:5432/, 'nor does an empty node join with it');
is(sql($db2, 'TABLE item') . ' ' . probe($db2), '1|seed 5', '... or get any data');
is(sql($db1, 'SELECT array_agg(node_id ORDER BY node_id) FROM paxos.members'), $members, '... or change the members');
$db2->stop;
$db2->{env} = \%env;
$db2->start;
all_work('it joins with the right secret', @three);

# ---- a rolling change of the image, under load ----

# Each writer has a list of hosts, and prints the rows whose commit was acknowledged.
spew("$dir/secrets/load", <<'END');
for writer in 1 2 3; do
	i=0
	while [ ! -e /volume/stop ]; do
		i=$((i + 1))
		psql -XAtq -c BEGIN -c '\echo begun' -c "INSERT INTO entry VALUES ($writer, $i)" -c 'UPDATE total SET n = n + 1' -c COMMIT -c "\echo written $writer $i" -v ON_ERROR_STOP=1 \
			"host=db$writer,db$((writer % 3 + 1)) password='the password' target_session_attrs=read-write connect_timeout=5" || echo failed
	done &
done
wait
END
is(sql($db1, 'CREATE TABLE entry (writer int, i int, PRIMARY KEY (writer, i)); CREATE TABLE total (id int PRIMARY KEY, n int); INSERT INTO total VALUES (1, 0)'), '', 'tables for the load');
my $client = Container->new('client', image => $image, env => \%env)->start('sh', '/secrets/load');
sub written { return scalar(() = $client->output =~ /^written/mg) }
sub await_load { my $before = written(); return PaxosCluster::poll('more writes', sub { written() > $before + 20 }) }

for my $c (reverse @three)
{
	await_load();
	is(sql($db3, q{SELECT extversion FROM pg_extension WHERE extname = 'paxos_ext'}), $PaxosCluster::EXTENSION, 'the extension stays as it is while a member runs the old image');
	is($c->stop, 0, "$c->{name} stops");
	like($c->output, qr/paxosctl: draining\n(?!.*paxosctl: (?:error|warning))/s, '... after draining');
	$c->{image} = $next;
	await_ready($c->start);
}
says($_, qr/the extension has been updated/, "$_->{name} has updated the extension") for @three;
await_load();
spew("$client->{volume}/stop", '');
$client->ends;
note(written() . ' transactions');

# A connection can be turned away before its first statement, but no transaction that has begun may fail.
my $turned_away = qr/this node is draining|the database system is|due to administrator command/;
is(join('', grep { /ERROR|FATAL/ && !/$turned_away/ } split /^/, $client->output), '', 'clients are only turned away');
is(scalar(() = $client->output =~ /begun/g), written(), 'no transaction has failed');
is(sql($_, 'SELECT count(*), (SELECT n FROM total) FROM entry'), written() . '|' . written(), "$_->{name} has exactly the acknowledged ones") for @three;
all_work('the cluster runs the new image', @three);

# ---- growing ----

# As in a StatefulSet, the new nodes start while the old ones still have the short list.
$env{PAXOS_PEERS} = 'db1,db2,db3,db4,db5';
$_->{image} = $next for $db4, $db5;
$_->start for $db4, $db5;
all_work('the cluster has grown to five', @all);
$db1->stop;
$db1->start('-c', 'max_connections=120');
all_work('an old node restarts with the long list', @all);
is(sql($db1, 'SHOW max_connections'), 120, '... and an argument for the server');

# ---- the secret ----

my $processes = join '', map { slurp($_) } glob '/proc/[0-9]*/{cmdline,environ}';
like($processes, qr/PAXOS_SECRET_FILE/, "the nodes' processes can be seen");
is(index($processes, $secret), -1, 'the secret is in no command line or environment');
my $views = sql($db1, q{SELECT string_agg(query_to_xml(format('TABLE %I.%I', schemaname, viewname), true, true, '')::text, '') FROM pg_views
	WHERE schemaname = 'paxos' OR viewname IN ('pg_settings', 'pg_file_settings', 'pg_stat_activity', 'pg_shadow', 'pg_hba_file_rules')});
like($views, qr/paxos_node.*db5|db5.*paxos_node/s, 'the views can be read');
is(index($views, $secret), -1, '... and none has the secret');
$_->signal for @all;
is($_->ends, 0, "$_->{name} stops") for @all;
is(system('grep', '-rqF', $secret, map { @$_{qw(volume log)} } @all) >> 8, 1, 'nor has any log or volume');

remove_tree(Test::More->builder->is_passing ? $dir : "$dir/images");
done_testing;
