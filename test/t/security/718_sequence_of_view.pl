# paxos_replicate_database() does not overlook a sequence that is owned by a view (src/features/convert/inventory.c,
# src/features/convert/obstacles.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE VIEW v AS SELECT 1 AS id; CREATE SEQUENCE s OWNED BY v.id');
my $result = $n1->try('SELECT paxos_replicate_database()');
like($result->{err}, qr/sequence public\.s/, 'it is an obstacle');

$n1->sql($_) for 'ALTER SEQUENCE s OWNED BY NONE', 'SELECT paxos_replicate_database()';
$n2->sql('SELECT paxos_barrier()');
is($n2->sql(q{SELECT to_regclass('s')}), 's', 'and is converted without the link');

done_testing;
