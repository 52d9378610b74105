# The journal that version 1.1 has left is read by this build.
#
# Fails without each of these:
#	format 1 is read ("what only the journal of 1.1 had")
#	an incomplete last record of format 1 keeps its slots ("counts as damaged")
use strict;
use warnings;
use PaxosCluster;
use PaxosJournal qw(:all);
use Test::More;

my $released = $ENV{PAXOS_RELEASED_BINDIR} or die "PAXOS_RELEASED_BINDIR is not set (run scripts/test)\n";

sub old_cluster
{
	my $cluster = PaxosCluster->new(nodes => 3, conf => "paxos.election_timeout = '2s'", builds => [ ($released) x 3 ]);
	create_table($cluster->node(1));
	return $cluster;
}

sub state_after_start
{
	my ($node) = @_;
	$node->start;
	$node->poll_sql(q{SELECT state <> 'starting' FROM paxos.status});
	return $node->sql('SELECT state FROM paxos.status');
}

my $c = old_cluster();
my ($leader, $x, $away) = leave_two($c);
write_to_journal($c, $leader, $x, 20_000, 0);
$_->kill9 for $x, $leader;
my $file = journal_file($x);
my $good = read_file($file);
$_->run_build(undef) for $c->nodes;

# Each record repeats the salt of the head.  No earlier run was as long as this one.
my $last_salt = rindex $good, substr $good, 8, 8;
for my $case (
	[ 'has a damaged header', replaced($good, 20, 'rot') ],
	[ 'is truncated', substr $good, 0, 2 * BLOCK ],
	[ 'has a last record with a damaged header', replaced($good, $last_salt + 32, 'rot') ])
{
	my ($name, $contents) = @{$case};
	write_file($file, $contents);
	is(state_after_start($x), 'fenced', "a file of 1.1 that $name fences the node");
	$x->stop;
}
write_file($file, $good);
$_->start for $x, $away;
is($away->sql_after_barrier('SELECT count(*) FROM t'), rows_inserted, 'what only the journal of 1.1 had is not lost');
$c->stop_all;

# ---- a damaged last record of 1.1 ----
$c = old_cluster();
($leader, $x, $away) = leave_two($c);
my $slot = 1 + write_to_journal($c, $leader, $x, 0, 20_000);
$_->kill9 for $x, $leader;
write_file(journal_file($x), replaced(read_file(journal_file($x)), 3 * BLOCK, 'rot'));
$_->run_build(undef) for $c->nodes;
is(state_after_start($x), 'member', 'a damaged last record of 1.1 does not fence the node');
is($x->sql("SELECT kind FROM paxos.log WHERE slot = $slot"), 'unreadable', 'its slot counts as damaged');
$_->start for $away, $leader;
$x->sql('SELECT paxos_barrier()');
is($c->same_everywhere('SELECT count(*) FROM t', 'and is fetched'), rows_inserted, 'no row is lost');

# ---- the new format ----
PaxosCluster::poll('a write goes to the journal', sub {
	$x->sql(insert());
	return in_journal($x) > 0;
});
$x->kill9;
unlink journal_file($x) or die "$!\n";
is(state_after_start($x), 'fenced', 'from then on the file is missed');
done_testing;
