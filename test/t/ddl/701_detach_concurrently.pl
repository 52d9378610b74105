# DETACH PARTITION CONCURRENTLY has the errors of PostgreSQL, and leaves the same constraint behind.
use strict;
use warnings;
use PaxosPlain;
use PaxosSchema;
use Test::More;

my $c = PaxosPlain::cluster('clerk');
my ($n1, $n2, $n3) = $c->nodes;

PaxosPlain::same_output($n2, 'partitions are detached', <<'SQL');
CREATE TABLE hall (id int PRIMARY KEY)
CREATE TABLE event (at timestamptz, hall int REFERENCES hall, kind text, PRIMARY KEY (at, kind)) PARTITION BY RANGE (at)
CREATE TABLE event_1 PARTITION OF event FOR VALUES FROM ('2020-01-01') TO ('2021-01-01')
CREATE TABLE event_2 PARTITION OF event FOR VALUES FROM ('2021-01-01') TO ('2022-01-01') PARTITION BY LIST (kind)
CREATE TABLE event_2a PARTITION OF event_2 FOR VALUES IN ('a', 'it''s')
CREATE TABLE event_2b PARTITION OF event_2 FOR VALUES IN ('b')
CREATE TABLE event_3 (LIKE event, CHECK (at >= '2022-01-01' AND at < '2023-01-01'))
ALTER TABLE event ATTACH PARTITION event_3 FOR VALUES FROM ('2022-01-01') TO ('2023-01-01')
CREATE TABLE rest PARTITION OF event DEFAULT
ALTER TABLE hall ADD CONSTRAINT event_1_at_check CHECK (id > 0)
INSERT INTO hall VALUES (1)
INSERT INTO event VALUES ('2020-05-01', 1, 'a'), ('2021-05-01', 1, 'a'), ('2021-05-01', 1, 'b')
ALTER TABLE event DETACH PARTITION event_1 CONCURRENTLY
DROP TABLE rest
BEGIN
ALTER TABLE event DETACH PARTITION event_1 CONCURRENTLY
ROLLBACK
DO 'BEGIN ALTER TABLE event DETACH PARTITION event_1 CONCURRENTLY; END'
ALTER TABLE event DETACH PARTITION event_2a CONCURRENTLY
ALTER TABLE hall DETACH PARTITION event_1 CONCURRENTLY
SET ROLE clerk
ALTER TABLE event DETACH PARTITION event_1 CONCURRENTLY
RESET ROLE
SET DateStyle = 'SQL, DMY'
ALTER TABLE event DETACH PARTITION event_1 CONCURRENTLY
ALTER TABLE event_2 DETACH PARTITION event_2a CONCURRENTLY
ALTER TABLE event DETACH PARTITION event_2 CONCURRENTLY
ALTER TABLE event DETACH PARTITION event_3 CONCURRENTLY
INSERT INTO event_1 VALUES ('2030-01-01', 1, 'a')
CREATE TABLE spread (id int) PARTITION BY HASH (id)
CREATE TABLE spread_0 PARTITION OF spread FOR VALUES WITH (MODULUS 2, REMAINDER 0)
ALTER TABLE spread DETACH PARTITION spread_0 CONCURRENTLY
CREATE TYPE mood AS ENUM ('sad', 'glad')
CREATE SCHEMA desk AUTHORIZATION clerk
SET ROLE clerk
CREATE FUNCTION desk.half(int) RETURNS int LANGUAGE sql IMMUTABLE STRICT RETURN coalesce($1, 0) / 2
CREATE TABLE desk.halved (n int, m mood) PARTITION BY RANGE (desk.half(n), m)
CREATE TABLE desk.halved_1 PARTITION OF desk.halved FOR VALUES FROM (0, 'sad') TO (5, 'glad')
INSERT INTO desk.halved VALUES (4, 'sad')
ALTER TABLE desk.halved DETACH PARTITION desk.halved_1 CONCURRENTLY
INSERT INTO desk.halved_1 VALUES (40, 'sad')
SQL
is($n2->sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'command failed'}), 0, 'no error has held up the log');

PaxosPlain::same_contents($c, 'afterwards');

# The text of PostgreSQL's own constraint cannot be parsed, so that of the cluster has casts.
$n1->sql($_) for q{ALTER TYPE mood ADD VALUE 'mad'}, 'CREATE DOMAIN temper AS mood CHECK (VALUE IS NOT NULL)',
  'CREATE TABLE listed (t temper) PARTITION BY LIST (t)', 'CREATE TABLE ranged (t temper, n int) PARTITION BY RANGE (t, n)';
for ([ listed => q{IN ('sad')} ], [ listed => q{IN ('sad', 'glad')} ], [ ranged => q{FROM ('sad', 0) TO ('glad', 5)} ])
{
	my ($table, $bounds) = @$_;
	my $part = 'part_' . length $bounds;
	$n1->sql($_) for "CREATE TABLE $part PARTITION OF $table FOR VALUES $bounds", "ALTER TABLE $table DETACH PARTITION $part CONCURRENTLY";
	$n2->fails("INSERT INTO $part VALUES ('mad')", '23514', qr/check constraint/, "a domain over an enum: $bounds");
	$n2->sql("INSERT INTO $part VALUES ('sad'" . ($table eq 'ranged' ? ', 1)' : ')'));
}
PaxosSchema::same_after_snapshot($c);

done_testing;
