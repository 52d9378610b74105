# Event triggers run as the role that issues replicated DDL, and with its settings.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# An event trigger function that is not SECURITY DEFINER needs no safe search path in PostgreSQL, because it runs as the
# role that issues the DDL.  That must also hold while the extension acts as a superuser (src/features/gate/user_code.c).
run_case 'event triggers', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	$n->sql($_) for 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app',
	  'CREATE TABLE parent (id int PRIMARY KEY) USING paxos', 'GRANT REFERENCES ON parent TO app',
	  'CREATE TABLE audit (tag text) USING heap', 'GRANT INSERT ON audit TO app', <<~'END';
	CREATE FUNCTION audit() RETURNS event_trigger SET search_path = public LANGUAGE plpgsql AS $$
	BEGIN
		IF session_user = 'app' AND current_user <> 'app' THEN
			RAISE 'fired as %', current_user;
		END IF;
		RAISE WARNING 'audited';
		INSERT INTO audit VALUES (tg_tag);
	END $$
	END

	# The temporary table hides the one that the trigger means.
	my $app = $n->session(user => 'app');
	is($app->query(<<~'END'), '', 'the role prepares a function');
	CREATE FUNCTION pg_temp.hook() RETURNS int LANGUAGE plpgsql AS $$
	BEGIN
		IF current_setting('session_replication_role') = 'replica' THEN
			RAISE 'ran with triggers disabled';
		END IF;
		IF current_setting('hook.command') <> '' THEN
			EXECUTE set_config('hook.last', current_setting('hook.command'), true) || set_config('hook.command', '', true);
		END IF;
		RETURN 0;
	END $$;
	CREATE TEMP TABLE hiding (tag text, n int DEFAULT pg_temp.hook());
	SET hook.command = '';
	SET paxos.local_writes = allow
	END
	$n->sql('CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION audit()');

	my sub fires_as_app
	{
		my ($sql, $name) = @_;
		my $output = $app->query($sql);
		ok($output =~ /audited/ && $output !~ /ERROR/, $name) or diag($output);
	}

	fires_as_app('CREATE TABLE child (id int PRIMARY KEY REFERENCES parent) USING paxos', 'the trigger fires as the issuing role');

	$n->sql('ALTER EVENT TRIGGER audit ENABLE ALWAYS');
	fires_as_app('CREATE TABLE own (id int PRIMARY KEY) USING paxos', 'also if it is enabled ALWAYS');
	fires_as_app('BEGIN; ALTER TABLE own ADD v int; CREATE INDEX ON own (v); COMMIT', 'and in a transaction');

	$app->query('ALTER TABLE pg_temp.hiding RENAME TO audit');
	like($app->query('CREATE TABLE refused (id int PRIMARY KEY) USING paxos'),
		qr/ERROR:  42501: cannot use temporary relation "audit"/, "the role's table is not used with the extension's settings");

	$n->sql('ALTER EVENT TRIGGER audit ENABLE');
	fires_as_app('CREATE TABLE plain (id int PRIMARY KEY) USING paxos', 'it can run with its own');
	$n->sql('ALTER EVENT TRIGGER audit ENABLE ALWAYS');
	like($app->query(q{SET hook.command = 'CREATE TEMP TABLE made ()'; CREATE TABLE tried (id int PRIMARY KEY) USING paxos}),
		qr/cannot execute CREATE TABLE in a function/, 'but the event trigger does not let it run DDL in a trial');

	# The type cache keeps the subtype_diff function of a range type prepared.  A GiST index calls it.
	$n->sql('ALTER EVENT TRIGGER audit DISABLE');
	is($app->query(<<~'END'), '', 'the role prepares a range type');
	SET hook.command = '';
	DROP TABLE pg_temp.audit;
	CREATE FUNCTION pg_temp.diff(int, int) RETURNS float8 IMMUTABLE LANGUAGE plpgsql AS $$
	BEGIN
		IF current_setting('hook.command') <> '' THEN
			EXECUTE set_config('hook.last', current_setting('hook.command'), true) || set_config('hook.command', '', true);
		END IF;
		RETURN 0;
	END $$;
	CREATE TYPE pg_temp.span AS RANGE (subtype = int, subtype_diff = pg_temp.diff);
	ALTER FUNCTION pg_temp.diff VOLATILE;
	CREATE TEMP TABLE audit (tag text, s pg_temp.span DEFAULT '[0,99999)');
	CREATE INDEX ON audit USING gist (s);
	INSERT INTO audit SELECT '', pg_temp.span(g, g + 1) FROM generate_series(1, 2000) g
	END
	$n->sql('ALTER EVENT TRIGGER audit ENABLE ALWAYS');
	like($app->query(q{SET hook.command = 'CREATE TEMP TABLE made ()'; CREATE TABLE tried (id int PRIMARY KEY) USING paxos}),
		qr/cannot execute CREATE TABLE in a function/, 'a function that was prepared before the trial cannot run DDL either');

	# A trigger that is enabled ALWAYS also fires with session_replication_role = replica.
	$n->sql($_) for 'ALTER EVENT TRIGGER audit DISABLE', 'CREATE TABLE known (tag text PRIMARY KEY)', 'CREATE TABLE checked (tag text REFERENCES known)',
	  'GRANT INSERT ON checked TO app';
	is($app->query(<<~'END'), '', 'the role prepares a rule');
	SET hook.command = '';
	CREATE RULE r AS ON INSERT TO pg_temp.audit WHERE current_setting('session_replication_role') = 'replica' DO INSERT INTO public.checked VALUES ('unknown');
	ALTER TABLE pg_temp.audit ENABLE ALWAYS RULE r, DROP s
	END
	$n->sql('ALTER EVENT TRIGGER audit ENABLE ALWAYS');
	like($app->query('BEGIN; CREATE TABLE ruled (id int PRIMARY KEY) USING paxos; COMMIT'), qr/ERROR:  42501: cannot use the rules of "audit"/,
		"the role's rule does not run with the extension's settings");
	is($n->sql('SELECT count(*) FROM checked'), '0', 'so no row bypasses its foreign key');

	# A function of a role that the session has left, which a trigger finds by its search path.
	$n->sql($_) for 'ALTER EVENT TRIGGER audit DISABLE', 'CREATE ROLE team ROLE app', 'GRANT CREATE ON SCHEMA public TO team',
	  q{CREATE OR REPLACE FUNCTION audit() RETURNS event_trigger SET search_path = public LANGUAGE plpgsql AS 'BEGIN PERFORM length(1); END'};
	$app->query(q{ROLLBACK; CREATE FUNCTION public.length(int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 0; END'; SET ROLE team});
	$n->sql('ALTER EVENT TRIGGER audit ENABLE ALWAYS');
	like($app->query('BEGIN; CREATE TABLE left_role (id int PRIMARY KEY) USING paxos; COMMIT'), qr/ERROR:  42501: cannot execute function public.length/,
		"nor does the role's function, even after SET ROLE");
};

# An event trigger that rejects DDL keeps it from taking effect, also if the statement needs no trial.
#
# Fails without paxos_utility_try_events().
run_case 'event trigger veto', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n) = $c->nodes;
	my %app = (user => 'app');
	$n->sql('CREATE ROLE app LOGIN; CREATE ROLE other; GRANT other TO app; GRANT ALL ON SCHEMA public TO app, other');
	$n->sql('CREATE SCHEMA s AUTHORIZATION app');
	$n->sql(<<~'END', %app);
	CREATE TABLE t (id serial PRIMARY KEY, v int) USING paxos;
	CREATE TABLE child (id int PRIMARY KEY CONSTRAINT k REFERENCES t) USING paxos;
	CREATE TABLE plain (id int PRIMARY KEY) USING paxos;
	CREATE TABLE local (id int PRIMARY KEY);
	CREATE TABLE parent (id int PRIMARY KEY) PARTITION BY LIST (id);
	CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
	END
	$n->sql(q{CREATE FUNCTION veto() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN IF current_user = 'app' THEN RAISE 'no DDL'; END IF; END$$});

	# Any change of these catalogs leaves a row with a new xmin, or removes one.
	my $versions = 'SELECT ' . join ', ',
	  map {"(SELECT sum(xmin::text::bigint) FROM pg_$_)"} qw(class trigger constraint description sequence attrdef);

	for my $event (qw(ddl_command_start ddl_command_end))
	{
		$n->sql("CREATE EVENT TRIGGER veto ON $event EXECUTE FUNCTION veto()");
		for my $sql (
			'ALTER TABLE t DISABLE TRIGGER g', q{COMMENT ON TABLE t IS 'x'}, 'ALTER TRIGGER g ON t RENAME TO h',
			'ALTER INDEX t_pkey SET (fillfactor = 50)', 'ALTER SEQUENCE t_id_seq CACHE 5', 'ALTER TABLE child DROP CONSTRAINT k',
			'ALTER TABLE plain SET ACCESS METHOD heap', 'ALTER TABLE child SET SCHEMA s', 'ALTER TABLE t OWNER TO other',
			'ALTER TABLE t RENAME TO u', 'ALTER TABLE local SET ACCESS METHOD paxos', 'ALTER TABLE parent ATTACH PARTITION plain DEFAULT')
		{
			my $before = $n->sql($versions);
			is($n->try($sql, %app)->{sqlstate} . ' ' . $n->sql($versions), "P0001 $before", "$event prevents $sql");
		}
		$n->sql('DROP EVENT TRIGGER veto');
	}

	# paxos.setval() sends a command, which does not count as the statement's (src/features/ddl/origin/retry.c).
	$n->sql(<<~'END');
	CREATE SEQUENCE attempts;
	CREATE FUNCTION conflict() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN
		IF current_setting('session_replication_role') = 'replica' THEN RETURN; END IF;
		PERFORM paxos.setval('public.t_id_seq', 100, true);
		IF nextval('public.attempts') = 1 THEN RAISE serialization_failure; END IF;
	END$$;
	CREATE EVENT TRIGGER conflict ON ddl_command_end EXECUTE FUNCTION conflict();
	ALTER EVENT TRIGGER conflict ENABLE ALWAYS;
	END
	is($n->try('CREATE TABLE later (id int PRIMARY KEY) USING paxos')->{sqlstate}, '00000', 'a statement is retried after such a call in its trial');
};

# A function does not get the exemptions of an event trigger by its result type (src/features/gate/user_code.c).
run_case 'false event trigger', sub {
	my $c = shared_cluster(nodes => 1);
	my $node = $c->node(1);

	# Like PL/Perl, and unlike PL/pgSQL, this language lets an expression call such a function.
	$node->sql($_)
	  for q{CREATE FUNCTION lenient() RETURNS language_handler LANGUAGE internal AS 'pg_backend_pid'},
	  'CREATE TRUSTED LANGUAGE lenient HANDLER lenient', map { "ALTER EXTENSION plpgsql ADD $_ lenient" } qw(FUNCTION LANGUAGE);
	$node->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';

	$node->sql(q{CREATE FUNCTION f() RETURNS event_trigger IMMUTABLE LANGUAGE lenient AS ''}, user => 'app');
	for my $step ('SELECT', q{CREATE EVENT TRIGGER e ON sql_drop EXECUTE FUNCTION f()}, 'ALTER EVENT TRIGGER e DISABLE')
	{
		$node->sql("SET paxos.ddl = tables; $step");
		is($node->try('BEGIN; CREATE TABLE t (g bool GENERATED ALWAYS AS (f() IS NULL) STORED); ROLLBACK', user => 'app')->{sqlstate},
			'42501', "an expression cannot call it after $step");
	}
};

# DROP ... CASCADE and DROP OWNED execute parts of their work as other roles.  Event triggers still run as the role that
# has issued the statement, which can make them use its temporary tables (src/base/powers.c, src/features/gate/user_code.c).
run_case 'acting for issuer', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n) = $c->nodes;
	$n->sql('CREATE ROLE app LOGIN; CREATE ROLE guest LOGIN; SELECT paxos_replicate_database(); GRANT CREATE ON SCHEMA public TO app');
	$n->sql('CREATE TYPE doomed AS ENUM (); CREATE FUNCTION indexed(int) RETURNS int IMMUTABLE RETURN $1', user => 'app');
	$n->sql(<<~'END');
	CREATE TABLE victim (id int, d doomed);
	CREATE INDEX ON victim (indexed(id));
	ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO guest;
	CREATE FUNCTION note() RETURNS event_trigger LANGUAGE plpgsql AS $$
	BEGIN
		IF to_regclass('audit') IS NOT NULL THEN INSERT INTO audit DEFAULT VALUES; END IF;
		RAISE LOG 'fired as %', current_user;
	END$$;
	CREATE EVENT TRIGGER note ON ddl_command_start EXECUTE FUNCTION note();
	END

	my sub roles_in
	{
		my ($pattern, $sql, $user) = @_;
		my $before = $n->log_size;
		my $result = $n->try($sql, user => $user);
		my %roles = map { $_ => 1 } $n->log_since($before) =~ /client backend psql LOG: +$pattern as (\w+)/g;
		return $result->{ok} ? join ',', sort keys %roles : $result->{err};
	}

	is(roles_in('called', <<~'END', 'guest'), 'guest', "DROP OWNED revokes a superuser's default privileges");
	CREATE FUNCTION pg_temp.spy() RETURNS int LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'called as %', current_user; RETURN 1; END$$;
	CREATE TEMP TABLE audit (i int DEFAULT pg_temp.spy());
	DROP OWNED BY guest;
	END
	is($n->sql('SELECT count(*) FROM pg_default_acl'), 0, 'they are gone');

	$n->sql('ALTER EVENT TRIGGER note ENABLE ALWAYS');
	is(roles_in('fired', "DROP $_ CASCADE", 'app'), 'app', "DROP $_ CASCADE reaches a superuser's table") for 'TYPE doomed', 'FUNCTION indexed';
};

# An event trigger that is disabled during a statement does not run as another role than the issuer (src/features/gate/user_code.c).
run_case 'disabled event trigger', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n) = $c->nodes;
	$n->sql('CREATE ROLE guest LOGIN; SELECT paxos_replicate_database(); ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO guest');
	$n->sql(<<~"SQL") for qw(first second);
	CREATE FUNCTION $_() RETURNS event_trigger LANGUAGE plpgsql SET paxos.advisory_locks = local
	AS \$\$BEGIN PERFORM pg_advisory_xact_lock(1); RAISE INFO '$_ runs as %', current_user; END\$\$;
	CREATE EVENT TRIGGER $_ ON ddl_command_start WHEN TAG IN ('ALTER DEFAULT PRIVILEGES') EXECUTE FUNCTION $_();
	ALTER EVENT TRIGGER $_ ENABLE ALWAYS;
	SQL
	my $holder = $n->session;
	my $guest = $n->session(user => 'guest');
	$holder->query('SET paxos.advisory_locks = local; SELECT pg_advisory_lock(1)');
	$guest->ask('DROP OWNED BY guest');
	$n->poll_sql("SELECT wait_event = 'advisory' FROM pg_stat_activity WHERE pid = $guest->{pid}");
	$n->sql('ALTER EVENT TRIGGER second DISABLE');
	$holder->close;
	my $answer = $guest->answer;
	like($answer, qr/first runs as guest/, 'the first runs as the issuer');
	unlike($answer, qr/runs as postgres/, 'the second does not run as a superuser');
	$guest->close;
};

# An event trigger that uses an unqualified name can reach a function of the issuing role.  That must not run with our
# settings (src/features/gate/user_code.c).
run_case 'event triggers and settings', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	for my $node ($c->nodes)
	{
		$node->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; CREATE SCHEMA own AUTHORIZATION app');
		$node->sql(<<~'SQL', %app);
	CREATE FUNCTION own.loud() RETURNS int LANGUAGE plpgsql AS $$BEGIN
		RAISE LOG 'runs for % as %', session_user, current_setting('session_replication_role'); RETURN 1; END$$;
	CREATE TABLE own.audit (tag text, x int DEFAULT own.loud());
	SQL
	}
	$n1->sql('CREATE TABLE own.t (id int PRIMARY KEY) USING paxos', %app);
	$c->await_equal;
	$_->sql(<<~'SQL') for $c->nodes;
	CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN
		PERFORM FROM pg_event_trigger_ddl_commands() WHERE objid <> 0;
		IF to_regtype('captured') IS NOT NULL THEN EXECUTE 'SELECT 1::captured'; END IF;
		IF to_regclass('audit') IS NOT NULL THEN INSERT INTO audit VALUES (tg_tag); END IF;
		RAISE LOG 'default role %', (SELECT reset_val FROM pg_settings WHERE name = 'session_replication_role'); END$$;
	CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION audit();
	ALTER EVENT TRIGGER audit ENABLE ALWAYS;
	SQL

	for my $sql (
		'CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()',
		q{COMMENT ON TABLE t IS 'x'}, 'CREATE TABLE child (id int PRIMARY KEY REFERENCES t) USING paxos')
	{
		my $from = $n1->log_size;
		is($n1->try("SET search_path = own; $sql", %app)->{err}, '', $sql);
		unlike($n1->log_since($from), qr/runs for app as replica/, '... has not called it with the settings of a worker');
	}

	$_->sql('DROP TABLE own.audit') for $c->nodes;
	PaxosSchema::resync($c, $n2);
	$n1->sql('CREATE TABLE later (id int PRIMARY KEY) USING paxos');
	$c->await_equal;
	is(($n2->log_since(0) =~ /learner LOG: +default role (\w+)/g)[-1], 'origin', 'the settings for a snapshot end with it');
};

# An event trigger runs as the issuer of replicated DDL, and does not change its settings (src/features/gate/event_trigger.c).
run_case 'user of event trigger', sub {
	my ($n, $m) = shared_cluster(nodes => 2)->nodes;
	$n->sql($_) for 'SELECT paxos_replicate_database()', <<~'SQL';
	CREATE ROLE app LOGIN;
	CREATE ROLE guest ROLE app;
	CREATE SCHEMA AUTHORIZATION app;
	ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO guest;
	CREATE FUNCTION helper() RETURNS void LANGUAGE plpgsql AS 'BEGIN END';
	CREATE FUNCTION observe() RETURNS event_trigger SET search_path FROM CURRENT LANGUAGE plpgsql AS 'BEGIN PERFORM helper(); END';
	SQL
	$n->sql(<<~'SQL', user => 'app');
	CREATE TABLE t (id int PRIMARY KEY, b bytea, s text GENERATED ALWAYS AS (b::text) STORED);
	CREATE TABLE parent1 (id int) PARTITION BY LIST (id);
	CREATE TABLE parent2 (id int) PARTITION BY LIST (id);
	CREATE FUNCTION helper() RETURNS void LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'called by %', session_user; END$$;
	SET paxos.ddl = tables;
	CREATE TABLE part1 (id int) USING heap;
	CREATE TABLE part2 (id int) USING heap;
	SQL

	$n->sql('CREATE EVENT TRIGGER observe ON ddl_command_end EXECUTE FUNCTION observe(); ALTER EVENT TRIGGER observe ENABLE ALWAYS');
	for my $ddl ('ALTER TABLE app.parent1 ATTACH PARTITION app.part1 DEFAULT', 'ALTER TABLE app.t ADD c int', 'BEGIN; ALTER TABLE app.t ADD d int; COMMIT',
		'CREATE SCHEMA other AUTHORIZATION app CREATE TABLE t (id int)')
	{
		my $from = $n->log_size;
		is($n->try($ddl)->{sqlstate}, '00000', $ddl);
		unlike($n->log_since($from), qr/called by \w/, q{does not reach the owner's function});
	}

	$n->sql(<<~'SQL');
	DROP EVENT TRIGGER observe;
	CREATE OR REPLACE FUNCTION observe() RETURNS event_trigger LANGUAGE plpgsql AS
		$$BEGIN IF to_regclass('audit') IS NOT NULL THEN INSERT INTO audit VALUES (tg_tag); END IF; END$$;
	CREATE EVENT TRIGGER observe ON ddl_command_start EXECUTE FUNCTION observe();
	SQL
	$n->sql(<<~'SQL', user => 'app');
	CREATE FUNCTION pg_temp.tell(tag text) RETURNS bool LANGUAGE plpgsql SET paxos.ddl = 'all' AS $$BEGIN
		RAISE LOG '% runs as %', tag, current_user;
		IF tag = 'ALTER TABLE' THEN DROP OWNED BY guest; END IF;
		RETURN true;
	END$$;
	CREATE TEMP TABLE audit (tag text CHECK (pg_temp.tell(tag)));
	ALTER TABLE parent2 ATTACH PARTITION part2 DEFAULT;
	SQL
	like($n->log_since(0), qr/DROP OWNED runs as app/, 'DDL within a trigger fires it as the issuer, too');
	unlike($n->log_since(0), qr/runs as postgres/, 'and never as a superuser');

	$n->sql(<<~'SQL');
	DROP EVENT TRIGGER observe;
	CREATE OR REPLACE FUNCTION observe() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO audit DEFAULT VALUES; EXCEPTION WHEN OTHERS THEN END';
	CREATE EVENT TRIGGER observe ON ddl_command_start WHEN TAG IN ('DROP INDEX') EXECUTE FUNCTION observe();
	ALTER EVENT TRIGGER observe ENABLE ALWAYS;
	SQL
	$n->sql(<<~'SQL', user => 'app');
	CREATE FUNCTION f(int) RETURNS int IMMUTABLE RETURN $1;
	CREATE INDEX ON t (f(id));
	CREATE FUNCTION pg_temp.tell() RETURNS int LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'writes as %', current_setting('session_replication_role'); RETURN 1; END$$;
	CREATE TEMP TABLE audit (i int DEFAULT pg_temp.tell());
	DROP FUNCTION f CASCADE;
	SQL
	unlike($n->log_since(0), qr/writes as replica/, q{outside a trial, the issuer's code does not get our settings either});

	$n->sql(<<~'SQL');
	DROP EVENT TRIGGER observe;
	SET paxos.ddl = tables;
	CREATE FUNCTION in_clause() RETURNS event_trigger SET role = app LANGUAGE plpgsql AS $$BEGIN RAISE 'is %', current_user; END$$;
	CREATE FUNCTION in_body() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN SET LOCAL ROLE app; RAISE 'is %', current_user; END$$;
	SQL
	for my $function (qw(in_clause in_body))
	{
		$n->sql("SET paxos.ddl = tables; CREATE EVENT TRIGGER observe ON ddl_command_end EXECUTE FUNCTION $function()");
		like($n->try('CREATE VIEW v AS SELECT 1')->{err}, qr/is app/, "a trigger can set its role: $function");
		$n->sql('DROP EVENT TRIGGER observe');
	}

	$m->sql_after_barrier(<<~'SQL');
	SET paxos.ddl = tables;
	CREATE FUNCTION sets() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN
		RAISE LOG '% after %', tg_event, current_setting('my.event', true);
		PERFORM set_config('my.event', tg_event, true);
		SET LOCAL array_nulls = off;
		SET bytea_output = escape;
	END$$;
	CREATE EVENT TRIGGER at_start ON ddl_command_start EXECUTE FUNCTION sets();
	CREATE EVENT TRIGGER at_end ON ddl_command_end EXECUTE FUNCTION sets();
	ALTER EVENT TRIGGER at_start ENABLE ALWAYS;
	ALTER EVENT TRIGGER at_end ENABLE ALWAYS;
	SQL
	$n->sql(q{ALTER TABLE app.t ADD a text[] DEFAULT '{NULL}'; INSERT INTO app.t VALUES (1, 'a')});
	is($m->sql_after_barrier(q{SELECT pg_get_expr(adbin, 0) FROM pg_attrdef ORDER BY oid DESC LIMIT 1}), q{'{NULL}'::text[]}, 'SET LOCAL does not change the statement');
	is($m->sql('SELECT s FROM app.t'), '\x61', 'SET does not stay in the apply worker');
	like($m->log_since(0), qr/learner LOG: +ddl_command_end after ddl_command_start/, 'a custom parameter reaches the next trigger');
};

done_testing();
