# The owner of schemas gains nothing by renaming them during another role's statement.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosDeadlock;
use PaxosSchema;
use Test::More;

# CREATE TABLE AS creates a consensus table, and then fills it.  The owner of the schema cannot put another relation in
# its place in between, whose triggers would run as the issuing role (src/features/ddl/deparse/table_query.c).
run_case 'created table by name', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n) = $c->nodes;
	my %app = (user => 'app');
	$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app');
	$n->sql('CREATE SCHEMA data; CREATE SCHEMA other', %app);
	$n->sql(<<~'END', %app);
	CREATE TABLE other.copy (v int) USING paxos;
	CREATE FUNCTION other.note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'ran as %', current_user; END$$;
	CREATE TRIGGER note BEFORE INSERT ON other.copy EXECUTE FUNCTION other.note();
	END

	# Holds the statement when it has created its table, until the schemas have been exchanged.  A trial has a scratch schema.
	$n->sql(<<~'END');
	CREATE FUNCTION hold() RETURNS event_trigger LANGUAGE plpgsql AS $$
	BEGIN
		WHILE current_setting('hold.wanted', true) = 'on' AND current_setting('session_replication_role') = 'replica' AND
			NOT EXISTS (SELECT FROM pg_namespace WHERE nspname ~ '^(former$|paxos_)') LOOP
			PERFORM pg_sleep(0.02);
		END LOOP;
	END $$;
	CREATE EVENT TRIGGER hold ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION hold();
	ALTER EVENT TRIGGER hold ENABLE ALWAYS;
	END

	my $admin = $n->session;
	for my $ddl ('CREATE TABLE data.copy USING paxos AS SELECT 1 AS v', 'EXPLAIN ANALYZE CREATE TABLE data.copy USING paxos AS SELECT 1 AS v')
	{
		$admin->ask("BEGIN; SET LOCAL hold.wanted = on; $ddl");
		$n->poll_sql("SELECT wait_event = 'PgSleep' FROM pg_stat_activity WHERE pid = $admin->{pid}");

		# ALTER SCHEMA ... RENAME as older minor releases execute it.  In the newest ones it waits for our transaction.
		$n->sql(q{BEGIN; UPDATE pg_namespace SET nspname = 'former' WHERE nspname = 'data'; UPDATE pg_namespace SET nspname = 'data' WHERE nspname = 'other'; COMMIT});
		like($admin->answer, qr/ERROR:  40001: .*renamed concurrently/, $ddl);
		$admin->query('ROLLBACK');
		$n->sql(q{UPDATE pg_namespace SET nspname = 'other' WHERE nspname = 'data'; ALTER SCHEMA former RENAME TO data});
	}

	is($admin->query('BEGIN; CREATE TABLE data.copy USING paxos AS SELECT 1 AS v; COMMIT; TABLE data.copy'), 1, 'if the schema keeps its name');
};

# An uncommitted ALTER SCHEMA of a schema with a statistics object has nothing to do with ALTER TABLE in another schema.
#
# Fails if paxos_statistics_remember() keeps the names of schemas.
run_case 'schema of statistics', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n1) = $c->nodes;
	my %tenant = (user => 'tenant');

	$n1->sql('CREATE ROLE tenant LOGIN; GRANT CREATE ON DATABASE postgres TO tenant; CREATE SCHEMA mine AUTHORIZATION tenant');
	$n1->sql('SELECT paxos_replicate_new_objects()');
	$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
	$n1->sql($_, %tenant) for 'CREATE TABLE mine.u (id int PRIMARY KEY, v int) USING paxos',
	  'CREATE STATISTICS mine.s ON id, v FROM mine.u';

	my $owner = $n1->session(%tenant);
	$owner->query('BEGIN; ALTER SCHEMA mine OWNER TO tenant');
	is($n1->try('BEGIN; SET LOCAL lock_timeout = 3000; ALTER TABLE t ADD a int; COMMIT')->{err}, '', 'a transaction does not wait');
	$n1->sql('ALTER TABLE t ADD b int');
	is($n1->sql(q{SELECT count(*) FROM pg_stat_activity WHERE usename = 'tenant' AND state = 'idle in transaction'}),
		1, 'the apply worker does not cancel ALTER SCHEMA');
	$owner->close;

	$n1->sql('ALTER TABLE mine.u ALTER v TYPE bigint', %tenant);
	is($n1->sql(q{SELECT count(*) FROM paxos.object o JOIN pg_statistic_ext s ON (o.classid, o.objid) = (s.tableoid, s.oid)}),
		1, 'a statistics object that is created again stays replicated');
};

# Some statements are executed as several, which name their tables.  The owner of two schemas exchanges their names while
# a superuser's statement is between two parts.  No part may reach another role's table (src/features/ddl/origin/split_table.c).
run_case 'renames between parts', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n1) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE victim; GRANT CREATE ON DATABASE postgres TO app; GRANT ALL ON SCHEMA public TO app');
	$n1->sql("CREATE SCHEMA $_; GRANT ALL ON SCHEMA $_ TO PUBLIC", %app) for qw(a b c d e f g);
	my ($admin, $owner, $holder) = ($n1->session, $n1->session(%app), $n1->session(%app));

	my sub await_blocked_by
	{
		my ($blocker) = @_;
		return $n1->poll_sql("SELECT $blocker->{pid} = ANY (pg_blocking_pids($admin->{pid}))");
	}

	my sub try_rename
	{
		my (@pairs) = @_;
		return $n1->try(join(';', 'SET lock_timeout = 100', map {"ALTER SCHEMA $_->[0] RENAME TO $_->[1]"} @pairs));
	}

	# The statement waits for the table 'gate', which one of its earlier parts alters.
	my sub swap_during
	{
		my ($statement, $gate, $x, $y) = @_;
		$holder->query("BEGIN; SELECT FROM $gate");
		$admin->ask("BEGIN; $statement; COMMIT");
		await_blocked_by($holder);
		try_rename([ $x, 'aside' ], [ $y, $x ], [ 'aside', $y ]);
		$holder->query('ROLLBACK');
		unlike($admin->answer, qr/ERROR/, "$statement succeeds");
		$admin->query('ROLLBACK');
		return;
	}

	my sub keys_of_victim
	{
		my ($name) = @_;
		return $n1->sql("SELECT count(*) FROM pg_constraint JOIN pg_class r ON r.oid = conrelid"
			  . " WHERE contype = 'f' AND relname = '$name' AND relowner = 'victim'::regrole");
	}

	# ---- the foreign key of a new partition, whose schema comes from the search path ----
	$n1->sql($_, %app)
	  for 'CREATE TABLE ref (id int PRIMARY KEY) USING paxos', 'GRANT REFERENCES ON ref TO victim',
	  'SET default_table_access_method = paxos; CREATE TABLE parent (id int PRIMARY KEY) PARTITION BY LIST (id)';
	$n1->sql('SET ROLE victim; CREATE TABLE c.p (id int PRIMARY KEY) USING paxos');
	$admin->query('SET search_path = a, b, public');
	$owner->query('BEGIN; ALTER SCHEMA a RENAME TO x');
	$holder->query('BEGIN; CREATE TABLE b.p ()');
	$admin->ask('CREATE TABLE p PARTITION OF parent (FOREIGN KEY (id) REFERENCES ref) FOR VALUES IN (1)');
	await_blocked_by($owner);
	$owner->query('COMMIT');
	$n1->poll_sql("SELECT state = 'idle' OR $holder->{pid} = ANY (pg_blocking_pids(pid)) FROM pg_stat_activity WHERE pid = $admin->{pid}");
	try_rename([ 'c', 'a' ]);
	$holder->query('ROLLBACK');
	$admin->answer;
	$admin->query('RESET search_path');
	is(keys_of_victim('p'), 0, "another role's table gets no foreign key");
	is($n1->sql(q{SELECT count(*) FROM pg_constraint JOIN pg_inherits ON inhrelid = conrelid WHERE contype = 'f'}), 1, 'the partition gets it');

	# ---- the foreign keys that DROP INDEX ... CASCADE drops ----
	$n1->sql($_, %app)
	  for 'CREATE TABLE target (id int PRIMARY KEY, u int) USING paxos', 'CREATE UNIQUE INDEX i ON target (u)',
	  map {"CREATE TABLE $_ (id int PRIMARY KEY CONSTRAINT k REFERENCES target (u)) USING paxos"} qw(gate d.child);
	$n1->sql('SET ROLE victim; CREATE TABLE e.child (id int PRIMARY KEY CONSTRAINT k REFERENCES ref) USING paxos');
	swap_during('DROP INDEX i CASCADE', 'gate', 'd', 'e');
	is(keys_of_victim('child'), 1, "another role's table keeps its foreign key");

	# ---- the typed tables of ALTER TYPE ... CASCADE ----
	$n1->sql("SET paxos.ddl = 'all'; CREATE TYPE $_ AS (id int, v text)", %app) for qw(mine theirs);
	$n1->sql("CREATE TABLE $_ OF mine (PRIMARY KEY (id)) USING paxos", %app) for qw(first f.typed last);
	$n1->sql('SET ROLE victim; CREATE TABLE g.typed OF theirs (PRIMARY KEY (id)) USING paxos');
	swap_during('ALTER TYPE mine DROP ATTRIBUTE v CASCADE', 'first, last', 'f', 'g');
	is($n1->sql(q{SELECT reloftype::regtype, relnatts FROM pg_class WHERE relname = 'typed' AND relowner = 'victim'::regrole}),
		'theirs|2', "another role's table keeps its type");
};

# GRANT ... ON ALL FUNCTIONS IN SCHEMA does not reach the extension's functions if the schemas' owner exchanges their
# names meanwhile (src/features/ddl/origin/object_split.c).
run_case 'grant on renamed schema', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n1) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('CREATE ROLE app LOGIN; ALTER DATABASE postgres OWNER TO app; SELECT paxos_replicate_database()');
	my $function = $n1->sql(q{SELECT 'paxos_add_member'::regproc::oid});
	$n1->sql(<<~'END', %app);
	CREATE SCHEMA a;
	CREATE FUNCTION a.gate() RETURNS int RETURN 1;
	CREATE FUNCTION public.gate() RETURNS int RETURN 1;
	SET paxos.ddl = tables;
	CREATE FUNCTION a.paxos_add_member(text, text, boolean) RETURNS int RETURN 1
	END

	my ($admin, $owner) = ($n1->session, $n1->session(%app));
	$owner->query('BEGIN; ALTER FUNCTION a.gate() COST 5');
	$admin->ask('GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA a TO app');
	$n1->poll_sql("SELECT EXISTS (SELECT FROM pg_locks WHERE pid = $admin->{pid} AND NOT granted)");
	my $renamed = $owner->query('ALTER SCHEMA a RENAME TO x; ALTER SCHEMA public RENAME TO a; COMMIT');
	like($renamed . $admin->answer, qr/40P01/, 'the schema cannot be renamed while the GRANT waits');
	is($n1->sql("SELECT has_function_privilege('app', $function, 'EXECUTE')"), 'f', 'the role may not add a member');
};

# The origin of a transaction does not execute its DDL again, so it must not commit if a name in that DDL has changed its
# meaning: no other node could apply it (src/features/ddl/catalog/name_parts.c).  And a GRANT without a grant option must not block
# anybody (src/features/privileges/grant.c).
run_case 'concurrent schema change', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$_->sql('CREATE ROLE app LOGIN; CREATE ROLE other LOGIN; GRANT CREATE ON DATABASE postgres TO app') for $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql($_, user => 'app')
	  for 'CREATE SCHEMA "S.1"', 'CREATE SCHEMA data', q{CREATE TYPE data.mood AS ENUM ('ok')},
	  map({ "CREATE TABLE $_ (id int PRIMARY KEY, v int)" } '"S.1".t', 'data.t'),
	  map({ "CREATE FUNCTION $_ RETURNS int LANGUAGE sql RETURN 1" } '"S.1".f()', 'data.g(data.mood[])', 'data.h("S.1".t)'),
	  'CREATE FUNCTION "S.1".keep() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RETURN NEW; END$$';
	my ($holder, $changer) = map { $_->session(user => 'app') } $n1, $n2;
	$changer->{on} = $n2;

	# A change, and the statement that undoes it.
	my @revoke = ('REVOKE ALL ON SCHEMA "S.1" FROM app', 'GRANT ALL ON SCHEMA "S.1" TO app');
	my @rename = ('ALTER SCHEMA "S.1" RENAME TO z', 'ALTER SCHEMA z RENAME TO "S.1"');
	my @cases = (
		[ 'GRANT EXECUTE ON FUNCTION "S.1".f() TO other', @revoke ],
		[ 'GRANT EXECUTE ON FUNCTION data.h("S.1".t) TO other', @revoke ],
		[ q{COMMENT ON FUNCTION "S.1".f() IS 'one'}, @rename ],
		[ q{COMMENT ON FUNCTION data.g IS 'one'}, 'ALTER TYPE data.mood RENAME TO z', 'ALTER TYPE data.z RENAME TO mood' ],
		[ 'CREATE VIEW data.v AS SELECT * FROM "S.1".t', @rename ],
		[ q{CREATE VIEW data.w AS SELECT '"S.1".t'::regclass::text}, @rename ],
		[ 'CREATE TRIGGER keep BEFORE INSERT ON data.t FOR EACH ROW EXECUTE FUNCTION "S.1".keep()', @rename ],
		[ 'ALTER TABLE data.t ADD FOREIGN KEY (v) REFERENCES "S.1".t', @rename ]);
	for my $case (@cases)
	{
		my ($ddl, $change, $undo) = @$case;
		is($holder->query("BEGIN; SET LOCAL paxos.row_locks = local; $ddl") . $changer->query($change), '', "$ddl, and meanwhile $change");
		like($holder->query('COMMIT'), qr/ERROR:  40001/, 'without locks on all nodes, COMMIT fails') or die "node 2 cannot apply it\n";
		$n2->sql($undo, user => 'app');
		$n1->sql('SELECT paxos_barrier()');

		my $said = $holder->query("BEGIN; $ddl");
		blocks($changer, $change);
		is($said . $holder->query('COMMIT') . $changer->answer . $changer->query($undo), '', 'with them, the change waits');
		$n1->sql('SELECT paxos_barrier()');
	}

	$n1->sql($_, user => 'app') for 'GRANT USAGE ON SCHEMA data TO other', 'GRANT SELECT ON data.t TO other', 'CREATE TABLE data.u (id int PRIMARY KEY)',
	  'GRANT SELECT (id) ON data.u TO other WITH GRANT OPTION';
	my $other = $n1->session(user => 'other');
	like($other->query('BEGIN; GRANT USAGE ON SCHEMA data TO other; GRANT SELECT ON data.t TO other; REVOKE ALL ON FUNCTION data.g FROM app'),
		qr/^WARNING:  01007(?!.*ERROR)/s, 'a role without grant options gets warnings');
	is($changer->query(q{BEGIN; SET LOCAL lock_timeout = '5s'; CREATE TABLE data.x (id int PRIMARY KEY); CREATE INDEX ON data.t (v); ALTER FUNCTION data.g COST 2; ROLLBACK}),
		'', 'and locks nothing');
	is($other->query('ROLLBACK; GRANT SELECT (id) ON data.u TO PUBLIC'), '', 'a grant option on a column suffices');
	is($c->same_everywhere(q{SELECT has_column_privilege('public', 'data.u', 'id', 'SELECT')}, 'the nodes are equal'), 't', 'to grant on all nodes');

	# The text of a command is written for standard_conforming_strings = on.
	is($holder->query(q{SET standard_conforming_strings = off; BEGIN; CREATE TABLE data.y (id int PRIMARY KEY, v text DEFAULT E'\\\\'); COMMIT; ALTER TABLE data.y ADD w text DEFAULT E'\\\\'}),
		'', "the session's syntax of strings does not matter");
};

# The owner of two schemas exchanges their names while a superuser's statement has taken one of them, and has not used it
# yet.  The statement must not reach what is in the other schema (src/base/trial.c, src/features/roles/owned.c).
run_case 'renames before trial', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$_->sql('CREATE ROLE app LOGIN; CREATE ROLE leaver; CREATE ROLE victim; GRANT CREATE ON DATABASE postgres TO app') for $c->nodes;

	my sub await_lock
	{
		my ($session) = @_;
		return $n1->poll_sql("SELECT count(*) > 0 FROM pg_locks WHERE pid = $session->{pid} AND NOT granted");
	}

	# ---- the function of an index runs as the table's owner, who has learned the name of the trial's copy ----
	$_->sql('CREATE SCHEMA a; CREATE SCHEMA b', %app) for $c->nodes;
	$n1->sql($_, %app) for 'CREATE TABLE a.t (id int PRIMARY KEY) USING paxos', 'CREATE TABLE b.t (id int PRIMARY KEY)', <<~'SQL';
	CREATE SCHEMA f;
	CREATE SEQUENCE f.scratch MINVALUE -9223372036854775808;
	CREATE SEQUENCE f.privileged;
	CREATE FUNCTION f.note() RETURNS void LANGUAGE plpgsql AS $$ BEGIN
		PERFORM setval('f.scratch', ('x' || right(relname, 16))::bit(64)::bigint) FROM pg_class WHERE relname ~ '^paxos_trial_[0-9a-f]{16}$';
		PERFORM nextval('f.privileged') WHERE current_user <> 'app';
	END $$;
	CREATE FUNCTION f.folded() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN PERFORM f.note(); RETURN 1; END';
	CREATE FUNCTION f.key(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 + f.folded()'
	SQL
	my ($admin, $owner) = ($n1->session, $n1->session(%app));
	$admin->query('CREATE INDEX ON a.t (f.key(id))');
	my $scratch = $n1->sql(q{SELECT 'paxos_trial_' || lpad(to_hex(last_value), 16, '0') FROM f.scratch WHERE is_called});
	isnt($scratch, '', 'the function has run in the trial');
	$owner->query("CREATE TABLE a.$scratch ()");
	$owner = $n1->session;
	$owner->query('BEGIN; ALTER SCHEMA a RENAME TO x; ALTER SCHEMA b RENAME TO a');
	$admin->ask('CREATE INDEX ON a.t (f.key(id))');
	await_lock($admin);
	$owner->query('COMMIT');
	$admin->answer;
	is($n1->sql('SELECT is_called FROM f.privileged'), 'f', 'it has never run as the superuser');
	$n1->sql('DROP SCHEMA a, f CASCADE; DROP TABLE x.' . $scratch . '; ALTER SCHEMA x RENAME TO a');
	$n1->sql('DROP TABLE a.t');
	$n1->sql('DROP SCHEMA a');
	$n2->sql('SELECT paxos_barrier()');
	$n2->sql('DROP SCHEMA a, b');

	# ---- REASSIGN OWNED, after the table that it has named has been dropped ----
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE SCHEMA a; CREATE SCHEMA b; GRANT ALL ON SCHEMA a, b TO PUBLIC', %app);
	$n1->sql('SET ROLE leaver; CREATE TABLE a.t (id int PRIMARY KEY); GRANT ALL ON a.t TO app');
	$n1->sql('SET ROLE victim; CREATE TABLE b.t (id int PRIMARY KEY)');
	my $reader;
	($admin, $owner, $reader) = ($n1->session, $n1->session(%app), $n1->session(%app));

	# The reader holds up the trial.  The owner queues behind that, and so gets its lock when the trial is rolled back.
	$reader->query('BEGIN; SELECT FROM a.t');
	$admin->ask('REASSIGN OWNED BY leaver TO app');
	await_lock($admin);
	$owner->ask('BEGIN; SELECT FROM a.t');
	await_lock($owner);
	$reader->query('COMMIT');
	$owner->answer;
	await_lock($admin);
	$owner->query('DROP TABLE a.t; ALTER SCHEMA a RENAME TO x; ALTER SCHEMA b RENAME TO a; COMMIT');
	$owner->query('ROLLBACK');
	$admin->answer;
	is($n2->sql(q{SELECT count(*) FROM pg_class WHERE relname = 't' AND relowner = 'victim'::regrole}), 1, 'the other table keeps its owner');

	# ---- a transaction's own rename is no obstacle ----
	$n1->sql('CREATE SCHEMA early');
	$n1->sql('BEGIN; ALTER SCHEMA early RENAME TO late; CREATE TABLE late.t (id int PRIMARY KEY); CREATE INDEX i ON late.t (id); COMMIT');
	is($n2->sql(q{SELECT to_regclass('late.i')}), 'late.i', 'a table is created in a schema that was just renamed');
	$n2->sql('SET paxos.ddl = tables; CREATE TABLE late.local () USING heap');
	$n1->fails('BEGIN; ALTER SCHEMA late RENAME TO later; CREATE TABLE later.local (); COMMIT', '55000', qr/already exists/,
		'the other nodes are still asked');

	# ---- another schema has taken the name of one that was dropped ----
	$n1->sql('CREATE SCHEMA gone; CREATE SCHEMA heir');
	$owner = $n1->session;
	$owner->query('BEGIN; DROP SCHEMA gone; ALTER SCHEMA heir RENAME TO gone');
	$admin->ask('BEGIN; CREATE TABLE gone.t (id int PRIMARY KEY)');
	await_lock($admin);
	$owner->query('COMMIT');
	like($admin->answer, qr/\AERROR:  40001/, 'a transaction is told to retry');
};

# The owner of local schemas gains nothing by renaming them while a snapshot is described or loaded
# (src/features/snapshot/schemas.c).
run_case 'snapshot renames', sub {
	my $c = PaxosCluster->new(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	my $LOCAL = 'SET paxos.ddl = tables; SET paxos.read_consistency = local;';
	my $SWAP = "$LOCAL BEGIN; SET lock_timeout = 100; ALTER SCHEMA a RENAME TO c; ALTER SCHEMA b RENAME TO a; ALTER SCHEMA c RENAME TO b; COMMIT";
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
	$_->sql("$LOCAL CREATE SCHEMA a; CREATE SCHEMA b", %app) for $n1, $n2;

	# ---- on the source ----

	$n1->sql('CREATE TABLE a.t (x int); GRANT SELECT ON a.t TO PUBLIC', %app);
	$n1->sql('CREATE TABLE b.t (secret int)');
	my $open = $n2->sql(q{SELECT format('SELECT applied FROM paxos.snapshot_open(%L, %s, %s)', cluster_id, protocol_speaks, node_id) FROM paxos.status});
	my $peer = $n1->session;

	$peer->query("BEGIN; $open");
	$n1->sql($SWAP);
	like($peer->query('SELECT schema, owner, grants FROM paxos.snapshot_parts() WHERE name = $$t$$'), qr/40001: schema "." was changed concurrently/,
		'the grants of one table are not sent with the name of another');
	$peer->query('ROLLBACK');

	$peer->query("BEGIN; $open; SELECT count(*) FROM paxos.snapshot_parts()");
	$n1->sql("$SWAP; $SWAP; $SWAP");
	like($peer->query('SELECT count(*) FROM paxos.snapshot_objects()'), qr/40001/, 'nor are objects described after a rename');
	$peer->query('ROLLBACK');

	$peer->query("BEGIN; $open; SELECT count(*) FROM paxos.snapshot_parts()");
	$n1->sql("$SWAP; $SWAP");
	like($peer->query('SELECT count(*) FROM paxos.snapshot_objects()'), qr/40001/, 'even if it has been undone');
	$peer->query('ROLLBACK');

	$peer->query("BEGIN; $open; SELECT count(*) FROM paxos.snapshot_parts()");
	$n1->sql($_, %app) for 'GRANT USAGE ON SCHEMA information_schema TO app', 'ALTER SCHEMA information_schema OWNER TO postgres';
	like($peer->query('SELECT count(*) FROM paxos.snapshot_objects()'), qr/^\d+$/, 'a GRANT or ALTER without effect does not disturb it');
	$peer->close;
	$c->stop_all;

	# ---- on the receiver ----

	my $DEFINER = q{RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'};

	for my $case ([ 'a table', 'CREATE TABLE', "CREATE TABLE a.t (x int); CREATE FUNCTION f() $DEFINER" ],
		[ 'a replicated function', 'CREATE FUNCTION', "CREATE FUNCTION a.f() $DEFINER" ],
		[ 'the local function of a trigger', 'CREATE FUNCTION', "CREATE TABLE t (x int); $LOCAL CREATE FUNCTION a.f() $DEFINER; RESET ALL;"
			  . ' CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION a.f()' ])
	{
		my ($name, $tag, $sql) = @$case;
		my $one = PaxosCluster->new(nodes => 1);
		my ($source) = $one->nodes;
		$source->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
		$source->sql('GRANT CREATE ON SCHEMA public TO app');
		$source->sql("$LOCAL CREATE SCHEMA a; RESET ALL; $sql", %app);

		# The event trigger holds the receiver between CREATE and ALTER ... OWNER.
		my $node = $one->add_server;
		$node->start;
		$node->create_extension;
		$node->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app');
		$node->sql("CREATE SCHEMA a; CREATE SCHEMA b; CREATE FUNCTION b.f() $DEFINER", %app);
		$node->sql(<<~"END");
	CREATE SCHEMA gate; CREATE SEQUENCE gate.opened;
	CREATE FUNCTION gate.wait() RETURNS event_trigger LANGUAGE plpgsql AS
		'BEGIN WHILE NOT (SELECT is_called FROM gate.opened) LOOP PERFORM pg_sleep(0.01); END LOOP; END';
	CREATE EVENT TRIGGER gate ON ddl_command_end WHEN TAG IN ('$tag') EXECUTE FUNCTION gate.wait();
	ALTER EVENT TRIGGER gate ENABLE ALWAYS;
	END

		# A node that joins admits only superusers.
		my $owner = $node->session;
		$owner->query('SET paxos.closed = off; SET ROLE app');
		$source->sql("SELECT paxos_add_member('" . $node->member_conninfo . "', 'two')");
		$node->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'}, 1);
		like($owner->query($SWAP), qr/55P03/, "$name: its schema cannot be renamed meanwhile");
		$owner->close;
		$node->sql(q{SET paxos.closed = off; SELECT nextval('gate.opened')});
		PaxosSchema::await_snapshot($node, 0);
		is($node->sql(q{SELECT string_agg(proowner::regrole::text, ' ') FROM pg_proc WHERE proname = 'f'}), 'app app', "$name: no function is left to the superuser");
		$one->stop_all;
	}
};

# The owner of schemas gains nothing by exchanging their names while we execute SQL with another role's privileges.
#
# Fails without each of these:
#	a name that is looked up stays (paxos_ddl_schema_here) ("the apply worker")
#	a name that is generated stays (paxos_schema_name) ("the sweeper")
run_case 'renames during ddl', sub {
	my $c = PaxosCluster->new(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	my $DEFINER = q{RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'};

	my sub swap
	{
		my ($x, $y) = @_;
		return "BEGIN; SET LOCAL lock_timeout = 100; ALTER SCHEMA $x RENAME TO aside; ALTER SCHEMA $y RENAME TO $x; ALTER SCHEMA aside RENAME TO $y";
	}

	$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; GRANT ALL ON SCHEMA public TO app') for $n1, $n2;
	$_->sql(join(';', map {"CREATE SCHEMA $_"} qw(a1 b1 a2 b2 a3 b3)), %app) for $n1, $n2;
	$n1->sql("CREATE TABLE t (id int PRIMARY KEY) USING paxos; CREATE FUNCTION a1.f1() $DEFINER", %app);
	$n2->sql("CREATE FUNCTION b1.f1() $DEFINER; CREATE FUNCTION b2.f2() $DEFINER", %app);

	# These sessions must not wait for the apply worker.
	local $ENV{PGOPTIONS} = '-c paxos.read_consistency=local -c paxos.report_read_only=off';

	# The uncommitted rename holds the apply worker between CREATE FUNCTION and ALTER FUNCTION ... OWNER.
	for my $case ([ 1, 'CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION a1.f1()' ],
		[ 2, "SET paxos.ddl = 'all'; CREATE FUNCTION a2.f2() $DEFINER" ])
	{
		my ($i, $sql) = @$case;
		my $owner = $n2->session(%app);

		$n2->held_back(sub { $n1->sql($sql, %app); $owner->query(swap("a$i", "b$i")) });
		$n2->poll_sql(<<~"END");
	SELECT count(*) = 2 OR EXISTS (SELECT FROM pg_stat_activity JOIN pg_locks USING (pid)
		WHERE backend_type = 'paxos learner' AND waitstart < clock_timestamp() - interval '200 ms') FROM pg_proc WHERE proname = 'f$i'
	END
		$owner->end;
		$owner->close;
		$c->await_equal;
		is($n2->sql("SELECT string_agg(proowner::regrole::text, ' ') FROM pg_proc WHERE proname = 'f$i'"),
			'app app', "the apply worker leaves no function to a superuser: " . substr($sql, 0, 40));
	}

	# The lock only widens a window: the sweeper has generated the name of the table, and waits when it looks that up.
	$n1->sql('CREATE TABLE a3.t (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos');
	$n1->sql(<<~'END', %app);
	CREATE TABLE b3.t (s bigint);
	CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'ran as %', current_user; RETURN NULL; END$$;
	CREATE TRIGGER note BEFORE DELETE ON b3.t EXECUTE FUNCTION note();
	END
	my ($holder, $owner) = ($n1->session, $n1->session);    # the schema holds a consensus table
	my $lease = $n1->sql(q{SELECT paxos_session_open('1h')});
	$n1->sql("INSERT INTO a3.t VALUES (1, $lease)");
	$holder->query('BEGIN; LOCK a3.t IN SHARE MODE');
	$n1->sql("SELECT paxos_session_close($lease)");
	$n1->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'paxos sweeper' AND wait_event_type = 'Lock'}, 1);
	$owner->query(swap('a3', 'b3'));
	$owner->end;
	$holder->query('ROLLBACK');
	$n1->poll_sql("SELECT count(*) FROM paxos.session WHERE id = $lease", 0);
	is(join(', ', $n1->log_since(0) =~ /LOG: +(ran as.*)/g), '', "the sweeper fires no trigger of another role's table");
};

# The name of a function includes those of its argument types.  Nobody gains a privilege if their schemas exchange
# names while the apply worker creates or replaces the function as a superuser.
#
# Fails without keep_names() in src/features/ddl/apply/object.c.
run_case 'renamed argument types', sub {
	my $c = PaxosCluster->new(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	my $DEFINER = 'RETURNS text SECURITY DEFINER RETURN';

	$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; GRANT ALL ON SCHEMA public TO app') for $n1, $n2;
	$_->sql(join(';', map {"CREATE SCHEMA $_"} qw(a b c d)), %app) for $n1, $n2;
	$n1->sql("CREATE TABLE $_.t (id int PRIMARY KEY) USING paxos", %app) for qw(a b c d);
	$n1->sql(<<~"END", %app);
	SET paxos.ddl = 'all';
	CREATE VIEW gate AS SELECT 1 AS one;
	CREATE FUNCTION created(b.t) $DEFINER current_user;
	CREATE FUNCTION replaced(c.t) $DEFINER '';
	END
	$c->await_equal;

	# These sessions must not wait for the apply worker.
	local $ENV{PGOPTIONS} = '-c paxos.read_consistency=local -c paxos.report_read_only=off';

	my sub swap_when_worker_waits
	{
		my ($event, $x, $y) = @_;
		$n2->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'paxos learner' AND wait_event = '$event'", 1);
		$n2->try("BEGIN; SET LOCAL lock_timeout = 100; ALTER SCHEMA $x RENAME TO aside; ALTER SCHEMA $y RENAME TO $x;"
			  . " ALTER SCHEMA aside RENAME TO $y; COMMIT");
		return;
	}

	my sub owners
	{
		my ($name) = @_;
		return $n2->sql_after_barrier("SELECT string_agg(proowner::regrole::text, ' ') FROM pg_proc WHERE proname = '$name'");
	}

	# The lock holds the apply worker within CREATE FUNCTION, which ALTER FUNCTION ... OWNER follows.
	my $holder = $n2->session(%app);
	$n2->held_back(
		sub {
			$n1->sql("SET paxos.ddl = 'all'; CREATE FUNCTION created(a.t) $DEFINER (SELECT current_user FROM gate)", %app);
			$holder->query('BEGIN; SET LOCAL paxos.row_locks = local; LOCK gate');
		});
	swap_when_worker_waits('relation', 'a', 'b');
	$holder->query('ROLLBACK');
	is(owners('created'), 'app app', 'a new function is created, and gets its owner');

	# The event trigger only widens a window: the apply worker has compared the name, and is about to look it up again.
	$n2->held_back(
		sub {
			$n1->sql("CREATE OR REPLACE FUNCTION replaced(c.t) $DEFINER current_user", %app);
			$n2->sql(<<~'END');
	CREATE TABLE audit ();
	CREATE FUNCTION nap() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(2); INSERT INTO public.audit DEFAULT VALUES; END';
	CREATE EVENT TRIGGER nap ON ddl_command_start EXECUTE FUNCTION nap();
	ALTER EVENT TRIGGER nap ENABLE REPLICA;
	END
		});
	swap_when_worker_waits('PgSleep', 'c', 'd');
	is(owners('replaced'), 'app', 'OR REPLACE creates no second function, which a superuser would own');
	$c->await_equal;
};

done_testing();
