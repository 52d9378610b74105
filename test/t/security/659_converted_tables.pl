# A table that becomes replicated or local keeps its privileges, and has no state that other nodes would not get.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use Test::More;

# The rows of an unlogged table are checked like those of other tables when it is converted.  Otherwise no node could
# join afterwards (src/features/convert/convert.c).
run_case 'converted unlogged rows', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n1) = $c->nodes;
	my %app = (user => 'app');
	my $convert = 'SELECT paxos_replicate_database()';
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');

	$n1->sql(<<~'SQL', %app);
	CREATE FUNCTION part_of(int) RETURNS int IMMUTABLE RETURN $1;
	CREATE TABLE routed (id int) PARTITION BY LIST (part_of(id));
	CREATE UNLOGGED TABLE routed_1 PARTITION OF routed FOR VALUES IN (1);
	INSERT INTO routed VALUES (1);
	CREATE OR REPLACE FUNCTION part_of(int) RETURNS int IMMUTABLE RETURN 0;
	CREATE TYPE pair AS (a int, b int);
	CREATE UNLOGGED TABLE computed (v pair, g boolean GENERATED ALWAYS AS (v IS NOT NULL) STORED);
	SET TimeZone = '<+05>-5';
	CREATE FUNCTION hour_of(timestamptz) RETURNS text IMMUTABLE RETURN to_char($1, 'HH24');
	CREATE UNLOGGED TABLE timed (at timestamptz);
	CREATE INDEX ON timed (hour_of(at));
	INSERT INTO timed VALUES ('2020-01-01 12:00+00');
	SQL
	$n1->fails($convert, '23514', qr/"routed_1" is violated/, 'a row in the wrong partition');

	$n1->sql(<<~'SQL', %app);
	CREATE OR REPLACE FUNCTION part_of(int) RETURNS int IMMUTABLE RETURN $1;
	INSERT INTO computed VALUES ('(1,2)');
	ALTER TYPE pair ADD ATTRIBUTE n int;
	SQL
	$n1->fails($convert, '55000', qr/has outdated values/, 'an outdated generated column');

	$n1->sql('UPDATE computed SET v = v', %app);
	$n1->sql($convert);
	is($n1->sql(q{SET enable_seqscan = off; SELECT id, g FROM routed, computed, timed WHERE hour_of(at) = '12'}), '1|f', 'correct rows are converted');
};

# ALTER TYPE and ALTER DOMAIN can leave a local table with contents that no node could load.  Its conversion finds that
# out, even if there is no other member yet (src/features/convert/converted_code.c).
run_case 'converted after type change', sub {
	my $c = shared_cluster(nodes => 1);
	my ($n1) = $c->nodes;
	my %app = (user => 'app');
	my $convert = 'SELECT paxos_replicate_database()';
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app');

	my $rows = q{INSERT INTO t VALUES ('(1,1)'), ('(1,2)')};
	my ($add, $drop) = map { "ALTER TYPE c $_" } 'ADD ATTRIBUTE n int', 'DROP ATTRIBUTE b';
	my $generated = 'CREATE TABLE t (v c, g boolean GENERATED ALWAYS AS (v IS NOT NULL) STORED)';

	for (
		[ "CREATE TABLE t (v c UNIQUE); $rows", $drop, '23505', qr/could not create unique index/ ],
		[ "$generated; $rows", $add, '55000', qr/has outdated values/ ],
		[ q{CREATE TYPE r AS RANGE (subtype = c); CREATE TABLE t (v r); INSERT INTO t VALUES (r('(1,2)', '(2,1)'))},
			'ALTER TYPE c DROP ATTRIBUTE a', '22000', qr/range lower bound/ ],
		[ "CREATE TABLE t (v c) PARTITION BY LIST ((v IS NOT NULL)); CREATE TABLE p PARTITION OF t FOR VALUES IN (true); $rows",
			$add, '23514', qr/partition constraint/ ],
		[ 'CREATE DOMAIN d AS int; CREATE TABLE t (n int); CREATE INDEX ON t ((n::d + 1)); INSERT INTO t VALUES (1)',
			'ALTER DOMAIN d ADD CHECK (VALUE > 5)', '23514', qr/value for domain/ ])
	{
		my ($setup, $change, @error) = @$_;
		$n1->sql("CREATE SCHEMA s; SET search_path = s; CREATE TYPE c AS (a int, b int); $setup", %app);
		$n1->sql("SET search_path = s; $change", %app);
		$n1->fails($convert, @error, sprintf('%.70s', $setup));
		$n1->sql('DROP SCHEMA s CASCADE', %app);
	}

	$n1->sql("CREATE SCHEMA s; SET search_path = s; CREATE TYPE c AS (a int, b int); $generated; $rows; CREATE INDEX ON t (v)", %app);
	$n1->sql($convert);
	is($n1->sql(q{SELECT count(*) FROM paxos.tables WHERE relid = 's.t'::regclass}), 1, 'a table without such contents is converted');

	$n1->sql('SET search_path = s; DROP TABLE t', %app);
	$n1->sql("SET search_path = s; $_", %app) for "SET paxos.ddl = tables; $generated USING heap", $rows, $add;
	$n1->fails('ALTER TABLE s.t SET ACCESS METHOD paxos', '55000', qr/has outdated values/, 'SET ACCESS METHOD', %app);
};

# An object keeps its privileges when it becomes replicated or local, although it is created again
# (src/features/privileges/kept_privileges.c).  Nor does a table lose its row-level security.
run_case 'kept privileges', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %alice = (user => 'alice');
	for my $n ($n1, $n2)
	{
		$n->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; CREATE ROLE carol; GRANT CREATE ON SCHEMA public TO alice');
		$n->sql("ALTER DEFAULT PRIVILEGES FOR ROLE alice GRANT SELECT ON $_ TO carol, PUBLIC") for qw(TABLES SEQUENCES);
	}

	my sub privileges
	{
		my ($table) = @_;
		return qq{SELECT c.relacl, a.attacl, s.relacl FROM pg_class c, pg_attribute a, pg_class s
			WHERE c.relname = '$table' AND a.attrelid = c.oid AND a.attname = 'v' AND s.relname = '${table}_id_seq'};
	}

	# Returns the privileges.
	my sub create_closed
	{
		my ($table, $clauses) = @_;
		$n1->sql($_, %alice)
		  for "CREATE TABLE $table (id serial PRIMARY KEY, v int) $clauses", "REVOKE ALL ON $table, ${table}_id_seq FROM carol, PUBLIC",
		  "GRANT INSERT, SELECT (v) ON $table TO bob", "GRANT USAGE ON ${table}_id_seq TO bob";
		return $n1->sql(privileges($table));
	}

	my $before = create_closed('plain', '');
	$n1->sql('ALTER TABLE plain SET ACCESS METHOD paxos', %alice);
	is($_->sql_after_barrier(privileges('plain')), $before, 'SET ACCESS METHOD does not bring default privileges back') for $n1, $n2;

	$before = create_closed('leaving', 'PARTITION BY LIST (id) USING paxos');
	$n1->sql($_, %alice) for 'CREATE TABLE leaving1 (id int PRIMARY KEY, v int)', 'ALTER TABLE leaving ATTACH PARTITION leaving1 DEFAULT';
	is($n1->sql(privileges('leaving')), $before, 'nor does a first partition that is local');

	$before = create_closed('adopted', 'PARTITION BY LIST (id)');
	$n1->sql($_, %alice)
	  for 'ALTER TABLE adopted ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY', 'CREATE TABLE adopted1 (id int PRIMARY KEY, v int) USING paxos',
	  'ALTER TABLE adopted ATTACH PARTITION adopted1 DEFAULT';
	for my $n ($n1, $n2)
	{
		is($n->sql_after_barrier(privileges('adopted')), $before, 'nor one that is a consensus table');
		is($n->sql(q{SELECT relrowsecurity, relforcerowsecurity FROM pg_class WHERE relname = 'adopted'}), 't|t', 'row-level security stays on');
	}

	# ---- other local objects that become replicated ----
	$_->sql('ALTER DEFAULT PRIVILEGES FOR ROLE alice GRANT EXECUTE ON FUNCTIONS TO carol') for $n1, $n2;
	$n1->sql($_, %alice)
	  for 'CREATE SEQUENCE taken', 'CREATE VIEW shown AS SELECT 1 AS id', 'REVOKE ALL ON taken, shown FROM carol, PUBLIC', 'GRANT USAGE ON taken TO bob',
	  q{CREATE FUNCTION secret() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 1'}, 'REVOKE ALL ON FUNCTION secret FROM carol, PUBLIC',
	  'CREATE TABLE taker (id int PRIMARY KEY) USING paxos', 'ALTER SEQUENCE taken OWNED BY taker.id',
	  'CREATE OR REPLACE VIEW shown AS SELECT id FROM taker', 'CREATE OR REPLACE VIEW shown AS SELECT id FROM taker WHERE id > 0',
	  q{SET paxos.ddl = 'all'; CREATE OR REPLACE FUNCTION secret() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 2'};
	for my $n ($n1, $n2)
	{
		is($n->sql_after_barrier(q{SELECT relacl FROM pg_class WHERE oid = pg_get_serial_sequence('taker', 'id')::regclass}),
			'{alice=rwU/alice,bob=U/alice}', 'a sequence that is given to a column');
		is($n->sql(q{SELECT has_table_privilege('carol', 'shown', 'SELECT'), has_function_privilege('carol', 'secret()', 'EXECUTE')}),
			'f|f', 'a view and a function that are replaced');
	}

	# ---- what cannot be kept ----
	$n1->sql($_, %alice) for 'ALTER DEFAULT PRIVILEGES GRANT INSERT, UPDATE ON TABLES TO bob', 'CREATE VIEW partly AS SELECT 1 AS id',
	  'REVOKE UPDATE ON partly FROM bob';
	$n1->fails('CREATE OR REPLACE VIEW partly AS SELECT id FROM taker', '0A000', qr/bob has only some/, 'a default privilege that is partly revoked');
	$n1->sql('ALTER DEFAULT PRIVILEGES REVOKE ALL ON TABLES FROM bob', %alice);

	$n1->sql('CREATE TABLE passed (id int PRIMARY KEY); GRANT UPDATE ON passed TO bob WITH GRANT OPTION', %alice);
	$n1->sql('GRANT UPDATE ON passed TO carol', user => 'bob');
	$n1->fails('ALTER TABLE passed SET ACCESS METHOD paxos', '0A000', qr/role "bob" has granted/, 'a privilege does not change its grantor');

	$n1->sql($_, %alice) for 'CREATE TABLE guarded (id int PRIMARY KEY) PARTITION BY LIST (id)', 'CREATE TABLE guarded1 (id int PRIMARY KEY) USING paxos';
	my $attach = 'ALTER TABLE guarded ATTACH PARTITION guarded1 DEFAULT';
	for my $case (
		[ 'CREATE POLICY nothing ON guarded USING (false)', 'DROP POLICY nothing ON guarded' ],
		[ 'ALTER TABLE guarded ADD CONSTRAINT later CHECK (true) NOT VALID', 'ALTER TABLE guarded DROP CONSTRAINT later' ],
		[ 'CREATE TRIGGER quiet BEFORE UPDATE ON guarded FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()', 'DROP TRIGGER quiet ON guarded' ])
	{
		$n1->sql($case->[0]);
		$n1->fails($attach, '0A000', qr/cannot get a consensus table as its partition/, "not lost: $case->[0]");
		$n1->sql($case->[1]);
	}
	$n1->sql($attach);
	$c->await_equal;
};

# A table or sequence that becomes replicated or local loses no concurrent change of its privileges.
run_case 'privileges in transit', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n, $m) = $c->nodes;
	my %app = (user => 'app');
	$_->sql('CREATE ROLE app LOGIN; CREATE ROLE guest LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
	$n->sql(<<~'SQL', %app);
	CREATE TABLE local_tree (id int PRIMARY KEY) PARTITION BY LIST (id);
	CREATE TABLE tree (id int PRIMARY KEY) PARTITION BY LIST (id) USING paxos;
	CREATE TABLE local_leaf (id int PRIMARY KEY);
	CREATE TABLE leaf (id int PRIMARY KEY) USING paxos;
	CREATE TABLE t (id int PRIMARY KEY) USING paxos;
	CREATE TABLE pay (id serial PRIMARY KEY);
	CREATE SEQUENCE s;
	GRANT SELECT ON local_tree, s TO guest;
	GRANT SELECT ON tree TO guest;
	SQL
	my ($session, $other) = map { $n->session(%app) } 1 .. 2;

	my sub is_readable
	{
		my ($node, $relation) = @_;
		return $node->sql_after_barrier("SELECT has_table_privilege('guest', '$relation', 'SELECT')") eq 't';
	}

	for my $case (
		[
			'ALTER TABLE local_tree ATTACH PARTITION leaf DEFAULT',
			'REVOKE ALL ON local_tree FROM guest',
			'ALTER TABLE local_tree ENABLE ROW LEVEL SECURITY',
			'CREATE POLICY p ON local_tree',
			'CREATE INDEX ON local_tree (id)',
			'CREATE TABLE other PARTITION OF local_tree FOR VALUES IN (1)',
			'ALTER INDEX local_tree_pkey RENAME TO other',
			'DROP TABLE local_tree'
		],
		['ALTER SEQUENCE s OWNED BY t.id', 'REVOKE ALL ON s FROM guest'])
	{
		my ($sql, @changes) = @$case;
		$c->await_equal;
		my $slot = $m->sql('SELECT applied FROM paxos.status');
		$n->held_back(
			sub {
				$session->ask($sql);
				$m->await_commands($slot, 1);
				like($n->try("SET lock_timeout = 100; $_", %app)->{sqlstate}, qr/^(?:40001|55P03)$/, "$_ cannot commit meanwhile") for @changes;
			});
		unlike($session->answer, qr/ERROR/, $sql);
	}

	$other->query('BEGIN; REVOKE ALL ON tree FROM guest');
	$session->ask('ALTER TABLE tree ATTACH PARTITION local_leaf DEFAULT');
	$n->poll_sql('SELECT count(*) > 0 FROM paxos.lock_waits');
	is($other->query('COMMIT'), '', 'REVOKE commits while ATTACH waits');
	unlike($session->answer, qr/ERROR/, 'the table becomes local');
	ok(!is_readable($n, 'tree'), 'without that privilege');

	$n->sql('SELECT paxos_replicate_new_objects()');
	my $blocker = $n->hold_conversion('pay_id_seq', sub { $session->ask('ALTER TABLE pay SET ACCESS METHOD paxos') });
	$m->sql_after_barrier("ALTER DEFAULT PRIVILEGES GRANT SELECT ON $_ TO guest", %app) for qw(TABLES SEQUENCES);
	$blocker->query('ROLLBACK');
	is($session->answer, '', 'default privileges change during a conversion');
	ok(!is_readable($m, $_), "they do not apply to $_") for qw(pay pay_id_seq);

	$m->sql('SET paxos.ddl = tables; ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO guest');
	$n->sql('CREATE VIEW v AS SELECT 1; CREATE FUNCTION f() RETURNS int RETURN 1; GRANT ALL ON FUNCTION f TO app');
	ok(!is_readable($m, 'v'), 'nor do the local default privileges of another node to a view');
	my $version = q{SELECT xmin FROM pg_proc WHERE proname = 'f'};
	my $unchanged = $m->sql($version);
	my $before = $m->log_size;
	$m->sql('SELECT paxos_resync()');
	PaxosCluster::poll('the snapshot is loaded', sub { $m->log_since($before) =~ /loaded a snapshot/ });
	ok(!is_readable($m, 'v'), 'a snapshot takes them back, although the view stays');
	is($m->sql($version), $unchanged, 'and leaves an object with the same privileges alone');

	is($n->try("CREATE TABLE IF NOT EXISTS t $_", user => 'guest')->{sqlstate}, '42501', 'IF NOT EXISTS needs CREATE')
	  for '(id int)', 'PARTITION OF local_tree DEFAULT';
	$_->close for $session, $other, $blocker;
};

# A table is not converted in a state that other nodes would not get (src/features/convert/convertible.c).
run_case 'states of local tables', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n, $m) = $c->nodes;
	my @conversions = ('ALTER TABLE t SET ACCESS METHOD paxos', 'SELECT paxos_replicate_database()');

	my sub is_obstacle
	{
		my ($what, @statements) = @_;
		like($n->try($_)->{err}, qr/\Q$what\E/, "$what: $_") for @statements;
		$n->sql('DROP TABLE t');
		return;
	}

	$n->sql('CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE DEFERRABLE)');
	my $generated = $n->sql(q{SELECT tgname FROM pg_trigger WHERE tgrelid = 't'::regclass});
	$n->sql(qq{ALTER TRIGGER "$generated" ON t RENAME TO g});
	is_obstacle('renamed internal trigger g', @conversions);

	$n->sql('CREATE TABLE t (id serial); GRANT SELECT (last_value) ON t_id_seq TO PUBLIC');
	is_obstacle('column privileges on sequence t_id_seq', @conversions);

	$n->sql('CREATE TABLE t (id int NOT NULL) USING paxos; CREATE SEQUENCE s; GRANT SELECT (last_value) ON s TO PUBLIC');
	is_obstacle('column privileges on sequence s', 'ALTER SEQUENCE s OWNED BY t.id');
	$n->sql('DROP SEQUENCE s');

	$n->sql('CREATE TABLE t (id serial); ALTER SEQUENCE t_id_seq SET UNLOGGED');
	is_obstacle('an unlogged sequence', $conversions[0]);

	$n->sql(q{CREATE TABLE t (id int); CREATE UNIQUE INDEX ON t (id) WHERE 'paxos.build_index'::regproc IS NOT NULL});
	is_obstacle('0A000', @conversions);

	my ($first, $second, $ddl) = map { $n->session } 1 .. 3;

	my sub await_ddl { return $n->poll_sql("SELECT wait_event FROM pg_stat_activity WHERE pid = $ddl->{pid}", 'virtualxid') }

	my sub cancel_ddl
	{
		$n->sql("SELECT pg_cancel_backend($ddl->{pid})");
		$ddl->answer;
		return $second->query('COMMIT');
	}

	$n->sql('CREATE TABLE t (id int); CREATE UNIQUE INDEX dead ON t (id)');
	$first->query('BEGIN; LOCK t IN ACCESS SHARE MODE');
	$ddl->ask('DROP INDEX CONCURRENTLY dead');
	await_ddl();
	$second->query('BEGIN; LOCK t IN ACCESS SHARE MODE');
	$first->query('COMMIT');
	$n->poll_sql(q{SELECT NOT indislive FROM pg_index WHERE indexrelid = 'dead'::regclass});
	cancel_ddl();
	is_obstacle('invalid index', @conversions);

	$n->sql('CREATE TABLE t (id int) PARTITION BY LIST (id); CREATE TABLE p PARTITION OF t FOR VALUES IN (1)');
	$second->query('BEGIN; TABLE t');
	$ddl->ask('ALTER TABLE t DETACH PARTITION p CONCURRENTLY');
	await_ddl();
	cancel_ddl();
	is_obstacle('pending detach', $conversions[1]);

	if ($n->sql('SHOW server_version_num') < 160_000)
	{
		my $key = 'CREATE UNIQUE INDEX i ON t (id) NULLS NOT DISTINCT; ALTER TABLE t ADD PRIMARY KEY USING INDEX i';
		$n->sql("CREATE TABLE t (id int); $key");
		is_obstacle('with NULLS NOT DISTINCT', @conversions);
		is_obstacle('with NULLS NOT DISTINCT', "CREATE TABLE t (id int) USING paxos; $key");
		$n->sql('CREATE TABLE t (id int); CREATE TABLE v (id int CHECK (id > 0)); CREATE RULE "_RETURN" AS ON SELECT TO v DO INSTEAD SELECT 1 AS id');
		is_obstacle('with parts of a table', $conversions[1]);
		like($_->try(q{SET paxos.ddl = 'all'; CREATE OR REPLACE VIEW v AS SELECT 1 AS id})->{err}, qr/with parts of a table/, 'nor is it taken over') for $n, $m;
		$n->sql('DROP VIEW v');
	}

	my $marks = q{SELECT count(*) FROM pg_depend WHERE refobjid = 'paxos.build_index'::regproc};
	$n->sql('CREATE TABLE t (id serial PRIMARY KEY)');
	my $held = $n->hold_conversion('t_id_seq', sub { $ddl->ask($conversions[0]) });
	$first->ask('REINDEX INDEX CONCURRENTLY t_pkey');
	$n->poll_sql($marks, 1);
	$n->sql("SELECT pg_cancel_backend($first->{pid}), pg_cancel_backend($ddl->{pid})");
	$_->answer for $first, $ddl;
	$n->poll_sql(q{SELECT amname FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE relname = 't'}, 'heap');
	is($n->sql($marks), 0, 'no index of a local table stays marked as pending');
	$held->query('ROLLBACK');
	$held->{queued}->answer;
	$n->sql('DROP TABLE t');

	$n->sql(q{SET paxos.ddl = 'all'; CREATE DOMAIN d AS int});
	$m->sql('SELECT paxos_barrier()');
	my $other = $m->session;
	for my $blocked ('ALTER DOMAIN d ADD CHECK (VALUE > 0)', 'CREATE DOMAIN t AS int')
	{
		$other->query("SET paxos.ddl = 'all'; BEGIN; $blocked");
		$n->sql('CREATE TABLE t (id serial PRIMARY KEY, v d)');
		my $gate = $n->hold_conversion('t_id_seq', sub { $ddl->ask($conversions[0]) });
		$other->query('COMMIT');
		$gate->query('ROLLBACK');
		$n->poll_sql('SELECT stuck_why IS NOT NULL FROM paxos.status');
		$n->poll_sql(q{SELECT amname FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE relname = 't'}, 'heap');
		is($n->try('DROP TABLE t')->{err}, '', "a table can be dropped during its conversion if it blocks $blocked");
		$n->poll_sql('SELECT stuck_why IS NULL FROM paxos.status');
		like($ddl->answer, qr/ERROR/, 'and the conversion fails');
	}

	my $own_part = q{CREATE TABLE k (a int) PARTITION BY LIST ((k IS NULL OR 'k'::regclass IS NULL))};
	$n->sql($own_part);
	like($n->try($conversions[1])->{err}, qr/0A000.*table public.k/s, 'a table that depends on itself is not taken for a part of another');
	$n->sql($_) for 'DROP TABLE k', $conversions[1], "SET paxos.ddl = tables; SET default_table_access_method = heap; $own_part";
	$first->query(q{CREATE TEMP TABLE names (a oid DEFAULT 'public'::regnamespace)});
	unlike($n->try('SET paxos.local_writes = allow; DROP SCHEMA public CASCADE; CREATE SCHEMA public')->{err}, qr/ERROR/, q{a constant is not taken for a schema's contents});
	is($n->sql(q{SELECT to_regclass('k')}), '', 'but that table is');
};

# In a replicated database, too, an empty partitioned table becomes local when a local table is attached to it, and keeps
# its privileges and policies (src/features/ddl/origin/partition.c).  A consensus table must never have a local partition.
run_case 'local parent in replicated database', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql($_) for 'CREATE ROLE alice LOGIN', 'CREATE ROLE bob', 'GRANT CREATE ON SCHEMA public TO alice';
	$n1->sql($_, user => 'alice')
	  for 'CREATE TABLE allowed (a int)', 'CREATE TABLE p (id serial, a int) PARTITION BY LIST (id)', 'GRANT SELECT ON p TO bob',
	  'ALTER TABLE p ENABLE ROW LEVEL SECURITY', 'CREATE POLICY positive ON p USING (a > 0)', 'SET paxos.ddl = tables; CREATE TABLE p1 (id int NOT NULL, a int) USING heap; RESET paxos.ddl';

	my $protection = q{SELECT relacl, relrowsecurity, ARRAY(SELECT p FROM pg_policies p ORDER BY policyname) FROM pg_class WHERE relname = 'p'};
	my $before = $n1->sql($protection);
	$n1->sql('ALTER TABLE p ATTACH PARTITION p1 DEFAULT', user => 'alice');
	is($n1->sql(q{SELECT count(*) FROM paxos.tables WHERE relid = 'p'::regclass}), 0, 'the table is local');
	is($n1->sql($protection), $before, 'it has its privileges and policies');
	is($n2->sql_after_barrier(q{SELECT count(*) FROM pg_class WHERE relname = 'p'}), 0, 'the other node has dropped it');
	$c->await_equal;
};

done_testing();
