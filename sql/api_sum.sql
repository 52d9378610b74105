-- "column +=" and "column -=": the operator PostgreSQL has for the column and what is added
CREATE TABLE sums (id int PRIMARY KEY, tz timestamptz, ts timestamp, d date, t time, tt timetz, i interval,
    tz0 timestamptz(0), n numeric(6,2), f float8, a inet, l pg_lsn, txt text, j jsonb, ints int[]) USING paxos;
INSERT INTO sums VALUES (1, '2020-03-28 12:00+00', '2020-01-31 12:00', '2020-01-31', '23:30', '23:30+02', '1 h',
    '2020-01-01 00:00+00', 1.5, 1.5, '10.0.0.1', '0/10', 'x', '[1]', '{1}');
SET TimeZone = 'UTC';
SELECT applied, current FROM paxos_update_if('sums', '{"id": 1}',
    '{"tz +=": "1 hour", "ts +=": "1 month", "d +=": 1, "t +=": "1 hour", "tt -=": "30 min", "i +=": "1 hour",
      "tz0 -=": "00:00:00.6", "n +=": 1, "f -=": 0.5, "a +=": 5, "l +=": 16}', '{}');
SELECT current->>'d' AS d, current->>'tz' AS tz FROM paxos_update_if('sums', '{"id": 1}', '{"d +=": "1 month", "tz +=": "60"}', '{}');
SELECT current->>'d' AS d FROM paxos_update_if('sums', '{"id": 1}', '{"d -=": "31"}', '{}');
SELECT paxos_txn('[]', '[{"op": "update", "table": "sums", "key": {"id": 1}, "set": {"d -=": 1}}]')#>>'{results,0,current,d}' AS d;
-- days and months are counted in the session's time zone, as by UPDATE
UPDATE sums SET tz = '2020-03-28 12:00+00';
SET TimeZone = 'Europe/Berlin';
SELECT applied FROM paxos_update_if('sums', '{"id": 1}', '{"tz +=": "1 day"}', '{}');
SELECT tz AT TIME ZONE 'UTC' AS tz FROM sums;
RESET TimeZone;
-- a null is added, or added to
SELECT current->'tz' AS tz, current->'d' AS d FROM paxos_update_if('sums', '{"id": 1}', '{"tz +=": null, "d +=": null}', '{}');
SELECT current->'tz' AS tz, current->'d' AS d FROM paxos_update_if('sums', '{"id": 1}', '{"tz +=": "1 day", "d +=": 1}', '{}');
-- there is no such operator
SELECT paxos_update_if('sums', '{"id": 1}', '{"tz +=": 1}', '{}');
SELECT paxos_update_if('sums', '{"id": 1}', '{"txt +=": "x"}', '{}');
SELECT paxos_update_if('sums', '{"id": 1}', '{"txt +=": null}', '{}');
SELECT paxos_update_if('sums', '{"id": 1}', '{"j -=": 0}', '{}');
SELECT paxos_update_if('sums', '{"id": 1}', '{"ints +=": [1]}', '{}');
-- or what is added is none
SELECT paxos_update_if('sums', '{"id": 1}', '{"d +=": "2020-01-01"}', '{}');
SELECT paxos_update_if('sums', '{"id": 1}', '{"tz +=": "tomorrow"}', '{}');
SELECT paxos_update_if('sums', '{"id": 1}', '{"tz +=": "1 hou"}', '{}');
SELECT paxos_update_if('sums', '{"id": 1}', '{"d +=": 1.5}', '{}');
SELECT paxos_update_if('sums', '{"id": 1}', '{"id +=": "1 day"}', '{}');
DROP TABLE sums;
-- the default of a column
CREATE TABLE with_default (id int PRIMARY KEY, n int DEFAULT 1 + 1, at bigint DEFAULT paxos_position(), txt text) USING paxos;
INSERT INTO with_default VALUES (1, 5, 0, 'x');
SELECT current->'n' AS n, current->>'at' <> '0' AS at, current->'txt' AS txt FROM paxos_update_if('with_default', '{"id": 1}', '{"n default": true, "at default": true, "txt default": true}', '{}');
SELECT paxos_update_if('with_default', '{"id": 1}', '{"n default": 3}', '{}');
SELECT paxos_update_if('with_default', '{"id": 1}', '{"id default": true}', '{}');
DROP TABLE with_default;
