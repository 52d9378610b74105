# {"lock": token} among the conditions of paxos_txn(), and paxos.fence for functions like paxos_cas(): it
# counts who holds the lock at the slot that decides, and not what the caller's node knows.
#
# Fails without: judging the condition at the slot (keyed/keyed_row.c), for the node that is asked is behind.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
my $session = $n1->sql("SELECT paxos_session_open('1h', 'one')");
my $next = $n1->sql("SELECT paxos_session_open('1h', 'two')");
my $lock = "SELECT paxos_lock('job', '0', stay => true, session =>";
my $token = $n1->sql("$lock $session)");

sub txn
{
	my ($held, $name) = @_;
	return qq{SELECT paxos_txn('[{"lock": $held}]', '[{"op": "insert", "table": "paxos.kv", "row": {"key": "$name", "value": 1}}]')->>'succeeded'};
}

is($n2->sql(txn($token, 'a')), 'true', 'who holds the lock writes');
is($n2->sql("SET paxos.fence = $token; SELECT applied, existed, previous, current->>'value' FROM paxos_kv_put('b', '1')"), 't|f||1', 'with paxos.fence a function does, too');
is($n2->sql("SET paxos.fence = $token; SELECT applied, existed, previous->>'value' FROM paxos_kv_cas('b', '2', '3')"), 'f|t|1', 'and says whether its own condition held');

# ---- a node that does not apply: it believes in the lock, and does not know of the next one's ------------------
my $learner = $n3->sql("SELECT pid FROM pg_stat_activity WHERE backend_type = 'paxos learner'");
my %ask = (
	old => $n3->session, fenced => $n3->session, new => $n3->session);
$ask{fenced}->query("SET paxos.fence = $token");
$ask{fenced}->query('SELECT 1');		# the fence has waited for what was before
PaxosCluster::stand_still($learner);
$n1->sql("SELECT paxos_unlock($token)");
my $other = $n1->sql("$lock $next)");
cmp_ok($other, '>', $token, 'another one has it');
my $applied = $n1->sql('SELECT applied FROM paxos.replicated');
$ask{old}->ask(txn($token, 'late'));
$ask{fenced}->ask("SELECT paxos_kv_put('late', '2')");
$ask{new}->ask(txn($other, 'c'));
$n1->await_commands($applied, 3);
kill 'CONT', $learner;
is($ask{old}->answer, 'false', 'the former holder writes nothing');
like($ask{fenced}->answer, qr/55P03.*token $token does not hold its lock/s, 'nor with a fence');
is($ask{new}->answer, 'true', 'and the next one does, where nobody knows yet that it has the lock');
is($n1->sql_after_barrier("SELECT string_agg(key, ' ' ORDER BY key) FROM paxos.kv"), 'a b c', 'as one can see');

# ---- who waits does not hold it; who has gone neither -------------------------------------------------------
my $behind = $n1->sql("SELECT paxos_lock('job', '0', stay => true, session => $session)");
is($behind, '', 'one waits');
my $waits = $n1->sql("SELECT token FROM paxos.lock WHERE session = $session");
is($n1->sql(txn($waits, 'd')), 'false', 'a place in the queue is no lock');
$n1->sql("SELECT paxos_session_close($next)");
is($n1->sql(txn($waits, 'd')), 'true', 'until the session of the holder has ended');

# ---- what is refused ---------------------------------------------------------------------------------------
$n1->fails(qq{SELECT paxos_txn('[{"lock": $_}]', '[]')}, '22023', qr/"lock" must be a token of paxos_lock\(\)/, "the lock $_") for '"job"', '1.5', '-1', '1e30', 'null';
$n1->fails(qq{SELECT paxos_txn('[{"lock": 1, "table": "paxos.kv"}]', '[]')}, '22023', qr/a guard has no "table"/, 'and a row beside it');
$n1->fails("SET paxos.fence = $waits; SELECT paxos_txn('[]', '[]')", '0A000', qr/put \{"lock": $waits\} in "compare"/, 'paxos_txn() wants to be told');

# ---- a request that is repeated when the lock has gone: it has taken effect -------------------------------
my $put = "SET paxos.fence = $waits; SELECT applied, current->>'value' FROM paxos_kv_put('e', '5', '00000000-0000-0000-0000-000000000001')";
is($n1->sql($put), 't|5', 'a call with a request id');
$n1->sql("SELECT paxos_unlock($waits)");
is($n2->sql($put), 't|5', 'and again, without the lock: the same answer');
$n2->fails("SET paxos.fence = $waits; SELECT paxos_kv_put('e', '6')", '55P03', qr/does not hold/, 'another call is refused');
$c->same_everywhere('SELECT * FROM paxos.kv', 'the same on all nodes');
done_testing;
