# The keeper does not search an index through any number of dead rows that refer to a lease.  It leaves that to a sweeper.
#
# Fails if paxos_session_key_find() takes a search that it has given up for one that has found nothing.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $DEAD = 10_000;    # more than QUICK_SCAN_VERSIONS

my $c = PaxosCluster->new(nodes => 1, conf => "autovacuum = off\n");
my $node = $c->node(1);
$c->await_leader;
$node->sql(<<"SQL");
CREATE TABLE claim (id int PRIMARY KEY, lease bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos;
CREATE INDEX ON claim (lease);
SELECT paxos_session_open('1 day', session => 1);
SELECT paxos_session_open('1 day', session => 2);
INSERT INTO claim SELECT i, 1 + i % 2 FROM generate_series(1, 2 * $DEAD + 2) i;
SQL

# Its snapshot keeps the deleted rows from being pruned.
my $reader = $node->session;
$reader->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
$node->sql("DELETE FROM claim WHERE id <> 2 * $DEAD + 2");

for my $case ([ 2, 1, 'a lease with dead rows only is deleted' ], [ 1, 0, 'a row behind the dead ones goes with its lease' ])
{
	my ($lease, $left, $name) = @$case;
	$node->sql("SELECT paxos_session_close($lease)");
	$node->poll_sql("SELECT count(*) FROM paxos.session WHERE id = $lease", 0);
	is($node->sql('SELECT count(*) FROM claim'), $left, $name);
}
$reader->close;
done_testing;
