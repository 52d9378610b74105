# A partition of a consensus table cannot be in a temporary schema, where no node could create it (src/features/ddl/origin/partition.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
my $app = $n->session(user => 'app');
$app->query($_)
  for q{SET statement_timeout = '10s'}, 'CREATE TABLE t (id int PRIMARY KEY) PARTITION BY LIST (id) USING paxos',
  'CREATE TABLE rest PARTITION OF t DEFAULT';

like($app->query('CREATE TABLE pg_temp.p PARTITION OF t FOR VALUES IN (1)'), qr/0A000: .*TEMPORARY/, 'the partition is refused');
is($n->try(q{SET statement_timeout = '10s'; SELECT paxos_barrier()})->{err}, '', 'the node applies the log');

done_testing();
