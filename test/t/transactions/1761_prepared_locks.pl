# A prepared transaction keeps its locks on all nodes, and those who meet them wait (src/log/replicated/pins.c).
# test/sim/prepared.c tests the rule.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "max_prepared_transactions = 4\ndeadlock_timeout = '200ms'\n");
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql(<<'SQL');
CREATE TABLE t (id int PRIMARY KEY, n int NOT NULL DEFAULT 0, u int UNIQUE) USING paxos;
CREATE TABLE child (id int PRIMARY KEY, t int REFERENCES t) USING paxos;
INSERT INTO t SELECT generate_series(1, 9);
SQL
$c->await_equal;

sub prepare
{
	my ($sql) = @_;
	$n1->sql("BEGIN; $sql; PREPARE TRANSACTION 'p'");
	return $c->await_equal;
}

sub await_waiter
{
	my ($node, $s) = @_;
	return $node->poll_sql("SELECT wait_event_type = 'Extension' AND EXISTS (SELECT FROM paxos.lock_waits WHERE locktype = 'prepared' AND object = 'p')
		FROM pg_stat_activity WHERE pid = $s->{pid}", 't', 20);
}

# What a statement answers that has waited for the end of a prepared transaction.
sub behind
{
	my ($prepared, $sql, $end) = @_;
	my $s = $n2->session;
	prepare($prepared);
	$s->ask($sql);
	await_waiter($n2, $s);
	$n3->sql("$end PREPARED 'p'");
	return $s->answer;
}

my $add = 'UPDATE t SET n = n + 1 WHERE id = 1';
is(behind($add, "$add RETURNING n", 'COMMIT'), 2, 'a single statement goes on with the new row');
is(behind($add, "BEGIN; $add RETURNING n; COMMIT", 'COMMIT'), 4, 'so does a block');
is(behind($add, "BEGIN; $add RETURNING n; COMMIT", 'ROLLBACK'), 5, 'or with the old one');
like(behind($add, "BEGIN ISOLATION LEVEL REPEATABLE READ; $add", 'COMMIT'), qr/40001/, 'REPEATABLE READ fails');
is(behind('SELECT FROM t WHERE id = 1 FOR SHARE', "$add RETURNING n", 'COMMIT'), 7, 'a row that was only locked');
is(behind($add, q{SELECT current->'n' FROM paxos_upsert('t', '{"id": 1, "u": 1}', gen_random_uuid())}, 'COMMIT'), 8, 'a request id is not used up');
like(behind('INSERT INTO t VALUES (10, 0, 5)', 'BEGIN; INSERT INTO t VALUES (11, 0, 5)', 'COMMIT'), qr/23505/, 'a unique value');
like(behind('INSERT INTO child VALUES (1, 2)', 'DELETE FROM t WHERE id = 2', 'COMMIT'), qr/23503/, 'the parent of a new child');
like(behind('DELETE FROM t WHERE id = 3', 'INSERT INTO child VALUES (2, 3)', 'COMMIT'), qr/23503/, 'a child of a deleted parent');
is(behind($add, 'ALTER TABLE t ADD more int', 'COMMIT'), '', 'DDL');

# Without cluster-wide locks, a session that locks a table is canceled by the commit, as by any other.
like(behind($add, 'SET paxos.row_locks = local; BEGIN; LOCK t; COMMIT', 'COMMIT'), qr/40001/, 'a local table lock');
$n1->sql('SELECT paxos_replicate_database()');
is(behind($add, "BEGIN; $add RETURNING n; COMMIT", 'COMMIT'), 12, 'with cluster-wide row locks');
is(behind($add, 'BEGIN; LOCK t; SELECT n FROM t WHERE id = 1; COMMIT', 'COMMIT'), 13, 'a table lock');
is(behind('INSERT INTO child VALUES (3, 1)', 'TRUNCATE child; SELECT count(*) FROM child', 'COMMIT'), 0, 'TRUNCATE');
is(behind('LOCK t', "$add RETURNING n", 'COMMIT'), 14, 'a prepared table lock');

prepare($add);
for my $node ($n1, $n2)
{
	$node->fails('SELECT FROM t WHERE id = 1 FOR UPDATE NOWAIT', '55P03', qr/could not obtain lock/, 'NOWAIT');
	is($node->sql('SELECT id FROM t ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED'), 2, 'SKIP LOCKED');
	$node->fails("SET lock_timeout = 100; $add", '55P03', qr/prepared transaction "p"/, 'lock_timeout names the holder');
	$node->fails(q{SET lock_timeout = 100; SELECT paxos_upsert('t', '{"id": 1, "n": 0}', gen_random_uuid())}, '55P03', qr/"p"/, 'a keyed operation');
}
is($n2->sql('UPDATE t SET n = 1 WHERE id = 2 RETURNING n; INSERT INTO child VALUES (4, 1)'), 1, 'other rows and new children do not wait');
$n3->sql("ROLLBACK PREPARED 'p'");

for my $node ($n1, $n2)
{
	my ($holder, $waiter) = ($n1->session, $node->session);
	my $before = $holder->query("BEGIN; $add RETURNING n");
	$waiter->ask("BEGIN; $add RETURNING n; COMMIT");
	$node->poll_sql("SELECT wait_event_type IN ('Lock', 'Extension') AND query LIKE '%UPDATE%' FROM pg_stat_activity WHERE pid = $waiter->{pid}", 't', 20);
	is($holder->query("PREPARE TRANSACTION 'p'"), '', 'PREPARE while another session waits for the row');
	await_waiter($node, $waiter);
	$n3->sql("COMMIT PREPARED 'p'");
	is($waiter->answer, $before + 1, 'which waits on, and loses no update');
}

my $skew = 'SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; SELECT sum(n) FROM t WHERE id IN (4, 5); UPDATE t SET n = 1 WHERE id =';
prepare("$skew 4");
$n2->fails("BEGIN; $skew 5; PREPARE TRANSACTION 'q'", '40001', qr/serialize/, 'write skew is refused by the second PREPARE');
$n3->sql("COMMIT PREPARED 'p'");
$c->same_everywhere('SELECT array_agg(t ORDER BY id) FROM t', 'the nodes agree');
done_testing();
