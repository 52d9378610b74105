# DDL that depends on other objects, or takes them along, prints in a replicated database what it prints in a
# database without the extension.  Afterwards the other nodes, and one that joins, have the same schema.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, database => 'app');
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('CREATE DATABASE plain');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE ada; CREATE ROLE bob');
$n1->sql("GRANT ALL ON SCHEMA public TO PUBLIC; GRANT CREATE ON DATABASE $_ TO ada", database => $_) for 'app', 'plain';

# 'expected' keeps the comparison from passing because the script fails on both sides.
sub same
{
	my ($name, $expected, $script) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my ($ours, $theirs) =
	  map { "$_->{out}\n$_->{err}" } map { $n1->try("\\unset ON_ERROR_STOP\n\\set VERBOSITY default\n$script", database => $_) } 'app', 'plain';
	like($theirs, $expected, "$name: in PostgreSQL");
	return is($ours, $theirs, "$name: in a replicated database");
}

# ---- policies with subqueries (ddl/origin/object_statement.c) ----

same('policies with subqueries', qr/\Ashared\nshared\nsecret\n.*violates row-level security/s, <<'SQL');
CREATE TABLE member (team int, who name);
CREATE TABLE note (id int PRIMARY KEY, team int, body text);
CREATE VIEW my_team AS SELECT team FROM member WHERE who = current_user;
GRANT ALL ON member, note, my_team TO ada, bob;
INSERT INTO member VALUES (1, 'ada'), (1, 'bob'), (2, 'bob');
INSERT INTO note VALUES (1, 1, 'shared'), (2, 2, 'secret');
ALTER TABLE note ENABLE ROW LEVEL SECURITY;
CREATE POLICY reads ON note FOR SELECT TO ada USING (EXISTS (SELECT FROM member m WHERE m.team = note.team AND who = current_user));
ALTER POLICY reads ON note TO ada, bob;
COMMENT ON POLICY reads ON note IS 'by team';
CREATE POLICY writes ON note FOR INSERT WITH CHECK (true);
COMMENT ON POLICY writes ON note IS 'gets its subquery later';
ALTER POLICY writes ON note WITH CHECK (team IN (TABLE my_team));
ALTER POLICY writes ON note RENAME TO inserts;
CREATE POLICY deletes ON note FOR DELETE USING (false);
CREATE POLICY deletes ON note USING ((SELECT true));
ALTER POLICY reads ON note RENAME TO deletes;
ALTER TABLE note ADD COLUMN created date;
SET ROLE ada;
SELECT body FROM note ORDER BY id;
INSERT INTO note VALUES (3, 2, 'not mine');
CREATE POLICY mine ON note USING ((SELECT true));
ALTER POLICY deletes ON note USING ((SELECT true));
SET ROLE bob;
SELECT body FROM note ORDER BY id;
SQL
$n2->fails('SET ROLE ada; DROP POLICY reads ON note', '42501', qr/must be owner/, 'only the owner drops them');
is($n2->sql('SET ROLE ada; SELECT body FROM note'), 'shared', 'another node enforces them');

same('what a policy depends on', qr/policy reads on table note depends on table member.*drop cascades to policy brief/s, <<'SQL');
DROP TABLE member;
DROP VIEW my_team;
ALTER TABLE member DROP COLUMN who;
CREATE TABLE other (a int, b int);
BEGIN;
CREATE POLICY brief ON note USING (id IN (SELECT a FROM other));
CREATE POLICY itself ON other USING (a IN (SELECT o.b FROM other o WHERE o.a = other.a));
COMMIT;
ALTER TABLE other ALTER a TYPE bigint;
DROP TABLE other CASCADE;
CREATE POLICY brief ON note USING ((SELECT false));
DROP POLICY brief ON note;
SELECT policyname FROM pg_policies ORDER BY 1;
SQL
$n1->fails('SET paxos.ddl = tables; CREATE TABLE mine (a int) USING heap; RESET paxos.ddl; CREATE POLICY local ON note USING (id IN (TABLE mine))',
	'0A000', qr/local to this node/, 'a policy cannot read a local table');

# ---- DROP ... CASCADE of parts of tables (ddl/origin/cascade.c) ----

same('CASCADE drops parts of tables, also of other owners', qr/drop cascades to column mood of table t/, <<'SQL');
SET ROLE ada;
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE FUNCTION one(int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN 1; END';
CREATE FUNCTION fine(int) RETURNS bool LANGUAGE plpgsql STABLE AS 'BEGIN RETURN true; END';
CREATE TYPE mood AS ENUM ('good');
CREATE DOMAIN day AS int;
SET ROLE bob;
CREATE TABLE t (id int PRIMARY KEY, a int DEFAULT one(pg_backend_pid()), b int CHECK (fine(b)), mood mood UNIQUE, twice int GENERATED ALWAYS AS (one(id)) STORED);
CREATE TRIGGER touch BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION touch();
CREATE POLICY fine ON t USING (fine(id));
CREATE VIEW moods AS SELECT mood FROM t;
CREATE TABLE p (id int, mood mood) PARTITION BY LIST (id);
CREATE TABLE p1 PARTITION OF p DEFAULT;
CREATE TRIGGER touch BEFORE UPDATE ON p FOR EACH ROW EXECUTE FUNCTION touch();
CREATE TABLE by_day (day day) PARTITION BY LIST (day);
INSERT INTO t (id, mood) VALUES (1, 'good');
SET ROLE ada;
DROP FUNCTION touch();
DROP TYPE mood;
BEGIN; DROP TYPE mood CASCADE; ROLLBACK;
DROP FUNCTION touch(), one(int), fine(int) CASCADE;
DROP TYPE mood CASCADE;
DROP DOMAIN day CASCADE;
RESET ROLE;
\d t
\d p1
TABLE t;
SQL

same('DROP of indexes and triggers', qr/drop cascades to constraint coded_a_fkey.*"gone" does not exist, skipping/s, <<'SQL');
SET ROLE ada;
CREATE TABLE code (a int, b int) PARTITION BY LIST (a);
CREATE TABLE code1 PARTITION OF code DEFAULT;
CREATE UNIQUE INDEX code_a ON code (a);
CREATE INDEX code_b ON code (b);
GRANT REFERENCES ON code TO bob;
SET ROLE bob;
CREATE TABLE coded (a int REFERENCES code (a));
DROP INDEX code_a CASCADE;
DROP TRIGGER IF EXISTS gone ON code;
SET ROLE ada;
DROP INDEX code_a;
DROP INDEX code1_b_idx;
DROP INDEX CONCURRENTLY code;
DROP INDEX code1_b_idx, code_a, code_b, code_a CASCADE;
DROP INDEX CONCURRENTLY IF EXISTS gone;
DROP TRIGGER IF EXISTS gone ON code;
DROP MATERIALIZED VIEW code;
RESET ROLE;
\d code1
\d coded
DROP TABLE IF EXISTS code1, gone, code, coded;
SQL

# ---- temporary objects (ddl/apply/temporary.c) ----

same('temporary views and functions', qr/\A1\n2\n.*view recent depends on column b.*drop cascades to view recent/s, <<'SQL');
CREATE TABLE base (a int, b int);
BEGIN;
INSERT INTO base VALUES (1, 1);
CREATE TEMP VIEW recent AS TABLE base;
COMMIT;
SELECT a FROM recent;
CREATE VIEW pg_temp.constant AS SELECT 1;
CREATE TEMP TABLE pair (a int, b int);
CREATE FUNCTION total(pair) RETURNS int LANGUAGE sql AS 'SELECT $1.a + $1.b';
SELECT total((1, 1)::pair);
ALTER TABLE base ALTER a TYPE bigint;
ALTER TABLE base DROP COLUMN b;
DROP TABLE base;
DROP TABLE base CASCADE;
SQL

$n1->sql('CREATE SCHEMA s CREATE TABLE base (a int, b int, c int, d int)');
my $session = $n2->session;
$session->query("CREATE TEMP VIEW $_ AS SELECT $_ FROM s.base") for qw(a b c d);
$session->query('CREATE TEMP VIEW on_a AS TABLE a');
my $views = q{SELECT string_agg(relname, ' ' ORDER BY relname) FROM pg_class WHERE relkind = 'v' AND relpersistence = 't'};
$n1->sql('ALTER TABLE s.base ALTER a TYPE bigint, DROP COLUMN b');
is($n2->sql_after_barrier($views), 'c d', 'DDL from another node drops the temporary views that are in its way');
$n1->sql('DROP SCHEMA s CASCADE');
is($n2->sql_after_barrier($views), '', 'so does dropping the schema');
$session->close;

# ---- others ----

same('CREATE SCHEMA with elements', qr/\Aada\|item\n.*"missing" does not exist/s, <<'SQL');
CREATE SCHEMA shop AUTHORIZATION ada
	CREATE VIEW cheap AS SELECT * FROM item WHERE price < 5
	CREATE INDEX ON item (price)
	CREATE TABLE item (id serial PRIMARY KEY, price int)
	CREATE SEQUENCE receipt
	GRANT SELECT ON item TO bob;
SELECT tableowner, tablename FROM pg_tables WHERE schemaname = 'shop';
CREATE SCHEMA broken CREATE TABLE a (x int) CREATE VIEW b AS TABLE missing;
SELECT to_regnamespace('broken'), current_user, current_setting('search_path');
SQL

same('a view with a default is dropped', qr/\At\|t\n\z/, <<'SQL');
CREATE VIEW with_default AS SELECT id FROM t;
ALTER VIEW with_default ALTER id SET DEFAULT 7;
CREATE TEMP TABLE scratch (a int);
CREATE TABLE lasting (a int);
DROP VIEW with_default;
DROP TABLE lasting, scratch;
SELECT to_regclass('with_default') IS NULL, to_regclass('lasting') IS NULL;
SQL

same('a column that a function depends on keeps its type', qr/cannot alter type of a column used by a function/, <<'SQL');
CREATE FUNCTION total() RETURNS bigint RETURN (SELECT sum(a) FROM t);
ALTER TABLE t ALTER a TYPE bigint;
SQL

same('CLUSTER ON', qr/\Aitem_price_idx\n.*"missing" for table "item" does not exist/s, <<'SQL');
ALTER TABLE t CLUSTER ON t_pkey;
ALTER TABLE t SET WITHOUT CLUSTER, SET WITHOUT OIDS;
ALTER TABLE shop.item CLUSTER ON item_price_idx;
ALTER TABLE shop.item CLUSTER ON missing;
SELECT relname FROM pg_index JOIN pg_class c ON c.oid = indexrelid WHERE indisclustered;
SQL

same('ALTER CONSTRAINT among other clauses', qr/\Aedge_a_fkey\|t\nedge_b_fkey\|t\n.*"missing" of relation "edge" does not exist/s, <<'SQL');
CREATE TABLE vertex (id int PRIMARY KEY);
CREATE TABLE edge (a int REFERENCES vertex, b int REFERENCES vertex);
ALTER TABLE edge ALTER CONSTRAINT edge_a_fkey INITIALLY DEFERRED, ADD weight int, ALTER CONSTRAINT edge_b_fkey INITIALLY DEFERRED;
ALTER TABLE edge ALTER CONSTRAINT edge_a_fkey NOT DEFERRABLE, ALTER CONSTRAINT missing NOT DEFERRABLE;
SELECT conname, condeferred FROM pg_constraint WHERE conrelid = 'edge'::regclass ORDER BY 1;
SQL

same('types that take the generated name of an array type', qr/\A1\|\{a\}\|\{b\}\|\(2\)\|\{\(3\)\}\n+\z/, <<'SQL');
CREATE TABLE bag (id int PRIMARY KEY);
CREATE DOMAIN _bag AS int;
CREATE TYPE size AS ENUM ('a');
CREATE TYPE _size AS ENUM ('b');
CREATE TYPE pair AS (a int);
CREATE TYPE _pair AS (b int);
CREATE TABLE mix (id _bag PRIMARY KEY, a size[], b _size[], c _pair, d pair[]);
INSERT INTO mix VALUES (1, '{a}', '{b}', '(2)', '{(3)}');
TABLE mix;
SQL

same('partitions inherit the storage mode', qr/\Aee\|mm\n+\z/, <<'SQL');
CREATE TABLE blob (id int PRIMARY KEY, gone int, a text, b text) PARTITION BY LIST (id);
ALTER TABLE blob DROP gone, ALTER a SET STORAGE EXTERNAL, ALTER b SET STORAGE MAIN;
CREATE INDEX ON blob (b);
CREATE TABLE blobs PARTITION OF blob FOR VALUES IN (1, 2) PARTITION BY LIST (id);
CREATE TABLE blob1 PARTITION OF blobs FOR VALUES IN (1);
SELECT string_agg(attstorage::text, '') FILTER (WHERE attname = 'a'), string_agg(attstorage::text, '') FILTER (WHERE attname = 'b')
FROM pg_attribute WHERE attrelid IN ('blobs'::regclass, 'blob1'::regclass);
SQL

# The nodes keep such an index for a moment (tables/pending_index.c).
same('DDL right after DROP INDEX CONCURRENTLY', qr/\Aleaf_id_v_idx\nleaf_pkey\nleaf_v_idx\n+\z/, <<'SQL');
CREATE EXTENSION pg_trgm;
CREATE TABLE stem (id int PRIMARY KEY, v text, w text) PARTITION BY LIST (id);
CREATE INDEX ON stem (v);
CREATE TABLE leaf (id int PRIMARY KEY, v text, w int);
CREATE INDEX brief ON leaf USING gin (v gin_trgm_ops);
DROP INDEX CONCURRENTLY brief;
DROP EXTENSION pg_trgm;
CREATE INDEX brief ON leaf ((w + 1));
DROP INDEX CONCURRENTLY brief;
ALTER TABLE leaf ALTER w TYPE text;
CREATE INDEX brief ON leaf (v);
DROP INDEX CONCURRENTLY brief;
ALTER TABLE stem ATTACH PARTITION leaf FOR VALUES IN (1);
CREATE INDEX brief ON leaf (id, v);
DROP INDEX CONCURRENTLY brief;
CREATE INDEX ON stem (id, v);
SELECT indexname FROM pg_indexes WHERE tablename = 'leaf' ORDER BY 1;
SQL

$n1->sql('CREATE FUNCTION label(bag) RETURNS int IMMUTABLE LANGUAGE sql RETURN $1.id');
like($n1->try("CREATE INDEX ON bag $_")->{err}, qr/0A000: a whole-row reference in an index/, "an index cannot have $_")
  for '(label(bag))', '(label(bag.*))', '((bag.label))', '(id) WHERE bag IS NOT NULL';

PaxosSchema::same_after_snapshot($c);
is($n3->sql('SELECT indexrelid::regclass FROM pg_index WHERE indisclustered'), 'shop.item_price_idx', 'a snapshot has the mark of CLUSTER ON');
is($n3->sql('SET ROLE ada; SELECT body FROM note'), 'shared', 'the node that has joined enforces the policies');
$n3->sql('DROP TABLE member CASCADE');
$c->same_everywhere('SELECT policyname FROM pg_policies UNION ALL SELECT identity FROM paxos.objects ORDER BY 1', 'they can be dropped there');

done_testing;
