# A transaction goes on after an error that it has caught, wherever in the write set's code that was raised.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
$c->await_leader;
my ($n1, $n2) = $c->nodes;
my $deep = 'v' . ' + 1' x 90;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(<<"SQL");
CREATE TABLE t (id int PRIMARY KEY, v int);
CREATE UNIQUE INDEX ON t (($deep));
CREATE TABLE keyless (v int, g int GENERATED ALWAYS AS ($deep) STORED);
INSERT INTO keyless SELECT generate_series(1, 3);
CREATE TABLE large (id int PRIMARY KEY, v jsonb);
CREATE FUNCTION f(n int) RETURNS int LANGUAGE sql IMMUTABLE STRICT AS 'SELECT coalesce(100 / n, 0)';
CREATE TABLE computed (id int PRIMARY KEY, v int, w int);
CREATE UNIQUE INDEX ON computed (f(v)) WHERE f(w) > 0;
SQL

# near_limit() attempts the statement a number of calls below the stack depth limit.
$n1->sql(<<'SQL');
CREATE FUNCTION near_limit(statement text, calls int) RETURNS int LANGUAGE plpgsql AS $$
BEGIN
	BEGIN calls := near_limit(statement, calls); EXCEPTION WHEN statement_too_complex THEN NULL; END;
	IF calls = 0 THEN
		BEGIN EXECUTE statement; RAISE 'undo'; EXCEPTION WHEN statement_too_complex OR raise_exception THEN NULL; END;
	END IF;
	RETURN calls - 1;
END$$;
CREATE FUNCTION interrupt(calls int) RETURNS int LANGUAGE plpgsql AS $$
BEGIN
	GRANT SELECT ON t TO PUBLIC;
	PERFORM near_limit('INSERT INTO t SELECT -1, -1 WHERE false', calls);
	RETURN calls;
END$$;
CREATE PROCEDURE fails(statement text, state text) LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE statement;
	RAISE 'no error';
EXCEPTION WHEN OTHERS THEN
	IF SQLSTATE <> state THEN RAISE; END IF;
END$$;
SQL

sub has_rows
{
	my ($table, $count, $name) = @_;
	return is(join(' ', map { $_->sql_after_barrier("SELECT count(*) FROM $table") } $n1, $n2),
		"$count $count", $name);
}

$n1->sql(join '', map { "BEGIN; INSERT INTO t VALUES ($_, interrupt($_)); COMMIT;\n" } 1 .. 10);
has_rows('t', 10, 'a statement goes on after the keys of its table could not be looked up');

is($n1->try(<<'SQL')->{err}, '', 'DDL fails while it reads the earlier rows from a file');
BEGIN;
INSERT INTO large SELECT i, CASE i WHEN 17000 THEN (repeat('[', 2000) || repeat(']', 2000))::jsonb END
	FROM generate_series(1, 20000) i;
SAVEPOINT s; INSERT INTO large SELECT generate_series(30001, 33000); ROLLBACK TO s;
CALL fails('CREATE TABLE other (id int)', '54001');
UPDATE large SET v = NULL WHERE id BETWEEN 16901 AND 17000;
COMMIT;
SQL
has_rows('large', 20000, '... and no row is lost');

is($n1->try(<<'SQL')->{err}, '', 'the functions of an index are called after they have failed');
BEGIN;
INSERT INTO computed VALUES (1, 1, 1);
CALL fails('INSERT INTO computed VALUES (2, 0, 1)', '22012');
INSERT INTO computed VALUES (3, 3, 1);
CALL fails('INSERT INTO computed VALUES (4, 4, 0)', '22012');
INSERT INTO computed VALUES (5, 5, 1);
COMMIT;
SQL

is($n1->try(join '', map { <<"SQL" } 1 .. 10)->{err}, '', 'an open cursor locks its next row');
BEGIN;
DECLARE c CURSOR FOR SELECT v FROM keyless FOR UPDATE;
SELECT near_limit('INSERT INTO keyless SELECT 1 LIMIT 0', $_);
FETCH c;
COMMIT;
SQL

my $s = $n1->session;
$s->query("TRUNCATE large; SET temp_file_limit = '100kB'");
like($s->query('INSERT INTO large SELECT generate_series(1, 30000)'),
	qr/53400/x, 'a write set exceeds temp_file_limit');
is($s->query(<<'SQL'), '', '... and that error can be caught');
BEGIN;
INSERT INTO large SELECT generate_series(1, 18000);
CALL fails('INSERT INTO large SELECT generate_series(20001, 40000)', '53400');
INSERT INTO large VALUES (0);
COMMIT
SQL
has_rows('large', 18001, '... without losing a row');
done_testing;
