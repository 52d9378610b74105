# EXECUTE is all that a role needs for an administrative function, unless the reference says "Superusers only".
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, form => 0);
my ($n1, $n2, $n3) = $c->nodes;
my @routines = qw(create_cluster add_member demote_member promote_member alter_member transfer_leadership remove_member rejoin
  leave_cluster verify fail_command resync truncate_log trust_node recover_from_majority_loss);
my $signatures = $n1->sql(q{SELECT string_agg(oid::regprocedure::text, ', ') FROM pg_proc WHERE proname ~ '^paxos_(} . join('|', @routines) . q{)$'});
$_->sql("CREATE ROLE admin LOGIN; GRANT EXECUTE ON ROUTINE $signatures TO admin") for $c->nodes;

sub calls
{
	my ($node, $sql, $sqlstate) = @_;
	my $result = $node->try($sql, user => 'admin');
	return is($result->{sqlstate}, $sqlstate // '00000', $sql =~ /(paxos_\w+)/ && $1) || diag $result->{err};
}

sub is_removed
{
	my ($node) = @_;
	$c->await_followers;
	calls($n1, q{SELECT paxos_remove_member('third')});
	return $node->poll_sql(q{SELECT state <> 'member' FROM paxos.status});
}

calls($n1, 'SELECT paxos_create_cluster(ARRAY[' . $c->members($n1, $n2) . q{], '{first, second}')});
$n1->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY) USING paxos', 'INSERT INTO t VALUES (1)', 'GRANT SELECT ON t TO admin';
calls($n1, 'SELECT paxos_add_member(' . $c->members($n3) . q{, 'new')});
$c->await_equal;
calls($n1, $_)
  for q{SELECT paxos_alter_member('new', name => 'third')}, q{SELECT paxos_demote_member('third')},
  q{SELECT paxos_promote_member('third')}, q{SELECT paxos_transfer_leadership('second')}, q{SELECT paxos_verify('t')},
  'SELECT paxos_truncate_log()';
calls($n1, $_, '55000') for 'SELECT paxos_fail_command(1)', 'SELECT paxos_trust_node(true)';    # the node needs neither

is_removed($n3);
calls($n3, 'CALL paxos_rejoin()');
$c->await_equal;
is_removed($n3);
calls($n3, 'SELECT paxos_leave_cluster()');
$n3->stop;

calls($n2, 'SELECT paxos_resync()');
$n2->stop;
calls($n1, 'SELECT paxos_recover_from_majority_loss(true)');
$n1->poll_sql(q{SELECT state = 'member' FROM paxos.status});
is($n1->sql('INSERT INTO t VALUES (2); SELECT count(*) FROM t'), 2, 'the survivor takes writes');

done_testing();
