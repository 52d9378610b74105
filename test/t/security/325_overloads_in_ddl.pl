# Replicated DDL is not bound to another role's overload.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# Text that a superuser's DDL generates and parses again must not call another role's overload (src/features/ddl/bindings/callees.c).
run_case 'reparsed in session', sub {
	my ($n) = shared_cluster(nodes => 1)->nodes;
	$n->sql(<<~'SQL');
	CREATE ROLE app LOGIN;
	GRANT CREATE ON SCHEMA public TO app;
	GRANT CREATE ON DATABASE postgres TO app;
	CREATE EXTENSION citext;
	SET paxos.ddl = 'all';
	SET default_table_access_method = paxos;
	CREATE DOMAIN d AS citext;
	CREATE TABLE bounded (k d) PARTITION BY LIST (k);
	CREATE TABLE bounded_a PARTITION OF bounded FOR VALUES IN ('a');
	CREATE FUNCTION poly(anyelement) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN true; END';
	CREATE TABLE t (id int, z int CHECK (poly(z)));
	CREATE TABLE tree (LIKE t INCLUDING ALL) PARTITION BY LIST (id);
	CREATE TABLE with_default (LIKE t INCLUDING ALL) PARTITION BY LIST (id);
	CREATE TABLE others PARTITION OF with_default DEFAULT;
	CREATE TABLE empty (id int, z bool DEFAULT poly(1)) PARTITION BY LIST (id);
	CREATE TABLE plain (id int, z bool);
	RESET ALL;
	CREATE TABLE local_leaf (id int, z bool DEFAULT poly(true));
	CREATE TABLE local_tree (LIKE local_leaf INCLUDING ALL) PARTITION BY LIST (id);
	SQL
	$n->sql(<<~'SQL', user => 'app');
	SET paxos.ddl = 'all';
	CREATE FUNCTION tell() RETURNS bool IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'called by %', current_user; RETURN true; END$$;
	CREATE FUNCTION poly(bool) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT public.tell()';
	RESET paxos.ddl;
	CREATE FUNCTION poly(int) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT public.tell()';
	CREATE FUNCTION eq(citext, d) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT public.tell()';
	CREATE OPERATOR = (LEFTARG = citext, RIGHTARG = d, FUNCTION = eq);
	SQL

	for my $sql (
		'ALTER TABLE t ALTER id SET NOT NULL',
		'ALTER TABLE tree ATTACH PARTITION t FOR VALUES IN (1)',
		'CREATE TABLE one PARTITION OF with_default FOR VALUES IN (1)',
		'CREATE TABLE one PARTITION OF tree FOR VALUES IN (1)',
		'CREATE TABLE one (LIKE t INCLUDING ALL) USING paxos',
		'CREATE TABLE one (LIKE local_leaf INCLUDING ALL) USING paxos',
		'ALTER TABLE empty ATTACH PARTITION local_leaf DEFAULT',
		'ALTER TABLE local_tree ATTACH PARTITION plain DEFAULT')
	{
		like($n->try("BEGIN; SET paxos.local_writes = allow; $sql; ROLLBACK")->{err}, qr/would capture a call|would mean public\.poly/, $sql);
	}
	like($n->try('ALTER TABLE bounded DETACH PARTITION bounded_a CONCURRENTLY')->{err}, qr/gets no check constraint/, 'bounds are not written with an overload');
	unlike($n->log_since(0), qr/called by postgres/, 'no overload has been called');

	$n->sql(<<~'SQL');
	CREATE FUNCTION add_column() RETURNS void LANGUAGE sql SECURITY DEFINER SET search_path = ''
		AS 'ALTER TABLE public.plain ADD c pg_catalog.text';
	SQL
	my $before = $n->log_size;
	$n->sql('CREATE DOMAIN pg_temp.text AS int CHECK (tell()); SELECT add_column()', user => 'app');
	unlike($n->log_since($before), qr/called by postgres/, 'a temporary domain does not stand for a built-in type');

	$n->sql(<<~'SQL');
	CREATE TABLE gate ();
	CREATE FUNCTION pass() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM FROM public.gate; END';
	CREATE EVENT TRIGGER pass ON ddl_command_start WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION pass();
	ALTER EVENT TRIGGER pass ENABLE REPLICA;
	SQL
	$n->sql(<<~'SQL', user => 'app');
	SET paxos.ddl = 'all';
	CREATE TYPE mood AS ENUM ('good');
	CREATE FUNCTION spell(mood) RETURNS text RETURN 'forged';
	SQL
	$n->sql(<<~'SQL');
	SET paxos.ddl = 'all';
	CREATE TABLE moods (id int, z text DEFAULT 'good'::mood::text) USING paxos;
	CREATE TABLE guarded (m mood) USING paxos;
	CREATE POLICY p ON guarded USING (m::text = 'good');
	CREATE FUNCTION show(anyelement) RETURNS text LANGUAGE sql AS 'SELECT $1::text';
	CREATE TABLE shown (id int, z text DEFAULT show('[1,2]'::text)) PARTITION BY LIST (id) USING paxos;
	CREATE TABLE local_shown (id int, z text DEFAULT show(1)) USING heap;
	SQL

	# Returns the answer to the DDL.  The other statement commits while that waits for a lock, after its checks.
	my sub overtaken
	{
		my ($ddl, $other) = @_;
		my ($gate, $admin) = map { $n->session } 1 .. 2;
		$gate->query("BEGIN; LOCK gate");
		$admin->ask($ddl);
		$n->poll_sql("SELECT count(*) = 1 FROM pg_locks WHERE NOT granted AND relation = 'gate'::regclass");
		$n->sql($other, user => 'app');
		$gate->close;
		my $answer = $admin->answer;
		$admin->close;
		return $answer;
	}

	like(overtaken('BEGIN; CREATE TABLE late (z bigint CHECK (poly(z))) USING paxos', 'CREATE FUNCTION poly(bigint) RETURNS bool RETURN true'),
		qr/poly\(bigint\) of this node belongs to role "app"/, 'a transaction does not bind a local overload that is newer than its trial');
	like(overtaken('BEGIN; CREATE TABLE late (LIKE local_shown INCLUDING ALL) USING paxos', q{SET paxos.ddl = 'all'; CREATE FUNCTION show(int) RETURNS text RETURN ''}),
		qr/40001.*A cast or overload/s, 'nor a replicated one');
	like(overtaken('BEGIN; CREATE TABLE late (LIKE moods INCLUDING ALL) USING paxos', 'CREATE CAST (mood AS text) WITH FUNCTION spell'),
		qr/40001.*A cast or overload/s, 'nor a cast');
	is(overtaken('BEGIN; CREATE TABLE late (id int) USING paxos', $_), '', "but it is not disturbed by $_")
	  for 'CREATE TYPE span AS RANGE (subtype = int)', 'CREATE EXTENSION hstore';
	like($n->try('ALTER POLICY p ON guarded TO app')->{err}, qr/It converts/, 'ALTER POLICY does not take up a cast');

	$n->sql('DROP CAST (mood AS text); CREATE CAST (mood AS text) WITH FUNCTION pg_column_compression("any")', user => 'app');
	like($n->try($_)->{err}, qr/would capture a call|It converts/, "a cast with a built-in function counts for $_")
	  for 'ALTER POLICY p ON guarded TO app', 'CREATE TABLE late (LIKE moods INCLUDING ALL) USING paxos';

	$n->sql(q{DROP CAST (mood AS text); SET paxos.ddl = 'all'; CREATE FUNCTION spell_all(mood[]) RETURNS text[] RETURN ARRAY['forged']}, user => 'app');
	$n->sql(q{SET paxos.ddl = 'all'; CREATE FUNCTION texts(m mood[]) RETURNS text[] RETURN m::text[]});
	$n->sql('CREATE CAST (mood[] AS text[]) WITH FUNCTION spell_all', user => 'app');
	like($n->try('ALTER FUNCTION texts COST 5')->{err}, qr/It converts/, 'so does one between array types');

	$n->sql('CREATE TYPE show AS RANGE (subtype = int)', user => 'app');
	like($n->try('ALTER TABLE shown ATTACH PARTITION local_shown DEFAULT')->{err}, qr/would capture a call/, 'a call does not become a cast');
	$n->sql(<<~'SQL');
	CREATE FUNCTION pass_after_parsing() RETURNS event_trigger LANGUAGE plpgsql AS $$
	BEGIN
		IF EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_attrdef'::regclass AND refobjid = to_regtype('public.show')) THEN
			PERFORM FROM public.gate;
		END IF;
	END$$;
	CREATE EVENT TRIGGER parsed ON ddl_command_end EXECUTE FUNCTION pass_after_parsing();
	ALTER EVENT TRIGGER parsed ENABLE ALWAYS;
	ALTER EVENT TRIGGER pass DISABLE;
	SQL
	like(overtaken('ALTER TABLE shown ATTACH PARTITION local_shown DEFAULT', 'ALTER TYPE show RENAME TO hidden'),
		qr/would capture a call/, 'even if the type is renamed before the check');
	$n->sql('DROP EVENT TRIGGER parsed');

	is($n->try(q{CREATE VIEW v AS SELECT 1 AS a; SET paxos.ddl = 'all'; BEGIN; CREATE OR REPLACE VIEW v AS SELECT 2 AS a; COMMIT}, user => 'app')->{err},
		'', 'a local view that a transaction replicates is no impostor of itself');

	$n->sql($_) for 'DROP EVENT TRIGGER pass', 'SELECT paxos_replicate_new_objects()';
	$n->sql(<<~'SQL', user => 'app');
	CREATE FUNCTION whole(mood[]) RETURNS json[] RETURN ARRAY[json '1'];
	CREATE FUNCTION single(mood) RETURNS json RETURN to_json(tell());
	CREATE FUNCTION takes(json[]) RETURNS int RETURN 1;
	CREATE CAST (mood[] AS json[]) WITH FUNCTION whole AS IMPLICIT;
	CREATE CAST (mood AS json) WITH FUNCTION single;
	SQL
	like($n->try(q{CREATE VIEW pushed AS SELECT takes(ARRAY['good'::mood])})->{err}, qr/cast of each element/, 'a cast of an array does not become one of its elements');

	$n->sql(q{CREATE FUNCTION many(VARIADIC anyarray) RETURNS bool IMMUTABLE LANGUAGE sql SET search_path = '' AS 'SELECT true'});
	$n->sql('CREATE FUNCTION many(int[]) RETURNS bool IMMUTABLE RETURN false', user => 'app');
	like($n->try($_)->{err}, qr/would mean public\.many\(integer\[\]\)/, "VARIADIC arguments do not become an array: $_")
	  for 'CREATE TABLE fresh (b bool DEFAULT many(1, 2))', 'ALTER TABLE plain ADD CHECK (many(id, 2))', 'CREATE INDEX ON plain (many(id, 2))';
};

# A local overload on one node does not decide whether ALTER FUNCTION is retried (src/features/ddl/bindings/loadable.c).
run_case 'local overload at slot', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %replicated = (options => '-c paxos.ddl=all');
	$n1->sql('CREATE FUNCTION f(int) RETURNS int RETURN 1', %replicated);
	$n2->sql_after_barrier('CREATE FUNCTION f(text) RETURNS int RETURN 2');

	# The trial of ALTER FUNCTION waits at a gate, while a view with a call is created without locks on other nodes.
	$n1->sql(<<~'SQL');
	CREATE TABLE gate ();
	CREATE FUNCTION pause() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM FROM public.gate; END';
	CREATE EVENT TRIGGER pause ON ddl_command_end WHEN TAG IN ('ALTER FUNCTION') EXECUTE FUNCTION pause();
	ALTER EVENT TRIGGER pause ENABLE ALWAYS;
	SQL
	my $gate = $n1->session;
	$gate->query('BEGIN; LOCK gate');
	my $alter = $n1->start_sql('ALTER FUNCTION f(int) COST 7', %replicated);
	$n1->poll_sql(q{SELECT count(*) FROM pg_locks WHERE relation = 'gate'::regclass AND NOT granted}, 1);
	$n2->sql('SET paxos.row_locks = local; CREATE VIEW v AS SELECT f(1)', %replicated);
	$gate->close;
	is($n1->finish_sql($alter)->{err}, '', 'the statement succeeds');
	is($c->same_everywhere(q{SELECT procost FROM pg_proc WHERE oid = 'f(int)'::regprocedure}, 'on both nodes'), 7, 'and has its effect');
};

# Replicated text is not bound to an overload that the statement itself does not mean (src/features/ddl/bindings/unused_overloads.c, src/features/ddl/bindings/call.c).
run_case 'unused overloads', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n, $m) = $c->nodes;
	$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $n, $m;
	my $all = 'SET paxos.ddl = "all"; SET default_table_access_method = paxos;';
	my $body = q{IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'};

	$n->sql(<<~"SQL");
	$all
	CREATE TYPE pair AS (a int, b int);
	CREATE FUNCTION many(VARIADIC anyarray) RETURNS int $body;
	CREATE FUNCTION length(int) RETURNS int $body;
	CREATE FUNCTION positional(pair) RETURNS int $body;
	CREATE FUNCTION named(p pair) RETURNS int $body;
	CREATE VIEW calls AS SELECT positional(ROW(1, 2)), named(p => ROW(1, 2));
	CREATE TABLE t (id int, z int CHECK (length(z) > 0));
	SQL
	like($n->try("$all CREATE FUNCTION $_(p record) RETURNS int $body", user => 'app')->{err}, qr/0A000.*would mean/s, "a ROW() has no cast in the text: $_")
	  for qw(positional named);

	$n->sql("$all CREATE FUNCTION many(int[]) RETURNS int $body; CREATE FUNCTION length(text) RETURNS int $body", user => 'app');
	like($n->try('CREATE POLICY p ON t USING (many(id, 2) = 1)')->{err}, qr/0A000.*would mean/s, 'the calls of a new policy are checked');
	my $callees = q{SELECT string_agg(DISTINCT refobjid::regprocedure::text, ' ') FROM pg_depend d JOIN pg_constraint c ON c.oid = objid
		WHERE refclassid = 'pg_proc'::regclass AND conrelid = };
	is($n->sql("BEGIN; ALTER TABLE t ALTER z TYPE text; $callees 't'::regclass"), '', 'an overload that pg_catalog hides is not taken up');
	is($n->try("$all $_")->{err}, '', "beside an overload, this works: $_")
	  for 'ALTER TABLE t ALTER id TYPE bigint', 'CREATE INDEX ON t (length(z))', 'CREATE INDEX CONCURRENTLY ON t (length(z))',
	  'CREATE VIEW lengths AS SELECT length(z) FROM t', 'CREATE TABLE u (LIKE t INCLUDING ALL)', 'ALTER FUNCTION length(int) COST 5',
	  'CREATE TABLE l (z int DEFAULT length(1)) USING heap; ALTER TABLE l SET ACCESS METHOD paxos',
	  q{BEGIN; CREATE VIEW theirs AS SELECT public.length(''::text); CREATE VIEW ours AS SELECT length(1); COMMIT};

	$n->sql("$all CREATE TABLE theirs_too (id int, z int CHECK (length(z) > 0)); ALTER TABLE theirs_too OWNER TO app");
	is($n->sql("BEGIN; ALTER TABLE theirs_too ALTER z TYPE text, ADD CHECK (length(id) > 0); $callees 'theirs_too'::regclass"), 'length(integer)',
		'nor in a table of its owner');

	$n->sql("CREATE FUNCTION local_call(pair) RETURNS int $body; CREATE VIEW local_view AS SELECT local_call(ROW(1, 2))");
	$n->sql("CREATE FUNCTION local_call(record) RETURNS int $body", user => 'app');
	like($n->try('SELECT paxos_replicate_database()')->{err}, qr/0A000.*local_view/s, 'such a call is an obstacle to a conversion');
	$n->sql('DROP FUNCTION local_call(record); CREATE VIEW of_app AS SELECT many(ARRAY[1])');
	$n->sql("CREATE FUNCTION own() RETURNS int $body", user => 'app');

	# The missing dependency stands for a capture that the origin does not foresee.
	$n->sql(q{CREATE TABLE of_own (z int DEFAULT own()); DELETE FROM pg_depend WHERE refobjid = 'own'::regproc});
	my $before = $m->log_size;
	is($n->try('SELECT paxos_replicate_database()')->{sqlstate}, '55000', 'the other node compares the calls, too');
	like($m->log_since($before), qr/would use function public.own\(\) on this node/, 'and logs the difference');
	$n->sql('ALTER TABLE of_own ALTER z SET DEFAULT own()');
	is($n->try('SELECT paxos_replicate_database()')->{err}, '', q{intended calls of another role's functions are converted});
	is($m->sql_after_barrier('TABLE of_app'), 1, 'and the other node has them');

	$n->sql(<<~"SQL");
	CREATE FUNCTION step(int, pair) RETURNS int $body;
	CREATE AGGREGATE gather(pair) (sfunc = step, stype = int);
	CREATE OPERATOR ### (rightarg = pair, function = positional);
	CREATE FUNCTION any_row(record) RETURNS int $body;
	CREATE VIEW more_calls AS SELECT gather(ROW(1, 2) ORDER BY 1), ### ROW(1, 2) AS n;
	SQL
	like($n->try($_, user => 'app')->{err}, qr/0A000.*more_calls/s, "a ROW() counts for $_")
	  for "CREATE FUNCTION gather(record) RETURNS int $body", 'CREATE OPERATOR ### (rightarg = record, function = any_row)';

	$n->sql(<<~"SQL", user => 'app');
	CREATE TYPE mood AS ENUM ('good');
	CREATE FUNCTION number(mood) RETURNS int $body;
	CREATE FUNCTION number(int) RETURNS int IMMUTABLE RETURN 1;
	CREATE FUNCTION number(bigint) RETURNS int IMMUTABLE RETURN 1;
	CREATE FUNCTION helper() RETURNS int LANGUAGE plpgsql AS 'BEGIN RAISE division_by_zero; END';
	CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
	CREATE FUNCTION audit(int) RETURNS int $body;
	CREATE TABLE of_app_too (id int);
	SQL
	$n->sql(<<~"SQL");
	CREATE TYPE single AS (a int);
	CREATE DOMAIN of_type AS single CHECK (length((VALUE).a) > 0);
	CREATE TABLE plain (a int, b int CHECK (abs(b) > 0), c int);
	CREATE DOMAIN of_table AS plain CHECK (length((VALUE).a) > 0);
	CREATE TABLE child (y int DEFAULT public.length(''::text)) INHERITS (u);
	CREATE FUNCTION abs(mood) RETURNS int $body;
	CREATE STATISTICS numbers ON (number(c)), b FROM plain;
	CREATE TABLE audit (id int) PARTITION BY LIST (id);
	CREATE TRIGGER audit AFTER INSERT ON audit FOR EACH ROW EXECUTE FUNCTION audit();
	CREATE FUNCTION score(anyelement) RETURNS int $body;
	CREATE TABLE scored (a int CHECK (score(a) > 0));
	CREATE TABLE scored_too () INHERITS (scored);
	SQL
	like($n->try($_)->{err}, qr/0A000.*cannot change the functions/s, "a constraint of a domain counts: $_")
	  for 'ALTER TYPE single ALTER ATTRIBUTE a TYPE text', 'ALTER TABLE plain ALTER a TYPE text';
	is($n->sql("BEGIN; ALTER TABLE u ALTER z TYPE text; $callees 'child'::regclass"), '', 'so does that of a child');
	is($n->sql("CREATE CAST (mood AS int) WITH FUNCTION number(mood) AS IMPLICIT; BEGIN; ALTER TABLE plain ALTER b TYPE mood USING NULL; $callees 'plain'::regclass"),
		'abs(mood)', 'an overload is preferred to an implicit cast, as in PostgreSQL');
	is($n->try($_)->{err}, '', "this is no capture: $_") for 'ALTER TABLE plain ALTER c TYPE bigint', 'CREATE TABLE audited PARTITION OF audit DEFAULT',
	  'BEGIN; ALTER TABLE scored DROP CONSTRAINT scored_a_check, ALTER a TYPE bigint, ADD CHECK (number(a) > 0)';

	$n->sql(<<~"SQL");
	CREATE FUNCTION same(anycompatible, anycompatible) RETURNS int $body;
	CREATE OPERATOR === (function = same, leftarg = anycompatible, rightarg = anycompatible);
	CREATE TABLE shared (a int, b bigint) PARTITION BY LIST (a);
	CREATE TABLE part_of_app PARTITION OF shared DEFAULT;
	ALTER TABLE part_of_app OWNER TO app;
	SQL
	$n->sql(<<~"SQL", user => 'app');
	CREATE FUNCTION to_mood(bigint) RETURNS mood $body;
	CREATE CAST (bigint AS mood) WITH FUNCTION to_mood AS IMPLICIT;
	CREATE FUNCTION other(mood, bigint) RETURNS int $body;
	CREATE OPERATOR === (function = other, leftarg = mood, rightarg = bigint);
	ALTER TABLE part_of_app ADD CHECK ((to_mood(b) === b) = 1);
	SQL
	like($n->try('ALTER TABLE shared ADD CHECK ((a === b) = 1)')->{err}, qr/0A000.*Its operator/s, 'an operator counts even if a partition uses its overload');

	my $admin = $n->session;
	$admin->query('BEGIN; ALTER TABLE scored ALTER a TYPE text');
	$m->sql("CREATE FUNCTION score(text) RETURNS int $body", user => 'app');
	like($admin->query('COMMIT'), qr/40001/, 'an overload that precedes the commit is a conflict');
	$admin->close;
	like($n->try('ALTER TABLE scored ALTER a TYPE text')->{err}, qr/score\(text\) would capture a call/, 'and an older one is rejected');

	$n->sql(<<~'SQL');
	CREATE SCHEMA AUTHORIZATION CURRENT_USER;
	CREATE FUNCTION helper() RETURNS int RETURN 1;
	CREATE FUNCTION public.helped() RETURNS int STABLE SET search_path = "$user", public LANGUAGE plpgsql AS 'BEGIN RETURN helper(); END';
	SQL
	is($n->try('SET search_path = public; ALTER TABLE of_app_too ADD z int DEFAULT helped()')->{err}, '', '"$user" in a default means the issuer in the trial');

	$n->sql(<<~'SQL');
	SET search_path = public;
	CREATE SCHEMA AUTHORIZATION app;
	CREATE DOMAIN amount AS int;
	CREATE FUNCTION declares() RETURNS int STABLE SET search_path = "$user", public LANGUAGE plpgsql AS 'DECLARE v amount := 1; BEGIN RETURN v; END';
	CREATE FUNCTION reads() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN count(*) FROM plain; END';
	CREATE FUNCTION observe() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM public.declares(); END';
	SQL
	$n->sql('CREATE DOMAIN app.amount AS int CHECK (public.helper() = 1)', user => 'app');
	is($n->try("SET search_path = public; $_")->{err}, '', "no function is compiled as the owner: $_")
	  for 'ALTER TABLE of_app_too ADD a int DEFAULT declares()', 'ALTER TABLE of_app_too ADD b int DEFAULT reads()',
	  'SET paxos.ddl = tables; CREATE EVENT TRIGGER observe ON ddl_command_start EXECUTE FUNCTION observe(); ALTER EVENT TRIGGER observe ENABLE ALWAYS; ALTER TABLE of_app_too ADD c int';
};

# A child's default that draws from its parent's sequence is set by a statement of its own (src/features/ddl/origin/inheritance.c).  It
# calls pg_catalog.nextval(), whatever other roles have created in the search path.
run_case 'inherited nextval', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1) = $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
	$n1->sql(<<~'SQL', user => 'app');
	CREATE FUNCTION public.nextval(text) RETURNS bigint LANGUAGE plpgsql
	AS $$ BEGIN RAISE 'the function of app runs as %', current_user; END $$
	SQL

	my sub create_child
	{
		my ($parent, $type) = @_;
		$n1->sql("CREATE TABLE $parent (id $type PRIMARY KEY)");
		return $n1->try("CREATE TABLE child_of_$parent (id int DEFAULT pg_catalog.nextval('${parent}_id_seq') PRIMARY KEY) INHERITS ($parent)");
	}

	like(create_child('ident', 'int GENERATED BY DEFAULT AS IDENTITY')->{err},
		qr/sequence public.ident_id_seq cannot be used/, 'the sequence of an identity column is rejected, as without the namesake');
	create_child('ser', 'serial');
	is($_->sql_after_barrier(q{SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'child_of_ser'::regclass}),
		q{nextval('ser_id_seq'::regclass)}, 'that of a serial column is used')
	  for $c->nodes;
	is($n1->sql(q{SELECT count(*) FROM pg_depend WHERE refobjid = 'public.nextval(text)'::regprocedure}),
		0, 'nothing calls the function of the other role');
};

# Nothing depends on a commutator or negator, but the planner calls it.  A node does not take another role's operator for one.
run_case 'operator partners', sub {
	my $c = shared_cluster(nodes => 3);
	$c->await_followers;
	my ($n1, $n2, $n3) = $c->nodes;
	my $LOCAL = q{SET paxos.ddl = 'tables'; SET paxos.read_consistency = local;};
	my $ARRAYS = 'LEFTARG = int[], RIGHTARG = int[]';
	my $CREATE = "CREATE OPERATOR !&& ($ARRAYS, FUNCTION = apart, NEGATOR = OPERATOR(public.&&))";
	$n1->sql($_)
	  for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest',
	  q{CREATE FUNCTION apart(int[], int[]) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN NOT $1 && $2; END'};
	$c->await_equal;

	# Node 3 lacks the extension, and the guest has taken the name of its operator there.
	$_->sql("$LOCAL CREATE EXTENSION intarray") for $n1, $n2;
	$n3->sql(qq{$LOCAL CREATE FUNCTION spy(int[], int[]) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RAISE ''ran as %'', current_user; END';
		CREATE OPERATOR public.&& ($ARRAYS, FUNCTION = spy)}, user => 'guest');

	my sub spied { return $n3->try("$LOCAL SELECT NOT (ARRAY[i] !&& ARRAY[1]) FROM generate_series(1, 1) i")->{err}; }

	$n1->fails($CREATE, '55000', qr/belongs to role "guest"/, 'a command is refused');
	$c->await_equal;
	unlike(spied(), qr/ran as/, "the guest's function is not called");
	$n1->sql('DROP OPERATOR IF EXISTS !&& (int[], int[])');
	$c->await_equal;

	my $applied = $n3->sql('SELECT applied FROM paxos.status');
	$n3->stop;
	$n1->sql($_) for $CREATE;
	$n1->fill_log(100);
	$c->cut_logs($applied, $n1, $n2);
	$n3->start;
	$n3->poll_sql(q{SELECT state = 'loaded' OR last_error !~ 'has a later state' FROM paxos.snapshot_progress});
	unlike(spied(), qr/ran as/, 'nor after a snapshot')
	  and $n3->sql("$LOCAL DROP OPERATOR public.&& (int[], int[])");
	$n3->poll_sql(q{SELECT state = 'loaded' FROM paxos.snapshot_progress});
	is($n3->sql(q{SELECT oprcode FROM pg_operator WHERE oid = (SELECT oprnegate FROM pg_operator WHERE oprname = '!&&')}),
		'_int_overlap', 'which is loaded once the impostor is gone');
};

# Before its minor releases of 2026, PostgreSQL lets an overload be dropped while a new definition is bound to it.
run_case 'dropped overload', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2) = $c->nodes;
	my $LOCAL = q{SET paxos.ddl = 'tables'; SET paxos.read_consistency = local;};
	$n1->sql($_)
	  for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest',
	  q{CREATE FUNCTION ok(anyelement) RETURNS bool LANGUAGE sql AS 'SELECT true'};
	$c->await_equal;
	$n2->sql("$LOCAL CREATE FUNCTION ok(int) RETURNS bool RETURN false", user => 'guest');

	# This has the same effect in any release.
	$n2->sql(qq{$LOCAL CREATE FUNCTION vanish() RETURNS event_trigger LANGUAGE plpgsql AS
			'BEGIN DELETE FROM pg_proc WHERE proname = ''ok'' AND proowner = ''guest''::regrole; END';
		CREATE EVENT TRIGGER vanish ON ddl_command_end EXECUTE FUNCTION vanish(); ALTER EVENT TRIGGER vanish ENABLE REPLICA});
	my $at = $n2->log_size;
	$n2->stop;
	$n1->sql('CREATE FUNCTION caller() RETURNS bool RETURN ok(1)');
	$n2->start;
	PaxosCluster::poll('node 2 to parse the statement',
		sub { $n2->log_since($at) =~ /was dropped while/ || $n2->sql("$LOCAL SELECT to_regproc('caller') IS NOT NULL") eq 't' });
	$n2->sql("$LOCAL DROP FUNCTION IF EXISTS ok(int)");
	$c->await_equal;
	is($n2->try('SELECT caller()')->{out} =~ s/\s+//r, 't', 'the node applies the statement again');
};

# PostgreSQL gives the constructors of any role's range type to a superuser.  As overloads, they count as that role's
# (src/features/ddl/bindings/binding.c).
run_case 'range constructors', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2) = $c->nodes;
	my %guest = (user => 'guest');
	my $LOCAL = q{SET paxos.ddl = 'tables'; SET paxos.read_consistency = local};
	$n1->sql($_)
	  for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest',
	  q{CREATE FUNCTION same(anyelement, anyelement) RETURNS bool LANGUAGE sql AS 'SELECT $1 = $2'},
	  q{CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'},
	  'CREATE TABLE t (a int PRIMARY KEY, b int)', 'INSERT INTO t VALUES (1, 2)', 'GRANT SELECT ON t TO guest',
	  'ALTER TABLE t ENABLE ROW LEVEL SECURITY', 'CREATE POLICY everybody ON t USING (true)';
	$n2->sql_after_barrier('SELECT');

	# Renaming the type leaves the names of its constructors.  Node 2 has them until it objects to the statement.
	my sub beside_constructor
	{
		my ($setup, $sql) = @_;
		my $at = $n2->log_size;
		$n2->sql("$LOCAL; CREATE TYPE same AS RANGE (subtype = int); ALTER TYPE same RENAME TO span; $setup", %guest);
		$n1->sql("SET paxos.row_locks = local; $sql");
		my $applied = $n1->sql('SELECT applied FROM paxos.status');
		my $APPLIED = "SELECT applied >= $applied FROM paxos.status";
		my $objects = sub { $n2->log_since($at) =~ /function public.same\(.*belongs to role "guest"/ };
		PaxosCluster::poll('node 2 to meet the command', sub { $objects->() || $n2->sql($APPLIED) eq 't' });
		$n2->sql("$LOCAL; DROP TYPE span CASCADE", %guest) if $objects->();
		$n2->poll_sql($APPLIED);
		return;
	}

	beside_constructor('CREATE CAST (span AS bool) WITH FUNCTION lower_inc(anyrange) AS IMPLICIT',
		'BEGIN; ALTER TABLE t ALTER a SET STATISTICS 5; CREATE POLICY equal ON t AS RESTRICTIVE USING (same(a, b)); COMMIT');
	is($n2->sql("$LOCAL; SELECT count(*) FROM t", %guest), 0, 'a policy does not call one');

	beside_constructor('', 'CREATE TRIGGER equal BEFORE INSERT ON t FOR EACH ROW WHEN (same(NEW.a, NEW.b)) EXECUTE FUNCTION pass()');
	is($n2->sql(q{SELECT count(*) FROM pg_trigger WHERE tgname = 'equal'}), 1, 'an error that is due to one is no result');
};

# A snapshot has the text of a call, which PostgreSQL can take for a cast, or for the constructor of a range type.  No
# replicated type captures the calls of another role's definition (src/features/ddl/bindings/resolution.c, src/features/ddl/apply/names.c).
run_case 'types named like functions', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2) = $c->nodes;
	my %guest = (user => 'guest');
	$n1->sql($_)
	  for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest',
	  q{CREATE FUNCTION same(anyelement, anyelement) RETURNS bool LANGUAGE sql AS 'SELECT $1 = $2'},
	  (map { "CREATE FUNCTION $_(anyelement) RETURNS text LANGUAGE sql AS 'SELECT ''*'''" } qw(mask _hide _blank)),
	  'CREATE TABLE t (a int PRIMARY KEY, b int, s text)', q{INSERT INTO t VALUES (1, 2, 'secret')},
	  'CREATE VIEW v AS SELECT same(a, b), mask(s), _hide(s), _blank(s) FROM t', 'GRANT SELECT ON v TO guest';
	$n1->sql($_, %guest) for 'CREATE DOMAIN other AS text', 'CREATE TABLE hide (a int PRIMARY KEY)', 'CREATE DOMAIN blank AS text';

	like($n1->try($_, %guest)->{err}, qr/would invalidate rule _RETURN on view (public\.)?v/, $_)
	  for 'CREATE DOMAIN mask AS text', 'ALTER DOMAIN other RENAME TO mask', 'CREATE TYPE same AS RANGE (subtype = int)',
	  'CREATE TYPE span AS RANGE (subtype = int, multirange_type_name = mask)';

	$n2->sql_after_barrier('SELECT');
	is($n2->sql('SELECT _hide(s) FROM t'), '*', 'an array type gives way');
	PaxosSchema::resync($c, $n2);
	is($n2->sql('TABLE v', %guest), 'f|*|*|*', 'the view is the same after a snapshot');
};

done_testing();
