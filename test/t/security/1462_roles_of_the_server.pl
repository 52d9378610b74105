# Changes of roles reach all nodes from any database, also those of the bootstrap superuser.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use Test::More;

# A transaction of another database that has changed only roles reaches all nodes or none (src/features/roles/other_database.c).
# PostgreSQL has to finish a commit whose transaction was replaced in a callback (src/features/roles/undo.c).
run_case 'role transactions', sub {
	my $c = shared_cluster(nodes => 2, database => 'app', conf => "max_worker_processes = 7\nmax_prepared_transactions = 1");
	$c->await_followers;
	my ($n1, $n2) = $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	my %other = (database => 'postgres');
	my $s = $n1->session(%other);

	my sub on_all
	{
		my ($query) = @_;
		return join '|', map { $_->sql($query) } $c->nodes;
	}

	my sub roles
	{
		my ($prefix) = @_;
		return on_all("SELECT string_agg(rolname, ' ' ORDER BY rolname) FROM pg_roles WHERE rolname ~ '^${prefix}[0-9]'");
	}

	# ---- the ways to end a transaction ----

	$s->query(q{CREATE FUNCTION make(name) RETURNS void SECURITY DEFINER LANGUAGE plpgsql AS $$ BEGIN EXECUTE format('CREATE ROLE %I', $1); END $$});
	for (
		[ 'a block', 'a', 'BEGIN; CREATE ROLE a1; CREATE ROLE a2 IN ROLE a1; COMMIT', 'a1 a2' ],
		[ 'a query of several statements', 'b', 'CREATE ROLE b1\; CREATE ROLE b2', 'b1 b2' ],
		[ 'a function', 'c', q{SET SESSION AUTHORIZATION a1; SELECT FROM make('c1'); RESET SESSION AUTHORIZATION}, 'c1' ],
		[ 'savepoints', 'd', 'BEGIN; SAVEPOINT x; CREATE ROLE d1; SAVEPOINT y; CREATE ROLE d2; RELEASE y; ROLLBACK TO x; CREATE ROLE d3; SAVEPOINT z; CREATE ROLE d4; COMMIT', 'd3 d4' ],
		[ 'a caught error', 'e', q{DO 'BEGIN BEGIN CREATE ROLE e1 IN ROLE nobody; EXCEPTION WHEN undefined_object THEN END; CREATE ROLE e2; END'}, 'e2' ],
		[ 'a procedure', 'f', q{DO 'DECLARE r name; BEGIN FOR r IN VALUES (''f1''), (''f2'') LOOP PERFORM make(r); COMMIT; END LOOP; CREATE ROLE f3; ROLLBACK; END'}, 'f1 f2' ],
		[ 'a chain', 'g', 'BEGIN; CREATE ROLE g1; COMMIT AND CHAIN; CREATE ROLE g2; ROLLBACK', 'g1' ],
		[ 'a new role as the user', 'h', 'BEGIN; CREATE ROLE h1 CREATEROLE; SET LOCAL ROLE h1; CREATE ROLE h2; COMMIT', 'h1 h2' ])
	{
		my ($name, $prefix, $sql, $roles) = @$_;
		is($s->query($sql) . roles($prefix), "$roles|$roles", $name);
	}
	$s->query(q{BEGIN; SET LOCAL ROLE h1; CREATE ROLE h3; RESET ROLE; ALTER ROLE CURRENT_USER SET jit = off; COMMIT});
	is($n2->sql_after_barrier(q{SELECT string_agg(rolname, ' ') FROM pg_roles WHERE 'jit=off' = ANY (rolconfig)}), 'postgres',
		'each statement has its own user');
	my $script = $n1->write_script("\\startpipeline\nCREATE ROLE i1;\nCREATE ROLE i2;\n\\endpipeline\nBEGIN;\nCREATE ROLE i3;\nCOMMIT;\n");
	$n1->run('pgbench', 'pgbench', qw(-n -t 1 -M prepared -f), "$script.in", $n1->conninfo . ' dbname=postgres');
	is(roles('i'), 'i1 i2 i3|i1 i2 i3', 'a pipeline');

	like($s->query(q{BEGIN; CREATE ROLE j1; PREPARE TRANSACTION 'j'}), qr/0A000: cannot PREPARE/, 'PREPARE TRANSACTION is rejected');
	$n2->sql('SET paxos.ddl = tables; CREATE ROLE taken; CREATE ROLE taker IN ROLE taken');
	my $log = $n1->log_size;
	like($s->query(q{SET LOCAL log_min_error_statement = panic\; CREATE ROLE j2 PASSWORD 'hush'\; SET work_mem = 77\; CREATE ROLE taken}),
		qr/ERROR: .*local role "taken"/s, 'the last statement fails in the cluster');
	is(roles('j') . $s->query('SHOW work_mem'), '|4MB', '... and the others have no effect');

	# ---- what outlasts a transaction ----

	is($s->query(q{BEGIN ISOLATION LEVEL SERIALIZABLE; SET work_mem = 77; SET LOCAL work_mem = 78; SET my.name = 'x'; SET LOCAL search_path = x;}
		  . q{ DECLARE kept CURSOR WITH HOLD FOR SELECT 1; CREATE ROLE k1; SET ROLE k1; COMMIT; FETCH kept;}
		  . q{ SELECT current_user, current_setting('work_mem'), current_setting('my.name'), current_setting('search_path') = 'x'; RESET ROLE}),
		"1\nk1|77kB|x|f", 'settings and cursors stay');
	is($s->query('RESET work_mem\; DROP ROLE k1; SHOW work_mem'), '4MB', 'so does RESET');
	$s->query(q{SET search_path = "a, b", c; ALTER ROLE a1 SET search_path FROM CURRENT; RESET search_path});
	is(on_all(q{SELECT rolconfig[1] FROM pg_roles WHERE rolname = 'a1'}), 'search_path="a, b", c|search_path="a, b", c', 'FROM CURRENT');

	my $holder = $n2->session;
	$holder->query('BEGIN; ALTER ROLE a1 LOGIN');
	$s->ask('BEGIN; SELECT FROM pg_advisory_xact_lock(1); ALTER ROLE a1 LOGIN; COMMIT');
	$n1->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_activity WHERE backend_type = 'paxos role statement' AND wait_event_type IN ('Extension', 'Lock')});
	is($n1->sql('SELECT pg_try_advisory_lock(1)', %other), 'f', 'an advisory lock is held until the end');
	$holder->query('ROLLBACK');
	is($s->answer . $n1->sql('SELECT pg_try_advisory_lock(1)', %other), 't', '... and no longer');

	# ---- transactions that change more ----

	$s->query('CREATE TABLE t (a int); LISTEN heard');
	my $refused = qr/ERROR: +0A000: CREATE ROLE would take effect on this node only/;
	like($s->query(q{BEGIN; CREATE ROLE l1; INSERT INTO t VALUES (1); COMMIT}), $refused, 'a row is written afterwards');
	like($s->query(q{DO $$ BEGIN INSERT INTO t VALUES (2); CREATE ROLE l2 PASSWORD 'hush'; END $$}), $refused, '... or before');
	like($s->query(q{INSERT INTO t SELECT 3 FROM make('l3')}), $refused, '... or by the calling statement');
	like($s->query('BEGIN; CREATE ROLE l4; NOTIFY heard; COMMIT'), $refused, 'NOTIFY');
	like($s->query(q{BEGIN; SELECT pg_notify('heard', ''); CREATE ROLE l5; COMMIT}), $refused, 'pg_notify()');
	like($s->query(q{BEGIN; INSERT INTO t VALUES (4); SAVEPOINT x; ROLLBACK TO x; CREATE ROLE l6; COMMIT}), $refused, 'a row is written before a rollback');
	like($s->query(q{BEGIN; CREATE ROLE l7; SAVEPOINT x; INSERT INTO t VALUES (random() / 0); ROLLBACK TO x; INSERT INTO t VALUES (5); COMMIT}), $refused, '... or after it');
	is(roles('l') . $s->query('SELECT count(*) FROM t'), '|0', 'these have no effect');
	$s->query('BEGIN; SAVEPOINT x; INSERT INTO t VALUES (6); ROLLBACK TO x; CREATE ROLE n1; SAVEPOINT y; INSERT INTO t VALUES (random() / 0); ROLLBACK TO y; COMMIT');
	is(roles('n'), 'n1|n1', 'what was rolled back to a savepoint does not count');

	# ---- passwords ----

	$n1->sql(q{CREATE DATABASE latin TEMPLATE template0 ENCODING LATIN1 LOCALE 'C'});
	$n1->fails("SET log_min_error_statement = panic; ALTER ROLE a1 PASSWORD 'hush\xe4'", '0A000', qr/another encoding/, 'a password in another encoding', database => 'latin');
	unlike($n1->log_since($log), qr/hush/, 'no password is in the log');
	like($s->query(q{LOAD 'passwordcheck'; ALTER ROLE a1 PASSWORD 'a'}), qr/too short/, "the session's password check applies");

	# ---- no worker is free ----

	$s->query('INSERT INTO t SELECT generate_series(1, 1000)');
	my $report = $n1->session(%other);
	$report->ask('SET parallel_setup_cost = 0; ALTER TABLE t SET (parallel_workers = 2); ANALYZE t; SELECT count(pg_sleep(100)) FROM t');
	$n1->poll_sql(q{SELECT count(*) = 2 FROM pg_stat_activity WHERE backend_type = 'parallel worker'});

	my sub start_waiting
	{
		my ($sql) = @_;
		$s->ask($sql);
		$n1->poll_sql("SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $s->{pid}");
		return;
	}

	like($s->query('SET paxos.statement_timeout = 100; CREATE ROLE m1; RESET paxos.statement_timeout'),
		qr/53400: no background worker became free within 100 ms/, 'the wait for a worker has a limit');
	start_waiting('CREATE ROLE m2');
	$n1->sql("SELECT pg_cancel_backend($s->{pid})");
	like($s->answer, qr/57014/, '... can be canceled');
	start_waiting('CREATE ROLE m3');
	$n1->sql("SELECT pg_cancel_backend($report->{pid})");
	is($s->answer . roles('m'), 'm3|m3', '... and ends when one is free');
	$report->answer;
};

# Statements about roles reach all nodes from any database of a server.  What stays on one server raises a warning.
run_case 'roles from other database', sub {
	my $c = PaxosCluster->new(nodes => 3, database => 'app');
	$c->await_followers;
	my ($n1, $n2, $n3) = $c->nodes;

	my sub elsewhere
	{
		my ($node, $sql) = @_;
		return $node->try($sql, database => 'postgres')->{err};
	}

	my sub program
	{
		my ($node, $name, @arguments) = @_;
		local @ENV{qw(PGHOST PGPORT PGUSER)} = map { $node->conninfo =~ /\b$_=(\S+)/ } qw(host port user);
		$node->run($name, $name, @arguments);
		return;
	}

	# For each node, what the query returns.
	my sub on_all
	{
		my ($query) = @_;
		return join '|', map { $_->sql($query) } $c->alive;
	}

	is(elsewhere($n1, 'CREATE ROLE early; CREATE DATABASE before'), '', 'nothing is said while the database is not replicated');
	is(on_all(q{SELECT to_regrole('early')}), 'early||', '... and roles are local');
	$n1->sql('SELECT paxos_replicate_database()');

	program($n2, 'createuser', '--createrole', 'admin');
	program($n3, 'createuser', '--role=pg_monitor', 'web');
	is(on_all(q{SELECT rolcanlogin AND pg_has_role(oid, 'pg_monitor', 'member') FROM pg_roles WHERE rolname = 'web'}), 't|t|t', 'createuser');

	is(elsewhere($n1, "SET SESSION AUTHORIZATION web; SET password_encryption = md5; ALTER ROLE CURRENT_USER PASSWORD 'new';") =~ s/^WARNING.*MD5.*//sr,
		'', 'a role changes its own password');
	is(on_all(q{SELECT rolpassword = 'md5' || md5('newweb') FROM pg_authid WHERE rolname = 'web'}), 't|t|t', '... with the settings of its session');
	elsewhere($n2, q{SET TimeZone = 'Asia/Tokyo'; SET DateStyle = dmy; ALTER ROLE web VALID UNTIL '01/02/2099 09:00'});
	is(on_all(q{SELECT rolvaliduntil = '2099-02-01 00:00Z' FROM pg_roles WHERE rolname = 'web'}), 't|t|t', '... which also apply to a date');
	elsewhere($n3, q{ALTER DATABASE app SET work_mem = '5MB'; ALTER DATABASE postgres SET work_mem = '6MB'});
	is(on_all('SHOW work_mem'), '5MB|5MB|5MB', 'a setting of the replicated database');
	is(on_all(q{SELECT count(*) FROM pg_db_role_setting WHERE 'work_mem=6MB' = ANY (setconfig)}), '0|0|1', '... and not one of another');

	like(elsewhere($n1, 'SET SESSION AUTHORIZATION web; ALTER ROLE web SUPERUSER'), qr/ERROR:  42501/, 'the statement has the privileges of its session');
	like(elsewhere($n1, 'SET ROLE web; CREATE ROLE other'), qr/ERROR:  42501/, '... also after SET ROLE');
	like(elsewhere($n1, 'SET ROLE admin; CREATE ROLE boss SUPERUSER'), qr/ERROR:  42501/, '... and no more');
	is(scalar(() = elsewhere($n1, 'DROP ROLE IF EXISTS nobody') =~ /NOTICE: .*"nobody" does not exist/g), 1, 'a notice reaches the client once');
	like(elsewhere($n1, 'BEGIN READ ONLY; DROP ROLE web'), qr/ERROR:  25006/, 'a read-only transaction changes nothing');

	my $holder = $n2->session;
	$holder->query('BEGIN; ALTER ROLE web CONNECTION LIMIT 1');
	like(elsewhere($n1, q{SET statement_timeout = '1s'; ALTER ROLE web CONNECTION LIMIT 2}), qr/ERROR:  57014/, 'a statement that waits can be canceled');
	$holder->query('ROLLBACK');
	is(on_all(q{SELECT rolconnlimit FROM pg_roles WHERE rolname = 'web'}), '-1|-1|-1', '... and then has no effect');

	program($n1, 'dropuser', 'web');
	is(on_all(q{SELECT to_regrole('web')}), '||', 'dropuser');

	like(elsewhere($n1, 'BEGIN; CREATE ROLE here; CREATE TABLE t (); COMMIT'), qr/0A000: CREATE ROLE would take effect on this node only.*HINT: .*"app"/s,
		'a transaction that changes more fails');
	is(elsewhere($n1, 'SET paxos.ddl = tables; CREATE ROLE meant; CREATE DATABASE meant'), '', 'paxos.ddl = tables does not');
	like(elsewhere($n1, 'ALTER ROLE meant LOGIN'), qr/0A000.*"meant" is not replicated/s, 'a local role needs that, too');
	is(on_all(q{SELECT count(*) FROM pg_roles WHERE rolname IN ('here', 'meant')}), '1|0|0', 'other nodes have neither');

	$n1->sql('GRANT TEMP ON DATABASE app TO early');
	like(elsewhere($n2, 'DROP OWNED BY early'), qr/0A000: .*privileges of database "app" would change/, 'DROP OWNED fails if it changes the replicated database');
	$n1->sql('REVOKE TEMP ON DATABASE app FROM early');
	is(elsewhere($n2, 'DROP OWNED BY early'), '', '... and only then');

	like($n1->try('CREATE DATABASE one')->{err}, qr/WARNING: .*"one" is created on this node only/, 'CREATE DATABASE warns');
	like(elsewhere($n1, 'CREATE DATABASE two'), qr/WARNING: .*"two" is created on this node only/, '... in any database');

	$_->stop for $n2, $n3;
	like(elsewhere($n1, q{SET paxos.statement_timeout = '1s'; CREATE ROLE late}), qr/ERROR:  57P03/, 'without a majority, the statement fails');
	unlike(elsewhere($n1, 'ALTER ROLE CURRENT_USER CONNECTION LIMIT -1'), qr/ERROR/, '... unless it is about the administrator');
};

# The password and settings of the bootstrap superuser are replicated, unless the nodes need that password (src/features/roles/bootstrap.c).
run_case 'bootstrap superuser', sub {
	my $password = q{SELECT rolpassword FROM pg_authid WHERE oid = 10};
	my $all = q{SET paxos.read_consistency = local;
		SELECT rolpassword, rolvaliduntil, shobj_description(10, 'pg_authid'),
		ARRAY(SELECT setconfig::text FROM pg_db_role_setting WHERE setrole = 10 ORDER BY setdatabase) FROM pg_authid WHERE oid = 10};

	my sub own_password { my ($n, $word) = @_; return $n->sql("SET paxos.ddl = tables; ALTER ROLE postgres PASSWORD '$word'; $password") }
	my sub add { my ($member, $conninfo) = @_; return $member->try("SELECT paxos_add_member('$conninfo', voter => false)") }

	my sub new_server
	{
		my ($cluster) = @_;
		my $n = $cluster->add_server;
		$n->start;
		$n->create_extension;
		own_password($n, 'own');
		return $n;
	}

	my sub ask_for_password
	{
		my ($n) = @_;
		my $file = $n->datadir . '/pg_hba.conf';
		my $rules = PaxosCluster::Node::slurp($file);
		open my $f, '>', $file or die $!;
		print $f "host all postgres 127.0.0.1/32 scram-sha-256\n$rules";
		close $f;
		$n->restart;
		return;
	}

	my $c = PaxosCluster->new(nodes => 3);
	$c->await_followers;
	my ($n1, $n2, $n3) = $c->nodes;
	my @own = map { own_password($_, 'own') } $n1, $n2, $n3;
	$n1->sql(q{ALTER ROLE postgres SET app.early = 'x'});
	$n1->sql('SELECT paxos_replicate_database()');
	is($n2->sql_after_barrier('SELECT rolconfig FROM pg_roles WHERE oid = 10'), '{app.early=x}', 'the call replicates the settings');
	$c->misses_the_log($n3, sub { $n1->sql(q{ALTER ROLE postgres RESET app.early; ALTER ROLE postgres SET work_mem = '7MB'}) });
	is($n3->sql('SELECT rolconfig FROM pg_roles WHERE oid = 10'), '{work_mem=7MB}', 'a snapshot brings them');
	is_deeply([ map { $_->sql($password) } $n1, $n2, $n3 ], \@own, 'neither replaces a password that no statement has replicated');

	for my $sql (q{ALTER ROLE postgres PASSWORD 'one' VALID UNTIL '2100-01-01'}, q{ALTER ROLE CURRENT_USER IN DATABASE postgres SET jit = off},
		q{COMMENT ON ROLE postgres IS 'root'}, q{ALTER ROLE postgres WITH SUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION BYPASSRLS PASSWORD 'dump'})
	{
		is($n2->try($sql)->{err}, '', "no message for $sql");
		is($n1->sql("SELECT FROM paxos_barrier(); $all"), $n2->sql($all), '... and another node has the result');
	}
	$n1->sql(q{ALTER ROLE postgres PASSWORD 'two'}, database => 'template1');
	is($n2->sql_after_barrier($password), $n1->sql($password), 'from another database, too');
	$n1->fails("ALTER ROLE postgres $_", '0A000', qr/HINT: .*paxos.ddl = tables/, "$_ is refused") for 'NOLOGIN', 'CONNECTION LIMIT 5';
	$n1->fails('CREATE ROLE boss SUPERUSER; SET SESSION AUTHORIZATION boss; ALTER ROLE postgres RENAME TO root', '0A000', qr/bootstrap superuser/, 'so is a new name');

	$c->misses_the_log($n3, sub { $n1->sql(q{ALTER ROLE postgres PASSWORD 'three'}) });
	is($n3->sql($all), $n1->sql($all), 'a snapshot brings a replicated password');

	my $n4 = new_server($c);
	like(add($n1, $n4->member_conninfo)->{err}, qr/WARNING: .*gets the cluster's password/, 'a join announces it');
	$n4->poll_sql($all, $n1->sql($all));

	# ---- nodes that log in as that role ----

	$ENV{PGPASSWORD} = 'own';
	my $n5 = new_server($c);
	ask_for_password($n5);
	my $passfile = "$n5->{dir}/passwords";
	open my $f, '>', $passfile or die $!;
	print $f "*:*:*:postgres:own\n";
	close $f;
	chmod 0600, $passfile;
	like(add($n1, $n5->member_conninfo =~ s/user=node/user=postgres passfile=$passfile/r)->{err}, qr/55000.*password of the bootstrap superuser/,
		'a server cannot join with the password that it would lose');

	delete $ENV{PGPASSWORD};
	my $d = PaxosCluster->new(nodes => 1, form => 0);
	my ($n) = $d->nodes;
	own_password($n, 'own');
	$n->sql(q{SELECT paxos_create_cluster(ARRAY['} . ($n->member_conninfo =~ s/user=node/user=postgres/r) . q{'])});
	$n->sql('SELECT paxos_replicate_database()');
	is($n->try(q{ALTER ROLE postgres PASSWORD 'own'})->{err}, '', 'nodes that need no password are no obstacle');
	my $before = $n->sql($password);
	$ENV{PGPASSWORD} = 'own';    # the server inherits it, too
	ask_for_password($n);
	$d->await_leader;
	$n->fails("ALTER ROLE postgres $_", '55000', qr/logs in with.*HINT: .*paxos.ddl = tables/s, "those that do keep it from $_")
	  for q{PASSWORD 'other'}, q{VALID UNTIL '2001-01-01'};
	is($n->try("ALTER ROLE postgres PASSWORD '$before'; ALTER ROLE postgres SET jit = off")->{err}, '', 'its dump and its settings still work');
};

done_testing();
