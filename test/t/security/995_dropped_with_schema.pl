# A temporary function that uses a table's row type goes with the table, also if that is dropped along with another
# object (src/features/ddl/apply/object.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql($_)
  for 'CREATE ROLE bob LOGIN', 'CREATE SCHEMA s', 'GRANT USAGE ON SCHEMA s TO bob', 'CREATE TABLE s.t (k int PRIMARY KEY)';
$c->await_equal;

my $bob = $n2->session(user => 'bob');
is($bob->query(q{CREATE FUNCTION pg_temp.f(s.t) RETURNS int LANGUAGE sql AS 'SELECT 1'}), '', 'it needs no privileges on the table');
$n1->sql('DROP SCHEMA s CASCADE');
is($n2->sql_after_barrier(q{SELECT count(*) FROM pg_namespace WHERE nspname = 's'}), 0, 'the other node drops the schema, too');
done_testing;
