# A partition of a partition inherits the default of a serial column, and keeps another one on a node that loads a snapshot
# (src/ddl/partition.c, src/learner/snapshot_send.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, undef, $n3) = $c->nodes;
$n1->sql(<<'SQL');
SET paxos.sequences = interleaved;
CREATE TABLE top (id serial, k int) PARTITION BY LIST (k) USING paxos;
CREATE TABLE middle PARTITION OF top DEFAULT PARTITION BY LIST (k);
CREATE TABLE first PARTITION OF middle DEFAULT;
CREATE TABLE second PARTITION OF middle FOR VALUES IN (2);
CREATE TABLE third PARTITION OF middle (id DEFAULT 3) FOR VALUES IN (3);
SQL
ok($n1->try('INSERT INTO second (k) VALUES (2)')->{ok}, 'a partition next to a default partition draws from the sequence');
PaxosSchema::resync($c, $n3);
is($n3->sql('INSERT INTO third (k) VALUES (3) RETURNING id'), 3, 'a snapshot keeps the default of a partition');

done_testing;
