# In a replicated database, a statement on a node that lags behaves as if it did not: it finds new names and
# rows, and gets no error that one server would not give.
use strict;
use warnings;
use PaxosCluster;
use PaxosWire qw(parse bind_portal execute sync_point);
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my $leader = $c->await_followers;
my ($follower) = grep { $_ != $leader } $c->nodes;
$leader->sql('SELECT paxos_replicate_database()');

# No node counts as stale during this test, however slow the machine is.
for my $n ($c->nodes)
{
	$n->sql(q{ALTER SYSTEM SET paxos.election_timeout = '60s'});
	$n->reload;
	$n->poll_sql('SHOW paxos.election_timeout', '1min');
}
$leader->sql(<<'SQL');
CREATE TABLE t (id int PRIMARY KEY, v int NOT NULL);
CREATE TABLE parent (id int PRIMARY KEY);
CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent);
CREATE TABLE keyed (id int PRIMARY KEY);
CREATE TABLE account (id int PRIMARY KEY, balance int CHECK (balance >= 0));
CREATE TABLE altered (id int PRIMARY KEY);
INSERT INTO t VALUES (1, 1);
INSERT INTO parent VALUES (3);
INSERT INTO keyed VALUES (1), (2);
INSERT INTO account VALUES (1, 0), (2, 0);
INSERT INTO altered VALUES (1);
CREATE FUNCTION stable_v() RETURNS int LANGUAGE plpgsql STABLE AS 'BEGIN RETURN (SELECT v FROM t WHERE id = 1); END';
CREATE FUNCTION mislabeled_v(int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN (SELECT v FROM t WHERE id = $1); END';
CREATE FUNCTION ten_reads() RETURNS void LANGUAGE plpgsql AS 'BEGIN FOR i IN 1..10 LOOP PERFORM FROM t; END LOOP; END';
SQL

my $monitor = $follower->session;
$monitor->query('SET paxos.read_consistency = local');

# Each case is [name, statement, expected answer, preparation].  Its statement is sent to the follower after $change
# has been acknowledged, and must wait until the follower has applied that.
sub while_lagging
{
	my ($change, @cases) = @_;
	my @sessions = map { $follower->session } @cases;
	$sessions[$_]->query($cases[$_][3] // 'SELECT') for 0 .. $#cases;
	$follower->held_back(sub {
		$change->();
		$sessions[$_]->ask($cases[$_][1]) for 0 .. $#cases;
		PaxosCluster::poll('all wait or have answered', sub {
			return $monitor->query('SELECT queue_cells FROM paxos.stats') + (grep { $_->answered } @sessions) >= @cases;
		});
	});
	like($sessions[$_]->answer, qr/\A$cases[$_][2]\z/s, $cases[$_][0]) for 0 .. $#cases;
	$_->close for @sessions;
	return;
}

# ---- rows ----
my $read = 'SELECT v FROM t WHERE id = 1';
my $no_locks = 'SET paxos.row_locks = local';
while_lagging(
	sub {
		$leader->sql('UPDATE t SET v = 2; INSERT INTO parent VALUES (1), (2); DELETE FROM parent WHERE id = 3; DELETE FROM keyed; '
			  . 'UPDATE account SET balance = 10 WHERE id = 1; DELETE FROM account WHERE id = 2; INSERT INTO account VALUES (2, 20), (3, 30)');
	},
	[ 'READ COMMITTED', $read, 2 ],
	(map { (
		[ "$_ in autocommit", $read, 2, "SET default_transaction_isolation = '$_'" ],
		[ "$_ by default, after BEGIN", "$read; COMMIT", 2, "SET default_transaction_isolation = '$_'; BEGIN" ],
		[ "$_ after an earlier BEGIN", "$read; COMMIT", 2, "BEGIN ISOLATION LEVEL $_" ],
		[ "$_ with BEGIN in the same message", "BEGIN ISOLATION LEVEL $_ \\; $read \\; COMMIT", 2 ],
		[ "$_ after COMMIT in the same message", "COMMIT \\; $read", 2, "SET default_transaction_isolation = '$_'; BEGIN; SELECT 1" ],
	) } 'repeatable read', 'serializable'),
	[ 'a STABLE function', 'SELECT stable_v()', 2 ],
	[ 'a function that claims to read nothing', 'SELECT mislabeled_v(i) FROM generate_series(1, 1) i', 2 ],
	[ 'a new parent', 'BEGIN; INSERT INTO child VALUES (1, 1) RETURNING id; COMMIT', 1 ],
	[ 'a new parent in COPY', q{COPY child FROM PROGRAM 'echo 2,2' (FORMAT csv); SELECT parent FROM child WHERE id = 2}, 2 ],
	[ 'a deleted parent', 'BEGIN; INSERT INTO child VALUES (3, 3); ROLLBACK', 'ERROR:  23503.*' ],
	[ 'a deleted key', 'BEGIN; INSERT INTO keyed VALUES (1) RETURNING id; COMMIT', 1, $no_locks ],
	[ 'a deleted key in COPY', q{COPY keyed FROM PROGRAM 'echo 2'; SELECT id FROM keyed WHERE id = 2}, 2, $no_locks ],
	map { [ $_->[0], "BEGIN; UPDATE account SET balance = balance - 1 WHERE id = $_->[1] RETURNING balance; COMMIT", $_->[2] ] }
	  [ 'UPDATE by key of a changed row', 1, 9 ], [ 'of a replaced row', 2, 19 ], [ 'of a new row', 3, 29 ]);

# Drivers send BEGIN and the first statement together.
my $driver = PaxosWire->new($follower);
$follower->held_back(sub {
	$leader->sql('UPDATE t SET v = 3');
	$driver->say((map { (parse($_), bind_portal(), execute()) } 'BEGIN ISOLATION LEVEL SERIALIZABLE', $read, 'COMMIT'), sync_point());
	PaxosCluster::poll('it waits', sub { $monitor->query('SELECT queue_cells FROM paxos.stats') == 1 || !$driver->is_silent });
});
is(join('|', $driver->until_ready), 'BEGIN|row 3|SELECT 1|COMMIT|I', 'BEGIN and a statement in one pipeline');

# A canceled wait fails the request, and nothing else.
$driver->simple('BEGIN ISOLATION LEVEL REPEATABLE READ');
$follower->held_back(sub {
	$leader->sql('UPDATE t SET v = 4');
	$driver->say(parse($read), bind_portal(), execute(), sync_point());
	PaxosCluster::poll('it waits', sub { $monitor->query('SELECT queue_cells FROM paxos.stats') == 1 });
	$monitor->query("SELECT pg_cancel_backend($driver->{pid})");
	is(join('|', $driver->until_ready), 'ERROR 57014|E', 'the wait before a request can be canceled');
});
is(join('|', $driver->simple("ROLLBACK; $read")), 'ROLLBACK|row 4|SELECT 1|I', 'the connection goes on');

# ---- names ----
my ($author, $reader) = ($leader->session, $follower->session);
my $errors = '';
for my $i (1 .. 20)
{
	$author->query("CREATE TABLE new_$i (id int PRIMARY KEY)");
	$errors .= $reader->query("SELECT id FROM new_$i");
}
is($errors, '', 'a table can be used on another node at once');

while_lagging(
	sub {
		$author->ask(q{SET paxos.row_locks = local; BEGIN; CREATE TABLE fresh (id int PRIMARY KEY); CREATE TYPE mood AS ENUM ('good'); }
			  . q{CREATE FUNCTION one() RETURNS int RETURN 1; ALTER TABLE altered ADD extra int DEFAULT 7; COMMIT});
		$leader->poll_sql(q{SELECT to_regclass('fresh') IS NOT NULL});
		ok(!$author->answered, 'DDL waits for the other members');

		# The follower then knows of the DDL only by its announcement.
		PaxosCluster::poll('the wait ends', sub { $leader->sql("SELECT pg_cancel_backend($author->{pid})"); $author->answered });
		is($author->answer, '', 'a cancel ends that wait without an error');
	},
	[ 'a new table', 'SELECT count(*) FROM fresh', 0 ],
	[ 'a new type', q{SELECT 'good'::mood}, 'good' ],
	[ 'a new function', 'SELECT one()', 1 ],
	[ 'a new column, in a block', 'SELECT extra FROM altered; COMMIT', 7, 'BEGIN' ],
	[ 'DDL does not end a reader that waits', 'SELECT * FROM altered', '1\|7' ]);

# ---- how often it waits without a read lease ----
$follower->sql('ALTER SYSTEM SET paxos.lease_reads = off');
$follower->reload;
PaxosCluster::poll('leases are off', sub { $reader->query('SHOW paxos.lease_reads') eq 'off' });

sub waits_of
{
	my ($sql) = @_;
	my $count = 'SELECT read_indexes FROM paxos.stats';
	my $before = $monitor->query($count);
	my $answer = $reader->query($sql);
	return $answer =~ /ERROR/ ? $answer : $monitor->query($count) - $before;
}
is(waits_of(q{BEGIN; SET LOCAL work_mem = '8MB'; SELECT 1; SHOW work_mem; COMMIT}),
	0, 'statements that read nothing do not wait');
is(waits_of('SELECT ten_reads() FROM t'), 1, 'one wait for all queries of a function');
is(waits_of("$read \\; $read"), 1, 'one for all statements of a message');
is(waits_of("$read; $read"), 2, 'one for each message');
is(waits_of("BEGIN ISOLATION LEVEL REPEATABLE READ; $read; $read; COMMIT"), 1, 'one for a transaction that has one snapshot');
is(waits_of('BEGIN; UPDATE account SET balance = balance + 1 WHERE id = 1; SELECT balance FROM account WHERE id = 1; '
		  . 'INSERT INTO child VALUES (4, 1); COMMIT'),
	0, 'none for rows that are locked by their key');

# A node can keep a lock for a moment after the others have taken it over.
is(waits_of("BEGIN; $_; COMMIT"), 1, "one if it is shown before: $_")
  for 'SELECT FROM t WHERE id = 1 FOR UPDATE', 'UPDATE account SET balance = balance WHERE id = 1 RETURNING id';

# ---- TLS decrypts a record of 16 kB at once, and PostgreSQL reads 8 kB of it ----
my $data = $follower->datadir;
system("openssl req -new -x509 -days 1 -nodes -subj /CN=node -keyout '$data/server.key' -out '$data/server.crt' 2>/dev/null") == 0
  or BAIL_OUT('openssl');
chmod 0600, "$data/server.key";
$follower->conf('ssl = on');
$follower->reload;
$follower->poll_sql('SHOW ssl', 'on');
my $encrypted = PaxosWire->new($follower, tls => 1);
$encrypted->say(map { PaxosWire::message('Q', sprintf("%-8186s\0", "SELECT $_")) } 1, 2);
is(join('|', map { $encrypted->until_ready } 1, 2), 'row 1|SELECT 1|I|row 2|SELECT 1|I', 'a request that is already decrypted is not awaited');

# ---- pg_dump, whose workers import a snapshot while the table changes ----
my $exporter = $follower->session;
my $snapshot = $exporter->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT pg_export_snapshot()');
$leader->sql('UPDATE t SET v = 5');
open my $dump, '-|', "$PaxosCluster::BINDIR/pg_dump", '-a', '-t', 't', "--snapshot=$snapshot", $follower->conninfo or die "pg_dump: $!\n";
like(do { local $/ = undef; <$dump> }, qr/^1\t4$/m, 'pg_dump reads the snapshot that it is given');
ok(close $dump, 'and succeeds');

done_testing;
