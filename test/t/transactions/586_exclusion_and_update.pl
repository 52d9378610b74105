# An INSERT that violates an exclusion constraint has an index entry until it finds the conflict.  If another node
# updates the conflicting row meanwhile, the INSERT still fails with 23P01, and not with 40001.
#
# Fails if the learner cancels such a transaction at once (apply/store.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.yield_timeout = 1min");
my ($near, $far) = $c->nodes;
$near->sql($_) for 'CREATE TABLE booking (id int PRIMARY KEY, during int4range, n int, EXCLUDE USING gist (during WITH &&)) USING paxos',
  q{INSERT INTO booking VALUES (1, '[1,2)', 0), (2, '[2,3)', 0), (3, '[3,4)', 0)};
$c->await_equal;
my ($neighbor, $inserter) = ($near->session, $near->session);

# The INSERT is held up at the first or the last row, in whichever order it meets them.
$neighbor->query('BEGIN; UPDATE booking SET n = 1 WHERE id IN (1, 3)');
$inserter->ask(q{BEGIN; INSERT INTO booking VALUES (4, '[1,4)', 0); ROLLBACK});
$near->poll_sql("SELECT wait_event = 'transactionid' FROM pg_stat_activity WHERE pid = $inserter->{pid}");

$far->sql('UPDATE booking SET n = 2 WHERE id = 2');
$near->poll_sql("SELECT count(*) > 0 FROM pg_locks l JOIN pg_stat_activity a USING (pid)"
	  . q{ WHERE l.relation = 'booking'::regclass AND a.backend_type <> 'client backend'}
	  . ' OR (SELECT n = 2 FROM booking WHERE id = 2)');
$neighbor->query('ROLLBACK');
like($inserter->answer, qr/23P01/, 'the INSERT reports the conflict');
$c->await_equal;
is($c->same_everywhere('SELECT sum(n) FROM booking', 'the rows'), 2, 'and the update is applied');

done_testing;
