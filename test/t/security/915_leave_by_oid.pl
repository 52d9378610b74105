# paxos_leave_cluster() drops the consensus tables, whatever their names lead to by then (src/entry/admin/leave.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "paxos.yield_timeout = 60s\n");
my $n = $c->await_leader;
$n->sql('CREATE ROLE tenant LOGIN; GRANT CREATE ON DATABASE postgres TO tenant');
$n->sql('CREATE SCHEMA a; CREATE SCHEMA b', user => 'tenant');
$n->sql($_) for 'CREATE TABLE early (id int PRIMARY KEY) USING paxos', 'GRANT SELECT ON early TO tenant',
  'CREATE TABLE a.t (id int PRIMARY KEY) USING paxos', q{CREATE TABLE b.t AS SELECT 'local' AS v};

my $renamer = $n->session;
$renamer->query('BEGIN; SELECT FROM early');
my $leave = $n->start_sql('SELECT paxos_leave_cluster(force => true)');
$n->poll_sql(q{SELECT count(*) FROM pg_locks WHERE relation = 'early'::regclass AND NOT granted}, 1);
is($renamer->query('ALTER SCHEMA a RENAME TO aside; ALTER SCHEMA b RENAME TO a; ALTER SCHEMA aside RENAME TO b; COMMIT'),
	'', 'two schemas exchange their names meanwhile');
is($n->finish_sql($leave)->{err}, '', 'the node leaves');
is($n->sql(q{SELECT amname FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE relname IN ('t', 'early')}),
	'heap', 'only the local table is left');

done_testing;
