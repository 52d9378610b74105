# Foreign keys of partitioned tables, and to them.
use strict;
use warnings;
use PaxosPlain;
use PaxosSchema;
use Test::More;

my $c = PaxosPlain::cluster();
my ($n1, $n2, $n3) = $c->nodes;

PaxosPlain::same_output($n1, 'added', <<'SQL');
CREATE TABLE note (id int PRIMARY KEY, shop int)
CREATE TABLE shop (id int PRIMARY KEY) PARTITION BY RANGE (id)
CREATE TABLE shop_low PARTITION OF shop FOR VALUES FROM (0) TO (10)
CREATE TABLE sale (id serial PRIMARY KEY, shop int REFERENCES shop ON DELETE CASCADE ON UPDATE CASCADE, prior int) PARTITION BY RANGE (id)
CREATE TABLE sale_low PARTITION OF sale FOR VALUES FROM (0) TO (10)
CREATE TABLE shop_high PARTITION OF shop FOR VALUES FROM (10) TO (20)
INSERT INTO shop VALUES (1), (2), (11)
INSERT INTO sale (shop) VALUES (1), (2), (11)
INSERT INTO sale (shop) VALUES (12)
INSERT INTO note VALUES (1, 3)
ALTER TABLE note ADD FOREIGN KEY (shop) REFERENCES shop
UPDATE note SET shop = 11
ALTER TABLE note ADD FOREIGN KEY (shop) REFERENCES shop
ALTER TABLE sale ADD FOREIGN KEY (prior) REFERENCES note NOT VALID
ALTER TABLE sale ADD note int REFERENCES note
ALTER TABLE sale ALTER CONSTRAINT sale_note_fkey DEFERRABLE
ALTER TABLE sale_low ALTER CONSTRAINT sale_note_fkey NOT DEFERRABLE
ALTER TABLE sale_low DROP CONSTRAINT sale_note_fkey
ALTER TABLE sale ADD CONSTRAINT sale_note_fkey CHECK (true)
COMMENT ON CONSTRAINT sale_note_fkey ON sale IS 'optional'
SQL

PaxosPlain::same_output($n2, 'partitions come and go', <<'SQL');
CREATE TABLE sale_high (id int PRIMARY KEY DEFAULT 10, shop int, prior int, note int CONSTRAINT own REFERENCES note DEFERRABLE)
INSERT INTO sale_high VALUES (10, 5)
ALTER TABLE sale ATTACH PARTITION sale_high FOR VALUES FROM (10) TO (20)
UPDATE sale_high SET shop = 2
ALTER TABLE sale ATTACH PARTITION sale_high FOR VALUES FROM (10) TO (20)
ALTER TABLE shop DETACH PARTITION shop_high
DROP TABLE shop_high
UPDATE shop SET id = 12 WHERE id = 2
DELETE FROM shop WHERE id = 1
DELETE FROM shop WHERE id = 11
CREATE TABLE ring (id int REFERENCES shop_low) PARTITION BY RANGE (id)
ALTER TABLE ring ATTACH PARTITION shop DEFAULT
DROP TABLE ring
ALTER TABLE sale ALTER shop TYPE bigint
TRUNCATE shop
SELECT tableoid::regclass, * FROM sale ORDER BY id
SQL
PaxosPlain::same_contents($c, 'changed');

my $child = $n1->session;
$child->query('BEGIN; INSERT INTO note VALUES (2, 12)');
$n2->fails("SET lock_timeout = '100ms'; DELETE FROM shop WHERE id = 12", '55P03', qr/lock/, 'a referenced row is locked on all nodes');
$child->query('ROLLBACK');

PaxosSchema::join_anew($c, $n3);
PaxosPlain::same_contents($c, 'after a snapshot', $n3);
PaxosPlain::same_output($n3, 'on a node that has joined', <<'SQL');
INSERT INTO sale VALUES (11, 12, NULL, 9)
ALTER TABLE sale DETACH PARTITION sale_high
ALTER TABLE sale_high DROP CONSTRAINT own
ALTER TABLE sale DROP CONSTRAINT sale_note_fkey
DELETE FROM shop WHERE id = 12
DROP TABLE shop_low CASCADE
SQL
PaxosPlain::same_contents($c, 'dropped');

$n1->fails('ALTER TABLE sale ADD lease bigint REFERENCES paxos.session ON DELETE CASCADE', '0A000', qr/paxos.session/, 'not to sessions');

done_testing();
