# LOCK TABLE searches each view once, however many paths lead to it (src/features/table_locks/statement.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.ddl = 'all'\n");
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE TABLE t (n int) USING paxos; CREATE VIEW v0 AS TABLE t');
$n1->sql(sprintf 'CREATE VIEW v%1$d AS SELECT a.n FROM v%2$d a, v%2$d b', $_, $_ - 1) for 1 .. 14;
$c->await_followers;
$c->await_equal;
my $session = $n1->session;
is($session->query('BEGIN; LOCK v14'), '', 'the view is locked');
is($n2->try('BEGIN; LOCK t IN ACCESS SHARE MODE NOWAIT')->{sqlstate}, '55P03', 'and so is its table on the other node');
my ($peak_kb) = PaxosCluster::Node::slurp("/proc/$session->{pid}/status") =~ /VmHWM:\s*(\d+)/;
cmp_ok($peak_kb, '<', 120_000, 'with little memory');
$session->close;

done_testing;
