# On a node that does not grant the row locks, a transaction that locks row after row soon stops waiting for the manager, and
# nobody can tell (src/features/row_locks/table_ahead.c).  test/sim/locks.c tests the protocol.
#
# Fails without each of these:
#	the table is kept ahead ("round trips"), and so are other partitions (ask_for_other_partitions)
#	a batch of read_ahead.c does not give the tables back ("two kinds of children")
#	rows that another node keeps are recalled together (recall_many_rows) ("has kept")
#	an emptied table needs no locks on values (want_values), and no keys (has_only_own_rows) ("emptied")
#	a table is kept ahead with marks for the rows that others wait for (answer_with_marks) ("overtake")
#	a TRUNCATE in a part counts as a change of the whole table (send_steps) ("has read")
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.election_timeout = '4s'\ndeadlock_timeout = '200ms'\n");
$c->node(1)->sql('SELECT paxos_replicate_database()');
$c->await_followers->sql(<<'SQL');
BEGIN;
CREATE TABLE job (id int PRIMARY KEY, n int NOT NULL DEFAULT 0);
CREATE TABLE archive (id int PRIMARY KEY);
CREATE TABLE cart (id int PRIMARY KEY);
CREATE TABLE item (id int PRIMARY KEY, cart int REFERENCES cart ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE note (id int PRIMARY KEY, cart int REFERENCES cart ON DELETE SET NULL ON UPDATE SET NULL);
CREATE TABLE split (id int PRIMARY KEY) PARTITION BY HASH (id);
SELECT format('CREATE TABLE split_%s PARTITION OF split FOR VALUES WITH (MODULUS 24, REMAINDER %1$s)', i) FROM generate_series(0, 23) i \gexec
INSERT INTO job (id) SELECT generate_series(1, 6000);
INSERT INTO cart SELECT generate_series(1, 200);
INSERT INTO item SELECT i, (i + 1) / 2 FROM generate_series(1, 400) i;
INSERT INTO note TABLE item;
INSERT INTO split SELECT generate_series(1, 200);
COMMIT;
ANALYZE;
SQL
$c->await_equal;
my %on = map { $_ => session_on($_) } $c->nodes;

sub manager { return PaxosCluster::poll('a node grants locks', sub { $on{ $c->node(1) }->query('SELECT paxos.row_lock_manager()') }); }

# A session on each node, with the manager's last.  The manager moves to a busy node.
sub sessions
{
	my $manager = $c->node(manager());
	return @on{ (grep { $_ != $manager } $c->nodes), $manager };
}

# Runs the statements away from the manager, beside a transaction of each other node, and rolls all back.
sub waits_at_most
{
	my ($most, $name, $sql, @beside) = @_;
	my $output = PaxosCluster::poll('the manager stays', sub {
		my ($session, @others) = sessions();
		$others[$_]->query("BEGIN; $beside[$_]") for 0 .. $#beside;
		my $said = $session->query("BEGIN; SET LOCAL client_min_messages = debug1; $sql");
		$_->query('ROLLBACK') for $session, @others[ 0 .. $#beside ];
		return manager() == $others[1]{on}->id && "$said\n";
	});
	my $waits = () = $output =~ /waiting for the row lock manager/g;
	note "$name: $waits";
	return ok($output !~ /ERROR/ && $waits <= $most, "round trips: $name") || diag "$waits waits ", $output =~ /(ERROR.*)/;
}

sub loop { my ($body) = @_; return "DO \$\$ BEGIN FOR i IN 1..200 LOOP $body; END LOOP; END \$\$" }

waits_at_most(20, @$_)
  for (
	[ 'FOR UPDATE', 'SELECT FROM job WHERE id <= 200 FOR UPDATE' ],
	[ 'SKIP LOCKED', 'SELECT FROM job ORDER BY id LIMIT 200 FOR NO KEY UPDATE SKIP LOCKED' ],
	[ 'a join', 'SELECT FROM job JOIN cart USING (id) FOR SHARE NOWAIT' ],
	[ 'more rows than a transaction can list in memory', 'SELECT FROM job FOR UPDATE' ],
	[ 'a cursor', 'DECLARE k CURSOR FOR SELECT FROM job FOR UPDATE;' . 'FETCH k; UPDATE job SET n = 1 WHERE CURRENT OF k;' x 200 ],
	[
		'MERGE', 'MERGE INTO job USING generate_series(-99, 100) i ON id = i WHEN MATCHED AND i > 50 THEN DELETE
			WHEN MATCHED THEN UPDATE SET n = 1 WHEN NOT MATCHED THEN INSERT VALUES (i)'
	],
	[ 'a modifying WITH', 'WITH gone AS (DELETE FROM job WHERE id <= 200 RETURNING id) INSERT INTO archive TABLE gone' ],
	[ 'ON DELETE, with two kinds of children', 'DELETE FROM cart' ],
	[ 'ON UPDATE, with two kinds of children', 'UPDATE cart SET id = -id' ],
	[ 'checks of a foreign key', 'INSERT INTO item SELECT -id, id FROM cart' ],
	[ 'a loop', loop('INSERT INTO archive VALUES (i); UPDATE job SET n = 1 WHERE id = i') ],
	[ 'a loop with savepoints', loop('BEGIN INSERT INTO archive VALUES (i); PERFORM 1 / (i % 2); EXCEPTION WHEN division_by_zero THEN END') ],
	[ 'ON CONFLICT in a loop', loop('INSERT INTO job VALUES (i - 100) ON CONFLICT (id) DO UPDATE SET n = 1') ],
	[ 'locks in partitions', 'SELECT FROM split FOR UPDATE' ],
	[ 'an INSERT into partitions', 'INSERT INTO split SELECT generate_series(201, 400)' ]);

# A refused request for the table is repeated ever more seldom, so this depends on how soon the other nodes answer.
waits_at_most(100, 'beside other writers of the table',
	'SELECT FROM job WHERE id <= 200 FOR UPDATE', map { "UPDATE job SET n = 1 WHERE id = $_" } 201, 202);
waits_at_most(0, 'an emptied table', 'TRUNCATE archive;' . loop('INSERT INTO archive VALUES (i)'));

# The manager's node makes as many requests, so that it stays.  How soon the rows come back is a matter of timing.
for (1 .. 4)
{
	my (undef, $keeper, $manager) = sessions();
	$keeper->query('BEGIN; UPDATE job SET n = 1 WHERE id BETWEEN 501 AND 1000; ROLLBACK');
	$manager->query('BEGIN; UPDATE job SET n = 1 WHERE id <= 500; ROLLBACK');
}
waits_at_most(100, 'rows that another node has kept', 'SELECT FROM job WHERE id BETWEEN 501 AND 1000 FOR UPDATE');

# A key takes 8 bytes that cannot be compressed.
sub log_bytes
{
	my ($before) = @_;
	my $node = $c->node(1);
	my $since = $node->sql_after_barrier('SELECT applied FROM paxos.status');
	$node->sql("BEGIN; $before; INSERT INTO archive SELECT generate_series(1, 1000); COMMIT");
	return $node->sql("SELECT sum(bytes) FROM paxos.log WHERE slot > $since");
}
my $with_keys = log_bytes('SELECT');
cmp_ok(log_bytes('TRUNCATE archive'), '<', $with_keys - 6000, 'the rows of an emptied table have no keys');
cmp_ok(log_bytes('DROP TABLE archive; CREATE TABLE archive (id int PRIMARY KEY)'), '<', $with_keys - 6000, 'nor do those of a new one');

# The savepoint releases the reader's lock.  The rows are too many to be a step of the set itself.
my $reader = $on{ $c->node(2) };
$c->node(1)->sql('CREATE TABLE loaded (id int PRIMARY KEY, body text)');
$reader->query('BEGIN ISOLATION LEVEL SERIALIZABLE; SAVEPOINT s; SELECT FROM loaded WHERE id = 1; ROLLBACK TO s');
$c->node(1)->sql(q{BEGIN; CREATE TABLE scratch (id int); TRUNCATE loaded, split, note, scratch;
	INSERT INTO loaded SELECT i, repeat('x', 1000) FROM generate_series(1, 350) i; DROP TABLE note; COMMIT});
like($reader->query('INSERT INTO archive VALUES (0)') . $reader->end, qr/40001/, 'such a row conflicts with a transaction that has read its key');

# The rows that are locked are those that PostgreSQL would have locked.
my $FREE = 'SELECT count(*), min(id) FROM (SELECT id FROM job WHERE id BETWEEN 1001 AND 1100 FOR UPDATE SKIP LOCKED) t';
my ($mine, $theirs, $managers) = sessions();
$mine->query('BEGIN; DECLARE k CURSOR FOR SELECT id FROM job WHERE id > 1000 ORDER BY id FOR UPDATE; MOVE 40 IN k;
	SAVEPOINT s; SELECT FROM job WHERE id BETWEEN 1041 AND 1060 FOR UPDATE');
is($_->query($FREE), '40|1061', 'other nodes skip the rows that are locked, and no others') for $managers, $theirs;
$mine->query('ROLLBACK TO s');
is($managers->query($FREE), '60|1041', 'a savepoint releases its rows');
$mine->end;

($mine, $theirs, $managers) = sessions();
$theirs->query('BEGIN; UPDATE job SET n = 10 WHERE id = 2050');
$mine->query('BEGIN; DECLARE k CURSOR FOR SELECT n FROM job WHERE id > 2000 ORDER BY id FOR UPDATE; MOVE 49 IN k');
is($managers->query(q{SET lock_timeout = '60s'; UPDATE job SET n = 20 WHERE id = 2051; RESET lock_timeout}), '', 'a later row can be changed');
like($managers->query('SELECT FROM job WHERE id = 2049 FOR KEY SHARE NOWAIT'), qr/55P03/, 'and an earlier one cannot be locked');
blocks($mine, 'FETCH 3 FROM k');
$theirs->end;
is($mine->answer, "10\n20\n0", 'the cursor waits for a holder, and gets the newest versions');
blocks($theirs, 'UPDATE job SET n = n + 1 WHERE id = 2052 RETURNING n');
$mine->query('UPDATE job SET n = 30 WHERE CURRENT OF k');
is($mine->end . $theirs->answer, 31, 'the next holder sees its change');

($mine, $theirs) = sessions();
my $later = session_on($mine->{on});
$mine->query('BEGIN; SELECT FROM job WHERE id = 2500 FOR UPDATE');
blocks($theirs, 'BEGIN; UPDATE job SET n = 7 WHERE id = 2500; COMMIT');
$later->query('BEGIN; SELECT FROM job WHERE id BETWEEN 2501 AND 2530 FOR UPDATE');
blocks($later, 'SELECT n FROM job WHERE id = 2500 FOR UPDATE');
$mine->end;
is($later->answer . $later->end . $theirs->answer, 7, 'batches of the holder\'s node do not overtake a waiter');

($mine, $theirs) = sessions();
cycle(
	'a deadlock with such rows is found',
	[ $mine, 'SELECT FROM job WHERE id BETWEEN 3001 AND 3050 FOR UPDATE', 'SELECT FROM job WHERE id = 3100 FOR UPDATE' ],
	[ $theirs, 'SELECT FROM job WHERE id BETWEEN 3051 AND 3100 FOR UPDATE', 'SELECT FROM job WHERE id = 3050 FOR UPDATE' ]);

# Without locks, some of these would fail with 40001.
my $load = $c->start_load(max => 10, clients => 2, statement => <<'SQL');
WITH locked AS (SELECT id, n FROM job WHERE id > 4000 + ($1::int * 17 + $2::int * 31) % 100 ORDER BY id LIMIT 60 FOR UPDATE),
	changed AS (UPDATE job SET n = locked.n + 1 FROM locked WHERE job.id = locked.id RETURNING 1)
SELECT count(*) = 60 FROM changed
SQL
PaxosCluster::poll('the clients end', sub { @{ $c->load_records($load) } == 60 });
is(join('', map { $_->[2] } @{ $c->finish_load($load) }), 'A' x 60, 'batches of all nodes wait for each other');
is($c->node(1)->sql('SELECT sum(n) FROM job WHERE id > 4000'), 3600, 'and lose no update');

$c->same_everywhere('SELECT sum(n) FROM job', 'the nodes are equal');
done_testing;
