# A shared advisory lock becomes exclusive.
#
# Fails without each of these:
#	a pending upgrade blocks later sharers (follows_upgrade) ("new sharers")
#	making a place shared wakes its waiters (paxos_locks_freed) ("wakes")
#	a sharer that still waits steps back (paxos_local_upgrade_waits) ("on the same node")
#	the upgrade depends on the exclusive request behind it (paxos_place_upgrade) ("leaves just before")
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = my @n = $c->nodes;
my ($s1, $t1, $s2, $s3) = my @sessions = map { session_on($_) } $n1, $n1, $n2, $n3;
my ($share, $lock, $try, $unlock) = map {"SELECT pg_$_(1)"} qw(advisory_lock_shared advisory_lock try_advisory_lock advisory_unlock);

# Could node 3 share the lock, and could it have it exclusively?
sub available { return join '', map { $n3->sql("SELECT pg_try_advisory_xact_lock$_(1)") } '_shared', ''; }

sub release_all
{
	$_->query('SELECT pg_advisory_unlock_all()') for @sessions;
	$_->poll_sql('SELECT count(*) = 0 FROM paxos.locks') for @n;
	return;
}

$s1->query($share);
is($s1->query($try) . available(), 'tff', 'the only sharer upgrades at once');
is($s1->query($unlock) . available(), 'ttf', 'unlocking leaves the shared lock');
$s1->query('BEGIN; SELECT pg_advisory_xact_lock(1)');
is(available(), 'ff', 'an upgrade for a transaction');
$s1->query('ROLLBACK');
is(available(), 'tf', 'ends with it');
$s1->query("$lock; SELECT pg_advisory_unlock_shared(1)");
is(available(), 'ff', 'the exclusive lock can outlast the shared one');
is($s1->query($unlock) . available(), 'ttt', 'and then all is free');

# ---- another sharer ----
$_->query($share) for $s1, $s2;
is($s1->query($try) . $s2->query($try) . available(), 'fftf', 'a try fails while another node shares the lock, and changes nothing');
like($s1->query("BEGIN; SET LOCAL lock_timeout = '100ms'; $lock"), qr/55P03/, 'lock_timeout ends the wait');
$s1->query('ROLLBACK');
$n3->poll_sql('SELECT pg_try_advisory_xact_lock_shared(1)');
blocks($s1, $lock);
is(available(), 'ff', 'new sharers wait behind an upgrade');
blocks($s3, "SET statement_timeout = '8s'; $share");
is($n3->sql(q{SELECT string_agg(held::text, ' ' ORDER BY token) FROM paxos.locks}), 'true true false false', 'as paxos.locks shows');
is($s2->query($share), '', 'but a holder can acquire it again');
$s2->query('SELECT pg_advisory_unlock_all()');
is($s1->answer, '', 'the upgrade succeeds when the other sharer has left');
is($n1->sql("SELECT paxos_is_blocked($s3->{pid}, 3)"), 't', 'the new sharer still waits');
$s1->query($unlock);
is($s3->answer, '', 'and the downgrade wakes it');
$s3->query('RESET statement_timeout');
release_all();

# ---- two upgraders ----
$_->query($share) for $s1, $s2;
blocks($s1, $lock);
like($s2->query($lock), qr/40P01/, 'the second of two upgraders is a deadlock victim');
is($n1->sql("SELECT paxos_is_blocked($s1->{pid})"), 't', 'and keeps its shared lock');
$s2->query('SELECT pg_advisory_unlock_shared(1)');
is($s1->answer, '', 'until it lets the first go on');
release_all();

# ---- waiters are overtaken ----
for my $late ($s3, $t1)
{
	my $where = $late == $t1 ? 'on the same node' : 'on another node';
	$s1->query($share);
	blocks($s2, $lock);
	blocks($late, $share);
	is($s1->query($lock), '', "an upgrade overtakes an exclusive request, and a shared one $where");
	$s1->query('SELECT pg_advisory_unlock_all()');
	is($s2->answer, '', 'the exclusive request is next');
	ok(!$late->answered, 'and not the shared one');
	$s2->query($unlock);
	is($late->answer, '', 'which follows');
	release_all();
}

# ---- the upgrader's node has not seen yet that the exclusive request was canceled ----
{
	my $other = session_on($n2);
	my $canceled = session_on($n3);
	$_->query($share) for $s1, $other;
	blocks($canceled, $lock);
	blocks($s2, $share);
	blocks($s1, $lock);
	PaxosCluster::stop_process($s1->{pid});
	$other->query('SELECT pg_advisory_unlock_all()');
	$c->await_equal;
	my $learner = $n1->worker_pid('learner');
	PaxosCluster::stop_process($learner);
	$n3->sql("SELECT pg_cancel_backend($canceled->{pid})");
	$canceled->answer;
	is($s2->answer, '', 'a sharer gets the lock when the request ahead of it leaves just before the upgrade');
	kill 'CONT', $s1->{pid};
	$n1->poll_sql("SELECT state = 'idle' OR NOT EXISTS (SELECT FROM paxos.activity WHERE pid = $s1->{pid} AND waits_for = 'lock') FROM pg_stat_activity WHERE pid = $s1->{pid}");
	kill 'CONT', $learner;
	PaxosCluster::poll('the upgrade is decided', sub { $s1->answered || $n1->sql("SELECT paxos_is_blocked($s1->{pid})") eq 't' });
	ok(!$s1->answered, 'the upgrade then waits for it');
	$s2->query('SELECT pg_advisory_unlock_all()');
	is($s1->answer, '', 'and succeeds afterwards');
	release_all();
}
done_testing;
