# Every kind of statement computes the generated columns that it computes for a local table (src/entry/hooks/generated_columns.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');

my $COLUMNS = '(id int PRIMARY KEY, price int, note text, gross int GENERATED ALWAYS AS (price * 2) STORED, next int GENERATED ALWAYS AS (id + 1) STORED)';
my %shapes = (
	single => "CREATE TABLE t $COLUMNS",
	inherited => "CREATE TABLE t $COLUMNS; CREATE TABLE child () INHERITS (t); INSERT INTO child VALUES (50, 7)",
	partitioned => "CREATE TABLE t $COLUMNS PARTITION BY RANGE (id); CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (100);"
	  . 'CREATE TABLE high PARTITION OF t DEFAULT');
my $MERGE = 'MERGE INTO t USING (VALUES (1), (%d), (50)) s (k) ON id = k WHEN MATCHED THEN UPDATE SET %s WHEN NOT MATCHED THEN INSERT VALUES (k, 5)';
my @statements = (
	'INSERT INTO t VALUES (1, 1), (2, 2)',
	sprintf($MERGE, 3, q{note = 'seen'}),
	sprintf($MERGE, 104, 'price = price + 1'),
	q{INSERT INTO t VALUES (1, 0), (5, 5), (105, 5) ON CONFLICT (id) DO UPDATE SET note = 'again'},
	'INSERT INTO t VALUES (2, 20), (6, 6) ON CONFLICT (id) DO UPDATE SET price = excluded.price',
	q{WITH u AS (UPDATE t SET note = 'with' RETURNING id) INSERT INTO t SELECT id + 200, id FROM u},
	q{WITH i AS (INSERT INTO t VALUES (7, 7), (107, 7)) UPDATE t SET note = 'beside'},
	'UPDATE t SET id = id + 1000 WHERE id IN (2, 104)',
	sprintf($MERGE, 8, 'id = id + 2000'));

for my $shape (sort keys %shapes)
{
	my $script = join('', map { "$_; SELECT t FROM t ORDER BY id;\n" } @statements);
	my $local = $n1->sql("SET search_path = pg_temp; $shapes{$shape}; $script");
	is($n1->sql("CREATE SCHEMA $shape; SET search_path = $shape; $shapes{$shape}; $script"), $local, "$shape: the rows are those of a local table");
	is($n2->sql_after_barrier("SELECT bool_and((gross, next) IS NOT DISTINCT FROM (price * 2, id + 1)) FROM $shape.t"), 't', "$shape: the other node has them");
}
done_testing;
