# Constraints that are NOT ENFORCED, and ALTER CONSTRAINT ... [NOT] ENFORCED, behave as in PostgreSQL.
use strict;
use warnings;
use PaxosPlain;
use PaxosSchema;
use Test::More;

plan skip_all => 'PostgreSQL 18 has added NOT ENFORCED' if PaxosPlain::major_version() < 18;

my $c = PaxosPlain::converted_cluster(<<'SQL');
CREATE TABLE rate (id int PRIMARY KEY);
CREATE TABLE line (id int PRIMARY KEY CHECK (id > 5) NOT ENFORCED, rate int CONSTRAINT fk REFERENCES rate NOT ENFORCED);
INSERT INTO rate VALUES (1), (2);
INSERT INTO line VALUES (1, 1), (2, 9);
CREATE TABLE toll (n int, rate int CONSTRAINT due REFERENCES rate) PARTITION BY LIST (n);
CREATE TABLE toll_1 PARTITION OF toll DEFAULT;
ALTER TABLE toll_1 ADD CONSTRAINT besides FOREIGN KEY (rate) REFERENCES rate NOT ENFORCED;
SQL
my ($n1, $n2, $n3) = $c->nodes;

PaxosPlain::same_output($n2, 'a key is enforced, and no longer', <<'SQL');
ALTER TABLE line VALIDATE CONSTRAINT fk
ALTER TABLE line ALTER CONSTRAINT line_id_check ENFORCED
ALTER TABLE line ALTER CONSTRAINT missing ENFORCED
ALTER TABLE line ALTER CONSTRAINT fk ENFORCED
UPDATE line SET rate = 2 WHERE id = 2
ALTER TABLE line ALTER CONSTRAINT fk DEFERRABLE
ALTER TABLE line ALTER CONSTRAINT fk ENFORCED
SELECT condeferrable, conenforced, convalidated FROM pg_constraint WHERE conname = 'fk'
INSERT INTO line VALUES (3, 9)
DELETE FROM rate WHERE id = 2
BEGIN; ALTER TABLE line ALTER CONSTRAINT fk NOT ENFORCED; INSERT INTO line VALUES (3, 9); COMMIT
BEGIN; INSERT INTO rate VALUES (9); ALTER TABLE line ALTER CONSTRAINT fk ENFORCED INITIALLY DEFERRED; COMMIT
ALTER TABLE line ADD note text, ALTER CONSTRAINT fk NOT ENFORCED NOT DEFERRABLE
ALTER TABLE line ADD other int DEFAULT 7 REFERENCES rate NOT ENFORCED CHECK (other < 0) NOT ENFORCED
ALTER TABLE line ADD CHECK (id < 0) NOT ENFORCED, ALTER id TYPE bigint, ALTER other TYPE bigint
CREATE TABLE alike (LIKE line INCLUDING ALL, CHECK (false) NOT ENFORCED)
CREATE TABLE heir (CONSTRAINT line_id_check CHECK (id > 5)) INHERITS (alike)
INSERT INTO alike VALUES (1)
INSERT INTO heir VALUES (1)
SQL

PaxosPlain::same_output($n3, 'partitioned tables', <<'SQL');
CREATE TABLE hall (id int PRIMARY KEY) PARTITION BY LIST (id)
CREATE TABLE hall_1 PARTITION OF hall FOR VALUES IN (1)
CREATE TABLE hall_2 PARTITION OF hall DEFAULT
CREATE TABLE seat (n int CHECK (n > 5) NOT ENFORCED, hall int CONSTRAINT seated REFERENCES hall NOT ENFORCED, rate int) PARTITION BY LIST (n)
CREATE TABLE seat_1 PARTITION OF seat (rate REFERENCES rate NOT ENFORCED, FOREIGN KEY (n) REFERENCES rate NOT ENFORCED) FOR VALUES IN (1)
CREATE TABLE seat_2 PARTITION OF seat (rate REFERENCES rate ENFORCED) DEFAULT
INSERT INTO seat VALUES (1, 1, 77), (2, 2, 1)
INSERT INTO hall VALUES (1)
ALTER TABLE seat ALTER CONSTRAINT seated ENFORCED
INSERT INTO hall VALUES (2)
ALTER TABLE ONLY seat ALTER CONSTRAINT seated ENFORCED
ALTER TABLE seat_1 ALTER CONSTRAINT seated ENFORCED
ALTER TABLE seat ALTER CONSTRAINT seated ENFORCED
INSERT INTO seat VALUES (3, 3, 1)
ALTER TABLE seat ALTER CONSTRAINT seated NOT ENFORCED
DELETE FROM hall WHERE id = 2
ALTER TABLE seat ADD CONSTRAINT later FOREIGN KEY (n) REFERENCES hall NOT VALID
ALTER TABLE seat VALIDATE CONSTRAINT later
ALTER TABLE seat_1 VALIDATE CONSTRAINT later
ALTER TABLE seat ADD CONSTRAINT open FOREIGN KEY (rate) REFERENCES hall NOT VALID
SQL

# A snapshot must not confuse them.
PaxosPlain::same_output($n1, 'keys that differ only in name and enforcement', <<'SQL');
CREATE TABLE fee (n int, rate int CONSTRAINT upper REFERENCES rate, CONSTRAINT loose FOREIGN KEY (rate) REFERENCES rate NOT ENFORCED) PARTITION BY LIST (n)
CREATE TABLE fee_1 PARTITION OF fee FOR VALUES IN (1) PARTITION BY LIST (n)
CREATE TABLE fee_11 PARTITION OF fee_1 DEFAULT
CREATE TABLE fee_2 PARTITION OF fee DEFAULT
ALTER TABLE fee_2 ADD CONSTRAINT a_twin FOREIGN KEY (rate) REFERENCES rate
ALTER TABLE fee_11 ADD CONSTRAINT a_loose_twin FOREIGN KEY (rate) REFERENCES rate NOT ENFORCED
SQL

PaxosPlain::same_output($n2, 'TRUNCATE ignores such a key, unless the table has a trigger', <<'SQL');
CREATE TABLE shelf (id int PRIMARY KEY)
CREATE TABLE box (id int PRIMARY KEY, shelf int REFERENCES shelf NOT ENFORCED)
CREATE TABLE item (box int CONSTRAINT packed REFERENCES box NOT ENFORCED)
INSERT INTO shelf VALUES (1); INSERT INTO box VALUES (1, 1); INSERT INTO item VALUES (1)
BEGIN; TRUNCATE shelf CASCADE; TABLE item; ROLLBACK
TRUNCATE shelf
TRUNCATE shelf, box
SELECT (SELECT count(*) FROM shelf), (SELECT count(*) FROM box), (SELECT count(*) FROM item)
CREATE TRIGGER quiet BEFORE UPDATE ON shelf FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()
TRUNCATE shelf
INSERT INTO box VALUES (1, 1)
ALTER TABLE item ALTER CONSTRAINT packed ENFORCED
TRUNCATE box
SQL

# A transaction of another node has added an orphan.
my $writer = $n3->session;
$writer->query('BEGIN; INSERT INTO line VALUES (4, 44)');
my $migration = $n1->session;
$migration->ask('ALTER TABLE line ALTER CONSTRAINT fk ENFORCED');
$n3->poll_sql(q{SELECT count(*) > 0 FROM pg_locks WHERE relation = 'line'::regclass AND NOT granted});
is($writer->query('COMMIT'), '', 'a writer commits while ENFORCED waits');
like($migration->answer, qr/23503/, '... which then finds its row');
$n1->sql('DELETE FROM line WHERE id = 4');
$n1->sql('SET paxos.parallel_apply_threshold = 0; ALTER TABLE line ALTER CONSTRAINT fk ENFORCED', database => $_) for 'postgres', 'plain';
$_->fails('DELETE FROM rate WHERE id = 1', '23503', qr/foreign key/, 'node ' . $_->id . ' enforces the key') for $c->nodes;

$n1->sql('CREATE TABLE presence (session bigint CONSTRAINT alive REFERENCES paxos.session ON DELETE CASCADE)');
$n1->fails('ALTER TABLE presence ALTER CONSTRAINT alive NOT ENFORCED', '0A000', qr/paxos.session/, 'a key to a lease is always enforced');
$n1->sql('DROP TABLE presence');

PaxosPlain::same_contents($c, 'afterwards');
PaxosSchema::join_anew($c, $n3);
PaxosPlain::same_contents($c, 'after a snapshot', $n3);

done_testing;
