# Rows that a transaction merely inserts are stored on the other nodes many at a time, and none is
# looked for first.  So it matters that a set says "new rows only" when that is true, and no other time.
#
# Fails without each of these:
#	an UPDATE or DELETE in the transaction, and a TRUNCATE behind rows, take that back ("the set says
#	whether all rows are new")
#	where a row is there all the same, it is looked for at the next try ("a row too much")
#	COPY runs without the backstop ("COPY stores many rows at a time")
#	a session that holds one of the keys is ended before the row comes ("a session in the way")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n1, $n2, $n3) = $c->nodes;
my $rows = 3000;

sub agree
{
	my ($table, $name) = @_;
	return $c->same_everywhere("SELECT count(*) || ' ' || coalesce(md5(string_agg(r::text, '|' ORDER BY r::text)), '') FROM $table r", $name);
}

# Everything that a row may have: other unique keys, generated columns, values stored outside of it.
$n1->sql($_)
  for "CREATE TABLE rich (id int PRIMARY KEY, u text UNIQUE, doubled int GENERATED ALWAYS AS (id * 2) STORED, large text, none int,
		CHECK (id < 100000)) USING paxos",
  "ALTER TABLE rich ALTER COLUMN large SET STORAGE EXTERNAL",
  "CREATE UNIQUE INDEX ON rich (lower(u))", "CREATE INDEX ON rich (none) WHERE none IS NULL",
  "CREATE TABLE later (id int PRIMARY KEY, u int UNIQUE DEFERRABLE INITIALLY DEFERRED) USING paxos",
  "CREATE TABLE parted (id int PRIMARY KEY, a text) PARTITION BY RANGE (id) USING paxos",
  "CREATE TABLE low PARTITION OF parted FOR VALUES FROM (0) TO (1000) USING paxos",
  "CREATE TABLE high PARTITION OF parted FOR VALUES FROM (1000) TO (100000) USING paxos",
  "CREATE TABLE plain (id int PRIMARY KEY, a int) USING paxos",
  "CREATE TABLE keyless (a int) USING paxos";
my $file = "$n1->{dir}/rows";
open my $f, '>', $file or die "$file: $!";
print {$f} "$_\tu$_\t" . ($_ % 500 == 0 ? "large $_ " x 2000 : "row $_") . "\n" for 1 .. $rows;
close $f;
chmod 0644, $file;
$n1->sql("COPY rich (id, u, large) FROM '$file'");
like(agree('rich', 'rows with all that a row may have'), qr/^$rows /, 'all of them');
is($n3->sql('SELECT sum(doubled) FROM rich'), $rows * ($rows + 1), 'generated columns came along');
is($n3->sql("SELECT count(*) FROM rich WHERE u = 'u77' AND large = 'row 77'"), 1, 'and stand in their indexes');

# Two rows that cannot both be, in the middle: nothing of it is anywhere.
$n2->fails("COPY rich (id, u, large) FROM PROGRAM 'seq 5001 9000 | sed ''s/.*/&\tv&\tx/; s/v8000/u5/'''", '23505', qr/rich_u_key/, 'a value that is taken');
$n2->fails("INSERT INTO rich (id, u) SELECT i, 'w' || i FROM generate_series(98000, 101000) i", '23514', qr/rich_id_check/, 'a row that is not allowed');
like(agree('rich', 'nothing of either'), qr/^$rows /, 'the rows of before');
$n1->sql("INSERT INTO later SELECT i, $rows - i FROM generate_series(1, $rows) i");
agree('later', 'a key that is checked at the end');
$n2->sql("INSERT INTO parted SELECT i, 'p' || i FROM generate_series(1, $rows) i");
agree('parted', 'partitions');
$n2->sql("INSERT INTO keyless SELECT 1 FROM generate_series(1, $rows)");
agree('keyless', 'a table without a key');

# Where it is issued, too.  A record of the WAL for each row would take 64 bytes.
my $s = $n1->session;
$s->query('BEGIN');
my $lsn = $s->query('SELECT pg_current_wal_insert_lsn()');
$s->query("COPY keyless FROM PROGRAM 'seq 1 $rows'");
cmp_ok($s->query("SELECT pg_current_wal_insert_lsn() - '$lsn'"), '<', 40 * $rows, 'COPY stores many rows at a time');
$s->query('ROLLBACK');

# Not merely inserted.
my $insert = 'INSERT INTO plain SELECT i, 0 FROM generate_series(1, 100) i';

# What the last write set says of its first table (command/command.c): nothing but new rows?
sub says_new
{
	$n1->await_log_table;
	return $n1->sql('SELECT get_byte(value, 106) & 4 <> 0 FROM paxos.log_entry WHERE length(value) > 106 AND get_byte(value, 57) = 5 ORDER BY slot DESC LIMIT 1');
}

sub transaction
{
	my ($name, $new, $expected, @statements) = @_;
	$c->await_equal;
	is($s->query($_), '', "$name: $_") for 'BEGIN', @statements, 'COMMIT';
	agree('plain', $name);
	is($n3->sql('SELECT count(*), sum(a) FROM plain'), $expected, "$name: as the transaction left it");
	is(says_new(), $new, "$name: the set says whether all rows are new");
	$n3->sql('DELETE FROM plain');
	return;
}
transaction('changed again', 'f', '100|105', $insert, 'UPDATE plain SET a = 1', 'UPDATE plain SET a = a + 1 WHERE id > 95');
transaction('gone and back', 'f', '100|7', $insert, 'DELETE FROM plain WHERE id = 5', 'INSERT INTO plain VALUES (5, 7)');
transaction('emptied in between', 'f', '100|0', 'INSERT INTO plain VALUES (3, 9)', 'TRUNCATE plain', $insert);
transaction('emptied before', 't', '100|0', 'TRUNCATE plain', $insert);
transaction('savepoints', 't', '101|1', $insert, 'SAVEPOINT a', 'INSERT INTO plain VALUES (200, 5)', 'ROLLBACK TO a', 'INSERT INTO plain VALUES (200, 1)');
$n3->sql($insert);
transaction('some are there', 'f', '150|100', 'INSERT INTO plain SELECT i, 1 FROM generate_series(51, 150) i ON CONFLICT (id) DO UPDATE SET a = excluded.a');
$n3->sql($insert);
transaction('old ones in new places', 'f', '100|0', 'DELETE FROM plain', $insert);
$n1->sql(q(CREATE FUNCTION again() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE plain SET a = new.id WHERE id = new.id; RETURN NULL; END'));
$_->sql(q(CREATE OR REPLACE FUNCTION again() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE plain SET a = new.id WHERE id = new.id; RETURN NULL; END')) for $n2, $n3;
$n1->sql('CREATE TRIGGER again AFTER INSERT ON plain FOR EACH ROW EXECUTE FUNCTION again()');
transaction('changed by a trigger', 'f', '100|5050', $insert);
$n1->sql('DROP TRIGGER again ON plain');

$_->sql(q(CREATE OR REPLACE FUNCTION seven() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN new.a = 7; RETURN new; END')) for $c->nodes;
$n1->sql('CREATE TRIGGER seven BEFORE INSERT ON plain FOR EACH ROW EXECUTE FUNCTION seven()');
transaction("COPY with a user's BEFORE trigger", 't', '100|700', "COPY plain (id) FROM PROGRAM 'seq 1 100'");
$n1->sql('DROP TRIGGER seven ON plain');

# One of the keys is taken by a transaction of another node that has not been decided.
$c->await_equal;
my $other = $n2->session;
is($other->query($_), '', $_) for 'BEGIN', 'SET paxos.row_locks = local', 'INSERT INTO plain VALUES (50, 50)';
$n1->sql($insert);
like($other->query('COMMIT'), qr/40001/, 'a session in the way');
agree('plain', 'the rows are there');
is($n2->sql('SELECT count(*), sum(a) FROM plain'), '100|0', 'and not its own');

# Changes of the table are recorded one by one.
my $since = $n1->sql("SELECT paxos_record_changes('plain', '1 day')");
$n1->sql('INSERT INTO plain SELECT i, 1 FROM generate_series(1001, 1100) i');
agree('plain', 'a table whose changes are recorded');
is($n3->sql("SELECT count(*) FROM paxos_changes('plain', $since, most => NULL) WHERE op = 'I'"), 100, 'each of them');
# One that should not be there does not stop its node.
$n1->sql('CREATE TABLE odd (id int PRIMARY KEY, a int) USING paxos');
$c->await_equal;
$n3->tamper('odd', 'INSERT INTO odd VALUES (50, 77)');
$n1->sql('INSERT INTO odd SELECT i, 1 FROM generate_series(1, 100) i');
agree('odd', 'a row too much on one node is replaced');
$_->poll_sql('SELECT count(*) = 0 FROM paxos.alarms') for $c->nodes;
$_->close for $s, $other;
$c->await_equal;
done_testing();
