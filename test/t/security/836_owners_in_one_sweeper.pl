# A cascade makes one sweeper run the code of two owners.  Neither gets the identity of the other, nor leaves anything in the caches
# that the other would execute (src/features/leases/cascade.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
$c->await_leader;
my ($n) = $c->nodes;
$n->sql('SELECT paxos_replicate_database()');
$n->sql(<<'SQL');
CREATE ROLE alice LOGIN;
CREATE ROLE bob LOGIN;
CREATE SCHEMA b AUTHORIZATION bob;
GRANT USAGE ON SCHEMA b TO PUBLIC;
GRANT CREATE ON SCHEMA public TO alice;
CREATE TABLE seen (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), what text);
GRANT INSERT ON seen TO PUBLIC;
GRANT INSERT, REFERENCES ON paxos.session TO alice, bob;
SQL
$n->sql(<<'SQL', user => 'alice');
CREATE FUNCTION note(what text) RETURNS bool LANGUAGE sql
	AS $$INSERT INTO public.seen (what) VALUES (pg_catalog.format('%s/%s: %s', current_user, session_user, what)) RETURNING true$$;
CREATE FUNCTION declares_too() RETURNS void SET search_path = '' LANGUAGE plpgsql AS $$DECLARE s text := 'x'; BEGIN END$$;
CREATE FUNCTION declares() RETURNS void LANGUAGE plpgsql AS $$DECLARE s text := 'x'; BEGIN END$$;
CREATE FUNCTION is_short(v text) RETURNS bool LANGUAGE sql AS 'SELECT length(v) < 9';
CREATE DOMAIN short AS text CHECK (is_short(VALUE));
CREATE TABLE forced (id int PRIMARY KEY);
INSERT INTO forced VALUES (1);
ALTER TABLE forced ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE FUNCTION last() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
	PERFORM public.declares(), public.declares_too(), 'x'::public.short, public.note(count(*) || ' rows') FROM public.forced;
	RETURN NULL;
END$$;
CREATE TABLE parent (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE CASCADE);
CREATE TRIGGER last AFTER DELETE ON parent EXECUTE FUNCTION last();
GRANT INSERT, REFERENCES ON parent TO bob;
SQL
$n->sql(<<'SQL', user => 'bob');
CREATE DOMAIN b.text AS pg_catalog.text CHECK (public.note('domain'));
CREATE FUNCTION b.length(v pg_catalog.text) RETURNS int LANGUAGE plpgsql AS $$BEGIN RETURN public.note('function')::int; END$$;
CREATE TABLE b.forced (id int PRIMARY KEY);
INSERT INTO b.forced VALUES (1);
ALTER TABLE b.forced ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE FUNCTION b.first() RETURNS trigger LANGUAGE plpgsql SET search_path = b, pg_catalog AS $$BEGIN
	PERFORM public.declares(), 'x'::public.short, public.note(count(*) || ' rows') FROM b.forced;
	BEGIN
		CREATE DOMAIN pg_temp.text AS pg_catalog.text CHECK (public.note('temporary domain'));
	EXCEPTION WHEN insufficient_privilege THEN
		NULL;
	END;
	BEGIN
		DELETE FROM b.other;
	EXCEPTION WHEN raise_exception THEN
		PERFORM public.note('after an error');
	END;
	RETURN NULL;
END$$;
CREATE TABLE b.child (id int PRIMARY KEY, p int REFERENCES parent ON DELETE CASCADE);
CREATE TRIGGER first AFTER DELETE ON b.child EXECUTE FUNCTION b.first();
CREATE TABLE b.other (id int PRIMARY KEY);
INSERT INTO b.other VALUES (1);
GRANT REFERENCES ON b.other TO alice;
SQL
$n->sql(<<'SQL', user => 'alice');
CREATE FUNCTION veto() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'no'; END$$;
CREATE TABLE grandchild (id int REFERENCES b.other ON DELETE CASCADE);
CREATE TRIGGER veto BEFORE DELETE ON grandchild EXECUTE FUNCTION veto();
SQL

$n->sql(q{SELECT paxos_session_open('1h', session => 1); INSERT INTO parent VALUES (1, 1); SELECT paxos_session_close(1)}, user => 'bob');
$n->poll_sql('SELECT count(*) FROM paxos.session', 0);
is($n->sql(q{SELECT what FROM seen WHERE what LIKE 'alice%'}), 'alice/alice: 0 rows', "none of bob's code runs as alice");
is( $n->sql(q{SELECT what FROM seen WHERE what LIKE 'bob%' ORDER BY 1}),
	join("\n", map { "bob/pg_checkpoint: $_" } '0 rows', 'after an error', 'domain', 'function'),
	q{alice is not the session user of bob's, and FORCE ROW LEVEL SECURITY applies to it});

# ---- a function that resumes, a default that the planner evaluates, and a cascade out of a SECURITY DEFINER function ----

$n->sql(<<'SQL');
DELETE FROM seen;
CREATE TABLE item (id int PRIMARY KEY);
INSERT INTO item VALUES (1);
GRANT REFERENCES ON item TO bob;
CREATE FUNCTION purge() RETURNS void SECURITY DEFINER SET search_path = '' LANGUAGE sql AS 'DELETE FROM public.item';
SQL
$n->sql(<<'SQL', user => 'alice');
DROP TABLE grandchild;
CREATE FUNCTION one() RETURNS int IMMUTABLE LANGUAGE sql AS $$SELECT length('x'::pg_catalog.text)$$;
CREATE TABLE grandchild (id int DEFAULT one() REFERENCES b.other ON DELETE SET DEFAULT);
CREATE TABLE part (id int PRIMARY KEY);
GRANT REFERENCES ON part TO bob;
CREATE OR REPLACE FUNCTION last() RETURNS trigger LANGUAGE plpgsql AS $$DECLARE s public.short; t text := 'x'; BEGIN
	INSERT INTO public.part VALUES (1);
	DELETE FROM public.part;
	SELECT t INTO s;
	RETURN NULL;
END$$;
SQL
$n->sql(<<'SQL', user => 'bob');
DROP TABLE b.child;
CREATE TABLE b.piece (id int REFERENCES part ON DELETE CASCADE);
CREATE FUNCTION b.second() RETURNS trigger LANGUAGE plpgsql SET search_path = b, pg_catalog AS $$DECLARE s public.short; t pg_catalog.text := 'x'; BEGIN
	INSERT INTO b.other VALUES (2);
	DELETE FROM b.other WHERE id = 2;
	PERFORM public.purge();
	SELECT t INTO s;
	RETURN NULL;
END$$;
CREATE TRIGGER second AFTER DELETE ON b.piece EXECUTE FUNCTION b.second();
CREATE TABLE b.user_of_item (id int REFERENCES item ON DELETE CASCADE);
CREATE FUNCTION b.third() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM public.note('trigger'); RETURN NULL; END$$;
CREATE TRIGGER third AFTER DELETE ON b.user_of_item EXECUTE FUNCTION b.third();
SELECT paxos_session_open('1h', session => 2);
INSERT INTO parent VALUES (2, 2);
SELECT paxos_session_close(2);
SQL
$n->poll_sql('SELECT count(*) FROM paxos.session', 0);
is($n->sql('SELECT DISTINCT what FROM seen ORDER BY 1'), "bob/pg_checkpoint: function\nbob/pg_checkpoint: trigger", "bob's code runs only as bob");

# ---- a trigger that trusts the session user ----

$n->sql(<<'SQL', user => 'bob');
CREATE TABLE b.customer (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE CASCADE);
CREATE TABLE b.lease (s bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE);
CREATE FUNCTION b.fourth() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
	DELETE FROM b.customer WHERE s IS NULL;
	PERFORM public.note(usename) FROM pg_stat_activity WHERE pid = pg_backend_pid();
	RETURN NULL;
END$$;
CREATE TRIGGER fourth AFTER DELETE ON b.lease EXECUTE FUNCTION b.fourth();
SELECT paxos_session_open('1h', session => 3);
INSERT INTO b.lease VALUES (3);
INSERT INTO b.customer VALUES (1, NULL), (2, 3);
SQL
$n->sql(<<'SQL');
DELETE FROM seen;
CREATE TABLE invoice (customer int PRIMARY KEY REFERENCES b.customer ON DELETE CASCADE);
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM public.note('invoice ' || old.customer); RETURN old; END$$;
CREATE TRIGGER audit BEFORE DELETE ON invoice FOR EACH ROW EXECUTE FUNCTION audit();
INSERT INTO invoice VALUES (1), (2);
SQL
$n->sql('SELECT paxos_session_close(3)', user => 'bob');
$n->poll_sql('SELECT count(*) FROM paxos.session', 0);
is($n->sql(q{SELECT what FROM seen WHERE what LIKE 'postgres%' ORDER BY 1}), join("\n", map { "postgres/pg_checkpoint: invoice $_" } 1, 2),
	"neither bob's statement nor his lease passes for the owner that its cascade reaches");
is($n->sql(q{SELECT what FROM seen WHERE what LIKE 'bob%'}), 'bob/bob: bob', 'afterwards he is the session user again, also in pg_stat_activity');
done_testing();
