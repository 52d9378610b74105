-- paxos_position(): values that are given at the slot.
\set SHOW_CONTEXT never
CREATE TABLE event (id bigint PRIMARY KEY DEFAULT paxos_position(), what text) USING paxos;
CREATE TABLE pair (key text PRIMARY KEY, v int CHECK (v < 100), version int DEFAULT 1, created bigint DEFAULT paxos_position(),
    changed bigint DEFAULT paxos_position(), twice bigint GENERATED ALWAYS AS (changed * 2) STORED) USING paxos;
\d event

-- as a key: one after the other, in the order of VALUES
INSERT INTO event (what) VALUES ('one');
INSERT INTO event (what) VALUES ('two'), ('three'), ('four');
INSERT INTO event VALUES (DEFAULT, 'five'), (paxos_position(), 'six'), (7, 'own'), (paxos_position() + 0, 'seven');
INSERT INTO event DEFAULT VALUES;
SELECT what, id / 65536 <= (SELECT applied FROM paxos.status) AS has_slot, id - lag(id) OVER (ORDER BY id) = 1 AS next FROM event ORDER BY id;
INSERT INTO event (what) VALUES ('back') RETURNING id \gset last_
SELECT id = :last_id AS last, what FROM event ORDER BY event.id DESC LIMIT 1;

-- versions: of creation, of the last change, and a count
INSERT INTO pair (key, v) VALUES ('a', 1) RETURNING created, changed \gset
SELECT :created = :changed AS same;
UPDATE pair SET v = 2, changed = paxos_position(), version = version + 1 WHERE key = 'a' AND version = 1 RETURNING version;
UPDATE pair SET v = 3, changed = paxos_position(), version = version + 1 WHERE key = 'a' AND version = 1 RETURNING version;
SELECT key, v, version, created = :created AS kept, changed > :changed AS newer, twice = 2 * changed AS generated FROM pair;
UPDATE pair SET v = 4, changed = paxos_position() WHERE key = 'a' AND changed = :changed RETURNING v;
INSERT INTO pair (key, v) VALUES ('a', 5), ('b', 6) ON CONFLICT (key) DO UPDATE SET v = excluded.v, changed = excluded.changed, version = pair.version + 1;
SELECT key, v, version, created = changed AS new, changed - lag(changed) OVER (ORDER BY key) AS next FROM pair ORDER BY key;
UPDATE pair SET v = CASE WHEN changed < paxos_position() THEN 7 ELSE 8 END WHERE key = 'a' AND paxos_position() > changed RETURNING v;
\set VERBOSITY terse
INSERT INTO pair (key, v) VALUES ('c', 100);
\set VERBOSITY default
PREPARE p AS INSERT INTO pair (key, v, created) VALUES ($1, $2, paxos_position() - $2::int) RETURNING v;
EXECUTE p('d', 9);
EXECUTE p('e', 10);
SELECT key, changed - created AS less FROM pair WHERE key IN ('d', 'e') ORDER BY key;
EXPLAIN (COSTS OFF) UPDATE pair SET changed = paxos_position() WHERE key = 'a';

-- as other types: what fits is stored, what does not is an error of the statement
CREATE TABLE job (id text PRIMARY KEY DEFAULT 'job-' || paxos_position(), n numeric(30, 2) DEFAULT paxos_position(), s smallint) USING paxos;
INSERT INTO job (s) VALUES (1), (2);
SELECT id = 'job-' || n::bigint AS same, s FROM job ORDER BY s;
INSERT INTO job (s) VALUES (paxos_position());

-- the functions: defaults
SELECT current ->> 'id' AS at, slot FROM paxos_insert_if_not_exists('event', '{"what": "by a function"}') \gset
SELECT :at / 65536 = :slot AS of_slot;
SELECT current ->> 'changed' AS at, slot FROM paxos_upsert('pair', '{"key": "f", "v": 1}') \gset
SELECT :at / 65536 = :slot AS of_slot;
SELECT current ->> 'created' AS at, slot FROM paxos_cas('pair', '{"key": "g"}', NULL, '{"v": 1}') \gset
SELECT :at / 65536 = :slot AS of_slot;
SELECT r #>> '{results,0,current,id}' AS first, r #>> '{results,1,current,id}' AS second FROM paxos_txn('[]',
    '[{"op": "insert", "table": "event", "row": {"what": "first"}}, {"op": "insert", "table": "event", "row": {"what": "second"}}]') r \gset
SELECT :second - :first AS next;

-- where it cannot be known
SELECT paxos_position();
BEGIN;
INSERT INTO event (what) VALUES ('never');
ROLLBACK;
DO $$ BEGIN INSERT INTO event (what) VALUES ('never'); END $$;
INSERT INTO event (what) SELECT 'never';
INSERT INTO event (what) VALUES ('never') RETURNING id + 1;
UPDATE pair SET changed = paxos_position();
UPDATE event SET what = 'never' WHERE id = paxos_position();
CREATE TABLE own (id bigint DEFAULT paxos_position());
INSERT INTO own DEFAULT VALUES;
COPY event (what) FROM stdin;
never
\.
SELECT count(*) FROM event WHERE what = 'never';

-- definitions
CREATE TABLE wrong (id int PRIMARY KEY, at bigint CHECK (at < paxos_position())) USING paxos;
CREATE TABLE wrong (id int PRIMARY KEY, at bigint GENERATED ALWAYS AS (paxos_position()) STORED) USING paxos;
ALTER TABLE job ADD at bigint DEFAULT paxos_position();
ALTER TABLE job ADD at bigint;
ALTER TABLE job ALTER at SET DEFAULT paxos_position();
INSERT INTO job (s) VALUES (3) RETURNING s;
SELECT s, at = n AS same FROM job ORDER BY n;
DROP TABLE own;
DROP TABLE event, pair, job;
