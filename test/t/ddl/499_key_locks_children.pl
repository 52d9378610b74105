# ALTER TABLE that also adds a foreign key waits for the readers of the table's children, on every node.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE TABLE target (id int PRIMARY KEY)', 'CREATE TABLE parent (n int)',
  'CREATE TABLE child () INHERITS (parent)';
$c->await_followers;
$c->await_equal;
my $reader = $n2->session;
$reader->query('BEGIN; TABLE child');
is($n1->try(q{SET lock_timeout = '500ms'; ALTER TABLE parent ADD id int REFERENCES target})->{sqlstate}, '55P03', 'the DDL waits');
is($reader->query('COMMIT'), '', 'the reader is not canceled');
$reader->close;

done_testing;
