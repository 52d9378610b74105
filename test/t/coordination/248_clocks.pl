# Wall clocks leap by a year, forwards and back, on all nodes: a job that takes five times the time to live
# keeps its lock as long as its client calls, and no longer.
#
# Fails without: times that are differences of CLOCK_BOOTTIME (paxos_now_us()) in src/features/leases.
# Takes long.
use strict;
use warnings;
use File::Basename;
use lib dirname(__FILE__) . '/../../torture';
use PaxosCluster;
use Test::More;
use TortureGround;

my $ground = TortureGround::Loopback->new(user => scalar(getpwuid $>), wall_clock => dirname($PaxosCluster::LOAD) . '/wall_clock.so');
plan skip_all => $ground->missing->{clock} if !$ground->can('clock');
my $c = PaxosCluster->new(nodes => 3, ground => $ground);
$c->await_followers;
my ($n1, $n2, $n3) = my @n = $c->nodes;

my $year = 365 * 24 * 3600;
my $leaps = 0;
sub leap
{
	$leaps++;
	$ground->clock($n[$_], sprintf '%+d', ($leaps + $_) % 2 ? $year : -$year) for 0 .. 2;
	return;
}

my $T = 3;
my $id = $n1->sql("SELECT paxos_session_open('$T s')");
my $token = $n1->sql("SELECT paxos_lock('job', session => $id)");
my $own = $n3->session;
my $other = $own->query("SELECT paxos_session('$T s')");
my $waits = $n2->session;
$waits->ask("SELECT paxos_lock('job', '10min')");
$n1->poll_sql('SELECT count(*) = 2 FROM paxos.locks');

# ---- a job ----------------------------------------------------------------------------------------------------
my $client = $n1->session;
my $begun = PaxosCluster::now();
my $next = $begun;
my $most = 0;
PaxosCluster::poll('the job is done', sub {
	my $now = PaxosCluster::now();
	my $left = $client->query("SELECT extract(epoch FROM paxos_session_keep($id))");
	$most = $left if $left > $most;
	if ($now > $next) { leap(); $next = $now + 1.5; }
	return $now > $begun + 5 * $T;
});
cmp_ok($leaps, '>', 5, 'clocks have leapt');
cmp_ok(abs($n1->sql('SELECT extract(epoch FROM clock_timestamp())::bigint') - time), '>', $year / 2, 'by a year');
cmp_ok($most, '<=', $T, 'nothing was promised for longer than it holds');
ok(!$waits->answered, 'nobody else got the lock meanwhile');
is($n1->sql("SELECT paxos_holds($token)"), 't', 'and has it still');
is($own->query("SELECT paxos_session() = $other"), 't', "a connection's own session lives, too");

# ---- the client is silent -------------------------------------------------------------------------------------
my $silent = PaxosCluster::now();
leap();
like($waits->answer, qr/^\d+$/, 'the lock goes to the next one');
cmp_ok(PaxosCluster::now() - $silent, '>', $T / 2, 'and not at once');
done_testing;
