# An overload or a conversion does not capture a call in a stored definition.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# A new parent, OF type or cast must not change what a stored definition means to a node that joins
# (src/features/ddl/bindings/stored_call.c, src/features/ddl/bindings/loadable.c).
run_case 'new conversions', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database()');
	$n1->sql('GRANT CREATE ON SCHEMA public TO app');

	# ---- An overload and a conversion together capture a call.  In the statements, % is the name of the case.
	my %cases = (
		typed => [ 'CREATE TYPE %_p AS (a int)', 'ALTER TABLE %_t OF %_p' ],
		child => [ 'CREATE TABLE %_p (a int)', 'ALTER TABLE %_t INHERIT %_p' ],
		partition => [ 'CREATE TABLE %_p (a int) PARTITION BY LIST (a)', 'ALTER TABLE %_p ATTACH PARTITION %_t DEFAULT' ],
		cast => [ 'CREATE TYPE %_p AS (a int)', 'CREATE CAST (%_t AS %_p) WITH INOUT AS IMPLICIT' ]);
	my ($one, $other) = map { $_->session(%app) } $n1, $n2;
	$other->query(q{SET lock_timeout = '300ms'});
	my @views;
	for my $kind (sort keys %cases)
	{
		for my $order (qw(serial overload_open conversion_open))
		{
			my $name = "${kind}_$order";
			my ($target, $conversion, $table, $view, $overload) = map { s/%/$name/gr } @{ $cases{$kind} },
			  'CREATE TABLE %_t (a int); INSERT INTO %_t VALUES (1)',
			  q{CREATE FUNCTION %_f(anyelement, anycompatible) RETURNS text LANGUAGE sql AS $$SELECT 'original'$$;
				CREATE VIEW % AS SELECT %_f(t, 1) FROM %_t t},
			  q{CREATE FUNCTION %_f(%_p, int) RETURNS text LANGUAGE sql AS $$SELECT 'overload'$$};
			$n1->sql("$target; $table", %app);
			$n1->sql($view);
			push @views, $name;
			if ($order eq 'serial')
			{
				$n1->sql($overload, %app);
				$n1->fails($conversion, '0A000', qr/would invalidate/, $conversion, %app);
				is($n1->try("DROP FUNCTION ${name}_f(${name}_p, int); $conversion", %app)->{err}, '', '... but not without the overload');
				next;
			}
			my ($first, $second) = $order eq 'overload_open' ? ($overload, $conversion) : ($conversion, $overload);
			is($one->query("BEGIN; $first"), '', "$name: one statement is harmless");
			like($other->query($second) . $one->end, qr/ERROR:  (40001|55P03)/, '... and a concurrent one conflicts with it');
		}
	}
	$_->close for $one, $other;

	# ---- Stored conversions
	$n1->sql(<<~'SQL', %app);
	CREATE TYPE c AS (a int);
	CREATE TYPE d AS (a int);
	CREATE TABLE typed OF c;
	CREATE VIEW converts AS SELECT (typed::c).a FROM typed;
	CREATE TYPE mood AS ENUM ('a');
	SQL
	$n1->fails('ALTER TABLE typed OF d', '0A000', qr/converts a row/, 'another OF type', %app);
	$n1->fails('ALTER TABLE typed ADD CHECK ((typed::c).a > 0)', '0A000', qr/cannot convert the row/, 'a conversion in a constraint', %app);
	$n1->fails("CREATE CAST ($_) WITH INOUT", '42501', qr/replace the conversion/, "a cast of $_", %app) for 'typed AS c', 'mood[] AS text[]';
	is($n1->try('CREATE CAST (mood AS text) WITH INOUT AS IMPLICIT', %app)->{err}, '', 'a cast that converts as before');

	# ---- Not even a superuser's cast may replace one.
	$n1->sql(<<~'SQL');
	CREATE TYPE color AS ENUM ('a');
	CREATE TABLE shown (one color, many color[]);
	CREATE FUNCTION show(color) RETURNS text RETURN $1::text;
	SQL
	for ([ 'one::text', '(color AS text) WITH FUNCTION show' ], [ 'many::varchar[]', '(color[] AS varchar[]) WITH INOUT' ])
	{
		my ($view, $cast) = ("CREATE VIEW shows AS SELECT $_->[0] FROM shown", "CREATE CAST $_->[1]");
		$n1->sql("DROP VIEW IF EXISTS shows; $view");
		$n1->fails($cast, '0A000', qr/without the cast/, "$cast after a view");
		is($n1->try("DROP VIEW shows; $cast; $view")->{err}, '', '... but before it');
	}

	PaxosSchema::same_after_snapshot($c);
	is($n2->sql(join ' UNION ', map { "TABLE $_" } @views), 'original', 'and its views call the same functions');
};

# An overload must not capture any name that a definition looks up by the types of its arguments (src/features/ddl/bindings/call.c).
run_case 'captured names', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1) = $c->nodes;
	$n1->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database()');
	$n1->sql('GRANT CREATE ON SCHEMA public TO app; CREATE EXTENSION citext');

	# A definition, the operator that an overload for its domain could capture, and any other type of its left operand.
	# In the statements, % is the name of the case.
	my %cases = (
		rows => [ 'CREATE VIEW %_v AS SELECT (a, a) < (b, b) FROM %_t', '<' ],
		sort => [ 'CREATE VIEW %_v AS SELECT a FROM %_t ORDER BY a USING ~<~', '~<~' ],
		frame => [ 'CREATE VIEW %_v AS SELECT rank() OVER (ORDER BY a USING ~<~) FROM %_t', '~<~' ],
		aggregate => [ 'CREATE VIEW %_v AS SELECT array_agg(a ORDER BY a USING ~<~) FROM %_t', '~<~' ],
		exclusion => [ 'ALTER TABLE %_t ADD EXCLUDE (a WITH =)', '=' ],
		expression => [ 'ALTER TABLE %_t ADD EXCLUDE ((id + 1) WITH =, id WITH =, (coalesce(a, b)) WITH =)', '=' ],
		subquery => [ 'CREATE VIEW %_v AS SELECT a IN (SELECT b FROM %_t) FROM %_t', '=', 'citext' ],
		subquery_row => [ 'CREATE VIEW %_v AS SELECT (a, a) < (SELECT b, b FROM %_t) FROM %_t', '<', 'citext' ],
		default_sort => [ 'CREATE VIEW %_v AS SELECT a FROM %_t ORDER BY a', '<' ]);
	for my $name (sort keys %cases)
	{
		my $left = $cases{$name}[2] // '%_d';
		my ($table, $definition, $function, $overload) = map { s/%/$name/gr }
		  'CREATE DOMAIN %_d AS citext; CREATE TABLE %_t (id int PRIMARY KEY, a %_d, b %_d)', $cases{$name}[0],
		  "CREATE FUNCTION %_f($left, %_d) RETURNS boolean RETURN true",
		  "CREATE OPERATOR $cases{$name}[1] (LEFTARG = $left, RIGHTARG = %_d, FUNCTION = %_f)";
		$n1->sql($_) for $table, $definition;
		$n1->sql($function, user => 'app');

		# In a row comparison, the conversion of the operands is part of the text.
		is($n1->try($overload, user => 'app')->{sqlstate}, $name =~ /^(rows|default_sort)$/ ? '00000' : '0A000', $definition);
	}

	$n1->sql(<<~'SQL');
	CREATE FUNCTION last(anyelement) RETURNS text LANGUAGE sql AS $$SELECT 'original'$$;
	CREATE FUNCTION combine(anyelement, anyelement) RETURNS anyelement LANGUAGE sql AS 'SELECT $1';
	CREATE FUNCTION undo(anyelement, anyelement) RETURNS anyelement STRICT LANGUAGE sql AS 'SELECT $1';
	CREATE FUNCTION moving(anyelement, int) RETURNS text LANGUAGE sql AS $$SELECT 'original'$$;
	CREATE AGGREGATE total(int) (SFUNC = int4pl, STYPE = int, FINALFUNC = last, COMBINEFUNC = combine,
		MSFUNC = int4pl, MINVFUNC = undo, MSTYPE = int, MFINALFUNC = moving, MFINALFUNC_EXTRA);
	CREATE FUNCTION step(anyelement, text) RETURNS anyelement LANGUAGE sql AS 'SELECT $1';
	CREATE FUNCTION pick(anyelement, date) RETURNS anyelement LANGUAGE sql AS 'SELECT $1';
	CREATE AGGREGATE ordered(date ORDER BY text) (SFUNC = step, STYPE = int, FINALFUNC = pick);
	SQL
	$n1->fails("CREATE FUNCTION $_ STRICT RETURN 0", '0A000', qr/would mean/, $_, user => 'app')
	  for (map { "$_ RETURNS text" } 'last(int)', 'moving(int, int)'),
	  map { "$_ RETURNS int" } 'combine(int, int)', 'undo(int, int)', 'step(int, text)', 'pick(int, date)';
	is($n1->try('CREATE FUNCTION last(date) RETURNS int RETURN 0', user => 'app')->{err}, '', 'an overload that captures nothing');

	# ---- Implicit casts that the text of a query does not show (src/features/ddl/bindings/common_type.c)
	$n1->sql(<<~'SQL');
	CREATE TYPE a AS ENUM ('1');
	CREATE TYPE b AS ENUM ('1');
	CREATE TABLE t (id int, a a, b b, v varchar, n numeric);
	CREATE CAST (a AS b) WITH INOUT AS IMPLICIT;
	CREATE CAST (a AS int) WITH INOUT AS IMPLICIT;
	CREATE VIEW ordinary AS SELECT id, v FROM t UNION SELECT n, 'x'::text FROM t UNION ALL VALUES (1, NULL), (2.5, 'y'::varchar), ('3', 'z'::name)
		UNION SELECT id, CASE v WHEN 'a' THEN v END FROM t FULL JOIN (SELECT 1::bigint AS id, ''::text AS v) u USING (id, v);
	SQL
	for my $query ('SELECT a FROM t UNION ALL SELECT b FROM t', 'SELECT ARRAY[a] FROM t UNION ALL SELECT ARRAY[b] FROM t', q{VALUES ('1'::a), ('1'::b)})
	{
		$n1->sql("CREATE VIEW v AS $query");
		$n1->fails('DROP CAST (a AS b)', '2BP01', qr/view (public\.)?v/, $query);
		$n1->fails('CREATE CAST (b AS a) WITH INOUT AS IMPLICIT', '0A000', qr/common type/, '... and the reverse cast');
		$n1->sql('DROP VIEW v');
	}
	$n1->sql('CREATE VIEW v AS SELECT CASE a WHEN id THEN 1 END FROM t');
	$n1->fails('CREATE CAST (a AS bigint) WITH INOUT AS IMPLICIT', '0A000', qr/ambiguous/, 'a second cast for a simple CASE');

	$n1->sql(<<~'SQL');
	CREATE TYPE c AS ENUM ('1');
	CREATE FUNCTION c_to_b(c) RETURNS b RETURN '1'::b;
	CREATE CAST (c AS b) WITH FUNCTION c_to_b AS IMPLICIT;
	CREATE VIEW w AS SELECT NULL::c UNION ALL SELECT NULL::b;
	SQL
	$n1->fails('DROP FUNCTION c_to_b CASCADE', '2BP01', qr/common type/, 'a cast that would go with its function');
	is($n1->try('DROP TYPE c CASCADE')->{sqlstate}, '00000', '... unless the view goes, too');

	PaxosSchema::same_after_snapshot($c);
};

# A call with the whole row of a table is bound as in PostgreSQL, and not to another role's polymorphic function
# (src/features/ddl/origin/statement.c).
run_case 'row overload', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest', <<~'END';
	CREATE SCHEMA app;
	CREATE TABLE t (id int PRIMARY KEY);
	CREATE FUNCTION app.ok(t) RETURNS bool IMMUTABLE RETURN true;
	CREATE FUNCTION app.both_ok(t, t) RETURNS bool IMMUTABLE RETURN true;
	CREATE OPERATOR app.=== (function = app.both_ok, leftarg = t, rightarg = t);
	CREATE FUNCTION nothing() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'
	END
	$n1->sql(<<~'END', user => 'guest');
	CREATE FUNCTION ok(anyelement) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT false';
	CREATE FUNCTION any_two(anyelement, anyelement) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT false';
	CREATE OPERATOR === (function = any_two, leftarg = anyelement, rightarg = anyelement)
	END

	my sub trigger { my ($when) = @_; return "CREATE TRIGGER g AFTER UPDATE ON t FOR EACH ROW WHEN ($when) EXECUTE FUNCTION nothing()" }
	for my $when ('ok(NEW)', 'NEW.ok', 'NEW === OLD')
	{
		$n1->sql('SET search_path = app, public; ' . trigger($when));
		like($n2->sql(q{SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE tgname = 'g'}), qr/app\./, "$when calls the function that takes the row");
		$n1->sql('DROP TRIGGER g ON t');
	}
	my $needs_table = qr/refers to a consensus table itself/;
	$n1->fails("SET search_path = app, public; $_", '0A000', $needs_table, $_) for 'ALTER TABLE t ADD CHECK (ok(t))', 'ALTER TABLE t ADD v int CHECK (ok(t))';
	is($n1->try(trigger('NEW IS DISTINCT FROM OLD AND any_two(NEW, OLD)'))->{err}, '', 'other calls with whole rows are allowed');

	$n1->sql($_) for <<~'END', 'CREATE DOMAIN app.row_of_u AS u; CREATE FUNCTION app.ok(app.row_of_u) RETURNS bool IMMUTABLE RETURN true';
	CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id);
	CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
	CREATE TABLE u (id int PRIMARY KEY);
	CREATE FUNCTION app.ok(p) RETURNS bool IMMUTABLE RETURN true
	END
	$n1->fails("SET search_path = app, public; $_", '42725', qr/not unique/, $_)
	  for trigger('ok(NEW)') =~ s/ON t/ON p1/r, 'ALTER TABLE p1 ADD CHECK (ok(p1))', 'ALTER TABLE u ADD CHECK (ok(u))';

	$n1->sql(q{CREATE FUNCTION app.digest(u[]) RETURNS text IMMUTABLE RETURN 'app'});
	$n1->sql('CREATE DOMAIN digest AS text', user => 'guest');
	$n1->fails(q{SET search_path = app, public; ALTER TABLE u ADD CHECK (digest(ARRAY[u]) <> '')},
		'0A000', $needs_table, 'nor does a call become a cast');

	$n1->sql(<<~'END', user => 'guest');
	CREATE FUNCTION tell() RETURNS bool IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE 'called by %', current_user; END$$;
	CREATE OR REPLACE FUNCTION ok(anyelement) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT public.tell()';
	CREATE FUNCTION ok_too(anyelement) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT public.tell()'
	END
	$n1->sql(<<~'END');
	ALTER TABLE t ADD ok_too bool;
	CREATE FUNCTION ok_too(t) RETURNS bool IMMUTABLE RETURN true;
	CREATE FUNCTION all_ok() RETURNS bool STABLE LANGUAGE plpgsql AS 'DECLARE r t; BEGIN RETURN ok(r); END';
	CREATE TABLE others PARTITION OF p DEFAULT
	END
	$n1->fails("SET search_path = app, public; ALTER TABLE t $_", '0A000', $needs_table, "the trial does not call the overload: $_")
	  for 'ADD CHECK (ok(t))', 'ADD CHECK (t.ok)', 'ADD CHECK ((t.*).ok)', 
	  'ADD EXCLUDE (id WITH =) WHERE (ok(t))', 'DROP ok_too, ADD CHECK (t.ok_too)';
	$n1->fails('SET search_path = app, public; CREATE TABLE p2 PARTITION OF p (EXCLUDE (id WITH =) WHERE (ok(p2))) FOR VALUES IN (2)',
		'42725', qr/not unique/, 'nor does that of a partition');
	is($n1->try("SET search_path = app, public; BEGIN; ALTER TABLE t $_")->{err}, '', "the overload does not disturb $_")
	  for 'ADD v bool DEFAULT all_ok()', 'ADD ok bool CHECK (t.ok)';

	my $guest = $n1->session(user => 'guest');
	is($guest->query(<<~'END'), '', 'a role has overloads that no call of another can mean');
	CREATE TEMP TABLE u ();
	CREATE FUNCTION pg_temp.row_to_json(pg_temp.u) RETURNS int LANGUAGE sql AS 'SELECT 1';
	CREATE FUNCTION pg_temp.row_to_json(public.u) RETURNS int LANGUAGE sql AS 'SELECT 1'
	END
	$n1->sql('CREATE FUNCTION app.row_to_json(u) RETURNS int RETURN 1');
	is($n1->try('ALTER TABLE u ADD CHECK (row_to_json(u) IS NOT NULL)')->{err}, '', 'they do not count');
	$guest->close;

	$n1->sql('SELECT paxos_unreplicate_database()');
	is($n1->try($_)->{err}, '', "the row can be cast to its own type: $_")
	  for 'DROP TRIGGER g ON t; ' . trigger('NEW::t IS DISTINCT FROM OLD::t'), 'ALTER TABLE t ADD CHECK (t::t IS NOT NULL)', 'ALTER TABLE t ADD CHECK (t::t::t IS NOT NULL)',
	  'ALTER TABLE t ADD w int CHECK (t::t IS NOT NULL)', 'CREATE POLICY whole ON t USING (t::t IS NULL)';
	$n1->sql('SET search_path = app, public; ' . trigger('ok(NEW)') =~ s/TRIGGER g/TRIGGER h/r);
	$n1->sql('SET search_path = app, public; CREATE POLICY mine ON t USING (ok(t))');
	PaxosSchema::same_after_snapshot($c);
};

# A node loads no snapshot in which another role's overload has captured a call (src/features/ddl/bindings/snapshot_calls.c).
run_case 'calls after snapshot', sub {
	my $c = PaxosCluster->new(nodes => 2, form => 0);
	my ($n1, $n2) = $c->nodes;
	$n1->sql('SELECT paxos_create_cluster(ARRAY[' . $c->members($n1) . '])');
	$n1->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database()');
	$n1->sql('GRANT CREATE ON SCHEMA public TO app; CREATE TABLE t (id int PRIMARY KEY, b boolean)');

	my %definitions = (
		in_view => 'CREATE VIEW v AS SELECT in_view(1)',
		in_default => 'ALTER TABLE t ALTER b SET DEFAULT in_default(1)',
		in_check => 'ALTER TABLE t ADD CHECK (in_check(id))',
		in_policy => 'CREATE POLICY p ON t USING (in_policy(id))',
		in_trigger => 'CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW WHEN (in_trigger(NEW.id)) EXECUTE FUNCTION suppress_redundant_updates_trigger()',
		in_domain => 'CREATE DOMAIN d AS int CHECK (in_domain(VALUE))',
		in_body => 'CREATE FUNCTION f() RETURNS boolean RETURN in_body(1)',
		in_aggregate => 'CREATE AGGREGATE a(int) (SFUNC = int4pl, STYPE = int, FINALFUNC = in_aggregate)');
	for my $name (sort keys %definitions)
	{
		$n1->sql("CREATE FUNCTION overload_$name(int) RETURNS boolean RETURN false", user => 'app');
		$n1->sql($_) for "CREATE FUNCTION $name(anyelement) RETURNS boolean LANGUAGE sql AS 'SELECT true'", $definitions{$name};
	}

	$n1->sql('ALTER FUNCTION overload_in_view OWNER TO pg_database_owner');

	# Version 1.1 has accepted such overloads.
	for my $name (sort keys %definitions)
	{
		$n1->sql("SET paxos.ddl = tables; UPDATE pg_proc SET proname = '$name' WHERE proname = 'overload_$name'");
	}
	$n1->sql('CREATE FUNCTION trusted(int) RETURNS boolean RETURN true', user => 'app');
	$n1->sql('CREATE VIEW trusting AS SELECT trusted(1)');

	$n1->sql('SELECT paxos_add_member(' . $c->members($n2) . ')');
	while (%definitions)
	{
		my $remaining = join '|', keys %definitions;
		my $name;
		PaxosCluster::poll('the snapshot is refused or loaded', sub {
			($name) = $n2->sql('SELECT last_error FROM paxos.snapshot_progress') =~ /would use function public\.($remaining)\(integer\) on this node/;
			return $name || $n2->sql('SELECT state FROM paxos.snapshot_progress') eq 'loaded';
		});
		ok($name, 'a captured call is found: ' . ($name // $remaining)) or last;
		delete $definitions{$name};
		$n2->stop;    # so that the next attempt comes at once
		$n1->sql("DROP FUNCTION $name(int)");
		$n2->start;
	}
	$c->await_equal;
	is($n2->sql('SELECT *, f(), (SELECT a(1)) FROM v, trusting'), 't|t|t|t', 'the node joins when the overloads have been dropped');
};

# An implicit cast does not lead another role's calls to an existing overload (src/features/ddl/bindings/loadable.c, src/features/ddl/bindings/snapshot_calls.c).
run_case 'cast opens overload', sub {
	my $c = PaxosCluster->new(nodes => 2, form => 0);
	my ($n, $m) = $c->nodes;
	$n->sql('SELECT paxos_create_cluster(ARRAY[' . $c->members($n) . '])');
	$n->sql(<<~'SQL');
	SELECT paxos_replicate_database();
	CREATE ROLE app LOGIN;
	GRANT CREATE ON SCHEMA public TO app;
	CREATE TABLE t (s text);
	CREATE FUNCTION pick(anyelement, anyelement, anyelement) RETURNS int LANGUAGE sql AS 'SELECT 1';
	CREATE VIEW v AS SELECT pick(s, s, '[]'::text) FROM t;
	SQL
	$n->sql(q{CREATE TYPE mine AS ENUM ('a'); CREATE TYPE pick AS RANGE (subtype = mine)}, user => 'app');
	like($n->try("$_ CREATE CAST (text AS mine) WITH INOUT AS IMPLICIT", user => 'app')->{err}, qr/0A000.*would invalidate rule _RETURN on view/, 'the cast is rejected')
	  for '', 'BEGIN;';

	# The changed catalog stands for a capture that the origin does not foresee.
	$n->sql('CREATE CAST (text AS mine) WITH INOUT', user => 'app');
	$n->sql(<<~'SQL');
	CREATE VIEW meant AS SELECT pick('a'::mine, 'a'::mine, '[]'::text);
	SET paxos.ddl = tables;
	UPDATE pg_cast SET castcontext = 'i' WHERE casttarget = 'mine'::regtype;
	SQL
	$n->sql('SELECT paxos_add_member(' . $c->members($m) . ')');
	my $outcome = q{SELECT CASE state WHEN 'loaded' THEN state ELSE last_error END FROM paxos.snapshot_progress};
	like(PaxosCluster::poll('a snapshot', sub { $m->sql($outcome) }), qr/view public.v would use function public.pick/, q{a snapshot compares the calls of a range's constructors});
	$m->stop;
	$n->sql('CREATE DOMAIN other AS text', user => 'app');
	$n->sql(<<~'SQL');
	DROP VIEW v;
	CREATE FUNCTION mask(anyelement) RETURNS int LANGUAGE sql AS 'SELECT 1';
	CREATE VIEW v AS SELECT mask(s) FROM t;
	SET paxos.ddl = tables;
	UPDATE pg_type SET typname = 'mask' WHERE typname = 'other';
	SQL
	$m->start;
	like(PaxosCluster::poll('a snapshot', sub { $m->sql($outcome) }), qr/would use type public.mask/, 'and a domain that has replaced a call');
	$m->stop;
	$n->sql('DROP VIEW v');
	$m->start;
	$c->await_equal;
	is($m->sql('TABLE meant'), '[a,a]', 'and accepts those of the source');

	$n->sql(<<~'SQL');
	CREATE FUNCTION two(anyelement, anyelement) RETURNS int LANGUAGE sql AS 'SELECT 1';
	CREATE FUNCTION many(VARIADIC "any") RETURNS text LANGUAGE internal AS 'text_concat';
	SQL
	$n->sql(<<~'SQL', user => 'app');
	CREATE TYPE late AS ENUM ('a');
	CREATE FUNCTION two(late, text) RETURNS int RETURN 2;
	CREATE FUNCTION many(anyelement, date, date) RETURNS int LANGUAGE sql AS 'SELECT 2';
	CREATE FUNCTION many(anyelement, text, anyelement) RETURNS int LANGUAGE sql AS 'SELECT 2';
	SQL
	my $cast = 'CREATE CAST (text AS late) WITH INOUT AS IMPLICIT';
	for my $case ([ 'postgres', 'two(s, s)', $cast ], [ 'app', 'two(s, s)', $cast ])
	{
		my ($user, $call, $change) = @$case;
		my $session = $n->session(user => $user);
		is($session->query("BEGIN; CREATE VIEW v AS SELECT $call FROM t"), '', "$user calls $call");
		$m->sql_after_barrier($change, user => 'app');
		like($session->query('COMMIT'), qr/40001/, "and conflicts with $change");
		$session->close;
		$n->sql_after_barrier('DROP VIEW IF EXISTS v; DROP CAST IF EXISTS (text AS late)');
	}

	like($n->try(q{CREATE VIEW v AS SELECT many(1, '1', '2')})->{err}, qr/0A000.*literal without a cast/s, 'overloads that lose could decide a call with literals');
	is($n->try(q{CREATE VIEW v AS SELECT many(1, 2, '3'::text); DROP VIEW v})->{err}, '', 'but not one with types');

	# The nodes compare local casts by the names of their types.
	$n->sql('CREATE TABLE rebuilt (s int CHECK (two(s, s) > 0))');
	$n->sql(q{CREATE TYPE decoy AS ENUM ('a'); SET paxos.ddl = tables; CREATE CAST (text AS decoy) WITH INOUT AS IMPLICIT}, user => 'app');
	$m->sql_after_barrier("SET paxos.ddl = tables; $cast", user => 'app');
	my $admin = $n->session;
	$admin->query('BEGIN; ALTER TABLE rebuilt ALTER s TYPE text');
	$m->sql('ALTER TYPE decoy RENAME TO gone; ALTER TYPE late RENAME TO decoy', user => 'app');
	like($admin->query('COMMIT'), qr/40001/, 'a constraint that is rebuilt beside an overload conflicts with any DDL');

	$n->sql('CREATE FUNCTION t(int) RETURNS int RETURN 1; CREATE FUNCTION t(text) RETURNS int RETURN 1', user => 'app');
	$admin->query('BEGIN; ALTER TABLE t ADD k int');
	$m->sql('CREATE TABLE unrelated (i int)');
	is($admin->query('COMMIT'), '', 'a table with the name of one does not');

	$n->sql(q{CREATE FUNCTION __mask(anyelement) RETURNS int LANGUAGE sql AS 'SELECT 1'; DROP DOMAIN mask});
	$m->sql_after_barrier('CREATE DOMAIN mask AS text; SET paxos.ddl = tables; CREATE TABLE _mask () USING heap', user => 'app');
	is($m->sql(q{SELECT to_regtype('__mask')}), '', 'a local table does not push an array type onto the name of a function');
	$m->sql(q{SET paxos.ddl = tables; UPDATE pg_type SET typname = '__mask' WHERE typelem = 'mask'::regtype});
	$n->sql_after_barrier(q{CREATE VIEW v AS SELECT __mask('{a}'::text)});
	is($m->sql_after_barrier('TABLE v'), 1, 'one that has got there gives way before a statement is parsed');

	$n->sql(q{CREATE VIEW arrays AS SELECT two(ARRAY[s], ARRAY[s]) FROM t});
	$n->sql('SET paxos.ddl = tables; CREATE CAST (text[] AS mask[]) WITH INOUT', user => 'app');
	my $overload = 'CREATE FUNCTION two(mask[], text[]) RETURNS int RETURN 2';
	like($n->try($overload, user => 'app')->{err}, qr/array with a user-defined cast/, 'a local cast does not hide that an overload matches');
	$n->sql("DROP VIEW arrays; SET ROLE app; $overload");
	like($n->try($_)->{err}, qr/array with a user-defined cast/, "nor from $_")
	  for 'CREATE VIEW arrays AS SELECT two(ARRAY[s], ARRAY[s]) FROM t', 'ALTER TABLE rebuilt ALTER s TYPE text[] USING NULL';

	$n->sql('CREATE DOMAIN tags AS text[]; CREATE FUNCTION one(anyarray) RETURNS int LANGUAGE sql AS $$SELECT 1$$');
	$n->sql('CREATE DOMAIN masks AS mask[]; CREATE FUNCTION two(masks[], tags[]) RETURNS int RETURN 2; CREATE FUNCTION one(int, int) RETURNS int RETURN 2', user => 'app');
	like($n->try('CREATE VIEW arrays AS SELECT two(NULL::tags[], NULL::tags[])')->{err}, qr/array with a user-defined cast/, 'nor within another array');
	is($n->try('CREATE VIEW arrays AS SELECT one(NULL::text[])')->{err}, '', 'a cast that leads to no overload does not matter');

	$n->sql('CREATE TYPE pair AS (a int, b int); CREATE FUNCTION pairs(pair, pair, text[]) RETURNS int RETURN 1');
	$n->sql(<<~'SQL', user => 'app');
	CREATE FUNCTION pairs(record, record, mask[]) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 2; END';
	CREATE FUNCTION many(anycompatible, anycompatible, anycompatible, text) RETURNS int LANGUAGE sql AS 'SELECT 2';
	CREATE TYPE a AS ENUM ();
	CREATE TYPE b AS ENUM ();
	CREATE TYPE c AS ENUM ();
	CREATE CAST (b AS a) WITH INOUT AS IMPLICIT;
	CREATE CAST (c AS a) WITH INOUT AS IMPLICIT;
	SET paxos.ddl = tables;
	CREATE CAST (a AS b) WITH INOUT AS IMPLICIT;
	SQL
	like($n->try("CREATE VIEW inexact AS SELECT $_; DROP VIEW inexact")->{err}, qr/could come to mean/, "a local cast decides $_")
	  for 'pairs(ROW(1, 2), ROW(1, 2), NULL::text[])', 'many(NULL::b, NULL::a, NULL::c, NULL::text)';
};

done_testing();
