# paxos_rejoin() takes back a copy of a data directory that is older than an earlier rejoin.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
my $backup = $n3->datadir . '.backup';
my $members = "SELECT string_agg(node_id || ' ' || name, ', ' ORDER BY node_id) FROM paxos.members WHERE voter";
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
$c->await_equal;
$n3->stop;
system('cp', '-a', $n3->datadir, $backup) == 0 or die "cannot copy the data directory\n";
$n3->start;

sub restore_and_rejoin
{
	my ($id, $name, $what) = @_;
	$c->await_followers;
	$n1->sql("INSERT INTO t VALUES ($id)");
	$c->await_equal;
	$n3->stop;
	system('rm', '-rf', $n3->datadir) == 0 or die "cannot remove the data directory\n";
	system('cp', '-a', $backup, $n3->datadir) == 0 or die "cannot restore the data directory\n";
	$n3->start;
	$n3->poll_sql("SELECT state IN ('fenced', 'removed') FROM paxos.status");
	$c->await_leader;
	$n3->sql("CALL paxos_rejoin()");
	$n3->poll_sql("SELECT state = 'member' AND voter FROM paxos.status");
	$n1->poll_sql($members, "1 node1, 2 node2, $id $name");
	is($n1->sql('SELECT count(*) FROM paxos.members') . '|' . $n3->sql_after_barrier('SELECT max(id) FROM t'), "3|$id", $what);
	return;
}

restore_and_rejoin(4, 'node3', 'the first rejoin');
restore_and_rejoin(5, 'node3', 'the same copy again replaces the member that the first rejoin made');

$n1->sql("SELECT paxos_alter_member('node3', '" . $n3->member_conninfo . " sslmode=disable', 'renamed')");
restore_and_rejoin(6, 'renamed', 'also if that has another connection string and name by now');

done_testing;
