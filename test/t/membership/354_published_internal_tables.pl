# Internal tables that have no replica identity are changed beside a publication of all tables (src/log/replicated/own_table.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; INSERT INTO t VALUES (1)');
$c->await_equal;
$n2->sql('CREATE PUBLICATION everything FOR ALL TABLES');

$n2->sql('SELECT paxos_resync()');
$n2->poll_sql(q{SELECT state IN ('loaded', 'failed') FROM paxos.snapshot_progress});
is($n2->sql('SELECT state, last_error FROM paxos.snapshot_progress'), 'loaded|', 'the node loads a snapshot');

$n1->sql(q{SELECT paxos_remove_member('2')});
$n2->poll_sql('SELECT state FROM paxos.status', 'removed');
is($n2->try('SELECT paxos_leave_cluster()')->{err}, '', '... and leaves');
is($n2->sql('SELECT applied, origins, promised, salt, (SELECT count(*) FROM paxos.node) FROM paxos.replicated, paxos.acceptor, paxos.journal_file'),
	'0|{}|0|0|0', '... with nothing of its former state');

done_testing;
