# A member that still runs release 1.3 takes no part, and both sides say why.  It loses nothing when it is upgraded.
#
# Fails without: the greeting of an older member is refused (acceptor/greeting.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $release = $ENV{PAXOS_1_3_BINDIR} or die "PAXOS_1_3_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 3, builds => [ ($release) x 3 ]);
my ($n1, $n2, $old) = $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
$c->await_equal;
my $error = 'SELECT last_error FROM paxos.members WHERE node_id =';

# ---- a rolling upgrade by mistake ----
ctl_fails($n1, ['restart'], 1, qr/before 1\.4.*Stop all servers/s, 'paxosctl does not begin one');
$n1->stop;
$n1->run_build(undef);
$n1->start;
ok($n1->poll_sql("SELECT ($error 3) ~ '^incompatible versions of paxos_ext, upgrade the node with the older one'"),
	'the new node says what to do');
ok($old->poll_sql("SELECT ($error 1) ~ 'protocol version 5, but this node supports versions 6 to 7'"), 'the old one is refused');
like($n1->log_since(0), qr/HINT:  Install a newer version of paxos_ext on the peer/, '... with a hint');
ok($n1->poll_sql(q{SELECT count(*) > 0 FROM paxos.alarms WHERE alarm = 'member unreachable' AND hint ~ 'last_error'}),
	'an alarm points to the error');
$n1->fails('BEGIN; SELECT paxos.snapshot_open(cluster_id, 5, 3) FROM paxos.status', '0A000', qr/protocol version 5/,
	'it gets no snapshot either');
$old->poll_sql('SELECT leader IN (2, 3) FROM paxos.status');
$old->sql('INSERT INTO t VALUES (1)');

# ---- one server is forgotten ----
$n2->restart_with(undef);
$n1->poll_sql('SELECT leader IN (1, 2) FROM paxos.status');
is($n1->sql_after_barrier('TABLE t'), 1, 'the new majority has what the old one has written meanwhile');
$n1->sql('INSERT INTO t VALUES (2)');

$old->restart_with(undef);
is($c->same_everywhere('SELECT sum(id) FROM t', 'the last member catches up after its upgrade'), 3, '... with all rows');
$_->poll_sql('SELECT protocol_version FROM paxos.status', $PaxosCluster::PROTOCOL) for $c->nodes;

done_testing;
