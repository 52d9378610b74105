# A row that a BRIN index takes on its origin stops no other node, whatever the summaries are (src/features/indexes/brin_summary.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$c->await_leader;

# Text of this length that no method compresses.
sub noise { return "(SELECT left(string_agg(md5(i::text), ''), $_[0]) FROM generate_series(1, 2000) i)" }
my $LONG = "('m' || " . noise(5000) . ')';    # fits into a summary once, but not as minimum and maximum
my $TOO_LARGE = qr/index row size \d+ exceeds maximum 8152/;

# ---- conversion ----

# Between 'a' and 'z', the value is in no summary.
$n1->sql("CREATE TABLE old (id int PRIMARY KEY, v text); INSERT INTO old VALUES (1, 'a'), (2, 'z'), (3, $LONG); CREATE INDEX ON old USING brin (v)");
$n1->fails('ALTER TABLE old SET ACCESS METHOD paxos', '22000', $TOO_LARGE, 'a table with such a row is not converted');
like($n1->sql('SELECT * FROM paxos_conversion_obstacles()'), $TOO_LARGE, 'it is an obstacle for its database');
$n1->sql($_) for 'DELETE FROM old WHERE id = 3', 'SELECT paxos_replicate_database()';

# ---- new rows ----

# The origin has no summary, and the other node has one.
sub unsummarized
{
	my ($table, $columns, $keys) = @_;
	$n1->sql("CREATE TABLE $table (id int PRIMARY KEY, $columns); CREATE INDEX ${table}_brin ON $table USING brin $keys; INSERT INTO $table VALUES (0)");
	$n1->sql("SELECT brin_desummarize_range('${table}_brin', 0)");
	return;
}

unsummarized('note', 'v text, n int', '(id, v)');
my $literal = $n1->sql("SELECT $LONG");
my %writes = (
	'INSERT in a transaction' => "BEGIN; INSERT INTO note VALUES (1, '$literal'); COMMIT",
	'UPDATE in a transaction' => "BEGIN; UPDATE note SET v = '$literal'; COMMIT",
	'INSERT on the fast path' => "INSERT INTO note VALUES (1, '$literal')",
	'UPDATE on the fast path' => "UPDATE note SET v = '$literal' WHERE id = 0",
	'a keyed function' => "SELECT paxos_upsert('note', jsonb_build_object('id', 1, 'v', '$literal'))",
	'COPY' => "COPY note (id, v) FROM STDIN;\n1\t$literal\n\\.\n");
$n1->fails($writes{$_}, '54000', $TOO_LARGE, "$_ is rejected") for sort keys %writes;

# 8 bytes of header, two integers, and twice the value with its length.
$n1->sql('INSERT INTO note SELECT 1, ' . noise(4064));
$n1->fails('INSERT INTO note SELECT 2, ' . noise(4065), '54000', $TOO_LARGE, 'the limit is exact');
$n1->sql(q{INSERT INTO note SELECT 2, repeat('x', 100000)});
is($n2->sql_after_barrier('SELECT array_agg(length(v) ORDER BY id) FROM note'), '{NULL,4064,100000}', 'what fits by itself, or compressed, is stored');
$n1->fails('CREATE TEMP TABLE plain (id int, v text); CREATE INDEX ON plain USING brin (id, v); INSERT INTO plain SELECT 1, ' . noise(4065),
	'54000', $TOO_LARGE, 'PostgreSQL has the same limit');

my $number = "translate($LONG || reverse($LONG) || md5($LONG) || translate($LONG || reverse($LONG), '0123', '9876'), 'mabcdef', '1234567')";
my %kinds = (
	expression => [ 'v text', '(lower(v))', $LONG ],
	two_columns => [ 'v text, w text', '(v, w)', noise(2500) . ', ' . noise(2500) ],
	inclusion => [ 'v numrange', '(v)', "numrange(0, ${number}::numeric)" ],
	several => [ 'v numeric', '(v numeric_minmax_multi_ops)', "${number}::numeric" ]);
for my $table (sort keys %kinds)
{
	my ($columns, $keys, $values) = @{ $kinds{$table} };
	unsummarized($table, $columns, $keys);
	$n1->fails("INSERT INTO $table SELECT 1, $values", '54000', $TOO_LARGE, "$table: rejected");
}
unsummarized('hashed', 'v text', '(v text_bloom_ops)');
unsummarized('partial', 'v text', '(v) WHERE id > 5');
for my $table (qw(hashed partial))
{
	$n1->sql($_) for "INSERT INTO $table SELECT 1, $LONG", "INSERT INTO $table VALUES (2, '$literal')";
	is($n2->sql_after_barrier("SELECT count(v) FROM $table"), 2, "$table: a value that the index does not store can be long");
}

$n1->sql(<<'SQL');
CREATE TABLE whole (id int PRIMARY KEY, v text) PARTITION BY LIST (id);
CREATE TABLE part PARTITION OF whole DEFAULT;
CREATE INDEX ON whole USING brin (v);
INSERT INTO whole VALUES (1, 'a'), (2, 'z');
SQL
$n1->fails("INSERT INTO whole SELECT 3, $LONG", '54000', $TOO_LARGE, 'a partition rejects it, too');

# ---- rows that are too much together ----

unsummarized('pair', 'v text, w text', '(v, w)');
my $half = $n1->sql('SELECT ' . noise(3000));
$n1->sql("BEGIN; INSERT INTO pair VALUES (1, 'a$half', NULL), (2, NULL, 'a$half'); COMMIT");
is($n2->sql_after_barrier("SET enable_seqscan = off; SELECT id FROM pair WHERE w = 'a$half'"), 2, 'a node whose summary is full applies a write set');
unsummarized('keyed_pair', 'v text, w text', '(v, w)');
$n1->sql("INSERT INTO keyed_pair VALUES ($_)") for "1, 'a$half', NULL", "2, NULL, 'a$half'";
is($n2->sql_after_barrier("SET enable_seqscan = off; SELECT id FROM keyed_pair WHERE w = 'a$half'"), 2, 'and a keyed operation');
$n1->sql('DROP TABLE pair, keyed_pair');

# ---- new indexes and rewrites ----

$n1->sql("CREATE TABLE later (id int PRIMARY KEY, v text, w text); INSERT INTO later VALUES (1, 'a', 'a'), (2, 'z', 'z'), (3, $LONG, 'm')");
$n1->fails($_, '54000', $TOO_LARGE, "$_: rejected")
  for 'CREATE INDEX ON later USING brin (v)', 'BEGIN; CREATE INDEX ON later USING brin (v); COMMIT', 'CREATE INDEX CONCURRENTLY ON later USING brin (v)';
$n1->sql($_) for 'CREATE INDEX ON later USING brin (w)', 'CREATE MATERIALIZED VIEW copied AS SELECT v FROM later ORDER BY id WITH NO DATA',
  'CREATE INDEX ON copied USING brin (v)';
like($n1->try($_)->{err}, $TOO_LARGE, "$_: rejected")
  for 'ALTER TABLE later ALTER w TYPE text USING v', 'ALTER TABLE later ALTER w TYPE text USING v || left(random()::text, 0)',
  'REFRESH MATERIALIZED VIEW copied';
my $reader = $n2->session;
$reader->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM note');
$n1->sql($_) for 'DELETE FROM later WHERE id = 3', 'CREATE INDEX ON later USING brin (v)';
$reader->close;
$c->await_equal;
unlike($_->log_since(0), qr/is stuck|loaded a snapshot/, 'no node has needed help') for $n1, $n2;

PaxosSchema::resync($c, $n2);
is($n2->sql('SELECT count(*) FROM note'), 3, 'a snapshot can be loaded');
done_testing;
