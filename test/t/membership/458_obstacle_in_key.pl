# A partition key that cannot be replicated is listed like any other obstacle (src/features/convert/obstacles.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $node = $c->node(1);
$node->sql(<<'SQL');
CREATE DOMAIN d int;
CREATE TABLE keyed (x int) PARTITION BY LIST ((ARRAY[x::d] = '{1}'::d[]));
CREATE TABLE part PARTITION OF keyed DEFAULT;
ALTER DOMAIN d ADD CHECK (random() >= 0) NOT VALID;
SQL
like($node->try('SELECT * FROM paxos_conversion_obstacles()')->{out}, qr/table public.keyed/, 'the table is listed');

done_testing;
