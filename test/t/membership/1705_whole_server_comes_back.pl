# A server with further databases comes back: with copied files, behind the cut of the root's log, and without its file of places.
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = whole_cluster(room => 2);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql(q{SELECT paxos_transfer_leadership('node1'); CREATE DATABASE a; CREATE DATABASE b});
$n1->sql("CREATE TABLE t (v text); INSERT INTO t VALUES ('$_')", database => $_) for qw(a b);

sub contents { await_databases('a b', $n3); return join ' ', map { $n3->sql('TABLE t', database => $_) } qw(a b); }

sub copy_files
{
	my $dir = $n3->datadir;
	$n3->stop;
	system('cp', '-a', $dir, "$dir.new") == 0 && system('rm', '-r', $dir) == 0 && rename("$dir.new", $dir) or die "could not copy $dir\n";
	$n3->start;
	$n3->poll_sql(q{SET paxos.read_consistency = local; SELECT count(*) FROM paxos.databases WHERE membership = 'fenced'}, 3);
}

copy_files();
$n3->sql('SELECT paxos_trust_node(true)');
is(contents(), 'a b', 'paxos_trust_node() covers all databases');

copy_files();
$n3->sql('CALL paxos_rejoin()');
is(contents(), 'a b', 'so does the rejoin of a quarantined server');
$n1->poll_sql('SELECT count(*) FROM paxos.databases WHERE members = 3 AND voters = 3', 3);

$n3->stop;
$n1->sql('DROP DATABASE a; CREATE ROLE keeper; CREATE DATABASE a OWNER keeper');
$n1->sql(q{CREATE TABLE t (v text); INSERT INTO t VALUES ('new'); ALTER TABLE t OWNER TO keeper}, database => 'a');
my $slot = $n1->sql('SELECT paxos_barrier()');
$n1->sql("SELECT paxos_kv_put('k', '$_')") for 1 .. 10;
$c->cut_logs($slot, $n1, $n2);
$n3->start;
await_in($n3, 'a', 'SELECT v, tableowner FROM t, pg_tables WHERE tablename = \'t\'', 'new|keeper');
is(contents(), 'new b', 'a snapshot of the root tells a database from its successor');

$n3->stop;
unlink $n3->datadir . '/paxos_places' or die $!;
$n3->start;
is(contents(), 'new b', 'databases get their places back');

# ---- the origin of DROP ROLE dies while its DDL pause lasts ----
$n1->sql('CREATE ROLE doomed');
my $session = $n3->session;
$session->query('BEGIN; DROP ROLE doomed');
my ($first, $second) = split /\n/, $n3->sql(q{SELECT name FROM paxos.server_database WHERE number <> 0});
my $epoch = 'SELECT coalesce(max(announced), 0) FROM paxos.role_order';
my $before = $n1->sql($epoch, database => $first);
PaxosCluster::stand_still(worker_of($n3, 'proposer', $second));
$session->ask('COMMIT');
await_in($n1, $first, $epoch, $before + 1);
$n3->kill9;
await_in($n1, $first, 'GRANT SELECT ON t TO doomed; SELECT true');
is($n2->sql(q{SELECT has_table_privilege('doomed', 't', 'SELECT')}, database => $first), 't', 'a launcher releases a DDL pause that has been left behind');

done_testing();
