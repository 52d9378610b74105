# The text of IS DISTINCT FROM and similar constructs does not name their operator.  A replicated definition must compare as
# a local one does (src/features/ddl/bindings/explicit_operators.c), or be rejected (src/features/ddl/bindings/reparse.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE EXTENSION citext; CREATE EXTENSION hstore; CREATE ROLE reader LOGIN');

my $schema = <<'SQL';
CREATE DOMAIN word AS citext CHECK (VALUE IS DISTINCT FROM 'bad');
CREATE TABLE t (id int, a word, b citext CHECK (CASE b WHEN 'worse' THEN false ELSE true END), h hstore, changed bool,
    same bool GENERATED ALWAYS AS (a IS NOT DISTINCT FROM b) STORED, d text DEFAULT coalesce(nullif('A'::citext, 'a'), 'none'));
ALTER TABLE t ADD e citext DEFAULT nullif('E'::citext, 'e'), ADD CHECK (b IS DISTINCT FROM 'worst');
CREATE UNIQUE INDEX ON t (nullif(b, 'any')) WHERE a IS DISTINCT FROM 'x';
CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.changed = true; RETURN NEW; END';
CREATE TRIGGER mark BEFORE UPDATE ON t FOR EACH ROW WHEN ((OLD.b, OLD.h) IS DISTINCT FROM (NEW.b, NEW.h)) EXECUTE FUNCTION mark();
CREATE FUNCTION differ(a citext, b citext) RETURNS bool RETURN a IS DISTINCT FROM b;
CREATE FUNCTION both_of(a citext, b citext) RETURNS citext[] RETURN ARRAY[a, b];
CREATE VIEW v AS SELECT id, both_of(a, b), nullif(a, 'x') IS DISTINCT FROM nullif(b, 'y') AS nested, differ(a, b), nullif(a, b),
    CASE a WHEN 'x' THEN 1 WHEN CASE b WHEN 'y' THEN 'z'::citext END THEN 2 END AS number,
    (SELECT count(*) FROM t u WHERE u.a IS NOT DISTINCT FROM t.a) FROM t;
CREATE MATERIALIZED VIEW m AS SELECT nullif(a, 'x') IS NULL AS none, count(*) FROM t GROUP BY nullif(a, 'x');
CREATE VIEW totals AS SELECT nullif(b, 'x'), count(*) FROM t GROUP BY ROLLUP (nullif(b, 'x'), id = 1);
ALTER TABLE t ENABLE ROW LEVEL SECURITY;
CREATE POLICY p ON t USING (a IS DISTINCT FROM 'z');
GRANT SELECT ON t TO reader;
SQL
my @statements = (
	q{INSERT INTO t (id, a, b, h) VALUES (1, 'X', 'x', 'k=>1'), (2, 'Z', 'Y', NULL), (3, NULL, NULL, NULL), (4, NULL, 'ANY', NULL),
		(5, 'q', 'ANY', NULL), (6, 'X', NULL, NULL), (7, 'X', 'Y', NULL)},
	q{INSERT INTO t (a) VALUES ('BAD')}, map({ "INSERT INTO t (b) VALUES ('$_')" } qw(WORSE WORST y)),
	q{UPDATE t SET b = upper(b), h = CASE id WHEN 6 THEN 'k=>2' ELSE h END}, 'REFRESH MATERIALIZED VIEW m',
	'SELECT * FROM t JOIN v USING (id) ORDER BY id', 'TABLE m ORDER BY 1, 2', 'TABLE totals ORDER BY 1, 2',
	'SET ROLE reader; SELECT id FROM t ORDER BY id');

sub outcomes
{
	my ($node, $settings) = @_;
	return [ map { $_->{ok} ? $_->{out} : $_->{err} =~ /ERROR: +(\w+)/ } map { $node->try("$settings $_") } @statements ];
}

my $local = 'SET paxos.ddl = tables; SET default_table_access_method = heap; SET search_path = here, public;';
$n1->sql("$local CREATE SCHEMA here; GRANT USAGE ON SCHEMA here TO reader; $schema");
my $expected = outcomes($n1, $local);
is("@$expected[1 .. 4]", '23514 23514 23514 23505', 'local constraints ignore the case of letters');
$n1->sql("$local DROP SCHEMA here CASCADE");
$n1->sql($_) for split /;\n/, $schema;
is_deeply(outcomes($n2, ''), $expected, 'replicated definitions have the same results');
my $lookup = $n2->sql(q{SELECT format('SET enable_seqscan = off; EXPLAIN SELECT FROM t WHERE %s = %L AND %s',
	pg_get_expr(indexprs, indrelid), 'y', pg_get_expr(indpred, indrelid)) FROM pg_index WHERE indrelid = 't'::regclass AND indpred IS NOT NULL});
like($n2->sql($lookup), qr/Index Cond/, 'a query that repeats the stored expression uses the index');

$n1->sql(qq{$local CREATE TABLE kept (c citext CHECK (c IS DISTINCT FROM 'a'))});
my $deep = 'a';
$deep = "nullif($deep, 'x')" for 1 .. 40;
$n1->fails($_, '0A000', qr/with operator \S+ cannot be part of a replicated definition/, substr($_, 0, 70))
  for q{ALTER TABLE t ADD CHECK ((id, b) < (1, 'a'))}, 'ALTER TABLE kept SET ACCESS METHOD paxos',
  map { "CREATE VIEW w AS SELECT $_" } '1 FROM t JOIN t u USING (id, b)', '(id, b) IN (SELECT id, b FROM t) FROM t',
  q{nullif(random()::text::citext, 'a')}, "$deep FROM t", 'nullif(b, unnest(ARRAY[b])) FROM t',
  'nullif(b, e) FROM t GROUP BY b, e, ROLLUP (b = e)', 'b IS DISTINCT FROM e FROM t GROUP BY b, e, ROLLUP (b IS NULL)';
$n1->sql('DROP TABLE kept');
PaxosSchema::same_after_snapshot($c);

$n1->sql('CREATE TABLE coins (x citext); CREATE VIEW coin AS SELECT random()::text::citext AS x');
$n1->fails("CREATE VIEW tossed AS SELECT nullif((SELECT x FROM $_), 'a')", '0A000', qr/NULLIF/, "a subquery on $_ is not evaluated twice")
  for 'coin', 'coins TABLESAMPLE bernoulli (50)';

done_testing();
