# In a snapshot, a domain does not get the default of the domain below it (src/features/snapshot/objects.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1) = $c->nodes;
$n1->sql("SET paxos.ddl = 'all'; $_")
  for 'CREATE DOMAIN base int', 'CREATE DOMAIN earlier base', 'ALTER DOMAIN base SET DEFAULT 1',
  'CREATE DOMAIN later base', 'CREATE DOMAIN dropped base', 'ALTER DOMAIN dropped DROP DEFAULT',
  'CREATE DOMAIN above dropped CHECK (VALUE > 0)';

PaxosSchema::same_after_snapshot($c);
done_testing;
