# Transactions of a publisher that have already arrived share a log entry (src/features/logical/group_commit.c).
# "event" has no key, so a transaction that is applied twice shows.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $old = PaxosCluster->new(nodes => 1, extension => 0,
	conf => "wal_level = logical\nshared_preload_libraries = ''\nlogical_decoding_work_mem = 64kB\nmax_prepared_transactions = 1")->node(1);
my $c = PaxosCluster->new(nodes => 3, conf => "wal_retrieve_retry_interval = 200ms\nmax_worker_processes = 16\nmax_prepared_transactions = 1");
my ($n1, $n2) = $c->nodes;
my $FROM = 'CONNECTION $$' . $old->conninfo . '$$';
my $APPLIER = q{SELECT pid FROM pg_stat_subscription WHERE subname = 's' AND relid IS NULL AND received_lsn IS NOT NULL};

$n1->sql('SELECT paxos_replicate_database()');
$_->sql(<<'END') for $old, $n1;
CREATE TABLE event (n int);
CREATE TABLE newest (n int PRIMARY KEY);
CREATE TABLE account (id int PRIMARY KEY);
CREATE TABLE audited (n int);
CREATE TABLE routed (n int);
CREATE TABLE outbox (id int PRIMARY KEY);
CREATE TABLE late (n int);
END
$old->sql('CREATE PUBLICATION p FOR TABLE event, newest, account, audited, routed, outbox');
$n1->sql("CREATE SUBSCRIPTION s $FROM PUBLICATION p WITH (copy_data = false, streaming = on, disable_on_error)");
$old->sql('INSERT INTO newest VALUES (0)');
$n1->poll_sql('SELECT n FROM newest', 0);

# Each moves the row of "newest", which it finds only if its predecessor was applied before it.
my $newest = 0;

sub events
{
	my ($n) = @_;
	return join '', map { $newest++; "BEGIN; INSERT INTO event VALUES ($newest); UPDATE newest SET n = $newest; COMMIT;\n" } 1 .. $n;
}

sub arrives
{
	my ($name, $node, @tables) = @_;
	$old->sql(events(1));
	$node->poll_sql('SELECT n FROM newest', $newest);
	my $rows = join ' UNION ALL ', map { "SELECT count(*), sum(hashtext(t::text)) FROM $_ t" } 'event', @tables;
	return is($node->sql($rows), $old->sql($rows), $name);
}

# The worker of node 1 finds the transactions of all scripts at once.  The publisher sends a keepalive after each script.
sub backlog
{
	my (@scripts) = @_;
	my $worker = PaxosCluster::poll('the worker runs', sub { $n1->sql($APPLIER) });
	PaxosCluster::stand_still($worker);
	for my $script (@scripts)
	{
		my $lsn = $old->sql("$script; SELECT pg_current_wal_flush_lsn()") =~ s/.*\n//sr;
		$old->poll_sql("SELECT sent_lsn >= '$lsn' FROM pg_stat_replication WHERE application_name = 's'");
	}
	return kill 'CONT', $worker;
}

sub entries { return $n1->sql_after_barrier(q{SELECT count(*) FROM paxos.log WHERE description LIKE 'transaction%'}) }

sub shares_entries
{
	my ($name, $script) = @_;
	my $before = entries();
	backlog($script);
	arrives("$name: each arrives once", $n1);
	return cmp_ok(entries() - $before, '<=', 20, '... and they share entries');
}

shares_entries('200 transactions', events(200));
shares_entries('with an origin',
	"SELECT pg_replication_origin_create('o'); SELECT pg_replication_origin_session_setup('o');" . events(100));
shares_entries('around TRUNCATE and a streamed transaction',
	events(30) . 'TRUNCATE event;' . events(30) . 'INSERT INTO event SELECT generate_series(1, 700);' . events(30));

# ---- an error ----

$n1->sql('INSERT INTO account VALUES (1)');
my $log = $n1->log_size;
my $before = events(20);
my $applied = $newest;
backlog($before . 'INSERT INTO account VALUES (1);' . events(20));
$n1->poll_sql('SELECT NOT subenabled FROM pg_subscription');
is($n1->sql('SELECT n FROM newest'), $applied, 'the transactions before a failing one are applied');
like($n1->log_since($log), qr/will restart to apply \d+ transactions one at a time/, '... after their group has failed');
my @lsns = $n1->log_since($log) =~ /finished at (\w+\/\w+)/g;
is(scalar @lsns, 1, '... and the error is reported once');
$n1->sql("ALTER SUBSCRIPTION s SKIP (lsn = '$lsns[0]'); ALTER SUBSCRIPTION s ENABLE");
arrives('SKIP leaves out that transaction alone', $n1);
is($n1->sql('SELECT apply_error_count FROM pg_stat_subscription_stats'), 1, 'one error is counted');

# ---- a lock ----

# No transaction of the publisher has both tables.  The worker looks for a deadlock only once, so the session would be the victim.
my $migration = $n1->session;
$migration->query('BEGIN; LOCK TABLE account');
backlog(events(2) . 'INSERT INTO account VALUES (3)');
$n1->poll_sql(q{SELECT count(*) FROM pg_locks WHERE relation = 'account'::regclass AND waitstart < now() - interval '1.5s'}, 1);
is($migration->query('LOCK TABLE newest; SELECT n FROM newest'), $newest, 'a member that waits for a lock does not hold up those before it');
$migration->query('COMMIT');
arrives('... and follows later', $n1, 'account');

# ---- those who could tell ----

$n1->sql(<<'END');
CREATE TABLE audit (xid xid8, timeout text DEFAULT current_setting('lock_timeout'));
CREATE FUNCTION route() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.audit VALUES (pg_current_xact_id()); RETURN NULL;
  EXCEPTION WHEN OTHERS THEN RETURN NULL; END';
CREATE TRIGGER a_route BEFORE INSERT ON routed FOR EACH ROW EXECUTE FUNCTION route();
ALTER TABLE routed ENABLE REPLICA TRIGGER a_route;
CREATE CONSTRAINT TRIGGER audit AFTER INSERT ON audited INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION route();
ALTER TABLE audited ENABLE ALWAYS TRIGGER audit;
SELECT paxos_record_changes('outbox', keep => '1 day');
END
backlog(events(3) . 'INSERT INTO audited VALUES (1);' x 5 . 'INSERT INTO routed VALUES (1);' x 5
	  . 'INSERT INTO outbox VALUES (1); DELETE FROM outbox;' x 5);
arrives('with triggers and a change feed', $n1, 'audited');
is($n1->sql('SELECT count(*), count(DISTINCT xid::text) FROM audit'), '10|10', 'a trigger sees each transaction by itself');
is($n1->sql('SELECT DISTINCT timeout FROM audit'), '0', '... and cannot catch the lock timeout of a group');
is($n1->sql(q{SELECT string_agg(op::text, '' ORDER BY position) FROM paxos_changes('outbox', (SELECT since FROM paxos.changes_kept)) WHERE op <> 'P'}),
	'ID' x 5, 'so does a change feed');

# ---- the synchronization of a table ----

my $load = $old->{cluster}->start_load(statement => 'INSERT INTO late SELECT $1::int + $2::int FROM pg_sleep(0.002) RETURNING true');
$old->sql('ALTER PUBLICATION p ADD TABLE late');
$n1->sql('ALTER SUBSCRIPTION s REFRESH PUBLICATION');
$n1->poll_sql(q{SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel});
$old->{cluster}->finish_load($load);
arrives('a table is added under load', $n1, 'late');

# ---- a local subscription, with two_phase and a local table ----

$old->sql('CREATE TABLE shared (n int); CREATE TABLE own (n int); CREATE PUBLICATION q FOR TABLE shared');
$n1->sql("CREATE TABLE shared (n int); SET paxos.ddl = tables; CREATE TABLE own (n int) USING heap;"
	  . "CREATE SUBSCRIPTION l $FROM PUBLICATION q WITH (copy_data = false, two_phase, enabled = false)");
$old->sql('INSERT INTO shared VALUES (1);' x 200);
$before = entries();
$n1->sql('ALTER SUBSCRIPTION l ENABLE');
$n2->poll_sql('SELECT count(*) FROM shared', 200);
cmp_ok(entries() - $before, '<=', 20, 'the transactions of a local subscription share entries');
$old->sql('ALTER PUBLICATION q ADD TABLE own');
$n1->sql('DROP SUBSCRIPTION l; SET paxos.ddl = tables;'
	  . "CREATE SUBSCRIPTION l $FROM PUBLICATION q WITH (copy_data = false, two_phase, enabled = false)");
$old->sql(('INSERT INTO shared VALUES (2);' x 3 . 'INSERT INTO own VALUES (1);') x 5
	  . q{BEGIN; INSERT INTO own VALUES (2); PREPARE TRANSACTION 'g'; COMMIT PREPARED 'g'; INSERT INTO shared VALUES (3)});
$log = $n1->log_size;
$n1->sql('ALTER SUBSCRIPTION l ENABLE');
$n1->poll_sql('SELECT count(*), (SELECT count(*) FROM own) FROM shared', '216|6');
unlike($n1->log_since($log), qr/ERROR|one at a time/, 'those of local tables stay apart');
$n1->sql('DROP SUBSCRIPTION l');

# ---- crashes ----

# The log decides a group, and its node dies before that can commit.
arrives('before a crash', $n1);
$n1->sql(q{ALTER SYSTEM SET deadlock_timeout = '10min'});    # for the last case, whose group must go on waiting
PaxosCluster::stand_still($n1->worker_pid('learner'));
backlog(events(20));
$n2->poll_sql('SELECT n > ' . ($newest - 20) . ' FROM newest');
$n1->kill9;
arrives('a group that the log has decided is not applied again', $n2);
$n1->start;
$c->await_followers;
$n1->sql('ALTER SUBSCRIPTION s DISABLE');
$old->poll_sql('SELECT NOT active FROM pg_replication_slots');
$n1->sql('ALTER SUBSCRIPTION s ENABLE');
arrives('the subscription moves back', $n1);

# The worker waits in the last member.  If it had answered the keepalives before that, the publisher would not send the others again.
my $sent = $old->sql('SELECT pg_current_wal_flush_lsn()');
$old->poll_sql("SELECT flush_lsn >= '$sent' FROM pg_stat_replication");
my $blocker = $n1->session;
$blocker->query('BEGIN; LOCK TABLE account');
backlog(events(1), events(1), 'INSERT INTO account VALUES (2)');
$n1->poll_sql(q{SELECT count(*) FROM pg_locks WHERE relation = 'account'::regclass AND NOT granted}, 1);
$n1->kill9;
arrives('an open group is not confirmed to the publisher', $n2, 'account');
$n1->start;
$c->await_equal;
done_testing();
