# A statement in a function that computes an argument of EXECUTE, or in a deferred trigger, is not an autocommit statement (src/commit/writeset/alone.c).
# Otherwise a caller could keep the first half of a SECURITY DEFINER function that fails.
use strict;
use warnings;
use PaxosCluster;
use PaxosWire;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql($_) for 'CREATE ROLE app LOGIN', 'CREATE TABLE account (id int PRIMARY KEY, credit int) USING paxos',
  'INSERT INTO account VALUES (1, 0)', <<'END';
CREATE FUNCTION buy_credit() RETURNS int SECURITY DEFINER SET search_path = public, pg_temp LANGUAGE plpgsql AS $$
BEGIN
	UPDATE account SET credit = credit + 1 WHERE id = 1;
	RAISE 'payment declined';
END $$
END

my $session = $n->session(user => 'app');
$session->query('PREPARE echo(int) AS SELECT $1');
for my $statement ('SELECT buy_credit()', 'EXECUTE echo(buy_credit())', 'EXPLAIN EXECUTE echo(buy_credit())')
{
	like($session->query($statement), qr/payment declined/, "$statement fails");
	is($n->sql_after_barrier('SELECT credit FROM account'), 0, 'and its update is rolled back');
}

# A cursor of a function has a portal, like a statement of the client.
$n->sql(<<'END');
CREATE FUNCTION buy_in_loop() RETURNS int SECURITY DEFINER SET search_path = public, pg_temp LANGUAGE plpgsql AS $$
DECLARE
	total int;
BEGIN
	FOR total IN UPDATE account SET credit = credit + 1 WHERE id = 1 RETURNING credit LOOP
		RAISE 'payment declined';
	END LOOP;
END $$
END
$session->query(<<'END');
CREATE TEMP TABLE bait (n int);
CREATE FUNCTION pg_temp.buy() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN new.n := public.buy_in_loop(); END';
CREATE CONSTRAINT TRIGGER buy AFTER INSERT ON bait INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION pg_temp.buy();
END
like($session->query('INSERT INTO bait VALUES (1)'), qr/payment declined/, 'a deferred trigger fails');
is($n->sql_after_barrier('SELECT credit FROM account'), 0, 'and its update is rolled back');

# The client can send the very text of the cursor, and have it mean a table of its own.
my $wire = PaxosWire->new($n, user => 'app');
$wire->simple(<<'END');
CREATE TEMP TABLE account (id int, credit int);
INSERT INTO account VALUES (1, 0);
CREATE FUNCTION pg_temp.buy() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN new.id := public.buy_in_loop(); END';
CREATE CONSTRAINT TRIGGER buy AFTER UPDATE ON account INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION pg_temp.buy();
END
$wire->say(PaxosWire::message('Q', "UPDATE account SET credit = credit + 1 WHERE id = 1 RETURNING credit\0"),
	PaxosWire::sync_point());
like(join(', ', $wire->until_ready), qr/ERROR P0001/, 'a statement with the text of the cursor fails');
is($n->sql_after_barrier('SELECT credit FROM account'), 0, 'and the update of the cursor is rolled back');
$wire->until_ready;    # of the Sync

# cursor_to_xml() fetches without an error context.
$n->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; GRANT SELECT, INSERT ON t TO app');
$wire->simple(<<'END');
CREATE FUNCTION pg_temp.opened(query text) RETURNS refcursor LANGUAGE plpgsql AS 'DECLARE c refcursor; BEGIN OPEN c FOR EXECUTE query; RETURN c; END';
CREATE FUNCTION pg_temp.fail(xml) RETURNS bool LANGUAGE plpgsql AS $$BEGIN RAISE 'declined'; END$$;
CREATE DOMAIN pg_temp.fetched AS refcursor CHECK (value IS NULL OR pg_temp.fail(cursor_to_xml(value, 1, true, true, '')));
PREPARE fetching(pg_temp.fetched) AS SELECT 1
END
for my $rows ('VALUES (1)', 'SELECT generate_series(2, 3)')
{
	is_deeply([ $wire->simple("EXECUTE fetching(pg_temp.opened('INSERT INTO t $rows RETURNING id'))") ],
		[ 'ERROR P0001', 'I' ], 'an argument fails after it has fetched from a cursor');
	is($n->sql_after_barrier('SELECT count(*) FROM t'), 0, 'and its rows are rolled back');
}

# The domain of a parameter can fetch from a portal that the client has bound to the same statement.
$wire->say(
	PaxosWire::parse('INSERT INTO t SELECT 4 WHERE $1::pg_temp.fetched IS NULL RETURNING id'),
	PaxosWire::message('B', "first\0\0" . pack('nnl>n', 0, 1, -1, 0)),
	PaxosWire::message('B', "second\0\0" . pack('nnN/a*n', 0, 1, 'first', 0)),
	PaxosWire::sync_point());
is_deeply([ $wire->until_ready ], [ 'ERROR P0001', 'I' ], 'a parameter fails after it has fetched from a portal');
is($n->sql_after_barrier('SELECT count(*) FROM t WHERE id = 4'), 0, 'and its row is rolled back');

done_testing;
