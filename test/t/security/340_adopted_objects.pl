# Replicated DDL and snapshots do not take over what another role has created under the same name.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use Test::More;

# CREATE TABLE IF NOT EXISTS ... INHERITS must not link a table that another role has created after the trial (src/features/ddl/apply/definition.c).
run_case 'child created concurrently', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	$n1->sql('SELECT paxos_replicate_database()');
	$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
	$n1->sql('CREATE TABLE mine (secret text); CREATE FUNCTION gate() RETURNS int RETURN 1', %app);
	my ($issuer, $holder, $dropper) = map { $n1->session(%app) } 1 .. 3;
	$_->query('SET paxos.row_locks = local') for $issuer, $holder, $dropper;

	# False if its statement has ended instead.
	my sub waits_for
	{
		my ($session, $type) = @_;
		my $waits = "SELECT count(*) FROM pg_locks WHERE pid = $session->{pid} AND NOT granted AND locktype = '$type'";
		PaxosCluster::poll("a wait for a lock of type $type", sub { $session->answered || $n1->sql($waits) });
		return !$session->answered;
	}

	# The trial waits for the name of its index.  Afterwards the statement waits for the function, unless the DROP has given up its request by then.
	my sub stops_after_trial
	{
		$holder->query('BEGIN; SET paxos.ddl = tables; CREATE TABLE held () USING heap; RESET paxos.ddl');
		$issuer->ask('CREATE TABLE IF NOT EXISTS payroll (id int DEFAULT gate() CONSTRAINT held PRIMARY KEY) INHERITS (mine)');
		waits_for($issuer, 'transactionid');
		$dropper->ask('BEGIN; DROP FUNCTION gate()');
		waits_for($dropper, 'object');
		$holder->query('ROLLBACK');
		$dropper->answer;
		return 1 if waits_for($issuer, 'object');
		$issuer->answer;
		$dropper->query('ROLLBACK');
		$n1->sql('DROP TABLE IF EXISTS payroll');
		return 0;
	}

	PaxosCluster::poll('the statement stops after its trial', \&stops_after_trial);
	$n2->sql(q{CREATE TABLE payroll (id int PRIMARY KEY, secret text); INSERT INTO payroll VALUES (1, 'hidden')});
	$n1->sql_after_barrier('SELECT 1');
	$dropper->query('ROLLBACK');
	unlike($issuer->answer, qr/ERROR/, 'the statement finds the table');

	is($n1->try('TABLE payroll', %app)->{sqlstate}, '42501', "the role has no privilege on the superuser's table");
	is($_->sql_after_barrier('SELECT count(*) FROM pg_inherits'), 0, 'which has no parent') for $c->nodes;
	is($n1->sql('TABLE mine', %app), '', 'so the role reads nothing');
	$n1->sql(q{UPDATE mine SET secret = 'changed'}, %app);
	is($n2->sql_after_barrier('SELECT secret FROM payroll'), 'hidden', 'and writes nothing');
};

# A local view does not take a local trigger or rule along when it becomes replicated (src/features/ddl/apply/adoption.c).  A placeholder
# for a schema gets no default privileges (src/features/ddl/apply/placeholder.c).
run_case 'parts of adopted view', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2, $n3) = $c->nodes;
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app; ALTER DEFAULT PRIVILEGES GRANT ALL ON SCHEMAS TO app',
	  q{CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'};
	$c->await_equal;

	my $VIEW = 'CREATE OR REPLACE VIEW %s AS SELECT 1 AS a';
	my %part = (
		trigger => 'CREATE TRIGGER p INSTEAD OF INSERT ON %s FOR EACH ROW EXECUTE FUNCTION f()',
		rule => 'CREATE RULE p AS ON INSERT TO %s DO INSTEAD NOTHING');

	my sub create_local
	{
		my ($node, $view, @parts) = @_;
		return $node->sql(join ";\n", 'SET paxos.ddl = tables', map { sprintf $_, $view } $VIEW, @parts);
	}

	for my $kind (sort keys %part)
	{
		for my $node ($n1, $n3)
		{
			my $view = $kind . $node->id;
			create_local($node, $view, $part{$kind});
			like($n1->try(sprintf $VIEW, $view)->{err}, qr/local $kind p on view \S*$view blocks replication/, "a $kind on node " . $node->id);
			$node->sql("DROP $kind p ON $view");
			is($n1->try(sprintf $VIEW, $view)->{err}, '', 'without it, the view is adopted');
		}
	}

	create_local($n3, $_, values %part) for qw(same other);
	$n1->sql('SELECT paxos_barrier()');
	my $applied = $n3->sql_after_barrier('SELECT applied FROM paxos.status');
	$n3->stop;
	$n1->sql(sprintf $_, 'same') for $VIEW, values %part;
	$n1->sql(sprintf $_, 'other') for $VIEW, $part{rule};
	$_->sql("SET paxos.ddl = tables;\nCREATE SCHEMA missing") for $n1, $n2;
	$n1->sql('ALTER DEFAULT PRIVILEGES IN SCHEMA missing GRANT SELECT ON TABLES TO app');
	$n1->fill_log(100);
	$c->cut_logs($applied, $n1, $n2);
	my $log = $n3->log_size;
	$n3->start;
	PaxosCluster::poll('the snapshot is refused', sub { $n3->log_since($log) =~ /local trigger p on view \S*other blocks replication/ });
	$n3->sql("SET paxos.ddl = tables;\nDROP TRIGGER p ON other");
	ok($c->await_equal, 'a snapshot adopts the triggers and rules that the source has');
	is($n3->sql(q{SELECT has_schema_privilege('app', 'missing', 'USAGE, CREATE')}), 'f', 'only superusers can use a placeholder');
};

# A snapshot does not give a superuser's local object to an ordinary role that has created the same one on the other
# nodes (src/features/ddl/bindings/binding.c).
run_case 'taken by snapshot', sub {
	my $c = shared_cluster(nodes => 3);
	$c->await_followers;
	my ($n1, $n2, $n3) = $c->nodes;
	$_->sql('CREATE ROLE alice LOGIN; GRANT CREATE ON SCHEMA public TO alice') for $c->nodes;

	my @definitions = (
		q{CREATE FUNCTION job() RETURNS int LANGUAGE sql AS 'SELECT 1'},
		'CREATE VIEW allowed AS SELECT 1 AS one', 'CREATE DOMAIN amount AS int');
	my $common = q{CREATE FUNCTION common() RETURNS int LANGUAGE sql AS 'SELECT 1'};
	$n3->sql($_) for @definitions, $common;

	my $applied = $n3->sql('SELECT applied FROM paxos.status');
	$n3->stop;
	$n1->poll_sql('SELECT true FROM paxos_barrier()');
	$n1->sql("SET paxos.ddl = 'all'; $_", user => 'alice') for @definitions;
	$n1->sql("SET paxos.ddl = 'all'; $common");
	$n1->fill_log(100);
	$c->cut_logs($applied, $n1, $n2);
	$n3->start;

	my %repairs = (
		'ALTER FUNCTION job RENAME TO job_here' => qr/function public\.job\(\)/,
		'ALTER VIEW allowed RENAME TO allowed_here' => qr/view public\.allowed/,
		'ALTER DOMAIN amount OWNER TO alice' => qr/type public\.amount/);
	PaxosCluster::poll('the snapshot is loaded', sub {
		my $log = join '', $n3->log_since(0);
		for (grep { $log =~ /$repairs{$_} of this node belongs to role "postgres"/ } keys %repairs)
		{
			$n3->sql($_);
			delete $repairs{$_};
		}
		return $n3->sql('SELECT state FROM paxos.snapshot_progress') eq 'loaded';
	}, 120);
	is(join(', ', sort keys %repairs), '', 'the snapshot waits for a superuser');
	is($n3->sql(q{SELECT string_agg(proowner::regrole::text, ',' ORDER BY proname) FROM pg_proc WHERE proname LIKE 'job%'}),
		'alice,postgres', 'the local function keeps its owner');
	is($n3->sql(q{SELECT count(*) FROM paxos.object WHERE objid IN ('common'::regproc, 'amount'::regtype)}),
		2, 'objects with the same owner become the replicated ones');
};

# The apply worker finds a name free, and then executes CREATE OR REPLACE, or IF NOT EXISTS, as a superuser.  What another role creates
# in between does not take the new object's place, with that role's triggers and rules (src/features/ddl/apply/statement.c).
run_case 'replace race', sub {
	my $c = PaxosCluster->new(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my $RETURNS = 'RETURNS trigger LANGUAGE plpgsql AS';
	my $PRIVATE = q{RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'};

	# These sessions must not wait for the apply worker.
	local $ENV{PGOPTIONS} = '-c paxos.read_consistency=local -c paxos.report_read_only=off';

	my sub prepare_node
	{
		my ($node) = @_;
		$node->sql(<<~'END');
	CREATE ROLE other LOGIN;
	GRANT CREATE ON SCHEMA public TO other;
	CREATE TABLE gate (closed bool) USING heap;
	GRANT SELECT ON gate TO PUBLIC;
	CREATE FUNCTION pause() RETURNS event_trigger LANGUAGE plpgsql AS $$
	BEGIN
		WHILE pg_backend_pid() IN (SELECT pid FROM pg_stat_activity WHERE backend_type = 'paxos learner') AND EXISTS (SELECT FROM public.gate) LOOP
			PERFORM pg_sleep(0.01);
		END LOOP;
	END$$;
	CREATE EVENT TRIGGER pause ON ddl_command_start WHEN TAG IN ('CREATE FUNCTION', 'CREATE VIEW', 'CREATE TABLE', 'CREATE INDEX') EXECUTE FUNCTION pause();
	ALTER EVENT TRIGGER pause ENABLE ALWAYS;
	END
		return;
	}

	my sub race
	{
		my ($title, $node, $start, $create, $drop, $owner) = @_;
		$node->sql('INSERT INTO gate VALUES (true)');
		$start->();
		$node->poll_sql(q{SELECT wait_event = 'PgSleep' FROM pg_stat_activity WHERE backend_type = 'paxos learner'});
		$node->sql($create, user => 'other');
		$node->sql('DELETE FROM gate');
		my $chosen = $n1->sql('SELECT paxos_barrier()');
		$node->poll_sql("SELECT stuck OR applied >= $chosen FROM paxos.status");
		is($node->sql("SELECT stuck, ($owner) FROM paxos.status"), 't|other', "$title: the node waits until the other role's object is dropped") or return;
		$node->sql($drop, user => 'other');
		$node->poll_sql($owner, 'postgres');
		return;
	}

	my sub race_function
	{
		my ($title, $node, $name, $start) = @_;
		return race($title, $node, $start, "CREATE FUNCTION $name() $RETURNS 'BEGIN RETURN NEW; END'",
			"DROP FUNCTION $name", "SELECT proowner::regrole::text FROM pg_proc WHERE proname = '$name'");
	}

	prepare_node($n2);
	$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
	race_function('a function', $n2, 'shared', sub { $n1->sql("SET paxos.ddl = 'all'; CREATE FUNCTION shared() $PRIVATE") });
	race_function("a trigger's local function", $n2, 'copied',
		sub { $n1->sql($_) for "CREATE FUNCTION copied() $PRIVATE", 'CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION copied()' });
	race('a view', $n2, sub { $n1->sql('CREATE VIEW v AS TABLE t') },
		'CREATE VIEW v AS SELECT 1 AS id', 'DROP VIEW v', q{SELECT relowner::regrole::text FROM pg_class WHERE relname = 'v'});
	race($_->[0], $n2, sub { $n1->sql($_->[1]) },
		"CREATE TABLE $_->[2] (id int) USING heap", "DROP TABLE $_->[2]", "SELECT relowner::regrole::text FROM pg_class WHERE relname = '$_->[2]'")
	  for [ 'a table', 'CREATE TABLE IF NOT EXISTS u (id int) USING paxos', 'u' ], [ 'an index', 'CREATE UNIQUE INDEX IF NOT EXISTS i ON t (id)', 'i' ];

	my sub race_in_snapshot
	{
		my ($title, $name) = @_;
		my $node = $c->add_server;
		$node->start;
		$node->create_extension;
		prepare_node($node);
		race_function($title, $node, $name, sub { $n1->sql("SELECT paxos_add_member('" . $node->member_conninfo . "', '$name')") });
		return;
	}

	race_in_snapshot('a function in a snapshot', 'shared');
	$n1->sql($_) for 'DROP FUNCTION shared', 'DROP VIEW v', 'DROP TABLE u';
	race_in_snapshot("a trigger's function in a snapshot", 'copied');
};

# Replicated DDL and snapshots adopt a local object that has the definition of a new one.  Its owner cannot change it on
# that node while this happens (src/features/ddl/apply/adoption.c).
run_case 'changed during adoption', sub {
	my $c = PaxosCluster->new(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	my $ROLE = 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
	$_->sql($ROLE) for $c->nodes;
	$n2->sql(<<~'END');
	CREATE TABLE gate (closed bool) USING heap;
	GRANT SELECT ON gate TO PUBLIC;
	CREATE FUNCTION pause() RETURNS event_trigger SECURITY DEFINER LANGUAGE plpgsql AS $$
	BEGIN
		WHILE pg_backend_pid() IN (SELECT pid FROM pg_stat_activity WHERE backend_type = 'paxos learner') AND EXISTS (SELECT FROM public.gate) LOOP
			PERFORM pg_sleep(0.01);
		END LOOP;
	END$$;
	CREATE EVENT TRIGGER pause ON ddl_command_start WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION pause();
	ALTER EVENT TRIGGER pause ENABLE ALWAYS;
	END

	# These sessions must not wait for the apply worker.
	local $ENV{PGOPTIONS} = '-c paxos.read_consistency=local -c paxos.report_read_only=off';

	my $ENUM = q{CREATE TYPE %s AS ENUM ('a')};
	my $DOMAIN = 'CREATE DOMAIN %s AS int CONSTRAINT positive CHECK (VALUE > 0)';
	my $COMPOSITE = 'CREATE TYPE %s AS (a int)';
	my $FUNCTION = 'CREATE OR REPLACE FUNCTION %s() RETURNS int RETURN';
	my @cases = (
		[ $ENUM, q{ALTER TYPE %s ADD VALUE 'b'} ],
		[ $ENUM, 'ALTER TYPE %s RENAME TO %s_renamed' ],
		[ $ENUM, 'DROP TYPE %s' ],
		[ $DOMAIN, 'ALTER DOMAIN %s ADD CHECK (VALUE < 9)' ],
		[ $DOMAIN, 'ALTER DOMAIN %s DROP CONSTRAINT positive' ],
		[ $DOMAIN, 'ALTER DOMAIN %s SET DEFAULT 5' ],
		[ $COMPOSITE, 'ALTER TYPE %s ADD ATTRIBUTE b int' ],
		[ $COMPOSITE, 'ALTER TYPE %s RENAME ATTRIBUTE a TO b' ],
		[ "$FUNCTION 1", "$FUNCTION 2" ],
		[ "$FUNCTION 1", 'ALTER FUNCTION %s() SECURITY DEFINER' ],
		[ 'CREATE VIEW %s AS SELECT 1 AS a', 'ALTER VIEW %s SET (security_barrier)' ]);

	my sub named { my ($case, $name) = @_; return map { s/%s/$name/gr } @$case; }

	for my $i (0 .. $#cases)
	{
		my ($create, $change) = named($cases[$i], "early$i");
		my $session = $n2->session(%app);
		$session->query($create);
		$session->query("BEGIN; $change");
		$n1->sql("SET paxos.ddl = 'all'; $create", %app);
		$n2->sql('SELECT paxos_barrier()');
		isnt($session->query('COMMIT'), '', "an earlier transaction fails: $change");
	}

	for my $i (0 .. $#cases)
	{
		my ($create, $change) = named($cases[$i], "late$i");
		my $session = $n2->session(%app);
		$session->query($create);
		$n2->sql('INSERT INTO gate VALUES (true)');
		$n1->sql("SET paxos.ddl = 'all'; BEGIN; $create; CREATE TABLE behind$i (a int) USING paxos; COMMIT", %app);
		$n2->poll_sql(q{SELECT wait_event = 'PgSleep' FROM pg_stat_activity WHERE backend_type = 'paxos learner'});
		$session->ask($change);
		$n2->poll_sql("SELECT wait_event_type = 'Lock' OR (state = 'idle' AND query LIKE \$\$$change%\$\$) FROM pg_stat_activity WHERE pid = $session->{pid}");
		$n2->sql('DELETE FROM gate');
		like($session->answer, qr/0A000|40001/, "a later statement fails: $change");
	}

	my $STRICT = 'CREATE DOMAIN %1$s AS int; ALTER DOMAIN %1$s ADD CONSTRAINT small CHECK (VALUE < 5) NOT VALID';
	$n2->sql(sprintf($STRICT, 'stricter') . '; CREATE VIEW defaulted AS SELECT 1 AS a; ALTER VIEW defaulted ALTER a SET DEFAULT 2', %app);
	$n1->fails("SET paxos.ddl = 'all'; $_", '55000', qr/blocks replication/, "a local object that has more is not adopted: $_", %app)
	  for 'CREATE DOMAIN stricter AS int', 'CREATE VIEW defaulted AS SELECT 1 AS a';
	$n1->sql("SET paxos.ddl = 'all'; CREATE DOMAIN lenient AS int; " . sprintf($STRICT, 'alike'), %app);

	my $bulk = $n2->session;
	$n2->sql(join(';', map { "CREATE FUNCTION many$_() RETURNS int RETURN 1" } 1 .. 300), %app);
	$bulk->query('BEGIN; ' . join(';', map { "CREATE OR REPLACE FUNCTION many$_() RETURNS int RETURN 2" } 1 .. 300));
	cmp_ok($n2->sql("SELECT count(*) FROM pg_locks WHERE pid = $bulk->{pid} AND mode = 'RowExclusiveLock'"), '<', 100, 'a transaction that changes many objects does not lock each');
	$n2->sql('CREATE FUNCTION unrelated() RETURNS int RETURN 1');
	$n1->sql(q{SET paxos.ddl = 'all'; CREATE FUNCTION unrelated() RETURNS int RETURN 1});
	$n2->sql('SELECT paxos_barrier()');
	is($bulk->query('SELECT 1'), 1, "it goes on if another role's object becomes replicated");
	$n1->sql(q{SET paxos.ddl = 'all'; CREATE FUNCTION many300() RETURNS int RETURN 1}, %app);
	$n2->sql('SELECT paxos_barrier()');
	isnt($bulk->query('COMMIT'), '', 'and fails if one of them becomes replicated');

	$n1->sql("SET paxos.ddl = 'all'; " . (named($cases[0], 'loaded'))[0], %app);
	my $n3 = $c->add_server;
	$n3->start;
	$n3->create_extension;
	$n3->sql($ROLE);
	my ($create, $change) = named($cases[0], 'loaded');
	my $session = $n3->session(%app);
	$session->query($create);
	$session->query("BEGIN; $change");
	$n3->sql(sprintf($STRICT, $_), %app) for 'lenient', 'alike';
	$n1->sql("SELECT paxos_add_member('" . $n3->member_conninfo . "', 'third')");
	$n3->poll_sql(q{SELECT last_error LIKE '%lenient blocks replication%' FROM paxos.snapshot_progress});
	$n3->sql('ALTER DOMAIN lenient DROP CONSTRAINT small', %app);
	$n3->poll_sql(q{SELECT count(*) = 1 FROM pg_class WHERE relname = 'behind0'});
	isnt($session->query('COMMIT'), '', 'a snapshot ends such a transaction, too');
	is($n3->sql('SELECT enum_range(NULL::loaded)'), '{a}', 'the type is as on the other nodes');
};

done_testing();
