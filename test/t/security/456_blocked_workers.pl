# The locks of a session do not keep a node from applying the log.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use Test::More;

# A write set does not rely on table locks that its transaction has lost (src/commit/writeset/cursor_locks.c, restart.c).
run_case 'lost table locks', sub {
	my $c = shared_cluster(nodes => 2);
	my $node = $c->node(1);
	$node->sql(<<~'SQL');
	CREATE TABLE t (id int PRIMARY KEY, u text UNIQUE) USING paxos;
	CREATE TABLE own (n int);
	CREATE FUNCTION run(q text) RETURNS int LANGUAGE plpgsql AS 'BEGIN EXECUTE q; RETURN 1; END';
	CREATE FUNCTION stable(q text) RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN run(q); END';
	CREATE FUNCTION later() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN LOCK gate; EXECUTE NEW.q; RETURN NULL; END';
	CREATE FUNCTION in_loop(q text) RETURNS void LANGUAGE plpgsql AS 'DECLARE r record; BEGIN FOR r IN EXECUTE q LOOP END LOOP; END';
	CREATE TABLE gate ();
	SQL
	my $session = $node->session;

	my sub holds
	{
		my ($table, $mode) = @_;
		return $node->sql("SELECT count(*) FROM pg_locks WHERE pid = $session->{pid} AND relation = '$table'::regclass AND mode = '${mode}Lock'");
	}

	my sub declare
	{
		my ($sql) = @_;
		return "DECLARE c CURSOR FOR SELECT run(q) FROM unnest(ARRAY['$sql', 'SELECT 1 / 0']) q";
	}

	for my $case (
		['INSERT INTO t VALUES (-1)', 'RowExclusive'], ['DELETE FROM t WHERE false', 'RowExclusive'], ['SELECT FROM t FOR UPDATE', 'RowShare'],
		[q{SELECT in_loop(''INSERT INTO t VALUES (-2) RETURNING id'')}, 'RowExclusive'], [q{SELECT in_loop(''TABLE t FOR UPDATE'')}, 'RowShare'],
		['LOCK t IN SHARE MODE', 'Share'], ['TRUNCATE t', 'AccessExclusive'], ['ALTER TABLE t ADD a int', 'AccessExclusive'])
	{
		my ($sql, $mode) = @$case;
		$session->query($_) for 'BEGIN', declare($sql), 'FETCH c', 'SAVEPOINT a', 'SAVEPOINT b';
		like($session->query('FETCH c'), qr/22012/, "$sql in a cursor that fails later");
		$session->query('ROLLBACK TO a');
		is(holds('t', $mode), 1, 'keeps its lock');
		is($session->query('COMMIT'), '', 'and commits');
	}
	$session->query($_) for 'BEGIN', declare('INSERT INTO t VALUES (-1)'), 'SAVEPOINT a', 'FETCH 2 c', 'ROLLBACK TO a';
	is(holds('t', 'RowExclusive'), 0, 'a write that is rolled back does not');
	$session->query('COMMIT');

	# A keyed statement releases its locks before a deferred trigger runs.  With a unique key, these are keyed only under local locks.
	$session->query('SET paxos.row_locks = local');
	$session->query('CREATE TEMP TABLE todo (q text); CREATE CONSTRAINT TRIGGER later AFTER INSERT ON todo INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION later()');

	my sub before_trigger
	{
		my ($statement, $code) = @_;
		my $gate = $node->session;
		$gate->query('BEGIN; LOCK gate');
		$session->ask($statement);
		$node->poll_sql(q{SELECT count(*) = 1 FROM pg_locks WHERE relation = 'gate'::regclass AND NOT granted});
		$code->();
		$gate->close;
		return $session->answer;
	}

	before_trigger(
		q{INSERT INTO t VALUES (2 + stable('INSERT INTO own VALUES (1); INSERT INTO todo VALUES (''SELECT'')'), NULL,
			CASE WHEN random() < 0 THEN nextval('own') END)},
		sub { is(holds('own', 'RowExclusive'), 1, 'the lock on a local table stays') });
	before_trigger(q{INSERT INTO t VALUES (stable('DELETE FROM t WHERE false; INSERT INTO todo VALUES (''INSERT INTO t VALUES (2, 8)'')'))},
		sub { $node->sql('ALTER TABLE t ALTER u TYPE bigint USING u::bigint') });
	is($c->node(2)->sql_after_barrier('SELECT u FROM t WHERE id = 2'), 8, 'a later write uses the new type of a key');
	$session->close;
};

# An update that makes an index entry large compresses its other columns, too (src/features/indexes/entry.c).  To the heap
# that is a change of the key, which conflicts with FOR KEY SHARE.  The apply worker does not wait for such a lock.
run_case 'recompressed key', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;

	$n1->sql('CREATE TABLE t (k text PRIMARY KEY, v text) USING paxos; CREATE INDEX ON t (k, v)');
	$n1->sql(q{INSERT INTO t VALUES (repeat('k', 1000), '')});
	$c->await_equal;

	my $holder = $n2->session;
	$holder->query('BEGIN; SELECT 1 FROM t FOR KEY SHARE');
	$n1->sql(q{UPDATE t SET v = repeat('v', 2000)});
	my $applied = $n1->sql('SELECT paxos_barrier()');
	$n2->poll_sql(<<~"END");
	SELECT stuck OR applied >= $applied OR EXISTS (SELECT FROM pg_stat_activity JOIN pg_locks USING (pid)
		WHERE backend_type = 'paxos learner' AND waitstart < clock_timestamp() - interval '500 ms') FROM paxos.status
	END
	is($n2->sql("SELECT applied >= $applied FROM paxos.status"), 't', 'the update is applied while the session is idle');
	$holder->close;
	$c->await_equal;
};

# The lock on a new name delays only DDL that could take the same name (src/features/table_locks/object_lock.c).
run_case 'locks on names', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	for my $role ('alice', 'bob')
	{
		$n1->sql("CREATE ROLE $role LOGIN; CREATE SCHEMA AUTHORIZATION $role");
		$n1->sql($_, user => $role) for 'CREATE TABLE t (id serial PRIMARY KEY)', 'CREATE VIEW v AS SELECT 1 AS i';
	}
	$n2->sql('SELECT paxos_barrier()');

	my @statements = (
		'CREATE RULE r AS ON DELETE TO t DO INSTEAD NOTHING',
		'CREATE TRIGGER g BEFORE UPDATE ON v EXECUTE FUNCTION suppress_redundant_updates_trigger()',
		'CREATE POLICY p ON t USING (id = (SELECT 1))',
		'ALTER SEQUENCE t_id_seq RENAME TO s');
	my $holder = $n2->session(user => 'bob');
	is($holder->query(join '; ', 'BEGIN', @statements), '', 'a role takes names in its own schema');

	my ($alice, $admin) = ($n1->session(user => 'alice'), $n1->session);
	$_->query(q{SET lock_timeout = '2s'}) for $alice, $admin;
	is($alice->query($_), '', "another role: $_") for @statements;
	is($admin->query("CREATE SCHEMA $_"), '', "a schema $_") for qw(r g p s);
	is($admin->query('CREATE TABLE bob.r (id int PRIMARY KEY)'), '', 'a table with the name of the rule');

	$admin->query(q{SET lock_timeout = '200ms'});
	like($admin->query('CREATE TYPE bob.s AS ENUM ()'), qr/55P03/, 'the new name of the sequence is locked in its schema');
	like($admin->query($statements[1] =~ s/ON v/ON bob.v/r), qr/55P03/, 'and that of the trigger on its view');
	is($holder->query('COMMIT'), '', 'the first role commits');
};

# COMMENT from another node does not make a node wait for a local lock like that of VACUUM (src/features/ddl/apply/alter.c).
run_case 'comment on locked table', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
	$n1->sql('CREATE TABLE t (a int PRIMARY KEY); CREATE TABLE other ()', %app);
	$c->await_equal;

	# The reader keeps REINDEX from finishing.
	for my $object ('TABLE t', 'COLUMN t.a', 'INDEX t_pkey')
	{
		my ($reader, $owner) = map { $n2->session(%app) } 1, 2;
		$reader->query('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE other');
		$owner->ask('REINDEX TABLE CONCURRENTLY t');
		$n2->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_progress_create_index WHERE phase = 'waiting for old snapshots'});
		$n1->sql("COMMENT ON $object IS 'about $object'", %app);
		ok($n2->poll_sql("SELECT count(*) = 1 FROM pg_description WHERE description = 'about $object'"), "COMMENT ON $object is applied");
		$reader->query('COMMIT');
		$owner->answer;
	}
	is($n2->sql(q{SELECT obj_description('t_pkey'::regclass)}), 'about INDEX t_pkey', 'the index has its comment');
};

# The learner neither shares a lock that a session has used, nor waits for one of a prepared transaction.
run_case 'work under locks', sub {
	my $c = shared_cluster(nodes => 2, conf => "max_prepared_transactions = 1\n");
	my ($n, $m) = $c->nodes;
	$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE TABLE t (id int PRIMARY KEY, v int); CREATE TABLE o (id serial PRIMARY KEY); INSERT INTO t VALUES (1, 1)';

	# The first call takes the lock, for which the node must be up to date.
	$n->sql(<<~'SQL');
	CREATE FUNCTION record_twice() RETURNS bigint LANGUAGE plpgsql SET paxos.advisory_locks = local AS $$
	BEGIN
		PERFORM paxos_record_changes('o', '1 hour');
		PERFORM pg_advisory_xact_lock(1);
		RETURN paxos_record_changes('o', '1 hour');
	END$$;
	CREATE FUNCTION while_planning() RETURNS bigint IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN record_twice(); END';
	SQL

	# The other node's statement is applied while the second call waits for its command.  Returns the answer to the caller.
	my sub overtaken
	{
		my ($call, $other) = @_;
		my ($session, $gate) = map { $n->session } 1 .. 2;
		$gate->query('SET paxos.advisory_locks = local; SELECT pg_advisory_lock(1)');
		$session->ask($call);
		$n->poll_sql("SELECT wait_event FROM pg_stat_activity WHERE pid = $session->{pid}", 'advisory');
		$n->held_back(
			sub {
				$m->sql("SET paxos.row_locks = local; $other");
				my $slot = $m->sql_after_barrier('SELECT applied FROM paxos.status');
				$gate->close;
				$m->await_commands($slot, 1);
			});
		my $answer = $session->answer;
		$session->close;
		return $answer;
	}

	overtaken('DO $$BEGIN SET paxos.row_locks = local; CLUSTER t USING t_pkey; RESET paxos.row_locks; PERFORM record_twice(); END$$',
		'INSERT INTO t VALUES (2, 2)');
	is($n->sql_after_barrier('SELECT count(*) FROM t'), 2, 'no row is applied to a table that is being clustered');
	like(overtaken('SELECT while_planning(), v FROM t', 'ALTER TABLE t ALTER v TYPE bigint'), qr/ERROR:  4000[13]/, 'no table is altered under a query');
	is($n->try($_)->{err}, '', "undisturbed, this works: $_")
	  for q{SELECT paxos_record_changes('o', '1 hour') FROM t}, q{SELECT paxos_record_changes(name, '1 hour') FROM unnest('{o,t,o}'::regclass[]) name};
	is($n->try(q{SELECT paxos_set_sequence_mode('o_id_seq', CASE id WHEN 1 THEN 'interleaved' ELSE 'ordered' END) FROM t})->{err}, '', 'so do changes of a sequence');
	is($n->try(q{DO $$BEGIN ANALYZE o; PERFORM paxos_record_changes('o', '1 hour'); END$$})->{sqlstate}, '55006', 'a call that would block its own command is refused');
	is($n->try(q{DO $$BEGIN ALTER TABLE t ADD FOREIGN KEY (id) REFERENCES t; PERFORM paxos_record_changes('o', '1 hour'); END$$})->{sqlstate},
		'55006', 'so is one that would share the lock under which a key has been checked');

	$n->sql('CREATE ROLE former LOGIN; ALTER TABLE o OWNER TO former');
	my ($admin, $former) = ($n->session, $n->session(user => 'former'));
	$admin->query('BEGIN; ALTER TABLE o OWNER TO CURRENT_USER');
	$former->ask(q{SELECT paxos_record_changes('o', NULL)});
	$n->poll_sql("SELECT wait_event_type FROM pg_stat_activity WHERE pid = $former->{pid}", 'Lock');
	$admin->query('COMMIT');
	like($former->answer, qr/42501/, 'a role that loses the table while it waits cannot stop the change feed');
	$_->close for $admin, $former;

	is($n->try(<<~'SQL')->{sqlstate}, '0A000', 'what a function does while CREATE INDEX is parsed does not last');
	CREATE FUNCTION pg_temp.work() RETURNS bool LANGUAGE plpgsql AS
		$$BEGIN PERFORM set_config('search_path', 'public, pg_temp', false); INSERT INTO t VALUES (3, 3); RETURN true; END$$;
	CREATE DOMAIN pg_temp.int4 AS int CHECK (pg_temp.work());
	CREATE INDEX ON t (v) WHERE v <> ALL ('{0}'::int4[]);
	SQL

	$n->sql('CREATE TABLE keyless AS SELECT generate_series(1, 2000) AS i; CREATE INDEX by_i ON keyless (i); DELETE FROM keyless WHERE i < 2000');
	is($n->try('BEGIN; TABLE keyless FOR UPDATE; CLUSTER keyless USING by_i; COMMIT')->{sqlstate}, '0A000', 'CLUSTER does not move locked rows without a key');

	like($n->try(<<~'SQL')->{err}, qr/cannot PREPARE a transaction that has used consensus table/, 'a deferred trigger counts for PREPARE TRANSACTION');
	SET paxos.ddl = tables;
	CREATE TABLE here (i int) USING heap;
	CREATE FUNCTION look() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM FROM t; RETURN NULL; END';
	CREATE CONSTRAINT TRIGGER look AFTER INSERT ON here INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION look();
	BEGIN; INSERT INTO here VALUES (1); PREPARE TRANSACTION 'p';
	SQL
};

# The apply worker waits for a session that commits a write set.  An ordinary role cannot stop the node by holding a
# lock that PostgreSQL takes at the end of that commit.
run_case 'lock wait in commit', sub {
	my $c = shared_cluster(nodes => 2, conf => "paxos.statement_timeout = 20s\n");
	$c->await_followers;
	my ($n1, $n2) = $c->nodes;

	$_->sql('CREATE ROLE app LOGIN; CREATE ROLE nobody LOGIN') for $c->nodes;
	$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; GRANT INSERT ON t TO app');
	$c->await_equal;

	my $writer = $n1->session(user => 'app');
	$writer->query('CREATE TEMP TABLE scratch (i int) ON COMMIT DELETE ROWS');
	my $scratch = $writer->query("SELECT 'scratch'::regclass::oid");

	# nextval() locks any relation until the end of the transaction, even if it fails.
	my sub commit_behind
	{
		my ($holder, $id) = @_;
		$holder->query("BEGIN; SAVEPOINT s; SELECT nextval($scratch); ROLLBACK TO s");
		$writer->ask("BEGIN; INSERT INTO scratch VALUES (1); INSERT INTO t VALUES ($id); COMMIT");
		PaxosCluster::poll('the commit waits', sub {
			$writer->answered || $n1->sql("SELECT wait_event_type FROM pg_stat_activity WHERE pid = $writer->{pid}") eq 'Lock';
		});
		return;
	}

	my $holder = $n1->session(user => 'nobody');
	commit_behind($holder, 1);
	is($n1->try('INSERT INTO t VALUES (2)')->{err}, '', 'the node goes on');
	is($holder->end, '', 'and so does the holder of the lock');
	is($writer->answer, '', 'then the commit succeeds');
	is($writer->query('SELECT count(*) FROM scratch'), 0, 'and has emptied the table');

	# ---- users' functions in ON COMMIT actions ----

	# Rebuilding this index inlines g(), which checks a constant against the domain.
	my $coder = $n1->session(user => 'app');
	$coder->query(<<~'END');
	SET check_function_bodies = off;
	CREATE TEMP TABLE s (i int) ON COMMIT DELETE ROWS;
	CREATE FUNCTION pg_temp.run() RETURNS bool LANGUAGE plpgsql AS $$BEGIN EXECUTE coalesce(current_setting('my.code', true), 'SELECT'); RETURN true; END$$;
	CREATE FUNCTION pg_temp.checks() RETURNS bool LANGUAGE sql AS 'SELECT 1; SELECT pg_temp.run()';
	CREATE DOMAIN pg_temp.d AS int CHECK (pg_temp.checks());
	CREATE FUNCTION pg_temp.g() RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 1';
	BEGIN; CREATE INDEX si ON s USING spgist (int4range(i, pg_temp.g()));
	CREATE OR REPLACE FUNCTION pg_temp.g() RETURNS int LANGUAGE sql VOLATILE AS $$SELECT ('{1}'::pg_temp.d[])[1]$$; COMMIT;
	CREATE FUNCTION pg_temp.both(id int) RETURNS void LANGUAGE sql AS 'ALTER INDEX si SET (fillfactor = 50); INSERT INTO t VALUES (id)'
	END
	my $key = 100;
	for my $form ('BEGIN; SELECT pg_temp.both(%d); COMMIT', 'SELECT pg_temp.both(%d)')
	{
		$holder->query('SELECT pg_advisory_lock(1)');
		$coder->query(q{SET my.code = 'SELECT pg_advisory_xact_lock(1)'});
		$coder->ask(sprintf $form, ++$key);
		$n1->poll_sql("SELECT wait_event FROM pg_stat_activity WHERE pid = $coder->{pid}", 'advisory');
		$n1->sql('INSERT INTO t VALUES (' . ++$key . ')');
		is($holder->query('SELECT pg_advisory_unlock(1)'), 't', "the node does not wait for such a function: $form");
		is($coder->answer, '', 'the transaction commits');
	}
	$coder->query(q{SET my.code = 'INSERT INTO public.t VALUES (99)'});
	like($coder->query('BEGIN; ALTER INDEX si SET (fillfactor = 60); COMMIT'), qr/25006/, 'it cannot write');
	is($n1->sql('SELECT count(*) FROM t WHERE id = 99'), 0, 'not even on this node alone');

	$writer->query(<<~'END');
	CREATE TEMP TABLE stored (v text) ON COMMIT DELETE ROWS;
	CREATE FUNCTION pg_temp.large() RETURNS text LANGUAGE sql AS $$INSERT INTO stored SELECT string_agg(md5(g::text), '') FROM generate_series(1, 1000) g; TABLE stored$$
	END
	is(length $writer->query('INSERT INTO t SELECT generate_series(3, 3) RETURNING pg_temp.large()'), 32_000, 'RETURNING can have a value of such a table');

	# ---- row types ----

	# Formatting a row locks the table of its type, unless the session has cached that.
	$n1->sql('CREATE TABLE theirs (i int); ALTER TABLE theirs OWNER TO nobody');
	my $RESET_CACHES = q{DO $$BEGIN FOR i IN 1..400 LOOP CREATE TEMP TABLE x (i int); DROP TABLE x; END LOOP; END$$};

	# auto_explain describes a plan after certification, and formats its constants.
	$n1->sql("ALTER ROLE app SET $_") for 'session_preload_libraries = auto_explain', 'auto_explain.log_min_duration = 0';
	my $explained = $n1->session(user => 'app');
	$holder->query('SELECT pg_advisory_lock(1)');
	$explained->ask(q{INSERT INTO t SELECT g FROM pg_advisory_xact_lock(1) l, generate_series(4, 4) g WHERE num_nonnulls(l, g, '(1)'::theirs) > 0});
	$n1->poll_sql("SELECT wait_event FROM pg_stat_activity WHERE pid = $explained->{pid}", 'advisory');
	$writer->query($RESET_CACHES);
	$holder->query('BEGIN; LOCK theirs; SELECT pg_advisory_unlock(1)');
	is($explained->answer, '', 'a commit that waits for a lock nevertheless succeeds');
	like($n1->log_since(0), qr/terminating process $holder->{pid}, which blocks the commit of process $explained->{pid}/, 'because the holder is ended');
};

# Overlapping transactions that share a row lock do not keep the learner from the row (src/log/session/row_priority.c).
# Locks are local, so that the writer does not wait for them.
run_case 'shared row locks', sub {
	my $c = shared_cluster(nodes => 2, conf => "paxos.yield_timeout = 1min\npaxos.read_consistency = local\npaxos.row_locks = local\n");
	my ($n1, $n2) = $c->nodes;
	$n1->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos', 'INSERT INTO t VALUES (1, 0), (2, 0)';
	$c->await_equal;
	my $share = 'BEGIN; SELECT n FROM t WHERE id = 1 FOR SHARE';

	# Each holder is stopped, so it hears its cancel only when the next one has asked for the row.  Returns what the last has read.
	my sub take_turns
	{
		my ($update, $most) = @_;
		my $holder = $n2->session;
		$holder->query($share);
		PaxosCluster::stand_still($holder->{pid});
		my $running = $n1->start_sql($update);
		$n2->poll_sql(q{SELECT count(*) > 0 FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE backend_type ~ '^paxos' AND relation = 't'::regclass});
		my $seen = 0;
		for (1 .. $most)
		{
			my $next = $n2->session;
			$next->ask($share);
			PaxosCluster::poll('the row is locked or awaited',
				sub { $next->answered || $n2->sql("SELECT count(*) FROM pg_locks WHERE pid = $next->{pid} AND NOT granted") });
			PaxosCluster::stand_still($next->{pid}) if $next->answered;
			kill 'CONT', $holder->{pid};
			$n2->poll_sql("SELECT backend_xid IS NULL FROM pg_stat_activity WHERE pid = $holder->{pid}");
			$holder->close;
			$holder = $next;
			$seen = $next->answer;
			last if $seen ne '0';
		}
		kill 'CONT', $holder->{pid};
		$holder->close;
		ok($n1->finish_sql($running)->{ok}, $update);
		return $seen;
	}

	my $bystander = $n2->session;
	$bystander->query('BEGIN; UPDATE t SET n = -1 WHERE id = 2');
	is(take_turns('UPDATE t SET n = 1 WHERE id = 1', 8), 1, 'a later transaction waits, and gets the updated row');
	is($bystander->query('COMMIT'), '', 'a writer of another row is not canceled');

	$n1->sql($_) for 'TRUNCATE t', 'INSERT INTO t SELECT generate_series(1, 20000), 0';
	$c->await_equal;
	is(take_turns('UPDATE t SET n = 1', 200), 1, 'a parallel apply worker leaves the row to the learner');
	like($n2->log_since(0), qr/gave up.*keep locking/, 'without waiting for a timeout');
};

# A commit that waits for the NOTIFY lock in its turn does not get the holder canceled.  The holder is committing, and
# a cancel would report its transaction as committed before a synchronous standby has it.
run_case 'notify holder', sub {
	my $c = shared_cluster(nodes => 3, conf => "paxos.statement_timeout = 20s\n");
	$c->await_leader;
	my ($node) = $c->nodes;

	$_->sql('CREATE ROLE app LOGIN; CREATE ROLE bank LOGIN') for $c->nodes;
	$node->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; GRANT INSERT ON t TO app');
	$node->sql('CREATE TABLE here (id int); GRANT INSERT ON here TO bank');
	$c->await_equal;
	$node->conf("synchronous_standby_names = 'nobody'");
	$node->reload;
	$node->poll_sql('SHOW synchronous_standby_names', 'nobody');

	my ($writer, $holder) = map { $node->session(user => $_) } qw(app bank);
	$writer->query('SET synchronous_commit = local');
	$holder->query('SET paxos.notify = off');    # or it would wait for the log, too
	my $waits = "SELECT count(*) FROM pg_stat_activity WHERE pid = $holder->{pid} AND wait_event = 'SyncRep'";
	$writer->query('BEGIN; INSERT INTO t VALUES (0); COMMIT');    # the first one waits for the learner
	my $applied = $node->sql('SELECT applied FROM paxos.status');
	$node->held_back(sub {
		$writer->ask('BEGIN; INSERT INTO t VALUES (1); NOTIFY x; COMMIT');
		$node->await_commands($applied);
		$holder->ask('SET synchronous_commit = on; BEGIN; INSERT INTO here VALUES (1); NOTIFY x; COMMIT');
		$node->poll_sql($waits, 1);
	});
	like($writer->answer, qr/40003: .*could not obtain the lock of NOTIFY/, 'the commit gives up its wait');
	is($node->sql($waits), 1, 'the holder still waits for the standby');
	is($node->sql_after_barrier('SELECT count(*) FROM t'), 2, 'and the node goes on');

	$node->conf("synchronous_standby_names = ''");
	$node->reload;
	is($holder->answer, '', 'the holder gets no warning');
};

# An ordinary role cannot keep the node waiting for one of the extension's internal tables.  PostgreSQL lets it
# queue for a lock, and even hold one, before it checks privileges.
run_case 'blocked tables', sub {
	# Two nodes, so that every write needs both acceptors.
	my $c = PaxosCluster->new(nodes => 2, conf => "paxos.statement_timeout = 15s\n");
	$c->await_followers;
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');

	$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
	$n1->sql('CREATE TABLE t (id int PRIMARY KEY, v text) USING paxos');
	$n1->sql('CREATE TABLE parent (id int) PARTITION BY RANGE (id)', %app);
	$n1->sql(<<~'END', %app);
	CREATE FUNCTION slow(int) RETURNS bool LANGUAGE sql AS 'SELECT pg_sleep(600) IS NULL';
	CREATE DOMAIN slow AS int CHECK (slow(VALUE));
	END
	$c->await_equal;

	my $id = 0;

	# Too large for the journal, and not on the fast path.
	my sub writes
	{
		my ($node, $name) = @_;
		$id++;
		my $r = $node->try(<<~"END");
	BEGIN;
	INSERT INTO t SELECT $id, string_agg(md5(i::text), '') FROM generate_series(1, 10000) i;
	COMMIT
	END
		return is($r->{err}, '', $name) || die "the node is blocked\n";
	}

	# Starts a statement, and returns its session when it has asked for a strong lock on the relation.
	my sub blocker
	{
		my ($sql, $relation) = @_;
		my $s = $n1->session(%app);
		$s->ask($sql);
		PaxosCluster::poll("a lock on $relation", sub {
			return $s->answered || !$s->alive || $n1->sql(<<~"END") eq 't';
	SELECT EXISTS (SELECT FROM pg_locks WHERE pid = $s->{pid} AND relation = '$relation'::regclass AND mode ~ 'Exclusive')
	END
		});
		return $s;
	}

	# Runs the code while one session has a weak lock on the table, and another one is queued behind it.
	my sub while_queued
	{
		my ($table, $sql, $code) = @_;
		my $weak = $n1->session(%app);
		$weak->query("BEGIN; PREPARE p AS DELETE FROM $table");
		my $strong = blocker($sql // "CREATE RULE r AS ON INSERT TO $table DO NOTHING", $table);
		$code->();
		like($strong->answer, qr/57014|40001/, "the request for $table is canceled");
		is($weak->query('SELECT 1'), '1', 'the weak lock is left alone');
		$weak->query('ROLLBACK');
		return;
	}

	while_queued('paxos.log_entry', $_->[1], sub { writes($n2, "the acceptor gets past $_->[0]") })
	  for [ 'CREATE RULE', undef ],
	  [ 'ATTACH PARTITION', 'ALTER TABLE parent ATTACH PARTITION paxos.log_entry DEFAULT' ],
	  [ 'REFERENCES', 'CREATE TEMP TABLE r (slot bigint REFERENCES paxos.log_entry)' ];
	like(join('', $n1->log_since(0)), qr/canceling process \d+, which blocks internal relation paxos\.log_entry/, 'the log says why');

	while_queued($_, undef, sub { writes($n1, "a commit gets past a request for $_") }) for qw(paxos.window paxos.tables);
	while_queued('paxos.session', 'CREATE TEMP TABLE r (id bigint REFERENCES paxos.session)', sub {
		is($n1->try('SELECT pg_advisory_lock(1)')->{err}, '', 'the keeper gets past a request');
	});

	my $listener = $n1->session;
	$listener->query('LISTEN news');
	while_queued('paxos.notification', undef, sub {
		$n2->sql("BEGIN; UPDATE t SET v = '' WHERE id = 1; NOTIFY news, 'one'; COMMIT");
		ok(PaxosCluster::poll('a notification', sub { $listener->query('SELECT') =~ /"one"/ }), 'so does the notifier');
	});

	while_queued('paxos.configuration', undef, sub {
		$n2->sql('SELECT paxos_resync()');
		ok($n2->poll_sql('SELECT state FROM paxos.snapshot_progress', 'loaded'), 'and the source of a snapshot');
	});

	# The constant is checked after the table has been locked, and before the privileges are.
	my $hold = "CREATE RULE r AS ON INSERT TO paxos.log_entry DO SELECT '{1}'::slow[]";
	my $holder = blocker($hold, 'paxos.log_entry');
	writes($n2, 'the acceptor gets past a lock that is held');
	like($holder->answer, qr/57014/, 'its holder is canceled');

	my $deaf = blocker("DO \$d\$ BEGIN LOOP BEGIN EXECUTE \$\$$hold\$\$; EXCEPTION WHEN query_canceled THEN END; END LOOP; END \$d\$",
		'paxos.log_entry');
	writes($n2, 'and past a session that catches the cancellation');
	my $gone = $n1->try(<<~"END");
	SET statement_timeout = '30s';
	DO \$\$ BEGIN WHILE EXISTS (SELECT FROM pg_locks WHERE pid = $deaf->{pid}) LOOP
		PERFORM FROM paxos.log_entry LIMIT 1;
		COMMIT;
	END LOOP; END \$\$
	END
	is($gone->{err}, '', 'which is terminated if it keeps others waiting');

	# An index has locks of its own.
	my $reader = $n1->session;
	$reader->query('BEGIN; SELECT FROM paxos.log_entry WHERE slot = 1');
	my $on_index = blocker('CREATE RULE r AS ON INSERT TO paxos.log_entry_pkey DO NOTHING', 'paxos.log_entry_pkey');
	writes($n2, 'the acceptor gets past a request for an index');
	like($on_index->answer, qr/57014/, 'which is canceled');
	$reader->query('ROLLBACK');

	# Both locks are older than the one that is canceled here.
	$n1->sql('GRANT ALL ON paxos.kv TO app');
	my ($admin, $user) = ($n1->session, $n1->session(%app));
	$admin->query('BEGIN; LOCK paxos.verification');
	$user->query('BEGIN; LOCK paxos.kv');
	my @waiting = map { $n1->start_sql("SELECT FROM paxos.$_") } qw(verification kv);
	$n1->poll_sql('SELECT count(*) >= 2 FROM pg_locks WHERE NOT granted');
	while_queued('paxos.log_entry', undef, sub { }) for 1 .. 2;
	is($admin->end, '', 'a superuser may lock internal tables');
	is($user->end, '', 'and an ordinary role paxos.kv');
	$n1->finish_sql($_) for @waiting;

	# The lock on the database, which every login takes.
	$n1->sql('CREATE DATABASE other');
	my $watcher = $n1->session;
	my ($setter, $renamer) = map { $n1->session(%app, database => 'other') } 1 .. 2;
	$setter->query(q{BEGIN; ALTER ROLE app IN DATABASE postgres SET work_mem = '1MB'});
	$renamer->ask(q{SET lock_timeout = '30s'; ALTER DATABASE postgres RENAME TO mine});
	PaxosCluster::poll('a request for the database', sub {
		return $renamer->answered || $watcher->query("SELECT count(*) FROM pg_locks WHERE pid = $renamer->{pid} AND NOT granted") eq '1';
	});
	writes($n1, 'a login gets past a request for the database');
	like($renamer->answer, qr/57014/, 'which is canceled');
};

done_testing();
