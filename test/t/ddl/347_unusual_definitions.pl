# Definitions that PostgreSQL accepts work on all nodes, also after a snapshot and a restart.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$_->sql('CREATE ROLE app LOGIN; CREATE ROLE reader; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;

# ---- A sequence that is older than the default privileges (src/features/privileges/kept_privileges.c)
$n1->sql($_, %app) for 'CREATE TABLE t (id int PRIMARY KEY) USING paxos', 'CREATE SEQUENCE s';
$_->sql('ALTER DEFAULT PRIVILEGES FOR ROLE app GRANT SELECT ON SEQUENCES TO reader') for $c->nodes;
$n1->sql('ALTER SEQUENCE s OWNED BY t.id', %app);
is($_->sql_after_barrier(q{SELECT has_sequence_privilege('app', 's', 'USAGE')}), 't', 'the owner keeps its privileges') for $c->nodes;
$_->sql('ALTER DEFAULT PRIVILEGES FOR ROLE app REVOKE SELECT ON SEQUENCES FROM reader') for $c->nodes;

# ---- DDL that does not reach a child (src/commit/apply/limits.c)
$n1->sql($_)
  for 'CREATE TABLE parent (x text) USING paxos', 'CREATE TABLE child () INHERITS (parent) USING paxos', q{INSERT INTO child VALUES (repeat('[', 5000))};
is($n1->try($_)->{err}, '', $_) for 'CREATE INDEX ON parent ((x::jsonb))', 'ALTER TABLE parent ADD CHECK (parent IS NOT NULL) NO INHERIT';
$n1->fails('ALTER TABLE parent ADD CHECK (x::jsonb IS NOT NULL)', '23514', qr/nested too deeply/, 'a constraint that the child inherits');

# ---- Row triggers that would remain on partitions (src/features/ddl/origin/trigger.c)
my $partitioned = <<'SQL';
CREATE TABLE whole (id int PRIMARY KEY) PARTITION BY LIST (id);
CREATE TABLE part PARTITION OF whole DEFAULT;
CREATE TRIGGER q BEFORE UPDATE ON whole FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
SQL
my $replace = 'CREATE OR REPLACE TRIGGER q BEFORE UPDATE ON whole EXECUTE FUNCTION suppress_redundant_updates_trigger()';
$n1->sql("$partitioned $replace");
like($n1->sql('SELECT * FROM paxos_conversion_obstacles()'), qr/trigger q on table (public[.])?part/, 'a trigger that has lost its parent is an obstacle');
$n1->sql("DROP TABLE whole; SET default_table_access_method = paxos; $partitioned");
$n1->fails($replace, '0A000', qr/with a statement trigger/, '... and cannot arise on a consensus table');

# ---- A user's cast within || (src/formats/tables/origin_only.c)
$n1->sql(<<'SQL', %app);
CREATE TYPE e AS ENUM ('a');
CREATE FUNCTION shown(e) RETURNS text IMMUTABLE STRICT LANGUAGE plpgsql AS $$BEGIN RETURN 'x'; END$$;
CREATE CAST (e AS text) WITH FUNCTION shown;
SQL
$n1->sql('SELECT paxos_replicate_database()');
$n1->fails(q{CREATE TABLE g (v e, w text GENERATED ALWAYS AS (''::text || v) STORED)}, '0A000', qr/without spelling it out/, 'a generated column with a hidden cast', %app);
$n1->sql(<<'SQL');
CREATE FUNCTION label(int) RETURNS e IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN 'a'; END$$;
CREATE FUNCTION inlined(id int) RETURNS text RETURN ''::text || label(id);
CREATE TABLE g (id int PRIMARY KEY CHECK (''::text || label(id) = 'x'), w text GENERATED ALWAYS AS (inlined(id)) STORED);
SQL
is($n1->try('INSERT INTO g VALUES (1)')->{err}, '', 'a constraint and an inlined function can have one');
$n1->fails('ALTER FUNCTION shown VOLATILE', '0A000', qr/must remain immutable/, '... whose function stays immutable', %app);
$n1->fails('CREATE OR REPLACE FUNCTION shown(e) RETURNS text IMMUTABLE STRICT RETURN (SELECT max(id) FROM t)',
	'0A000', qr/would depend on a consensus table/, '... and independent of tables', %app);
PaxosSchema::join_anew($c, $n2);
is($n2->sql('SELECT w FROM g'), 'x', '... so a node can join');

# ---- Operators in generated columns (src/features/ddl/bindings/loadable.c)
$n1->sql(<<'SQL', %app);
CREATE FUNCTION same(int, int) RETURNS bool IMMUTABLE STRICT LANGUAGE plpgsql AS $$BEGIN RETURN true; END$$;
CREATE FUNCTION other(int, int) RETURNS bool LANGUAGE plpgsql AS $$BEGIN RETURN false; END$$;
CREATE OPERATOR === (leftarg = int, rightarg = int, function = same);
CREATE TABLE compared (id int, a bool GENERATED ALWAYS AS (NOT id === 1) STORED, b bool GENERATED ALWAYS AS (random()::int === NULL) STORED);
SQL
my $negator = 'CREATE OPERATOR !== (leftarg = int, rightarg = int, function = other, negator = ===)';
$n1->fails($_, '0A000', qr/would invalidate/, $_, %app) for 'ALTER FUNCTION same CALLED ON NULL INPUT', $negator;
$n1->sql("ALTER FUNCTION other IMMUTABLE; $negator", %app);
$n1->fails('ALTER FUNCTION other VOLATILE', '0A000', qr/would invalidate/, 'the function of the negator', %app);

# ---- The collations of a row comparison (src/formats/tables/stored_tree.c)
SKIP:
{
	skip 'no ICU', 1 if !PaxosCluster::has_icu();
	$n1->sql(<<'SQL');
SET paxos.ddl = tables;
CREATE COLLATION outdated (provider = icu, locale = 'en', version = '1');
CREATE TABLE words (id int, word text COLLATE outdated) USING heap;
CREATE INDEX later_words ON words (id) WHERE (word, id) > ('t', 0);
CALL paxos_rebuild_text();
SQL
	is($n1->sql(q{SELECT relfilenode <> oid FROM pg_class WHERE relname = 'later_words'}), 't', 'an index with a row comparison is rebuilt');
}

# ---- Types that 2^36 ways lead to (src/formats/tables/library.c, src/formats/tables/origin_only.c)
$n1->sql('CREATE DOMAIN d0 AS int CONSTRAINT mutable CHECK (now() IS NOT NULL)');
$n1->sql(sprintf 'CREATE DOMAIN d%d AS int CHECK (NULL::d%d[] IS NULL AND NULL::d%2$d[] IS NULL)', $_ + 1, $_) for 0 .. 35;
$n1->sql('CREATE TABLE checked (id int PRIMARY KEY, v d36); ALTER DOMAIN d0 DROP CONSTRAINT mutable');
$n1->sql("CREATE TYPE c$_ AS ()") for 0 .. 36;
$n1->sql('CREATE TABLE nested (id int PRIMARY KEY, v c0); CREATE INDEX ON nested (v)');
$n1->sql(sprintf 'ALTER TYPE c%d ADD ATTRIBUTE a c%d, ADD ATTRIBUTE b c%2$d', $_, $_ + 1) for 0 .. 35;
$n2->restart;
$c->await_followers;
is($n2->try('INSERT INTO t VALUES (1)')->{err}, '', 'the learner starts');
is($n2->try("INSERT INTO $_ VALUES (1)")->{err}, '', "... and table $_ can be written") for qw(nested checked);
done_testing;
