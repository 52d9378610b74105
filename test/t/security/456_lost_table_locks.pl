# A write set does not rely on table locks that its transaction has lost (src/commit/writeset/cursor_locks.c, restart.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my $node = $c->node(1);
$node->sql(<<'SQL');
CREATE TABLE t (id int PRIMARY KEY, u text UNIQUE) USING paxos;
CREATE TABLE own (n int);
CREATE FUNCTION run(q text) RETURNS int LANGUAGE plpgsql AS 'BEGIN EXECUTE q; RETURN 1; END';
CREATE FUNCTION stable(q text) RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN run(q); END';
CREATE FUNCTION later() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN LOCK gate; EXECUTE NEW.q; RETURN NULL; END';
CREATE FUNCTION in_loop(q text) RETURNS void LANGUAGE plpgsql AS 'DECLARE r record; BEGIN FOR r IN EXECUTE q LOOP END LOOP; END';
CREATE TABLE gate ();
SQL
my $session = $node->session;

sub holds
{
	my ($table, $mode) = @_;
	return $node->sql("SELECT count(*) FROM pg_locks WHERE pid = $session->{pid} AND relation = '$table'::regclass AND mode = '${mode}Lock'");
}

sub declare
{
	my ($sql) = @_;
	return "DECLARE c CURSOR FOR SELECT run(q) FROM unnest(ARRAY['$sql', 'SELECT 1 / 0']) q";
}

for my $case (
	['INSERT INTO t VALUES (-1)', 'RowExclusive'], ['DELETE FROM t WHERE false', 'RowExclusive'], ['SELECT FROM t FOR UPDATE', 'RowShare'],
	[q{SELECT in_loop(''INSERT INTO t VALUES (-2) RETURNING id'')}, 'RowExclusive'], [q{SELECT in_loop(''TABLE t FOR UPDATE'')}, 'RowShare'],
	['LOCK t IN SHARE MODE', 'Share'], ['TRUNCATE t', 'AccessExclusive'], ['ALTER TABLE t ADD a int', 'AccessExclusive'])
{
	my ($sql, $mode) = @$case;
	$session->query($_) for 'BEGIN', declare($sql), 'FETCH c', 'SAVEPOINT a', 'SAVEPOINT b';
	like($session->query('FETCH c'), qr/22012/, "$sql in a cursor that fails later");
	$session->query('ROLLBACK TO a');
	is(holds('t', $mode), 1, 'keeps its lock');
	is($session->query('COMMIT'), '', 'and commits');
}
$session->query($_) for 'BEGIN', declare('INSERT INTO t VALUES (-1)'), 'SAVEPOINT a', 'FETCH 2 c', 'ROLLBACK TO a';
is(holds('t', 'RowExclusive'), 0, 'a write that is rolled back does not');
$session->query('COMMIT');

# A keyed statement releases its locks before a deferred trigger runs.  With a unique key, these are keyed only under local locks.
$session->query('SET paxos.row_locks = local');
$session->query('CREATE TEMP TABLE todo (q text); CREATE CONSTRAINT TRIGGER later AFTER INSERT ON todo INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION later()');

sub before_trigger
{
	my ($statement, $code) = @_;
	my $gate = $node->session;
	$gate->query('BEGIN; LOCK gate');
	$session->ask($statement);
	$node->poll_sql(q{SELECT count(*) = 1 FROM pg_locks WHERE relation = 'gate'::regclass AND NOT granted});
	$code->();
	$gate->close;
	return $session->answer;
}

before_trigger(
	q{INSERT INTO t VALUES (2 + stable('INSERT INTO own VALUES (1); INSERT INTO todo VALUES (''SELECT'')'), NULL,
		CASE WHEN random() < 0 THEN nextval('own') END)},
	sub { is(holds('own', 'RowExclusive'), 1, 'the lock on a local table stays') });
before_trigger(q{INSERT INTO t VALUES (stable('DELETE FROM t WHERE false; INSERT INTO todo VALUES (''INSERT INTO t VALUES (2, 8)'')'))},
	sub { $node->sql('ALTER TABLE t ALTER u TYPE bigint USING u::bigint') });
is($c->node(2)->sql_after_barrier('SELECT u FROM t WHERE id = 2'), 8, 'a later write uses the new type of a key');
$session->close;

done_testing;
