# A conflict that cancels ON COMMIT DELETE ROWS leaves no damaged index (src/commit/writeset/on_commit.c).
# With paxos.row_locks = local, under which transactions of different nodes conflict instead of waiting.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.row_locks = local");
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY, v int) USING paxos; INSERT INTO t VALUES (0, 0)');
$c->await_equal;

my $holder = $n1->session;
my $writer;

# In a new session, the statement has emptied the table, and waits for the index when the other node's update arrives.
# nextval() locks any relation, even if it fails.
sub with_conflict
{
	my ($sql) = @_;
	$writer = $n1->session;
	$writer->query(<<'END');
CREATE TEMP TABLE s (i int PRIMARY KEY) ON COMMIT DELETE ROWS;
CREATE FUNCTION pg_temp.f() RETURNS void LANGUAGE plpgsql AS 'BEGIN INSERT INTO s VALUES (1); UPDATE t SET v = v + 1 WHERE id = 0; END';
PREPARE cached AS INSERT INTO s VALUES (1) RETURNING i;
EXECUTE cached
END
	my $index = $writer->query(q{SELECT 's_pkey'::regclass::oid});
	$holder->query("BEGIN; SAVEPOINT s; SELECT nextval($index); ROLLBACK TO s");
	$writer->ask($sql);
	$n1->poll_sql("SELECT wait_event_type FROM pg_stat_activity WHERE pid = $writer->{pid}", 'Lock');
	$n2->sql('UPDATE t SET v = v + 100 WHERE id = 0');
	$n1->sql('SELECT paxos_barrier()');
	$holder->end;
	return $writer->answer;
}

is(with_conflict('SELECT pg_temp.f()'), '', 'an autocommit statement is retried');
is($n1->sql_after_barrier('SELECT v FROM t'), 101, 'and takes effect once');

for (
	[ 'INSERT INTO s VALUES (1) RETURNING i', 'a new plan' ],
	[ 'EXECUTE cached', 'a prepared statement' ],
	[ "COPY s FROM PROGRAM 'echo 1'; SELECT 1", 'COPY' ],
	[ 'BEGIN; SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; INSERT INTO s VALUES (1); TABLE s; COMMIT', 'a transaction block' ])
{
	my ($sql, $what) = @$_;
	like(with_conflict('BEGIN; SELECT pg_temp.f(); COMMIT'), qr/40001/, 'a transaction block fails');
	is($writer->query($sql), 1, "then the table is usable by $what");
}

$n1->sql('CREATE TABLE here (i int); CREATE INDEX here_i ON here (i)');
with_conflict('BEGIN; SELECT pg_temp.f(); COMMIT');
is($writer->query('DROP INDEX CONCURRENTLY here_i'), '', 'DROP INDEX CONCURRENTLY can be the next statement');

$holder->query('BEGIN; SAVEPOINT s; SELECT nextval(' . $writer->query(q{SELECT 's_pkey'::regclass::oid}) . '); ROLLBACK TO s');
$writer->ask(q{SET statement_timeout = '2s'; SELECT pg_temp.f(); RESET statement_timeout});
$n1->poll_sql("SELECT wait_event_type FROM pg_stat_activity WHERE pid = $writer->{pid}", 'Lock');
$n1->poll_sql("SELECT state = 'idle' OR now() > query_start + '2.5s' FROM pg_stat_activity WHERE pid = $writer->{pid}");
$holder->end;
is($writer->answer, '', 'statement_timeout does not limit ON COMMIT actions');

# Rebuilding this index parses the function's new body, and so checks the domain.
$writer = $n1->session;
$writer->query(<<'END');
CREATE TEMP TABLE s (i int) ON COMMIT DELETE ROWS;
CREATE FUNCTION pg_temp.fails() RETURNS bool LANGUAGE plpgsql AS 'BEGIN RAISE serialization_failure; END';
CREATE DOMAIN pg_temp.d AS int CHECK (pg_temp.fails());
CREATE FUNCTION pg_temp.g() RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 1';
SET check_function_bodies = off;
BEGIN;
CREATE INDEX si ON s USING spgist (int4range(i, pg_temp.g()));
CREATE OR REPLACE FUNCTION pg_temp.g() RETURNS int LANGUAGE sql VOLATILE AS $$SELECT ('{1}'::pg_temp.d[])[1]$$;
COMMIT
END
like($writer->query('BEGIN; ALTER INDEX si SET (fillfactor = 50); INSERT INTO t VALUES (-1, 0); COMMIT'),
	qr/40001/, "a user's function fails like a conflict");
is($writer->query('DISCARD ALL; SELECT 1'), 1, 'a pooler can reset the session');

# ---- large objects ----

# PostgreSQL closes their descriptors at the same point, which takes seconds for this many.
my $object = $writer->query('SELECT lo_create(0)');
$writer->query("BEGIN; SELECT count(lo_open($object, 262144)) FROM generate_series(1, 40000); INSERT INTO t VALUES (1, 0)");
$writer->ask('COMMIT');
my $writes = 0;
until ($writer->answered)
{
	$writes++;
	$holder->query('INSERT INTO t VALUES (' . ($writes + 1) . ', 0)');
}
is($writer->answer, '', 'a transaction with many open large objects commits');
cmp_ok($writes, '>', 3, 'other sessions write while it closes them');

done_testing();
