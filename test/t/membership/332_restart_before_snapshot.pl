# A new member loads a snapshot even if it restarts first.  It might be unable to apply the earlier slots.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, form => 0);
my ($n1, @new) = $c->nodes;
$n1->sql('SELECT paxos_create_cluster(ARRAY[' . $c->members($n1) . '])');
$n1->sql($_)
  for 'CREATE TABLE t (id int PRIMARY KEY) USING paxos', 'INSERT INTO t VALUES (1)',
  'CREATE ROLE former', 'ALTER TABLE t OWNER TO former', 'ALTER TABLE t OWNER TO postgres', 'DROP ROLE former';

# The first joins under the initial configuration, and the second under a later one.
for my $node (@new)
{
	$node->sql('CREATE TYPE t AS ()');    # makes the snapshot fail
	$n1->sql('SELECT paxos_add_member(' . $c->members($node) . ')');
	$node->poll_sql('SELECT state FROM paxos.snapshot_progress', 'failed');
	$node->poll_sql('SELECT bool_or(recorded) FROM paxos.configuration');
	$node->restart;
	$node->sql('DROP TYPE t');
	my $applied = $n1->sql('SELECT applied FROM paxos.status');
	$node->poll_sql("SELECT applied >= $applied OR stuck_why LIKE '%former%' FROM paxos.status");
	is($node->sql('SELECT state FROM paxos.snapshot_progress'), 'loaded', 'the node has loaded a snapshot');
}
done_testing;
