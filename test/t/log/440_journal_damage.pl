# The last record of the journal is incomplete after a crash.  A damaged one may have been acknowledged, and is fetched
# from another member.  A torn one was not, and is dropped, even if every node has one.
#
# Fails without each of these:
#	an incomplete last record keeps its slots ("the slot counts as damaged")
#	a record with a sector of an earlier one is torn ("a power failure of all nodes needs no operator")
use strict;
use warnings;
use PaxosCluster;
use PaxosJournal qw(:all);
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.election_timeout = '2s'");
create_table($c->node(1));

# The last record begins at block 2.
my @cases = (
	[ 'a bit of a record of one block', 0, sub { replaced($_[0], 2 * BLOCK + 70, chr(1 ^ ord substr $_[0], 2 * BLOCK + 70, 1)) } ],
	[ 'the first sector of a record is zeroed', 0, sub { replaced($_[0], 2 * BLOCK, "\0" x SECTOR) } ],
	[ 'a block of a long record is zeroed', 20_000, sub { replaced($_[0], 4 * BLOCK, "\0" x BLOCK) } ],
	[ 'a block of a long record is a copy of another', 20_000, sub { replaced($_[0], 3 * BLOCK, substr $_[0], BLOCK, BLOCK) } ]);
for my $case (@cases)
{
	my ($name, $bytes, $damage) = @{$case};
	my ($leader, $x, $away) = leave_two($c);
	my $slot = 1 + write_to_journal($c, $leader, $x, 0, $bytes);
	$_->kill9 for $x, $leader;
	write_file(journal_file($x), $damage->(read_file(journal_file($x))));
	$_->start for $x, $away;
	$x->poll_sql('SELECT state FROM paxos.status', 'member');
	is($x->sql("SELECT kind FROM paxos.log WHERE slot = $slot"), 'unreadable', "$name: the slot counts as damaged");
	$x->poll_sql("SELECT alarm FROM paxos.alarms WHERE slot = $slot", 'corrupt value');
	is($away->sql('SELECT count(*) FROM paxos.status WHERE ready'), 0, 'the node that lacks the row does not lead');
	$leader->start;
	$x->sql('SELECT paxos_barrier()');
	is($c->same_everywhere('SELECT count(*) FROM t', 'with the third member all go on'), rows_inserted, 'and no row is lost');
	$x->poll_sql('SELECT count(*) FROM paxos.alarms', 0);
}

# ---- a power failure while all nodes write the same record ----
my $leader = $c->await_followers;
my @learners = map { $_->worker_pid('learner') } $c->nodes;
my (%before, $writer, $acknowledged);
PaxosCluster::poll('all journals have a record that is not acknowledged', sub {
	kill 'CONT', @learners;
	$leader->finish_sql($writer) if $writer;
	$c->await_equal;
	$_->await_log_table for $c->nodes;
	await_journal($_) for $c->nodes;
	PaxosCluster::stand_still(@learners);
	$before{ $_->id } = read_file(journal_file($_)) for $c->nodes;
	$acknowledged = rows_inserted;
	my $slot = 1 + $leader->sql('SELECT max(slot) FROM paxos.log');
	$writer = $leader->start_sql(insert(20_000));
	$_->poll_sql("SELECT max(slot) >= $slot FROM paxos.log") for $c->nodes;
	return !grep { in_journal($_) != 1 } $c->nodes;
});

# A node that saw the leader die would hold an election, which moves the record from the journal to the log table.
$_->sigstop for $c->nodes;
$_->kill9 for $c->nodes;
$leader->finish_sql($writer);

# What has not reached the disk: the first block, one sector in the middle, all but the first sector.
my %missed = (1 => [ BLOCK, BLOCK ], 2 => [ 3 * BLOCK + SECTOR, SECTOR ], 3 => [ BLOCK + SECTOR, 20 * BLOCK ]);
for my $node ($c->nodes)
{
	my ($at, $bytes) = @{ $missed{ $node->id } };
	write_file(journal_file($node), replaced(read_file(journal_file($node)), $at, substr $before{ $node->id }, $at, $bytes));
}
$_->start for $c->nodes;
$c->await_followers->sql(insert());
is($c->same_everywhere('SELECT count(*) FROM t', 'a power failure of all nodes needs no operator'),
	$acknowledged + 1, 'the torn row is dropped, and no other');
is($_->sql("SELECT count(*) FROM $PaxosCluster::OWN_ALARMS"), 0, 'no alarm on node ' . $_->id) for $c->nodes;
done_testing;
