# A change feed lists the rows of a transaction that also runs DDL, alike on its origin and elsewhere (src/features/feed/capture.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => 'max_prepared_transactions = 2');
my ($n1, $n2) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE TABLE outbox (id int PRIMARY KEY, v int); CREATE TABLE bag (id int, v int); CREATE TABLE other (id int)',
  map { "SELECT paxos_record_changes('$_', '1 day')" } qw(outbox bag);
$n1->sql(q{CREATE FUNCTION with_ddl(n int) RETURNS int LANGUAGE plpgsql AS $$BEGIN COMMENT ON TABLE other IS 'x'; RETURN n; END$$});

# Each change as its op, key, and values before and after.
sub lists
{
	my ($name, $table, $sql, $expected) = @_;
	my $since = $n1->sql('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT paxos_snapshot_position(); COMMIT');
	$n1->sql($sql);
	my $query = qq{SELECT string_agg(concat(op, coalesce(new, old)->>'id', ':' || (old->>'v'), '>' || (new->>'v')), ' ' ORDER BY o), count(DISTINCT position)
		FROM paxos_changes('$table', $since, most => NULL) WITH ORDINALITY x(position, op, old, new, log_time, o) WHERE op <> 'P'};
	is($_->sql_after_barrier($query), "$expected|1", "$name, node " . $_->id) for $n1, $n2;
	return;
}

lists('DDL first', outbox => 'BEGIN; CREATE SCHEMA tenant; INSERT INTO outbox VALUES (1, 1); COMMIT', 'I1>1');
lists('DDL last', outbox => 'BEGIN; INSERT INTO outbox VALUES (2, 1); ALTER TABLE other ADD a int; COMMIT', 'I2>1');
lists("steps in $_", $_ => "BEGIN; INSERT INTO $_ VALUES (3, 1); SELECT with_ddl(0); UPDATE $_ SET v = 2 WHERE id = 3; SELECT with_ddl(0); DELETE FROM $_ WHERE id = 3; COMMIT",
	'I3>1 U3:1>2 D3:2') for qw(outbox bag);
lists('a savepoint', outbox => 'BEGIN; INSERT INTO outbox VALUES (3, 1); SAVEPOINT s; UPDATE outbox SET v = 5; CREATE SCHEMA undone; ROLLBACK TO s; COMMIT', 'I3>1');
lists('a prepared transaction', outbox => q{BEGIN; DELETE FROM outbox WHERE id = 3; CREATE SCHEMA later; PREPARE TRANSACTION 'p'; COMMIT PREPARED 'p'}, 'D3:1');

lists('DDL within INSERT', outbox => 'INSERT INTO outbox SELECT i, with_ddl(i) FROM generate_series(3, 4) i', 'I3>3 I4>4');
lists('... UPDATE', outbox => 'UPDATE outbox SET v = with_ddl(v + 1) WHERE id > 2', 'U3:3>4 U4:4>5');
lists('... DELETE', outbox => 'DELETE FROM outbox WHERE id > 2 AND with_ddl(v) > 3', 'D3:4 D4:5');

lists('a rewrite on each node', outbox => 'BEGIN; UPDATE outbox SET v = 2 WHERE id = 1; ALTER TABLE outbox ALTER v TYPE bigint USING v * 10; UPDATE outbox SET v = v + 1 WHERE id = 1; COMMIT',
	'U1:1>2 U1:20>21 A');
lists('a rewrite that sends its rows', outbox => 'ALTER TABLE outbox ADD r float8 DEFAULT random()', 'A');
lists('... among changes', outbox => 'BEGIN; INSERT INTO outbox VALUES (3, 1); ALTER TABLE outbox ADD s float8 DEFAULT random(); DELETE FROM outbox WHERE id = 3; COMMIT',
	'I3>1 D3:1 A');
lists('TRUNCATE', outbox => 'BEGIN; TRUNCATE outbox; INSERT INTO outbox VALUES (1, 1); SELECT with_ddl(0); INSERT INTO outbox VALUES (2, 1); COMMIT', 'T I1>1 I2>1');
lists('a transaction in parts', outbox => 'BEGIN; INSERT INTO outbox SELECT i, 1 FROM generate_series(3, 20000) i; SELECT with_ddl(0); DELETE FROM outbox WHERE id = 3; COMMIT',
	join(' ', (map { "I$_>1" } 3 .. 20_000), 'D3:1'));

SKIP:
{
	skip 'PostgreSQL 18 has added virtual columns', 5 if $n1->sql('SHOW server_version_num') < 180_000;
	$n1->sql($_) for 'CREATE TABLE shown (id int PRIMARY KEY, n int, v int GENERATED ALWAYS AS (60 / n) VIRTUAL)', q{SELECT paxos_record_changes('shown', '1 day')};
	lists('a virtual column', shown => 'INSERT INTO shown VALUES (1, 2), (2, 0)', 'I1>30 I2');
	lists('... in a call', shown => q{SELECT paxos_cas('shown', '{"id": 1}', '{"n": 2}', '{"n": 3}')}, 'U1:30>20');
	is($n1->sql(q{SELECT previous->'v', current->'v' FROM paxos_cas('shown', '{"id": 1}', '{"n": 3}', '{"n": 4}')}), '20|15', '... and in its result');
}

done_testing;
