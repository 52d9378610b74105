# An index function uses the same types and operators on all nodes, whatever a process has cached.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use Test::More;

# A type that PL/pgSQL has found with our user or search path is not kept for other calls (src/features/gate/compiled_function.c).
run_case 'compiled variables', sub {
	my ($n, $m) = shared_cluster(nodes => 2)->nodes;
	$n->sql($_) for 'SELECT paxos_replicate_database()', <<~'SQL';
	CREATE ROLE app LOGIN;
	CREATE SCHEMA AUTHORIZATION app;
	GRANT CREATE ON SCHEMA public TO app;
	CREATE DOMAIN note AS text;
	CREATE FUNCTION declares() RETURNS void LANGUAGE plpgsql AS 'DECLARE x note := 1; BEGIN END';
	CREATE FUNCTION observe() RETURNS event_trigger SET search_path = "$user", public LANGUAGE plpgsql AS 'DECLARE x note := 1; BEGIN PERFORM declares(); END';
	CREATE TABLE t (v text);
	INSERT INTO t VALUES ('x');
	CREATE TYPE mood AS ENUM ();
	ALTER TYPE mood OWNER TO app;
	CREATE SCHEMA lib;
	CREATE SCHEMA types;
	CREATE DOMAIN types.label AS text;
	SET search_path = types;
	CREATE FUNCTION lib.norm(v text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'DECLARE x label := v; BEGIN RETURN x; END';
	CREATE FUNCTION lib.calls(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS
		'DECLARE m public.mood; BEGIN IF n = 0 THEN RETURN 1; END IF; RETURN lib.calls(n - 1) + lib.calls(n - 1); END';
	SQL
	$n->sql(<<~'SQL', user => 'app');
	CREATE FUNCTION tell(text) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'called by %', current_user; RETURN true; END$$;
	CREATE DOMAIN public.label AS text;
	CREATE DOMAIN app.note AS text CHECK (tell(VALUE));
	CREATE TABLE own (id int);
	SQL

	my $admin = $n->session;
	my $before = $n->log_size;
	like($admin->query('SET search_path = types; CREATE INDEX ON public.t (lib.norm(v))'), qr/42501/, 'an index is rejected after its function has run');
	$n->sql('ALTER DOMAIN label ADD CHECK (tell(VALUE)) NOT VALID', user => 'app');
	is($admin->query(q{SELECT lib.norm('x'); RESET search_path}), 'x', 'the function still works');
	unlike($n->log_since($before), qr/called by postgres/, 'with the type of the search path');

	is($admin->query(q{CREATE INDEX ON t (lib.calls(length(v))); INSERT INTO t VALUES ('eight...'); SELECT lib.calls(8)}), 256, 'a function of an index can recurse');
	is($admin->query(q{SELECT count(*) FROM pg_backend_memory_contexts WHERE name = 'PL/pgSQL function' AND ident LIKE '%calls(%'}), 1, 'and has one compiled form');

	$n->sql(q{CREATE EVENT TRIGGER observe ON ddl_command_end WHEN TAG IN ('CREATE TABLE', 'ALTER TABLE', 'CREATE VIEW') EXECUTE FUNCTION observe()});
	$before = $n->log_size;
	is($admin->query('CREATE SCHEMA s AUTHORIZATION app CREATE TABLE t (id int); CREATE TEMP TABLE mine ()'), '', 'an event trigger fires for two roles');
	unlike($n->log_since($before), qr/called by postgres/, 'and does not keep the type of the first');
	$admin->close;

	$n->sql('DROP DOMAIN app.note; ALTER EVENT TRIGGER observe ENABLE ALWAYS');
	$m->sql_after_barrier('SET paxos.ddl = tables; CREATE DOMAIN app.note AS text CHECK (tell(VALUE))', user => 'app');
	$n->sql($_, user => 'app') for 'ALTER TABLE own ADD a int', 'CREATE VIEW v AS SELECT 1';
	is($m->sql_after_barrier('TABLE app.v'), 1, 'it fires in the apply worker');
	unlike($m->log_since(0), qr/called by \w/, q{where it does not search the owner's schema});

	$n->sql(<<~'SQL');
	CREATE FUNCTION run(q text) RETURNS void LANGUAGE plpgsql AS 'BEGIN EXECUTE q; END';
	CREATE OR REPLACE FUNCTION observe() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN PERFORM public.run('SELECT'); END$$;
	SQL
	is($n->try(q{SELECT run(format('CREATE TABLE x%s (i int)', g)) FROM generate_series(1, 3) g})->{err}, '', 'other forms are left alone, even if they are running');

	$n->sql(<<~'SQL');
	CREATE TABLE entry (tag varchar(1));
	CREATE OR REPLACE FUNCTION observe() RETURNS event_trigger LANGUAGE plpgsql AS
		$$DECLARE x public.entry.tag%TYPE; BEGIN IF tg_tag = 'CREATE VIEW' THEN x := tg_tag; END IF; END$$;
	CREATE TABLE compiles (i int);
	ALTER TABLE entry ALTER tag TYPE text;
	SQL
	is($n->try('CREATE VIEW assigns AS SELECT 1')->{err}, '', 'the apply worker keeps no outdated type');

	$n->sql('CREATE DOMAIN told AS text CHECK (tell(VALUE)); CREATE TYPE app.entry AS (tag told)', user => 'app');
	$n->sql(<<~'SQL');
	ALTER EVENT TRIGGER observe ENABLE;
	CREATE OR REPLACE FUNCTION observe() RETURNS event_trigger SET search_path = "$user", public LANGUAGE plpgsql AS 'DECLARE x entry; BEGIN x.tag := tg_tag; END';
	SQL
	$before = $n->log_size;
	$n->sql(<<~'SQL');
	CREATE TEMP TABLE a ();
	GRANT SELECT ON entry TO app;
	CREATE SCHEMA again AUTHORIZATION app CREATE TABLE t (id int);
	CREATE TEMP TABLE b ();
	SQL
	unlike($n->log_since($before), qr/called by postgres/, 'a row type that is looked up again is not kept either');
};

# A type or operator of an ordinary role is not used for a name in the trusted function of an index, even if it
# leads to no function of that role (src/features/gate/index_function.c).
run_case 'captured types and operators', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2) = $c->nodes;

	# The functions stand for those of an extension that does not qualify its names.
	$_->sql(<<~'END') for $c->nodes;
	CREATE ROLE guest LOGIN;
	CREATE SCHEMA geo;
	GRANT ALL ON SCHEMA geo TO guest;
	CREATE SEQUENCE geo.secret;
	END
	$_->sql('CREATE EXTENSION IF NOT EXISTS cube; CREATE EXTENSION IF NOT EXISTS earthdistance SCHEMA geo') for $c->nodes;
	$_->sql(<<~'END') for $c->nodes;
	CREATE FUNCTION geo.declared(v varchar) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'DECLARE c cube := v; BEGIN RETURN 1; END';
	CREATE FUNCTION geo.called(v varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN reverse(v); END';
	CREATE FUNCTION geo.compared(v varchar) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT public.cube(v::float8) && public.cube(1)';
	ALTER EXTENSION earthdistance ADD FUNCTION geo.declared;
	ALTER EXTENSION earthdistance ADD FUNCTION geo.called;
	ALTER EXTENSION earthdistance ADD FUNCTION geo.compared;
	END

	# And these are a superuser's.
	$n1->sql("SET paxos.ddl = 'all'; $_")
	  for q{CREATE FUNCTION geo.own_declared(v varchar) RETURNS int IMMUTABLE LANGUAGE plpgsql SET search_path = geo, public AS 'DECLARE c cube := v; BEGIN RETURN 1; END'},
	  q{CREATE FUNCTION geo.own_called(v varchar) RETURNS text IMMUTABLE LANGUAGE sql SET search_path = geo, public AS 'SELECT lower(v)::text'},
	  q{CREATE FUNCTION geo.own_compared(v varchar) RETURNS bool IMMUTABLE LANGUAGE sql SET search_path = geo, public AS 'SELECT cube(v::float8) <@ cube(1)'};

	my $check = q{CHECK (nextval('geo.secret') > 0)};
	for (
		[ 'declared', 'DOMAIN geo.cube', "AS text $check" ],
		[ 'called', 'DOMAIN geo.reverse', "AS varchar $check" ],
		[ 'compared', 'OPERATOR geo.&&', '(LEFTARG = cube, RIGHTARG = cube, FUNCTION = cube_ne)', '(cube, cube)' ],
		[ 'own_declared', 'DOMAIN geo.cube', "AS text $check" ],
		[ 'own_called', 'DOMAIN geo.lower', "AS varchar $check" ],
		[ 'own_compared', 'OPERATOR geo.<@', '(LEFTARG = cube, RIGHTARG = cube, FUNCTION = cube_ne)', '(cube, cube)' ])
	{
		my ($function, $object, $definition, $arguments) = @$_;
		$n1->sql($_) for "CREATE TABLE $function (id int PRIMARY KEY, v varchar) USING paxos", "CREATE INDEX ON $function (geo.$function(v))";
		$c->await_equal;
		$n2->sql("CREATE $object $definition", user => 'guest');
		$n1->sql("INSERT INTO $function VALUES (3, '1')");
		$n2->poll_sql("SET paxos.read_consistency = local; SELECT stuck OR EXISTS (SELECT FROM $function WHERE id = 3) FROM paxos.status");
		like($n2->sql('SELECT stuck_why FROM paxos.status'), qr/cannot use .* of an ordinary role/, "$function: the apply worker does not use $object");
		is($n2->sql('SELECT is_called FROM geo.secret'), 'f', 'and has evaluated no constraint');
		$n2->fails("SELECT geo.$function('1')", '42501', qr/ordinary role/, 'nor does a session');
		$n2->sql('ALTER SEQUENCE geo.secret RESTART');
		$n2->sql("DROP $object " . ($arguments // ''), user => 'guest');
		$c->await_equal;
	}

	# A replicated one would be used at once, when the index is rebuilt as the table's owner.
	$check = q{CHECK (VALUE <> '')};
	$n1->fails("SET paxos.ddl = 'all'; CREATE DOMAIN geo.$_ AS varchar $check", '42501', qr/cannot use type $_ of an ordinary role/,
		"a replicated domain $_", user => 'guest')
	  for qw(reverse lower);
	$n1->sql('DROP TABLE declared, called, compared, own_compared');
	$n1->fails("SET paxos.ddl = 'all'; CREATE DOMAIN geo.cube AS varchar $check", '42501', qr/cannot use type cube of an ordinary role/,
		'one that hides the type of a variable', user => 'guest');

	# These capture nothing.
	$n2->sql($_, user => 'guest') for 'CREATE DOMAIN geo.v AS int', 'CREATE OPERATOR geo.= (LEFTARG = int, RIGHTARG = int, FUNCTION = int4eq)';
	$n1->sql("INSERT INTO $_ VALUES (4, '1')") for qw(own_declared own_called);
	is($c->same_everywhere('SELECT count(*) FROM own_called WHERE id = 4', 'other objects'), 1, 'do not stop the node');
};

# When a name in the function of an index gets another meaning, no session keeps the old one in a cached plan.  Its rows
# could fail on all other nodes (src/features/gate/index_function.c).
run_case 'plans of index functions', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2) = $c->nodes;
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest',
	  q{CREATE FUNCTION folded(v varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql SET search_path = public AS 'BEGIN RETURN lower(v); END'},
	  'CREATE TABLE t (v varchar)', 'CREATE INDEX ON t (folded(v))', 'GRANT INSERT ON t TO guest';
	$c->await_equal;

	my @sessions = map { $_->session(user => 'guest') } $n1, $n2;
	is($_->query(q{SET paxos.statement_timeout = '10s'; SELECT folded('A')}), 'a', 'a session has a plan') for @sessions;
	$n1->sql('CREATE FUNCTION lower(v varchar) RETURNS text IMMUTABLE RETURN (1 / (length(v) - 1))::text', user => 'guest');
	$c->await_equal;
	like($_->query(q{INSERT INTO t VALUES ('A')}), qr/22012/, 'the row fails on its origin') for @sessions;
	$_->close for @sessions;
};

# PL/pgSQL keeps the types of variables, and its plans, for the life of a process.  The function of an index never uses
# those that were made with other names or settings.  Its rows could fail on other nodes (src/features/gate/compiled_function.c).
run_case 'compiled index functions', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1) = $c->nodes;
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
	$n1->sql($_, user => 'guest') for 'CREATE DOMAIN amount AS int', q{CREATE TYPE size AS ENUM ('1', '2')};

	my %bodies = (
		renamed => 'DECLARE a amount := v; BEGIN RETURN a; END',
		replaced => 'DECLARE s size := v; BEGIN RETURN length(s::text); END',
		hidden => 'DECLARE n int2 := v; BEGIN RETURN n; END',
		dated => q{BEGIN RETURN 1 / (extract(day FROM date '01/02/2020')::int - v::int); END});
	for (sort keys %bodies)
	{
		$n1->sql($_)
		  for "CREATE FUNCTION inner_$_(v text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS \$\$$bodies{$_}\$\$",
		  "CREATE FUNCTION outer_$_(v text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN inner_$_(v); END'",
		  "CREATE TABLE $_ (v text)", "CREATE INDEX ON $_ (outer_$_(v))", "GRANT ALL ON $_ TO guest";
	}
	$c->await_equal;

	my $s = $n1->session(user => 'guest');
	$s->query(q{SET paxos.statement_timeout = '10s'});

	$s->query('CREATE DOMAIN pg_temp.int2 AS int');
	is($s->query(q{SELECT inner_hidden('70000')}), 70000, 'a direct call uses a temporary type');
	like($s->query(q{INSERT INTO hidden VALUES ('70000')}), qr/22003/, 'the index does not');

	is($s->query(q{SELECT outer_dated('1')}), 1, 'a function has run for an index');
	$s->query($_) for 'DISCARD PLANS', 'SET search_path = pg_catalog, public, pg_temp', q{SET DateStyle = 'ISO, DMY'};
	is($s->query(q{SELECT inner_dated('2')}), -1, 'and is then planned with other settings');
	like($s->query(q{INSERT INTO dated VALUES ('2')}), qr/22012/, 'the index does not use that plan');
	$s->query('RESET search_path');

	is($s->query(q{SELECT outer_renamed('1')}), 1, 'a session has compiled a function');
	$n1->sql('ALTER DOMAIN amount RENAME TO quantity', user => 'guest');
	like($s->query(q{INSERT INTO renamed VALUES ('1')}), qr/42704/, 'a row fails on its origin if the type has been renamed');
	$s->close;

	$n1->sql($_, user => 'guest')
	  for q{INSERT INTO replaced VALUES ('1')}, 'DELETE FROM replaced', 'DROP TYPE size', q{CREATE TYPE size AS ENUM ('3')},
	  q{INSERT INTO replaced VALUES ('3')};
	is($c->same_everywhere('SELECT v FROM replaced', 'apply workers'), 3, 'use a type that has been created again');
};

done_testing();
