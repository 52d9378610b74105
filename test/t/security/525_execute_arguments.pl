# A statement in a function that computes an argument of EXECUTE, or in a deferred trigger, is not an autocommit statement (src/writeset/alone.c).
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

done_testing;
