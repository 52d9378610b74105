# A learner carries a slot out while it is being decided (learner/ahead.c).  Nothing of that shows unless
# this very value is chosen.  The leader has no majority meanwhile, so locks and reads are local.
#
# Fails without each of these:
#	the value that is chosen is compared ("another value is chosen: the work is rolled back")
#	the learner ends no session for it ("a session in the way stays")
#	it waits for a while only ("the rows are given back")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.trace = roles\npaxos.row_locks = local\npaxos.read_consistency = local");
$c->node(1)->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos', 'INSERT INTO t VALUES (1, 0)';
my $add = 'UPDATE t SET n = n + 1 WHERE id = 1';
my $at_work = "SELECT backend_xid IS NOT NULL FROM pg_stat_activity WHERE backend_type = 'paxos learner'";
my ($leader, @others, $logged);

sub patience
{
	my ($node, $seconds) = @_;
	$node->conf("paxos.election_timeout = '${seconds}s'");
	$node->reload;
	$node->poll_sql("SELECT setting::int / 1000 FROM pg_settings WHERE name = 'paxos.election_timeout'", $seconds);
	return;
}

# The leader is alone, and does not know it for so many seconds.  Its learner has had no reason to pause.
sub leave_alone
{
	my ($seconds) = @_;
	$_->start for grep { !$_->{running} } $c->nodes;
	$leader = $c->await_followers;
	@others = grep { $_ != $leader } $c->nodes;
	$leader->sql('SELECT pg_terminate_backend(' . $leader->worker_pid('learner') . ', 60000)');
	$leader->sql('SELECT paxos_barrier()');
	$leader->sql("SELECT paxos_kv_put('the learner is back', '1')");
	$c->await_equal;
	patience($leader, $seconds);
	$leader->await_log_table;
	$_->kill9 for @others;
	$logged = $leader->log_size;
	return;
}

sub rolled_back
{
	my ($why) = @_;
	return PaxosCluster::poll("rolled back: $why", sub { $leader->log_since($logged) =~ /applied ahead, and is rolled back: $why/ });
}

sub all_have
{
	my ($write, $n, $name) = @_;
	$_->start for grep { !$_->{running} } $c->nodes;
	ok($leader->finish_sql($write)->{ok}, "$name: the write succeeds");
	is($c->same_everywhere('SELECT n FROM t', "$name: all agree"), $n, "$name: it has taken effect once");
	patience($leader, 1);
	return;
}

# ---- it is chosen ----
leave_alone(60);
my $write = $leader->start_sql($add);
$leader->poll_sql($at_work);
is($leader->sql('SELECT n, (SELECT applied = chosen FROM paxos.status) FROM t'), '0|t', 'the learner is ahead, and nobody sees it');
all_have($write, 1, 'chosen');
unlike($leader->log_since($logged), qr/rolled back: another/, 'it was this value');

# ---- another value is chosen ----
leave_alone(60);
my $slot = $leader->sql('SELECT chosen + 1 FROM paxos.status');
$write = $leader->start_sql($add);
$leader->poll_sql($at_work);
my $learner = $leader->worker_pid('learner');
PaxosCluster::stand_still($learner);
$leader->sigstop;
$_->start for @others;
$others[0]->sql('UPDATE t SET n = n * 10 WHERE id = 1');
kill 'CONT', grep { $_ != $learner } $leader->pids;
$leader->poll_sql("SELECT chosen >= $slot FROM paxos.status");
$leader->sigcont;
ok(rolled_back('another value is chosen'), 'another value is chosen: the work is rolled back');
all_have($write, 11, 'overtaken');

# ---- a session is in the way ----
leave_alone(60);
my $holder = $leader->session;
is($holder->query('BEGIN; SELECT n FROM t FOR UPDATE'), 11, 'a session has the row');
$write = $leader->start_sql($add);
rolled_back('a session blocks replication');
is($holder->query('SELECT n FROM t'), 11, 'a session in the way stays, while nothing is chosen');
$_->start for @others;
all_have($write, 12, 'in the way');
like($holder->query('SELECT n FROM t'), qr/40001/, 'and then it makes way');
$holder->close;

# ---- no decision comes ----
leave_alone(20);
$write = $leader->start_sql($add);
$leader->poll_sql($at_work);
is($leader->sql('BEGIN; SELECT n FROM t FOR UPDATE; ROLLBACK'), 12, 'no decision comes: the rows are given back');
ok(rolled_back('it is not chosen yet'), 'and the log says why');
all_have($write, 13, 'late');
is($leader->sql('SELECT apply_retries FROM paxos.stats'), 0, 'none of this counts as trouble');
done_testing;
