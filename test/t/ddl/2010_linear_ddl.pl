# The catalog work of DDL does not grow with the partitions and views that exist already
# (src/features/ddl/apply/alter.c, src/features/ddl/catalog/object_order.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($node) = $c->nodes;
$node->sql('SELECT paxos_replicate_database()');
$node->sql('CREATE TABLE event (day int, n int) PARTITION BY LIST (day); CREATE TABLE account (id int PRIMARY KEY)');

sub partitions { return join '', map { "CREATE TABLE event$_ PARTITION OF event FOR VALUES IN ($_);" } @_; }
sub views      { return join '', map { "CREATE OR REPLACE VIEW account$_ AS SELECT id FROM account WHERE id = $_;" } @_; }

# By how much the statement raises that counter of pg_depend.
sub work
{
	my ($counter, $sql) = @_;
	my $count = "SELECT $counter FROM pg_stat_xact_sys_tables WHERE relname = 'pg_depend';";
	my ($before, $after) = split /\n/, $node->sql("BEGIN; $count $sql $count ROLLBACK");
	return $after - $before;
}

my $searches = 'seq_scan + idx_scan';
my @cases = (
	[ 'searches for a partition',     1, $searches,       partitions(0) ],
	[ 'searches for a view',          1, $searches,       views(0) ],
	[ 'searches for a replaced view', 1, $searches,       views(1) ],
	[ 'searches for an index',        6, $searches,       'CREATE INDEX ON event (n);' ],
	[ 'rows read for an index',       6, 'idx_tup_fetch', 'CREATE INDEX ON event (n);' ]);

$node->sql('BEGIN;' . partitions(1 .. 10) . views(1 .. 10) . 'CREATE VIEW above AS TABLE account1; COMMIT');
my @small = map { work(@$_[ 2, 3 ]) } @cases;
$node->sql('BEGIN;' . partitions(11 .. 60) . views(11 .. 60) . 'COMMIT');
for my $case (@cases)
{
	my ($name, $growth, @work) = @$case;
	my $small = shift @small;
	cmp_ok($small,      '>',  0,                      "$name are counted");
	cmp_ok(work(@work), '<=', 1.2 * $growth * $small, 'and do not grow faster than the statement');
}

$node->sql('CREATE UNIQUE INDEX once ON event (day); INSERT INTO event VALUES (60, 1)');
for my $n ($c->nodes)
{
	is( $n->sql_after_barrier('INSERT INTO event VALUES (60, 2) ON CONFLICT (day) DO UPDATE SET n = 1 RETURNING n'),
		1, 'the index of the partitioned table is valid');
}

# A type can reach a view through other views.
$node->sql(<<'SQL');
CREATE VIEW inner_view AS SELECT 1 AS id;
CREATE VIEW outer_view AS TABLE inner_view;
CREATE FUNCTION first_id() RETURNS int RETURN (SELECT min(id) FROM outer_view);
CREATE DOMAIN with_default AS int DEFAULT first_id();
SQL
like(
	$node->try('CREATE OR REPLACE VIEW inner_view AS SELECT id FROM account')->{err},
	qr/would depend on a consensus table/,
	'a view that a type needs cannot come to read a table');

done_testing();
