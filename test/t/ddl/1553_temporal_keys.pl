# Keys WITHOUT OVERLAPS, and foreign keys with PERIOD, hold across nodes as in PostgreSQL.
use strict;
use warnings;
use PaxosPlain;
use PaxosSchema;
use Test::More;

plan skip_all => 'PostgreSQL 18 has added WITHOUT OVERLAPS' if PaxosPlain::major_version() < 18;

my $c = PaxosPlain::converted_cluster(<<'SQL');
CREATE EXTENSION btree_gist;
CREATE TABLE price (item int, valid daterange, cents int, PRIMARY KEY (item, valid WITHOUT OVERLAPS));
CREATE TABLE offer (id int PRIMARY KEY, item int, valid daterange, FOREIGN KEY (item, PERIOD valid) REFERENCES price);
INSERT INTO price VALUES (1, '[2020-01-01,2021-01-01)', 10), (1, '[2021-01-01,)', 11), (2, '(,)', 20);
INSERT INTO offer VALUES (1, 1, '[2020-06-01,2021-06-01)');
SQL
my ($n1, $n2, $n3) = $c->nodes;

PaxosPlain::same_output($n2, 'rows', <<'SQL');
INSERT INTO price VALUES (1, '[2020-12-01,2021-02-01)', 0)
INSERT INTO price VALUES (3, 'empty', 0)
INSERT INTO price VALUES (3, '[2020-01-01,2021-01-01)', 30), (2, '[2020-01-01,2021-01-01)', 0) ON CONFLICT DO NOTHING
INSERT INTO price VALUES (2, '(,)', 0) ON CONFLICT ON CONSTRAINT price_pkey DO UPDATE SET cents = 0
UPDATE price SET cents = cents + 1 WHERE item = 1 AND valid = '[2021-01-01,)'
SELECT * FROM price WHERE item = 2 AND valid = '(,)' FOR UPDATE
INSERT INTO offer VALUES (2, 3, '[2020-06-01,2021-06-01)')
DELETE FROM price WHERE item = 1 AND valid = '[2021-01-01,)'
BEGIN ISOLATION LEVEL SERIALIZABLE
UPDATE price SET valid = '[2021-01-01,2022-01-01)' WHERE item = 1 AND valid = '[2021-01-01,)'
INSERT INTO price VALUES (1, '[2022-01-01,)', 13)
UPDATE price SET valid = '[2019-01-01,2019-02-01)' WHERE item = 3
UPDATE price SET valid = '[2020-01-01,2021-01-01)', item = 3 WHERE item = 2
COMMIT
MERGE INTO price USING (VALUES (3), (4)) v(n) ON item = n WHEN MATCHED THEN UPDATE SET cents = 0 WHEN NOT MATCHED THEN INSERT VALUES (n, '(,)', 40)
SQL

PaxosPlain::same_output($n3, 'definitions', <<'SQL');
CREATE TABLE room (id int PRIMARY KEY, name text, used nummultirange, CONSTRAINT once UNIQUE (name, used WITHOUT OVERLAPS) INCLUDE (id) WITH (fillfactor = 50))
INSERT INTO room VALUES (1, 'a', '{[1,2),[5,6)}'), (2, 'a', '{[2,5)}'), (3, NULL, '{[2,5)}')
UPDATE room SET used = '{[2,5.5)}' WHERE id = 2
CREATE TABLE visit (name text, used nummultirange, UNIQUE (name, used WITHOUT OVERLAPS), FOREIGN KEY (name, PERIOD used) REFERENCES room (name, PERIOD used) INITIALLY DEFERRED)
INSERT INTO visit VALUES ('a', '{[1,6)}'), (NULL, '{[1,6)}'), (NULL, '{[1,6)}')
UPDATE visit SET used = '{[1.0,3.00)}'
CREATE TABLE late (item int, valid daterange)
INSERT INTO late VALUES (1, '[2020-01-01,)'), (1, '[2021-01-01,)')
BEGIN; DELETE FROM late WHERE lower(valid) = '2021-01-01'; ALTER TABLE late ADD PRIMARY KEY (item, valid WITHOUT OVERLAPS); UPDATE late SET item = 4; COMMIT
ALTER TABLE late ADD FOREIGN KEY (item, PERIOD valid) REFERENCES price, ADD note text
ALTER TABLE late ADD FOREIGN KEY (item, valid) REFERENCES price
ALTER TABLE price ALTER cents TYPE bigint, REPLICA IDENTITY USING INDEX price_pkey
CREATE TABLE alike (LIKE price INCLUDING ALL)
ALTER TABLE alike ALTER item TYPE bigint
CREATE TABLE stay (room int, valid int4range, PRIMARY KEY (room, valid WITHOUT OVERLAPS)) PARTITION BY LIST (room)
CREATE TABLE stay_1 PARTITION OF stay FOR VALUES IN (1)
CREATE TABLE stay_2 (valid int4range NOT NULL, room int NOT NULL)
ALTER TABLE stay ATTACH PARTITION stay_2 DEFAULT
CREATE TABLE meal (room int, valid int4range, FOREIGN KEY (room, PERIOD valid) REFERENCES stay) PARTITION BY LIST (room)
CREATE TABLE meal_1 PARTITION OF meal DEFAULT
ALTER TABLE meal ADD UNIQUE (room, valid WITHOUT OVERLAPS)
INSERT INTO stay VALUES (1, '[1,5)'), (1, '[5,9)'), (2, '[1,9)')
INSERT INTO meal VALUES (1, '[4,6)')
INSERT INTO meal VALUES (2, '[8,10)')
UPDATE stay SET room = 1, valid = '[9,12)' WHERE room = 2
REINDEX TABLE price
SQL
$n1->fails(q{ALTER TABLE visit ADD PRIMARY KEY (name, used WITHOUT OVERLAPS)}, '23502', qr/null/, 'a new key is checked');
$n1->fails(q{SELECT paxos_upsert('price', '{"item": 1}')}, '55000', qr/has no primary key/, 'the fast path is closed');

# The second statement waits for the transaction of the first one, on another node.
sub second_fails
{
	my ($earlier, $later, $sqlstate, $name) = @_;
	my ($one, $other) = map { $_->session } $n1, $n2;
	$one->query("BEGIN; $earlier");
	$other->ask($later);
	$n2->poll_sql("SELECT wait_event_type IN ('Extension', 'Lock') FROM pg_stat_activity WHERE pid = $other->{pid}");
	is($one->query('COMMIT'), '', "$name: one commits");
	like($other->answer, qr/$sqlstate/, '... and the other fails');
	$n1->sql($earlier, database => 'plain');
	return;
}
second_fails(q{INSERT INTO price VALUES (5, '[2020-01-01,2022-01-01)')}, q{INSERT INTO price VALUES (5, '[2021-01-01,)')}, '23P01', 'overlapping rows');
second_fails(q{INSERT INTO offer VALUES (5, 5, '[2021-01-01,2021-02-01)')},
	q{UPDATE price SET valid = '[2020-01-01,2021-01-01)' WHERE item = 5}, '23503', 'a reference, and a shorter period');
second_fails(q{DELETE FROM price WHERE item = 3}, q{INSERT INTO offer VALUES (6, 3, '[2020-02-01,2020-03-01)')}, '23503', 'a deletion, and a reference');

# Other nodes find a row by the key's index.
$n1->sql(q{INSERT INTO alike SELECT g, '(,)' FROM generate_series(1, 500) g}, database => $_) for 'postgres', 'plain';
$c->await_equal;
my $scans = $n3->sql(q{SELECT seq_tup_read FROM pg_stat_user_tables WHERE relname = 'alike'});
$n1->sql('UPDATE alike SET cents = 1 WHERE item = 500', database => $_) for 'postgres', 'plain';
$n3->poll_sql(q{SELECT n_tup_del + n_tup_upd > 0 FROM pg_stat_user_tables WHERE relname = 'alike'});
is($n3->sql(q{SELECT seq_tup_read FROM pg_stat_user_tables WHERE relname = 'alike'}), $scans, 'an update is applied without a scan');

PaxosPlain::same_contents($c, 'afterwards');
PaxosSchema::join_anew($c, $n3);
PaxosPlain::same_contents($c, 'after a snapshot', $n3);

done_testing;
