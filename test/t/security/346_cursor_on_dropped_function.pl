# As in PostgreSQL, an open cursor goes on calling a function that has been dropped (src/gate/index_function.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, form => 0);
my ($node) = $c->nodes;
my $script = <<'SQL';
BEGIN;
CREATE FUNCTION f(int) RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 1';
DECLARE c CURSOR FOR SELECT f(1) FROM generate_series(1, 3);
FETCH c;
DROP FUNCTION f;
FETCH c;
COMMIT;
SQL
is($node->try($script)->{err}, '', 'with the extension');
$node->sql('DROP EXTENSION paxos_ext');
is($node->try($script)->{err}, '', 'without it');
done_testing;
