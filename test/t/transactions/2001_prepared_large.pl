# A large prepared transaction blocks only the writers of its rows, while there is room for its row pins (src/core/px_pins.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "max_prepared_transactions = 8\n");
my ($n1, $n2) = $c->nodes;
$n1->sql(<<'SQL');
CREATE TABLE t (id int PRIMARY KEY, n int DEFAULT 0, u int UNIQUE, body text) USING paxos;
CREATE TABLE more (id int PRIMARY KEY) USING paxos;
INSERT INTO t (id, u) SELECT i, i FROM generate_series(1, 55010) i;
SQL

sub prepare
{
	my ($gid, $sql) = @_;
	$n1->sql("BEGIN; $sql; PREPARE TRANSACTION '$gid'");
	return $c->await_equal;
}

sub waits
{
	my ($sql, $gid) = @_;
	return $n2->fails("SET lock_timeout = 100; $sql", '55P03', qr/"$gid"/, "waits: $sql");
}

prepare('many', 'UPDATE t SET n = 1 WHERE id <= 50000');
prepare('deleted', 'DELETE FROM t WHERE id BETWEEN 50001 AND 55000');
prepare('wide', q{UPDATE t SET u = -1, body = (SELECT string_agg(md5(i::text), '') FROM generate_series(1, 32768) i) WHERE id = 55001});
prepare('small', 'UPDATE t SET n = 1 WHERE id = 55002');
prepare('no room', 'INSERT INTO more SELECT generate_series(1, 120000)');
is($n2->try("SET lock_timeout = '20s'; $_")->{err}, '', "no wait: $_")
  for 'UPDATE t SET n = n + 1 WHERE id = 55010', 'BEGIN; INSERT INTO t VALUES (0); DELETE FROM t WHERE id = 55009; COMMIT; DELETE FROM t WHERE id = 0',
  'SELECT FROM t WHERE id = 7 FOR KEY SHARE';
waits('UPDATE t SET n = -1 WHERE id = 50000', 'many');
waits('SELECT FROM t WHERE id = 7 FOR SHARE', 'many');
waits('SELECT FROM t WHERE id = 55000 FOR KEY SHARE', 'deleted');
waits('INSERT INTO t VALUES (-1, 0, -1)', 'wide');
waits(q{SELECT paxos_upsert('t', '{"id": 55001, "n": 5}')}, 'wide');
waits('ALTER TABLE t ADD other int', 'many');
waits('INSERT INTO more VALUES (0)', 'no room');

# The last one would now fit, but must keep the pins that it has on the other node.
$n1->sql(q{COMMIT PREPARED 'many'});
$c->await_equal;
$n2->restart;
$c->await_followers;
waits('INSERT INTO more VALUES (0)', 'no room');
waits('DELETE FROM t WHERE id = 50001', 'deleted');
is($n2->sql(q{SET lock_timeout = '20s'; UPDATE t SET n = n + 1 WHERE id = 1 RETURNING n}), 2, 'and other rows are free');

$n2->sql(q{COMMIT PREPARED 'small'; COMMIT PREPARED 'wide'; COMMIT PREPARED 'deleted'; ROLLBACK PREPARED 'no room'});
is($c->same_everywhere('SELECT count(*), sum(n), sum(length(body)) FROM t', 'the nodes agree'), '50009|50003|1048576', 'nothing is lost');
done_testing;
