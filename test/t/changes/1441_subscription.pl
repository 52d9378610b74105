# A subscription fills consensus tables, and each transaction arrives once on all nodes (src/features/logical/subscriber.c).
# Most tables have no unique index, so that a transaction which is applied twice shows.
use strict;
use warnings;
use PaxosCluster;
use PaxosExtensions 'same_dumps';
use Test::More;

my $old = PaxosCluster->new(nodes => 1, extension => 0, conf => "wal_level = logical\nshared_preload_libraries = ''")->node(1);
my $c = PaxosCluster->new(nodes => 3, conf => "wal_retrieve_retry_interval = 200ms\nmax_worker_processes = 16");
my ($n1, $n2, $n3) = $c->nodes;
my $FROM = 'CONNECTION $$' . $old->conninfo . '$$';

sub await_copies { return $n1->poll_sql(q{SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel}) }

# One more transaction follows all others, so whatever is applied twice has been so by then.
sub arrives
{
	my ($name, @tables) = @_;
	my $tick = $old->sql('UPDATE tick SET n = n + 1 RETURNING n');
	$n1->poll_sql('SELECT n FROM tick', $tick);
	my $rows = join ' UNION ALL ', map { "SELECT count(*), sum(hashtext(t::text)) FROM $_ t" } @tables;
	$c->await_equal;
	return is_deeply([ map { $_->sql($rows) } $c->nodes ], [ ($old->sql($rows)) x 3 ], $name);
}

sub add_table
{
	my ($name) = @_;
	$_->sql("CREATE TABLE $name (n int)") for $old, $n1;
	$old->sql("ALTER PUBLICATION p ADD TABLE $name; INSERT INTO $name SELECT generate_series(1, 100)");
	return;
}

# Returns a session of the publisher that holds up the table's initial copy, whose slot waits for all running transactions.
sub begin_copy
{
	my ($name) = @_;
	my $blocker = $old->session;
	$blocker->query('BEGIN; SELECT pg_current_xact_id()');
	$n1->sql('ALTER SUBSCRIPTION s REFRESH PUBLICATION');
	$n1->poll_sql("SELECT srsubstate FROM pg_subscription_rel WHERE srrelid = '$name'::regclass", 'd');
	return $blocker;
}

# The log decides the worker's write set, and its node dies before that can commit.
sub crash_before_commit
{
	my ($table, $rows, $cause) = @_;
	PaxosCluster::stand_still($n1->worker_pid('learner'));
	$cause->();
	$n2->poll_sql("SELECT count(*) FROM $table", $rows);
	return $n1->kill9;
}

# ---- a subscription that is older than the conversion ----

$_->sql('CREATE TABLE tick (id int PRIMARY KEY, n int); CREATE TABLE event (n int)') for $old, $n1;
$old->sql('INSERT INTO tick VALUES (1, 0); CREATE PUBLICATION p FOR TABLE tick, event WITH (publish_via_partition_root)');
$n1->sql("CREATE SUBSCRIPTION s $FROM PUBLICATION p");
await_copies();
my $load = $old->{cluster}->start_load(statement => 'INSERT INTO event SELECT $1::int + $2::int FROM pg_sleep(0.01) RETURNING true');
$n1->poll_sql('SELECT count(*) > 10 FROM event');
$n1->sql('SELECT paxos_replicate_database()');
my $so_far = $old->sql('SELECT count(*) FROM event');
$old->poll_sql("SELECT count(*) > $so_far + 10 FROM event");
$old->{cluster}->finish_load($load);
arrives('a table is filled before, during and after its conversion', 'event');

# ---- every kind of change ----

my @TABLES = qw(item bag part);
$_->sql(<<'END') for $old, $n1;
CREATE TABLE item (id serial PRIMARY KEY, name text UNIQUE, big text);
CREATE TABLE bag (a int, b text);
ALTER TABLE bag REPLICA IDENTITY FULL;
CREATE TABLE part (id int PRIMARY KEY, v int) PARTITION BY RANGE (id);
CREATE TABLE low PARTITION OF part FOR VALUES FROM (0) TO (10);
CREATE TABLE high PARTITION OF part FOR VALUES FROM (10) TO (20);
END
$old->sql(<<'END');
INSERT INTO item (name) SELECT md5(i::text) FROM generate_series(1, 20000) i;
INSERT INTO bag VALUES (1, 'a'), (1, 'a'), (2, 'b');
INSERT INTO part VALUES (1, 0), (11, 0);
ALTER PUBLICATION p ADD TABLE item, bag, part;
END
$n1->sql('ALTER SUBSCRIPTION s REFRESH PUBLICATION');
await_copies();
arrives('the initial copy', @TABLES);
$old->sql(<<'END');
UPDATE item SET big = (SELECT string_agg(md5(i::text), '') FROM generate_series(1, 500) i) WHERE id = 1;
BEGIN;
UPDATE item SET name = 'other', id = 0 WHERE id = 1; DELETE FROM item WHERE id BETWEEN 5 AND 50;
UPDATE bag SET b = 'c' WHERE ctid = '(0,1)'; DELETE FROM bag WHERE a = 2;
UPDATE part SET id = 12 WHERE id = 1;
COMMIT;
END
arrives('inserts, updates and deletes', @TABLES);
$n2->sql(q{SELECT setval('item_id_seq', 50000)});
$old->sql(q{BEGIN; INSERT INTO bag VALUES (3); TRUNCATE bag, part; INSERT INTO bag VALUES (4); COMMIT; TRUNCATE item RESTART IDENTITY});
arrives('TRUNCATE', @TABLES);
is($n2->sql(q{SELECT nextval('item_id_seq')}), 1, '... with RESTART IDENTITY');

# ---- the set is committed without its worker ----

my $events = $old->sql('SELECT count(*) FROM event');
crash_before_commit('event', $events + 1, sub { $old->sql('INSERT INTO event VALUES (-1)') });
$n1->start;
arrives('a transaction arrives once after a crash', 'event');

add_table('copied');
my $blocker = begin_copy('copied');
crash_before_commit('copied', 100, sub { $blocker->end });
$old->sql('INSERT INTO copied VALUES (101)');
$n1->start;
await_copies();
arrives('so does an initial copy', 'copied');

$old->sql('ALTER PUBLICATION p DROP TABLE copied');
$n1->sql('ALTER SUBSCRIPTION s REFRESH PUBLICATION; TRUNCATE copied');
$old->sql('ALTER PUBLICATION p ADD TABLE copied');
$blocker = begin_copy('copied');
$n1->sql('SELECT pg_terminate_backend(pid) FROM pg_stat_subscription WHERE relid IS NOT NULL');
$blocker->end;
await_copies();
arrives('an interrupted second copy is not taken for the first', 'copied');

my $applied = $n2->sql('SELECT applied FROM paxos.status');
crash_before_commit('event', $events + 2, sub { $old->sql('INSERT INTO event VALUES (-2)') });
$c->await_followers;
$n2->fill_log(100);
$c->cut_logs($applied + 10, $n2, $n3);
$old->sql('INSERT INTO event VALUES (-3)');
$n1->start;
$n1->poll_sql('SELECT state FROM paxos.snapshot_progress', 'loaded');
arrives('the subscription goes on after a snapshot, which has its last transaction', 'event', @TABLES);

# ---- what must not stop a node, or be skipped ----

add_table('dropped');
$blocker = begin_copy('dropped');
$n1->sql('ALTER SUBSCRIPTION s DISABLE');
$n1->poll_sql('SELECT count(pg_terminate_backend(pid)) FROM pg_stat_subscription', 0);
$blocker->end;
$n2->sql('DROP TABLE dropped');
is($n1->sql_after_barrier(q{SELECT to_regclass('dropped') IS NULL}), 't', 'another node drops a table during its initial copy');
$old->sql('DROP TABLE dropped');

$n1->sql('SET paxos.ddl = tables; CREATE TABLE own (n int) USING heap; RESET paxos.ddl; ALTER SUBSCRIPTION s ENABLE');
$old->sql('CREATE TABLE own (n int); ALTER PUBLICATION p ADD TABLE own');
$n1->sql('ALTER SUBSCRIPTION s REFRESH PUBLICATION');
await_copies();
$old->sql('INSERT INTO own VALUES (1)');
$n1->poll_sql('SELECT count(*) FROM own', 1);
$n1->sql('ALTER SUBSCRIPTION s SET (disable_on_error = true)');
my $log = $n1->log_size;
$old->sql('BEGIN; INSERT INTO own VALUES (2); INSERT INTO event VALUES (-4); COMMIT');
$n1->poll_sql('SELECT NOT subenabled FROM pg_subscription');
like($n1->log_since($log), qr/cannot change consensus tables and local tables in one transaction/, 'a mixed transaction is rejected');
$n1->sql('ALTER TABLE own SET ACCESS METHOD paxos');
$n1->sql('ALTER SUBSCRIPTION s ENABLE');
arrives('and is not skipped by disable_on_error', 'event', 'own');

is($c->same_everywhere('SELECT count(*) FILTER (WHERE table_id = 0), count(*) FILTER (WHERE table_id IN (SELECT table_id FROM paxos.tables)) FROM paxos.logical_progress',
		'all nodes have the progress'), '1|0', '... without the copies that have ended');

same_dumps($c, 'apart from the subscription');

$n2->sql('SELECT paxos_remove_member(1)');
$n1->poll_sql('SELECT state FROM paxos.status', 'removed');
like($n1->try('SELECT paxos_leave_cluster()')->{err}, qr/WARNING: .*disabling subscription "s"/, 'a node that drops its tables does not go on without them');
done_testing();
