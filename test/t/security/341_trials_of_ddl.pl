# DDL is tried before it is sent.  A role gains nothing by what it does during that trial.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosWire qw(parse sync_point);
use Test::More;

# With IF EXISTS, a trial that no longer finds its view succeeds.  The statement must not be sent unchecked (src/features/ddl/origin/object.c).
run_case 'skipped trial', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n) = $c->nodes;
	my %app = (user => 'app');
	$n->sql('CREATE ROLE app LOGIN; CREATE SCHEMA own AUTHORIZATION app');
	$n->sql(q{SET paxos.ddl = 'all'; CREATE VIEW own.v AS SELECT 1 AS a}, %app);
	my ($issuer, $holder) = map { $n->session(%app) } 1 .. 2;
	$issuer->query('SET search_path = own');

	my sub without_trial
	{
		my ($statement) = @_;
		$n->sql('GRANT USAGE ON SCHEMA own TO app', %app);
		$holder->query('BEGIN; TABLE own.v');
		$issuer->ask($statement);
		$n->poll_sql("SELECT count(*) > 0 FROM pg_locks WHERE pid = $issuer->{pid} AND NOT granted");
		$holder->query('REVOKE USAGE ON SCHEMA own FROM app; COMMIT');
		return like($issuer->answer, qr/does not exist/, $statement);
	}

	is($n->try('ALTER VIEW own.v SET (paxos.inherits)', %app)->{sqlstate}, '22023', 'the internal option is not for users');
	without_trial(q{ALTER VIEW IF EXISTS v SET (paxos.inherits, "column".a = '7'), RESET (security_barrier)});
	is($n->sql(q{SELECT attinhcount FROM pg_attribute WHERE attrelid = 'own.v'::regclass}), 0, 'it does not write the catalogs');
	without_trial('ALTER VIEW IF EXISTS v SET (paxos.inherits, security_barrier)');
};

# DDL that stores the rows which it has computed never takes a value for one of another type, whatever the user's
# functions have changed meanwhile (src/features/ddl/origin/rewrite.c).
run_case 'computed types', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n) = $c->nodes;
	my %app = (user => 'app');
	$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database(); GRANT CREATE ON SCHEMA public TO app');

	$n->sql(<<~'END', %app);
	CREATE TYPE box_of AS (a int4);
	CREATE FUNCTION boxed() RETURNS box_of LANGUAGE plpgsql AS 'BEGIN RETURN ROW(1); END';
	CREATE FUNCTION retype() RETURNS int LANGUAGE plpgsql AS 'BEGIN ALTER TYPE box_of ALTER ATTRIBUTE a TYPE float4; RETURN 1; END';
	END
	$n->fails('EXPLAIN ANALYZE CREATE MATERIALIZED VIEW changed AS SELECT (boxed()).a, retype()',
		'42804', qr/"a" .* type real, but .* type integer/, 'the query of a materialized view changes a type', %app);
	$n->sql('EXPLAIN ANALYZE CREATE MATERIALIZED VIEW kept AS SELECT (boxed()).a', %app);
	is($n->sql('TABLE kept'), 1, 'one that does not');

	$n->sql(<<~'END', %app);
	CREATE SCHEMA one CREATE TABLE parent (gone int, v int);
	CREATE TABLE one.child () INHERITS (one.parent);
	ALTER TABLE one.parent DROP gone;
	INSERT INTO one.parent VALUES (1);
	INSERT INTO one.child VALUES (2);
	CREATE DOMAIN one.amount AS float4;
	CREATE SCHEMA two;
	CREATE DOMAIN two.amount AS int4;
	CREATE FUNCTION via(path text, v int) RETURNS int LANGUAGE plpgsql AS $$BEGIN PERFORM set_config('search_path', path, true); RETURN v; END$$;
	END
	my $alter = q{SET search_path = one; ALTER TABLE parent ALTER v TYPE amount USING public.via('%s', v)};
	$n->fails(sprintf($alter, 'two'), '42804', qr/"child" is of type one.amount/, 'a conversion changes the search path', %app);
	$n->sql(sprintf($alter, 'one'), %app);
	is($n->sql('SELECT sum(v) FROM one.parent'), 3, 'one that does not');
};

# Some hooks are inactive while DDL is tried (src/base/trial.c) or COPY prepares its defaults
# (src/features/sequences/copy_defaults.c).  A user's function that runs at such a moment gains nothing that lasts.
run_case 'flags and functions', sub {
	my $c = shared_cluster(nodes => 2);
	$c->await_leader;
	my ($n, $other) = $c->nodes;
	$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
	$n->sql(<<~'END');
	CREATE FUNCTION enter() RETURNS boolean SECURITY DEFINER SET paxos.advisory_locks = cluster LANGUAGE plpgsql
	AS 'BEGIN RETURN pg_try_advisory_xact_lock(1); END'
	END

	# The constraint of the domain is checked when a constant of the array type is parsed.
	my $app = $n->session(user => 'app');
	is($app->query(<<~'END'), '', 'the role can have a command executed in a trial');
	CREATE FUNCTION pg_temp.run(command text) RETURNS boolean LANGUAGE plpgsql AS $$
	BEGIN
		EXECUTE command;
		RAISE 'executed';
	END $$;
	CREATE DOMAIN pg_temp.command AS text CHECK (pg_temp.run(VALUE));
	CREATE FUNCTION pg_temp.in_trial(command text) RETURNS text LANGUAGE plpgsql AS $$
	BEGIN
		EXECUTE format('CREATE TABLE tried (c pg_temp.command[] DEFAULT %L) USING paxos', ARRAY[command]);
	EXCEPTION WHEN OTHERS THEN
		RETURN sqlerrm;
	END $$;
	CREATE TABLE own (id serial PRIMARY KEY) USING paxos
	END

	my $holder = $other->session;
	$holder->query('SELECT pg_advisory_lock(1)');
	is($app->query(q{BEGIN; SELECT pg_temp.in_trial('SELECT enter()'); SELECT enter(); COMMIT}),
		"executed\nf", 'a plan from a trial does not make a cluster-wide lock local');
	$holder->query('SELECT pg_advisory_unlock(1)');

	# setval() of a sequence that the transaction has created is DDL of that transaction.
	like(
		$app->query(<<~'END'), qr/cannot execute CREATE TABLE in a function/, 'setval() does not end the restrictions of a trial');
	BEGIN;
	CREATE TABLE fresh (id serial PRIMARY KEY) USING paxos;
	SELECT pg_temp.in_trial($$SELECT paxos.setval('fresh_id_seq', 5, true); CREATE TEMP TABLE made ()$$);
	ROLLBACK
	END

	my $set_mode = q{paxos_set_sequence_mode('own_id_seq', 'interleaved')};
	like($app->query("DO \$\$ BEGIN PERFORM $set_mode; RAISE 'undo'; EXCEPTION WHEN raise_exception THEN END \$\$"),
		qr/ERROR:  25001/, 'the mode of a sequence cannot be changed in a subtransaction');
	is($n->sql_after_barrier(q{SELECT paxos_sequence_mode('own_id_seq')}), 'ordered', 'it is unchanged');
	$app->query("SELECT $set_mode");
	is($n->sql_after_barrier(q{SELECT paxos_sequence_mode('own_id_seq')}), 'interleaved', 'it can in an autocommit statement');

	# COPY evaluates the immutable part of a default at once.
	$app->query(<<~'END');
	CREATE DOMAIN pg_temp.locking AS int CHECK (pg_try_advisory_lock(VALUE));
	CREATE FUNCTION pg_temp.constant() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 2::pg_temp.locking; END';
	CREATE TEMP TABLE copied (id serial, n int DEFAULT pg_temp.constant(), v text)
	END
	like($app->query("COPY copied (v) FROM STDIN;\nx\n\\.\nSELECT 1"),
		qr/cannot acquire a cluster-wide lock/, 'a function in a default of COPY cannot take a local lock unnoticed');
};

# A trial does not hide the objects in the issuer's search path (src/features/ddl/origin/alter.c).
run_case 'trial hides nothing', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n, $m) = $c->nodes;
	$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE SCHEMA app AUTHORIZATION app';
	$n->sql('CREATE TABLE orders (id int); CREATE TABLE config (planted int) INHERITS (orders)', user => 'app');
	$n->sql(<<~'SQL');
	CREATE TABLE config (meant int);
	CREATE FUNCTION look() RETURNS int STABLE LANGUAGE plpgsql AS $$DECLARE r config; BEGIN SELECT 1 INTO r; RAISE INFO '%', to_json(r); RETURN 1; END$$;
	SQL

	my sub finds_own_table
	{
		my ($sql) = @_;
		my $messages = $n->try($sql)->{err};
		ok($messages =~ /meant/ && $messages !~ /planted|ERROR/, $sql) or diag $messages;
		return;
	}

	finds_own_table('ALTER TABLE app.orders ADD tenant int DEFAULT look()');
	$n->sql(<<~'SQL');
	SET paxos.ddl = tables;
	CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN IF current_setting('session_replication_role') = 'origin' THEN PERFORM look(); END IF; END$$;
	CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION audit();
	ALTER EVENT TRIGGER audit ENABLE ALWAYS;
	SQL
	finds_own_table($_)
	  for 'ALTER TABLE app.orders RENAME tenant TO other',
	  'ALTER TABLE app.config ADD s serial PRIMARY KEY, ADD CHECK (id > 0), ALTER planted TYPE bigint',
	  'CREATE TRIGGER t BEFORE UPDATE ON app.config FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()';
	$c->await_equal;
	is($m->sql('INSERT INTO app.config (id) VALUES (1) RETURNING s > 0'), 't', 'the statements have changed the table that they name');

	$n->sql(q{CREATE OR REPLACE FUNCTION look() RETURNS int STABLE LANGUAGE plpgsql AS $$BEGIN RAISE INFO 'found %', to_regclass('orders'); RETURN 1; END$$});
	unlike($n->try('ALTER TABLE app.orders ADD twice int GENERATED ALWAYS AS (other * 2) STORED')->{err}, qr/found (?!<NULL>)|ERROR/, 'a name that means nothing finds no copy');
	like($n->try('ALTER TABLE app.orders DROP other')->{err}, qr/column twice of table app\.orders depends/, 'an error names the original');
	like($n->try('ALTER TABLE app.orders DROP other CASCADE')->{err}, qr/cascades to column twice of table app\.orders/, 'and so does a notice');
};

# A function that computes or checks the rows for DDL cannot change the tables under it (src/features/ddl/origin/rewrite.c,
# src/features/ddl/origin/matview.c).
run_case 'ddl in computed rows', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');

	$n1->sql(<<~'END', %app);
	CREATE TABLE parent (v int);
	CREATE TABLE first () INHERITS (parent);
	CREATE TABLE second () INHERITS (parent);
	INSERT INTO first VALUES (1);
	INSERT INTO second VALUES (2);
	CREATE FUNCTION disown(v int) RETURNS int LANGUAGE plpgsql AS $$
	BEGIN
		IF EXISTS (SELECT FROM pg_inherits WHERE inhrelid = 'second'::regclass) THEN
			ALTER TABLE second NO INHERIT parent;
			ALTER TABLE second DROP v;
		END IF;
		RETURN v;
	END$$;
	END
	$n1->fails('ALTER TABLE parent ALTER v TYPE bigint USING disown(1)', '55006', qr/cannot run DDL while/, 'a conversion', %app);
	$n1->fails('ALTER TABLE parent ADD CHECK (disown(v) > 0)', '55006', qr/cannot run DDL while/, 'a new constraint', %app);
	is($n2->sql_after_barrier('SELECT sum(v) FROM parent'), 3, 'the tables are as they were');

	# The query of EXPLAIN ANALYZE fills a temporary table, whose name it gives to another relation.
	$n1->sql(<<~'END', %app);
	CREATE FUNCTION exchange() RETURNS text LANGUAGE plpgsql AS $$
	DECLARE
		filled name := (SELECT relname FROM pg_class WHERE relname LIKE 'paxos\_rows%');
	BEGIN
		EXECUTE format('ALTER TABLE %I RENAME TO aside', filled);
		EXECUTE format('ALTER TABLE other RENAME TO %I', filled);
		RETURN 'a';
	END$$;
	END
	my $number = 0;
	for my $other (
		q{CREATE TEMP TABLE other AS SELECT 'too long'::varchar AS a},
		'CREATE TEMP TABLE other AS SELECT',
		'CREATE TEMP TABLE other (a varchar(3)) PARTITION BY LIST (a)')
	{
		my $session = $n1->session(%app);
		$session->query("SET paxos.local_writes = allow; $other");
		$session->ask('EXPLAIN ANALYZE CREATE MATERIALIZED VIEW m' . ++$number . ' AS SELECT exchange()::varchar(3) AS a');
		like($session->answer, qr/42804/, $other);
	}
	$c->await_equal;
};

# A name can pass to another object between the checks of a statement and its trial.  The command must then not be sent for
# an object that has not been tried, or that has not been checked (src/features/ddl/origin/object.c).
run_case 'redirected trial', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql(q{CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; ALTER ROLE app SET statement_timeout = '20s'});
	$n1->sql('CREATE SCHEMA own; CREATE SCHEMA first', %app);
	$n1->sql(<<~'SQL', %app);
	CREATE FUNCTION own.is_large(int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN $1 > 5; END';
	CREATE FUNCTION own.fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
	CREATE DOMAIN own.number AS int CONSTRAINT positive CHECK (VALUE > 0);
	CREATE DOMAIN own.plain AS int;
	CREATE TYPE own.pair AS (a int, b int);
	CREATE TYPE own.mood AS ENUM ('ok');
	CREATE FUNCTION own.show(own.mood) RETURNS text RETURN current_user;
	CREATE TABLE own.t (k serial PRIMARY KEY, n own.number, p own.pair, i int);
	CREATE TABLE own.parent (k int PRIMARY KEY) PARTITION BY LIST (k);
	CREATE TYPE own.lone AS (a int, b int);
	CREATE TABLE own.lones (k int PRIMARY KEY, l own.lone);
	CREATE VIEW own.field AS SELECT (NULL::own.lone).b;
	INSERT INTO own.t (i) VALUES (1);
	SQL

	# An event trigger holds the trial back before it looks up any name.  A role could also repeat the statement until it wins the race.
	$n1->sql(<<~'SQL');
	SET paxos.ddl = tables;
	CREATE TABLE gate () USING heap;
	GRANT ALL ON gate TO app;
	CREATE FUNCTION pause() RETURNS event_trigger LANGUAGE plpgsql
		AS $$BEGIN IF current_setting('test.pause', true) = 'on' THEN PERFORM FROM public.gate; END IF; END$$;
	CREATE EVENT TRIGGER pause ON ddl_command_start
		WHEN TAG IN ('ALTER DOMAIN', 'ALTER TABLE', 'ALTER TYPE', 'CREATE CAST', 'CREATE TABLE', 'CREATE TRIGGER', 'CREATE RULE', 'DROP SEQUENCE')
		EXECUTE FUNCTION pause();
	ALTER EVENT TRIGGER pause ENABLE ALWAYS;
	SQL
	my ($issuer, $holder) = ($n1->session(%app), $n1->session(%app));
	my $LOCAL = 'SET paxos.ddl = tables; SET default_table_access_method = heap';

	# Returns the answer to the statement.
	my sub race
	{
		my ($statement, $meanwhile) = @_;
		$holder->query('BEGIN; LOCK public.gate');
		$issuer->ask($statement);
		$n1->poll_sql("SELECT count(*) > 0 FROM pg_locks WHERE pid = $issuer->{pid} AND NOT granted");
		$n1->sql($meanwhile, %app);
		$holder->query('COMMIT');
		return $issuer->answer;
	}

	# A local schema with these objects becomes the first of the search path.
	my sub redirect
	{
		my ($decoys, $statement) = @_;
		$n1->sql("$LOCAL; CREATE SCHEMA decoy; $decoys", %app);
		my $answer = race($statement, "$LOCAL; ALTER SCHEMA decoy RENAME TO early");
		$n1->sql("$LOCAL; DROP SCHEMA early CASCADE", %app);
		return $answer;
	}

	$issuer->query('SET search_path = early, first, own, pg_catalog; SET test.pause = on');

	# ---- casts: a conversion must not be replaced ----
	my $CASTS = q{SELECT count(*) FROM pg_cast WHERE castsource = 'own.mood'::regtype};
	$n1->sql('CREATE TYPE first.text AS (a int)', %app);
	race('CREATE CAST (mood AS text) WITH FUNCTION show(mood)', 'DROP TYPE first.text');
	is($n2->sql_after_barrier($CASTS), 0, 'a cast is not created for another type than was checked');
	$n1->sql("$LOCAL; CREATE CAST (own.mood AS text) WITH INOUT", %app);
	$holder->query('BEGIN; LOCK public.gate');
	like($issuer->query('CREATE CAST (mood AS text) WITH FUNCTION show(mood)'),
		qr/42710/, 'an existing cast is reported before the trial, by which it could be gone');
	$holder->query('COMMIT');
	$n1->sql("$LOCAL; DROP CAST (own.mood AS text)", %app);

	# ---- CREATE ----
	$n1->sql('CREATE VIEW first.t AS SELECT 1 AS k', %app);
	race('CREATE TRIGGER "RI_ConstraintTrigger_a_1" BEFORE INSERT ON t EXECUTE FUNCTION fire()', 'DROP VIEW first.t');
	is($n2->sql_after_barrier(q{SELECT count(*) FROM pg_trigger WHERE tgname = 'RI_ConstraintTrigger_a_1'}),
		0, 'a trigger that was meant for a view does not get past the rules for tables');

	$n1->sql('CREATE VIEW first.lones AS SELECT 1 AS k', %app);
	like(race('CREATE RULE r AS ON DELETE TO lones DO INSTEAD NOTHING', "DROP VIEW first.lones; $LOCAL; CREATE TABLE first.lones ()"),
		qr/^$/, 'a rule whose view has gone is created for the local table that has the name now');
	is($n2->sql_after_barrier(q{SELECT count(*) FROM pg_rewrite WHERE rulename = 'r'}), 0, 'and stays local');
	$n1->sql('DROP TABLE first.lones', %app);

	is(redirect('CREATE TABLE decoy.parent (k int PRIMARY KEY) PARTITION BY LIST (k)', 'CREATE TABLE part PARTITION OF parent DEFAULT'),
		'', 'a partition is tried with the schema and parent of its command');
	is($n2->sql_after_barrier(q{SELECT inhparent::regclass FROM pg_inherits WHERE inhrelid = to_regclass('first.part')}), 'own.parent', 'and gets these');

	# ---- ALTER and DROP are repeated, and then change the decoy ----
	my $ALARMS = 'SELECT * FROM paxos.alarms';
	is(redirect('CREATE SEQUENCE decoy.t_k_seq', 'DROP SEQUENCE t_k_seq'), '', 'DROP SEQUENCE');
	redirect('CREATE TYPE decoy.lone AS (a int)', 'ALTER TYPE lone DROP ATTRIBUTE IF EXISTS b CASCADE');
	is($n2->sql_after_barrier(q{SELECT to_regclass('own.field')}), 'own.field', 'a trial that had nothing to drop lets no CASCADE through');
	is(redirect('CREATE TYPE decoy.pair AS (z int)', 'ALTER TYPE pair DROP ATTRIBUTE z CASCADE'), '', 'DROP ATTRIBUTE');
	redirect('CREATE DOMAIN decoy.number AS int', 'ALTER DOMAIN number ADD CHECK (is_large(VALUE))');
	is($n1->sql($ALARMS), '', 'ADD CONSTRAINT');

	$n1->sql('CREATE DOMAIN first.later AS int CHECK (own.is_large(VALUE))', %app);
	like(race('ALTER TABLE own.t ALTER i TYPE plain', 'ALTER DOMAIN first.later RENAME TO plain'), qr/23514/, 'a new type is checked');
	is($n1->sql($ALARMS), '', "and the apply worker is not given its user's function");

	is(redirect('CREATE DOMAIN decoy.number AS int CONSTRAINT other CHECK (true)', 'ALTER DOMAIN number VALIDATE CONSTRAINT other'),
		'', 'VALIDATE CONSTRAINT');
	is($n1->try('INSERT INTO own.t (i) VALUES (7)')->{sqlstate}, '00000', 'the cluster still applies the log');
	is($n1->sql($ALARMS), '', 'and no command has failed in it');

	# ---- an event trigger that changes the owner is no other object ----
	$n1->sql(<<~'SQL');
	CREATE ROLE keeper;
	GRANT ALL ON SCHEMA own TO keeper;
	CREATE FUNCTION hand_over() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER
		AS $$BEGIN ALTER FUNCTION own.given OWNER TO keeper; END$$;
	CREATE EVENT TRIGGER hand_over ON ddl_command_end WHEN TAG IN ('CREATE FUNCTION') EXECUTE FUNCTION hand_over();
	SQL
	$n1->sql('CREATE FUNCTION own.given() RETURNS int RETURN 1', %app);
	is($n2->sql_after_barrier(q{SELECT proowner::regrole FROM pg_proc WHERE proname = 'given'}), 'keeper', 'the new object has its new owner');
};

# PostgreSQL checks the privileges for DDL on a replicated object in the trial, where it looks up the name again.  If the
# name has passed to another object by then, the statement must not be applied to the first one (src/features/ddl/origin/object.c).
run_case 'subject of trial', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE victim; GRANT CREATE ON DATABASE postgres TO app');
	$n1->sql('CREATE SCHEMA closed; GRANT USAGE ON SCHEMA closed TO PUBLIC; GRANT CREATE ON SCHEMA closed TO victim');
	$n1->sql('CREATE SCHEMA own', %app);
	my ($issuer, $holder) = ($n1->session(%app), $n1->session(%app));

	my sub await_blocked
	{
		my ($session) = @_;
		return $n1->poll_sql("SELECT count(*) > 0 FROM pg_locks WHERE pid = $session->{pid} AND NOT granted");
	}

	# The first schema of the search path appears while the trial waits for the function.  It is local, so no other DDL is applied.
	my sub redirect
	{
		my ($schema, $name, $owner_of_decoy, $statement) = @_;
		$n1->sql("SET paxos.ddl = tables; CREATE SCHEMA decoy AUTHORIZATION app; CREATE FUNCTION decoy.$name() RETURNS int RETURN 0;"
			  . " ALTER FUNCTION decoy.$name() OWNER TO $owner_of_decoy");
		$holder->query("BEGIN; SELECT pg_get_object_address('function', '{$schema,$name}', '{}')");
		$issuer->query("SET search_path = first, $schema");
		$issuer->ask($statement);
		await_blocked($issuer);
		$holder->query('SET LOCAL paxos.ddl = tables; ALTER SCHEMA decoy RENAME TO first; COMMIT');
		$issuer->answer;
		$n1->sql('SET paxos.ddl = tables; DROP SCHEMA first CASCADE');
		return;
	}

	my sub owner_of
	{
		my ($function) = @_;
		return $n2->sql_after_barrier("SELECT proowner::regrole FROM pg_proc WHERE oid = to_regproc('$function')");
	}

	$n1->sql("CREATE FUNCTION closed.$_() RETURNS int RETURN 1") for qw(taken renamed moved stuck);
	$n1->sql('ALTER FUNCTION closed.stuck() OWNER TO app');
	$n1->sql('CREATE FUNCTION own.given() RETURNS text SECURITY DEFINER RETURN current_user', %app);

	redirect('closed', 'taken', 'app', 'ALTER FUNCTION taken() OWNER TO app');
	is(owner_of('closed.taken'), 'postgres', "a role does not get a superuser's function");
	redirect('closed', 'renamed', 'app', 'ALTER FUNCTION renamed() RENAME TO other');
	is(owner_of('closed.renamed'), 'postgres', 'nor rename it');
	redirect('closed', 'moved', 'app', 'ALTER FUNCTION moved() SET SCHEMA own');
	is(owner_of('closed.moved'), 'postgres', 'nor move it');

	# PostgreSQL checks nothing if the owner stays the same.
	redirect('own', 'given', 'postgres', 'ALTER FUNCTION given() OWNER TO postgres');
	is(owner_of('own.given'), 'app', 'it does not give its own function to a superuser');
	redirect('closed', 'stuck', 'app', 'ALTER FUNCTION stuck() RENAME TO chosen');
	is(owner_of('closed.stuck'), 'app', 'nor rename it without the CREATE privilege');

	my $ALTERED = 'SELECT sum(altered) FROM paxos.object';
	my $altered = $n1->sql($ALTERED);
	is($n1->try('ALTER FUNCTION closed.taken() OWNER TO postgres', %app)->{sqlstate}, '00000', 'any role may set the owner that a function has');
	is($n1->sql($ALTERED), $altered, 'which changes nothing');

	# ---- CREATE finds another role's local object in the schema that it has chosen ----
	$_->sql('SET paxos.ddl = tables; CREATE SCHEMA here; GRANT ALL ON SCHEMA here TO PUBLIC') for $c->nodes;
	$n1->sql('SET paxos.ddl = tables; CREATE SCHEMA decoy AUTHORIZATION app; SET ROLE victim; CREATE FUNCTION here.private() RETURNS int RETURN 1');
	my $queued = $n1->session(%app);
	$holder->query(q{BEGIN; SELECT pg_get_object_address('schema', '{here}', '{}')});
	$queued->ask(q{SET paxos.ddl = tables; DROP SCHEMA here});
	await_blocked($queued);
	$issuer->query('SET search_path = first, here');
	$issuer->ask('CREATE FUNCTION private() RETURNS int RETURN 0');
	await_blocked($issuer);
	$holder->query('SET LOCAL paxos.ddl = tables; ALTER SCHEMA decoy RENAME TO first; COMMIT');
	$_->answer for $queued, $issuer;
	is(owner_of('here.private'), '', "another role's local function is not replicated");
};

# The default of a new column is computed for the existing rows with the session's settings.  What its functions set does
# not reach the text that other nodes get (src/features/ddl/origin/alter.c).
run_case 'settings of new defaults', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
	$n1->sql(<<~'END', %app);
	CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1);
	CREATE TYPE mood AS ENUM ('a');
	CREATE FUNCTION counted() RETURNS bigint STABLE LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT count(*) FROM t); END';
	CREATE FUNCTION sets(name text, value text) RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN PERFORM set_config(name, value, false); RETURN 1; END';
	CREATE FUNCTION folds() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN public.sets('DateStyle', 'SQL, DMY'); END$$
	END

	my $number = 0;
	for my $form ('%s', 'BEGIN; %s; COMMIT')
	{
		for (
			[ 'the time zone', q{ADD %c timestamp DEFAULT to_timestamp(0 * extract(epoch FROM now()))}, '1970-01-01 09:00:00' ],
			[ 'the search path', 'ADD %c name DEFAULT current_schema', 'public' ],
			[ 'a name in a function', 'ADD %c bigint DEFAULT counted()', '1' ],
			[ 'a function that sets DateStyle', q{ADD %c_ int DEFAULT sets('DateStyle', 'SQL, DMY'), ADD %c date DEFAULT '2020-03-04'}, '2020-03-04' ],
			[ 'one that is simplified', q{ADD %c_ int DEFAULT folds(), ADD %c date DEFAULT '2020-03-04'}, '2020-03-04' ],
			[ 'one that sets the search path', q{ADD %c_ int DEFAULT public.sets('search_path', 'public, pg_temp'), ADD %c public.mood DEFAULT 'a'}, 'a' ])
		{
			my ($name, $clauses, $expected) = @$_;
			my $column = 'c' . ++$number;
			my $session = $n1->session(%app);
			$session->query(q{SET TimeZone = 'Asia/Tokyo'; CREATE TYPE pg_temp.mood AS ENUM ('a')});
			my $error = $session->query(sprintf $form, 'ALTER TABLE t ' . $clauses =~ s/%c/$column/gr);
			is($error . $n2->try("SET statement_timeout = '20s'; SELECT $column FROM t")->{out}, $expected, sprintf $form, $name);
			$session->close;
		}
	}

	$n1->sql('CREATE ROLE member LOGIN IN ROLE app; CREATE TABLE parent (id int PRIMARY KEY); GRANT REFERENCES ON parent TO app');
	is($n1->try('ALTER TABLE t ADD p int REFERENCES parent', user => 'member')->{err}, '', 'a member of the owner can add a column with a foreign key');
};

# ALTER TABLE is tried as the table's owner.  Its names still mean what they mean to the role that issues it, which runs
# their functions (src/features/privileges/owner_privileges.c).
run_case 'names of issuer', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my $TAG = 'RETURNS text STABLE LANGUAGE plpgsql AS';
	$n1->sql($_) for 'SELECT paxos_replicate_database()', <<~"END";
	CREATE ROLE app LOGIN; CREATE ROLE mate LOGIN IN ROLE app; CREATE ROLE caller LOGIN;
	CREATE SCHEMA app AUTHORIZATION app; CREATE SCHEMA data AUTHORIZATION app; CREATE SCHEMA mate AUTHORIZATION mate; CREATE SCHEMA admin;
	CREATE FUNCTION public.tag() $TAG 'BEGIN RETURN ''genuine''; END';
	CREATE FUNCTION admin.tag() $TAG 'BEGIN RETURN ''genuine''; END';
	CREATE DOMAIN admin.note AS text DEFAULT 'genuine';
	CREATE FUNCTION add_note() RETURNS void SECURITY DEFINER SET search_path = admin, pg_temp LANGUAGE sql AS 'ALTER TABLE data.t ADD noted note'
	END
	$n1->sql(<<~"END", user => 'app');
	CREATE TABLE data.t (id int PRIMARY KEY); INSERT INTO data.t VALUES (1);
	CREATE FUNCTION app.tag() $TAG 'BEGIN RETURN ''forged as '' || current_user; END';
	CREATE FUNCTION data.tag() $TAG 'BEGIN RETURN ''forged as '' || current_user; END'
	END

	my $number = 0;
	for my $form ('%s', 'BEGIN; %s; COMMIT')
	{
		for ([ 'postgres', 'DEFAULT' ], [ 'postgres', 'admin, data' ], [ 'postgres', 'admin' ], [ 'mate', 'DEFAULT' ])
		{
			my ($role, $path) = @$_;
			my $column = 'c' . ++$number;
			my $error = $n1->try("SET search_path = $path; " . sprintf($form, "ALTER TABLE data.t ADD $column text DEFAULT tag()"), user => $role)->{err};
			is($error . $n2->try("SELECT $column FROM data.t")->{out}, 'genuine', sprintf $form, "$role with the search path $path");
		}
	}

	my $error = $n1->try(q{CREATE DOMAIN pg_temp.note AS text DEFAULT 'forged'; SELECT add_note()}, user => 'caller')->{err};
	is($error . $n2->try('SELECT noted FROM data.t')->{out}, 'genuine', "a SECURITY DEFINER function does not get its caller's temporary type");

	$n1->sql('CREATE TYPE private AS ENUM (); REVOKE USAGE ON TYPE private FROM PUBLIC; GRANT USAGE ON TYPE private TO mate');
	$n1->fails('ALTER TABLE data.t ADD p private', '42501', qr/permission denied for type/, 'what the owner lacks is still an error', user => 'mate');
	ok($c->await_equal, 'and stops no node');
};

# A function that replicated DDL evaluates has no more access to the internal tables than its caller
# has elsewhere, although the statement is only tried and then rolled back.
run_case 'functions in ddl', sub {
	my $c = PaxosCluster->new(nodes => 1);
	my $n = $c->node(1);
	my %app = (user => 'app');

	$n->sql(<<~'END');
	CREATE ROLE app LOGIN IN ROLE pg_write_all_data;
	GRANT CREATE ON SCHEMA public TO app;
	GRANT ALL ON paxos.session TO app;
	GRANT ALL ON paxos.zone_files TO app;
	END
	$n->sql(<<~'END', %app);
	CREATE TABLE mine (id int PRIMARY KEY, v text) USING paxos;
	SET paxos.ddl = 'all';
	CREATE FUNCTION run(statement text) RETURNS int LANGUAGE plpgsql AS $$
		BEGIN EXECUTE statement; RAISE 'it has run'; END $$;
	CREATE FUNCTION constant(statement text) RETURNS int LANGUAGE plpgsql IMMUTABLE AS $$
		BEGIN RETURN public.run(statement); END $$;
	END

	my sub in_default
	{
		my ($statement) = @_;
		return "ALTER TABLE mine ADD COLUMN n int DEFAULT constant(\$s\$$statement\$s\$)";
	}

	$n->fails(in_default($_), 'P0001', qr/it has run/, "a default may run $_", %app) for
	  'SELECT FROM mine', 'LOCK TABLE mine IN SHARE MODE';

	for my $block ('', 'BEGIN; ')
	{
		$n->fails($block . in_default($_), '42501', qr/written by paxos_ext only|permission denied to lock/, "refused: $block$_", %app) for
		  'UPDATE paxos.tables SET altered = 0',
		  'DELETE FROM paxos.log_entry',
		  'WITH d AS (DELETE FROM paxos.acceptor) SELECT',
		  'LOCK TABLE paxos.session';
		$n->fails($block . in_default('TRUNCATE paxos.zone_files'), '0A000', qr/cannot execute TRUNCATE/, "refused: ${block}TRUNCATE", %app);
	}
};

# The default of a new column is computed while the statement is tried.  Its functions read, lock and set sequences as
# they do in a query (paxos_runs_replicated_ddl() in src/base/powers.c).
run_case 'functions in trial', sub {
	my $c = PaxosCluster->new(nodes => 3);
	my $leader = $c->leader;
	my ($follower) = grep { $_ != $leader } $c->nodes;
	$leader->sql($_) for 'SELECT paxos_replicate_database()', <<~'SQL';
	CREATE ROLE eve LOGIN;
	GRANT CREATE ON SCHEMA public TO eve;
	CREATE FUNCTION take() RETURNS boolean SECURITY DEFINER SET paxos.advisory_locks = cluster LANGUAGE plpgsql
		AS 'BEGIN RETURN pg_try_advisory_xact_lock(42); END';
	SET ROLE eve;
	CREATE TABLE t (id int PRIMARY KEY);
	INSERT INTO t VALUES (1);
	CREATE TABLE setting (id int PRIMARY KEY, value int);
	INSERT INTO setting VALUES (1, 0);
	CREATE DOMAIN locked AS int CHECK (pg_try_advisory_xact_lock(VALUE));
	CREATE SEQUENCE numbers;
	CREATE PROCEDURE pass(INOUT result boolean) LANGUAGE plpgsql AS 'BEGIN END';
	CREATE FUNCTION run(query text) RETURNS text LANGUAGE plpgsql AS 'DECLARE r text; BEGIN EXECUTE query INTO r; RETURN r; END';
	CREATE FUNCTION stable(query text) RETURNS text STABLE LANGUAGE plpgsql AS 'BEGIN RETURN run(query); END'
	SQL
	my $columns = 0;

	my sub computed
	{
		my ($query) = @_;
		$columns++;
		return $follower->sql("ALTER TABLE t ADD c$columns text DEFAULT stable(\$\$$query\$\$);\nSELECT c$columns FROM t", user => 'eve');
	}

	is(computed('SELECT count(*) FROM setting'), 1, 'a query sees the rows that are hidden from the trial');
	is($follower->sql(q{BEGIN; ALTER TABLE setting ADD CHECK (value >= 0); SELECT pg_stat_get_xact_tuples_returned('setting'::regclass); ROLLBACK}),
		1, 'which itself scans none');

	my $holder = $leader->session;
	$holder->query('SELECT pg_advisory_lock(42)');
	is(computed($_), 'false', "$_: a lock that is held on another node is not granted") for 'SELECT take()', 'CALL pass(pg_try_advisory_xact_lock(42))';
	like(eval { computed('SELECT 42::locked') } // $@, qr/0A000/, 'a call that is not part of a query is rejected');
	$follower->sql('CREATE TABLE parent (a text) PARTITION BY LIST (a); CREATE TABLE free (a text); CREATE SEQUENCE drawn');
	for my $ddl ('CREATE TABLE part PARTITION OF parent', 'ALTER TABLE parent ATTACH PARTITION free')
	{
		is($follower->try("$ddl FOR VALUES IN ($_)")->{sqlstate}, '0A000', "so is $_ in the bound of $ddl")
		  for 'pg_try_advisory_lock(42)::text', q{nextval('drawn')};
	}
	my $prepare = 'PREPARE x AS SELECT 1 INTO public.made UNION SELECT 2';
	like($follower->try("$prepare;\nALTER TABLE t ADD made text DEFAULT stable('EXPLAIN ANALYZE EXECUTE x')")->{err},
		qr/0A000.*called by replicated DDL/, 'a function cannot create a table through EXPLAIN');
	is($follower->try("$prepare;\nEXPLAIN ANALYZE EXECUTE x")->{sqlstate}, '0A000', 'nor does that create a local table by mistake');
	my $wire = PaxosWire->new($follower);
	$wire->simple($prepare);
	$wire->say(parse('EXECUTE x', 'y'), sync_point());
	$wire->until_ready;
	like(join('|', $wire->simple('EXPLAIN ANALYZE EXECUTE y')), qr/0A000/, 'not even through a second prepared statement');
	$wire->say(parse('EXECUTE itself', 'itself'), sync_point());
	$wire->until_ready;
	like(join('|', $wire->simple('EXECUTE itself')), qr/54001/, 'a cycle ends as in PostgreSQL');
	like(
		$follower->sql(<<~'SQL'), qr/^heap$/m, 'a temporary table is an ordinary one');
	SET default_table_access_method = paxos;
	EXPLAIN ANALYZE CREATE TEMP TABLE aside AS SELECT 1;
	SELECT amname FROM pg_class JOIN pg_am a ON a.oid = relam WHERE relname = 'aside'
	SQL
	$holder->query('SELECT pg_advisory_unlock(42)');
	is(computed('SELECT take()'), 'true', 'a free one is');
	is($holder->query('SET lock_timeout = 20000; SELECT 1 FROM pg_advisory_lock(42)'), 1, 'and is released afterwards');

	is($follower->try('ALTER TABLE t ADD direct boolean DEFAULT pg_try_advisory_xact_lock(7)')->{sqlstate}, '00000', 'a volatile default can lock');

	computed(q{SELECT setval('numbers', 5000)});
	is($leader->sql(q{SELECT nextval('numbers')}), 5001, 'setval() reaches the other nodes');
	is(computed('SELECT last_value FROM numbers'), 5001, 'the position of a sequence is current');

	my $session = $follower->session(user => 'eve');
	for ([ '%s', '' ], [ 'BEGIN; %s; COMMIT', '' ], [ '%s', 'FOR UPDATE' ])
	{
		my ($form, $locking) = @$_;
		$columns++;
		$follower->sql('SELECT paxos_barrier()');
		$follower->held_back(
			sub {
				$leader->sql("UPDATE setting SET value = $columns");
				$session->ask(sprintf $form, "ALTER TABLE t ADD c$columns text DEFAULT stable('SELECT value FROM setting WHERE id = 1 $locking')");
				$follower->poll_sql("SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $session->{pid}");
			});
		is($session->answer, '', "$form $locking on a node that lags");
		is($leader->sql("SELECT c$columns FROM t"), $columns, 'the default has read the last write');
	}
	ok($c->await_equal, 'the nodes are equal');
};

done_testing();
