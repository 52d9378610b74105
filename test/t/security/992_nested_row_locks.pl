# The plan of a statement with FOR UPDATE is searched while its table is locked.  That must not take exponential time.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
$c->await_leader;
my ($node) = $c->nodes;
$node->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
$node->sql('INSERT INTO t VALUES (1)');

# Each sub-select refers to the one around it.
my $query = '1';
$query = "(SELECT s$_.id + $query FROM (SELECT s@{[ $_ - 1 ]}.id OFFSET 0) s$_)" for reverse 1 .. 29;
is($node->try("SET statement_timeout = '5s'; SELECT $query FROM t s0 FOR UPDATE")->{out}, 30,
	'deeply nested sub-selects beside FOR UPDATE');
done_testing();
