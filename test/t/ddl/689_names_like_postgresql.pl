# Statements that name the default tablespace, what does not exist, or no name at all print in a replicated database
# what they print in a database without the extension.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, database => 'app');
my ($n1, $n2) = $c->nodes;

# ---- DROP of what exists and what does not, before the database is replicated ----

$_->sql('CREATE SCHEMA here') for $c->nodes;
$n1->sql(<<'SQL');
CREATE TABLE here.t (a int) USING paxos;
CREATE VIEW mine AS SELECT 1;
SET paxos.ddl = 'all';
CREATE VIEW v AS SELECT 1;
CREATE TYPE e AS ENUM ();
CREATE FUNCTION f() RETURNS int RETURN 1;
CREATE SCHEMA one;
SQL
$n1->fails('DROP VIEW v, nosuch', '42P01', qr/"nosuch" does not exist/, 'a name that does not exist');
$n1->fails('DROP VIEW IF EXISTS nosuch, v, mine', '0A000', qr/replicated objects and local objects/, 'a local object');
like($n1->try($_)->{err}, qr/\ANOTICE[^\n]*nosuch[^\n]*skipping\nLOCATION[^\n]*\s*\z/, $_)
  for 'DROP VIEW IF EXISTS nosuch, v', 'DROP TYPE IF EXISTS e, nosuch', 'DROP FUNCTION IF EXISTS nosuch, f', 'DROP SCHEMA IF EXISTS nosuch, one';
$n1->sql('DROP SCHEMA IF EXISTS nosuch, here CASCADE; DROP VIEW mine');
is($n2->sql_after_barrier("SELECT to_regclass('v'), to_regtype('e'), to_regproc('f'), to_regnamespace('one'), to_regclass('here.t')"),
	'||||', 'the rest is dropped on all nodes');
$c->await_equal;
$_->sql('DROP SCHEMA IF EXISTS here') for $c->nodes;

# ---- in a replicated database ----

$n1->sql('CREATE DATABASE plain');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE ada');

# 'expected' keeps the comparison from passing because the script fails on both sides.
sub same
{
	my ($name, $expected, $script) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my ($ours, $theirs) =
	  map { "$_->{out}\n$_->{err}" } map { $n1->try("\\unset ON_ERROR_STOP\n\\set VERBOSITY terse\n$script", database => $_) } 'app', 'plain';
	like($theirs, $expected, "$name: in PostgreSQL");
	return is($ours, $theirs, "$name: in a replicated database");
}

same('the default tablespace', qr/\A13\|0\n[^\n]*partitioned relations\n[^\n]*"nosuch" does not exist\n[^\n]*must be owner of index i\s*\z/, <<'SQL');
CREATE SCHEMA space;
GRANT USAGE ON SCHEMA space TO ada;
SET search_path = space;
CREATE TABLE t (a int PRIMARY KEY USING INDEX TABLESPACE pg_default, b int) TABLESPACE pg_default;
CREATE INDEX i ON t (b) TABLESPACE pg_default;
CREATE INDEX CONCURRENTLY ON t (b, a) TABLESPACE pg_default;
ALTER TABLE t ADD UNIQUE (b) USING INDEX TABLESPACE pg_default;
ALTER TABLE t SET TABLESPACE pg_default;
ALTER TABLE t SET TABLESPACE pg_default, ADD c int;
ALTER INDEX i SET TABLESPACE pg_default;
ALTER INDEX i SET TABLESPACE pg_default, SET (fillfactor = 50);
CREATE TABLE copy TABLESPACE pg_default AS SELECT * FROM t;
CREATE MATERIALIZED VIEW m TABLESPACE pg_default AS SELECT * FROM t;
ALTER MATERIALIZED VIEW m SET TABLESPACE pg_default;
CREATE TABLE p (a int) PARTITION BY LIST (a) TABLESPACE pg_default;
CREATE TABLE p (a int PRIMARY KEY) PARTITION BY LIST (a);
CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1) TABLESPACE pg_default;
ALTER INDEX p_pkey SET TABLESPACE pg_default;
SET default_tablespace = pg_default;
CREATE TABLE u (a int PRIMARY KEY);
CREATE TABLE v (a int) TABLESPACE nosuch;
SELECT count(*), max(reltablespace) FROM pg_class WHERE relnamespace = 'space'::regnamespace;
SET ROLE ada;
ALTER INDEX i SET TABLESPACE pg_default;
SQL

# Schema public is not replicated yet.  It holds the extension, but is no local object.
like($n1->try('BEGIN; DROP SCHEMA IF EXISTS nosuch, public CASCADE; SELECT 42; ROLLBACK')->{out}, qr/^42$/m, 'schema public and one that does not exist');

same('DDL on what does not exist, in a transaction', qr/\A1\n.*relation "nosuch" does not exist\n/s, <<'SQL');
\set ON_ERROR_ROLLBACK on
BEGIN;
ALTER TABLE nosuch ADD a int;
CREATE TABLE made (a int);
ALTER TABLE nosuch RENAME TO other;
ALTER TABLE nosuch RENAME a TO b;
ALTER TABLE nosuch ADD a int;
ALTER TABLE nosuch SET SCHEMA space;
ALTER TABLE IF EXISTS nosuch RENAME TO other;
ALTER INDEX nosuch RENAME TO other;
ALTER INDEX IF EXISTS nosuch SET (fillfactor = 50);
ALTER SEQUENCE nosuch RESTART;
ALTER SEQUENCE IF EXISTS nosuch RESTART;
ALTER VIEW IF EXISTS nosuch OWNER TO ada;
ALTER TYPE nosuch ADD VALUE 'a';
ALTER DOMAIN nosuch DROP NOT NULL;
ALTER FUNCTION nosuch() STABLE;
ALTER SCHEMA nosuch OWNER TO ada;
ALTER STATISTICS IF EXISTS nosuch SET STATISTICS 1;
ALTER POLICY p ON nosuch USING (true);
CREATE INDEX ON nosuch (a);
CREATE POLICY p ON nosuch USING (true);
CREATE TRIGGER g BEFORE UPDATE ON nosuch FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
DROP TABLE nosuch;
DROP TYPE nosuch;
DROP FUNCTION nosuch;
DROP TRIGGER g ON nosuch;
DROP TRIGGER IF EXISTS g ON nosuch;
DROP RULE IF EXISTS r ON made;
DROP USER MAPPING IF EXISTS FOR ada SERVER nosuch;
COMMENT ON TABLE nosuch IS '';
GRANT SELECT ON nosuch TO ada;
TRUNCATE nosuch;
REFRESH MATERIALIZED VIEW nosuch;
COMMIT;
SELECT count(*) FROM pg_class WHERE relname = 'made';
SQL

same('the names of new keys', qr/\Ak_a_b_key k_a_key k_b_a_key k_b_excl k_b_key k_b_key1 k_c_key k_pkey\s*\z/, <<'SQL');
CREATE TABLE k (a int PRIMARY KEY, b int, UNIQUE (a, b), EXCLUDE (b WITH =));
ALTER TABLE k DROP CONSTRAINT k_a_b_key, ADD UNIQUE (a, b) DEFERRABLE;
ALTER TABLE k ADD EXCLUDE (b WITH =), DROP CONSTRAINT k_b_excl;
ALTER TABLE k DROP CONSTRAINT k_pkey, ADD PRIMARY KEY (a, b);
ALTER TABLE k ADD UNIQUE (b), ADD UNIQUE (b) DEFERRABLE, ADD UNIQUE (b) INCLUDE (a), ADD UNIQUE (a), ADD c int UNIQUE;
SELECT string_agg(conname, ' ' ORDER BY conname) FROM pg_constraint WHERE conrelid = 'k'::regclass AND contype <> 'n';
SQL

same('a new partition with the former name of another', qr/\Aday_b_idx2 day_b_idx3 day_pkey1\s*\z/, <<'SQL');
CREATE TABLE days (a int PRIMARY KEY, b int) PARTITION BY LIST (a);
CREATE INDEX ON days (b);
CREATE INDEX ON days (b DESC);
CREATE TABLE other_days PARTITION OF days DEFAULT;
CREATE TABLE day PARTITION OF days FOR VALUES IN (1);
ALTER TABLE days DETACH PARTITION day;
ALTER TABLE day RENAME TO yesterday;
CREATE TABLE day PARTITION OF days FOR VALUES IN (2);
SELECT string_agg(indexname, ' ' ORDER BY indexname) FROM pg_indexes WHERE tablename = 'day';
SQL

$n1->fails($_, '42809', qr/"k_pkey" is not a table/, "an index does not stand for its table: $_")
  for 'ALTER TABLE k_pkey RENAME COLUMN a TO z', 'ALTER TABLE k_pkey RENAME CONSTRAINT k_a_key TO z',
  'ALTER TABLE k_pkey SET SCHEMA space', "COMMENT ON COLUMN k_pkey.a IS 'z'";

PaxosSchema::same_after_snapshot($c);
done_testing;
