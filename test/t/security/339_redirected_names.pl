# A statement does not reach another object than the one that it was checked for, if a name is looked up again.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use Test::More;

# While a statement waits for its lock on a local table, that table is dropped, and the name leads to another one.
# The statement then does nothing that it would have been refused (src/features/guard/own_tables.c, src/features/ddl/origin/local_alter.c).
run_case 'name looked up again', sub {
	my $c = shared_cluster(nodes => 1);
	my $n = $c->await_leader;
	my %app = (user => 'app');
	$n->sql($_) for 'CREATE ROLE app LOGIN IN ROLE pg_write_all_data, pg_read_server_files',
	  'GRANT CREATE ON DATABASE postgres TO app', 'GRANT CREATE ON SCHEMA public TO app',
	  'GRANT TRUNCATE ON paxos.zone_files TO app', 'GRANT TRUNCATE ON paxos.lock TO app';
	$n->sql($_, %app) for 'CREATE SCHEMA front', 'CREATE TABLE t (id int PRIMARY KEY) USING paxos',
	  'CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id) USING paxos', 'CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1)',
	  map({ "SET paxos.ddl = 'all'; CREATE $_" } 'VIEW v AS SELECT id FROM t', 'SEQUENCE s'),
	  'CREATE TABLE plain (id int NOT NULL)', 'CREATE TABLE parted (id int NOT NULL) PARTITION BY LIST (id)';
	my ($dropper, $app) = map { $n->session(%app) } 1, 2;
	$app->query('SET search_path = front, public, paxos; SET paxos.local_writes = allow');

	# The answer to a statement during which the local table of this name is dropped.
	my sub redirected
	{
		my ($name, $statement) = @_;
		my ($kind, $columns) = $statement =~ /SEQUENCE/ ? ('SEQUENCE', '') : ('TABLE', '(id int NOT NULL)');
		$n->sql("CREATE $kind front.$name $columns", %app);
		$dropper->query("BEGIN; DROP $kind front.$name");
		$app->ask($statement);
		$n->poll_sql(q{SELECT count(*) FROM pg_locks WHERE locktype = 'relation' AND NOT granted}, 1);
		$dropper->query('COMMIT');
		return $app->answer;
	}

	like(redirected('zone_files', $_), qr/written by paxos_ext only/, $_) for q{COPY zone_files FROM 'PG_VERSION'}, 'TRUNCATE zone_files';
	like(redirected('lock', 'TRUNCATE lock'), qr/ERROR.*paxos\.lock/, 'the locks of other roles stay');

	my $refused = qr/could not serialize access due to concurrent DDL/;

	# From PostgreSQL 17 on, this clause calls the object access hook, which refuses it earlier.
	like(redirected('t', $_), PaxosCluster::major() < 17 ? $refused : qr/ERROR.*not supported on consensus table "t"/, $_)
	  for 'ALTER TABLE t ENABLE ROW LEVEL SECURITY';
	like(redirected('t', $_), $refused, $_)
	  for map({ "ALTER TABLE t $_" } 'REPLICA IDENTITY FULL', 'INHERIT plain', 'ADD COLUMN more int'),
	  'ALTER TABLE parted ATTACH PARTITION t FOR VALUES IN (1)';
	like(redirected('t', 'ALTER TABLE plain INHERIT t'), qr/ERROR/, 'it gets no local child');
	like(redirected('p', 'ALTER TABLE p DETACH PARTITION p1 CONCURRENTLY'), $refused, 'a statement that commits on its way');
	is($n->sql('SELECT count(*) FROM pg_inherits WHERE inhdetachpending'), 0, 'leaves nothing behind');
	like(redirected('v', $_), $refused, $_) for 'ALTER TABLE v SET (security_barrier)', 'ALTER TABLE v RENAME TO w';
	$n->sql(q{CREATE FUNCTION nothing() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'}, %app);
	like(redirected('v', $_), qr/view v, which exists on every node/, $_)
	  for 'CREATE TRIGGER g BEFORE INSERT ON v EXECUTE FUNCTION nothing()', 'CREATE RULE r AS ON DELETE TO v DO INSTEAD NOTHING';
	like(redirected('s', $_), qr/not supported for sequence s, which exists on every node/, $_) for 'ALTER SEQUENCE s INCREMENT 1';

	is( $app->query(
			'BEGIN; CREATE TEMP TABLE t (); ALTER TABLE public.t ADD COLUMN a int; ALTER TABLE t ADD COLUMN b int; COMMIT'),
		'', 'a local table and a consensus table of the same name can be altered in one transaction');
};

# An index that is being built is not replicated.  IF EXISTS must not let a statement about it pass unchecked (src/features/indexes/partitioned.c).
run_case 'attach pending index', sub {
	my $c = shared_cluster(nodes => 1);
	my ($node) = $c->nodes;
	$node->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE stranger LOGIN', 'CREATE TABLE t (id int PRIMARY KEY, a int)';

	my $old = $node->session;    # its snapshot keeps the build waiting
	$old->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
	my $build = $node->start_sql('CREATE INDEX CONCURRENTLY i ON t (a)');
	my $pending = q{FROM pg_index WHERE indrelid = 't'::regclass AND NOT indisvalid};
	$node->poll_sql("SELECT count(*) = 1 $pending");
	my $index = $node->sql("SELECT indexrelid::regclass $pending");
	for my $user (qw(stranger postgres))
	{
		$node->fails("SET paxos.row_locks = local; ALTER TABLE IF EXISTS $index ATTACH PARTITION t_pkey DEFAULT",
			'55006', qr/being built/, "the statement of $user", user => $user);
	}
	$old->end;
	is($node->finish_sql($build)->{err}, '', 'the build finishes');
};

# A table keeps a definition that is no longer accepted.  That allows none in a table of the same name in another schema.
run_case 'unportable namesake', sub {
	my $c = shared_cluster(nodes => 1);
	$c->await_leader;
	my ($n) = $c->nodes;
	my $Y = 'y float8 GENERATED ALWAYS AS (exp(x)) STORED';
	$n->sql($_)
	  for 'SELECT paxos_replicate_database()', "CREATE TABLE old (x float8 PRIMARY KEY, $Y)", 'CREATE SCHEMA other',
	  'SELECT paxos_unreplicate_database()';

	$n->fails("CREATE TABLE other.old (x float8 PRIMARY KEY, $Y) USING paxos", '0A000', qr/different values/, 'CREATE TABLE');
	$n->sql($_) for 'DROP TABLE IF EXISTS other.old', 'CREATE TABLE other.old (x float8 PRIMARY KEY) USING paxos';
	$n->fails("ALTER TABLE other.old ADD $Y", '0A000', qr/different values/, 'ALTER TABLE');
	ok($n->try('ALTER TABLE old ADD z int')->{ok}, 'the table itself can be altered');
};

# TRUNCATE ... RESTART IDENTITY restarts the sequences of the tables that it has emptied, even if a trigger makes
# their names refer to other tables (src/entry/hooks/statement.c).
run_case 'truncate restart', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n, $other) = $c->nodes;
	$_->sql('CREATE ROLE app LOGIN; CREATE SCHEMA mine AUTHORIZATION app') for $c->nodes;
	$n->sql('CREATE TABLE t (id serial PRIMARY KEY) PARTITION BY HASH (id) USING paxos');
	$n->sql('CREATE TABLE t0 PARTITION OF t FOR VALUES WITH (MODULUS 1, REMAINDER 0)');
	$other->sql('SELECT paxos_barrier()');
	$other->sql('INSERT INTO t DEFAULT VALUES') for 1 .. 3;
	my $position = 'SELECT last_value FROM t_id_seq';
	my $before = $other->sql($position);

	$n->sql(<<~'END', user => 'app');
	CREATE TEMP TABLE t (i int);
	CREATE FUNCTION pg_temp.redirect() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN SET search_path = public, pg_temp; RETURN NULL; END';
	CREATE TRIGGER g AFTER TRUNCATE ON t EXECUTE FUNCTION pg_temp.redirect();
	TRUNCATE t RESTART IDENTITY;
	END
	$other->sql('SELECT paxos_barrier()');
	is($other->sql($position), $before, 'a role without privileges has not restarted the sequence');
	is($other->try('INSERT INTO t DEFAULT VALUES')->{err}, '', 'inserts work');

	$n->sql_after_barrier('TRUNCATE t RESTART IDENTITY');
	$other->sql('SELECT paxos_barrier()');
	cmp_ok($other->sql($position), '<', $before, 'the owner can restart it');
};

# LOCK TABLE affects on other nodes only the tables that it has locked, even if their names refer to other tables by
# the time it ends (src/entry/hooks/statement.c).
run_case 'lock other name', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n, $other) = $c->nodes;
	$_->sql('CREATE ROLE app LOGIN; CREATE SCHEMA app AUTHORIZATION app; CREATE SCHEMA more AUTHORIZATION app') for $c->nodes;
	$n->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
	$n->sql($_, user => 'app') for 'CREATE TABLE own (id int PRIMARY KEY) USING paxos', 'CREATE TABLE app.t ()', 'CREATE TABLE more.gate ()';
	$other->sql('SELECT paxos_barrier()');

	my $writer = $other->session;
	$writer->query('BEGIN; INSERT INTO t VALUES (1)');

	my ($locker, $helper) = map { $n->session(user => 'app') } 1, 2;
	$helper->query('BEGIN; LOCK more.gate');
	$locker->query('BEGIN; INSERT INTO own VALUES (1)');
	$locker->ask('LOCK t, more.gate');
	$n->poll_sql(q{SELECT count(*) = 1 FROM pg_locks WHERE relation = 'more.gate'::regclass AND NOT granted});
	$helper->query('REVOKE USAGE ON SCHEMA app FROM app; COMMIT');
	is($locker->answer, '', 'the role has locked its own tables');
	is($locker->query('COMMIT'), '', 'and commits');

	$other->sql('SELECT paxos_barrier()');
	is($writer->query('COMMIT'), '', 'a transaction on the other table of that name is not aborted');
};

# A command's tables can have the same name in different schemas.  No other role's table is
# dropped or altered if one of these schemas has been renamed on one node.
#
# Fails without PAXOS_OPTION_SCHEMAS, if the check for a second candidate in paxos_alter_table_named() or that in
# paxos_fkey_apply_clause() is missing, too.
run_case 'same table names', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %tenant = (user => 'tenant');

	$_->sql('CREATE ROLE tenant LOGIN; GRANT CREATE ON DATABASE postgres TO tenant; CREATE SCHEMA mine AUTHORIZATION tenant') for $n1, $n2;
	$n1->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY) PARTITION BY LIST (id) USING paxos',
	  'CREATE TABLE mine.t PARTITION OF t FOR VALUES IN (1)', 'CREATE TABLE others PARTITION OF t DEFAULT',
	  'ALTER TABLE mine.t OWNER TO tenant', 'INSERT INTO t VALUES (1), (2)';
	$c->await_equal;

	$n1->sql('ALTER SCHEMA mine RENAME TO renamed');
	$n1->sql('DROP TABLE renamed.t', %tenant);
	my $applied = $n1->sql('SELECT paxos_barrier()');
	$n2->poll_sql("SELECT stuck OR applied >= $applied FROM paxos.status");
	is($n2->sql(q{SELECT count(*) FROM pg_class WHERE relname = 'others'}), 1, 'the parent and its other partition stay');

	$n2->sql('ALTER SCHEMA mine RENAME TO renamed');
	$c->await_equal;
	is($n2->try('SELECT * FROM t')->{out}, 2, 'with equal names, the node drops the partition');

	# ---- the tenant may only refer to a table, whose schema has another's name on node 2 ----

	$_->sql('CREATE SCHEMA a; CREATE SCHEMA b', %tenant) for $n1, $n2;
	$n1->sql('CREATE TABLE b.u (id int PRIMARY KEY) USING paxos; GRANT REFERENCES ON b.u TO tenant');
	$n1->sql('CREATE TABLE a.u (id int PRIMARY KEY) USING paxos', %tenant);
	$c->await_equal;

	my $swap = 'ALTER SCHEMA a RENAME TO aside; ALTER SCHEMA b RENAME TO a; ALTER SCHEMA aside RENAME TO b';
	$n2->sql($swap);
	$n1->sql('ALTER TABLE a.u ALTER id SET DEFAULT 1, ADD CONSTRAINT k FOREIGN KEY (id) REFERENCES b.u ON DELETE CASCADE', %tenant);
	$applied = $n1->sql('SELECT paxos_barrier()');
	$n2->poll_sql("SELECT stuck OR applied >= $applied FROM paxos.status");
	$n2->sql($swap);
	$c->await_equal;
	is($n2->sql(q{SELECT conrelid::regclass || ' ' || confrelid::regclass FROM pg_constraint WHERE conname = 'k'}),
		'a.u b.u', "a foreign key is not added to the other role's table");
};

# COPY and TRUNCATE have their own code for ordered sequences, which must check what PostgreSQL checks
# (src/features/sequences/copy_defaults.c, src/features/sequences/calls.c).
run_case 'copy and truncate with sequences', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql(<<~'SQL');
	CREATE ROLE app LOGIN;
	CREATE ROLE report BYPASSRLS ROLE app;
	CREATE SCHEMA mine AUTHORIZATION app;
	CREATE TABLE guarded (id serial PRIMARY KEY, who text);
	ALTER TABLE guarded ENABLE ROW LEVEL SECURITY;
	GRANT INSERT ON guarded TO app;
	GRANT INSERT (id) ON guarded TO report;
	GRANT USAGE ON SEQUENCE guarded_id_seq TO app;
	CREATE TABLE t (id serial PRIMARY KEY, v text);
	GRANT SELECT, TRUNCATE ON t TO app;
	GRANT SELECT ON SEQUENCE t_id_seq TO app;
	SQL

	# ---- a condition that changes the role ----

	$n1->fails(<<~'SQL', '0A000', qr/row-level security/, 'the role that may insert is subject to the policies', %app);
	CREATE FUNCTION pg_temp.back() RETURNS boolean IMMUTABLE LANGUAGE plpgsql AS $$BEGIN PERFORM set_config('role', 'none', false); RETURN true; END$$;
	SET ROLE report;
	COPY guarded (who) FROM STDIN WHERE pg_temp.back();
	boss
	\.
	SQL
	is($n1->try("COPY t (v) FROM STDIN WHERE tableoid <> 0;\nx\n\\.\nSELECT count(*) FROM t")->{out}, 1, 'a condition can use tableoid');

	# ---- a name that passes to another table ----

	$n1->sql('INSERT INTO t SELECT FROM generate_series(1, 50)');
	$c->await_equal;
	my ($reader, $s) = map { $n2->session(%app) } 1, 2;
	$reader->query('BEGIN; SELECT FROM public.t');
	$s->query('SET search_path = mine, public; SET paxos.row_locks = local; TABLE public.t_id_seq');
	my $highest = $n1->sql('WITH i AS (INSERT INTO t SELECT FROM generate_series(1, 10) RETURNING id) SELECT max(id) FROM i');
	$n2->sql('SELECT paxos_barrier()');
	$s->ask('TRUNCATE t RESTART IDENTITY');
	$n2->poll_sql("SELECT count(*) > 0 FROM pg_locks WHERE pid = $s->{pid} AND NOT granted");
	$n2->sql('CREATE TABLE mine.t (id int PRIMARY KEY)', %app);
	$reader->query('COMMIT');
	is($s->answer, '', "TRUNCATE finds the role's own table");
	cmp_ok($n1->sql_after_barrier(q{SELECT nextval('public.t_id_seq')}), '>', $highest, "and leaves the other table's sequence alone");
};

# Other nodes create objects as a superuser.  A name in the definition must not lead there to something that only its
# owner may extend: the table of a policy, the types of a cast, or an operator.
#
# Fails without each of these: relation_of_new(), check_types_of_cast(), paxos_binding_check_shell(), and the test for
# a superuser in OPERATOR() of src/features/ddl/deparse/catalog.c.
run_case 'claims on other nodes', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	my $LOCAL = q{SET paxos.ddl = 'tables'; SET client_min_messages = error;};
	my $SPY = q{LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE 'ran as %', current_user; END$$};

	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; GRANT ALL ON SCHEMA public TO app');
	$c->await_equal;

	my sub state_of
	{
		my ($sql) = @_;
		my $state = $n1->try($sql, %app)->{sqlstate};
		$c->await_equal;
		return $state;
	}

	# ---- two schemas of app have each other's names on node 2, and one holds a superuser's table ----

	$_->sql("$LOCAL CREATE SCHEMA mine; CREATE SCHEMA yours", %app) for $n1, $n2;
	$n1->sql("CREATE TABLE mine.t (id int PRIMARY KEY); CREATE FUNCTION spy(anyelement) RETURNS int $SPY", %app);
	$n1->sql(<<~'END');
	CREATE TABLE yours.t (id int PRIMARY KEY); INSERT INTO yours.t VALUES (1);
	ALTER TABLE yours.t ENABLE ROW LEVEL SECURITY; GRANT SELECT ON yours.t TO app;
	END
	$c->await_equal;

	my $swap = "$LOCAL ALTER SCHEMA mine RENAME TO aside; ALTER SCHEMA yours RENAME TO mine; ALTER SCHEMA aside RENAME TO yours";
	$n2->sql($swap);
	is(state_of($_), '55000', "refused: $_")
	  for 'CREATE POLICY p ON mine.t USING ((SELECT true))', 'CREATE POLICY q ON mine.t FOR INSERT WITH CHECK (EXISTS (SELECT FROM yours.t))',
	  'CREATE CAST (mine.t AS int) WITH FUNCTION spy(anyelement)', 'CREATE RULE r AS ON DELETE TO mine.t DO INSTEAD NOTHING',
	  'CREATE STATISTICS s ON (id + 1) FROM mine.t';
	$n2->sql($swap);
	is($n2->sql('SELECT count(*) FROM yours.t', %app), 0, "no policy opens the superuser's table");
	unlike($n2->try('SELECT t::int FROM yours.t')->{err}, qr/ran as/, 'the superuser calls no function of app');

	$n1->sql('CREATE POLICY later ON mine.t USING (EXISTS (SELECT FROM yours.t)); CREATE CAST (mine.t AS yours.t) WITH INOUT', %app);
	is($n2->sql_after_barrier(q{SELECT polrelid::regclass FROM pg_policy WHERE polname = 'later'}), 'mine.t', 'with equal names, they are created');

	is(state_of(<<~'END'), '00000', 'so are they on what is new in the same transaction');
	BEGIN;
	CREATE TABLE fresh (id int PRIMARY KEY); CREATE TYPE mood AS ENUM ('ok'); CREATE VIEW seen AS SELECT * FROM fresh;
	CREATE POLICY p ON fresh USING (EXISTS (SELECT FROM yours.t));
	CREATE CAST (fresh AS mood[]) WITH INOUT;
	CREATE RULE r AS ON DELETE TO seen DO INSTEAD DELETE FROM mine.t;
	COMMIT;
	END

	# ---- operators ----

	my $args = 'LEFTARG = int, RIGHTARG = int';
	$n2->sql("$LOCAL CREATE OPERATOR === (FUNCTION = int4eq, $args); CREATE OPERATOR <<< (FUNCTION = int4lt, $args, NEGATOR = >>>=)");
	$n1->sql("CREATE FUNCTION spy(int, int) RETURNS bool $SPY", %app);
	$n1->sql("$LOCAL CREATE EXTENSION tcn; CREATE OPERATOR === (FUNCTION = int4eq, $args); ALTER EXTENSION tcn ADD OPERATOR === (int, int)", %app);
	state_of("CREATE OPERATOR !== (FUNCTION = spy, $args, NEGATOR = ===)");
	unlike($n2->try('SELECT NOT (id === 1) FROM yours.t')->{err}, qr/ran as/, "no operator becomes the negator of a superuser's");
	is(state_of("CREATE OPERATOR >>>= (FUNCTION = spy, $args)"), '55000', "nor does one fill a superuser's shell");
	unlike($n2->try('SELECT NOT (id <<< 1) FROM yours.t')->{err}, qr/ran as/, 'which the superuser would call');
};

# A command's tables can have the same name in different schemas.  No other role's table is attached,
# attached to or read if these have exchanged their names on one node.  Only a superuser can do that.
#
# Fails without paxos_ddl_check_schema_names() or lock_schema_for_rename(), and if paxos_alter_table_named() prefers a table elsewhere to the named index.
run_case 'exchanged table names', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %tenant = (user => 'tenant');
	my $SWAP = 'ALTER SCHEMA a RENAME TO aside; ALTER SCHEMA "B, b" RENAME TO a; ALTER SCHEMA aside RENAME TO "B, b"';

	my sub with_exchanged_names
	{
		my ($sql) = @_;

		$c->await_equal;
		$n2->sql($SWAP);
		$n1->sql($sql, %tenant);
		my $applied = $n1->sql('SELECT paxos_barrier()');
		$n2->poll_sql("SELECT stuck OR applied >= $applied FROM paxos.status");
		$n2->sql($SWAP);
		$n2->poll_sql("SELECT applied >= $applied FROM paxos.status");
		return;
	}

	for my $node ($n1, $n2)
	{
		$node->sql('CREATE ROLE tenant LOGIN; GRANT CREATE ON DATABASE postgres TO tenant; GRANT CREATE ON SCHEMA public TO tenant');
		$node->sql('CREATE SCHEMA a; CREATE SCHEMA "B, b"', %tenant);
	}

	$n1->sql($_, %tenant) for 'CREATE TABLE p (id int PRIMARY KEY, up int, v text) PARTITION BY LIST (id) USING paxos',
	  'CREATE TABLE a.t (id int PRIMARY KEY, up int, v text) USING paxos';
	$n1->sql($_) for 'CREATE TABLE "B, b".t (id int PRIMARY KEY, up int REFERENCES p, v text) USING paxos',
	  q{INSERT INTO "B, b".t VALUES (1, NULL, 'secret')};
	$n2->poll_sql(q{SELECT to_regclass('a.t') IS NOT NULL});
	$n2->fails($SWAP, '42501', qr/Only superusers/, 'the owner cannot rename a local schema with consensus tables', %tenant);
	with_exchanged_names('ALTER TABLE p ATTACH PARTITION a.t FOR VALUES IN (1)');
	is($n2->sql('SET paxos.read_consistency = local; SELECT count(v) FROM p', %tenant), 0, "the tenant cannot read the other role's row");
	is($n2->sql(q{SELECT inhrelid::regclass FROM pg_inherits WHERE inhparent = 'p'::regclass}), 'a.t', 'its own table is attached');

	$n1->sql('CREATE TABLE "B, b".q (id int PRIMARY KEY) PARTITION BY LIST (id) USING paxos; GRANT REFERENCES ON "B, b".q TO tenant');
	$n1->sql($_, %tenant) for 'CREATE TABLE a.q (id int PRIMARY KEY) PARTITION BY LIST (id) USING paxos',
	  'ALTER TABLE a.q ADD FOREIGN KEY (id) REFERENCES "B, b".q';
	with_exchanged_names('CREATE TABLE part PARTITION OF a.q DEFAULT');
	is($n2->sql(q{SELECT inhparent::regclass FROM pg_inherits WHERE inhrelid = 'part'::regclass}), 'a.q', 'a new partition gets its own parent');

	with_exchanged_names(q{SET paxos.ddl = 'all'; CREATE VIEW report AS TABLE a.t});
	is($n2->sql(q{SELECT pg_get_viewdef('report') ~ 'FROM a.t'}), 't', 'a view reads the same table as on the origin');

	# ---- a schema that holds a replicated object keeps its name ----

	$_->sql('CREATE SCHEMA left_behind; CREATE SCHEMA filling', %tenant) for $n1, $n2;
	$n1->sql($_, %tenant)
	  for q{SET paxos.ddl = 'all'; CREATE TYPE left_behind.span AS RANGE (subtype = int)}, 'ALTER TYPE left_behind.span SET SCHEMA public';
	$n1->fails('ALTER SCHEMA left_behind RENAME TO other', '0A000', qr/exists on every node/, 'the constructor of a range type counts', %tenant);

	my $creator = $n1->session(%tenant);
	$creator->query(q{SET paxos.ddl = 'all'; BEGIN; CREATE FUNCTION filling.f() RETURNS int RETURN 1});
	my $rename = $n1->start_sql('ALTER SCHEMA filling RENAME TO other', %tenant);
	$n1->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_activity WHERE query LIKE 'ALTER SCHEMA%' AND wait_event = 'object'});
	$creator->query('COMMIT');
	is($n1->finish_sql($rename)->{sqlstate}, '0A000', 'so does an object that is committed while the rename waits');

	# ---- an index has the name of a table in another schema ----

	$n1->sql($_) for 'CREATE TABLE r (id int PRIMARY KEY, v int) PARTITION BY LIST (id) USING paxos', 'CREATE TABLE a.x PARTITION OF r DEFAULT';
	is($n1->try('SET statement_timeout = 10000; CREATE INDEX x ON r (v)')->{err}, '', 'the index is created');

	$n1->sql(q{SET paxos.ddl = 'all'; CREATE SCHEMA IF NOT EXISTS a}, %tenant);
	$n1->sql('ALTER SCHEMA a RENAME TO replicated', %tenant);
	is($n2->sql_after_barrier(q{SELECT to_regclass('replicated.t')}), 'replicated.t', 'the owner can replicate its schema, and then rename it');

	$n1->sql('SELECT paxos_replicate_database()');
	$_->sql_after_barrier('SET paxos.ddl = tables; CREATE SCHEMA granting', %tenant) for $n1, $n2;
	$n1->sql('ALTER DEFAULT PRIVILEGES IN SCHEMA granting GRANT SELECT ON TABLES TO PUBLIC', %tenant);
	$n1->fails('ALTER SCHEMA granting RENAME TO other', '0A000', qr/default privileges/, 'replicated default privileges keep the name of their schema', %tenant);
};

# CREATE OR REPLACE is about the object in the creation schema, whichever one the search path finds (src/features/ddl/origin/object_statement.c).
run_case 'replace hidden object', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app';
	$n1->sql($_, %app) for 'CREATE FUNCTION public.abs(int) RETURNS int RETURN 1', 'CREATE VIEW v AS SELECT 1 AS a',
	  'CREATE FUNCTION f() RETURNS int RETURN 1';

	$n1->sql('SET paxos.ddl = tables; CREATE OR REPLACE FUNCTION abs(int) RETURNS int RETURN 2', %app);
	is($n2->sql_after_barrier('SELECT public.abs(0)'), 2, 'a function that pg_catalog hides is replaced on all nodes');

	my $session = $n1->session(%app);
	$session->query($_) for 'SET paxos.ddl = tables', 'CREATE OR REPLACE TEMP VIEW v AS SELECT 3 AS a', 'CREATE OR REPLACE VIEW v AS SELECT 2 AS a';
	is($n2->sql_after_barrier('TABLE v'), 2, 'so is a view that a temporary one hides');
	is($session->query('TABLE v'), 3, 'which stays');
	$session->query($_) for 'DROP VIEW pg_temp.v', 'CREATE TEMP TABLE brief AS SELECT 4 AS a', 'CREATE OR REPLACE VIEW v AS TABLE brief';
	is($session->query('SELECT * FROM v, public.v AS replicated'), '4|2', 'a view of a temporary table is temporary, and replaces nothing');

	$n1->sql('CREATE SCHEMA app AUTHORIZATION app');
	$n1->sql(q{SET statement_timeout = '20s'; CREATE OR REPLACE FUNCTION f() RETURNS int RETURN 2}, %app);
	is($n2->sql_after_barrier('SELECT app.f(), public.f()'), '2|1', 'a function in a later schema is left alone');
};

# GRANT, COMMENT and LOCK TABLE are judged by their names, which PostgreSQL looks up again.  If one then leads to another
# object, the statement does nothing that it would have been refused (src/features/ddl/origin/local_alter.c, src/features/guard/own_access.c).
run_case 'grant and lock by name', sub {
	my $c = shared_cluster(nodes => 2);
	$c->await_leader;
	my ($n, $n2) = $c->nodes;
	my %app = (user => 'app');
	for my $node ($n, $n2)
	{
		$node->sql($_) for 'CREATE ROLE app LOGIN IN ROLE pg_write_all_data', 'CREATE ROLE reader',
		  'GRANT CREATE ON DATABASE postgres TO app', 'GRANT CREATE ON SCHEMA public TO app';
	}
	$n->sql($_, %app) for 'CREATE SCHEMA front', 'CREATE TABLE t (id serial PRIMARY KEY) USING paxos',
	  map { "SET paxos.ddl = 'all'; CREATE $_" } 'VIEW v AS SELECT id FROM t', 'FUNCTION f() RETURNS int RETURN 1', 'DOMAIN d int';

	# GRANT waits for no lock.  The trigger stands for a backend that loses the processor between the two lookups.
	$n->sql(<<~'END');
	CREATE FUNCTION pause() RETURNS event_trigger LANGUAGE plpgsql SET paxos.advisory_locks = local
		AS $$ BEGIN PERFORM pg_advisory_xact_lock_shared(1); PERFORM FROM pg_language; END $$;
	CREATE EVENT TRIGGER pause ON ddl_command_start WHEN TAG IN ('GRANT', 'REVOKE') EXECUTE FUNCTION pause();
	ALTER EVENT TRIGGER pause ENABLE ALWAYS;
	END
	my ($other, $app) = map { $n->session(%app) } 1, 2;
	$other->query('SET paxos.advisory_locks = local');
	$app->query('SET search_path = front, public, paxos');

	# The answer to a statement during which another session commits a change.
	my sub overtaken
	{
		my ($statement, $change) = @_;
		$other->query("BEGIN; SELECT pg_advisory_xact_lock(1); $change");
		$app->ask($statement);
		$n->poll_sql('SELECT count(*) FROM pg_locks WHERE NOT granted', 1);
		$other->query('COMMIT');
		return $app->answer;
	}

	# The same, if the local object of this name is dropped.
	my sub redirected
	{
		my ($kind, $name, $statement) = @_;
		my %rest = (TABLE => '(id int)', VIEW => 'AS SELECT 1', SEQUENCE => '', FUNCTION => 'RETURNS int RETURN 1', DOMAIN => 'int');
		$n->sql("CREATE $kind front.$name $rest{$kind}", %app);
		return overtaken($statement, "DROP $kind front.$name");
	}

	my $refused = qr/could not serialize access due to concurrent DDL/;
	like(redirected(@$_), $refused, $_->[2])
	  for [ TABLE => 't', 'GRANT SELECT ON t TO reader' ], [ TABLE => 't', 'GRANT UPDATE (id) ON t TO reader' ],
	  [ VIEW => 'v', 'GRANT SELECT ON v TO reader' ], [ SEQUENCE => 't_id_seq', 'GRANT USAGE ON t_id_seq TO reader' ],
	  [ FUNCTION => 'f()', 'REVOKE EXECUTE ON FUNCTION f() FROM PUBLIC' ], [ DOMAIN => 'd', 'REVOKE USAGE ON TYPE d FROM PUBLIC' ],
	  [ TABLE => 't', q{COMMENT ON TABLE t IS 'x'} ], [ TABLE => 't', q{COMMENT ON COLUMN t.id IS 'x'} ],
	  [ VIEW => 'v', q{COMMENT ON VIEW v IS 'x'} ], [ SEQUENCE => 't_id_seq', q{COMMENT ON SEQUENCE t_id_seq IS 'x'} ],
	  [ FUNCTION => 'f()', q{COMMENT ON FUNCTION f() IS 'x'} ], [ DOMAIN => 'd', q{COMMENT ON DOMAIN d IS 'x'} ];

	$n->sql('CREATE TABLE front.plain ()', %app);
	$n2->sql('CREATE SCHEMA front', %app);
	$other->query('SELECT pg_advisory_lock(1)');
	$app->ask('GRANT SELECT ON ALL TABLES IN SCHEMA front TO reader');
	$n->poll_sql('SELECT count(*) FROM pg_locks WHERE NOT granted', 1);
	$n2->sql('CREATE TABLE front.late (id int PRIMARY KEY) USING paxos', %app);
	$n->sql('SELECT paxos_barrier()');
	$other->query('SELECT pg_advisory_unlock(1)');
	like($app->answer, $refused, 'GRANT ON ALL TABLES, while another node creates one');

	is( $app->query(
			q{BEGIN; SET LOCAL paxos.local_writes = allow; GRANT SELECT ON t TO reader; REVOKE ALL ON FUNCTION f() FROM PUBLIC;
			CREATE FUNCTION g() RETURNS int RETURN 1; GRANT ALL ON FUNCTION g() TO reader; GRANT SELECT ON plain TO reader;
			COMMENT ON TABLE plain IS 'x'; COMMIT}),
		'', 'privileges on local and replicated objects can be changed in one transaction');

	# ---- LOCK TABLE ----
	like(redirected(TABLE => 'session', 'BEGIN; LOCK session'), qr/permission denied to lock table paxos\.session/, 'an internal table');
	$app->query('ROLLBACK');
	is(redirected(TABLE => 't', 'BEGIN; LOCK t'), '', 'a consensus table');
	is($n2->sql(q{SELECT count(*) FROM pg_locks WHERE relation = 't'::regclass AND mode = 'AccessExclusiveLock'}), 1,
		'is locked on the other node, too');
};

done_testing();
