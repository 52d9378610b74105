# Privileges, errors, casts and drops do not give an index function another result on one node.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# An extension is dropped between the two lookups of paxos_extension_of() (src/formats/tables/extension_member.c).
run_case 'dropped extension', sub {
	my $node = shared_cluster(nodes => 1)->node(1);
	$node->sql(<<~'SQL');
	SELECT paxos_replicate_database();
	CREATE ROLE app LOGIN;
	GRANT CREATE ON DATABASE postgres TO app;
	GRANT CREATE ON SCHEMA public TO app;
	SQL

	# The "=" in the body could mean an operator of the extension.
	$node->sql(<<~'SQL', user => 'app');
	CREATE FUNCTION is_one(x int) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT x = 1';
	CREATE TABLE plain (id int PRIMARY KEY);
	CREATE TABLE indexed (id int PRIMARY KEY);
	CREATE INDEX ON indexed (is_one(id));
	CREATE EXTENSION citext;
	SQL
	my $writer = $node->session(user => 'app');
	$writer->query('INSERT INTO plain VALUES (1)');

	# The lock holds the writer at the second lookup.
	my $dropper = $node->session;
	$dropper->query('BEGIN; DROP EXTENSION citext; LOCK pg_extension');
	$writer->ask('INSERT INTO indexed VALUES (1)');
	PaxosCluster::poll('the writer waits', sub { $dropper->query("SELECT pg_blocking_pids($writer->{pid})") ne '{}' });
	is($dropper->query('COMMIT'), '', 'the extension is dropped');
	$writer->answer;
	is($writer->query('SELECT 1'), 1, 'and the writer keeps its connection');
	$_->close for $writer, $dropper;
};

# What a role has left in a session does not count for the code that runs there later.
run_case 'state left behind', sub {
	my ($n) = shared_cluster(nodes => 1)->nodes;
	$n->sql(<<~'SQL');
	CREATE ROLE app LOGIN;
	GRANT CREATE ON SCHEMA public TO app;
	CREATE FUNCTION helper(t text) RETURNS text LANGUAGE plpgsql AS $$BEGIN RETURN concat(t); END$$;
	CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN PERFORM public.helper(tg_tag); END$$;
	CREATE EVENT TRIGGER audit ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION audit();
	ALTER EVENT TRIGGER audit ENABLE ALWAYS;
	SQL
	like($n->try(<<~'SQL', user => 'app')->{err}, qr/cannot execute CREATE VIEW in a function/, "an expression that was prepared before an event trigger");
	CREATE FUNCTION public.concat(t text) RETURNS text LANGUAGE plpgsql AS
		$$BEGIN IF t = 'CREATE TABLE' THEN CREATE VIEW unchecked AS SELECT 1; END IF; RETURN t; END$$;
	CREATE DOMAIN pg_temp.prepares AS text CHECK (helper(VALUE) IS NOT NULL);
	CREATE TABLE t (id int PRIMARY KEY, c pg_temp.prepares[] DEFAULT '{x}') USING paxos;
	SQL

	my $pooled = $n->session(user => 'app');

	my sub lease_of_next_client
	{
		$pooled->query('DISCARD ALL; SELECT pg_advisory_lock(1)');
		return $n->sql('SELECT s.ttl_ms, s.id FROM paxos.session s JOIN paxos.lock l ON l.session = s.id');
	}

	$pooled->query(q{SET paxos.session_ttl = '1d'; SELECT pg_advisory_lock(1)});
	my $lease = lease_of_next_client();
	like($lease, qr/^15000\|/, 'DISCARD ALL resets the time to live of advisory locks');
	is(lease_of_next_client(), $lease, 'and otherwise keeps their lease');
	$pooled->close;

	my ($holder, $stranger) = ($n->session, $n->session(user => 'app'));
	$holder->query(q{SELECT paxos_lock('leader'), pg_advisory_lock(2); CREATE TEMP TABLE scratch ()});
	my $scratch = $n->sql(q{SELECT oid FROM pg_class WHERE relname = 'scratch'});
	$stranger->query("BEGIN; DO 'BEGIN PERFORM nextval($scratch); EXCEPTION WHEN OTHERS THEN END'");
	$holder->close;
	$n->poll_sql("SELECT count(*) = 1 FROM pg_locks WHERE relation = $scratch AND NOT granted");
	$n->poll_sql('SELECT count(*) = 0 FROM paxos.lock');
	is($n->sql(q{SELECT paxos_lock('leader') > 0}), 't', 'locks are released although their session cannot drop its temporary table');
	$stranger->close;
};

# PostgreSQL makes a commit visible before it invalidates caches.  The function of an index does not use a local cast that has
# been dropped, but is still in the cache of its process (src/features/gate/index_function.c).
run_case 'cached cast', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n1) = $c->nodes;
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
	$n1->sql(q{CREATE TYPE grade AS ENUM ('a')}, user => 'guest');
	$n1->sql($_)
	  for q{CREATE FUNCTION ratio(g grade) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 1 / (length(g::text) - 1)'},
	  'CREATE TABLE t (v grade)', 'CREATE INDEX ON t (ratio(v))', 'GRANT INSERT ON t TO guest';

	my ($dropper, $writer) = map { $n1->session(user => 'guest') } 1, 2;
	$dropper->query(q{SET paxos.ddl = 'tables'; CREATE CAST (grade AS text) WITH FUNCTION pg_column_compression("any")});
	is($writer->query(q{SELECT 'a'::grade::text IS NULL}), 't', 'a session has used the cast');

	# The debugger holds the session between the two, until its input ends.
	my $output = "$n1->{dir}/gdb.out";
	$dropper->query('BEGIN; DROP CAST (grade AS text)');
	open my $gdb, '|-', "gdb -nx -q -readnever -p $dropper->{pid} -ex 'break AtEOXact_Inval' -ex continue >$output 2>&1" or die "gdb: $!\n";
	my $said = sub { PaxosCluster::Node::slurp($output) };
	PaxosCluster::poll('gdb to start', sub { -e $output && $said->() =~ /Continuing|not being run/ });
	SKIP:
	{
		skip 'gdb cannot attach to a backend', 1 if $said->() =~ /not being run/;
		$dropper->ask('COMMIT');
		PaxosCluster::poll('the commit', sub { $said->() =~ /Breakpoint 1, / });
		like($writer->query(q{INSERT INTO t VALUES ('a')}), qr/22012/, 'the row fails as it would on other nodes');
	}
	close $gdb;
};

# Building an index requires the EXECUTE privilege on its functions.  The statement must fail on the node where it is issued,
# before anything is sent.
run_case 'index execute', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
	$n1->sql(q{CREATE TABLE t (k text PRIMARY KEY); INSERT INTO t VALUES ('a');
		CREATE TABLE p (k text PRIMARY KEY) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p DEFAULT; INSERT INTO p VALUES ('a')}, %app);
	$n1->sql('REVOKE EXECUTE ON FUNCTION md5(text) FROM PUBLIC');
	for my $sql ('CREATE INDEX ON t (md5(k))', 'ALTER TABLE t ADD EXCLUDE (md5(k) WITH =)', 'CREATE INDEX ON p (md5(k))')
	{
		like($n1->try($sql, %app)->{err}, qr/ERROR:  42501/, "revoked on all nodes: $sql");
		is($n1->sql("SELECT * FROM $PaxosCluster::OWN_ALARMS"), '', 'no command has failed in the log');
	}

	$n2->sql('SET paxos.ddl = tables; GRANT EXECUTE ON FUNCTION md5(text) TO PUBLIC');
	like($n1->try('CREATE INDEX i ON t (md5(k))', %app)->{err}, qr/ERROR:  42501/, 'revoked on the origin only');
	unlike($n1->sql('SELECT * FROM paxos.alarms'), qr/stuck/, 'the origin applies the log');
	is($n2->sql_after_barrier(q{SELECT to_regclass('i')}), '', 'no node has the index');
};

# An index function cannot turn an error that only the writer gets into a value (src/features/gate/index_function.c).
run_case 'caught errors', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n) = $c->nodes;
	$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN';
	$n->sql(<<~'SQL');
	CREATE FUNCTION fold(w text) RETURNS text IMMUTABLE RETURN lower(w);
	REVOKE ALL ON FUNCTION fold FROM PUBLIC;
	CREATE FUNCTION key_of(how text, w text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$
	BEGIN
		CASE how
			WHEN 'fold' THEN RETURN fold(w);
			WHEN 'parse' THEN RETURN jsonb_typeof(w::jsonb);
			WHEN 'overload' THEN RETURN upper(w::varchar);
			WHEN 'match' THEN RETURN '' ~ w;
			WHEN 'raise' THEN RAISE insufficient_privilege;
		END CASE;
	EXCEPTION WHEN others THEN
		RETURN NULL;
	END $$;
	CREATE TABLE words (how text, w text);
	CREATE UNIQUE INDEX ON words (key_of(how, w));
	GRANT INSERT ON words TO app;
	INSERT INTO words VALUES ('fold', 'a');
	SQL

	my sub insert
	{
		my ($values) = @_;
		return $n->try("INSERT INTO words VALUES ($values)", user => 'app');
	}

	is(insert(q{'parse', '['})->{err}, '', 'an error that the value causes can be caught');
	is(insert(q{'raise', ''})->{err}, '', 'and so can one that the function raises');
	is(insert(q{'parse', repeat('[', 1000000)})->{sqlstate}, '54001', 'a lack of stack cannot');
	is(insert(q{'match', repeat('(?:', 1000000)})->{sqlstate}, '2201B', 'not even in a regular expression');
	like(insert(q{'fold', 'A'})->{err}, qr/permission denied for function fold.*cannot catch this error/s, 'nor can a missing privilege');

	$n->sql('GRANT CREATE ON SCHEMA public TO app');
	$n->sql(q{SET paxos.ddl = tables; CREATE FUNCTION upper(varchar) RETURNS text IMMUTABLE RETURN ''}, user => 'app');
	is(insert(q{'overload', 'a'})->{sqlstate}, '42501', 'nor the refusal of a local overload');
	$n->sql(q{SET paxos.ddl = tables; CREATE FUNCTION upper(varchar, int = 0) RETURNS text IMMUTABLE RETURN ''}, user => 'app');
	is(insert(q{'overload', 'a'})->{sqlstate}, '42725', 'nor an ambiguous name');
	$c->await_equal;
};

# A thesaurus finds its subdictionary by name.  No DDL can make that fail for an index on the other nodes alone (src/features/gate/index_code.c).
run_case 'thesaurus', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %guest = (user => 'guest');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON DATABASE postgres TO guest', 'GRANT CREATE ON SCHEMA public TO guest';
	$c->await_equal;
	$_->sql('SET paxos.ddl = tables; CREATE TEXT SEARCH DICTIONARY local_words (TEMPLATE = simple)', %guest) for $c->nodes;
	$n1->sql($_, %guest)
	  for 'CREATE SCHEMA lib', 'CREATE TEXT SEARCH DICTIONARY lib.words (TEMPLATE = simple)',
	  q{CREATE TEXT SEARCH DICTIONARY phrases (TEMPLATE = thesaurus, dictfile = thesaurus_sample, dictionary = 'lib.words')},
	  'CREATE TEXT SEARCH CONFIGURATION prose (PARSER = default)', 'ALTER TEXT SEARCH CONFIGURATION prose ADD MAPPING FOR asciiword WITH phrases',
	  'CREATE TABLE page (id int PRIMARY KEY, body text)', q{CREATE INDEX ON page USING gin (to_tsvector('prose', body))}, q{INSERT INTO page VALUES (1, 'a')};

	$n1->fails('ALTER TEXT SEARCH DICTIONARY lib.words (accept = false)', 'F0000', qr/subdictionary/, 'a change of the subdictionary rebuilds the index', %guest);
	$n1->fails($_, '0A000', qr/not every node would find the subdictionary/, $_, %guest)
	  for 'DROP TEXT SEARCH DICTIONARY lib.words', 'ALTER TEXT SEARCH DICTIONARY lib.words RENAME TO other', 'ALTER TEXT SEARCH DICTIONARY lib.words SET SCHEMA public',
	  'ALTER SCHEMA lib RENAME TO other', 'DROP SCHEMA lib CASCADE', q{ALTER TEXT SEARCH DICTIONARY phrases (dictionary = 'public.local_words')},
	  'ALTER TEXT SEARCH DICTIONARY phrases (dictionary = simple)';
	$n1->fails('REVOKE USAGE ON SCHEMA lib FROM guest', '0A000', qr/needs privilege USAGE/, "the table's owner needs its schema", %guest);

	PaxosSchema::resync($c, $n2);
	$n1->sql($_, %guest) for q{ALTER TEXT SEARCH DICTIONARY phrases (dictionary = 'pg_catalog.simple')}, 'DROP SCHEMA lib CASCADE', q{INSERT INTO page VALUES (2, 'b')};
	is($c->same_everywhere('SELECT count(*) FROM page', 'with a built-in subdictionary'), 2, '... rows are applied');
};

# Other nodes evaluate a table's expressions as its owner.  If only the writer may execute one of their functions,
# a transaction succeeds and a single-row statement fails, on all nodes alike (src/commit/apply/execute_set.c).
run_case 'owner lacks execute', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE ROLE writer LOGIN', 'CREATE ROLE hashers',
	  'GRANT hashers TO writer', 'GRANT CREATE ON SCHEMA public TO app';

	my %tables = (
		expression => [ 'text', '(upper(md5(v)))' ],
		predicate => [ 'text', q{(v) WHERE md5(v) > ''} ],
		body => [ 'text', '(own(v))' ],
		cast_to_domain => [ 'text', '((v::hashed))' ],
		negator => [ 'text', q{((NOT v ~ 'a'))} ],
		domain_array => [ 'hashed[]', '(id)' ],
		checked => [ q{text CHECK (md5(v) > '')}, '(id)' ]);
	$n1->sql(q{CREATE FUNCTION own(text) RETURNS text IMMUTABLE RETURN md5($1); CREATE DOMAIN hashed AS text CHECK (md5(VALUE) > '')}, user => 'app');
	$n1->sql("CREATE TABLE $_ (id int PRIMARY KEY, v $tables{$_}[0]); CREATE INDEX ON $_ $tables{$_}[1]; GRANT INSERT ON $_ TO writer", user => 'app')
	  for sort keys %tables;
	$c->await_equal;
	my $functions = 'FUNCTION md5(text), textregexne(text, text)';
	$_->sql("REVOKE EXECUTE ON $functions FROM PUBLIC; GRANT EXECUTE ON $functions TO hashers") for $c->nodes;

	my sub count_on_other_node { my ($table) = @_; return $n2->try("SET statement_timeout = '10s'; SELECT count(*) FROM $table")->{out}; }

	for my $table (sort keys %tables)
	{
		$n1->sql("BEGIN; INSERT INTO $table VALUES (1, '{a}'); COMMIT", user => 'writer');
		is(count_on_other_node($table), 1, "$table: the other node applies a transaction") or die "it is stuck\n";
	}

	like($n2->log_since(0), qr/retrying the write set as a superuser/, 'and logs that it did so as a superuser');

	for my $table (qw(domain_array expression))
	{
		$n1->sql("BEGIN; INSERT INTO $table VALUES (2, '{a}'); COMMIT", user => 'writer');
		$n1->fails("INSERT INTO $table VALUES (3, '{a}')",
			'42501', qr/permission denied for function md5/, "$table: a single-row statement after it fails", user => 'writer');
		is(count_on_other_node($table), 2, 'on the other node, too');
	}

	$n2->held_back(sub { $n1->sql("BEGIN; INSERT INTO predicate VALUES ($_, 'a'); COMMIT", user => 'writer') for 2 .. 4 });
	is(count_on_other_node('predicate'), 4, 'a node that lags applies several such transactions') or die "it is stuck\n";

	$n1->sql('GRANT hashers TO app');
	my $app = $n1->session(user => 'app');
	$app->query(q{BEGIN; INSERT INTO expression VALUES (4, 'a')});
	$n1->sql('REVOKE hashers FROM app');
	is($app->query('COMMIT'), '', 'the owner loses the privilege before it commits');
	is(count_on_other_node('expression'), 3, 'the other node applies that');
	ok($c->await_equal, 'the nodes are equal');
};

# Text that an index parses is computed separately (src/formats/tables/parsed_text.c).  If a function fails there, but is
# simplified away in the index, nothing of its call remains: no setting, no user and no state of PL/pgSQL.
run_case 'failed index function', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE SCHEMA mine AUTHORIZATION app',
	  'GRANT CREATE ON SCHEMA public TO app', <<~'END';
	CREATE FUNCTION procedural(v int) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN (1 / v)::text; END';
	CREATE FUNCTION definer(v int) RETURNS text IMMUTABLE SECURITY DEFINER RETURN (1 / v)::text;
	CREATE FUNCTION caller(v int) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE WARNING 'called as %', current_user; RETURN '1'; END$$;
	GRANT EXECUTE ON FUNCTION procedural, definer, caller TO app
	END

	my sub unused { my ($call) = @_; return "coalesce(${call}::jsonb || NULL::jsonb, '1')"; }

	$n1->sql($_, %app)
	  for 'CREATE FUNCTION with_path(v int) RETURNS text IMMUTABLE SET search_path = mine RETURN (1 / v)::text',
	  'CREATE FUNCTION mine.array_length(a int[], d int) RETURNS int IMMUTABLE RETURN a[1]',
	  'CREATE TABLE other (v int)', 'CREATE INDEX ON other (with_path(v))',
	  'CREATE TABLE t (v int, a int[])', q{INSERT INTO t VALUES (0, '{1}')},
	  'CREATE INDEX i ON t (' . unused('with_path(v)') . ', array_length(a, 1))';
	unlike($_->sql_after_barrier(q{SELECT pg_get_indexdef('i'::regclass)}), qr/mine/, 'the search path of a failed function does not remain')
	  for $n1, $n2;

	$n1->sql($_, %app) for 'CREATE TABLE d (v int)', 'CREATE INDEX ON d (' . unused('definer(v)') . ', ' . unused('caller(v)') . ')';
	my $from = $n1->log_size;
	$n1->sql('INSERT INTO d VALUES (0)', %app);
	is(join(',', $n1->log_since($from) =~ /called as (\w+)/g), 'app', 'nor does its user');

	$n1->sql($_, %app) for 'CREATE TABLE p (id int PRIMARY KEY, v int)', 'CREATE INDEX ON p (' . unused('procedural(v)') . ')', <<~'END';
	CREATE FUNCTION write_and_alter(i int) RETURNS text LANGUAGE plpgsql
	  AS $$BEGIN INSERT INTO p VALUES (i, 0); EXECUTE format('ALTER TABLE p ADD c%s int', i); RETURN repeat('x', i); END$$
	END
	is($n1->try('DO $$DECLARE s text; BEGIN s := write_and_alter(1); COMMIT; s := s || write_and_alter(2); COMMIT; END$$', %app)->{err},
		'', 'PL/pgSQL continues');
	is($n1->try('INSERT INTO p SELECT g, g % 2 FROM generate_series(3, 60000) g', %app)->{err}, '', 'so does a write set in parts');
	is($n2->sql('SELECT count(*) FROM p'), 60_000, 'all rows arrive');
	ok($c->await_equal, 'the nodes are equal');
};

# Neither a replicated definition nor the function of an index uses a cast that other nodes lack.  All of them would stop
# (src/features/gate/function_rules.c, src/features/ddl/bindings/reparse.c).
run_case 'local casts', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2) = $c->nodes;
	my %guest = (user => 'guest');
	my $LOCAL = q{SET paxos.ddl = 'tables'};
	$_->sql('CREATE ROLE guest LOGIN; GRANT CREATE ON SCHEMA public TO guest') for $c->nodes;
	$n1->sql($_, %guest)
	  for q{SET paxos.ddl = 'all'; CREATE TYPE kept AS ENUM ('1')}, 'CREATE CAST (kept AS int) WITH INOUT',
	  'CREATE TABLE converted (v kept CHECK (v::int > 0))', 'CREATE VIEW shown AS SELECT v::int FROM converted',
	  q{CREATE FUNCTION number(kept) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1::int'}, 'CREATE INDEX ON converted (number(v))',
	  q{INSERT INTO converted VALUES ('1')};

	# Outside a replicated database, a cast can be created on each node.
	$n1->sql($_, %guest) for q{SET paxos.ddl = 'all'; CREATE TYPE level AS ENUM ('1')}, 'CREATE TABLE spread (v int, w int) USING paxos';
	$c->await_equal;
	my $cast = 'CAST (int AS level)';
	my @uses = (q{ALTER TABLE spread ADD CHECK (v::level IS NOT NULL)}, 'ALTER TABLE spread ALTER w TYPE level');
	$n1->sql("CREATE $cast WITH INOUT AS ASSIGNMENT", %guest);
	$n1->fails($_, '55000', qr/cast from integer to public.level is missing/, "on one node: $_", %guest) for @uses;
	$_->sql("CREATE $cast WITH INOUT AS ASSIGNMENT", %guest) for ($c->nodes)[ 1, 2 ];
	ok($n1->try($_, %guest)->{ok}, "on all nodes: $_") for @uses;
	$n1->sql('DROP TABLE spread');
	$_->sql_after_barrier("DROP $cast") for $c->nodes;

	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql(q{INSERT INTO converted VALUES ('1')}, %guest);
	is($c->same_everywhere('SELECT sum(number(v)) FROM converted', 'a replicated cast'), 2, 'can be used');

	$n1->sql($_, %guest)
	  for q{CREATE TYPE grade AS ENUM ('1', 'a')}, 'CREATE FUNCTION rank_of(grade) RETURNS int IMMUTABLE RETURN 1',
	  map { "CREATE TABLE $_ (v grade)" } qw(verified assigned polymorphic);
	$n1->sql($_)
	  for q{CREATE FUNCTION assigned(v text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'DECLARE g grade := v; BEGIN RETURN g; END'},
	  q{CREATE FUNCTION polymorphic(v anyelement) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN v; END'},
	  'CREATE TABLE words (v text)', 'CREATE INDEX ON words (assigned(v))', 'CREATE INDEX ON polymorphic (polymorphic(v))',
	  'CREATE TABLE numbers (v int)', 'CREATE INDEX ON numbers (polymorphic(v))', 'GRANT ALL ON words TO guest';

	$n1->sql("$LOCAL; CREATE CAST (grade AS int) WITH FUNCTION rank_of AS ASSIGNMENT", %guest);
	$n1->sql("INSERT INTO numbers VALUES (1)");
	$n2->sql('INSERT INTO numbers VALUES (2)');
	is($c->same_everywhere('SELECT count(*) FROM numbers', 'a local cast of another type'), 2, 'does not stop its node');

	my $s = $n1->session(%guest);
	$s->query(q{SET paxos.statement_timeout = '10s'});
	like($s->query("INSERT INTO $_ VALUES ('a')"), qr/42501/, "$_: no row is written with it") for qw(words polymorphic);
	$s->query(q{DO $$DECLARE g grade := 'a'; n int := g; BEGIN END$$});
	$n1->sql("$LOCAL; DROP CAST (grade AS int)", %guest);
	like($s->query(q{INSERT INTO words VALUES ('a')}), qr/22P02/, 'nor with what PL/pgSQL has kept of it');
	$s->close;

	$n1->sql("$LOCAL; CREATE CAST (grade AS int) WITH INOUT", %guest);
	$n1->sql(q{CREATE FUNCTION verified(grade) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1::int'}, %guest);
	$n1->fails('CREATE INDEX ON verified (verified(v))', '0A000', qr/cast from grade to integer, which is local/, 'no index is created with it', %guest);
	$n1->fails($_, '0A000', qr/cast from \S*grade to integer cannot be part/, $_, %guest)
	  for 'ALTER TABLE verified ADD CHECK (v::int > 0)', 'ALTER TABLE verified ALTER v TYPE int USING v::int', q{CREATE TABLE defaulted (n int DEFAULT '1'::grade::int)},
	  'CREATE POLICY p ON verified USING (v::int > 0)', 'CREATE VIEW w AS SELECT v::int FROM verified',
	  'CREATE TRIGGER t BEFORE UPDATE ON verified FOR EACH ROW WHEN (old.v::int > 0) EXECUTE FUNCTION suppress_redundant_updates_trigger()';
	$c->await_equal;
};

# The result of an index function is not used if a local cast has existed at any time during the call
# (src/features/gate/index_function.c).
run_case 'concurrent casts', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2) = $c->nodes;
	my %guest = (user => 'guest');
	my $LOCAL = q{SET paxos.ddl = 'tables'; SET paxos.read_consistency = local;};
	my $CREATE = qq{$LOCAL CREATE CAST (grade AS text) WITH FUNCTION pg_column_compression("any")};
	my $DROP = "$LOCAL DROP CAST (grade AS text)";

	# The function waits before and after it uses the cast, while a session holds these locks.
	my $wait = sub {"WHILE EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory' AND objid = $_[0]) LOOP PERFORM pg_sleep(0.01); END LOOP;"};
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
	$n1->sql(q{CREATE TYPE grade AS ENUM ('a', 'b')}, %guest);
	my $body = 'DECLARE t text; BEGIN ' . $wait->(1) . ' PERFORM FROM pg_am; t := g::text; ' . $wait->(2) . ' RETURN t; END';
	$n1->sql($_)
	  for "CREATE FUNCTION label(g grade) RETURNS text IMMUTABLE LANGUAGE plpgsql AS \$\$$body\$\$",
	  "CREATE FUNCTION any_label(g anyelement) RETURNS text IMMUTABLE LANGUAGE plpgsql AS \$\$$body\$\$",
	  'CREATE TABLE polymorphic (v grade)', 'CREATE INDEX ON polymorphic (any_label(v))',
	  'CREATE TABLE t (v grade)', 'CREATE INDEX ON t (label(v))', 'GRANT ALL ON t, polymorphic TO guest';
	$c->await_equal;

	my $gate = $n2->session;
	$gate->query('SET paxos.advisory_locks = local');
	my $sleeps = sub { $n2->poll_sql(q{SELECT EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep')}) };

	my sub with_brief_cast
	{
		my ($start) = @_;
		$gate->query('SELECT pg_advisory_lock(1), pg_advisory_lock(2)');
		$start->();
		$sleeps->();
		$n2->sql($CREATE, %guest);
		$gate->query('SELECT pg_advisory_unlock(1)');
		$n2->poll_sql(q{SELECT EXISTS (SELECT FROM pg_locks WHERE relation = 'pg_am'::regclass AND pid <> pg_backend_pid())});
		$sleeps->();
		$n2->sql($DROP, %guest);
		$gate->query('SELECT pg_advisory_unlock(2)');
		return;
	}

	my $s = $n2->session(%guest);
	for my $table (qw(t polymorphic))
	{
		with_brief_cast(sub { $s->ask("INSERT INTO $table VALUES ('a')") });
		like($s->answer, qr/55006/, "$table: a row fails on its origin");
	}

	with_brief_cast(sub { $n1->sql(q{INSERT INTO t VALUES ('b')}) });
	$c->await_equal;
	is($c->same_everywhere(q{SET enable_seqscan = off; SELECT count(*) FROM t WHERE label(v) = 'b'}, 'the apply worker'), 1, 'computes its entry again');
};

# As in PostgreSQL, an open cursor goes on calling a function that has been dropped (src/features/gate/index_function.c).
run_case 'cursor on dropped function', sub {
	my $c = PaxosCluster->new(nodes => 1, form => 0);
	my ($node) = $c->nodes;

	# PostgreSQL 18 looks up a function in SQL again for each call.
	my $body = PaxosCluster::major() >= 18 ? q{internal AS 'int4abs'} : q{sql AS 'SELECT 1'};
	my $script = <<~"SQL";
	BEGIN;
	CREATE FUNCTION f(int) RETURNS int SECURITY DEFINER LANGUAGE $body;
	DECLARE c CURSOR FOR SELECT f(1) FROM generate_series(1, 3);
	FETCH c;
	DROP FUNCTION f;
	FETCH c;
	COMMIT;
	SQL
	is($node->try($script)->{err}, '', 'with the extension');
	$node->sql('DROP EXTENSION paxos_ext');
	is($node->try($script)->{err}, '', 'without it');
};

done_testing();
