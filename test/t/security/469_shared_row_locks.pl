# Overlapping transactions that share a row lock do not keep the learner from the row (src/log/session/row_priority.c).
# Locks are local, so that the writer does not wait for them.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.yield_timeout = 1min\npaxos.read_consistency = local\npaxos.row_locks = local\n");
my ($n1, $n2) = $c->nodes;
$n1->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos', 'INSERT INTO t VALUES (1, 0), (2, 0)';
$c->await_equal;
my $share = 'BEGIN; SELECT n FROM t WHERE id = 1 FOR SHARE';

# Each holder is stopped, so it hears its cancel only when the next one has asked for the row.  Returns what the last has read.
sub take_turns
{
	my ($update, $most) = @_;
	my $holder = $n2->session;
	$holder->query($share);
	PaxosCluster::stand_still($holder->{pid});
	my $running = $n1->start_sql($update);
	$n2->poll_sql(q{SELECT count(*) > 0 FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE backend_type ~ '^paxos' AND relation = 't'::regclass});
	my $seen = 0;
	for (1 .. $most)
	{
		my $next = $n2->session;
		$next->ask($share);
		PaxosCluster::poll('the row is locked or awaited',
			sub { $next->answered || $n2->sql("SELECT count(*) FROM pg_locks WHERE pid = $next->{pid} AND NOT granted") });
		PaxosCluster::stand_still($next->{pid}) if $next->answered;
		kill 'CONT', $holder->{pid};
		$n2->poll_sql("SELECT backend_xid IS NULL FROM pg_stat_activity WHERE pid = $holder->{pid}");
		$holder->close;
		$holder = $next;
		$seen = $next->answer;
		last if $seen ne '0';
	}
	kill 'CONT', $holder->{pid};
	$holder->close;
	ok($n1->finish_sql($running)->{ok}, $update);
	return $seen;
}

my $bystander = $n2->session;
$bystander->query('BEGIN; UPDATE t SET n = -1 WHERE id = 2');
is(take_turns('UPDATE t SET n = 1 WHERE id = 1', 8), 1, 'a later transaction waits, and gets the updated row');
is($bystander->query('COMMIT'), '', 'a writer of another row is not canceled');

$n1->sql($_) for 'TRUNCATE t', 'INSERT INTO t SELECT generate_series(1, 20000), 0';
$c->await_equal;
is(take_turns('UPDATE t SET n = 1', 200), 1, 'a parallel apply worker leaves the row to the learner');
like($n2->log_since(0), qr/gave up.*keep locking/, 'without waiting for a timeout');

done_testing;
