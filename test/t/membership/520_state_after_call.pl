# When a function that changes a node's membership has returned, the node no longer acts on its former state, even if its
# workers have not run since.  They are stopped here.
#
# Fails without each of these:
#	paxos.form_unlock() loads the node ("a new cluster")
#	the node is "starting" from the commit on (acceptor/node_row.c) ("paxos_trust_node()")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

sub stop_workers
{
	my ($node) = @_;
	my @pids = map { my $worker = $_; PaxosCluster::poll("the $worker runs", sub { $node->worker_pid($worker) }) } qw(proposer learner);

	# A worker that is stopped while it loads the node would keep the acceptor lock.
	PaxosCluster::poll('the workers are stopped, and idle', sub {
		PaxosCluster::stand_still(@pids);
		return 1 if $node->sql("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'") == 0;
		kill 'CONT', @pids;
		return 0;
	});
	return @pids;
}

my $c = PaxosCluster->new(nodes => 2, form => 0);
my ($n1, $n2) = $c->nodes;
my $status = 'SELECT state, node_id FROM paxos.status';

# With one node, no message of a peer can load the node instead.
my @workers = stop_workers($n1);
my $call = $n1->start_sql('SELECT paxos_create_cluster(ARRAY[' . $c->members($n1) . '])', name => 'forming');
$n1->poll_sql(q{SELECT EXISTS (SELECT FROM paxos.node WHERE state <> 'forming')
	AND NOT EXISTS (SELECT FROM pg_stat_activity WHERE query LIKE 'SELECT paxos.form\_%')});
is($n1->sql($status), 'member|1', 'a new cluster: the node is a member before the call waits for a leader');
kill 'CONT', @workers;
ok($n1->finish_sql($call)->{ok}, 'and the call ends when the workers run');

@workers = stop_workers($n2);
$n1->sql("SELECT paxos_add_member('" . $n2->member_conninfo . "', voter => false)");
like($n2->sql($status), qr/^(?:joining|member)\|2$/, 'paxos_add_member(): the new node knows its id');
kill 'CONT', @workers;
$n2->poll_sql($status, 'member|2');

$n1->sql("SELECT paxos_remove_member('2')");
$n2->poll_sql($status, 'removed|2');
$n2->sql("CALL paxos_rejoin('" . $n2->member_conninfo . "')");
like($n2->sql($status), qr/^(?:joining|member)\|3$/, 'paxos_rejoin(): the node knows its new id');
$n2->poll_sql($status, 'member|3');

$n1->stop;
unlink $n1->datadir . '/paxos_ext.node' or die "paxos_ext.node: $!\n";
$n1->start;
$n1->poll_sql($status, 'fenced|1');
@workers = stop_workers($n1);
$n1->sql('SELECT paxos_trust_node(true)');
$call = $n1->start_sql("SELECT applied FROM paxos_kv_put('trusted', '1')", name => 'write');
PaxosCluster::poll('the write waits or ends', sub {
	return !$n1->running_sql($call)
	  || $n1->sql("SELECT wait_event_type FROM pg_stat_activity WHERE application_name = 'write'") eq 'Extension';
});
kill 'CONT', @workers;
my $result = $n1->finish_sql($call);
is("$result->{out}$result->{err}", 't', 'paxos_trust_node(): the next write is not rejected');

is($n1->sql("SELECT applied >= 0 FROM paxos_recover_from_majority_loss(true); SELECT applied FROM paxos_kv_put('recovered', '1')"),
	"t\nt", 'paxos_recover_from_majority_loss(): the next write succeeds');
done_testing;
