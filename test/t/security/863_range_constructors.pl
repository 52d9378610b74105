# PostgreSQL gives the constructors of any role's range type to a superuser.  As overloads, they count as that role's
# (src/features/ddl/bindings/binding.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
my $LOCAL = q{SET paxos.ddl = 'tables'; SET paxos.read_consistency = local};
$n1->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest',
  q{CREATE FUNCTION same(anyelement, anyelement) RETURNS bool LANGUAGE sql AS 'SELECT $1 = $2'},
  q{CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'},
  'CREATE TABLE t (a int PRIMARY KEY, b int)', 'INSERT INTO t VALUES (1, 2)', 'GRANT SELECT ON t TO guest',
  'ALTER TABLE t ENABLE ROW LEVEL SECURITY', 'CREATE POLICY everybody ON t USING (true)';
$n2->sql_after_barrier('SELECT');

# Renaming the type leaves the names of its constructors.  Node 2 has them until it objects to the statement.
sub beside_constructor
{
	my ($setup, $sql) = @_;
	my $at = $n2->log_size;
	$n2->sql("$LOCAL; CREATE TYPE same AS RANGE (subtype = int); ALTER TYPE same RENAME TO span; $setup", %guest);
	$n1->sql("SET paxos.row_locks = local; $sql");
	my $applied = $n1->sql('SELECT applied FROM paxos.status');
	my $APPLIED = "SELECT applied >= $applied FROM paxos.status";
	my $objects = sub { $n2->log_since($at) =~ /function public.same\(.*belongs to role "guest"/ };
	PaxosCluster::poll('node 2 to meet the command', sub { $objects->() || $n2->sql($APPLIED) eq 't' });
	$n2->sql("$LOCAL; DROP TYPE span CASCADE", %guest) if $objects->();
	$n2->poll_sql($APPLIED);
	return;
}

beside_constructor('CREATE CAST (span AS bool) WITH FUNCTION lower_inc(anyrange) AS IMPLICIT',
	'BEGIN; ALTER TABLE t ALTER a SET STATISTICS 5; CREATE POLICY equal ON t AS RESTRICTIVE USING (same(a, b)); COMMIT');
is($n2->sql("$LOCAL; SELECT count(*) FROM t", %guest), 0, 'a policy does not call one');

beside_constructor('', 'CREATE TRIGGER equal BEFORE INSERT ON t FOR EACH ROW WHEN (same(NEW.a, NEW.b)) EXECUTE FUNCTION pass()');
is($n2->sql(q{SELECT count(*) FROM pg_trigger WHERE tgname = 'equal'}), 1, 'an error that is due to one is no result');

done_testing();
