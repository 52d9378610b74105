# Functions and workers that run at unexpected moments get past no check.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosWire qw(bind_portal execute parse sync_point);
use Test::More;

# A statement in a function that computes an argument of EXECUTE, or in a deferred trigger, is not an autocommit statement (src/commit/writeset/alone.c).
# Otherwise a caller could keep the first half of a SECURITY DEFINER function that fails.
run_case 'execute arguments', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	$n->sql($_) for 'CREATE ROLE app LOGIN', 'CREATE TABLE account (id int PRIMARY KEY, credit int) USING paxos',
	  'INSERT INTO account VALUES (1, 0)', <<~'END';
	CREATE FUNCTION buy_credit() RETURNS int SECURITY DEFINER SET search_path = public, pg_temp LANGUAGE plpgsql AS $$
	BEGIN
		UPDATE account SET credit = credit + 1 WHERE id = 1;
		RAISE 'payment declined';
	END $$
	END

	my $session = $n->session(user => 'app');
	$session->query('PREPARE echo(int) AS SELECT $1');
	for my $statement ('SELECT buy_credit()', 'EXECUTE echo(buy_credit())', 'EXPLAIN EXECUTE echo(buy_credit())')
	{
		like($session->query($statement), qr/payment declined/, "$statement fails");
		is($n->sql_after_barrier('SELECT credit FROM account'), 0, 'and its update is rolled back');
	}

	# A cursor of a function has a portal, like a statement of the client.
	$n->sql(<<~'END');
	CREATE FUNCTION buy_in_loop() RETURNS int SECURITY DEFINER SET search_path = public, pg_temp LANGUAGE plpgsql AS $$
	DECLARE
		total int;
	BEGIN
		FOR total IN UPDATE account SET credit = credit + 1 WHERE id = 1 RETURNING credit LOOP
			RAISE 'payment declined';
		END LOOP;
	END $$
	END
	$session->query(<<~'END');
	CREATE TEMP TABLE bait (n int);
	CREATE FUNCTION pg_temp.buy() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN new.n := public.buy_in_loop(); END';
	CREATE CONSTRAINT TRIGGER buy AFTER INSERT ON bait INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION pg_temp.buy();
	END
	like($session->query('INSERT INTO bait VALUES (1)'), qr/payment declined/, 'a deferred trigger fails');
	is($n->sql_after_barrier('SELECT credit FROM account'), 0, 'and its update is rolled back');

	# The client can send the very text of the cursor, and have it mean a table of its own.
	my $wire = PaxosWire->new($n, user => 'app');
	$wire->simple(<<~'END');
	CREATE TEMP TABLE account (id int, credit int);
	INSERT INTO account VALUES (1, 0);
	CREATE FUNCTION pg_temp.buy() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN new.id := public.buy_in_loop(); END';
	CREATE CONSTRAINT TRIGGER buy AFTER UPDATE ON account INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION pg_temp.buy();
	END
	$wire->say(PaxosWire::message('Q', "UPDATE account SET credit = credit + 1 WHERE id = 1 RETURNING credit\0"),
		PaxosWire::sync_point());
	like(join(', ', $wire->until_ready), qr/ERROR P0001/, 'a statement with the text of the cursor fails');
	is($n->sql_after_barrier('SELECT credit FROM account'), 0, 'and the update of the cursor is rolled back');
	$wire->until_ready;    # of the Sync

	# cursor_to_xml() fetches without an error context.
	$n->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; GRANT SELECT, INSERT ON t TO app');
	$wire->simple(<<~'END');
	CREATE FUNCTION pg_temp.opened(query text) RETURNS refcursor LANGUAGE plpgsql AS 'DECLARE c refcursor; BEGIN OPEN c FOR EXECUTE query; RETURN c; END';
	CREATE FUNCTION pg_temp.fail(xml) RETURNS bool LANGUAGE plpgsql AS $$BEGIN RAISE 'declined'; END$$;
	CREATE DOMAIN pg_temp.fetched AS refcursor CHECK (value IS NULL OR pg_temp.fail(cursor_to_xml(value, 1, true, true, '')));
	PREPARE fetching(pg_temp.fetched) AS SELECT 1
	END
	for my $rows ('VALUES (1)', 'SELECT generate_series(2, 3)')
	{
		is_deeply([ $wire->simple("EXECUTE fetching(pg_temp.opened('INSERT INTO t $rows RETURNING id'))") ],
			[ 'ERROR P0001', 'I' ], 'an argument fails after it has fetched from a cursor');
		is($n->sql_after_barrier('SELECT count(*) FROM t'), 0, 'and its rows are rolled back');
	}

	# The domain of a parameter can fetch from a portal that the client has bound to the same statement.
	$wire->say(
		PaxosWire::parse('INSERT INTO t SELECT 4 WHERE $1::pg_temp.fetched IS NULL RETURNING id'),
		PaxosWire::message('B', "first\0\0" . pack('nnl>n', 0, 1, -1, 0)),
		PaxosWire::message('B', "second\0\0" . pack('nnN/a*n', 0, 1, 'first', 0)),
		PaxosWire::sync_point());
	is_deeply([ $wire->until_ready ], [ 'ERROR P0001', 'I' ], 'a parameter fails after it has fetched from a portal');
	is($n->sql_after_barrier('SELECT count(*) FROM t WHERE id = 4'), 0, 'and its row is rolled back');
};

# DDL in a function that an autocommit DDL statement calls is not an autocommit statement itself (src/features/ddl/origin/retry.c).
# Otherwise a caller could keep the first half of a SECURITY DEFINER function that fails.
run_case 'nested ddl', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	$n->sql($_) for 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app',
	  'CREATE TABLE secret (id int PRIMARY KEY) USING paxos', <<~'END';
	CREATE FUNCTION buy_access() RETURNS int SECURITY DEFINER SET search_path = public, pg_temp LANGUAGE plpgsql AS $$
	BEGIN
		GRANT SELECT ON secret TO app;
		RAISE 'payment declined';
	END $$
	END

	my $session = $n->session(user => 'app');
	for my $local_writes (qw(refuse allow))
	{
		$session->query("SET paxos.local_writes = $local_writes");
		like(
			$session->query('CREATE TABLE copy USING paxos AS SELECT buy_access()'),
			$local_writes eq 'allow' ? qr/payment declined/ : qr/consensus tables and local tables/,
			"CREATE TABLE AS fails with paxos.local_writes = $local_writes");
		is($n->sql_after_barrier(q{SELECT has_table_privilege('app', 'secret', 'SELECT')}), 'f', 'and grants nothing');
	}

	# An autocommit CREATE TABLE AS ends transactions, which a function must not do.
	$session->query(<<~'END');
	CREATE FUNCTION pg_temp.make_table() RETURNS int LANGUAGE plpgsql AS $$
	BEGIN
		CREATE TABLE inner_table USING paxos AS SELECT 1 AS n;
		RETURN 2;
	END $$
	END
	$session->query('CREATE TABLE outer_table USING paxos AS SELECT pg_temp.make_table() AS n');
	is($n->sql_after_barrier('SELECT * FROM inner_table, outer_table'), '1|2', 'CREATE TABLE AS within CREATE TABLE AS');
	is($n->sql(q{SELECT count(*) FROM paxos.tables WHERE relid::text ~ 'er_table'}), 2, 'both are consensus tables');

	# A deferred trigger fires at the first of its commits, before the table is sent.
	$session->query(<<~'END');
	CREATE TEMP TABLE bait (n int);
	CREATE FUNCTION pg_temp.make_view() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN CREATE TEMP VIEW v AS SELECT 1; RETURN NULL; END';
	CREATE CONSTRAINT TRIGGER make_view AFTER INSERT ON bait INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION pg_temp.make_view();
	CREATE FUNCTION pg_temp.queue_trigger() RETURNS int LANGUAGE sql AS 'INSERT INTO bait VALUES (3) RETURNING n';
	END
	unlike($session->query('CREATE TABLE deferred USING paxos AS SELECT pg_temp.queue_trigger() AS n'),
		qr/ERROR/, 'DDL in a deferred trigger does not affect the statement');
	is($n->sql_after_barrier(q{SELECT n FROM deferred, paxos.tables WHERE relid = 'deferred'::regclass}), 3, 'which makes its table');
};

# Every view of the extension can be read in a query for which PostgreSQL would use parallel workers.
run_case 'views in parallel plans', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->await_leader;
	$n->sql($_) for 'CREATE TABLE big AS SELECT generate_series(1, 1000)', q{SELECT paxos_record_changes('paxos.kv', '1h')},
	  q{SELECT paxos_kv_put('k', '1')}, q{INSERT INTO paxos.subscription VALUES ('s', 0)},
	  q{SET paxos.ddl = 'all'; CREATE DOMAIN d int};
	my $s = $n->session;
	my $token = $s->query(q{SELECT paxos_lock('l')});
	$s->query("SET $_ = 0") for qw(parallel_setup_cost parallel_tuple_cost min_parallel_table_scan_size);

	my @views = split /\n/, $n->sql(q{SELECT 'paxos.' || viewname FROM pg_views WHERE schemaname = 'paxos' ORDER BY 1});
	for my $from (@views, 'paxos_is_blocked(1)', "paxos_holds($token)", 'paxos_snapshot_position()', 'paxos_health()')
	{
		like($s->query("SELECT (SELECT count(*) FROM big), count(v::text) FROM $from v"), qr/^1000\|\d+$/, $from);
	}
};

# A COPY that the extension executes itself (src/features/sequences/copy_defaults.c) checks privileges, and functions in its
# condition gain none.
run_case 'copy condition', sub {
	my $c = shared_cluster(nodes => 1);
	$c->await_leader;
	my $n = $c->node(1);
	$n->sql('SELECT paxos_replicate_database()');
	$n->sql($_) for 'CREATE ROLE app LOGIN', 'CREATE TABLE visit (id serial PRIMARY KEY, page text)', <<~'END';
	CREATE FUNCTION record_visit() RETURNS void SECURITY DEFINER SET search_path = public, pg_temp LANGUAGE plpgsql
	AS $$ BEGIN INSERT INTO visit (page) VALUES ('home'); END $$
	END

	my $session = $n->session(user => 'app');
	$session->query(<<~'END');
	CREATE FUNCTION pg_temp.early() RETURNS boolean IMMUTABLE LANGUAGE plpgsql
	AS $$ BEGIN PERFORM public.record_visit(); RETURN true; END $$;
	CREATE FUNCTION pg_temp.report(text) RETURNS boolean LANGUAGE plpgsql
	AS $$ BEGIN RAISE WARNING 'the condition ran as %', current_user; RETURN true; END $$;
	END
	my $copy = "COPY visit (page) FROM STDIN WHERE pg_temp.early() AND pg_temp.report(page);\nforged\n\\.\n";

	my $output = $session->query("${copy}SELECT 1");
	like($output, qr/permission denied for table visit/, 'the role may not copy');
	unlike($output, qr/the condition ran/, 'and its condition does not run as the owner of a function that it calls');

	$n->sql($_) for 'GRANT SELECT, INSERT ON visit TO app', 'GRANT USAGE ON SEQUENCE visit_id_seq TO app';
	$output = $session->query("${copy}SELECT 1");
	is(join(', ', $output =~ /the condition ran as (\w+)/g), 'app', 'with the privilege, the condition runs as the role');
	is($n->sql(q{SELECT count(*) FROM visit WHERE page = 'forged'}), 1, 'and the row is copied');

	# Preparing the condition evaluates constant parts of a domain's constraints.
	$n->sql($_) for q{CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE WARNING 'audited'; RETURN NULL; END $$},
	  'CREATE TRIGGER audit BEFORE INSERT ON visit EXECUTE FUNCTION audit()';
	$session->query(<<~'END');
	CREATE FUNCTION pg_temp.write() RETURNS boolean LANGUAGE plpgsql AS $$
	BEGIN
		RAISE WARNING 'inserting';
		INSERT INTO public.visit (page) VALUES ('nested');
		RAISE WARNING 'inserted';
		RETURN true;
	END $$;
	CREATE FUNCTION pg_temp.constant() RETURNS boolean IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN pg_temp.write(); END';
	CREATE FUNCTION pg_temp.invalidate(text) RETURNS boolean LANGUAGE plpgsql
	AS 'BEGIN CREATE TEMP TABLE other (v int CHECK (v > 0)); RETURN true; END';
	CREATE DOMAIN pg_temp.checked AS text CHECK (pg_temp.constant());
	END
	$output = $session->query("COPY visit (page) FROM STDIN WHERE page::pg_temp.checked IS NOT NULL AND pg_temp.invalidate(page);\nx\n\\.\nSELECT 1");
	my $events = join(' ', $output =~ /WARNING: .*(inserting|audited|inserted)/g);
	like($events, qr/inserting audited inserted/, 'a constraint of a domain in the condition can insert');
	unlike($events, qr/inserting inserted/, 'but never without the statement triggers');

	$n->sql("COPY visit (page) FROM STDIN WHERE id = currval('visit_id_seq');\nlast\n\\.\n");
	is($n->sql(q{SELECT count(*) FROM visit WHERE page = 'last'}), 1, 'the condition can use the sequence');
};

# An autocommit statement is certified before its commit, and retried in a subtransaction (src/commit/writeset/repeat.c).
# Users' functions can also run before that subtransaction and after it.  Their changes must be replicated and
# checked, and the apply worker must not wait for them.
run_case 'around an attempt', sub {
	my $c = shared_cluster(nodes => 2);
	$c->await_leader;
	my $n = $c->node(1);
	$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
	$n->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY) USING paxos', 'CREATE TABLE parent (id int PRIMARY KEY) USING paxos',
	  'CREATE TABLE child (id int PRIMARY KEY REFERENCES parent DEFERRABLE) USING paxos',
	  'GRANT SELECT, INSERT, UPDATE ON t, child TO app';

	my $app = $n->session(user => 'app');
	is($app->query(<<~'END'), '', 'the role needs only temporary objects');
	CREATE FUNCTION pg_temp.run(command text) RETURNS int LANGUAGE plpgsql AS 'BEGIN EXECUTE command; RETURN 0; END';
	CREATE FUNCTION pg_temp.put(id int) RETURNS int LANGUAGE sql AS 'INSERT INTO t VALUES (id) RETURNING 0';
	CREATE FUNCTION pg_temp.put_while_planning(id int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN pg_temp.put(id); END';
	CREATE TEMP TABLE later (command text);
	CREATE FUNCTION pg_temp.fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN EXECUTE new.command; RETURN NULL; END';
	CREATE CONSTRAINT TRIGGER fire AFTER INSERT ON later INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION pg_temp.fire();
	CREATE FUNCTION pg_temp.defer(command text) RETURNS int LANGUAGE sql
	AS 'SET CONSTRAINTS ALL DEFERRED; INSERT INTO later VALUES (command) RETURNING 0';
	CREATE TEMP TABLE ruled (id int, command text);
	CREATE RULE two AS ON INSERT TO ruled DO INSTEAD (SELECT pg_temp.put(new.id); SELECT pg_temp.run(new.command))
	END

	my sub rows_everywhere
	{
		my ($from, $to, $name) = @_;
		is($_->sql_after_barrier("SELECT count(*) FROM t WHERE id BETWEEN $from AND $to"), $to - $from + 1,
			"$name: node " . $_->id . ' has all rows')
		  for $c->nodes;
	}

	# Each of these inserts a row, and leaves a query to be run when its plan has ended.
	my @ways = (
		[ 'a cursor WITH HOLD', sub { "INSERT INTO t SELECT $_[0] + pg_temp.run(\$a\$DECLARE c$_[0] CURSOR WITH HOLD FOR $_[1]\$a\$)" } ],
		[ 'a trigger that is deferred again', sub { "INSERT INTO t SELECT $_[0] + pg_temp.defer(\$a\$SELECT pg_temp.defer(\$b\$$_[1]\$b\$)\$a\$)" } ],
		[ 'a rule under EXPLAIN', sub { "EXPLAIN ANALYZE INSERT INTO ruled VALUES ($_[0], \$a\$$_[1]\$a\$)" } ],
		[
			'a rule under EXPLAIN EXECUTE',
			sub { "PREPARE p$_[0] AS INSERT INTO ruled VALUES ($_[0], \$a\$$_[1]\$a\$); EXPLAIN ANALYZE EXECUTE p$_[0]" }
		]);

	my $holder = $n->session;
	$_->query('SET paxos.advisory_locks = local') for $holder, $app;
	my $id = 0;
	for (@ways)
	{
		my ($name, $statement) = @$_;
		$id += 10;
		unlike($app->query($statement->($id, "SELECT pg_temp.put($id + 1)")), qr/ERROR/, "$name writes");
		rows_everywhere($id, $id + 1, $name);

		$holder->query('SELECT pg_advisory_lock(1)');
		$app->ask($statement->($id + 2, 'SELECT pg_advisory_xact_lock(1)'));
		$n->poll_sql("SELECT wait_event = 'advisory' FROM pg_stat_activity WHERE pid = $app->{pid}");
		is($n->try("SET paxos.statement_timeout = '20s'; INSERT INTO t VALUES ($id + 3)")->{err},
			'', "$name: others write while it waits");
		$holder->query('SELECT pg_advisory_unlock(1)');
		unlike($app->answer, qr/ERROR/, "$name: and then it commits");
	}

	like($app->query(q{INSERT INTO t SELECT 50 + pg_temp.defer('SET CONSTRAINTS ALL DEFERRED; INSERT INTO child VALUES (1)')}),
		qr/ERROR:  23503/, 'a foreign key that is deferred again is checked in time');
	is($n->sql_after_barrier('SELECT count(*) FROM child'), 0, 'and no row violates it');

	# This error makes a statement run again, as a conflict does.
	$app->query(<<~'END');
	CREATE FUNCTION pg_temp.outside_of_attempt() RETURNS int LANGUAGE plpgsql AS $$
	BEGIN
		PERFORM FROM t;
		PERFORM pg_export_snapshot();
		RETURN 0;
	END $$
	END
	unlike($app->query('SELECT pg_temp.put_while_planning(60), pg_temp.outside_of_attempt(), pg_temp.put(61)'),
		qr/ERROR/, 'a function writes while the statement is planned');
	rows_everywhere(60, 61, 'while planning');

	# A keyed operation would release the table's lock, and wait for the apply worker, which waits for the row.
	$app->query('PREPARE keyed(int) AS INSERT INTO t VALUES ($1)');
	like($app->query('EXECUTE keyed(80 + pg_temp.put(80))'), qr/ERROR:  23505/, 'a single-row statement sees what its argument wrote');
	is($n->sql_after_barrier('SELECT count(*) FROM t WHERE id = 80'), 0, 'and both are rolled back');
};

# UPDATE calls the functions of the same generated columns as for a local table (src/entry/hooks/generated_columns.c).
run_case 'unchanged generated', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n, $m) = $c->nodes;
	$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN';
	$n->sql(<<~'SQL');
	CREATE FUNCTION seen(x text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE INFO 'saw %', x; RETURN x; END$$;
	CREATE TABLE parent (id int PRIMARY KEY);
	INSERT INTO parent VALUES (1);
	GRANT DELETE ON parent TO app;
	SQL
	my %tables = (keyed => 'PRIMARY KEY)', keyless => ')', partitioned => 'PRIMARY KEY) PARTITION BY LIST (id)');
	for my $t (sort keys %tables)
	{
		$n->sql(<<~"SQL");
	CREATE TABLE $t (p int REFERENCES parent ON DELETE SET NULL, pin text, v float8,
		of_pin text GENERATED ALWAYS AS (seen(pin)) STORED, of_v int GENERATED ALWAYS AS (get_byte(float8send(v), 0)) STORED, id int $tables{$t};
	GRANT SELECT (id, of_v), UPDATE (v, pin) ON $t TO app;
	SQL
		$n->sql("CREATE TABLE part PARTITION OF $t DEFAULT") if $t eq 'partitioned';
		$n->sql("INSERT INTO $t (id, p, pin) VALUES (1, 1, 'secret')");
		for my $level ('READ COMMITTED', 'SERIALIZABLE')
		{
			is($n->try("BEGIN ISOLATION LEVEL $level; UPDATE $t SET v = 1; COMMIT", user => 'app')->{err}, '', "$t, $level: no other column is computed");
		}
		is($n->try(qq{UPDATE $t SET v = '-NaN'}, user => 'app')->{err}, '', "$t: nor if the value is normalized");
		is($n->sql("SELECT of_pin, of_v FROM $t"), 'secret|127', "$t: both have their values");
		like($n->try("UPDATE $t SET pin = 'new'", user => 'app')->{err}, qr/saw new/, "$t: the column of an updated one is computed");
	}
	is($n->try('DELETE FROM parent', user => 'app')->{err}, '', "a foreign key's action, which runs as the owner, computes none");

	# The executor calls this function to prune partitions before it prepares the generated columns.
	$n->sql(<<~'SQL');
	CREATE FUNCTION waits() RETURNS int STABLE LANGUAGE plpgsql SET paxos.advisory_locks = local
	AS 'BEGIN PERFORM pg_advisory_xact_lock(1); PERFORM FROM pg_enum; RETURN 1; END';
	CREATE TABLE other_part PARTITION OF partitioned FOR VALUES IN (2);
	SQL
	my $holder = $n->session;
	my $writer = $n->session(user => 'app');
	$writer->query(q{PREPARE change AS UPDATE partitioned SET v = 3 WHERE id = waits(); EXECUTE change});
	$holder->query('SET paxos.advisory_locks = local; SELECT pg_advisory_lock(1)');
	$writer->ask('EXECUTE change');
	$n->poll_sql("SELECT wait_event = 'advisory' FROM pg_stat_activity WHERE pid = $writer->{pid}");
	$n->sql('ANALYZE part');
	$holder->close;
	is($writer->answer, '', 'an invalidation while the executor starts changes nothing');
	$writer->close;

	$n->sql(<<~'SQL');
	CREATE FUNCTION set_pin() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.pin = 'of trigger'; RETURN NEW; END$$;
	CREATE TRIGGER set_pin BEFORE UPDATE ON keyed FOR EACH ROW EXECUTE FUNCTION set_pin();
	SQL
	is($n->sql('UPDATE keyed SET v = NULL RETURNING of_pin'), 'of trigger', "with a user's trigger, all are computed");

	SKIP:
	{
		skip 'a partition cannot have a generated column of its own', 1 if $n->sql('SHOW server_version_num') >= 160_000;
		$n->sql(<<~'SQL');
	CREATE TABLE whole (id int PRIMARY KEY, twice int) PARTITION BY LIST (id);
	CREATE TABLE computed (id int PRIMARY KEY, twice int GENERATED ALWAYS AS (id * 2) STORED);
	ALTER TABLE whole ATTACH PARTITION computed DEFAULT;
	INSERT INTO computed VALUES (1);
	UPDATE whole SET twice = 99;
	SQL
		$m->sql_after_barrier('SELECT paxos_resync()');
		$m->poll_sql(q{SELECT state = 'loaded' FROM paxos.snapshot_progress});
		is($m->sql('TABLE whole'), $n->sql('TABLE whole'), 'a snapshot keeps a value that was set through the parent');
	}
	$c->await_equal;
};

# A wrongly labeled function runs where the extension does not expect it: in a message Bind before DDL, or in a parallel plan.
run_case 'work at bind', sub {
	my $c = shared_cluster(nodes => 2, conf => "statement_timeout = 30s\n");
	my ($n) = $c->nodes;
	$n->sql(<<~'SQL');
	CREATE TABLE t (id int PRIMARY KEY, v int) USING paxos;
	INSERT INTO t VALUES (1, 1), (2, 2);
	CREATE FUNCTION run(sql text) RETURNS int LANGUAGE plpgsql AS 'BEGIN EXECUTE sql; RETURN 0; END';
	CREATE FUNCTION at_bind(sql text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN run(sql); END';
	SQL

	my sub after_bind
	{
		my ($work, $ddl) = @_;
		my $wire = PaxosWire->new($n);
		$wire->say(parse("SELECT at_bind('$work')"), bind_portal(), parse($ddl), bind_portal(), execute(), sync_point());
		return join '|', $wire->until_ready;
	}

	after_bind('INSERT INTO t VALUES (3, 3)', 'ALTER TABLE t ALTER v TYPE bigint');
	is($_->sql_after_barrier('SELECT pg_typeof(v) FROM t WHERE id = 3'), 'bigint', 'a rewrite keeps the row') for $c->nodes;
	like(after_bind('INSERT INTO t VALUES (4, NULL)', 'ALTER TABLE t ALTER v SET NOT NULL'), qr/23502/, 'a constraint sees it');
	like(after_bind('INSERT INTO t VALUES (5, 1)', 'CREATE UNIQUE INDEX ON t (v)'), qr/23505/, 'so does an index');
	like(after_bind('DECLARE c CURSOR FOR TABLE t; MOVE c', 'DROP TABLE t'), qr/55006/, 'a cursor keeps its table');
	after_bind('ANALYZE t', 'ALTER TABLE t ALTER v TYPE text');
	is($n->sql(q{SELECT attname FROM pg_stats WHERE tablename = 't'}), 'id', 'statistics do not outlast the type of their column');
	$c->await_equal;

	my $parallel = $n->sql(q{SELECT name FROM pg_settings WHERE name IN ('force_parallel_mode', 'debug_parallel_query')});
	for my $call ('paxos_session()', q{paxos_kv_put('a', '1')})
	{
		$n->sql("CREATE OR REPLACE FUNCTION wrapped() RETURNS text STABLE PARALLEL SAFE LANGUAGE plpgsql AS \$\$BEGIN RETURN $call; END\$\$");
		like($n->try("SET $parallel = on; SELECT wrapped()")->{err}, qr/25000: cannot execute .* during a parallel operation/, "$call is refused in a parallel plan");
	}
};

# Logical replication does not write to the internal tables (src/features/guard/logical_target.c).
run_case 'logical target', sub {
	my $c = PaxosCluster->new(nodes => 1, extension => 0, conf => "max_worker_processes = 16\nwal_retrieve_retry_interval = 200ms");
	my $other = PaxosCluster->new(nodes => 1, extension => 0, conf => "wal_level = logical\nmax_wal_senders = 6\nmax_replication_slots = 6");
	my ($n, $publisher) = ($c->node(1), $other->node(1));
	my $connection = "CONNECTION 'host=127.0.0.1 port=$publisher->{port} user=postgres dbname=postgres'";
	my $refused = qr/table "paxos.log_entry" is written by paxos_ext only/;

	$_->sql(<<~'END') for $n, $publisher;
	CREATE TABLE plain (id int PRIMARY KEY);
	CREATE SCHEMA paxos;
	CREATE TABLE paxos.log_entry (slot bigint PRIMARY KEY, ballot bigint, chosen bool, value bytea);
	END
	$publisher->sql(<<~'END');
	INSERT INTO plain VALUES (1);
	CREATE PUBLICATION plain FOR TABLE plain;
	CREATE PUBLICATION internal FOR TABLE paxos.log_entry;
	END

	$n->sql("CREATE SUBSCRIPTION older $connection PUBLICATION internal, plain WITH (copy_data = false)");
	$publisher->sql(q{INSERT INTO paxos.log_entry VALUES (900001, 1, false, '')});
	$n->poll_sql('SELECT count(*) FROM paxos.log_entry', 1);
	$n->sql('DROP SCHEMA paxos CASCADE');
	$n->create_extension;
	$c->form;
	$publisher->sql(q{INSERT INTO paxos.log_entry VALUES (900002, 1, false, ''); INSERT INTO plain VALUES (2)});
	$n->poll_sql('TABLE plain', 2);
	is($n->sql('SELECT count(*) FROM paxos.log_entry WHERE slot = 900002'), 0, 'a worker does not take the log for an earlier table of its name');
	$n->sql($_) for 'DROP SUBSCRIPTION older', 'TRUNCATE plain';

	$n->sql("CREATE SUBSCRIPTION running $connection PUBLICATION plain");
	$n->poll_sql('SELECT count(*) FROM plain', 2);
	$n->fails('ALTER SUBSCRIPTION running ADD PUBLICATION internal WITH (copy_data = false)',
		'42501', $refused, 'an internal table cannot be added to a subscription');

	$n->sql("CREATE SUBSCRIPTION new $connection PUBLICATION internal");
	my $from = $n->log_size;
	PaxosCluster::poll('the worker fails', sub { $n->log_since($from) =~ $refused });
	is($n->sql('SELECT count(*) FROM paxos.log_entry WHERE slot = 900001'), 0, 'the worker of a subscription that has one does not start');
	is($n->try($_)->{err}, '', $_) for 'ALTER SUBSCRIPTION new DISABLE', 'ALTER SUBSCRIPTION new SET (slot_name = NONE)';
	$n->sql("DROP SUBSCRIPTION $_") for qw(new running);
};

# A session that is terminated does not unwind its stack.  It aborts its transaction, and then drops its temporary
# objects in a new one.  The hooks must not use the state of the interrupted statement there.
run_case 'terminated ddl', sub {
	local $ENV{MALLOC_PERTURB_} = 165;    # glibc overwrites freed memory
	my ($n) = PaxosCluster->new(nodes => 1)->nodes;
	my %app = (user => 'app');
	$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
	$n->sql(<<~'SQL', %app);
	CREATE FUNCTION quit(v int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS
		$$BEGIN PERFORM pg_terminate_backend(pg_backend_pid()) WHERE current_setting('my.quit', true) = 'on'; RETURN true; END$$;
	CREATE DOMAIN quits AS int CHECK (quit(VALUE));
	CREATE TABLE t (id int PRIMARY KEY) USING paxos;
	CREATE TABLE l (v int PRIMARY KEY);
	INSERT INTO l VALUES (1);
	CREATE TABLE indexed (v int PRIMARY KEY);
	CREATE INDEX ON indexed (v) WHERE quit(1);
	SQL
	my $temporary = q{CREATE TEMP TABLE s1 (v text PRIMARY KEY); INSERT INTO s1 VALUES ('a');};

	for my $sql (
		'ALTER TABLE l ADD CHECK (quit(v))',
		'DO $$BEGIN ALTER TABLE l ADD CHECK (quit(v)); END$$',
		'ALTER TABLE s1 ADD c bool DEFAULT quit(1)',
		'REINDEX TABLE CONCURRENTLY indexed',
		q{DO $$BEGIN FOR i IN 2 .. 30 LOOP EXECUTE format('CREATE TEMP TABLE s%s (v text PRIMARY KEY)', i); END LOOP; END$$; }
		. q{SET paxos.ddl = 'all'; BEGIN; CREATE VIEW v AS SELECT '{1}'::quits[] AS a},
		'CREATE TABLE made USING paxos AS SELECT quit(v) FROM l',
		'INSERT INTO t SELECT g FROM generate_series(1, 3) g WHERE g < 3 OR quit(g)',
		'ALTER TABLE t ADD c bool DEFAULT quit(1)')
	{
		my $r = $n->try("SELECT pg_backend_pid(); $temporary SET my.quit = on; $sql", %app);
		is($r->{sqlstate}, '57P01', $sql);
		PaxosCluster::poll('the session has exited', sub { !kill 0, $r->{out} });
		$n->poll_sql('SELECT true');
		is($n->sql(q{SELECT count(*) FROM pg_class WHERE relpersistence = 't'}), 0, '... and its temporary tables are dropped');
	}

	$n->sql('CREATE TABLE closed (id int PRIMARY KEY, v int, g int GENERATED ALWAYS AS (v) STORED) USING paxos');
	my $r = $n->try("SELECT pg_backend_pid(); $temporary SET exit_on_error = on; UPDATE closed SET v = 1", %app);
	is($r->{sqlstate}, '42501', 'a session ends while the executor starts');
	PaxosCluster::poll('the session has exited', sub { !kill 0, $r->{out} });
	$n->poll_sql('SELECT true');

	is(join("\n", $n->log_since(0) =~ /(terminated by signal.*)/g), '', 'no process has crashed');
};

done_testing();
