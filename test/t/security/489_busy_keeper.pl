# No role can keep a node from renewing its leases.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use Test::More;

# Between two renewals of its node's leases the keeper reads subscriptions, and the settings of their owners
# (feed/retention.c).  No role can make it wait for the former, or read the latter without limit.
run_case 'keeper reads', sub {
	my $c = shared_cluster(nodes => 1, conf => "log_lock_waits = on\ndeadlock_timeout = '10ms'\n");
	my ($node) = $c->nodes;
	$node->sql(q{CREATE ROLE mailer LOGIN; ALTER ROLE mailer SET paxos.change_hold_size = '2MB'});
	$node->sql('GRANT ALL ON paxos.subscription TO mailer');
	$node->sql('CREATE TABLE t (id int PRIMARY KEY, what text) USING paxos');
	my $since = $node->sql(q{SELECT paxos_record_changes('t', '1ms')});
	my $holder = $node->session;
	$holder->query('SELECT pg_advisory_lock(1)');

	# Does anybody wait for the lock of a statement while the keeper renews its leases twice?
	my sub is_waited_for
	{
		my ($statement) = @_;
		my $locker = $node->session;
		my $log = $node->log_size;
		is($locker->query("BEGIN; $statement"), '', $statement);
		my $beat = $node->sql('SELECT beat FROM paxos.keeper');
		$node->poll_sql("SELECT beat > $beat + 1 FROM paxos.keeper");
		$locker->query('ROLLBACK');
		return $node->log_since($log) =~ /still waiting for AccessShareLock/ ? 1 : 0;
	}

	ok(!is_waited_for('SET LOCAL ROLE mailer; LOCK TABLE paxos.subscription'), 'the keeper does not wait for subscriptions');

	# Any role can give itself a gigabyte of settings.
	$node->sql(q{DO $$BEGIN EXECUTE format('ALTER ROLE mailer SET DateStyle = %siso', repeat('iso, ', 90000)); END$$},
		user => 'mailer');
	my $toast = $node->sql(q{SELECT reltoastrelid::regclass FROM pg_class WHERE relname = 'pg_db_role_setting'});
	ok(!is_waited_for("REINDEX TABLE $toast"), 'the keeper does not read oversized settings');

	$node->sql("INSERT INTO paxos.subscription VALUES ('slow', $since)", user => 'mailer');
	$node->sql(q{INSERT INTO t SELECT i, (SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 2000)) FROM generate_series(1, 40) i});

	my sub read_changes { return $node->try("SELECT FROM paxos_changes('t', $since)")->{sqlstate} }

	PaxosCluster::poll('changes are deleted', sub { $node->sql(q{SELECT paxos_kv_put('time', '1')}); return read_changes() ne '00000' });
	is(read_changes(), '72000', 'they do not free the role from its limit');
};

# The notifier compares payloads by their bytes.  A collation of the C library can take a minute for two chosen ones,
# while the notifier neither renews leases nor watches the internal tables.
run_case 'notification order', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;

	# Not every system has a slow collation.  Without any, a comparison that needs one fails.
	$n2->sql(q{UPDATE pg_attribute SET attcollation = 0 WHERE attrelid = 'paxos.notification'::regclass AND attname IN ('channel', 'payload')});
	my $listener = $n2->session;
	$listener->query('LISTEN news');
	$n1->sql(q{SELECT pg_notify('news', p) FROM unnest('{a,A}'::text[]) p});
	$c->await_equal;
	$n2->poll_sql('SELECT count(*) = 0 FROM paxos.notification');
	like($listener->query('SELECT; SELECT'), qr/payload "a".*payload "A"/s, 'both are delivered');
	$listener->close;
};

# The learner has paxos.session locked while it applies DDL on a foreign key to it, for as long as the owner of the
# referencing table likes.  Other roles keep their locks meanwhile (paxos_scan_vouch() in leases/lease_scan.c).
run_case 'renewal during key ddl', sub {
	my $c = shared_cluster(nodes => 2, conf => "paxos.session_ttl = 4s\npaxos.statement_timeout = 60s");
	$c->await_followers;
	my ($n1, $n2) = $c->nodes;
	$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO bob') for $c->nodes;

	# It stands for a large table.  Workers have no client address.
	$n1->sql(<<~'SQL');
	GRANT REFERENCES ON paxos.session TO bob;
	SET paxos.ddl = 'all';
	CREATE FUNCTION slow(int) RETURNS int IMMUTABLE LANGUAGE plpgsql
		AS 'BEGIN PERFORM pg_sleep(5) WHERE inet_client_addr() IS NULL; RETURN $1; END';
	GRANT EXECUTE ON FUNCTION slow TO bob;
	SQL
	$n1->sql(<<~'SQL', user => 'bob');
	CREATE TABLE b (id int PRIMARY KEY, s int REFERENCES paxos.session ON DELETE CASCADE) USING paxos;
	INSERT INTO b VALUES (1, NULL);
	CREATE TABLE other (id int PRIMARY KEY) USING paxos;
	CREATE INDEX ON other (slow(id));
	SQL

	my sub keeps_lock
	{
		my ($name, $sql) = @_;
		my $holder = $n2->session(user => 'alice');
		$holder->query('SELECT pg_advisory_lock(1)');
		$n1->sql($sql, user => 'bob');
		$c->await_equal;
		is($n2->sql("SELECT count(*) FROM pg_stat_activity WHERE pid = $holder->{pid}"), 1, $name);
		$holder->close;
		return;
	}

	keeps_lock('a change of the type of the column',
		'BEGIN; ALTER TABLE b ALTER s TYPE bigint; INSERT INTO other VALUES (1); COMMIT');
	keeps_lock('a key that is dropped',
		'BEGIN; ALTER TABLE b DROP CONSTRAINT b_s_fkey; INSERT INTO other VALUES (2); COMMIT');
	$n1->sql('ALTER TABLE b ADD FOREIGN KEY (s) REFERENCES paxos.session ON DELETE CASCADE', user => 'bob');
	keeps_lock('a table that is dropped', 'BEGIN; DROP TABLE b; INSERT INTO other VALUES (3); COMMIT');
};

# The keeper renews all leases of its node, so it deletes the locks of ended sessions a little at a time, however
# many a role has taken (leases/lock_delay.c).
run_case 'many locks', sub {
	my $c = PaxosCluster->new(nodes => 1);
	my ($node) = $c->nodes;
	my $holder = $node->session;
	$holder->query('SELECT pg_advisory_lock(1)');

	# What paxos_session_open() and paxos_lock() leave behind when the client falls silent, without a command for each.
	my sub lose_sessions
	{
		my ($first, $last, $locks, $delay_ms) = @_;
		return $node->sql(<<~"SQL");
	SET allow_system_table_mods = on;
	BEGIN;
	INSERT INTO paxos.session SELECT s, 'client silent', 1, 0, false, 2000, 'alice' FROM generate_series($first, $last) s;
	INSERT INTO paxos.lock SELECT s, 'lock ' || l, 1000000000::bigint * s + l, 2147483647, 0, false, now(), NULL, $delay_ms
	FROM generate_series($first, $last) s, generate_series(1, $locks) l;
	COMMIT
	SQL
	}

	# ---- One session with many locks
	my $many = 3000;
	my $statistics = q{FROM pg_stat_all_tables WHERE relid = 'paxos.lock'::regclass};
	lose_sessions(1, 1, $many, 0);
	$node->poll_sql("SELECT n_tup_del >= $many $statistics");
	cmp_ok($node->sql("SELECT idx_tup_fetch $statistics"), '<', 8 * $many, 'locks are not all read again for each deletion');
	$node->poll_sql('SELECT count(*) FROM paxos.session WHERE id = 1', 0);

	# ---- Many sessions in one queue.  Each place has a delay, so the keeper has to find out whether it held the lock.
	lose_sessions(2, 8001, 1, 3_600_000);
	my $beat = $node->sql('SELECT beat FROM paxos.keeper');
	my $connected = "EXISTS (SELECT FROM pg_stat_activity WHERE pid = $holder->{pid})";
	$node->poll_sql("SELECT beat > $beat + 2 OR NOT $connected FROM paxos.keeper");
	is($node->sql("SELECT $connected"), 't', 'the holder of an advisory lock keeps its connection');
	is($node->sql('SELECT count(*) FROM paxos.lock WHERE delay_ms > 0'), 8000, 'and no delay is cut short');
};

# While the keeper is busy, the notifier sends one heartbeat at a time.  If a restart of the proposer loses that one,
# it sends another (leases/renew_ahead.c).
run_case 'heartbeat lost by proposer', sub {
	my $c = PaxosCluster->new(nodes => 2, conf => "autovacuum = off\npaxos.election_timeout = 10s\n");
	my $leader = $c->await_followers;
	my ($follower) = grep { $_ != $leader } $c->nodes;
	$leader->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY) USING paxos', q{SELECT paxos_record_changes('t', '1h')};
	$c->await_equal;

	# The keeper's scan of this table outlasts the test.
	$follower->bloat('paxos.subscription', 1000);
	is($c->await_followers, $leader, 'the leader has stayed');

	my $holder = $follower->session;
	$holder->query(q{SELECT paxos_session('20s')});
	my $connected = "EXISTS (SELECT FROM pg_stat_activity WHERE pid = $holder->{pid})";
	my $beat = '(SELECT beat FROM paxos.keeper WHERE node = ' . $follower->id . ')';
	$follower->poll_sql("SELECT $beat > 0");

	# The follower must not give up on the silent connection by itself.
	$follower->conf(q{paxos.election_timeout = '12s'});
	$follower->reload;

	# A linearizable read would need that connection.
	local $ENV{PGOPTIONS} = '-c paxos.read_consistency=local';

	# The next heartbeat is due within four seconds, and does not reach the leader's proposer.
	my $forwarder = $leader->sql(q{SELECT pid FROM pg_stat_activity WHERE application_name LIKE 'paxos forward%'});
	PaxosCluster::stand_still($forwarder);
	sleep 5;
	my $before = $follower->sql("SELECT $beat");
	$follower->sql('SELECT pg_terminate_backend(' . $follower->worker_pid('proposer') . ')');

	$follower->poll_sql("SELECT $beat > $before + 1 OR NOT $connected");
	is($follower->sql("SELECT $connected"), 't', 'the lease is renewed');
	kill 'CONT', $forwarder;
};

done_testing();
