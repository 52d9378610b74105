# A row that one node has stored fits on all others, however that node has compressed it (src/features/indexes/entry.c).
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

$n1->sql($_) for q{SET paxos.ddl = 'all'; CREATE TYPE single AS (v text)}, 'CREATE TABLE fields (id int PRIMARY KEY, v text) USING paxos',
  'CREATE INDEX ON fields USING gin ((ARRAY[ROW(v)::single]))', 'CREATE TABLE inline (a text COMPRESSION lz4)', "INSERT INTO inline VALUES ($LZ4_ONLY)";
$n1->fails('INSERT INTO fields SELECT 1, a FROM inline', '54000', qr/index row/, 'a compressed field of a key counts like any other');

my @padded = map { ("b$_", "i$_") } 1 .. 15;
$n1->sql($_)
  for 'CREATE TABLE padded (id int PRIMARY KEY, ' . join('', map { /^b/ ? "$_ bool DEFAULT true, " : "$_ int8 DEFAULT 1, " } @padded) . 'v bytea) USING paxos',
  'CREATE INDEX ON padded (' . join(', ', @padded) . ', b1, v)', 'CREATE TABLE bytes (v bytea COMPRESSION lz4)',
  q{INSERT INTO bytes SELECT substr(string_agg(sha256(i::text::bytea), ''), 1, 1800) || repeat('x', 660)::bytea FROM generate_series(1, 100) i},
  'INSERT INTO padded (id, v) SELECT 1, v FROM bytes';
is($n2->try(q{SET statement_timeout = '10s'; SELECT paxos_barrier() > 0})->{out}, 't', 'the padding of an entry counts') or BAIL_OUT('it is stuck');

# The origin keeps a value of 13 bytes as it is, and the others make it a pointer of 18.
my @wide = map { "c$_" } 1 .. 480;
$n1->sql("CREATE TABLE $_->[0] (id int PRIMARY KEY, " . join(', ', map { "$_ text" } @wide) . ") USING $_->[1]") for [qw(wide paxos)], [qw(local heap)];
$n1->sql($_) for 'ALTER TABLE wide ' . join(', ', map { "ALTER $_ SET STORAGE EXTERNAL" } @wide),
  'INSERT INTO local SELECT 1, ' . join(', ', (q{repeat('x', 100)}) x @wide);
$n1->fails('INSERT INTO wide TABLE local', '54000', qr/row is too big/, 'a wide row that fits only as it was compressed is rejected');
$n1->sql('INSERT INTO wide SELECT 2, ' . join(', ', (q{md5('')}) x 400));
is($n2->sql_after_barrier('SELECT id FROM wide'), 2, 'one that fits when its values move out of line is not');

$n1->sql($_) for 'CREATE TABLE full_page (' . join(', ', map { "c$_ int8 DEFAULT 1" } 1 .. 1001) . ', ' . join(', ', map { "n$_ int" } 1 .. 31) . ') USING paxos',
  'INSERT INTO full_page SELECT 1';
$n1->fails('ALTER TABLE full_page ADD x int', '23502', qr/row is too big/, 'a longer null bitmap counts, too');

$n1->sql('DROP TABLE full_page');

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
