# Any node lists, alters and drops a subscription, and its initial copies and defaults belong to the cluster (src/features/logical).
use strict;
use warnings;
use PaxosCluster;
use PaxosExtensions ();
use Test::More;

my $old = PaxosCluster->new(nodes => 1, extension => 0, conf => "wal_level = logical\nshared_preload_libraries = ''\nlogical_decoding_work_mem = 64kB")->node(1);
my $c = PaxosCluster->new(nodes => 3, conf => "wal_retrieve_retry_interval = 200ms\nmax_worker_processes = 16");
my ($n1, $n2, $n3) = $c->nodes;
my $FROM = 'CONNECTION $$' . $old->conninfo . ' password=sesame$$';
my $LIST = <<'END';
SELECT to_jsonb(s) - ARRAY['oid', 'subdbid', 'subowner'], subowner::regrole, obj_description(oid, 'pg_subscription'),
    ARRAY(SELECT srrelid::regclass || ' ' || srsubstate::text FROM pg_subscription_rel WHERE srsubid = s.oid ORDER BY 1)
FROM pg_subscription s ORDER BY subname
END
my $SLOTS = 'SELECT count(*) FROM pg_replication_slots';

sub await_copies { return $_[0]->poll_sql(q{SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel}) }

# One more transaction follows all others, so whatever is applied twice has been so by then.
sub arrives
{
	my ($name, @tables) = @_;
	my $tick = $old->sql('UPDATE tick SET n = n + 1 RETURNING n');
	$_->poll_sql('SELECT n FROM tick', $tick) for $c->alive;
	my $rows = join ' UNION ALL ', map { "SELECT count(*), sum(n) FROM $_" } @tables;
	return is_deeply([ map { $_->sql($rows) } $c->alive ], [ map { $old->sql($rows) } $c->alive ], $name);
}

sub add_table
{
	my ($name, $definition) = @_;
	$old->sql("CREATE TABLE $name (n int); ALTER PUBLICATION p ADD TABLE $name; INSERT INTO $name SELECT generate_series(1, 100)");
	return $n2->sql("CREATE TABLE $name " . ($definition // '(n int)'));
}

# Returns a session of the publisher that holds up the table's initial copy, whose slot waits for all running transactions.
sub begin_copy
{
	my ($name, $node) = @_;
	my $blocker = $old->session;
	add_table($name);
	$blocker->query('BEGIN; SELECT pg_current_xact_id()');
	$node->sql('ALTER SUBSCRIPTION s REFRESH PUBLICATION');
	$old->poll_sql($SLOTS, 2);
	return $blocker;
}

sub holder { return $c->node($_[0]->sql_after_barrier(q{SELECT holder FROM paxos.replicated_subscription WHERE name = 's'})) }

sub other_than
{
	my ($node) = @_;
	return (grep { $_ != $node } $c->alive)[0];
}

# ---- a subscription that is older than the conversion ----

$_->sql('CREATE TABLE tick (id int PRIMARY KEY, n int); CREATE TABLE event (n int)') for $old, $n1;
$old->sql('INSERT INTO tick VALUES (1, 0); INSERT INTO event VALUES (1); CREATE PUBLICATION p FOR TABLE tick, event');
$n1->sql("CREATE SUBSCRIPTION s $FROM PUBLICATION p WITH (streaming = on)");
await_copies($n1);
$n3->sql(q{CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p WITH (connect = false, slot_name = NONE)});
my $load = $old->{cluster}->start_load(statement => 'INSERT INTO event SELECT $1::int + $2::int FROM pg_sleep(0.02) RETURNING true');
like($n1->try('SELECT paxos_replicate_database()')->{err}, qr/subscription "s" exists on this node only/, 'a conversion warns of it');
like($n1->try('SELECT paxos_replicate_database()')->{err}, qr/name is taken on node "node3"/, 'so does the next call if a member has a namesake');
$n3->stop;
$n1->sql('SELECT paxos_replicate_database()');
$n3->start;
$old->{cluster}->finish_load($load);
arrives('otherwise it replicates it while it runs', 'event');
$n3->sql('DROP SUBSCRIPTION ' . $n3->sql(q{SELECT subname FROM pg_subscription WHERE subname LIKE 'local\_%'}));
like($c->same_everywhere($LIST, 'all nodes list it, in place of the namesake of a member that was down'), qr/"subenabled": true.*event r/, '... with its tables');

# ---- statements ----

$n2->sql(<<'END');
CREATE ROLE boss SUPERUSER LOGIN; CREATE ROLE heir SUPERUSER LOGIN; CREATE ROLE watcher LOGIN IN ROLE pg_monitor;
ALTER SUBSCRIPTION s OWNER TO boss;
COMMENT ON SUBSCRIPTION s IS 'a "b", c=d';
BEGIN;
ALTER SUBSCRIPTION s RENAME TO t; ALTER SUBSCRIPTION t SET (synchronous_commit = local);
SAVEPOINT a; ALTER SUBSCRIPTION t DISABLE; ROLLBACK TO a;
ALTER SUBSCRIPTION t RENAME TO s;
COMMIT;
END
$n3->sql('REASSIGN OWNED BY boss TO heir');
$n2->sql("\\c template1\nREASSIGN OWNED BY heir TO boss");
$n2->sql('REASSIGN OWNED BY heir TO boss');
is($n3->sql_after_barrier('SELECT subowner::regrole FROM pg_subscription'), 'boss', 'REASSIGN OWNED in each database reaches all nodes');
$n3->sql('REASSIGN OWNED BY boss TO heir; DROP ROLE boss; ALTER ROLE heir RENAME TO chief');
like($c->same_everywhere($LIST, 'other nodes alter it'), qr/"subenabled": true.*"local".*\|chief\|a "b", c=d\|/, '... as typed');
is(holder($n2), $n1, '... and it stays where it is');
is_deeply([ PaxosExtensions::dump_of($n3) =~ /^(CREATE SUBSCRIPTION s|ALTER SUBSCRIPTION s OWNER TO chief|COPY paxos\.replicated)/mg ],
	[ 'CREATE SUBSCRIPTION s', 'ALTER SUBSCRIPTION s OWNER TO chief' ], 'any node dumps it as one server does');
$n2->fails("CREATE SUBSCRIPTION s $FROM PUBLICATION p", '42710', qr/already exists/, 'its name is taken');
$n2->fails('ALTER SUBSCRIPTION s DISABLE', '42501', qr/must be owner/, 'only its owner alters it', user => 'watcher');
$n2->sql('GRANT SELECT ON ALL TABLES IN SCHEMA paxos TO watcher; ANALYZE paxos.replicated_subscription');
is($n2->sql(q{SELECT count(*) FROM pg_stats s WHERE s::text ~ 'sesame'}, user => 'watcher'), 0, 'statistics lack the password');
$n2->fails($_, '42501', qr/permission denied/, "the password is hidden: $_", user => 'watcher')
  for 'TABLE paxos.replicated_subscription', 'TABLE paxos.log_entry', 'SELECT subconninfo FROM pg_subscription';
unlike($n2->sql('TABLE paxos.log') . $n2->log_since(0) =~ s/^.*STATEMENT:.*$//mgr, qr/sesame/, 'the descriptions of the log lack it');

$n2->sql('SET paxos.ddl = tables; CREATE TABLE own (n int) USING heap; RESET paxos.ddl');
$old->sql('CREATE TABLE own (n int); CREATE PUBLICATION own FOR TABLE own');
$n2->fails('ALTER SUBSCRIPTION s ADD PUBLICATION own', '0A000', qr/fills local table "own"/, 'it cannot get a local table');
$n2->fails('BEGIN; ALTER SUBSCRIPTION s DISABLE; INSERT INTO own VALUES (1); COMMIT', '0A000', qr/local objects/, 'nor share a transaction with one');
$n2->fails("CREATE SUBSCRIPTION own $FROM PUBLICATION own", '0A000', qr/on this node only/, 'a subscription of local tables is local');
$n2->sql("SET paxos.ddl = tables; CREATE SUBSCRIPTION own $FROM PUBLICATION own");    # which finds no slot left over
is($n3->sql_after_barrier('SELECT subname FROM pg_subscription'), 's', '... and other nodes lack it');
$n2->sql('DROP SUBSCRIPTION own; DROP TABLE own');

$n2->sql('ALTER TABLE event ADD CHECK (n <> -7); ALTER SUBSCRIPTION s SET (disable_on_error)');
my $log = $n1->log_size;
$old->sql('INSERT INTO event VALUES (-7)');
ok($n3->poll_sql('SELECT NOT subenabled FROM pg_subscription'), 'disable_on_error reaches all nodes');
my ($lsn) = $n1->log_since($log) =~ m{finished at (\w+/\w+)};
$n3->sql("ALTER SUBSCRIPTION s SKIP (lsn = '$lsn'); ALTER SUBSCRIPTION s SET (disable_on_error = false); ALTER SUBSCRIPTION s ENABLE");
ok($n2->poll_sql('SELECT subskiplsn FROM pg_subscription', '0/0'), 'so does the end of SKIP');
arrives('and the subscription goes on', 'tick');
$old->sql('INSERT INTO event VALUES (-7)');
$lsn = $old->sql('SELECT pg_current_wal_insert_lsn()');
$n2->sql("ALTER SUBSCRIPTION s DISABLE; SELECT pg_replication_origin_advance('pg_' || oid, '$lsn') FROM pg_subscription; ALTER SUBSCRIPTION s ENABLE");
arrives('also when its origin is advanced on another node', 'tick');

# ---- defaults that only the subscriber has ----

$n1->sql('CREATE SEQUENCE ticket');
add_table('numbered', q{(n int, id int GENERATED ALWAYS AS IDENTITY, arrival bigserial, code text DEFAULT 'T' || nextval('ticket'))});
add_table('parted', '(n int, id bigint GENERATED BY DEFAULT AS IDENTITY) PARTITION BY RANGE (n)');
$n1->sql('CREATE TABLE rest PARTITION OF parted DEFAULT');
add_table('scarce', '(n int, id int GENERATED ALWAYS AS IDENTITY (MAXVALUE 101), down int GENERATED ALWAYS AS IDENTITY (INCREMENT -2 MINVALUE -202))');
add_table('given', q{(n int DEFAULT nextval('ticket'))});
$n1->sql('ALTER SUBSCRIPTION s REFRESH PUBLICATION');
await_copies($n1);
$n2->sql('INSERT INTO numbered (n) VALUES (0); INSERT INTO parted VALUES (0)');
$old->sql('INSERT INTO numbered SELECT generate_series(1, 1000); INSERT INTO parted VALUES (1)');
$old->sql('BEGIN; INSERT INTO numbered VALUES (1); INSERT INTO given VALUES (-1); INSERT INTO numbered VALUES (2); COMMIT');
$old->sql('INSERT INTO scarce VALUES (101)');
arrives('a value of the publisher stays', 'given');
is($n1->sql('SELECT count(DISTINCT id), min(down) FROM scarce'), '101|-201', 'a sequence is used to its end');
is($n1->sql(q{SELECT count(*), count(DISTINCT id), max(id), count(DISTINCT arrival), max(arrival), count(DISTINCT code), nextval('ticket') FROM numbered}),
	'1103|1103|1103|1103|1103|1103|1104', q{the copy, the changes and a client draw from the cluster's sequences});
is($n1->sql('SELECT count(DISTINCT id), max(id) FROM parted'), '102|102', '... also in a partitioned table');
$old->sql('BEGIN; TRUNCATE numbered RESTART IDENTITY; INSERT INTO numbered VALUES (1), (2); COMMIT');
arrives('RESTART IDENTITY', 'numbered');
is($n2->sql('INSERT INTO numbered (n) VALUES (3) RETURNING id'), 3, '... restarts them');

SKIP:
{
	skip 'needs PostgreSQL 16', 3 if $n1->sql('SHOW server_version_num') < 160000;
	$n2->fails('ALTER SUBSCRIPTION s SET (origin = none)', '0A000', qr/origin = none/, 'only the holder would know the origin');
	$n2->sql('ALTER SUBSCRIPTION s SET (streaming = parallel)');
	$old->sql('INSERT INTO numbered SELECT generate_series(1, 2000)');
	$n2->poll_sql('SELECT count(DISTINCT id) FROM numbered', 2003);
	arrives('a parallel apply worker', 'given');
	$n2->sql(q{CREATE ROLE reader LOGIN IN ROLE pg_create_subscription; GRANT CREATE ON DATABASE postgres TO reader});
	$n2->sql("CREATE SUBSCRIPTION mine $FROM PUBLICATION p WITH (connect = false, slot_name = NONE)", user => 'reader');
	is($n3->try('DROP SUBSCRIPTION mine', user => 'reader')->{err}, '', 'an ordinary role has one on all nodes');
}

# ---- the holder fails during an initial copy ----

my $holder = holder($n1);
my $blocker = begin_copy('begun', other_than($holder));
$holder->kill9;
$blocker->end;
await_copies(other_than($holder));
arrives('another node begins a copy anew', 'begun', 'given');
$holder->start;
ok($old->poll_sql($SLOTS, 1), '... and drops its former slot');

# The apply worker lets a copy catch up, so one that is stopped keeps it waiting when its rows are committed.
sub fail_after_copy
{
	my ($name, $what, $before_kill) = @_;
	my $node = holder($n1);
	my $copy = begin_copy($name, $node);
	my $worker = $node->sql('SELECT pid FROM pg_stat_subscription WHERE relid IS NULL');
	PaxosCluster::stand_still($worker);
	$copy->end;
	$_->poll_sql("SELECT srsubstate FROM pg_subscription_rel WHERE srrelid = '$name'::regclass", 'f') for $c->nodes;
	$before_kill->($node, $worker);
	$node->kill9;
	$old->sql("INSERT INTO $name VALUES (101)");
	await_copies(other_than($node));
	arrives($what, $name, 'begun');
	ok($old->poll_sql($SLOTS, 1), '... and leaves no slot');
	$node->start;
	return $c->await_followers;
}

# Stops the end of the copy when the log lacks it, or when only the node has not applied it.
sub stop_in_last_commit
{
	my ($process) = @_;
	return sub {
		my ($node, $worker) = @_;
		PaxosCluster::stand_still($node->worker_pid($process));
		kill 'CONT', $worker;
		$node->poll_sql(q{SET paxos.read_consistency = local;
			SELECT count(*) FROM pg_stat_activity WHERE backend_type LIKE 'logical%worker' AND wait_event_type = 'Extension'}, 1);
		other_than($node)->poll_sql(q{SELECT count(*) FROM pg_subscription_rel WHERE srsubstate = 'f'}, 0) if $process eq 'learner';
	};
}

fail_after_copy('copied', 'or finishes it', sub { });
fail_after_copy('almost', 'also if only the last commit is missing', stop_in_last_commit('proposer'));
fail_after_copy('done', 'or was made without its worker', stop_in_last_commit('learner'));

$holder = holder($n1);
add_table('unwanted', '(n int CHECK (n < 0))');
$holder->sql('ALTER SUBSCRIPTION s REFRESH PUBLICATION');
$old->poll_sql($SLOTS, 2);
$old->sql('ALTER PUBLICATION p DROP TABLE unwanted');
other_than($holder)->sql('ALTER SUBSCRIPTION s REFRESH PUBLICATION');
ok($old->poll_sql($SLOTS, 1), 'another node removes a table whose copy fails, with its slot');

# ---- snapshots ----

$n1->sql(q{CREATE SUBSCRIPTION gone CONNECTION '' PUBLICATION p WITH (connect = false, slot_name = NONE)});
$holder = holder($n1);
$c->misses_the_log(
	$holder,
	sub {
		$c->await_followers;
		other_than($holder)->sql(q{DROP SUBSCRIPTION gone; COMMENT ON SUBSCRIPTION s IS NULL;
			CREATE SUBSCRIPTION new CONNECTION '' PUBLICATION p WITH (connect = false, slot_name = NONE)});
		$old->sql('INSERT INTO copied VALUES (102)');
	});
my $n4 = $c->add_newcomer('n4', cut => 0);
like($c->same_everywhere($LIST, 'nodes get them with a snapshot'), qr/"new".*\n.*\|chief\|\|.*copied r/, '... with owner and tables');
$n4->sql('DROP SUBSCRIPTION new; ALTER SUBSCRIPTION s DISABLE; ALTER SUBSCRIPTION s ENABLE');
is(holder($n4), $n4, 'ENABLE makes its node the holder');
$old->sql('INSERT INTO copied VALUES (103)');
arrives('a new node continues', 'copied', 'given');

# ---- the end ----

$n4->sql('CREATE TABLE failing (n int CHECK (n < 0))');
$old->sql('CREATE TABLE failing AS SELECT 1 AS n; CREATE PUBLICATION failing FOR TABLE failing');
$n4->sql("CREATE SUBSCRIPTION failing $FROM PUBLICATION failing");
$n4->poll_sql(q{SELECT sync_error_count > 0 FROM pg_stat_subscription_stats WHERE subname = 'failing'});
is($n1->try('DROP SUBSCRIPTION failing')->{err} =~ s/^(NOTICE|LOCATION): .*\n?//mgr, '', 'DROP on another node');
is($old->sql($SLOTS), 1, 'another node drops one during its initial copy, with its slots');
is($c->same_everywhere('SELECT subname FROM pg_subscription', 'all nodes drop it'), 's', '... and only that');

$n1->sql('SELECT paxos_remove_member(' . $n4->id . ')');
$n4->poll_sql('SELECT state FROM paxos.status', 'removed');
$n4->sql('DROP EXTENSION paxos_ext CASCADE');
is($n4->sql('SELECT count(*) FROM pg_subscription'), 0, 'a removed node that drops the extension leaves the slot to the others');
$n4->stop;
for my $node ($n3, $n2)
{
	$n1->sql('SELECT paxos_remove_member(' . $node->id . ')');
	$node->stop;
}
$n1->sql('SELECT paxos_detach_database()');
$n1->sql('DROP EXTENSION paxos_ext');
$old->sql('INSERT INTO copied VALUES (104)');
arrives('a detached database keeps its subscription', 'copied', 'given');
done_testing();
