# Overloads and casts that come, go or move do not change what a definition means.
use strict;
use warnings;
use File::Temp qw(tempdir);
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# No DDL of an ordinary role leaves a definition that a snapshot cannot create, or would bind to another function
# (src/features/ddl/bindings/loadable.c), not even with concurrent DDL (src/features/ddl/bindings/resolution.c).
run_case 'loadable definitions', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE guest LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
	$n1->sql('GRANT CREATE ON SCHEMA public TO app');
	my sub function { my ($signature) = @_; return "CREATE FUNCTION $signature RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 1'"; }

	$n1->sql(join(";\n", map({ function($_) } 'f(int)', 'in_default(int)', 'in_policy(int)', 'poly(anyelement)', 'named()', 'spare(int, int = 1)',
		'gen(a int, b int = 1)', 'inner_one(int)', 'step(int, anyelement)', 'one(int, int)', 'any_two(anyelement, anyelement)'), <<~'END'), %app);
	CREATE TYPE mood AS ENUM ('sad', 'ok');
	CREATE TYPE pair AS (a int, b int);
	CREATE DOMAIN moody AS mood;
	CREATE CAST (mood AS int) WITH INOUT;
	CREATE CAST (mood AS bigint) WITH INOUT;
	CREATE TABLE t (id int PRIMARY KEY DEFAULT in_default(1), m mood, d moody, ms mood[], g int GENERATED ALWAYS AS (gen(id)) STORED);
	CREATE POLICY p ON t USING (in_policy(id) = 1);
	CREATE OPERATOR ### (FUNCTION = any_two, LEFTARG = anyelement, RIGHTARG = anyelement);
	CREATE VIEW v AS SELECT f(id), poly(id), id ### id AS op, 'named'::regproc, d::int, ms::bigint[], m = m AS same FROM t;
	CREATE FUNCTION later(mood, mood) RETURNS mood RETURN $2;
	CREATE AGGREGATE last_mood(mood) (SFUNC = later, STYPE = mood, INITCOND = 'sad');
	CREATE FUNCTION keep(pair, int) RETURNS pair RETURN $1;
	CREATE AGGREGATE pairs(int) (SFUNC = keep, STYPE = pair, INITCOND = '(1,2)');
	CREATE AGGREGATE steps(text) (SFUNC = step, STYPE = int);
	CREATE FUNCTION same(anyelement, int) RETURNS anyelement LANGUAGE sql AS 'SELECT $1';
	CREATE FUNCTION rank_of(mood) RETURNS float8 RETURN 1;
	END

	# ---- changes that would invalidate another definition ----

	for (
		[ function('f(int, int = 1)'), '0A000', qr/would invalidate rule _RETURN on view v.*f\(integer\) would be ambiguous/s ],
		[ 'ALTER FUNCTION spare RENAME TO f', '0A000', qr/ambiguous/ ],
		[ function('in_default(int, int = 1)'), '0A000', qr/default value for column id/ ],
		[ function('in_policy(int, int = 1)'), '0A000', qr/policy p/ ],
		[ function('poly(int)'), '0A000', qr/would mean public.poly\(integer\)/ ],
		[ function('step(int, text)'), '0A000', qr/function steps/ ],
		[ function('named(int)'), '42725', qr/could create rule _RETURN on view v/ ],
		[ 'CREATE OPERATOR ### (FUNCTION = one, LEFTARG = int, RIGHTARG = int)', '0A000', qr/mean another/ ],
		[ 'CREATE CAST (mood AS float8) WITH FUNCTION rank_of AS IMPLICIT', '0A000', qr/operator =/ ],
		[ 'DROP CAST (mood AS int)', '2BP01', qr/view v uses it/ ],
		[ 'DROP CAST (mood AS bigint)', '2BP01', qr/view v uses it/ ],
		[ q{ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'}, '22P02', qr/could create function last_mood/ ],
		[ 'ALTER TYPE pair ADD ATTRIBUTE c int', '22P02', qr/could create function pairs/ ],
		[ function('gen(a int, b int = random()::int)') =~ s/CREATE/CREATE OR REPLACE/r, '0A000', qr/must remain immutable/ ],
		[ function('gen(a int, b int = inner_one(1))') =~ s/CREATE/CREATE OR REPLACE/r, '42501', qr/to simplify/ ],
		[ q{CREATE VIEW names AS SELECT '{t}'::regclass[]}, '0A000', qr/names objects/ ],
		[ q{ALTER VIEW v ALTER f SET DEFAULT cardinality('{t}'::regclass[])}, '0A000', qr/names objects/ ],
		[ q{ALTER TABLE t ALTER id SET DEFAULT cardinality('{v}'::regclass[])}, '0A000', qr/names objects/ ],
		[ q{CREATE TABLE u (a int CHECK (a = cardinality('{v}'::regclass[])))}, '0A000', qr/names objects/ ],
		[ q{CREATE POLICY q ON t USING (cardinality('{guest}'::regrole[]) = 1)}, '0A000', qr/names objects/ ],
		[ q{CREATE TRIGGER r BEFORE UPDATE ON t FOR EACH ROW WHEN (cardinality('{v}'::regclass[]) = 1) EXECUTE FUNCTION suppress_redundant_updates_trigger()},
			'0A000', qr/names objects/ ],
		[ 'CREATE AGGREGATE loose(int) (SFUNC = same, STYPE = mood, FINALFUNC = poly)', '0A000', qr/state type/ ],
		[ q{CREATE AGGREGATE tables(regclass) (SFUNC = array_append, STYPE = regclass[], INITCOND = '{t}')}, '0A000', qr/initial state/ ])
	{
		my ($sql, $sqlstate, $message) = @$_;
		$n2->fails($sql, $sqlstate, $message, $sql, %app);
	}
	ok($n2->try($_, %app)->{ok}, "allowed: $_")
	  for function('f(text)'), function('poly(text)'), q{ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'},
	  q{CREATE VIEW types AS SELECT '{int4,text}'::regtype[], ARRAY['t'::regclass]}, 'CREATE CAST (mood AS float8) WITH FUNCTION rank_of',
	  'CREATE CAST (mood AS real) WITH INOUT', 'CREATE OR REPLACE FUNCTION rank_of(mood) RETURNS float8 RETURN $1::real';

	# ---- concurrent DDL ----

	# Node 1 would object in advance.
	$n1->sql('SET paxos.ddl = tables; REVOKE EXECUTE ON FUNCTION paxos.try_statement FROM paxos_peer');
	my ($one, $two) = map { $_->session(%app) } $n1, $n2;
	$_->query('SET paxos.row_locks = local') for $one, $two;
	my $round = 0;

	# Returns the SQL for a definition, and for a change that does not go with it.
	my sub rivals
	{
		my ($kind) = @_;
		my $r = 'r' . ++$round;
		$n1->sql("CREATE TYPE $r AS ENUM ('1'); CREATE TABLE ${r}_t (a $r); CREATE CAST ($r AS int) WITH INOUT;" . function("$r(int, int)"), %app);
		$c->await_equal;
		return ("CREATE VIEW ${r}_v AS SELECT a::int FROM ${r}_t", "DROP CAST ($r AS int)") if $kind eq 'cast';
		return ("CREATE VIEW ${r}_v AS SELECT $r(1, 2)", function("$r(int, int, int = 1)"));
	}

	for my $kind ('cast', 'overload')
	{
		for my $reversed (0, 1)
		{
			my ($early, $late) = $reversed ? reverse(rivals($kind)) : rivals($kind);
			is($two->query("BEGIN; $late") . $one->query($early), '', "$early, while a transaction has run $late");
			$c->await_equal;
			like($two->end, qr/40001/, 'the transaction fails');

			# Node 2 tries its statement before it has applied the other.
			($early, $late) = $reversed ? reverse(rivals($kind)) : rivals($kind);
			$_->query('SET paxos.read_consistency = local') for $one, $two;
			my $answer = $n2->overtaken($two, $late, sub { is($one->query($early), '', "$early is decided first") });
			like($answer, qr/42846|42725|2BP01|0A000/, 'the other statement is retried, and fails');
		}
	}
	unlike($n1->log_since(0) . $n2->log_since(0), qr/promised not to apply/, 'no learner has met an error');

	# ---- what exists on the current nodes only ----

	$_->sql('SET paxos.ddl = tables; CREATE ROLE local_reader; CREATE ROLE local_writer') for $c->nodes;
	$_->sql('SET paxos.ddl = tables; CREATE SCHEMA mine; CREATE SCHEMA other; CREATE TEXT SEARCH DICTIONARY english_copy (TEMPLATE = snowball, language = english, stopwords = english)', %app)
	  for $c->nodes;
	$n1->sql('ALTER DEFAULT PRIVILEGES IN SCHEMA other GRANT SELECT ON TABLES TO local_reader', user => 'guest');
	$n1->sql(function('mine.h()') . <<~'END', %app);
	; CREATE POLICY w ON t TO local_writer USING (true);
	CREATE TEXT SEARCH DICTIONARY synonyms (TEMPLATE = thesaurus, dictfile = thesaurus_sample, dictionary = 'public.english_copy');
	END

	my $new = $c->add_server;
	$new->start;
	$new->create_extension;
	$n1->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new')");
	PaxosSchema::await_snapshot($new, 0);
	$c->await_equal;
	is(PaxosSchema::differences($new, [$n1]), '', 'a new node has all definitions');
	is($new->sql(q{SELECT count(*), bool_or(rolcanlogin) FROM pg_roles WHERE rolname ~ '^local_'}), '2|f', 'and placeholders for local roles');

	$new->sql('SET paxos.ddl = tables; CREATE TEXT SEARCH DICTIONARY english_copy (TEMPLATE = snowball, language = english, stopwords = english)');
	is($new->sql(q{SELECT ts_lexize('synonyms', 'supernovae')}), '{sn}', 'the thesaurus works when it has its dictionary');

	$new->stop;
	$_->sql('SET paxos.ddl = tables; CREATE ROLE local_late; CREATE SCHEMA late') for $n1, $n2;
	$n1->sql('ALTER DEFAULT PRIVILEGES IN SCHEMA late GRANT SELECT ON TABLES TO local_late', user => 'guest');
	$new->start;
	$c->await_equal;
	is($new->sql(q{SELECT defaclacl FROM pg_default_acl WHERE defaclnamespace = 'late'::regnamespace}), '{local_late=r/guest}', 'so has a node that was down');

	# ---- DROP OWNED by a grantee of default privileges ----

	$n1->sql('CREATE ROLE leaver LOGIN');
	$n1->sql('ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO leaver, guest; ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT USAGE ON TYPES TO leaver', %app);
	$n2->sql('DROP OWNED BY leaver', user => 'leaver');
	$n1->sql('DROP ROLE leaver');
	like($c->same_everywhere(q{SELECT defaclacl FROM pg_default_acl WHERE defaclrole = 'app'::regrole}, 'default privileges'), qr/^\{app=\w+\/app,guest=r\/app\}$/,
		'DROP OWNED revokes default privileges');
};

# DDL whose text another node's DDL has made invalid meanwhile does not reach the learners (src/features/ddl/bindings/resolution.c):
# an extension has gone, a trigger's condition has got an overload, or a row type has got an attribute that cannot be sorted.
run_case 'concurrent resolution', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
	$n1->sql('GRANT CREATE ON SCHEMA public TO app');

	# Node 1 would object in advance.
	$n1->sql('SET paxos.ddl = tables; REVOKE EXECUTE ON FUNCTION paxos.try_statement FROM paxos_peer');
	my ($one, $two) = map { $_->session(%app) } $n1, $n2;
	$_->query('SET paxos.row_locks = local') for $one, $two;
	my $round = 0;

	# Returns the SQL for a definition, and for a change that does not go with it.
	my sub rivals
	{
		my ($kind) = @_;
		my $r = 'r' . ++$round;
		$n1->sql("CREATE TYPE ${r}_row AS (x int); CREATE TABLE $r (a int, c ${r}_row); CREATE FUNCTION $r(int) RETURNS bool RETURN true", %app);
		return ("CREATE STATISTICS $r ON a, c FROM $r", "ALTER TYPE ${r}_row ADD ATTRIBUTE j json") if $kind eq 'statistics';
		if ($kind eq 'view')
		{
			$n1->sql("CREATE TYPE ${r}_in AS (x int); CREATE TYPE ${r}_out AS (i ${r}_in)", %app);
			return ("CREATE VIEW ${r}_view AS SELECT DISTINCT NULL::${r}_out[] AS o", "ALTER TYPE ${r}_in ADD ATTRIBUTE j json");
		}
		return ("CREATE TRIGGER $r BEFORE UPDATE ON $r FOR EACH ROW WHEN ($r(NEW.a)) EXECUTE FUNCTION suppress_redundant_updates_trigger()",
			"CREATE FUNCTION $r(int, int = 1) RETURNS bool RETURN false")
		  if $kind eq 'trigger';
		$n1->sql('DROP VIEW IF EXISTS v', %app);
		$n1->sql('CREATE EXTENSION IF NOT EXISTS unaccent', %app);
		return ("CREATE VIEW v AS SELECT unaccent('a')", 'DROP EXTENSION unaccent');
	}

	for my $kind ('trigger', 'extension', 'statistics', 'view')
	{
		for my $reversed (0, 1)
		{
			my ($early, $late);

			# A transaction would hold the table of a statistics object, so that the other statement waits.
			if ($kind ne 'statistics')
			{
				($early, $late) = $reversed ? reverse(rivals($kind)) : rivals($kind);
				$c->await_equal;
				is($two->query("BEGIN; $late") . $one->query($early), '', "$early, while a transaction has run $late");
				$c->await_equal;
				like($two->end, qr/40001/, 'the transaction fails');
			}

			# Node 2 tries its statement before it has applied the other.
			($early, $late) = $reversed ? reverse(rivals($kind)) : rivals($kind);
			$c->await_equal;
			$_->query('SET paxos.read_consistency = local') for $one, $two;
			my $answer = $n2->overtaken($two, $late, sub { is($one->query($early), '', "$early is decided first") });
			like($answer, qr/42725|42883|2BP01|0A000/, 'the other statement is retried, and fails');
		}
	}

	# The type cache of a learner must notice that values can be sorted now.
	$n1->sql($_, %app)
	  for 'CREATE TYPE inner_row AS (a int, x xid); CREATE TYPE outer_row AS (i inner_row)', 'CREATE VIEW grouped AS SELECT DISTINCT NULL::outer_row AS o',
	  'ALTER TYPE inner_row DROP ATTRIBUTE x';
	ok($n1->try('CREATE VIEW sorted AS SELECT o FROM grouped ORDER BY o', %app)->{ok}, 'a type loses an attribute that cannot be sorted');
	$c->await_equal;
	unlike($n1->log_since(0) . $n2->log_since(0), qr/promised not to apply|alarm "stuck"/, 'no learner has met an error');
	PaxosSchema::resync($c, $n2);
	$c->same_everywhere('SELECT array_agg(altered ORDER BY table_id) FROM paxos.tables', 'a snapshot can be loaded, and brings the numbers of changes');
};

# What a local object or row has meant so far does not make nodes differ (src/features/ddl/bindings/loadable.c, src/features/convert/converted_code.c).
run_case 'outdated local objects', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n, $m) = $c->nodes;
	my $escape = 'SET bytea_output = escape;';
	my $convert = 'SELECT paxos_replicate_database()';

	$n->sql(qq{$escape CREATE TABLE g (a bytea, s text GENERATED ALWAYS AS (a::text) STORED); INSERT INTO g VALUES ('a')});
	like($n->try($_)->{err}, qr/55000.*outdated values/, "a generated value from other settings: $_") for 'ALTER TABLE g SET ACCESS METHOD paxos', $convert;
	$n->sql(<<~"SQL");
	DROP TABLE g;
	$escape
	CREATE TABLE p (a bytea) PARTITION BY LIST ((a::text));
	CREATE TABLE p1 PARTITION OF p FOR VALUES IN ('a');
	INSERT INTO p VALUES ('a');
	SQL
	like($n->try($convert)->{err}, qr/partition constraint of relation "p1"/, 'a row that other settings have routed');
	$n->sql(qq{DROP TABLE p; $escape CREATE TABLE i (a bytea CHECK (a::text = 'a')); CREATE INDEX ON i ((a::text)); INSERT INTO i VALUES ('a'); $convert});
	is($_->sql_after_barrier(q{SET enable_seqscan = off; SELECT count(*) FROM i WHERE a::text = '\x61'}), 1, 'an index is rebuilt, and a constraint keeps no row from a node') for $n, $m;

	$n->sql(<<~'SQL');
	CREATE FUNCTION general(anyelement) RETURNS int LANGUAGE sql AS 'SELECT 1';
	SET paxos.ddl = tables;
	CREATE VIEW v AS SELECT general(1);
	RESET paxos.ddl;
	CREATE FUNCTION general(int) RETURNS int RETURN 2;
	CREATE OR REPLACE VIEW v AS SELECT general(1);
	CREATE TYPE mood AS ENUM ('good');
	CREATE FUNCTION one(mood) RETURNS int RETURN 1;
	CREATE FUNCTION two(mood) RETURNS int RETURN 2;
	SQL
	is($_->sql_after_barrier('TABLE v'), 2, 'OR REPLACE replaces a local view with the same text') for $n, $m;

	my $function = 'CREATE FUNCTION f(x mood) RETURNS int RETURN x::int';
	$m->sql("SET paxos.ddl = tables; CREATE CAST (mood AS int) WITH FUNCTION one; $function; DROP CAST (mood AS int)");
	like($n->try("CREATE CAST (mood AS int) WITH FUNCTION two; $function")->{err}, qr/local function public.f\(public.mood\) blocks/, 'a function that uses a former cast is not taken over');

	$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
	$n->sql(q{CREATE TYPE mine AS ENUM ('a'); CREATE FUNCTION code(mine) RETURNS text RETURN 'code of app'}, user => 'app');
	$m->sql_after_barrier('SET paxos.ddl = tables; CREATE CAST (mine AS text) WITH FUNCTION code(mine)', user => 'app');
	my $view = q{CREATE VIEW shown AS SELECT 'a'::mine::text};
	$m->sql("SET paxos.ddl = tables; $view");
	$n->sql("SET paxos.row_locks = local; $view");
	$m->poll_sql(q{SELECT count(*) FROM paxos.alarms WHERE detail LIKE '%local view public.shown blocks%'}, 1);
	$m->sql('SET paxos.ddl = tables; SET paxos.read_consistency = local; DROP VIEW shown; DROP CAST (mine AS text)');
	is($m->sql_after_barrier('TABLE shown'), 'a', 'nor is a view that uses a cast which the origin lacks');
};

# PostgreSQL makes a commit visible before it invalidates caches.  A node does not use a cast that has been dropped, but is
# still in its cache (src/features/ddl/bindings/impostor.c).
run_case 'late invalidation', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2) = $c->nodes;
	my $LOCAL = q{SET paxos.ddl = 'tables'; SET paxos.read_consistency = local;};
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
	$n1->sql(q{CREATE TYPE grade AS ENUM ('a', 'b')}, user => 'guest');
	$n1->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY, v grade)', q{INSERT INTO t VALUES (1, 'a')};
	$c->await_equal;

	my $guest = $n2->session(user => 'guest');
	$guest->query(qq{$LOCAL CREATE CAST (grade AS text) WITH FUNCTION pg_column_compression("any") AS ASSIGNMENT});
	$n1->sql('SET paxos.row_locks = local; ALTER TABLE t ALTER v TYPE text');
	my $slot = $n1->sql('SELECT applied FROM paxos.status');
	PaxosCluster::poll('node 2 to object', sub { $n2->log_since(0) =~ /is local to this node/ });

	# The debugger holds the session between the two, until its input ends.
	my $output = "$n2->{dir}/gdb.out";
	$guest->query('BEGIN; DROP CAST (grade AS text)');
	open my $gdb, '|-', "gdb -nx -q -readnever -p $guest->{pid} -ex 'break AtEOXact_Inval' -ex continue >$output 2>&1" or die "gdb: $!\n";
	my $said = sub { PaxosCluster::Node::slurp($output) };
	PaxosCluster::poll('gdb to start', sub { -e $output && $said->() =~ /Continuing|not being run/ });
	return skip_case('gdb cannot attach to a backend') if $said->() =~ /not being run/;
	$guest->ask('COMMIT');
	PaxosCluster::poll('the commit', sub { $said->() =~ /Breakpoint 1, / });
	$n2->poll_sql("SELECT applied >= $slot FROM paxos.status");
	close $gdb;
	is($n2->sql("$LOCAL SELECT v FROM t"), 'a', 'the column is converted as on the other nodes');
};

# A snapshot that moves an extension does not take what a role has added to it for an object of its own (src/features/ddl/bindings/binding.c).
run_case 'moved overload', sub {
	# A copy of the installation, with an extension that needs no superuser.
	my $stage = $PaxosCluster::BINDIR =~ s{/usr/.*}{}r;
	return skip_case('PostgreSQL is not in a staging directory') if $stage eq '' || $stage eq $PaxosCluster::BINDIR;
	my $private = tempdir(CLEANUP => 1) . '/stage';
	system('cp', '-a', '--no-preserve=ownership', $stage, $private) == 0 or die "cannot copy $stage\n";
	my ($directory) = split /\n/, qx(find $private -name paxos_ext.control -printf '%h\\n');
	my %files = ('plain.control' => "default_version = '1'\nsuperuser = false\nrelocatable = true\n", 'plain--1.sql' => '');
	for my $name (keys %files)
	{
		open my $file, '>', "$directory/$name" or die "$name: $!\n";
		print $file $files{$name};
		close $file;
	}
	my $bindir = $private . substr($PaxosCluster::BINDIR, length $stage);

	my $c = PaxosCluster->new(nodes => 3, builds => [ ($bindir) x 3 ]);
	my ($n1, $n2) = $c->nodes;
	my $LOCAL = q{SET paxos.ddl = 'tables'; SET paxos.read_consistency = local;};
	$n1->sql($_)
	  for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON DATABASE postgres TO guest',
	  'GRANT CREATE ON SCHEMA public TO guest', q{CREATE FUNCTION ok(anyelement) RETURNS bool LANGUAGE sql AS 'SELECT false'},
	  'CREATE TABLE t (id int PRIMARY KEY)', 'CREATE POLICY p ON t USING (ok(id))';
	$c->await_equal;
	$n1->sql("$LOCAL CREATE EXTENSION plain", user => 'guest');
	$c->node(3)->sql("$LOCAL CREATE EXTENSION plain", user => 'guest');
	$n2->sql(<<~"SQL", user => 'guest');
	$LOCAL CREATE SCHEMA own; CREATE EXTENSION plain SCHEMA own;
	CREATE FUNCTION own.ok(int) RETURNS bool RETURN true; ALTER EXTENSION plain ADD FUNCTION own.ok(int)
	SQL

	my $attempts = $n2->sql('SELECT attempts FROM paxos.snapshot_progress');
	my $PROGRESS = "FROM paxos.snapshot_progress WHERE attempts > $attempts";
	$n2->sql('SELECT paxos_resync()');
	$n2->poll_sql("$LOCAL SELECT state = 'loaded' OR last_error ~ 'belongs to role' $PROGRESS");
	like($n2->sql("$LOCAL SELECT last_error $PROGRESS"), qr/function public\.ok\(integer\) of this node belongs to role "guest"/, 'the node objects')
	  and $n2->sql("$LOCAL DROP EXTENSION plain");
	$n2->poll_sql("$LOCAL SELECT state = 'loaded' $PROGRESS");
	is($n2->sql(q{SELECT refobjid::regprocedure FROM pg_depend WHERE (classid, refclassid) = ('pg_policy'::regclass, 'pg_proc'::regclass)}),
		'ok(anyelement)', 'the policy calls the replicated function');
};

done_testing();
