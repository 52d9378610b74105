# A replicated server from its beginning to its end: "postgres", paxosctl activity, a major upgrade, and the way back.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = empty_servers(3);
my ($n1, $n2, $n3) = $c->nodes;
my @databases = qw(app postgres shop);
sub in_each { my ($n, @query) = @_; return join ' ', map { psql($n, $_, @query) } @databases }
sub program { my ($n, @command) = @_; return finish_program(start_program($n, [ 'env', '-C', $n->{dir}, @command ], env => { PGHOST => '127.0.0.1', PGPORT => $n->{port} })) }
my $write = 'INSERT INTO t DEFAULT VALUES; SELECT count(*) FROM t';
my $extensions = q{SELECT count(*) FROM pg_extension WHERE extname = 'paxos_ext'};

# ---- postgres ----

ctl_ok($n1, [ 'init', @here, qw(-d app --replicate-server --max-databases 2 --restart) ], 'init');
$c->{database} = 'app';
psql($n1, 'app', 'CREATE DATABASE shop');
in_each($n1, 'CREATE EXTENSION citext; CREATE TABLE t (id serial PRIMARY KEY, name citext); INSERT INTO t DEFAULT VALUES');

my $token = invite($n1);
psql($n2, 'postgres', 'CREATE EXTENSION citext');
ctl_fails($n2, [ 'join', @here ], 1, qr/has its own database "postgres".*extension citext/s, 'a server that uses its "postgres" cannot join', input => $token);
psql($n2, 'postgres', 'DROP EXTENSION citext');
ctl_fails($n2, [ 'join', @here ], 3, qr/must be restarted/, 'an empty one is no obstacle', input => $token);
$n2->restart;
my $monitor = $n2->session(database => 'postgres');
join_cluster($n2, $token);
is(psql($n2, 'app', "SELECT count(*) FROM pg_stat_activity WHERE pid = $monitor->{pid}"), 0, '... nor is a session in it, which is ended');

psql($n3, 'template1', q{DROP DATABASE postgres; CREATE DATABASE postgres TEMPLATE template0 ENCODING LATIN1 LOCALE 'C'});
join_cluster($n3, invite($n1));
is(psql($n3, 'postgres', 'SHOW server_encoding'), psql($n1, 'postgres', 'SHOW server_encoding'), '... nor another encoding');
is(in_each($n3, $write), '2 2 2', '"postgres" is replicated like the others');

# ---- activity ----

my $forgotten = $n3->session(database => 'shop');
$forgotten->query('BEGIN; SELECT FROM t');
my $migration = $n2->start_sql('ALTER TABLE t ADD note text', database => 'shop', name => 'migration');
my $blocker = $n3->sql('SELECT node_id FROM paxos.status') . ":$forgotten->{pid}";
ok( PaxosCluster::poll('the blocker', sub {
	my @waiting = grep { ($_->{application_name} // '') eq 'migration' } @{ paxosctl($n1, [qw(activity --json)])->{json}{sessions} };
	return grep { "$_->{node_id}:$_->{pid}" eq $blocker } map { @{ $_->{blocked_by} } } @waiting;
}), 'activity names a blocker in a further database');
$forgotten->close;
$n2->finish_sql($migration);

# ---- the major upgrade of the manual, to the same release ----

ctl_ok($n3, ['leave'], 'leave');
psql($n3, 'shop', 'SET paxos.closed = off; SET paxos.ddl = tables; CREATE TABLE kept AS SELECT 7');
psql($n3, 'app', 'DROP EXTENSION paxos_ext CASCADE');
is(in_each($n3, $extensions), '0 0 0', 'DROP EXTENSION covers all databases');
like(try_psql($n3, 'shop', 'TABLE kept')->{err}, qr/is closed on this server/, '... which stay closed');
is(program($n3, qw(pg_dumpall -f all.sql))->{err}, '', 'pg_dumpall');

my $data = $n3->datadir;
my ($encoding, $locale, $checksums) = split /\|/, psql($n3, 'template1',
	q{SELECT pg_encoding_to_char(encoding), datcollate, current_setting('data_checksums') FROM pg_database WHERE datname = 'template0'});
my @checksums = $checksums eq 'on' ? '--data-checksums' : psql($n3, 'template1', 'SHOW server_version_num') >= 180000 ? '--no-data-checksums' : ();
$n3->stop;
spew("$data/pg_hba.conf", slurp("$data/pg_hba.conf") . "\nlocal all postgres trust\n");
for my $step (
	[ qw(initdb -N -U postgres -D), "$data.new", "--encoding=$encoding", "--locale=$locale", @checksums ],
	[ qw(env -u PGHOST pg_upgrade -N -U postgres -b), $PaxosCluster::BINDIR, '-d', $data, '-D', "$data.new", '-p', $n3->{port}, '-P', $n3->{port} ],
	[ qw(cp -a -t), "$data.new", glob("$data/p*.conf"), "$data/paxosctl" ],
	[ 'mv', $data, "$data.old" ],
	[ 'mv', "$data.new", $data ])
{
	my $r = program($n3, @$step);
	die "@$step:\n$r->{out}\n$r->{err}\n" if $r->{code};
}
$n3->start;
join_cluster($n3, invite($n1));
is(in_each($n3, $write), '3 3 3', 'the upgraded server has all databases again');
is(psql($n3, 'shop', 'TABLE kept'), 7, '... and its local table');

ctl_ok($n2, ['leave'], 'another server leaves');
psql($n2, 'app', 'DROP EXTENSION paxos_ext CASCADE');
join_cluster($n2, invite($n1));
is(in_each($n2, $write), '4 4 4', '... and comes back without an upgrade');

# ---- the way back ----

for my $n ($n3, $n2)
{
	ctl_ok($n1, [ 'remove', $n->sql('SELECT name FROM paxos.members WHERE self') ], 'remove');
	$n->stop;
}
psql($n1, 'shop', 'CREATE VIEW v AS SELECT can_write FROM paxos_health()');
like(try_psql($n1, 'app', 'SELECT paxos_detach_database(); DROP EXTENSION paxos_ext')->{err}, qr/WARNING: .*"shop" keeps extension.*view (?:public\.)?v /s,
	"a user's object keeps the extension");
is(in_each($n1, $extensions), '0 0 1', '... which is gone from the other databases');
is(in_each($n1, "CREATE TABLE more (); $write"), '5 5 5', 'all are ordinary databases');

done_testing;
