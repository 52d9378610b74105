# Transactions on different nodes wait for each other's rows as they would on one
# server, and then see what the other has done.
#
# Fails without each of these:
#	the access method asks the lock manager (all of it)
#	a grant names a slot that the node applies first ("sees the committed value")
#	the learner links a deleted row version to its successor ("a row whose unique column was changed")
#	a set that has lost by a coarse key is proposed again ("an expression index")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my $leader = $c->await_followers;
my ($near, $far) = grep { $_ != $leader } $c->nodes;
$leader->sql($_) for (
	'CREATE TABLE item (id int PRIMARY KEY, n int NOT NULL DEFAULT 0) USING paxos',
	'CREATE TABLE part (id int PRIMARY KEY, item int REFERENCES item) USING paxos',
	'CREATE TABLE plain (id int PRIMARY KEY, n int NOT NULL DEFAULT 0) USING paxos',
	'CREATE TABLE person (id int PRIMARY KEY, mail text, n int NOT NULL DEFAULT 0) USING paxos',
	'CREATE UNIQUE INDEX ON person (lower(mail))',
	'INSERT INTO item SELECT generate_series(1, 10)',
	'INSERT INTO plain SELECT generate_series(1, 10)',
	q{INSERT INTO person SELECT i, 'p' || i FROM generate_series(1, 20) i});
$c->await_equal;
my $holder = $near->session;
my $waiter = $far->session;
my $neighbor = $near->session;

# The holder does one thing, the waiter waits with another, and the holder ends.  Returns the waiter's answer.
sub after_waiting
{
	my ($held, $wanted, %opt) = @_;
	my ($session, $node) = $opt{same_node} ? ($neighbor, $near) : ($waiter, $far);
	my $said = $holder->query("BEGIN; $held");
	BAIL_OUT($said) if $said =~ /ERROR/;
	$session->ask($wanted);
	$node->poll_sql("SELECT count(*) = 1 FROM paxos.activity WHERE pid = $session->{pid} AND waits_for = 'row lock'"
		  . q{ AND since < clock_timestamp() - interval '50 ms'});
	$said = $holder->query($opt{end} // 'COMMIT');
	my $answer = $session->answer;
	$holder->query('ROLLBACK') if ($opt{end} // '') =~ /ROLLBACK TO/;
	$c->await_equal;
	return $said . $answer;
}

# ---- the four modes ----

my @modes = ('KEY SHARE', 'SHARE', 'NO KEY UPDATE', 'UPDATE');
for my $i (0 .. $#modes)
{
	$holder->query("BEGIN; SELECT id FROM item WHERE id = 1 FOR $modes[$i]");
	for my $j (0 .. $#modes)
	{
		my $conflicts = $i + $j >= 3;
		like($waiter->query("SELECT id FROM item WHERE id = 1 FOR $modes[$j] NOWAIT"),
			$conflicts ? qr/55P03: could not obtain lock on row in relation "item"/ : qr/^1$/,
			"FOR $modes[$j] beside FOR $modes[$i]");
	}
	is($holder->query('COMMIT'), '', "the holder of FOR $modes[$i] commits");
	$waiter->query('SELECT id FROM item WHERE id = 1 FOR UPDATE');
}

# ---- statements ----

my $increment = 'UPDATE item SET n = n + 1 WHERE id = 1';
is(after_waiting($increment, "BEGIN; $increment RETURNING n; COMMIT"), 2, 'UPDATE sees the committed value');
is(after_waiting($increment, "BEGIN; $increment RETURNING n; COMMIT", end => 'ROLLBACK'), 3, 'or the old one after a rollback');
is(after_waiting("SAVEPOINT s; $increment", "BEGIN; $increment RETURNING n; COMMIT", end => 'ROLLBACK TO s'), 4,
	'a savepoint gives the row back');
is(after_waiting($increment, 'BEGIN; DELETE FROM item WHERE id = 1 AND n = 4 RETURNING n; COMMIT'), '', 'WHERE is checked again');
is(after_waiting('DELETE FROM item WHERE id = 10', 'BEGIN; UPDATE item SET n = 1 WHERE id = 10 RETURNING n; COMMIT'), '',
	'a deleted row is skipped');
is( after_waiting($increment,
		'BEGIN; MERGE INTO item USING (VALUES (1)) v (id) ON item.id = v.id WHEN MATCHED THEN UPDATE SET n = n + 10;'
		  . ' SELECT n FROM item WHERE id = 1; COMMIT'),
	16, 'MERGE');
like(after_waiting($increment, "BEGIN ISOLATION LEVEL REPEATABLE READ; $increment; ROLLBACK"), qr/40001/,
	'REPEATABLE READ fails after the wait, as in PostgreSQL');

# ---- unique and foreign keys ----

like(after_waiting('INSERT INTO item VALUES (20)', 'BEGIN; INSERT INTO item VALUES (20); COMMIT'), qr/23505/, 'a duplicate key');
is(after_waiting('INSERT INTO item VALUES (21)', 'BEGIN; INSERT INTO item VALUES (21) RETURNING id; COMMIT', end => 'ROLLBACK'),
	21, 'unless the first is rolled back');
is(after_waiting('INSERT INTO item VALUES (22, 5)',
		'BEGIN; INSERT INTO item VALUES (22) ON CONFLICT (id) DO UPDATE SET n = item.n + 1 RETURNING n; COMMIT'),
	6, 'ON CONFLICT');
is(after_waiting('DELETE FROM item WHERE id = 22', 'BEGIN; INSERT INTO item VALUES (22) RETURNING n; COMMIT'), 0,
	'a key that is being deleted');
like(after_waiting('INSERT INTO part VALUES (1, 2)', 'BEGIN; DELETE FROM item WHERE id = 2; COMMIT'), qr/23503/,
	'a parent that has just got a child');
like(after_waiting('DELETE FROM item WHERE id = 3', 'BEGIN; INSERT INTO part VALUES (2, 3); COMMIT'), qr/23503/,
	'a child of a parent that is being deleted');
like(after_waiting(q{INSERT INTO person VALUES (30, 'Ann')}, q{BEGIN; INSERT INTO person VALUES (31, 'ANN'); COMMIT}),
	qr/23505/, 'a duplicate in an expression index');
is(after_waiting(q{UPDATE person SET mail = 'new', n = 1 WHERE id = 1},
		'BEGIN; UPDATE person SET n = n + 1 WHERE id = 1 RETURNING mail, n; COMMIT'),
	'new|2', 'a row whose unique column was changed is found again');

is(after_waiting('UPDATE plain SET id = 50 WHERE id = 9; UPDATE plain SET id = 51, n = 90 WHERE id = 50',
		'UPDATE plain SET n = n + 1 WHERE id = 9 OR n = 90 RETURNING id, n'),
	'51|91', 'so is one whose primary key was changed');
is(after_waiting('SAVEPOINT s; UPDATE plain SET id = 52 WHERE id = 8; ROLLBACK TO s; DELETE FROM plain WHERE id = 8',
		'UPDATE plain SET n = n + 1 WHERE id = 8 OR id = 52 RETURNING id'),
	'', 'unless that was rolled back');
$leader->sql($_) for 'CREATE TABLE host (address inet PRIMARY KEY, n int) USING paxos',
  q{INSERT INTO host VALUES ('127.0.0.1', 10), ('127.0.0.2', 20), ('127.0.0.3', 30)};
$c->await_equal;
is(after_waiting('DELETE FROM host WHERE n = 10; UPDATE host SET address = address + n',
		'WITH changed AS (UPDATE host SET n = n + 1 RETURNING *) SELECT * FROM changed ORDER BY n'),
	"127.0.0.22|21\n127.0.0.33|31", 'whatever the type of the key');
$leader->sql($_, options => '-c paxos.ddl=database') for 'CREATE TABLE split (id int PRIMARY KEY, n int) PARTITION BY RANGE (id)',
  'CREATE TABLE low PARTITION OF split FOR VALUES FROM (0) TO (10)', 'CREATE TABLE high PARTITION OF split DEFAULT',
  'INSERT INTO split VALUES (1, 0)';
$c->await_equal;
like(after_waiting('UPDATE split SET id = 11', 'BEGIN; UPDATE split SET n = 1; COMMIT'), qr/40001: .*moved to another partition/,
	'nor one that has moved to another partition, as in PostgreSQL');

# All changes of this table have one key of their write sets in common.
my @writers = map {
	$c->node($_)->start_sql("BEGIN; UPDATE person SET n = n + 1, mail = mail || 'x' WHERE id = 10 + $_; COMMIT;\n" x 60)
} 1 .. 3;
is(join('', map { $c->node($_)->finish_sql($writers[ $_ - 1 ])->{err} } 1 .. 3), '',
	'an expression index makes no conflict of changes to different rows');
is($c->same_everywhere('SELECT sum(n) FROM person WHERE id > 10', 'their sum'), 180, 'and all of them count');

$holder->query('BEGIN; SELECT FROM person WHERE id = 2 FOR KEY SHARE');
is($waiter->query('BEGIN; UPDATE person SET n = 7 WHERE id = 2; COMMIT'), '', 'an update of other columns passes FOR KEY SHARE');
$c->await_equal;
is($holder->query('COMMIT'), '', 'and leaves its holder alone');

# ---- the single-row fast path ----

my $fast = 'UPDATE plain SET n = n + 1 WHERE id = 1';
like($far->sql("EXPLAIN $fast"), qr/PaxosKeyed/, 'this statement takes the fast path');
is(after_waiting($fast, "$fast RETURNING n"), 2, 'it waits for a transaction on another node');
is(after_waiting($fast, "$fast RETURNING n", same_node => 1), 4, 'and on its own');
is(after_waiting($fast, q{SELECT applied FROM paxos_update_if('plain', '{"id": 1}', '{"n": 0}', '{"n": 5}')}), 't',
	'so does a function');
like(after_waiting(q{INSERT INTO person VALUES (40, 'Bob')}, q{INSERT INTO person VALUES (41, 'BOB')}), qr/23505/,
	'and an INSERT with a second unique key');

# ---- not waiting ----

$holder->query('BEGIN; SELECT id FROM plain WHERE id IN (1, 2) FOR UPDATE');
is($waiter->query('SELECT id FROM plain ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED'), 3, 'SKIP LOCKED');
like($waiter->query("SET lock_timeout = '50ms'; $fast; RESET lock_timeout"), qr/55P03: canceling statement due to lock timeout/,
	'lock_timeout');
$waiter->ask("BEGIN; $fast; ROLLBACK");
$far->poll_sql("SELECT pg_cancel_backend(pid) FROM paxos.activity WHERE waits_for = 'row lock'");
like($waiter->answer, qr/57014/, 'cancel');
is($holder->query('COMMIT'), '', 'the holder has not been disturbed');

# ---- escalation ----

is(after_waiting('INSERT INTO plain SELECT generate_series(100, 6000)', 'INSERT INTO plain VALUES (6000) ON CONFLICT DO NOTHING RETURNING id'),
	'', 'a transaction with many rows keeps them locked');

# A write set that travels in parts counts as a change of the whole table.
$leader->sql('CREATE TABLE document (id int PRIMARY KEY, body text) USING paxos');
$c->await_equal;
my @loaders = map { $c->node($_)->session } 1 .. 3;
my $errors = '';
for my $round (1 .. 5)
{
	$loaders[$_]->query("BEGIN; INSERT INTO document SELECT $round * 100 + $_ * 10 + i, repeat('x', 200000) FROM generate_series(1, 4) i")
	  for 0 .. 2;
	$_->ask('COMMIT') for @loaders;
	$errors .= $_->answer for @loaders;
}
is($errors, '', 'large transactions on different rows commit at the same time');
is($c->same_everywhere('SELECT count(*) FROM document', 'their rows'), 60, 'with all their rows');

# ---- index builds use the heap's own scan ----

$far->sql($_) for 'REINDEX TABLE plain', 'REINDEX TABLE CONCURRENTLY plain', 'VACUUM FULL plain';
is(after_waiting($fast, "BEGIN; $fast RETURNING n; COMMIT"), 2, 'rows are locked after an index build, too');

done_testing;
