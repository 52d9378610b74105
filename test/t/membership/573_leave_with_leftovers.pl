# A node can leave its cluster while a conversion is undecided, and whatever temporary objects other sessions have
# (src/entry/admin/leave.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql($_) for 'CREATE TABLE shared (id int PRIMARY KEY) USING paxos', 'CREATE TABLE mine (id int PRIMARY KEY)', 'INSERT INTO mine VALUES (1)';
$c->await_equal;
my $reader = $n1->session;
is($reader->query(<<'SQL'), '', 'another session uses a consensus table');
CREATE TEMP VIEW v AS TABLE shared;
CREATE FUNCTION pg_temp.f(shared) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION pg_temp.g(shared[]) RETURNS int RETURN 1
SQL
$n2->stop;
$n1->try(q{SET paxos.statement_timeout = '2s'; ALTER TABLE mine SET ACCESS METHOD paxos});
is($n1->sql('SELECT count(*) FROM paxos.becoming'), 1, 'without a majority, a conversion stays undecided');

is($n1->try('SELECT paxos_leave_cluster(force => true)')->{sqlstate}, '00000', 'the node leaves');
is($n1->try('INSERT INTO mine VALUES (2); SELECT count(*) FROM mine')->{out}, 2, 'the table is a local one again');

done_testing();
