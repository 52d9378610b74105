# A composite value can be stored in a smaller form than other nodes get from its text.  No row is accepted, and no type is
# changed, such that its index entry would fit on the origin alone (src/features/indexes/entry.c, src/features/ddl/origin/attribute.c).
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

# It cannot be compressed, and just fits into an entry.
my $text = q{(SELECT left(string_agg(encode(sha512(g::text::bytea), 'base64'), ''), 2660) FROM generate_series(1, 40) g)};
my $additions = join ', ', map { "ADD ATTRIBUTE b$_ int" } 1 .. 400;
my @too_large = ('54000', qr/index row size/);

# ---- the index exists ----
$n1->sql("CREATE TYPE c AS (a text); CREATE TABLE t (id int, v c UNIQUE); INSERT INTO t VALUES (1, ROW($text))", %app);
$n1->fails("ALTER TYPE c $additions", @too_large, 'new attributes would make a key too large', %app);
$n1->sql('DROP TABLE t; CREATE TABLE t (id int, v c, PRIMARY KEY (id) INCLUDE (v))', %app);
$n1->sql("INSERT INTO t VALUES (1, ROW(left($text, 2650)))", %app);
$n1->fails("BEGIN; ALTER TYPE c $additions; COMMIT", @too_large, 'or an included column', %app);
$n1->sql('ALTER TYPE c ADD ATTRIBUTE n int; UPDATE t SET id = 2', %app);
is($n2->sql('SELECT id, length((v).a), (v).n IS NULL FROM t'), '2|2650|t', 'an attribute that fits is added');

# ---- the value is older than the attributes, and comes into an index later ----
$n1->sql("CREATE TYPE o AS (a text); CREATE TABLE old (v o); INSERT INTO old VALUES (ROW($text))", %app);
$n1->sql("CREATE TYPE w AS (x o); CREATE TABLE nested (v w[]); INSERT INTO nested VALUES (ARRAY[ROW(ROW(left($text, 2620)))::w])", %app);
$n1->sql($_, %app) for "ALTER TYPE o $additions", 'CREATE TABLE keyed (v o UNIQUE, n w[] UNIQUE)';
$n1->fails('INSERT INTO keyed (v) TABLE old', @too_large, 'it is copied', %app);
$n1->fails('INSERT INTO keyed (n) TABLE nested', @too_large, 'within an array of rows', %app);
$n1->fails('CREATE INDEX ON old (v)', '54000', qr/do not allow index/, 'it is indexed', %app);

# ---- large values that fit ----
$n1->sql(<<'SQL', %app);
CREATE TYPE p AS (a text, gone int, b int[]);
CREATE TYPE r AS RANGE (subtype = p);
CREATE TABLE large (id int PRIMARY KEY, v p UNIQUE, vs p[] UNIQUE, r r UNIQUE);
INSERT INTO large SELECT 1, v, ARRAY[[v, NULL], [v, v]], r(v, NULL) FROM (SELECT ROW(repeat('x', 9000), 1, '{1}')::p AS v) s;
ALTER TYPE p ADD ATTRIBUTE n int;
UPDATE large SET id = 2;
SQL
is($_->sql('SELECT id, v = vs[2][2] AND v = lower(r), length((v).a), vs[1][2] IS NULL FROM large'), '2|t|9000|t',
	'compressible values are kept') for $c->nodes;

# ---- a new index entry does not depend on a constraint that the stored value violates ----
$n1->sql(<<'SQL', %app);
CREATE DOMAIN d AS int;
CREATE TYPE bound AS (a d);
CREATE TYPE span AS RANGE (subtype = bound);
CREATE TABLE spans (id int PRIMARY KEY, one span, several span_multirange, n int);
CREATE INDEX ON spans (n, one, several);
INSERT INTO spans VALUES (1, '["(1)","(2)")', '{["(1)","(2)"), ["(3)",)}', 0), (2, 'empty', '{}', 0);
ALTER DOMAIN d ADD CHECK (VALUE > 5) NOT VALID;
SQL
is($n1->try("UPDATE spans SET n = 1 WHERE id = $_", %app)->{err}, '', "row $_ with ranges is updated") for 1, 2;
is($n2->sql('SET enable_seqscan = off; SELECT one, several FROM spans WHERE n = 1 ORDER BY 1'),
	"empty|{}\n" . '["(1)","(2)")|{["(1)","(2)"),["(3)",)}',
	'... and the index has their values');

PaxosSchema::same_after_snapshot($c);
$c->await_equal;

done_testing;
