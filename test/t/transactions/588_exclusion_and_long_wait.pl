# With cluster-wide row locks, a statement that violates an exclusion constraint fails with 23P01, however long it
# waits for another transaction while another node updates the conflicting row.
#
# Fails if the learner cancels such a statement, or waits for it (apply/store.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($near, $far) = $c->nodes;

# Because of the index on n, an update of n needs new index entries.
$near->sql($_) for 'CREATE TABLE booking (id int PRIMARY KEY, during int4range, n int, note text, EXCLUDE USING gist (during WITH &&)) USING paxos',
  'CREATE INDEX ON booking (n)',
  q{INSERT INTO booking VALUES (1, '[1,2)', 0), (2, '[2,3)', 0), (3, '[3,4)', 0), (9, '[9,10)', 0)};
$c->await_equal;
my ($neighbor, $violator) = ($near->session, $near->session);

for my $statement (q{INSERT INTO booking VALUES (4, '[1,4)', 0)}, q{UPDATE booking SET during = '[1,4)' WHERE id = 9})
{
	# The statement waits at the first row that it meets.
	$neighbor->query(q{BEGIN; UPDATE booking SET note = 'x' WHERE id IN (1, 3)});
	$violator->ask("BEGIN; $statement; ROLLBACK");
	$near->poll_sql("SELECT wait_event = 'transactionid' FROM pg_stat_activity WHERE pid = $violator->{pid}");

	$far->sql("UPDATE booking SET $_ WHERE id = 2") for q{note = 'y'}, 'n = n + 1';
	$near->sql('SELECT paxos_barrier()');
	is($neighbor->query('SELECT 1; ROLLBACK'), 1, 'the other transaction goes on');
	like($violator->answer, qr/23P01/, "$statement reports the conflict");
}

$near->sql('ALTER TABLE booking ADD seat int UNIQUE DEFERRABLE INITIALLY DEFERRED; UPDATE booking SET seat = id');
$violator->query('BEGIN; UPDATE booking SET seat = 2 WHERE id = 1');
$far->sql($_) for 'SELECT paxos_barrier()', 'UPDATE booking SET n = n + 1 WHERE id = 2';
$near->sql('SELECT paxos_barrier()');
is($violator->query('UPDATE booking SET seat = 1 WHERE id = 1') . $violator->end, '', 'a temporary duplicate in a deferred constraint is no conflict');
is($c->same_everywhere('SELECT sum(n), count(*) FROM booking', 'the rows'), '3|4', 'the updates are applied');

done_testing;
