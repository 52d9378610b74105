# Any role can have a lease of two seconds.  If the cluster is too slow for that one, longer leases are still renewed
# (patience() in keeper/keeper.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, relay => 1, conf => "paxos.election_timeout = 10s\n");
my $leader = $c->await_followers;
$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN') for $c->nodes;

# Whether alice has her lock after its time to live, while each command takes two seconds.
sub keeps_lock
{
	my $holder = $leader->session(user => 'alice');
	$holder->query('SELECT pg_advisory_lock(1)');
	$c->relay_command('rules 1>2=1000,0 2>1=1000,0');
	sleep 15;
	my $alive = $leader->sql("SELECT count(*) FROM pg_stat_activity WHERE pid = $holder->{pid}");
	$c->relay_command('rules');
	$holder->close;
	return $alive;
}

ok(keeps_lock(), 'a lock outlasts a slow network');
my $bob = $leader->session(user => 'bob');
$bob->query(q{SET paxos.session_ttl = '2s'; SELECT pg_advisory_lock(2); SELECT pg_advisory_unlock(2)});
ok(keeps_lock(), 'also if another role has a short lease');
done_testing;
