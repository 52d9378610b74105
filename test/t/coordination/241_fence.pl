# paxos.fence: a client that was paused, and has lost its lock without knowing, changes nothing any
# more, neither in consensus tables nor in those of its own node.
#
# Fails without each of these (leases/fence.c):
#	the row of the lock is locked, and not only looked at
#	the set has the key of the session, which is checked at the base of every proposal
#	the row is locked at the end, and not with the first statement, whose savepoint may be rolled back
#	a transaction on ordinary tables alone is fenced
#	the first statement waits until the node shows that the token holds the lock (paxos_fence_wait())
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql("CREATE TABLE t (id int PRIMARY KEY, v int NOT NULL) USING paxos; CREATE TABLE own (id int PRIMARY KEY, v int NOT NULL)");
$n1->sql("INSERT INTO t SELECT i, 0 FROM generate_series(1, 20) i");
$n1->sql("INSERT INTO own SELECT i, 0 FROM generate_series(1, 20) i");
$c->await_equal;

my $lost = qr/55P03: token \d+ does not hold its lock/;

# ---- the paused holder -------------------------------------------------------------------------------
# Its client keeps the session alive by calling; two transactions are under way when it is stopped.
my $id = $n1->sql("SELECT paxos_session_open('2s')");
my @held = map { $n1->session } 1 .. 2;
my $token = $held[0]->query("SELECT paxos_lock('job', session => $id)");
my @change = ("UPDATE t SET v = v + 1 WHERE id = 1", "UPDATE own SET v = v + 1 WHERE id = 1");
for my $i (0, 1)
{
	is($held[$i]->query("BEGIN; SET LOCAL paxos.fence = $token; $change[$i]; COMMIT"), '', 'a fenced transaction of who holds the lock');
	$held[$i]->query($_) for 'BEGIN', "SET LOCAL paxos.fence = $token", $change[$i];
}
kill 'STOP', map { $_->{psql} } @held;
my $other = $n2->session;
my $next = $other->query("SELECT paxos_lock('job', '10min')");
cmp_ok($next, '>', $token, 'another one gets the lock while the holder is paused');
is($other->query("BEGIN; SET LOCAL paxos.fence = $next; UPDATE t SET v = 100 WHERE id = 2; COMMIT"), '', 'and works');
kill 'CONT', map { $_->{psql} } @held;
for my $i (0, 1)
{
	like($held[$i]->query('COMMIT'), qr/40001|55P03/, 'what the paused one had begun is refused');
	$held[$i]->query($_) for 'BEGIN', "SET LOCAL paxos.fence = $token", $change[$i];
	like($held[$i]->query('COMMIT'), $lost, 'and when it tries again');
	like($held[$i]->query("SET paxos.fence = $token; $change[$i]"), $lost, 'as a statement of its own, too');
	$held[$i]->query('RESET paxos.fence');
}
is($n1->sql_after_barrier('SELECT t.v, own.v FROM t, own WHERE t.id = 1 AND own.id = 1'), '1|1', 'nothing of it stands');

# ---- the lock goes while the transaction is on its way ---------------------------------------------------
# The node of the transaction does not apply, so it believes in the lock.  Its slot is behind.  Where the
# session ends, the row of the lock stays: it has a delay, and another role has closed the session.
my $learner = $n3->sql("SELECT pid FROM pg_stat_activity WHERE backend_type = 'paxos learner'");
$n3->sql("CREATE TABLE own (id int PRIMARY KEY, v int NOT NULL); INSERT INTO own SELECT i, 0 FROM generate_series(1, 20) i");
my %ending = (
	'is given back' => sub { $n1->sql("SELECT paxos_unlock($_[0])") },
	'goes with its session' => sub { $n1->sql("SELECT paxos_session_close($_[1])") });
my $row = 2;
for my $how (sort keys %ending)
{
	for my $table ('t', 'own')
	{
		my $session = $n1->sql('SET ROLE pg_write_all_data; SELECT paxos_session_open()');
		my $lock = $n1->sql("SELECT paxos_lock('short $row', session => $session, delay => '10min')");
		my $s = $n3->session;
		$row++;
		my $change = "UPDATE $table SET v = v + 1 WHERE id = $row";
		$s->query($_) for 'BEGIN', "SET LOCAL paxos.fence = $lock", 'SAVEPOINT a', $change, 'ROLLBACK TO a', $change;
		PaxosCluster::stand_still($learner);
		$ending{$how}->($lock, $session);
		my $applied = $n1->sql('SELECT applied FROM paxos.replicated');
		$s->ask('COMMIT');
		$n1->await_commands($applied);
		kill 'CONT', $learner;
		like($s->answer, $how =~ /session/ ? $lost : qr/40001/, "a lock that $how: table $table is not changed behind it");
		is($n3->sql_after_barrier("SELECT v FROM $table WHERE id = $row"), 0, 'as one can see');
		is($n3->sql("SELECT count(*) FROM paxos.lock WHERE token = $lock"), $how =~ /session/ ? 1 : 0, 'its row');
	}
}

# The end of a session aborts no transaction, so these sets reach their slots.  With cluster-wide locks a set is proposed again.
$n1->sql('CREATE TABLE large (n int) USING paxos');
for my $case (['local', 50_000], ['cluster', 1], ['cluster', 50_000])
{
	my ($locks, $rows) = @$case;
	my $session = $n1->sql('SET ROLE pg_write_all_data; SELECT paxos_session_open()');
	my $lock = $n1->sql("SELECT paxos_lock('$locks $rows', session => $session, delay => '10min')");
	my $s = $n3->session;
	$s->query("BEGIN; SET paxos.row_locks = $locks; SET paxos.fence = $lock; INSERT INTO large SELECT generate_series(1, $rows)");
	$n3->held_back(
		sub {
			$n1->sql("SELECT paxos_session_close($session)");
			my $applied = $n1->sql('SELECT applied FROM paxos.replicated');
			$s->ask('COMMIT');
			$n1->await_commands($applied);
		});
	like($s->answer, $rows > 1 ? qr/40001|$lost/ : $lost, "$rows rows with $locks row locks are refused after the end of the session");
	is($n1->sql_after_barrier('SELECT count(*) FROM large'), 0, 'and are not stored');
	$s->close;
}

# ---- reading -----------------------------------------------------------------------------------------------
# The holder works on a node that is behind.  What the former one has done must be there before it reads.
PaxosCluster::stand_still($learner);
$n1->sql('UPDATE t SET v = 5 WHERE id = 20');
my $session = $n1->sql('SELECT paxos_session_open()');
my $lock = $n1->sql("SELECT paxos_lock('reads', session => $session)");
my $s = $n3->session;
$s->query('BEGIN');
$s->query("SET LOCAL paxos.fence = $lock");
$s->ask('SELECT v FROM t WHERE id = 20');
$n3->poll_sql("SELECT wait_event IN ('PaxosReadIndex', 'Extension') FROM pg_stat_activity WHERE pid = $s->{pid}");
kill 'CONT', $learner;
is($s->answer, 5, 'the first read waits until the node has the lock');
is($s->query('COMMIT'), '', 'who has only read is not asked for more');

# The same where the place in the queue is older than what the former holder has done, and known there.
my $next_session = $n1->sql('SELECT paxos_session_open()');
my $waits = $n1->session;
$waits->ask("SELECT paxos_lock('reads', '10min', $next_session)");
$n3->poll_sql("SELECT count(*) = 2 FROM paxos.locks WHERE name = 'reads'");
PaxosCluster::stand_still($learner);
$n1->sql("BEGIN; SET LOCAL paxos.fence = $lock; UPDATE t SET v = 6 WHERE id = 20; COMMIT");
$n1->sql("SELECT paxos_unlock($lock)");
$lock = $waits->answer;
like($lock, qr/^\d+$/, 'the next one gets it');
my $makes = $n3->session;
$s->query($_) for 'BEGIN', "SET LOCAL paxos.fence = $lock";
$s->ask('SELECT v FROM t WHERE id = 20');
$makes->ask("BEGIN; SET LOCAL paxos.fence = $lock; CREATE TABLE made_there (i int); COMMIT; SELECT 'done'");
$n3->poll_sql("SELECT count(*) = 2 FROM pg_stat_activity WHERE wait_event IN ('PaxosReadIndex', 'Extension') AND pid IN ($s->{pid}, $makes->{pid})");
kill 'CONT', $learner;
is($s->answer, 6, 'and reads what was done while it waited, on whichever node');
$s->query('COMMIT');
is($makes->answer, 'done', 'nor is it refused there what it may do');

# ---- what goes another way without a fence --------------------------------------------------------------------
$s->query("SET paxos.fence = $lock");
is($s->query("INSERT INTO t VALUES (30, 1)"), '', 'a keyed statement');
is($s->query("CREATE TABLE made (id int PRIMARY KEY) USING paxos"), '', 'a definition');
like($s->query("SELECT paxos_kv_put('a', '1')"), qr/^\(t,/, 'a function');
is($s->query("SELECT paxos_unlock($lock)"), 't', 'but not those of locks');
like($s->query("INSERT INTO t VALUES (31, 1)"), $lost, 'a keyed statement behind it');
like($s->query("SELECT paxos_kv_put('a', '2')"), $lost, 'a function');
like($s->query("CREATE TABLE late (id int PRIMARY KEY) USING paxos"), $lost, 'a definition');
like($s->query("PREPARE TRANSACTION 'x'"), qr/ERROR|WARNING/, 'no transaction is prepared');
is($s->query('SELECT count(*) FROM t WHERE id > 20'), 1, 'it reads on');
$c->same_everywhere('SELECT * FROM t ORDER BY id', 'the same on all nodes');
is($n1->sql("SELECT to_regclass('made') IS NOT NULL AND to_regclass('late') IS NULL"), 't', 'and the definitions');

done_testing;
