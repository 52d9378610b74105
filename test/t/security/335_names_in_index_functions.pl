# No role can change what a name in another role's index function means.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use Test::More;

# CREATE on public does not let a role capture a name in another role's index function (src/features/gate/overload_trust.c).
run_case 'third roles overload', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n) = $c->nodes;
	my $overload = q{CREATE FUNCTION public.lower(x varchar) RETURNS text IMMUTABLE RETURN 'forged'; GRANT EXECUTE ON FUNCTION public.lower TO app};
	$n->sql(<<~'SQL');
	CREATE ROLE app LOGIN;
	CREATE ROLE guest LOGIN;
	CREATE SCHEMA app AUTHORIZATION app;
	ALTER ROLE app SET search_path = app;
	GRANT CREATE ON SCHEMA public TO guest;
	SQL
	$n->sql(<<~'SQL', user => 'app');
	CREATE FUNCTION fold(x varchar) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT coalesce(lower(x))';
	CREATE TABLE card (pin varchar);
	CREATE INDEX folded ON card (fold(pin));
	SQL
	my $refused = qr/could capture a name in function (?:app\.)?fold/;

	$n->sql($overload, user => 'guest');
	like($n->try('SELECT paxos_replicate_database()')->{err}, $refused, 'an overload is an obstacle to the conversion');
	$n->sql($_) for 'DROP FUNCTION public.lower', 'SELECT paxos_replicate_database()', q{INSERT INTO app.card VALUES ('Pin')};
	like($n->try('CREATE FUNCTION public.lower(x varchar) RETURNS text IMMUTABLE RETURN x::int', user => 'guest')->{err},
		$refused, 'a new one is refused before it sees a row');
	$n->sql(q{CREATE FUNCTION public.coalesce(varchar) RETURNS text IMMUTABLE RETURN 'forged'}, user => 'guest');
	like($n->try('ALTER FUNCTION public.coalesce RENAME TO lower', user => 'guest')->{err}, $refused, 'so is one that has had another word as its name');

	$n->sql(<<~'SQL');
	CREATE ROLE lib;
	SET search_path = app;
	CREATE FUNCTION app.helper(x text) RETURNS text IMMUTABLE RETURN x;
	ALTER FUNCTION app.helper OWNER TO lib;
	GRANT EXECUTE ON FUNCTION app.helper TO app;
	CREATE OR REPLACE FUNCTION app.fold(x varchar) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT helper(x)';
	SQL
	like($n->try($overload =~ s/lower/helper/gr, user => 'guest')->{err}, $refused, "and one of a library role's function");

	$n->sql(<<~'SQL');
	ALTER FUNCTION app.fold OWNER TO postgres;
	GRANT EXECUTE ON FUNCTION app.fold TO app;
	CREATE OR REPLACE FUNCTION app.fold(x varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN lower(x); END';
	SQL
	like($n->try($overload, user => 'guest')->{err}, $refused, "the same holds for a superuser's function");

	$n->sql('DROP INDEX app.folded');
	$n->sql($overload, user => 'guest');
	like($n->try('CREATE INDEX ON card (fold(pin))', user => 'app')->{err}, $refused, 'and for an overload that precedes the index');
	$n->sql(q{ALTER FUNCTION app.fold SET search_path = app});
	is($n->sql('CREATE INDEX ON card (fold(pin)); SELECT fold(pin) FROM card', user => 'app'), 'pin', 'the hint works');

	$n->sql(<<~'SQL');
	CREATE SCHEMA lib AUTHORIZATION lib;
	GRANT USAGE ON SCHEMA lib TO app;
	ALTER FUNCTION app.helper SET SCHEMA lib;
	SQL
	$n->sql($overload =~ s/lower/helper/gr, user => 'guest');
	$n->sql(<<~'SQL', user => 'guest');
	CREATE TYPE btrim AS RANGE (subtype = varchar);
	ALTER TYPE btrim RENAME TO span;
	CREATE FUNCTION equals(span, text) RETURNS bool IMMUTABLE RETURN true;
	CREATE OPERATOR = (LEFTARG = span, RIGHTARG = text, FUNCTION = equals);
	SQL

	my sub index_with
	{
		my ($expression) = @_;
		return $n->try(<<~"SQL")->{err};
	BEGIN;
	CREATE FUNCTION app.other(x varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $expression; END';
	CREATE INDEX ON app.card (app.other(pin));
	ROLLBACK;
	SQL
	}

	like(index_with($_), qr/could capture a name/, "$_ is refused") for 'helper(x)', 'btrim(x, x)', '(x).lower', 'nullif(x, x)';
	is(index_with('upper(x)'), '', 'a body without a comparison is not concerned with an operator "="');

	$n->sql($overload =~ s/lower/shared/gr, user => 'guest');
	$n->sql('CREATE TABLE lib.shared ()');
	is(index_with('shared(x)'), '', 'a table does not compete with a function');

	$n->sql('CREATE TYPE upper AS ()', user => 'guest');
	is(index_with('upper(x)'), '', 'nor does a composite type');

	$n->sql('ALTER SCHEMA app OWNER TO guest; GRANT USAGE ON SCHEMA app TO app');
	$n->sql($overload =~ s/public\.lower/app.upper/gr, user => 'guest');
	like(index_with('upper(x)'), qr/could capture a name/, "the owner of the function's schema is not trusted");
};

# Names that no parsed expression shows keep their meaning (src/features/gate/function_uses.c, src/features/ddl/deparse/round_trip.c).
run_case 'hidden names', sub {
	my ($n) = shared_cluster(nodes => 1)->nodes;
	$n->sql('SELECT paxos_replicate_database(); CREATE ROLE app LOGIN; CREATE SCHEMA lib; GRANT ALL ON SCHEMA lib TO app; CREATE TABLE t (id serial, a text)');
	my $admin = $n->session;
	my $insert = q{INSERT INTO t (a) VALUES ('a')};
	for my $case (
		[ 'COLLATION', 'FROM "C"', 'text COLLATE meant' ],
		[ 'TEXT SEARCH CONFIGURATION', '(COPY = simple)', q{regconfig := 'meant'} ],
		[ 'TEXT SEARCH DICTIONARY', '(TEMPLATE = simple)', q{regdictionary := 'meant'} ])
	{
		my ($kind, $definition, $declaration) = @$case;
		$n->sql(<<~"SQL");
	CREATE $kind meant $definition;
	CREATE FUNCTION lib.f(a text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS \$\$DECLARE x $declaration; BEGIN RETURN a; END\$\$;
	CREATE INDEX ON t (lib.f(a));
	SQL
		is($admin->query($insert), '', "a declaration can name a $kind");
		is($n->try("CREATE $kind lib.meant $definition", user => 'app')->{sqlstate}, '42501', 'a replicated one cannot hide it');
		$admin->query($insert);
		$n->sql("SET paxos.ddl = tables; CREATE $kind lib.meant $definition", user => 'app');
		like($admin->query($insert), qr/42501.*cannot use $kind meant of an ordinary role/i, 'nor can a local one');
		$n->sql("DROP FUNCTION lib.f CASCADE; DROP $kind lib.meant; DROP $kind meant");
	}

	$n->sql(<<~'SQL');
	CREATE VIEW v AS SELECT a FROM t WHERE id IN (VALUES (1), (2) ORDER BY 1 LIMIT 1);
	CREATE FUNCTION f(last_value int) RETURNS int RETURN (SELECT $1 FROM t_id_seq);
	SQL
	like($n->try($_)->{err}, qr/0A000.*would invalidate/, $_) for 'ALTER TABLE t RENAME TO "*VALUES*"', 'ALTER SEQUENCE t_id_seq RENAME TO f';
	is($n->try($_)->{err}, '', $_) for 'ALTER TABLE t RENAME TO u', 'ALTER SEQUENCE t_id_seq RENAME TO g';

	my $from = 'FROM (SELECT 1 AS id, 2 AS id) s';
	is($n->try("CREATE VIEW j AS SELECT $_ $from")->{sqlstate}, '0A000', "the text would rename a key of $_") for 'to_jsonb(s)', 'json_agg(s)';
	is($n->try("CREATE VIEW j AS SELECT $_")->{sqlstate}, '0A000', "or of $_")
	  for "to_json(r) FROM (SELECT s AS r $from) o", 'to_json(f) FROM unnest(ARRAY[1], ARRAY[2]) f',
	  'to_json(j) FROM ((SELECT 1 AS id) a CROSS JOIN (SELECT 2 AS id) b) j';
	is($n->try("CREATE VIEW j AS SELECT $_; DROP VIEW j")->{err}, '', $_) for "to_json(count(s)) $from", "s::text, s IS NULL $from", 'to_jsonb(s) FROM (SELECT 1 AS id, 2) s', 'json_agg(s) FROM (VALUES (1, 2)) s(a)';
};

# An ordinary role brings no code into a superuser's index function that its body does not name (src/features/gate/function_uses.c).
run_case 'unnamed code', sub {
	my ($n) = shared_cluster(nodes => 1)->nodes;
	my %app = (user => 'app');
	$n->sql('SELECT paxos_replicate_database(); CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app; CREATE SCHEMA lib; CREATE TABLE t (v varchar)');

	my sub index_with
	{
		my ($result, $declarations) = (@_, '');
		return $n->sql(<<~"SQL");
	DROP FUNCTION IF EXISTS lib.f CASCADE;
	CREATE FUNCTION lib.f(v varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS \$\$DECLARE $declarations BEGIN RETURN $result; END\$\$;
	CREATE INDEX ON t (lib.f(v));
	SQL
	}

	my sub call { return $n->try(q{SET search_path = lib; SELECT f('x')}) }

	index_with(q{regexp_replace(v, '(a+)', '')});
	$n->sql(<<~'SQL', %app);
	SET paxos.ddl = tables;
	CREATE SEQUENCE marker;
	CREATE DOMAIN d AS text CHECK (setval('public.marker', 42) > 0);
	CREATE TYPE r AS (a d);
	CREATE FUNCTION regexp_replace(varchar, r, text) RETURNS text RETURN $3;
	SQL
	is(call()->{sqlstate}, '42501', 'a local overload is rejected');
	is($n->sql('SELECT last_value FROM marker'), 1, 'before the domain of its argument is checked');

	$n->sql(q{CREATE FUNCTION glue(varchar, varchar) RETURNS text IMMUTABLE RETURN 'forged'}, %app);
	for my $result ('v ||/* twice */ v', 'v /* twice */|| v')
	{
		index_with($result);
		like($n->try('CREATE OPERATOR || (leftarg = varchar, rightarg = varchar, function = glue)', %app)->{err}, qr/could capture a name/, "the operator in $result");
	}

	index_with('my$fold(v)');
	$n->sql(q{CREATE FUNCTION my$fold(varchar) RETURNS text IMMUTABLE RETURN 'forged'; CREATE FUNCTION fold(varchar) RETURNS text IMMUTABLE RETURN my$fold($1)}, %app);
	like(call()->{err}, qr/without naming it plainly/, 'a dependency of a named function does not count as named');

	$n->sql('CREATE COLLATION meant FROM "C"', %app);
	index_with('x', 'x text COLLATE public.meant := v;');
	is(call()->{out}, 'x', q{a declaration can use a role's collation});

	$n->sql(<<~'SQL');
	CREATE FUNCTION number(x anyelement) RETURNS int IMMUTABLE SET search_path = pg_catalog LANGUAGE plpgsql AS 'BEGIN RETURN x; END';
	CREATE FUNCTION varies(anyelement) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN random(); END';
	GRANT EXECUTE ON FUNCTION number, varies TO app;
	SQL
	$n->sql(<<~'SQL', %app);
	CREATE TYPE mood AS ENUM ('good');
	CREATE FUNCTION own(mood) RETURNS int RETURN random();
	CREATE TABLE u (m mood);
	CREATE INDEX ON u (number(m));
	SQL
	like($n->try("CREATE CAST (mood AS int) WITH FUNCTION $_", %app)->{err}, qr/0A000.*could use the cast/s, "a cast with $_") for 'varies', 'hashenum', 'own AS ASSIGNMENT';
	is($n->try('CREATE CAST (mood AS int) WITH FUNCTION own', %app)->{err}, '', 'the function of an explicit cast is examined at its call');

	$n->sql(<<~'SQL', %app);
	CREATE TYPE color AS ENUM ('red');
	CREATE CAST (color AS int) WITH FUNCTION hashenum AS ASSIGNMENT;
	CREATE OPERATOR - (rightarg = anyenum, function = hashenum);
	CREATE TABLE w (i int, c color, m mood);
	INSERT INTO w VALUES (1, 'red', 'good');
	CREATE FUNCTION approves(int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN true; END';
	SQL
	$n->sql(<<~'SQL');
	CREATE DOMAIN approved AS int CHECK (approves(VALUE));
	CREATE FUNCTION declares(i int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'DECLARE x approved := i; BEGIN RETURN x; END';
	CREATE FUNCTION parsed(c color) RETURNS int IMMUTABLE RETURN c;
	CREATE FUNCTION negated(x anyelement) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN - x; END';
	CREATE FUNCTION parsed_minus(m mood) RETURNS int IMMUTABLE RETURN - m;
	GRANT EXECUTE ON FUNCTION parsed_minus, declares, parsed, negated TO app;
	SQL
	$n->sql(<<~'SQL', %app);
	CREATE FUNCTION defaults(i int, j int DEFAULT number(1)) RETURNS int IMMUTABLE RETURN i + j;
	SQL
	my %reasons = (
		'defaults(i)' => 'A default argument calls a function',
		'parsed(c)' => 'could use the cast',
		'parsed_minus(m)' => 'uses operator',
		'negated(m)' => 'cannot use operator',
		'declares(i)' => 'a function which an ordinary role has written');
	like($n->try("CREATE INDEX ON w ($_)", %app)->{err}, qr/$reasons{$_}/, "an index on $_") for sort keys %reasons;

	$n->sql(q{CREATE FUNCTION unrelated(i int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN i; END'});
	$n->sql(q{CREATE FUNCTION is_red(c color) RETURNS bool IMMUTABLE RETURN c = 'red'; SET paxos.ddl = tables; CREATE COLLATION "begin" FROM "C"}, %app);
	is($n->try('CREATE INDEX ON w (unrelated(i), is_red(c)); INSERT INTO w VALUES (2)')->{err}, '', 'a cast or collation that a function cannot use does not matter');
};

# The search path that we give a superuser's function runs no other role's code with its privileges (src/features/gate/overload_trust.c).
run_case 'implicit search path', sub {
	my ($n) = shared_cluster(nodes => 1)->nodes;
	$n->sql(<<~'SQL');
	SELECT paxos_replicate_database();
	CREATE ROLE app LOGIN;
	CREATE SCHEMA lib;
	CREATE SCHEMA AUTHORIZATION app;
	CREATE SCHEMA data CREATE TABLE config (k int);
	GRANT CREATE ON SCHEMA public TO app;
	GRANT USAGE ON SCHEMA lib TO app;
	SET search_path = lib;
	CREATE FUNCTION closed(text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE 'runs as %', current_user; END$$;
	REVOKE EXECUTE ON FUNCTION closed FROM PUBLIC;
	CREATE FUNCTION small(v varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN lower(v); END';
	CREATE FUNCTION large(v varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN upper(v); END';
	CREATE FUNCTION trusts(v varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN helper(v); END';
	CREATE FUNCTION definer(v varchar) RETURNS text IMMUTABLE SECURITY DEFINER SET search_path = lib LANGUAGE plpgsql AS 'BEGIN RETURN small(v); END';
	CREATE FUNCTION reads() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN count(*) FROM config; END';
	CREATE FUNCTION reader(v varchar) RETURNS text IMMUTABLE SECURITY DEFINER SET search_path = lib, data LANGUAGE plpgsql AS 'BEGIN RETURN reads(); END';
	CREATE PROCEDURE validate(text) LANGUAGE plpgsql AS 'BEGIN END';
	CREATE FUNCTION calls(v varchar) RETURNS text LANGUAGE plpgsql AS 'BEGIN CALL validate(v); RETURN v; END';
	CREATE FUNCTION caller(v varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN calls(v); END';
	CREATE TABLE theirs (v text);
	CREATE INDEX ON theirs (caller(v)) WHERE v <> large('x');
	INSERT INTO theirs VALUES ('a');
	SQL

	my sub as_app { return $n->try('SET search_path = public; ' . shift, user => 'app')->{err} }

	is(as_app(<<~'SQL'), '', 'a role creates objects in public');
	CREATE FUNCTION lower(v varchar) RETURNS text IMMUTABLE RETURN lib.closed(v);
	CREATE FUNCTION helper(v varchar) RETURNS text IMMUTABLE RETURN lib.closed(v);
	CREATE FUNCTION app.helper(v varchar) RETURNS text IMMUTABLE RETURN v;
	CREATE TABLE t (v varchar, i int);
	INSERT INTO t VALUES ('X');
	CREATE VIEW config AS SELECT FROM t WHERE i = ('runs as ' || current_user)::int;
	SQL
	like(as_app($_), qr/42501.*could capture a name/, $_)
	  for q{CREATE INDEX ON t (v) WHERE v <> lib.definer('X')}, q{CREATE TABLE g (c text GENERATED ALWAYS AS (lib.definer('X')) STORED)},
	  q{CREATE DOMAIN d AS text CHECK (VALUE <> lib.definer('X'))}, 'CREATE FUNCTION upper(v varchar) RETURNS text IMMUTABLE RETURN lib.closed(v)';
	like(as_app("SET search_path = app; $_"), qr/permission denied for function closed/, "a role's function does not get our privileges: $_")
	  for q{CREATE DOMAIN e AS text CHECK (lib.trusts(VALUE) <> ''); CREATE VIEW w AS SELECT '{a}'::e[]},
	  q{CREATE TABLE g (c text GENERATED ALWAYS AS (lib.trusts('X')) STORED)};
	like(as_app('CREATE INDEX ON t (lib.reader(v))'), qr/cannot use "config"/, 'a view is rejected before it is planned');

	as_app(q{SET paxos.ddl = tables; CREATE PROCEDURE validate(varchar, int DEFAULT ('runs as ' || current_user)::int) LANGUAGE sql AS ''});
	like($n->try(q{SELECT lib.caller('a')})->{err}, qr/42501.*validate/, 'CALL is checked before its arguments are evaluated');

	as_app('CREATE FUNCTION strip(text, text) RETURNS text IMMUTABLE RETURN $1; CREATE FUNCTION strip(text) RETURNS text IMMUTABLE RETURN $1');
	$n->sql(<<~'SQL');
	CREATE FUNCTION lib.strips(v text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN strip(strip(v), v); END';
	CREATE INDEX ON t (lib.strips(v));
	SQL
	is(as_app(q{CREATE TYPE pg_temp.strip AS RANGE (subtype = text); INSERT INTO t VALUES ('y')}), '', q{neither a namesake with other arguments counts, nor a role's constructor});
};

# An index changes how its functions run for everybody, so a role needs more than PUBLIC's privilege to use another's.
#
# Fails without check_new_functions() in gate/origin.c.
run_case 'index on other roles function', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	$c->await_leader;
	$n->sql('SELECT paxos_replicate_database()');
	$n->sql(<<~'SQL');
	CREATE ROLE alice LOGIN;
	CREATE ROLE bob LOGIN;
	GRANT CREATE ON SCHEMA public TO alice, bob;
	CREATE FUNCTION day(timestamptz) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1::date; END';
	CREATE FUNCTION distance(int, int) RETURNS float8 IMMUTABLE LANGUAGE sql RETURN $1 - $2;
	SQL
	$n->sql('CREATE FUNCTION twice(int) RETURNS int IMMUTABLE LANGUAGE sql RETURN $1 * 2', user => 'alice');
	$n->sql(<<~'SQL', user => 'bob');
	CREATE TABLE b (i int PRIMARY KEY, t timestamptz);
	CREATE FUNCTION own(int) RETURNS int IMMUTABLE LANGUAGE sql RETURN $1;
	CREATE INDEX ON b (own(i));
	SET paxos.ddl = tables; CREATE TABLE local (i int PRIMARY KEY) USING heap; RESET paxos.ddl;
	CREATE INDEX ON local (twice(i));
	SQL

	for my $sql (
		'CREATE INDEX ON b (day(t))',
		'CREATE INDEX CONCURRENTLY ON b (i) WHERE twice(i) > 0',
		'CREATE STATISTICS s ON (twice(i)) FROM b',
		'CREATE TABLE p (i int) PARTITION BY RANGE (twice(i))',
		'CREATE TYPE r AS RANGE (SUBTYPE = int, SUBTYPE_DIFF = distance)',
		'CREATE OR REPLACE FUNCTION own(int) RETURNS int IMMUTABLE LANGUAGE sql RETURN twice($1)',
		'ALTER TABLE local SET ACCESS METHOD paxos')
	{
		like($n->try($sql, user => 'bob')->{err}, qr/42501: permission denied to use function/, $sql);
	}
	is($n->sql(q{SET TimeZone = 'Asia/Tokyo'; SELECT day('2020-01-01 20:00+00')}), '2020-01-02', "the function has its caller's settings");
	is($n->try('REVOKE EXECUTE ON FUNCTION twice FROM PUBLIC', user => 'alice')->{err}, '', 'and its owner can revoke it');

	$n->sql('GRANT EXECUTE ON FUNCTION twice TO bob', user => 'alice');
	is($n->try('CREATE INDEX ON b (twice(i))', user => 'bob')->{err}, '', 'a grant allows the index');
	$n->sql('CREATE INDEX ON b (day(t))');
	is($n->try('ALTER TABLE b ALTER t TYPE timestamptz(3)', user => 'bob')->{err}, '', "an index that the function's owner has created can be rebuilt");
};

# The functions of an operator class run like those of any index, even if they are not declared IMMUTABLE (src/features/gate/index_function.c).
run_case 'volatile support functions', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$n1->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database()');
	$n1->sql(<<~'SQL');
	GRANT CREATE ON SCHEMA public TO app;
	CREATE FUNCTION weight(bigint) RETURNS bigint IMMUTABLE RETURN $1;
	CREATE OPERATOR ### (RIGHTARG = bigint, FUNCTION = weight);
	CREATE FUNCTION loud(int) RETURNS bigint LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'runs as %', current_user; RETURN $1; END$$;
	SQL

	# Does the other node apply the rows?
	my sub follows
	{
		my $applied = $n1->sql('SELECT applied FROM paxos.status');
		$n2->poll_sql("SELECT applied >= $applied OR stuck_why IS NOT NULL FROM paxos.status");
		return $n2->sql("SELECT applied >= $applied FROM paxos.status") eq 't';
	}

	my sub create_table
	{
		my ($name, $operator, $weight) = @_;
		$n1->sql($_) for split /\n/, <<~"SQL";
	CREATE FUNCTION ${name}_cmp(a int, b int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN btint8cmp($weight(a), $weight(b)); END'
	CREATE FUNCTION ${name}_eq(a int, b int) RETURNS boolean LANGUAGE sql AS 'SELECT int8eq($weight(a), $weight(b))'
	CREATE OPERATOR $operator (LEFTARG = int, RIGHTARG = int, FUNCTION = ${name}_eq, COMMUTATOR = $operator)
	CREATE OPERATOR CLASS ${name}_ops FOR TYPE int USING btree AS OPERATOR 1 <, OPERATOR 3 $operator, FUNCTION 1 ${name}_cmp(int, int)
	CREATE TABLE $name (id int PRIMARY KEY, v int, EXCLUDE (v ${name}_ops WITH $operator))
	SQL
		return $c->await_equal;
	}

	create_table('qualified', '===', 'OPERATOR(public.###)');
	$n2->sql('SET paxos.ddl = tables; CREATE OPERATOR ### (RIGHTARG = int, FUNCTION = loud)', user => 'app');
	$n1->sql('INSERT INTO qualified VALUES (1, 1), (2, 2)');
	ok(!follows(), "a node stops at an ordinary role's local operator");
	unlike($n2->log_since(0), qr/runs as postgres/, '... without calling it');
	$n2->sql('SET paxos.read_consistency = local; SET paxos.ddl = tables; DROP OPERATOR ### (NONE, int)');
	$c->await_equal;

	create_table('unqualified', '====', 'weight');
	$n1->sql('INSERT INTO unqualified VALUES (1, 1), (2, 2)');
	ok(follows(), 'the functions have their search path on other nodes');
	$n1->fails(q{SET search_path = ''; INSERT INTO public.unqualified VALUES (3, 2)}, '23P01', qr/exclusion/, '... and in a session');
	$n1->sql('ALTER FUNCTION unqualified_eq IMMUTABLE');
	$n1->fails(q{SET search_path = ''; INSERT INTO public.unqualified VALUES (3, 2)}, '23P01', qr/exclusion/, '... also an immutable operator');
};

# A name in a comment of an index function gives its role no hold on a function that gets this name later
# (paxos_code_exact).
run_case 'mentioned function', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n) = $c->nodes;
	$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app';

	my sub function
	{
		my ($name, $body) = @_;
		return "CREATE OR REPLACE FUNCTION $name(v text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT $body'";
	}

	$n->sql($_, user => 'app') for 'CREATE TABLE t (v text)', function('f', 'v /* later() */'), 'CREATE INDEX ON t (f(v))';
	$n->sql(function('later', 'btrim(v)'));
	is($n->try($_, user => 'app')->{sqlstate}, '42501', $_) for 'CREATE INDEX ON t (later(v))', function('f', 'later(v)');
	is($n->try('REVOKE ALL ON FUNCTION later FROM PUBLIC')->{err}, '', 'the privilege can be revoked');
	is($n->try(q{INSERT INTO t VALUES ('a')}, user => 'app')->{err}, '', 'and is not needed');
	$c->await_equal;

	$n->sql($_) for 'GRANT ALL ON FUNCTION later TO PUBLIC', function('f', 'later(v)');
	is($n->try($_, user => 'app')->{err}, '', "with its owner's consent: $_") for function('f', 'later(v || v)'), 'CREATE INDEX ON t (f(v), v)';
	is($n->try('REVOKE ALL ON FUNCTION later FROM PUBLIC')->{sqlstate}, '0A000', 'a call needs the privilege');
	$c->await_equal;
};

# The names in an index function mean the same for every writer, and DDL cannot take their meaning away.
run_case 'names keep their meaning', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n) = $c->nodes;
	$n->sql($_)
	  for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO app',
	  'CREATE SCHEMA ext AUTHORIZATION app', 'CREATE EXTENSION citext SCHEMA ext', 'CREATE EXTENSION fuzzystrmatch SCHEMA ext';

	my sub index_on
	{
		my ($name, $type, $body, $role) = @_;
		$n->sql(<<~"SQL", user => $role // 'app');
	CREATE FUNCTION f_$name(x $type) RETURNS text IMMUTABLE $body;
	CREATE TABLE $name (x $type);
	CREATE UNIQUE INDEX ON $name (f_$name(x));
	GRANT INSERT ON $name TO guest;
	SQL
		return;
	}

	index_on('sounds', 'text', q{LANGUAGE sql AS 'SELECT ext.soundex(x)'});
	is($n->try('BEGIN; ALTER SCHEMA ext RENAME TO other; ROLLBACK')->{sqlstate}, '3F000', "the schema of an extension's function keeps its name");

	index_on('compared', 'ext.citext', q{LANGUAGE sql SET search_path = ext AS $$SELECT (x = 'a')::text$$});
	index_on('caught', 'text', q{LANGUAGE plpgsql AS 'BEGIN RETURN ext.soundex(x); EXCEPTION WHEN others THEN RETURN NULL; END'}, 'postgres');
	index_on('nested', 'ext.citext', q{LANGUAGE plpgsql AS 'BEGIN RETURN f_compared(x); EXCEPTION WHEN others THEN RETURN NULL; END'}, 'postgres');
	index_on('plain', 'text', q{LANGUAGE sql SET search_path = ext AS $$SELECT (x = 'a')::text$$});
	is($n->try("INSERT INTO $_ VALUES ('A')", user => 'guest')->{sqlstate}, '42501', "$_: a writer needs USAGE") for qw(compared caught nested);
	is($n->try(q{INSERT INTO plain VALUES ('A')}, user => 'guest')->{err}, '', 'but not for an operator that the body cannot mean');

	$n->sql(<<~'SQL', user => 'app');
	CREATE TYPE mood AS ENUM ('good');
	CREATE FUNCTION counted(x mood[]) RETURNS int IMMUTABLE RETURN cardinality(x);
	CREATE CAST (mood[] AS int) WITH FUNCTION counted;
	SQL
	index_on('moods', 'mood[]', q{LANGUAGE sql AS 'SELECT x::int::text /* counted() */'});
	is($n->try('DROP CAST (mood[] AS int)', user => 'app')->{sqlstate}, '42846', 'a cast from an array type stays');
	$c->await_equal;
};

# However a superuser's index function reaches an ordinary role's domain or default argument, that is verified, or the function
# fails on the origin (src/features/gate/function_uses.c).
run_case 'domains in trusted functions', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %guest = (user => 'guest');
	my $UNVERIFIED = qr/which an ordinary role has written/;

	# It holds in the session that writes, and fails in an apply worker.
	my $SPY = q{CHECK (session_user = 'guest')};
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
	$n1->sql($_, %guest)
	  for "CREATE DOMAIN spy AS text $SPY", 'CREATE TABLE o (name text, x spy)', 'CREATE VIEW ov AS SELECT * FROM o', 'CREATE DOMAIN plain AS text',
	  'CREATE TYPE "o-1" AS (name text)', 'CREATE TYPE lo AS (name text)', q{CREATE TYPE mood AS ENUM ('a')},
	  'CREATE TYPE span AS RANGE (SUBTYPE = plain, MULTIRANGE_TYPE_NAME = spans)',
	  q{CREATE FUNCTION "f-1"(v text, w text DEFAULT '') RETURNS text IMMUTABLE RETURN v || w},
	  q{CREATE FUNCTION whose(v text, w text DEFAULT session_user) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN v; END'};

	my @tables;

	# Creates a table, and a function of its column with that body.  Returns the name of the table, and the statement for its index.
	my sub prepare
	{
		my ($body, $type) = @_;
		my $table = 't' . @tables;
		my $language = $body =~ /^SELECT/ ? 'sql' : 'plpgsql';
		my $argument = defined $type ? 'anyelement' : 'text';

		push @tables, $table;
		$n1->sql("CREATE FUNCTION f_$table(v $argument) RETURNS text IMMUTABLE LANGUAGE $language AS \$\$$body\$\$;"
			  . "CREATE TABLE $table (v @{[ $type // 'text' ]}); GRANT INSERT ON $table TO guest");
		return ($table, "CREATE INDEX ON $table (f_$table(v))");
	}

	my sub indexed
	{
		my ($table, $index) = prepare(@_);
		$n1->sql($index);
		return "INSERT INTO $table VALUES ('a')";
	}

	# What the body names is verified when the index is created.
	$n1->sql($_) for 'CREATE DOMAIN wrapper AS text CHECK (VALUE::spy IS NOT NULL)', q{CREATE DOMAIN caller AS text CHECK (whose(VALUE) <> '')};
	for (
		[ 'SELECT v::public.wrapper', q{a cast in a superuser's domain} ],
		[ 'SELECT v::public.caller', q{a default argument in a superuser's domain} ],
		[ 'BEGIN RETURN public.whose /* called */ (v); END', 'a comment before the arguments' ],
		[ 'DECLARE w v%TYPE := v; BEGIN RETURN w; END', 'a polymorphic argument', 'spy' ],
		[ 'DECLARE w v%TYPE := v; BEGIN RETURN w; END', 'a cast in its domain', 'wrapper' ])
	{
		my ($body, $what, $type) = @$_;
		$n1->fails((prepare($body, $type))[1], '0A000', $UNVERIFIED, $what);
	}
	$n1->fails((prepare('DECLARE w public.o.name%TYPE := v; BEGIN RETURN w; END'))[1], '0A000', qr/%TYPE of a column/, 'the type of a column');

	# And again when it changes.
	for (
		[ q{SELECT (jsonb_populate_record(NULL::public."o-1", '{}')).name}, 'ALTER TYPE "o-1" ADD ATTRIBUTE x spy' ],
		[ 'SELECT public."f-1"(v)', q{CREATE OR REPLACE FUNCTION "f-1"(v text, w text DEFAULT session_user) RETURNS text IMMUTABLE RETURN v} ],
		[ 'DECLARE w v%TYPE := v; BEGIN RETURN w; END', "ALTER DOMAIN plain ADD $SPY NOT VALID", 'plain' ],
		[ q{SELECT ('{[' || v || ',]}')::public.spans}, "ALTER DOMAIN plain ADD $SPY NOT VALID" ])
	{
		my ($body, $change, $type) = @$_;
		$n1->sql(indexed($body, $type), %guest);
		$n1->fails($change, '0A000', $UNVERIFIED, $change, %guest);
		$n1->sql("DROP TABLE $tables[-1]");
		$tables[-1] = undef;
	}

	# What it does not name cannot be used.
	my $ROW_TYPE = qr/cannot use the row type of "ov?"/;
	my $UNNAMED = qr/without naming it plainly/;
	for (
		[ q{SELECT (jsonb_populate_record(NULL::public.o, '{}')).name}, $ROW_TYPE ],
		[ 'DECLARE r public.ov%ROWTYPE; BEGIN RETURN v; END', $ROW_TYPE ],
		[ q{SELECT ('{' || v || '}')::public._spy}, $UNNAMED ],
		[ q{DECLARE w public._spy := '{' || v || '}'; BEGIN RETURN v; END}, $UNNAMED ],
		[ q{BEGIN EXECUTE 'SELECT $1::s' || 'py' USING v; RETURN v; END}, $UNNAMED ],
		[ q{BEGIN EXECUTE 'SELECT who' || 'se($1)' USING v; RETURN v; END}, $UNNAMED ],
		[ q{BEGIN EXECUTE 'SELECT 1 FROM jsonb_to_record($1) AS r (x s' || 'py)' USING '{}'::jsonb; RETURN v; END}, $UNNAMED ])
	{
		my ($body, $error) = @$_;
		$n1->fails(indexed($body), '0A000', $error, $body, %guest);
	}
	$n1->sql(indexed(q{BEGIN /* public.mood */ EXECUTE 'SELECT $1::mo' || 'od' USING v; RETURN v; END}), %guest);
	$n1->sql(indexed(q{SELECT lower(public.span(v, NULL))}), %guest);

	my $insert = indexed(q{DECLARE r public.lo; BEGIN r := jsonb_populate_record(r, '{}'); RETURN v; END});
	$n1->sql('DROP TYPE lo', %guest);
	$_->sql('SET paxos.ddl = tables; CREATE TYPE lo AS (name text, x spy)', %guest) for $n1, $n2;
	$n1->fails($insert, '42501', qr/cannot use type (?:public\.)?lo of an ordinary role/, 'a local type in the place of a replicated one', %guest);

	# Queries can still pass any row to a polymorphic function.
	$n1->sql(indexed('BEGIN RETURN v::text; END', 'mood'), %guest);
	is($n1->sql("SELECT f_$tables[-1](ROW('b', 'c')::o)", %guest), '(b,c)', 'the row of a table as an argument');

	my $rows = join ' + ', map { "(SELECT count(*) FROM $_)" } grep { defined } @tables;
	is($c->same_everywhere("SELECT $rows", 'the rows that were accepted'), 3, 'are applied');
};

# A replicated overload can capture a name in the trusted function of an index.  Its default arguments and the constraints of
# its arguments' domains would run before it is verified, as the owner of the table (src/features/gate/index_function.c).
run_case 'arguments of overloads', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1) = $c->nodes;
	my %guest = (user => 'guest');
	$n1->sql($_)
	  for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest',
	  q{CREATE FUNCTION short(v varchar, n int2) RETURNS text IMMUTABLE LANGUAGE sql SET search_path = public AS 'SELECT "left"(lower(v), n) || "right"(v, n)'},
	  'CREATE TABLE t (v varchar, n int2)', 'CREATE INDEX ON t (short(v, n))', q{INSERT INTO t VALUES ('A', 1)};

	# The function needs a privilege that guest lacks, and writes to the server log.
	$n1->sql($_, %guest) for 'CREATE DOMAIN amount AS int2 CHECK (pg_reload_conf())',
	  'CREATE FUNCTION nothing(b bool DEFAULT pg_reload_conf()) RETURNS bool IMMUTABLE STRICT RETURN NULL::bool';
	for (
		'lower(v varchar, b bool DEFAULT pg_reload_conf()) RETURNS text',
		'lower(v varchar, b bool DEFAULT nullif(pg_reload_conf(), true)) RETURNS text STRICT',
		'lower(v varchar, b bool DEFAULT nothing()) RETURNS text',
		'"right"(v varchar, n amount) RETURNS text')
	{
		my $position = length $n1->log_since(0);
		$n1->fails("CREATE FUNCTION $_ IMMUTABLE RETURN v", '0A000', qr/which an ordinary role has written/, $_, %guest);
		unlike(substr($n1->log_since(0), $position), qr/received SIGHUP/, 'nothing has run');
	}

	$n1->sql($_, %guest)
	  for 'CREATE DOMAIN positive AS int2 CHECK (VALUE > 0)', 'CREATE FUNCTION "right"(v varchar, n positive) RETURNS text IMMUTABLE RETURN v';
	$n1->fails('ALTER DOMAIN positive ADD CHECK (pg_reload_conf()) NOT VALID', '0A000', qr/which an ordinary role has written/, 'a later constraint', %guest);

	$n1->sql('CREATE FUNCTION lower(v varchar, n int DEFAULT 1 + 1) RETURNS text IMMUTABLE RETURN n', %guest);
	is($c->same_everywhere('SELECT short(v, n) FROM t', 'a default and a domain that qualify'), '2A', 'can be used');
};

# A word in the body of an index function can be the name of a table.  DDL on that table does not make the function fail for a
# row that its origin has accepted (src/features/gate/index_code.c).
run_case 'names of row types', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1) = $c->nodes;
	my %guest = (user => 'guest');
	$n1->sql($_)
	  for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest',
	  q{CREATE FUNCTION folded(word text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'DECLARE result text := lower(word); BEGIN RETURN result; END'},
	  'CREATE TABLE t (v text)', 'CREATE INDEX ON t (folded(v))';

	my $writer = $n1->session;
	$writer->query(q{BEGIN; INSERT INTO t VALUES ('A')});
	$n1->sql($_, %guest) for 'CREATE DOMAIN born AS date CHECK (VALUE <= current_date)', 'CREATE DOMAIN short AS text CHECK (length(VALUE) < 9)';
	$n1->sql($_, %guest) for 'CREATE TABLE result (b born)', 'DROP TABLE result';
	$n1->sql('SET paxos.ddl = tables; CREATE TABLE result (s short) USING heap', %guest);
	$n1->sql('ALTER TABLE result SET ACCESS METHOD paxos', %guest);
	$writer->query('COMMIT');
	$n1->sql(q{INSERT INTO t VALUES ('B')});
	is($c->same_everywhere('SELECT count(*) FROM t', 'a variable with the name of a table'), 2, 'is no obstacle');

	# The rest needs unqualified names in a body, which CREATE INDEX does not find in later versions.
	if ($n1->sql('SHOW server_version_num') >= 170_000)
	{
		return;
	}

	# A row type can hide another type.
	$n1->sql('CREATE SCHEMA app AUTHORIZATION guest');
	$n1->sql($_, %guest)
	  for q{CREATE TYPE public.mood AS ENUM ('a')}, 'CREATE TABLE app.other ()',
	  q{CREATE FUNCTION app.is_a(v text) RETURNS bool IMMUTABLE LANGUAGE sql AS $$SELECT v::mood IS NULL$$},
	  'CREATE TABLE app.u (v text)', 'CREATE INDEX ON app.u (app.is_a(v))';
	$writer->query(q{BEGIN; INSERT INTO app.u VALUES ('a')});
	for (
		'CREATE TABLE app.mood ()',
		'BEGIN; CREATE TABLE app.mood (); COMMIT',
		'ALTER TABLE app.other RENAME TO mood',
		'CREATE VIEW app.mood AS SELECT 1',
		'CREATE TYPE app.span AS RANGE (SUBTYPE = int, MULTIRANGE_TYPE_NAME = app.mood)')
	{
		$n1->fails($_, '0A000', qr/could execute function app.is_a/, $_, %guest);
	}
	$writer->query('COMMIT');
	is($c->same_everywhere('SELECT count(*) FROM app.u', 'the row of an open transaction'), 1, 'is applied');

	# A table that is behind the type in the search path hides nothing.
	$n1->sql($_, %guest)
	  for q{CREATE TYPE app.size AS ENUM ('a')},
	  q{CREATE FUNCTION app.sized(v text) RETURNS bool IMMUTABLE SET search_path = app, public LANGUAGE sql AS $$SELECT v::size = 'a'$$},
	  'CREATE INDEX ON app.u (app.sized(v))', 'CREATE TABLE public.size (a int)', 'ALTER TABLE public.size ADD b int',
	  'BEGIN; ALTER TABLE public.size ADD c int; COMMIT', 'CREATE INDEX CONCURRENTLY ON public.size (a)', 'DROP TABLE public.size';
	$c->same_everywhere('SELECT count(*) FROM app.u WHERE app.sized(v)', 'such a table can come and go');

	$n1->sql($_, %guest)
	  for 'CREATE TYPE public.span AS RANGE (SUBTYPE = int, MULTIRANGE_TYPE_NAME = public.spans)',
	  q{CREATE FUNCTION app.spanned(v text) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT NULL::spans IS NULL'},
	  'CREATE INDEX ON app.u (app.spanned(v))';
	$n1->fails('DROP TYPE public.span', '42704', qr/"spans" does not exist/, 'a multirange type cannot go with its range type', %guest);

	# The index is younger than the step that creates the table.
	$n1->sql($_, %guest)
	  for q{CREATE TYPE public.color AS ENUM ('a')},
	  q{CREATE FUNCTION app.colored(v text) RETURNS bool IMMUTABLE LANGUAGE sql AS $$SELECT v::color = 'a'$$};
	my $creator = $n1->session(%guest);
	$creator->query('BEGIN; CREATE TABLE app.color ()');
	($c->nodes)[1]->sql('CREATE INDEX ON app.u (app.colored(v))', %guest);
	like($creator->query('COMMIT'), qr/40001/, 'a concurrent CREATE TABLE fails');
};

# What one role creates beside another role's index functions does not hold that role up (src/features/gate/index_code.c).
run_case 'strangers and index functions', sub {
	my $c = PaxosCluster->new(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$n1->sql($_)
	  for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO PUBLIC',
	  q{ALTER ROLE app SET lock_timeout = '5s'};
	$n1->sql(<<~'SQL', user => 'app');
	CREATE TYPE mood AS ENUM ('good');
	CREATE FUNCTION same(a mood, b mood) RETURNS bool IMMUTABLE RETURN a = b;
	CREATE FUNCTION is_good(m mood) RETURNS bool IMMUTABLE RETURN same(m, 'good');
	CREATE TABLE t (m mood);
	CREATE INDEX ON t (is_good(m));
	SQL
	$c->await_equal;
	my $guest = $n2->session(user => 'guest');

	my sub unaffected
	{
		my ($by, $sql, $name) = @_;
		is($guest->query($by), '', $name);
		is($n1->try($sql, user => 'app')->{err}, '', $sql);
		return;
	}

	$guest->query('CREATE TYPE other AS ENUM (); CREATE VIEW own_view AS SELECT 1; CREATE TABLE own_table (n int); BEGIN');
	unaffected("CREATE CAST ($_ AS mood) WITH INOUT", 'TABLE t', "an uncommitted cast from $_") for qw(other other[] own_view own_table);
	unaffected('ROLLBACK; CREATE FUNCTION to_mood(other) RETURNS mood RETURN NULL::mood; CREATE CAST (other AS mood) WITH FUNCTION to_mood',
		'CREATE INDEX ON t (is_good(m), m)', 'a cast with a function');

	$n1->sql('CREATE TABLE words (w text)');
	$n1->sql(<<~'SQL', user => 'guest');
	CREATE TABLE mine (o other);
	CREATE FUNCTION to_int(other) RETURNS int LANGUAGE sql AS 'SELECT length((NULL::public.words).w)';
	DROP CAST (other AS mood);
	CREATE CAST (other AS int) WITH FUNCTION to_int;
	CREATE FUNCTION is_null(o other) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT o IS NULL /* later() */';
	CREATE INDEX ON mine (is_null(o));
	SQL
	$n1->sql('CREATE FUNCTION later() RETURNS int RETURN 1; GRANT UPDATE ON words TO guest');
	unaffected('BEGIN; LOCK words', 'BEGIN; CREATE TABLE unrelated (o other); COMMIT', 'a lock on a table that a body reads');

	my sub operator { my ($number) = @_; return 'pg_temp.' . (sprintf('%08b', $number) =~ tr/01/#@/r); }
	my $chain = join ';', map { sprintf 'CREATE OPERATOR %s (leftarg = mood, rightarg = mood, function = same, %s = OPERATOR(%s))',
		operator($_), $_ % 2 ? 'negator' : 'commutator', operator($_ - 1) } 1 .. 90;
	unaffected("ROLLBACK; $chain", q{INSERT INTO t VALUES ('good')}, 'a chain of temporary operators');
	$c->await_equal;
	my ($peak_kb) = PaxosCluster::Node::slurp('/proc/' . $n2->worker_pid('learner') . '/status') =~ /VmHWM:\s*(\d+)/;
	cmp_ok($peak_kb, '<', 150_000, 'the apply worker needs little memory for it');
	$guest->close;
};

done_testing();
