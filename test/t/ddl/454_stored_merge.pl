# DDL does not break a stored MERGE, which would keep nodes from joining (src/features/ddl/bindings/reparse.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my $node = $c->node(1);
$node->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE DOMAIN list AS int[]; CREATE TYPE pair AS (x int, y int)',
  'CREATE TABLE t (updated int, inserted varchar(5), l list, p pair, d int, unused int)',
  q{CREATE FUNCTION f() RETURNS void BEGIN ATOMIC MERGE INTO t USING (SELECT 1) s ON true
	WHEN MATCHED THEN UPDATE SET updated = 1, l[1] = 1, p.x = 1, d = DEFAULT WHEN NOT MATCHED THEN INSERT (inserted) VALUES ('a'); END};
like($node->try("ALTER TABLE t $_")->{sqlstate}, qr/0A000|2BP01/, $_) for 'DROP updated', 'DROP inserted', 'ALTER updated TYPE date USING NULL';
is($node->try("ALTER TABLE t $_")->{err}, '', $_) for 'DROP unused', 'ADD more int', 'RENAME updated TO renamed';
PaxosSchema::resync($c, $c->node(2));

done_testing;
