# A node loads no snapshot in which another role's overload has captured a call (src/features/ddl/bindings/snapshot_calls.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, form => 0);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_create_cluster(ARRAY[' . $c->members($n1) . '])');
$n1->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database()');
$n1->sql('GRANT CREATE ON SCHEMA public TO app; CREATE TABLE t (id int PRIMARY KEY, b boolean)');

my %definitions = (
	in_view => 'CREATE VIEW v AS SELECT in_view(1)',
	in_default => 'ALTER TABLE t ALTER b SET DEFAULT in_default(1)',
	in_check => 'ALTER TABLE t ADD CHECK (in_check(id))',
	in_policy => 'CREATE POLICY p ON t USING (in_policy(id))',
	in_trigger => 'CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW WHEN (in_trigger(NEW.id)) EXECUTE FUNCTION suppress_redundant_updates_trigger()',
	in_domain => 'CREATE DOMAIN d AS int CHECK (in_domain(VALUE))',
	in_body => 'CREATE FUNCTION f() RETURNS boolean RETURN in_body(1)',
	in_aggregate => 'CREATE AGGREGATE a(int) (SFUNC = int4pl, STYPE = int, FINALFUNC = in_aggregate)');
for my $name (sort keys %definitions)
{
	$n1->sql("CREATE FUNCTION overload_$name(int) RETURNS boolean RETURN false", user => 'app');
	$n1->sql($_) for "CREATE FUNCTION $name(anyelement) RETURNS boolean LANGUAGE sql AS 'SELECT true'", $definitions{$name};
}

$n1->sql('ALTER FUNCTION overload_in_view OWNER TO pg_database_owner');

# Version 1.1 has accepted such overloads.
for my $name (sort keys %definitions)
{
	$n1->sql("SET paxos.ddl = tables; UPDATE pg_proc SET proname = '$name' WHERE proname = 'overload_$name'");
}
$n1->sql('CREATE FUNCTION trusted(int) RETURNS boolean RETURN true', user => 'app');
$n1->sql('CREATE VIEW trusting AS SELECT trusted(1)');

$n1->sql('SELECT paxos_add_member(' . $c->members($n2) . ')');
while (%definitions)
{
	my $remaining = join '|', keys %definitions;
	my $name;
	PaxosCluster::poll('the snapshot is refused or loaded', sub {
		($name) = $n2->sql('SELECT last_error FROM paxos.snapshot_progress') =~ /would use function public\.($remaining)\(integer\) on this node/;
		return $name || $n2->sql('SELECT state FROM paxos.snapshot_progress') eq 'loaded';
	});
	ok($name, 'a captured call is found: ' . ($name // $remaining)) or last;
	delete $definitions{$name};
	$n2->stop;    # so that the next attempt comes at once
	$n1->sql("DROP FUNCTION $name(int)");
	$n2->start;
}
$c->await_equal;
is($n2->sql('SELECT *, f(), (SELECT a(1)) FROM v, trusting'), 't|t|t|t', 'the node joins when the overloads have been dropped');
done_testing;
