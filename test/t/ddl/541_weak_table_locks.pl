# DDL whose lock mode admits readers or writers in PostgreSQL admits them here (src/features/table_locks/ddl_locks.c).
# DDL and writers on all nodes at once get no 40001 (src/commit/writeset/propose.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosLocks;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n1, $n2, $n3) = my @n = $c->nodes;
my ($s1, $s2, $s3) = my @s = map { $_->session } @n;

$n1->sql('CREATE TABLE p (id int PRIMARY KEY) USING paxos; INSERT INTO p VALUES (1)');
$n1->sql('CREATE TABLE t (id serial PRIMARY KEY, n int, p int) USING paxos; INSERT INTO t VALUES (0, 1, 1)');
$n1->sql('CREATE TABLE log (day int, p int REFERENCES p) PARTITION BY LIST (day) USING paxos');

for my $scope (qw(local cluster))
{
	$_->query("SET paxos.row_locks = $scope; SET lock_timeout = '20s'") for @s;
	$n1->sql("ALTER TABLE t ADD CONSTRAINT c_$scope CHECK (n > 0) NOT VALID");
	$n1->sql("ALTER TABLE t ADD CONSTRAINT f_$scope FOREIGN KEY (p) REFERENCES p NOT VALID");
	$n1->sql("CREATE INDEX i_$scope ON t (n)");
	$c->await_equal;

	my $run = sub {
		my ($work, @statements) = @_;
		for my $statement (@statements)
		{
			$s2->query("BEGIN; $work");
			is($s1->query($statement), '', "$scope: $statement");
			$n2->sql('SELECT paxos_barrier()');
			is($s2->query('SELECT count(*) FROM t WHERE id = 0; COMMIT'), 1, 'the transaction goes on');
		}
	};
	$run->(
		'UPDATE t SET n = n + 1 WHERE id = 0; SELECT FROM p FOR KEY SHARE',
		"ALTER TABLE t VALIDATE CONSTRAINT c_$scope",
		"ALTER TABLE t VALIDATE CONSTRAINT f_$scope",
		'ALTER TABLE t SET (autovacuum_vacuum_scale_factor = 0.05)',
		'BEGIN; ALTER TABLE t ALTER n SET STATISTICS 500; COMMIT',
		"ALTER INDEX i_$scope SET (fillfactor = 80)",
		"ALTER INDEX i_$scope RENAME TO j_$scope");
	$run->(
		'SELECT count(*) FROM t, p WHERE t.id = 0',
		"CREATE INDEX k_$scope ON t (p)",
		'ALTER TABLE t DISABLE TRIGGER USER',
		"ALTER TABLE t ADD CONSTRAINT g_$scope FOREIGN KEY (p) REFERENCES p",
		"CREATE TABLE child_$scope (id int PRIMARY KEY REFERENCES t) USING paxos",
		"CREATE TABLE dropped PARTITION OF log FOR VALUES IN (1)",
		'DROP TABLE dropped',
		"CREATE TABLE detached_$scope PARTITION OF log FOR VALUES IN (1)",
		"ALTER TABLE log DETACH PARTITION detached_$scope");
	$run->("SELECT nextval('t_id_seq')", "ALTER TABLE t ADD a_$scope int");
}

$s2->query('BEGIN; UPDATE t SET n = 1');
$s1->ask('CREATE INDEX ON t (n, p)');
await_lock($n2, 't', 'ShareLock', 0);
is($n3->sql("SET lock_timeout = '20s'; SELECT count(*) FROM t"), 1, 'CREATE INDEX admits readers while it waits');
is($s2->query('COMMIT') . $s1->answer, '', 'and waits for a writer');

# Both commits are in the log before either node has applied the other's.
sub commit_together
{
	my ($first, $second) = @_;
	$c->await_equal;
	$s1->query("BEGIN; $first");
	$s2->query("BEGIN; $second");
	$c->await_equal;
	$n2->held_back(sub {
		$s1->query('COMMIT');
		$s2->ask('COMMIT');
		$n2->poll_sql("SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $s2->{pid}");
	});
	return $s2->answer;
}
my $statistics = 'ALTER TABLE t ALTER n SET STATISTICS 10';
is(commit_together('ALTER TABLE p ADD x int', 'ALTER TABLE child_local ADD x int'), '', 'DDL beside DDL');
is(commit_together($statistics, 'UPDATE t SET n = 2'), '', 'a writer beside DDL');
is(commit_together('UPDATE t SET n = 3', $statistics), '', 'DDL beside a writer');

# Migrations from all nodes, while each node writes its own rows.
$n1->sql('CREATE TABLE busy (id int PRIMARY KEY, n int) USING paxos');
$n1->sql('INSERT INTO busy SELECT g, 0 FROM generate_series(1, 6) g');
$c->await_equal;
my @writers = map { $_->session } @n;
my ($writes, $rounds) = (150, 4);
for my $i (1 .. 3)
{
	$writers[ $i - 1 ]->ask("UPDATE busy SET n = n + 1 WHERE id = $i; BEGIN; UPDATE busy SET n = n + 1 WHERE id = $i + 3; COMMIT;\n" x $writes);
	$s[ $i - 1 ]->ask(join '', map {
		"ALTER TABLE busy ADD c${i}_$_ int; BEGIN; CREATE INDEX i${i}_$_ ON busy (c${i}_$_); COMMIT;\n"
		  . "BEGIN; LOCK busy IN SHARE MODE; COMMIT; ALTER TABLE busy ALTER n SET STATISTICS $_;\n"
		  . "BEGIN; ALTER TABLE busy DROP c${i}_$_; COMMIT;\n"
	} 1 .. $rounds);
}
is($_->answer, '', 'no statement fails') for @s, @writers;
$c->await_equal;
is($_->sql('SELECT sum(n) FROM busy'), 6 * $writes, 'no write is lost') for @n;

done_testing();
