-- Recorded changes: what is said of each kind of change, and how rows look.
\set SHOW_CONTEXT never
SET TimeZone = 'Asia/Tokyo';
SET IntervalStyle = 'iso_8601';
SET bytea_output = 'escape';
CREATE TABLE stock (item text PRIMARY KEY, n int, note text) USING paxos;
INSERT INTO stock VALUES ('before', 1);
SELECT * FROM paxos_changes('stock', 0);
SELECT paxos_record_changes('stock', '1 day') AS since \gset
SELECT paxos_record_changes('stock', '2 days') = :since AS same;

-- "P" ends every answer
CREATE FUNCTION show(since bigint, key jsonb DEFAULT NULL, prefix text DEFAULT NULL, condition jsonpath DEFAULT NULL)
    RETURNS TABLE (transaction bigint, op text, old jsonb, new jsonb) LANGUAGE sql AS
$$SELECT dense_rank() OVER (ORDER BY position), op, old, new FROM paxos_changes('stock', $1, $2, $3, $4)$$;
SELECT * FROM show(:since);

-- keyed operations
INSERT INTO stock VALUES ('a', 1), ('b', 2);
UPDATE stock SET n = n + 1 WHERE item = 'a';
UPDATE stock SET n = 9 WHERE item = 'a' AND n = 7;
DELETE FROM stock WHERE item = 'b';
SELECT applied FROM paxos_upsert('stock', '{"item": "c", "n": 3}');
SELECT jsonb_array_length(paxos_txn('[]', '[{"op": "insert", "table": "stock", "row": {"item": "d"}}, {"op": "delete", "table": "stock", "key": {"item": "c"}}]') -> 'results');
INSERT INTO stock VALUES ('e', 1), ('a', 1);
SELECT * FROM show(:since);

-- transactions: each row as it was before, and as it is left
SELECT paxos_snapshot_position() AS since \gset
BEGIN;
UPDATE stock SET n = 5 WHERE item = 'a';
UPDATE stock SET n = 6 WHERE item = 'a';
INSERT INTO stock VALUES ('gone');
DELETE FROM stock WHERE item = 'gone';
INSERT INTO stock VALUES ('x', 1);
SAVEPOINT s;
INSERT INTO stock VALUES ('never');
DELETE FROM stock WHERE item = 'd';
ROLLBACK TO s;
UPDATE stock SET item = 'y' WHERE item = 'x';
UPDATE stock SET item = 'f' WHERE item = 'before';
SELECT * FROM show(:since);
COMMIT;
SELECT * FROM show(:since);
BEGIN;
INSERT INTO stock VALUES ('never');
ROLLBACK;
SELECT paxos_snapshot_position() AS since \gset
UPDATE stock SET n = coalesce(n, 0) + 1 WHERE n IS DISTINCT FROM 77;
SELECT count(*), count(DISTINCT transaction) FROM show(:since);

-- filters
SELECT paxos_snapshot_position() AS since \gset
INSERT INTO stock VALUES ('k/1', 1), ('k/2', 2), ('l/1', 3);
UPDATE stock SET n = 30 WHERE item = 'k/2';
SELECT op, new FROM show(:since, key => '{"item": "k/2"}');
SELECT op, new FROM show(:since, prefix => 'k/');
SELECT op, old, new FROM show(:since, condition => '$.n == 2');
SELECT op, new FROM show(:since, prefix => 'l/', condition => '$.n > 2 && $.n < 30');
SELECT op, new FROM show(:since, condition => '$.n');

-- a key means the same however it is spelled
CREATE TABLE spelled (id bigint, tenant uuid, at timestamptz(0), code char(4), doc jsonb, PRIMARY KEY (id, tenant)) USING paxos;
SELECT paxos_record_changes('spelled', '1 hour') AS spelled \gset
INSERT INTO spelled VALUES (42, 'aaaaaaaa-0000-0000-0000-000000000000', '2027-01-01 12:00+00', 'ab', '{"a": 1, "b": 2}'),
    (43, 'bbbbbbbb-0000-0000-0000-000000000000', NULL, '12', '"x"');
SELECT k, (SELECT string_agg(new->>'id', ' ') FROM paxos_changes('spelled', :spelled, key => k)) AS ids
FROM unnest(ARRAY['{"id": "42"}', '{"id": 42.0}', '{"id": 42.4}', '{"id": 42, "tenant": "AAAAAAAA000000000000000000000000"}',
    '{"at": "2027-01-01 13:00:00.1+01"}', '{"at": null}', '{"code": "ab"}', '{"code": 12}', '{"doc": {"a": 1}}', '{"doc": "x"}', '{}']::jsonb[]) k;
ALTER TABLE spelled ADD peers uuid[];
UPDATE spelled SET peers = ARRAY[tenant];
SELECT op, new->'id' AS id FROM paxos_changes('spelled', :spelled, key => '{"peers": ["BBBBBBBB000000000000000000000000"]}') WHERE op = 'U';
SELECT op FROM paxos_changes('spelled', :spelled, key => '{"idd": 42}');
SELECT op FROM paxos_changes('spelled', :spelled, key => '{"id": "x"}');
SELECT op FROM paxos_changes('spelled', :spelled, key => '42');
DROP TABLE spelled;

-- a position is never split
SELECT op, new FROM paxos_changes('stock', :since, most => 1);
SELECT position AS next FROM paxos_changes('stock', :since, most => 1) WHERE op = 'P' \gset
SELECT op, new FROM paxos_changes('stock', :next, most => 1);

-- all rows at once
SELECT paxos_snapshot_position() AS since \gset
BEGIN;
DELETE FROM stock WHERE item = 'a';
TRUNCATE stock;
INSERT INTO stock VALUES ('new', 1);
COMMIT;
ALTER TABLE stock ADD size numeric DEFAULT 1.50;
CREATE INDEX ON stock (n);
BEGIN;
UPDATE stock SET n = 2;
ALTER TABLE stock DROP note;
UPDATE stock SET n = 3;
COMMIT;
UPDATE stock SET n = 4 WHERE item = 'new';
SELECT * FROM show(:since);

-- values, whatever the session has set
SET paxos.ddl = 'all';
CREATE TYPE mood AS ENUM ('sad', 'ok');
CREATE TYPE pair AS (a int, b text);
RESET paxos.ddl;
CREATE TABLE kinds (id numeric PRIMARY KEY, b boolean, f float8, t timestamptz, s timestamp, d date, i interval, y bytea, j json, jb jsonb,
    a int[], m text[], e mood, c pair, u uuid, r int4range) USING paxos;
SELECT paxos_record_changes('kinds', '1 day') AS since \gset
INSERT INTO kinds VALUES (1.50, true, 0.1, '2026-12-23 10:00+09', '2026-12-23 10:00:00.5', '2026-12-23', '1 day 2 hours', '\xff00', '{"b": 1, "a" : [1]}', '{"b": 1}',
    '{{1,2},{3,NULL}}', '{"a b",NULL,"\""}', 'ok', '(1,"x ""y")', '00000000-0000-0000-0000-000000000001', '[1,5)');
INSERT INTO kinds (id, f, t, s, a) VALUES ('NaN', '-Infinity', 'infinity', '0044-03-15 BC', '{}');
INSERT INTO kinds (id, t) VALUES (3, '0044-03-15 12:00:00+00 BC');
SET TimeZone = 'UTC';
SET IntervalStyle = 'postgres';
SET bytea_output = 'hex';
SELECT jsonb_pretty(new) FROM paxos_changes('kinds', :since) WHERE op = 'I' LIMIT 1;
SELECT new = to_jsonb(k) AS as_to_jsonb FROM paxos_changes('kinds', :since) c JOIN kinds k ON to_jsonb(k) -> 'id' = c.new -> 'id';
BEGIN;
DELETE FROM kinds WHERE id = 3;
INSERT INTO kinds (id) VALUES (3.00);
COMMIT;
INSERT INTO kinds (id, j) VALUES (4, '"\u0000"');
SELECT paxos_record_changes('kinds', '1 day') = :since AS same;
SELECT op, old -> 'id' AS old, CASE jsonb_typeof(new) WHEN 'string' THEN new ELSE new -> 'id' END AS new FROM paxos_changes('kinds', :since) OFFSET 3;

-- who may, and what cannot be
SELECT paxos_record_changes('stock', interval '-1 day -9223371950454775808 us' - interval '1 us');
SELECT paxos_record_changes('stock', '0');
SELECT paxos_record_changes('pg_class', '1 day');
SELECT paxos_changes('stock', NULL);
SELECT paxos_changes('pg_class', 1);
BEGIN;
SELECT paxos_record_changes('stock', '1 day');
ROLLBACK;
CREATE ROLE reader;
SET ROLE reader;
SELECT paxos_changes('stock', 0);
SELECT paxos_record_changes('stock', '1 day');
RESET ROLE;
GRANT SELECT (item) ON stock TO reader;
SET ROLE reader;
SELECT paxos_changes('stock', 0);
RESET ROLE;
\set VERBOSITY terse
DO $$ BEGIN PERFORM paxos_changes('stock', 0); EXCEPTION WHEN OTHERS THEN RAISE NOTICE '% %', SQLSTATE, SQLERRM; END $$;
DO $$ BEGIN PERFORM paxos_changes('stock', 9000000000000000); EXCEPTION WHEN OTHERS THEN RAISE NOTICE '% %', SQLSTATE, SQLERRM; END $$;
\set VERBOSITY default
SELECT paxos_record_changes('stock', NULL);
SELECT paxos_changes('stock', :since);
DROP TABLE stock, kinds;
DROP FUNCTION show;
SET paxos.ddl = 'all';
DROP TYPE mood, pair;
DROP ROLE reader;
