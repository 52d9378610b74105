# Leases are renewed, and end, while the keeper reads large tables.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosLocks;
use Test::More;

# Leases are renewed, and expire, while the keeper scans a table that is full of dead rows (leases/renew_ahead.c).
run_case 'renewal with dead rows', sub {
	my $c = shared_cluster(nodes => 1, conf => "autovacuum = off\n");
	my ($node) = $c->nodes;
	$node->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY) USING paxos', q{SELECT paxos_record_changes('t', '1h')};

	# The keeper's scan of this table outlasts the test.
	$node->bloat('paxos.subscription', 1000);

	my $holder = $node->session;
	$holder->query(q{SELECT paxos_session('2s')});
	my $connected = "EXISTS (SELECT FROM pg_stat_activity WHERE pid = $holder->{pid})";
	my $start = $node->sql('SELECT now()');

	# More than one heartbeat can end.
	$node->sql(q{SELECT paxos_session_open('2s') FROM generate_series(1, 40)});
	$node->poll_sql(q{SELECT count(*) <= 1 FROM paxos.session WHERE ended = ''});
	$node->poll_sql("SELECT now() > '$start'::timestamptz + '6s' OR NOT $connected");
	is($node->sql("SELECT $connected"), 't', 'a short lease is renewed meanwhile');
	is($node->sql(q{SELECT count(*) FROM paxos.session WHERE ended = 'client silent'}),
		40, 'those of silent clients have ended, and the keeper has not got around to their rows');
};

# The notifier can end a lease while the keeper reads paxos.session.  What the keeper has read must not bring the
# guarantee back (leases/lease_table.c).
run_case 'lease ended during scan', sub {
	my $c = shared_cluster(nodes => 1, conf => "autovacuum = off\n");
	my ($node) = $c->nodes;

	# A scan is to take half of the time to live.
	$node->bloat('paxos.session', 1);
	my $began = PaxosCluster::now();
	$node->sql('SET max_parallel_workers_per_gather = 0; SELECT count(label) FROM paxos.session');
	$node->bloat('paxos.session', 1 + int(2 / (PaxosCluster::now() - $began)));

	my $client = $node->session;
	$client->query('SET enable_seqscan = off');
	my ($opened, $ended, $guaranteed) = (0, 0, 0);
	$began = PaxosCluster::now();
	while (PaxosCluster::now() < $began + 15 || $ended == 0 && PaxosCluster::now() < $began + 60)
	{
		$opened++;
		$client->query("SELECT paxos_session_open('4s', session => $opened), pg_sleep(0.1)");
		my ($n, $wrong) = split /\|/, $client->query(<<~"SQL");
	SELECT count(*), count(*) FILTER (WHERE paxos.session_vouched(id) > '0')
	FROM paxos.session WHERE id BETWEEN 1 AND $opened AND ended <> ''
	SQL
		$ended += $n;
		$guaranteed += $wrong;
	}
	cmp_ok($ended, '>', 0, 'leases of silent clients have ended');
	is($guaranteed, 0, 'none of them was guaranteed afterwards');
};

# The tables that refer to paxos.session, with their indexes, can be more than the server's lock table has room for.
# The search for an ended lease must not keep them all locked (leases/removal.c).
run_case 'many referring tables', sub {
	my $c = shared_cluster(nodes => 1, conf => "max_locks_per_transaction = 10\nmax_connections = 20\nautovacuum = off\n");
	$c->await_leader;
	my ($n) = $c->nodes;
	$n->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO alice, bob');
	$n->sql('GRANT INSERT, REFERENCES ON paxos.session TO alice, bob');
	my $key = 's bigint REFERENCES paxos.session ON DELETE CASCADE';
	$n->sql("CREATE TABLE alice (id int PRIMARY KEY, $key) USING paxos", user => 'alice');

	my $room = room_for_locks($n);
	my $columns = join ', ', map { "c$_ int UNIQUE" } 1 .. 50;
	my $bob = $n->session(user => 'bob');
	$bob->query("CREATE TABLE t$_ (id int PRIMARY KEY, $key, $columns) USING paxos") for 1 .. $room / 40;
	is($n->sql("SELECT count(*) > $room FROM pg_indexes WHERE schemaname = 'public'"), 't', 'the indexes do not all fit');
	my $log = $n->log_size;
	$n->sql($_, user => 'alice')
	  for q{SELECT paxos_session_open('1h', session => 1)}, 'INSERT INTO alice VALUES (1, 1)', 'SELECT paxos_session_close(1)';
	my $full = qr/out of shared memory/;
	PaxosCluster::poll('the lease is swept',
		sub { $n->log_since($log) =~ $full || $n->sql('SELECT count(*) FROM paxos.session') == 0 });
	unlike($n->log_since($log), $full, 'the lock table is not filled');
	is($n->sql('SELECT count(*) FROM alice'), 0, "another role's rows are deleted");
};

# Any number of ended sessions can wait for a locked table.  The keeper renews leases while it goes through them
# (leases/renew_ahead.c).
run_case 'renewal during sweep', sub {
	my $c = PaxosCluster->new(nodes => 1);
	my ($node) = $c->nodes;
	$node->sql('CREATE TABLE presence (id bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE) USING paxos');
	my $locker = $node->session;
	is($locker->query('BEGIN; LOCK TABLE presence'), '', 'a table that refers to sessions is locked');

	# What as many calls of paxos_session_open() and paxos_session_close() leave behind, without a command for each.
	my $log = $node->log_size;
	$node->sql(<<~'SQL');
	SET allow_system_table_mods = on;
	INSERT INTO paxos.session SELECT s, 'closed', 1, 0, false, 2000, 'role ' || s % 2 FROM generate_series(1, 300000) s
	SQL
	$node->sql(q{SELECT paxos_session_open('1h')});
	PaxosCluster::poll('the keeper has read them', sub { $node->log_since($log) =~ /ended sessions stay in paxos.session/ });

	my $holder = $node->session;
	$holder->query(q{SELECT paxos_session('2s')});
	my $connected = "EXISTS (SELECT FROM pg_stat_activity WHERE pid = $holder->{pid})";
	my $beat = $node->sql('SELECT beat FROM paxos.keeper');

	# Each new session makes the keeper read them all again.
	PaxosCluster::poll(
		'the lease has been renewed for three times its length, or is lost',
		sub {
			$node->sql(q{SELECT paxos_session_open('1h')});
			return $node->sql("SELECT beat > $beat + 15 OR NOT $connected FROM paxos.keeper") eq 't';
		});
	is($node->sql("SELECT $connected"), 't', 'a short lease is renewed meanwhile');
};

# The keeper renews leases while it measures the recorded changes that a subscription holds, however many there are
# (leases/renew_ahead.c).
run_case 'renewal during trim', sub {
	my $c = PaxosCluster->new(nodes => 1, conf => "paxos.change_hold_size = '1MB'\n");
	my ($node) = $c->nodes;
	$node->sql("CREATE TABLE $_ (id int PRIMARY KEY) USING paxos") for qw(t other);
	my $since = $node->sql(q{SELECT paxos_record_changes('t', '1ms')});
	$node->sql("INSERT INTO paxos.subscription VALUES ('slow', $since)");
	my $holder = $node->session;
	$holder->query(q{SELECT paxos_session('2s')});
	my $connected = "EXISTS (SELECT FROM pg_stat_activity WHERE pid = $holder->{pid})";

	# 600 old transactions of 20,000 rows each.  They share their rows, which saves writing them all.
	my $log = $node->log_size;
	$node->sql(<<~"SQL");
	SET allow_system_table_mods = on;
	INSERT INTO paxos.change (table_id, position, number, op, log_time_us, rows)
	SELECT table_id, -1, n, 'I'::"char", 1, NULL FROM paxos.recorded, generate_series(1, 20000) n
	UNION ALL
	SELECT table_id, since + n, 0, 'S', 1, -1 FROM paxos.recorded, generate_series(1, 600) n
	SQL

	# The learner needs a lock that the keeper holds while it trims, and must get it even if the keeper awaits a beat.
	$node->poll_sql(qq{SELECT count(*) > 0 OR (SELECT since > $since FROM paxos.recorded) FROM pg_locks JOIN pg_stat_activity USING (pid)
		WHERE relation = 'paxos.recorded'::regclass AND (wait_event IN ('PaxosCommand', 'Extension') OR now() > xact_start + '1s')});
	is($node->try(q{SELECT paxos_record_changes('other', '1h')})->{sqlstate}, '00000', 'a definition interrupts the trimming');

	PaxosCluster::poll('the changes have been measured', sub { $node->log_since($log) =~ /"slow" must resynchronize/ });
	is($node->sql("SELECT $connected"), 't', 'a short lease is renewed meanwhile');
};

done_testing();
