# A local type cannot make one node skip the renaming of a table (src/features/ddl/apply/alter.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $m) = $c->nodes;
$n->sql($_)
  for 'CREATE TABLE parent (id int PRIMARY KEY) USING paxos',
  'SET default_table_access_method = paxos; CREATE TABLE former (id int REFERENCES parent) PARTITION BY LIST (id)';
$m->sql_after_barrier('CREATE DOMAIN renamed AS int');
$n->sql('ALTER TABLE former RENAME TO renamed');
$m->poll_sql('SELECT stuck FROM paxos.status');
$m->sql('DROP DOMAIN renamed');
$c->await_equal;
is($m->sql('SELECT count(*) FROM renamed'), 0, 'the node waits until the name is free');

done_testing;
