# Leases and locks belong to their role and connection, and end with them.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use Test::More;

# A role that may not take advisory locks cannot hold the lock of paxos.connection_lock either.
run_case 'connection lock', sub {
	my $c = shared_cluster(nodes => 1);
	my ($node) = $c->nodes;
	my $held = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()";

	$node->sql("CREATE ROLE app LOGIN; ALTER ROLE app SET paxos.connection_lock = 'migrate'");
	is($node->sql($held, user => 'app'), 1, 'by default every role can');
	$node->sql('REVOKE EXECUTE ON FUNCTION pg_advisory_lock(bigint) FROM PUBLIC');
	$node->fails($held, '42501', qr/pg_advisory_lock/, 'but not without EXECUTE on pg_advisory_lock()', user => 'app');
};

# A connection that ends while it waits for a lock withdraws its request, however long the name is (session/wait.c).
# Otherwise its lease would get the lock, and block those behind it without anybody knowing.
run_case 'withdrawal of long name', sub {
	my $c = shared_cluster(nodes => 1);
	my ($node) = $c->nodes;
	my ($holder, $lease) = map { $node->sql(q{SELECT paxos_session_open('1h')}) } 1, 2;

	for my $length (10, 1000)
	{
		my $name = "repeat('n', $length)";
		my $requests = "SELECT count(*) FROM paxos.lock WHERE name = $name";
		my $waiter = $node->session;

		$node->sql("SELECT paxos_lock($name, session => $holder)");
		$waiter->ask("SELECT paxos_lock($name, '10min', $lease)");
		$node->poll_sql($requests, 2);
		$node->sql("SELECT pg_terminate_backend($waiter->{pid}, 60000)");
		is($node->sql_after_barrier($requests), 1, "a name of $length bytes");
	}
};

# A superuser can release any lock, also if the role of its lease does not exist (may_release() in leases/lock.c).
run_case 'lock of missing role', sub {
	my $c = shared_cluster(nodes => 1);
	$c->await_leader;
	my ($n) = $c->nodes;
	$n->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT INSERT ON paxos.session, paxos.lock TO PUBLIC');

	$n->sql(q{SELECT paxos_session_open('1 day', session => 1)}, user => 'bob');
	my $token = $n->sql(q{SELECT paxos_lock('leader', session => 1, delay => '1h')}, user => 'bob');
	$n->sql('DROP ROLE bob');
	$n->sql('SELECT paxos_session_close(1)');

	my $take = q{SELECT paxos_lock('leader', '0') IS NOT NULL};
	is($n->sql($take, user => 'alice'), 'f', 'the delay of the lock outlasts its role');
	$n->fails("SELECT paxos_unlock($token)", '42501', qr/Another role/, 'an ordinary role cannot end it', user => 'alice');
	is($n->try("SELECT paxos_unlock($token)")->{out}, 't', 'a superuser can');
	is($n->sql($take, user => 'alice'), 't', 'and the lock is free');
};

# A role's leases are limited by its own paxos.max_sessions_per_role, whichever role has logged in.
run_case 'limit of other role', sub {
	my $c = shared_cluster(nodes => 1, conf => "paxos.max_sessions_per_role = 4\n");
	my ($node) = $c->nodes;
	$node->sql(<<~'END');
	CREATE ROLE alice LOGIN;
	CREATE ROLE bob LOGIN;
	CREATE ROLE carol LOGIN;
	CREATE ROLE pool LOGIN IN ROLE bob;
	ALTER ROLE bob SET paxos.max_sessions_per_role = 1;
	ALTER ROLE carol SET paxos.max_sessions_per_role = 6;
	GRANT CREATE ON SCHEMA public TO alice, bob;
	END
	$node->sql('GRANT INSERT ON paxos.session TO alice, bob');
	$node->sql("CREATE FUNCTION lease_of_$_() RETURNS bigint SECURITY DEFINER LANGUAGE sql AS \$\$SELECT public.paxos_session_open('1h')\$\$", user => $_)
	  for qw(alice bob);

	my sub close_all
	{
		$node->sql('SELECT paxos_session_close(id) FROM paxos.session');
		$node->poll_sql('SELECT count(*) FROM paxos.session', 0);
		return;
	}

	# How many of eight calls succeed.
	my sub opens
	{
		my ($user, $sql) = @_;
		my $count = grep { $node->try($sql, user => $user)->{ok} } 1 .. 8;
		close_all();
		return $count;
	}

	is(opens('alice', 'SELECT lease_of_bob()'), 1, 'the limit of a role holds in its function');
	is(opens('pool', q{SET ROLE bob; SELECT paxos_session_open('1h')}), 1, 'and after SET ROLE');
	is(opens('carol', 'SELECT lease_of_alice()'), 4, "a caller's higher limit does not replace that of the server");

	# ---- nor does a lower one, for a call that is under way
	$node->sql('SELECT lease_of_alice()', user => 'alice');
	my ($alice, $bob) = map { $node->session(user => $_) } qw(alice bob);
	$node->held_back(sub {
		$alice->ask('SELECT lease_of_alice()');
		$node->poll_sql("SELECT wait_event_type FROM pg_stat_activity WHERE pid = $alice->{pid}", 'Extension');
		$bob->ask('SELECT lease_of_alice()');
		PaxosCluster::poll('the second call has been checked', sub {
			$bob->answered || $node->sql("SELECT wait_event_type FROM pg_stat_activity WHERE pid = $bob->{pid}") eq 'Extension';
		});
	});
	like($alice->answer, qr/^\d+$/, "a caller's lower limit does not make the owner's own call fail");
	$bob->answer;
	close_all();

	# ---- the usual precedence
	$node->sql('ALTER DATABASE postgres SET paxos.max_sessions_per_role = 3');
	is(opens('carol', 'SELECT lease_of_alice()'), 3, 'the setting of the database comes before that of the server');
	$node->sql('ALTER ROLE bob IN DATABASE postgres SET paxos.max_sessions_per_role = 2');
	is(opens('carol', 'SELECT lease_of_bob()'), 2, "and a role's setting in the database before all others");
};

# An exiting session cannot be canceled or terminated.  So it must not wait for the log while it drops its temporary
# objects, whatever paxos.fence is set to (src/features/leases/fence.c).
run_case 'fence at exit', sub {
	my ($n) = shared_cluster(nodes => 1, conf => 'autovacuum = off')->nodes;
	$n->sql('CREATE ROLE app LOGIN');
	$n->sql(q{SELECT paxos_session_open('1h', session => 1)});
	my %tokens = (held => $n->sql(q{SELECT paxos_lock('job', session => 1)}), unknown => 77);

	for my $kind (sort keys %tokens)
	{
		my $s = $n->session(user => 'app');
		is($s->query("CREATE TEMP TABLE scratch (); SET paxos.statement_timeout = 0; SET paxos.fence = $tokens{$kind}"), '', "a token that is $kind");
		$n->held_back(sub {
			$s->close;
			ok(eval { PaxosCluster::poll('its exit', sub { !kill 0, $s->{pid} }, 30) }, '... the session ends without the apply worker');
		});
		is($n->sql(q{SELECT count(*) FROM pg_class WHERE relpersistence = 't'}), 0, '... and drops its table');
	}
};

# A client chooses the number of its lease, and can take one that a connection has lost.  That connection must not
# mistake the new lease for its own.
run_case 'reused lease numbers', sub {
	my $c = PaxosCluster->new(nodes => 3, relay => 1);
	$c->await_followers;
	my $leader = $c->leader;
	my ($node, $third) = grep { $_ != $leader } $c->nodes;
	$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN') for $c->nodes;
	$leader->sql(<<~'SQL');
	GRANT INSERT, SELECT ON paxos.session, paxos.lock TO alice, bob;
	CREATE TABLE t (id int PRIMARY KEY) USING paxos;
	GRANT ALL ON t TO bob;
	SQL

	my sub lease_of_bob { return $node->sql_after_barrier(q{SELECT id FROM paxos.session WHERE role = 'bob' AND ended = ''}, user => 'alice') }

	my sub reuse
	{
		my ($where, $id) = @_;
		$where->sql('SELECT paxos_barrier()');
		$where->poll_sql("SELECT count(*) FROM paxos.session WHERE id = $id", 0);
		return $where->sql("SELECT paxos_session_open('1 day', session => $id)", user => 'alice');
	}

	# The lease ends and the connection stays, as when its node has been cut off for a while.
	my sub lose_to_alice
	{
		my $id = lease_of_bob();
		$node->sql("SELECT paxos_session_close($id)");
		return reuse($node, $id);
	}

	# ---- advisory locks
	my $bob = $node->session(user => 'bob');
	$bob->query('SELECT pg_advisory_lock(1), pg_advisory_unlock(1)');
	my $id = lose_to_alice();
	$bob->query('SELECT pg_advisory_lock(1)');
	is($node->sql('SELECT role FROM paxos.locks'), 'bob', 'an advisory lock is taken with a new lease');
	is($node->sql("SELECT paxos_session_close($id)", user => 'alice'), 't', "the other role's lease is intact");
	is($leader->sql('SELECT pg_try_advisory_lock(1)'), 'f', 'and its end does not release the lock');
	$bob->close;
	$node->poll_sql('SELECT count(*) FROM paxos.session', 0);

	# ---- paxos_session()
	$bob = $node->session(user => 'bob');
	$bob->query('SET paxos.session_loss = keep; SELECT paxos_session()');
	$id = lose_to_alice();
	like($bob->query(q{SELECT paxos_lock('a')}), qr/55000: session $id has ended/, 'a connection learns that its lease has ended');
	$bob->close;
	$node->sql("SELECT paxos_session_close($id)");
	$node->poll_sql('SELECT count(*) FROM paxos.session', 0);

	$bob = $node->session(user => 'bob');
	$bob->query('SET paxos.session_loss = keep; SELECT paxos_session()');
	$id = lose_to_alice();
	my $token = $node->sql("SELECT paxos_lock('a', session => $id)", user => 'alice');
	like($bob->query("SELECT paxos_unlock($token)"), qr/42501/, 'it cannot release the locks of the new lease');
	is($bob->query('SELECT paxos_session_close()'), 'f', 'nor close it');
	$bob->close;
	$node->sql("SELECT paxos_session_close($id)");

	# ---- a node that lags still takes the number for that of the role's own lease
	$third->sql(q{SELECT paxos_session_open('1 day', session => 7)}, user => 'bob');
	my @calls = ('paxos_session_close(7)', 'paxos_session_keep(7)', q{paxos_lock('b', session => 7)});
	my @callers = map { $node->session(user => 'bob') } @calls;
	$_->query('SELECT paxos_barrier()') for @callers;
	$node->held_back(
		sub {
			$third->sql('SELECT paxos_session_close(7)', user => 'bob');
			reuse($third, 7);
			$callers[$_]->ask("SELECT $calls[$_]") for 0 .. $#calls;
			$node->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE usename = 'bob' AND state = 'active' AND wait_event_type = 'Extension'}, scalar @calls);
		});
	$_->answer for @callers;
	is($third->sql_after_barrier('SELECT role, ended, node FROM paxos.session WHERE id = 7'), 'alice||' . $third->id, 'the new lease is neither closed nor moved');
	is($third->sql('SELECT count(*) FROM paxos.lock WHERE session = 7'), 0, 'and has no lock');
	$_->close for @callers;
	$third->sql('SELECT paxos_session_close(7)');

	# ---- a write that is sent under an advisory lock, and arrives after the lock was lost
	$bob = $node->session(user => 'bob');
	$bob->query(q{SET paxos.session_ttl = '3s'; SELECT pg_advisory_lock(2)});
	$id = lease_of_bob();
	$c->cut([ $node->id ], [ $leader->id, $third->id ]);
	$bob->ask('INSERT INTO t VALUES (1)');
	reuse($leader, $id);
	is($leader->sql('SELECT pg_try_advisory_lock(2)'), 't', 'another connection has had the lock');
	$c->heal;
	PaxosCluster::poll('the node is back', sub { $node->try('INSERT INTO t VALUES (2) ON CONFLICT DO NOTHING')->{ok} });
	is($node->sql('SELECT array_agg(id) FROM t'), '{2}', 'the late write is fenced');
};

# Clients choose the numbers of their leases.  What was meant for a lease that is gone must not affect the next one
# with its number.
run_case 'late lease commands', sub {
	my $c = PaxosCluster->new(nodes => 3, relay => 1);
	$c->await_followers;
	my $leader = $c->leader;
	my ($node, $third) = grep { $_ != $leader } $c->nodes;
	$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN') for $c->nodes;
	$leader->sql('GRANT INSERT, SELECT ON paxos.session, paxos.lock TO alice, bob');

	my sub reuse
	{
		my ($id) = @_;
		$leader->poll_sql("SELECT count(*) FROM paxos.session WHERE id = $id", 0);
		return $leader->sql("SELECT paxos_session_open('1 day', session => $id)", user => 'alice');
	}

	# ---- the node catches up after the privileges were checked, and before the command is made
	$leader->sql(q{SELECT paxos_lock('a', session => paxos_session_open('1 day', session => 1))});
	$node->sql_after_barrier(q{SELECT paxos_session_open('1 day', session => 7)}, user => 'bob');
	my $bob = $node->session(user => 'bob');
	$bob->query('SELECT paxos_barrier()');
	$node->held_back(
		sub {
			$leader->sql('SELECT paxos_session_close(1), paxos_session_close(7)');
			reuse(7);
			$leader->sql(q{SELECT paxos_lock('a', session => 7, value => '"alice"')}, user => 'alice');
			$bob->ask(q{SELECT paxos_lock('a', '0', session => 7, value => '"bob"')});
			$node->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE usename = 'bob' AND state = 'active' AND wait_event_type = 'Extension'}, 1);
		});
	like($bob->answer, qr/42501/, "a lock is not requested under another role's lease");
	is($leader->sql_after_barrier('SELECT role, held, value FROM paxos.locks'), 'alice|t|"alice"', "that role's lock is as it was");
	$bob->close;
	$leader->sql('SELECT paxos_session_close(7)');

	# ---- a connection closes its own lease under another role
	$bob = $node->session;
	my $id = $bob->query('SELECT paxos_session()');
	is($bob->query('SET ROLE bob; SELECT paxos_session_close()'), 't', 'a connection closes its lease, whatever its role is by then');
	$bob->close;

	# ---- a keeper's command that ends a lease arrives late
	$node->poll_sql('SELECT count(*) FROM paxos.session', 0);
	$bob = $node->session(user => 'bob');
	$id = $bob->query(q{SELECT paxos_session('1 day')});
	$c->cut([ $node->id ], [ $leader->id, $third->id ]);
	$bob->close;
	$node->poll_sql(q{SELECT count(*) FROM paxos.activity JOIN pg_stat_activity USING (pid) WHERE backend_type = 'paxos keeper'}, 1);
	$leader->sql("SELECT paxos_session_close($id)");
	reuse($id);
	$c->heal;
	PaxosCluster::poll('the node is back', sub { $node->try(q{SELECT paxos_kv_put('k', '1')})->{ok} });
	is($node->sql_after_barrier("SELECT role, ended FROM paxos.session WHERE id = $id"), 'alice|', 'the new lease lives');
};

# Code that runs as another role gets no lasting power over the lease of the connection, and maintenance gets none at all.
run_case 'lease of connection', sub {
	my $c = PaxosCluster->new(nodes => 1);
	my ($node) = $c->nodes;
	my %alice = (user => 'alice');
	$node->sql('CREATE ROLE alice LOGIN; GRANT CREATE ON SCHEMA public TO alice');
	$node->sql('GRANT SELECT, INSERT ON paxos.session, paxos.lock TO alice');
	$node->sql(<<~'END', %alice);
	CREATE FUNCTION lease() RETURNS bigint SECURITY DEFINER LANGUAGE sql AS 'SELECT public.paxos_session()';
	CREATE MATERIALIZED VIEW opens USING heap AS SELECT paxos_session() WITH NO DATA;
	CREATE MATERIALIZED VIEW closes USING heap AS SELECT paxos_session_close() WITH NO DATA;
	CREATE MATERIALIZED VIEW locks USING heap AS SELECT paxos_lock('forged') WITH NO DATA;
	CREATE MATERIALIZED VIEW unlocks USING heap AS SELECT paxos_unlock(token) FROM paxos.locks WITH NO DATA;
	END

	# ---- a SECURITY DEFINER function opens the lease for its caller
	my $admin = $node->session;
	my $lease = $admin->query('SELECT lease()');
	my $token = $admin->query(q{SELECT paxos_lock('admin')});
	$node->fails("SELECT paxos_unlock($token)", '42501', qr/permission denied for session/, "its owner cannot release the caller's locks", %alice);
	$node->fails("SELECT paxos_session_close($lease)", '42501', qr/permission denied for session/, 'nor terminate the caller', %alice);
	is($node->sql("SELECT paxos_holds($token)"), 't', 'the lock is held');
	$node->sql("SELECT paxos_session_close($lease)");

	# ---- maintenance
	$admin = $node->session;
	like($admin->query('REFRESH MATERIALIZED VIEW opens'), qr/42501.*security-restricted/, 'maintenance does not open the lease');
	$token = $admin->query(q{SELECT paxos_lock('admin')});
	like($admin->query("REFRESH MATERIALIZED VIEW $_"), qr/42501/, "nor use it: $_") for qw(locks unlocks closes);
	is($node->sql("SELECT paxos_holds($token)"), 't', 'the lock is held');
	is($node->try('SELECT paxos_session(); REFRESH MATERIALIZED VIEW opens', %alice)->{err}, '', "the owner's own lease can be used");

	# ---- the lease of advisory locks
	$node->sql(q{ALTER SYSTEM SET paxos.advisory_locks = cluster; ALTER SYSTEM SET autovacuum_naptime = 1; SELECT pg_reload_conf()});
	$node->sql(<<~'END', %alice);
	CREATE FUNCTION lock_for_a_day(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS
	$$BEGIN PERFORM set_config('paxos.session_ttl', '1d', true), pg_advisory_xact_lock(77); RETURN $1; END$$;
	CREATE TABLE analyzed (a int) USING heap;
	INSERT INTO analyzed SELECT generate_series(1, 100);
	CREATE INDEX ON analyzed (lock_for_a_day(a));
	INSERT INTO analyzed SELECT generate_series(1, 100)
	END
	$node->poll_sql(q{SELECT last_autoanalyze IS NOT NULL FROM pg_stat_user_tables WHERE relname = 'analyzed'});
	unlike($node->log_since(0), qr/invalid role OID/, 'autovacuum can take an advisory lock');
	$admin = $node->session;
	$admin->query('ANALYZE analyzed; SELECT pg_advisory_lock(1)');
	is($node->sql("SELECT ttl_ms * interval '1 ms' = current_setting('paxos.session_ttl')::interval FROM paxos.session WHERE label = 'advisory locks of process $admin->{pid}'"),
		't', "maintenance does not choose the time to live of the connection's locks");
	$admin->close;

	# ---- leaving
	$node->sql('GRANT EXECUTE ON FUNCTION paxos_leave_cluster TO alice');
	is($node->try('SELECT paxos_leave_cluster(force => true)', %alice)->{err}, '', 'EXECUTE is enough to leave the cluster');
	$node->sql('DROP EXTENSION paxos_ext CASCADE');
	PaxosCluster::poll('a database without the extension has the errors of PostgreSQL',
		sub { $node->try('TABLE missing')->{sqlstate} eq '42P01' });
};

done_testing();
