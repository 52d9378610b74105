# Temporary relations are recognized by their schema, too, and do not come to depend on a consensus table (src/entry/hooks/dependents.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
$n->sql('CREATE ROLE app LOGIN; CREATE TABLE t (v int) USING paxos; CREATE INDEX i ON t (v)');
like($n->try(<<'SQL', user => 'app')->{err}, qr/0A000.*constraint p1_r_check/s, 'the constraint of a concurrent detach is checked before it commits');
CREATE TEMP TABLE p (r regclass) PARTITION BY LIST (r);
CREATE TEMP TABLE p1 PARTITION OF p FOR VALUES IN ('i');
ALTER TABLE p DETACH PARTITION p1 CONCURRENTLY;
SQL
is($n->try("BEGIN; INSERT INTO t VALUES (1); $_ pg_temp.x AS SELECT 1; COMMIT")->{err}, '', "$_ in pg_temp is no local write")
  for 'CREATE TABLE', 'CREATE VIEW', 'EXPLAIN ANALYZE CREATE TABLE';

done_testing;
