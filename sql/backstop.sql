-- What comes without a statement - here logical replication - is announced by the backstop.
\c postgres
CREATE TABLE target (id int PRIMARY KEY, v int);
INSERT INTO target VALUES (1, 1);
CREATE PUBLICATION changes FOR TABLE target;
SELECT count(*) FROM pg_create_logical_replication_slot('regress_paxos', 'pgoutput');
SELECT format('host=%s port=%s dbname=postgres', current_setting('unix_socket_directories'),
    current_setting('port')) AS conninfo \gset
\c contrib_regression
CREATE TABLE target (id int PRIMARY KEY, v int) USING paxos;
SELECT applied FROM paxos_upsert('target', '{"id": 1, "v": 1}');
CREATE SUBSCRIPTION regress_paxos CONNECTION :'conninfo' PUBLICATION changes
    WITH (create_slot = false, slot_name = 'regress_paxos', copy_data = false);
\c postgres
UPDATE target SET v = 2;
\c contrib_regression
DO $$
BEGIN
    FOR i IN 1 .. 6000 LOOP
        EXIT WHEN (SELECT v = 2 FROM target);
        PERFORM pg_sleep(0.01);
    END LOOP;
END $$;
SELECT * FROM target;
SELECT applied, current FROM paxos_update_if('target', '{"id": 1}', '{"v +=": 5}', '{"v": 2}');
-- A statement is known to be captured, and its rows are not locked for the backstop to look at them first.
DO $$
DECLARE
    line text;
BEGIN
    FOR line IN EXECUTE 'EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) UPDATE target SET v = v + 1' LOOP
        IF line LIKE 'Trigger%' THEN
            RAISE NOTICE '%', regexp_replace(line, '_\d+:', ':');
        END IF;
    END LOOP;
END $$;
ALTER SUBSCRIPTION regress_paxos DISABLE;
ALTER SUBSCRIPTION regress_paxos SET (slot_name = NONE);
DROP SUBSCRIPTION regress_paxos;
DROP TABLE target;
\c postgres
DO $$
BEGIN
    WHILE (SELECT active FROM pg_replication_slots WHERE slot_name = 'regress_paxos') LOOP
        PERFORM pg_sleep(0.01);
    END LOOP;
END $$;
SELECT pg_drop_replication_slot('regress_paxos');
DROP PUBLICATION changes;
DROP TABLE target;
