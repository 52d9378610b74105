# No role can delay or undo what an administrator does to roles and privileges.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosDeadlock;
use PaxosSchema;
use Test::More;

# Any role can give itself large settings.  They do not keep a superuser from altering it, although that makes a local
# role replicated (src/features/roles/origin.c).
run_case 'large settings of local role', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE edge LOGIN', database => 'template1', options => '-c paxos.ddl=tables');

	# No session has the value, because PostgreSQL 18 would report it, and libpq takes no such message.
	my sub set_path
	{
		my ($role, $where, $length, $database) = @_;
		return $n1->try("DO \$\$BEGIN PERFORM set_config('search_path', repeat('x', $length), true); ALTER ROLE $role $where SET search_path FROM CURRENT; END\$\$",
			database => $database // 'template1', options => '-c search_path=public' . ($database ? '' : ' -c paxos.ddl=tables'), user => $role)->{sqlstate};
	}

	my sub state_of
	{
		my ($role) = @_;
		return $n2->sql_after_barrier("SELECT rolcanlogin, ARRAY(SELECT length(s) - length('search_path=') FROM pg_db_role_setting, unnest(setconfig) s"
			  . " WHERE setrole = r.oid ORDER BY setdatabase) FROM pg_roles r WHERE rolname = '$role'");
	}

	set_path('app', '', 900_000);
	set_path('app', 'IN DATABASE postgres', 800_000);
	is($n1->try('ALTER ROLE app NOLOGIN')->{sqlstate}, '00000', 'the settings of a role can exceed one command');
	is(state_of('app'), 'f|{900000,800000}', 'all of them arrive');

	set_path('edge', '', 1024 * 1024 - 10);
	like($n1->try('ALTER ROLE edge CONNECTION LIMIT 5')->{err}, qr/\AWARNING: .*"search_path" of role "edge" is too large(?!.*ERROR)/s,
		'a value that leaves no room for the rest of its command is left out');
	is(state_of('edge'), 't|{}', 'the role arrives without it');

	is(set_path('edge', '', 700_000, 'postgres'), '00000', 'one large value replaces another');
	is(state_of('edge'), 't|{700000}', 'on all nodes');
	is(set_path('edge', '', 1_100_000, 'postgres'), '54000', 'a statement that sets too large a value is rejected');
	$c->await_equal;
};

# Roles belong to the server, so their names and settings need not be valid in the encoding of the replicated database.
# Any role can give itself such a setting, which must not keep a superuser from replicating or altering it
# (src/features/roles/change.c).
run_case 'role bytes', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	return skip_case('all bytes are valid in this encoding') if $n1->sql('SHOW server_encoding') ne 'UTF8';
	$n1->sql(q{CREATE DATABASE latin TEMPLATE template0 ENCODING 'LATIN1' LOCALE 'C'});

	my sub in_latin
	{
		my ($sql, $user) = @_;
		return $n1->sql($sql, database => 'latin', options => '-c paxos.ddl=tables', user => $user);
	}

	# No session has the value, because PostgreSQL 18 would report it, and libpq takes no such message.
	my sub set_path
	{
		my ($role, $length) = @_;
		return in_latin("DO \$\$BEGIN PERFORM set_config('search_path', repeat(chr(233), $length), true); ALTER ROLE $role SET search_path FROM CURRENT; END\$\$", $role);
	}

	my sub state_of
	{
		my ($role) = @_;
		return $n2->sql_after_barrier("SELECT rolcanlogin, md5(rolconfig[1]) FROM pg_roles WHERE rolname = '$role'");
	}

	my $digest = in_latin(q{SELECT md5('search_path=' || chr(233))});

	in_latin('CREATE ROLE app LOGIN; CREATE ROLE U&"caf\00e9" IN ROLE app');
	set_path('app', 1);
	is($n1->try('SELECT paxos_replicate_database()')->{sqlstate}, '00000', 'the database is replicated');
	is(state_of('app'), "t|$digest", 'the setting arrives as it is');

	in_latin('CREATE ROLE later LOGIN; CREATE ROLE large LOGIN');
	set_path('later', 1);
	is($n1->try('ALTER ROLE later NOLOGIN')->{sqlstate}, '00000', 'a superuser alters a local role');
	is(state_of('later'), "f|$digest", 'which arrives with its setting');

	set_path('large', 700_000);
	like($n1->try('ALTER ROLE large NOLOGIN')->{err}, qr/\AWARNING: .*"search_path" of role "large" is too large(?!.*ERROR)/s,
		'such a value takes twice the room');
	is(state_of('large'), 'f|', 'the role arrives without it');

	my $MEMBERS = q{SELECT string_agg(md5(pg_get_userbyid(member)), ',') FROM pg_auth_members WHERE roleid = 'app'::regrole};
	is($n2->sql($MEMBERS), $n1->sql($MEMBERS), 'the name of a role arrives as it is');

	$n2->sql('ALTER ROLE app RESET ALL', database => 'template1', options => '-c paxos.ddl=tables');
	PaxosSchema::resync($c, $n2);
	is(state_of('app'), "t|$digest", 'a snapshot brings the setting');
	is($n2->sql($MEMBERS), $n1->sql($MEMBERS), 'and keeps the role');

	$n1->sql('GRANT CREATE ON SCHEMA public TO app');
	is($n1->try('CREATE FUNCTION public.f() RETURNS int SET search_path FROM CURRENT RETURN 1', user => 'app')->{sqlstate},
		'22021', 'other DDL with such bytes is rejected');
};

# A statement that takes several transactions, or is sent later, is not outdated by what other roles do meanwhile.
run_case 'roles change meanwhile', sub {
	my $c = shared_cluster(nodes => 3, conf => 'autovacuum = off');
	my ($n1, $n2, $n3) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE EXTENSION hstore', 'GRANT CREATE ON SCHEMA public TO PUBLIC',
	  'CREATE ROLE app LOGIN; CREATE ROLE other LOGIN; CREATE ROLE one LOGIN; CREATE ROLE two; CREATE ROLE team',
	  'GRANT team TO app WITH ADMIN OPTION',
	  'CREATE SCHEMA s; GRANT USAGE ON SCHEMA s TO app; GRANT CREATE ON SCHEMA s TO team';
	$n1->sql('GRANT team TO other', %app);    # since version 16, a role revokes only its own grants
	$n1->sql(q{CREATE TYPE single AS (y int); CREATE TABLE s.t (y int PRIMARY KEY, h hstore); INSERT INTO s.t VALUES (1, 'y=>2')}, %app);

	my $one = $n2->session(user => 'one');
	$one->query('SELECT paxos_barrier(); SET paxos.read_consistency = local; SET paxos.row_locks = local');
	$n2->held_back(
		sub {
			$n1->sql('SET paxos.row_locks = local; ALTER ROLE one RENAME TO former; ALTER ROLE two RENAME TO one');
			$one->ask('CREATE TABLE filled AS SELECT 1 AS a');
			$n2->poll_sql(qq{SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $one->{pid}});
		});
	is($one->answer, '', "CREATE TABLE AS while its owner's name passes to another role");
	is($_->sql(q{SELECT relowner::regrole FROM pg_class WHERE relname = 'filled'}), 'former', 'keeps that owner') for $n1, $n2;

	my $app = $n2->session(%app);
	$app->query('BEGIN; REVOKE team FROM other');
	$n1->fails(q{SET lock_timeout = '200ms'; ALTER ROLE team SUPERUSER}, '55P03', qr/lock timeout/, 'a group does not become a superuser while its admin changes it');
	$app->query('COMMIT');
	is($n1->sql(q{SELECT paxos_barrier() > 0 AND pg_has_role('other', 'team', 'MEMBER')}), 'f', 'so the REVOKE takes effect');

	my $holder = $n1->session(%app);
	$holder->query('BEGIN; LOCK s.t IN SHARE MODE');
	$app->ask('CREATE INDEX CONCURRENTLY captured ON s.t (((ROW(y)::single #= h).y))');
	$n1->poll_sql(q{SELECT count(*) > 0 FROM pg_stat_activity WHERE application_name = 'paxos_ext index build' AND wait_event_type = 'Lock'});
	$n1->sql('CREATE FUNCTION mine(s single, h hstore) RETURNS single IMMUTABLE RETURN s; CREATE OPERATOR #= (LEFTARG = single, RIGHTARG = hstore, FUNCTION = mine)',
		user => 'other');
	$holder->query('COMMIT');
	like($app->answer, qr/ERROR: .*mine/s, "a concurrent build does not use another role's new overload unchecked");
	is($n1->sql(q{SELECT to_regclass('s.captured')}), '', 'there is no such index');

	$c->await_equal;
	$n3->stop;
	$c->await_leader;
	$holder->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
	$app->ask('CREATE INDEX CONCURRENTLY late ON s.t (y)');
	$n1->poll_sql(q{SELECT count(*) > 0 FROM pg_stat_progress_create_index WHERE phase LIKE 'waiting for old%'});
	$n1->sql('REVOKE team FROM app; ALTER ROLE app RENAME TO renamed');
	$holder->query('COMMIT');
	is($app->answer, '', 'the owner loses CREATE and its name during a concurrent build');
	$n3->start;
	is($n3->try(q{SET statement_timeout = '15s'; SELECT paxos_barrier() > 0; SELECT relowner::regrole FROM pg_class WHERE relname = 'late'})->{out},
		"t\nrenamed", 'a node that was down builds the index');
};

# A role without privileges can neither delay an administrator's REVOKE or DROP, nor keep it from the other nodes
# (src/features/roles/origin.c, src/features/table_locks/object_lock.c, src/features/ddl/origin/object.c).
run_case 'obstructed revoke', sub {
	my $c = PaxosCluster->new(nodes => 3);
	my ($n1, $n2) = $c->nodes;
	my %guest = (user => 'guest');
	my %locally = (options => '-c paxos.ddl=tables');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', <<~'END';
	CREATE ROLE guest LOGIN; CREATE ROLE victim LOGIN; CREATE ROLE team;
	CREATE SCHEMA closed; CREATE SCHEMA mine AUTHORIZATION guest;
	CREATE FUNCTION f() RETURNS int RETURN 1; REVOKE ALL ON FUNCTION f() FROM PUBLIC
	END
	$c->await_equal;

	# ---- open transactions ----

	my $DEFAULTS = 'ALTER DEFAULT PRIVILEGES IN SCHEMA %s GRANT SELECT ON TABLES TO PUBLIC';
	for my $node ($n1, $n2)
	{
		for (
			[ 'ALTER ROLE guest SET jit = off', 'GRANT team TO guest; REVOKE team FROM guest; ALTER ROLE guest NOCREATEDB NOSUPERUSER' ],
			[ q{ALTER ROLE guest PASSWORD 'x'}, 'GRANT team TO guest; REVOKE team FROM guest' ],
			[ sprintf($DEFAULTS, 'closed'), 'REVOKE USAGE ON SCHEMA closed FROM victim' ],
			[ 'CREATE VIEW mine.v AS SELECT f()', 'REVOKE EXECUTE ON FUNCTION f() FROM victim' ])
		{
			my ($held, $statement) = @$_;
			my $open = $node->session(%guest);
			$open->query("BEGIN; $held") eq '' or die "$held has failed\n";
			is($n1->try("SET lock_timeout = '20s'; $statement")->{err}, '', "on node $node->{number}, $held does not block $statement");
			$open->close;
		}
	}

	my ($first, $other) = map { session_on($_) } $n2, $n1;
	for ([ 'ALTER ROLE guest SET jit = off', 'ALTER ROLE guest SET jit = on' ], [ q{ALTER ROLE guest PASSWORD 'x'}, 'ALTER ROLE guest CREATEDB' ],
		[ 'ALTER ROLE team SET jit = off', 'ALTER ROLE team SUPERUSER; ALTER ROLE team NOSUPERUSER' ])
	{
		$first->query("BEGIN; $_->[0]");
		blocks($other, $_->[1]);
		is($first->end . $other->answer, '', "changes of the same part of a role wait for each other: $_->[1]");
	}
	$first->query('BEGIN; GRANT team TO guest');
	$n1->sql(q{ALTER ROLE guest PASSWORD 'y'; ALTER ROLE guest SET jit = off}, %guest);
	$n2->sql('SELECT paxos_barrier()');
	is($first->end, '', "a role's change of itself does not end an administrator's transaction");

	$n1->sql('CREATE SCHEMA mine_alone', %locally);
	my $holder = $n1->session(%guest);
	$holder->query('BEGIN; ALTER SCHEMA mine_alone OWNER TO postgres');
	is($n1->try(q{SET lock_timeout = '20s'; DROP SCHEMA mine_alone})->{err}, '', 'an ALTER SCHEMA without effect locks nothing');
	$holder->close;

	# ---- an owner that cannot look up its own function ----

	$n1->sql(q{CREATE TYPE mine.e AS ENUM ('a')}, %guest);
	$n1->sql('CREATE FUNCTION g(mine.e[]) RETURNS int RETURN 1; ALTER FUNCTION g OWNER TO victim');
	is($n1->try('REVOKE ALL ON ALL FUNCTIONS IN SCHEMA public FROM PUBLIC')->{sqlstate}, '00000', "REVOKE does not need the owner's USAGE on an argument's schema");
	is($n2->sql_after_barrier(q{SELECT has_function_privilege('guest', 'g(mine.e[])', 'EXECUTE')}), 'f', 'and reaches other nodes');

	# ---- default privileges in another role's schema ----

	my sub schemas { my ($node) = @_; return $node->sql_after_barrier(q{SELECT string_agg(nspname, ',') FROM pg_namespace WHERE nspname LIKE 'going%'}); }

	$n1->sql("CREATE SCHEMA going$_") for 1 .. 4;
	$n1->sql('CREATE TABLE going2.t (id int PRIMARY KEY)');
	$c->await_equal;
	$n2->sql(sprintf($DEFAULTS, "going$_"), %guest, %locally) for 1 .. 4;
	$n1->sql($_) for 'DROP SCHEMA going1', 'DROP SCHEMA going2 CASCADE';
	$n2->sql('DROP SCHEMA going3 CASCADE');
	is(schemas($n2), 'going4', 'local default privileges do not keep a replicated schema');
	$c->misses_the_log($n2, sub { $n1->sql('DROP SCHEMA going4') });
	is(schemas($n2), '', 'nor do they keep a snapshot from dropping it');

	for my $behavior ('RESTRICT', 'CASCADE')
	{
		$_->sql('CREATE SCHEMA IF NOT EXISTS here AUTHORIZATION victim', %locally) for $c->nodes;
		$n1->sql('CREATE TABLE here.t (a int)', %locally);
		$n1->sql(sprintf($DEFAULTS, 'here'), %guest);
		my $count = q{SELECT count(*) FROM pg_default_acl WHERE defaclnamespace = to_regnamespace('here')};
		$n1->fails('DROP SCHEMA here', '2BP01', qr/other objects depend on it/, 'a local schema with a table needs CASCADE');
		is($n2->sql_after_barrier($count), 1, 'and keeps its replicated default privileges');
		if ($behavior eq 'RESTRICT')
		{
			my $creator = $n1->session;
			$n1->sql('DROP TABLE here.t');
			$creator->query('SET paxos.ddl = tables; BEGIN; CREATE TABLE here.t (a int)');
			$n1->fails(q{SET lock_timeout = '100ms'; DROP SCHEMA here}, '55P03', qr/lock timeout/, 'it waits for a table that is being created');
			is($n2->sql_after_barrier($count), 1, 'before it drops anything');
			$creator->query('ROLLBACK');
		}
		is($n1->try("DROP SCHEMA here, here $behavior", user => 'victim')->{sqlstate}, '00000', "they do not keep it from DROP SCHEMA $behavior");
		is($n2->sql_after_barrier($count), 0, 'and go on all nodes');
	}

	$n1->sql('CREATE FUNCTION pg_catalog.pinned() RETURNS int RETURN 1');
	$n1->fails('DROP SCHEMA pg_catalog', '2BP01', qr/required by the database system/, 'without CASCADE');
	is($n2->sql_after_barrier('SELECT pinned()'), 1, 'nothing else is dropped, even if it does not show among the dependencies');

	# ---- the defaults of the database ----

	$n1->sql('ALTER DATABASE postgres OWNER TO guest');
	$n1->sql(q{ALTER DATABASE postgres SET paxos.ddl = 'tables'}, %guest);
	$n1->sql('REVOKE team FROM guest');
	is($n2->sql_after_barrier(q{SELECT pg_has_role('guest', 'team', 'MEMBER')}), 'f', "the database's owner cannot make a REVOKE local");
	$n1->sql('SET paxos.ddl = tables; GRANT team TO guest');
	is($n2->sql_after_barrier(q{SELECT pg_has_role('guest', 'team', 'MEMBER')}), 'f', 'the session that issues a statement can');

	$n1->sql(q{ALTER DATABASE postgres RESET ALL; ALTER DATABASE postgres SET application_name = 'paxos node'}, %guest);
	local $ENV{PGAPPNAME} = '';
	is($n1->sql(q{SELECT current_setting('application_name'), current_setting('paxos.ddl')}),
		'paxos node|database', 'nor can it make clients count as nodes');
};

# Any role can give itself large settings.  They do not keep the database from being replicated (src/features/roles/origin.c).
run_case 'large role settings', sub {
	my $c = PaxosCluster->new(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE later LOGIN');

	# No session has the value, because PostgreSQL 18 would report it, and libpq takes no such message.
	my sub set_path
	{
		my ($role, $where, $length) = @_;
		$n1->sql("DO \$\$BEGIN PERFORM set_config('search_path', repeat('x', $length), true); ALTER ROLE $role $where SET search_path FROM CURRENT; END\$\$",
			database => 'template1', options => '-c search_path=public -c paxos.ddl=tables', user => $role);
		return;
	}

	my $LENGTHS = q{SELECT string_agg(format('%s %s', setrole::regrole, length(s) - length('search_path=')), ', ' ORDER BY setrole::regrole::text, setdatabase)
		FROM pg_db_role_setting, unnest(setconfig) s WHERE s LIKE 'search_path=%'};

	set_path('app', '', 900_000);
	set_path('app', 'IN DATABASE postgres', 800_000);
	set_path('later', '', 200_000);
	is($n1->try('SELECT paxos_replicate_database()')->{sqlstate}, '00000', 'the settings of a role can fill several commands');
	$c->await_equal;
	is($n2->sql($LENGTHS), 'app 900000, app 800000, later 200000', 'all of them arrive');

	my sub peak_kb { return PaxosCluster::Node::slurp('/proc/' . $n2->worker_pid('learner') . '/status') =~ /VmHWM:\s+(\d+)/ ? $1 : die 'no VmHWM'; }
	my $before = peak_kb();
	$n1->sql('BEGIN; ' . join('', map { "ALTER ROLE app SET work_mem = '${_}MB';" } 1 .. 50) . 'ALTER ROLE app RESET work_mem; COMMIT',
		options => '-c search_path=public', user => 'app');
	$c->await_equal;
	cmp_ok(peak_kb() - $before, '<', 100_000, 'other nodes do not keep a copy of them for each change in a transaction');

	set_path('later', '', 1024 * 1024 - 10);
	like($n1->try('SELECT paxos_replicate_database()')->{err}, qr/\AWARNING: .*"search_path" of role "later" is too large(?!.*ERROR)/s,
		'a value that leaves no room for the rest of its command is left out');
	$c->await_equal;
	is($n2->sql($LENGTHS), 'app 900000, app 800000', 'the others stay');
};

done_testing();
