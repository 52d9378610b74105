# Locks between sessions on three nodes: who holds one, who waits, and in which order.
#
# Fails without each of these:
#	a place counts only while its session lives
#	who waits gets the lock although another node has become the keeper of the session
#	a place is never made another one (a shared lock exclusive) by a second call, and keeps its token
#	who has lost his place while his session lives takes another one (look() in leases/lock_request.c) ("loses his place")
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock qw(await_checks);
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = my @n = $c->nodes;
my @id = map { $n[ $_ % 3 ]->sql("SELECT paxos_session_open(label => 'client $_')") } 0 .. 5;
$c->await_equal;

# How many wait for, or hold, the lock; and who holds it.
sub places { my ($lock, $n) = @_; return $n1->poll_sql("SELECT count(*) = $n FROM paxos.locks WHERE name = '$lock'") }
sub holders { my ($lock) = @_; return $n1->sql_after_barrier("SELECT string_agg(label, ', ' ORDER BY token) FROM paxos.locks WHERE name = '$lock' AND held") }

# ---- one at a time, in the order in which they asked ----------------------------------------------
my $first = $n1->sql("SELECT paxos_lock('a', session => $id[0])");
like($first, qr/^\d+$/, 'a free lock is taken');
is($n1->sql("SELECT paxos_lock('a', session => $id[0])"), $first, 'twice by one session: the same token');
my $commands = $n2->sql_after_barrier('SELECT applied_commands FROM paxos.stats');
is($n2->sql("SELECT paxos_lock('a', '0', $id[1])"), '', 'another one does not get it');
is($n2->sql_after_barrier('SELECT applied_commands FROM paxos.stats') - $commands < 5 && holders('a'), 'client 0', 'and has left nothing');
is($n2->sql("SELECT paxos_lock('a', '100ms', $id[1])"), '', 'nor when it waits a little');
places('a', 1);
is($n1->sql("SELECT paxos_lock('b', '0', $id[0]) IS NOT NULL"), 't', 'a session can have several');

my @waits;
for my $i (1 .. 3)
{
	$waits[$i] = $n[ $i % 3 ]->session;
	$waits[$i]->ask("SELECT paxos_lock('a', '10min', $id[$i])");
	places('a', $i + 1);
}
is($n1->sql("SELECT string_agg(format('%s %s %s', label, held, ahead), ', ' ORDER BY token) FROM paxos.locks WHERE name = 'a'"), 'client 0 t 0, client 1 f 1, client 2 f 2, client 3 f 3', 'they stand in a queue');
my $token = $first;
for my $i (1 .. 3)
{
	is($n3->sql("SELECT paxos_holds($token)"), 't', 'who has it holds it');
	is($n[ $i % 3 ]->sql("SELECT paxos_unlock($token)"), 't', 'and gives it back, on any node');
	my $next = $waits[$i]->answer;
	cmp_ok($next, '>', $token, 'the next one gets it, with a higher token');
	is(holders('a'), "client $i", 'and nobody else');
	is($n1->sql("SELECT paxos_unlock($token)"), 'f', 'it is given back once');
	$token = $next;
}

# ---- with its session it goes --------------------------------------------------------------------
# At once, and not only when the keeper has deleted its row.
$waits[1]->ask("SELECT paxos_lock('a', '10min', $id[1])");
places('a', 2);
my @keepers = map { $_->worker_pid('keeper') } $c->nodes;
PaxosCluster::stand_still(@keepers);
$n2->sql("SELECT paxos_session_close($id[3])");
like($waits[1]->answer, qr/^\d+$/, 'a session that is closed leaves its locks to others');
is($n1->sql_after_barrier("SELECT paxos_holds($token)"), 'f', 'its token holds nothing');
$n2->fails("SELECT paxos_lock('a', session => $id[3])", '55000', qr/$id[3]/, 'and it gets no others');
is($n1->sql("SELECT count(*) FROM paxos.lock WHERE session = $id[3]"), 1, 'its row is still there');
kill 'CONT', @keepers;

# Another connection of the same client has called elsewhere meanwhile.
my $held = $n1->sql("SELECT paxos_lock('moved', session => $id[0])");
$waits[2]->ask("SELECT paxos_lock('moved', '10min', $id[1])");
places('moved', 2);
my $kept = $n3->sql("SELECT kept FROM paxos.session WHERE id = $id[1]");
$n1->sql("SELECT paxos_session_keep($id[1])");
$n3->poll_sql("SELECT vouched IS NULL OR kept > $kept + 1 FROM paxos.sessions JOIN paxos.session ON id = session WHERE id = $id[1]");
$n1->sql("SELECT paxos_unlock($held)");
like($waits[2]->answer, qr/^\d+$/, 'a session can be kept on one node and wait on another');

# A connection's own session: any pooled connection can give the lock back, but only this one keeps it.
my $s = $n1->session;
my $own = $s->query("SELECT paxos_lock('own')");
like($own, qr/^\d+$/, 'without a session it is the connection that has the lock');
$s->query($_) for 'BEGIN', "SELECT paxos_lock('in a block')", 'ROLLBACK';
is($n2->sql_after_barrier("SELECT count(*) FROM paxos.locks WHERE name IN ('own', 'in a block') AND held"), 2, 'ROLLBACK gives none back');
is($n2->sql("SELECT paxos_unlock($own)"), 't', 'another connection gives it back');
$s->close;
$n1->poll_sql("SELECT count(*) = 0 FROM paxos.locks WHERE name = 'in a block'");

# ---- places that are given up by others -------------------------------------------------------------
# Another call of the session gives up; then somebody gives places back at which others wait.
my $taken = $n1->sql("SELECT paxos_lock('left', session => $id[0])");
$waits[$_]->ask("SELECT paxos_lock('left', '10min', $id[$_])") for 1, 2;
places('left', 3);
is($n3->sql("SELECT paxos_lock('left', '10ms', $id[1])"), '', 'a session calls twice, and one call gives up');
places('left', 3);
is($n1->sql("SELECT paxos_unlock(token) FROM paxos.locks WHERE name = 'left' AND NOT held"), "t\nt", 'who waits loses his place');
places('left', 3);
is($n1->sql("SELECT paxos_unlock($taken)"), 't', 'and takes another one');
PaxosCluster::poll('one of them has the lock', sub { grep { $_->answered } @waits[ 1, 2 ] });
places('left', 2);
my ($gets, $stays) = sort { $b->answered <=> $a->answered } @waits[ 1, 2 ];
ok(!$stays->answered, 'and the other one waits for it');
$n1->sql('SELECT paxos_unlock(' . $gets->answer . ')');
like($stays->answer, qr/^\d+$/, 'until it is free');

# ---- with others ------------------------------------------------------------------------------------
$n[ $_ % 3 ]->sql("SELECT paxos_lock('three', '0', $id[$_], places => 3, stay => true)") for 0, 1, 2, 4, 5;
is(holders('three'), 'client 0, client 1, client 2', 'a semaphore of three');
$n1->sql("SELECT paxos_unlock((SELECT token FROM paxos.locks WHERE name = 'three' AND label = 'client 1'))");
is(holders('three'), 'client 0, client 2, client 4', 'the next one has the place');

$n[ $_ % 3 ]->sql("SELECT paxos_lock('file', '0', $id[$_], shared => true)") for 0, 1;
$n3->sql("SELECT paxos_lock('file', '0', $id[2], stay => true)");
is($n2->sql("SELECT paxos_lock('file', '0', $id[4], shared => true)"), '', 'who reads waits for who wants to write before him');
is(holders('file'), 'client 0, client 1', 'readers at the same time');
$n1->fails("SELECT paxos_lock('file', '0', $id[0])", '55000', qr/with shared => true, and now requests it with places => 1.*paxos_unlock\(\d+\) first/s, 'none of them becomes a writer: the others rely on it');
$n1->sql("SELECT paxos_unlock(token) FROM paxos.locks WHERE name = 'file' AND held");
is(holders('file'), 'client 2', 'the writer alone');

# ---- what a holder says ------------------------------------------------------------------------------
my $boss = $n1->sql(q{SELECT paxos_lock('boss', '0', } . $id[0] . q{, value => '{"host": "a"}')});
is($n3->sql_after_barrier("SELECT value FROM paxos.locks WHERE name = 'boss'"), '{"host": "a"}', 'a value');
is($n1->sql("SELECT paxos_lock('boss', '0', $id[0])"), $boss, 'another call');
is($n1->sql(qq{SELECT paxos_lock('boss', '0', $id[0], value => '[1]'); SELECT value FROM paxos.locks WHERE name = 'boss'}), "$boss\n[1]", 'changes it if it has one');

# ---- in a circle ---------------------------------------------------------------------------------------
my @d = @id[ 0, 1, 2 ];
$n[$_]->sql("SELECT paxos_lock('d$_', '0', $d[$_])") for 0 .. 2;
my @s = map { $_->session } @n;
for my $i (0 .. 2)
{
	if ($i == 2)
	{
		$n[$_]->poll_sql("SELECT paxos_is_blocked($s[$_]{pid})") for 0, 1;
		await_checks($n3);
	}
	$s[$i]->ask(sprintf "SELECT paxos_lock('d%d', '10min', $d[$i])", ($i + 1) % 3);
	places('d' . ($i + 1) % 3, 2);
}
like($s[2]->answer, qr/40P01/, 'the last in a circle gives way');
ok(!$s[0]->answered && !$s[1]->answered, 'the others wait on');
$n3->sql("SELECT paxos_unlock(token) FROM paxos.locks WHERE name = 'd2' AND held");
like($s[1]->answer, qr/^\d+$/, 'and get their locks');
$n2->sql("SELECT paxos_unlock(token) FROM paxos.locks WHERE name = 'd1' AND held");
like($s[0]->answer, qr/^\d+$/, 'one after the other');

$c->same_everywhere('SELECT * FROM paxos.lock ORDER BY token', 'the same on all nodes');
done_testing;
