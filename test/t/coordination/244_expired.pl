# What comes late gives no lock and takes none: a session that ends while it waits, the one that comes
# after it on the same machine, a command that was thought lost.
#
# Fails without each of these (leases/lock_request.c):
#	a token is returned only while the node vouches for the session
#	who gives a place up names the call that he has seen there
#	a place is taken on the condition that the session lives (make_request()) ("takes no place")
# and in leases/keeper.c
#	a client's silence ends its session on the condition that no other node keeps it since (add_end()) ("goes on there")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, relay => 1);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;

# ---- a waiter whose node is cut off when its turn comes --------------------------------------------------
# The node sees that the lock is free, and does not see that the session has ended since.
my $holder = $n1->sql("SELECT paxos_session_open('10min')");
my $next = $n1->sql("SELECT paxos_session_open('10min')");
my $id = $n3->sql("SELECT paxos_session_open('6s')");
my $token = $n1->sql("SELECT paxos_lock('a', session => $holder)");
my $s = $n3->session;
$s->ask("SELECT paxos_lock('a', '10min', $id)");
$n1->poll_sql('SELECT count(*) = 2 FROM paxos.locks');
PaxosCluster::stand_still($s->{pid});
$n1->sql("SELECT paxos_unlock($token)");
$n3->poll_sql("SELECT held FROM paxos.locks WHERE session = $id");
$c->cut([3], [1, 2]);
my $got = $n2->sql("SELECT paxos_lock('a', '5min', $next)");
like($got, qr/^\d+$/, 'another one gets the lock');
is($n3->sql("SET paxos.read_consistency = local; SELECT held FROM paxos.locks WHERE session = $id"), 't', 'which the node that is cut off cannot know');
kill 'CONT', $s->{pid};
my $event = $n3->sql('SHOW server_version_num') >= 170000 ? 'PaxosLock' : 'Extension';
$n3->poll_sql("SELECT wait_event = '$event' OR state = 'idle' FROM pg_stat_activity WHERE pid = $s->{pid}");
ok(!$s->answered, 'the waiter there is told nothing');
$c->heal;
like($s->answer, qr/55000.*$id/s, 'until it hears that its session is over');
$c->await_equal;
is($n3->sql('SELECT token FROM paxos.locks'), $got, 'one has it');

# ---- reconnected at once -----------------------------------------------------------------------------------
# Nothing of the former connection's session is taken for the new one's.
$s = $n2->session;
my $former = $s->query("SELECT paxos_lock('b')");
kill 'KILL', $s->{psql};
$s = $n2->session;
my $now = $s->query("SELECT paxos_lock('b', '5min')");
cmp_ok($now, '>', $former, 'who connects again gets another token');
is($n2->sql_after_barrier("SELECT paxos_holds($former), paxos_holds($now)"), 'f|t', 'and the old one holds nothing');

# ---- given back late ---------------------------------------------------------------------------------------
# The answer to an unlock is lost, and so, it seems, is the unlock.  The client goes on with the lock on
# another node.
my $client = $n1->sql("SELECT paxos_session_open('10min')");
my $kept = $n1->sql("SELECT paxos_lock('c', session => $client)");
$c->await_equal;
PaxosCluster::poll('an unlock without an answer', sub {
	$c->await_followers;
	$c->cut([3], [1, 2]);
	my $r = $n3->try("SET paxos.statement_timeout = '300ms'; SELECT paxos_unlock($kept)");
	return 1 if !$r->{ok} && $r->{err} =~ /40003.*Call paxos_unlock\(\) again/s;
	$c->heal;
	return 0;
});
is($n1->sql("SELECT paxos_lock('c', '0', $client)"), $kept, 'the lock is still there');
$c->heal;
$c->await_followers;
$n3->sql("INSERT INTO paxos.kv VALUES ('behind', '1')");	# sent after it, by the same node
is($n3->sql("SELECT paxos_holds($kept)"), 't', 'and stays when the unlock arrives');

# ---- given up late -----------------------------------------------------------------------------------------
# A node ends a session whose client is silent.  While that is on its way the client calls another node.
my $leader = $c->await_followers;
my ($left) = grep { $_ != $leader } $c->nodes;
my ($here, $there) = map { $_->session } $left, $leader;
my $moves;
$c->relay_command("rules $left->{number}>$leader->{number}=450,0");
PaxosCluster::poll('a client that calls just then', sub {
	$moves = $here->query("SELECT paxos_session_open('2s')");
	PaxosCluster::poll('the node gives it up', sub { $here->query("SELECT paxos.session_vouched($moves) IS NULL") eq 't' });
	return $there->query("SELECT paxos_session_keep($moves)") =~ /^00:00/;
});
$here->ask("INSERT INTO paxos.kv VALUES ('behind the end', '1')");
my $says;
PaxosCluster::poll('the end arrives', sub { $says = $there->query("SELECT paxos_session_keep($moves)"); $here->answered });
like($says, qr/^00:00/, 'its session goes on there');
$c->heal;

# ---- asked for late ----------------------------------------------------------------------------------------
# A node that does not apply asks for a lock in the name of a session that has gone, and is killed.  Nobody would
# ever take such a place away.
my $gone = $n3->sql("SELECT paxos_session_open('10min')");
$_->close for $here, $there, $s;
my $asks = $n3->session;
$n3->held_back(sub {
	$n1->sql("SELECT paxos_session_close($gone)");
	$n1->poll_sql("SELECT count(*) = 0 FROM paxos.session WHERE id = $gone OR connection");
	my $slot = $n1->sql('SELECT applied FROM paxos.replicated');
	$asks->ask("SELECT paxos_lock('d', session => $gone)");
	$n1->await_commands($slot);
	$n3->kill9;
});
is($n1->sql_after_barrier("SELECT count(*) FROM paxos.lock WHERE session = $gone"), 0, 'a session that has gone takes no place');

done_testing;
