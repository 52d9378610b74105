# A node that cannot tell what its journal held does not vote, and says why.  Each repair that the alarm names leads to
# a node that votes again.
#
# Fails without each of these:
#	paxos.journal_file names the file ("is missing"), and its last record that has moved ("is older than the tables")
#	the node is fenced while its journal is lost (every reason)
#	paxos_rejoin() looks for a leader before it drops the tables ("does not give up its tables")
#	the learner looks whether the file is in place ("deleted under a running server")
use strict;
use warnings;
use PaxosCluster;
use PaxosJournal qw(:all);
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.election_timeout = '2s'");
create_table($c->node(1));

# Starts the node, and returns what it says about its journal.
sub complaint
{
	my ($node) = @_;
	$node->start;
	$node->poll_sql(q{SELECT state <> 'starting' FROM paxos.status});
	return $node->sql(q{SELECT state || coalesce(': ' || substring(why FROM '^journal file "pg_wal/paxos_ext\.journal\.\d+" (.*):'), '') FROM paxos.status});
}

sub votes_again
{
	my ($node, $name) = @_;
	$node->poll_sql(q{SELECT state = 'member' AND voter FROM paxos.status});
	my $leader = $c->await_followers;
	my ($other) = grep { $_ != $node && $_ != $leader } $c->nodes;
	$other->stop;
	$leader->sql(insert());
	$other->start;
	return is($c->same_everywhere('SELECT count(*) FROM t', "$name: the node votes again"), rows_inserted, 'and no row is lost');
}

# ---- every kind of loss, and the file is put back ----
$c->await_followers;
await_journal($_) for $c->nodes;
my %earlier_start = map { $_->id => read_file(journal_file($_)) } $c->nodes;
$_->restart for $c->nodes;
my ($leader, $x, $away) = leave_two($c);
my $file = journal_file($x);
write_to_journal($c, $leader, $x, 0);
my $older = read_file($file);
write_to_journal($c, $leader, $x, 0);
write_to_journal($c, $leader, $x, 0, 0);
$_->kill9 for $x, $leader;
my $good = read_file($file);

for my $case (
	[ 'is missing', undef ],
	[ 'is empty', '' ],
	[ 'is truncated', substr $good, 0, 2 * BLOCK ],
	[ 'has a damaged header', "\0" x length $good ],
	[ 'has a damaged header', replaced($good, 20, 'rot') ],
	[ 'is damaged at the end of its records', replaced($good, 2 * BLOCK, "\0" x BLOCK) ],
	[ 'is older than the tables', $older ],
	[ 'is not the one that this node wrote last', $earlier_start{ $x->id } ],
	[ 'belongs to another node', read_file(journal_file($leader)) ])
{
	my ($reason, $contents) = @{$case};
	unlink $file;
	write_file($file, $contents) if defined $contents;
	is(complaint($x), "fenced: $reason", "the file $reason");
	$x->stop;
}

unlink $file;
mkdir $file or die "$file: $!\n";
$away->start;
like(complaint($x), qr/^fenced: cannot be read/, 'the file cannot be read');
like($x->sql("SELECT alarm, hint FROM $PaxosCluster::OWN_ALARMS"), qr/^amnesia\|.*paxos_rejoin.*put the file back.*paxos_recover_from_majority_loss/,
	'the alarm names the repairs');
$x->fails("SET paxos.statement_timeout = '1s'; CALL paxos_rejoin()", '57P03', qr/no other member has a leader/,
	'without a majority the node does not give up its tables');
$x->stop;
rmdir $file or die "$file: $!\n";
write_file($file, $good);
is(complaint($x), 'member', 'the right file is put back');
is($away->sql_after_barrier('SELECT count(*) FROM t'), rows_inserted, 'and the rows that only it had are there');

# ---- paxos_rejoin() ----
($leader, $x, $away) = leave_two($c);
write_to_journal($c, $leader, $x, 0);
$x->kill9;
write_file(journal_file($x), replaced(read_file(journal_file($x)), 20, 'rot'));
$away->start;
is(complaint($x), 'fenced: has a damaged header', 'a damaged head');
$x->sql('CALL paxos_rejoin()');
votes_again($x, 'paxos_rejoin()');

# ---- a file that is deleted while the server runs ----
await_journal($x);
unlink journal_file($x) or die "$!\n";
PaxosCluster::poll('a new file', sub { $x->sql(insert()); return -e journal_file($x); });
$x->kill9;
is(complaint($x), 'member', 'a file that is deleted under a running server is replaced');

# ---- paxos_trust_node(), after a move that has left the file behind ----
$c->await_equal;
$x->await_log_table;
await_journal($x);
$x->stop;
unlink journal_file($x) or die "$!\n";
my $data = $x->datadir;
rename $data, "$data.old" or die "$!\n";
system('cp', '-a', "$data.old", $data) == 0 or die "cannot copy $data\n";
is(complaint($x), 'fenced', 'a moved data directory is the first reason');
like($x->try('SELECT paxos_trust_node(true)')->{err}, qr/stays quarantined.*is missing/s, 'to vouch for that does not cover the journal');
$x->poll_sql(q{SELECT why LIKE 'journal file%' FROM paxos.status});
$x->fails('BEGIN; SAVEPOINT s; SELECT paxos_trust_node(true)', '25001', qr/subtransaction/, 'not in a subtransaction');
$x->sql('SELECT paxos_trust_node(true)');
votes_again($x, 'paxos_trust_node()');

# ---- a majority is fenced ----
($leader, $x, $away) = leave_two($c);
write_to_journal($c, $leader, $x, 0);
$_->kill9 for $x, $leader;
write_file(journal_file($x), replaced(read_file(journal_file($x)), 20, 'rot'));
unlink journal_file($leader) or die "$!\n";
like(complaint($_), qr/^fenced/, 'one of two nodes that have lost their journals') for $x, $leader;
$away->start;
$x->sql('SELECT paxos_recover_from_majority_loss(accept_loss => true)');
$x->poll_sql('SELECT ready FROM paxos.status');
for my $node ($leader, $away)
{
	$node->sql('SELECT paxos_leave_cluster(force => true)');
	$x->sql("SELECT paxos_add_member('${\$node->member_conninfo}')");
	$node->poll_sql(q{SELECT state = 'member' AND voter FROM paxos.status});
}
votes_again($leader, 'paxos_recover_from_majority_loss() keeps the records under a damaged head');
done_testing;
