# A partitioned table that becomes a consensus table does not lose a part of a default (src/features/ddl/origin/partition.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $n = PaxosCluster->new(nodes => 1)->node(1);
$n->sql($_)
  for 'CREATE TABLE t (id serial PRIMARY KEY) PARTITION BY LIST (id)', q{ALTER TABLE t ALTER id SET DEFAULT -nextval('t_id_seq')},
  'CREATE TABLE u (id int PRIMARY KEY) USING paxos';
my $attach = 'ALTER TABLE t ATTACH PARTITION u DEFAULT';
$n->fails($attach, '0A000', qr/another default than nextval/, 'an expression around nextval()');
$n->sql(q{ALTER TABLE t ALTER id SET DEFAULT nextval('t_id_seq')});
ok($n->try($attach)->{ok}, 'nextval() alone');

done_testing;
