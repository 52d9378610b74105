# Many wait for one lock.  When it changes hands one process of each node wakes up, and not all who wait.
# What is counted is how often they sleep.
#
# Fails without each of these (leases/lock_wait.c):
#	only the first in line is woken, whichever name the lock has
#	who has the lock, or gives up, wakes the next
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "max_connections = 200\n");
$c->await_followers;
my @n = $c->nodes;
my $per_node = 20;

# How often processes have slept.
sub naps
{
	my $naps = 0;
	for my $pid (@_)
	{
		open my $f, '<', "/proc/$pid/status" or die "process $pid: $!\n";
		$naps += $_ for map { /^voluntary_ctxt_switches:\s*(\d+)/ } <$f>;
		close $f;
	}
	return $naps;
}

my $first = $n[0]->session;
my $token = $first->query("SELECT paxos_lock('all')");
my @waiters = map { my $n = $_; map { $n->session } 1 .. $per_node } @n;
my $waiting = 1;
for my $w (@waiters)
{
	$w->ask("SELECT paxos_lock('all', '10min')");
	$waiting++;
	$n[0]->poll_sql("SELECT count(*) = $waiting FROM paxos.locks");
}
$c->await_equal;

# ---- a lock of another name, and places behind that are given up: nobody in front cares -----------------
my @pids = map { $_->{pid} } @waiters;
my $changes = 100;
my ($began, $before) = (PaxosCluster::now(), naps(@pids));
my $other = $n[1]->session;
$other->query(q{DO $$ BEGIN FOR i IN 1 .. 50 LOOP PERFORM paxos_unlock(paxos_lock('another')); END LOOP; END $$});
$other->query(q{DO $$ BEGIN FOR i IN 1 .. 50 LOOP PERFORM paxos_lock('all', '1us'); END LOOP; END $$});
$c->await_equal;
my $naps = naps(@pids) - $before;
# Each looks after its client once a second; and the first of each node looks.
my $most = @pids * (PaxosCluster::now() - $began + 2) + 3 * 4 * $changes;
cmp_ok($naps, '<', $most, "$changes changes do not wake all who wait");

# ---- it goes from one to the next -------------------------------------------------------------------------
$first->close;		# the end of a session frees its locks as well
for my $i (0 .. $#waiters)
{
	my $got = $waiters[$i]->answer;
	cmp_ok($got, '>', $token, 'who came first has it first') if $i % 10 == 0;
	$token = $got;
	$waiters[$i]->query("SELECT paxos_unlock($token)");
}
is($n[0]->sql_after_barrier('SELECT count(*) FROM paxos.lock'), 0, 'all have had it');

# ---- other names ------------------------------------------------------------------------------------------
# Who is not woken looks by itself after ten seconds.
my @pair = @waiters[0, $per_node];
$token = $pair[0]->query("SELECT paxos_lock('name 0')");
my $late = 0;
for my $i (1 .. 12)
{
	my ($holds, $waits) = @pair[ ($i + 1) % 2, $i % 2 ];
	$waits->ask("SELECT paxos_lock('name " . ($i - 1) . "', '10min')");
	$n[0]->poll_sql('SELECT count(*) = 2 FROM paxos.locks');
	$began = PaxosCluster::now();
	$holds->query("SELECT paxos_unlock($token)");
	$waits->query("SELECT paxos_unlock(" . $waits->answer . ')');
	$late++ if PaxosCluster::now() > $began + 8;
	$token = $waits->query("SELECT paxos_lock('name $i')");
}
is($late, 0, 'nobody is forgotten');
$pair[0]->query("SELECT paxos_unlock($token)");

# ---- shared: all at once -----------------------------------------------------------------------------------
$token = $n[0]->sql("SELECT paxos_lock('read', session => paxos_session_open('1h'))");
my @readers = @waiters[0 .. 4, $per_node .. $per_node + 4];
$_->ask("SELECT paxos_lock('read', '10min', shared => true)") for @readers;
$n[0]->poll_sql("SELECT count(*) = 1 + " . @readers . " FROM paxos.locks");
$n[2]->sql("SELECT paxos_unlock($token)");
like($_->answer, qr/^\d+$/, 'a reader has it') for @readers;
done_testing;
