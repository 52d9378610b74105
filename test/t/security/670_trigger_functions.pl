# The function of a trigger reaches other nodes with no more privileges than it has on the origin.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use PaxosSchema;
use Test::More;

# A superuser creates the local function of a trigger on the other nodes.  Its default privileges do not apply.
run_case 'trigger function privileges', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;

	$_->sql(<<~'END') for $c->nodes;
	CREATE ROLE app LOGIN; CREATE ROLE other; GRANT CREATE ON SCHEMA public TO app;
	ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO other;
	END
	$n1->sql(<<~'END', user => 'app');
	CREATE TABLE t (id int PRIMARY KEY) USING paxos;
	CREATE FUNCTION audit() RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
	REVOKE ALL ON FUNCTION audit() FROM PUBLIC;
	CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION audit();
	END
	is($n2->sql_after_barrier(q{SELECT proacl FROM pg_proc WHERE proname = 'audit'}), '{app=X/app}', 'only its owner can use the function');
};

# Another role's trigger does not bring back a SECURITY DEFINER function that a node's administrator has dropped
# (PAXOS_OPTION_MUST_EXIST in src/features/ddl/apply/object.c).
run_case 'late trigger function', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	my $CREATE = q{CREATE FUNCTION audit() RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'};

	$_->sql('CREATE ROLE app LOGIN; GRANT ALL ON SCHEMA public TO app') for $n1, $n2;
	$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos', %app);
	$_->sql($CREATE) for $n1, $n2;
	$c->await_equal;

	$n2->held_back(
		sub {
			$n1->sql('CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION audit()', %app);
			$n2->sql('DROP FUNCTION audit()');
		});
	$n2->poll_sql(q{SELECT stuck OR EXISTS (SELECT FROM pg_trigger WHERE tgname = 'g') FROM paxos.status});
	like($n2->sql('SELECT stuck_why FROM paxos.status'), qr/function public\.audit\(\) does not exist on this node/, 'the node waits for the function');

	$n2->sql($CREATE);
	$c->await_equal;
};

# A new partition gets its parent's triggers only with the privileges that PostgreSQL requires, although the statement
# is executed by a superuser (src/features/ddl/origin/partition.c).
run_case 'cloned triggers', sub {
	my $c = shared_cluster(nodes => 2);
	my ($n1, $n2) = $c->nodes;
	my %app = (user => 'app');
	my $columns = '(id int, v int NOT NULL)';
	my $by_id = 'PARTITION BY LIST (id)';
	my $body = q{RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'};
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'GRANT CREATE ON SCHEMA public TO app',
	  "CREATE FUNCTION closed() $body", 'REVOKE EXECUTE ON FUNCTION closed FROM PUBLIC';
	$n1->sql($_, %app) for "CREATE FUNCTION own() $body", "CREATE TABLE top (id int, v serial) $by_id", "CREATE TABLE middle $columns $by_id",
	  'CREATE TRIGGER t BEFORE INSERT ON top FOR EACH ROW EXECUTE FUNCTION own()';
	$n1->sql('CREATE TABLE leaf PARTITION OF middle DEFAULT');

	my $attach = 'ALTER TABLE top ATTACH PARTITION middle FOR VALUES IN (1)';
	$n1->fails($_, '42501', qr/permission denied for table leaf/, "$_ needs TRIGGER on all tables below", %app) for $attach, "BEGIN; $attach; COMMIT";
	$n1->sql('GRANT TRIGGER ON leaf TO app');
	is($n1->try($attach, %app)->{err}, '', 'and succeeds with it');
	is($n2->sql(q{SELECT string_agg(adrelid::regclass::text, ',' ORDER BY adrelid::regclass::text) FROM pg_attrdef WHERE adrelid IN ('middle'::regclass, 'leaf'::regclass)}),
		'middle', "another role's partition does not get the serial default");

	$n1->sql($_, %app) for 'ALTER TABLE top DETACH PARTITION middle', 'DROP TRIGGER t ON top';
	$n1->sql('REVOKE TRIGGER ON leaf FROM app');
	my $lagging = $n2->session(%app);
	$lagging->query('SELECT paxos_barrier(); SET paxos.read_consistency = local; SET paxos.row_locks = local');
	$n2->held_back(
		sub {
			$n1->sql('SET paxos.row_locks = local; CREATE TRIGGER t BEFORE INSERT ON top FOR EACH ROW EXECUTE FUNCTION own()', %app);
			$lagging->ask($attach);
			$n2->poll_sql(qq{SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $lagging->{pid}});
		});
	like($lagging->answer, qr/42501/, 'a node that lags does not miss a new trigger');

	$n1->sql($_, %app) for "CREATE TABLE parent $columns $by_id", 'CREATE TABLE rest PARTITION OF parent DEFAULT',
	  'CREATE TABLE loose (id int, v int NOT NULL CONSTRAINT t CHECK (v > 0))';
	for my $case (
		[ 'TRIGGER t AFTER INSERT ON parent FOR EACH ROW EXECUTE FUNCTION closed()', qr/42501: permission denied for function/ ],
		[ 'CONSTRAINT TRIGGER t AFTER INSERT ON parent FOR EACH ROW EXECUTE FUNCTION own()', qr/(?:23505|42710): .*already exists/s ])
	{
		my ($trigger, $message) = @$case;
		$n1->sql("CREATE $trigger");
		like($n1->try($_, %app)->{err}, $message, "$_ fails after CREATE $trigger")
		  for 'ALTER TABLE parent ATTACH PARTITION loose FOR VALUES IN (1)', 'CREATE TABLE fresh PARTITION OF parent (CONSTRAINT t CHECK (v > 0)) FOR VALUES IN (2)';
		$n1->sql('DROP TRIGGER t ON parent');
	}
	is($n1->sql('SELECT alarm FROM paxos.alarms WHERE alarm = $$command failed$$'), '', 'no statement has failed at its slot');

	$n1->sql($_, %app) for 'CREATE CONSTRAINT TRIGGER t AFTER INSERT ON parent FOR EACH ROW EXECUTE FUNCTION own()',
	  'CREATE TABLE fresh PARTITION OF parent FOR VALUES IN (2)';
	is($n2->sql(q{SELECT tgname FROM pg_trigger WHERE tgrelid = 'fresh'::regclass AND NOT tgisinternal}), 't', 'a permitted trigger is cloned');
};

# The local function of a trigger is replicated, but not into a schema that is another role's there, or
# closed to its owner (src/features/ddl/apply/target_schema.c).
run_case 'trigger function schema', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2, $n3) = $c->nodes;
	my %app = (user => 'app');

	$_->sql('CREATE ROLE app LOGIN; CREATE ROLE victim; GRANT CREATE ON DATABASE postgres TO app; GRANT CREATE ON SCHEMA public TO app')
	  for $c->nodes;
	$n1->sql('CREATE TABLE t (a int PRIMARY KEY) USING paxos', %app);

	my sub function_in
	{
		my ($schema) = @_;
		$n1->sql(qq{CREATE SCHEMA $schema; CREATE FUNCTION $schema."A.f"() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'}, %app);
		return qq{CREATE TRIGGER $schema BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION $schema."A.f"()};
	}

	my sub copies
	{
		my ($node, $schema) = @_;
		return $node->sql("SELECT count(*) FROM pg_proc WHERE pronamespace = '$schema'::regnamespace");
	}

	# ---- the advance check ----

	$_->sql('CREATE SCHEMA theirs AUTHORIZATION victim; GRANT ALL ON SCHEMA theirs TO app; CREATE SCHEMA closed') for $n2, $n3;
	my $theirs = function_in('theirs');
	$n1->fails($theirs, '55000', qr/schema "theirs" of that node belongs to role "victim"/, "another role's schema", %app);
	$n1->fails($theirs, '55000', qr/belongs to role "victim"/, 'also for a superuser');
	my $closed = function_in('closed');
	$n1->fails($closed, '55000', qr/permission denied for schema closed/, 'a schema without CREATE', %app);
	$n1->sql($closed);
	$c->await_equal;
	is(copies($n2, 'closed'), 1, 'which a superuser can use');
	$n1->sql($closed =~ s/TRIGGER closed/TRIGGER again/r, %app);
	pass('a function that is there needs no CREATE');

	# ---- a node that was not asked ----

	for ([ owned => 'AUTHORIZATION victim', 'belongs to role "victim"' ], [ shut => '', 'no CREATE privilege' ])
	{
		my ($schema, $how, $error) = @$_;
		$n2->sql("CREATE SCHEMA $schema AUTHORIZATION app");
		$n3->sql("CREATE SCHEMA $schema $how");
		$n3->stop;
		$n1->sql(function_in($schema), %app);
		my $applied = $n1->sql('SELECT applied FROM paxos.status');
		my $from = $n3->log_size;
		$n3->start;
		$n3->poll_sql("SELECT stuck OR applied >= $applied FROM paxos.status");
		is(copies($n3, $schema), 0, "$schema: a node that was down gets no copy");
		like($n3->log_since($from), qr/$error/, 'and says why');
		$n3->sql("ALTER SCHEMA $schema OWNER TO app");
		$c->await_equal;
		is(copies($n3, $schema), 1, 'until the schema has the right owner');
	}

	$_->sql('ALTER SCHEMA closed OWNER TO app') for $n2, $n3;
	PaxosSchema::same_after_snapshot($c);
};

# Every node looks up the functions of a trigger again.  It uses neither another role's overload in the WHEN clause, nor
# a superuser's function that the role could not have used there (src/features/ddl/bindings/binding.c).
run_case 'trigger bindings', sub {
	my $c = shared_cluster(nodes => 3, conf => "paxos.statement_timeout = 20s\n");
	$c->await_followers;
	my ($n1, $n2, $n3) = $c->nodes;
	my %app = (user => 'app');
	my $all = "SET paxos.ddl = 'all';\n";
	my $roles = <<~'END';
	CREATE ROLE app LOGIN; CREATE ROLE other LOGIN;
	GRANT CREATE ON DATABASE postgres TO app; GRANT CREATE ON SCHEMA public TO app, other;
	END
	my $body = q{RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS 'BEGIN RETURN NEW; END';};
	my $overload = 'CREATE FUNCTION wanted(int) RETURNS bool RETURN true';
	my $closed = "CREATE FUNCTION closed() $body REVOKE ALL ON FUNCTION closed() FROM PUBLIC;";

	$_->sql($roles) for $c->nodes;
	$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos', %app);
	$n1->sql("$all CREATE FUNCTION fire() $body CREATE FUNCTION wanted(anyelement) RETURNS bool LANGUAGE sql AS 'SELECT false'", %app);
	$c->await_equal;

	# Node 3 is not asked in advance.  It must stop with this message, and continue after the repair.
	my sub stops
	{
		my ($sql, $message, $repair, $name) = @_;
		local $Test::Builder::Level = $Test::Builder::Level + 1;
		$n3->stop;
		$n1->poll_sql('SELECT true FROM paxos_barrier()');
		$n1->sql($all . $sql, %app);
		my $applied = $n1->sql('SELECT applied FROM paxos.status');
		my $from = $n3->log_size;
		$n3->start;
		PaxosCluster::poll('node 3 stops or catches up', sub {
			return $n3->sql("SELECT applied >= $applied FROM paxos.status") eq 't' || join('', $n3->log_since($from)) =~ $message;
		});
		ok(join('', $n3->log_since($from)) =~ $message, $name) and $n3->sql($repair);
		$c->await_equal;
		return;
	}

	# ---- WHEN ----

	$n3->sql($overload, user => 'other');
	stops('CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW WHEN (wanted(NEW.id)) EXECUTE FUNCTION fire()',
		qr/wanted\(integer\) of this node belongs to role "other"/, 'DROP FUNCTION wanted(int)', "a trigger does not call another role's overload");

	# ---- a superuser's function of the same name ----

	$n1->sql("CREATE FUNCTION closed() $body", %app);
	$n3->sql($closed);
	my $trigger = 'CREATE TRIGGER closed BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION closed()';
	$n1->fails($trigger, '55000', qr/local function public\.closed\(\) blocks replication/, 'the advance check objects', %app);
	stops($trigger, qr/must be owner of function public\.closed\(\)/, 'DROP FUNCTION closed()', 'and so does the slot');

	# ---- snapshots ----

	my $new = $c->add_server;
	$new->start;
	$new->create_extension;
	$new->sql($roles);
	$new->sql($overload, user => 'other');
	$n1->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new')");
	my %planted = ('wanted(int)' => qr/wanted\(integer\) of this node belongs to role "other"/);
	PaxosCluster::poll('the snapshot is loaded', sub {
		my $log = join '', $new->log_since(0);
		for (grep { $log =~ $planted{$_} } keys %planted)
		{
			$new->sql("DROP FUNCTION $_");
			delete $planted{$_};
		}
		return $new->sql('SELECT state FROM paxos.snapshot_progress') eq 'loaded';
	}, 120);
	is(join(', ', sort keys %planted), '', 'a snapshot does not use the overload');
};

done_testing();
