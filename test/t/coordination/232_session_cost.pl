# What sessions cost: nothing as long as there are none, and then a command of their node now and then,
# however many there are.  A client's call is none.
#
# Fails without each of these:
#	the keeper sleeps at the bell of paxos.session
#	paxos_session_keep() answers from memory
#	one beat for all sessions of a node; ends and sweeps of many in one command
# Takes long.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n1, $n2, $n3) = $c->nodes;
my $T = 20;

sub commands { return $n1->sql_after_barrier('SELECT applied_commands FROM paxos.stats') }

# How often a process has slept.
sub naps
{
	my ($pid) = @_;
	open my $f, '<', "/proc/$pid/status" or die "process $pid: $!\n";
	my ($naps) = map { /^voluntary_ctxt_switches:\s*(\d+)/ } <$f>;
	close $f;
	return $naps;
}

sub pass_time
{
	my ($seconds) = @_;
	my $until = PaxosCluster::now() + $seconds;
	return PaxosCluster::poll("$seconds seconds pass", sub { PaxosCluster::now() > $until });
}

# ---- nobody has a session -----------------------------------------------------------------
my @keepers = map { $_->worker_pid('keeper') } $c->nodes;
$_->poll_sql("SELECT wait_event IN ('PaxosChange', 'Extension') FROM pg_stat_activity WHERE backend_type = 'paxos keeper'") for $c->nodes;
$c->await_equal;

# After the cluster has formed, a keeper sleeps briefly once more.
my @before;
PaxosCluster::poll('the keepers rest', sub {
	@before = map { naps($_) } @keepers;
	pass_time(0.5);
	return "@before" eq join ' ', map { naps($_) } @keepers;
});
my $commands = commands();
pass_time(3);
is(commands(), $commands, 'no command');
is(join(' ', map { naps($_) } @keepers), "@before", 'and nobody wakes up');

# ---- a thousand --------------------------------------------------------------------------------
$n2->sql("SELECT count(paxos_session_open('$T s')) FROM generate_series(1, 1000)");
my $began = PaxosCluster::now();
my $first = $n2->sql('SELECT min(id) FROM paxos.session');
$commands = commands();
is($n2->sql("SELECT count(paxos_session_keep(id)) FROM paxos.session, generate_series(1, 10)"), 10000, 'all are kept, ten times each');
pass_time($T / 4);
my $beats = commands() - $commands;
my $most = (PaxosCluster::now() - $began) / ($T / 5) + 2;
cmp_ok($beats, '<=', $most, 'by so many commands as the time has beats');
cmp_ok($beats, '>=', 1, 'which there are');

# ---- their clients have gone ---------------------------------------------------------------------------
$commands = commands();
$n1->poll_sql('SELECT count(*) FROM paxos.session', 0);
cmp_ok(PaxosCluster::now() - $began, '>', $T, 'they end when their time is over');
cmp_ok(commands() - $commands, '<', 100, 'many at once');
$c->await_equal;
done_testing;
