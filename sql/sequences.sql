-- Interleaved sequences of their own, on all nodes (this is node 1: it has the numbers that leave 1).
SET paxos.sequences = interleaved;
\set VERBOSITY terse
CREATE SEQUENCE here;
SET paxos.ddl = 'all';
CREATE SEQUENCE one;
CREATE SEQUENCE blocks START 1000 INCREMENT BY 50;
CREATE SEQUENCE down INCREMENT BY -1;
CREATE SEQUENCE dumped START WITH 1 INCREMENT BY 32 NO MINVALUE NO MAXVALUE CACHE 1;
CREATE SEQUENCE bad CYCLE;
CREATE SEQUENCE bad MAXVALUE 20;
CREATE UNLOGGED SEQUENCE one_here;
CREATE TEMP SEQUENCE mine;
CREATE SEQUENCE one;
CREATE SEQUENCE IF NOT EXISTS one;
SELECT definition FROM paxos.objects WHERE type = 'sequence' ORDER BY 1;
SELECT nextval('one'), nextval('one'), nextval('blocks') - nextval('blocks') AS blocks, nextval('down') > nextval('down') AS down, nextval('here');

-- changed
ALTER SEQUENCE one INCREMENT BY 1 NO MINVALUE OWNED BY NONE;
ALTER SEQUENCE one RESTART;
SELECT nextval('one');
ALTER SEQUENCE one RESTART WITH 500 CACHE 5 AS int;
SELECT nextval('one'), setval('one', 1000), nextval('one');
ALTER SEQUENCE one INCREMENT BY 0;
ALTER SEQUENCE one CYCLE;
ALTER SEQUENCE one RENAME TO two;
ALTER SEQUENCE two SET SCHEMA paxos_nosuch;
ALTER TABLE two RENAME TO three;
ALTER SEQUENCE three OWNER TO CURRENT_USER;
COMMENT ON SEQUENCE three IS 'three';
GRANT USAGE ON SEQUENCE three TO PUBLIC;
CREATE ROLE regress_paxos_sequence;
SET ROLE regress_paxos_sequence;
SELECT nextval('three') > 0 AS drawn;
SELECT setval('three', 1);
ALTER SEQUENCE three RESTART;
DROP SEQUENCE three;
RESET ROLE;
DROP ROLE regress_paxos_sequence;
SELECT definition, altered > 0 AS altered FROM paxos.objects WHERE identity = 'public.three';

-- used by defaults, by its name as text or not
CREATE TABLE ticket (no bigint DEFAULT nextval('three') PRIMARY KEY, second bigint DEFAULT nextval('three'::text)) USING paxos;
INSERT INTO ticket DEFAULT VALUES;
ALTER TABLE ticket ALTER second SET DEFAULT nextval('blocks');
INSERT INTO ticket DEFAULT VALUES RETURNING second > 1000 AS block;
SELECT paxos_table_definition('ticket');
CREATE TABLE local_default (no bigint DEFAULT nextval('here') PRIMARY KEY) USING paxos;
CREATE TABLE local_default (no bigint DEFAULT nextval('here'::text) PRIMARY KEY) USING paxos;
ALTER TABLE local_default ALTER no SET DEFAULT nextval('public.here'::text), ADD v int;
DROP TABLE local_default;
DROP SEQUENCE three;
DROP SEQUENCE three CASCADE;
DROP TABLE ticket;

-- it becomes a column's, as pg_dump has it, and goes on where it is
CREATE TABLE serial (id integer NOT NULL) USING paxos;
CREATE SEQUENCE serial_id_seq AS integer START WITH 1 INCREMENT BY 1 NO MINVALUE NO MAXVALUE CACHE 1;
SELECT nextval('serial_id_seq'), nextval('serial_id_seq');
ALTER SEQUENCE serial_id_seq OWNED BY serial.id;
ALTER TABLE ONLY serial ALTER COLUMN id SET DEFAULT nextval('serial_id_seq'::regclass);
INSERT INTO serial DEFAULT VALUES RETURNING id;
SELECT count(*) FROM paxos.objects WHERE identity = 'public.serial_id_seq';
TRUNCATE serial RESTART IDENTITY;
INSERT INTO serial DEFAULT VALUES RETURNING id;
DROP TABLE serial;
DROP SEQUENCE blocks, down, dumped;
DROP SEQUENCE here, one_here;

-- schemas with all that is in them: of all nodes, and of this one
CREATE SCHEMA shelf;
SET search_path = shelf, public;
CREATE TYPE mood AS ENUM ('a', 'b');
CREATE SEQUENCE no;
CREATE TABLE a (id serial PRIMARY KEY, m mood, n bigint DEFAULT nextval('no')) USING paxos;
CREATE TABLE b (id int PRIMARY KEY, a int REFERENCES a) USING paxos;
CREATE VIEW v AS SELECT * FROM a;
CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER t BEFORE INSERT ON a FOR EACH ROW EXECUTE FUNCTION f();
RESET search_path;
DROP SCHEMA shelf;
DROP SCHEMA shelf CASCADE;
SET paxos.ddl = 'tables';
CREATE SCHEMA shelf;
CREATE TABLE shelf.a (id serial PRIMARY KEY) USING paxos;
CREATE TABLE shelf.b (id int PRIMARY KEY, a int REFERENCES shelf.a) USING paxos;
CREATE TABLE shelf.here (id int);
DROP SCHEMA shelf CASCADE;
SELECT count(*) FROM paxos.tables t JOIN pg_class c ON c.oid = t.relid WHERE relname IN ('a', 'b');
DROP SCHEMA public CASCADE;
