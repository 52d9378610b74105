# RETURNING of a single-row statement does not check the domains of values that were stored before (src/features/keyed/scan.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->await_leader;
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE DOMAIN code AS varchar(9)',
  'CREATE TABLE item (id int PRIMARY KEY, n int, c code)', q{INSERT INTO item VALUES (1, 0, 'long')},
  'ALTER DOMAIN code ADD CHECK (length(VALUE) < 3) NOT VALID';

is($n->sql('UPDATE item SET n = 1 WHERE id = 1 RETURNING *'), '1|1|long', 'UPDATE returns a value that violates a later constraint');
is($n->sql('DELETE FROM item WHERE id = 1 RETURNING *'), '1|1|long', 'so does DELETE');

done_testing;
