# A transaction with many row locks locks the table that has them against other nodes.  It does not lock a table
# in which it has few rows, nor does it hold up other rows on its own node.  It does not deadlock with
# transactions that wait for it, and it waits for the rows that others had locked before.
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

sub await_blocked
{
	my ($session) = @_;
	$near->poll_sql("SELECT count(*) > 0 FROM paxos.lock_waits WHERE pid = $session->{pid}");
	return;
}

$near->sql('INSERT INTO job SELECT generate_series(3, 15000)');
$c->await_equal;
my ($other, $late) = ($far->session, $far->session);

$loader->query('BEGIN; UPDATE job SET n = 10 WHERE id = 1');
$other->ask('BEGIN; UPDATE job SET n = n + 1 WHERE id = 1 RETURNING n; COMMIT');
await_blocked($other);
is($loader->query('UPDATE job SET n = 10 WHERE id <= 5000; COMMIT'), '', 'a transaction escalates while another waits for it');
is($other->answer, 11, 'and the other continues afterwards');

# The late transaction arrives while the escalation is waiting, or after it has gone on.
$other->query('BEGIN; UPDATE job SET n = 20 WHERE id = 15000');
$loader->ask('BEGIN; SELECT count(*) FROM (SELECT FROM job WHERE id < 15000 ORDER BY id FOR UPDATE) s');
$near->poll_sql("SELECT state = 'idle in transaction' OR wait_event_type = 'Extension' AND backend_xid IS NOT NULL"
	  . " FROM pg_stat_activity WHERE pid = $loader->{pid}");
$late->ask('BEGIN; UPDATE job SET n = n + 1 WHERE id = 14999; COMMIT');
is($loader->answer, 14999, 'an escalation does not wait for a transaction that has another row');
like($loader->query('SAVEPOINT s; SELECT FROM job WHERE id = 15000 FOR UPDATE NOWAIT; ROLLBACK TO s'), qr/55P03/,
	'that row stays locked');
$loader->query('UPDATE job SET n = 30 WHERE id = 14998');
$other->ask('UPDATE job SET n = n + 1 WHERE id = 14998 RETURNING n; COMMIT');
await_blocked($other);
is($loader->query('COMMIT'), '', 'the escalated transaction commits');
is($other->answer . $late->answer, 31, 'and the others, which have waited for it');

# Each has almost as many row locks as it can have without escalating.
$loader->query('BEGIN; UPDATE job SET n = 40 WHERE id <= 4000');
$other->query('BEGIN; UPDATE job SET n = 50 WHERE id > 11000');
$loader->ask('UPDATE job SET n = 40 WHERE id BETWEEN 4001 AND 5000; COMMIT');
$other->ask('UPDATE job SET n = 50 WHERE id BETWEEN 4500 AND 11000; COMMIT');
is($other->answer . $loader->answer, '', 'transactions on two nodes escalate in one table, with rows in common');

done_testing;
