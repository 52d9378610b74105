# Leases with different times to live on one cluster: a node that sends heartbeats only for long ones must not
# count an outage against a short one, and a short one must not stop the clock of the long ones (core/px_keeper.c).
#
# A lease is left to expire after each outage.  A busy machine can only make that later.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my $leader = $c->await_followers;
my ($n, $other) = grep { $_ != $leader } $c->nodes;
my $T = 3;
my $now = \&PaxosCluster::now;

sub beat_of
{
	my ($node) = @_;
	return '(SELECT beat FROM paxos.keeper WHERE node = ' . $node->id . ')';
}

sub keep_long_lease
{
	my ($node) = @_;
	my $before = $node->sql('SELECT coalesce(' . beat_of($node) . ', 0)');
	$node->sql("SELECT paxos_session_open('1 day')");
	$node->poll_sql('SELECT ' . beat_of($node) . " > $before");
	return;
}

sub outlast_lease
{
	my $until = $now->() + 2 * $T;
	PaxosCluster::poll('twice the time to live passes', sub { $now->() > $until });
	return;
}

# Lets the nodes continue, and returns for how long the lease lives after that.
sub life_after
{
	my ($id, @nodes) = @_;
	my $resumed = $now->();
	$_->sigcont for @nodes;
	$leader->poll_sql("SELECT count(*) FROM paxos.session WHERE id = $id AND ended = ''", 0);
	return $now->() - $resumed;
}

keep_long_lease($_) for $leader, $other;

# The lease's node stays away.
my $id = $n->sql("SELECT paxos_session_open('$T s')");
$_->sigstop for $n, $other;
outlast_lease();
cmp_ok(life_after($id, $other), '>', $T, 'a node with a long lease does not count an outage as the silence of another');
$n->sigcont;
$c->await_equal;

# After the last heartbeat for a short lease, the clock runs for only two of its intervals.
my $client = $leader->session;
my $before = $client->query('SELECT ' . beat_of($leader));
$id = $client->query("SELECT paxos_session_open('10 s')");
$leader->poll_sql('SELECT ' . beat_of($leader) . " > $before");
$before = $client->query('SELECT ' . beat_of($leader));
$client->query("SELECT paxos_session_close($id)");
$leader->poll_sql('SELECT ' . beat_of($leader) . " > $before");
pass('a node sends another heartbeat for its long leases when a short one has been closed');

# The outage begins before the first heartbeat for the short lease.
my $keeper = $leader->worker_pid('keeper');
PaxosCluster::stand_still($keeper);
$id = $client->query("SELECT paxos_session_open('$T s')");
$_->sigstop for $n, $other;
$client->query("SELECT paxos_session_keep($id)");
kill 'CONT', $keeper;
outlast_lease();
cmp_ok(life_after($id, $n, $other), '>', $T / 2, 'nor as the silence of its own client');
$c->await_equal;
done_testing;
