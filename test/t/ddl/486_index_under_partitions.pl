# DROP INDEX ... CASCADE drops the foreign key of a partitioned table, with those of its partitions.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n) = $c->nodes;
$n->sql(<<'SQL');
SELECT paxos_replicate_database();
CREATE TABLE referenced (id int);
CREATE UNIQUE INDEX by_id ON referenced (id);
CREATE TABLE parent (id int REFERENCES referenced (id)) PARTITION BY LIST (id);
CREATE TABLE child PARTITION OF parent DEFAULT;
SQL
ok($n->try('DROP INDEX by_id CASCADE')->{ok}, 'the index is dropped');
$c->await_equal;
is($_->sql(q{SELECT count(*) FROM pg_constraint WHERE confrelid = 'referenced'::regclass}), 0, 'and so are the keys') for $c->nodes;

done_testing;
