# A transaction commits after a statement has failed while it was sending parts of the write set.
# With paxos.row_locks = local, so that the first wait of DDL is that for a part.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.row_locks = local");
my ($n1, $n2) = $c->nodes;
$n1->sql("CREATE TABLE $_ (id int PRIMARY KEY, v text) USING paxos") for 't', 'u';
$c->await_equal;
my $s = $n1->session;
$s->query('SET paxos.read_consistency = local');
my $alter = 'ALTER TABLE u ADD w int';

# The first statement sends the earlier rows, and the second a part that holds its table.
for my $ddl ('CREATE TABLE other (id int PRIMARY KEY) USING paxos', $alter)
{
	for my $worker ('proposer', 'learner')
	{
		$n1->sql('TRUNCATE t');
		$s->query('BEGIN; CREATE TABLE first (id int PRIMARY KEY) USING paxos; DROP TABLE first');
		$s->query("INSERT INTO t SELECT generate_series(1, 20), repeat('x', 100000); SAVEPOINT s");
		my $pid = $n1->worker_pid($worker);
		PaxosCluster::stand_still($pid);
		$s->ask($ddl);
		$n1->poll_sql(
			"SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $s->{pid}");
		$n1->sql("SELECT pg_cancel_backend($s->{pid})");
		like($s->answer, qr/57014/x, "canceled while it waits for the $worker: $ddl");
		kill 'CONT', $pid;
		is($s->query('ROLLBACK TO s; COMMIT'), '', '... the transaction commits');
		is($n2->sql_after_barrier('SELECT count(*) FROM t'), 20, '... with all rows');
	}
}

my $holder = $n2->session;
$holder->query("BEGIN; $alter");
$s->query('BEGIN; INSERT INTO t VALUES (0); SAVEPOINT s');
like($s->query($alter), qr/40001/x, 'the first part is refused');
is($s->query('ROLLBACK TO s; COMMIT'), '', '... the transaction commits');
$holder->query('ROLLBACK');
done_testing;
