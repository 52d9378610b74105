# Statements on a node that has missed DDL are planned with the old definitions, and then wait for the node to catch up.
# They must succeed or get 57P03.  One server would give them neither 40001 nor an outdated result.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, relay => 1);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql(<<'END');
SELECT paxos_replicate_database();
CREATE TABLE job (queue int, id serial, n int, PRIMARY KEY (queue, id)) PARTITION BY LIST (queue);
CREATE TABLE job0 PARTITION OF job FOR VALUES IN (0);
CREATE TABLE altered (id int PRIMARY KEY, n int);
CREATE TABLE untouched (id int PRIMARY KEY);
CREATE TABLE parent (id int PRIMARY KEY) PARTITION BY LIST (id);
CREATE TABLE attached (id int PRIMARY KEY);
CREATE FUNCTION answer() RETURNS int IMMUTABLE RETURN 1;
INSERT INTO altered VALUES (1, 0), (2, 0);
INSERT INTO untouched VALUES (7);
INSERT INTO attached VALUES (1);
SELECT paxos_transfer_leadership('1');
END
$c->await_equal;

# Each statement, and its result if it succeeds.
my @cases = (
	[ 'SELECT count(*) FROM job WHERE n = 1', 0 ],
	[ 'INSERT INTO job (queue) SELECT 0', '' ],
	[ 'WITH next AS (SELECT id FROM job LIMIT 1 FOR UPDATE SKIP LOCKED) DELETE FROM job USING next WHERE job.id = next.id', '' ],
	[ 'UPDATE altered SET n = n + 1 WHERE id = 1 RETURNING n', 1 ],
	[ 'INSERT INTO altered VALUES (3, 0)', '' ],
	[ 'BEGIN; UPDATE altered SET n = n + 1 WHERE id = 2; COMMIT', '' ],
	[ 'DO $$BEGIN PERFORM FROM altered; END$$', '' ],
	[ 'COPY (SELECT min(id) FROM altered) TO STDOUT', 1 ],
	[ 'SELECT count(*) FROM parent', 1 ],
	[ 'SELECT answer() FROM untouched', 2 ]);
my @sessions = map { $n3->session } @cases;

$c->cut([3], [ 1, 2 ]);
$n1->sql(<<'END');
SET paxos.row_locks = local;
BEGIN;
CREATE TABLE job1 PARTITION OF job FOR VALUES IN (1);
DROP TABLE job1;
ALTER TABLE altered ALTER n TYPE bigint;
ALTER TABLE parent ATTACH PARTITION attached FOR VALUES IN (1);
CREATE OR REPLACE FUNCTION answer() RETURNS int IMMUTABLE RETURN 2;
COMMIT;
END

# This returns when the node has stopped to hide its trouble.
is($n3->sql('SHOW transaction_read_only'), 'on', 'the node is unavailable');
my $patient = $n3->session;
$patient->ask('SELECT FROM paxos_barrier() \; SELECT count(*) FROM parent');
$sessions[$_]->ask($cases[$_][0]) for 0 .. $#cases;
for my $s (@sessions, $patient)
{
	my $waits = "SELECT state = 'active' AND wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $s->{pid}";
	PaxosCluster::poll('the statement waits', sub { $s->answered || $n3->sql($waits) eq 't' });
}
$c->heal;

like($sessions[$_]->answer, qr/\A(?:ERROR:  57P03|$cases[$_][1]\z)/, $cases[$_][0]) for 0 .. $#cases;
is($patient->answer, 1, 'a statement that is planned after the wait succeeds');

$n3->poll_sql('SELECT can_write FROM paxos_health()');
my ($reader) = @sessions;
is($reader->query('BEGIN; SELECT count(*) FROM parent'), 1, 'the session works when the node has caught up');
$n1->sql('SET paxos.row_locks = local; DROP TABLE parent');
$c->await_equal;
like($reader->query('SELECT 1'), qr/ERROR:  40001/, 'and DDL that cancels it is a conflict again');

done_testing();
