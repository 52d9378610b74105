# An error does not quote a hidden column that has been dropped since the command failed (src/formats/tables/readable.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $m) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
$n->sql(<<'SQL');
CREATE TABLE card (id int PRIMARY KEY, n int CHECK (n >= 0)) USING paxos;
INSERT INTO card VALUES (1, 0);
GRANT SELECT (id, n), UPDATE (n) ON card TO app;
SQL
my $learner = $n->worker_pid('learner');
my $session = $n->session(user => 'app');
$session->query('SET paxos.row_locks = local');    # DDL overtakes its statements
for my $sql (
	'UPDATE card SET n = -1 WHERE id = 1',
	q{SELECT paxos_update_if('card', '{"id": 1}', '{"n": -1}', '{}')},
	q{SELECT paxos_txn('[]', '[{"op": "update", "table": "card", "key": {"id": 1}, "set": {"n": -1}}]', '[]')})
{
	like($session->query($sql), qr/Failing row contains/, "$sql: the role sees a row that it may read");
	$n->sql(q{ALTER TABLE card ADD pin text DEFAULT 'secret'});
	my $applied = $m->sql_after_barrier('SELECT applied FROM paxos.status');
	PaxosCluster::stand_still($learner);
	$session->ask($sql);
	$m->poll_sql("SELECT applied > $applied FROM paxos.status");
	PaxosCluster::stand_still($session->{pid});
	kill 'CONT', $learner;
	$m->sql('SET paxos.row_locks = local; ALTER TABLE card DROP pin');
	$n->sql('SELECT paxos_barrier()');
	kill 'CONT', $session->{pid};
	my $error = $session->answer;
	like($error, qr/violates check constraint/, 'the command fails');
	unlike($error, qr/secret/, 'without the dropped column');
}
$session->close;

done_testing;
