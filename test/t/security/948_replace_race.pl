# The apply worker finds a name free, and then executes CREATE OR REPLACE, or IF NOT EXISTS, as a superuser.  What another role creates
# in between does not take the new object's place, with that role's triggers and rules (src/features/ddl/apply/statement.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my $RETURNS = 'RETURNS trigger LANGUAGE plpgsql AS';
my $PRIVATE = q{RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'};

# These sessions must not wait for the apply worker.
local $ENV{PGOPTIONS} = '-c paxos.read_consistency=local -c paxos.report_read_only=off';

sub prepare_node
{
	my ($node) = @_;
	$node->sql(<<'END');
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

sub race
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

sub race_function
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

sub race_in_snapshot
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

done_testing();
