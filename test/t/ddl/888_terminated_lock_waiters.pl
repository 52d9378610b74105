# A process that is terminated while it waits for a table lock exits cleanly.  It has a timer running then
# (table_locks/bypass.c), which can fire at any moment of the exit, so this terminates many.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($ROUNDS, $WAITERS) = (10, 30);
my $c = PaxosCluster->new(nodes => 1, conf => "log_disconnections = on\n");
$c->await_leader;
my ($n) = $c->nodes;
my $waiting = q{FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE 'TRUNCATE%'};

$n->sql("CREATE TABLE t$_ (id int PRIMARY KEY) USING paxos") for 1 .. $WAITERS;
my $reader = $n->session;
$reader->query('BEGIN; SELECT FROM ' . join ', ', map {"t$_"} 1 .. $WAITERS);
for (1 .. $ROUNDS)
{
	my @waiters = map { $n->start_sql("TRUNCATE t$_") } 1 .. $WAITERS;
	$n->poll_sql("SELECT count(*) $waiting", $WAITERS);

	# A process shows no wait event while that timer wakes it.
	$n->sql(q{SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE query LIKE 'TRUNCATE%'});
	$n->finish_sql($_) for @waiters;
	last if $n->log_since(0) =~ /terminated by signal/;
}
ok($n->log_since(0) !~ /terminated by signal/, 'no process has crashed');
is($reader->query('SELECT 1'), 1, 'the session that they waited for goes on');
done_testing;
