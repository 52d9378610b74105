# A replicated definition cannot name an object by an OID, which means something else on each node
# (src/features/ddl/bindings/reparse.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; CREATE ROLE other LOGIN; GRANT CREATE ON SCHEMA public TO app, other',
  'CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RETURN NEW; END$$';
$n1->sql('CREATE TABLE t (a text); CREATE DOMAIN d AS oid', %app);

# The next table has an OID on node 2 that node 1 has not used.
$n2->sql('BEGIN; SET paxos.ddl = tables; SELECT count(lo_create(0)) FROM generate_series(1, 10000); ROLLBACK');
$n1->sql('CREATE TABLE theirs (a int)', user => 'other');
my ($table, $type) = split /\|/, $n2->sql(q{SELECT 'theirs'::regclass::oid, 'theirs'::regtype::oid});
my $toast = $n1->sql(q{SELECT reltoastrelid FROM pg_class WHERE relname = 't'});

for my $sql (
	"CREATE VIEW v AS SELECT '$table'::regclass", "CREATE VIEW w AS SELECT '$type'::regtype",
	"CREATE TABLE u (a oid DEFAULT '$table'::regclass)", "ALTER TABLE t ADD CHECK ('$table'::regclass IS NOT NULL)",
	"CREATE INDEX ON t (a) WHERE '$table'::regclass IS NOT NULL", "CREATE POLICY p ON t USING ('$table'::regclass IS NULL)",
	"CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW WHEN ('$table'::regclass IS NULL) EXECUTE FUNCTION f()",
	"CREATE FUNCTION g() RETURNS oid RETURN '$table'::regclass", "ALTER DOMAIN d SET DEFAULT '$table'::regclass",
	"CREATE VIEW x AS SELECT '$toast'::regclass")
{
	is($n1->try($sql, %app)->{sqlstate}, '0A000', 'rejected: ' . $sql =~ s/\d+/N/r);
}
$n1->sql(q{CREATE TABLE "20000" (); CREATE VIEW y AS SELECT '"20000"'::regclass AS a, '0'::regclass AS b, '1259'::regclass AS c}, %app);

$n1->sql('DROP TABLE theirs', user => 'other');
$c->same_everywhere(q{SELECT to_regclass('theirs') IS NULL}, 'the other role drops its table on all nodes');

done_testing;
