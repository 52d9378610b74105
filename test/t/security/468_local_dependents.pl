# Local and temporary objects cannot be tied to consensus tables or replicated sequences.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# The row filter of a publication cannot keep a consensus table from being dropped (src/entry/hooks/dependents.c).
run_case 'filter names table', sub {
	my $c = shared_cluster(nodes => 1);
	my $node = $c->node(1);
	$node->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY) USING paxos', 'CREATE TABLE own (id int)', 'CREATE TABLE later (id int PRIMARY KEY)';
	is($node->try(q{CREATE PUBLICATION p FOR TABLE own WHERE ('t'::regclass IS NULL)})->{sqlstate}, '0A000', 'a filter cannot name it');
	ok($node->try(q{CREATE PUBLICATION q FOR TABLE t, own WHERE ('later'::regclass IS NULL)})->{ok}, 'a publication can list it');
	is($node->try('ALTER TABLE later SET ACCESS METHOD paxos')->{sqlstate}, '2BP01', 'a table that a filter names is not converted');
};

# A partition of a consensus table cannot be in a temporary schema, where no node could create it (src/features/ddl/origin/partition.c).
run_case 'temporary partition', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
	my $app = $n->session(user => 'app');
	$app->query($_)
	  for q{SET statement_timeout = '10s'}, 'CREATE TABLE t (id int PRIMARY KEY) PARTITION BY LIST (id) USING paxos',
	  'CREATE TABLE rest PARTITION OF t DEFAULT';

	like($app->query('CREATE TABLE pg_temp.p PARTITION OF t FOR VALUES IN (1)'), qr/0A000: .*TEMPORARY/, 'the partition is refused');
	is($n->try(q{SET statement_timeout = '10s'; SELECT paxos_barrier()})->{err}, '', 'the node applies the log');
};

# Nothing can depend on a consensus table by way of a temporary function.  DROP TABLE would cascade to it, and the node
# would wait for its lock (src/entry/hooks/dependents.c).
run_case 'temporary function users', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->node(1);
	$n->sql('CREATE ROLE app LOGIN');
	$n->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
	my $app = $n->session(user => 'app');
	my $body = 'RETURNS int BEGIN ATOMIC SELECT 1 FROM t; END';
	my $refused = qr/0A000: .* would depend on consensus table "t"/;

	is($app->query("CREATE FUNCTION pg_temp.f() $body"), '', 'a temporary function can use the table');
	like($app->query('CREATE TEMP TABLE first (i int DEFAULT pg_temp.f())'), $refused, 'but a default cannot use the function');
	is($app->query('CREATE FUNCTION pg_temp.g() RETURNS int RETURN 1; CREATE TEMP TABLE mine (i int DEFAULT pg_temp.g())'),
		'', 'it can use another one');
	like($app->query("CREATE OR REPLACE FUNCTION pg_temp.g() $body"), $refused, 'which then cannot come to use the table');

	$app->query('BEGIN; LOCK mine');
	is($n->try(q{SET statement_timeout = '10s'; DROP TABLE t})->{err}, '', 'the table can be dropped');
};

# Temporary relations are recognized by their schema, too, and do not come to depend on a consensus table (src/entry/hooks/dependents.c).
run_case 'temporary relations', sub {
	my ($n) = shared_cluster(nodes => 1)->nodes;
	$n->sql('CREATE ROLE app LOGIN; CREATE TABLE t (v int) USING paxos; CREATE INDEX i ON t (v)');
	like($n->try(<<~'SQL', user => 'app')->{err}, qr/0A000.*constraint p1_r_check/s, 'the constraint of a concurrent detach is checked before it commits');
	CREATE TEMP TABLE p (r regclass) PARTITION BY LIST (r);
	CREATE TEMP TABLE p1 PARTITION OF p FOR VALUES IN ('i');
	ALTER TABLE p DETACH PARTITION p1 CONCURRENTLY;
	SQL
	is($n->try("BEGIN; INSERT INTO t VALUES (1); $_ pg_temp.x AS SELECT 1; COMMIT")->{err}, '', "$_ in pg_temp is no local write")
	  for 'CREATE TABLE', 'CREATE VIEW', 'EXPLAIN ANALYZE CREATE TABLE';
};

# A role without privileges on a consensus table cannot make a local object depend on it.  The node that had such an
# object would refuse DDL that the others apply (src/entry/hooks/dependents.c).
run_case 'local dependents', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n, $other) = $c->nodes;
	$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
	$other->sql(q{DO $$ BEGIN EXECUTE format('GRANT CREATE ON DATABASE %I TO app', current_database()); END $$});
	$n->sql('CREATE TABLE t (id int PRIMARY KEY, a int, b int, c int, d int, e int, f int) USING paxos');
	$other->sql('SELECT paxos_barrier()');
	$other->sql(<<~'END', user => 'app');
	CREATE TABLE mine (i int);
	INSERT INTO mine VALUES (1);
	CREATE FUNCTION catches() RETURNS int LANGUAGE plpgsql AS 'BEGIN PERFORM 1 / 0; EXCEPTION WHEN OTHERS THEN RETURN 1; END';
	CREATE FUNCTION sets() RETURNS int LANGUAGE plpgsql AS 'BEGIN SET work_mem = 4096; RETURN 1; EXCEPTION WHEN OTHERS THEN RETURN 0; END';
	CREATE FUNCTION creates() RETURNS int LANGUAGE plpgsql AS 'BEGIN CREATE VIEW public.v AS SELECT c FROM public.t, public.mine; RETURN 1; END';
	CREATE TABLE analyzed (i int);
	INSERT INTO analyzed VALUES (1);
	CREATE FUNCTION indexed(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 1';
	CREATE INDEX ON analyzed (indexed(i));
	CREATE OR REPLACE FUNCTION indexed(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT public.creates()';
	END

	my %attempts = (
		'a subtransaction aborts during the statement' => 'CREATE MATERIALIZED VIEW m AS SELECT catches(), (NULL::t).a',
		'the statement commits on its way' => 'CREATE INDEX CONCURRENTLY ON mine ((CASE WHEN i = 0 THEN (NULL::t).b END))',
		'a maintenance command runs the statement' => 'ANALYZE analyzed',
		'another statement runs during it' => 'CREATE MATERIALIZED VIEW m2 AS SELECT sets(), (NULL::t).a',
		'a row filter names an index' => q{CREATE PUBLICATION p FOR TABLE mine WHERE (i::oid <> 't_pkey'::regclass)},
		'a temporary function uses a constraint' =>
		  'CREATE FUNCTION pg_temp.f() RETURNS void BEGIN ATOMIC INSERT INTO t DEFAULT VALUES ON CONFLICT ON CONSTRAINT t_pkey DO NOTHING; END');
	like($other->try($attempts{$_}, user => 'app')->{err}, qr/0A000: .* would depend on consensus table "t"/, "refused if $_")
	  for sort keys %attempts;

	is($other->try('CREATE MATERIALIZED VIEW harmless AS SELECT catches(), sets(); CREATE INDEX CONCURRENTLY ON mine (i)', user => 'app')->{err},
		'', 'such statements work on local objects');

	my $holder = $other->session(user => 'app');
	like($holder->query("CREATE FUNCTION pg_temp.reads_$_() RETURNS int RETURN (NULL::t).$_"), qr/0A000/, 'a temporary function cannot hold a column')
	  for qw(d e);
	is($holder->query(q{CREATE FUNCTION pg_temp.whole(r t) RETURNS int LANGUAGE sql AS 'SELECT r.id'}), '', 'but it can use the row type');
	unlike($other->try('CREATE PUBLICATION listing FOR TABLE t')->{err}, qr/ERROR/, 'and a publication can list the table');

	$n->sql("ALTER TABLE t $_") for (map { "DROP $_" } qw(a b c d)), 'ALTER e TYPE bigint';
	for my $node ($c->nodes)
	{
		$node->sql('SELECT paxos_barrier()');
		is( $node->sql(
				q{SELECT string_agg(attname || ' ' || atttypid::regtype, ', ' ORDER BY attnum) FROM pg_attribute
				  WHERE attrelid = 't'::regclass AND attnum > 0 AND NOT attisdropped}),
			'id integer, e bigint, f integer',
			'the node has applied the DDL');
	}
};

# A replicated sequence cannot be linked to a relation on one node, nor get another owner or schema there together with
# a local table (src/features/ddl/origin/object_statement.c, src/entry/hooks/dependents.c).
run_case 'sequence of local table', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE other', 'CREATE ROLE app LOGIN IN ROLE other',
	  'CREATE SCHEMA more', 'GRANT ALL ON SCHEMA public, more TO app, other';
	$n1->sql($_, %app) for 'SET paxos.ddl = tables; CREATE TABLE here (id int) USING heap; RESET paxos.ddl', 'CREATE VIEW v AS SELECT 1 AS id',
	  'CREATE TABLE t (id int PRIMARY KEY)';

	my $app = $n1->session(%app);
	for my $mode ('ordered', 'interleaved')
	{
		$n1->sql("CREATE SEQUENCE $mode", %app);
		$n1->sql("SELECT paxos_set_sequence_mode('$mode', '$mode')", %app);
		like($app->query("ALTER SEQUENCE $mode OWNED BY $_.id"), qr/0A000.*a view or a local table/, "$mode: OWNED BY $_")
		  for 'here', 'v';
	}
	like($app->query('ALTER SEQUENCE interleaved OWNED BY NONE OWNED BY t.id'), qr/42601/, 'OWNED BY twice');

	my $restore =
	  $n1->try(q{SET check_function_bodies = off; SELECT set_config('search_path', '', false);
		ALTER SEQUENCE public.ordered OWNED BY public.here.id}, %app);
	like($restore->{err}, qr/WARNING.*OWNED BY is ignored/, 'a dump with a local table can be restored');
	is($n1->sql(q{SELECT pg_get_serial_sequence('here', 'id')}), '', 'without the link');

	# Version 1.1 can have left such a link.
	$n1->sql('CREATE SEQUENCE linked', %app);
	$n1->sql(q{SET paxos.ddl = tables;
		INSERT INTO pg_depend VALUES ('pg_class'::regclass, 'linked'::regclass, 0, 'pg_class'::regclass, 'here'::regclass, 1, 'a')});
	$n2->sql('SELECT paxos_barrier()');
	like($app->query("ALTER TABLE here $_"), qr/0A000.*sequence \S*linked, which exists on every node/, $_)
	  for 'OWNER TO other', 'SET SCHEMA more';
	is($_->sql(q{SELECT relowner::regrole, relnamespace::regnamespace FROM pg_class WHERE relname = 'linked'}),
		'app|public', 'the sequence is unchanged')
	  for $c->nodes;
};

# What names an index or a sequence of a consensus table counts as a user of the table (src/features/ddl/catalog/object_use.c).
run_case 'users of indexes and sequences', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
	$n1->sql('CREATE TABLE other (a int)', %app);

	my $round = 0;
	for my $definition ('VIEW NAME AS SELECT PART', 'POLICY NAME ON other USING (PART IS NULL)')
	{
		for my $part (qw(pkey b_idx a_seq))
		{
			my $t = 't' . ++$round;
			$n1->sql($_, %app)
			  for "CREATE TABLE $t (a serial PRIMARY KEY, b int); CREATE INDEX ON $t (b)",
			  'CREATE ' . $definition =~ s/NAME/uses_$t/r =~ s/PART/'${t}_$part'::regclass/r;
			is($n1->try("SET paxos.ddl = tables; ALTER TABLE $t SET ACCESS METHOD heap", %app)->{sqlstate}, '2BP01', "the table does not become local: $definition, $part");
		}
	}

	$n1->sql($_, %app)
	  for 'CREATE TABLE p (a int PRIMARY KEY) PARTITION BY LIST (a)', q{CREATE VIEW uses_p AS SELECT 'p_pkey'::regclass},
	  'SET paxos.ddl = tables; CREATE TABLE mine (a int NOT NULL) USING heap; RESET paxos.ddl';
	is($n1->try('ALTER TABLE p ATTACH PARTITION mine DEFAULT', %app)->{sqlstate}, '2BP01', 'nor does a partitioned one, which would drop the view');

	# Each node can drop its copy of a local table, so the copy must not stand in the way of DDL on a consensus table.
	$n1->sql('CREATE TABLE drawn (a serial, b int); CREATE SEQUENCE owned OWNED BY drawn.b', %app);
	for my $sequence (qw(drawn_a_seq owned))
	{
		my $t = 't' . ++$round;
		$n1->sql("CREATE TABLE $t (a int DEFAULT nextval('$sequence'), b serial PRIMARY KEY)", %app);
		is($n1->try("SET paxos.ddl = tables; ALTER TABLE $t SET ACCESS METHOD heap", %app)->{sqlstate}, '2BP01', "nor does one that draws from $sequence");
		$n1->sql($_, %app) for "ALTER TABLE $t ALTER a DROP DEFAULT", "SET paxos.ddl = tables; ALTER TABLE $t SET ACCESS METHOD heap";
		$_->sql_after_barrier("DROP TABLE $t") for $n1, $n2;
	}

	# Node 2 tries its statement before it has applied the view.
	my $late = $n2->session(%app);
	$late->query('SET paxos.row_locks = local; SET paxos.read_consistency = local');
	for my $sql ('DROP TABLE NAME', 'SET paxos.ddl = tables; ALTER TABLE NAME SET ACCESS METHOD heap')
	{
		my $t = 't' . ++$round;
		$n1->sql("CREATE TABLE $t (a int PRIMARY KEY)", %app);
		$c->await_equal;
		my $view = "SET paxos.row_locks = local; CREATE VIEW uses_$t AS SELECT '${t}_pkey'::regclass";
		like($n2->overtaken($late, $sql =~ s/NAME/$t/r, sub { $n1->sql($view, %app) }), qr/2BP01/, "$sql fails after a concurrent CREATE VIEW");
	}

	PaxosSchema::resync($c, $n2);
	is(PaxosSchema::differences($n2, [$n1]), '', 'a snapshot can be loaded');
};

# A role cannot stop the node on which it issues DDL, or change a consensus table there alone: by the names in an ATTACH
# PARTITION that makes its parent local (src/features/ddl/origin/alter.c), or by lacking a privilege there (src/features/privileges/owner_privileges.c).
# Nor can it keep nodes from joining with the language of a trigger function (src/features/snapshot/functions.c).
run_case 'origin of partitioned table', sub {
	my $c = shared_cluster(nodes => 2, conf => "paxos.statement_timeout = 20s\n");
	my ($n1, $n2) = $c->nodes;
	my %eve = (user => 'eve');
	my $SETUP = 'CREATE ROLE eve LOGIN; CREATE SCHEMA a AUTHORIZATION eve; CREATE SCHEMA b AUTHORIZATION eve;'
	  . ' CREATE TRUSTED LANGUAGE other HANDLER plpgsql_call_handler';
	$_->sql($SETUP) for $c->nodes;
	my $PARENT = '(id int) PARTITION BY RANGE (id)';
	my ($blocker, $session) = map { $n1->session(%eve) } 1, 2;
	$session->query('SET search_path = a, b');

	$n1->sql($_, %eve) for "CREATE TABLE b.p $PARENT USING paxos", 'CREATE TABLE a.c (id int)', 'CREATE TABLE b.c (id int) USING paxos';
	$blocker->query('BEGIN; DROP TABLE a.c');
	$session->ask('ALTER TABLE b.p ATTACH PARTITION c DEFAULT');
	$n1->poll_sql("SELECT wait_event_type FROM pg_stat_activity WHERE pid = $session->{pid}", 'Lock');
	$blocker->end;
	like($session->answer, qr/40001/, "the partition's name comes to mean a consensus table");

	$n1->sql($_, %eve) for "CREATE TABLE b.q $PARENT USING paxos", 'CREATE TABLE b.here (id int)';
	$blocker->query('BEGIN; TABLE b.q');
	$session->ask('ALTER TABLE q ATTACH PARTITION b.here DEFAULT');
	$n1->poll_sql("SELECT EXISTS (SELECT FROM pg_locks WHERE pid = $session->{pid} AND NOT granted)");
	$n1->sql("CREATE TABLE a.q $PARENT USING paxos", %eve);
	$blocker->end;
	$session->answer;
	is($n1->sql(q{SELECT count(*) FROM pg_inherits WHERE inhparent = 'a.q'::regclass}) . '|' . $n2->sql(q{SELECT to_regclass('a.q'), to_regclass('b.q')}),
		'1||b.q', "so does the parent's: the statement starts over, and makes that table local");

	# The parent gets a partition while the statement waits for its lock.
	for ([ 'b.shared', 'paxos', 'heap' ], [ 'b.own', 'heap', 'paxos' ])
	{
		my ($parent, $its_method, $other) = @$_;
		$n1->sql($_, %eve) for "CREATE TABLE $parent $PARENT" . ($its_method eq 'paxos' ? ' USING paxos' : ''), "CREATE TABLE ${parent}_late (id int) USING $other";
		$blocker->query("BEGIN; ALTER TABLE $parent ALTER id SET DEFAULT 1; CREATE TABLE ${parent}_1 PARTITION OF $parent FOR VALUES FROM (1) TO (2)");
		$session->ask("ALTER TABLE $parent ATTACH PARTITION ${parent}_late DEFAULT");
		$n1->poll_sql("SELECT wait_event_type IN ('Lock', 'Extension') FROM pg_stat_activity WHERE pid = $session->{pid}");
		$blocker->end;
		like($session->answer, qr/0A000|40001/, "$parent does not change its kind once it has a partition");
		is($n1->sql("SELECT count(*) FROM ${parent}_1"), 0, 'which stays');
	}

	$n1->sql($_, %eve) for 'CREATE TABLE a.taken ()', 'CREATE TABLE a.checked (id int CONSTRAINT taken CHECK (id > 0)) USING paxos';
	is($n1->try('ALTER TABLE a.checked DROP CONSTRAINT taken, ADD CONSTRAINT taken UNIQUE (id)', %eve)->{sqlstate},
		'42P07', 'dropping a check constraint frees no name of a relation');

	$n1->sql($_, %eve) for 'CREATE TABLE a.m (v text); ALTER TABLE a.m ALTER v SET STORAGE EXTERNAL', "CREATE TABLE b.l $PARENT",
	  'CREATE TABLE b.k (id int PRIMARY KEY, v int) USING paxos';
	my $NEW_KEY = 'ALTER TABLE b.k DROP CONSTRAINT k_pkey, ADD PRIMARY KEY (v)';
	for ([ USAGE => 'CREATE TABLE b.x (LIKE a.m INCLUDING STORAGE) USING paxos' ], [ CREATE => 'ALTER TABLE b.l ATTACH PARTITION b.c DEFAULT' ],
		[ CREATE => $NEW_KEY ])
	{
		my ($privilege, $ddl) = @$_;
		$n1->sql("REVOKE $privilege ON SCHEMA b FROM eve", %eve);
		is($n1->try($ddl, %eve)->{sqlstate}, '42501', "without $privilege on the origin: $ddl");
		$n1->sql('GRANT ALL ON SCHEMA b TO eve');
	}

	$n2->sql('REVOKE CREATE ON SCHEMA b FROM eve', %eve);
	is($n1->try($_, %eve)->{sqlstate}, '55000', "without CREATE on the other node: $_") for $NEW_KEY, 'ALTER TABLE b.k ADD s serial';
	$n1->sql('REVOKE CREATE ON SCHEMA b FROM eve', %eve);
	is($n1->try($NEW_KEY)->{sqlstate}, '00000', 'a superuser does not need the privilege of the owner');
	$_->sql('GRANT ALL ON SCHEMA b TO eve') for $c->nodes;

	$n1->sql(<<~'SQL', %eve);
	CREATE FUNCTION b.f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
	CREATE TRIGGER g BEFORE INSERT ON b.c FOR EACH ROW EXECUTE FUNCTION b.f();
	CREATE FUNCTION b.many() RETURNS SETOF trigger LANGUAGE plpgsql AS 'BEGIN END';
	CREATE TRIGGER h AFTER DELETE ON b.c EXECUTE FUNCTION b.many()
	SQL
	$c->await_equal;
	$_->sql(q{CREATE OR REPLACE FUNCTION b.f() RETURNS trigger LANGUAGE other AS ''}, %eve) for $c->nodes;
	my $applied = $n1->sql('SELECT applied FROM paxos.status');
	$n1->fill_log(100);
	$c->cut_logs($applied, $n1, $n2);
	my $new = $c->add_server;
	$new->start;
	$new->create_extension;
	$new->sql($SETUP);
	$n1->sql('SELECT paxos_add_member(' . $c->members($new) . ')');
	ok($c->await_equal, 'a node joins');
	is($new->try('INSERT INTO b.c VALUES (1)')->{sqlstate}, $n1->try('INSERT INTO b.c VALUES (1)')->{sqlstate}, 'it has the function in the other language');
};

# What a temporary table may do with the sequence of a consensus table (src/features/ddl/apply/temporary.c).
run_case 'temporary users of sequences', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2) = $c->nodes;
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'CREATE TABLE t (id serial PRIMARY KEY, n serial, k int)',
	  'CREATE SEQUENCE owned OWNED BY t.k', 'CREATE SEQUENCE free', 'GRANT SELECT ON t TO guest', 'GRANT USAGE ON t_n_seq TO guest';
	$c->await_equal;
	my $guest = $n2->session(user => 'guest');

	# The expression of a generated column cannot be dropped by itself.
	my sub generated { my ($sequence) = @_; return "CREATE TEMP TABLE uses_$sequence (a oid GENERATED ALWAYS AS ('$sequence'::regclass) STORED)"; }
	like($guest->query(generated($_)), qr/0A000.*would depend on consensus table/, "a generated column cannot name $_") for qw(t_id_seq owned);
	is($guest->query(generated('free')), '', 'it can name a sequence without a table');
	$n1->fails('ALTER SEQUENCE free OWNED BY t.k', '55000', qr/of this node uses sequence/, 'which then cannot get one');
	$guest->query('DISCARD TEMP');

	# A new type leaves the sequence of a column alone.
	is($guest->query(<<~'END'), '', 'a default and views');
	CREATE TEMP TABLE stage (n int DEFAULT nextval('t_n_seq'));
	CREATE TEMP VIEW of_sequence AS SELECT nextval('t_n_seq');
	CREATE TEMP VIEW of_column AS SELECT n FROM t;
	CREATE TEMP VIEW of_other_column AS SELECT id FROM t
	END
	my $views = q{SELECT string_agg(relname, ' ' ORDER BY relname) FROM pg_class WHERE relnamespace = pg_my_temp_schema() AND relkind = 'v'};
	$n1->sql('ALTER TABLE t ALTER n TYPE bigint');
	$c->await_equal;
	is($guest->query('INSERT INTO stage DEFAULT VALUES RETURNING n'), '1', 'the default remains after ALTER COLUMN TYPE');
	is($guest->query($views), 'of_other_column of_sequence', 'only the view of that column is dropped');
	$n1->sql('DROP TABLE t');
	$c->await_equal;
	is($guest->query($views), '', 'DROP TABLE drops the others');
	$guest->close;
};

# A trigger of a consensus table cannot call a temporary function, which no other node can create (src/features/ddl/origin/trigger.c).
run_case 'temporary trigger function', sub {
	my $c = PaxosCluster->new(nodes => 2);
	my ($n, $other) = $c->nodes;
	$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;

	my $app = $n->session(user => 'app');
	$app->query('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
	$app->query(q{CREATE FUNCTION pg_temp.f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN new; END'});

	# Temporary schemas outlive their sessions, so servers that have been in use have the same ones.
	my $schema = $app->query('SELECT pg_my_temp_schema()::regnamespace');
	$other->sql("SET allow_system_table_mods = on; CREATE SCHEMA IF NOT EXISTS $schema");

	like($app->query('CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION pg_temp.f()'),
		qr/0A000: .* cannot be used by a trigger on a consensus table/, 'the trigger is refused');
	my $barrier = $other->try(q{SET statement_timeout = '10s'; SELECT paxos_barrier()});
	is($barrier->{err}, '', 'the other node applies the log');
};

# What an ordinary role does on one node, or in another database, neither stops that node nor reaches the cluster.
run_case 'local business', sub {
	my $c = PaxosCluster->new(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
	$n1->sql('GRANT CREATE ON SCHEMA public TO app');
	$n1->sql('CREATE TABLE bag (v int); INSERT INTO bag VALUES (1), (2); CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE)', %app);

	# ---- a local publication of a table without a replica identity ----

	$n2->sql('SET paxos.ddl = tables; CREATE PUBLICATION p FOR TABLE bag', %app);
	$n1->sql('UPDATE bag SET v = 3 WHERE v = 1; DELETE FROM bag WHERE v = 2', %app);
	is($c->same_everywhere('TABLE bag', 'a published table'), 3, 'its changes are applied');
	like($n2->log_since(0), qr/published table "bag" was changed without a replica identity/, 'with a warning');

	# ---- the unfinished copy of REINDEX CONCURRENTLY ----

	my $writer = $n2->session(%app);
	$writer->query('BEGIN; INSERT INTO t VALUES (1, 1)');
	$n2->try(q{SET lock_timeout = '100ms'; REINDEX INDEX CONCURRENTLY t_u_key}, %app);
	is($n2->sql(q{SELECT count(*) FROM pg_index WHERE indrelid = 't'::regclass AND NOT indisready}), 1, 'a copy of an index is left empty');
	$n1->sql('BEGIN; INSERT INTO t VALUES (2, 2); COMMIT', %app);
	ok($n2->poll_sql('SET paxos.read_consistency = local; SELECT count(*) FROM t', 1, 30), 'rows are applied beside an open transaction');
	is($writer->end, '', 'which commits');

	# ---- a database without the extension ----

	$n1->sql('CREATE DATABASE other OWNER app');
	my %other = (%app, database => 'other');
	my $script = <<~'END';
	SET lock_timeout = '10s'; SET client_min_messages = warning;
	CREATE SCHEMA paxos;
	CREATE TABLE paxos.tables (table_id int PRIMARY KEY); CREATE TABLE paxos.object (); CREATE TABLE paxos.kv (key text PRIMARY KEY);
	CREATE TABLE paxos.log_entry (); CREATE TABLE paxos.session (); CREATE TABLE paxos.replicated_database AS SELECT 1;
	INSERT INTO paxos.kv VALUES ('a'); UPDATE paxos.kv SET key = 'b' WHERE key = 'a'; TRUNCATE paxos.log_entry;
	CREATE TYPE mood AS ENUM ('ok'); CREATE SEQUENCE s; CREATE TABLE a (id serial PRIMARY KEY, m mood);
	CREATE FUNCTION one() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 1; END';
	CREATE INDEX CONCURRENTLY ON a ((id + one())); CREATE MATERIALIZED VIEW mv AS TABLE a; ALTER TABLE a ADD n int DEFAULT one();
	BEGIN ISOLATION LEVEL SERIALIZABLE; LOCK a, paxos.session; INSERT INTO a DEFAULT VALUES; SAVEPOINT s; DELETE FROM a; ROLLBACK TO s; NOTIFY c; COMMIT;
	PREPARE q AS SELECT id, n FROM a WHERE id = 1 FOR UPDATE; EXECUTE q;
	COPY a (id) TO STDOUT;
	SELECT xmin::text::bigint < txid_current() FROM a;
	SELECT nextval('s'), setval('s', 5), nextval('s'), pg_try_advisory_lock(1), lo_unlink(lo_create(0));
	SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid();
	ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO PUBLIC; ALTER ROLE app IN DATABASE other SET jit = off;
	SELECT string_agg(DISTINCT amname, ' ') FROM pg_class JOIN pg_am m ON m.oid = relam WHERE relkind = 'r';
	VACUUM a; DROP SCHEMA paxos, public CASCADE; CREATE SCHEMA public; DISCARD ALL;
	END
	my $settings = join '', map { "SET paxos.$_;" } 'ddl = database', 'row_locks = cluster', 'advisory_locks = cluster',
	  'sequences = ordered', 'read_consistency = linearizable', 'notify = on', 'local_writes = refuse';

	# Without a majority, whatever went to the cluster would fail.
	$n2->stop;
	for ([ 'by default', '' ], [ 'with all settings', $settings ])
	{
		my $r = $n1->try($_->[1] . $script, %other);
		is("$r->{out}$r->{err}", "1|1\n1\nt\n1|5|6|t|1\n1\nheap", "another database behaves as in PostgreSQL, $_->[0]");
	}
	$n2->start;
	is($n2->sql_after_barrier(q{SELECT rolconfig FROM pg_roles WHERE rolname = 'app'}), '', 'and nothing has been replicated');
};

# A local object cannot depend on the TOAST table of a consensus table or an internal one.  Its node alone would refuse to rewrite the table, or to
# load a snapshot (src/entry/hooks/dependents.c).  Nor can a lock on the latter stop the node.
run_case 'toast dependents', sub {
	my $c = PaxosCluster->new(nodes => 1);
	$c->await_leader;
	my ($n) = $c->nodes;
	my %guest = (user => 'guest');
	$n->sql($_) for 'CREATE ROLE guest LOGIN', 'CREATE TABLE shared (id int PRIMARY KEY, v text) USING paxos', 'CREATE TABLE own (id int PRIMARY KEY, v text)';

	# The TOAST tables of the tables that meet the condition, and their indexes.
	my sub toast
	{
		my ($condition) = @_;
		return split /\n/, $n->sql("SELECT unnest(ARRAY[indrelid, indexrelid]) FROM pg_class JOIN pg_index ON indrelid = reltoastrelid WHERE $condition");
	}

	my sub user_of { return "CREATE TEMP TABLE user_$_[0] (r regclass CHECK (r <> '$_[0]'::regclass))"; }

	my @protected = toast(q{relname = 'shared' OR relnamespace = 'paxos'::regnamespace});
	cmp_ok(scalar @protected, '>', 10, 'there are such tables');
	is(join(' ', grep { $n->try(user_of($_), %guest)->{sqlstate} ne '0A000' } @protected), '', 'a constant that names one is rejected');

	my $session = $n->session(%guest);
	is($session->query(user_of((toast(q{relname = 'own'}))[0])), '', 'that of a local table is accepted');
	$n->fails('ALTER TABLE own SET ACCESS METHOD paxos', '2BP01', qr/other objects depend on it/, '... and keeps it from being converted');
	like($n->sql('SELECT message FROM paxos_conversion_obstacles()'), qr/would depend on consensus table "own"/, '... also with its database');
	$session->close;

	# ---- locks (src/log/session/unblock.c) ----

	$n->sql('GRANT pg_read_all_data TO guest');
	my $of_log = $n->sql(q{SELECT reltoastrelid::regclass FROM pg_class WHERE oid = 'paxos.log_entry'::regclass});
	my ($reader, $locker) = map { $n->session(%guest) } 1, 2;
	$reader->query("BEGIN; PREPARE p AS TABLE $of_log");
	$locker->ask("CREATE RULE r AS ON INSERT TO $of_log DO NOTHING");
	like($locker->answer(30), qr/57014/, 'a request that would keep the log from being written is canceled');
	$reader->close;
};

done_testing();
