# Transactions with definitions that are too large for one command of the log: rows in front of a
# definition and behind it, and hundreds of definitions.
#
# Fails without each of these:
#	numbers are put in behind the verdict in parts, too (paxos_number_set)
#	a part may name a table that its set has dropped ("a table that makes room for another")
# Takes long.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "max_locks_per_transaction = 1024\n");
$c->await_leader;
my @n = $c->nodes;
$_->sql("ALTER DATABASE postgres SET default_table_access_method = paxos") for @n;

sub migrates
{
	my ($n, $sql, $query, $expected, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$n->sql("BEGIN;\n$sql;\nCOMMIT");
	$c->await_equal;
	is($_->sql($query), $expected, "$name, on node $_->{number}") for @n;
	return;
}

# More than 512 kB, and more than 16384 rows: what is captured goes to a file, what is sent in parts.
my $filled = q{SELECT count(*), sum(id), sum(twice), sum(length(a)) FROM big};
migrates($n[0], <<'SQL', $filled, '40000|800020000|1600040000|4000000', 'rows in front of definitions');
CREATE TABLE big (id int PRIMARY KEY, a text);
INSERT INTO big SELECT i, repeat('x', 100) FROM generate_series(1, 40000) i;
ALTER TABLE big ADD twice int;
UPDATE big SET twice = 2 * id;
ALTER TABLE big ALTER twice SET NOT NULL;
CREATE UNIQUE INDEX ON big (twice)
SQL
migrates($n[1], <<'SQL', $filled, '20000|200010000|20000|2000010', 'a table that was there, with savepoints');
DELETE FROM big WHERE id > 20000;
SAVEPOINT a;
UPDATE big SET a = 'gone';
ALTER TABLE big RENAME twice TO thrice;
UPDATE big SET thrice = -id;
ROLLBACK TO a;
ALTER TABLE big DROP CONSTRAINT big_pkey;
ALTER TABLE big ADD PRIMARY KEY (twice);
ALTER TABLE big ADD one int DEFAULT 1;
UPDATE big SET a = a || 'y' WHERE id <= 10;
DROP INDEX big_twice_idx;
ALTER TABLE big DROP twice;
ALTER TABLE big RENAME one TO twice;
ALTER TABLE big ADD PRIMARY KEY (id)
SQL
$n[0]->sql('CREATE TABLE former (id int PRIMARY KEY, a text)');
$n[2]->sql('SELECT paxos_barrier()');
migrates($n[2], <<'SQL', 'SELECT count(*), sum(id) FROM latter', '23000|195508500', 'a table that makes room for another');
INSERT INTO former SELECT -i, repeat('x', 100) FROM generate_series(1, 3000) i;
CREATE TABLE latter (id int PRIMARY KEY);
INSERT INTO latter SELECT id FROM former;
DROP TABLE former;
INSERT INTO latter SELECT generate_series(1, 20000)
SQL
$n[0]->poll_sql('SELECT count(*) = 0 FROM paxos.set_part');
pass('no part is left');

# What others change on the way is seen, though it stands in parts.
my $s = $n[1]->session;
$s->query($_) for 'BEGIN', 'CREATE TABLE late (id int PRIMARY KEY)', 'INSERT INTO late SELECT generate_series(1, 30000)', 'ALTER TABLE late ADD a int';
$s->ask('UPDATE late SET a = id; COMMIT');
$n[0]->sql('CREATE TABLE first (id int PRIMARY KEY)');
like($s->answer, qr/^(|.*40001.*)$/s, 'committed, or told to try again');
$c->await_equal;

# Hundreds of definitions, more than a command has room for.
my $many = join ";\n", map { my $t = sprintf 'many_%03d', $_; ("CREATE TABLE $t (id int PRIMARY KEY, a text CHECK (a <> '" . 'x' x 1500 . "'))", "INSERT INTO $t VALUES ($_, 'a')", "ALTER TABLE $t ADD b int DEFAULT $_") } 1 .. 250;
migrates($n[2], $many, q{SELECT count(*), count(DISTINCT t.table_id / 65536), (SELECT b FROM many_250) FROM paxos.tables t JOIN pg_class c ON c.oid = t.relid WHERE relname LIKE 'many%'}, '250|1|250', 'hundreds of definitions at one slot');
$n[0]->sql('INSERT INTO many_007 VALUES (8, $$b$$)');
$c->same_everywhere('SELECT count(*), sum(b) FROM many_007', 'they are tables like any');

done_testing();
