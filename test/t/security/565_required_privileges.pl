# Statements and keyed operations need the privileges that PostgreSQL requires, also after a wait.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# A table that is given by its OID needs USAGE on its schema, as it does in the equivalent SQL statement.
run_case 'closed schema', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	$n->sql($_) for 'CREATE ROLE app LOGIN', 'CREATE SCHEMA closed', 'CREATE TABLE closed.t (id int PRIMARY KEY, v int) USING paxos',
	  'INSERT INTO closed.t VALUES (1, 42)', 'CREATE VIEW opened AS SELECT * FROM closed.t', 'GRANT ALL ON closed.t TO app', 'GRANT ALL ON opened TO app';
	my $t = $n->sql(q{SELECT 'closed.t'::regclass::oid});
	my @calls = (
		qq{paxos_txn('[{"table": "$t", "key": {"id": 1}, "where": {"v": 42}}]', '[]', '[]')},
		qq{paxos_cas($t, '{"id": 1}', '{"v": 42}', '{"v": 43}')},
		qq{paxos_update_if($t, '{"id": 1}', '{"v": 44}', '{}')},
		qq{paxos_insert_if_not_exists($t, '{"id": 2}')},
		qq{paxos_upsert($t, '{"id": 3}')},
		qq{paxos_delete_if($t, '{"id": 3}', '{}')});

	$n->fails("SELECT $_", '42501', qr/permission denied for schema closed/, s/\(.*/() is refused/r, user => 'app') for @calls;
	is($n->sql('UPDATE opened SET v = v WHERE id = 1 RETURNING v', user => 'app'), '42', 'a view needs no USAGE on the schema of its table');
	$n->sql('GRANT USAGE ON SCHEMA closed TO app');
	$n->sql("SELECT $_", user => 'app') for @calls;
	is($n->sql('SELECT * FROM closed.t ORDER BY id'), "1|44\n2|", 'with USAGE the calls succeed');
};

# As in PostgreSQL, the owner of a table needs no SELECT privilege to create an index (src/features/indexes/origin.c).
run_case 'index without select', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	$n->sql('CREATE ROLE app LOGIN; CREATE ROLE other LOGIN; GRANT CREATE ON SCHEMA public TO app, other');
	$n->sql('CREATE TABLE t (id int PRIMARY KEY, v int) USING paxos', user => 'app');
	$n->sql('REVOKE SELECT ON t FROM app', user => 'app');
	is($n->try('CREATE INDEX ON t (v)', user => 'app')->{err}, '', 'the owner creates an index');
	like($n->try('CREATE INDEX ON t (v)', user => 'other')->{err}, qr/must be owner/, 'another role cannot');
};

# CREATE INDEX on a partitioned table needs CREATE on the schemas of the partitions that get an index.  The origin must
# check that itself: there may be no other member to ask.
run_case 'index in closed schema', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n1) = $c->nodes;
	my %alice = (user => 'alice');
	$n1->sql('CREATE ROLE alice LOGIN; CREATE SCHEMA closed; GRANT ALL ON SCHEMA public, closed TO alice');
	my %tables = (here => 'heap', everywhere => 'paxos');
	for my $t (sort keys %tables)
	{
		$n1->sql($_, %alice)
		  for "SET default_table_access_method = $tables{$t}; CREATE TABLE $t (id int PRIMARY KEY, v int) PARTITION BY LIST (id)",
		  "CREATE TABLE closed.$t PARTITION OF $t DEFAULT";
	}
	$n1->sql('REVOKE CREATE ON SCHEMA closed FROM alice');
	for my $t (sort keys %tables)
	{
		like($n1->try("CREATE INDEX ON $t (v)", %alice)->{err}, qr/permission denied for schema closed/, "an index for a partition, $tables{$t}");
		ok($n1->try("CREATE INDEX ON ONLY $t (v)", %alice)->{ok}, "none for the partition, $tables{$t}");
	}
};

# DDL that has waited for a lock needs its privileges afterwards, as in PostgreSQL (src/features/privileges/issuer_rights.c).
run_case 'privileges after wait', sub {
	my ($n) = shared_cluster(nodes => 1)->nodes;
	$n->sql(<<~'SQL');
	CREATE ROLE app LOGIN;
	CREATE ROLE owners;
	GRANT CREATE ON SCHEMA public TO app;
	CREATE TABLE t (id serial PRIMARY KEY) USING paxos;
	SQL

	# Returns the answer to app's statement.  That waits for the transaction with $held, which ends with $then.
	my sub delayed
	{
		my ($held, $statement, $then) = @_;
		my ($admin, $app) = ($n->session, $n->session(user => 'app'));
		$admin->query("BEGIN; $held");
		$app->ask($statement);
		$n->poll_sql("SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
			  . " OR (pid = $app->{pid} AND state = 'active' AND wait_event_type = 'Extension' AND query LIKE '%record_changes%')");
		$admin->query("$then; COMMIT");
		my $answer = $app->answer;
		$_->close for $admin, $app;
		return $answer;
	}

	my $key = 'CREATE TABLE k (a int REFERENCES t) USING paxos';
	for my $case (
		[ 'TRIGGER', 'CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()' ],
		[ 'REFERENCES', $key ],
		[ 'REFERENCES (id)', $key ])
	{
		my ($privilege, $ddl) = @$case;
		$n->sql("GRANT $privilege ON t TO app");
		is(delayed('LOCK t IN ROW EXCLUSIVE MODE', "BEGIN; $ddl", 'SELECT'), '', "$privilege suffices after a wait");
		like(delayed('LOCK t IN ROW EXCLUSIVE MODE', "BEGIN; $ddl", 'REVOKE ALL ON t FROM app'), qr/42501/, 'unless it has been revoked');
	}
	for my $mode ('SET paxos.row_locks = local; BEGIN', 'SET paxos.row_locks = cluster')
	{
		$n->sql('GRANT owners TO app; ALTER TABLE t OWNER TO owners');
		like(delayed('TABLE t', "$mode; ALTER TABLE t OWNER TO app", 'REVOKE owners FROM app'), qr/42501/, "a local membership counts: $mode");
	}
	$n->sql('GRANT owners TO app');
	like(delayed('INSERT INTO t DEFAULT VALUES', 'BEGIN; ALTER SEQUENCE t_id_seq CACHE 5', 'REVOKE owners FROM app'), qr/42501/, 'also for a sequence');
	$n->sql(q{GRANT owners TO app; SELECT paxos_set_sequence_mode('t_id_seq', 'interleaved')});
	like(delayed(q{SELECT nextval('t_id_seq')}, 'BEGIN; ALTER SEQUENCE t_id_seq CACHE 5', 'REVOKE owners FROM app'), qr/42501/, 'and an interleaved one');
	$n->sql('GRANT owners TO app; GRANT CREATE ON SCHEMA public TO owners');
	like(delayed('LOCK t IN SHARE MODE', 'CREATE INDEX CONCURRENTLY ON t (id)', 'REVOKE owners FROM app'), qr/42501.*must be owner/, 'and for a concurrent build');

	$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE POLICY p ON t USING (false); CREATE RULE r AS ON DELETE TO t DO INSTEAD NOTHING';
	for my $statement ('DROP POLICY p ON t', 'DROP RULE r ON t', q{SET paxos.row_locks = local; SELECT paxos_record_changes('t', NULL)})
	{
		$n->sql('ALTER TABLE t OWNER TO app');
		like(delayed('ALTER TABLE t OWNER TO owners', $statement, 'SELECT'), qr/42501/, "a former owner cannot $statement");
	}
};

# Keyed operations: defaults are evaluated only for a role that may use them, and a limit holds on all nodes or none.
run_case 'keyed calls', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n, $other) = $c->nodes;
	$_->sql('CREATE ROLE clerk LOGIN; CREATE ROLE staff; GRANT staff TO clerk') for $c->nodes;

	# ---- an identity column needs no privilege on its sequence
	$n->sql('CREATE TABLE ticket (id int PRIMARY KEY, number smallint GENERATED BY DEFAULT AS IDENTITY) USING paxos');
	for my $call (q{paxos_update_if('ticket', '{"id": 1}', '{"number default": true}', '{}')},
		q{paxos_txn('[]', '[{"op": "update", "table": "ticket", "key": {"id": 1}, "set": {"number default": true}}]', '[]')})
	{
		$n->fails("SELECT $call", '42501', qr/table ticket/, 'a role without UPDATE is refused', user => 'clerk');
		is($n->sql('SELECT is_called FROM ticket_number_seq'), 'f', '... and draws no number');
	}

	# ---- prepared defaults
	$n->sql("SET paxos.ddl = 'all'; $_") for q{CREATE FUNCTION secret() RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'},
	  'REVOKE ALL ON FUNCTION secret() FROM PUBLIC', 'GRANT EXECUTE ON FUNCTION secret() TO staff';
	$n->sql($_) for 'CREATE TABLE note (id int PRIMARY KEY, v text DEFAULT secret()) USING paxos', 'GRANT ALL ON note TO clerk';
	my $clerk = $n->session(user => 'clerk');
	is($clerk->query(q{SELECT applied FROM paxos_upsert('note', '{"id": 1}')}), 't', "a default calls a function of the role's group");
	$n->sql('REVOKE staff FROM clerk');
	like($clerk->query(q{SELECT applied FROM paxos_upsert('note', '{"id": 2}')}), qr/42501/, 'but not after the role has left the group');
	$clerk->close;

	$n->sql($_) for 'CREATE SCHEMA a', 'CREATE SCHEMA b', map({ "CREATE FUNCTION $_.place() RETURNS text LANGUAGE sql RETURN '$_'" } qw(a b)),
	  q{SET paxos.ddl = 'all'; SET check_function_bodies = off; CREATE FUNCTION here() RETURNS text LANGUAGE sql AS 'SELECT place()'},
	  'CREATE TABLE visit (id int PRIMARY KEY, v text DEFAULT here()) USING paxos';
	is($n->sql(join '', map { qq{SET search_path = $_, public; SELECT current ->> 'v' FROM paxos_upsert('visit', '{"id": @{[ ord ]}}');\n} } qw(a b)),
		"a\nb", 'a default follows the search path');

	# ---- values that are nested too deeply
	my $deep = q{(repeat('[', 5000) || repeat(']', 5000))::jsonb};
	for my $call ("paxos_kv_put('k', $deep)", "paxos_lock('a', value => $deep)")
	{
		$n->fails("SELECT $call", '54001', qr/nest/, $call =~ s/\(.*//r . ' refuses a deeply nested value');
	}

	# ---- only the origin needs the image of the old row
	$n->sql('CREATE TABLE big (id int PRIMARY KEY, doc jsonb, numbers numeric[], n int) USING paxos');
	$n->sql(q{BEGIN; INSERT INTO big VALUES (1, to_jsonb(repeat('x', 17000000)), NULL, 0), (2, NULL, array_fill(1e131000, '{130}'), 0); COMMIT});
	for my $id (1, 2)
	{
		$n->fails(qq{SELECT paxos_update_if('big', '{"id": $id}', '{"doc": null, "numbers": null, "n +=": 1}', '{}')}, '54000', qr/too large/,
			'a row is too large to be read');
		is($other->sql_after_barrier("SELECT n FROM big WHERE id = $id"), 0, '... on every node');
	}
	$n->sql('UPDATE big SET doc = NULL, n = n + 1 WHERE id = 1');
	is($_->sql_after_barrier('SELECT n FROM big WHERE id = 1'), 1, 'a plain statement changes it once') for $c->nodes;
};

# A statement must not lock a relation on all nodes that PostgreSQL would refuse to lock (src/features/table_locks/statement.c).
run_case 'lock of matview', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1) = $c->nodes;
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'CREATE TABLE t (id int PRIMARY KEY)';
	$n1->sql('CREATE MATERIALIZED VIEW m AS TABLE t; GRANT ALL ON t, m TO guest');
	my $reader = $n1->session;
	$reader->query('BEGIN; TABLE t');
	$n1->fails("BEGIN; SET lock_timeout = '5s'; $_ m, t", '42809', qr/"m"/, "$_ refuses a materialized view before it waits for a table", user => 'guest') for qw(LOCK TRUNCATE);
	$reader->close;
};

# Keyed operations and references take no stronger table lock than their privileges allow, and notice a REVOKE
# that they have waited for (src/features/keyed/submit.c, src/log/session/command_lock.c, src/features/table_locks/table_lock.c).
run_case 'keyed privileges', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
	$n1->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY, v text, n int) USING paxos', q{INSERT INTO t VALUES (1, 'public', 0)};
	my $owner = $n1->session;
	my $app = $n2->session(user => 'app');

	my @calls = ([ 'ALL', 'UPDATE t SET n = n + 1 WHERE id = 1 RETURNING v' ],
		[ 'SELECT (id, n, v), UPDATE (n)', q{SELECT applied FROM paxos_update_if('t', '{"id": 1}', '{"n": 1}', '{"v": "secret"}')} ]);
	for my $case (map({ [ 'cluster', 'Lock', @$_ ] } @calls), map { [ 'local', 'Extension', @$_ ] } @calls)
	{
		my ($locks, $wait, $privileges, $statement) = @$case;
		$_->query("SET paxos.row_locks = $locks") for $owner, $app;
		$n1->sql("GRANT $privileges ON t TO app");
		$c->await_equal;
		$owner->query(q{BEGIN; ALTER TABLE t ALTER n SET DEFAULT 0; REVOKE ALL ON t FROM app; UPDATE t SET v = 'secret'});
		$app->ask($statement);
		$n2->poll_sql(qq{SELECT wait_event_type = '$wait' FROM pg_stat_activity WHERE pid = $app->{pid}});
		$owner->query('COMMIT');
		like($app->answer, qr/42501/, "$statement fails after it has waited for a REVOKE, with $locks locks");
		is($n1->sql_after_barrier('SELECT n FROM t'), 0, 'and has no effect');
	}

	# Both sessions keep their local locks, so that DDL can overtake them.
	my $LOCAL = 'SET paxos.row_locks = local;';
	$app->query('SET paxos.read_consistency = local');
	$n1->sql($_) for 'CREATE TABLE parent (id int PRIMARY KEY, open int UNIQUE, secret int UNIQUE) USING paxos', 'GRANT REFERENCES (open) ON parent TO app';
	$_->sql('CREATE SCHEMA app AUTHORIZATION app') for $c->nodes;
	$c->await_equal;
	my $answer = $n2->overtaken($app, 'CREATE TABLE app.child (id int PRIMARY KEY REFERENCES parent (open)) USING paxos',
		sub { $n1->sql("$LOCAL BEGIN; ALTER TABLE parent RENAME open TO other; ALTER TABLE parent RENAME secret TO open; COMMIT") });
	like($answer, qr/42501/, 'a foreign key does not get to a column that has taken the name of a permitted one');

	$n1->sql('REVOKE ALL ON parent FROM app; GRANT REFERENCES (open) ON parent TO app; GRANT REFERENCES ON paxos.session TO app');
	$c->await_equal;
	$app->query('BEGIN; CREATE TABLE app.own (id int PRIMARY KEY) USING paxos');
	$n2->held_back(
		sub {
			$n1->sql("$LOCAL BEGIN; ALTER TABLE parent RENAME open TO secret; ALTER TABLE parent RENAME other TO open; COMMIT");
			$app->ask('CREATE TABLE app.child (id int PRIMARY KEY REFERENCES parent (open), o int REFERENCES app.own) USING paxos');
			$n2->poll_sql(qq{SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $app->{pid}});
		});
	like($app->answer, qr/42501/, 'nor in a transaction');
	$app->query('ROLLBACK');

	$n1->sql('REVOKE ALL ON parent FROM app; GRANT REFERENCES (open) ON parent TO app');
	my $near = $n1->session(user => 'app');
	$near->query($LOCAL);
	$owner->query('BEGIN; SET LOCAL paxos.row_locks = cluster; INSERT INTO parent VALUES (1)');
	$near->query('BEGIN');
	$near->ask('CREATE TABLE app.child (id int PRIMARY KEY REFERENCES parent (open)) USING paxos');
	$n1->poll_sql(qq{SELECT wait_event = 'relation' FROM pg_stat_activity WHERE pid = $near->{pid}});
	$owner->query('ALTER TABLE parent RENAME open TO other; ALTER TABLE parent RENAME secret TO open; COMMIT');
	like($near->answer, qr/42501|40001/, 'nor after a wait for the lock');
	$near->close;

	$owner->query(
		'BEGIN; SET LOCAL paxos.row_locks = cluster; SAVEPOINT s; ALTER TABLE parent ADD a int; ROLLBACK TO s; ALTER TABLE parent ADD b int');
	like($n2->try(q{SET lock_timeout = '100ms'; INSERT INTO parent VALUES (2)})->{err},
		qr/55P03/, 'DDL keeps other nodes away, although a savepoint has released an earlier lock');
	is($owner->query('COMMIT'), '', 'so it commits');

	$n1->sql('CREATE TABLE leased (s bigint PRIMARY KEY) USING paxos');
	$app->query('BEGIN; CREATE TABLE app.child (s bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE) USING paxos');
	$n1->sql("$LOCAL ALTER TABLE leased ADD FOREIGN KEY (s) REFERENCES paxos.session ON DELETE CASCADE");
	$n2->sql('SELECT paxos_barrier()');    # DDL that its node has not applied at the commit is a conflict
	is($app->query('COMMIT'), '', 'concurrent foreign keys to the leases');
	is($n1->sql_after_barrier('SELECT count(*) FROM app.child'), 0, 'stop no node');
	$n1->sql('DROP TABLE parent, app.child');
	$_->sql_after_barrier('DROP SCHEMA app CASCADE') for $c->nodes;

	my $GUARD = q{SELECT paxos_txn('[{"table": "t", "key": {"id": 1}}]', '[]', '[]') -> 'succeeded'};

	my sub guard_passes
	{
		my ($name) = @_;
		$owner->query('BEGIN; LOCK t IN EXCLUSIVE MODE');
		is($app->query("SET lock_timeout = '5s';\n$GUARD"), 'true', "a guard does not wait for EXCLUSIVE, $name");
		$n1->sql_after_barrier('SELECT 1');
		is($owner->query('COMMIT'), '', 'nor does it cancel the holder');
		return;
	}

	$n1->sql('GRANT SELECT (id) ON t TO app');
	$c->await_equal;
	guard_passes('on one node');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'GRANT CREATE ON SCHEMA public TO app', 'CREATE TABLE closed (id int PRIMARY KEY)';
	$c->await_equal;
	$_->close for $owner, $app;
	($owner, $app) = ($n1->session, $n2->session(user => 'app'));
	guard_passes('on all nodes');

	$app->query(q{CREATE FUNCTION waited() RETURNS text PARALLEL SAFE LANGUAGE plpgsql AS 'BEGIN RETURN pg_advisory_xact_lock_shared(5); END'});
	$app->query('CREATE TABLE pause (id int PRIMARY KEY, x text DEFAULT waited())');
	$n1->sql('GRANT ALL ON t TO app');
	$c->await_equal;
	my $gate = $n2->session;
	$_->query('SET paxos.advisory_locks = local') for $gate, $app;
	$gate->query('SELECT pg_advisory_lock(5)');
	$app->ask(q{SELECT paxos_txn('[]', '[{"op": "update", "table": "t", "key": {"id": 1}, "set": {"n": 7}},}
		  . q{ {"op": "insert", "table": "pause", "row": {"id": 1}}]', '[]')});
	$n2->poll_sql(q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted}, 1);
	$n1->sql('BEGIN; LOCK t; REVOKE ALL ON t FROM app; COMMIT');
	$c->await_equal;
	$gate->close;
	like($app->answer, qr/42501/, 'a call cannot keep a privilege by pausing after the check');

	# The same in a statement, whose function also switches to a role without privileges.
	$n1->sql('CREATE ROLE nobody; GRANT nobody TO app; GRANT ALL ON t TO app');
	$c->await_equal;
	$gate = $n2->session;
	$gate->query($_) for 'SET paxos.advisory_locks = local', 'SELECT pg_advisory_lock(5)';
	$app->query(q{CREATE FUNCTION pg_temp.paused() RETURNS int STABLE LANGUAGE plpgsql AS $$}
		  . q{BEGIN PERFORM pg_advisory_xact_lock_shared(5), set_config('role', 'nobody', true), count(*) FROM pg_am; RETURN 7; END$$});
	$app->ask('UPDATE t SET n = pg_temp.paused() WHERE id = 1 RETURNING v');
	$n2->poll_sql(q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted}, 1);
	$n1->sql('REVOKE ALL ON t FROM app');
	$c->await_equal;
	$gate->close;
	like($app->answer, qr/42501/, 'nor can a statement');

	$n1->sql('GRANT ALL ON t TO app');
	$c->await_equal;
	$app->query("$LOCAL SET paxos.read_consistency = local");

	# The answer to a statement that is sent before the others, and decided after them.
	my sub decided_after
	{
		my ($statement, @others) = @_;
		return $n2->overtaken($app, $statement, sub { $n1->sql("$LOCAL $_") for @others });
	}

	like(decided_after('UPDATE t SET n = 8 WHERE id = 1 RETURNING v', 'REVOKE ALL ON t FROM app', q{UPDATE t SET v = 'later' WHERE id = 1}),
		qr/40003.*withheld/s, 'a statement in transit does not return what was written after a REVOKE');

	$n1->sql('GRANT ALL ON t TO app');
	$c->await_equal;
	like(decided_after('UPDATE t SET n = v::int WHERE id = 1', 'REVOKE ALL ON t FROM app'),
		qr/22P02.*requires permission/, 'nor does it quote that in an error');

	$n1->sql('ALTER ROLE app SUPERUSER');
	$c->await_equal;
	like(decided_after('UPDATE t SET n = 9 WHERE id = 1 RETURNING v', 'ALTER ROLE app NOSUPERUSER'),
		qr/40003.*withheld/s, 'the same holds for a former superuser');
	$app->query('RESET ALL');

	is($app->query('BEGIN; CREATE VIEW peek AS TABLE closed'), '', 'a role names a table on which it has no privilege');
	is($n1->try(q{SET lock_timeout = '5s'; CREATE INDEX ON closed (id)})->{err}, '', 'that locks nothing on other nodes');
	$app->close;
};

# The other nodes execute a transaction's DDL at its slot.  It fails on its origin if it would have another effect by
# then, because privileges have changed (src/features/privileges/step_role.c, src/features/privileges/grantor.c, src/features/ddl/apply/alter.c).
run_case 'privilege lost before commit', sub {
	my $c = shared_cluster(nodes => 2, conf => "paxos.statement_timeout = 20s\n");
	my ($n1, $n2) = $c->nodes;
	$_->sql(join(';', map { "CREATE ROLE $_ LOGIN" } qw(owner team member guest)) . '; GRANT CREATE ON SCHEMA public TO owner') for $c->nodes;

	# A role executes DDL in a transaction on node 1, and commits after a superuser's statement on that node or the other.
	# With cluster-wide locks, a statement on the same table would wait instead.
	my $locks = 'local';

	my sub overtaken
	{
		my ($role, $ddl, $node, $meanwhile) = @_;
		my $session = $n1->session(user => $role);
		$n1->sql('SELECT paxos_barrier()');
		is($session->query("SET paxos.row_locks = $locks; BEGIN; $ddl"), '', $ddl);
		$node->sql($meanwhile);
		$n1->sql('SELECT paxos_barrier()');
		return $session->end;
	}

	my sub privileges_are_equal
	{
		my $query = q{SELECT relname, relacl, attacl FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attname = 'a' ORDER BY 1};
		return is($n2->sql_after_barrier($query), $n1->sql_after_barrier($query), 'the nodes have the same privileges');
	}

	$n1->sql('CREATE TABLE t (a int) USING paxos; GRANT SELECT ON t TO member WITH GRANT OPTION; CREATE TABLE u (a int) USING paxos', user => 'owner');
	like(overtaken('member', 'GRANT SELECT (a) ON t TO guest', $n2, 'REVOKE SELECT ON t FROM member CASCADE'), qr/40001/, 'the grant option is revoked');
	like(overtaken('owner', 'REVOKE SELECT ON u FROM guest', $n2, 'GRANT SELECT (a) ON u TO guest'), qr/40001/, 'the grantee gets a privilege on a column');
	is(overtaken('owner', 'GRANT SELECT ON u TO team', $n2, 'GRANT SELECT ON t TO team'), '', 'a GRANT on another table is no conflict');
	$n1->sql('GRANT SELECT ON u TO member WITH GRANT OPTION');
	is(overtaken('owner', 'GRANT INSERT ON u TO guest; REVOKE SELECT ON u FROM team', $n2, 'GRANT INSERT ON t TO team'), '', "nor is another role's grant option");
	privileges_are_equal();

	$_->sql('GRANT team TO member; GRANT CREATE ON SCHEMA public TO team') for $c->nodes;
	like(overtaken('member', 'CREATE TABLE v (a int) USING paxos', $n1, 'REVOKE team FROM member'), qr/40001/, 'a local membership is revoked');
	$n1->sql('GRANT team TO member; CREATE TABLE audit (a int); GRANT INSERT ON audit TO member');
	like(
		overtaken('member', 'SET paxos.local_writes = allow; INSERT INTO audit VALUES (1); CREATE TABLE v (a int) USING paxos', $n1, 'REVOKE team FROM member'),
		qr/40001/, 'also if the transaction has written a local table');
	$n1->sql('DROP TABLE audit');
	$n2->sql('REVOKE team FROM member');

	$locks = 'cluster';
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE SCHEMA s; GRANT ALL ON SCHEMA s TO team; GRANT team TO owner';
	$n1->sql('CREATE TABLE s.t (a int)', user => 'owner');
	for my $node ($n1, $n2)
	{
		for my $ddl ('GRANT SELECT ON s.t TO guest', 'CREATE TABLE s.u (a int)')
		{
			like(overtaken('owner', $ddl, $node, 'REVOKE team FROM owner'), qr/40001/, 'the privilege on the schema is lost on node ' . $node->id);
			$n1->sql('GRANT team TO owner');
		}
	}
	is(overtaken('owner', 'CREATE TABLE s.u (a int)', $n2, 'GRANT team TO guest; GRANT member TO owner'), '', 'other memberships are no conflict');

	$n1->sql('REVOKE member FROM owner; GRANT team TO member; GRANT SELECT ON t TO team, member WITH GRANT OPTION');
	$n1->sql('GRANT SELECT ON t TO guest', user => 'member');
	like(overtaken('owner', 'REVOKE SELECT ON t FROM member CASCADE', $n2, 'REVOKE team FROM member'), qr/40001/, 'the reach of CASCADE changes');
	privileges_are_equal();

	is(overtaken('postgres', 'SET ROLE owner; CREATE TABLE s.v (a int); RESET ROLE; REVOKE team FROM owner', $n2, 'CREATE TABLE w (a int)'),
		'', 'a transaction can itself revoke the membership, whatever other DDL commits');
	privileges_are_equal();
};

# A default that only looks like that of a serial column creates no sequence, which could be in a schema that is closed to
# the table's owner (src/features/ddl/origin/alter_clauses.c).
run_case 'default creates no sequence', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2) = $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql(<<~'SQL');
	CREATE ROLE app LOGIN;
	CREATE SCHEMA own AUTHORIZATION app;
	CREATE SCHEMA closed;
	GRANT USAGE ON SCHEMA closed TO app;
	CREATE TABLE closed.t (id int PRIMARY KEY, a int, b bigint NOT NULL, c text, d int NOT NULL);
	CREATE TABLE closed.p (LIKE closed.t INCLUDING ALL) PARTITION BY HASH (id);
	ALTER TABLE closed.t OWNER TO app;
	ALTER TABLE closed.p OWNER TO app;
	SQL
	$n1->sql(q{CREATE FUNCTION own.nextval(regclass) RETURNS bigint STABLE RETURN 7; CREATE TABLE own.other (id serial PRIMARY KEY)}, user => 'app');

	# An ordered sequence would become an object that any default can use.
	$n1->sql(q{SELECT paxos_set_sequence_mode('own.other_id_seq', 'interleaved')});

	my %defaults = (a => q{nextval('pg_index'::regclass)}, b => q{own.nextval('pg_proc'::regclass)}, c => q{own.nextval('pg_am'::regclass)});
	for my $column (sort keys %defaults)
	{
		is($n1->try("BEGIN; ALTER TABLE closed.t ALTER $column SET DEFAULT $defaults{$column}; COMMIT", user => 'app')->{err},
			'', "$defaults{$column} is accepted in a block");
		is($n1->try("ALTER TABLE closed.p ALTER $column SET DEFAULT $defaults{$column}", user => 'app')->{err},
			'', 'and for a partitioned table');
	}
	$defaults{e} = q{own.nextval('pg_type'::regclass)};
	for my $table (qw(t p))
	{
		is($n1->try("ALTER TABLE closed.$table ADD e bigint NOT NULL DEFAULT $defaults{e}", user => 'app')->{err},
			'', 'a new column can have such a default');
		like($n1->try("BEGIN; ALTER TABLE closed.$table ALTER d SET DEFAULT $_('own.other_id_seq'); COMMIT", user => 'app')->{err},
			qr/ERROR/, "$_() cannot draw from the sequence of an unrelated table")
		  for qw(nextval own.nextval);
	}
	is($n1->try(q{ALTER TABLE own.other ALTER id SET DEFAULT own.nextval('own.other_id_seq')}, user => 'app')->{sqlstate},
		'0A000', "a user's function is not taken for the built-in one");

	$c->await_equal;
	PaxosSchema::resync($c, $n2);
	for my $node ($c->nodes)
	{
		is($node->sql_after_barrier(q{SELECT count(*) FROM pg_class WHERE relkind = 'S' AND relnamespace = 'closed'::regnamespace}),
			0, 'the closed schema has no sequence');
		is($node->sql("SELECT string_agg(pg_get_expr(adbin, adrelid), ' ' ORDER BY adnum) FROM pg_attrdef WHERE adrelid = 'closed.$_'::regclass"),
			join(' ', @defaults{qw(a b c e)}), "$_ has the defaults that were specified")
		  for qw(t p);
	}
};

# DDL on tables is executed as their owner.  If that role lacks a privilege that only the replicated text needs, the
# statement fails and no node stops (src/features/privileges/owner_privileges.c).  If it loses one on all nodes before the slot, the
# members fail the command (src/workers/learner/failure.c).
run_case 'owner privileges', sub {
	my $c = PaxosCluster->new(nodes => 3);
	my ($n1, $n2, $n3) = $c->nodes;
	my %app = (user => 'app');
	$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;

	# ---- a privilege is revoked while the command is under way ----
	my $issuer = $n1->session(%app);
	$n1->held_back(sub {
		$n2->held_back(sub {
			$n3->held_back(sub {
				$issuer->ask('CREATE TABLE late (id int PRIMARY KEY) USING paxos');
				$n1->poll_sql('SELECT queue_cells = 1 FROM paxos.stats');
				$_->sql('REVOKE CREATE ON SCHEMA public FROM app') for $c->nodes;
			});
		});
	});
	like($issuer->answer, qr/\AERROR:  42501/, 'the command fails');
	$_->sql('SELECT paxos_barrier()') for $c->nodes;
	is($n2->sql(q{SELECT to_regclass('late') IS NULL}), 't', 'on all nodes');

	# ---- privileges that the text needs; without node 3, no vote could help ----
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'GRANT CREATE ON SCHEMA public TO app',
	  'CREATE SCHEMA closed AUTHORIZATION app', 'CREATE SCHEMA fixed AUTHORIZATION app';
	$n1->sql($_, %app) for split /\n/, <<~'SQL';
	CREATE TYPE closed.mood AS ENUM ('ok')
	CREATE TABLE t (id int PRIMARY KEY, m closed.mood)
	CREATE TABLE fixed.t (id int PRIMARY KEY)
	CREATE TABLE parent (id int PRIMARY KEY)
	CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent)
	REVOKE USAGE ON SCHEMA closed FROM app
	REVOKE CREATE ON SCHEMA fixed FROM app
	REVOKE REFERENCES ON parent FROM app
	SQL
	$c->await_followers;
	my ($away) = grep { $_ != $n1 && $_ != $c->await_followers } $c->nodes;
	$away->stop;
	for (
		'ALTER TABLE fixed.t ADD n serial',
		'ALTER TABLE fixed.t ALTER id ADD GENERATED ALWAYS AS IDENTITY',
		q{CREATE INDEX ON t (id) WHERE m = 'ok'},
		'CREATE TABLE u (LIKE t)',
		'ALTER TABLE child ALTER parent TYPE bigint')
	{
		$n1->fails($_, '42501', qr/permission denied/, $_, %app);
	}
	$n1->sql($_, %app) for 'ALTER TABLE fixed.t ADD n int', 'CREATE INDEX ON t (m)', q{CREATE POLICY p ON t USING (m = 'ok')}, 'GRANT REFERENCES ON parent TO app',
	  'ALTER TABLE child ALTER parent TYPE bigint', 'INSERT INTO fixed.t VALUES (1, 2)';
	$away->start;
	$away->poll_sql('SELECT can_write FROM paxos_health()');
	is($away->sql(q{SELECT n, to_regclass('t_m_idx'), pg_typeof((NULL::child).parent) FROM fixed.t}),
		'2|t_m_idx|bigint', 'DDL that needs no such privilege works');
};

done_testing();
