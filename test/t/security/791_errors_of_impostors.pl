# An error that a local overload causes is not the result of replicated DDL (src/features/ddl/bindings/impostor.c), and the operator ||
# does not hide a local cast (src/features/ddl/bindings/reparse.c).  The node waits until the object is dropped.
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
  for 'CREATE TABLE t (id int PRIMARY KEY, v grade, w grade, x grade, y grade, z grade)', q{INSERT INTO t VALUES (1, 'a', 'a', 'a', 'a', 'a')},
  q{CREATE FUNCTION "Is ""ok"""(anyelement) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT true'},
  q{CREATE FUNCTION ok(anyelement) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT true'},
  q{CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'};
$n2->sql_after_barrier('SELECT');

# Other nodes try a policy in advance, unless its transaction has changed the table.
sub unasked { my ($sql) = @_; return $sql =~ /^CREATE POLICY/ ? "BEGIN; ALTER TABLE t ALTER id SET STATISTICS 5; $sql; COMMIT" : $sql }

# Node 2 has the object while node 1 executes the statement.
sub with_local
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

done_testing();
