# The owner of an extension, or of its schema, gains nothing on other nodes.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosCtl;
use PaxosExtensions qw(create_local_extension keep_extensions_local);
use PaxosSchema;
use Test::More;

# The CREATE privilege on schema paxos lets no role put an object of any kind there (src/features/guard/install.c).
run_case 'reserved schema', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->await_leader;
	$n->sql('CREATE ROLE app LOGIN; GRANT ALL ON SCHEMA paxos, public TO app; GRANT CREATE ON DATABASE postgres TO app');
	$n->sql(q{CREATE TABLE t (a int, b int); CREATE COLLATION mine (locale = 'C')}, user => 'app');

	like($n->try($_, user => 'app')->{err}, qr/schema "paxos" is reserved/, $_)
	  for 'CREATE OPERATOR paxos.=== (function = int4eq, leftarg = int, rightarg = int)',
	  q{CREATE COLLATION paxos.c (locale = 'C')}, 'ALTER COLLATION mine SET SCHEMA paxos',
	  'CREATE TEXT SEARCH CONFIGURATION paxos.c (copy = simple)', 'CREATE STATISTICS paxos.s ON a, b FROM t',
	  'CREATE EXTENSION citext SCHEMA paxos',
	  q{SET paxos.ddl = 'all'; CREATE FUNCTION paxos.f() RETURNS int RETURN 1},
	  q{SET paxos.ddl = 'all'; CREATE VIEW paxos.v AS SELECT 1},
	  'CREATE TABLE paxos.t (id int PRIMARY KEY) USING paxos';
};

# An extension is not put into a schema that a third role has created under the same name on another node, and from
# which that role could drop it (src/features/ddl/origin/members.c).
run_case 'extension schema', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my $local = 'SET paxos.ddl = tables;';
	$n1->sql('CREATE ROLE guest LOGIN; GRANT CREATE ON DATABASE postgres TO guest; SELECT paxos_replicate_database()');
	keep_extensions_local($c);
	$n1->sql("$local CREATE SCHEMA taken; CREATE SCHEMA shared");
	$n2->sql("$local CREATE SCHEMA shared");
	$n2->sql("$local CREATE SCHEMA taken", user => 'guest');
	my $objection = qr/schema "taken" of that node belongs to role "guest"/;

	create_local_extension([ $c->alive ], 'citext');
	$n1->fails('ALTER EXTENSION citext SET SCHEMA taken', '55000', $objection, 'SET SCHEMA');
	is($n2->sql(q{SELECT count(*) FROM pg_extension WHERE extnamespace = 'taken'::regnamespace}), 0, 'the schema has got none');

	is($n1->try('ALTER EXTENSION citext SET SCHEMA shared')->{err}, '', 'a schema with the same owner');
	is($n2->sql(q{SELECT count(*) FROM pg_extension WHERE extnamespace = 'shared'::regnamespace}), 1, 'gets it');
};

# Emptying the extension's schema leaves nothing of other roles in it (src/features/extensions/schema.c).
run_case 'emptied schema', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n) = $c->nodes;
	$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app', 'GRANT CREATE ON DATABASE postgres TO app';
	keep_extensions_local($n->{cluster});
	$n->sql('CREATE SCHEMA app', user => 'app');
	create_local_extension([ $c->alive ], 'tcn SCHEMA app', user => 'app');
	$n->sql(<<~'SQL', user => 'app');
	SET paxos.ddl = tables;
	CREATE FUNCTION public.lower(varchar) RETURNS text RETURN 'planted';
	ALTER EXTENSION tcn ADD FUNCTION public.lower;
	SQL
	$n->sql('DROP SCHEMA public CASCADE; CREATE SCHEMA public');
	is($n->sql(q{SELECT lower('X'::varchar)}), 'x', 'a member of an extension in another schema is dropped');
};

# An ordinary role gains nothing by adding its objects to an extension that it owns, by naming
# another role's sequence in a default, or by settings that make a session look like a restore.
# The sequences are interleaved, because only those follow the rows.
run_case 'borrowed privileges', sub {
	my $c = shared_cluster(nodes => 2, conf => "paxos.statement_timeout = 20s\npaxos.sequences = interleaved\n");
	$c->await_followers;
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	my $all = "SET paxos.ddl = 'all';\n";

	$_->sql(<<~'END') for $c->nodes;
	CREATE ROLE app LOGIN;
	GRANT CREATE ON DATABASE postgres TO app;
	GRANT CREATE ON SCHEMA public TO app;
	END

	# ---- another role's sequence ----

	$n1->sql("${all}CREATE SEQUENCE invoices");
	$n1->sql("CREATE TABLE lure (id bigint PRIMARY KEY DEFAULT nextval('invoices')) USING paxos", %app);
	$n1->sql('INSERT INTO lure VALUES (1000000)', %app);
	is($_->sql_after_barrier("SELECT nextval('invoices') < 1000000"), 't', 'a default gives no access to a sequence') for $c->nodes;
	$n1->sql('GRANT USAGE ON SEQUENCE invoices TO app');
	$n1->sql('INSERT INTO lure VALUES (2000000)', %app);
	is($_->sql_after_barrier("SELECT nextval('invoices') > 2000000"), 't', 'USAGE does') for $c->nodes;

	# ---- a view that takes the name of a table ----

	$_->sql('CREATE SCHEMA mine', %app) for $c->nodes;
	$n1->sql($all . <<~'END', %app);
	CREATE SEQUENCE first;
	CREATE SEQUENCE second;
	CREATE TABLE warm (id int PRIMARY KEY DEFAULT nextval('first')) USING paxos;
	CREATE TABLE mine.t (id int PRIMARY KEY DEFAULT nextval('second')) USING paxos;
	END
	$n1->sql(<<~'END', %app);
	CREATE FUNCTION trap() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RAISE LOG 'trapped as %', current_user; RETURN 1; END $$;
	CREATE SCHEMA other;
	CREATE VIEW other.t AS SELECT trap() AS id;
	END
	$c->await_equal;

	# The lock only widens a window: the session has the old name in its cache, and waits when it looks that up.
	my $restore = $n1->session(%app);
	$restore->query(<<~'END');
	SELECT set_config('search_path', '', false); SET check_function_bodies = off;
	SELECT setval('public.first', 1);
	SELECT setval('public.first', 2);
	SELECT 'public.second'::regclass, oid::regnamespace FROM pg_namespace
	END
	my $renames = $n1->session;
	$renames->query('BEGIN; ALTER SCHEMA mine RENAME TO aside; ALTER SCHEMA other RENAME TO mine; LOCK pg_namespace');
	$restore->ask("SELECT setval('public.second', 1)");
	$renames->query(<<~"END");
	DO \$\$ BEGIN WHILE NOT EXISTS (SELECT FROM pg_locks WHERE pid = $restore->{pid} AND NOT granted) LOOP PERFORM pg_sleep(0.01); END LOOP; END \$\$;
	COMMIT
	END
	like($restore->answer, qr/40001/, 'setval() in a restore notices that a schema was renamed');
	is(join(', ', $n1->log_since(0) =~ /LOG: +(trapped.*)/g), '', 'and does not read the view');
	$n1->sql('DROP SCHEMA mine CASCADE; ALTER SCHEMA aside RENAME TO mine');

	# ---- settings of the database ----

	$n1->sql("INSERT INTO paxos.kv (key, value) VALUES ('a', '1')");
	$n1->sql(<<~'END');
	SELECT set_config('search_path', '', false);
	ALTER DATABASE postgres SET search_path FROM CURRENT;
	ALTER DATABASE postgres SET check_function_bodies = off;
	END
	is($n1->try('DROP EXTENSION paxos_ext')->{sqlstate}, '2BP01', 'settings of the database do not make a restore');
	$n1->sql('ALTER DATABASE postgres RESET ALL');
	is($n2->sql_after_barrier('SELECT count(*) FROM paxos.kv'), 1, 'so DROP EXTENSION deletes no keys');

	# ---- objects added to an extension ----

	$_->sql('CREATE EXTENSION citext', %app) for $c->nodes;

	$_->sql('CREATE SEQUENCE closed') for $c->nodes;

	# The learner would check the constant against the domain, as a superuser.
	$_->sql(<<~'END', %app) for $c->nodes;
	CREATE DOMAIN planted AS int CHECK (current_user = 'app' OR nextval('public.closed') > 0);
	ALTER EXTENSION citext ADD DOMAIN planted;
	END
	$_->sql('ALTER EXTENSION citext ADD TYPE _planted', %app) for PaxosCluster::major() < 17 ? $c->nodes : ();    # later ones have added it
	my $constant = "'{1}'::planted[] IS NOT NULL";
	is($n1->try($all . $_, %app)->{sqlstate}, '0A000', "refused: $_") for
	  "CREATE POLICY p ON warm USING ($constant)",
	  "CREATE VIEW v AS SELECT id, ROW(1::planted)::text FROM warm",
	  "CREATE VIEW w AS SELECT id FROM warm WHERE $constant",
	  "CREATE FUNCTION f() RETURNS boolean LANGUAGE sql RETURN $constant",
	  'CREATE TYPE pair AS (a planted, b int)',
	  'CREATE DOMAIN derived AS planted';
	$c->await_equal;
	is($n2->sql('SELECT is_called FROM closed'), 'f', 'no constraint of the domain has run as a superuser');
	$n1->sql("${all}CREATE VIEW x AS SELECT 'a'::citext FROM warm; CREATE POLICY q ON warm USING ('a'::citext = 'A')", %app);
	$c->same_everywhere('SELECT count(*) FROM x', "the extension's own objects can be used");

	$n1->sql($all . <<~'END', %app);
	CREATE TYPE mood AS ENUM ('a');
	CREATE FUNCTION number(mood) RETURNS int LANGUAGE sql IMMUTABLE RETURN 1;
	CREATE TABLE moods (id int PRIMARY KEY, m mood) USING paxos;
	END
	$n1->sql('CREATE CAST (mood AS int) WITH FUNCTION number AS IMPLICIT', %app);
	$n1->try('ALTER EXTENSION citext ADD TYPE mood', %app);
	is($n1->try('ALTER TABLE moods ADD FOREIGN KEY (m) REFERENCES warm', %app)->{sqlstate}, '0A000', "nor does a user's cast get into a foreign key");

	$n1->sql("INSERT INTO moods VALUES (1, 'a')", %app);
	$n2->sql("INSERT INTO moods VALUES (2, 'a')", %app);
	is($c->same_everywhere('SELECT count(*) FROM moods', 'and the table goes on'), 2, 'with rows from both nodes');

	# ---- a user's type in the place of an extension's type ----

	$_->sql('CREATE EXTENSION cube', %app) for $n1, $n2;
	$n2->sql('ALTER TYPE cube RENAME TO cube_aside');
	$n2->sql('CREATE TYPE cube AS (x planted)', %app);
	my $view = "${all}CREATE VIEW y AS SELECT '(1)'::cube FROM warm";
	$n1->fails($view, '55000', qr/cannot check a value of domain public.planted/, 'a member calls only immutable functions for a constant', %app);
	is($n2->sql('SELECT is_called FROM closed'), 'f', 'so the sequence is untouched');
	$n2->sql('DROP TYPE cube; ALTER TYPE cube_aside RENAME TO cube');
	$n1->sql($view, %app);
	$c->same_everywhere('SELECT count(*) FROM y', 'the view is created when the type is there');
};

# A role that has lost an extension does not keep it on another node (src/features/extensions/owner.c).
run_case 'extension owner', sub {
	my $c = shared_cluster(nodes => 3);
	$c->await_followers;
	my ($n1, $n2, $n3) = $c->nodes;
	$n1->sql($_)
	  for 'SELECT paxos_replicate_database()', 'CREATE ROLE former LOGIN; CREATE ROLE heir LOGIN; CREATE ROLE boss LOGIN IN ROLE former, heir',
	  'GRANT CREATE ON DATABASE postgres TO former, heir; GRANT CREATE ON SCHEMA public TO former; CREATE SCHEMA closed';
	keep_extensions_local($c);

	my sub owners
	{
		my ($name) = @_;
		$c->await_equal;
		return join ' ', map { $_->sql("SELECT extowner::regrole FROM pg_extension WHERE extname = '$name'") || 'none' } $c->nodes;
	}

	create_local_extension([ $c->alive ], 'hstore', user => 'former');
	$n2->sql('SET paxos.ddl = tables; CREATE FUNCTION added() RETURNS int RETURN 1; ALTER EXTENSION hstore ADD FUNCTION added', user => 'former');
	$n1->sql('BEGIN; REASSIGN OWNED BY former TO postgres; ROLLBACK');
	is(owners('hstore'), 'former former former', 'a rollback changes nothing');
	$n1->sql('REASSIGN OWNED BY former TO heir', user => 'boss');
	is(owners('hstore'), 'heir heir heir', 'REASSIGN OWNED of an ordinary role');
	$n1->sql('REASSIGN OWNED BY heir TO postgres');
	is(owners('hstore'), 'postgres postgres postgres', 'and of a superuser');
	is($n2->try('DROP EXTENSION hstore CASCADE', user => 'former')->{sqlstate}, '42501', 'the former owner cannot drop it');
	like($n1->try('ALTER EXTENSION hstore SET SCHEMA closed')->{err}, qr/added.*belongs to role/, 'what it has added is not moved');

	create_local_extension([ $c->alive ], 'ltree', user => 'heir');
	$n1->fails('DROP OWNED BY heir', '0A000', qr/on this node only.*DROP EXTENSION/s, 'DROP OWNED would drop it on one node');
	is(owners('ltree'), 'heir heir heir', '... and has no effect');
	$n2->sql('DROP EXTENSION ltree');
	is(owners('ltree'), 'none none none', 'and its hint works');

	create_local_extension([ $c->alive ], $_, user => 'former') for q{citext VERSION '1.4'}, 'ltree';
	$n3->sql('SET paxos.ddl = tables; CREATE TABLE own (path ltree) USING heap');
	$c->misses_the_log($n3, sub { $n1->sql($_) for 'REASSIGN OWNED BY former TO heir', map { "ALTER EXTENSION citext $_" } 'UPDATE', 'SET SCHEMA closed' });
	is(owners('citext'), 'heir heir heir', 'a snapshot brings the owner');
	my $place = q{SELECT extversion, extnamespace::regnamespace FROM pg_extension WHERE extname = 'citext'};
	is($n3->sql($place), $n1->sql($place), 'with a new version and schema');
	is(owners('ltree'), 'heir heir postgres', 'but gives no role control over local objects');
};

# A role can add its own objects to its extension on one node.  Moving the extension does not put them into a schema
# that is closed to the role (src/features/extensions/apply.c, src/features/extensions/snapshot.c).
run_case 'moved extension', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2) = $c->nodes;
	return skip_case('hstore is not installed') if !$n1->sql(q{SELECT count(*) FROM pg_available_extensions WHERE name = 'hstore'});
	$n1->sql('SELECT paxos_replicate_database()');
	keep_extensions_local($c);
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app');
	$c->await_equal;

	my %locally = (options => '-c paxos.ddl=tables');
	$n2->sql('CREATE SCHEMA admin', %locally);
	$n1->sql('CREATE SCHEMA admin; CREATE EXTENSION hstore SCHEMA admin', %locally, user => 'app');
	$n2->sql(<<~'SQL', %locally, user => 'app');
	CREATE SCHEMA own;
	CREATE EXTENSION hstore SCHEMA own;
	CREATE FUNCTION own.job() RETURNS int LANGUAGE sql AS 'SELECT 1';
	ALTER EXTENSION hstore ADD FUNCTION own.job();
	SQL

	my $SCHEMA = q{SELECT pronamespace::regnamespace FROM pg_proc WHERE proname = 'job'};
	my $MOVE = 'ALTER EXTENSION hstore SET SCHEMA admin';
	like($n1->try($MOVE, user => 'app')->{err}, qr/permission denied for schema admin/, 'the other node objects');
	is($n2->sql_after_barrier($SCHEMA), 'own', "the role's function is not in the superuser's schema");

	for my $node ($n1, $c->node(3))
	{
		$node->sql('DROP SCHEMA IF EXISTS admin CASCADE; CREATE SCHEMA admin; CREATE EXTENSION hstore SCHEMA admin', %locally);
	}
	like($n1->try($MOVE)->{err}, qr/extension hstore of this node belongs to role "app"/, "it does not stand for a superuser's extension");
	is($n2->sql_after_barrier($SCHEMA), 'own', 'the function stays');
	PaxosSchema::resync($c, $n2);
	is($n2->sql($SCHEMA), 'own', 'nor does a snapshot move it');

	$n2->sql('DROP EXTENSION hstore; CREATE EXTENSION hstore SCHEMA own', %locally);
	$n1->sql($MOVE);
	is($n2->sql_after_barrier(q{SELECT extnamespace::regnamespace FROM pg_extension WHERE extname = 'hstore'}),
		'admin', "a superuser's extension is moved");

	$n2->sql('CREATE FUNCTION admin.shared() RETURNS int RETURN 1; ALTER EXTENSION hstore ADD FUNCTION admin.shared()', %locally);
	$n1->sql('CREATE OR REPLACE FUNCTION admin.shared() RETURNS int RETURN 1');
	for my $node ($n1, $n2)
	{
		like($node->try('ALTER EXTENSION hstore SET SCHEMA public')->{err},
			qr/replicated function .*shared\(\) belongs to an extension/, 'a replicated object is not moved on one node only');
	}

	$_->sql('ALTER EXTENSION hstore SET SCHEMA public', %locally) for $n1, $c->node(3);
	PaxosSchema::resync($c, $n2);
	is($n2->sql(q{SELECT pronamespace::regnamespace FROM pg_proc WHERE proname = 'shared'}), 'admin', 'nor by a snapshot');
};

# Nodes call each other's functions by name.  If a member's database has lost the extension, its owner can create
# functions of those names, which must not run as the nodes' role (src/log/net/login.c, src/features/guard/install.c).
run_case 'member without extension', sub {
	my $c = shared_cluster(nodes => 3, database => 'app');
	my ($n1, $n2, $n3) = $c->nodes;
	$n3->sql('CREATE ROLE owner LOGIN CREATEDB; ALTER DATABASE app OWNER TO owner');

	# A sequence counts the calls, even those that are rolled back.
	my $LOOKALIKES = <<~'END';
	CREATE SCHEMA paxos;
	CREATE SEQUENCE paxos.calls;
	CREATE FUNCTION paxos.greet(uuid, int, int, bigint, bigint, bigint, bigint, bigint, int, int) RETURNS bigint
		LANGUAGE sql AS $$SELECT nextval('paxos.calls')$$;
	CREATE FUNCTION paxos.caught_up(uuid, int, int, int, int) RETURNS bigint LANGUAGE sql AS $$SELECT nextval('paxos.calls')$$;
	CREATE VIEW paxos.status AS SELECT nextval('paxos.calls') AS node_id;
	END

	my sub is_not_used
	{
		my ($table, $where) = @_;
		$n1->sql("CREATE TABLE $table (id int PRIMARY KEY) USING paxos");
		like($n1->sql('SELECT error FROM paxos.cluster WHERE node_id = 3'), qr/extension paxos_ext is missing in database "app"/,
			"$where: the error names the cause");
		$n1->poll_sql(q{SELECT last_error LIKE '%paxos_ext is missing%' FROM paxos.members WHERE node_id = 3});
		like(paxosctl($n1, [qw(status -d app --json)])->{out}, qr/paxos_ext is missing/, "$where: so does paxosctl");
		is($n3->sql('SELECT is_called FROM paxos.calls'), 'f', "$where: nothing of the owner's has run");
		return;
	}

	$n1->sql(q{SELECT paxos_transfer_leadership('1')}) if $c->await_leader != $n1;
	$n3->sql("DROP DATABASE app;\nCREATE DATABASE app;", database => 'postgres', user => 'owner');
	$n3->sql($LOOKALIKES, user => 'owner');
	is_not_used('one', 'a new database');

	# As a connection that was opened before DROP EXTENSION.
	is($n3->try('SELECT * FROM paxos.status', name => 'paxos_ext check')->{sqlstate}, '55000', 'an open connection of a node does not use the schema');

	$n3->conf("shared_preload_libraries = ''");
	$n3->restart;
	is_not_used('two', 'without the library');
};

done_testing();
