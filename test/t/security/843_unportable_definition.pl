# An unportable definition that a table has already does not keep it from being altered (src/features/ddl/deparse/suspect.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
$c->await_leader;
my ($n) = $c->nodes;
my $columns = '(x float8 PRIMARY KEY, y float8 GENERATED ALWAYS AS (exp(x)) STORED)';
$n->sql($_)
  for 'SELECT paxos_replicate_database()', "CREATE TABLE old $columns", 'SELECT paxos_unreplicate_database()';

is($n->try('ALTER TABLE old ADD a int')->{err}, '', 'the old definition stays');
$n->fails($_, '0A000', qr/different values on other nodes/, "a new one is rejected: $_")
  for "CREATE TABLE new $columns USING paxos", 'ALTER TABLE old ADD z float8 GENERATED ALWAYS AS (exp(x)) STORED';

done_testing;
