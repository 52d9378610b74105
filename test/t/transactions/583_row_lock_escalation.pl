# A transaction with many row locks escalates: only its own node knows its further rows.  Sessions of all nodes still
# wait for exactly those rows, and it waits for theirs, whether they were locked before or after the escalation.
#
# Fails without each of these:
#	rows are listed (paxos_lock_manager_list_unmarked)
#	a marked row is requested (px_locks_is_marked)
#	the list is not trusted after a rollback (list_has_released_rows)
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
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

sub lists_of { return scalar(() = glob $_[0]->datadir . '/base/pgsql_tmp/*paxos_locks*'); }

my $loader = $near->session;
is($loader->query('BEGIN; INSERT INTO event SELECT generate_series(1, 20000); UPDATE job SET n = 1 WHERE id = 1'),
	'', 'a transaction loads one table and updates a row of another');
is(lists_of($near), 1, 'it has escalated');
is(outcome($far, 'UPDATE job SET n = 2 WHERE id = 1', '100ms'), '55P03', 'another node waits for the updated row');
is(outcome($far, 'UPDATE job SET n = 2 WHERE id = 2'), '00000', 'but not for the rest of that table');
for my $node ($near, $far)
{
	is(outcome($node, "INSERT INTO event VALUES ($_)", '100ms'), '55P03', "node $node->{number} waits for key $_") for 1, 5000, 20_000;
	is(outcome($node, "INSERT INTO event VALUES (-$node->{number})"), '00000', 'but inserts another key');
}
is($loader->query('COMMIT'), '', 'the transaction commits');
is($c->same_everywhere('SELECT count(*) FROM event', 'the rows'), 20_002, 'with all its rows');
is(lists_of($near), 0, 'and its list is gone');

$near->sql('CREATE TABLE ticket (id serial PRIMARY KEY) USING paxos');
$c->await_equal;
my $drawn = $loader->query('BEGIN; INSERT INTO ticket SELECT FROM generate_series(1, 20000); SELECT max(id) FROM ticket');
is(lists_of($near), 1, 'a transaction that draws its keys escalates, too');
is(outcome($far, "INSERT INTO ticket VALUES ($drawn)", '100ms'), '55P03', 'another node waits for a drawn key');
is(outcome($far, 'INSERT INTO ticket VALUES (-1), (DEFAULT)'), '00000', 'but inserts other keys');
is($loader->query('COMMIT'), '', 'and the transaction commits');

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

# ---- rows of others ----

$other->query('BEGIN; UPDATE job SET n = 20 WHERE id = 15000');
is($loader->query('BEGIN; SELECT count(*) FROM (SELECT FROM job WHERE id < 14990 ORDER BY id FOR NO KEY UPDATE) s'),
	14_989, 'an escalation does not wait for a transaction that has another row');
is($late->query('BEGIN; UPDATE job SET n = 20 WHERE id = 14999'), '', 'nor does a later transaction wait for the escalation');
is($loader->query('SELECT max(id) FROM (SELECT id FROM job FOR NO KEY UPDATE SKIP LOCKED) s'), 14_998, 'both rows stay locked');
is($late->query('SELECT id FROM job WHERE id > 14990 FOR SHARE SKIP LOCKED'), 14_999, 'and so do those of the escalation');
is($late->query('SELECT id FROM job WHERE id = 14000 FOR KEY SHARE NOWAIT'), 14_000, 'in their own mode only');
$loader->ask('UPDATE job SET n = n + 1 WHERE id = 14999 RETURNING n');
await_blocked($loader);
$late->query('COMMIT');
is($loader->answer, 21, 'it waits for such a row, and sees its change');
$other->ask('UPDATE job SET n = n + 1 WHERE id = 14999 RETURNING n; COMMIT');
await_blocked($other);
is($loader->query('COMMIT'), '', 'the escalated transaction commits');
is($other->answer, 22, 'and so does the other, which has waited for it');

$loader->query('BEGIN; UPDATE job SET n = 30 WHERE id <= 10000');
$other->query(q{BEGIN; SET LOCAL deadlock_timeout = '100ms'; UPDATE job SET n = 0 WHERE id = 15000});
$loader->ask(q{SET LOCAL deadlock_timeout = '1min'; UPDATE job SET n = 30 WHERE id = 15000; COMMIT});
await_blocked($loader);
like($other->query('UPDATE job SET n = 0 WHERE id = 4999; ROLLBACK'), qr/40P01/, 'a deadlock over a listed row is detected');
is($loader->answer, '', 'and resolved');

$loader->query('BEGIN; SAVEPOINT s; UPDATE job SET n = 0; ROLLBACK TO s');
is(outcome($far, 'UPDATE job SET n = n WHERE id = 9000'), '00000', 'a rollback to a savepoint ends an escalation');
is(lists_of($near), 0, 'and drops its list');
$loader->query('COMMIT');

# The list stays because of another table, and still has the rows that the rollback has released.
$loader->query('BEGIN; UPDATE event SET n = 1 WHERE id <= 5000; SAVEPOINT s; UPDATE job SET n = 0 WHERE id <= 5000; ROLLBACK TO s');
is($other->query('BEGIN; UPDATE job SET n = n WHERE id = 4000'), '', 'another node takes a row that a rollback has released');
is($loader->query('SELECT count(*) FROM (SELECT FROM job WHERE id <= 5000 FOR NO KEY UPDATE SKIP LOCKED) s'), 4999,
	'a second escalation skips that row');
$_->query('ROLLBACK') for $loader, $other;

# Each has almost as many row locks as it can have without escalating.
$loader->query('BEGIN; UPDATE job SET n = 40 WHERE id <= 4000');
$other->query('BEGIN; UPDATE job SET n = 50 WHERE id > 11000');
$loader->query('UPDATE job SET n = 40 WHERE id BETWEEN 4001 AND 5000');
$other->ask('UPDATE job SET n = n + 10 WHERE id BETWEEN 4900 AND 11000; COMMIT');
await_blocked($other);
is($loader->query('COMMIT') . $other->answer, '', 'transactions on two nodes escalate in one table, with rows in common');
is($near->sql_after_barrier('SELECT n FROM job WHERE id = 5000'), 50, 'one after the other');

done_testing;
