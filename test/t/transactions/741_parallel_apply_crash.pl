# Whichever process fails while a transaction is applied before its slot, the nodes end up equal, and no worker,
# lock or held table remains.
#
# Fails without this:
#	a worker ends when its origin is silent (is_abandoned)
use strict;
use warnings;
use PaxosCluster;
use PaxosParallel;
use Test::More;

my $c = parallel_cluster();
my ($n1, $n2, $n3) = $c->nodes;
my $update = "BEGIN; UPDATE big SET a = a + 1; COMMENT ON TABLE small IS 'gate'; COMMIT";
my $commits = 0;

sub has_committed
{
	my ($s, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	gate($c, 'open');
	is($s->answer, '', "$name: the transaction commits") if $s;
	nothing_left($c, $name);
	is($n2->sql('SELECT a - 1 FROM big WHERE id = 1'), ++$commits, "$name: once");
	return;
}

my $s = stalled($c, $update);
$_->sql('SELECT pg_terminate_backend(' . worker_of($_) . ', 60000)') for $n2, $n3;
has_committed($s, 'workers are terminated, one ready and one at work');

$s = stalled($c, $update);
$n2->sql('SELECT pg_terminate_backend(' . $n2->worker_pid('learner') . ')');
PaxosCluster::poll('the worker ends with its learner', sub { worker_of($n2) eq '' });
has_committed($s, 'the learner is restarted');

# The learner offers the turn to a worker that will never take it.
$s = stalled($c, $update);
my $worker = worker_of($n2);
PaxosCluster::stand_still($worker);
gate($c, 'open');
$n2->poll_sql('SELECT state FROM paxos.parallel_apply', 'committing');
is($s->answer, '', 'the other nodes do not wait for that');
$n2->kill9;
$n2->start;
has_committed(undef, 'a node crashes in the turn');

# A node whose worker is late finishes at the slot.  Its silence makes the origin go on.
$s = stalled($c, $update);
my $mail = $n3->sql("SELECT pid FROM pg_stat_activity WHERE application_name LIKE 'paxos mail%' AND query LIKE '%deliver_messages%'");
PaxosCluster::stand_still(split /\n/, $mail);
is($s->answer, '', 'a silent node is not waited for');
kill 'CONT', split /\n/, $mail;
my $from = $n3->log_size;
has_committed(undef, 'a worker is late');
like($n3->log_since($from), qr/parallel apply: committed/, 'it has kept its work');

# No worker is free.
$n2->conf('max_worker_processes = 4');
$n2->restart;
$c->await_equal;
$n1->poll_sql('SELECT bool_and(connected) FROM paxos.members');
$from = $n2->log_size;
$n1->sql($update);
has_committed(undef, 'no worker is free');
like($n2->log_since($from), qr/no background worker is free/, 'the log says so');
$n2->conf('max_worker_processes = 8');
$n2->restart;
$c->await_equal;
$n1->poll_sql('SELECT bool_and(connected) FROM paxos.members');

# The origin fails before it has proposed.
$s = stalled($c, 'CREATE INDEX big_a ON big (a)');
$n1->sql("SELECT pg_terminate_backend($s->{pid})");
nothing_left($c, 'the session is terminated');

$s = stalled($c, 'ALTER TABLE big ALTER a TYPE bigint');
$n1->kill9;
is($n2->sql("SET statement_timeout = '60s'; SELECT pg_typeof(a) FROM big LIMIT 1"), 'integer', 'a worker releases its locks when its origin has crashed');
gate($c, 'open');
$n1->start;
$n1->sql('UPDATE small SET n = 1 WHERE id = 1');
nothing_left($c, 'the origin has crashed');
is($n2->sql("UPDATE big SET a = 0 WHERE id = 1 RETURNING a; SELECT to_regclass('big_a') IS NULL"), "0\nt", 'the table is free, and unchanged');

done_testing();
