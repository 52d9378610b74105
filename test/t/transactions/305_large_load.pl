# A load of more new rows than a transaction keeps in memory: from some row on they are captured straight into
# files (writeset/changed_rows.c).  The set must have all that it would have otherwise.
#
# Fails without each of these:
#	the keys of such rows are captured ("the set depends on every key")
#	a table whose first row comes so late is one of the set ("a second table")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $rows = 40_000;
my $c = PaxosCluster->new(nodes => 3);
my $origin = $c->await_followers;
my ($other) = grep { $_ != $origin } $c->nodes;
$origin->sql($_)
  for 'CREATE TABLE large (id int PRIMARY KEY, u int UNIQUE) USING paxos', 'CREATE TABLE small (id int PRIMARY KEY) USING paxos',
  'INSERT INTO small VALUES (0)';
$c->await_equal;
my $load = "INSERT INTO large SELECT i, -i FROM generate_series(1, $rows) i";

# Parts go when their set is applied.  A session that cannot make way keeps them there, to be counted.
my $holder = $other->session;
my $pid = $holder->query('SELECT pg_backend_pid()');
$holder->query('BEGIN; SET paxos.row_locks = local; LOCK TABLE large IN SHARE MODE');
PaxosCluster::stand_still($pid);
$origin->sql($load);
my $slot = $origin->sql('SELECT paxos_barrier()');
$other->poll_sql("SELECT applied = $slot - 1 FROM paxos.status");
is($other->sql('SELECT sum(keys) FROM paxos.set_part WHERE keys > 0'), 2 * $rows, 'the set depends on every key');
kill 'CONT', $pid;
$holder->close;
is($c->same_everywhere('SELECT count(*) FROM large', 'the load'), $rows, 'has all rows');

sub transaction
{
	my ($name, $expected, @statements) = @_;
	$origin->sql('TRUNCATE large, small');
	$origin->sql(join '; ', 'BEGIN', $load, @statements, 'COMMIT');
	is($c->same_everywhere('SELECT count(*), sum(u) FILTER (WHERE u > 0), (SELECT count(*) FROM small) FROM large', "$name: all agree"), $expected, $name);
	return;
}
transaction('a second table', "$rows||2", 'INSERT INTO small VALUES (1), (2)');
transaction('rows that are rolled back', ($rows + 1) . '|7|0',
	'SAVEPOINT a', 'INSERT INTO large VALUES (0, 5), (-1, 6)', 'INSERT INTO small VALUES (1)', 'ROLLBACK TO a', 'INSERT INTO large VALUES (0, 7)');
transaction('rows that are changed again', ($rows - 1) . '|9|0', "DELETE FROM large WHERE id = $rows", "UPDATE large SET u = 9 WHERE id = $rows - 1");
done_testing;
