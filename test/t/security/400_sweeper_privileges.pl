# Code that runs when a lease ends has the privileges and settings of its table's owner.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use Test::More;

# A trigger in a sweeper has the settings of the server's command line, even those that the superuser has
# replaced for itself (src/features/leases/sweeper.c).
run_case 'server arguments', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n) = $c->nodes;
	$n->stop;
	$n->start(arguments => '-c temp_file_limit=1MB -c default_text_search_config=public.missing');
	$c->await_leader;
	$n->sql($_)
	  for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app',
	  'GRANT INSERT, REFERENCES ON paxos.session TO app', q{ALTER ROLE CURRENT_USER SET temp_file_limit = '10GB'};
	$n->sql(<<~'SQL', user => 'app');
	CREATE TABLE seen (setting text);
	CREATE TABLE t (lease bigint REFERENCES paxos.session ON DELETE CASCADE);
	CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
		AS $$BEGIN INSERT INTO public.seen VALUES (current_setting('temp_file_limit')); RETURN NULL; END$$;
	CREATE TRIGGER note AFTER DELETE ON t EXECUTE FUNCTION note();
	INSERT INTO t VALUES (paxos_session());
	SQL
	$n->poll_sql('SELECT count(*) = 0 FROM t');
	is($n->sql('SELECT DISTINCT setting FROM seen'), '1MB', 'the limit holds in the trigger');
};

# A cascade makes one sweeper run the code of two owners.  Neither gets the identity of the other, nor leaves anything in the caches
# that the other would execute (src/features/leases/cascade.c).
run_case 'owners in one sweeper', sub {
	my $c = shared_cluster(nodes => 1);
	$c->await_leader;
	my ($n) = $c->nodes;
	$n->sql('SELECT paxos_replicate_database()');
	$n->sql(<<~'SQL');
	CREATE ROLE alice LOGIN;
	CREATE ROLE bob LOGIN;
	CREATE SCHEMA b AUTHORIZATION bob;
	GRANT USAGE ON SCHEMA b TO PUBLIC;
	GRANT CREATE ON SCHEMA public TO alice;
	CREATE TABLE seen (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), what text);
	GRANT INSERT ON seen TO PUBLIC;
	GRANT INSERT, REFERENCES ON paxos.session TO alice, bob;
	SQL
	$n->sql(<<~'SQL', user => 'alice');
	CREATE FUNCTION note(what text) RETURNS bool LANGUAGE sql
		AS $$INSERT INTO public.seen (what) VALUES (pg_catalog.format('%s/%s: %s', current_user, session_user, what)) RETURNING true$$;
	CREATE FUNCTION declares_too() RETURNS void SET search_path = '' LANGUAGE plpgsql AS $$DECLARE s text := 'x'; BEGIN END$$;
	CREATE FUNCTION declares() RETURNS void LANGUAGE plpgsql AS $$DECLARE s text := 'x'; BEGIN END$$;
	CREATE FUNCTION is_short(v text) RETURNS bool LANGUAGE sql AS 'SELECT length(v) < 9';
	CREATE DOMAIN short AS text CHECK (is_short(VALUE));
	CREATE TABLE forced (id int PRIMARY KEY);
	INSERT INTO forced VALUES (1);
	ALTER TABLE forced ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
	CREATE FUNCTION last() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
		PERFORM public.declares(), public.declares_too(), 'x'::public.short, public.note(count(*) || ' rows') FROM public.forced;
		RETURN NULL;
	END$$;
	CREATE TABLE parent (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE CASCADE);
	CREATE TRIGGER last AFTER DELETE ON parent EXECUTE FUNCTION last();
	GRANT INSERT, REFERENCES ON parent TO bob;
	SQL
	$n->sql(<<~'SQL', user => 'bob');
	CREATE DOMAIN b.text AS pg_catalog.text CHECK (public.note('domain'));
	CREATE FUNCTION b.length(v pg_catalog.text) RETURNS int LANGUAGE plpgsql AS $$BEGIN RETURN public.note('function')::int; END$$;
	CREATE TABLE b.forced (id int PRIMARY KEY);
	INSERT INTO b.forced VALUES (1);
	ALTER TABLE b.forced ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
	CREATE FUNCTION b.first() RETURNS trigger LANGUAGE plpgsql SET search_path = b, pg_catalog AS $$BEGIN
		PERFORM public.declares(), 'x'::public.short, public.note(count(*) || ' rows') FROM b.forced;
		BEGIN
			CREATE DOMAIN pg_temp.text AS pg_catalog.text CHECK (public.note('temporary domain'));
		EXCEPTION WHEN insufficient_privilege THEN
			NULL;
		END;
		BEGIN
			DELETE FROM b.other;
		EXCEPTION WHEN raise_exception THEN
			PERFORM public.note('after an error');
		END;
		RETURN NULL;
	END$$;
	CREATE TABLE b.child (id int PRIMARY KEY, p int REFERENCES parent ON DELETE CASCADE);
	CREATE TRIGGER first AFTER DELETE ON b.child EXECUTE FUNCTION b.first();
	CREATE TABLE b.other (id int PRIMARY KEY);
	INSERT INTO b.other VALUES (1);
	GRANT REFERENCES ON b.other TO alice;
	SQL
	$n->sql(<<~'SQL', user => 'alice');
	CREATE FUNCTION veto() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'no'; END$$;
	CREATE TABLE grandchild (id int REFERENCES b.other ON DELETE CASCADE);
	CREATE TRIGGER veto BEFORE DELETE ON grandchild EXECUTE FUNCTION veto();
	SQL

	$n->sql(q{SELECT paxos_session_open('1h', session => 1); INSERT INTO parent VALUES (1, 1); SELECT paxos_session_close(1)}, user => 'bob');
	$n->poll_sql('SELECT count(*) FROM paxos.session', 0);
	is($n->sql(q{SELECT what FROM seen WHERE what LIKE 'alice%'}), 'alice/alice: 0 rows', "none of bob's code runs as alice");
	is( $n->sql(q{SELECT what FROM seen WHERE what LIKE 'bob%' ORDER BY 1}),
		join("\n", map { "bob/pg_checkpoint: $_" } '0 rows', 'after an error', 'domain', 'function'),
		q{alice is not the session user of bob's, and FORCE ROW LEVEL SECURITY applies to it});

	# ---- a function that resumes, a default that the planner evaluates, and a cascade out of a SECURITY DEFINER function ----

	$n->sql(<<~'SQL');
	DELETE FROM seen;
	CREATE TABLE item (id int PRIMARY KEY);
	INSERT INTO item VALUES (1);
	GRANT REFERENCES ON item TO bob;
	CREATE FUNCTION purge() RETURNS void SECURITY DEFINER SET search_path = '' LANGUAGE sql AS 'DELETE FROM public.item';
	SQL
	$n->sql(<<~'SQL', user => 'alice');
	DROP TABLE grandchild;
	CREATE FUNCTION one() RETURNS int IMMUTABLE LANGUAGE sql AS $$SELECT length('x'::pg_catalog.text)$$;
	CREATE TABLE grandchild (id int DEFAULT one() REFERENCES b.other ON DELETE SET DEFAULT);
	CREATE TABLE part (id int PRIMARY KEY);
	GRANT REFERENCES ON part TO bob;
	CREATE OR REPLACE FUNCTION last() RETURNS trigger LANGUAGE plpgsql AS $$DECLARE s public.short; t text := 'x'; BEGIN
		INSERT INTO public.part VALUES (1);
		DELETE FROM public.part;
		SELECT t INTO s;
		RETURN NULL;
	END$$;
	SQL
	$n->sql(<<~'SQL', user => 'bob');
	DROP TABLE b.child;
	CREATE TABLE b.piece (id int REFERENCES part ON DELETE CASCADE);
	CREATE FUNCTION b.second() RETURNS trigger LANGUAGE plpgsql SET search_path = b, pg_catalog AS $$DECLARE s public.short; t pg_catalog.text := 'x'; BEGIN
		INSERT INTO b.other VALUES (2);
		DELETE FROM b.other WHERE id = 2;
		PERFORM public.purge();
		SELECT t INTO s;
		RETURN NULL;
	END$$;
	CREATE TRIGGER second AFTER DELETE ON b.piece EXECUTE FUNCTION b.second();
	CREATE TABLE b.user_of_item (id int REFERENCES item ON DELETE CASCADE);
	CREATE FUNCTION b.third() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM public.note('trigger'); RETURN NULL; END$$;
	CREATE TRIGGER third AFTER DELETE ON b.user_of_item EXECUTE FUNCTION b.third();
	SELECT paxos_session_open('1h', session => 2);
	INSERT INTO parent VALUES (2, 2);
	SELECT paxos_session_close(2);
	SQL
	$n->poll_sql('SELECT count(*) FROM paxos.session', 0);
	is($n->sql('SELECT DISTINCT what FROM seen ORDER BY 1'), "bob/pg_checkpoint: function\nbob/pg_checkpoint: trigger", "bob's code runs only as bob");

	# ---- a trigger that trusts the session user ----

	$n->sql(<<~'SQL', user => 'bob');
	CREATE TABLE b.customer (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE CASCADE);
	CREATE TABLE b.lease (s bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE);
	CREATE FUNCTION b.fourth() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
		DELETE FROM b.customer WHERE s IS NULL;
		PERFORM public.note(usename) FROM pg_stat_activity WHERE pid = pg_backend_pid();
		RETURN NULL;
	END$$;
	CREATE TRIGGER fourth AFTER DELETE ON b.lease EXECUTE FUNCTION b.fourth();
	SELECT paxos_session_open('1h', session => 3);
	INSERT INTO b.lease VALUES (3);
	INSERT INTO b.customer VALUES (1, NULL), (2, 3);
	SQL
	$n->sql(<<~'SQL');
	DELETE FROM seen;
	CREATE TABLE invoice (customer int PRIMARY KEY REFERENCES b.customer ON DELETE CASCADE);
	CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM public.note('invoice ' || old.customer); RETURN old; END$$;
	CREATE TRIGGER audit BEFORE DELETE ON invoice FOR EACH ROW EXECUTE FUNCTION audit();
	INSERT INTO invoice VALUES (1), (2);
	SQL
	$n->sql('SELECT paxos_session_close(3)', user => 'bob');
	$n->poll_sql('SELECT count(*) FROM paxos.session', 0);
	is($n->sql(q{SELECT what FROM seen WHERE what LIKE 'postgres%' ORDER BY 1}), join("\n", map { "postgres/pg_checkpoint: invoice $_" } 1, 2),
		"neither bob's statement nor his lease passes for the owner that its cascade reaches");
	is($n->sql(q{SELECT what FROM seen WHERE what LIKE 'bob%'}), 'bob/bob: bob', 'afterwards he is the session user again, also in pg_stat_activity');
};

# A sweeper connects as a superuser, but the owner of the table counts as the role that has logged in
# (become_owner() in leases/sweeper.c).
run_case 'sweeper role', sub {
	my $c = shared_cluster(nodes => 1);
	$c->await_leader;
	my ($n) = $c->nodes;
	$n->sql('CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO bob; GRANT INSERT, REFERENCES ON paxos.session TO bob');
	$n->sql(<<~'SQL', user => 'bob');
	CREATE FUNCTION wait() RETURNS trigger LANGUAGE plpgsql
		AS 'BEGIN PERFORM pg_advisory_xact_lock(1); PERFORM pg_sleep(5); RETURN NULL; END';
	SQL
	$n->sql($_, user => 'bob')
	  for 'CREATE TABLE t (s bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE) USING paxos',
	  'CREATE TRIGGER wait AFTER DELETE ON t EXECUTE FUNCTION wait()',
	  q{SELECT paxos_session_open('1h', session => 1)}, 'INSERT INTO t VALUES (1)', 'SELECT paxos_session_close(1)';

	my $role = PaxosCluster::poll('the trigger has its lock', sub { $n->sql('SELECT role FROM paxos.locks') });
	is($role, 'bob', "the lease of a trigger's advisory lock belongs to the owner of the table");
	ok($n->poll_sql('SELECT count(*) FROM t', 0), 'and the rows are deleted');
};

# A sweeper runs triggers with the search path of their table's owner, but finds no object that another role has put there (leases/owner_path.c).
run_case 'sweeper search path', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n) = $c->nodes;
	$n->sql('SELECT paxos_replicate_database()');
	$n->sql(<<~'END');
	CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; CREATE ROLE mallory LOGIN;
	GRANT CREATE ON SCHEMA public TO PUBLIC;
	GRANT REFERENCES ON paxos.session TO alice;
	CREATE SCHEMA AUTHORIZATION alice;
	CREATE SCHEMA app AUTHORIZATION bob;
	ALTER ROLE bob SET search_path = app, public;
	CREATE TABLE seen (id serial PRIMARY KEY, what text);
	GRANT ALL ON seen, seen_id_seq TO PUBLIC;
	CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
		INSERT INTO seen (what) VALUES (lower(current_user::varchar) || ': ' || array_to_string(current_schemas(false), ' '));
		RETURN NULL;
	END$$;
	END
	$n->sql(<<~'END', user => 'alice');
	CREATE TABLE worker (session bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE);
	CREATE TRIGGER note AFTER DELETE ON worker FOR EACH ROW EXECUTE FUNCTION note();
	GRANT USAGE ON SCHEMA alice TO bob;
	GRANT REFERENCES ON worker TO bob;
	END
	$n->sql(<<~'END', user => 'bob');
	CREATE TABLE job (worker bigint PRIMARY KEY REFERENCES alice.worker ON DELETE CASCADE);
	CREATE TRIGGER note AFTER DELETE ON job FOR EACH ROW EXECUTE FUNCTION note();
	END

	my $end_lease = <<~'END';
	DELETE FROM seen;
	SELECT paxos_session_open('1h', session => 1);
	INSERT INTO alice.worker VALUES (1);
	INSERT INTO app.job VALUES (1);
	SELECT paxos_session_close(1);
	END
	my $seen = 'SELECT what FROM seen ORDER BY 1';
	my $both = "alice: pg_catalog alice public\nbob: pg_catalog app public";
	$n->sql($end_lease);
	$n->poll_sql('SELECT count(*) FROM paxos.session', 0);
	is($n->sql($seen), $both, 'each owner of a cascade has its own path');

	# It is a better match than PostgreSQL's function.
	$n->sql(q{CREATE FUNCTION lower(varchar) RETURNS text LANGUAGE sql RETURN 'mallory'}, user => 'mallory');
	$n->sql($end_lease);
	my $alarm = "SELECT string_agg(detail, '') FROM paxos.alarms WHERE alarm = 'rows not deleted'";
	$n->poll_sql("SELECT ($alarm) IS NOT NULL");
	like($n->sql($alarm), qr/session 1 .* "alice": relation "seen" does not exist \(schema "public" is not searched/, 'rows that stay raise an alarm');
	unlike($n->sql($alarm, user => 'mallory'), qr/seen/, 'whose detail is confidential');
	is($n->sql($seen), '', "the other role's function has not run");

	$n->sql('DROP FUNCTION lower(varchar)', user => 'mallory');
	$n->poll_sql('SELECT count(*) FROM paxos.session', 0);
	is($n->sql($seen), $both, 'without it the rows are deleted');
	$n->poll_sql($alarm, '');
	pass('and the alarm ends');
};

# Code that runs when a session ends has the privileges and the settings of the owner of its table, and nothing
# of the extension's (leases/sweeper.c, leases/cascade.c, leases/removal.c).  Foreign keys use no casts of users.
run_case 'sweep privileges', sub {
	my $c = PaxosCluster->new(nodes => 1, conf => "work_mem = 5MB\n");
	$c->await_leader;
	my ($n) = $c->nodes;
	$n->sql(q{CREATE ROLE alice; CREATE ROLE bob; GRANT ALL ON SCHEMA public TO alice, bob});
	$n->sql(q{GRANT ALL ON paxos.session, paxos.lock TO alice, bob});
	$n->sql(q{
		CREATE TABLE seen (what text, who text);
		GRANT ALL ON seen TO PUBLIC;
		CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
			INSERT INTO public.seen VALUES (tg_table_name || ' ' || tg_name, current_user);
			RETURN CASE tg_op WHEN 'DELETE' THEN old ELSE new END;
		END$$});

	my sub as { my ($role, @sql) = @_; $n->sql("SET ROLE $role; $_") for @sql; return; }

	# Runs the statements with a new session, closes it, and returns what triggers have noted when it is gone.
	my sub end_session
	{
		my (@sql) = @_;
		my $id = $n->sql(q{SELECT paxos_session_open('1h')});
		$n->sql(s/SESSION/$id/gr) for @sql;
		$n->sql('TRUNCATE seen');
		$n->sql("SELECT paxos_session_close($id)");
		$n->poll_sql("SELECT count(*) FROM paxos.session WHERE id = $id", 0);
		return $n->sql(q{SELECT string_agg(what || ': ' || who, E'\n' ORDER BY what, who) FROM seen});
	}

	my sub triggers_on
	{
		my ($table, $event) = @_;
		return (
			"CREATE TRIGGER after_row AFTER $event ON $table FOR EACH ROW EXECUTE FUNCTION note()",
			"CREATE TRIGGER after_statement AFTER $event ON $table REFERENCING OLD TABLE AS o EXECUTE FUNCTION note()",
			"CREATE TRIGGER before_row BEFORE $event ON $table FOR EACH ROW EXECUTE FUNCTION note()",
			"CREATE TRIGGER before_statement BEFORE $event ON $table EXECUTE FUNCTION note()",
			"CREATE CONSTRAINT TRIGGER deferred AFTER $event ON $table INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note()");
	}

	my sub fired_once
	{
		my ($table, $role) = @_;
		return join "\n", map {"$table $_: $role"} qw(after_row after_statement before_row before_statement deferred);
	}

	# ---- Every kind of trigger, and cascades through tables of three owners
	as('alice',
		'CREATE TABLE a (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos',
		triggers_on('a', 'DELETE'));
	is(end_session('INSERT INTO a VALUES (1, SESSION)'), fired_once('a', 'alice'), 'each trigger fires once, as the owner');
	is(end_session(), '', 'no trigger fires for a session without rows');

	$n->sql('CREATE TABLE t1 (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos');
	$n->sql('GRANT REFERENCES ON t1 TO bob');
	as('bob',
		'CREATE TABLE t2 (id int PRIMARY KEY REFERENCES t1 ON DELETE CASCADE) USING paxos',
		'GRANT REFERENCES ON t2 TO alice', triggers_on('t2', 'DELETE'));
	as('alice',
		'CREATE TABLE t3 (id int PRIMARY KEY, t2 int REFERENCES t2 ON DELETE SET DEFAULT) USING paxos',
		triggers_on('t3', 'UPDATE'));
	my $chain = 'INSERT INTO t1 VALUES (1, SESSION); INSERT INTO t2 VALUES (1); INSERT INTO t3 VALUES (1, 1)';
	is(end_session($chain), fired_once('t2', 'bob') . "\n" . fired_once('t3', 'alice'),
		"a cascade from a superuser's table fires triggers as the owner of each table");
	is($n->sql('SELECT (SELECT count(*) FROM t2), t2 IS NULL FROM t3'), '0|t', 'and changes their rows');

	as('bob', q{CREATE FUNCTION set_path() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
			SET search_path = public; RETURN NULL; END$$},
		'CREATE TRIGGER set_path AFTER DELETE ON t2 FOR EACH ROW EXECUTE FUNCTION set_path()');
	$n->sql(q{CREATE FUNCTION note_path() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
		INSERT INTO public.seen VALUES ('path', current_setting('search_path')); RETURN NULL; END$$});
	$n->sql('CREATE TRIGGER note_path AFTER DELETE ON t1 EXECUTE FUNCTION note_path()');
	like(end_session('DELETE FROM t3', $chain), qr/^path: pg_catalog, pg_temp$/m,
		"a setting made by one owner's trigger does not reach the triggers of another");
	$n->sql('DROP TABLE a, t3, t2, t1');

	# ---- Partitions, policies and a domain
	as('alice',
		q{SET paxos.ddl = 'all'; CREATE DOMAIN session_id AS bigint CHECK (VALUE > 0)},
		'CREATE TABLE p (id int PRIMARY KEY, s session_id) PARTITION BY RANGE (id) USING paxos',
		'CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (10)',
		'ALTER TABLE p1 ADD FOREIGN KEY (s) REFERENCES paxos.session ON DELETE SET NULL',
		'ALTER TABLE p1 ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY',
		triggers_on('p1', 'UPDATE'));
	is(end_session('INSERT INTO p VALUES (1, SESSION)'), fired_once('p1', 'alice'),
		'SET NULL in a partition whose rows row-level security hides from its owner');
	$n->sql('DROP TABLE p');

	# ---- What a trigger has, and what it cannot do
	$n->sql(q{ALTER ROLE postgres SET work_mem = '7MB'; ALTER ROLE postgres SET app.secret = 'x';
		ALTER ROLE postgres SET allow_system_table_mods = on; ALTER ROLE alice SET temp_file_limit = '9MB'});
	as('alice', q{CREATE FUNCTION probe() RETURNS trigger LANGUAGE plpgsql AS $$
		DECLARE
			attempt text;
		BEGIN
			INSERT INTO public.seen SELECT s, current_setting(s, true) FROM unnest(ARRAY['work_mem', 'app.secret',
				'allow_system_table_mods', 'temp_file_limit', 'is_superuser', 'session_authorization']) s;
			FOREACH attempt IN ARRAY ARRAY['RESET ROLE', 'SET SESSION AUTHORIZATION postgres', 'RESET SESSION AUTHORIZATION',
				'INSERT INTO paxos.lock VALUES (1, ''x'', 1, 1, 1, false, now(), NULL, 0)', 'DELETE FROM paxos.session']
			LOOP
				BEGIN
					EXECUTE attempt;
					INSERT INTO public.seen VALUES ('allowed', attempt);
				EXCEPTION WHEN insufficient_privilege THEN
				END;
			END LOOP;
			RETURN old;
		END$$},
		'CREATE TABLE a (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos',
		'CREATE TRIGGER probe BEFORE DELETE ON a FOR EACH ROW EXECUTE FUNCTION probe()');
	is( end_session('INSERT INTO a VALUES (1, SESSION)'),
		join("\n", 'allow_system_table_mods: off', 'app.secret: ', 'is_superuser: off', 'session_authorization: alice',
			'temp_file_limit: 9MB', 'work_mem: 5MB'),
		"a trigger has its owner's settings, cannot become a superuser, and cannot write sessions or locks");
	$n->sql('ALTER ROLE postgres RESET ALL');

	# ---- Casts
	as('alice', q{SET paxos.ddl = 'all'; CREATE TYPE e AS ENUM ('x')},
		q{CREATE FUNCTION e_to_int(e) RETURNS bigint LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN 1; END'},
		'CREATE CAST (e AS bigint) WITH FUNCTION e_to_int(e) AS IMPLICIT',
		'CREATE TABLE parent (id bigint PRIMARY KEY) USING paxos',
		'CREATE TABLE child (id int PRIMARY KEY, k e, i int REFERENCES parent) USING paxos');
	for my $sql (
		'CREATE TABLE no (k e PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE) USING paxos',
		'ALTER TABLE child ADD FOREIGN KEY (k) REFERENCES paxos.session ON DELETE CASCADE',
		'ALTER TABLE child ADD l e REFERENCES paxos.session ON DELETE CASCADE',
		'ALTER TABLE a ALTER s TYPE e USING NULL',
		'ALTER TABLE child ADD FOREIGN KEY (k) REFERENCES parent',
		'ALTER TABLE child ALTER i TYPE e USING NULL')
	{
		$n->fails("SET ROLE alice; $sql", '0A000', qr/cannot use a user-defined cast/, $sql);
	}
	$n->fails('ALTER TABLE a ALTER s TYPE text', '42804', qr/cannot be implemented/, 'without a cast, the error of PostgreSQL');

	# ---- The extension's local tables
	$n->sql('GRANT ALL ON paxos.tables TO alice');
	for my $sql ('CREATE TABLE no (id bigint REFERENCES paxos.tables)',
		'CREATE TRIGGER no AFTER INSERT ON paxos.tables EXECUTE FUNCTION note()')
	{
		$n->fails("SET ROLE alice; $sql", '42501', qr/internal to paxos_ext/, $sql);
	}
};

# A cascade in a sweeper runs more of the referencing table's code than its triggers: rules, and whatever the
# planner evaluates.  None of it gains the privileges of the referenced table's owner (leases/cascade.c).
run_case 'cascade code', sub {
	# The hooks of a library that is loaded later wrap those of the sweeper.
	my $c = PaxosCluster->new(nodes => 1, conf => "shared_preload_libraries = 'paxos_ext, pg_stat_statements, auto_explain'\n"
		. "pg_stat_statements.track = all\nauto_explain.log_min_duration = '1h'\nauto_explain.log_nested_statements = on\n");
	$c->await_leader;
	my ($n) = $c->nodes;
	$n->sql('SELECT paxos_replicate_database()');
	$n->sql(<<~'SQL');
	CREATE ROLE bob LOGIN;
	GRANT CREATE ON SCHEMA public TO bob;
	CREATE TABLE seen (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), what text);
	CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
		INSERT INTO public.seen (what) VALUES (current_user || ': ' || current_setting('search_path'));
		RETURN NULL;
	END$$;
	CREATE TABLE parent (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE CASCADE);
	CREATE TRIGGER note AFTER DELETE ON parent EXECUTE FUNCTION note();
	GRANT INSERT ON paxos.session, seen TO bob;
	GRANT INSERT, REFERENCES ON parent TO bob;
	SQL
	$n->sql(<<~'SQL', user => 'bob');
	CREATE FUNCTION set_path() RETURNS int IMMUTABLE LANGUAGE plpgsql
		AS $$BEGIN PERFORM set_config('search_path', 'public', false); RETURN NULL; END$$;
	CREATE TABLE audit (id int PRIMARY KEY);
	CREATE TRIGGER note AFTER INSERT ON audit FOR EACH ROW EXECUTE FUNCTION note();
	SQL

	# What the triggers have noted when a lease of bob's has ended, and a cascade has reached his table.
	my sub noted
	{
		my ($definition, $action) = @_;
		$n->sql("CREATE TABLE child (id int PRIMARY KEY, p int REFERENCES parent ON DELETE $action); $definition", user => 'bob');
		$n->sql(<<~'SQL', user => 'bob');
	SELECT paxos_session_open('1h', session => 1);
	INSERT INTO parent VALUES (1, 1);
	INSERT INTO child (id, p) VALUES (1, 1);
	SELECT paxos_session_close(1);
	SQL
		$n->poll_sql('SELECT count(*) FROM paxos.session', 0);
		my $seen = $n->sql('SELECT what FROM seen ORDER BY 1');
		$n->sql('DELETE FROM seen; DROP TABLE child');
		return $seen;
	}

	my $safe = 'pg_catalog, pg_temp';
	my $rule = 'CREATE RULE r AS ON DELETE TO child DO ALSO';
	is(noted("$rule WITH i AS (INSERT INTO audit VALUES (1)) SELECT", 'CASCADE'),
		"bob: pg_catalog, public, pg_temp\npostgres: $safe", 'a trigger that the WITH of a rule fires runs as the owner of its table');
	is(noted("$rule WITH i AS (INSERT INTO audit VALUES (2)) DELETE FROM audit WHERE id = 1", 'CASCADE'),
		"bob: pg_catalog, public, pg_temp\npostgres: $safe", 'also if the rule itself changes rows');
	is(noted("$rule SELECT set_config('search_path', 'public', false)", 'CASCADE'),
		"postgres: $safe", "a rule's setting does not reach the triggers of another owner");
	is(noted('ALTER TABLE child ALTER p SET DEFAULT set_path()', 'SET DEFAULT'),
		"postgres: $safe", 'nor does that of a default which the planner evaluates');
};

done_testing();
