# DDL that changes stored rows without writing them leaves them such that other nodes can apply changes of them, and that a
# node can join (src/features/ddl/origin/attribute.c, src/formats/tables/composite.c, src/commit/apply/limits.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database()');
$n1->sql('GRANT CREATE ON DATABASE postgres TO app');

my $cases = 0;

# In a schema of its own, which has type c.  Without an SQLSTATE, the change has to succeed.
sub change
{
	my ($setup, $change, $sqlstate, $message) = @_;
	my $schema = 's' . ++$cases;
	$n1->sql("CREATE SCHEMA $schema; SET search_path = $schema; CREATE TYPE c AS (a int, b int); $setup", %app);
	my $sql = "SET search_path = $schema; $change";
	my $name = sprintf '%.100s; %.60s', $setup, $change;
	return $n1->fails($sql, $sqlstate, $message, $name, %app) if $sqlstate;
	my $result = $n1->try($sql, %app);
	return ok($result->{ok}, $name) || diag $result->{err};
}

my ($add, $add_json, $drop) = map { "ALTER TYPE c $_" } 'ADD ATTRIBUTE n int', 'ADD ATTRIBUTE j json', 'DROP ATTRIBUTE b';
my @whole = ('0A000', qr/uses its values as a whole/);
my $rows = 'INSERT INTO t VALUES (ROW(1, 1)), (ROW(1, 2))';

change('CREATE TABLE t (v c CHECK (v IS NOT NULL))', $add, @whole);
change('CREATE TABLE t (v c, g boolean GENERATED ALWAYS AS (v IS NULL) STORED)', $drop, @whole);
change('CREATE TABLE t (n int CHECK (ROW(n, n)::c IS NOT NULL))', $add, '0A000', qr/constructs a row/);
change('CREATE DOMAIN d AS c CHECK (VALUE IS NOT NULL); CREATE TABLE t (v d[])', $add, @whole);
change('CREATE TABLE t (v c) PARTITION BY LIST (v)', $drop, @whole);
change('CREATE TYPE r AS RANGE (subtype = c); CREATE TABLE t (v r)', $drop, @whole);
change('CREATE TABLE t (v c)', 'ALTER TYPE c ADD ATTRIBUTE r regclass', '0A000', qr/not supported for a consensus table/);
change("CREATE TABLE t (v c); CREATE VIEW w AS $_", $add_json, '0A000', qr/sorts or groups/)
  for 'SELECT DISTINCT v FROM t', 'SELECT count(DISTINCT v) FROM t', 'SELECT 1 AS n FROM t GROUP BY t',
  'SELECT rank() OVER (ORDER BY v) FROM t', 'SELECT count(*) FROM (TABLE t UNION TABLE t) u';

my @no_order = ('42883', qr/could not identify a comparison function for type json/);
change('CREATE TABLE t (v c PRIMARY KEY)', $add_json, @no_order);
change('CREATE TYPE o AS (x c); CREATE TABLE t (v o[]); CREATE INDEX ON t (v)', $add_json, @no_order);
change('CREATE TYPE j AS (j json)', $_, @no_order)
  for 'CREATE TABLE t (k j PRIMARY KEY)', 'CREATE TABLE t (k json[]); CREATE INDEX ON t (k)';

change('CREATE TABLE t (v c, g int GENERATED ALWAYS AS ((v).b) STORED)', "$drop CASCADE", '2BP01', qr/depends on it/);
change("CREATE TABLE t (v c, g int GENERATED ALWAYS AS ((v).b) STORED); $rows", 'ALTER TYPE c RENAME ATTRIBUTE b TO z; UPDATE t SET v.z = 7');
is($n2->sql("SELECT sum(g) FROM s$cases.t"), 14, 'a generated column selects a field');
change("CREATE TABLE t (v c PRIMARY KEY CHECK ((v).a > 0)); $rows", "$add; DELETE FROM t WHERE (v).b = 1");
change("CREATE TABLE t (v c); CREATE INDEX ON t (((v).a)); $rows; CREATE VIEW w AS SELECT DISTINCT v FROM t",
	"$drop; UPDATE t SET v.a = 2");
change("CREATE TABLE t (v c); $rows; CREATE VIEW w AS SELECT v FROM t", "$add_json; DELETE FROM t WHERE (v).b = 1");

# ---- indexes are rebuilt ----
change("CREATE TABLE t (v c UNIQUE); $rows", $drop, '23505', qr/could not create unique index/);
change("CREATE TABLE t (v c); CREATE UNIQUE INDEX ON t ((1)) WHERE NOT v IS NOT NULL; $rows", $add, '23505', qr/could not create unique index/);
my $by_index = 'SET enable_seqscan = off; SELECT count(*)';
change("CREATE TABLE t (v c); CREATE INDEX ON t USING hash (v); $rows", $add);
is($n2->sql("$by_index FROM s$cases.t WHERE v = '(1,2,)'::s$cases.c"), 1, 'a hash index finds the row');
change('CREATE TABLE t (v c PRIMARY KEY); INSERT INTO t SELECT ROW(i, 100 - i)::c FROM generate_series(1, 99) i', 'ALTER TYPE c DROP ATTRIBUTE a');
is($n2->sql("$by_index FROM s$cases.t WHERE v < '(10)'::s$cases.c"), 9, 'a B-tree has the new order');

# ---- constant defaults are not stored in the rows that exist ----
sub additions { my ($from, $to, $type) = @_; return 'ALTER TABLE t ' . join ', ', map { "ADD c$_ $type DEFAULT 'x'" } $from .. $to; }
my $table = 'CREATE TABLE t (id int); INSERT INTO t VALUES (1)';
change($table, additions(1, 130, 'name'), '22000', qr/row is too big/);
change("$table; " . additions(1, 125, 'name'), additions(126, 128, 'name'), '22000', qr/row is too big/);
change('CREATE TABLE t (' . join(', ', map { "c$_ text" } 1 .. 1100) . '); INSERT INTO t VALUES (' . join(', ', (q{'abc'}) x 1100) . ')',
	additions(1101, 1101, 'text'));

# ---- CREATE AGGREGATE has rules for its functions ----
my $aggregate = q{CREATE FUNCTION f(bigint, text) RETURNS bigint RETURN 1; CREATE AGGREGATE a(text) (SFUNC = f, STYPE = bigint)};
change($aggregate, 'ALTER FUNCTION f STRICT', '42P13', qr/must not omit initial value/);
change($aggregate, 'ALTER FUNCTION f IMMUTABLE');

PaxosSchema::same_after_snapshot($c);

done_testing;
