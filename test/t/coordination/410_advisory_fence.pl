# What a connection writes while it holds an advisory lock takes effect before the next holder gets
# the lock, or never: for every kind of write and of lock.
#
# Fails without each of these:
#	the lease in the header of a command (apply/command.c) ("single-row", "paxos_cas()", "DDL", "setval()")
#	the key of the lease in a write set (paxos_advisory_fence_add_key) ("several rows", "block")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

# On a node that is half an election timeout behind, DDL would wait before it is sent.
my $c = PaxosCluster->new(nodes => 3, conf => "paxos.election_timeout = '30s'");
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql($_)
  for 'CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos',
  'INSERT INTO t SELECT i, 0 FROM generate_series(1, 20) i',
  'CREATE TABLE numbered (id serial PRIMARY KEY) USING paxos',
  'SET paxos.sequences = interleaved; CREATE TABLE spread (id serial PRIMARY KEY) USING paxos';
$c->await_equal;

my $key = 0;
my $unchanged = 'SELECT count(*) = 20 AND sum(n) = 0 FROM t';
my $request = '7b1f6a52-0c3e-4d8a-9b57-2f4e6c8a1d30';
my $cas = qq{SELECT applied FROM paxos_cas('t', '{"id": 7}', '{"n": 0}', '{"n": 1}', }
  . "request_id => '$request')";

# A connection to node 1 loses its lock, and writes before node 1 has applied that.
sub write_late
{
	my ($name, $lock, $write, $check) = @_;
	my $holder = $n1->session;
	$key++;

	$holder->query('SET paxos.read_consistency = local');

	# The first write set after a restart would wait until the node has caught up.
	$holder->query('UPDATE t SET n = n WHERE id > 100');
	$holder->query("SET paxos.session_ttl = '1d'; SET paxos.statement_timeout = 0; $lock($key)");
	my $lease = $n2->sql_after_barrier(
		"SELECT session FROM paxos.locks WHERE name = 'pg_advisory_lock($key)'");
	$n1->held_back(
		sub {
			$n2->sql("SELECT paxos_session_close($lease)");
			$n2->poll_sql('SELECT count(*) = 0 FROM paxos.session');
			my $slot = $n2->sql('SELECT paxos_barrier()');
			$holder->ask($write);
			$n2->await_commands($slot);
		});
	like($holder->answer, qr/57P01/, "$name: the connection is terminated");
	is(join('', map { $_->sql_after_barrier($check // $unchanged) } $c->nodes),
		'ttt', "$name: no node has the write");
	return;
}

my $lock = 'SELECT pg_advisory_lock';

write_late('single-row', $lock, 'UPDATE t SET n = 1 WHERE id = 3');
write_late('VALUES, shared lock', "${lock}_shared", 'INSERT INTO t VALUES (21, 0), (22, 0)');
write_late('several rows', $lock, 'UPDATE t SET n = 1 WHERE id IN (4, 5)');
write_late('block', 'BEGIN; SELECT pg_advisory_xact_lock', 'DELETE FROM t WHERE id = 6; COMMIT');
write_late('paxos_cas()', $lock, $cas);
write_late('paxos_txn()', $lock,
	q{SELECT paxos_txn('[]', '[{"op": "delete", "table": "t", "key": {"id": 8}}]')});
# A cluster-wide table lock would wait for the learner.
write_late('DDL', "SET paxos.row_locks = local; $lock", 'CREATE INDEX late ON t (n)', "SELECT to_regclass('late') IS NULL");
write_late('setval()', $lock, "SELECT setval('numbered_id_seq', 100000)", 'SELECT last_value < 100000 FROM numbered_id_seq');
write_late('setval() of an interleaved sequence', $lock, "SELECT setval('spread_id_seq', 100000)",
	"SELECT last_value < 100000 OR inet_server_port() = $n1->{port} FROM spread_id_seq");

is($n2->sql($cas), 't', 'the request id of a fenced write can be used again');

# A holder that keeps its lease is not hindered, and single-row writes keep their fast path.
my $holder = $n1->session;
$holder->query("$lock(100)");
like($holder->query('EXPLAIN ANALYZE UPDATE t SET n = 1 WHERE id = 9'),
	qr/PaxosKeyed/, 'a single-row write under a lock takes the fast path');
is( $holder->query(
		'CREATE TABLE claim (s bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE) '
		  . 'USING paxos; BEGIN; DROP TABLE claim; COMMIT'),
	'',
	'a transaction that has locked paxos.session commits');

# The outcome of a write is unknown, and the holder unlocks.
$n1->held_back(
	sub {
		$holder->ask('UPDATE t SET n = 5 WHERE id = 10');
		$n2->poll_sql('SELECT n = 5 FROM t WHERE id = 10');
		$n1->sql("SELECT pg_cancel_backend($holder->{pid})");
		like($holder->answer, qr/40003/, 'a write has an unknown outcome');
		$holder->query('SELECT pg_advisory_unlock(100)');
	});
is($n3->sql("$lock(100); SELECT n FROM t WHERE id = 10"), "\n5", 'the next holder sees it');
$c->await_equal;
done_testing;
