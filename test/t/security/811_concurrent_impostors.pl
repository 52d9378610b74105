# A node applies DDL again if an overload or a local cast has been created or dropped meanwhile (src/features/ddl/bindings/impostor.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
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
sub meanwhile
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

sub same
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

done_testing();
