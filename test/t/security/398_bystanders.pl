# A session that blocks a node, or DDL of another role, does not cost others their sessions.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosWire;
use Test::More;

# DDL on one role's foreign key to paxos.session does not end the sessions of others that have used that table, even
# if they cannot be canceled (paxos_lock_for_ddl).
run_case 'readers of leases', sub {
	local $SIG{PIPE} = 'IGNORE';
	my $c = shared_cluster(nodes => 2, conf => "paxos.session_ttl = 1min\n");
	my ($n1, $n2) = $c->nodes;
	my $key = 'lease bigint CONSTRAINT k REFERENCES paxos.session ON DELETE CASCADE';
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql($_)
	  for 'CREATE ROLE alice LOGIN', 'CREATE ROLE bob LOGIN', 'GRANT CREATE ON SCHEMA public TO alice, bob',
	  'GRANT CREATE ON DATABASE ' . $n1->sql('SELECT current_database()') . ' TO bob',
	  'GRANT SELECT, INSERT, REFERENCES ON paxos.session, paxos.lock TO alice, bob';
	$n1->sql("CREATE TABLE worker ($key); CREATE TABLE data (n int)", user => 'alice');

	# Returns a session that has an advisory lock, has used paxos.session, and waits for its client.
	my sub start_copy
	{
		my ($node, $lock) = @_;
		my $session = $node->session(user => 'alice');
		my $pid = $session->query('SELECT pg_backend_pid()');
		$session->query("BEGIN; SELECT pg_advisory_lock($lock); INSERT INTO worker VALUES (paxos_session()); SELECT count(*) FROM paxos.locks");
		print { $session->{to} } "COPY data FROM STDIN;\n1\n";
		$session->{to}->flush;
		$node->poll_sql("SELECT state = 'active' AND wait_event = 'ClientRead' FROM pg_stat_activity WHERE pid = $pid");
		return $session;
	}

	my $table = "CREATE TABLE s.t (n int, $key)";
	my $parent = 'CREATE TABLE s.p (LIKE s.t) PARTITION BY LIST (n)';
	my $attach = 'ALTER TABLE s.p ATTACH PARTITION s.t DEFAULT';
	my $heirs = 'CREATE TABLE s.p (n int); CREATE TABLE s.t () INHERITS (s.p)';
	my $lock = 0;
	for my $case (
		['SELECT', $table],
		[$table, 'DROP TABLE s.t'],
		[$table, 'BEGIN; DROP TABLE s.t; COMMIT'],
		[$table, 'BEGIN; INSERT INTO s.t SELECT generate_series(1, 200000); ALTER TABLE s.t DROP CONSTRAINT k; COMMIT'],
		[$table, 'ALTER TABLE s.t DROP CONSTRAINT k'],
		[$table, 'ALTER TABLE s.t DROP lease'],
		[$table, 'ALTER TABLE s.t ALTER lease TYPE bigint USING lease + 0'],
		[$table, 'ALTER TABLE s.t DROP CONSTRAINT k, ADD FOREIGN KEY (lease) REFERENCES paxos.session ON DELETE SET NULL'],
		[$table, 'ALTER TABLE s.t ADD other bigint REFERENCES paxos.session ON DELETE SET NULL'],
		[$table, 'ALTER TABLE s.t ALTER CONSTRAINT k DEFERRABLE'],
		[$table, 'DROP SCHEMA s CASCADE'],
		['CREATE DOMAIN s.d bigint; ' . ($table =~ s/bigint/s.d/r), 'DROP DOMAIN s.d CASCADE'],
		["$table; $parent", $attach],
		["$table; $parent; $attach", 'DROP TABLE s.p'],
		["$table; $parent; $attach", 'ALTER TABLE s.p DETACH PARTITION s.t'],
		[$heirs, "ALTER TABLE s.p ADD $key"],
		[$heirs, "ALTER TABLE s.t ADD $key"],
		[$heirs, "ALTER TABLE s.p DROP n, ADD $key"],
		['SELECT', "BEGIN; $table; SELECT format('COMMENT ON TABLE s.t IS %L', repeat('x', 300000)) \\gexec\nCOMMIT"],
		['SELECT', "BEGIN; $table; DROP TABLE s.t; COMMIT"])
	{
		my ($setup, $ddl) = @$case;
		$n1->sql("DROP SCHEMA IF EXISTS s CASCADE; CREATE SCHEMA s; $setup", user => 'bob');
		my $session = start_copy($n2, ++$lock);
		is($n1->try("SET client_min_messages = error; SET statement_timeout = '30s'; $ddl", user => 'bob')->{err}, '', $ddl =~ s/\n/ /r);
		$c->await_equal;
		print { $session->{to} } "\\.\n";
		is(eval { $session->query("ROLLBACK; SELECT pg_advisory_unlock($lock)") } // $@, 't', 'the other role keeps its lock');
		$session->close;
	}

	# Nor does the trial on the origin wait for them, with everybody else behind it (src/features/ddl/trial/effect.c).
	for my $ddl ('DROP TABLE s.t', 'DROP SCHEMA s CASCADE')
	{
		$n1->sql("DROP SCHEMA IF EXISTS s CASCADE; CREATE SCHEMA s; $table", user => 'bob');
		my $session = start_copy($n1, ++$lock);
		is($n1->try("SET lock_timeout = '10s'; $ddl", user => 'bob')->{sqlstate}, '00000', "$ddl beside a reader on its node");
		print { $session->{to} } "\\.\n";
		is($session->query("ROLLBACK; SELECT pg_advisory_unlock($lock)"), 't', 'which keeps its lock');
		$session->close;
	}
	$n1->sql('CREATE SCHEMA s');

	# The apply worker holds SHARE ROW EXCLUSIVE while a stopped process delays it, and needs ACCESS EXCLUSIVE next.
	$n1->sql("$table; CREATE TABLE s.busy (n int)");
	my ($stopped, $reader) = ($n2->session, $n2->session(user => 'alice'));
	my $pid = $stopped->query('BEGIN; LOCK s.busy IN ACCESS SHARE MODE; SELECT pg_backend_pid()');
	$reader->query('SET paxos.read_consistency = local; BEGIN; SELECT count(*) FROM paxos.session');
	PaxosCluster::stand_still($pid);
	my $migration = $n1->start_sql("SET paxos.row_locks = local; BEGIN; CREATE TABLE s.new ($key); DROP TABLE s.busy; DROP TABLE s.t; COMMIT");
	my $locks = q{SET paxos.read_consistency = local; SELECT count(*) > 0 FROM pg_locks WHERE relation = 'paxos.session'::regclass};
	$n2->poll_sql("$locks AND mode = 'ShareRowExclusiveLock' AND granted");
	$reader->ask('DELETE FROM paxos.session');
	$n2->poll_sql("$locks AND pid = $reader->{pid} AND NOT granted");
	kill 'CONT', $pid;
	like($reader->answer, qr/40001/, 'a reader that waits for the apply worker is canceled');
	ok($n1->finish_sql($migration)->{ok}, 'and the DDL commits');
	$_->close for $stopped, $reader;
	$c->await_equal;
};

# A session that ignores the learner's cancel does not get those of other roles terminated, and a role
# cannot keep the learner out with new sessions (src/log/session/blockers.c).  Locks are local, so that DDL does not wait for them.
run_case 'bystanders', sub {
	my $c = shared_cluster(nodes => 2, conf => 'paxos.row_locks = local');
	my ($n1, $n2) = $c->nodes;
	$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN') for $c->nodes;
	$n1->sql($_) for 'CREATE TABLE t (n int) USING paxos', 'GRANT SELECT ON t TO alice, bob';
	$c->await_equal;

	# Locks the table and keeps it locked, although it is canceled.
	my $ignore = 'EXCEPTION WHEN query_canceled OR others THEN END';
	my $stubborn = "DO 'BEGIN LOOP BEGIN LOCK t IN ACCESS SHARE MODE; LOOP BEGIN PERFORM pg_sleep(600); $ignore; END LOOP; $ignore; END LOOP; END'";

	my sub start_repeating
	{
		my ($user, $sql) = @_;
		return $n2->start_sql("\\set ON_ERROR_STOP off\n" . ($sql x 20_000), user => $user);
	}

	my sub await_sleeping
	{
		my ($user, $count) = @_;
		$n2->poll_sql("SELECT count(*) = $count FROM pg_stat_activity WHERE usename = '$user' AND wait_event = 'PgSleep'");
		return;
	}

	# Returns the number of sessions.
	my sub terminate
	{
		my ($user) = @_;
		return $n2->sql("SELECT count(pg_terminate_backend(pid, 60000)) FROM pg_stat_activity WHERE usename = '$user'");
	}

	my @readers = map { start_repeating('alice', "SELECT count(*), pg_sleep(0.01) FROM t;\n") } 1 .. 3;
	my $blocker = $n2->start_sql($stubborn, user => 'bob');
	await_sleeping('alice', 3);
	await_sleeping('bob', 1);
	$n1->sql('ALTER TABLE t ADD a int');
	$c->await_equal;
	like($n2->finish_sql($blocker)->{err}, qr/57P01/, 'the session that blocks is terminated');
	is(terminate('alice'), 3, 'the others are not');
	$n2->finish_sql($_) for @readers;

	# A stopped process keeps the learner waiting, while others come and go.
	my $stopped = $n2->session;
	my $pid = $stopped->query('BEGIN; LOCK t IN ACCESS SHARE MODE; SELECT pg_backend_pid()');
	my $long = 'SELECT count(*), pg_sleep(600) FROM t';
	my $early = $n2->start_sql($long, user => 'alice');
	await_sleeping('alice', 1);
	PaxosCluster::stand_still($pid);
	my $drop = $n1->start_sql('DROP TABLE t');
	is($n2->finish_sql($early)->{sqlstate}, '40001', 'a long statement is canceled');
	like($n2->try($stubborn, user => 'bob')->{err}, qr/57P01/, 'a session that comes later and blocks is terminated');
	my %next = map { $_ => $n2->start_sql($long, user => $_) } qw(alice bob);
	is($n2->finish_sql($next{bob})->{sqlstate}, '57P01', 'and so is the next one of its role');
	like($n2->finish_sql($next{alice})->{sqlstate}, qr/^(?:40001|57P03)$/, 'but not of another');
	kill 'CONT', $pid;
	ok($n1->finish_sql($drop)->{ok}, 'the table is dropped');
	$stopped->close;
	$c->await_equal;
};

# A client that stops reading cannot stop its node.  PostgreSQL ignores SIGTERM while it sends an error, which it does
# before it releases the locks.  So does a session that commits a write set.
run_case 'client that does not read', sub {
	my $c = PaxosCluster->new(nodes => 2, conf => "paxos.statement_timeout = 20s\nlog_min_messages = log\n");
	$c->await_followers;
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');

	$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
	$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
	$n1->sql('CREATE TABLE mine (id int PRIMARY KEY, v int) USING paxos', %app);
	$n1->sql('INSERT INTO mine VALUES (1, 0)', %app);

	# The message of its error is larger than the buffers of a connection.
	$n1->sql("CREATE DOMAIN loud AS int CHECK (repeat('x', 30000000 + VALUE)::int > 0)", %app);
	$c->await_equal;

	my $id = 0;

	# Sends $sql and reads nothing.  Once that has blocked the session, node 2 runs $elsewhere with local locks, and node 1 must commit.
	my sub gets_past
	{
		my ($name, $sql, $elsewhere) = @_;
		my $client = PaxosWire->new($n1, %app);
		$client->say(PaxosWire::message('Q', "$sql\0"));
		my $running = "SELECT FROM pg_stat_activity WHERE pid = $client->{pid}";
		my $stalled = "SELECT NOT EXISTS ($running AND wait_event IS DISTINCT FROM 'ClientWrite')";

		# The first waits end when the kernel enlarges the buffers.
		PaxosCluster::poll('the session stalls', sub { $n1->sql("$stalled; SELECT pg_sleep(0.5); $stalled") !~ /f/ });
		$n2->sql("SET paxos.row_locks = local; $elsewhere") if defined $elsewhere;
		$id++;
		my $r = $n1->try("SET lock_timeout = '20s'; BEGIN; INSERT INTO t VALUES ($id); COMMIT");
		is($r->{err}, '', $name);
		close $client->{socket};
		$n1->poll_sql("SELECT NOT EXISTS ($running)");
		$c->await_equal;
		return;
	}

	gets_past('the apply worker gets a row', 'BEGIN; UPDATE mine SET v = -1; SELECT 1::loud', 'UPDATE mine SET v = 1');
	gets_past('the apply worker gets a table', 'BEGIN; SELECT FROM mine; SELECT 1::loud', 'ALTER TABLE mine ADD w int');

	# The constant is checked after the table has been locked, and before the privileges are.
	gets_past('an internal table becomes free', "CREATE RULE r AS ON INSERT TO paxos.window DO SELECT '{1}'::loud[]");

	# The first message of this is the trace of NOTIFY during the commit, with the long CALL as its context.
	$n1->sql(<<~'END', %app);
	CREATE PROCEDURE commits(padding text) LANGUAGE plpgsql AS $$ BEGIN
		UPDATE mine SET v = v + 1;
		NOTIFY x;
		SET LOCAL trace_notify = on;
		SET LOCAL client_min_messages = debug1;
		COMMIT;
	END $$
	END
	gets_past('a commit ends', q{DO $$ BEGIN CALL commits('} . 'x' x 30_000_000 . q{'); END $$});
	like(join('', $n1->log_since(0)), qr/disconnecting the client of process \d+, which blocks a commit/, 'at the cost of its client');
	is($n1->sql('SELECT v FROM mine'), $n2->sql('SELECT v FROM mine'), 'and takes effect on both nodes');

	my $slow = PaxosWire->new($n1, %app);
	$slow->say(PaxosWire::message('Q', "BEGIN; SELECT FROM mine; SELECT 1::loud\0"));
	$n1->poll_sql("SELECT wait_event FROM pg_stat_activity WHERE pid = $slow->{pid}", 'ClientWrite');
	$n2->sql('UPDATE mine SET v = 0');
	$c->await_equal;
	is(join(' ', ($slow->until_ready)[ -2, -1 ]), 'ERROR 22P02 E', "a client that is in nobody's way keeps its connection");
};

done_testing();
