# An error that a local overload or cast causes is not the result of replicated DDL.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use Test::More;

# An error that a local overload causes is not the result of replicated DDL (src/features/ddl/bindings/impostor.c), and the operator ||
# does not hide a local cast (src/features/ddl/bindings/reparse.c).  The node waits until the object is dropped.
run_case 'errors of impostors', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2) = $c->nodes;
	my %guest = (user => 'guest');
	my $LOCAL = q{SET paxos.ddl = 'tables'; SET paxos.read_consistency = local};
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
	$n1->sql(q{CREATE TYPE grade AS ENUM ('a', 'b')}, %guest);
	$n1->sql($_)
	  for 'CREATE TABLE t (id int PRIMARY KEY, v grade, w grade, x grade, y grade, z grade)', q{INSERT INTO t VALUES (1, 'a', 'a', 'a', 'a', 'a')},
	  q{CREATE FUNCTION "Is ""ok"""(anyelement) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT true'},
	  q{CREATE FUNCTION ok(anyelement) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT true'},
	  q{CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'};
	$n2->sql_after_barrier('SELECT');

	# Other nodes try a policy in advance, unless its transaction has changed the table.
	my sub unasked { my ($sql) = @_; return $sql =~ /^CREATE POLICY/ ? "BEGIN; ALTER TABLE t ALTER id SET STATISTICS 5; $sql; COMMIT" : $sql }

	# Node 2 has the object while node 1 executes the statement.
	my sub with_local
	{
		my ($object, $definition, $sql) = @_;
		my $at = $n2->log_size;
		$n2->sql("$LOCAL; CREATE $object $definition", %guest);
		$n1->sql("SET paxos.row_locks = local; " . unasked($sql));
		my $applied = $n1->sql('SELECT applied FROM paxos.status');
		my $objects = sub { $n2->log_since($at) =~ /is local to this node|belongs to role "guest"/ };
		PaxosCluster::poll('node 2 to meet the command', sub { $objects->() || $n2->sql("SELECT applied >= $applied FROM paxos.status") eq 't' });
		ok($objects->(), "the node waits: $sql");
		$n2->sql("$LOCAL; DROP $object", %guest);
		$n2->sql_after_barrier('SELECT');
	}

	my @null_cast = ('CAST (grade AS text)', 'WITH FUNCTION pg_column_compression("any")');
	with_local(@null_cast, q{ALTER TABLE t ALTER w TYPE text USING 'p' || w});
	is($n2->sql('SELECT w FROM t'), 'pa', 'the operator || converts the rows as on the origin');
	with_local(@null_cast, "ALTER TABLE t ALTER $_") for 'y TYPE text USING quote_literal(y)', 'z TYPE text USING quote_nullable(z)';
	is($n2->sql('SELECT y, z FROM t'), q{'a'|'a'}, 'so do quote_literal() and quote_nullable()');

	$n1->sql($_) for 'GRANT SELECT ON t TO guest', 'ALTER TABLE t ENABLE ROW LEVEL SECURITY', 'CREATE POLICY everybody ON t USING (true)';
	with_local('FUNCTION ok(int)', 'RETURNS int RETURN 1', 'CREATE POLICY nobody ON t AS RESTRICTIVE USING (NOT ok(id))');
	is($n2->sql('SELECT count(*) FROM t', %guest), 0, 'it has the policy');

	with_local('FUNCTION "Is ""ok"""(int)', 'RETURNS int RETURN 1',
		'CREATE TRIGGER audit BEFORE INSERT ON t FOR EACH ROW WHEN ("Is ""ok"""(NEW.id)) EXECUTE FUNCTION audit()');
	is($n2->sql(q{SELECT count(*) FROM pg_trigger WHERE tgname = 'audit'}), 1, 'and the trigger');

	with_local('DOMAIN ok', 'AS int', 'ALTER TABLE t ADD CONSTRAINT called CHECK (ok(id))');

	$n2->sql("$LOCAL; CREATE FUNCTION ok(text) RETURNS int RETURN 1", %guest);
	$n1->fails('ALTER TABLE t ADD CHECK (ok(id) AND id > 1)', '23514', qr/violated/, 'the rows refuse a constraint');
	$n1->fails('ALTER TABLE t ADD CHECK (id > 1)', '23514', qr/violated/, 'and one that every node checks');
	is($n2->sql_after_barrier('SELECT count(*) FROM t'), 1, 'an overload is not blamed for that');

	$n1->sql("$LOCAL; CREATE $null_cast[0] $null_cast[1]", %guest);
	$n1->sql(q{ALTER TABLE t ALTER x TYPE text USING x || 'p'});
	is($c->same_everywhere('SELECT x IS NULL FROM t', 'a cast of the origin'), 't', 'gives all nodes its result');
};

# A node applies DDL again if an overload or a local cast has been created or dropped meanwhile (src/features/ddl/bindings/impostor.c).
run_case 'concurrent impostors', sub {
	my $c = shared_cluster(nodes => 3);
	my ($n1, $n2) = $c->nodes;
	my %guest = (user => 'guest');
	my $LOCAL = q{SET paxos.ddl = 'tables'; SET paxos.read_consistency = local};
	$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
	$n1->sql(q{CREATE TYPE grade AS ENUM ('a', 'b')}, %guest);
	$n1->sql($_)
	  for q{CREATE FUNCTION ok(anyelement) RETURNS bool LANGUAGE sql AS 'SELECT true'},
	  q{CREATE FUNCTION ok(anyelement, int) RETURNS bool LANGUAGE sql AS 'SELECT true'},
	  'CREATE OPERATOR ### (LEFTARG = anyelement, RIGHTARG = int, FUNCTION = ok)',
	  'CREATE TABLE t (id int PRIMARY KEY, v grade, w grade, x bool, y bool)', q{INSERT INTO t VALUES (1, 'a', 'a')};

	# The apply worker of node 2 sleeps at the events that are in this table.
	$n2->sql_after_barrier(q{SET paxos.ddl = 'tables'; CREATE TABLE gate (event text) USING heap;
		CREATE FUNCTION pause() RETURNS event_trigger SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN
			WHILE inet_client_addr() IS NULL AND EXISTS (SELECT FROM public.gate WHERE event = tg_event) LOOP
				PERFORM pg_sleep(0.01);
				PERFORM set_config(''application_name'', tg_event, true);
			END LOOP; END';
		CREATE EVENT TRIGGER early ON ddl_command_start EXECUTE FUNCTION pause();
		CREATE EVENT TRIGGER late ON ddl_command_end EXECUTE FUNCTION pause();
		ALTER EVENT TRIGGER early ENABLE REPLICA; ALTER EVENT TRIGGER late ENABLE REPLICA});

	# The object is created just before node 2 parses the statement.  It is dropped when that has failed, or is about to succeed.
	my sub meanwhile
	{
		my ($create, $drop, $sql) = @_;
		my $at = $n2->log_size;
		my $paused = q{SELECT count(*) = 1 FROM pg_stat_activity WHERE application_name = 'ddl_command_%s'};
		$n2->sql(q{INSERT INTO gate VALUES ('ddl_command_start'), ('ddl_command_end')});
		$n1->sql("SET paxos.row_locks = local; $sql");
		my $applied = sprintf('SELECT applied >= %d FROM paxos.status', $n1->sql('SELECT applied FROM paxos.status'));
		$n2->poll_sql(sprintf($paused, 'start'));
		$n2->sql("$LOCAL; CREATE $create", %guest);
		$n2->sql(q{DELETE FROM gate WHERE event = 'ddl_command_start'});
		PaxosCluster::poll('node 2 to parse the statement',
			sub { $n2->log_since($at) =~ /belongs to role|changed while/ || $n2->sql(sprintf("SELECT ($paused) OR ($applied)", 'end')) eq 't' });
		$n2->sql("$LOCAL; DROP $drop", %guest);
		$n2->sql('DELETE FROM gate');
		$n2->poll_sql($applied);
	}

	my sub same
	{
		my ($sql, $name) = @_;
		is($n2->sql("$LOCAL; $sql"), $n1->sql($sql), $name);
	}

	my $DEFAULT = q{SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 't'::regclass AND adnum =};
	my $POLICY = 'SELECT qual FROM pg_policies WHERE policyname =';
	my @null_cast = ('CAST (grade AS text) WITH FUNCTION pg_column_compression("any") AS ASSIGNMENT', 'CAST (grade AS text)');

	meanwhile('FUNCTION ok(int) RETURNS int RETURN 1', 'FUNCTION ok(int)', 'CREATE POLICY one ON t USING (ok(id))');
	same("$POLICY 'one'", 'a function that makes the parser fail');
	meanwhile('DOMAIN ok AS int', 'DOMAIN ok', 'ALTER TABLE t ALTER x SET DEFAULT ok(1)');
	same("$DEFAULT 4", 'a domain');
	meanwhile('OPERATOR ### (LEFTARG = int, RIGHTARG = int, FUNCTION = int4pl)', 'OPERATOR ### (int, int)',
		'ALTER TABLE t ALTER y SET DEFAULT 1 ### 1');
	same("$DEFAULT 5", 'an operator');
	meanwhile(@null_cast, q{CREATE POLICY two ON t USING (v::text IS NULL)});
	same(q{SELECT polqual::text ~ 'COERCEVIAIO' FROM pg_policy WHERE polname = 'two'}, 'a cast in a definition');
	meanwhile(@null_cast, 'ALTER TABLE t ALTER w TYPE text');
	same('SELECT w FROM t', 'a cast that converts a column');
};

done_testing();
