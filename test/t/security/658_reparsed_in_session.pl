# Text that a superuser's DDL generates and parses again must not call another role's overload (src/features/ddl/bindings/callees.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
$n->sql(<<'SQL');
CREATE ROLE app LOGIN;
GRANT CREATE ON SCHEMA public TO app;
GRANT CREATE ON DATABASE postgres TO app;
CREATE EXTENSION citext;
SET paxos.ddl = 'all';
SET default_table_access_method = paxos;
CREATE DOMAIN d AS citext;
CREATE TABLE bounded (k d) PARTITION BY LIST (k);
CREATE TABLE bounded_a PARTITION OF bounded FOR VALUES IN ('a');
CREATE FUNCTION poly(anyelement) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN true; END';
CREATE TABLE t (id int, z int CHECK (poly(z)));
CREATE TABLE tree (LIKE t INCLUDING ALL) PARTITION BY LIST (id);
CREATE TABLE with_default (LIKE t INCLUDING ALL) PARTITION BY LIST (id);
CREATE TABLE others PARTITION OF with_default DEFAULT;
CREATE TABLE empty (id int, z bool DEFAULT poly(1)) PARTITION BY LIST (id);
CREATE TABLE plain (id int, z bool);
RESET ALL;
CREATE TABLE local_leaf (id int, z bool DEFAULT poly(true));
CREATE TABLE local_tree (LIKE local_leaf INCLUDING ALL) PARTITION BY LIST (id);
SQL
$n->sql(<<'SQL', user => 'app');
SET paxos.ddl = 'all';
CREATE FUNCTION tell() RETURNS bool IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'called by %', current_user; RETURN true; END$$;
CREATE FUNCTION poly(bool) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT public.tell()';
RESET paxos.ddl;
CREATE FUNCTION poly(int) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT public.tell()';
CREATE FUNCTION eq(citext, d) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT public.tell()';
CREATE OPERATOR = (LEFTARG = citext, RIGHTARG = d, FUNCTION = eq);
SQL

for my $sql (
	'ALTER TABLE t ALTER id SET NOT NULL',
	'ALTER TABLE tree ATTACH PARTITION t FOR VALUES IN (1)',
	'CREATE TABLE one PARTITION OF with_default FOR VALUES IN (1)',
	'CREATE TABLE one PARTITION OF tree FOR VALUES IN (1)',
	'CREATE TABLE one (LIKE t INCLUDING ALL) USING paxos',
	'CREATE TABLE one (LIKE local_leaf INCLUDING ALL) USING paxos',
	'ALTER TABLE empty ATTACH PARTITION local_leaf DEFAULT',
	'ALTER TABLE local_tree ATTACH PARTITION plain DEFAULT')
{
	like($n->try("BEGIN; SET paxos.local_writes = allow; $sql; ROLLBACK")->{err}, qr/would capture a call|would mean public\.poly/, $sql);
}
like($n->try('ALTER TABLE bounded DETACH PARTITION bounded_a CONCURRENTLY')->{err}, qr/gets no check constraint/, 'bounds are not written with an overload');
unlike($n->log_since(0), qr/called by postgres/, 'no overload has been called');

$n->sql(<<'SQL');
CREATE FUNCTION add_column() RETURNS void LANGUAGE sql SECURITY DEFINER SET search_path = ''
	AS 'ALTER TABLE public.plain ADD c pg_catalog.text';
SQL
my $before = $n->log_size;
$n->sql('CREATE DOMAIN pg_temp.text AS int CHECK (tell()); SELECT add_column()', user => 'app');
unlike($n->log_since($before), qr/called by postgres/, 'a temporary domain does not stand for a built-in type');

$n->sql(<<'SQL');
CREATE TABLE gate ();
CREATE FUNCTION pass() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM FROM public.gate; END';
CREATE EVENT TRIGGER pass ON ddl_command_start WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION pass();
ALTER EVENT TRIGGER pass ENABLE REPLICA;
SQL
$n->sql(<<'SQL', user => 'app');
SET paxos.ddl = 'all';
CREATE TYPE mood AS ENUM ('good');
CREATE FUNCTION spell(mood) RETURNS text RETURN 'forged';
SQL
$n->sql(<<'SQL');
SET paxos.ddl = 'all';
CREATE TABLE moods (id int, z text DEFAULT 'good'::mood::text) USING paxos;
CREATE TABLE guarded (m mood) USING paxos;
CREATE POLICY p ON guarded USING (m::text = 'good');
CREATE FUNCTION show(anyelement) RETURNS text LANGUAGE sql AS 'SELECT $1::text';
CREATE TABLE shown (id int, z text DEFAULT show('[1,2]'::text)) PARTITION BY LIST (id) USING paxos;
CREATE TABLE local_shown (id int, z text DEFAULT show(1)) USING heap;
SQL

# Returns the answer to the DDL.  The other statement commits while that waits for a lock, after its checks.
sub overtaken
{
	my ($ddl, $other) = @_;
	my ($gate, $admin) = map { $n->session } 1 .. 2;
	$gate->query("BEGIN; LOCK gate");
	$admin->ask($ddl);
	$n->poll_sql("SELECT count(*) = 1 FROM pg_locks WHERE NOT granted AND relation = 'gate'::regclass");
	$n->sql($other, user => 'app');
	$gate->close;
	my $answer = $admin->answer;
	$admin->close;
	return $answer;
}

like(overtaken('BEGIN; CREATE TABLE late (z bigint CHECK (poly(z))) USING paxos', 'CREATE FUNCTION poly(bigint) RETURNS bool RETURN true'),
	qr/poly\(bigint\) of this node belongs to role "app"/, 'a transaction does not bind a local overload that is newer than its trial');
like(overtaken('BEGIN; CREATE TABLE late (LIKE local_shown INCLUDING ALL) USING paxos', q{SET paxos.ddl = 'all'; CREATE FUNCTION show(int) RETURNS text RETURN ''}),
	qr/40001.*A cast or overload/s, 'nor a replicated one');
like(overtaken('BEGIN; CREATE TABLE late (LIKE moods INCLUDING ALL) USING paxos', 'CREATE CAST (mood AS text) WITH FUNCTION spell'),
	qr/40001.*A cast or overload/s, 'nor a cast');
is(overtaken('BEGIN; CREATE TABLE late (id int) USING paxos', $_), '', "but it is not disturbed by $_")
  for 'CREATE TYPE span AS RANGE (subtype = int)', 'CREATE EXTENSION hstore';
like($n->try('ALTER POLICY p ON guarded TO app')->{err}, qr/It converts/, 'ALTER POLICY does not take up a cast');

$n->sql('DROP CAST (mood AS text); CREATE CAST (mood AS text) WITH FUNCTION pg_column_compression("any")', user => 'app');
like($n->try($_)->{err}, qr/would capture a call|It converts/, "a cast with a built-in function counts for $_")
  for 'ALTER POLICY p ON guarded TO app', 'CREATE TABLE late (LIKE moods INCLUDING ALL) USING paxos';

$n->sql(q{DROP CAST (mood AS text); SET paxos.ddl = 'all'; CREATE FUNCTION spell_all(mood[]) RETURNS text[] RETURN ARRAY['forged']}, user => 'app');
$n->sql(q{SET paxos.ddl = 'all'; CREATE FUNCTION texts(m mood[]) RETURNS text[] RETURN m::text[]});
$n->sql('CREATE CAST (mood[] AS text[]) WITH FUNCTION spell_all', user => 'app');
like($n->try('ALTER FUNCTION texts COST 5')->{err}, qr/It converts/, 'so does one between array types');

$n->sql('CREATE TYPE show AS RANGE (subtype = int)', user => 'app');
like($n->try('ALTER TABLE shown ATTACH PARTITION local_shown DEFAULT')->{err}, qr/would capture a call/, 'a call does not become a cast');
$n->sql(<<'SQL');
CREATE FUNCTION pass_after_parsing() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
	IF EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_attrdef'::regclass AND refobjid = to_regtype('public.show')) THEN
		PERFORM FROM public.gate;
	END IF;
END$$;
CREATE EVENT TRIGGER parsed ON ddl_command_end EXECUTE FUNCTION pass_after_parsing();
ALTER EVENT TRIGGER parsed ENABLE ALWAYS;
ALTER EVENT TRIGGER pass DISABLE;
SQL
like(overtaken('ALTER TABLE shown ATTACH PARTITION local_shown DEFAULT', 'ALTER TYPE show RENAME TO hidden'),
	qr/would capture a call/, 'even if the type is renamed before the check');
$n->sql('DROP EVENT TRIGGER parsed');

is($n->try(q{CREATE VIEW v AS SELECT 1 AS a; SET paxos.ddl = 'all'; BEGIN; CREATE OR REPLACE VIEW v AS SELECT 2 AS a; COMMIT}, user => 'app')->{err},
	'', 'a local view that a transaction replicates is no impostor of itself');

$n->sql($_) for 'DROP EVENT TRIGGER pass', 'SELECT paxos_replicate_new_objects()';
$n->sql(<<'SQL', user => 'app');
CREATE FUNCTION whole(mood[]) RETURNS json[] RETURN ARRAY[json '1'];
CREATE FUNCTION single(mood) RETURNS json RETURN to_json(tell());
CREATE FUNCTION takes(json[]) RETURNS int RETURN 1;
CREATE CAST (mood[] AS json[]) WITH FUNCTION whole AS IMPLICIT;
CREATE CAST (mood AS json) WITH FUNCTION single;
SQL
like($n->try(q{CREATE VIEW pushed AS SELECT takes(ARRAY['good'::mood])})->{err}, qr/cast of each element/, 'a cast of an array does not become one of its elements');

$n->sql(q{CREATE FUNCTION many(VARIADIC anyarray) RETURNS bool IMMUTABLE LANGUAGE sql SET search_path = '' AS 'SELECT true'});
$n->sql('CREATE FUNCTION many(int[]) RETURNS bool IMMUTABLE RETURN false', user => 'app');
like($n->try($_)->{err}, qr/would mean public\.many\(integer\[\]\)/, "VARIADIC arguments do not become an array: $_")
  for 'CREATE TABLE fresh (b bool DEFAULT many(1, 2))', 'ALTER TABLE plain ADD CHECK (many(id, 2))', 'CREATE INDEX ON plain (many(id, 2))';

done_testing;
