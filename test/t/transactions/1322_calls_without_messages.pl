# With default settings, a keyed operation needs no message besides its command, and transactions cannot tell
# (src/core/px_lock_keep.c).  test/sim/locks.c and test/unit/t_lock_keep.c test the protocol.
#
# Fails without each of these:
#	a table is kept for keyed operations (keeps_keyed) ("no call has waited")
#	private locks are reported (report_private) ("a transaction waits for a call")
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.election_timeout = '4s'\npaxos.lag_timeout = 0\n");
$c->await_followers->sql(<<'SQL');
CREATE TABLE item (k int PRIMARY KEY, v int NOT NULL) USING paxos;
INSERT INTO item SELECT generate_series(1, 100), 0;
SQL
$c->await_equal;
my %on = map { $_ => session_on($_) } $c->nodes;
my %other_on = map { $_ => session_on($_) } $c->nodes;

my $CALLS = 20;
my $last_key = 1000;
my %calls = (
	'paxos_cas()' => sub { qq{SELECT applied FROM paxos_cas('item', '{"k": $_[0]}', '{"v": 0}', '{"v": 0}')} },
	UPDATE => sub { "UPDATE item SET v = 0 WHERE k = $_[0] AND v = 0" },
	'INSERT and DELETE' => sub { $last_key++; "INSERT INTO item VALUES ($last_key, 0); DELETE FROM item WHERE k = $last_key" });

sub manager { return $c->node(PaxosCluster::poll('a node grants locks', sub { $on{ $c->node(1) }->query('SELECT paxos.row_lock_manager()') })); }

# Makes calls on all nodes.  Returns how many have waited for the lock manager.
sub waits
{
	my ($call) = @_;
	$on{$_}->ask(join ";\n", 'SET client_min_messages = debug1', (map { $call->(10 + $_) } 1 .. $CALLS), 'RESET client_min_messages') for $c->nodes;
	my $said = join '', map { $on{$_}->answer } $c->nodes;
	die "$said\n" if $said =~ /ERROR/;
	return scalar(() = $said =~ /waiting for the row lock manager/g);
}

# Returns the two nodes that keep the table.
sub keepers
{
	my ($call) = @_;
	PaxosCluster::poll('no call has waited', sub { waits($call // $calls{UPDATE}) == 0 });
	my $manager = manager();
	return grep { $_ != $manager } $c->nodes;
}

sub reads { return join ' ', map { $on{$_}->query('SELECT lease_reads + read_indexes FROM paxos.stats') } $c->nodes; }

cmp_ok(waits($calls{UPDATE}), '>', 0, 'the first calls ask for their row locks');
for my $name (sort keys %calls)
{
	keepers($calls{$name});
	ok(PaxosCluster::poll('no call has read', sub { my $before = reads(); waits($calls{$name}) == 0 && reads() eq $before }),
		"$name needs no lock manager, no read index and no read lease");
}

for my $place ('its own node', 'another node', 'the manager')
{
	my ($keeper, $third) = keepers();
	my $node = { 'its own node' => $keeper, 'another node' => $third }->{$place} // manager();
	my ($call, $transaction) = ($on{$keeper}, $other_on{$node});
	my $v = $transaction->query('BEGIN; UPDATE item SET v = v + 1 WHERE k = 1 RETURNING v');
	blocks($call, 'UPDATE item SET v = v + 1 WHERE k = 1 RETURNING v');
	is($transaction->end . $call->answer, $v + 1, "a call waits for a transaction on $place, which commits");
}

# The call keeps its private lock until its own node has applied it.
my ($keeper, $third) = keepers();
my $learner = $keeper->worker_pid('learner');
PaxosCluster::stand_still($learner);
$on{$keeper}->ask('UPDATE item SET v = 7 WHERE k = 2');
$third->poll_sql('SELECT v = 7 FROM item WHERE k = 2');
is($other_on{$third}->query('BEGIN; SELECT v FROM item WHERE k = 3 FOR UPDATE NOWAIT'), 0, 'a table that is only kept refuses nobody');
blocks($other_on{$third}, 'UPDATE item SET v = v + 1 WHERE k = 2 RETURNING v');
kill 'CONT', $learner;
is($on{$keeper}->answer . $other_on{$third}->answer . $other_on{$third}->end, 8, 'a transaction waits for a call, and sees its result');

($keeper, $third) = keepers();
$on{$keeper}->query('UPDATE item SET v = 9 WHERE k = 2');
$keeper->kill9;
is($other_on{$third}->query('BEGIN; UPDATE item SET v = v + 1 WHERE k = 2 RETURNING v') . $other_on{$third}->end,
	10, 'a transaction continues from the last call of a node that has failed');
done_testing;
