# The settings of a replicated database, each by itself, beside a member that runs release 1.1.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $released = $ENV{PAXOS_RELEASED_BINDIR} or die "PAXOS_RELEASED_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 2, builds => [ $released, $released ]);
my ($new, $old) = $c->nodes;
$old->sql('CREATE TABLE t (id serial PRIMARY KEY, n int) USING paxos; INSERT INTO t VALUES (1, 0)');
$new->restart_with(undef);
$c->await_followers;
$new->sql('ALTER EXTENSION paxos_ext UPDATE');

my $columns = 0;
for my $leader ($old, $new)
{
	my $where = 'node ' . $leader->id . ' leads';
	$c->await_leader->sql("SELECT paxos_transfer_leadership('" . $leader->id . "')");
	$c->await_followers;
	$new->fails(q{SET paxos.sequences = ordered; CREATE TABLE u (id serial) USING paxos}, '55000', qr/ordered sequences/,
		"$where: ordered sequences are refused");
	$new->fails("SET paxos.row_locks = cluster; SET paxos.statement_timeout = '3s'; $_", '55000', qr/row locks/, "$where: so are row locks")
	  for 'UPDATE t SET n = 1 WHERE id = 1', 'BEGIN; UPDATE t SET n = 1; COMMIT';

	my $column = 'c' . ++$columns;
	my $locked = $new->try("SET paxos.table_locks = cluster; ALTER TABLE t ADD $column int");
	ok($locked->{ok}, "$where: DDL leaves the old node out of its table lock");
	ok($new->try(q{SET paxos.table_locks = cluster; SET paxos.statement_timeout = '10s'; SELECT pg_sleep(1.5); BEGIN; LOCK t})->{ok},
		"$where: the node does not take itself for unfit an election timeout later");

	$old->sql("UPDATE t SET n = 10 + $columns");
	is($new->sql(<<"END"), 10 + $columns, "$where: transparent reads work");
SET paxos.read_consistency = linearizable; SET paxos.transparent_reads = on;
CREATE TABLE $column (a int) USING paxos;
BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT n FROM t; COMMIT;
END
}
$c->same_everywhere('SELECT * FROM t', 'the nodes are equal');

done_testing;
