# LOCK TABLE affects on other nodes only the tables that it has locked, even if their names refer to other tables by
# the time it ends (src/entry/hooks/statement.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $other) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN; CREATE SCHEMA app AUTHORIZATION app; CREATE SCHEMA more AUTHORIZATION app') for $c->nodes;
$n->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
$n->sql($_, user => 'app') for 'CREATE TABLE own (id int PRIMARY KEY) USING paxos', 'CREATE TABLE app.t ()', 'CREATE TABLE more.gate ()';
$other->sql('SELECT paxos_barrier()');

my $writer = $other->session;
$writer->query('BEGIN; INSERT INTO t VALUES (1)');

my ($locker, $helper) = map { $n->session(user => 'app') } 1, 2;
$helper->query('BEGIN; LOCK more.gate');
$locker->query('BEGIN; INSERT INTO own VALUES (1)');
$locker->ask('LOCK t, more.gate');
$n->poll_sql(q{SELECT count(*) = 1 FROM pg_locks WHERE relation = 'more.gate'::regclass AND NOT granted});
$helper->query('REVOKE USAGE ON SCHEMA app FROM app; COMMIT');
is($locker->answer, '', 'the role has locked its own tables');
is($locker->query('COMMIT'), '', 'and commits');

$other->sql('SELECT paxos_barrier()');
is($writer->query('COMMIT'), '', 'a transaction on the other table of that name is not aborted');

done_testing();
