# Clients that write one command after the other share slots, on whichever nodes they are; who is alone,
# or left behind, does not wait for them (protocol.md section 4, "Gathering").
#
# Without gathering those who are answered by one slot always miss the next, so a slot holds half of the clients
# at most.  A busy machine can only make a run worse than it is: the best of many counts.
#
# Fails without paxos_group_commit_holds_until() ("at the leader"), and without px_gather_until() ("on all nodes").
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $clients = 12;
my $c = PaxosCluster->new(nodes => 3, conf => "paxos.gather_time = 10ms\n");
my $leader = $c->await_followers;
my ($follower) = grep { $_ != $leader } $c->nodes;
$leader->sql('CREATE TABLE counter (id int PRIMARY KEY, n int NOT NULL) USING paxos');
$leader->sql('INSERT INTO counter VALUES (1, 0)');
$c->await_equal;

my $script = "$ENV{PAXOS_WORK}/gathering-$$.sql";
open my $to, '>', $script or die "$script: $!\n";
print $to "UPDATE counter SET n = n + 1 WHERE id = 1;\n";
close $to or die "$script: $!\n";

# So many clients on each of the nodes write 200 times: commands in a slot, and milliseconds for one at worst.
my $written = 0;
sub run
{
	my ($each, @nodes) = @_;
	my $before = $leader->sql('SELECT applied FROM paxos.status');
	my @out = map { start($_, $each) } @nodes;
	my $ms = 0;
	for my $out (@out)
	{
		my $said = do { local $/ = undef; <$out> };
		close $out or die "pgbench: $said\n";
		my ($average) = $said =~ /latency average = ([\d.]+) ms/ or die "pgbench: $said\n";
		$ms = $average if $average > $ms;
	}
	$written += 200 * $each * @nodes;
	return (200 * $each * @nodes / ($leader->sql('SELECT applied FROM paxos.status') - $before), $ms);
}

sub start
{
	my ($node, $n) = @_;
	open my $out, '-|', "$PaxosCluster::BINDIR/pgbench", qw(-n -M prepared -t 200 -h 127.0.0.1 -U postgres),
	  '-c', $n, '-p', $node->{port}, '-f', $script, 'postgres' or die "pgbench: $!\n";
	return $out;
}

sub in_some_run
{
	my ($what, $code) = @_;
	return ok(PaxosCluster::poll($what, $code), $what);
}

in_some_run('clients at the leader share a slot', sub { (run($clients, $leader))[0] > 0.6 * $clients });
in_some_run('so do clients on all nodes', sub { (run($clients / 3, $c->nodes))[0] > 0.6 * $clients });

# The crowds of these runs have left without a word.
in_some_run('a lone client at the leader waits for nobody', sub { (run(1, $leader))[1] < 10 });
in_some_run('nor does one at a follower', sub { (run(1, $follower))[1] < 10 });

for my $node ($c->nodes)
{
	$node->conf('paxos.gather_time = 0');
	$node->restart('fast');
}
$leader = $c->await_followers;
cmp_ok((run($clients / 3, $c->nodes))[0], '<', 0.75 * $clients, 'paxos.gather_time = 0 turns it off');

$c->await_equal;
is($_->sql('SELECT n FROM counter'), $written, 'each write has counted once on node ' . $_->id) for $c->nodes;
done_testing;
