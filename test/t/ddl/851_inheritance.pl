# Inheritance and typed tables in a replicated database, and defaults that draw from the sequence of a column.
use strict;
use warnings;
use PaxosPlain;
use PaxosSchema;
use Test::More;

my $c = PaxosPlain::cluster('clerk');
my ($n1, $n2, $n3) = $c->nodes;

PaxosPlain::same_output($n1, 'CREATE TABLE', <<'SQL');
CREATE SCHEMA other
CREATE TABLE author (id int PRIMARY KEY)
CREATE TABLE paper (id serial PRIMARY KEY, gone int, title text NOT NULL DEFAULT 'none' CHECK (title <> ''), pages int, CONSTRAINT few CHECK (id < 100) NO INHERIT)
ALTER TABLE paper DROP gone
CREATE TABLE dated (day date DEFAULT '2020-01-01', title text, size int GENERATED ALWAYS AS (length(title)) STORED)
CREATE TABLE letter (pages int, sender int REFERENCES author, PRIMARY KEY (id)) INHERITS (paper, dated)
CREATE TABLE other.memo (CONSTRAINT paper_title_check CHECK (title <> '')) INHERITS (paper)
CREATE TABLE "Both" () INHERITS (letter, other.memo)
CREATE TABLE wrong (title int) INHERITS (paper)
CREATE TABLE wrong () INHERITS (paper, paper)
CREATE TABLE wrong () INHERITS (missing)
ALTER TABLE paper ADD FOREIGN KEY (id) REFERENCES paper
CREATE TABLE loose (pages int, title text NOT NULL, id int NOT NULL, CONSTRAINT paper_title_check CHECK (title <> ''))
ALTER TABLE author INHERIT paper
ALTER TABLE paper INHERIT "Both"
ALTER TABLE loose NO INHERIT paper
ALTER TABLE loose INHERIT paper, ADD extra int
GRANT CREATE ON SCHEMA public TO clerk
SET ROLE clerk
CREATE TABLE wrong () INHERITS (paper)
ALTER TABLE loose NO INHERIT paper
ALTER TABLE loose SET (paxos.inherits)
SQL
PaxosPlain::same_contents($c, 'created');

PaxosPlain::same_output($n2, 'rows through the parent', <<'SQL');
INSERT INTO author VALUES (1)
INSERT INTO paper (title) VALUES ('a')
INSERT INTO letter (title, sender) VALUES ('bb', 1)
INSERT INTO other.memo (title) VALUES ('c'), ('c')
INSERT INTO "Both" (title) VALUES ('d')
INSERT INTO loose VALUES (1, 'e', 1)
UPDATE paper SET pages = 7 WHERE id = 1
UPDATE paper SET title = 'long' WHERE id = 2
UPDATE ONLY paper SET pages = 8 WHERE id = 2
DELETE FROM paper WHERE id = 3
BEGIN
SELECT id FROM paper ORDER BY 1 FOR UPDATE
MERGE INTO paper USING (VALUES (4), (9)) v(id) ON paper.id = v.id WHEN MATCHED THEN UPDATE SET pages = 4 WHEN NOT MATCHED THEN INSERT (id) VALUES (v.id)
COMMIT
SELECT tableoid::regclass, * FROM paper ORDER BY id, title
SQL

PaxosPlain::same_output($n3, 'ALTER TABLE', <<'SQL');
ALTER TABLE paper ADD extra int DEFAULT 5, ADD CHECK (pages < 50)
ALTER TABLE paper ADD number serial
UPDATE paper SET number = id
ALTER TABLE ONLY paper ADD never int
ALTER TABLE paper ALTER pages TYPE bigint USING pages * 2
ALTER TABLE dated ALTER day TYPE timestamptz
ALTER TABLE paper ADD CHECK (pages < 10)
ALTER TABLE paper RENAME pages TO sheets
ALTER TABLE letter RENAME sheets TO leaves
ALTER TABLE letter DROP sheets
ALTER TABLE letter DROP CONSTRAINT paper_title_check
ALTER TABLE letter ADD CONSTRAINT paper_title_check CHECK (title <> '')
ALTER TABLE ONLY paper ALTER sheets SET DEFAULT 1
ALTER TABLE loose ALTER title DROP NOT NULL
ALTER TABLE other.memo ALTER id ADD GENERATED ALWAYS AS IDENTITY
ALTER TABLE loose ALTER id SET DEFAULT nextval('paper_id_seq')
ALTER TABLE paper ADD CONSTRAINT recent CHECK (now() > '2000-01-01') NO INHERIT
CREATE VIEW extras AS SELECT extra FROM other.memo
CREATE MATERIALIZED VIEW stored AS SELECT extra FROM letter
ALTER TABLE paper ALTER extra TYPE bigint
ALTER TABLE paper DROP extra
ALTER TABLE paper DROP extra CASCADE
ALTER TABLE ONLY dated DROP day
CREATE INDEX ON paper (title)
BEGIN
CREATE TABLE newest (x int) INHERITS (letter)
INSERT INTO newest (title) VALUES ('f')
ALTER TABLE paper ADD late text DEFAULT 'l'
UPDATE paper SET late = title
ALTER TABLE other.memo NO INHERIT paper
COMMIT
SQL

PaxosPlain::same_output($n1, 'OWNED BY after DEFAULT', <<'SQL');
CREATE SEQUENCE counter START 10
CREATE DOMAIN whole AS bigint CHECK (VALUE >= 0)
CREATE TABLE era (id whole PRIMARY KEY DEFAULT nextval('counter'), plain int, other int)
INSERT INTO era DEFAULT VALUES
ALTER SEQUENCE counter OWNED BY era.id
CREATE SEQUENCE second
ALTER SEQUENCE second OWNED BY era.plain
INSERT INTO era DEFAULT VALUES
ALTER TABLE era ALTER plain SET DEFAULT nextval('second')
ALTER TABLE era ADD note text
INSERT INTO era DEFAULT VALUES
SELECT pg_get_serial_sequence('era', 'id'), * FROM era ORDER BY id
SQL

PaxosPlain::same_output($n2, 'typed tables', <<'SQL');
CREATE TYPE pair AS (k int, v text)
CREATE TABLE typed OF pair (PRIMARY KEY (k), v DEFAULT 'v')
CREATE TABLE untyped (k int, v text)
INSERT INTO typed VALUES (1)
ALTER TABLE typed ADD w int
ALTER TABLE era OF pair
ALTER TABLE untyped OF pair
ALTER TABLE typed NOT OF
ALTER TYPE pair ADD ATTRIBUTE w int
SQL
PaxosPlain::same_contents($c, 'altered');

PaxosSchema::resync($c, $n2);
PaxosSchema::join_anew($c, $n3);
PaxosPlain::same_contents($c, 'after snapshots', $n2, $n3);

$n1->sql('SET paxos.ddl = tables; CREATE TABLE mine (id int) USING heap; RESET paxos.ddl');
$n1->fails('CREATE TABLE child () INHERITS (mine)', '0A000', qr/cannot inherit from local relation/, 'no local parent');
$n1->fails('CREATE TEMP TABLE child () INHERITS (author)', '0A000', qr/inheritance by a local table/, 'no local child');
$n1->fails('SET paxos.ddl = tables; ALTER TABLE loose SET ACCESS METHOD heap', '0A000', qr/inheritance/, '... also later');
$n1->fails('CREATE TABLE child () INHERITS (paxos.kv)', '0A000', qr/belongs to the extension/, "nor one of the extension's tables");
$n1->sql('DROP TABLE mine');
$n1->fails('CREATE TABLE child () INHERITS (other.memo)', '0A000', qr/sequence paper_id_seq cannot be used/, 'no default from a former ancestor');
$n1->sql('CREATE TABLE above (id int PRIMARY KEY); CREATE TABLE below () INHERITS (above); INSERT INTO below VALUES (2)');
is($n1->sql(q{SELECT existed, (SELECT count(*) FROM below) FROM paxos_delete_if('above', '{"id": 2}', '{}')}),
	'f|1', 'a keyed function acts on the named table only');
$n1->sql('DROP TABLE above, below');

PaxosPlain::same_output($n3, 'TRUNCATE and DROP', <<'SQL');
ALTER TABLE paper DROP late
TRUNCATE ONLY letter
SELECT count(*) FROM paper
TRUNCATE paper
SELECT count(*) FROM dated
DROP TABLE dated
DROP TABLE letter, "Both", newest
DROP TABLE loose
DROP TABLE paper
DROP TABLE paper CASCADE
DROP SCHEMA other CASCADE
DROP TABLE era, typed
DROP TYPE pair CASCADE
SQL
PaxosPlain::same_contents($c, 'dropped');
is($c->same_everywhere('SELECT count(*) FROM paxos.tables WHERE table_id > 1000', 'paxos.tables'), 2, '... has what is left');

done_testing();
