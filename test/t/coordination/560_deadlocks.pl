# Deadlocks across nodes over advisory locks and PostgreSQL's own locks, and the view paxos.lock_waits.
#
# Fails without each of these:
#	other nodes report their local waits (paxos_local_waits) ("local waits on two nodes")
#	backends publish deadlock_timeout (publish_timeout) ("smaller deadlock_timeout")
#	a soft edge is granted (paxos_local_wait_grant) ("out of turn")
#	a silent node is not waited for (begin_round) ("without waiting for it")
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "deadlock_timeout = 200ms\n");
$c->await_followers;
my ($n1, $n2, $n3) = my @n = $c->nodes;
$_->sql('CREATE TABLE here (id int PRIMARY KEY, n int) USING heap; INSERT INTO here VALUES (1, 0); CREATE ROLE app') for @n;
my ($s1, $t1, $u1, $s2, $t2, $s3) = map { session_on($_) } $n1, $n1, $n1, $n2, $n2, $n3;

sub advisory { my ($key) = @_; return "SELECT pg_advisory_xact_lock($key)"; }
my $update = 'UPDATE here SET n = n + 1';

# ---- advisory locks on three nodes ----
$s1->query('BEGIN; ' . advisory(1));
$s2->query('BEGIN; ' . advisory(2));
$s3->query('BEGIN; ' . advisory(3));
blocks($s1, advisory(2));
blocks($s2, advisory(3));
my $waits = 'SELECT node, pid, blocker_node, blocker_pid, locktype, lock_node, relation, object, mode FROM paxos.lock_waits ORDER BY 1, 2';
is($_->sql("SET ROLE app; $waits"),
	"1|$s1->{pid}|2|$s2->{pid}|advisory|||pg_advisory_lock(2)|ExclusiveLock\n2|$s2->{pid}|3|$s3->{pid}|advisory|||pg_advisory_lock(3)|ExclusiveLock",
	'node ' . $_->id . ' shows the waits of all nodes') for @n;
is($n1->sql("SELECT paxos_is_blocked($s1->{pid}), paxos_is_blocked($s2->{pid}), paxos_is_blocked($s3->{pid}, 3), paxos_is_blocked(NULL), paxos_is_blocked(1, -1)"),
	't|f|f||f', 'paxos_is_blocked() asks about this node by default');
await_checks($n3);
$s3->ask(advisory(1));
my $error = victim_is($s3, 'of a cycle over three nodes, only the last request fails', $s1, $s2, $s3);
my $detail = join "\n",
  map { "Process $_->[0]{pid} on node $_->[0]{on}{number} waits for ExclusiveLock on pg_advisory_lock($_->[2]); blocked by process $_->[1]{pid} on node $_->[1]{on}{number}." }
  [ $s3, $s1, 1 ], [ $s1, $s2, 2 ], [ $s2, $s3, 3 ];
like($error, qr/\Q$detail\E/, 'DETAIL names processes and nodes');
is($n1->sql('SELECT count(*) FROM paxos.lock_waits'), 0, 'the view is empty afterwards');

# ---- s1 -> t1 -> s2 -> t2 -> s1, where t1 and t2 wait for the other node ----
sub open_cycle
{
	$s1->query('BEGIN; ' . advisory(1));
	$s2->query('BEGIN; ' . advisory(2));
	$_->query("BEGIN; $update") for $t1, $t2;
	return;
}
open_cycle();
blocks($_, $update) for $s1, $s2;
blocks($t1, advisory(2));
like($n3->sql($waits), qr/^2\|$s2->{pid}\|2\|$t2->{pid}\|transactionid\|2\|\|transaction \d+\|ShareLock$/m, 'the view has local waits of other nodes');
await_checks($n2);
$t2->ask(advisory(1));
victim_is($t2, 'a cycle with local waits on two nodes', $s1, $t1, $s2, $t2);

open_cycle();
blocks($t1, advisory(2));
blocks($t2, advisory(1));
blocks($s1, $update);
$n3->poll_sql(q{SELECT max(waitstart) < clock_timestamp() - interval '600ms' FROM paxos.lock_waits});
ok(!(grep { $_->answered } $t1, $t2, $s1), 'long waits without a cycle go on');
$s2->ask($update);
like(victim_is($s2, 'a wait in the lock manager that closes the cycle is aborted', $s1, $t1, $s2, $t2),
	qr/DETAIL:  Process $s2->{pid} on node 2 waits for ShareLock on transaction \d+; blocked by process $t2->{pid} on node 2\.\n/, 'with a DETAIL');

open_cycle();
$s1->query(q{SET LOCAL deadlock_timeout = '4s'});
$s2->query(q{SET LOCAL deadlock_timeout = '20s'});
blocks($t1, advisory(2));
blocks($t2, advisory(1));
await_checks($n3);
blocks($s1, $update);
$s2->ask($update);
victim_is($s1, 'the smaller deadlock_timeout is chosen, although the cycle is closed later on another node', $s1, $t1, $s2, $t2);

open_cycle();
blocks($t1, advisory(2));
blocks($t2, advisory(1));
blocks($s1, $update);
await_checks($n2);
like($s2->query("DO \$\$BEGIN $update; EXCEPTION WHEN deadlock_detected THEN RAISE NOTICE 'caught'; END\$\$"), qr/caught/, 'the error can be caught');
$s2->query('ROLLBACK');
is_deeply({ errors($s1, $t1, $t2) }, {}, 'and the others go on');

# ---- u1 is only queued behind t1, which waits for s1 -> s2 -> u1 ----
$s1->query('BEGIN; SELECT FROM here');
$u1->query('BEGIN; ' . advisory(1));
$s2->query('BEGIN; ' . advisory(2));
blocks($t1, 'BEGIN; LOCK here');
blocks($u1, 'SELECT FROM here');
is($n2->sql($waits . ' LIMIT 1'), "1|$t1->{pid}|1|$s1->{pid}|relation|1|public.here||AccessExclusiveLock", 'the view names tables of other nodes');
blocks($s1, advisory(2));
$s2->ask(advisory(1));
is_deeply({ errors($s1, $t1, $u1, $s2) }, {}, 'a lock is granted out of turn if that breaks the cycle');

# ---- names of paxos_lock() ----
my $lease = $n1->sql('SELECT paxos_session_open(ttl => $$1h$$)');
my $token = $n1->sql("SELECT paxos_lock('secret', session => $lease)");
blocks($s2, q{SELECT paxos_lock('secret', '10min')});
my $named = 'SELECT locktype, object, blocker_session, blocker_pid FROM paxos.lock_waits';
is($n3->sql($named), "paxos_lock|secret|$lease|", 'a lease can be the blocker');
is($n3->sql("SET ROLE app; $named"), 'paxos_lock|||', 'a role that cannot read paxos.locks sees neither it nor the name');
$n1->sql("SELECT paxos_unlock($token)");
like($s2->answer, qr/^\d+$/, 'the waiter gets the lock');

# ---- a node that does not answer ----
my $leader = $c->await_followers;
my ($away, $stays) = grep { $_ != $leader } @n;
my ($one, $two) = map { session_on($_) } $leader, $stays;
$one->query('BEGIN; ' . advisory(1));
$two->query('BEGIN; ' . advisory(2));
my $keeper = $away->worker_pid('keeper');
PaxosCluster::stop_process($keeper);
my $id = $away->id;
like($one->query('SELECT count(*) FROM paxos.lock_waits'), qr/WARNING.*lock waits on node $id are not shown/, 'the view warns of a silent node');
is($one->query("SET LOCAL statement_timeout = '8s'; SELECT count(paxos_is_blocked(1, $id)) FROM generate_series(1, 30)"), 0, 'and goes on without waiting for it');
$away->sigstop;
$one->ask(advisory(2));
$stays->poll_sql('SELECT count(*) = 1 FROM paxos.locks WHERE NOT held');
$two->ask(advisory(1));
my %errors = errors($one, $two);
is(scalar(grep { /40P01/ } values %errors), 1, 'a deadlock of the other nodes is found');
$away->sigcont;
$leader->poll_sql("SELECT NOT paxos_is_blocked(1, $id)");
pass('the node is heard again');
done_testing;
