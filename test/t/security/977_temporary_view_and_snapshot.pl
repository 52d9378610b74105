# A temporary view that reads a replicated view does not keep its node from loading a snapshot
# (src/features/snapshot/objects.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql($_) for 'CREATE ROLE bob LOGIN', 'CREATE TABLE t (k int PRIMARY KEY)', 'CREATE VIEW v AS SELECT k FROM t';
$c->await_equal;

my $bob = $n2->session(user => 'bob');
is($bob->query('CREATE TEMP VIEW mine AS SELECT k FROM v'), '', 'the view needs no privileges');
$n2->sql('SELECT paxos_resync()');
$n2->poll_sql('SELECT state FROM paxos.snapshot_progress', 'loaded');
is($n2->sql(q{SELECT count(*) FROM pg_class WHERE relname = 'mine'}), 0, 'it is dropped when the snapshot is loaded');
done_testing;
