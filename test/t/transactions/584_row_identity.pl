# In a replicated database, a statement that has waited for a row on another node follows the row, or skips it,
# exactly as it does on one server.
#
# Fails without each of these:
#	a write set records what has become of the former row (writeset/moved_rows.c)
#	the learner links the old version to the new one (apply/row.c)
#	a row's new key is locked across nodes before the row is locked locally ("a third transaction")
#	ON CONFLICT DO NOTHING waits for the value that it proposes, and for no other of the row that it finds (row_locks/access_method.c)
#	an update that keeps its keys leaves deferred duplicates alone (apply/store.c)
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($near, $far) = $c->nodes;
$near->sql('SELECT paxos_replicate_database()');
my @tables = qw(plain coded followed);
$near->sql($_) for 'CREATE TABLE plain (id int PRIMARY KEY, code int, was int, n int DEFAULT 0, pad text)',
  'CREATE TABLE coded (LIKE plain INCLUDING ALL, UNIQUE (code))',
  'CREATE TABLE followed (LIKE plain INCLUDING ALL)', q{SELECT paxos_record_changes('followed', '1 hour')};
my ($holder, $waiter, $third) = ($near->session, $far->session, $near->session);

sub await_blocked
{
	my ($session) = @_;
	$near->poll_sql("SELECT count(*) > 0 FROM paxos.lock_waits WHERE pid = $session->{pid}");
	return;
}

sub fill
{
	my ($table) = @_;
	$near->sql("DELETE FROM $table");
	$near->sql("INSERT INTO $table SELECT i, i, i FROM generate_series(1, 3) i");
	return;
}

# What the holder does to table T, and the rows that a waiting UPDATE of all three then changes, as "was>id".
my @cases = (
	[ 'UPDATE T SET id = id + 10, code = code + 10', '1>11 2>12 3>13' ],
	[ 'DELETE FROM T WHERE id = 1; INSERT INTO T VALUES (1, 1, 9)', '2>2 3>3' ],
	[ 'DELETE FROM T WHERE id = 1; UPDATE T SET id = 1 WHERE id = 2', '2>1 3>3' ],
	[ 'UPDATE T SET id = 9 WHERE id = 1; UPDATE T SET id = 1 WHERE id = 2; UPDATE T SET id = 2 WHERE id = 9', '1>2 2>1 3>3' ],
	[ 'UPDATE T SET id = 9, code = 9 WHERE id = 1; INSERT INTO T VALUES (1, 1, 9)', '1>9 2>2 3>3' ],
	[ 'UPDATE T SET id = 9 WHERE id = 1; UPDATE T SET id = 1 WHERE id = 9; DELETE FROM T WHERE id = 2', '1>1 3>3' ],
	[ 'SAVEPOINT s; UPDATE T SET id = 9 WHERE id = 1; ROLLBACK TO s; UPDATE T SET id = 8 WHERE id = 2', '1>1 2>8 3>3' ],
	[ 'UPDATE T SET id = 8 WHERE id = 1; CREATE SCHEMA T; UPDATE T SET id = 9 WHERE id = 8', '1>9 2>2 3>3' ],
	[ q{UPDATE T SET id = id + 10, pad = repeat('x', 300000); INSERT INTO T VALUES (2, 9, 9)}, '1>11 2>12 3>13' ]);

for my $table (@tables)
{
	for my $case (@cases)
	{
		(my $change = $case->[0]) =~ s/\bT\b/$table/g;
		fill($table);
		my $said = $holder->query("BEGIN; $change");
		$waiter->ask("WITH changed AS (UPDATE $table SET n = n + 1 RETURNING was, id)"
			  . q{ SELECT string_agg(was || '>' || id, ' ' ORDER BY was) FROM changed});
		await_blocked($waiter);
		$said .= $holder->query('COMMIT');
		is($said . $waiter->answer, $case->[1], $change);
	}
	$c->same_everywhere("SELECT id, code, was, n FROM $table ORDER BY id", "the rows of $table");
}

# The waiter has seen the row under its old key, and a third transaction has locked it under the new one.
fill('plain');
$holder->query('BEGIN; SELECT FROM plain WHERE id = 1 FOR UPDATE');
$waiter->ask('BEGIN; SELECT id, n FROM plain WHERE was < 3 ORDER BY id FOR UPDATE; COMMIT');
await_blocked($waiter);
$third->query('UPDATE plain SET id = 9 WHERE was = 2');
$third->query('BEGIN; UPDATE plain SET n = 5 WHERE id = 9');
$holder->query('COMMIT');
$near->poll_sql("SELECT count(*) > 0 FROM paxos.lock_waits WHERE pid = $waiter->{pid} AND blocker_pid = $third->{pid}");
is($third->query('COMMIT') . $waiter->answer, "1|0\n9|5", 'a third transaction has the row under its new key');

for my $change ('DELETE FROM coded WHERE id = 1', 'UPDATE coded SET code = 9 WHERE id = 1')
{
	fill('coded');
	$holder->query("BEGIN; $change");
	$waiter->ask('INSERT INTO coded VALUES (4, 1), (5, 2) ON CONFLICT DO NOTHING RETURNING id');
	PaxosCluster::poll('a wait or an answer', sub { $waiter->answered || $near->sql('SELECT count(*) FROM paxos.lock_waits') });
	is($holder->query('COMMIT') . $waiter->answer, 4, "ON CONFLICT DO NOTHING waits for $change");
}
$holder->query('BEGIN; SELECT FROM coded FOR UPDATE');
is($waiter->query('BEGIN; INSERT INTO coded VALUES (2) ON CONFLICT DO NOTHING RETURNING id; COMMIT'), '', 'but not for a row lock');
$holder->query('COMMIT');

# A role that may only insert could hold a value, and so find out which row has it.
fill('coded');
$holder->query('BEGIN; UPDATE coded SET code = 9 WHERE id = 1');
is($waiter->query(q{BEGIN; SET LOCAL lock_timeout = '20s'; INSERT INTO coded VALUES (1) ON CONFLICT DO NOTHING; COMMIT}), '', 'nor for another value of the row');
$holder->query('COMMIT');

$near->sql('CREATE TABLE mail (address text, kind int); CREATE UNIQUE INDEX ON mail (lower(address) DESC, kind) NULLS NOT DISTINCT');
$near->sql(q{INSERT INTO mail VALUES ('A@x')});
$holder->query('BEGIN; DELETE FROM mail');
$waiter->ask(q{INSERT INTO mail VALUES ('a@X') ON CONFLICT DO NOTHING RETURNING address});
PaxosCluster::poll('a wait or an answer', sub { $waiter->answered || $near->sql('SELECT count(*) FROM paxos.lock_waits') });
is($holder->query('COMMIT') . $waiter->answer, 'a@X', 'it waits for an equal value of an expression, and for an equal null');

$near->sql('CREATE TABLE account (id int PRIMARY KEY, nick text, mail text, doc jsonb UNIQUE)');
$near->sql("CREATE UNIQUE INDEX ON account (lower($_))") for qw(nick mail);
$near->sql(q{INSERT INTO account VALUES (1, 'a', 'b', '1')});
for ([ 'DELETE FROM account', q{(2, 'b')}, 'indexes on expressions of other columns' ],
	[ q{UPDATE account SET nick = 'c'}, q{(2, NULL, NULL, '2')}, 'an index whose columns are not changed' ])
{
	my ($change, $row, $what) = @$_;
	$holder->query("BEGIN; $change");
	is($waiter->query("BEGIN; SET LOCAL lock_timeout = '20s'; INSERT INTO account VALUES $row; ROLLBACK"), '', "no wait because of $what");
	$holder->query('ROLLBACK');
}

# ---- a duplicate that a deferred constraint tolerates ----

$near->sql('CREATE TABLE seat (id int PRIMARY KEY, place int UNIQUE DEFERRABLE INITIALLY DEFERRED, mail text UNIQUE, n int)');
$near->sql($_) for 'CREATE INDEX ON seat (n)', 'INSERT INTO seat (id, place) VALUES (1, 1), (2, 2)';
$holder->query('BEGIN; UPDATE seat SET place = 2 WHERE id = 1');
$far->sql('UPDATE seat SET n = 1 WHERE id = 2');
is($holder->query('UPDATE seat SET place = 1 WHERE id = 2; COMMIT'), '', 'rows swap a deferred value while another node updates one');

$holder->query('BEGIN; UPDATE seat SET place = 1 WHERE id = 1');
$far->sql('UPDATE seat SET n = 2 WHERE id = 2');
like($holder->query('COMMIT'), qr/23505/, 'a duplicate that stays is still found');

$holder->query('BEGIN; UPDATE seat SET place = 1 WHERE id = 1');
$waiter->ask(q{UPDATE seat SET mail = 'new' WHERE id = 2});
$near->poll_sql("SELECT EXISTS (SELECT FROM paxos.lock_waits) OR EXISTS (SELECT FROM seat WHERE mail = 'new')");
is($holder->query('UPDATE seat SET place = 3 WHERE id = 1; COMMIT') . $waiter->answer, '', 'another unique column is updated');

done_testing;
