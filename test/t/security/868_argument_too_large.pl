# lower() reports a lack of memory for any argument of 512 MB.  Nodes do not wait that out (src/workers/learner/failure.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
$c->await_leader;
my ($n) = $c->nodes;
my $collation = $n->sql(q{SELECT oid::regcollation FROM pg_collation WHERE collprovider = 'c' AND collctype ~* '^C\.utf-?8$' LIMIT 1});
plan skip_all => 'the system has no locale C.UTF-8' if $collation eq '';

$n->sql($_) for "CREATE TABLE t (id int PRIMARY KEY, v text COLLATE $collation, n int) USING paxos", 'CREATE INDEX ON t (length(lower(repeat(v, n))))';
$n->fails(q{INSERT INTO t VALUES (1, repeat('a', 1000), 540000)}, '53200', qr/out of memory/, 'the command fails');
is($n->sql(q{INSERT INTO t VALUES (1, 'a', 1) RETURNING id}), 1, 'the next one is applied');
done_testing();
