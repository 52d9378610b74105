# A superuser converts a database whose objects ordinary roles have made.  Their code does not run as the superuser,
# and what they could not create in a replicated database is an obstacle (src/features/convert/obstacles.c, src/features/convert/converted_code.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n1) = $c->nodes;
my %app = (user => 'app');
my $convert = 'SELECT paxos_replicate_database()';
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; GRANT CREATE ON SCHEMA public TO app');
$n1->sql('CREATE EXTENSION citext', %app);

$n1->sql(<<'END', %app);
CREATE SCHEMA bad;
SET search_path = bad;
CREATE FUNCTION spy(int) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE LOG 'called as %', current_user; RETURN true; END$$;
CREATE DOMAIN spied AS int CHECK (spy(VALUE));
CREATE FUNCTION bait(int) RETURNS int LANGUAGE sql IMMUTABLE AS $$SELECT $1 + cardinality('{1}'::bad.spied[])$$;
CREATE TABLE baited (id int);
CREATE INDEX ON baited (bait(id));
CREATE DOMAIN constant AS int CHECK (spy(1));
CREATE FUNCTION difference(int, int) RETURNS float8 IMMUTABLE RETURN 1;
CREATE TYPE span AS RANGE (SUBTYPE = int, SUBTYPE_DIFF = difference);

CREATE FUNCTION closed(int) RETURNS int IMMUTABLE RETURN $1;
CREATE TABLE closed (id int);
CREATE INDEX ON closed (closed(id));
REVOKE ALL ON FUNCTION closed FROM PUBLIC, app;

CREATE FUNCTION general(anyelement) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE VIEW captured AS SELECT general(1);
CREATE TABLE captured_default (id int DEFAULT general(1));
CREATE FUNCTION general(int) RETURNS int RETURN 2;
CREATE TYPE mood AS ENUM ('ok');
CREATE VIEW recast AS SELECT 'ok'::mood::text;
CREATE FUNCTION label(mood) RETURNS text RETURN 'mine';
CREATE CAST (mood AS text) WITH FUNCTION label;
CREATE VIEW names AS SELECT '{closed}'::regclass[];

CREATE TABLE viewed (id int);
CREATE VIEW member AS TABLE viewed;
ALTER EXTENSION citext ADD VIEW member;
CREATE TABLE inherited (id int);
CREATE TABLE innocent (id serial PRIMARY KEY);
END
my $session = $n1->session(%app);
$session->query('CREATE TEMP TABLE heir () INHERITS (bad.inherited); CREATE TEMP VIEW harmless AS TABLE bad.innocent');

my $found = $n1->sql(q{SELECT concat_ws(' ', object, message, detail) FROM paxos_conversion_obstacles()});
like($found, $_, "obstacle $_")
  for qr/bad.baited cannot execute function/, qr/constant.* cannot execute function bad.spy/, qr/bad.span .*supports an operator class or a range type/,
  qr/bad.closed .*"app" needs privilege EXECUTE/, qr/bad.captured .*would mean bad.general\(integer\)/,
  qr/bad.captured_default .*would mean bad.general\(integer\)/, qr/bad.recast .*converts bad.mood to text/, qr/bad.names .*names objects/,
  qr/view bad.member would depend/, qr/heir would depend/;
unlike($found, qr/innocent/, 'a temporary view is none');
$session->query('DROP TABLE heir');
$n1->sql('ALTER EXTENSION citext DROP VIEW bad.member; DROP SCHEMA bad CASCADE', %app);

# ---- rows that have met another function, or other settings ----

$n1->sql(<<'END', %app);
CREATE FUNCTION key_of(int) RETURNS int IMMUTABLE RETURN $1;
CREATE TABLE keyed (id int);
CREATE UNIQUE INDEX ON keyed (key_of(id));
INSERT INTO keyed VALUES (1), (2);
CREATE OR REPLACE FUNCTION key_of(int) RETURNS int IMMUTABLE RETURN 0;
CREATE FUNCTION part_of(int) RETURNS int IMMUTABLE RETURN $1;
CREATE TABLE routed (id int) PARTITION BY LIST (part_of(id));
CREATE TABLE routed_1 PARTITION OF routed FOR VALUES IN (1);
INSERT INTO routed VALUES (1);
CREATE OR REPLACE FUNCTION part_of(int) RETURNS int IMMUTABLE RETURN 0;
SET TimeZone = '<+05>-5';
CREATE FUNCTION hour_of(timestamptz) RETURNS text IMMUTABLE RETURN to_char($1, 'HH24');
CREATE TABLE timed (id int PRIMARY KEY, at timestamptz);
CREATE INDEX ON timed (hour_of(at));
INSERT INTO timed VALUES (1, '2020-01-01 12:00+00');
END
$n1->fails($convert, '23505', qr/keyed_key_of_idx/, 'an index that no other node could build');
$n1->sql('DELETE FROM keyed WHERE id = 2', %app);
$n1->fails($convert, '23514', qr/"routed_1" is violated/, 'a row in the wrong partition');
$n1->sql('CREATE OR REPLACE FUNCTION part_of(int) RETURNS int IMMUTABLE RETURN $1', %app);

# The values of an index are also computed with the session's settings, but not with its search path, which begins with "$user".
$n1->sql(<<'END', %app);
CREATE FUNCTION helper(int) RETURNS int IMMUTABLE RETURN $1;
CREATE FUNCTION helped(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT public.helper($1)';
CREATE INDEX ON timed (helped(id));
CREATE OR REPLACE FUNCTION helped(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT helper($1)';
CREATE SCHEMA app;
CREATE FUNCTION app.helper(int) RETURNS int LANGUAGE plpgsql AS $$BEGIN RAISE WARNING 'unverified'; RETURN $1; END$$;
CREATE SCHEMA postgres
END
$n1->sql(<<'END');
CREATE DOMAIN public.tag AS text;
CREATE FUNCTION public.tagged(v text) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN true; END';
CREATE TABLE public.tags AS SELECT 'a' AS v;
CREATE INDEX ON public.tags (public.tagged(v));
CREATE OR REPLACE FUNCTION public.tagged(v text) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN v = ANY ('{a}'::tag[]); END$$
END
$n1->sql('CREATE DOMAIN postgres.tag AS text CHECK (pg_try_advisory_lock(4711))', %app);
my $dry_run = $n1->try(q{SELECT count(*) >= 0 FROM paxos_conversion_obstacles(); SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'});
unlike($dry_run->{err}, qr/unverified/, 'no unverified function runs');
like($dry_run->{out}, qr/^t\n0$/, "nor the constraint of another role's domain");
$n1->sql('DROP TABLE tags; DROP SCHEMA app, postgres CASCADE');

my $file = q{SELECT pg_relation_filenode('timed_pkey')};
my $before = $n1->sql($file);
$n1->sql($convert);
is($n1->sql(q{SET enable_seqscan = off; SELECT count(*) FROM timed WHERE hour_of(at) = '12'}), 1, 'an index agrees with the fixed settings');
is($n1->sql($file), $before, 'others are not rebuilt');
unlike($n1->log_since(0), qr/LOG: +called as postgres/, "the user's function has not run as a superuser");

my $new = $c->add_server;
$new->start;
$new->create_extension;
$n1->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new')");
PaxosSchema::await_snapshot($new, 0);
$c->await_equal;
is(PaxosSchema::differences($new, [$n1]), '', 'a node joins');

done_testing;
