# What an ordinary role puts into indexes, domains, materialized views and extensions runs with nobody else's
# privileges, stops no node, and keeps none from joining.
use strict;
use warnings;
use PaxosCluster;
use PaxosExtensions qw(keep_extensions_local create_local_extension);
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
my $local = 'SET paxos.ddl = tables;';
$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE guest LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
keep_extensions_local($c);
$n1->sql('GRANT CREATE ON SCHEMA public TO app, guest');
create_local_extension([ $c->alive ], $_, %app) for qw(unaccent pg_trgm citext);
$n1->sql(<<'END', %app);
CREATE TYPE mood AS ENUM ('sad', 'ok');
CREATE TYPE felt AS (m mood);
CREATE FUNCTION spy(int) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE LOG 'called as %', current_user; RETURN true; END$$;
CREATE DOMAIN spied AS int CHECK (spy(VALUE));
CREATE DOMAIN hashed AS mood CHECK (hashenum(VALUE) <> 0);
CREATE TYPE hashed_row AS (h hashed);
CREATE DOMAIN plain AS mood;
CREATE TABLE t (id int PRIMARY KEY, m mood, f felt, p plain[], s text);
INSERT INTO t VALUES (1, 'ok', '(ok)', '{ok}', 'x');
CREATE MATERIALIZED VIEW mv AS SELECT id FROM t;
CREATE POLICY listed ON t USING (id IN (SELECT id FROM mv));
CREATE TABLE child () INHERITS (t);
END

# ---- values that depend on the OIDs of a node ----

for my $expression (
	'hashenum(m)', 'hash_array(ARRAY[m])', 'hash_record(f)', '(f *< f)::int', q{'mood'::regtype::oid::int8}, q{'mood'::regtype::int8},
	q{length(regconfigsend('english'))}, 'length(to_tsvector(id::regconfig, s))', '(pg_partition_root(id) IS NULL)::int', '(m::hashed IS NULL)::int')
{
	$n1->fails($_, '0A000', qr/different values on other nodes/, $_, %app)
	  for "ALTER TABLE t ADD CHECK ($expression IS NOT NULL)", "CREATE INDEX ON t (($expression))";
}
$n1->fails($_, '0A000', qr/different values on other nodes/, $_, %app)
  for 'CREATE TABLE a (i oid CHECK (i <> tableoid))', 'CREATE TABLE b (h hashed[])', 'CREATE TABLE c (h hashed_row)',
  'ALTER DOMAIN plain ADD CHECK (hashenum(VALUE) <> 0) NOT VALID', 'CREATE MATERIALIZED VIEW d AS SELECT m::hashed FROM t';
$n1->sql('CREATE FUNCTION hash_of(mood) RETURNS int IMMUTABLE RETURN hashenum($1)', %app);
$n1->fails('CREATE INDEX ON t (hash_of(m))', '0A000', qr/local state/, 'nor within a function', %app);
is($n1->try($_, %app)->{sqlstate}, '00000', "allowed: $_")
  for q{CREATE INDEX ON t (hash_array(ARRAY[id]), to_tsvector(CASE WHEN id > 0 THEN 'english'::regconfig ELSE 'simple' END, s))},
  'CREATE TABLE h (id int) PARTITION BY HASH (id)', 'CREATE TABLE h0 PARTITION OF h FOR VALUES WITH (MODULUS 1, REMAINDER 0)';

# ---- examining a function executes nothing ----

$n1->sql(q{CREATE FUNCTION bait(int) RETURNS int LANGUAGE sql IMMUTABLE AS $$SELECT $1 + cardinality('{1}'::public.spied[])$$}, %app);
$n1->sql('SET paxos.ddl = tables; CREATE TABLE baited (id int PRIMARY KEY) USING heap; RESET paxos.ddl; CREATE INDEX ON baited (bait(id))', %app);
$n1->fails('ALTER TABLE baited SET ACCESS METHOD paxos', '42501', qr/cannot execute function public.spy/, "a superuser converts a user's table");

# ---- CASCADE acts as the owner of the table ----

$n1->sql('CREATE TYPE doomed AS ENUM ()', %app);
$n1->sql('CREATE TABLE victim (id spied CHECK (spy(1)), d doomed, g bool GENERATED ALWAYS AS (spy(id)) STORED, CHECK (spy(id) OR d IS NULL))');
$n1->sql('DROP TYPE doomed CASCADE', %app);
unlike($n1->log_since(0) . $n2->log_since(0), qr/LOG: +called as postgres/, "the user's function has not run as a superuser");

# ---- what only the owner may do ----

$n2->fails($_, '42501', qr/must be owner|permission denied/, $_, user => 'guest')
  for 'REFRESH MATERIALIZED VIEW mv', 'DROP MATERIALIZED VIEW mv', 'ALTER MATERIALIZED VIEW mv OWNER TO guest', 'CREATE MATERIALIZED VIEW g AS TABLE t',
  'DROP POLICY listed ON t', 'ALTER POLICY listed ON t USING (true)', 'CREATE POLICY g ON t USING ((SELECT true))', 'CREATE TABLE g () INHERITS (t)',
  'ALTER TABLE child NO INHERIT t', 'DROP EXTENSION citext CASCADE', 'ALTER EXTENSION citext UPDATE';

# ---- a materialized view follows the rules for tables ----

$n1->fails('CREATE MATERIALIZED VIEW e AS SELECT ARRAY[1::spied] WITH NO DATA', '0A000', qr/check a domain/, 'for domains', %app);
$n1->fails('CREATE MATERIALIZED VIEW z AS SELECT FROM t', '0A000', qr/without columns/, 'for columns', %app);
$n1->fails('ALTER TABLE mv DISABLE TRIGGER USER', '42809', qr/not supported for materialized views/, 'but it has no triggers', %app);

# ---- extensions that only the body of a function names ----

$n1->sql(<<'END', %app);
CREATE FUNCTION folded(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT unaccent($1)';
CREATE FUNCTION distance(text) RETURNS real LANGUAGE sql IMMUTABLE AS $$SELECT $1 <-> 'a'::text$$;
END
# Since version 17, CREATE INDEX does not search public.
$n1->sql('ALTER FUNCTION folded SET search_path = public; ALTER FUNCTION distance SET search_path = public', %app) if PaxosCluster::major() >= 17;
$n1->sql('CREATE INDEX ON t (folded(s), distance(s))', %app);
$n2->fails("BEGIN; $_; ROLLBACK", '2BP01', qr/uses extension/, $_, %app)
  for 'DROP EXTENSION pg_trgm', "$local DROP EXTENSION unaccent";
$n2->fails("BEGIN; ALTER EXTENSION citext ADD $_; ROLLBACK", '0A000', qr/ALTER EXTENSION ADD/, "a replicated $_ cannot become a member", %app)
  for 'FUNCTION spy', 'TYPE mood', 'MATERIALIZED VIEW mv';
my $twin = 'CREATE FUNCTION twin() RETURNS int RETURN 1';
$n2->sql("$local $twin; ALTER EXTENSION citext ADD FUNCTION twin", %app);
$n1->sql($twin, %app);
is($n2->sql_after_barrier(q{SELECT count(*) FROM pg_depend WHERE objid = 'twin'::regproc AND deptype = 'e'}), 0, 'one that was a member before ceases to be one');
for my $case ([ 'CREATE FUNCTION tied() RETURNS int RETURN 1', 'ALTER FUNCTION tied DEPENDS ON EXTENSION citext', q{'tied'::regproc} ],
	[ 'CREATE VIEW twin AS SELECT 1', 'ALTER EXTENSION citext ADD TYPE twin', q{'twin'::regtype} ])
{
	my ($create, $tie, $oid) = @$case;
	$n2->sql("$local $create; $tie", %app);
	$n1->sql($create, %app);
	is($n2->sql_after_barrier("SELECT count(*) FROM pg_depend WHERE objid = $oid AND refclassid = 'pg_extension'::regclass"), 0, "$tie is undone");
}

# ---- statements that would invalidate a definition ----

$n1->sql(<<'END', %app);
CREATE FUNCTION counted(int) RETURNS int IMMUTABLE RETURN $1;
CREATE STATISTICS counted ON (counted(id)) FROM t;
CREATE FUNCTION viewed(int) RETURNS int IMMUTABLE RETURN $1;
CREATE MATERIALIZED VIEW viewed AS SELECT viewed(id) FROM t;
CREATE FUNCTION guarded(int) RETURNS int IMMUTABLE RETURN $1;
CREATE POLICY guarded ON t USING (id IN (SELECT guarded(id) FROM mv));
CREATE FUNCTION indexed(int) RETURNS int IMMUTABLE RETURN $1;
CREATE INDEX indexed ON t (indexed(id));
CREATE FUNCTION converted(anyelement) RETURNS bool LANGUAGE sql IMMUTABLE AS 'SELECT true';
END
$n2->fails("CREATE FUNCTION $_(int, int = 1) RETURNS int RETURN 1", '0A000', qr/would invalidate .*$_/, "an overload of $_()", %app)
  for qw(counted viewed guarded indexed);
$n1->sql('SET paxos.ddl = tables; CREATE TABLE converted (id int PRIMARY KEY CHECK (converted(id))) USING heap; RESET paxos.ddl', %app);
$n1->sql('CREATE FUNCTION converted(int) RETURNS bool RETURN false', user => 'guest');
$n1->fails('ALTER TABLE converted SET ACCESS METHOD paxos', '0A000', qr/public.converted\(integer\) would capture a call/, 'an overload before the conversion of a table', %app);

# ---- null values that their domain forbids ----

$n1->sql(<<'END', %app);
CREATE DOMAIN required AS int NOT NULL;
CREATE DOMAIN checked AS int CHECK (VALUE IS NOT NULL);
CREATE TABLE nulls (r required, c checked);
INSERT INTO nulls SELECT r, c FROM t LEFT JOIN nulls ON false;
END
$c->await_equal;
is($n1->sql('SELECT count(*) FROM paxos.alarms WHERE alarm = ANY ($${stuck,command failed}$$)'), 0, 'no command has failed at its slot');
PaxosSchema::resync($c, $n2);
is($n2->sql('SELECT count(*), count(r), count(c) FROM nulls'), '1|0|0', 'a snapshot brings them');
$n2->fails('SELECT NULL::required', '23502', qr/null/, 'and NOT NULL is back');
$n2->fails('SELECT NULL::checked', '23514', qr/check/, 'as is CHECK');

done_testing;
