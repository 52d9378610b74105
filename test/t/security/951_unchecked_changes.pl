# PostgreSQL checks no expression again when a table gets a column, or a domain a constraint.  That neither stops a node nor
# keeps one from joining (src/features/ddl/apply/origin_only.c, src/features/ddl/deparse/table_rules.c, src/features/ddl/origin/attribute.c).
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
my @constructs = ('0A000', qr/constructs a row/);
$n1->fails('ALTER TYPE c ADD ATTRIBUTE b int', @constructs, 'a domain of an index constructs a row', %app);
$n1->sql('CREATE TYPE o AS (a int, b int); CREATE UNIQUE INDEX ON u ((1)) WHERE NOT ROW(v, 1)::o IS NOT NULL', %app);
$n1->fails('ALTER TYPE o DROP ATTRIBUTE b', @constructs, 'an index does', %app);

# The text of a ROW() follows its type, so a joining node could give it other dependencies, or another result.
$n1->sql(q{CREATE TYPE mood AS ENUM ('a'); CREATE TYPE pair AS (a int, b int); CREATE TABLE w (a int, b int)}, %app);
for my $user ('CREATE INDEX ON x (((ROW(n, n)::pair).a))', 'ALTER TABLE x ADD CHECK ((ROW(n, n)::pair).a > 0)',
	'ALTER TABLE x ADD g int GENERATED ALWAYS AS ((ROW(n, n)::pair).a) STORED', 'CREATE POLICY p ON x USING (ROW(n, n)::pair IS NOT NULL)')
{
	$n1->sql("CREATE TABLE x (n int); $user", %app);
	$n1->fails('ALTER TYPE pair ADD ATTRIBUTE z int', @constructs, "a new attribute after $user", %app);
	$n1->sql('DROP TABLE x', %app);
}
$n1->sql('CREATE VIEW rows AS SELECT (ROW(n, 1)::w).b FROM u', %app);
$n1->fails($_, @constructs, "a view and $_", %app) for 'ALTER TABLE w ADD z int', 'ALTER TABLE w DROP a';
$n1->sql('CREATE TABLE defaults (p pair DEFAULT ROW(1, 2))', %app);
$n1->fails('ALTER TYPE pair ADD ATTRIBUTE z mood', @constructs, 'a default would depend on another type', %app);
is($n1->try($_, %app)->{sqlstate}, '00000', "but $_") for 'ALTER TYPE pair ADD ATTRIBUTE z text', 'ALTER TYPE pair DROP ATTRIBUTE b';
$n1->sql('DROP TABLE defaults', %app);

# ---- conversions to the type of a parent ----
$n1->sql(<<'SQL', %app);
CREATE TABLE parent (a int);
CREATE TABLE child (b int) INHERITS (parent);
CREATE TABLE root (a int) PARTITION BY LIST (a);
CREATE TABLE middle PARTITION OF root FOR VALUES IN (1) PARTITION BY LIST (a);
CREATE TABLE leaf PARTITION OF middle FOR VALUES IN (1);
CREATE TABLE typed OF c;
CREATE VIEW converts AS SELECT (child::parent).a, (leaf::root).a AS b, (typed::c).a AS c FROM child, leaf, typed;
CREATE POLICY converts ON child USING ((child::parent).a > 0);
SQL
my @unlinks = ('child NO INHERIT parent', 'root DETACH PARTITION middle', 'middle DETACH PARTITION leaf CONCURRENTLY', 'typed NOT OF');
$n1->fails("ALTER TABLE $_", '0A000', qr/converts a row/, $_, %app) for @unlinks;

PaxosSchema::same_after_snapshot($c);
is($n2->sql('SELECT n FROM t'), 1, 'it has the row that violates a constraint on the whole row');
$n2->fails('INSERT INTO t VALUES (2)', '23514', qr/t_check/, 'and enforces that constraint', %app);

$n1->sql('DROP VIEW converts; DROP POLICY converts ON child', %app);
is($n1->try("ALTER TABLE $_", %app)->{sqlstate}, '00000', "without conversions: $_") for @unlinks;

done_testing;
