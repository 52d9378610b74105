# After ALTER COLUMN TYPE, constraints, indexes and statistics call what the search path finds (src/features/ddl/origin/rebound.c).
use strict;
use warnings;
use PaxosPlain;
use Test::More;

my $c = PaxosPlain::cluster(qw(clerk));
my ($n1, $n2, $n3) = $c->nodes;

PaxosPlain::same_output($n1, 'from text to citext', <<'SQL');
CREATE EXTENSION citext
CREATE TABLE expense (id int PRIMARY KEY, a text, b text, CONSTRAINT two CHECK (a <> b), CHECK (a <> ''), CONSTRAINT one EXCLUDE (b WITH =))
ALTER TABLE expense ADD CONSTRAINT later CHECK (strpos(a, b) <> 2) NOT VALID, ADD CHECK (a IS DISTINCT FROM b)
CREATE UNIQUE INDEX within ON expense (a) WHERE strpos(a, b) = 1
CREATE INDEX ordered ON expense ((a < b)) WITH (fillfactor = 50)
CREATE STATISTICS pairs ON (a < b), id FROM expense
COMMENT ON CONSTRAINT two ON expense IS 'four eyes'; COMMENT ON INDEX within IS 'it''s partial'; COMMENT ON STATISTICS pairs IS 'both'
ALTER TABLE expense CLUSTER ON ordered
INSERT INTO expense VALUES (1, 'ann', 'bob'), (2, 'eve', 'Eve')
ALTER TABLE expense ALTER a TYPE citext, ALTER b TYPE citext
SELECT pg_typeof(a), count(*) FROM expense GROUP BY 1
DELETE FROM expense WHERE id = 2
ALTER TABLE expense ALTER a TYPE citext, ALTER b TYPE citext
INSERT INTO expense VALUES (3, 'eve', 'Eve')
INSERT INTO expense VALUES (4, 'eve', 'BOB')
CREATE TABLE tree (k int, a text, b text, CHECK (a <> b)) PARTITION BY LIST (k)
CREATE TABLE leaf PARTITION OF tree (CONSTRAINT own CHECK (a < b)) DEFAULT
CREATE INDEX ON tree (k) WHERE a < b
CREATE TABLE parent (a text, b text, CONSTRAINT shared CHECK (a <> b))
CREATE TABLE child (CONSTRAINT shared CHECK (a <> b)) INHERITS (parent)
INSERT INTO tree VALUES (1, 'a', 'b'); INSERT INTO child VALUES ('a', 'b')
BEGIN; ALTER TABLE tree ALTER a TYPE citext, ALTER b TYPE citext, ADD r bool DEFAULT random() < 2; INSERT INTO tree VALUES (2, 'a', 'B'); COMMIT
SET client_min_messages = warning; ALTER TABLE parent ALTER a TYPE citext, ALTER b TYPE citext
CREATE TABLE hidden (a text, b text, CHECK (a <> b)); CREATE TABLE owned (LIKE hidden INCLUDING ALL); ALTER TABLE owned OWNER TO clerk
BEGIN; SET LOCAL search_path = ''; ALTER TABLE public.hidden ALTER a TYPE public.citext, ALTER b TYPE public.citext; COMMIT
CREATE FOREIGN DATA WRAPPER nothing; CREATE SERVER nowhere FOREIGN DATA WRAPPER nothing
CREATE FOREIGN TABLE far (a text, b text, CHECK (a <> b)) SERVER nowhere
ALTER FOREIGN TABLE far ALTER a TYPE citext, ALTER b TYPE citext
SET ROLE clerk; ALTER TABLE owned ALTER a TYPE citext, ALTER b TYPE citext; RESET ROLE
SQL

# IS DISTINCT FROM is stored in another form.
$n1->sql('ALTER TABLE expense DROP CONSTRAINT expense_check', database => $_) for qw(postgres plain);
PaxosPlain::same_contents($c, 'with citext');

PaxosPlain::same_output($n2, 'and back', <<'SQL');
ALTER TABLE expense ALTER a TYPE text, ALTER b TYPE text
INSERT INTO expense VALUES (3, 'eve', 'Eve')
ALTER TABLE tree ALTER a TYPE text, ALTER b TYPE text
ALTER FOREIGN TABLE far ALTER a TYPE text, ALTER b TYPE text
SQL
PaxosPlain::same_contents($c, 'with text');

$n3->sql('CREATE TYPE pair AS (a text, b text); CREATE DOMAIN unequal AS pair CHECK ((VALUE).a <> (VALUE).b)');
$n3->fails('ALTER TYPE pair ALTER ATTRIBUTE a TYPE citext, ALTER ATTRIBUTE b TYPE citext', '0A000', qr/functions or operators/,
	'a constraint of a domain does not keep its operator silently');

done_testing();
