# Who gives up leaves no place behind that others would wait for, however he gives up; and a wait
# for a lock does not hold back vacuum for long.
#
# Fails without each of these:
#	the place is given up on an error, and at the end of the process (give_up() in leases/lock_request.c)
#	who waits looks whether its client is there (paxos_session_waits()) ("a client that is gone")
#	a place that is to stay is left alone
#	nor is a lock given back that the session had before the call (held) ("is still its")
use strict;
use warnings;
use PaxosCluster;
use Test::More;
use Time::HiRes;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
my $holder = $n1->sql("SELECT paxos_session_open('10min')");
my $token = $n1->sql("SELECT paxos_lock('a', session => $holder)");
my $id = $n2->sql("SELECT paxos_session_open('10min')");

sub places { my ($n) = @_; return $n1->poll_sql("SELECT count(*) = $n FROM paxos.locks WHERE name = 'a'") }
sub asks
{
	my ($s, $more) = @_;
	$s->ask("SELECT paxos_lock('a', '10min', $id" . ($more // '') . ')');
	places(2);
	return $s;
}

# ---- ways to give up -----------------------------------------------------------------------------------
my $s = asks($n2->session);
$n2->sql("SELECT pg_cancel_backend($s->{pid})");
like($s->answer, qr/57014/, 'a call that is cancelled');
places(1);
like($s->query("SET statement_timeout = '300ms'; SELECT paxos_lock('a', '10min', $id)"), qr/57014/, 'one that meets statement_timeout');
places(1);
is($s->query("RESET statement_timeout; SELECT paxos_lock('a', '200ms', $id)"), '', 'one whose time is over');
places(1);
$n2->sql("SELECT pg_terminate_backend($s->{pid})") if asks($s);
places(1);
pass('a connection that is ended');
$s = asks($n2->session);
kill 'KILL', $s->{psql};
places(1);
pass('a client that is gone');

# ---- a holder that calls again, and gives up --------------------------------------------------------------
# Others on its node can act in the name of a connection's own session.
my $connection = $n1->session;
my $own = $connection->query('SELECT paxos_session()');
for ([ 'a', $holder, $n1->session, $token ], [ 'b', $own, $connection, $n1->sql("SELECT paxos_lock('b', session => $own)") ])
{
	my ($lock, $session, $s, $held) = @$_;
	$n1->held_back(sub {
		$s->ask("SELECT paxos_lock('$lock', session => $session, value => '1')");
		$n2->poll_sql("SELECT value IS NOT NULL FROM paxos.locks WHERE name = '$lock'");
		$n1->sql("SELECT pg_cancel_backend($s->{pid})");
		like($s->answer, qr/40003/, 'it gets no answer');
	});
	is($n3->sql_after_barrier("SELECT paxos_holds($held)"), 't', "lock $lock is still its");
}

# ---- no place without an owner ---------------------------------------------------------------------------
# Connections are cut at every moment between the call and its answer, and the session lives on.
my $cut = 0;
for my $i (1 .. 60)
{
	my $s = $n2->session;
	$s->ask("SELECT paxos_lock('a', '10min', $id)");
	$n2->poll_sql("SELECT query LIKE '%paxos_lock%' FROM pg_stat_activity WHERE pid = $s->{pid}") if $i % 3;
	Time::HiRes::usleep(int rand 20_000) if $i % 2;	# anywhere in between
	$cut += $n2->sql("SELECT pg_terminate_backend($s->{pid})") eq 't';
	$s->close;
}
cmp_ok($cut, '>', 50, "$cut connections were cut");
places(1);
is($n1->sql("SELECT paxos_unlock($token)"), 't', 'nothing is in the way');
is($n3->sql("SELECT paxos_lock('a', '10s', $holder) IS NOT NULL"), 't', 'of the next one');

# ---- a candidate that comes again and again -----------------------------------------------------------------
# Each call is a statement, with a snapshot of its own.
$s = $n2->session;
my ($place, @seen);
for my $i (1 .. 3)
{
	$s->ask("SELECT paxos_lock('a', '2s', $id, stay => true)");
	places(2);
	$n2->poll_sql("SELECT backend_xmin IS NOT NULL FROM pg_stat_activity WHERE pid = $s->{pid}");
	push @seen, $n2->sql("SELECT backend_xmin FROM pg_stat_activity WHERE pid = $s->{pid}");
	my $now = $n1->sql("SELECT token FROM paxos.lock WHERE session = $id");
	is($now, $place // $now, 'the place stays between two calls');
	$place = $now;
	is($s->answer, '', 'not yet');
	$n2->sql('CREATE TABLE IF NOT EXISTS x (i int); INSERT INTO x VALUES (1)');
}
ok($seen[0] < $seen[1] && $seen[1] < $seen[2], "and its snapshot moves on: @seen");
$n1->sql("SELECT paxos_unlock(token) FROM paxos.locks WHERE name = 'a' AND held");
is($s->query("SELECT paxos_lock('a', '10s', $id, stay => true)"), $place, 'the place has become the lock');

done_testing;
