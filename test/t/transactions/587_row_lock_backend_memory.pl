# The memory of a statement does not grow with the number of rows that it locks.
#
# Fails if the key of each row is computed in the memory of the query (row_locks/locking_clause.c, row_locks/lock_key.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
$node->sql($_) for 'CREATE TABLE t (id numeric PRIMARY KEY) USING paxos', 'INSERT INTO t SELECT generate_series(1, 30000)';

my $session = $node->session;
$session->query('BEGIN; DECLARE locker CURSOR FOR SELECT FROM t FOR UPDATE');
my $used = q{SELECT sum(used_bytes) FROM pg_backend_memory_contexts WHERE name = 'ExecutorState'};
my $before = $session->query("MOVE 1000 IN locker; $used");
my $after = $session->query("MOVE 28000 IN locker; $used");
like("$before $after", qr/^\d+ \d+$/, 'a cursor locks rows');
cmp_ok($after - $before, '<', 100_000, 'and keeps no memory for them');
is($session->query('COMMIT'), '', 'its transaction commits');

done_testing;
