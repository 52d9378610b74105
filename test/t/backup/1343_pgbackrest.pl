# One node's pgBackRest backup grows into a new cluster on other servers, with the commands of docs/recovery.md.
# Needs the system's PostgreSQL.
use strict;
use warnings;
use PaxosCtl;
use PaxosPages;
use Test::More;

my $c = empty_servers(5);
my ($db1, $db2, $db4, $db5, $db6) = $c->nodes;
my $dir = $c->{dir};
my @options = ("--config=$dir/pgbackrest.conf", '--stanza=app');

sub configure_for
{
	my ($n) = @_;
	my @paths = map { "$_-path=$dir/$_" } qw(repo1 log lock spool);
	return spew("$dir/pgbackrest.conf", join "\n", '[global]', @paths, 'log-level-file=off', 'repo1-retention-full=1', 'repo1-bundle=y', 'compress-type=lz4',
		'start-fast=y', '[app]', 'pg1-path=' . $n->datadir, "pg1-port=$n->{port}", "pg1-socket-path=$dir", "pg1-user=postgres\n");
}

sub pgbackrest
{
	my ($command) = @_;
	system('pgbackrest', @options, $command) == 0 or die "pgbackrest $command has failed\n";
	return;
}

# ---- a cluster, and a backup of db2 ----
configure_for($db2);
my $plain = slurp($db4->datadir . '/postgresql.conf');
$db2->conf("unix_socket_directories = '$dir'\narchive_mode = on\narchive_command = 'pgbackrest @options archive-push %p'");
spew($_, "local all postgres trust\n" . slurp($_) . "\n") for $db2->datadir . '/pg_hba.conf';
$db2->restart;
pgbackrest('stanza-create');
ctl_ok($db1, [ 'init', @here, qw(--dbname app --replicate-database --restart) ], 'init');
join_cluster($db2, invite($db1));
$c->{database} = 'app';
$db1->sql(q{CREATE ROLE web; CREATE TABLE orders (id serial PRIMARY KEY, item text); ALTER TABLE orders OWNER TO web;
	INSERT INTO orders (item) SELECT 'item ' || g FROM generate_series(1, 1000) g});
pgbackrest('backup');
$db1->sql(q{INSERT INTO orders (item) VALUES ('after the backup')});
my $contents = q{SELECT count(*), md5(string_agg(o::text, ',' ORDER BY id)), (SELECT tableowner FROM pg_tables WHERE tablename = 'orders') FROM orders o WHERE item IS NOT NULL};
my $expected = $db2->sql($contents);
$db2->sql('CHECKPOINT');
pgbackrest('check');

ctl_fails($db2, [qw(recover --accept-loss)], 1, qr/the cluster has a quorum/, 'a cluster that works is not recovered');
my $authority = slurp($db2->datadir . '/paxosctl/ca.crt');
$_->kill9 for $db1, $db2;

# ---- the manual ----
my (undef, @commands) = split /\n/, PaxosPages->new($c, 'recovery')->take('pgbackrest')->{text};
cmp_ok(scalar @commands, '<=', 5, 'five commands');
$db4->stop;
configure_for($db4);

# As on Debian, the new server starts with a configuration file of its own, which knows nothing of paxos_ext.
spew("$db4->{dir}/postgresql.conf", "$plain\n");
my %here = (
	'pgbackrest --stanza=app' => "pgbackrest @options",
	'pg_ctlcluster 15 main start' => "pg_ctl start -s -l '" . $db4->logfile . "' -o '-c config_file=$db4->{dir}/postgresql.conf'",
	'--address db4.example.org' => "@here --name db4",
	map { ("ssh root\@$_->[0].example.org paxosctl join" => "paxosctl join @here --name $_->[0] -D '" . $_->[1]->datadir . "'") } [ db5 => $db5 ], [ db6 => $db6 ]);
my $examples = join '|', map { quotemeta } keys %here;
for my $command (@commands)
{
	$db4->{running} = 1 if $command =~ /start$/;
	my $r = finish_program(start_program($db4, [ 'sh', '-ec', $command =~ s/($examples)/$here{$1}/gr ]));
	$_->{pid} = $_->postmaster_pid for $db5, $db6;
	is($r->{code}, 0, $command) or die "$r->{out}\n$r->{err}\n";
}

my $highest = 1001;
for my $n ($db4, $db5, $db6)
{
	is($n->sql($contents), $expected, "server $n->{number} has the backup and the archive");
	my $id = $n->sql('INSERT INTO orders DEFAULT VALUES RETURNING id');
	cmp_ok($id, '>', $highest, 'and writes, with new numbers');
	$highest = $id;
}
is($db5->sql(q{SELECT string_agg(name, ' ' ORDER BY name) FROM paxos.members WHERE voter}), 'db4 db5 db6', 'the members are the new servers');
is(slurp($db6->datadir . '/paxosctl/ca.crt'), $authority, 'clients keep their root certificate');
$db4->kill9;
is($db5->sql('DELETE FROM orders WHERE id = 1 RETURNING id'), 1, 'the cluster survives the restored server');

done_testing;
