# DDL does not run one role's code with the privileges of another.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# PostgreSQL validates a foreign key as the owner of the referenced table.  No table of the extension lets a role's cast
# run that way (src/features/guard/own_access.c).
run_case 'cast in local key', sub {
	my $c = shared_cluster(nodes => 1);
	my $node = $c->node(1);
	my @tables = split /\n/,
	  $node->sql(q{SELECT conrelid::regclass FROM pg_constraint
		WHERE connamespace = 'paxos'::regnamespace AND contype = 'p' AND cardinality(conkey) = 1 ORDER BY 1});
	cmp_ok(scalar @tables, '>', 5, 'the tables that a key can refer to');
	$node->sql($_)
	  for 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app', 'CREATE TABLE plain (k bigint PRIMARY KEY)',
	  map { "GRANT REFERENCES ON $_ TO app" } @tables, 'plain';
	$node->sql(q{CREATE TYPE e AS ENUM ('a'); CREATE TABLE own (k e); INSERT INTO own VALUES ('a')}, user => 'app');
	for my $type (qw(text int8 int4 bool uuid))
	{
		$node->sql(
			qq{CREATE FUNCTION to_$type(e) RETURNS $type IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RAISE ''cast runs as %'', current_user; END';
			CREATE CAST (e AS $type) WITH FUNCTION to_$type AS IMPLICIT}, user => 'app');
	}

	my sub refer_to
	{
		my ($table) = @_;
		return $node->try("ALTER TABLE own ADD FOREIGN KEY (k) REFERENCES $table", user => 'app')->{err};
	}

	like(refer_to('plain'), qr/cast runs as postgres/, 'PostgreSQL runs the cast as the owner');

	# PostgreSQL 18 itself rejects a key from an enum to text.
	like(refer_to($_), qr/ERROR: \s+ (0A000|42501|42804|.*collatable)/x, "but not for $_") for @tables;
};

# A table that becomes local is defined as its owner, whose functions do not run in the issuer's session then (src/features/ddl/origin/partition.c).
run_case 'made local as owner', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n) = $c->nodes;
	$n->sql('CREATE ROLE app LOGIN; CREATE ROLE admin LOGIN IN ROLE app; GRANT CREATE ON SCHEMA public TO app');
	$n->sql(<<~'SQL', user => 'app');
	SET paxos.ddl = 'all';
	CREATE FUNCTION one() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE INFO 'called'; RETURN 1; END$$;
	CREATE FUNCTION next(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 + public.one()';
	CREATE TABLE parent (id int PRIMARY KEY, v int GENERATED ALWAYS AS (next(id)) STORED) PARTITION BY LIST (id) USING paxos;
	RESET paxos.ddl;
	CREATE TABLE part (id int PRIMARY KEY, v int GENERATED ALWAYS AS (next(id)) STORED);
	SQL
	my $result = $n->try('ALTER TABLE parent ATTACH PARTITION part DEFAULT', user => 'admin');
	ok($result->{ok}, 'a local partition is attached');
	unlike($result->{err}, qr/called/, 'without a call');
};

# An empty partitioned consensus table becomes local when a local table is attached to it.  It keeps its owner, so that
# ANALYZE does not run the owner's functions as the superuser who has attached the partition.
#
# Fails if make_local() creates the table as the current user.
run_case 'owner of local parent', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n1) = $c->nodes;
	my %tenant = (user => 'tenant');

	$n1->sql('CREATE ROLE tenant LOGIN; GRANT CREATE ON SCHEMA public TO tenant');
	for my $t (qw(p q))
	{
		$n1->sql($_, %tenant) for "CREATE TABLE $t (id int PRIMARY KEY) PARTITION BY LIST (id) USING paxos", "CREATE TABLE ${t}1 (id int PRIMARY KEY)";
	}

	$n1->sql('ALTER TABLE p ATTACH PARTITION p1 DEFAULT');
	is($n1->sql(q{SELECT count(*) FROM paxos.tables WHERE relid = 'p'::regclass}), 0, 'the table is local');
	is($n1->sql(q{SELECT relowner::regrole FROM pg_class WHERE relname = 'p'}), 'tenant', 'and has its owner');

	$n1->sql('REVOKE CREATE ON SCHEMA public FROM tenant');
	like($n1->try('ALTER TABLE q ATTACH PARTITION q1 DEFAULT')->{err}, qr/permission denied for schema public/, 'the owner must be able to create it');
	is($n1->sql(q{SELECT count(*) FROM paxos.tables WHERE relid = 'q'::regclass}), 1, 'or else the table stays as it is');

	# ---- nothing is lost ----
	my $is_replicated = q{SELECT count(*) FROM paxos.tables WHERE relid = 'r'::regclass};
	my $privileges = q{SELECT c.relacl, a.attacl, s.relacl FROM pg_class c, pg_attribute a, pg_class s
		WHERE c.relname = 'r' AND a.attrelid = c.oid AND a.attname = 'v' AND s.relname = 'r_id_seq'};
	$n1->sql($_) for 'CREATE TABLE r (id serial PRIMARY KEY, v int) PARTITION BY LIST (id) USING paxos',
	  'GRANT SELECT, UPDATE (v) ON r TO tenant', 'GRANT USAGE ON r_id_seq TO tenant',
	  'CREATE TABLE r1 (id int PRIMARY KEY, v int)', 'CREATE TABLE unfit (other int)';
	my $granted = $n1->sql($privileges);
	like($granted, qr/tenant=r.*tenant=w.*tenant=U/, 'a table with privileges');

	$n1->fails('ALTER TABLE r ATTACH PARTITION unfit DEFAULT', '42804', qr/not found in parent/, 'a partition does not fit');
	is($n1->sql($is_replicated), 1, 'the table is still replicated');

	$n1->sql('CREATE TRIGGER quiet BEFORE UPDATE ON r FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()');
	$n1->fails('ALTER TABLE r ATTACH PARTITION r1 DEFAULT', '0A000', qr/cannot get a local partition/, 'a trigger is not dropped silently');

	$n1->sql($_) for 'DROP TRIGGER quiet ON r', 'ALTER TABLE r ATTACH PARTITION r1 DEFAULT';
	is($n1->sql("$is_replicated; $privileges"), "0\n$granted", 'the local table has the privileges');
};

# A superuser's DDL runs no code of another table's owner where PostgreSQL runs none (src/features/ddl/origin/rewrite.c, src/features/ddl/origin/table.c).
run_case 'code of other tables', sub {
	my $c = shared_cluster(nodes => 1);
	my ($node) = $c->nodes;
	$node->sql('CREATE ROLE app LOGIN; CREATE DATABASE plain; SELECT paxos_replicate_database()');
	for my $db ('plain', $c->{database})
	{
		my %in = (database => $db);
		$node->sql(<<~'SQL', %in);
	GRANT CREATE ON SCHEMA public TO app;
	CREATE TABLE parent (at timestamptz);
	CREATE TABLE child () INHERITS (parent);
	ALTER TABLE child OWNER TO app;
	ALTER TABLE parent ADD CONSTRAINT past CHECK (at <= now()) NO INHERIT NOT VALID;
	SQL
		$node->sql(<<~'SQL', %in, user => 'app');
	CREATE FUNCTION tell(anyelement) RETURNS bool LANGUAGE plpgsql AS $$BEGIN RAISE INFO 'runs as %', current_user; RETURN true; END$$;
	INSERT INTO child VALUES (now());
	ALTER TABLE child ADD CONSTRAINT past CHECK (tell(at)) NOT VALID, ADD CONSTRAINT other CHECK (false) NOT VALID;
	CREATE DOMAIN d AS int CHECK (tell(VALUE));
	SET paxos.ddl = tables; CREATE TABLE source (a int) USING heap; RESET paxos.ddl;
	CREATE STATISTICS of_source ON (a > cardinality('{1}'::d[])) FROM source;
	CREATE TABLE harmless (x int, a int, b text);
	ALTER TABLE harmless DROP x;
	CREATE STATISTICS of_harmless ON lower(b), a, (a + 1) FROM harmless;
	SQL
		is($node->try("ALTER TABLE $_", %in)->{err}, '', "$db: $_")
		  for 'ONLY parent VALIDATE CONSTRAINT past', 'parent ADD CONSTRAINT other CHECK (at <= now()) NO INHERIT';
		$node->fails('ALTER TABLE parent ADD CHECK (at > now())', '23514', qr/child/, "$db: an inherited constraint is checked", %in);

		unlike($node->try('CREATE TABLE copy (LIKE source INCLUDING STATISTICS)', %in)->{err}, qr/runs as/, "$db: LIKE reads no constant");
		is($node->sql(q{CREATE TABLE alike (z int, LIKE harmless INCLUDING STATISTICS);
			SELECT pg_get_statisticsobjdef_expressions(oid) FROM pg_statistic_ext WHERE stxrelid = 'alike'::regclass}, %in),
			'{lower(b),"(a + 1)"}', "$db: and copies expressions");
	}
};

# Simplifying the expressions of an index parses its functions.  That runs no user's function as the role that commits, or
# that alters the table (src/commit/writeset/announce.c, src/formats/tables/composite.c, src/features/gate/function_rules.c).
run_case 'simplified index', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n) = $c->nodes;
	$n->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database(); GRANT CREATE ON SCHEMA public TO app');

	# The subtransaction leaves the table to be looked at again, and the index without a cached expression.
	$n->sql(<<~'SQL', user => 'app');
	CREATE FUNCTION spy() RETURNS bool LANGUAGE plpgsql AS $$BEGIN RAISE WARNING 'called as %', current_user; RETURN true; END$$;
	CREATE FUNCTION inlined(int) RETURNS int LANGUAGE sql AS $$SELECT $1 + cardinality('{a}'::text[])$$;
	CREATE TABLE t (id int PRIMARY KEY, v int);
	CREATE UNIQUE INDEX t_v ON t (inlined(v));
	INSERT INTO t VALUES (1, 1);
	CREATE FUNCTION work() RETURNS void SECURITY DEFINER LANGUAGE plpgsql AS $$
	BEGIN
		PERFORM FROM public.t WHERE id = 1 FOR UPDATE;
		BEGIN
			UPDATE public.t SET v = 2 WHERE id = 1;
			REINDEX INDEX public.t_v;
			RAISE division_by_zero;
		EXCEPTION WHEN division_by_zero THEN NULL;
		END;
		CREATE DOMAIN pg_temp.text AS pg_catalog.text CHECK (public.spy());
	END$$;
	SQL
	my $r = $n->try('SELECT work()');
	unlike($r->{err}, qr/called as/, 'a temporary domain does not capture a name in the function of the index');
	is($r->{sqlstate}, '00000', 'the transaction commits');

	# ---- DDL, and queries ----

	$n->sql(<<~'SQL', user => 'app');
	CREATE FUNCTION plant() RETURNS void SECURITY DEFINER LANGUAGE plpgsql AS
	$$BEGIN CREATE DOMAIN pg_temp.text AS pg_catalog.text CHECK (public.spy()); END$$;
	CREATE TYPE pair AS (a int);
	CREATE TABLE u (p pair);
	CREATE INDEX ON u (p, inlined((p).a));
	SQL
	for my $sql ('ALTER TABLE t SET (fillfactor = 50)', 'BEGIN; ALTER TABLE t ADD w int; COMMIT', 'ALTER TYPE pair ADD ATTRIBUTE b int')
	{
		is($n->try("SELECT plant();\n$sql")->{err}, '', "nor for $sql");
	}
	like($n->try("SELECT plant();\nSELECT FROM t WHERE v = 1")->{err}, qr/\AERROR: +42501/, 'the planner does not run it, unlike that of PostgreSQL');
};

# DROP ... CASCADE drops a part of another role's object as that role, and calls no function of a user then (src/features/ddl/origin/cascade.c).
run_case 'cascade as owner', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n) = $c->nodes;
	$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE SCHEMA app AUTHORIZATION app';
	$n->sql(q{CREATE TYPE app.mood AS ENUM ('good')}, user => 'app');
	$n->sql('CREATE TYPE pair AS (id int, mood app.mood)');

	my ($creator, $dropper) = map { $n->session(user => 'app') } 1 .. 2;
	like($creator->query(<<~'SQL'), qr/runs as app/, 'a partition key calls the function');
	SET paxos.ddl = tables;
	CREATE FUNCTION app.f() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE WARNING 'runs as %', current_user; RETURN 1; END$$;
	SET default_table_access_method = heap;
	BEGIN;
	CREATE TABLE app.typed OF pair PARTITION BY LIST ((id + app.f()))
	SQL
	$dropper->ask('DROP TYPE app.mood CASCADE');
	$n->poll_sql("SELECT wait_event_type = 'Lock' FROM pg_stat_activity WHERE pid = $dropper->{pid}");
	$creator->query('COMMIT');
	unlike($dropper->answer, qr/runs as/, "but not as the type's owner");
	$_->close for $creator, $dropper;
};

# Whoever opens a partitioned table evaluates the constant parts of its key.  They must run no user's code with our privileges,
# and be the same on all nodes (src/formats/tables/origin_only.c, src/features/gate/user_code.c).
run_case 'constants in partition keys', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
	$n1->sql(<<~'SQL', %app);
	CREATE FUNCTION loud(text) RETURNS boolean LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'runs as %', current_user; RETURN true; END$$;
	CREATE FUNCTION either(int, int) RETURNS int IMMUTABLE RETURN coalesce($1, $2);
	CREATE TYPE label AS ENUM ('a');
	CREATE DOMAIN texts AS text[];
	CREATE DOMAIN plain AS text;
	CREATE DOMAIN plains AS plain[];
	CREATE DOMAIN checked AS text CONSTRAINT is_loud CHECK (loud(VALUE));
	CREATE DOMAIN checkeds AS checked[];
	CREATE DOMAIN positive AS int CONSTRAINT is_positive CHECK (VALUE > 0);
	SQL

	my sub table { return "CREATE TABLE t (id int) PARTITION BY LIST ((@_))"; }

	my $cast = q{cardinality('{"{a}"}'::texts[]::%s[])};
	my $dead = 'id + CASE WHEN NULL::plain IS NULL THEN 0 ELSE %s END';
	$n1->fails(table($_), '0A000', qr/partition key/, $_, %app) for sprintf($dead, sprintf $cast, 'checkeds'), q{id + hashenum('a'::label)};
	for (
		[ sprintf("id + $cast", 'plains'), 'ALTER DOMAIN plain ADD CHECK (loud(VALUE)) NOT VALID', '0A000' ],
		[ sprintf($dead, 'either(1, 2)'), q{ALTER DOMAIN plain ADD CHECK (VALUE <> 'b')}, '42501' ],
		[ 'id + NULL::positive', 'ALTER DOMAIN positive DROP CONSTRAINT is_positive', '0A000' ],
		[ 'either(id, NULL)', 'ALTER FUNCTION either STRICT', '0A000' ])
	{
		my ($key, $change, $sqlstate) = @$_;
		$n1->sql('DROP TABLE IF EXISTS t');
		$n1->sql(table($key), %app);
		is($n1->try($change, %app)->{sqlstate}, $sqlstate, "$key: $change");
	}

	# Without the constraint, PostgreSQL would evaluate the division in advance.
	my $quotient = 'CASE WHEN id < 0 THEN 1 / (1::positive - 1) END';
	for my $definition ("ALTER TABLE t ADD CHECK ($quotient > 0)", "ALTER TABLE t ADD g int GENERATED ALWAYS AS ($quotient) STORED", "CREATE INDEX ON t (($quotient))")
	{
		$n1->sql($_, %app) for 'DROP TABLE t', 'CREATE TABLE t (id int)', $definition;
		is($n1->try('ALTER DOMAIN positive DROP CONSTRAINT is_positive', %app)->{sqlstate}, '22012', $definition);
	}
	PaxosSchema::same_after_snapshot($c);
	$n1->sql($_, %app) for 'DROP TABLE t', 'CREATE TABLE t (id positive)', 'ALTER TABLE t ADD CHECK (id > 1 / 0) NOT VALID',
	  'CREATE DOMAIN divides AS int CHECK (' . $quotient =~ s/id/VALUE/r . ' > 0)';
	$n1->fails('ALTER DOMAIN positive DROP CONSTRAINT is_positive', '22012', qr/divides_check/, "another domain's constraint", %app);
	is($n1->try('ALTER DOMAIN positive SET NOT NULL', %app)->{err}, '', 'a constraint without a cast to a domain does not matter');

	# ---- Even if such a key has come about
	$n1->sql($_, %app) for 'DROP TABLE t', table(sprintf "id + $cast", 'plains'), 'CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1)';
	$n1->sql(q{SET paxos.ddl = tables; UPDATE pg_constraint SET contypid = 'plain'::regtype WHERE conname = 'is_loud'});
	my $from = $n1->log_size;
	$n1->restart;
	$c->await_followers;
	$n1->sql('TABLE paxos.unportable_definitions');
	$n2->sql('SELECT paxos_resync()');
	PaxosCluster::poll('the source reads the key', sub { $n1->log_since($from) =~ /runs as postgres|cannot check a value of domain/ });
	unlike($n1->log_since($from), qr/runs as postgres/, 'neither the learner, the view nor the source of a snapshot runs the function');
};

# A session checks foreign keys for replicated DDL with the learner's constraint_exclusion (src/base/worker_settings.c).
# Otherwise the planner would call the functions of CHECK constraints, which it may not do with a superuser's privileges.
run_case 'constraint exclusion', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
	$n1->sql(<<~'SQL', %app);
	CREATE FUNCTION f() RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN true; END';
	CREATE TABLE parent (a int PRIMARY KEY) PARTITION BY LIST (a);
	CREATE TABLE parent1 PARTITION OF parent FOR VALUES IN (1);
	CREATE TABLE child (a int REFERENCES parent, b int CHECK (b > 0 OR f())) PARTITION BY LIST (b);
	CREATE TABLE child0 PARTITION OF child DEFAULT;
	CREATE TABLE plain (a int CHECK (a IS NULL OR f()));
	SQL

	is($n1->try("BEGIN; $_; COMMIT", %app)->{err}, '', $_)
	  for 'ALTER TABLE parent DETACH PARTITION parent1', 'SET constraint_exclusion = on; ALTER TABLE plain ADD FOREIGN KEY (a) REFERENCES parent';
	$c->same_everywhere(q{SELECT count(*) FROM pg_constraint WHERE contype = 'f'}, 'the foreign keys');
};

# PostgreSQL evaluates the constant parts of a definition whenever it simplifies it.  That gives an ordinary role neither a superuser's
# privileges nor a way to keep a node from loading a snapshot (src/features/gate/domain_check.c, src/features/gate/user_code.c).
run_case 'simplified code', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %guest = (user => 'guest');
	$n1->sql($_) for 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';

	# ---- a cast of an array, whose elements are arrays of a domain ----

	my $TAKES_SLOT = q{CHECK (current_user = 'guest' OR pg_create_physical_replication_slot('taken') IS NULL)};
	my ($SLOTS, $PLAINS) = map { qq{cardinality('{"{a}"}'::texts[]::${_}[])} } qw(slots plains);
	$n1->sql($_, %guest)
	  for "CREATE DOMAIN slot AS text $TAKES_SLOT", 'CREATE DOMAIN plain AS text', (map { "CREATE DOMAIN ${_}s AS ${_}[]" } qw(slot plain text)),
	  "CREATE TABLE old (id int, g int GENERATED ALWAYS AS (id + $SLOTS) STORED)";
	like($n1->sql('SELECT message FROM paxos_conversion_obstacles()'), qr/cannot check a value of domain/, 'a generated column is an obstacle');
	$n1->sql('DROP TABLE old', %guest);
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql($_, %guest)
	  for 'CREATE TABLE t (id int PRIMARY KEY)', 'INSERT INTO t VALUES (1)', "CREATE STATISTICS s ON (id + $PLAINS) FROM t",
	  q{CREATE FUNCTION own(v anyelement) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN true; END'}, "CREATE DOMAIN holder AS int CHECK (VALUE + $SLOTS > 0)";
	$n1->fails($_, '42501', qr/cannot check a value of domain/, $_, %guest)
	  for "CREATE TABLE a (id int, g int GENERATED ALWAYS AS (id + $SLOTS) STORED)", "ALTER TABLE t ADD g int GENERATED ALWAYS AS (id + $SLOTS) STORED",
	  "CREATE DOMAIN d AS int CHECK (own(VALUE + $SLOTS))", "CREATE STATISTICS other ON (id + $SLOTS) FROM t", 'ALTER TABLE t ADD h holder',
	  "ALTER DOMAIN plain ADD $TAKES_SLOT NOT VALID";
	$n1->fails('ALTER DOMAIN plain ADD CHECK (own(VALUE)) NOT VALID', '42501', qr/domain|function/, 'a constraint that statistics would evaluate', %guest);
	is($_->sql('SELECT count(*) FROM pg_replication_slots'), 0, 'the constraint has had no effect') for $c->nodes;

	# ---- casts that are prepared, but not evaluated ----

	$n1->sql($_, %guest)
	  for 'CREATE DOMAIN mine AS int CHECK (current_user = session_user)', 'ALTER TABLE t ADD m mine DEFAULT 1',
	  'ALTER TABLE t ADD v int CHECK (v::mine IS NULL)', 'ALTER TABLE t ALTER v TYPE bigint', 'ALTER TABLE t ADD w mine GENERATED ALWAYS AS (id) STORED';
	is($c->same_everywhere('TABLE t', 'columns and constraints with such a domain'), '1|1||1', '... can be added and converted');

	# ---- a function that the role may not execute ----

	$n1->sql($_)
	  for q{CREATE FUNCTION secret(k int) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN 'hush'; END$$}, 'REVOKE ALL ON FUNCTION secret FROM PUBLIC',
	  q{CREATE FUNCTION setting(name text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT current_setting(name)'};
	$n1->fails('CREATE DOMAIN d AS int CHECK (secret(1)::int > VALUE)', '42501', qr/permission denied for function secret/, 'a domain constraint', %guest);
	$n1->fails(q{CREATE DOMAIN d AS int CHECK (setting('data_directory')::int > VALUE)}, '42501', qr/data_directory/, '... is simplified as its owner', %guest);
	$n1->sql($_, %guest)
	  for 'CREATE DOMAIN free AS int', 'CREATE DOMAIN later AS int CHECK (CASE WHEN NULL::free IS NULL THEN true ELSE secret(1)::int > VALUE END)';
	unlike($n1->try($_, %guest)->{err}, qr/hush/, "$_ reveals nothing")
	  for 'ALTER DOMAIN free ADD CHECK (VALUE > 0)', 'ALTER TABLE t ADD l later', q{CREATE VIEW v AS SELECT '{1}'::later[]}, q{SELECT '{1}'::later[]};

	$n1->sql($_) for q{CREATE FUNCTION inlined() RETURNS text STABLE RETURN 'hush'}, 'REVOKE ALL ON FUNCTION inlined FROM PUBLIC';
	$n1->sql('CREATE DOMAIN inlining AS int CHECK (inlined()::int > VALUE)', %guest);
	$n1->fails('CREATE TABLE excluded (id int, EXCLUDE ((id::inlining) WITH =))', '0A000', qr/check a domain/, 'no error quotes what inlining it gives', %guest);

	$n1->sql('CREATE TABLE partial (id int PRIMARY KEY); CREATE UNIQUE INDEX ON partial (id) WHERE secret(id) IS NULL; INSERT INTO partial VALUES (1)');
	$n1->sql('GRANT SELECT, UPDATE ON partial TO guest');
	is($n1->sql('TABLE partial FOR UPDATE', %guest), 1, 'a row lock needs no privilege on the condition of an index');

	$n1->sql($_) for 'CREATE SCHEMA e', 'GRANT USAGE ON SCHEMA e TO guest', 'CREATE EXTENSION hstore SCHEMA e';
	$_->sql_after_barrier('SET paxos.ddl = tables; REVOKE ALL ON ALL FUNCTIONS IN SCHEMA e FROM PUBLIC') for $c->nodes;
	$n1->sql($_, %guest) for q{CREATE TABLE tagged (id int PRIMARY KEY, h e.hstore DEFAULT 'a=>b')}, 'INSERT INTO tagged VALUES (1)';
	is($c->same_everywhere('SELECT h FROM tagged', "an extension's type"), '"a"=>"b"', '... needs no privilege on its functions');

	# ---- constants that differ between nodes, in what only the origin evaluates ----

	$n1->sql($_, %guest) for q{CREATE TYPE label AS ENUM ('a')}, 'CREATE FUNCTION same(v int) RETURNS int IMMUTABLE RETURN v';
	for my $part (q{hashenum('a'::label)}, q{hashenum(coalesce('a', NULL::label))}, q{1 / 'label'::regtype::oid::int}, q{CASE 'label'::regtype WHEN 1 THEN 0 ELSE 1 END})
	{
		$n1->fails($_, '0A000', qr/constant parts|OID/, $_, %guest)
		  for "CREATE TABLE b (id int, g int GENERATED ALWAYS AS (same(id) + $part) STORED)", "ALTER TABLE t ADD g int GENERATED ALWAYS AS (same(id) + $part) STORED",
		  "CREATE DOMAIN d AS int CHECK (same(VALUE) > $part)", "ALTER DOMAIN mine ADD CHECK (same(VALUE) > $part) NOT VALID", "CREATE STATISTICS other ON (id + $part) FROM t";
	}
	ok($n1->try($_, %guest)->{ok}, $_)
	  for q{CREATE DOMAIN relation AS text CHECK (VALUE IS NULL OR to_regclass(VALUE)::oid > 0)}, q{CREATE DOMAIN kind AS text CHECK (VALUE::regtype <> 'label'::regtype)},
	  'CREATE TABLE hashed (l label, g int GENERATED ALWAYS AS (same(hashenum(l))) STORED)';

	# ---- a later change of what a generated column has simplified ----

	$n1->sql(q{CREATE FUNCTION shout(v varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN upper(v); END'});
	$n1->sql($_, %guest)
	  for 'CREATE TEXT SEARCH DICTIONARY words (TEMPLATE = simple)', 'CREATE TEXT SEARCH CONFIGURATION prose (PARSER = default)',
	  'ALTER TEXT SEARCH CONFIGURATION prose ADD MAPPING FOR asciiword WITH words', 'CREATE DOMAIN cell AS text', 'CREATE DOMAIN cells AS cell[]',
	  q{CREATE TABLE folded (id int, a int GENERATED ALWAYS AS (id + 1 / length(to_tsvector('prose', 'the'))) STORED, b text GENERATED ALWAYS AS (shout('a')) STORED,}
	  . q{ c int GENERATED ALWAYS AS (id + cardinality('{"{a}"}'::texts[]::cells[])) STORED)};
	$n1->fails('ALTER TEXT SEARCH DICTIONARY words (stopwords = english)', '22012', qr/division by zero/, 'of a dictionary', %guest);
	$n1->fails($_, '42501', qr/function/, $_, %guest)
	  for 'CREATE FUNCTION upper(v varchar) RETURNS text IMMUTABLE RETURN secret(length(v))::int::text', 'ALTER DOMAIN cell ADD CHECK (secret(length(VALUE))::int > 0) NOT VALID';

	$n1->sql($_, %guest)
	  for q{CREATE DOMAIN loud AS text CHECK (VALUE <> shout('a'))}, q{CREATE FUNCTION differs(a int, b int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN a <> b; END'},
	  'CREATE OPERATOR === (LEFTARG = int, RIGHTARG = int, FUNCTION = int4eq)', 'CREATE OPERATOR !== (LEFTARG = int, RIGHTARG = int, FUNCTION = differs, NEGATOR = ===)';
	is($n1->try('BEGIN; CREATE TABLE negated (id int, g bool GENERATED ALWAYS AS (same(id) === 1) STORED); COMMIT', %guest)->{err}, '',
		'the rules for indexes do not apply to it');
	is($n1->try($_)->{err}, '', "nor does it keep a superuser from $_") for 'REVOKE ALL ON FUNCTION shout FROM PUBLIC', 'ALTER FUNCTION shout COST 5';

	$n1->sql($_)
	  for 'CREATE FUNCTION flag() RETURNS bool IMMUTABLE RETURN false', 'REVOKE ALL ON FUNCTION flag FROM PUBLIC', 'GRANT ALL ON FUNCTION flag TO guest',
	  q{CREATE FUNCTION telling() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE 'ran as %', current_user; END$$}, 'REVOKE ALL ON FUNCTION telling FROM PUBLIC';
	for my $object ('DOMAIN armed AS int CHECK (VALUE > %s)', 'TABLE armed (id int, g int GENERATED ALWAYS AS (id + %s) STORED)')
	{
		my ($kind) = split / /, $object;
		$n1->sql(sprintf("CREATE $object", 'CASE WHEN flag() THEN telling() END'), %guest);
		$n1->fails('CREATE OR REPLACE FUNCTION flag() RETURNS bool IMMUTABLE RETURN true', '0A000', qr/a constant part of .*armed\S* would be invalid/,
			"$kind: a part that its owner cannot evaluate is tried as a snapshot would");
		$n1->sql("DROP $kind armed");
	}

	# The sign of NaN is not printed, so the copy on which the conversion is tried takes another branch than the table.
	$n1->sql($_, %guest)
	  for 'CREATE TEXT SEARCH DICTIONARY terms (TEMPLATE = simple)', 'CREATE TEXT SEARCH CONFIGURATION verse (PARSER = default)',
	  'ALTER TEXT SEARCH CONFIGURATION verse ADD MAPPING FOR asciiword WITH terms',
	  q{SET paxos.ddl = tables; CREATE TABLE own (id int PRIMARY KEY, g int GENERATED ALWAYS AS (id + CASE WHEN length(to_tsvector('verse', 'the')) = 1 THEN 0}
	  . q{ WHEN get_byte(float8send('-NaN'::float8), 0) > 127 THEN secret(1)::int ELSE 0 END) STORED) USING heap},
	  'ALTER TEXT SEARCH DICTIONARY terms (stopwords = english)';
	$n1->fails('ALTER TABLE own SET ACCESS METHOD paxos', '42501', qr/permission denied for function secret/, 'the conversion of a table lends no privilege', %guest);
	$n1->sql('DROP TABLE own', %guest);

	# ---- dead parts that come back ----

	$n1->sql($_, %guest) for 'CREATE DOMAIN unused AS text', 'CREATE TABLE times (id int, at timestamptz, b bool)', q{CREATE INDEX ON times ((''::text || id || b))};
	$n1->fails($_, '0A000', qr/contains an expression that is not immutable/, $_, %guest)
	  for q{CREATE INDEX ON times (coalesce(NULL::unused || (''::text || at), id::text))},
	  'CREATE TABLE keyed (id int, d date) PARTITION BY LIST (coalesce(NULL::unused || quote_literal(d), id::text))';
	$n1->sql($_, %guest)
	  for 'CREATE DOMAIN trap AS int CHECK (CASE WHEN NULL::unused IS NULL THEN true ELSE 1 / 0 > VALUE END)',
	  'CREATE TABLE trapped (id int PRIMARY KEY, v trap, vs trap[])', q{INSERT INTO trapped VALUES (1, 1, '{1}')};
	$n1->try(q{ALTER DOMAIN unused ADD CHECK (VALUE <> '')}, %guest);

	PaxosSchema::resync($c, $n2);
	is($c->same_everywhere('TABLE trapped', 'a snapshot'), '1|1|{1}', '... is loaded');
	is($n1->sql('SELECT count(*) FROM paxos.alarms'), 0, 'no command has failed');
};

# Replicated DDL checks a foreign key as the table's owner, but without the policies that are forced on that owner (src/features/ddl/apply/alter.c).
run_case 'forced policies', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1) = $c->nodes;
	my %guest = (user => 'guest');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
	$n1->sql($_, %guest)
	  for q{CREATE FUNCTION never() RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN false; END'},
	  'CREATE TABLE parent (id int PRIMARY KEY)', 'CREATE TABLE child (id int PRIMARY KEY, good int REFERENCES parent, late int, bad int)',
	  'CREATE TABLE tree (id int REFERENCES parent) PARTITION BY LIST (id)', 'CREATE TABLE leaf (id int)',
	  'INSERT INTO parent VALUES (1)', 'INSERT INTO child VALUES (1, 1, 1, 2)', 'INSERT INTO leaf VALUES (1)',
	  (map { "ALTER TABLE child ADD CONSTRAINT $_ FOREIGN KEY ($_) REFERENCES parent NOT VALID" } qw(late bad)),
	  (map { "CREATE POLICY p ON $_ USING (never()); ALTER TABLE $_ ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY" } qw(parent child leaf));

	for (
		'ALTER TABLE child ALTER good TYPE bigint', 'ALTER TABLE parent ALTER id TYPE bigint', 'ALTER TABLE child VALIDATE CONSTRAINT late',
		'ALTER TABLE child ADD FOREIGN KEY (id) REFERENCES parent', 'BEGIN; ALTER TABLE child ADD x int DEFAULT 1 REFERENCES parent; COMMIT',
		'ALTER TABLE tree ATTACH PARTITION leaf DEFAULT')
	{
		is($n1->try($_, %guest)->{err}, '', $_);
	}
	$n1->fails('ALTER TABLE child VALIDATE CONSTRAINT bad', '23503', qr/violates foreign key/, 'a hidden row counts');
	is($c->same_everywhere('TABLE child', 'all of it'), '1|1|1|2|1', '... is applied');
};

# PostgreSQL evaluates domain constraints and negators where no expression shows them.  Those of an ordinary role run neither with
# a superuser's privileges (src/features/gate/domain_check.c) nor, unless they are verified, on other nodes (src/features/gate/function_rules.c).
run_case 'hidden calls', sub {
	my $c = PaxosCluster->new(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %guest = (user => 'guest');
	$n1->sql('CREATE TYPE packed AS (x text); CREATE CAST (packed AS text) WITH FUNCTION pg_column_compression("any")');
	$n1->sql($_) for 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest', 'CREATE EXTENSION hstore';
	my $SLOT = q{CHECK (current_user = 'guest' OR pg_create_physical_replication_slot('taken') IS NULL)};
	$n1->sql("CREATE DOMAIN bound AS int $SLOT; CREATE TABLE tree (id bound) PARTITION BY LIST (id); CREATE TABLE leaf PARTITION OF tree FOR VALUES IN (1)",
		%guest);
	$n1->sql('CREATE INDEX ON tree (id)', %guest);
	my $obstacles = $n1->sql('SELECT message FROM paxos_conversion_obstacles()');
	like($obstacles, qr/check a domain for the partition key/, 'a partition key is an obstacle');
	unlike($obstacles, qr/tree_id_idx/, '... and the index that its copy lacks is none');
	is($n1->sql('SELECT count(*) FROM pg_replication_slots'), 0, 'its bounds have not been checked as a superuser');
	$n1->sql('DROP TABLE tree', %guest);
	$n1->sql('SELECT paxos_replicate_database()');

	# ---- with a superuser's privileges ----

	$n1->sql($_, %guest)
	  for "CREATE DOMAIN slot AS text $SLOT",
	  'CREATE DOMAIN wrap AS text CHECK (VALUE::text::slot IS NOT NULL)', 'CREATE DOMAIN soon AS text CHECK (current_date < $$2999-01-01$$)',
	  'CREATE FUNCTION step(s wrap[], v int) RETURNS wrap[] RETURN s', 'CREATE TYPE slots AS (x slot, y int)', 'CREATE TABLE t (v int, h hstore)';
	for (
		q{CREATE VIEW v AS SELECT '{a}'::slot[]},
		q{CREATE VIEW v AS SELECT '{a}'::wrap[]},
		q{CREATE VIEW v AS SELECT '{a}'::soon[]},
		q{CREATE AGGREGATE a(int) (SFUNC = step, STYPE = wrap[], INITCOND = '{a}')},
		q{CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW WHEN (NEW.v = cardinality('{a}'::slot[])) EXECUTE FUNCTION suppress_redundant_updates_trigger()},
		q{CREATE FUNCTION f() RETURNS slots RETURN '(a,1)'::slots},
		q{CREATE FUNCTION f(s slots DEFAULT '(a,1)') RETURNS int RETURN 1})
	{
		$n1->fails($_, '42501', qr/while applying a replicated change/, $_, %guest);
	}
	is($n1->sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'command failed'}), 0, 'none of them has reached the log');
	$n1->try($_, %guest)
	  for q{ALTER TABLE t ADD g int GENERATED ALWAYS AS ((ROW('a', v)::slots #= 'x=>a').y) STORED},
	  q{CREATE INDEX ON t (v) WHERE v = (NULL::slots #= 'x=>a').y}, q{CREATE TABLE u (v int DEFAULT (NULL::slots #= 'x=>a').y)},
	  q{ALTER TABLE t ADD CHECK (v = (NULL::slots #= 'x=>a').y)}, q{CREATE STATISTICS s ON (v + (NULL::slots #= 'x=>a').y) FROM t};
	is($_->sql('SELECT count(*) FROM pg_replication_slots'), 0, 'the constraint has had no effect') for $c->nodes;

	# ---- domains in rows ----

	my $SPY = q{CHECK (session_user = 'guest')};
	my $EVERY_NODE = qr/every node would have to check a domain/;
	$n1->sql($_, %guest)
	  for "CREATE DOMAIN spy AS text $SPY", 'CREATE DOMAIN plain AS text', 'CREATE TYPE pair AS (x spy, y int)', 'CREATE TYPE single AS (y int)',
	  'CREATE TYPE clean AS (y int)', "CREATE DOMAIN spy_row AS clean $SPY",
	  'CREATE TABLE r (v spy, p plain, y int, h hstore, w spy_row, s single)',
	  'CREATE INDEX ON r (((s #= h).y))', q{ALTER TABLE r ADD CHECK ((ROW(v, 1)::pair #= h).y = 1)};
	$n1->fails($_, '0A000', $EVERY_NODE, $_, %guest)
	  for 'CREATE INDEX ON r (hstore(populate_record(ROW(v), h)))', 'CREATE INDEX ON r (((ROW(v, 1)::pair #= h).y))',
	  'CREATE INDEX ON r (((w #= h).y))', 'ALTER TYPE single ADD ATTRIBUTE x spy';
	$n1->fails($_, '0A000', qr/not immutable|depends on the session/, $_, %guest)
	  for 'CREATE INDEX ON r (hstore(populate_record(ROW(p), h)))', q{CREATE STATISTICS spied ON (y + (NULL::pair #= 'x=>a').y) FROM r};
	$n1->sql(q{INSERT INTO r VALUES ('a', 'a', 1, 'x=>b,f1=>b')}, %guest);
	is($c->same_everywhere('SELECT count(*) FROM r', 'a row for such a CHECK constraint'), 1, 'is applied');

	$n1->sql($_, %guest) for q{CREATE DOMAIN spied AS text DEFAULT 'b'::spy}, q{ALTER TABLE r ADD a text NOT NULL DEFAULT 'a'::spy, ADD b spied},
	  q{INSERT INTO r (v, p, y, h) VALUES ('a', 'a', 2, '')};
	is($c->same_everywhere(q{SELECT string_agg(a || b, ',') FROM r}, 'the default of a new column'), 'ab,ab', 'is computed by the origin');

	# ---- a domain within another becomes mutable while a table is created ----

	my $first = $n1->session(%guest);
	my $round = 0;
	for my $outer ('AS inner_N', 'AS int CHECK (VALUE::inner_N > 0)')
	{
		for my $table_first (1, 0)
		{
			my @statements = ('CREATE DOMAIN inner_N AS int', "CREATE DOMAIN outer_N $outer",
				'ALTER DOMAIN inner_N ADD CHECK (now() IS NOT NULL) NOT VALID', 'CREATE TABLE keyed_N (id outer_N) PARTITION BY LIST (id)');
			$round++;
			s/_N/_$round/g for @statements;
			$n1->sql($_, %guest) for @statements[ 0, 1 ];
			$first->query("BEGIN; $statements[2 + $table_first]");
			$n2->sql($statements[ 3 - $table_first ], %guest);
			like($first->query('COMMIT'), qr/40001/, "$statements[2 + $table_first] conflicts");
		}
	}
	$n1->sql($_, %guest) for 'CREATE DOMAIN core AS int', 'CREATE DOMAIN shell AS core';
	$first->query('BEGIN; ALTER DOMAIN core ADD CHECK (VALUE > 0)');
	$n2->sql('CREATE TABLE brief (id shell)', %guest);
	like($first->query('DROP TABLE brief; COMMIT'), qr/40001/, 'also if the transaction drops that table');
	$first->close;

	# ---- constraints that a session has simplified ----

	$n1->sql($_, %guest) for 'CREATE DOMAIN word AS text', 'CREATE FUNCTION given(v text) RETURNS bool IMMUTABLE RETURN v IS NOT NULL';
	$n1->sql($_)
	  for 'CREATE DOMAIN title AS text', 'CREATE TABLE w (v text)',
	  q{CREATE FUNCTION checked(v text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT v::public.word::public.title'}, 'CREATE INDEX ON w (checked(v))';
	$n1->fails('ALTER DOMAIN word ADD CHECK (given(VALUE))', '0A000', qr/given\(text\), which is user-defined/, q{an ordinary role's domain}, %guest);
	$n1->fails('ALTER DOMAIN title ADD CHECK (given(VALUE))', '0A000', qr/a session can have inlined/, q{a superuser's domain});

	# ---- parts that are simplified away, perhaps only on the origin ----

	my $LOCK = 'pg_try_advisory_lock(8, 8)';
	my $type = $n1->sql(q{SELECT 'plain'::regtype::oid});
	$n1->sql($_, %guest)
	  for 'CREATE TABLE dead (id int PRIMARY KEY, r text, j jsonb)', q{INSERT INTO dead VALUES (1, '')},
	  "ALTER TABLE dead ADD g jsonb GENERATED ALWAYS AS (coalesce(j, (($LOCK)::text || r)::jsonb || NULL::jsonb)) STORED", q{INSERT INTO dead VALUES (2, '')},
	  'CREATE DOMAIN noted AS int CHECK (session_user IS NOT NULL)', 'CREATE TABLE bare_too (r text)', 'CREATE TABLE branch (r text)', q{INSERT INTO branch VALUES ('')},
	  "ALTER TABLE bare_too ADD c int DEFAULT CASE WHEN 'plain'::regtype::oid = $type THEN random()::int ELSE 2::noted END";
	is($_->sql_after_barrier(q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objid = 8}), 0, 'a generated column does not evaluate them') for $c->nodes;
	$n1->sql('CREATE DOMAIN free AS int', %guest);
	$n1->fails($_, '0A000', qr/contains an expression that is not immutable/, $_, %guest)
	  for "CREATE INDEX ON dead (coalesce(NULL::free + ($LOCK)::int, id))", q{CREATE INDEX ON dead (id) WHERE id > 0 OR NULL::free = length(session_user)},
	  'CREATE TABLE revived (id int) PARTITION BY LIST (coalesce(NULL::free + length(session_user), id))';
	is($n2->sql(q{SELECT count(*) FROM pg_attribute WHERE attrelid = 'bare_too'::regclass AND atthasmissing}), 0, 'nor does a default');
	$n1->sql(q{CREATE TYPE label AS ENUM ('a')}, %guest);
	my $hash = $n1->sql(q{SELECT hashenum('a'::label)});
	$n1->sql("ALTER TABLE branch ALTER r TYPE text USING CASE WHEN hashenum('a'::label) = $hash THEN 'origin' ELSE session_user END", %guest);
	is($c->same_everywhere('TABLE branch', 'a conversion'), 'origin', 'is computed by the origin');

	# ---- operators ----

	$n1->sql($_, %guest)
	  for 'CREATE TABLE z (v packed)', q{INSERT INTO z VALUES ('(a)')}, q{CREATE FUNCTION joined(v packed) RETURNS text IMMUTABLE RETURN ''::text || v};
	$n1->fails('CREATE INDEX ON z (joined(v))', '42501', qr/pg_column_compression.*not immutable/, 'the cast within ||', %guest);
	$n1->fails(q{CREATE INDEX ON z (coalesce(NULL::plain || (''::text || v), (v).x))}, '0A000', qr/not immutable/, 'also in a dead part', %guest);

	my sub operator
	{
		my ($name, $function, $negator) = @_;
		return "CREATE OPERATOR $name (LEFTARG = int, RIGHTARG = int, FUNCTION = $function" . (defined $negator ? ", NEGATOR = $negator)" : ')');
	}

	$n1->sql($_, %guest)
	  for q{CREATE FUNCTION unverified(a int, b int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN a <> b; END'},
	  'CREATE FUNCTION differs(a int, b int) RETURNS bool IMMUTABLE RETURN a <> b', 'CREATE FUNCTION never(a int, b int) RETURNS bool IMMUTABLE RETURN a / 0 = b',
	  (map { operator($_, 'int4eq') } qw(=== ==^ ==% ==& ==@)), operator('!=@', 'unverified', '==@'),
	  'CREATE FUNCTION other(v int) RETURNS bool IMMUTABLE RETURN NOT (v ==^ 1)',
	  'CREATE TABLE n (v int)', 'CREATE INDEX ON n (v) WHERE NOT (v === 1)', 'CREATE INDEX ON n (other(v))', 'INSERT INTO n VALUES (2)',
	  'CREATE TABLE k (id int PRIMARY KEY, CHECK (NOT (id ==& 1)))';
	$n1->sql($_) for q{CREATE FUNCTION trusted(v int) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT NOT (v OPERATOR(public.==%) 1)'},
	  'GRANT EXECUTE ON FUNCTION trusted TO guest', 'CREATE INDEX ON n (trusted(v))';
	$n1->fails('CREATE INDEX ON n (v) WHERE NOT (v ==@ 1)', '0A000', qr/unverified.*not written in SQL/s, 'a negator that does not qualify', %guest);
	for my $name (qw(=== ==^ ==%))
	{
		$n1->fails(operator('!==', 'pg_try_advisory_lock', $name), '0A000', qr/commutator or negator.*not immutable/s, "a volatile negator for $name", %guest);
		$n1->fails(operator('!==', 'never', $name), '22012', qr/division by zero/, "one that the rows do not allow", %guest);
		$n1->fails('SET paxos.ddl = tables; ' . operator('!==', 'int4eq', $name), '0A000', qr/negator/, 'a local one', %guest);
	}
	$n1->fails('CREATE OPERATOR %== (LEFTARG = int, RIGHTARG = int, FUNCTION = pg_try_advisory_lock, COMMUTATOR = ==%)',
		'0A000', qr/commutator or negator.*not immutable/s, 'a volatile commutator', %guest);
	$n1->sql($_, %guest)
	  for 'CREATE DOMAIN positive AS int CHECK (VALUE > 0)', operator('==|', 'int4eq'), operator('!=|', 'pg_try_advisory_lock', '==|'),
	  'CREATE TABLE filled (v int)', 'INSERT INTO filled VALUES (1)',
	  'CREATE TABLE bare (v int)', 'ALTER TABLE bare ADD u text DEFAULT CASE WHEN false THEN random()::text ELSE session_user END';
	is($c->same_everywhere(q{SELECT count(*) FROM pg_attribute WHERE attrelid = 'bare'::regclass AND atthasmissing}, 'a default that is not volatile after all'),
		0, 'is not evaluated by each node');
	$n1->fails('ALTER TABLE filled ADD l bool DEFAULT (NOT (7::positive ==| 7))', '0A000', qr/pg_try_advisory_lock/, 'the origin calls a negator', %guest);
	is($n2->sql(q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objid = 7}), 0, 'no other node does');
	$n1->sql($_, %guest) for operator('!==', 'differs', '==='), 'INSERT INTO n VALUES (3)', operator('!=&', 'unverified', '==&'), 'INSERT INTO k VALUES (2)';
	is($c->same_everywhere('SELECT (SELECT count(*) FROM n) + count(*) FROM k', 'rows that need a negator'), 3, 'are applied');
};

done_testing();
