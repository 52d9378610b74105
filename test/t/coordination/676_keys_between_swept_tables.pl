# Foreign keys between the tables that refer to a lease are checked when all have been swept (src/features/leases/sweeper.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
$n->sql(<<'SQL');
CREATE TABLE a (id int PRIMARY KEY, b int, lease bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos;
CREATE TABLE b (id int PRIMARY KEY REFERENCES a, lease bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos;
ALTER TABLE a ADD FOREIGN KEY (b) REFERENCES b INITIALLY DEFERRED;
SELECT paxos_session_open('1h', session => g) FROM generate_series(1, 2) g;
BEGIN;
INSERT INTO a VALUES (1, 1, 1), (2, NULL, 2);
INSERT INTO b VALUES (1, 1), (2, NULL);
COMMIT;
SELECT paxos_session_close(1);
SQL
$n->poll_sql('SELECT count(*) FROM paxos.session WHERE id = 1', 0);
is($n->sql('SELECT id FROM a UNION SELECT id FROM b'), 2, 'rows that refer to each other go with their lease');

$n->sql(<<'SQL');
CREATE TABLE x (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE SET NULL, t bigint REFERENCES paxos.session ON DELETE SET NULL) USING paxos;
CREATE TABLE y (id int PRIMARY KEY, lease bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos;
ALTER TABLE x ADD FOREIGN KEY (id) REFERENCES y ON DELETE CASCADE;
CREATE FUNCTION relay() RETURNS trigger LANGUAGE plpgsql AS
	$$BEGIN RAISE LOG '% follows %', tg_when, current_setting('my.last', true); PERFORM set_config('my.last', tg_when, true); RETURN OLD; END$$;
CREATE TRIGGER early BEFORE DELETE ON y FOR EACH ROW EXECUTE FUNCTION relay();
CREATE TRIGGER late AFTER DELETE ON y FOR EACH ROW EXECUTE FUNCTION relay();
SELECT paxos_session_open('1h', session => 3);
INSERT INTO y VALUES (1, 3);
INSERT INTO x VALUES (1, 3, 3);
SELECT paxos_session_close(3);
SQL
$n->poll_sql('SELECT count(*) FROM paxos.session WHERE id = 3', 0);
is($n->sql('TABLE x'), '', 'a row can lose two references before a cascade deletes it');
like($n->log_since(0), qr/AFTER follows BEFORE/, 'triggers share their settings');

$n->sql(<<'SQL');
CREATE TABLE z (id int PRIMARY KEY REFERENCES y ON DELETE CASCADE) USING paxos;
ALTER TABLE x DROP CONSTRAINT x_id_fkey;
ALTER TABLE x ADD FOREIGN KEY (id) REFERENCES z ON DELETE CASCADE;
SELECT paxos_session_open('1h', session => 4);
INSERT INTO y VALUES (1, 4);
INSERT INTO z VALUES (1);
INSERT INTO x VALUES (1, 4, 4);
SELECT paxos_session_close(4);
SQL
$n->poll_sql('SELECT count(*) FROM paxos.session WHERE id = 4', 0);
is($n->sql('TABLE x'), '', 'also if the cascade has two levels');

$n->sql(<<'SQL');
CREATE TABLE job (id int PRIMARY KEY, claimed_by bigint CHECK (claimed_by IS NOT NULL) REFERENCES paxos.session ON DELETE SET NULL,
	owner bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos;
SELECT paxos_session_open('1h', session => 5);
INSERT INTO job VALUES (1, 5, 5);
SELECT paxos_session_close(5);
SQL
$n->poll_sql('SELECT count(*) FROM paxos.session WHERE id = 5', 0);
is($n->sql('TABLE job'), '', 'a row that is deleted is not updated first');

$n->sql(<<'SQL');
CREATE TABLE worker (lease bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE) USING paxos;
CREATE TABLE pair (id int PRIMARY KEY, a bigint REFERENCES worker REFERENCES paxos.session ON DELETE SET NULL,
	b int REFERENCES worker REFERENCES paxos.session ON DELETE SET NULL) USING paxos;
ALTER TABLE pair ADD FOREIGN KEY (a) REFERENCES paxos.session ON DELETE SET NULL;
SELECT paxos_session_open('1h', session => g) FROM generate_series(6, 7) g;
INSERT INTO worker VALUES (6), (7);
INSERT INTO pair VALUES (1, 6, 7), (2, 7, 6), (3, 6, 6);
SELECT paxos_session_close(6);
SQL
$n->poll_sql('SELECT count(*) FROM paxos.session WHERE id = 6', 0);
is($n->sql('TABLE pair ORDER BY id'), "1||7\n2|7|\n3||", 'all columns are cleared before their other keys are checked, and keep other leases');

$n->sql('SELECT paxos_session_close(2)');
PaxosCluster::poll('the failed sweep', sub { $n->log_since(0) =~ /violates foreign key constraint "b_id_fkey"/ });
is($n->sql('SELECT id FROM a'), 2, 'a row without a lease keeps the one that it refers to');

done_testing;
