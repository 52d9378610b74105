# Who decides that a node is silent, and when: a judge whose word arrives late ends nothing, a node that
# does not apply the log is silent although it speaks, and leaders that come and go only take their time.
#
# Fails without each of these (leases/keeper.c):
#	a node's sessions are ended on the condition that its beat is still the same (end_of_node()),
#		and that it keeps them still (add_end())
#	who got no result for a beat catches up before the next one (behind)
#	for an answer it has until a connection has to be ended, and not just until the next beat (patience())
#	who suspects another node beats, and so counts, whoever leads (beat_interval in look())
# Takes long.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, relay => 1);
my $leader = $c->await_followers;
my ($judge, $n) = grep { $_ != $leader } $c->nodes;
my $now = \&PaxosCluster::now;
my $on_leader = $leader->session;
sub beat { my ($of) = @_; return $on_leader->query("SELECT coalesce(sum(beat), 0) FROM paxos.keeper WHERE node = $of->{number}") }

# ---- the judge's word is on its way for long ------------------------------------------------------------------
# The leader does not judge.  The other one has seen no beat of the node for 1.2 times the time to live, and
# says so; before that goes out the node beats again.  The judge speaks when it has heard of a beat of its own,
# and its proposer stands still by then.  So many sessions make a longer command than a beat.
my $T = 4;
my $living = "SELECT count(*) FROM paxos.session WHERE ended = ''";
my $proposer = $judge->worker_pid('proposer');
my @keepers = map { $_->worker_pid('keeper') } $leader, $n;
my $s = $judge->session;
$s->query('SET paxos.read_consistency = local');

sub judge_is_late
{
	# On a busy machine, opening them all can take longer than one of them lives.
	my $open = "SELECT count(paxos_session_open('$T s')) FROM generate_series(1, 5)";
	my $client = $n->session;
	$client->query($_) for ($open, 'SELECT count(paxos_session_keep(id)) FROM paxos.session') x 20;
	PaxosCluster::stand_still(@keepers);
	$c->relay_command("rules $leader->{number}>$judge->{number}=300,0");
	my $says = 'SELECT queue_bytes > 2000 FROM paxos.stats';
	PaxosCluster::poll('the judge is about to say that the node is silent', sub {
		my $before = beat($judge);
		kill 'CONT', $proposer;
		PaxosCluster::poll('the judge beats', sub { beat($judge) > $before });
		PaxosCluster::stand_still($proposer);
		PaxosCluster::poll('and hears of it', sub { $s->query("SELECT sum(beat) > $before FROM paxos.keeper WHERE node = $judge->{number}") eq 't' });
		my $heard = $s->query('SELECT clock_timestamp()');
		my $beats = "SELECT xact_start > '$heard' AND wait_event IS NOT NULL FROM pg_stat_activity WHERE backend_type = 'paxos keeper'";
		PaxosCluster::poll('it says something else, or beats again', sub { $s->query($says) eq 't' || $s->query($beats) eq 't' });
		return $s->query($says) eq 't';
	});
	is($leader->sql($living), 100, 'nobody has heard it yet');
	return;
}

sub judge_is_heard
{
	kill 'CONT', $proposer;
	PaxosCluster::poll('the judge has been answered', sub { $s->query('SELECT queue_cells = 0 FROM paxos.stats') eq 't' });
	return;
}
judge_is_late();
my $before = beat($n);
kill 'CONT', $keepers[1];
PaxosCluster::poll('the node beats', sub { beat($n) > $before });
judge_is_heard();
is($leader->sql_after_barrier($living), 100, 'what a judge says late ends nothing');
is($n->sql("SELECT count(*) FROM paxos.session WHERE paxos_session_keep(id) > '0'"), 100, 'the sessions go on');
kill 'CONT', $keepers[0];
$c->heal;
$leader->poll_sql('SELECT count(*) FROM paxos.session', 0);

# The same with a node that stays silent.  The client of one session has called another node.
judge_is_late();
my $moved = $leader->sql("SELECT min(id) FROM paxos.session");
like($leader->sql("SELECT paxos_session_keep($moved)"), qr/^00:00:0/, 'a client calls another node');
judge_is_heard();
is($leader->sql_after_barrier("SELECT string_agg(id::text, ' ') FROM paxos.session WHERE ended = ''"), $moved, 'its session goes on there, and the others end');
kill 'CONT', @keepers;
$c->heal;

# ---- a node that speaks and does not hear ---------------------------------------------------------------------
# Its commands are decided all the while.
my $waits = $leader->session;
my $patient = $leader->sql("SELECT paxos_session_open('1 day')");
sub has_lock
{
	my ($name) = @_;
	my $id = $n->sql("SELECT paxos_session_open('$T s')");
	like($n->sql("SELECT paxos_lock('$name', session => $id)"), qr/^\d+$/, 'the node keeps a session with a lock');
	$waits->ask("SELECT paxos_lock('$name', '10min', $patient)");
	return $leader->poll_sql("SELECT count(*) = 2 FROM paxos.locks WHERE name = '$name'");
}
has_lock('b');
my @far = map { ("$n->{number}>$_->{number}=450,0", "$_->{number}>$n->{number}=450,0") } $leader, $judge;
$n->held_back(sub {
	like($waits->answer, qr/^\d+$/, 'who does not apply the log loses it');
	$c->relay_command("rules @far");
});

# From now on each answer takes longer than it has from beat to beat.
my $kept = $n->sql("SELECT paxos_session_open('$T s')");
$before = beat($n);
PaxosCluster::poll('it beats again', sub { $n->sql("SELECT paxos_session_keep($kept)"); beat($n) > $before + 3 });
pass('and proves itself alive again, although it is far away');
$c->heal;
$c->await_equal;

# ---- a node that is gone, and leaders that come and go -----------------------------------------------------------
has_lock('c');
$n->kill9;
my ($ended, $next) = (0, 0);
PaxosCluster::poll('its lock is free', sub {
	return 1 if $waits->answered;
	my $leads = $now->() > $next && $c->leader or return 0;
	$next = $now->() + 1.5;
	$ended += kill 'TERM', $leads->worker_pid('proposer');
	return 0;
});
like($waits->answer, qr/^\d+$/, "the others find out, with $ended leaders meanwhile");
cmp_ok($ended, '>', 1, 'which were several');
done_testing;
