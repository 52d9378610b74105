# The settings of a session or a database do not change what other nodes do.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# A session's settings defeat no check (src/base/subtransaction.c, src/base/worker_settings.c).
run_case 'settings and checks', sub {
	my $n = shared_cluster(nodes => 1)->await_leader;
	$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE ROLE other LOGIN',
	  'GRANT CREATE ON SCHEMA public TO app, other', 'CREATE DOMAIN code AS text',
	  'CREATE TABLE item (id code PRIMARY KEY, n int, c code)', q{INSERT INTO item VALUES ('1', 0, 'secret')},
	  'GRANT SELECT (n), UPDATE (n) ON item TO app', 'ALTER DOMAIN code ADD CHECK (VALUE::int > 0) NOT VALID';
	$n->sql('CREATE TYPE c AS (a text, b int)', user => 'app');
	$n->sql(q{CREATE TABLE t (v c UNIQUE); INSERT INTO t VALUES ('(secret,1)'), ('(secret,2)')}, user => 'other');

	# exit_on_error does not reveal an error that is withheld because it quotes a hidden value.
	for my $sql ('UPDATE item SET n = 1', 'ALTER TYPE c DROP ATTRIBUTE b')
	{
		like($n->try("SET exit_on_error = $_; $sql", user => 'app')->{err}, qr/\A(?!.*secret).*(cannot be stored|could not rebuild)/s, "$sql, $_") for qw(off on);
	}
	my $s = $n->session(user => 'app');
	$s->query($_) for 'SET exit_on_error = on', 'ALTER TYPE c DROP ATTRIBUTE b', 'CREATE VIEW v AS SELECT 1';
	like($s->query('SELECT 1 / 0'), qr/FATAL: +22012/, 'the setting still applies to other errors');

	# gin_fuzzy_search_limit does not affect the validation of a foreign key, which every node repeats.
	$n->sql(<<~'SQL', user => 'app');
	CREATE TABLE p (id int PRIMARY KEY);
	CREATE TABLE f (id int PRIMARY KEY, p int, tags int[]);
	INSERT INTO p VALUES (1);
	INSERT INTO f SELECT g, CASE g WHEN 2500 THEN 2 ELSE 1 END, '{1}' FROM generate_series(1, 5000) g;
	CREATE INDEX ON f USING gin (tags) WHERE p IS NOT NULL;
	SQL
	$n->fails('SET enable_seqscan = off; SET gin_fuzzy_search_limit = 1; BEGIN; ALTER TABLE f ADD FOREIGN KEY (p) REFERENCES p; COMMIT',
		'23503', qr/foreign key/, 'the violation is found', user => 'app');
};

# Some minor releases of PostgreSQL print the field of EXTRACT without quotes.  It never becomes part of a statement (src/features/ddl/bindings/reparse.c).
run_case 'extract field', sub {
	my $c = shared_cluster(nodes => 1);
	$c->await_leader;
	my ($n) = $c->nodes;
	my %guest = (user => 'guest');
	my $TWO = q{EXTRACT('year FROM date ''2000-01-01'') + EXTRACT(year' FROM date '2000-01-01')};
	$n->sql($_) for 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
	$n->fails("CREATE TABLE old (id int CHECK (id > $TWO))", '22023', qr/not recognized/, 'a local table, which could be converted', %guest);

	$n->sql($_) for 'SELECT paxos_replicate_database()', 'GRANT CREATE ON SCHEMA public TO guest', 'CREATE TABLE t (id int PRIMARY KEY)', 'ALTER TABLE t OWNER TO guest';
	$n->fails($_, '22023', qr/not recognized/, $_, %guest)
	  for "CREATE VIEW v AS SELECT $TWO", "CREATE FUNCTION f() RETURNS numeric RETURN $TWO", "CREATE FUNCTION f(v numeric DEFAULT $TWO) RETURNS int RETURN 1",
	  "CREATE DOMAIN d AS numeric DEFAULT $TWO", "CREATE DOMAIN d AS numeric CHECK (VALUE > $TWO)", "CREATE TABLE u (id int DEFAULT $TWO)",
	  "ALTER TABLE t ADD CHECK (1 > $TWO) NOT VALID", "CREATE POLICY p ON t USING (id > $TWO)",
	  "CREATE RULE r AS ON DELETE TO t DO ALSO SELECT $TWO", "CREATE MATERIALIZED VIEW m AS SELECT CASE WHEN false THEN $TWO END WITH NO DATA",
	  "CREATE INDEX ON t (id) WHERE id > 0 OR CASE WHEN false THEN $TWO > 0 END", "CREATE STATISTICS s ON (CASE WHEN false THEN $TWO ELSE id END) FROM t",
	  "CREATE TABLE k (id int) PARTITION BY LIST ((CASE WHEN false THEN $TWO ELSE id END))", "ALTER TABLE t ALTER id TYPE int USING CASE WHEN false THEN $TWO ELSE id END",
	  "CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW WHEN (NEW.id > $TWO) EXECUTE FUNCTION suppress_redundant_updates_trigger()";
	$n->fails(q{CREATE TABLE early (id int DEFAULT EXTRACT('' FROM now()))}, '22023', qr/not recognized/, 'the check precedes any parsing of the printed text', %guest);
	is($n->sql(q{CREATE VIEW v AS SELECT EXTRACT('YEAR' FROM date '2000-01-01') + EXTRACT(timezone_hour FROM timetz '1:00+2'); TABLE v}, %guest), 2002, 'a unit is accepted');

	# A table that is older than the extension.
	my $later = $c->add_server;
	$later->start;
	$later->sql("CREATE TABLE old (id int PRIMARY KEY CHECK (id > $TWO))");
	$later->sql("CREATE TABLE counted (id int); CREATE STATISTICS s ON (id + $TWO) FROM counted");
	$later->create_extension;
	$later->sql(q{SELECT paxos_create_cluster(ARRAY['} . $later->member_conninfo . q{'])});
	$later->fails($_, '22023', qr/not recognized.*used by constraint old_id_check/s, $_) for 'ALTER TABLE old SET ACCESS METHOD paxos', 'SELECT paxos_replicate_database()';

	$later->sql('DROP TABLE old; CREATE FUNCTION costly() RETURNS int COST 1e100 RETURN 1');
	$later->sql('SELECT paxos_replicate_new_objects()');
	$later->fails('CREATE TABLE copied (LIKE counted INCLUDING ALL)', '22023', qr/not recognized/, 'LIKE with statistics');
	$later->sql('SET paxos.ddl = tables; DROP TABLE counted');
	like($later->sql('SELECT object FROM paxos_conversion_obstacles()'), qr/costly/, 'a definition that cannot be parsed is an obstacle');
	$later->sql('SET paxos.ddl = tables; CREATE OPERATOR === (LEFTARG = int, RIGHTARG = int, FUNCTION = int4eq, NEGATOR = !==)');
	like($later->sql('SELECT object FROM paxos_conversion_obstacles()'), qr/operator public.!==/, '... and so is a shell operator');
};

# A definition that the issuing session creates again from its text does not depend on the session's settings, for which
# the owner of the database can set defaults (src/features/ddl/deparse/query.c).
run_case 'settings of copied definitions', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	$n->sql('SELECT paxos_replicate_database()');
	$n->sql('CREATE TABLE t (id int PRIMARY KEY, a text[])');
	$n->sql(q{CREATE STATISTICS s ON (a || '{NULL}'::text[]), (a || ('b'::xml)::text) FROM t});
	is($n->try('CREATE TABLE copy (LIKE t INCLUDING ALL)', options => '-c array_nulls=off -c xmloption=document')->{err},
		'', 'LIKE copies the statistics object');
	is($n->sql('SELECT count(*), count(DISTINCT pg_get_statisticsobjdef_expressions(oid)) FROM pg_statistic_ext'),
		'2|1', 'with the same expressions');
};

# SET search_path FROM CURRENT keeps its meaning on all nodes, however the path is spelled (src/features/ddl/deparse/function.c).
run_case 'path from current', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;

	my sub with_path
	{
		my ($path, $sql) = @_;
		return $n1->sql("SELECT set_config('search_path', \$\$$path\$\$, false); $sql");
	}

	# The name and the default of the argument look like the clause.
	my sub create
	{
		my ($name, $path) = @_;
		return with_path($path, qq{CREATE FUNCTION public.$name("'\n SET search_path TO " text = '"\n SET search_path TO ')}
			  . ' RETURNS name[] SET search_path FROM CURRENT RETURN current_schemas(false)');
	}

	$n1->sql(q{SET paxos.ddl = 'all'; CREATE SCHEMA admin; CREATE SCHEMA "It's"; CREATE TABLE t (id int PRIMARY KEY, path name[]) USING paxos});
	with_path('Admin', 'CREATE FUNCTION public.stamp() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT'
		  . q{ AS 'BEGIN NEW.path := current_schemas(false); RETURN NEW; END'});
	$n1->sql('CREATE TRIGGER stamp BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION stamp()');
	$n2->sql('SELECT paxos_barrier()');
	is($n2->sql('INSERT INTO t VALUES (1) RETURNING path'), '{admin}', 'a trigger function that CREATE TRIGGER copies');
	$c->await_equal;
	$c->add_newcomer('n3', cut => -1);
	is($c->node(3)->sql('INSERT INTO t VALUES (2) RETURNING path'), '{admin}', '... or a snapshot');

	create('converted', q{Admin,"It's"});
	$n1->sql('SELECT paxos_replicate_database()');
	create('created', q{Admin,"It's"});
	create('empty', '');
	is($c->same_everywhere("SELECT $_()", "a function that is $_"), q{{admin,It's}}, '... has both schemas') for qw(converted created);
	is($c->same_everywhere('SELECT empty()', 'an empty path'), '{}', '... stays empty');
};

# quote_all_identifiers does not affect the result of a command (paxos_object_name() in src/formats/tables/object.c).
run_case 'quoted identifiers', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %quoting = (options => '-c quote_all_identifiers=on -c paxos.statement_timeout=30s');
	$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
	$n1->sql(q{SET paxos.ddl = 'all'; CREATE SEQUENCE s}, user => 'app');
	$c->await_equal;
	is($n1->try('SELECT paxos_replicate_database()', %quoting)->{sqlstate}, '00000', 'a database with a sequence is replicated');
	is($n1->try($_, %quoting, user => 'app')->{sqlstate}, '00000', $_)
	  for q{SELECT paxos_set_sequence_mode('s', 'interleaved')}, 'ALTER SEQUENCE s RENAME TO r',
	  q{CREATE TYPE e AS ENUM ('a')}, q{ALTER TYPE e ADD VALUE 'b'},
	  'CREATE VIEW v AS SELECT 1 AS a', 'GRANT SELECT ON v TO PUBLIC', q{COMMENT ON VIEW v IS 'one'}, 'DROP VIEW v',
	  'CREATE FUNCTION f(e) RETURNS int RETURN 1', 'ALTER FUNCTION f STABLE', 'DROP FUNCTION f';
	is($n2->sql_after_barrier(q{SELECT paxos_sequence_mode('r'), enum_range(NULL::e)}), 'interleaved|{a,b}', 'the other node has applied them');
};

# Some functions and operators of PostgreSQL's own extensions depend on the session.  No other node evaluates them (src/formats/values/contrib.c).
run_case 'contrib functions', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %guest = (user => 'guest');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest', map { "CREATE EXTENSION $_" } qw(isn hstore pg_trgm);
	$n1->sql($_, %guest)
	  for 'CREATE TYPE dated AS (n int, day date)', 'CREATE TYPE plain AS (n int)', 'CREATE TABLE t (id int PRIMARY KEY, b bool, v text, h hstore, code ean13 UNIQUE)',
	  'CREATE FUNCTION verified(d dated, h hstore) RETURNS int IMMUTABLE RETURN (d #= h).n', 'CREATE FUNCTION weak(b bool) RETURNS bool IMMUTABLE RETURN isn_weak(b)',
	  'CREATE INDEX ON t (((NULL::plain #= h).n))';

	# PostgreSQL 18 declares this one volatile.
	like($n1->try('CREATE INDEX ON t (isn_weak(b))', %guest)->{err}, qr/not immutable|must be marked IMMUTABLE/, 'isn_weak() in an index');
	$n1->fails($_, '0A000', qr/not immutable|depends on the session/, $_, %guest)
	  for 'CREATE INDEX ON t (weak(b))', 'CREATE INDEX ON t ((v::ean13))', 'CREATE INDEX ON t (((NULL::dated #= h).day))',
	  'CREATE INDEX ON t (verified(ROW(id, NULL)::dated, h))', 'ALTER TYPE plain ADD ATTRIBUTE day date', 'ALTER TABLE t ADD EXCLUDE USING gist (v gist_trgm_ops WITH %)',
	  'CREATE TABLE k (v text) PARTITION BY LIST ((v::isbn))';

	$n1->sql($_, %guest)
	  for 'CREATE DOMAIN lax AS int CHECK (isn_weak(VALUE > 0))', 'CREATE DOMAIN quoted AS text CHECK (quote_ident(VALUE) <> VALUE)', 'CREATE TYPE named AS (name quoted)';
	$n1->fails(q{CREATE VIEW v AS SELECT '{1}'::lax[]}, '42501', qr/while applying a replicated change/, 'a constant of a domain that calls one', %guest);
	$n1->fails("CREATE INDEX ON t (($_))", '0A000', qr/not immutable|depends on the session/, "a field of a domain in $_", %guest)
	  for '(NULL::named #= h).name', 'populate_record(ROW((NULL::named).name), h) IS NULL';

	$n1->fails(q{BEGIN; CREATE FUNCTION step(s ean13, v int) RETURNS ean13 RETURN s; CREATE AGGREGATE a(int) (SFUNC = step, STYPE = ean13, INITCOND = '9780393040029')},
		'0A000', qr/initial state/, 'the initial state of an aggregate', %guest);

	$n1->sql($_, %guest)
	  for 'ALTER TABLE t ADD CHECK (v::ean13 IS NOT NULL), ADD day date GENERATED ALWAYS AS ((NULL::dated #= h).day) STORED',
	  q{SET DateStyle = 'ISO, DMY'; SELECT isn_weak(true); INSERT INTO t (id, v, h) VALUES (1, '9780393040020', 'day=>13/01/2020')};
	PaxosSchema::resync($c, $n2);
	is($c->same_everywhere('SELECT v, day FROM t', 'constraints and generated columns'), '9780393040020|2020-01-13', '... are evaluated by the origin alone');
};

# Neither the settings of a session, nor a SUBTYPE_DIFF function, nor an open GRANT lets a role stop another node.
#
# Fails without hooks/fixed_statement.c, tables/fixed_rows.c, tables/range_difference.c, or clear_way_of_learner() in
# session/unblock.c.
run_case 'settings in expressions', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2) = map { $c->node($_) } 1, 2;
	my %app = (user => 'app');
	my $escape = 'SET bytea_output = escape;';
	$c->await_leader;
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
	$n1->sql(<<~'SQL', %app);
	BEGIN;
	CREATE TABLE plain (b bytea, f float8, note text, hash text GENERATED ALWAYS AS (md5(b::text)) STORED);
	CREATE UNIQUE INDEX plain_b ON plain (md5(b::text));
	CREATE UNIQUE INDEX ON plain (('f' || f));
	CREATE TABLE direct (b bytea);
	CREATE INDEX ON direct ((1 / (length(b::text) - 4)));
	CREATE FUNCTION defaulted(v int, w text DEFAULT '\x41'::bytea::text) RETURNS int IMMUTABLE RETURN 1 / (length(w) - v);
	CREATE FUNCTION inlined(v text) RETURNS int LANGUAGE sql AS 'SELECT 1 / (length(quote_ident(v)) - 1)';
	CREATE TABLE called (v int, t text);
	CREATE INDEX ON called (defaulted(v));
	CREATE INDEX ON called (inlined(t));
	CREATE DOMAIN short AS bytea CHECK (length(VALUE::text) < 4);
	CREATE DOMAIN small AS int CHECK (VALUE > length('\x41'::bytea::text));
	CREATE TABLE checked (b bytea CHECK (length(b::text) < 4), s short, a small[]);
	CREATE TABLE parted (b bytea) PARTITION BY LIST (length(b::text));
	CREATE TABLE one PARTITION OF parted FOR VALUES IN (1);
	CREATE TABLE four PARTITION OF parted FOR VALUES IN (4);
	CREATE TABLE deferred (b bytea, EXCLUDE ((b::text) WITH =) INITIALLY DEFERRED);
	CREATE TABLE converted (v int);
	CREATE INDEX ON converted ((v::small));
	CREATE TABLE partial (v int);
	CREATE INDEX ON partial ((1 / v)) WHERE length('\x41'::bytea::text) = 4;
	CREATE TABLE zoned (at timestamp, z text);
	CREATE INDEX ON zoned ((at AT TIME ZONE z));
	CREATE TABLE marked (at timestamptz);
	CREATE INDEX ON marked ((xmlelement(name a, at)::text));
	CREATE FUNCTION escapes() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN SET bytea_output = escape; RETURN NEW; END';
	CREATE TYPE ratio AS RANGE (SUBTYPE = float8, SUBTYPE_DIFF = float8div);
	CREATE TABLE spans (r ratio, n numrange);
	CREATE INDEX ON spans USING gist (r);
	CREATE INDEX ON spans USING gist (n);
	COMMIT;
	SQL

	my sub refused
	{
		my ($sql, $error, $name) = @_;
		local $Test::Builder::Level = $Test::Builder::Level + 1;
		return like($n1->try("BEGIN; $sql; COMMIT", %app)->{err}, $error, $name);
	}

	# ---- settings ----

	is( $n1->sql(
			"$escape SET extra_float_digits = -14; INSERT INTO plain VALUES ('A', 1.25, 'A'::bytea::text) RETURNING b, note; SHOW bytea_output",
			%app),
		"A|A\nescape",
		"a statement computes and returns its values with the session's settings");
	refused("INSERT INTO plain VALUES ('A')", qr/23505/, 'its index entries are those of other sessions');
	refused("INSERT INTO plain (f) VALUES (1.25)", qr/23505/, '... also for floats');
	$n1->sql("$escape REINDEX INDEX plain_b", %app);
	refused("INSERT INTO plain VALUES ('A')", qr/23505/, '... and after REINDEX');
	refused("$escape WITH w AS (INSERT INTO plain VALUES ('A')) SELECT", qr/23505/, '... and in WITH');
	is($n1->try("$escape INSERT INTO plain VALUES ('A') ON CONFLICT (md5(b::text)) DO NOTHING RETURNING 1", %app)->{out},
		'', 'ON CONFLICT finds the row');
	$n1->sql("$escape COPY plain (b) FROM PROGRAM 'echo B; echo C'");
	is($n1->sql('SELECT count(*) FROM plain WHERE hash = md5(b::text)'), 3, 'generated columns, also with COPY');

	refused("$escape INSERT INTO direct VALUES ('A')", qr/22012/, 'an expression fails on the origin');
	refused("$escape SELECT FROM called; RESET bytea_output; INSERT INTO called VALUES (4)",
		qr/22012/, '... also if it was simplified with other settings');
	refused("INSERT INTO called (t) VALUES ('aa'); SET quote_all_identifiers = on; INSERT INTO called (t) VALUES ('a')",
		qr/22012/, '... or inlined');
	refused("$escape INSERT INTO checked (b) VALUES ('A')", qr/23514/, 'a constraint');
	refused("$escape INSERT INTO checked (s) VALUES ('A')", qr/23514/, 'a domain');
	refused("$escape SELECT 2::small; RESET bytea_output; INSERT INTO checked (a) VALUES ('{2}')",
		qr/23514/, 'a domain that was simplified with other settings');
	is($n1->sql("$escape INSERT INTO parted VALUES ('A') RETURNING tableoid::regclass", %app), 'four', 'a partition key');
	refused("$escape INSERT INTO deferred VALUES ('A'), ('A')", qr/0A000/, 'a deferred constraint');
	refused("SET TimeZone = 'Asia/Tokyo'; INSERT INTO marked VALUES (now())", qr/0A000.*SET TimeZone/s, 'a time zone is not replaced');
	refused("SET timezone_abbreviations = 'Australia'; INSERT INTO zoned VALUES ('2020-01-01', 'SAT')",
		qr/0A000.*SET timezone_abbreviations/s, '... nor are its abbreviations');
	refused("$escape SELECT 2::small; RESET bytea_output; INSERT INTO converted VALUES (2)", qr/0A000/, 'a cast to such a domain');
	refused("INSERT INTO partial VALUES (1); $escape SELECT FROM partial; RESET bytea_output; INSERT INTO partial VALUES (0)",
		qr/22012/, 'a predicate that is always true');
	for (
		[ "INSERT INTO direct VALUES ('A')",      'direct',  qr/0A000.*SET bytea_output/s ],
		[ "INSERT INTO checked (b) VALUES ('A')", 'checked', qr/23514.*settings of this session/ ],
		[ "INSERT INTO one VALUES ('A')",         'one',     qr/23514.*settings of this session/ ])
	{
		my ($insert, $table, $error) = @$_;
		refused("CREATE TRIGGER escapes BEFORE INSERT ON $table FOR EACH ROW EXECUTE FUNCTION escapes(); $insert",
			$error, "a trigger on \"$table\" changes the setting");
	}

	$n1->sql(q{CREATE TRIGGER escapes AFTER INSERT ON plain FOR EACH ROW WHEN (set_config('bytea_output', 'escape', true) = '')}
		  . ' EXECUTE FUNCTION escapes()', %app);
	like($n1->try("COPY plain (b) FROM PROGRAM 'echo D; echo B'")->{err}, qr/23514: .* only with the settings/, "so does a trigger's condition during COPY");

	# ---- SUBTYPE_DIFF ----

	$n1->sql('INSERT INTO spans SELECT ratio(i, i + 1), numrange(i, i + 1) FROM generate_series(1, 400) i', %app);
	is($n1->try('INSERT INTO spans VALUES (ratio(0, 1), numrange(1e400, 2e400))', %app)->{err}, '', 'a difference cannot fail');
	$c->await_equal;

	# ---- catalog rows ----

	my $holder = $n2->session;
	$holder->query($_) for 'SET ROLE app', 'SET paxos.ddl = tables', 'BEGIN', 'GRANT USAGE ON TYPE direct TO PUBLIC';
	$n1->sql('DROP TABLE direct', %app);
	is($n2->sql_after_barrier("SELECT to_regclass('direct')"), '', 'a local GRANT does not hold up DDL');
	like($holder->query('COMMIT'), qr/40001/, 'its transaction is aborted');
	$holder->close;

	$n1->sql('CREATE VIEW seen AS SELECT FROM zoned', %app);
	$n2->sql_after_barrier('SELECT');
	$holder = $n2->session(%app);
	$holder->query($_) for 'BEGIN', 'GRANT USAGE ON TYPE seen TO PUBLIC';
	$n2->sql('SELECT paxos_resync()');
	ok($n2->poll_sql(q{SELECT state = 'loaded' FROM paxos.snapshot_progress}), 'nor a snapshot');
	$holder->close;

	$n2->fails('REVOKE USAGE ON TYPE ratio_multirange FROM PUBLIC', '0A000', qr/multirange/, 'nor can a role take a privilege from one node', %app);

	$n1->sql('CREATE TABLE drawn (id serial PRIMARY KEY, b bytea, t text GENERATED ALWAYS AS (b::text) STORED)', %app);
	is($n1->try("$escape COPY drawn (b) FROM STDIN;\nabc\n\\.\nSELECT t FROM drawn", %app)->{out}, '\x616263', 'COPY that draws from a sequence has the fixed settings');

	$n1->sql(q{CREATE TABLE noted (id int PRIMARY KEY, b bytea, t text); INSERT INTO noted VALUES (1, 'abc')}, %app);
	is($n1->sql(<<~"SQL", %app), "\\x616263\nabc\nfound", 'a single-row statement has those of its session');
	PREPARE p AS UPDATE noted SET t = b::text WHERE id = 1 RETURNING t;
	EXECUTE p;
	$escape
	EXECUTE p;
	UPDATE noted SET t = 'found' WHERE id = 1 AND b::text = 'abc' RETURNING t;
	SQL
	is($n1->sql("$escape UPDATE noted SET t = b::text || (paxos_position() > 0)::text WHERE id = 1 RETURNING t", %app), '\x616263true', '... unless it needs a position');
	like($n1->sql("$escape SET timezone = 'Asia/Tokyo'; EXPLAIN UPDATE noted SET t = t || (now() + interval '1 day')::text || 'a'::bytea::text WHERE id = 1", %app),
		qr/PaxosKeyed/, '... and keeps the fast path if only the session evaluates what depends on them');

	PaxosSchema::same_after_snapshot($c);
	$c->await_equal;
};

# What the owner of a database can set does not reach workers and connections between nodes
# (src/base/worker_settings.c), and a role does not gain the privileges of a superuser who has its
# name on another node.
run_case 'database owner', sub {
	my $c = PaxosCluster->new(nodes => 2, database => 'app', conf => "paxos.log_retention_slots = 0\n");
	my ($n1, $n2) = $c->nodes;
	$_->sql('CREATE ROLE owner LOGIN; ALTER DATABASE app OWNER TO owner; CREATE ROLE alice LOGIN; GRANT CREATE ON SCHEMA public TO alice')
	  for $c->nodes;

	# ---- a superuser of the same name ----

	my %alice = (user => 'alice', options => '-c paxos.ddl=all');
	$n2->sql('ALTER ROLE alice SUPERUSER');
	$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; GRANT SELECT, TRIGGER ON t TO alice');
	$n1->sql("CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS 'BEGIN RETURN NEW; END'", user => 'alice');
	my $trigger = 'CREATE TRIGGER f BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()';
	$n1->fails($trigger, '55000', qr/"alice" is a superuser there/, "CREATE TRIGGER does not bring a function that would be a superuser's", %alice);
	$n2->sql('ALTER ROLE alice NOSUPERUSER');
	ok($n1->try($trigger, %alice)->{ok}, 'it does if the role is the same on both nodes');

	# ---- ALTER DATABASE ... SET ----

	my %set = (
		'paxos.connection_lock' => 'migration',
		'paxos.ddl' => 'database',
		'paxos.read_consistency' => 'linearizable',
		session_authorization => 'owner',
		role => 'owner',
		search_path => 'public, pg_catalog',
		standard_conforming_strings => 'off',
		array_nulls => 'off',
		quote_all_identifiers => 'on');
	my %plain = (options => '-c paxos.connection_lock= -c role=none -c paxos.read_consistency=local');
	for my $n ($c->nodes)
	{
		$n->sql(join(";\n", map { "ALTER DATABASE app SET $_ = '$set{$_}'" } sort keys %set), user => 'owner', database => 'postgres');
	}
	local $ENV{PGOPTIONS} = $plain{options} . ' -c standard_conforming_strings=on -c search_path=public -c quote_all_identifiers=off';
	$_->restart for $c->nodes;
	$c->await_followers;

	is($n1->sql("SELECT string_agg(DISTINCT usename, ' ') FROM pg_stat_activity WHERE backend_type ~ '^paxos'"), 'postgres',
		'the workers remain superusers');
	like($n1->sql('SELECT pg_advisory_lock(1), paxos_session()'), qr/^\|\d+$/, 'the keeper works');
	$n1->sql(<<~'END');
	CREATE TABLE held (session bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE) USING paxos;
	SELECT paxos_session_open('1h', session => 77);
	INSERT INTO held VALUES (77);
	SELECT paxos_session_close(77);
	END
	$n1->poll_sql('SELECT NOT EXISTS (SELECT FROM paxos.session WHERE id = 77)');
	is($n1->sql('SELECT count(*) FROM held'), 0, 'and the rows of a closed session are deleted');

	$n1->sql('CREATE ROLE only_here');
	$n1->fails('GRANT SELECT ON t TO only_here', '55000', qr/role "only_here" does not exist/,
		'other nodes are asked while the client holds the connection lock', options => "$ENV{PGOPTIONS} -c paxos.connection_lock=migration");

	my $r = $n1->try(q{CREATE VIEW v AS SELECT '\' AS backslash FROM t; ALTER TABLE t ADD COLUMN v text CHECK (v <> '\')});
	is($r->{err}, '', 'another node reads string constants as they were written');

	my $n3 = $c->add_server;
	$n3->start;
	$n3->sql('CREATE DATABASE app', database => 'postgres');
	$n3->create_extension;
	$n3->sql('CREATE ROLE alice; CREATE ROLE owner');
	$n1->fill_log(100);
	$c->cut_logs(1, $n1, $n2);
	$n1->sql("SELECT paxos_add_member('" . $n3->member_conninfo . "')");
	$n3->poll_sql("SELECT state = 'member' FROM paxos.status");
	$c->same_everywhere("SELECT pg_get_viewdef('v'), pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 't_v_check'",
		'and so does a node that loads a snapshot');
};

done_testing();
