# A node is killed after each step of a transaction that changes roles and a further database.  All nodes have all of it, or nothing.
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = whole_cluster(room => 2, conf => "max_prepared_transactions = 5\n");
my ($n1, $n2, $n3) = $c->nodes;
my @d = (database => 'd');
my @e = (database => 'e');
$n1->sql(q{SELECT paxos_transfer_leadership('node1'); CREATE DATABASE d; CREATE DATABASE e; CREATE ROLE gate});

# Returns when node 3 has prepared the write set, and waits for the session that is returned first.
sub begin_step
{
	my ($step) = @_;
	$n1->sql("CREATE ROLE old$step");
	my ($gate, $s) = ($n1->session, $n3->session(@d));
	$gate->query('BEGIN; ALTER ROLE gate LOGIN');
	is($s->query("BEGIN; CREATE ROLE new$step; ALTER ROLE gate CREATEDB; CREATE TABLE t$step AS SELECT 1 AS id; GRANT SELECT ON t$step TO new$step; DROP ROLE old$step"),
		'', "the statements of transaction $step");
	$s->ask('COMMIT');
	$n3->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'paxos role statement'}, 1);
	await_in($n1, 'd', 'SELECT count(*) FROM paxos.prepared', 1);
	return ($gate, $s);
}

sub ends_as
{
	my ($step, $wanted, $name) = @_;
	my $state = "SELECT concat(to_regrole('new$step') IS NOT NULL, to_regrole('old$step') IS NULL,"
	  . " EXISTS (SELECT FROM pg_class WHERE relname = 't$step' AND relacl::text ~ 'new$step=r'), (SELECT count(*) FROM paxos.prepared))";
	await_in($_, 'd', $state, "${wanted}0") for $n1, $n2;
	$n1->poll_sql('SELECT count(*) FROM paxos.role_decision WHERE committed', 0);
	$n3->start;
	await_databases('d e', $n3);
	await_in($n3, 'd', $state, "${wanted}0");
	pass($name);
}

my ($gate, $s) = begin_step(1);
$n3->kill9;
$gate->query('ROLLBACK');
ends_as(1, 'fff', 'killed after the write set is prepared: nothing');

($gate, $s) = begin_step(2);
PaxosCluster::stand_still(worker_of($n3, 'proposer', 'd'));
$gate->query('ROLLBACK');
$n1->poll_sql('SELECT count(*) FROM paxos.role_decision WHERE committed', 1);
$n3->kill9;
is($n1->sql('SET paxos.read_consistency = local; SELECT count(*) FROM paxos.prepared', @d), 1, 'the root has committed, and the set is still prepared');
ends_as(2, 'ttt', 'killed then: all');

$n1->sql(q{BEGIN; CREATE TABLE blocker (); PREPARE TRANSACTION 'blocker'}, @e);
($gate, $s) = begin_step(3);
$gate->query('ROLLBACK');
await_in($n1, 'd', q{SELECT to_regclass('t3') IS NOT NULL});
$n3->kill9;
is($n1->sql(q{SELECT to_regrole('old3')}), 'old3', 'the set is finished, and the role is not yet dropped');
$n1->sql(q{ROLLBACK PREPARED 'blocker'}, @e);
ends_as(3, 'ttt', 'killed then: all');

is(join(',', map { $_->sql('SELECT bool_or(committed) FROM paxos.role_decision') } $c->nodes), 'f,f,f', 'only aborts are remembered');

done_testing();
