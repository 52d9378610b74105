# The process that receives a follower's request for a read index answers it, without the leader's proposer
# (protocol.md section 9); and paxos.forward_batches() takes nothing that is no Forward.  Without read leases, each
# read makes such a request.
#
# Fails without read_at_once() in acceptor/forward.c.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => 'paxos.lease_reads = off');
$c->await_followers;
for my $node ($c->nodes)
{
	$node->conf("paxos.election_timeout = '60s'");
	$node->reload;
	$node->poll_sql('SHOW paxos.election_timeout', '1min');
}
my $leader = $c->await_followers;
my ($follower, $other) = grep { $_ != $leader } $c->nodes;
my $read = "SELECT value FROM paxos.kv WHERE key = 'a'";
$follower->sql("SELECT paxos_kv_put('a', '0')");

# A follower that the slot has not reached yet must not take an index without it.
my ($writer, $reader) = ($leader->session, $follower->session);
my $stale = 0;
for my $i (1 .. 200)
{
	$writer->query("SELECT paxos_kv_put('a', '$i')");
	$stale++ if $reader->query("SELECT value FROM paxos.kv WHERE key = 'a'") ne $i;
}
is($stale, 0, 'each read shows the write before it');
$_->close for $writer, $reader;
$c->await_equal;

my ($cluster, $chosen, $ballot) = split /\|/,
  $leader->sql('SELECT n.cluster_id, s.chosen, a.promised FROM paxos.node n, paxos.status s, paxos.acceptor a');
my $proposer = $leader->worker_pid('proposer');
PaxosCluster::stop_process($proposer);
is($follower->sql("SET paxos.statement_timeout = '30s'; $read"), '200', "a follower reads while the leader's proposer stands still");

# ---- by hand ----
sub message
{
	my (%o) = @_;
	my @batches = @{ $o{batches} // [] };
	return unpack 'H*', pack('H32 N2 q>4 C N', $cluster =~ tr/-//dr, $o{version} // $PaxosCluster::PROTOCOL, $o{sender} // $other->id, 1, $o{read} // 0,
		$o{chosen} // $chosen, 0, 0, scalar @batches) . join '', map { pack 'N/a*', $_ } @batches;
}

# Does it lead; incarnation, number and index of the read; the ballot that it depends on.
sub answer
{
	my ($node, %o) = @_;
	my $hex = $node->sql("SELECT encode(paxos.forward_batches('\\x" . message(%o) . "'), 'hex')");
	return join ' ', unpack 'N q>4', pack 'H*', $hex;
}

is(answer($leader, read => 7), "1 1 7 $chosen $ballot", 'a voter gets the index, on a condition');
is(answer($leader, read => 7, chosen => $chosen - 1), '1 0 0 0 0', 'not one that lacks a slot');
is(answer($leader, read => 7, sender => 9), '1 0 0 0 0', 'nor a node that is no voter');
is(answer($follower, read => 7), '0 0 0 0 0', 'a follower gives none');
kill 'CONT', $proposer;

my $good = message();
my @bad = (
	(map { [ substr($good, 0, 2 * $_), '08P01' ] } 0 .. length($good) / 2 - 1), [ "${good}00", '08P01' ],
	[ message(read => -1), '22003' ], [ message(batches => [ ('x') x 65 ]), '54000' ], [ message(batches => ['abcd']), 'XX001' ],
	[ message(version => 9), '0A000' ], [ message(sender => 70000), '55000' ]);
my $session = $leader->session;
my @said = $session->query(join "\n", map { "SELECT paxos.forward_batches('\\x$_->[0]');" } @bad) =~ /ERROR:  ([0-9A-Z]{5})/g;
is_deeply(\@said, [ map { $_->[1] } @bad ], scalar(@bad) . ' messages that are none');
$session->close;
is($other->sql("SELECT applied FROM paxos_kv_put('a', '201')"), 't', 'and the cluster goes on');
done_testing;
