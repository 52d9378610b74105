# The local function of a trigger is replicated, but not into a schema that is another role's there, or
# closed to its owner (src/features/ddl/apply/target_schema.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
my %app = (user => 'app');

$_->sql('CREATE ROLE app LOGIN; CREATE ROLE victim; GRANT CREATE ON DATABASE postgres TO app; GRANT CREATE ON SCHEMA public TO app')
  for $c->nodes;
$n1->sql('CREATE TABLE t (a int PRIMARY KEY) USING paxos', %app);

sub function_in
{
	my ($schema) = @_;
	$n1->sql(qq{CREATE SCHEMA $schema; CREATE FUNCTION $schema."A.f"() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'}, %app);
	return qq{CREATE TRIGGER $schema BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION $schema."A.f"()};
}

sub copies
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
done_testing;
