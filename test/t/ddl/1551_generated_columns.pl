# ALTER TABLE changes the types and expressions of generated columns as in PostgreSQL, whether each node computes the rows or
# only the origin does.  It also alters and drops a column in one statement.
use strict;
use warnings;
use PaxosPlain;
use PaxosSchema;
use Test::More;

my $major = PaxosPlain::major_version();
my $c = PaxosPlain::converted_cluster(<<'SQL');
CREATE FUNCTION taxed(int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN $1 + 19; END';
CREATE TABLE line (id int PRIMARY KEY, net int, gross int GENERATED ALWAYS AS (net * 2) STORED,
	took interval GENERATED ALWAYS AS (net * interval '1 s') STORED, old int NOT NULL, counter serial);
INSERT INTO line (id, net, old) VALUES (1, 5, 0), (2, 7, 0);
SQL
my ($n1, $n2, $n3) = $c->nodes;

PaxosPlain::same_output($n2, 'new types', <<'SQL');
ALTER TABLE line ALTER took TYPE text USING 'x'
ALTER TABLE line ALTER took TYPE text
ALTER TABLE line ALTER gross TYPE numeric(6, 1)
INSERT INTO line (id, net, old) VALUES (3, 9, 0)
UPDATE line SET net = net + 1 WHERE id = 1
CREATE TABLE shift (n int, day date, starts timestamp GENERATED ALWAYS AS (day + time '8:00') STORED) PARTITION BY LIST (n)
CREATE TABLE shift_1 PARTITION OF shift DEFAULT
INSERT INTO shift VALUES (1, '2020-02-02')
BEGIN
ALTER TABLE shift ALTER starts TYPE text, ALTER n SET NOT NULL
INSERT INTO shift VALUES (2, '2021-03-03')
COMMIT
SQL

PaxosPlain::same_output($n3, 'a column is altered and dropped', <<'SQL');
ALTER TABLE line ALTER old TYPE bigint, DROP old
ALTER TABLE line DROP old, ALTER old DROP NOT NULL
ALTER TABLE line ALTER old SET DEFAULT 1, DROP old
ALTER TABLE line ALTER id TYPE bigint, ALTER old DROP NOT NULL, DROP COLUMN old
ALTER TABLE line ALTER counter DROP DEFAULT, ALTER counter DROP NOT NULL, DROP counter
ALTER TABLE line ADD a int NOT NULL DEFAULT 1, ADD b int GENERATED ALWAYS AS IDENTITY, ADD c int GENERATED ALWAYS AS (id) STORED
ALTER TABLE line ALTER a DROP NOT NULL, DROP a, ADD a text NOT NULL DEFAULT 'again'
ALTER TABLE line ALTER b DROP IDENTITY, ALTER b DROP NOT NULL, DROP b, ALTER c DROP EXPRESSION, DROP c
ALTER TABLE shift ADD old int NOT NULL DEFAULT 0
BEGIN; ALTER TABLE shift ALTER old DROP NOT NULL, DROP old; COMMIT
SQL

SKIP:
{
	skip 'PostgreSQL 17 has added SET EXPRESSION', 4 if $major < 17;
	PaxosPlain::same_output($n2, 'stored columns get new expressions', <<'SQL');
ALTER TABLE line ALTER net SET EXPRESSION AS (1)
ALTER TABLE line ALTER gross SET EXPRESSION AS (net * random())
ALTER TABLE line ADD CONSTRAINT small CHECK (gross < 100), ADD UNIQUE (gross), ALTER gross SET NOT NULL
CREATE INDEX ON line ((gross + 1))
CREATE VIEW totals AS SELECT gross FROM line
ALTER TABLE line ALTER gross SET EXPRESSION AS (net * 3)
SELECT * FROM totals ORDER BY 1
ALTER TABLE line ALTER gross SET EXPRESSION AS (taxed(net))
SELECT * FROM totals ORDER BY 1
ALTER TABLE line ALTER gross SET EXPRESSION AS (taxed(net) * 10)
ALTER TABLE line ALTER gross SET EXPRESSION AS (taxed(0))
ALTER TABLE line ALTER gross SET EXPRESSION AS (taxed(NULL))
UPDATE line SET net = 11 WHERE id = 3
ALTER TABLE line ADD CONSTRAINT own CHECK (taxed(gross::int) < 80)
ALTER TABLE line ALTER gross SET EXPRESSION AS (net * 7)
ALTER TABLE line ALTER gross SET EXPRESSION AS (net * 4), ADD extra int GENERATED ALWAYS AS (1) STORED, ALTER extra SET EXPRESSION AS (id)
ALTER TABLE line ALTER extra TYPE text, ALTER extra SET EXPRESSION AS (exp(net::float8)::int)
ALTER TABLE line DROP extra, ADD extra int GENERATED ALWAYS AS (1) STORED, ALTER extra SET EXPRESSION AS (taxed(net))
SELECT * FROM line ORDER BY id
SQL
	PaxosPlain::same_output($n3, '... in transactions, in partitions, and under foreign keys', <<'SQL');
CREATE TABLE code (n int, twice int GENERATED ALWAYS AS (n * 2) STORED PRIMARY KEY)
CREATE TABLE part (n int, code int GENERATED ALWAYS AS (n * 2) STORED REFERENCES code, label text GENERATED ALWAYS AS ('a') STORED) PARTITION BY LIST (n)
CREATE TABLE part_1 PARTITION OF part FOR VALUES IN (1)
CREATE TABLE part_2 (label text GENERATED ALWAYS AS ('b') STORED, code int GENERATED ALWAYS AS (n * 2) STORED, n int)
ALTER TABLE part ATTACH PARTITION part_2 DEFAULT
INSERT INTO code VALUES (1), (2), (4)
INSERT INTO part VALUES (1), (2)
BEGIN; ALTER TABLE part ALTER code SET EXPRESSION AS (n * 4); INSERT INTO part VALUES (1); COMMIT
BEGIN; ALTER TABLE part ALTER label SET EXPRESSION AS (taxed(n)); ROLLBACK
BEGIN; UPDATE part SET n = 2; ALTER TABLE part ALTER label SET EXPRESSION AS (taxed(n)); INSERT INTO part VALUES (1); COMMIT
ALTER TABLE part_2 ALTER label SET EXPRESSION AS (n)
ALTER TABLE ONLY part ALTER label SET EXPRESSION AS (taxed(n) + 1)
ALTER TABLE code ALTER twice SET EXPRESSION AS (n * 4)
DELETE FROM code WHERE n = 4
SELECT * FROM part ORDER BY n
SQL
	$n1->sql('SET paxos.parallel_apply_threshold = 0; ALTER TABLE part ALTER label SET EXPRESSION AS (n + 1)', database => $_) for 'postgres', 'plain';
	$n1->fails('ALTER TABLE code ALTER twice SET EXPRESSION AS (n * 5)', '22000', qr/foreign key/, 'a foreign key is validated again');
	$n1->fails('ALTER TABLE code ALTER twice SET EXPRESSION AS (taxed(n))', '0A000', qr/cannot validate a foreign key/, '... which needs rows');
}

SKIP:
{
	skip 'PostgreSQL 18 has added virtual columns', 2 if $major < 18;
	$n1->sql('CREATE TABLE price (id int PRIMARY KEY, net int, shown int GENERATED ALWAYS AS (net * 2) NOT NULL, note text)', database => $_)
	  for 'postgres', 'plain';
	$n3->sql('SET paxos.ddl = tables; CREATE PUBLICATION mine FOR TABLE price');
	PaxosPlain::same_output($n2, 'virtual columns', <<'SQL');
INSERT INTO price VALUES (1, 10), (2, 20)
CREATE INDEX ON price (shown)
CREATE INDEX ON price (id) WHERE shown > 0
ALTER TABLE price ALTER shown SET EXPRESSION AS (net * 4)
ALTER TABLE price ALTER shown SET EXPRESSION AS (nullif(net, 10)), ADD noise float8 DEFAULT random()
ALTER TABLE price ADD never int GENERATED ALWAYS AS (nullif(net, 10)) NOT NULL, ADD noise float8 DEFAULT random()
ALTER TABLE price ALTER note TYPE int USING taxed(shown)
ALTER TABLE price ADD took interval GENERATED ALWAYS AS (net * interval '1 s')
ALTER TABLE price ALTER took TYPE time, ALTER shown TYPE bigint, ALTER note TYPE text USING taxed(note)
BEGIN; ALTER TABLE price ALTER shown SET EXPRESSION AS (net * 5); UPDATE price SET net = shown; COMMIT
SELECT * FROM price ORDER BY id
ALTER TABLE price ADD doc text GENERATED ALWAYS AS ('[' || net::text || ']')
ALTER TABLE price ADD CHECK (doc::jsonb <> '[0]')
ALTER TABLE price ADD parsed jsonb
ALTER TABLE price ALTER parsed TYPE jsonb USING doc::jsonb
BEGIN; INSERT INTO price (id, net, note) VALUES (3, 3, 'cats'); COMMIT
CREATE TEXT SEARCH CONFIGURATION wording (COPY = english)
ALTER TABLE price ADD words tsvector GENERATED ALWAYS AS (to_tsvector('wording', note)) NOT NULL
SQL
	is($n3->sql_after_barrier(q{SELECT tablename FROM pg_publication_tables}), 'price', 'a local publication stays, and is not in the way');
	$n3->sql('DROP PUBLICATION mine');
}

PaxosPlain::same_contents($c, 'afterwards');
PaxosSchema::join_anew($c, $n3);
PaxosPlain::same_contents($c, 'after a snapshot', $n3);

done_testing;
