# A snapshot has the unique index on which a foreign key of the same table rests (paxos.table_rest()).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1) = $c->nodes;
$n1->sql($_)
  for 'CREATE TABLE t (id int PRIMARY KEY, code int, parent int) USING paxos',
  'CREATE UNIQUE INDEX code ON t (code)', q{COMMENT ON INDEX code IS 'no constraint'},
  'ALTER TABLE t ADD FOREIGN KEY (parent) REFERENCES t (code)',
  'INSERT INTO t VALUES (1, 1, NULL), (2, 2, 1)', 'ALTER TABLE t ALTER code TYPE bigint';

PaxosSchema::same_after_snapshot($c);
done_testing;
