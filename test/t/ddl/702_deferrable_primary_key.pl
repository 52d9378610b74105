# A deferrable primary key can have duplicates until it is checked, on every node and after a conversion.
use strict;
use warnings;
use PaxosPlain;
use PaxosSchema;
use Test::More;

my $c = PaxosPlain::cluster();
my ($n1, $n2, $n3) = $c->nodes;

PaxosPlain::same_output($n1, 'tables get such keys', <<'SQL');
CREATE TABLE place (id int PRIMARY KEY DEFERRABLE, name text)
INSERT INTO place SELECT g, 'no. ' || g FROM generate_series(1, 5) g
CREATE TABLE late (id int, name text UNIQUE)
INSERT INTO late VALUES (1, 'a'), (2, 'b'), (2, NULL)
ALTER TABLE late ADD PRIMARY KEY (id) INITIALLY DEFERRED
UPDATE late SET id = 3 WHERE name IS NULL
ALTER TABLE late ADD PRIMARY KEY (id) INITIALLY DEFERRED
CREATE TABLE indexed (id int PRIMARY KEY)
INSERT INTO indexed VALUES (1), (2)
CREATE UNIQUE INDEX by_id ON indexed (id)
ALTER TABLE indexed DROP CONSTRAINT indexed_pkey, ADD PRIMARY KEY USING INDEX by_id DEFERRABLE
CREATE TABLE parted (id int PRIMARY KEY DEFERRABLE) PARTITION BY RANGE (id)
CREATE TABLE parted_1 PARTITION OF parted FOR VALUES FROM (0) TO (4)
CREATE TABLE parted_2 PARTITION OF parted DEFAULT
INSERT INTO parted SELECT generate_series(1, 5)
CREATE TABLE alike (LIKE place INCLUDING ALL)
CREATE TABLE never (id int REFERENCES place)
CREATE TABLE never (id int REFERENCES place (id))
SQL

PaxosPlain::same_output($_, 'keys are shifted and swapped on node ' . $_->id, <<'SQL') for $c->nodes;
UPDATE place SET id = id + 1
UPDATE indexed SET id = id + 1
UPDATE parted SET id = id + 1
UPDATE place SET id = CASE id WHEN 4 THEN 5 ELSE 4 END WHERE id IN (4, 5)
UPDATE place SET name = name || '!' WHERE id = 4
UPDATE place SET id = 4 WHERE id = 5
INSERT INTO place VALUES (4, 'twice')
INSERT INTO place VALUES (4, 'twice') ON CONFLICT (id) DO NOTHING
BEGIN
UPDATE late SET id = 1
SELECT * FROM late WHERE id = 1 ORDER BY name FOR UPDATE
UPDATE late SET id = CASE name WHEN 'a' THEN 3 WHEN 'b' THEN 1 ELSE 2 END
INSERT INTO late VALUES (1, 'brief')
DELETE FROM late WHERE name = 'brief'
COMMIT
BEGIN
INSERT INTO late VALUES (1, 'twice')
COMMIT
SQL

PaxosPlain::same_output($n2, 'a key is replaced within a transaction', <<'SQL');
BEGIN
UPDATE indexed SET id = id + 1
ALTER TABLE indexed DROP CONSTRAINT by_id, ADD PRIMARY KEY (id)
DELETE FROM indexed WHERE id = 5
COMMIT
SQL
$n2->fails(q{SELECT paxos_upsert('place', '{"id": 1}')}, '55000', qr/has no primary key/, 'the fast path is closed');

# Two nodes insert the same key.
my @sessions = map { $_->session } $n1, $n2;
$sessions[0]->query('BEGIN; INSERT INTO late VALUES (9, NULL)');
$sessions[1]->ask('INSERT INTO late VALUES (9, NULL)');
like($sessions[0]->query('COMMIT') . $sessions[1]->answer, qr/ERROR/, 'only one of two nodes gets a key');
$n1->sql('INSERT INTO late VALUES (9, NULL)', database => 'plain');
PaxosPlain::same_contents($c, 'afterwards');

$n1->sql($_) for 'SET paxos.ddl = tables; CREATE TABLE converted (id int PRIMARY KEY DEFERRABLE) USING heap; RESET paxos.ddl',
  'INSERT INTO converted VALUES (1), (2)', 'ALTER TABLE converted SET ACCESS METHOD paxos';
PaxosSchema::same_after_snapshot($c);
$n3->sql('UPDATE converted SET id = id + 1');
is($c->same_everywhere('SELECT sum(id) FROM converted', 'a converted table'), 5, 'can be shifted');

done_testing;
