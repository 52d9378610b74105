# DDL in a REPEATABLE READ transaction sees the rows that were committed after its snapshot, as other nodes do
# (src/features/indexes/build.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1) = $c->nodes;
$n1->sql(<<'SQL');
SELECT paxos_replicate_database();
CREATE FUNCTION small(x int) RETURNS bool IMMUTABLE RETURN x < 3;
CREATE DOMAIN d AS int;
CREATE TABLE parent (id int PRIMARY KEY, v d) PARTITION BY RANGE (id);
SQL
my $session = $n1->session;

# Between the snapshot and the DDL, one row is deleted, and row 3 is inserted with this value.
sub late_ddl
{
	my ($ddl, $value, $level) = @_;
	$n1->sql('DROP TABLE IF EXISTS t; CREATE TABLE t (id int PRIMARY KEY, v d); INSERT INTO t VALUES (1, 1), (2, 2)');
	$session->query('BEGIN ISOLATION LEVEL ' . ($level // 'REPEATABLE READ') . '; SELECT 1');
	$n1->sql("INSERT INTO t VALUES (3, $value); DELETE FROM t WHERE id = 1");
	return $session->query($ddl) . $session->end;
}

for my $level ('REPEATABLE READ', 'SERIALIZABLE')
{
	is(late_ddl('CREATE INDEX ON t (v)', 3, $level), '', "an index in $level");
	is($n1->sql('SET enable_seqscan = off; SELECT id FROM t WHERE v = 3'), 3, 'has the new row') or BAIL_OUT('a node would stop');
}
for (
	[ 'CREATE UNIQUE INDEX ON t (v)', 2, '23505' ],
	[ 'ALTER TABLE t ADD EXCLUDE (v WITH =)', 2, '23P01' ],
	[ 'ALTER TABLE t ALTER v SET NOT NULL', 'NULL', '23502' ],
	[ 'ALTER TABLE t ADD CHECK (small(v))', 3, '23514' ],
	[ 'ALTER DOMAIN d ADD CHECK (small(VALUE))', 3, '23514' ],
	[ 'ALTER TABLE t ADD FOREIGN KEY (v) REFERENCES t', 9, '23503' ],
	[ 'ALTER TABLE parent ATTACH PARTITION t FOR VALUES FROM (1) TO (3)', 3, '23514' ])
{
	my ($ddl, $value, $sqlstate) = @$_;
	like(late_ddl($ddl, $value), qr/ERROR:  $sqlstate/, $ddl);
}
$session->close;
PaxosSchema::same_after_snapshot($c);
done_testing;
