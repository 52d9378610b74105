# Full queues, lag, and large or canceled requests do not hold up other sessions.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use Test::More;

# The plan of a statement with FOR UPDATE is searched while its table is locked.  That must not take exponential time.
run_case 'nested row locks', sub {
	my $c = shared_cluster(nodes => 1);
	$c->await_leader;
	my ($node) = $c->nodes;
	$node->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
	$node->sql('INSERT INTO t VALUES (1)');

	# Each sub-select refers to the one around it.
	my $query = '1';
	$query = "(SELECT s$_.id + $query FROM (SELECT s@{[ $_ - 1 ]}.id OFFSET 0) s$_)" for reverse 1 .. 29;
	is($node->try("SET statement_timeout = '5s'; SELECT $query FROM t s0 FOR UPDATE")->{out}, 30,
		'deeply nested sub-selects beside FOR UPDATE');
};

# Transactions that fill the memory of the row lock manager do not affect small transactions of other roles, and
# larger ones still work.
#
# Fails if no room is reserved for the first locks of a transaction (row_locks/transaction.c).
run_case 'row lock memory', sub {
	my $c = shared_cluster(nodes => 2);
	my ($near, $far) = $c->nodes;
	$_->sql('CREATE ROLE greedy') for $c->nodes;
	$near->sql($_) for 'CREATE TABLE hoard (id int PRIMARY KEY) USING paxos', 'GRANT ALL ON hoard TO greedy',
	  'CREATE TABLE job (id int PRIMARY KEY, n int NOT NULL DEFAULT 0) USING paxos',
	  'INSERT INTO job SELECT generate_series(1, 200)';
	$c->await_equal;

	my @greedy = map { $near->session } 0 .. 7;
	my $said = '';
	$said .= $greedy[$_]->query("SET ROLE greedy; BEGIN; INSERT INTO hoard SELECT $_ * 4000 + generate_series(1, 4000)") for 0 .. 7;
	is($said, '', 'one role asks for 32,000 row locks');

	my ($first, $second) = ($near->session, $far->session);
	$_->query(q{SET lock_timeout = '10s'}) for $first, $second;
	is($first->query('BEGIN; UPDATE job SET n = 1 WHERE id <= 20'), '', 'another role locks some rows');
	is($second->query('BEGIN; UPDATE job SET n = 2 WHERE id > 180; COMMIT'), '', 'which does not block other rows on another node');
	is($first->query('UPDATE job SET n = n + 10; COMMIT'), '', 'a transaction with more rows escalates');
	is($c->same_everywhere('SELECT sum(n) FROM job', 'the rows'), 2060, 'and all changes count');
};

# A canceled query leaves no attempt to connect to another member behind (src/log/net/login.c).
run_case 'abandoned login', sub {
	my $c = shared_cluster(nodes => 2, conf => "paxos.connect_timeout = 60s\n");
	my ($n1, $n2) = $c->nodes;
	$n1->sql('CREATE ROLE eve LOGIN');
	my $eve = $n1->session(user => 'eve');
	my $postmaster = $n2->postmaster_pid;

	my sub threads
	{
		my @threads = glob "/proc/$eve->{pid}/task/*";
		return scalar @threads;
	}

	kill 'STOP', $postmaster;
	$eve->ask('SELECT FROM paxos.member_reports()');
	PaxosCluster::poll('the session connects', sub { threads() == 2 });
	$n1->sql("SELECT pg_cancel_backend($eve->{pid})");
	like($eve->answer, qr/57014/, 'the query is canceled');
	my $has_ended = eval { PaxosCluster::poll('the thread ends', sub { threads() == 1 }, 10) };
	kill 'CONT', $postmaster;
	ok($has_ended, 'its login ends long before the timeout');
};

# Releases of advisory locks neither hold up the learner, nor give up too much while it lags (src/features/leases/advisory.c).
run_case 'release during lag', sub {
	my $c = shared_cluster(nodes => 2, conf => "paxos.session_ttl = 10min\n");
	my $n2 = $c->await_followers;
	my ($n1) = grep { $_ != $n2 } $c->nodes;
	$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');

	# ---- A downgrade whose result is late
	my $s = $n1->session;
	$s->query('SELECT pg_advisory_lock(0), pg_advisory_lock_shared(0)');
	$n1->held_back(sub {
		$s->query('SELECT pg_advisory_unlock(0)');
		$s->query(q{SET statement_timeout = '10s'});
		is($s->query('SELECT pg_advisory_xact_lock_shared(0)'), '', 'a lock that is still shared needs no request');
	});
	$s->query('RESET statement_timeout; BEGIN; SELECT pg_advisory_xact_lock(0)');
	is($n2->sql('SELECT pg_try_advisory_xact_lock_shared(0)'), 'f', '... can be upgraded');
	$s->query('ROLLBACK');
	is($n2->sql('SELECT pg_try_advisory_xact_lock(0), pg_try_advisory_xact_lock_shared(0)'), 'f|t', '... and is then shared again');

	# ---- A local lock on the same key does not stand in for a release or an upgrade whose result is unknown
	my sub locally { return "SET paxos.advisory_locks = local; SELECT $_[0]; RESET paxos.advisory_locks"; }
	my $other = $n2->session;
	$s->query('SELECT pg_advisory_lock(-1)');
	$n1->held_back(sub { $s->query('SELECT pg_advisory_unlock(-1); ' . locally('pg_advisory_lock_shared(-1)')) });
	$other->query('SELECT pg_advisory_lock(-1)');
	$s->query('SELECT paxos_barrier()');
	is($s->query('SELECT pg_try_advisory_xact_lock_shared(-1), pg_try_advisory_xact_lock(-1)'), 'f|f', 'a released lock is not taken for a shared one');

	$_->query('SELECT pg_advisory_lock_shared(-2)') for $s, $other;
	$s->query(locally('pg_advisory_lock(-2)'));
	$s->ask('SELECT pg_advisory_lock(-2)');
	my $requests = q{SELECT count(*) FROM paxos.lock WHERE name LIKE '%(-2)%'};
	$n1->poll_sql("SELECT ($requests) = 3");
	my $proposer = $n1->worker_pid('proposer');
	PaxosCluster::stand_still($proposer);
	$other->query('SELECT pg_advisory_unlock_shared(-2)');
	$n1->poll_sql("SELECT waits_for IN ('queue', 'leader') FROM paxos.activity WHERE pid = $s->{pid}");
	$n1->sql("SELECT pg_cancel_backend($s->{pid})");
	like($s->answer, qr/57014/, 'an upgrade is canceled before it is sent');
	kill 'CONT', $proposer;
	$s->query('SELECT 1');
	$other->query('SELECT pg_advisory_lock_shared(-2)');
	is($s->query('SELECT pg_try_advisory_xact_lock(-2)'), 'f', '... and does not count');
	$_->query('SELECT pg_advisory_unlock_all()') for $s, $other;

	# ---- Each cursor has a resource owner, and each attempt to release waits for half a second
	$s->query(join ';', 'SELECT pg_advisory_lock(0); BEGIN; SELECT pg_advisory_xact_lock(1)', map { "DECLARE c$_ CURSOR FOR SELECT 1" } 1 .. 100);
	my $began = PaxosCluster::now();
	$n1->held_back(sub { $s->query('ROLLBACK') });
	cmp_ok(PaxosCluster::now() - $began, '<', 25, 'a rollback does not wait once for each cursor');

	# ---- A lock in each savepoint of a transaction that blocks the learner
	$s->query(join ';', 'BEGIN; TABLE t', map { "SAVEPOINT s; SELECT pg_advisory_xact_lock($_)" } 1 .. 200);
	$n2->sql('SET paxos.row_locks = local; TRUNCATE t');
	is($n1->try(q{SET statement_timeout = '20s'; SELECT paxos_barrier()})->{err}, '', 'the node goes on');
	$n2->poll_sql('SELECT count(*) <= 1 FROM paxos.lock');
};

# A statement that is canceled, waits or cannot succeed costs other roles nothing (src/log/net/login.c, src/features/keyed/plan.c,
# src/entry/hooks/dispatch.c).
run_case 'effects of failed statements', sub {
	my $c = shared_cluster(nodes => 2, database => 'shop');
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$_->sql('CREATE ROLE app LOGIN; ALTER DATABASE shop OWNER TO app; CREATE SCHEMA s AUTHORIZATION app') for $n1, $n2;

	# ---- the connections that a statement has opened ----

	# Does the called backend exit while it waits for the blocker?  On a slow machine it may not get that far in time.
	my sub exits_while_waiting
	{
		my ($node, $blocker, $sql) = @_;
		for my $try (1 .. 5)
		{
			my $holder = $node->session(%app);
			my $from = $node->log_size;
			$holder->query("BEGIN; $blocker" =~ s/\#/$try/r);
			$n1->try("SET paxos.ddl = 'all'; SET statement_timeout = 500;\n$sql" =~ s/\#/$try/r, %app);
			$node->poll_sql(q{SELECT count(*) = 0 FROM pg_stat_activity WHERE application_name ^@ 'paxos_ext ' AND state = 'active'});
			$holder->close;
			return 1 if $node->log_since($from) =~ /FATAL: +connection to client lost\n.*CONTEXT: +while inserting index tuple/;
		}
		return 0;
	}

	ok(exits_while_waiting($n2, 'CREATE TYPE s.x# AS (a int)', 'CREATE TYPE s.x# AS (a int)'), 'a canceled advance check leaves no backend waiting');

	# ---- an INSERT with more rows than can be locked singly ----

	$n1->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos', 'INSERT INTO t VALUES (0, 0)', 'GRANT INSERT ON t TO app';
	$c->await_equal;
	my ($first, $second) = map { $_->session(%app) } $n1, $n2;
	$second->query('PREPARE large AS INSERT INTO t VALUES ' . join(', ', map { "($_, 0)" } 1 .. 4200) . '; EXPLAIN EXECUTE large');
	$first->query('BEGIN; INSERT INTO t VALUES (4200, 0)');
	$second->ask('EXECUTE large');
	$n2->poll_sql("SELECT paxos_is_blocked($second->{pid})");
	is($n1->try(q{SET lock_timeout = '10s'; BEGIN; UPDATE t SET n = 1 WHERE id = 0; COMMIT})->{err},
		'', 'a large INSERT that waits for a key does not block the writers of other rows');
	is($first->query('ROLLBACK') . $second->answer, '', '... and succeeds');
	$n1->sql('CREATE TABLE stamped (id int PRIMARY KEY, at bigint DEFAULT paxos_position()) USING paxos; GRANT INSERT ON stamped TO app');
	is($first->query('INSERT INTO stamped (id) VALUES ' . join(', ', map { "($_)" } 1 .. 4200)), '', 'so does one that needs positions');
	$_->close for $first, $second;

	# ---- statements that need the database for themselves ----

	my $workers = q{SELECT string_agg(pid::text, ' ' ORDER BY pid) FROM pg_stat_activity WHERE backend_type IN ('paxos proposer', 'paxos learner')};
	my $before = $n1->sql($workers);
	$n1->fails('CREATE DATABASE copy TEMPLATE shop', '42501', qr/permission denied/, 'the owner needs CREATEDB for a copy', %app);
	$n1->fails('DO $$ BEGIN DROP DATABASE shop; END $$', '25001', qr/from a function/, 'a function cannot drop the database', %app);
	$n1->fails('DROP DATABASE shop', '55006', qr/currently open/, 'nor can a session that is connected to it', %app);
	is($n1->sql($workers), $before, 'none has ended the workers');

	my $named = $n1->session(%app);
	$named->query(q{SET application_name = 'paxos node'});
	my $copy = $n1->start_sql('CREATE DATABASE copy TEMPLATE shop', database => 'postgres');
	is($n1->finish_sql($copy)->{sqlstate}, '55006', 'a session with the name of a node is not ended as one');
};

# Locks are requested and released although the queue of commands is full, or stands still (src/log/session/wait.c).
run_case 'crowded queue', sub {
	my $c = PaxosCluster->new(nodes => 2, conf => "paxos.queue_memory = 8MB\npaxos.compression = off\npaxos.session_ttl = 10min\n");
	my $leader = $c->await_followers;
	my ($n) = grep { $_ != $leader } $c->nodes;
	$n->sql('CREATE TABLE t (id int PRIMARY KEY, v text) USING paxos');
	my $holder = $n->session;
	$holder->query('SELECT pg_advisory_lock(0)');

	# ---- Large commands wait in the queue, and a request overtakes them.
	my $lease = $n->sql(q{SELECT paxos_session_open('10min')});

	# The keeper has sent its first heartbeat and write set, whose results it would wait for.
	$n->sql(q{SELECT paxos_session_close(paxos_session_open('10min'))});
	$n->poll_sql('SELECT count(*) = 2 FROM paxos.session');
	my @keepers = map { $_->worker_pid('keeper') } $n, $leader;
	PaxosCluster::stand_still(@keepers);
	$n->sql("SELECT paxos_session_close($lease)");

	my $learner = $n->worker_pid('learner');
	PaxosCluster::stand_still($learner);
	my @writers = map { $n->start_sql("INSERT INTO t VALUES ($_, repeat('x', 900000))") } 1 .. 16;
	$n->poll_sql(q{SELECT count(*) = 16 FROM pg_stat_activity WHERE query ^@ 'INSERT' AND wait_event_type = 'Extension'});
	$leader->poll_sql('SELECT count(*) >= 5 FROM t');
	push @writers, $n->start_sql('INSERT INTO t VALUES (17)');
	$n->poll_sql(q{SELECT count(*) = 17 FROM pg_stat_activity WHERE query ^@ 'INSERT' AND wait_event_type = 'Extension'});
	is($n->sql(q{SELECT count(*) FROM paxos.activity WHERE waits_for = 'queue'}), 12, 'paxos.activity includes the sessions that wait for room');
	$holder->ask('SELECT pg_advisory_lock(1)');
	$leader->poll_sql('SELECT count(*) = 2 FROM paxos.lock');
	is($leader->sql('SELECT count(*) FROM t'), 5, 'only 4 MB of commands are ahead of a request for a lock');

	kill 'CONT', $keepers[0];
	$leader->poll_sql("SELECT count(*) = 0 FROM paxos.session WHERE id = $lease");
	is($leader->sql('SELECT count(*) FROM t'), 5, "... or of the keeper's write set");
	kill 'CONT', $keepers[1];

	my $large = q{INSERT INTO t VALUES (0, repeat('x', 900000))};

	# With cluster-wide locks, a session waits for the learner of a node that is fit.
	my $impatient = 'SET paxos.row_locks = local; SET paxos.statement_timeout = 100';
	$n->fails("$impatient; $large", '53400', qr/queue of the replicated log is full/, 'the wait for room ends');
	$n->fails("SET statement_timeout = 500; $large", '57014', qr/statement timeout/, '... and can be canceled');
	$n->fails("$impatient; DELETE FROM t WHERE id = 0", '57P03', qr/still applying earlier commands/, 'a small write does not overtake');
	kill 'CONT', $learner;
	is($holder->answer, '', 'the lock is granted');
	is(join('', map { $n->finish_sql($_)->{err} } @writers), '', 'all writes succeed, although they exceed paxos.queue_memory');

	# ---- A session that is idle after its commit
	$holder->query('BEGIN; SELECT pg_advisory_xact_lock(i) FROM generate_series(101, 150) i');
	my $proposer = $n->worker_pid('proposer');
	PaxosCluster::stand_still($proposer);
	$holder->query('COMMIT');
	kill 'CONT', $proposer;
	$leader->poll_sql('SELECT count(*) < 52 FROM paxos.lock');
	is($leader->sql('SELECT count(*) FROM paxos.lock'), 2, 'all locks of the transaction are released');
};

# LOCK TABLE searches each view once, however many paths lead to it (src/features/table_locks/statement.c).
run_case 'lock nested views', sub {
	my $c = PaxosCluster->new(nodes => 2, conf => "paxos.ddl = 'all'\n");
	my ($n1, $n2) = $c->nodes;
	$n1->sql('CREATE TABLE t (n int) USING paxos; CREATE VIEW v0 AS TABLE t');
	$n1->sql(sprintf 'CREATE VIEW v%1$d AS SELECT a.n FROM v%2$d a, v%2$d b', $_, $_ - 1) for 1 .. 14;
	$c->await_followers;
	$c->await_equal;
	my $session = $n1->session;
	is($session->query('BEGIN; LOCK v14'), '', 'the view is locked');
	is($n2->try('BEGIN; LOCK t IN ACCESS SHARE MODE NOWAIT')->{sqlstate}, '55P03', 'and so is its table on the other node');
	my ($peak_kb) = PaxosCluster::Node::slurp("/proc/$session->{pid}/status") =~ /VmHWM:\s*(\d+)/;
	cmp_ok($peak_kb, '<', 120_000, 'with little memory');
	$session->close;
};

# A session counts as a node's only if its role is one for nodes, whatever its application_name (src/features/guard/reserve.c).
run_case 'reserved application name', sub {
	my $c = PaxosCluster->new(nodes => 3, prepare => sub { $_[0]->conf('paxos.witness = on') if $_[0]->id == 3 });
	my ($n, undef, $witness) = $c->nodes;
	$_->sql('CREATE ROLE alice LOGIN') for $c->nodes;
	$witness->sql(q{CREATE FUNCTION banned() RETURNS boolean SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN EXISTS (TABLE paxos.kv); END'});
	$n->sql('SELECT paxos_replicate_new_objects()');

	for my $name ('paxos x', 'paxos_ext x')
	{
		my %alice = (user => 'alice', name => $name);
		like($witness->try('SELECT banned()', %alice)->{err}, qr/is closed on this server/, "\"$name\" does not read the empty tables of a witness");
		is($n->sql('SHOW paxos.ddl', %alice), 'database', 'it gets the defaults of the database');
		is($n->sql('SHOW paxos.ddl', user => 'node', name => $name), 'tables', 'a member of paxos_peer does not');
	}
};

done_testing();
