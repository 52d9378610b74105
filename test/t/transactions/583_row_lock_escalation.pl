# A transaction with many row locks locks the table that has them against other nodes.  It does not lock a table
# in which it has few rows, nor does it hold up other rows on its own node.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => 'paxos.row_locks = cluster');
my ($near, $far) = $c->nodes;
$near->sql($_) for 'CREATE TABLE event (id int PRIMARY KEY, n int NOT NULL DEFAULT 0) USING paxos',
  'CREATE TABLE job (id int PRIMARY KEY, n int NOT NULL DEFAULT 0) USING paxos',
  'INSERT INTO job VALUES (1), (2)';
$c->await_equal;

# The SQLSTATE of the statement, which may not wait for long.
sub outcome
{
	my ($node, $statement, $timeout) = @_;
	return $node->try($statement, options => '-c lock_timeout=' . ($timeout // '5s'))->{sqlstate};
}

my $loader = $near->session;
is($loader->query('BEGIN; INSERT INTO event SELECT generate_series(1, 5000); UPDATE job SET n = 1 WHERE id = 1'),
	'', 'a transaction loads one table and updates a row of another');

is(outcome($far, 'INSERT INTO event VALUES (5000)', '100ms'), '55P03', 'another node waits for the loaded table');
is(outcome($far, 'UPDATE job SET n = 2 WHERE id = 1', '100ms'), '55P03', 'and for the updated row');
is(outcome($far, 'UPDATE job SET n = 2 WHERE id = 2'), '00000', 'but not for the rest of that table');

is(outcome($near, 'INSERT INTO event VALUES (6000)'), '00000', 'a single-row statement on the same node does not wait');
is(outcome($near, 'INSERT INTO event VALUES (5000)', '100ms'), '55P03', 'except for a row of the transaction');

is($loader->query('COMMIT'), '', 'which commits');
is($c->same_everywhere('SELECT count(*) FROM event', 'the rows'), 5001, 'with all its rows');

done_testing;
