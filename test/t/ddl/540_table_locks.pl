# DDL, TRUNCATE and LOCK TABLE wait for the readers and writers of all
# nodes, and later ones queue behind them (src/features/table_locks/table_lock.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosLocks;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n1, $n2, $n3) = my @n = $c->nodes;
my ($s1, $s2, $s3) = map { $_->session } @n;
my ($r1, $r2, $r3) = map { $_->session } @n;

$n1->sql('CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos; INSERT INTO t VALUES (1, 1)');
$n1->sql('CREATE TABLE u (id int PRIMARY KEY, t int REFERENCES t) USING paxos');
$n1->sql('CREATE TABLE v (id int PRIMARY KEY) USING paxos');
$c->await_equal;

# The statement comes from node 2.  A reader on node 3 blocks it; later readers come on all nodes.
for my $case (
	[ 'ALTER TABLE t ADD a int DEFAULT 7', 'SELECT a FROM t', 7 ],
	[ 'BEGIN; ALTER TABLE t ADD b int DEFAULT 8; COMMIT', 'SELECT b FROM t', 8 ],
	[ 'BEGIN; LOCK t; UPDATE t SET n = 9; COMMIT', 'SELECT n FROM t', 9 ],
	[ 'TRUNCATE t, u', 'SELECT count(*) FROM t', 0 ])
{
	my ($statement, $query, $result) = @$case;
	$s3->query('BEGIN; SELECT count(*) FROM t');
	$s2->ask($statement);
	await_lock($n3, 't', 'AccessExclusiveLock', 0);
	await_lock($_, 't', 'AccessExclusiveLock', 1) for $n1, $n2;
	$_->ask($query) for $r1, $r2, $r3;
	await_lock($_, 't', 'AccessShareLock', 0) for @n;
	is($s3->query('SELECT count(*) FROM t; COMMIT'), 1, "$statement: the earlier reader goes on");
	is($s2->answer, '', 'the statement succeeds');
	is_deeply([ map { $_->answer } $r1, $r2, $r3 ], [ ($result) x 3 ], 'later readers see its result');
}

# Guards grant_to_learner(): nodes 1 and 2 apply the write set while the statement has the lock there.
$s3->query('BEGIN; INSERT INTO t VALUES (1, 1), (2, 2)');
$s2->ask('BEGIN; LOCK t; SELECT count(*) FROM t');
await_lock($_, 't', 'AccessExclusiveLock', 1) for $n1, $n2;
$r1->ask('INSERT INTO t VALUES (3, 3)');
await_lock($n1, 't', 'RowExclusiveLock', 0);
is($s3->query('COMMIT'), '', 'a writer commits while LOCK TABLE waits for it');
is($s2->answer, 2, 'the lock holder sees its rows');
is($s2->query('ALTER TABLE t DROP a; COMMIT'), '', 'and commits');
is($r1->answer, '', 'the queued writer succeeds');

# Guards session/command_lock.c: the fast path holds no table lock while it waits for its result.
$c->await_equal;
$n3->held_back(sub {
	$s3->ask('UPDATE t SET n = 4 WHERE id = 3');
	$n3->poll_sql("SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $s3->{pid}");
	$s2->ask('BEGIN; LOCK t');
	$n3->poll_sql("SELECT count(*) = 1 FROM pg_locks WHERE objid = 't'::regclass AND NOT granted");
});
is($s3->answer . $s2->answer . $s2->query('COMMIT'), '', 'LOCK TABLE waits for a fast-path statement');

# Maintenance on one node makes the writers of the others wait, but not their readers.  The lock on pg_class holds it up.
$n1->sql('CREATE TABLE fat (id int PRIMARY KEY, n int) USING paxos; INSERT INTO fat VALUES (1, 0)');
my $updates = 0;
for my $statement ('VACUUM (FULL, ANALYZE) fat', 'CLUSTER fat USING fat_pkey', 'REINDEX TABLE fat', 'REINDEX INDEX fat_pkey')
{
	$c->await_equal;
	$r2->query('BEGIN; LOCK pg_class IN SHARE MODE');
	$s2->ask($statement);
	await_lock($n2, 'pg_class', 'RowExclusiveLock', 0);
	is($r3->query('SELECT n FROM fat'), $updates++, "$statement: another node reads");
	$s1->ask('UPDATE fat SET n = n + 1 WHERE id = 1 RETURNING n');
	await_lock($n1, 'fat', 'RowExclusiveLock', 0);
	is($r2->query('COMMIT') . $s2->answer . $s1->answer, $updates, 'the statement succeeds, and then a writer');
}
like($s2->query('VACUUM FULL fat (missing)'), qr/0A000/, 'VACUUM FULL fails');
is($_->sql("SET lock_timeout = '20s'; UPDATE fat SET n = 0 WHERE id = 1"), '', 'and leaves no lock') for @n;

# Giving up.  The lock on v, which was taken before the savepoint, stays.
$s3->query('BEGIN; SELECT count(*) FROM t');
$s2->query('BEGIN; LOCK v; SAVEPOINT s');
for my $case (
	[ 'LOCK t NOWAIT', qr/55P03.*could not obtain lock on relation "t"/s ],
	[ "SET LOCAL lock_timeout = '100ms'; ALTER TABLE t ADD c int", qr/55P03.*lock timeout/s ],
	[ 'TRUNCATE t, u', qr/57014.*user request/s, 'cancel' ])
{
	my ($statement, $error, $cancel) = @$case;
	$s2->ask($statement);
	if ($cancel)
	{
		await_lock($n3, 't', 'AccessExclusiveLock', 0);
		$n2->sql("SELECT pg_cancel_backend($s2->{pid})");
	}
	like($s2->answer, $error, "$statement fails");
	$s2->query('ROLLBACK TO s');
	is($_->sql("SET lock_timeout = '20s'; SELECT count(*) FROM t"), 3, 'and leaves the queue') for $n1, $n3;
}
like($r3->query('BEGIN; LOCK v IN ACCESS SHARE MODE NOWAIT'), qr/55P03/, 'an earlier lock is kept');
$r3->query('ROLLBACK');
$s3->query('COMMIT');
$s2->query('ALTER TABLE t ADD c int; ROLLBACK TO s');
is($r3->query('BEGIN; UPDATE t SET n = 5; COMMIT'), '', 'ROLLBACK TO releases the lock of DDL');
is($s2->query('COMMIT'), '', 'the transaction commits');

$s3->query('BEGIN; SELECT count(*) FROM t');
$s2->query("SET lock_timeout = '100ms'");
like($s2->query('DROP TABLE u'), qr/55P03/, 'DROP TABLE waits for readers of the referenced table');
$s2->query('RESET lock_timeout');

# Guards requeue_for_upgrade(): as in PostgreSQL, the reader goes ahead of the request that it blocks.
$s2->ask('ALTER TABLE t ADD d int');
await_lock($n3, 't', 'AccessExclusiveLock', 0);
is($s3->query('ALTER TABLE t ADD e int; COMMIT'), '', 'a reader upgrades its lock');
is($s2->answer, '', 'and the waiting DDL follows');

# Two DDL transactions on one table.
$s1->query('BEGIN; INSERT INTO v VALUES (1); ALTER TABLE t ADD f int');
$s3->ask('BEGIN; INSERT INTO v VALUES (3); ALTER TABLE t ADD g int; COMMIT');
await_lock($n3, 't', 'AccessShareLock', 0);
is($s1->query('COMMIT') . $s3->answer, '', 'the second DDL transaction waits for the first');

# Modes that do not conflict.
is($_->query('BEGIN; LOCK t IN SHARE MODE NOWAIT; SELECT count(*) FROM t'), 3, 'SHARE is shared') for $s1, $s2;
like($s3->query('BEGIN; LOCK t IN ROW EXCLUSIVE MODE NOWAIT'), qr/55P03/, 'and excludes writers');
is($_->end, '', 'commit') for $s1, $s2;
$s3->query('ROLLBACK');

# A view is locked with its tables.
$n1->sql("SET paxos.ddl = 'all'; CREATE VIEW w AS SELECT id FROM v");
$c->await_equal;
$s3->query('BEGIN; SELECT count(*) FROM v');
like($s2->query('BEGIN; LOCK w NOWAIT'), qr/55P03.*"v"/s, 'LOCK TABLE of a view locks its tables');
$s2->query('ROLLBACK');
$s3->query('SELECT count(*) FROM w');
$s2->ask('CREATE OR REPLACE VIEW w AS SELECT id, 1 AS one FROM v');
await_lock($n3, 'w', 'AccessExclusiveLock', 0);
is($s3->query('COMMIT') . $s2->answer, '', 'replacing a view waits for its readers');

# The learner's parallel workers need the table, too.
$n1->sql('CREATE TABLE wide (id int PRIMARY KEY) USING paxos WITH (parallel_workers = 1)');
$n1->sql('INSERT INTO wide SELECT generate_series(1, 1000)');
$c->await_equal;
is($s2->query('ALTER TABLE wide ADD UNIQUE (id)'), '', 'an index is built in parallel');

# What pg_dump does with a sequence.
$n1->sql("SET paxos.ddl = 'all'; CREATE SEQUENCE q");
$c->await_equal;
$s3->query('BEGIN; SELECT last_value FROM q');
$s2->ask('DROP SEQUENCE q');
await_lock($n3, 'q', 'AccessExclusiveLock', 0);
is($s3->query('COMMIT') . $s2->answer, '', 'DROP SEQUENCE waits for its readers');

# A role without privileges gets its error without queuing anywhere.
$_->sql('CREATE ROLE nobody') for @n;
$s3->query('BEGIN; SELECT count(*) FROM t');
$s2->query("SET ROLE nobody; SET lock_timeout = '5s'");
for my $statement ('BEGIN; LOCK t', 'TRUNCATE t CASCADE', 'ALTER TABLE t ADD z int', 'DROP TABLE t CASCADE', 'REINDEX TABLE t',
	"SELECT paxos.lock_table(NULL, 4, 1, 1, 1, 1, 1, 8, 0, false, 0)")
{
	like($s2->query($statement), qr/42501/, "permission denied: $statement");
	$s2->query('ROLLBACK');
}
$s3->query('COMMIT');

$_->poll_sql("SELECT count(*) = 0 FROM pg_stat_activity WHERE application_name = 'paxos_ext lock'") for @n;
$s2->query('RESET ROLE');
$s3->query('BEGIN; SELECT count(*) FROM t');
like($s2->query('BEGIN; LOCK t NOWAIT'), qr/55P03/, 'idle proxies exit, and the session gets new ones');
$_->query('ROLLBACK') for $s2, $s3;

$c->await_equal;
$c->same_everywhere('SELECT * FROM t ORDER BY id', 'all nodes have the same table');
unlike($_->log_since(0), qr/you don.t own|not taken on node/, 'nothing went wrong') for @n;

done_testing();
