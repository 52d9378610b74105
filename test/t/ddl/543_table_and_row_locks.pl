# Table locks on all nodes in a replicated database, where they meet row locks and linearizable reads.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n1, $n2, $n3) = my @n = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0)');
$n1->sql('CREATE TABLE log (id serial, k int) PARTITION BY LIST (k)');
$n1->sql('CREATE TABLE log1 PARTITION OF log FOR VALUES IN (1)');
$c->await_equal;
my ($s1, $s2, $s3) = my @s = map { $_->session } @n;

$s3->query('BEGIN; SELECT FROM log1');
for my $statement ('BEGIN; LOCK log', 'TRUNCATE log', 'ALTER TABLE log ADD a int', 'ALTER TABLE log DETACH PARTITION log1')
{
	like($s2->query("SET lock_timeout = '100ms'; $statement"), qr/55P03/, "$statement waits for a partition");
	$s2->query('ROLLBACK; RESET lock_timeout');
}
is($s3->query('COMMIT'), '', 'its reader goes on');

# Every node updates one row and reads it, while every node migrates.
my @writers = map { $_->session } @n;
my ($writes, $rounds) = (40, 3);
for my $i (1 .. 3)
{
	$writers[ $i - 1 ]->ask(join '', ("UPDATE t SET n = n + 1 WHERE id = 1; SELECT FROM t WHERE false;\n"
			  . "BEGIN; UPDATE t SET n = n + 1; INSERT INTO log (k) VALUES (1); COMMIT;\n") x $writes);
	$s[ $i - 1 ]->ask(join '', map {
		"ALTER TABLE t ADD c${i}_$_ int; TRUNCATE log; CREATE INDEX i${i}_$_ ON log (k);\n"
		  . "BEGIN; CREATE TABLE n${i}_$_ (id int PRIMARY KEY); ALTER TABLE t DROP c${i}_$_; COMMIT;\n"
		  . "BEGIN; LOCK t; UPDATE t SET n = n + 1; COMMIT;\n"
	} 1 .. $rounds);
}
is($_->answer, '', 'no statement fails') for @s, @writers;
is($_->sql('SELECT n FROM t'), 6 * $writes + 3 * $rounds, 'no write is lost') for @n;

done_testing();
