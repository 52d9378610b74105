# Clauses that a replicated database executes in several steps, and errors that it has to raise by itself, print what
# PostgreSQL prints.  Afterwards all nodes, and one that joins, have the same schema and rows.
use strict;
use warnings;
use PaxosPlain;
use PaxosSchema;
use Test::More;

my $c = PaxosPlain::cluster('clerk');
my ($n1, $n2, $n3) = $c->nodes;

PaxosPlain::same_output($n1, 'EXPLAIN ANALYZE creates tables and materialized views', <<'SQL');
EXPLAIN (ANALYZE, COSTS OFF, SUMMARY OFF, TIMING OFF, BUFFERS OFF) CREATE TABLE counted (n) AS SELECT generate_series(1, 3)
EXPLAIN (ANALYZE, COSTS OFF, SUMMARY OFF, TIMING OFF, BUFFERS OFF) CREATE TABLE counted AS SELECT 1 / 0
EXPLAIN (ANALYZE, COSTS OFF, SUMMARY OFF, TIMING OFF, BUFFERS OFF) CREATE TABLE IF NOT EXISTS counted AS SELECT 1 / 0
EXPLAIN (ANALYZE, COSTS OFF, SUMMARY OFF, TIMING OFF, BUFFERS OFF) CREATE TABLE uncounted AS SELECT 1 AS n WITH NO DATA
EXPLAIN (ANALYZE, COSTS OFF, SUMMARY OFF, TIMING OFF, BUFFERS OFF) CREATE MATERIALIZED VIEW long AS SELECT string_agg(md5(g::text), '') FROM generate_series(1, 300) g
EXPLAIN (ANALYZE, COSTS OFF, SUMMARY OFF, TIMING OFF, BUFFERS OFF) CREATE MATERIALIZED VIEW later AS SELECT 1 AS n WITH NO DATA
EXPLAIN (ANALYZE, ANALYZE off, COSTS OFF) CREATE TABLE never AS SELECT 1
EXPLAIN ANALYZE CREATE TABLE never AS SELECT 1 / (n - 3) FROM counted
CREATE TABLE never ON COMMIT DROP AS SELECT 1
CREATE SCHEMA desk AUTHORIZATION clerk
SET ROLE clerk
EXPLAIN ANALYZE CREATE TABLE never AS SELECT 1
ALTER DEFAULT PRIVILEGES REVOKE INSERT, SELECT ON TABLES FROM clerk
EXPLAIN (ANALYZE, COSTS OFF, SUMMARY OFF, TIMING OFF, BUFFERS OFF) CREATE TABLE desk.sealed AS SELECT 1 AS n
INSERT INTO desk.sealed VALUES (2)
BEGIN; CREATE TABLE desk.closed AS SELECT 1 AS n; COMMIT
SELECT * FROM desk.closed
ALTER DEFAULT PRIVILEGES GRANT INSERT, SELECT ON TABLES TO clerk
SQL

PaxosPlain::same_output($n1, 'a new constraint gets the name of one that the statement drops', <<'SQL');
CREATE TABLE ledger (id int PRIMARY KEY, a int REFERENCES ledger, c int UNIQUE CHECK (c > 0))
ALTER TABLE ledger DROP CONSTRAINT ledger_a_fkey, ADD FOREIGN KEY (a) REFERENCES ledger ON DELETE CASCADE, ADD FOREIGN KEY (a) REFERENCES ledger
ALTER TABLE ledger ADD b int REFERENCES ledger, ADD FOREIGN KEY (a) REFERENCES ledger, DROP CONSTRAINT IF EXISTS ledger_b_fkey
ALTER TABLE ledger ADD UNIQUE (c), ADD CHECK (c > 1), DROP CONSTRAINT ledger_c_key, DROP CONSTRAINT ledger_c_check
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'ledger'::regclass ORDER BY 1
SQL

PaxosPlain::same_output($n2, 'partitioned tables', <<'SQL');
CREATE TABLE hall (id int PRIMARY KEY)
CREATE TABLE seat (hall int, place text, other int) PARTITION BY LIST (hall)
CREATE TABLE seat_1 PARTITION OF seat (other REFERENCES hall INITIALLY DEFERRED, FOREIGN KEY (hall) REFERENCES hall NOT VALID) FOR VALUES IN (1)
CREATE TABLE IF NOT EXISTS seat_1 PARTITION OF seat (other REFERENCES hall) FOR VALUES IN (1)
CREATE TABLE never PARTITION OF seat (other REFERENCES missing) FOR VALUES IN (2)
CREATE TEMP TABLE never PARTITION OF seat FOR VALUES IN (2)
ALTER TABLE seat ADD UNIQUE (hall, place)
CREATE INDEX by_place ON seat (place)
CREATE INDEX own ON seat_1 (place, other)
ALTER INDEX seat_1_place_idx RENAME TO renamed
INSERT INTO hall VALUES (1)
INSERT INTO seat VALUES (1, '7', 1), (1, NULL, NULL)
ALTER TABLE seat ALTER place TYPE int USING place::int, ADD CONSTRAINT wider UNIQUE (hall, place, other)
DROP INDEX seat_1_hall_place_key
BEGIN
INSERT INTO seat VALUES (1, 8, 1)
ALTER TABLE seat_1 DROP CONSTRAINT seat_1_other_fkey
ROLLBACK
CREATE FUNCTION nothing() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'
CREATE TABLE watched (LIKE seat)
CREATE TRIGGER watch AFTER INSERT ON watched REFERENCING NEW TABLE AS added FOR EACH ROW EXECUTE FUNCTION nothing()
ALTER TABLE seat ATTACH PARTITION watched DEFAULT
CREATE TABLE bare (id int) PARTITION BY LIST (id)
CREATE TEMP TABLE brief (id int)
ALTER TABLE bare ATTACH PARTITION brief DEFAULT
CREATE FUNCTION backwards(int, int) RETURNS int LANGUAGE sql RETURN btint4cmp($2, $1)
CREATE OPERATOR CLASS backwards FOR TYPE int USING btree AS OPERATOR 1 >, OPERATOR 2 >=, OPERATOR 3 =, OPERATOR 4 <=, OPERATOR 5 <, FUNCTION 1 backwards(int, int)
CREATE TABLE countdown (n int) PARTITION BY RANGE (n backwards)
CREATE TABLE countdown_1 PARTITION OF countdown FOR VALUES FROM (9) TO (0)
INSERT INTO countdown VALUES (9), (1)
SQL
is($n2->sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'command failed'}), 0, 'no error has held up the log');

# The values of a row are shown only to a role that may read them.
$n1->sql(<<'SQL');
CREATE TABLE secret_key (id int PRIMARY KEY) PARTITION BY LIST (id);
CREATE TABLE secret_key_7 PARTITION OF secret_key FOR VALUES IN (7);
ALTER TABLE secret_key OWNER TO clerk; ALTER TABLE secret_key_7 OWNER TO clerk;
CREATE TABLE secret (id int REFERENCES secret_key);
INSERT INTO secret_key VALUES (7); INSERT INTO secret VALUES (7);
SQL
my $detach = 'ALTER TABLE secret_key DETACH PARTITION secret_key_7';
like($n1->try($detach)->{err}, qr/violates foreign key.*Key \(id\)=\(7\)/s, 'a violated foreign key names the row');
like($n1->try("SET ROLE clerk; $detach")->{err}, qr/\A(?!.*Key \(id\)).*permission denied for table secret/s, '... but not to everybody');
$n1->sql('DROP TABLE secret, secret_key');

PaxosPlain::same_output($n3, 'other tables', <<'SQL');
CREATE TYPE pair AS (k int, v text)
CREATE TABLE typed OF pair
CREATE TABLE heir () INHERITS (typed)
INSERT INTO heir VALUES (1, 'one')
ALTER TABLE typed RENAME k TO n
CREATE VIEW of_typed AS SELECT v FROM typed
ALTER TYPE pair ADD ATTRIBUTE w int, ALTER ATTRIBUTE k TYPE bigint
ALTER TYPE pair ADD ATTRIBUTE w int CASCADE, ALTER ATTRIBUTE k TYPE bigint CASCADE
ALTER TYPE pair RENAME ATTRIBUTE v TO word CASCADE
ALTER TYPE pair DROP ATTRIBUTE w CASCADE
CREATE TABLE untyped (k int)
CREATE VIEW of_untyped AS TABLE untyped
BEGIN
ALTER TYPE pair ADD ATTRIBUTE x int CASCADE
ALTER TABLE untyped ADD p pair
COMMIT
CREATE TABLE model (a int, b int, id int GENERATED ALWAYS AS IDENTITY)
CREATE STATISTICS related ON a, (b + 1) FROM model
COMMENT ON STATISTICS related IS 'it''s copied'
CREATE TABLE alike (LIKE model INCLUDING ALL EXCLUDING IDENTITY)
ALTER TABLE model ALTER id SET GENERATED BY DEFAULT SET INCREMENT 5 RESTART 100, ALTER a SET NOT NULL
INSERT INTO model (a) VALUES (1), (2)
CREATE INDEX ON model ((model.a + 1)) WHERE public.model.b > 0
ALTER INDEX alike RENAME TO twin
CREATE TABLE hollow ()
INSERT INTO hollow SELECT FROM model
GRANT USAGE ON LANGUAGE c TO PUBLIC
SET search_path = ''
SELECT set_config('search_path', ' ', false)
CREATE SCHEMA blank CREATE TABLE t (a int) CREATE VIEW v AS TABLE t
RESET search_path
BEGIN READ ONLY
DROP TABLE twin
ROLLBACK
SET ROLE clerk
DROP FUNCTION nothing()
DROP TYPE pair
SQL
$n1->fails('DELETE FROM hollow', '0A000', qr/has no columns/, 'rows without values cannot be told apart');

PaxosPlain::same_output($n2, 'CASCADE leaves a type or view whose part it drops', <<'SQL');
CREATE FUNCTION small(int) RETURNS boolean LANGUAGE sql IMMUTABLE RETURN $1 < 9
CREATE DOMAIN digit AS int CHECK (small(VALUE))
CREATE TYPE side AS ENUM ('left')
CREATE TYPE spot AS (n int, s side)
CREATE TABLE spots OF spot
CREATE TABLE digits (d digit, s spot, b boolean)
CREATE VIEW flags AS SELECT b FROM digits
ALTER VIEW flags ALTER b SET DEFAULT small(1)
INSERT INTO digits VALUES (1, '(2,left)')
DROP FUNCTION small CASCADE
DROP TYPE side CASCADE
TABLE digits
SQL

PaxosPlain::same_output($n2, 'DROP EXTENSION CASCADE', <<'SQL');
CREATE EXTENSION citext
CREATE EXTENSION pg_trgm
CREATE EXTENSION cube
CREATE EXTENSION earthdistance
CREATE EXTENSION seg
CREATE DOMAIN mail AS citext
CREATE DOMAIN near AS text CHECK (similarity(VALUE, 'a') >= 0)
CREATE TABLE person (name citext PRIMARY KEY, mail mail, note near, score real DEFAULT similarity('a', 'b'), at earth)
CREATE TABLE pet (owner citext REFERENCES person, kind text) PARTITION BY LIST (kind)
CREATE TABLE cat PARTITION OF pet FOR VALUES IN ('cat')
CREATE INDEX ON person USING gin (note gin_trgm_ops)
CREATE VIEW names AS SELECT name FROM person
CREATE FUNCTION greet(citext) RETURNS text LANGUAGE sql RETURN 'hello'
CREATE MATERIALIZED VIEW spans AS SELECT '1 .. 2'::seg
ALTER TABLE person OWNER TO clerk
INSERT INTO person VALUES ('Ada', 'a@b', 'first')
INSERT INTO pet VALUES ('ADA', 'cat')
DROP EXTENSION citext
DROP EXTENSION citext, absent CASCADE
SET ROLE clerk
DROP EXTENSION citext CASCADE
RESET ROLE
BEGIN
DROP EXTENSION citext, pg_trgm CASCADE
ROLLBACK
TABLE names
DROP EXTENSION IF EXISTS absent, pg_trgm CASCADE
DROP EXTENSION cube CASCADE
DROP EXTENSION seg CASCADE
DROP EXTENSION citext CASCADE
TABLE person
SQL

PaxosPlain::same_output($n1, 'FROM in a constraint trigger', <<'SQL');
CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE NOTICE $$%$$, TG_NAME; RETURN NULL; END'
CREATE SCHEMA far CREATE TABLE watcher (a int) CREATE TABLE gone (a int)
CREATE TABLE watcher (a int)
CREATE TABLE kept (a int) PARTITION BY LIST (a)
CREATE TABLE kept_1 PARTITION OF kept FOR VALUES IN (1)
CREATE CONSTRAINT TRIGGER a AFTER INSERT ON watcher FROM far.watcher INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION tell()
CREATE CONSTRAINT TRIGGER b AFTER INSERT ON watcher FROM far.gone FOR EACH ROW EXECUTE FUNCTION tell()
CREATE CONSTRAINT TRIGGER c AFTER INSERT ON watcher FROM watcher FOR EACH ROW EXECUTE FUNCTION tell()
CREATE CONSTRAINT TRIGGER d AFTER INSERT ON watcher FROM kept FOR EACH ROW EXECUTE FUNCTION tell()
CREATE CONSTRAINT TRIGGER e AFTER INSERT ON watcher FROM kept_1 FOR EACH ROW EXECUTE FUNCTION tell()
CREATE CONSTRAINT TRIGGER f AFTER INSERT ON watcher FROM absent FOR EACH ROW EXECUTE FUNCTION tell()
BEGIN
CREATE TABLE fresh (a int)
CREATE CONSTRAINT TRIGGER g AFTER INSERT ON watcher FROM fresh FOR EACH ROW EXECUTE FUNCTION tell()
COMMIT
GRANT TRIGGER ON watcher TO clerk
SET ROLE clerk
CREATE CONSTRAINT TRIGGER h AFTER INSERT ON watcher FROM fresh FOR EACH ROW EXECUTE FUNCTION tell()
RESET ROLE
INSERT INTO watcher VALUES (1)
ALTER TABLE fresh RENAME TO stale
ALTER TABLE stale ALTER a TYPE text
DROP TABLE far.gone
DROP TABLE kept_1
DROP SCHEMA far CASCADE
INSERT INTO watcher VALUES (2)
SQL
$n1->fails("SET paxos.ddl = tables; ALTER TABLE $_ SET ACCESS METHOD heap", '2BP01', qr/cannot become a local table/, "$_ stays with the other table") for qw(watcher stale);
$n1->fails('CREATE CONSTRAINT TRIGGER i AFTER INSERT ON watcher FROM pg_class FOR EACH ROW EXECUTE FUNCTION tell()',
	'0A000', qr/local table/, 'which must be a consensus table');
$n1->sql('SET paxos.ddl = tables; CREATE TABLE mine (a int) USING heap; RESET paxos.ddl');
$n1->fails('ALTER TABLE kept ATTACH PARTITION mine DEFAULT', '0A000', qr/cannot get a local partition/, '... and remain one');
$n1->sql('DROP TABLE mine');

PaxosPlain::same_contents($c, 'afterwards');
PaxosSchema::join_anew($c, $n3);
PaxosPlain::same_contents($c, 'after a snapshot', $n3);

done_testing;
