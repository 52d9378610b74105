# A DROP reaches only the objects that it was checked for.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use Test::More;

# paxos_leave_cluster() drops the consensus tables, whatever their names lead to by then (src/entry/admin/leave.c).
run_case 'leave by oid', sub {
	my $c = shared_cluster(nodes => 1, conf => "paxos.yield_timeout = 60s\n");
	my $n = $c->await_leader;
	$n->sql('CREATE ROLE tenant LOGIN; GRANT CREATE ON DATABASE postgres TO tenant');
	$n->sql('CREATE SCHEMA a; CREATE SCHEMA b', user => 'tenant');
	$n->sql($_) for 'CREATE TABLE early (id int PRIMARY KEY) USING paxos', 'GRANT SELECT ON early TO tenant',
	  'CREATE TABLE a.t (id int PRIMARY KEY) USING paxos', q{CREATE TABLE b.t AS SELECT 'local' AS v};

	my $renamer = $n->session;
	$renamer->query('BEGIN; SELECT FROM early');
	my $leave = $n->start_sql('SELECT paxos_leave_cluster(force => true)');
	$n->poll_sql(q{SELECT count(*) FROM pg_locks WHERE relation = 'early'::regclass AND NOT granted}, 1);
	is($renamer->query('ALTER SCHEMA a RENAME TO aside; ALTER SCHEMA b RENAME TO a; ALTER SCHEMA aside RENAME TO b; COMMIT'),
		'', 'two schemas exchange their names meanwhile');
	is($n->finish_sql($leave)->{err}, '', 'the node leaves');
	is($n->sql(q{SELECT amname FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE relname IN ('t', 'early')}),
		'heap', 'only the local table is left');
};

# Local objects do not make a statement do more on one node than on the others (src/features/ddl/apply/definition.c, object.c).
run_case 'cascade to extension', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	for my $node ($c->nodes)
	{
		$node->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; CREATE SCHEMA app AUTHORIZATION app');
		$node->sql('CREATE SCHEMA s; CREATE EXTENSION citext', user => 'app');
	}
	$n1->sql($_) for 'CREATE TABLE s.other (id int PRIMARY KEY, c app.citext) USING paxos', q{INSERT INTO s.other VALUES (1, 'kept')};
	$n1->sql('CREATE TABLE t (a int, b int) USING paxos', user => 'app');

	# The first cascade would reach a column of the other table, and the second all of it.
	for my $case (['a', ''], ['b', 'ALTER EXTENSION citext ADD SCHEMA s'])
	{
		my ($column, $more) = @$case;
		$n1->sql("SET paxos.ddl = 'all'; CREATE VIEW v AS SELECT $column FROM t", user => 'app');
		$c->await_equal;
		$n2->sql("CREATE FUNCTION f(v) RETURNS int RETURN 1; ALTER EXTENSION citext ADD FUNCTION f; $more", user => 'app');
		$n1->sql("ALTER TABLE t DROP $column CASCADE", user => 'app');
		$n2->poll_sql(q{SELECT stuck_why ~ 'would drop extension "citext"' FROM paxos.status});
		$n2->sql('ALTER EXTENSION citext DROP FUNCTION app.f');
		$c->await_equal;
		is($n2->sql(q{SELECT o, to_regclass('app.v') FROM s.other o}), '(1,kept)|', "the hint frees the node, which drops only the view of $column");
	}

	$n2->sql('CREATE VIEW w AS SELECT 1 a; ALTER VIEW w ALTER a SET DEFAULT 7');
	is($n1->try(q{SET paxos.ddl = 'all'; CREATE OR REPLACE VIEW w AS SELECT 1 a})->{sqlstate}, '55000', 'a local view with a default is not replaced');
};

# DROP SCHEMA of a local schema drops replicated objects only if the schema has the same name and owner after it has been
# locked (src/features/ddl/origin/drop.c).
run_case 'drop changed schema', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN') for $c->nodes;
	my $dropper = $n1->session(user => 'alice');
	my $other = $n1->session;

	my sub create_schema
	{
		my ($schema, $table_owner) = @_;
		$_->sql("CREATE SCHEMA $schema AUTHORIZATION alice; GRANT ALL ON SCHEMA $schema TO PUBLIC") for $c->nodes;
		$n1->sql("CREATE TABLE $schema.t (id int PRIMARY KEY) USING paxos", user => $table_owner);
		return;
	}

	my sub await_waiting
	{
		my ($session) = @_;
		return $n1->poll_sql("SELECT EXISTS (SELECT FROM pg_locks WHERE pid = $session->{pid} AND NOT granted)");
	}

	# The result of a DROP that waits until a transaction with these statements commits.
	my sub drop_after
	{
		my ($schema, $statements) = @_;
		$other->query("BEGIN; $statements");
		$dropper->ask("DROP SCHEMA $schema CASCADE");
		await_waiting($dropper);
		$other->query('COMMIT');
		return $dropper->answer;
	}

	my sub table_exists { my ($schema) = @_; return $n2->sql_after_barrier("SELECT to_regclass('$schema.t') IS NOT NULL") }

	create_schema('given', 'alice');
	like(drop_after('given', 'ALTER SCHEMA given OWNER TO bob'), qr/42501: must be owner of schema given/, 'the owner has changed');
	is(table_exists('given'), 't', 'the table remains');

	create_schema('renamed', 'bob');
	like(drop_after('renamed', 'ALTER SCHEMA renamed RENAME TO kept'), qr/3F000/, 'the name has changed');
	is(table_exists('renamed'), 't', 'the table remains');

	create_schema('replaced', 'bob');
	is(drop_after('replaced', 'ALTER SCHEMA replaced RENAME TO old; CREATE SCHEMA replaced AUTHORIZATION alice'),
		'', 'another schema has taken the name');
	is(table_exists('replaced') . $n1->sql(q{SELECT to_regnamespace('replaced')}), 't', 'only that one is dropped');

	create_schema('first', 'bob');
	create_schema('second', 'bob');
	$n1->sql('SET paxos.ddl = "all"; CREATE VIEW first.v AS SELECT 1');
	my $renamer = $n1->session;
	$other->query('BEGIN; CREATE TABLE second.local (id int)');
	$dropper->ask('DROP SCHEMA first, second CASCADE');
	await_waiting($dropper);
	like($renamer->query(q{SET lock_timeout = '100ms'; ALTER SCHEMA first RENAME TO third}),
		qr/55P03/, 'a schema keeps its name while the statement waits for the next one');
	$other->query('COMMIT');
	like($dropper->answer, qr/\A(?!.*ERROR).*drop cascades to view first\.v/s, 'the statement succeeds, and lists the replicated objects');
	is(table_exists('first') . table_exists('second'), 'ff', 'and drops both tables');
};

# A DROP can wait for a lock after it has checked the owner of an object, or has found what depends on it.  It must not
# drop what has been taken out of its reach meanwhile (src/features/ddl/origin/drop.c, src/features/ddl/origin/cascade.c).
run_case 'owner changes during drop', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	my %victim = (user => 'victim');
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE victim LOGIN; GRANT CREATE ON DATABASE postgres TO app; GRANT CREATE ON SCHEMA public TO app, victim');
	my ($issuer, $holder, $remote) = ($n1->session(%app), $n1->session, $n2->session);

	# The statement waits for the transaction that $held begins, while $meanwhile runs.  Returns its answer.
	# A reader on the other node holds it up after its trial.
	my sub delayed
	{
		my ($held, $statement, $meanwhile) = @_;
		my $session = $held =~ /^TABLE/ ? $remote : $holder;
		$n2->sql('SELECT paxos_barrier()');
		$session->query("BEGIN; $held");
		$issuer->ask($statement);
		$n2->poll_sql('SELECT count(*) > 0 FROM pg_locks WHERE NOT granted') if $session == $remote;
		$n1->poll_sql("SELECT count(*) > 0 FROM pg_stat_activity WHERE pid = $issuer->{pid} AND state = 'active' AND wait_event IS NOT NULL");
		$n1->sql("SET paxos.row_locks = local; SET lock_timeout = '20s'; $meanwhile") if $meanwhile;
		$session->query('COMMIT');
		return $issuer->answer;
	}

	my sub is_kept
	{
		my ($query, $name) = @_;
		$n2->sql('SELECT paxos_barrier()');
		return is($n2->try($query)->{sqlstate}, '00000', $name);
	}

	my $GATE = 'CREATE TABLE IF NOT EXISTS gate (a int PRIMARY KEY)';
	$n1->sql("$GATE; CREATE TABLE plain (a int PRIMARY KEY)", %app);
	like(delayed('LOCK gate', 'DROP TABLE gate, plain', 'ALTER TABLE plain OWNER TO victim'), qr/must be owner of table plain/, 'DROP TABLE fails');
	is_kept('TABLE plain', 'the new owner keeps the table');

	$n1->sql("$GATE; CREATE TABLE tree (a int PRIMARY KEY) PARTITION BY RANGE (a)", %app);
	delayed('LOCK gate', 'DROP TABLE gate, tree', 'ALTER TABLE tree OWNER TO victim');
	is_kept('TABLE tree', 'and a partitioned table');

	$n1->sql("$GATE; CREATE DOMAIN amount AS int; ALTER TABLE gate ADD b amount", %app);
	like(delayed('TABLE gate', 'DROP DOMAIN amount CASCADE', 'ALTER DOMAIN amount OWNER TO victim; CREATE TABLE account (a int PRIMARY KEY, b amount)'),
		qr/must be owner of type amount/, 'DROP DOMAIN fails');
	is_kept('SELECT b FROM account', 'a column of the domain is kept');

	$_->sql('SET paxos.ddl = tables; CREATE SCHEMA here AUTHORIZATION app') for $c->nodes;
	$n1->sql('CREATE TABLE here.moved (a int PRIMARY KEY); CREATE DOMAIN here.d AS int; ALTER TABLE gate ADD c here.d');
	delayed('TABLE gate', 'DROP SCHEMA here CASCADE', 'ALTER TABLE here.moved SET SCHEMA public');
	is_kept('TABLE public.moved', 'a table that has left a local schema');

	$n1->sql('CREATE DOMAIN price AS int', %app);
	$n1->sql('CREATE TABLE item (a int PRIMARY KEY, b price); INSERT INTO item VALUES (1, 2)', %victim);
	delayed('ALTER TABLE item ALTER b TYPE int', 'DROP DOMAIN price CASCADE');
	is_kept('SELECT b FROM item', 'a column that has got another type');
	is($n2->sql(q{SELECT to_regtype('price')}), '', 'its former domain is dropped');
};

# DROP ... CASCADE can wait for another role's type or view.  It must not drop a part that has meanwhile got the name of the
# one that depended on the object (src/features/ddl/origin/cascade.c).
run_case 'cascade to changed parts', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE victim LOGIN; GRANT CREATE ON SCHEMA public TO app, victim');
	my $issuer = $n1->session(user => 'app');

	for my $node ($n1, $n2)
	{
		my $holder = $node->session(user => 'victim');
		$n1->sql(q{CREATE TYPE side AS ENUM ('left'); CREATE FUNCTION f(int) RETURNS int IMMUTABLE RETURN 1; CREATE FUNCTION g() RETURNS int RETURN 1},
			user => 'app');
		$n1->sql(<<~'SQL', user => 'victim');
	CREATE TYPE pair AS (n int, s side);
	CREATE DOMAIN amount AS int CONSTRAINT bound CHECK (VALUE > f(VALUE));
	CREATE VIEW v AS SELECT 1 AS a;
	ALTER VIEW v ALTER a SET DEFAULT g();
	SQL
		for (
			[ 'TYPE side', 'ALTER TYPE pair DROP ATTRIBUTE s, ADD ATTRIBUTE s text', q{pg_attribute WHERE attrelid = 'pair'::regclass AND attname = 's'} ],
			[ 'FUNCTION f', 'ALTER DOMAIN amount DROP CONSTRAINT bound; ALTER DOMAIN amount ADD CONSTRAINT bound CHECK (VALUE > 0)', q{pg_constraint WHERE conname = 'bound'} ],
			[ 'FUNCTION g', 'ALTER VIEW v ALTER a SET DEFAULT 2', q{pg_attrdef WHERE adrelid = 'v'::regclass} ])
		{
			my ($object, $change, $part) = @$_;
			$c->await_equal;
			$holder->query($_) for 'BEGIN', split /; /, $change;
			$issuer->query('BEGIN');
			$issuer->ask("DROP $object CASCADE");
			$n1->poll_sql("SELECT count(*) > 0 FROM pg_stat_activity WHERE pid = $issuer->{pid} AND state = 'active' AND wait_event IS NOT NULL AND query_start < now() - interval '0.3s'");
			$holder->query('COMMIT');
			unlike($issuer->answer . $issuer->end, qr/ERROR/, "DROP $object");
			is($n2->sql_after_barrier("SELECT count(*) FROM $part"), 1, "keeps the result of $change on node $node->{number}");
		}
		$n1->sql('DROP VIEW v; DROP TYPE pair, amount');
	}
};

# DROP OWNED and REASSIGN OWNED run a statement for each replicated object.  The owner of the argument types of a function
# or operator exchanges their names meanwhile.  The statement must not reach another role's overload (src/features/roles/owned.c).
run_case 'owned overloads', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE victim; CREATE ROLE leaver; CREATE ROLE app LOGIN IN ROLE leaver;'
		  . ' GRANT CREATE ON DATABASE postgres TO app; GRANT ALL ON SCHEMA public TO PUBLIC');
	$n1->sql("CREATE SCHEMA $_; GRANT ALL ON SCHEMA $_ TO PUBLIC; CREATE TYPE $_.t AS ENUM (); CREATE TYPE $_.u AS ENUM ()", %app) for qw(a b);
	$c->await_equal;
	my ($admin, $owner) = ($n1->session, $n2->session(%app));

	my sub await_blocked_by
	{
		my ($blocker) = @_;
		return $n1->poll_sql("SELECT count(*) > 0 FROM paxos.lock_waits WHERE blocker_pid = $blocker->{pid}");
	}

	# The comment locks the function on all nodes, but does not hold up the trial on the other node.
	my sub swap_during
	{
		my ($statement, $name, $theirs, $swap) = @_;
		$n1->sql(<<~"SQL");
	SET ROLE leaver;
	CREATE FUNCTION $name(a.t) RETURNS int RETURN 1;
	CREATE FUNCTION ${name}_inner() RETURNS int RETURN 1;
	CREATE OR REPLACE FUNCTION $name(a.t) RETURNS int RETURN ${name}_inner();
	SET ROLE victim;
	CREATE FUNCTION $name($theirs) RETURNS int RETURN 2
	SQL
		$c->await_equal;
		$owner->query("BEGIN; COMMENT ON FUNCTION $name(a.t) IS 'held'");
		$admin->ask($statement);
		await_blocked_by($owner);
		$owner->query("$swap; COMMIT");
		unlike($admin->answer, qr/ERROR/, "$statement succeeds");
		return $n2->sql_after_barrier("SELECT string_agg(proowner::regrole::text, ' ' ORDER BY oid) FROM pg_proc WHERE proname = '$name'");
	}

	my $TYPES = 'ALTER TYPE a.t RENAME TO x; ALTER TYPE a.u RENAME TO t; ALTER TYPE a.x RENAME TO u';
	my $SCHEMAS = 'ALTER SCHEMA a RENAME TO x; ALTER SCHEMA b RENAME TO a; ALTER SCHEMA x RENAME TO b';
	is(swap_during('DROP OWNED BY leaver', 'f', 'a.u', $TYPES), 'victim', 'the overload stays when the types are renamed');
	is(swap_during('DROP OWNED BY leaver', 'g', 'b.t', $SCHEMAS), 'victim', 'and when their schemas are');
	is(swap_during('REASSIGN OWNED BY leaver TO app', 'h', 'a.u', $TYPES), 'app victim', 'it keeps its owner');

	# ---- a type moves to a schema that the statement has not seen, which is then renamed ----
	$n1->sql("CREATE SCHEMA $_; GRANT ALL ON SCHEMA $_ TO PUBLIC", %app) for qw(c d);
	$n1->sql(<<~'SQL');
	CREATE TYPE base AS ENUM ();
	SET ROLE leaver;
	CREATE FUNCTION gate() RETURNS int RETURN 1;
	CREATE DOMAIN moved AS base;
	SET ROLE victim;
	CREATE DOMAIN d.moved AS int;
	RESET ROLE;
	ALTER TYPE base OWNER TO leaver
	SQL
	$c->await_equal;
	my $mover = $n2->session(%app);
	$owner->query(q{BEGIN; COMMENT ON FUNCTION gate() IS 'held'});
	$admin->ask('DROP OWNED BY leaver');
	await_blocked_by($owner);
	$mover->query($_) for 'ALTER DOMAIN moved SET SCHEMA c', q{BEGIN; COMMENT ON DOMAIN c.moved IS 'held'};
	$n1->sql('SELECT paxos_barrier()');
	$owner->query('ROLLBACK');
	await_blocked_by($mover);
	$mover->query('ALTER SCHEMA c RENAME TO x; ALTER SCHEMA d RENAME TO c; COMMIT');
	$admin->answer;
	is($n2->sql_after_barrier(q{SELECT count(*) FROM pg_type WHERE typname = 'moved' AND typowner = 'victim'::regrole}), 1, 'its namesake stays');
	$n1->sql('DROP OWNED BY leaver');

	# ---- all kinds of objects that have argument types ----
	my $OBJECTS = <<~'SQL';
	SET ROLE leaver;
	CREATE FUNCTION plain(a.t, VARIADIC a.u[], OUT o int) RETURN 1;
	CREATE FUNCTION unary(a.t) RETURNS int RETURN 1;
	CREATE FUNCTION step(int, a.t) RETURNS int RETURN 1;
	CREATE FUNCTION tick(int) RETURNS int RETURN 1;
	CREATE PROCEDURE proc(OUT o int, a.t) LANGUAGE sql AS 'SELECT 1';
	CREATE AGGREGATE agg(a.t) (sfunc = step, stype = int);
	CREATE AGGREGATE star(*) (sfunc = tick, stype = int);
	CREATE AGGREGATE ordered(int ORDER BY a.t) (sfunc = step, stype = int);
	CREATE OPERATOR ### (rightarg = a.t, function = unary);
	CREATE OPERATOR ### (leftarg = int, rightarg = a.t, function = step);
	SQL
	my $OWNED = q{SELECT count(*) FROM pg_shdepend WHERE refobjid = '%s'::regrole};
	$n1->sql("CREATE ROLE heir; CREATE ROLE guest; $OBJECTS GRANT ALL ON ROUTINE plain, proc, agg, star, ordered TO guest");
	$n1->sql('DROP OWNED BY guest');
	is($n2->sql_after_barrier(sprintf($OWNED, 'guest')), 0, 'privileges on them are revoked');
	$n1->sql('REASSIGN OWNED BY leaver TO heir');
	is($n2->sql_after_barrier(sprintf($OWNED, 'heir')), 10, 'they are reassigned');
	$n1->sql('DROP OWNED BY heir');
	is($n2->sql_after_barrier(sprintf($OWNED, 'heir')), 0, 'and dropped');
};

done_testing();
