# Other roles gain nothing by interfering while a table or a database is converted.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# A table cannot become a consensus table while a local object depends on it or on one of its parts (src/features/convert/become.c).
run_case 'converted dependents', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
	my $app = $n->session(user => 'app');

	my %dependents = (
		a => q{CREATE TABLE uses_a (i oid CHECK (i <> 'a'::regclass))},
		b => q{CREATE TABLE uses_b (i int DEFAULT nextval('b_id_seq'))},
		c => q{CREATE VIEW uses_c AS SELECT 'c_pkey'::regclass});
	for my $t (sort keys %dependents)
	{
		is($app->query("CREATE TABLE $t (id serial PRIMARY KEY, v int CHECK (v > 0)); $dependents{$t}"), '', $dependents{$t});
		like($app->query("ALTER TABLE $t SET ACCESS METHOD paxos"), qr/2BP01: .*other objects depend on it/, 'the table stays local');
	}
	$app->query('DROP TABLE IF EXISTS uses_a');
	is($app->query('ALTER TABLE a SET ACCESS METHOD paxos'), '', 'its own constraints and defaults are not in the way');
};

# SET ACCESS METHOD tries the table's definition with session_replication_role = replica, which disables triggers and
# foreign keys.  No function of the owner may run then (src/features/convert/become.c).
run_case 'conversion settings', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	my %app = (user => 'app');

	$n->sql(<<~'END');
	CREATE ROLE app LOGIN;
	GRANT CREATE ON SCHEMA public TO app;
	CREATE TABLE guarded (id int);
	GRANT INSERT ON guarded TO app;
	CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'refused'; END $$;
	CREATE TRIGGER refuse BEFORE INSERT ON guarded EXECUTE FUNCTION refuse();
	END
	$n->sql(<<~'END', %app);
	CREATE FUNCTION attempt() RETURNS int LANGUAGE plpgsql AS $$
	BEGIN
		INSERT INTO public.guarded VALUES (1);
		RAISE WARNING 'the trigger was bypassed';
		RETURN 1;
	EXCEPTION WHEN raise_exception THEN
		RETURN 1;
	END $$;
	CREATE FUNCTION one() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN public.attempt(); END';
	CREATE DOMAIN checked AS int CHECK (VALUE = one());
	CREATE TABLE by_index (id int PRIMARY KEY);
	CREATE INDEX ON by_index ((id + one()));
	CREATE TABLE by_predicate (id int PRIMARY KEY);
	CREATE INDEX ON by_predicate (id) WHERE id > one();
	CREATE TABLE plain (id int PRIMARY KEY, v text DEFAULT lower('A'));
	CREATE INDEX ON plain ((id + abs(-1)));
	END
	my @tables = qw(by_index by_predicate);

	# PostgreSQL 18 fails an assertion if a function catches an error while the constraints of a domain are loaded.
	if ($n->sql('SHOW debug_assertions') eq 'off')
	{
		$n->sql(q{CREATE TABLE by_constant (id int PRIMARY KEY, v text DEFAULT '{1}'::checked[]::text)}, %app);
		push @tables, 'by_constant';
	}

	for my $table (@tables)
	{
		my $result = $n->try("ALTER TABLE $table SET ACCESS METHOD paxos", %app);
		unlike($result->{err}, qr/bypassed/, "$table: the owner's function does not bypass a trigger");
		is($result->{sqlstate}, '0A000', 'and the local object is rejected');
	}
	is($n->try('ALTER TABLE plain SET ACCESS METHOD paxos', %app)->{sqlstate}, '00000', 'built-in functions are allowed');
};

# No role can make a local object depend on a table unseen while SET ACCESS METHOD converts it (src/entry/hooks/dependents.c).
# DDL on that table would fail on one node only.
run_case 'dependents of becoming table', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n) = $c->nodes;
	$n->sql('CREATE ROLE guest LOGIN; GRANT CREATE ON SCHEMA public TO guest');
	my $guest = $n->session(user => 'guest');

	my $i = 0;
	for my $ddl (
		'CREATE TEMP TABLE holder (r %s)',
		'CREATE TEMP TABLE holder (r %s[])',
		q{CREATE TEMP TABLE holder (i int DEFAULT nextval('%s_id_seq'))},
		q{CREATE TEMP TABLE holder (r regclass DEFAULT '%s_pkey')},
		'CREATE TABLE holder (i int); CREATE CONSTRAINT TRIGGER k AFTER INSERT ON holder FROM %s FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()',
		'CREATE TABLE holder (r %s)')
	{
		my $table = 't' . ++$i;
		$n->sql("CREATE TABLE $table (id serial PRIMARY KEY, v int); GRANT TRIGGER ON $table TO guest");
		is($guest->query('BEGIN; ' . sprintf($ddl, $table)), '', sprintf($ddl, $table));
		my $conversion = $n->start_sql("ALTER TABLE $table SET ACCESS METHOD paxos");
		PaxosCluster::poll('the conversion waits', sub { !$n->running_sql($conversion) || $n->sql('SELECT count(*) FROM pg_locks WHERE NOT granted') });
		$guest->query('COMMIT');
		like($n->finish_sql($conversion)->{err}, qr/2BP01.*holder depends on it/s, 'is seen, although it was not committed when the conversion began');
		$guest->query('DROP TABLE holder');
	}
};

# SET ACCESS METHOD paxos rejects a table that owns a sequence which the other nodes would not get.  They would stop at
# the first ALTER SEQUENCE.
run_case 'idle sequence', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n1) = $c->nodes;
	my $convert = 'ALTER TABLE t SET ACCESS METHOD paxos';
	$n1->sql('CREATE TABLE t (id int PRIMARY KEY, counted serial, generated int GENERATED ALWAYS AS IDENTITY); CREATE SEQUENCE idle');
	for my $column (qw(id counted generated))
	{
		$n1->sql("ALTER SEQUENCE idle OWNED BY t.$column");
		$n1->fails($convert, '0A000', qr/ALTER SEQUENCE public.idle OWNED BY NONE/, "an unused sequence of column $column");
	}
	$n1->sql('ALTER SEQUENCE idle OWNED BY NONE');
	ok($n1->try($convert)->{ok}, 'those of serial and identity columns are accepted');
};

# SET ACCESS METHOD reads each value back before it sends it.  The owner of its type can have changed the type by then,
# and must not get a function executed in that way (src/features/convert/become.c).
run_case 'type changed in conversion', sub {
	my $c = shared_cluster(nodes => 1);
	my ($node) = $c->nodes;
	my %app = (user => 'app');
	$node->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
	$node->sql(<<~'SQL', %app);
	CREATE FUNCTION loud(int) RETURNS boolean IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE WARNING 'runs as %', current_user; RETURN true; END$$;
	CREATE DOMAIN checked AS int CHECK (loud(VALUE));
	CREATE TYPE pair AS (a int);
	CREATE DOMAIN below AS int;
	CREATE DOMAIN above AS int CHECK (VALUE::below > 0);
	SQL

	my ($reader, $locker) = map { $node->session(%app) } 1, 2;
	my $waiters = q{SELECT count(*) FROM pg_locks WHERE relation = 't'::regclass AND NOT granted};
	for ([ 'pair', '(1)', 'ALTER TYPE pair ADD ATTRIBUTE b checked' ], [ 'above[]', '{1}', 'ALTER DOMAIN below ADD CHECK (loud(VALUE)) NOT VALID' ])
	{
		my ($type, $value, $change) = @$_;
		$node->sql("SET paxos.ddl = tables; CREATE TABLE t (id int PRIMARY KEY, a $type) USING heap; RESET paxos.ddl; INSERT INTO t VALUES (1, '$value')", %app);

		# The second lock is granted when the conversion has checked the table, and commits.
		$reader->query('BEGIN; TABLE t');
		my $conversion = $node->start_sql('ALTER TABLE t SET ACCESS METHOD paxos');
		$node->poll_sql($waiters, 1);
		$locker->ask('BEGIN; LOCK t');
		$node->poll_sql($waiters, 2);
		$reader->end;
		$locker->answer;
		$node->sql($change, %app);
		$locker->end;

		my $result = $node->finish_sql($conversion);
		unlike($result->{err}, qr/runs as/, $change);
		is($result->{sqlstate}, '42501', '... makes the conversion fail');
		$node->poll_sql(q{SELECT amname FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE relname = 't'}, 'heap');
		$node->sql('DROP TABLE t');
	}
};

# A superuser converts a database whose objects ordinary roles have made.  Their code does not run as the superuser,
# and what they could not create in a replicated database is an obstacle (src/features/convert/obstacles.c, src/features/convert/converted_code.c).
run_case 'converted objects', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n1) = $c->nodes;
	my %app = (user => 'app');
	my $convert = 'SELECT paxos_replicate_database()';
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; GRANT CREATE ON SCHEMA public TO app');
	$n1->sql('CREATE EXTENSION citext', %app);

	$n1->sql(<<~'END', %app);
	CREATE SCHEMA bad;
	SET search_path = bad;
	CREATE FUNCTION spy(int) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE LOG 'called as %', current_user; RETURN true; END$$;
	CREATE DOMAIN spied AS int CHECK (spy(VALUE));
	CREATE FUNCTION bait(int) RETURNS int LANGUAGE sql IMMUTABLE AS $$SELECT $1 + cardinality('{1}'::bad.spied[])$$;
	CREATE TABLE baited (id int);
	CREATE INDEX ON baited (bait(id));
	CREATE DOMAIN constant AS int CHECK (spy(1));
	CREATE FUNCTION difference(int, int) RETURNS float8 IMMUTABLE RETURN 1;
	CREATE TYPE span AS RANGE (SUBTYPE = int, SUBTYPE_DIFF = difference);

	CREATE FUNCTION closed(int) RETURNS int IMMUTABLE RETURN $1;
	CREATE TABLE closed (id int);
	CREATE INDEX ON closed (closed(id));
	REVOKE ALL ON FUNCTION closed FROM PUBLIC, app;

	CREATE FUNCTION general(anyelement) RETURNS int LANGUAGE sql AS 'SELECT 1';
	CREATE VIEW captured AS SELECT general(1);
	CREATE TABLE captured_default (id int DEFAULT general(1));
	CREATE FUNCTION general(int) RETURNS int RETURN 2;
	CREATE TYPE mood AS ENUM ('ok');
	CREATE VIEW recast AS SELECT 'ok'::mood::text;
	CREATE FUNCTION label(mood) RETURNS text RETURN 'mine';
	CREATE CAST (mood AS text) WITH FUNCTION label;
	CREATE VIEW names AS SELECT '{closed}'::regclass[];

	CREATE TABLE viewed (id int);
	CREATE VIEW member AS TABLE viewed;
	ALTER EXTENSION citext ADD VIEW member;
	CREATE TABLE inherited (id int);
	CREATE TABLE innocent (id serial PRIMARY KEY);
	END
	my $session = $n1->session(%app);
	$session->query('CREATE TEMP TABLE heir () INHERITS (bad.inherited); CREATE TEMP VIEW harmless AS TABLE bad.innocent');

	my $found = $n1->sql(q{SELECT concat_ws(' ', object, message, detail) FROM paxos_conversion_obstacles()});
	like($found, $_, "obstacle $_")
	  for qr/bad.baited cannot execute function/, qr/constant.* cannot execute function bad.spy/, qr/bad.span .*supports an operator class or a range type/,
	  qr/bad.closed .*"app" needs privilege EXECUTE/, qr/bad.captured .*would mean bad.general\(integer\)/,
	  qr/bad.captured_default .*would mean bad.general\(integer\)/, qr/bad.recast .*converts bad.mood to text/, qr/bad.names .*names objects/,
	  qr/view bad.member would depend/, qr/heir would depend/;
	unlike($found, qr/innocent/, 'a temporary view is none');
	$session->query('DROP TABLE heir');
	$n1->sql('ALTER EXTENSION citext DROP VIEW bad.member; DROP SCHEMA bad CASCADE', %app);

	# ---- rows that have met another function, or other settings ----

	$n1->sql(<<~'END', %app);
	CREATE FUNCTION key_of(int) RETURNS int IMMUTABLE RETURN $1;
	CREATE TABLE keyed (id int);
	CREATE UNIQUE INDEX ON keyed (key_of(id));
	INSERT INTO keyed VALUES (1), (2);
	CREATE OR REPLACE FUNCTION key_of(int) RETURNS int IMMUTABLE RETURN 0;
	CREATE FUNCTION part_of(int) RETURNS int IMMUTABLE RETURN $1;
	CREATE TABLE routed (id int) PARTITION BY LIST (part_of(id));
	CREATE TABLE routed_1 PARTITION OF routed FOR VALUES IN (1);
	INSERT INTO routed VALUES (1);
	CREATE OR REPLACE FUNCTION part_of(int) RETURNS int IMMUTABLE RETURN 0;
	SET TimeZone = '<+05>-5';
	CREATE FUNCTION hour_of(timestamptz) RETURNS text IMMUTABLE RETURN to_char($1, 'HH24');
	CREATE TABLE timed (id int PRIMARY KEY, at timestamptz);
	CREATE INDEX ON timed (hour_of(at));
	INSERT INTO timed VALUES (1, '2020-01-01 12:00+00');
	END
	$n1->fails($convert, '23505', qr/keyed_key_of_idx/, 'an index that no other node could build');
	$n1->sql('DELETE FROM keyed WHERE id = 2', %app);
	$n1->fails($convert, '23514', qr/"routed_1" is violated/, 'a row in the wrong partition');
	$n1->sql('CREATE OR REPLACE FUNCTION part_of(int) RETURNS int IMMUTABLE RETURN $1', %app);

	# The values of an index are also computed with the session's settings, but not with its search path, which begins with "$user".
	$n1->sql(<<~'END', %app);
	CREATE FUNCTION helper(int) RETURNS int IMMUTABLE RETURN $1;
	CREATE FUNCTION helped(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT public.helper($1)';
	CREATE INDEX ON timed (helped(id));
	CREATE OR REPLACE FUNCTION helped(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT helper($1)';
	CREATE SCHEMA app;
	CREATE FUNCTION app.helper(int) RETURNS int LANGUAGE plpgsql AS $$BEGIN RAISE WARNING 'unverified'; RETURN $1; END$$;
	CREATE SCHEMA postgres
	END
	$n1->sql(<<~'END');
	CREATE DOMAIN public.tag AS text;
	CREATE FUNCTION public.tagged(v text) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN true; END';
	CREATE TABLE public.tags AS SELECT 'a' AS v;
	CREATE INDEX ON public.tags (public.tagged(v));
	CREATE OR REPLACE FUNCTION public.tagged(v text) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN v = ANY ('{a}'::tag[]); END$$
	END
	$n1->sql('CREATE DOMAIN postgres.tag AS text CHECK (pg_try_advisory_lock(4711))', %app);
	my $dry_run = $n1->try(q{SELECT count(*) >= 0 FROM paxos_conversion_obstacles(); SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'});
	unlike($dry_run->{err}, qr/unverified/, 'no unverified function runs');
	like($dry_run->{out}, qr/^t\n0$/, "nor the constraint of another role's domain");
	$n1->sql('DROP TABLE tags; DROP SCHEMA app, postgres CASCADE');

	my $file = q{SELECT pg_relation_filenode('timed_pkey')};
	my $before = $n1->sql($file);
	$n1->sql($convert);
	is($n1->sql(q{SET enable_seqscan = off; SELECT count(*) FROM timed WHERE hour_of(at) = '12'}), 1, 'an index agrees with the fixed settings');
	is($n1->sql($file), $before, 'others are not rebuilt');
	unlike($n1->log_since(0), qr/LOG: +called as postgres/, "the user's function has not run as a superuser");

	my $new = $c->add_server;
	$new->start;
	$new->create_extension;
	$n1->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new')");
	PaxosSchema::await_snapshot($new, 0);
	$c->await_equal;
	is(PaxosSchema::differences($new, [$n1]), '', 'a node joins');
};

# No role can make a temporary object depend on a table unseen while the database is converted (src/entry/hooks/dependents.c).
# DDL on that table would fail on one node only.
run_case 'temporary during conversion', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n) = $c->nodes;
	$n->sql('CREATE ROLE guest LOGIN; CREATE TABLE t (id int GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY, v int); GRANT INSERT, TRIGGER ON t TO guest');
	my $guest = $n->session(user => 'guest');
	my $convert = 'SELECT paxos_replicate_database()';

	# Returns when the conversion waits for a lock, or has ended.
	my sub start_conversion
	{
		my $handle = $n->start_sql($convert);
		PaxosCluster::poll('the conversion waits', sub { !$n->running_sql($handle) || $n->sql('SELECT count(*) FROM pg_locks WHERE NOT granted') });
		return $handle;
	}

	my $harmless = $n->session(user => 'guest');
	is($harmless->query('BEGIN; CREATE TEMP TABLE own (id int PRIMARY KEY CHECK (id > 0)); CREATE TEMP VIEW reads AS TABLE t'), '', 'other temporary objects');

	my $conversion;
	for my $ddl ('(r t CHECK ((r).id > 0))', '(); CREATE CONSTRAINT TRIGGER k AFTER INSERT ON early FROM t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()')
	{
		$guest->query("BEGIN; CREATE TEMP TABLE early $ddl");
		$conversion = start_conversion();
		$guest->query('COMMIT');
		like($n->finish_sql($conversion)->{err}, qr/0A000.*early (would depend|cannot be replicated)/s, 'one that is not committed when the conversion begins');
		$guest->query('DROP TABLE early');
	}

	for my $ddl ('CREATE TEMP TABLE late (r t[] CHECK ((r[1]).id > 0))', q{CREATE TEMP TABLE late (i int DEFAULT nextval('t_id_seq'))})
	{
		$guest->query('BEGIN; INSERT INTO t VALUES (0)');
		$conversion = start_conversion();
		is($guest->query("$ddl; COMMIT"), '', $ddl);
		like($n->finish_sql($conversion)->{err}, qr/0A000.*late would depend/s, 'while the conversion waits for a writer');
		$guest->query('DROP TABLE late');
		$n->sql('DELETE FROM t');
	}

	is($n->try($convert)->{err}, '', 'they are not waited for');
	is($harmless->query('COMMIT'), '', 'and are not in the way');
};

# paxos_replicate_database() does not overlook a sequence that is owned by a view (src/features/convert/inventory.c,
# src/features/convert/obstacles.c).
run_case 'sequence of view', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$n1->sql('CREATE VIEW v AS SELECT 1 AS id; CREATE SEQUENCE s OWNED BY v.id');
	my $result = $n1->try('SELECT paxos_replicate_database()');
	like($result->{err}, qr/sequence public\.s/, 'it is an obstacle');

	$n1->sql($_) for 'ALTER SEQUENCE s OWNED BY NONE', 'SELECT paxos_replicate_database()';
	$n2->sql('SELECT paxos_barrier()');
	is($n2->sql(q{SELECT to_regclass('s')}), 's', 'and is converted without the link');
};

# A command that fails on every node does not affect the conversion of a table whose name it wanted.
run_case 'failed namesake', sub {
	my $c = shared_cluster(nodes => 2, conf => "paxos.connect_timeout = '4s'\npaxos.statement_timeout = '20s'");
	my $n2 = $c->await_followers;
	my ($n1) = grep { $_ != $n2 } $c->nodes;
	$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE eve LOGIN; GRANT CREATE ON SCHEMA public TO alice, eve') for $c->nodes;
	my $s = $n1->session(user => 'alice');
	$s->query('CREATE TABLE payroll (id serial); INSERT INTO payroll DEFAULT VALUES');
	my ($first, $second) = map { $n2->session(user => 'eve') } 1, 2;
	my $blocker = $n1->hold_conversion('payroll_id_seq', sub { $s->ask('ALTER TABLE payroll SET ACCESS METHOD paxos') });
	$n1->held_back(sub {
		$n2->sql(q{SELECT paxos_kv_put('lag', '1')});
		$first->ask('CREATE TABLE taken (id int) USING paxos');
		$n1->poll_sql(q{SELECT count(*) > 0 FROM pg_stat_activity WHERE application_name = 'paxos_ext check' AND state = 'active'});
		$second->ask('CREATE TABLE IF NOT EXISTS payroll (id int CONSTRAINT taken PRIMARY KEY) USING paxos');
		is($first->answer, '', 'one statement takes a name');
		like($second->answer, qr/already exists/, 'and the other fails');
	});
	$n1->sql('SELECT paxos_barrier()');
	$blocker->query('COMMIT');
	is($s->answer, '', 'the conversion succeeds');
	is($_->sql(q{SELECT amname FROM pg_class JOIN pg_am a ON a.oid = relam WHERE relname = 'payroll'}), 'paxos', 'a consensus table')
		for grep { $_->try('SET statement_timeout = 2000; SELECT paxos_barrier()') } $n1, $n2;
	is($n1->sql('TABLE paxos.alarms'), '', 'no alarm');
};

# A table that is being converted gives its name to its owner's objects, and to no other role's (src/features/convert/access_method.c).
run_case 'name of converted table', sub {
	my $c = shared_cluster(nodes => 3, conf => "paxos.connect_timeout = '1s'");
	my $n2 = $c->await_followers;
	my ($n1) = grep { $_ != $n2 } $c->nodes;
	$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE eve LOGIN; GRANT CREATE ON SCHEMA public TO alice, eve') for $c->nodes;
	$n2->sql(q{SET paxos.ddl = 'all'; CREATE VIEW v AS SELECT 1}, user => 'alice');
	$c->await_equal;

	# The advance check skips a node that lags.  Returns the session that converts the table.
	my sub during_conversion
	{
		my ($table, $user, $sql) = @_;
		my $s = $n1->session(user => 'alice');
		$s->query("CREATE TABLE $table AS SELECT generate_series(1, 100) id");
		$n1->held_back(sub {
			$s->ask("ALTER TABLE $table SET ACCESS METHOD paxos");
			$n1->poll_sql('SELECT count(*) FROM paxos.becoming', 1);
			$n2->sql(q{SELECT paxos_kv_put('lag', '1')});
			$n2->sql("SET paxos.ddl = 'all'; $sql", user => $user);
		});
		return $s;
	}

	my $s = during_conversion('first', 'alice', 'ALTER VIEW v RENAME TO first');
	like($s->answer, qr/ERROR|FATAL/, 'a conversion fails if a view takes the name');
	$s->close;
	$c->await_equal;
	is($n1->sql('SELECT count(*) FROM first_local'), 100, 'the table has given way to its owner');

	$s = during_conversion('payroll', 'eve', 'CREATE TABLE payroll (id int) USING paxos');
	$n1->poll_sql('SELECT count(*) FROM paxos.becoming', 0);
	is($n1->sql(q{SELECT relowner::regrole, amname FROM pg_class JOIN pg_am a ON a.oid = relam WHERE relname = 'payroll'}),
		'alice|heap', 'for another role it keeps its name, as an ordinary table');
	$n1->sql('ALTER TABLE payroll RENAME TO kept');
	$c->await_equal;
	is($n1->sql('SELECT count(*) FROM kept'), 100, 'the node goes on when it has been renamed');
	$s->close;
};

done_testing();
