# A copy that takes the name of the database has the same OIDs, and an older log (src/log/acceptor/node.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, database => 'shop');
my ($n) = $c->nodes;
my %outside = (database => 'postgres');
$n->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
$n->sql('CREATE DATABASE copy TEMPLATE shop', %outside);
$c->await_leader;
$n->sql('INSERT INTO t VALUES (1)');

$n->sql('ALTER DATABASE shop RENAME TO original; ALTER DATABASE copy RENAME TO shop', %outside);
ok($n->poll_sql('SELECT state FROM paxos.status', 'fenced', 30), 'the copy is quarantined without a restart');
is($n->sql('SELECT alarm FROM paxos.alarms'), 'amnesia', '... with an alarm');

$n->sql('ALTER DATABASE shop RENAME TO copy; ALTER DATABASE original RENAME TO shop', %outside);
$n->poll_sql('SELECT state FROM paxos.status', 'member');
is($n->sql('INSERT INTO t VALUES (2); SELECT count(*) FROM t'), 2, 'the original goes on when it has its name again');

done_testing;
