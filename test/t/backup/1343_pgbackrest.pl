# The recipe with pgBackRest of docs/recovery.md: backups go on when a server is replaced, a table is fetched from a point in
# time beside the cluster, and one node's backup grows into a new cluster on other servers.
# Needs the system's PostgreSQL.
use strict;
use warnings;
use File::Path qw(make_path);
use PaxosCtl;
use PaxosPages;
use Test::More;

system('pgbackrest', 'version') == 0 or BAIL_OUT('pgBackRest is not installed');
my $c = empty_servers(5);
my ($db1, $db2, $db4, $db5, $db6) = $c->nodes;
my $dir = $c->{dir};
my $manual = PaxosPages->new($c, 'recovery');
my $plain = slurp($db4->datadir . '/postgresql.conf');

# Each server has its own /etc, host name and port.
sub localized
{
	my ($n, $text) = @_;
	my %here = (
		'/etc/pgbackrest.conf' => "$n->{dir}/pgbackrest.conf",
		'/etc/cron.d/pgbackrest' => "$n->{dir}/crontab",
		'/etc/postgresql/15/main' => $n->datadir,
		'/var/lib/postgresql/15/main' => $n->datadir,
		'/usr/lib/postgresql/15/bin' => $PaxosCluster::BINDIR,
		'/backup' => "$dir/backup",
		'$(hostname)' => "db$n->{number}",
		"[global]\n" => "[global]\nlock-path=$n->{dir}/lock\nlog-level-file=off\nrepo1-bundle=y\ncompress-type=lz4\nstart-fast=y\n",
		"\npg1-path=" => "\npg1-port=$n->{port}\npg1-socket-path=$dir\npg1-user=postgres\npg1-path=",
		'pgbackrest ' => "pgbackrest --config=$n->{dir}/pgbackrest.conf ",
		%{ $n->{replace} // {} });
	my $examples = join '|', map { quotemeta } sort { length $b <=> length $a } keys %here;
	return $text =~ s/($examples)/$here{$1}/gr;
}

sub shell
{
	my ($n, $name, $text, %env) = @_;
	my $r = finish_program(start_program($n, [ 'sh', '-c', $text ], env => \%env));
	return is($r->{code}, 0, "server $n->{number}: $name") || die "$r->{out}\n$r->{err}\n";
}

sub run_job
{
	my ($n) = @_;
	my ($stanza, $job) = slurp("$n->{dir}/crontab") =~ /^PGBACKREST_STANZA=(\S+)\n(?:\S+ ){5}postgres (.*)/;
	return shell($n, 'the scheduled job', $job, PGBACKREST_STANZA => $stanza);
}

sub set_up_backups
{
	my ($n) = @_;
	make_path($n->datadir . '/conf.d');
	$n->conf("include_dir = 'conf.d'\nunix_socket_directories = '$dir'");
	spew($_, slurp($_) . "\nlocal all postgres trust\n") for $n->datadir . '/pg_hba.conf';
	shell($n, 'backups are set up', "set -e\n" . localized($n, $manual->take('cron.d')->{text}));
	return run_job($n);
}

sub archive_all
{
	my ($n) = @_;
	$n->sql('CHECKPOINT');
	return shell($n, 'the WAL is archived', localized($n, "pgbackrest --stanza=db$n->{number} check"));
}

# ---- a cluster with backups ----
ctl_ok($db1, [ 'init', @here, qw(--name db1 --dbname app --replicate-database --restart) ], 'init');
join_cluster($db2, invite($db1), qw(--name db2));
join_cluster($db6, invite($db1), qw(--name db3));
$c->{database} = 'app';
$db1->sql(q{CREATE ROLE web; CREATE TABLE orders (id serial PRIMARY KEY, item text); ALTER TABLE orders OWNER TO web;
	INSERT INTO orders (item) SELECT 'item ' || g FROM generate_series(1, 1000) g;
	CREATE TABLE seat (id int PRIMARY KEY, holder text)});
set_up_backups($_) for $db1, $db2;

# ---- db1 is replaced by a server of the same name ----
my $authority = slurp($db2->datadir . '/paxosctl/ca.crt');
spew($_, slurp($_) =~ s/^include_dir.*//mgr . "\n") for $db1->datadir . '/postgresql.conf';
$manual->erase($db1);
$db2->sql(q{INSERT INTO seat VALUES (1, 'ada')});
archive_all($db2);
join_cluster($db1, ctl_ok($db2, [qw(replace db1)], 'replace')->{out}, qw(--name db1));
set_up_backups($db1);

# ---- yesterday's table ----
$db1->sql(q{INSERT INTO orders (item) VALUES ('after the backup')});
my $contents = q{SELECT count(*), md5(string_agg(o::text, ',' ORDER BY id)), (SELECT tableowner FROM pg_tables WHERE tablename = 'orders') FROM orders o WHERE item IS NOT NULL};
my $expected = $db2->sql($contents);
$db2->{replace} = { '2030-01-01 12:00:00+00' => $db2->sql('SELECT now()') };
$db2->sql('DELETE FROM seat');
archive_all($db2);

my $copy = bless { cluster => $c, number => 'copy', dir => "$dir/opened", running => 1 }, ref $db2;
make_path($copy->{dir});
symlink "$dir/backup/copy", $copy->datadir or die "symlink: $!\n";
push @{ $c->{copies} }, $copy;
my (undef, @commands) = split /\n/, $manual->take('--type=time')->{text};
cmp_ok(scalar @commands, '<=', 5, 'at most five commands');
for my $command (@commands)
{
	shell($db2, $command, localized($db2, $command), PGHOST => '127.0.0.1', PGPORT => $db2->{port});
	$copy->{pid} = $copy->postmaster_pid;
}
$copy->{running} = 0;
is($db1->sql('TABLE old_seat; SELECT count(*) FROM seat'), "1|ada\n0", 'all nodes have the old rows beside the new ones');
is(join(' ', glob "$dir/backup/repo/archive/db2/*/00000002*"), '', 'the copy has archived nothing');

ctl_fails($db2, [qw(recover --accept-loss)], 1, qr/the cluster has a quorum/, 'a cluster that works is not recovered');
$_->kill9 for $db1, $db2;
$manual->erase($db6);

# ---- all servers are lost ----
(undef, @commands) = split /\n/, $manual->take('--force restore')->{text};
cmp_ok(scalar @commands, '<=', 5, 'five commands');
$db4->stop;
spew("$db4->{dir}/pgbackrest.conf", slurp("$db2->{dir}/pgbackrest.conf") =~ s/^\[db2\].*//msr);

# As on Debian, the new server starts with a configuration file of its own, which knows nothing of paxos_ext.
spew("$db4->{dir}/postgresql.conf", "$plain\n");
$db4->{replace} = {
	'pg_ctlcluster 15 main start' => "pg_ctl start -s -l '" . $db4->logfile . "' -o '-c config_file=$db4->{dir}/postgresql.conf'",
	'--address db4.example.org' => "@here --name db4",
	map { ("ssh root\@$_->[0].example.org paxosctl join" => "paxosctl join @here --name $_->[0] -D '" . $_->[1]->datadir . "'") } [ db5 => $db5 ], [ db6 => $db6 ]
};
for my $command (@commands)
{
	$db4->{running} = 1 if $command =~ /start$/;
	shell($db4, $command, localized($db4, $command));
	$_->{pid} = $_->postmaster_pid for $db5, $db6;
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
is(slurp($db6->datadir . '/paxosctl/ca.crt'), $authority, 'the authority is that of the backup');
$db4->kill9;
is($db5->sql('DELETE FROM orders WHERE id = 1 RETURNING id'), 1, 'the cluster survives the restored server');

done_testing;
