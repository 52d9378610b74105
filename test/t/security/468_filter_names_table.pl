# The row filter of a publication cannot keep a consensus table from being dropped (src/entry/hooks/dependents.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $node = $c->node(1);
$node->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY) USING paxos', 'CREATE TABLE own (id int)', 'CREATE TABLE later (id int PRIMARY KEY)';
is($node->try(q{CREATE PUBLICATION p FOR TABLE own WHERE ('t'::regclass IS NULL)})->{sqlstate}, '0A000', 'a filter cannot name it');
ok($node->try(q{CREATE PUBLICATION q FOR TABLE t, own WHERE ('later'::regclass IS NULL)})->{ok}, 'a publication can list it');
is($node->try('ALTER TABLE later SET ACCESS METHOD paxos')->{sqlstate}, '2BP01', 'a table that a filter names is not converted');

done_testing;
