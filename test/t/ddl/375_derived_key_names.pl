# Each node names the foreign keys that PostgreSQL derives for referenced partitions, so they give way to other constraints.
#
# Fails without each of these:
#	a derived key gives way (paxos_run_past_derived_keys) ("that node 2 has given")
#	the origin takes its name for free (paxos_effect_of) ("that the origin has given")
#	one that the statement derives gives way, too (object_access) ("ALTER COLUMN ... TYPE")
#	also to the triggers of a snapshot (run_afterwards) ("loads a snapshot")
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;

my $is_derived = 'EXISTS (SELECT FROM pg_constraint p WHERE p.oid = c.conparentid AND p.conrelid = c.conrelid)';

sub names
{
	my ($node, $table, $condition) = @_;
	return $node->sql(
		"SELECT string_agg(conname, ' ' ORDER BY conname) FROM pg_constraint c WHERE conrelid = '$table'::regclass AND $condition");
}

sub same_names
{
	my ($table, $test) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$c->await_equal;
	return is(names($n2, $table, "NOT $is_derived"), names($n1, $table, "NOT $is_derived"), $test);
}

$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(
	q{CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF p DEFAULT;
	CREATE TABLE q (id int PRIMARY KEY); CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'});

# Where nothing collides, the names are PostgreSQL's.  Version 18 has an underscore before the number.
$n1->sql($_) for 'CREATE TABLE plain (a int REFERENCES p)', 'ALTER TABLE plain ADD CHECK (a > 0), ALTER a TYPE bigint';
my ($number) = names($n1, 'plain', 'true') =~ /^plain_a_check plain_a_fkey plain_a_fkey(_?1)$/;
ok(defined $number, 'a derived key keeps its name');

# The table t has a derived key, whose name takes the place of NAME.  Each statement is a command by itself.
my @cases = (
	[ 'a foreign key', 'ALTER TABLE t ADD CONSTRAINT NAME FOREIGN KEY (a) REFERENCES q' ],
	[ 'a new column', 'ALTER TABLE t ADD b int CONSTRAINT NAME UNIQUE' ],
	[ 'USING INDEX', 'CREATE UNIQUE INDEX NAME ON t (a)', 'ALTER TABLE t ADD UNIQUE USING INDEX NAME' ],
	[ 'RENAME CONSTRAINT', 'ALTER TABLE t RENAME CONSTRAINT t_a_fkey TO NAME' ],
	[ 'a renamed index', 'ALTER TABLE t ADD UNIQUE (a)', 'ALTER INDEX t_a_key RENAME TO NAME' ],
	[ 'a trigger', 'CREATE CONSTRAINT TRIGGER NAME AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION public.f()' ],
	[ 'a transaction', 'BEGIN; ALTER TABLE t ADD CONSTRAINT NAME CHECK (a > 0); COMMIT' ],
	[ 'a parent', 'CREATE TABLE up (a int)', 'ALTER TABLE t INHERIT up', 'ALTER TABLE up ADD CONSTRAINT NAME CHECK (a > 0)' ],
	[
		'ATTACH, for a key',
		'CREATE TABLE up (a int CONSTRAINT NAME REFERENCES q) PARTITION BY LIST (a)',
		'ALTER TABLE up ATTACH PARTITION t DEFAULT'
	],
	[
		'ATTACH, for a trigger',
		'CREATE TABLE up (a int) PARTITION BY LIST (a)',
		'CREATE CONSTRAINT TRIGGER NAME AFTER INSERT ON up FOR EACH ROW EXECUTE FUNCTION public.f()',
		'ALTER TABLE up ATTACH PARTITION t DEFAULT'
	]);

# A local constraint of node 2 makes it choose another name than node 1.
my $n_schemas = 0;

sub new_table
{
	my $schema = 's' . ++$n_schemas;
	$n1->sql("CREATE SCHEMA $schema");
	$c->await_equal;
	$n2->sql("SET paxos.ddl = tables; CREATE TABLE $schema.mine (x int CONSTRAINT t_a_fkey$number CHECK (true)) USING heap");
	$n1->sql("CREATE TABLE $schema.t (a int REFERENCES p)");
	$c->await_equal;
	return $schema;
}

for my $case (@cases)
{
	my ($what, @statements) = @$case;
	my $schema = new_table();
	my $name = names($n2, "$schema.t", $is_derived);
	$n1->sql("SET search_path = $schema, public; " . s/\bNAME\b/$name/r) for @statements;
	$c->await_equal;
	is(names($_, "$schema.t", "conname = '$name' AND NOT $is_derived"),
		$name, "$what takes a name that node 2 has given, on node $_->{number}")
	  for $n1, $n2;
}

my $t = new_table() . '.t';
my $name = names($n2, $t, $is_derived);
$n1->sql("ALTER TABLE $t DROP CONSTRAINT IF EXISTS $name, ADD CHECK (a > 0)");
same_names($t, 'DROP CONSTRAINT IF EXISTS finds no derived key');

$name = names($n1, $t, $is_derived);
$n1->fails("ALTER TABLE $t DROP CONSTRAINT IF EXISTS $name, ADD b int", '42P16', qr/cannot drop inherited/, 'it cannot be dropped');
$n1->fails("ALTER TABLE $t VALIDATE CONSTRAINT $name", '0A000', qr/single partition/, 'nor validated');
for my $statement (
	"ALTER TABLE $t ADD CONSTRAINT NAME FOREIGN KEY (a) REFERENCES q",
	"ALTER TABLE $t ADD CONSTRAINT NAME CHECK (a > 1)",
	"ALTER TABLE $t RENAME CONSTRAINT t_a_fkey TO NAME",
	"CREATE CONSTRAINT TRIGGER NAME AFTER INSERT ON $t FOR EACH ROW EXECUTE FUNCTION f()")
{
	$name = names($n1, $t, $is_derived);
	$n1->sql($statement =~ s/\bNAME\b/$name/r);
	same_names($t, "a name that the origin has given: $statement");
}

# The first key is created first, and its derived key would take the name of the second.
$n1->sql($_)
  for 'CREATE TABLE two (a int REFERENCES p)', "ALTER TABLE two ADD CONSTRAINT two_a_fkey$number FOREIGN KEY (a) REFERENCES q",
  'ALTER TABLE two ALTER a TYPE bigint';
same_names('two', 'ALTER COLUMN ... TYPE creates both keys again');

# In a snapshot, triggers come after foreign keys.
$n1->sql("CREATE CONSTRAINT TRIGGER plain_a_fkey$number AFTER INSERT ON plain FOR EACH ROW EXECUTE FUNCTION f()");
$n2->sql("SET paxos.ddl = tables; DROP TABLE " . join(', ', map { "s$_.mine" } 1 .. $n_schemas));
PaxosSchema::same_after_snapshot($c);

done_testing;
