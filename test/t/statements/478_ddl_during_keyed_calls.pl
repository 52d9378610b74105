# DDL can come in between while a keyed operation or a single-row statement waits.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use Test::More;

# The keyed functions keep nothing of a default from one call to the next (src/features/keyed/columns.c).
run_case 'keyed defaults', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n) = $c->nodes;
	my %app = (user => 'app');
	$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');

	# ---- a type that an inlined function uses is altered between two calls ----
	$n->sql($_, %app) for 'CREATE TYPE box1 AS (a bigint)',
	  q{SET paxos.ddl = 'all'; CREATE FUNCTION boxed() RETURNS text LANGUAGE sql AS 'SELECT ROW((random() * 0)::bigint + 8)::box1::text'},
	  'CREATE TABLE crate (id int PRIMARY KEY, v text DEFAULT boxed()) USING paxos';
	my $session = $n->session(%app);
	is($session->query(q{SELECT current ->> 'v' FROM paxos_upsert('crate', '{"id": 1}')}), '(8)', 'a default builds a composite value');
	$n->sql('ALTER TYPE box1 ALTER ATTRIBUTE a TYPE text', %app);
	is($session->query(q{SELECT current ->> 'v' FROM paxos_upsert('crate', '{"id": 2}')}), '(8)', '... with the current definition of its type');
	$session->close;

	# ---- a lock on the table's sequence that nextval() has not taken ----
	$n->sql('CREATE TABLE counted (id serial PRIMARY KEY) USING paxos', %app);
	is($n->try(<<~'SQL', %app)->{err}, '', 'no warning about a lock that a statement holds');
	SET statement_timeout = '20s';
	DO $$ BEGIN PREPARE p AS INSERT INTO counted_id_seq DEFAULT VALUES; PERFORM paxos_upsert('counted', '{}'); END $$
	SQL
	is($n->sql('SELECT count(*) FROM counted'), 1, 'a call ends although a statement has locked the sequence');

	# ---- a function that is evaluated while the default is simplified writes to the same table ----
	$n->sql("SET paxos.ddl = 'all'; $_", %app)
	  for q{CREATE FUNCTION folded() RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'},
	  'CREATE TABLE nested (id int PRIMARY KEY, v text DEFAULT folded()) USING paxos', <<~'SQL';
	CREATE OR REPLACE FUNCTION folded() RETURNS text IMMUTABLE LANGUAGE plpgsql SET search_path = public, pg_temp
	AS $$ BEGIN PERFORM paxos_upsert('nested', '{"id": 2, "v": "inner"}'); RETURN 'outer'; END $$
	SQL
	$n->sql(q{SELECT paxos_upsert('nested', '{"id": 1}')}, %app);
	is($n->sql('SELECT v FROM nested ORDER BY id'), "outer\ninner", 'a default can call a keyed function with another search path');
};

# A keyed function releases its table before it sends its command, and looks at the table again for a retry or for row
# locks.  DDL can come in between (src/features/keyed/known.c, keyed/row_lock.c, columns.c).
run_case 'ddl during keyed call', sub {
	my $c = shared_cluster(nodes => 1, conf => "paxos.ddl = 'all'\npaxos.advisory_locks = local\n");
	my ($n) = $c->nodes;
	my $icu = 'COLLATE "en-x-icu"';
	return skip_case('needs ICU') if !$n->try("SELECT '' $icu")->{ok};
	$n->sql(<<~"SQL");
	CREATE FUNCTION pause() RETURNS text PARALLEL SAFE LANGUAGE plpgsql AS 'BEGIN RETURN pg_advisory_xact_lock_shared(1); END';
	CREATE TABLE gate (id serial PRIMARY KEY, v text DEFAULT pause()) USING paxos;
	CREATE TABLE hot (id int PRIMARY KEY, b text $icu) USING paxos;
	INSERT INTO hot VALUES (1, 'b');
	SQL
	my ($caller, $gate) = map { $n->session } 1, 2;
	$caller->query('SET paxos.row_locks = local');    # for the retries

	# Runs the DDL while paxos_txn() computes a default.  A change of the first guard's row then makes it retry.
	my sub call_around
	{
		my ($operation, $ddl) = @_;
		$gate->query('SELECT pg_advisory_lock(1)');
		$caller->ask(<<~"SQL" =~ s/\n/ /gr);
	SELECT paxos_txn('[{"table": "hot", "key": {"id": 1}, "where": {"b <": "z"}}]',
		'[$operation, {"op": "insert", "table": "gate", "row": {}}]') -> 'results' -> 0 -> 'applied'
	SQL
		$n->poll_sql(q{SELECT count(*) = 1 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted});
		$n->sql("$ddl; UPDATE hot SET b = b || 'b'");
		$gate->query('SELECT pg_advisory_unlock(1)');
		return $caller->answer;
	}

	my sub create_table
	{
		my ($columns, $values) = @_;
		$n->sql("DROP TABLE IF EXISTS t; CREATE TABLE t (id int PRIMARY KEY, $columns) USING paxos; INSERT INTO t VALUES (1, $values)");
		return;
	}

	my $delete = '"op": "delete", "table": "t", "key": {"id": 1}';

	# These two lengths give both definitions the same digest.
	create_table("k int, l int, b text $icu, p varchar(16195)", q{1, 1, 'b'});
	like(call_around(qq[{$delete, "where": {"b <": "z"}}], 'ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id, k, l); ALTER TABLE t ALTER p TYPE varchar(85678)'),
		qr/key lacks primary key column "k"/, 'the key gets more columns');

	$n->sql('CREATE TYPE pair AS (x int, j json)');
	create_table('p pair', q{'(1,1)'});
	my $compare = q{SELECT applied FROM paxos_delete_if('t', '{"id": 1}', '{"p <": "(2)"}')};
	like($caller->query($compare =~ s/2/2,2/r), qr/42883/, 'a composite type with json has no order');
	$n->sql('ALTER TYPE pair DROP ATTRIBUTE j');
	is($caller->query($compare), 't', 'the same session notices that it has got one');

	$caller->query('SET paxos.row_locks = cluster');
	create_table('k int', 1);
	like(call_around("{$delete}", 'ALTER TABLE t DROP id; ALTER TABLE t ADD PRIMARY KEY (k)'), qr/42703/, 'the key is dropped before it is locked');
	$caller->query('SET paxos.row_locks = local');

	create_table(qq{a text COLLATE "C", b text $icu}, q{'a', 'b'});
	is(call_around(qq[{$delete, "where": {"a <": "Z", "b <": "z"}}], "ALTER TABLE t ALTER a TYPE text $icu"), 'true', 'a column gets another collation');
	$_->close for $caller, $gate;
};

# A single-row statement releases its table locks while it waits, unless a cursor needs them (src/commit/writeset/restart.c).
# The apply worker could otherwise remove the file that the cursor reads, and would wait for it without any way out.
run_case 'cursor beside keyed', sub {
	my $c = shared_cluster(nodes => 2);
	$c->await_leader;
	my ($near, $far) = $c->nodes;
	$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
	$near->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY, v int) USING paxos', 'INSERT INTO t VALUES (1)',
	  'GRANT SELECT, INSERT ON t TO app';
	my $app = $near->session(user => 'app');
	is($app->query(<<~'END'), '', 'the role needs only temporary objects');
	CREATE FUNCTION pg_temp.run(command text) RETURNS int LANGUAGE plpgsql AS 'BEGIN EXECUTE command; RETURN 0; END';
	CREATE FUNCTION pg_temp.open(options text, query text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
	BEGIN
	    RETURN pg_temp.run(format('DECLARE %I CURSOR %s FOR %s', gen_random_uuid(), options, query));
	END $$;
	SET enable_seqscan = off
	END

	unlike($app->query(q{SET statement_timeout = '3s'}) . $app->query(q{INSERT INTO t VALUES (2, pg_temp.open('', 'SELECT * FROM t WHERE id = 1'))}),
		qr/WARNING|ERROR/, 'a cursor that has an index open');
	$app->query('RESET ALL');

	$app->ask(q{INSERT INTO t VALUES (3, pg_temp.open('WITH HOLD', 'SELECT pg_sleep(20), v FROM t WHERE id + 0 = 1'))});
	$near->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'}, 1);
	ok($near->sql(q{SELECT count(*) FROM pg_locks WHERE relation = 't'::regclass}), 'a cursor that is read at the commit has its lock');
	$far->sql_after_barrier('TRUNCATE t');
	is($near->try(q{SELECT paxos_kv_put('a', '1')})->{err}, '', 'and the node goes on applying the log');
	$app->answer;

	# A cursor of an earlier transaction needs no lock.
	my $holder = $near->session(user => 'app');
	$holder->query('DECLARE earlier CURSOR WITH HOLD FOR SELECT * FROM t');
	my $proposer = $near->worker_pid('proposer');
	PaxosCluster::stand_still($proposer);
	$holder->ask('INSERT INTO t VALUES (4)');
	$near->poll_sql(q{SELECT count(*) FROM paxos.activity JOIN pg_stat_activity USING (pid) WHERE usename = 'app'}, 1);
	is($near->sql(q{SELECT count(*) FROM pg_locks WHERE relation = 't'::regclass}), 0, 'a held cursor keeps no lock');
	kill 'CONT', $proposer;
	$holder->answer;
};

# RETURNING on the fast path calls no function that a type has got while the statement waited (src/features/keyed/scan.c).
run_case 'returning after ddl', sub {
	my $c = shared_cluster(nodes => 2, conf => "paxos.ddl = 'all'\n");
	my ($n, $m) = $c->nodes;
	$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
	$n->sql(<<~'SQL', user => 'app');
	CREATE FUNCTION tell() RETURNS bool LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'called by %', current_user; RETURN true; END$$;
	CREATE DOMAIN tells AS int CHECK (tell());
	CREATE TYPE single AS (a int);
	CREATE DOMAIN wrapped AS single;
	SQL
	$n->sql(q{CREATE TABLE t (id int PRIMARY KEY, v wrapped) USING paxos; INSERT INTO t VALUES (1, '(1)')});
	$c->await_equal;

	my $admin = $m->session;
	$admin->query('SET paxos.row_locks = local');
	$m->held_back(
		sub {
			$admin->ask('DELETE FROM t WHERE id = 1 RETURNING v');
			$n->poll_sql('SELECT count(*) = 0 FROM t');
			$n->sql('SET paxos.row_locks = local; BEGIN; DROP DOMAIN wrapped CASCADE; ALTER TYPE single DROP ATTRIBUTE a, ADD ATTRIBUTE b tells; COMMIT',
				user => 'app');
			PaxosCluster::stand_still($admin->{pid});
		});
	$c->await_equal;
	kill 'CONT', $admin->{pid};
	like($admin->answer, qr/40003/, 'the result is lost');
	unlike($m->log_since(0), qr/called by postgres/, 'and the constraint is not evaluated');
	$admin->close;
};

done_testing();
