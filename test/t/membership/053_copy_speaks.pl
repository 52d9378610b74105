# A copy of a node's directory, started in the node's place, may have found a promise on
# its disk that the node has flushed and not published yet.  It does not vote, and what it
# says of itself is not held against the node (protocol.md section 10).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.trace = messages\n");
my $x = $c->node(3);
my @others = ($c->node(1), $c->node(2));

is($x->sql("SELECT applied FROM paxos_kv_put('a', '1')"), 't', 'a write');
$c->await_equal;
$x->stop;

# The moment between flushing and publishing is short: the promise is put there by hand.
my $copy = $x->copy('copy', sub {
	my ($copy) = @_;
	system('cp', '-a', $x->datadir, $copy->datadir) == 0 or die "cannot copy\n";
	$copy->conf("shared_preload_libraries = ''");
});
$copy->start;
$copy->sql("UPDATE paxos.acceptor SET promised = ((promised >> 16) + 7) << 16 | 2");
my $found = $copy->sql("SELECT (promised >> 16) || '.' || (promised & 65535) FROM paxos.acceptor");
$copy->stop;
$copy->conf("shared_preload_libraries = 'paxos_ext'\nport = $x->{port}");
$copy->{port} = $x->{port};

my %size = map { $_->id => $_->log_size } @others;
$copy->start;
$copy->poll_sql("SELECT state FROM paxos.status", 'fenced');
pass('the copy does not vote');
PaxosCluster::poll('another member has heard what the copy found', sub {
	grep { $_->log_since($size{ $_->id }) =~ /<- n3 .*not voting promised \Q$found\E\b/ } @others });
pass("and says that ballot $found was promised");
$copy->stop;

$x->start;
PaxosCluster::poll('all have greeted the node', sub {
	return 1 if $x->sql("SELECT state FROM paxos.status") eq 'fenced';
	for my $o (@others)
	{
		return 0 if $o->sql("SELECT connected FROM paxos.members WHERE node_id = 3") ne 't' ||
			$x->sql("SELECT connected FROM paxos.members WHERE node_id = " . $o->id) ne 't';
	}
	return 1;
});
is($x->sql("SELECT state || ' ' || (SELECT count(*) FROM $PaxosCluster::OWN_ALARMS) FROM paxos.status"), 'member 0', 'the node itself is in good standing');

# Its vote is needed.
$others[0]->stop;
is($x->sql("SELECT applied FROM paxos_kv_put('b', '2')"), 't', 'and votes');
done_testing;
