# A superuser can alter and index a table whose partitions or children have other owners.
use strict;
use warnings;
use PaxosPlain;
use PaxosSchema;
use Test::More;

my $c = PaxosPlain::cluster('clerk', 'guest');
my ($n1, $n2, $n3) = $c->nodes;

PaxosPlain::same_output($n1, 'tables of several owners', <<'SQL');
CREATE TABLE hall (id int PRIMARY KEY)
CREATE TABLE seat (hall int, place int) PARTITION BY LIST (hall)
CREATE TABLE seat_1 PARTITION OF seat FOR VALUES IN (1)
CREATE TABLE seat_2 PARTITION OF seat FOR VALUES IN (2, 3) PARTITION BY LIST (hall)
CREATE TABLE seat_2a PARTITION OF seat_2 DEFAULT
CREATE TABLE base (n int)
CREATE TABLE heir () INHERITS (base)
INSERT INTO hall VALUES (1), (2)
INSERT INTO seat VALUES (1, 1), (2, 2)
ALTER TABLE seat OWNER TO clerk
ALTER TABLE base OWNER TO clerk
ALTER TABLE seat_2 OWNER TO guest
SQL

PaxosPlain::same_output($n2, 'a superuser indexes them', <<'SQL');
CREATE INDEX ON seat (place)
CREATE UNIQUE INDEX ON seat (place, hall)
CREATE INDEX ON seat_2 ((place + 1)) WHERE place > 0
BEGIN
CREATE INDEX ON seat (hall)
COMMIT
SQL
is($n2->sql(q{SELECT count(*) FROM pg_indexes WHERE tablename = 'seat_2a'}), 4, 'the partitions have the indexes');

PaxosPlain::same_output($n2, 'a superuser alters them', <<'SQL');
ALTER TABLE seat ADD price int DEFAULT 5 CHECK (price > 0), ADD note text
ALTER TABLE seat ADD CHECK (price > 9)
ALTER TABLE seat ADD PRIMARY KEY (hall, place)
ALTER TABLE seat ALTER price TYPE bigint, ALTER price SET NOT NULL
ALTER TABLE seat ADD FOREIGN KEY (hall) REFERENCES hall
ALTER TABLE seat ADD other int REFERENCES hall
ALTER TABLE seat RENAME note TO remark
ALTER TABLE seat DROP remark
ALTER TABLE base ADD m int
CREATE FUNCTION who() RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN current_user; END'
ALTER FUNCTION who OWNER TO guest
ALTER TABLE seat ADD author text DEFAULT who() CHECK (who() IS NOT NULL)
CREATE TABLE seat_4 PARTITION OF seat FOR VALUES IN (4)
SQL

PaxosPlain::same_output($n3, 'the owner of the parent cannot', <<'SQL');
SET ROLE clerk
ALTER TABLE seat ADD never int
ALTER TABLE base ADD never int
SQL
is($n2->sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'command failed'}), 0, 'no error has held up the log');

PaxosPlain::same_contents($c, 'afterwards');
PaxosSchema::same_after_snapshot($c);

done_testing;
