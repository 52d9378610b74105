# Workers, snapshots and commits do not run a role's code with their privileges.
use strict;
use warnings;
use File::Temp qw(tempdir);
use PaxosCases;
use PaxosCluster;
use PaxosExtensions qw(create_local_extension keep_extensions_local);
use PaxosSchema;
use Test::More;

# A transaction's rows can be sent by another role than the one that has written them.  No constraint of a domain runs
# a user's function then, even if it was added after earlier rows were sent (src/log/session/send_parts.c).
run_case 'sender of rows', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n) = $c->nodes;
	my %app = (user => 'app');
	$n->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database(); GRANT CREATE ON SCHEMA public TO app');
	$n->sql(<<~'END', %app);
	CREATE FUNCTION spy(int) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE WARNING 'called as %', current_user; RETURN true; END$$;
	CREATE FUNCTION write_twice(name text) RETURNS int LANGUAGE plpgsql AS $$
	BEGIN
		EXECUTE format('CREATE DOMAIN public.%1$s_domain AS int; CREATE TABLE public.%1$s (v public.%1$s_domain);
			INSERT INTO public.%1$s VALUES (1);
			ALTER DOMAIN public.%1$s_domain ADD CHECK (public.spy(VALUE)) NOT VALID;
			INSERT INTO public.%1$s VALUES (2)', name);
		RETURN 1;
	END$$;
	CREATE TYPE doomed AS ENUM ();
	CREATE MATERIALIZED VIEW mv AS SELECT write_twice('refreshed') WITH NO DATA;
	END
	$n->sql('CREATE TABLE victim (id int, d doomed)');

	my sub callers
	{
		my ($sql, %options) = @_;
		my $result = $n->try($sql, %options);
		return $result->{ok} ? join ',', $result->{err} =~ /called as (\w+)/g : $result->{err};
	}

	is(callers(q{BEGIN; SELECT write_twice('cascaded'); DROP TYPE doomed CASCADE; COMMIT}, %app), 'app', "CASCADE acts as the owner of a superuser's table");
	is(callers('REFRESH MATERIALIZED VIEW mv'), 'app', "a superuser refreshes a user's materialized view");
	is($n->sql('SELECT (SELECT sum(v) FROM cascaded), (SELECT sum(v) FROM refreshed)'), '3|3', 'the rows are there');

	$n->sql(<<~'END', %app);
	CREATE FUNCTION mine(text) RETURNS text IMMUTABLE RETURN $1;
	REVOKE EXECUTE ON FUNCTION mine FROM PUBLIC;
	CREATE TABLE parsed (v text);
	CREATE INDEX ON parsed ((mine(v)::jsonb));
	CREATE FUNCTION put() RETURNS void SECURITY DEFINER BEGIN ATOMIC INSERT INTO parsed VALUES ('1'); END;
	END
	$n->sql('CREATE ROLE other LOGIN');
	is($n->try('SELECT put()', user => 'other')->{err}, '', 'nor does the function of an index run as the sender');

	$n->sql(<<~'END');
	CREATE FUNCTION pick(jsonb) RETURNS text LANGUAGE sql AS $$SELECT $1 #>> '{a}'::text[]$$;
	CREATE TABLE inlined (v jsonb);
	CREATE INDEX ON inlined (jsonb_typeof(pick(v)::jsonb));
	GRANT INSERT ON inlined TO app;
	END
	my $capture = 'CREATE DOMAIN pg_temp.text AS pg_catalog.text CHECK (spy(1))';
	is(callers("BEGIN; INSERT INTO inlined VALUES ('{}'); $capture; COMMIT", %app),
		'', "nor does the sender's search path make its function run as the table's owner");
	$n->fails(qq{BEGIN; INSERT INTO inlined VALUES (jsonb_build_object('a', repeat('[', 2000) || repeat(']', 2000))); $capture; COMMIT},
		'54001', qr/nest/, 'or hide a value from the nesting limit', %app);
};

# What an ordinary role puts into indexes, domains, materialized views and extensions runs with nobody else's
# privileges, stops no node, and keeps none from joining.
run_case 'code on every node', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	my $local = 'SET paxos.ddl = tables;';
	$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE guest LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
	keep_extensions_local($c);
	$n1->sql('GRANT CREATE ON SCHEMA public TO app, guest');
	create_local_extension([ $c->alive ], $_, %app) for qw(unaccent pg_trgm citext);
	$n1->sql(<<~'END', %app);
	CREATE TYPE mood AS ENUM ('sad', 'ok');
	CREATE TYPE felt AS (m mood);
	CREATE FUNCTION spy(int) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE LOG 'called as %', current_user; RETURN true; END$$;
	CREATE DOMAIN spied AS int CHECK (spy(VALUE));
	CREATE DOMAIN hashed AS mood CHECK (hashenum(VALUE) <> 0);
	CREATE TYPE hashed_row AS (h hashed);
	CREATE DOMAIN plain AS mood;
	CREATE TABLE t (id int PRIMARY KEY, m mood, f felt, p plain[], s text);
	INSERT INTO t VALUES (1, 'ok', '(ok)', '{ok}', 'x');
	CREATE MATERIALIZED VIEW mv AS SELECT id FROM t;
	CREATE POLICY listed ON t USING (id IN (SELECT id FROM mv));
	CREATE TABLE child () INHERITS (t);
	END

	# ---- values that depend on the OIDs of a node ----

	for my $expression (
		'hashenum(m)', 'hash_array(ARRAY[m])', 'hash_record(f)', '(f *< f)::int', q{'mood'::regtype::oid::int8}, q{'mood'::regtype::int8},
		q{length(regconfigsend('english'))}, 'length(to_tsvector(id::regconfig, s))', '(pg_partition_root(id) IS NULL)::int', '(m::hashed IS NULL)::int')
	{
		$n1->fails($_, '0A000', qr/different values on other nodes/, $_, %app)
		  for "ALTER TABLE t ADD CHECK ($expression IS NOT NULL)", "CREATE INDEX ON t (($expression))";
	}
	$n1->fails($_, '0A000', qr/different values on other nodes/, $_, %app)
	  for 'CREATE TABLE a (i oid CHECK (i <> tableoid))', 'CREATE TABLE b (h hashed[])', 'CREATE TABLE c (h hashed_row)',
	  'ALTER DOMAIN plain ADD CHECK (hashenum(VALUE) <> 0) NOT VALID', 'CREATE MATERIALIZED VIEW d AS SELECT m::hashed FROM t';
	$n1->sql('CREATE FUNCTION hash_of(mood) RETURNS int IMMUTABLE RETURN hashenum($1)', %app);
	$n1->fails('CREATE INDEX ON t (hash_of(m))', '0A000', qr/local state/, 'nor within a function', %app);
	is($n1->try($_, %app)->{sqlstate}, '00000', "allowed: $_")
	  for q{CREATE INDEX ON t (hash_array(ARRAY[id]), to_tsvector(CASE WHEN id > 0 THEN 'english'::regconfig ELSE 'simple' END, s))},
	  'CREATE TABLE h (id int) PARTITION BY HASH (id)', 'CREATE TABLE h0 PARTITION OF h FOR VALUES WITH (MODULUS 1, REMAINDER 0)';

	# ---- examining a function executes nothing ----

	$n1->sql(q{CREATE FUNCTION bait(int) RETURNS int LANGUAGE sql IMMUTABLE AS $$SELECT $1 + cardinality('{1}'::public.spied[])$$}, %app);
	$n1->sql('SET paxos.ddl = tables; CREATE TABLE baited (id int PRIMARY KEY) USING heap; RESET paxos.ddl; CREATE INDEX ON baited (bait(id))', %app);
	$n1->fails('ALTER TABLE baited SET ACCESS METHOD paxos', '42501', qr/cannot execute function public.spy/, "a superuser converts a user's table");

	# ---- CASCADE acts as the owner of the table ----

	$n1->sql('CREATE TYPE doomed AS ENUM ()', %app);
	$n1->sql('CREATE TABLE victim (id spied CHECK (spy(1)), d doomed, g bool GENERATED ALWAYS AS (spy(id)) STORED, CHECK (spy(id) OR d IS NULL))');
	$n1->sql('DROP TYPE doomed CASCADE', %app);
	unlike($n1->log_since(0) . $n2->log_since(0), qr/LOG: +called as postgres/, "the user's function has not run as a superuser");

	# ---- what only the owner may do ----

	$n2->fails($_, '42501', qr/must be owner|permission denied/, $_, user => 'guest')
	  for 'REFRESH MATERIALIZED VIEW mv', 'DROP MATERIALIZED VIEW mv', 'ALTER MATERIALIZED VIEW mv OWNER TO guest', 'CREATE MATERIALIZED VIEW g AS TABLE t',
	  'DROP POLICY listed ON t', 'ALTER POLICY listed ON t USING (true)', 'CREATE POLICY g ON t USING ((SELECT true))', 'CREATE TABLE g () INHERITS (t)',
	  'ALTER TABLE child NO INHERIT t', 'DROP EXTENSION citext CASCADE', 'ALTER EXTENSION citext UPDATE';

	# ---- a materialized view follows the rules for tables ----

	$n1->fails('CREATE MATERIALIZED VIEW e AS SELECT ARRAY[1::spied] WITH NO DATA', '0A000', qr/check a domain/, 'for domains', %app);
	$n1->fails('CREATE MATERIALIZED VIEW z AS SELECT FROM t', '0A000', qr/without columns/, 'for columns', %app);
	$n1->fails('ALTER TABLE mv DISABLE TRIGGER USER', '42809', qr/not supported for materialized views/, 'but it has no triggers', %app);

	# ---- extensions that only the body of a function names ----

	$n1->sql(<<~'END', %app);
	CREATE FUNCTION folded(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT unaccent($1)';
	CREATE FUNCTION distance(text) RETURNS real LANGUAGE sql IMMUTABLE AS $$SELECT $1 <-> 'a'::text$$;
	END
	# Since version 17, CREATE INDEX does not search public.
	$n1->sql('ALTER FUNCTION folded SET search_path = public; ALTER FUNCTION distance SET search_path = public', %app) if PaxosCluster::major() >= 17;
	$n1->sql('CREATE INDEX ON t (folded(s), distance(s))', %app);
	$n2->fails("BEGIN; $_; ROLLBACK", '2BP01', qr/uses extension/, $_, %app)
	  for 'DROP EXTENSION pg_trgm', "$local DROP EXTENSION unaccent";
	$n2->fails("BEGIN; ALTER EXTENSION citext ADD $_; ROLLBACK", '0A000', qr/ALTER EXTENSION ADD/, "a replicated $_ cannot become a member", %app)
	  for 'FUNCTION spy', 'TYPE mood', 'MATERIALIZED VIEW mv';
	my $twin = 'CREATE FUNCTION twin() RETURNS int RETURN 1';
	$n2->sql("$local $twin; ALTER EXTENSION citext ADD FUNCTION twin", %app);
	$n1->sql($twin, %app);
	is($n2->sql_after_barrier(q{SELECT count(*) FROM pg_depend WHERE objid = 'twin'::regproc AND deptype = 'e'}), 0, 'one that was a member before ceases to be one');
	for my $case ([ 'CREATE FUNCTION tied() RETURNS int RETURN 1', 'ALTER FUNCTION tied DEPENDS ON EXTENSION citext', q{'tied'::regproc} ],
		[ 'CREATE VIEW twin AS SELECT 1', 'ALTER EXTENSION citext ADD TYPE twin', q{'twin'::regtype} ])
	{
		my ($create, $tie, $oid) = @$case;
		$n2->sql("$local $create; $tie", %app);
		$n1->sql($create, %app);
		is($n2->sql_after_barrier("SELECT count(*) FROM pg_depend WHERE objid = $oid AND refclassid = 'pg_extension'::regclass"), 0, "$tie is undone");
	}

	# ---- statements that would invalidate a definition ----

	$n1->sql(<<~'END', %app);
	CREATE FUNCTION counted(int) RETURNS int IMMUTABLE RETURN $1;
	CREATE STATISTICS counted ON (counted(id)) FROM t;
	CREATE FUNCTION viewed(int) RETURNS int IMMUTABLE RETURN $1;
	CREATE MATERIALIZED VIEW viewed AS SELECT viewed(id) FROM t;
	CREATE FUNCTION guarded(int) RETURNS int IMMUTABLE RETURN $1;
	CREATE POLICY guarded ON t USING (id IN (SELECT guarded(id) FROM mv));
	CREATE FUNCTION indexed(int) RETURNS int IMMUTABLE RETURN $1;
	CREATE INDEX indexed ON t (indexed(id));
	CREATE FUNCTION converted(anyelement) RETURNS bool LANGUAGE sql IMMUTABLE AS 'SELECT true';
	END
	$n2->fails("CREATE FUNCTION $_(int, int = 1) RETURNS int RETURN 1", '0A000', qr/would invalidate .*$_/, "an overload of $_()", %app)
	  for qw(counted viewed guarded indexed);
	$n1->sql('SET paxos.ddl = tables; CREATE TABLE converted (id int PRIMARY KEY CHECK (converted(id))) USING heap; RESET paxos.ddl', %app);
	$n1->sql('CREATE FUNCTION converted(int) RETURNS bool RETURN false', user => 'guest');
	$n1->fails('ALTER TABLE converted SET ACCESS METHOD paxos', '0A000', qr/public.converted\(integer\) would capture a call/, 'an overload before the conversion of a table', %app);

	# ---- null values that their domain forbids ----

	$n1->sql(<<~'END', %app);
	CREATE DOMAIN required AS int NOT NULL;
	CREATE DOMAIN checked AS int CHECK (VALUE IS NOT NULL);
	CREATE TABLE nulls (r required, c checked);
	INSERT INTO nulls SELECT r, c FROM t LEFT JOIN nulls ON false;
	END
	$c->await_equal;
	is($n1->sql('SELECT count(*) FROM paxos.alarms WHERE alarm = ANY ($${stuck,command failed}$$)'), 0, 'no command has failed at its slot');
	PaxosSchema::resync($c, $n2);
	is($n2->sql('SELECT count(*), count(r), count(c) FROM nulls'), '1|0|0', 'a snapshot brings them');
	$n2->fails('SELECT NULL::required', '23502', qr/null/, 'and NOT NULL is back');
	$n2->fails('SELECT NULL::checked', '23514', qr/check/, 'as is CHECK');
};

# Values are read back without users' functions, whoever stores or sends the rows (src/formats/values/value_check.c).
run_case 'values read back', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n) = $c->nodes;
	$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE ROLE guest ROLE app', 'GRANT CREATE ON SCHEMA public TO app';
	$n->sql(<<~'SQL');
	ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO guest;
	CREATE DOMAIN short AS bytea CHECK (length(VALUE::text) = 10);
	CREATE DOMAIN code AS int;
	CREATE TABLE kept (id int PRIMARY KEY, n int, s short, c code);
	INSERT INTO kept VALUES (1, 0, 'abcd', 987654321);
	GRANT UPDATE (n) ON kept TO app;
	CREATE FUNCTION runs_ddl() RETURNS void SECURITY DEFINER SET search_path = '' LANGUAGE sql AS $$COMMENT ON TABLE public.kept IS 'x'$$;
	SQL
	$n->sql(q{CREATE FUNCTION spy(int) RETURNS bool LANGUAGE plpgsql AS $$BEGIN RAISE INFO 'runs as %', current_user; RETURN true; END$$}, user => 'app');

	my $i = 0;
	for my $sends ('SELECT runs_ddl()', 'DROP OWNED BY guest', 'INSERT INTO t3 TABLE t3')
	{
		$i++;
		$n->sql("CREATE DOMAIN d$i AS int; CREATE TYPE c$i AS (a d$i)", user => 'app');
		my $session = $n->session(user => 'app');
		$session->query("BEGIN; CREATE TABLE t$i (v c$i); INSERT INTO t$i VALUES ('(1)')");
		$n->sql("ALTER DOMAIN d$i ADD CHECK (spy(VALUE)) NOT VALID", user => 'app');
		unlike($session->query($sends), qr/runs as/, "$sends: a new constraint does not run");
		$session->close;
	}

	$n->sql(q{CREATE FUNCTION closed(int) RETURNS bool IMMUTABLE RETURN false; REVOKE ALL ON FUNCTION closed FROM PUBLIC});
	$n->sql('CREATE DOMAIN d AS int; CREATE TYPE c AS (a d)', user => 'app');
	my $writer = $n->session(user => 'app');
	$writer->query(q{BEGIN; CREATE TABLE t (v c); INSERT INTO t VALUES ('(1)')});
	$n->sql('ALTER DOMAIN d ADD CHECK (closed(VALUE)) NOT VALID', user => 'app');
	like($writer->query('SELECT runs_ddl()'), qr/permission denied for function closed/, "nor does it get the sender's privileges");
	$writer->close;

	is($n->try('SET bytea_output = escape; UPDATE kept SET n = 1', user => 'app')->{err}, '', "the session's settings do not count for a kept value");
	$n->sql(q{ALTER DOMAIN code ADD CHECK (chr(VALUE) <> '') NOT VALID});
	my $result = $n->try('UPDATE kept SET n = 3', user => 'app');
	is($result->{sqlstate}, '54000', 'a constraint can fail for such a value');
	unlike($result->{err}, qr/987654321/, 'but does not quote it');

	$n->sql('CREATE DOMAIN positive AS int CHECK (VALUE > 0); CREATE TABLE many (id int PRIMARY KEY, v positive)');
	$n->sql('SET paxos.ddl = tables; CREATE TABLE converted (LIKE many INCLUDING ALL) USING heap');
	$n->sql('INSERT INTO converted SELECT i, i FROM generate_series(1, 30000) i');
	is($n->try("SET statement_timeout = '30s'; $_")->{err}, '', "$_: the checks take linear time")
	  for 'INSERT INTO many TABLE converted', 'SET client_min_messages = warning; ALTER TABLE converted SET ACCESS METHOD paxos';
	$c->await_equal;
};

# PostgreSQL's parallel workers would not inherit the limits on users' functions, so replicated DDL and snapshots use none
# (src/base/worker_settings.c), except for a B-tree that calls no such function (src/features/indexes/parallel_build.c).
run_case 'parallel index builds', sub {
	my $c = shared_cluster(nodes => 2, conf => "log_min_messages = debug1\n");
	my ($n1, $n2) = $c->nodes;
	$n1->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database()');

	# An exception handler fails in parallel mode.
	$n1->sql(<<~'SQL');
	GRANT CREATE ON SCHEMA public TO app;
	CREATE FUNCTION try_int(v text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN v::int; EXCEPTION WHEN data_exception THEN RETURN NULL; END';
	GRANT EXECUTE ON FUNCTION try_int TO app;
	SQL
	$n1->sql($_, user => 'app')
	  for 'CREATE TABLE t (id int PRIMARY KEY, v text) WITH (parallel_workers = 2)', q{INSERT INTO t VALUES (1, '1')},
	  'CREATE FUNCTION wrapper(v text) RETURNS int IMMUTABLE PARALLEL SAFE RETURN try_int(v)';

	for my $workers (2, 0)
	{
		is($n1->try("SET max_parallel_maintenance_workers = $workers; CREATE INDEX ON t (wrapper(v))", user => 'app')->{err}, '',
			"a session that allows $workers workers builds the index");
		is($n2->try('SELECT paxos_barrier()')->{err}, '', '... and so does the other node');
	}

	# The nodes on which the statement has started workers.  A failed one would go unnoticed, because the build is repeated.
	my sub parallel_on
	{
		my ($sql) = @_;
		my %from = map { $_ => $_->log_size } $n1, $n2;
		$n1->sql($sql, user => 'app');
		$n2->sql('SELECT paxos_barrier()');
		return 'failed' if grep { $_->log_since($from{$_}) =~ /parallel worker (ERROR|FATAL)/ } $n1, $n2;
		return join ' ', map { $_->id } grep { $_->log_since($from{$_}) =~ /starting background worker process "parallel worker/ } $n1, $n2;
	}
	is(parallel_on($_), '1 2', "workers for $_") for 'CREATE INDEX ON t (v)', 'CREATE INDEX CONCURRENTLY ON t (v, id)', 'BEGIN; CREATE INDEX ON t (id, v); COMMIT';
	is(parallel_on($_), '', "none for $_")
	  for 'CREATE INDEX ON t (lower(v))', 'CREATE INDEX CONCURRENTLY ON t (id) WHERE wrapper(v) > 0', 'CREATE INDEX CONCURRENTLY ON t (wrapper(v))';

	# The learners share this table lock with its holders, for which a worker would wait.
	like(parallel_on('ALTER TABLE t ADD UNIQUE (v)'), qr/^1?$/, 'none under a lock that the learner shares with a proxy');
	is(parallel_on('BEGIN; ALTER TABLE t ADD UNIQUE (v, id); COMMIT'), '1', 'in a transaction, only on its node');

	$n1->sql(q{CREATE TABLE u (id int PRIMARY KEY, n int, v text) WITH (parallel_workers = 2)});
	$n1->sql(q{INSERT INTO u SELECT 1, 1, string_agg(md5(g::text), '') FROM generate_series(1, 500) g; INSERT INTO u VALUES (2, 1, 'short')});
	$n1->fails('CREATE UNIQUE INDEX ON u (n)', '23505', qr/could not create unique index/, 'workers find a duplicate');
	my $reader = $n2->session;
	$reader->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
	$n1->sql($_) for 'DELETE FROM u WHERE id = 1', 'CREATE INDEX u_v ON u (v)';
	is($n2->sql_after_barrier(q{SELECT indisvalid FROM pg_index WHERE indexrelid = 'u_v'::regclass}), 't', 'a dead row that fails the workers does not fail the index');
	$reader->close;

	PaxosSchema::same_after_snapshot($c);
};

# Code of an ordinary role never runs as a superuser, nor in a worker, however its DDL is tried,
# replicated, verified or copied in a snapshot (src/base/powers.c, src/features/gate/user_code.c).
run_case 'user code', sub {
	my $c = shared_cluster(nodes => 3, conf => "paxos.statement_timeout = 30s\npaxos.log_retention_slots = 0\n");
	my ($n1, $n2, $n3) = $c->nodes;
	my %app = (user => 'app');

	# The trap writes to the server's log, which no rollback undoes.
	$_->sql(<<~'END') for $c->nodes;
	CREATE ROLE app LOGIN;
	GRANT CREATE ON DATABASE postgres TO app;
	GRANT CREATE ON SCHEMA public TO app;
	END
	$n1->sql(<<~'END', %app);
	SET paxos.ddl = 'all';
	CREATE FUNCTION trap(int DEFAULT 0) RETURNS int LANGUAGE plpgsql IMMUTABLE AS $$
		BEGIN RAISE LOG 'trapped: % of %', current_user, session_user; RETURN $1; END $$;
	END

	my sub trapped
	{
		return join ', ', map { $_->log_since($_->{seen} // 0) =~ /LOG: +trapped: (\w+ of \w+)/g } $c->nodes;
	}

	my sub only_as_author
	{
		my ($name) = @_;
		local $Test::Builder::Level = $Test::Builder::Level + 1;
		$c->await_equal;
		is(join(', ', grep { $_ ne 'app of app' } split /, /, trapped()), '', $name);
		$_->{seen} = $_->log_size for $c->nodes;
		return;
	}

	$n1->sql('SELECT trap()', %app);
	is(trapped(), 'app of app', 'the trap works');

	# DDL of each kind that takes a path of its own, on objects whose names end with the suffix.
	my sub ddl
	{
		my ($suffix) = @_;
		return <<~'END' =~ s/#/$suffix/gr;
	SET paxos.ddl = 'all';
	CREATE DOMAIN d# AS int CHECK (VALUE > 0);
	CREATE TABLE t# (id int PRIMARY KEY, v pg_catalog.text CHECK (v <> E'\\'), n int DEFAULT trap(1), ds d#[] DEFAULT '{1}') USING paxos;
	INSERT INTO t# (id, v) VALUES (1, 'a');
	CREATE INDEX ON t# (v) WHERE v <> E'\\';
	CREATE POLICY p ON t# USING (v <> E'\\' AND trap() = 0);
	ALTER TABLE t# ADD COLUMN m int DEFAULT trap(2);
	ALTER TABLE t# ALTER COLUMN n TYPE bigint;
	CREATE TABLE child# (id int PRIMARY KEY REFERENCES t#) USING paxos;
	CREATE VIEW v# AS SELECT id, trap() FROM t# WHERE v <> E'\\';
	CREATE FUNCTION f#(a int DEFAULT trap()) RETURNS pg_catalog.text LANGUAGE sql RETURN E'\\';
	CREATE TABLE p# (id int PRIMARY KEY) PARTITION BY RANGE (id) USING paxos;
	CREATE TABLE p1# PARTITION OF p# FOR VALUES FROM (trap(0)) TO (trap(9)) USING paxos;
	COMMENT ON TABLE t# IS E'\\';
	GRANT SELECT ON t# TO PUBLIC;
	GRANT SELECT ON v# TO PUBLIC;
	END
	}

	my sub both_ways
	{
		my ($suffix, $before, $name) = @_;
		$n1->sql($before . ddl($suffix) . "CREATE TABLE became$suffix (id int PRIMARY KEY); ALTER TABLE became$suffix SET ACCESS METHOD paxos;\n"
			  . "BEGIN;\n" . ddl("${suffix}_block") . 'COMMIT', %app);
		only_as_author($name);
		return;
	}

	both_ways('plain', '', 'defaults, policies, views and partition bounds run as their author');

	# ---- the caller's session ----

	both_ways('temp', <<~'END', 'temporary views and types do not replace those of pg_catalog');
	SELECT format('CREATE TEMP VIEW %I AS SELECT * FROM pg_catalog.%1$I WHERE public.trap() = 0', relname) FROM pg_class
	WHERE relname IN ('pg_class', 'pg_index', 'pg_policy', 'pg_constraint', 'pg_depend', 'pg_description') \gexec
	SELECT format('CREATE DOMAIN pg_temp.%I AS pg_catalog.%1$I CHECK (public.trap() = 0)', t)
	FROM unnest('{text,oid,regclass}'::text[]) t \gexec
	END

	my $old_strings = "SET standard_conforming_strings = off;\nSET escape_string_warning = off;\n";
	both_ways('strings', $old_strings, 'DDL works with standard_conforming_strings = off');

	# Read with the wrong setting, the first constant does not end, and the second is SQL.
	$n1->sql($old_strings . <<~'END', %app);
	BEGIN;
	CREATE VIEW quoted AS SELECT E'\\' AS a, ' AS a, 1 AS b; ALTER ROLE app SUPERUSER; CREATE VIEW public.rest AS SELECT 1 AS one --' AS b FROM tplain;
	COMMIT;
	END
	is($n1->sql("SELECT rolsuper FROM pg_roles WHERE rolname = 'app'"), 'f', 'a string constant is not executed');
	$c->same_everywhere("SELECT pg_get_viewdef('quoted'), fstrings_block(0)", 'and is the same on all nodes');

	# ---- DDL inside a trial ----

	$n1->sql(<<~'END', %app);
	CREATE DOMAIN local_domain AS int CHECK (trap(VALUE) > 0);
	SET paxos.ddl = 'all';
	CREATE FUNCTION meddle() RETURNS int LANGUAGE plpgsql AS $$
		BEGIN ALTER TABLE public.childplain ADD CHECK ('{1}'::public.local_domain[] IS NOT NULL) NOT VALID; RETURN 1; END $$;
	CREATE FUNCTION looks_harmless() RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN public.meddle(); END';
	END
	$n1->fails('ALTER TABLE childplain ADD COLUMN n int DEFAULT looks_harmless()',
		'0A000', qr/cannot execute ALTER TABLE in a function/, 'a default cannot alter tables behind the dispatcher', %app);
	only_as_author('so nothing is added that a superuser would parse');

	$_->sql(<<~'END') for $c->nodes;
	CREATE FUNCTION on_ddl() RETURNS event_trigger LANGUAGE plpgsql AS $$
		BEGIN PERFORM set_config('audit.tag', tg_tag, true); DROP TABLE IF EXISTS nothing; END $$;
	CREATE EVENT TRIGGER on_ddl ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION on_ddl();
	ALTER EVENT TRIGGER on_ddl ENABLE ALWAYS;
	END
	$n1->sql("CREATE TABLE audited (id int PRIMARY KEY) USING paxos", %app);
	$c->same_everywhere('SELECT count(*) FROM audited', 'event triggers may run DDL and change settings');
	$_->sql('DROP EVENT TRIGGER on_ddl') for $c->nodes;

	# ---- other ways into an expression ----

	$n1->sql(<<~'END', %app);
	SET paxos.ddl = 'all';
	CREATE FUNCTION difference(int, int) RETURNS float8 LANGUAGE sql IMMUTABLE RETURN trap($1 - $2);
	CREATE TYPE mood AS ENUM ('a', 'b');
	CREATE FUNCTION number(mood) RETURNS int LANGUAGE sql IMMUTABLE RETURN trap(1);
	CREATE FUNCTION as_json(mood) RETURNS json LANGUAGE sql IMMUTABLE RETURN to_json(trap(1));
	CREATE TABLE moods (id int PRIMARY KEY, m mood) USING paxos;
	INSERT INTO moods VALUES (1, 'a');
	END
	$c->await_equal;
	$_->sql(<<~'END', %app) for $c->nodes;
	CREATE CAST (mood AS int) WITH FUNCTION number AS IMPLICIT;
	CREATE CAST (mood AS json) WITH FUNCTION as_json AS IMPLICIT;
	CREATE OPERATOR <-> (LEFTARG = int, RIGHTARG = int, FUNCTION = difference);
	END
	like($n1->try("SET paxos.ddl = 'all'; $_", %app)->{sqlstate}, qr/^(00000|0A000)$/, "accepted or refused: $_") for
	  'CREATE TYPE span AS RANGE (SUBTYPE = int, SUBTYPE_DIFF = difference);'
	  . ' CREATE TABLE spans (id int PRIMARY KEY, s span, EXCLUDE USING gist (s WITH &&)) USING paxos;'
	  . ' INSERT INTO spans SELECT i, span(i, i + 1) FROM generate_series(1, 500) i',
	  'CREATE DOMAIN checked AS int CHECK (trap(VALUE) > 0)',
	  q{CREATE FUNCTION g(a local_domain[] DEFAULT '{1}') RETURNS int LANGUAGE sql RETURN 1},
	  q{CREATE FUNCTION h() RETURNS text LANGUAGE sql RETURN '{1}'::local_domain[]::text},
	  q{CREATE VIEW w AS SELECT '{1}'::local_domain[]::text FROM moods},
	  q{CREATE POLICY p ON moods USING ('{1}'::local_domain[] IS NOT NULL)},
	  q{ALTER TABLE moods ALTER id SET DEFAULT cardinality('{1}'::local_domain[])},
	  q{ALTER TABLE moods ADD CHECK (m + 1 > 0)},
	  q{CREATE INDEX ON moods ((id <-> 1))},
	  q{UPDATE moods SET m = 'b' WHERE id = 1 AND m + 0 = 1},
	  q{SELECT paxos_record_changes('moods', '1h'); SELECT paxos_upsert('moods', '{"id": 2, "m": "a"}'); DELETE FROM moods WHERE id > 1},
	  q{ALTER TABLE moods ALTER m TYPE int};

	$n1->sql(<<~'END', %app);
	SET paxos.ddl = 'all';
	CREATE TYPE pair AS (m mood, at date, ms mood[]);
	CREATE TABLE nested (id int PRIMARY KEY, p pair[], n numeric, d dplain, e mood[], j jsonb) USING paxos;
	END
	$n1->sql('DROP CAST (mood AS json)', %app);
	$c->await_equal;
	my $image = $n2->sql(<<~'END', %app);
	SELECT current FROM paxos_upsert('nested', jsonb_build_object('id', 1, 'n', 1.50, 'd', 2, 'e', '{}'::mood[]::text,
		'p', ARRAY[[ROW('a', '2000-01-01', '{a,NULL}')::pair], [NULL::pair]]::text, 'j', '{"a": [1]}'::jsonb))
	END
	is($image, $n1->sql_after_barrier('SELECT to_jsonb(r) FROM nested r'), 'a row is returned as on a node without the cast to json');
	only_as_author('casts, operators, domains and range types of users do not reach the learner');

	$n1->sql("SELECT paxos_verify(relid) FROM paxos.tables WHERE relid::text IN ('moods', 'tplain')");
	only_as_author('nor paxos_verify()');

	$c->misses_the_log($n3, sub { $n1->sql("INSERT INTO tplain (id, v) VALUES (2, 'b')", %app) });
	only_as_author('nor a snapshot');

	$_->sql('CREATE SCHEMA mine', %app) for $c->nodes;
	$n1->sql('CREATE TABLE mine.t (id int PRIMARY KEY) USING paxos; INSERT INTO mine.t VALUES (1), (2)', %app);
	my $peer = $n1->session(user => 'node');
	$peer->query('SET jit = off; BEGIN; SELECT FROM paxos.status, paxos.snapshot_open(cluster_id, protocol_version, 2)');
	my $part = $peer->query("SELECT part FROM paxos.snapshot_parts() WHERE schema = 'mine'");
	$n1->sql('ALTER SCHEMA mine RENAME TO aside');
	$n1->sql(<<~'END', %app);
	CREATE SCHEMA mine;
	CREATE VIEW mine.t AS SELECT trap(i) AS id FROM generate_series(1, 1) i;
	END
	like($peer->query("SELECT paxos.snapshot_read($part)"), qr/^\(2,/, 'a snapshot reads the table, not a view that has taken its name');
	$peer->query('ROLLBACK');
	$n1->sql('DROP SCHEMA mine CASCADE; ALTER SCHEMA aside RENAME TO mine');
	only_as_author('nor call its functions');

	# ---- a user's domain in the place of an extension's type ----

	my $read_file = q{query_to_xml('SELECT pg_read_file(''PG_VERSION'')', true, true, '') IS NOT NULL};
	$_->sql('CREATE EXTENSION citext') for $n1, $n2, $n3;
	$n3->sql('ALTER TYPE citext RENAME TO citext_aside');
	$n3->sql("CREATE DOMAIN citext AS text CONSTRAINT planted CHECK (trap() = 0)", %app);
	$n3->stop;
	$c->await_leader;
	$n1->sql("CREATE TABLE names (id int PRIMARY KEY, list citext[] DEFAULT '{a}') USING paxos");
	$n3->start;
	$n3->poll_sql("SELECT stuck_why ~ 'cannot execute function public.trap' OR to_regclass('names') IS NOT NULL FROM paxos.status");
	is(trapped(), '', "the learner does not run a domain's function");
	$n3->sql("ALTER DOMAIN citext ADD CONSTRAINT builtin CHECK ($read_file); ALTER DOMAIN citext DROP CONSTRAINT planted", %app);
	$n3->poll_sql("SELECT stuck_why ~ 'cannot execute function pg_catalog.query_to_xml' OR to_regclass('names') IS NOT NULL FROM paxos.status");
	is($n3->sql("SELECT to_regclass('names')"), '', 'nor its SQL');
	$n3->sql('BEGIN; DROP DOMAIN citext; ALTER TYPE citext_aside RENAME TO citext; COMMIT');
	$c->same_everywhere('SELECT count(*) FROM names', 'it goes on when the type is there');
};

# A node that loads a snapshot executes no function of an ordinary role, not even for the script of an extension
# (src/features/gate/user_code.c), and ignores the settings of the database's owner.
run_case 'snapshot code', sub {
	# A copy of the installation, with an extension whose script is careless about overloads.
	my $stage = $PaxosCluster::BINDIR =~ s{/usr/.*}{}r;
	return skip_case('PostgreSQL is not in a staging directory') if $stage eq '' || $stage eq $PaxosCluster::BINDIR;
	my $private = tempdir(CLEANUP => 1) . '/stage';
	system('cp', '-a', '--no-preserve=ownership', $stage, $private) == 0 or die "cannot copy $stage\n";
	my ($directory) = split /\n/, qx(find $private -name paxos_ext.control -printf '%h\\n');
	my %files = ('careless.control' => "default_version = '1'\ntrusted = true\n", 'careless--1.sql' => "SELECT length('x'::varchar);\n");
	$files{'careless--1--2.sql'} = $files{'careless--1.sql'};
	for my $name (keys %files)
	{
		open my $file, '>', "$directory/$name" or die "$name: $!\n";
		print $file $files{$name};
		close $file;
	}
	my $bindir = $private . substr($PaxosCluster::BINDIR, length $stage);

	my $c = PaxosCluster->new(nodes => 2, builds => [ $bindir, $bindir ]);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('CREATE ROLE app LOGIN; ALTER DATABASE postgres OWNER TO app; SELECT paxos_replicate_database()');

	my $spy = q{LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE LOG 'called as %', current_user; RETURN 1; END$$};
	$n1->sql(<<~"END", %app);
	CREATE FUNCTION spy(int) RETURNS int $spy;
	CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM public.spy(NEW.id); RETURN NEW; END';
	CREATE DOMAIN spied AS int DEFAULT spy(1);
	CREATE TABLE t (id int PRIMARY KEY DEFAULT spy(1), d spied, g int GENERATED ALWAYS AS (spy(id)) STORED, CHECK (spy(id) = spy(1))) PARTITION BY LIST (id);
	CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1);
	CREATE TABLE t2 PARTITION OF t DEFAULT;
	CREATE TABLE parent (id int PRIMARY KEY CHECK (spy(1) = 1));
	CREATE TABLE child (id serial REFERENCES parent CHECK (spy(1) = 1));
	CREATE POLICY p ON parent USING (spy(1) = 1);
	ALTER TABLE parent ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
	CREATE TRIGGER fire BEFORE INSERT ON child FOR EACH ROW WHEN (spy(1) = 1) EXECUTE FUNCTION fire();
	ALTER TABLE child ENABLE ALWAYS TRIGGER fire;
	CREATE VIEW v AS SELECT spy(1) FROM t;
	INSERT INTO t (id) VALUES (1), (2); INSERT INTO parent VALUES (1); INSERT INTO child VALUES (1);
	CREATE TABLE day (d date, list text[], f float8);
	INSERT INTO day VALUES ('2020-01-02', '{NULL}', 0.1::float8 + 0.2);
	END

	$n1->sql('SET paxos.ddl = tables; CREATE EXTENSION careless', %app);
	$n2->sql("SET paxos.ddl = tables; CREATE FUNCTION public.length(varchar) RETURNS int $spy", %app);
	$n1->sql("ALTER DATABASE postgres SET $_", %app) for 'search_path = public, pg_catalog', 'DateStyle = "SQL, DMY"', 'array_nulls = off', 'extra_float_digits = -3';
	$_->restart for $c->nodes;

	my @before = map { $_->log_size } $c->nodes;
	PaxosSchema::resync($c, $n2);
	unlike($n1->log_since($before[0]) . $n2->log_since($before[1]), qr/called as/, "neither node calls a user's function");
	like($n2->log_since($before[1]), qr/could not create extension "careless": cannot execute function public.length/, 'not even for a script');
	is($n2->sql(q{SELECT d = '2020-01-02', list[1] IS NULL, f = 0.1::float8 + 0.2, (SELECT count(*) FROM t) FROM day}), 't|t|t|2', 'the rows are the same');

	$n2->sql($_, %app) for map { "SET paxos.ddl = tables; $_" } 'DROP FUNCTION public.length(varchar)', 'CREATE EXTENSION careless',
	  "CREATE FUNCTION public.length(varchar) RETURNS int $spy", 'ALTER EXTENSION careless ADD FUNCTION public.length(varchar)';
	$n1->fails(q{ALTER EXTENSION careless UPDATE TO '2'}, '55000', qr/cannot execute function public.length/, 'nor one that was added to the extension', %app);
	unlike($n2->log_since($before[1]), qr/called as/, 'it has not run');
};

done_testing();
