# ALTER MATERIALIZED VIEW ... DEPENDS ON EXTENSION works for a local view, as in PostgreSQL.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql('CREATE MATERIALIZED VIEW m AS SELECT 1 AS a');
is($n->try("ALTER MATERIALIZED VIEW m $_ ON EXTENSION plpgsql")->{err}, '', $_) for 'DEPENDS', 'NO DEPENDS';

$n->sql(q{SELECT paxos_replicate_database()});
$n->fails(q{ALTER MATERIALIZED VIEW m DEPENDS ON EXTENSION plpgsql}, q{0A000}, qr/DEPENDS ON EXTENSION/, q{it is rejected for a replicated one});
done_testing;
