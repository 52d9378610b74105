# What the cluster has decided cannot fail on one node: where a transaction cannot be carried out, that
# node waits and says why, until somebody has mended it.  Passing it over would let nodes differ.
#
# Fails without either of these:
#	no error is the result of a write set (paxos_execute_error_is_result), nor is one run in a
#	  subtransaction of its own (paxos_execute_command) ("node 3 waits")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY, n int UNIQUE) USING paxos');
$c->await_equal;

my $id = 0;
for my $case (
	[ 'rows', 'INSERT INTO t VALUES (%1$d, -%1$d), (%1$d + 1, %1$d)' ],
	[ 'rows and a definition', 'ALTER TABLE t ADD c int DEFAULT 7; INSERT INTO t VALUES (%1$d, -%1$d), (%1$d + 1, %1$d)' ],
	[ 'a definition that looks at rows', 'INSERT INTO t VALUES (%1$d + 1, -%1$d); ALTER TABLE t ADD CHECK (n <> %1$d)' ])
{
	my ($name, $sql) = @$case;
	$id += 10;
	$n3->tamper('t', "INSERT INTO t VALUES ($id + 2, $id)");
	$n1->sql('BEGIN; ' . sprintf($sql, $id) . '; COMMIT');
	$n3->poll_sql('SELECT stuck FROM paxos.status');
	is($n3->sql("SET paxos.read_consistency = local; SELECT count(*) FROM t WHERE id = $id + 1"), 0, "$name: node 3 waits");
	like($n3->sql('SELECT stuck_why FROM paxos.status'), qr/duplicate key|violates|violated/, 'and says why');
	is($n2->sql("SELECT count(*) FROM t WHERE id = $id + 1"), 1, 'the others go on');
	$n3->tamper('t', "DELETE FROM t WHERE id = $id + 2");
	$c->await_equal;
	is($c->same_everywhere('SELECT string_agg(t::text, $$ $$ ORDER BY id) FROM t', "$name: the same everywhere, when it is mended") =~ /\(@{[$id + 1]},/ ? 1 : 0, 1, 'and nothing is missing');
}
done_testing;
