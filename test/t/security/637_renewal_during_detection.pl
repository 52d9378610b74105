# The keeper detects deadlocks, and a role decides how many leases share a lock and how many connections wait for it.
# Leases are renewed meanwhile, and deadlocks are still found (keeper/wait_graph.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "max_connections = 100\npaxos.session_ttl = 4s\n");
my ($node) = $c->nodes;
$node->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT INSERT ON paxos.session, paxos.lock TO alice');
my $holder = $node->session(user => 'bob');
$holder->query('SELECT pg_advisory_lock(1)');

# What paxos_session_open() and paxos_lock(shared => true) leave behind, without a command for each.
$node->sql(<<'SQL');
SET allow_system_table_mods = on;
BEGIN;
INSERT INTO paxos.session SELECT s, '', 1, 0, false, 3600000, 'alice' FROM generate_series(1, 8000) s;
INSERT INTO paxos.lock SELECT s, 'shared', s, 2147483647, 0, false, now(), NULL, 0 FROM generate_series(1, 8000) s;
COMMIT
SQL

my @waiters = map { $node->session(user => 'alice') } 1 .. 40;
$_->query(q{SELECT paxos_session('1h')}) for @waiters;
$_->ask(q{SELECT paxos_lock('shared', '10min')}) for @waiters;
$node->poll_sql('SELECT count(*) FROM paxos.lock', 8041);

my ($one, $other) = map { $node->session(user => 'alice') } 1, 2;
$one->query(q{SELECT paxos_session('1h'), paxos_lock('a')});
$other->query(q{SELECT paxos_session('1h'), paxos_lock('b')});
$one->ask(q{SELECT paxos_lock('b', '10min'); SELECT paxos_session_close()});
$other->ask(q{SELECT paxos_lock('a', '10min'); SELECT paxos_session_close()});
like($one->answer . $other->answer, qr/40P01/, 'a deadlock is found');
is($holder->query('SELECT pg_advisory_unlock(1)'), 't', 'another role has kept its lock');
done_testing;
