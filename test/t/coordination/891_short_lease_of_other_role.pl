# Any role can have a lease of two seconds.  If the cluster is too slow for that one, longer leases are still renewed.
#
# Fails without each of these:
#	paxos.session_ttl in patience() of leases/keeper.c ("a slow network")
#	the number of heartbeats that leases/renew_ahead.c remembers ("a busy learner")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, relay => 1, conf => "paxos.election_timeout = 10s\npaxos.yield_timeout = 60s\n");
my $leader = $c->await_followers;
$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN') for $c->nodes;
$leader->sql('CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos; INSERT INTO t VALUES (1, 0)');
my ($follower) = grep { $_ != $leader } $c->nodes;

# Alice holds a lock for its time to live, while bob has a short lease and messages are delayed.
sub keeps_lock
{
	my ($name, $delay_ms, $before) = @_;
	my ($alice, $bob) = map { $leader->session(user => $_) } qw(alice bob);
	$alice->query('SELECT pg_advisory_lock(1)');
	$bob->query(q{SET paxos.session_ttl = '2s'; SELECT pg_advisory_lock(2); SELECT pg_advisory_unlock(2)});
	$before->();
	$c->relay_command("rules 1>2=$delay_ms,0 2>1=$delay_ms,0");
	sleep 15;
	is($leader->sql("SELECT count(*) FROM pg_stat_activity WHERE pid = $alice->{pid}"), 1, $name);
	$c->relay_command('rules');
	$_->close for $alice, $bob;
	return;
}

keeps_lock('a slow network', 1000, sub { });

# The learner waits for a session that holds a row and cannot react.
my $blocker = $leader->session;
keeps_lock('a busy learner', 1800, sub {
	$blocker->query('SET paxos.row_locks = local; BEGIN; UPDATE t SET n = 1 WHERE id = 1');
	PaxosCluster::stand_still($blocker->{pid});
	$follower->sql('SET paxos.row_locks = local; UPDATE t SET n = 2 WHERE id = 1');
});
kill 'CONT', $blocker->{pid};
done_testing;
