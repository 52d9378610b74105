# PostgreSQL checks no expression again when a table gets a column, or a domain a constraint.  That neither stops a node nor
# keeps one from joining (src/apply/origin_only.c, src/deparse/table_rules.c, src/ddl/attribute.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database()');
$n1->sql('GRANT CREATE ON SCHEMA public TO app');

# ---- whole rows ----
$n1->sql($_, %app) for 'CREATE TABLE t (n int, CHECK (t.* IS NOT NULL))', 'INSERT INTO t VALUES (1)', 'ALTER TABLE t ADD x int';
$n1->fails($_, '0A000', qr/whole-row reference/, $_, %app)
  for 'CREATE TABLE p (n int) PARTITION BY LIST ((p IS NOT NULL))',
  'CREATE TABLE e (n int, EXCLUDE (n WITH =) WHERE (e IS NULL))';

# ---- domains ----
$n1->sql(<<'SQL', %app);
CREATE DOMAIN d AS int;
CREATE DOMAIN above AS d;
CREATE DOMAIN beside AS int CHECK (VALUE::d <> 0);
CREATE TYPE c AS (a int);
CREATE DOMAIN complete AS int CHECK (VALUE IS NULL OR ROW(VALUE)::c IS NOT NULL);
CREATE TABLE u (n int, v d UNIQUE);
INSERT INTO u VALUES (1, 9), (NULL, 8);
SQL
for my $index ('((n::d + 1))', '((n::above + 1))', '(n) WHERE n::beside > 0')
{
	$n1->sql("CREATE INDEX i ON u $index", %app);
	$n1->fails("ALTER DOMAIN d $_", '23514', qr/value for domain/, "$_ with $index", %app)
	  for 'ADD CHECK (VALUE > 5)', 'ADD CHECK (VALUE > 5) NOT VALID';
	$n1->fails('ALTER DOMAIN d SET NOT NULL', '23502', qr/does not allow null values/, "SET NOT NULL with $index", %app);
	$n1->sql('DROP INDEX i', %app);
}
$n1->sql($_, %app) for 'CREATE INDEX ON u ((n::d + 1))', 'ALTER DOMAIN d ADD CHECK (VALUE > 0)', 'CREATE INDEX ON u ((n::complete + 1))';

# ---- ROW() ----
my @whole = ('0A000', qr/uses its values as a whole/);
$n1->fails('ALTER TYPE c ADD ATTRIBUTE b int', '0A000', qr/constructs a row/, 'a domain of an index constructs a row', %app);
$n1->sql('CREATE TYPE o AS (a int); CREATE UNIQUE INDEX ON u ((1)) WHERE NOT ROW(v)::o IS NOT NULL', %app);
$n1->fails('ALTER TYPE o ADD ATTRIBUTE b int', @whole, 'an index does', %app);

PaxosSchema::same_after_snapshot($c);
is($n2->sql('SELECT n FROM t'), 1, 'it has the row that violates a constraint on the whole row');
$n2->fails('INSERT INTO t VALUES (2)', '23514', qr/t_check/, 'and enforces that constraint', %app);

done_testing;
