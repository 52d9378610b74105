# In a replicated database, too, an empty partitioned table becomes local when a local table is attached to it, and keeps
# its privileges and policies (src/features/ddl/origin/partition.c).  A consensus table must never have a local partition.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql($_) for 'CREATE ROLE alice LOGIN', 'CREATE ROLE bob', 'GRANT CREATE ON SCHEMA public TO alice';
$n1->sql($_, user => 'alice')
  for 'CREATE TABLE allowed (a int)', 'CREATE TABLE p (id serial, a int) PARTITION BY LIST (id)', 'GRANT SELECT ON p TO bob',
  'ALTER TABLE p ENABLE ROW LEVEL SECURITY', 'CREATE POLICY positive ON p USING (a > 0)', 'SET paxos.ddl = tables; CREATE TABLE p1 (id int NOT NULL, a int) USING heap; RESET paxos.ddl';

my $protection = q{SELECT relacl, relrowsecurity, ARRAY(SELECT p FROM pg_policies p ORDER BY policyname) FROM pg_class WHERE relname = 'p'};
my $before = $n1->sql($protection);
$n1->sql('ALTER TABLE p ATTACH PARTITION p1 DEFAULT', user => 'alice');
is($n1->sql(q{SELECT count(*) FROM paxos.tables WHERE relid = 'p'::regclass}), 0, 'the table is local');
is($n1->sql($protection), $before, 'it has its privileges and policies');
is($n2->sql_after_barrier(q{SELECT count(*) FROM pg_class WHERE relname = 'p'}), 0, 'the other node has dropped it');
$c->await_equal;
done_testing;
