# A member that a node has never heard can still run the older version (src/base/version.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or die "PAXOS_PREVIOUS_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 2, builds => [ $previous, $previous ]);
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');

sub add_old_member
{
	my ($name) = @_;
	my $n = $c->add_server;
	$n->run_build($previous);
	$n->start;
	$n->create_extension;
	$n1->sql("SELECT paxos_add_member('" . $n->member_conninfo . "', '$name')");
	$n->poll_sql(q{SELECT state = 'member' AND voter FROM paxos.status});
	$c->await_equal;
	return $n;
}

my $n3 = add_old_member('three');
$n3->stop;
$c->await_leader;
my $n4 = add_old_member('four');
$_->restart_with(undef) for $n1, $n2, $n4;
$n4->poll_sql("SELECT count(*) FROM paxos.member_memory WHERE version = $PaxosCluster::PROTOCOL AND node_id < 3", 2);
$n4->restart;
$c->await_leader;
is($n4->sql('SELECT protocol_version FROM paxos.status'), $PaxosCluster::PROTOCOL - 1, 'the upgrade of all others says nothing about it');
$n4->sql('INSERT INTO t VALUES (1)');
$n3->start;
is($n3->sql_after_barrier('SELECT id FROM t'), 1, 'it can apply what that node has written');

# ---- a member that has missed a join under the older version learns of it after its upgrade ----

$n3->stop;
$_->restart_with($previous) for $n1, $n2, $n4;
$c->await_leader;
my $n5 = add_old_member('five');
$n5->stop;
$_->restart_with(undef) for $n1, $n2, $n4;
$n3->run_build(undef);
$n3->start;
$n3->poll_sql("SELECT count(*), count(*) FILTER (WHERE protocol_speaks = $PaxosCluster::PROTOCOL AND node_id < 5) FROM paxos.members", '5|4');
is($n3->sql('SELECT protocol_version FROM paxos.status'), $PaxosCluster::PROTOCOL - 1, 'nor about one whose join it replays');
$n3->sql('INSERT INTO t VALUES (2)');
$n5->start;
is($n5->sql_after_barrier('SELECT count(*) FROM t'), 2, 'that one can apply it, too');
done_testing;
