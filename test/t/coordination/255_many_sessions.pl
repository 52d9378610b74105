# Thousands of sessions: what the process "paxos keeper" reads grows with what changes, not with how many
# there are.  Rows are counted, on all nodes.
#
# Fails without each of these (leases/keeper.c):
#	rows of paxos.session are good until the table changes: sessions that are merely kept are not read
#	between two readings there is a pause that grows with their size
#	rows that are swept are looked up by their keys
# Takes long.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my $leader = $c->await_followers;
my ($n, $other) = grep { $_ != $leader } $c->nodes;
my $many = 3000;

# Rows read by scans of the whole table, on each node, when there is nothing more to read.
sub rows_read
{
	my ($until, $before) = (0, '');
	PaxosCluster::poll('nobody reads sessions', sub {
		return 0 if PaxosCluster::now() < $until;
		my $now = join ' ', map { $_->sql("SELECT seq_tup_read FROM pg_stat_all_tables WHERE relid = 'paxos.session'::regclass") } $c->nodes;
		return 1 if $now eq $before;
		($until, $before) = (PaxosCluster::now() + 1.5, $now);		# statistics come once a second
		return 0;
	});
	return $before;
}

# What a node may read in this time: each row read is followed by 30 us of pause, and the last readings
# wait for nothing.
sub few
{
	my ($since, $before, $name) = @_;
	my $most = (PaxosCluster::now() - $since) * 1e6 / 30 + 4 * $many;
	my @before = split / /, $before;
	my @after = split / /, rows_read();
	cmp_ok($after[$_] - $before[$_], '<', $most, "$name, node " . ($_ + 1)) for 0 .. 2;
	return;
}

my $read = rows_read();
my $began = PaxosCluster::now();
$n->finish_sql($_) for map { $n->start_sql("SELECT count(paxos_session_open('1 day')) FROM generate_series(1, $many / 4)") } 1 .. 4;
is($other->sql_after_barrier('SELECT count(*) FROM paxos.session'), $many, 'many sessions are opened');
few($began, $read, 'while they are opened they are read now and then');

# One with a short time to live makes its node beat, and all look at the beats.  A client of its own renews
# it, so that it does not expire during a slow statement of this test.
my $short = $n->sql("SELECT paxos_session_open('10s')");
my $renewer = $n->start_sql("SELECT paxos_session_keep($short) \\watch 0.2\n");
$read = rows_read();
my $beat = $n->sql("SELECT beat FROM paxos.keeper WHERE node = $n->{number}");
$n->poll_sql("SELECT beat > $beat + 5 FROM paxos.keeper WHERE node = $n->{number}");
is(rows_read(), $read, 'who only keeps sessions does not read them again');

$read = rows_read();
$began = PaxosCluster::now();
$n->sql("SELECT count(paxos_session_close(id)) FROM (SELECT id FROM paxos.session WHERE id <> $short LIMIT 500) s");
$_->sql('SELECT paxos_barrier()') for $c->nodes;		# a count of sessions would be counted, too
few($began, $read, 'and so they are while some are closed');
ok($n->running_sql($renewer), 'the lease was renewed all the time');
kill 'TERM', $renewer->{pid};
$n->finish_sql($renewer);
done_testing;
