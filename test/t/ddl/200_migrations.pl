# Definitions inside transactions, on three nodes: what such a transaction can do, and the rules
# that keep the nodes equal, each with the interleaving that breaks without it.
#
# Fails without each of these:
#	all definitions have a key in common (px_key_definitions) ("a type that is dropped on the way")
#	what a definition refers to is locked (lock_objects), where PostgreSQL does not do so by itself: 17.10 does
#	  not
#	a transaction with definitions depends on its tables' rows (checked_of_ddl) ("a row that the new
#	  constraint forbids")
#	a learner that waits in vain for a row of the catalogs has its holder ended
#	  (clear_way_of_learner) ("a GRANT beside an open one")
#	the number of a table that a savepoint took back is another's (forget_tables_made) ("only a
#	  savepoint that is rolled back has definitions")
#	what rows are known by is looked up again (paxos_capture_describe) ("rows of before a savepoint")
#	rows become a step before the definition (add_steps) ("tables, rows, indexes, savepoints, a view")
#	all nodes carry out the text that was written down, not the user's words (add_steps) ("names")
#	steps are applied in their order (apply_steps)
#	a row is captured again behind a definition (add_change)
#	numbers are put in behind the verdict (paxos_number_set), in the session's turn
#	  (paxos_number_catalogs), in parts
#	members are not asked for what the transaction has made (paxos_ddl_needs_own) ("a view")
# Takes long.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my @n = $c->nodes;
$_->sql("ALTER DATABASE postgres SET default_table_access_method = paxos") for @n;

# One definition of everything, rows included, on all nodes: what pg_dump says, but for what each
# node counts by itself.
sub dump_of
{
	my ($n) = @_;
	my $file = "$n->{dir}/dump.sql";
	$n->run('dump', 'pg_dump', '-N', 'paxos', '-d', $n->conninfo, '-f', $file);
	return join "\n", grep { !/^--|^$|restrict|setval|START WITH/ } split /\n/, PaxosCluster::Node::slurp($file);
}

sub equal
{
	my ($name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$c->await_equal;
	my @dumps = map { dump_of($_) } @n;
	is($dumps[$_], $dumps[0], "$name: nodes " . ($_ + 1) . ' and 1 are equal') for 1, 2;
	return;
}

sub migrates
{
	my ($n, $sql, $query, $expected, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $r = $n->try("BEGIN;\n$sql;\nCOMMIT;\n$query");
	is($r->{err} . $r->{out}, $expected, $name);
	equal($name);
	return;
}

migrates($n[1], <<'SQL', 'SELECT full_name, title FROM v ORDER BY 1', "ada|ON ADA\nbob|ON BOB", 'tables, rows, indexes, savepoints, a view');
SET LOCAL paxos.ddl = 'all';
CREATE TABLE author (id serial PRIMARY KEY, name text NOT NULL);
CREATE TABLE book (id serial PRIMARY KEY, title text, author_id int REFERENCES author);
INSERT INTO author (name) VALUES ('ada'), ('bob');
INSERT INTO book (title, author_id) SELECT 'on ' || name, id FROM author;
ALTER TABLE book ADD COLUMN year int;
UPDATE book SET year = 2000 + author_id;
ALTER TABLE book ALTER year SET NOT NULL;
CREATE INDEX book_year ON book (year);
CREATE UNIQUE INDEX ON author (lower(name));
SAVEPOINT a;
ALTER TABLE book DROP COLUMN title;
INSERT INTO author (name) VALUES ('carl');
CREATE TABLE junk (id int PRIMARY KEY);
INSERT INTO junk VALUES (1);
ROLLBACK TO a;
UPDATE book SET title = upper(title);
ALTER TABLE author RENAME COLUMN name TO full_name;
INSERT INTO author (full_name) VALUES ('dora');
COMMENT ON TABLE book IS 'books';
CREATE VIEW v AS SELECT full_name, title FROM author a JOIN book b ON b.author_id = a.id;
ALTER TABLE book DROP COLUMN year
SQL

migrates($n[0], <<'SQL', 'SELECT app.total(); INSERT INTO app.p VALUES (4, $$happy$$, 1) RETURNING n', "18\n2", 'schemas, types, functions, triggers');
SET LOCAL paxos.ddl = 'all';
CREATE SCHEMA app;
CREATE TYPE app.mood AS ENUM ('sad', 'ok');
CREATE DOMAIN app.pos AS int CHECK (VALUE > 0);
CREATE TABLE app.p (id int PRIMARY KEY, m app.mood DEFAULT 'ok', n app.pos);
INSERT INTO app.p VALUES (1, 'sad', 5), (2, DEFAULT, 6);
CREATE FUNCTION app.up() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.n := NEW.n + 1; RETURN NEW; END$$;
CREATE TRIGGER up BEFORE INSERT ON app.p FOR EACH ROW EXECUTE FUNCTION app.up();
INSERT INTO app.p VALUES (3, 'sad', 6);
CREATE FUNCTION app.total() RETURNS bigint LANGUAGE sql AS 'SELECT sum(n) FROM app.p';
ALTER TYPE app.mood ADD VALUE 'happy'
SQL

migrates($n[2], <<'SQL', 'TABLE x', '1|third', 'one name, dropped and made again');
CREATE TABLE x (id int PRIMARY KEY, a int);
INSERT INTO x VALUES (1, 1);
DROP TABLE x;
CREATE TABLE x (id int PRIMARY KEY, b text);
INSERT INTO x VALUES (1, 'third')
SQL

migrates($n[2], <<'SQL', 'TABLE x ORDER BY id', "1|2|\n2|23|1\n3|34|", 'a copy that takes the place, and a type that changes');
CREATE TABLE x_new (id bigint PRIMARY KEY, c text NOT NULL);
INSERT INTO x_new SELECT id, b FROM x;
DROP TABLE x;
ALTER TABLE x_new RENAME TO x;
INSERT INTO x VALUES (2, '22'), (3, '33');
UPDATE x SET c = '1' WHERE id = 1;
ALTER TABLE x ALTER c TYPE int USING c::int;
UPDATE x SET c = c + 1;
ALTER TABLE x ADD CONSTRAINT big CHECK (c > 1);
ALTER TABLE x ADD again int;
UPDATE x SET again = 1 WHERE id = 2
SQL

migrates($n[0], <<'SQL', 'TABLE x', '5|5||3', 'TRUNCATE between them');
INSERT INTO x VALUES (9, 9);
TRUNCATE x;
ALTER TABLE x ADD z int DEFAULT 3;
INSERT INTO x VALUES (5, 5)
SQL

migrates($n[1], <<'SQL', 'SELECT tableoid::regclass, * FROM part ORDER BY id', "part1|1|1\npart2|2|2", 'partitions');
CREATE TABLE part (id int, k int, PRIMARY KEY (id, k)) PARTITION BY LIST (k);
CREATE TABLE part1 PARTITION OF part FOR VALUES IN (1);
INSERT INTO part VALUES (1, 1);
CREATE TABLE part2 PARTITION OF part FOR VALUES IN (2);
INSERT INTO part VALUES (2, 2);
CREATE INDEX ON part (id)
SQL

migrates($n[0], <<'SQL', 'TABLE g', '1|postgres', 'LOCK TABLE, privileges, policies');
LOCK TABLE x IN ACCESS EXCLUSIVE MODE;
CREATE TABLE g (id int PRIMARY KEY, who text);
GRANT SELECT ON g TO PUBLIC;
ALTER TABLE g ENABLE ROW LEVEL SECURITY;
CREATE POLICY mine ON g USING (who = current_user);
INSERT INTO g VALUES (1, 'postgres');
DROP TABLE x
SQL

# Rows as they were when the definition read them: some were there before, and one is changed on
# both sides of it.
$n[0]->sql('CREATE TABLE filled (id int PRIMARY KEY, a int); INSERT INTO filled VALUES (1, 1), (2, 2)');
$c->await_equal;
migrates($n[1], <<'SQL', 'TABLE filled ORDER BY id', "1|10|7\n2|20|2", 'rows behind one definition and before the next');
ALTER TABLE filled ADD b int;
UPDATE filled SET b = id, a = a * 10;
ALTER TABLE filled ALTER b SET NOT NULL;
UPDATE filled SET b = 7 WHERE id = 1
SQL

# A name that PostgreSQL chooses by what there is on this node; it is the same on all.
$n[1]->sql('CREATE TABLE pair_a_idx (id int) USING heap');
$n[1]->sql('BEGIN; CREATE TABLE pair (id int PRIMARY KEY, a int); CREATE INDEX ON pair (a); COMMIT; DROP TABLE pair_a_idx');
is($n[1]->sql("SELECT indexname FROM pg_indexes WHERE tablename = 'pair' AND indexname <> 'pair_pkey'"), 'pair_a_idx1', 'a name that is taken on one node');
equal('names');

# Not in a block, but part of a transaction.
$n[0]->sql(<<'SQL');
DO $$BEGIN
  FOR i IN 1..3 LOOP EXECUTE format('CREATE TABLE d%s (id int PRIMARY KEY)', i); EXECUTE format('INSERT INTO d%s VALUES (%s)', i, i); END LOOP;
  BEGIN
    CREATE TABLE d4 (id int PRIMARY KEY); INSERT INTO d4 VALUES (1); RAISE EXCEPTION 'no';
  EXCEPTION WHEN raise_exception THEN INSERT INTO d3 VALUES (4);
  END;
END$$;
SQL
is($n[0]->sql("SELECT to_regclass('d4'), sum(id) FROM (TABLE d1 UNION ALL TABLE d2 UNION ALL TABLE d3) d"), '|10', 'DO with an exception handler');
equal('DO');
$n[1]->sql('CREATE FUNCTION mig() RETURNS int LANGUAGE plpgsql AS $$BEGIN CREATE TABLE f (id int PRIMARY KEY); INSERT INTO f VALUES (1); ALTER TABLE f ADD x int DEFAULT 4; RETURN (SELECT x FROM f); END$$');
is($n[1]->sql('SELECT mig()'), '4', 'a function');
$n[1]->sql('DROP FUNCTION mig()');
equal('a function');
$n[2]->sql('CREATE TABLE i1 (id int PRIMARY KEY) \; INSERT INTO i1 VALUES (1) \; CREATE TABLE i2 (id int PRIMARY KEY)');
is($n[2]->sql('SELECT count(*) FROM i1, paxos.tables t JOIN paxos.tables u ON t.table_id / 65536 = u.table_id / 65536 WHERE t.relid = $$i1$$::regclass AND u.relid = $$i2$$::regclass'),
	'1', 'several statements in one string: one slot');
equal('one string');

# Nothing of it, or a part.
$n[0]->fails('BEGIN; CREATE TABLE never (id int PRIMARY KEY); INSERT INTO never VALUES (1); ALTER TABLE i1 ADD id int; COMMIT', '42701', qr/already exists/, 'an error');
is($n[0]->sql("BEGIN; CREATE TABLE never (id int PRIMARY KEY); ROLLBACK; SELECT to_regclass('never')"), '', 'ROLLBACK');
migrates($n[0], <<'SQL', "SELECT to_regclass('never'), * FROM i1 ORDER BY id", "|1\n|2", 'only a savepoint that is rolled back has definitions');
SAVEPOINT a;
CREATE TABLE never (id int PRIMARY KEY);
INSERT INTO never VALUES (1);
LOCK TABLE never IN SHARE MODE;
ALTER TABLE i1 ADD a int;
INSERT INTO i1 VALUES (3, 3);
ROLLBACK TO a;
INSERT INTO i1 VALUES (2)
SQL
migrates($n[0], <<'SQL', "TABLE i3", "2", 'the number of a table that is gone is another one\'s');
SAVEPOINT a;
CREATE TABLE never (id int PRIMARY KEY, a int UNIQUE);
INSERT INTO never VALUES (1, 1);
ROLLBACK TO a;
CREATE TABLE i3 (id int PRIMARY KEY);
INSERT INTO i3 VALUES (2)
SQL
migrates($n[1], <<'SQL', "TABLE i3", "10", 'rows of before a savepoint, when its definitions are gone');
UPDATE i3 SET id = 10;
SAVEPOINT a;
ALTER TABLE i3 RENAME id TO di;
INSERT INTO i3 VALUES (7);
DELETE FROM i3 WHERE di = 7;
ALTER TABLE i3 DROP CONSTRAINT i3_pkey;
ALTER TABLE i3 ADD other int PRIMARY KEY DEFAULT 1;
INSERT INTO i3 VALUES (8, 2);
ROLLBACK TO a
SQL

# ---- beside others, with local locks and reads, so that nobody waits for the other ----

$_->sql('ALTER DATABASE postgres SET paxos.row_locks = local; ALTER DATABASE postgres SET paxos.read_consistency = local') for @n;

# A node that does not apply what the others do: what is decided meanwhile is above the base of
# what it proposes.
sub behind
{
	my ($n, $other, $decided, $session) = @_;
	my $learner = $n->worker_pid('learner');
	PaxosCluster::stand_still($learner);
	$other->sql($decided);
	my $applied = $other->sql('SELECT applied FROM paxos.status');
	$session->ask('COMMIT');
	$other->await_commands($applied);
	kill 'CONT', $learner;
	return $session->answer;
}

# By an error, or with its session.
sub is_ended
{
	my ($session, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $answer = $session->end;
	ok($answer =~ /40001/ || !$session->alive, $name) or diag($answer);
	return;
}

# All definitions have a key in common: a type that the new table uses is dropped first.
my $all = q(SET paxos.ddl = 'all');
my @s = map { $_->session } @n;
$_->query($all) for @s;
$n[0]->sql("$all; CREATE TYPE fruit AS ENUM ('apple')");
$c->await_equal;
$s[1]->query($_) for 'BEGIN', 'CREATE TABLE basket (id int PRIMARY KEY, f fruit)', q(INSERT INTO basket VALUES (1, 'apple'));
like(behind($n[1], $n[0], "$all; DROP TYPE fruit", $s[1]), qr/40001/, 'a type that is dropped on the way');
is($n[1]->sql("SELECT to_regclass('basket')"), '', 'and no node has the table');
equal('a type dropped on the way');

# What nobody has touched between the two COMMITs does not matter.
$s[1]->query($_) for 'BEGIN', 'CREATE TABLE basket (id int PRIMARY KEY)';
$n[0]->sql('CREATE TABLE elsewhere (id int PRIMARY KEY)');
$c->await_equal;
is($s[1]->query('COMMIT'), '', 'another definition before the COMMIT is in nobody\'s way');

# Rows that a definition was tried on, changed on the way: by somebody who has waited for a table
# whose holder's node has not been heard for a while.
$s[1]->query($_) for 'BEGIN', 'ALTER TABLE basket ADD CHECK (id < 5)';
like(behind($n[1], $n[0], 'INSERT INTO basket VALUES (7)', $s[1]), qr/4000[13]/, 'a row that the new constraint forbids, on the way');
is($n[1]->sql('TABLE basket'), '7', 'the row is there');
equal('rows on the way');

# What a definition refers to is locked: a DROP that is applied here ends the transaction.
$n[0]->sql("$all; CREATE TYPE fruit AS ENUM ('apple')");
$c->await_equal;
$s[2]->query($_) for 'BEGIN', 'CREATE TABLE bowl (id int PRIMARY KEY, f fruit)';
$n[0]->sql("$all; DROP TYPE fruit");
$c->await_equal;
is_ended($s[2], 'a type that is dropped before the COMMIT');
equal('a type dropped before');

# Changes that need no lock of what it refers to, and end nobody.
$_->sql('CREATE ROLE clerk') for @n;
$n[0]->sql("$all; $_") for 'CREATE SCHEMA room', 'GRANT ALL ON SCHEMA room TO clerk', 'CREATE TABLE room.seen (id int PRIMARY KEY)';
for (
	[ 'CREATE TABLE room.mine (id int PRIMARY KEY)', 'REVOKE ALL ON SCHEMA room FROM clerk', 'clerk' ],
	[ 'CREATE VIEW room.v AS SELECT id FROM room.seen', 'CREATE INDEX ON room.seen (id)', 'postgres' ])
{
	my ($mine, $other, $role) = @$_;
	$c->await_equal;
	my $s = $n[2]->session;
	$s->query($_) for $all, "SET ROLE $role", 'BEGIN', $mine;
	$n[0]->sql("$all; $other");
	$c->await_equal;
	like($s->query('COMMIT'), qr/40001/, "$other before the COMMIT of $mine");
	equal($other);
}

# One name on two nodes.
$s[2] = $n[2]->session;
$s[2]->query($_) for 'BEGIN', 'CREATE TABLE bowl (id int PRIMARY KEY)';
$n[0]->sql('CREATE TABLE bowl (id int PRIMARY KEY, a int)');
$c->await_equal;
is_ended($s[2], 'the name is taken');
equal('one name on two nodes');

# A row of the catalogs has no lock that the learner could look for.
$s[2] = $n[2]->session;
$s[2]->query($_) for 'BEGIN', 'GRANT SELECT ON bowl TO PUBLIC';
$n[0]->sql('GRANT INSERT ON bowl TO PUBLIC');
$c->await_equal;
is($n[2]->sql("SELECT relacl::text ~ '=a/' FROM pg_class WHERE relname = 'bowl'"), 't', 'a GRANT beside an open one is applied');
is_ended($s[2], 'whose transaction is ended');
equal('two GRANTs');

# ---- the origin, gone between the decision and its commit ----

$_->sql('ALTER DATABASE postgres RESET paxos.row_locks; ALTER DATABASE postgres RESET paxos.read_consistency') for @n;
$n[0]->sql("CREATE TABLE old (id int PRIMARY KEY, a text); INSERT INTO old SELECT i, i::text FROM generate_series(1, 50) i");
for my $how ('session', 'server')
{
	$c->await_equal;
	my $s = $n[2]->session;
	$s->query($_)
	  for 'BEGIN', "CREATE TABLE after_$how (id serial PRIMARY KEY, a text)", "INSERT INTO after_$how (a) VALUES ('x')", "UPDATE old SET a = a || 'u'",
	  "ALTER TABLE old ADD $how int", "UPDATE old SET $how = id", "ALTER TABLE old ALTER $how SET NOT NULL", "CREATE INDEX ON old ($how)";
	my $learner = $n[2]->worker_pid('learner');
	PaxosCluster::stand_still($learner);
	$s->ask('COMMIT');
	$n[0]->poll_sql("SELECT to_regclass('after_$how') IS NOT NULL");
	if ($how eq 'server')
	{
		$n[2]->kill9;
		$n[2]->start;
	}
	else
	{
		kill 'TERM', $s->{pid};
		PaxosCluster::poll('the session is gone', sub { return !kill 0, $s->{pid} });
		kill 'CONT', $learner;
	}
	$s->answer;
	$n[2]->poll_sql("SELECT to_regclass('after_$how') IS NOT NULL");
	is($n[2]->sql("SELECT (SELECT count(*) FROM after_$how), (SELECT count(*) FROM old WHERE $how = id AND a LIKE '%u')"), '1|50', "the $how is gone: applied from the log");
	equal("without the $how");
}

PaxosSchema::same_after_snapshot($c);
done_testing();
