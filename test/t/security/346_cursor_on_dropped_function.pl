# As in PostgreSQL, an open cursor goes on calling a function that has been dropped (src/features/gate/index_function.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, form => 0);
my ($node) = $c->nodes;

# PostgreSQL 18 looks up a function in SQL again for each call.
my $body = PaxosCluster::major() >= 18 ? q{internal AS 'int4abs'} : q{sql AS 'SELECT 1'};
my $script = <<"SQL";
BEGIN;
CREATE FUNCTION f(int) RETURNS int SECURITY DEFINER LANGUAGE $body;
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
