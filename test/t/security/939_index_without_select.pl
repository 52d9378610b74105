# As in PostgreSQL, the owner of a table needs no SELECT privilege to create an index (src/features/indexes/origin.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql('CREATE ROLE app LOGIN; CREATE ROLE other LOGIN; GRANT CREATE ON SCHEMA public TO app, other');
$n->sql('CREATE TABLE t (id int PRIMARY KEY, v int) USING paxos', user => 'app');
$n->sql('REVOKE SELECT ON t FROM app', user => 'app');
is($n->try('CREATE INDEX ON t (v)', user => 'app')->{err}, '', 'the owner creates an index');
like($n->try('CREATE INDEX ON t (v)', user => 'other')->{err}, qr/must be owner/, 'another role cannot');

done_testing;
