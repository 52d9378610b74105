# UPDATE, DELETE and row locks on tables without a primary key: on every node the same rows change, as often as on the origin.
#
# Fails without each of these:
#	a change of a version that the transaction has created is not sent (was_created) ("one row changed again and again")
#	equal rows are counted (paxos_find_take) ("equal rows")
#	a unique key identifies the row (paxos_identity_columns) ("the parent has been updated meanwhile")
#	the learner links a replaced row (paxos_find_replaced) ("follows a row to its new unique value")
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.ddl = database\n");
$c->await_leader;
my @n = $c->nodes;

sub rows
{
	my ($table, $name) = @_;
	return $c->same_everywhere("SELECT string_agg(t::text, ' ' ORDER BY t::text) FROM $table t", "$name: all nodes agree");
}

sub leaves
{
	my ($sql, $table, $expected, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$n[0]->sql($sql);
	return is(rows($table, $name), $expected, $name);
}

# ---- which rows change ----

$n[0]->sql('CREATE TABLE bag (a int, b text)');
leaves(
	"INSERT INTO bag VALUES (1, 'x'), (1, 'x'), (1, 'x'), (2, NULL), (2, ''), (NULL, NULL);"
	  . ' DELETE FROM bag WHERE ctid = (SELECT min(ctid) FROM bag WHERE a = 1)',
	'bag', '(,) (1,x) (1,x) (2,"") (2,)', 'a row that is inserted and deleted');
leaves('UPDATE bag SET a = a + 1', 'bag', '(,) (2,x) (2,x) (3,"") (3,)', 'equal rows');
leaves('UPDATE bag SET a = 7 WHERE ctid = (SELECT max(ctid) FROM bag WHERE a = 2)', 'bag', '(,) (2,x) (3,"") (3,) (7,x)', 'one of them');
leaves('DELETE FROM bag WHERE b IS NULL', 'bag', '(2,x) (3,"") (7,x)', 'nulls');
leaves(
	"BEGIN; UPDATE bag SET a = 7 WHERE a = 2; UPDATE bag SET a = a * 2 WHERE b = 'x'; SAVEPOINT s; DELETE FROM bag; ROLLBACK TO s;"
	  . " SELECT FROM bag FOR UPDATE; INSERT INTO bag VALUES (0, 'y'); UPDATE bag SET a = a + 1; COMMIT",
	'bag', '(1,y) (15,x) (15,x) (4,"")', 'one row changed again and again');
leaves(
	"BEGIN; UPDATE bag SET a = 5 WHERE a = 4; ALTER TABLE bag ALTER a TYPE bigint, ADD c int DEFAULT 9; UPDATE bag SET c = 1 WHERE a = 5;"
	  . ' DELETE FROM bag WHERE a = 15; COMMIT',
	'bag', '(1,y,9) (5,"",1)', 'around DDL');
leaves('BEGIN; DELETE FROM bag WHERE a = 1; TRUNCATE bag; INSERT INTO bag VALUES (1), (2); UPDATE bag SET c = a; COMMIT',
	'bag', '(1,,1) (2,,2)', 'around TRUNCATE');
leaves('BEGIN; UPDATE bag SET c = 0; UPDATE bag SET c = a; SAVEPOINT s; ALTER TABLE bag ADD PRIMARY KEY (a); DELETE FROM bag; ROLLBACK TO s; COMMIT',
	'bag', '(1,,1) (2,,2)', 'around a primary key that is rolled back');
leaves('MERGE INTO bag USING (VALUES (1), (3)) v(a) ON bag.a = v.a WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (v.a)',
	'bag', '(2,,2) (3,,9)', 'MERGE');

$n[0]->sql(q{CREATE TABLE odd (n numeric, j json, twice numeric GENERATED ALWAYS AS (n * 2) STORED); CREATE INDEX ON odd (n);
	INSERT INTO odd VALUES (1.0, '1'), (1.00, '1'), (1.00, '2')});
leaves(q{DELETE FROM odd WHERE n::text = '1.00' AND j::text = '1'}, 'odd', '(1.0,1,2.0) (1.00,2,2.00)',
	'values that are equal but differ, and a type without equality');

$n[0]->sql("CREATE TABLE tag (name text UNIQUE, n int); INSERT INTO tag VALUES ('a', 1), ('b', 2), (NULL, 3), (NULL, 3)");
leaves("BEGIN; UPDATE tag SET name = 't' WHERE n = 1; UPDATE tag SET name = 'a' WHERE n = 2; UPDATE tag SET name = 'b' WHERE n = 1;"
	  . " UPDATE tag SET n = 4 WHERE n = 3; INSERT INTO tag VALUES ('a', 0) ON CONFLICT (name) DO UPDATE SET n = 5; COMMIT",
	'tag', '(,4) (,4) (a,5) (b,1)', 'unique values are exchanged');

$n[0]->sql('CREATE TABLE split (k int, v int) PARTITION BY LIST (k); CREATE TABLE one PARTITION OF split FOR VALUES IN (1);'
	  . ' CREATE TABLE two PARTITION OF split FOR VALUES IN (2); INSERT INTO split VALUES (1, 1), (1, 1), (2, 2)');
leaves('UPDATE split SET k = 3 - k', 'split', '(1,2) (2,1) (2,1)', 'rows move between partitions');

# More changes than stay in memory, in several parts, with an index that is of no use.
$n[0]->sql("CREATE TABLE big (flag bool, n int); CREATE INDEX ON big (flag); INSERT INTO big SELECT true, i / 2 FROM generate_series(0, 11999) i");
$n[0]->sql('BEGIN; UPDATE big SET n = n + 1; UPDATE big SET n = n + 1; DELETE FROM big WHERE n > 5001; COMMIT');
is($c->same_everywhere('SELECT count(*), min(n), sum(n) FROM big', 'a large transaction'), '10000|2|25015000', 'changes each row once');

$n[0]->sql(q{CREATE FUNCTION ddl() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN CREATE TABLE made (); RETURN NULL; END';
	CREATE TRIGGER ddl AFTER UPDATE ON odd FOR EACH ROW EXECUTE FUNCTION ddl()});
$n[0]->fails('UPDATE odd SET n = 3', '55006', qr/cannot run DDL while a statement is changing table "odd"/, 'no DDL in the middle of a change');

# ---- the change feed ----

$n[0]->sql("SELECT paxos_record_changes('tag', keep => '1 hour')");
my $since = $n[0]->sql('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT paxos_snapshot_position(); COMMIT');
$n[0]->sql("BEGIN; UPDATE tag SET n = 6 WHERE n = 4; UPDATE tag SET n = 7 WHERE n = 6; DELETE FROM tag WHERE n = 5; INSERT INTO tag VALUES ('c', 0); COMMIT");
is( $c->same_everywhere(
		"SELECT string_agg(concat(op, old->>'n', '>', new->>'n'), ' ') FROM paxos_changes('tag', $since) WHERE op IN ('I', 'U', 'D')", 'the change feed'),
	'U4>7 U4>7 D5> I>0',
	'lists each row once');

# ---- conflicts, with local locks ----

my ($here, $there) = ($n[0]->session, $n[1]->session);
$_->query('SET paxos.row_locks = local') for $here, $there;
$n[0]->sql("CREATE TABLE counter (name text, n int); INSERT INTO counter VALUES ('a', 0), ('b', 0); CREATE TABLE label (name text REFERENCES tag (name))");
$c->await_equal;
my $add = sub { "UPDATE counter SET n = n + 1 WHERE name = '$_[0]'" };

$here->query('BEGIN; ' . $add->('a'));
$there->query($add->('b'));
is($here->end, '', 'different rows do not conflict');
$c->await_equal;

# The second node has not applied the first change when it proposes its own.
$there->query('BEGIN; ' . $add->('a'));
my $learner = $n[1]->worker_pid('learner');
PaxosCluster::stop_process($learner);
$here->query($add->('a'));
$there->ask('COMMIT');
$n[1]->poll_sql("SELECT count(*) = 1 FROM paxos.activity WHERE pid = $there->{pid} AND waits_for IS NOT NULL");
kill 'CONT', $learner;
like($there->answer, qr/40001/, 'the same row conflicts');
$there->query('ROLLBACK');
is(rows('counter', 'after the conflict'), '(a,2) (b,1)', 'and no update is lost');

# ---- cluster-wide locks ----

$_->query('RESET paxos.row_locks') for $here, $there;

sub after_waiting
{
	my ($held, $wanted) = @_;
	$here->query("BEGIN; $held");
	$there->ask($wanted);
	$n[1]->poll_sql("SELECT count(*) = 1 FROM paxos.activity WHERE pid = $there->{pid} AND waits_for = 'row lock'");
	my $answer = $here->end . $there->answer;
	$c->await_equal;
	return $answer;
}

is(after_waiting($add->('a'), 'BEGIN; ' . $add->('a') . ' RETURNING n; COMMIT'), 4, 'UPDATE waits, and sees the committed value');
is(after_waiting("UPDATE tag SET name = 'd' WHERE n = 0", 'BEGIN; UPDATE tag SET n = 8 WHERE n = 0 RETURNING name; COMMIT'),
	'd', 'it follows a row to its new unique value');
is(after_waiting("DELETE FROM counter WHERE name = 'b'", 'BEGIN; ' . $add->('b') . ' RETURNING n; COMMIT'), '', 'and skips a deleted row');

$here->query("INSERT INTO counter VALUES ('z', 0)");
$c->await_equal;
$here->query('BEGIN; SELECT FROM counter ORDER BY name LIMIT 1 FOR UPDATE');
is($there->query('SELECT name FROM counter FOR UPDATE SKIP LOCKED'), 'z', 'SKIP LOCKED');
$here->end;

$here->query("BEGIN; INSERT INTO label VALUES ('b')");
is($there->query("UPDATE tag SET n = 9 WHERE name = 'b'"), '', 'a foreign key does not block an update of other columns');
like($there->query("SELECT FROM tag WHERE name = 'b' FOR UPDATE NOWAIT"), qr/55P03/, 'but keeps its lock when the parent has been updated meanwhile');
is($here->end, '', 'and commits');

# The updater is the older transaction, so the version that the foreign key has locked can be removed.
my $updater = $n[0]->session;
$updater->query("BEGIN; UPDATE tag SET n = n WHERE name = 'b'");
$here->query("BEGIN; INSERT INTO label VALUES ('b')");
$updater->query('COMMIT; VACUUM tag');
is($here->end, '', 'it also commits when the locked version has been pruned');
$_->close for $here, $there, $updater;

# The rows of a node that has loaded a snapshot stand in other places.
PaxosSchema::same_after_snapshot($c);
leaves('UPDATE tag SET n = -n', 'tag', '(,-7) (,-7) (b,-9) (d,-8)', 'after a snapshot');

done_testing();
