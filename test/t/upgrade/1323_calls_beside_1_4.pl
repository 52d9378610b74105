# No table is kept for keyed operations until all members speak version 7 (keeps_keyed in src/workers/proposer/proposer.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or die "PAXOS_PREVIOUS_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 3, builds => [ ($previous) x 3 ], conf => "paxos.row_locks = cluster\n");
my ($first, $second, $old) = $c->nodes;
my $CALLS = 40;
$c->await_followers->sql('CREATE TABLE item (k int PRIMARY KEY, v int) USING paxos; INSERT INTO item VALUES (1, 0)');

sub upgrade
{
	my ($node) = @_;
	$node->restart_with(undef);
	$c->await_followers;
	$c->await_equal;
	return;
}

# Returns how many of its calls have waited for the lock manager.
sub waits_on
{
	my ($node) = @_;
	my $said = $node->session->query(join ";\n", 'SET client_min_messages = debug1', ('UPDATE item SET v = v + 1 WHERE k = 1') x $CALLS);
	die "$said\n" if $said =~ /ERROR/;
	return scalar(() = $said =~ /waiting for the row lock manager/g);
}

# The manager moves to a busy node.
sub waits_with_manager
{
	my ($manager, $node) = @_;
	my $waits;
	PaxosCluster::poll('the manager stays', sub {
		return 0 if waits_on($manager) > 0;
		$waits = waits_on($node);
		return $node->sql('SELECT paxos.row_lock_manager()') == $manager->id;
	});
	return $waits;
}

upgrade($_) for $first, $second;
$first->sql(q{CREATE TABLE doc (k int PRIMARY KEY, x xml) USING paxos; INSERT INTO doc VALUES (1, '<?xml version="1.0"?><a/>')});
$old->sql('UPDATE doc SET k = 2');
$c->same_everywhere('SELECT x::text FROM doc', 'no node keeps more of an xml value than a member of 1.4 passes on');
is(waits_with_manager($first, $second), $CALLS, 'beside a member of 1.4, every call asks the manager');
is(waits_with_manager($old, $second), $CALLS, 'also if that member is the manager');
my $since = $old->sql(q{SELECT paxos_record_changes('item', '1 day')});
$old->sql('ALTER TABLE item ADD r float8 DEFAULT random()');
is($first->sql_after_barrier("SELECT string_agg(op, '') FROM paxos_changes('item', $since)"), 'AP', 'a feed lists no rows of a rewrite from that member');
upgrade($old);
ok(PaxosCluster::poll('the table is kept', sub { waits_with_manager($first, $second) == 0 }), 'after its upgrade, none does');
done_testing;
