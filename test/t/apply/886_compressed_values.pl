# A row that one node has stored fits on all others, however that node has compressed it (src/apply/index_entry.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$c->await_leader;
my $LZ4_ONLY = q{repeat('x', 450000)};    # fits into a B-tree, and twice into a BRIN entry, with lz4, but not with pglz
my $SMALL = q{repeat('x', 1000) || (SELECT string_agg(md5(i::text), '') FROM generate_series(1, 32) i)};    # fits once uncompressed
my $COMPRESSIBLE = q{repeat('x', 20000)};

$n1->sql("CREATE TABLE source (a text COMPRESSION lz4, b text); INSERT INTO source VALUES ($LZ4_ONLY, $COMPRESSIBLE)");
my %case = (
	copied => ['CREATE INDEX ON copied (v)', 'INSERT INTO copied SELECT 1, 0, a FROM source'],
	updated => [ 'CREATE INDEX ON updated (n, v)', q{INSERT INTO updated VALUES (1, 0, 'a')}, 'UPDATE updated SET v = a FROM source' ],
	upserted => [ 'ALTER TABLE upserted ADD UNIQUE (v)', 'INSERT INTO upserted SELECT 1, 0, a FROM source ON CONFLICT DO NOTHING' ],
	included => [ 'CREATE INDEX ON included (n) INCLUDE (v)', 'INSERT INTO included SELECT 1, 0, a FROM source' ],
	indexed_later => [ 'INSERT INTO indexed_later SELECT 1, 0, a FROM source', 'CREATE INDEX ON indexed_later (v)' ],
	summarized => [ 'CREATE INDEX ON summarized USING brin (v)', 'INSERT INTO summarized SELECT 1, 0, a FROM source' ],
	passed_on => [ q{CREATE INDEX ON passed_on (coalesce(v, ''))}, 'INSERT INTO passed_on SELECT 1, 0, a FROM source' ],
	built => [ 'INSERT INTO built SELECT 1, 0, a FROM source', q{CREATE INDEX ON built (coalesce(v, ''))} ],
	computed => [ 'CREATE INDEX ON computed (n, lower(v))', "INSERT INTO computed VALUES (1, 0, $LZ4_ONLY)" ],
	beside_expression => [
		"CREATE INDEX ON beside_expression (n, lower(v), v)", "INSERT INTO beside_expression VALUES (1, 0, $SMALL)",
		'ALTER TABLE beside_expression ALTER v SET STORAGE EXTERNAL'
	],
	other_method => [
		'ALTER TABLE other_method ALTER v SET COMPRESSION lz4', 'CREATE INDEX ON other_method (v)',
		"INSERT INTO other_method VALUES (1, 0, $LZ4_ONLY)", 'ALTER TABLE other_method ALTER v SET COMPRESSION pglz'
	],
	other_storage => [
		'CREATE INDEX ON other_storage (n, v)', "INSERT INTO other_storage VALUES (1, 0, $COMPRESSIBLE)",
		'ALTER TABLE other_storage ALTER v SET STORAGE EXTERNAL'
	]);
my @tables = sort keys %case;
for my $table (@tables)
{
	$n1->sql($_) for "CREATE TABLE $table (id int PRIMARY KEY, n int, v text) USING paxos", @{ $case{$table} };
	$n1->sql("BEGIN; UPDATE $table SET n = 1; COMMIT");
	is($n2->sql_after_barrier("SELECT n, v IN ($LZ4_ONLY, $COMPRESSIBLE, $SMALL) FROM $table"), '1|t', "$table: the other node has the row");
}
is($n2->sql("SET enable_seqscan = off; SELECT id FROM copied WHERE v = $LZ4_ONLY"), 1, 'the index finds it');
$n1->fails(q{INSERT INTO copied SELECT 2, 0, string_agg(md5(i::text), '') FROM generate_series(1, 500) i},
	'54000', qr/index row/, 'a value that no method makes fit is rejected');

my $with_lz4 = q{WHERE set_config('default_toast_compression', 'lz4', true) IS NOT NULL};
$n1->sql($_) for 'CREATE TABLE inverted (id int PRIMARY KEY, v text[]) USING paxos', 'CREATE INDEX ON inverted USING gin (v)';
$n1->fails("INSERT INTO inverted SELECT 1, ARRAY[$LZ4_ONLY] $with_lz4", '54000', qr/index row/, 'a key of GIN must fit with pglz, whatever the statement sets');
$n1->sql($_) for 'CREATE TABLE elements (id int PRIMARY KEY, v text[]) USING paxos', 'CREATE INDEX ON elements USING gin (v)',
  'ALTER TABLE elements ALTER v SET COMPRESSION lz4, ALTER v SET STORAGE EXTERNAL';

# Other nodes would store it uncompressed.
$n1->sql($_) for 'CREATE TABLE plain (id int PRIMARY KEY, v text, n int) USING paxos', "INSERT INTO plain VALUES (1, $COMPRESSIBLE)",
  'ALTER TABLE plain ALTER v SET STORAGE PLAIN';
$n1->fails('INSERT INTO plain SELECT 2, b FROM source', '54000', qr/row is too big/, 'a compressed value counts in full in a PLAIN column');
$n1->fails('UPDATE plain SET n = 1 WHERE id = 1', '54000', qr/row is too big/, 'also on the fast path');
$n1->sql(q{INSERT INTO plain SELECT 2, repeat('x', 8000) FROM source});
push @tables, 'plain';

my $n3 = $c->add_server;
$n3->start;
$n3->create_extension;
$n1->sql("SELECT paxos_add_member('" . $n3->member_conninfo . "', 'three')");
PaxosSchema::await_snapshot($n3, 0);
$c->await_equal;
$c->same_everywhere("SELECT id, md5(v) FROM $_ ORDER BY id", "$_: a node that joins has the rows") for @tables;
$c->same_everywhere(q{SELECT attstorage, attcompression FROM pg_attribute WHERE attrelid = 'elements_v_idx'::regclass},
	'and compresses the keys of a GIN index in the same way');
done_testing;
