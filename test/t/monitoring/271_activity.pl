# paxos.activity: each kind of wait, brought about on purpose, is shown with its session, and no more
# when it is over, however it ends.  Others see their own sessions only.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

# Under a lease, a read would not wait for a leader that has only just failed.
my $c = PaxosCluster->new(nodes => 3, conf => "paxos.yield_timeout = '60s'\npaxos.lease_reads = off");
my $leader = $c->await_followers;
my ($n, $other) = grep { $_ != $leader } $c->nodes;
$n->sql("CREATE TABLE t (id int PRIMARY KEY, v int) USING paxos; CREATE ROLE anybody LOGIN; CREATE ROLE watcher LOGIN IN ROLE pg_monitor");
$n->sql("INSERT INTO t SELECT i, 0 FROM generate_series(1, 10) i");
$c->await_equal;

my $s = $n->session;
my $begun;
sub waits
{
	my ($statement, $for, $detail) = @_;
	$begun = $n->sql('SELECT now()');
	$s->ask($statement);
	$n->poll_sql("SELECT count(*) FROM paxos.activity WHERE pid = $s->{pid} AND waits_for = '$for'", 1);
	my $row = $n->sql("SELECT coalesce(detail, ''), since >= '$begun' AND since <= now() FROM paxos.activity JOIN pg_stat_activity USING (pid) WHERE pid = $s->{pid}", user => 'watcher');
	like($row, qr/^$detail\|t$/, "$for: $statement");
	return;
}
sub over { my ($name) = @_; return $n->poll_sql("SELECT count(*) FROM paxos.activity WHERE pid = $s->{pid}", 0) && pass($name) }

# ---- for others -------------------------------------------------------------------------------------
waits("SELECT paxos_wait('t', 9000000000000)", 'change', 't');
is($n->sql('SELECT count(*) FROM paxos.activity', user => 'anybody'), 0, 'it is nobody else\'s business');
$n->sql("SELECT pg_cancel_backend($s->{pid})");
over('cancelled, it waits no more');
$s->answer;

my $holder = $other->session;
my $token = $holder->query("SELECT paxos_lock('x')");
waits("SELECT paxos_lock('x')", 'lock', 'token \d+');
$holder->query("SELECT paxos_unlock($token)");
over('it has the lock');
$s->answer;
$holder->close;

my $migration = $other->session;
$migration->query($_) for 'SET paxos.row_locks = local', 'BEGIN', 'ALTER TABLE t ADD COLUMN w int';
waits('UPDATE t SET v = 1 WHERE id = 1', 'held table', '');
$migration->query('COMMIT');
over('the table is free');
$s->answer;
$migration->close;

# ---- for the cluster ----------------------------------------------------------------------------------
$n->held_back(sub {
	waits('UPDATE t SET v = 2 WHERE id = 1', 'learner', '');
	$s = $n->session;
	$leader->sql('UPDATE t SET v = 3 WHERE id = 2');
	waits("SELECT v FROM t WHERE id = 2", 'learner', 'slot \d+ must be applied; this node is at slot \d+');
});
over('both have been applied');
$s->answer;

# A transaction has its turn, for half of paxos.yield_timeout, and takes none: its session stands still.
$s->query('SET paxos.read_consistency = local');
$n->held_back(sub {
	$s->query($_) for 'BEGIN', 'UPDATE t SET v = v + 1 WHERE id > 8';
	waits('COMMIT', 'learner', '');
	PaxosCluster::stand_still($s->{pid});
});
$n->poll_sql("SELECT waits_for FROM paxos.activity WHERE pid = $s->{pid}", 'turn');
pass('turn: COMMIT');
kill 'CONT', $s->{pid};
over('it has committed, or knows that it does not know');
$s->answer;

$_->kill9 for $other, $leader;    # in this order, or the two followers could elect one
waits('UPDATE t SET v = 4 WHERE id = 1', 'leader', 'This node knows of no leader: .*');
my $first = $s;
$s = $n->session;
waits("SELECT v FROM t WHERE id = 1", 'leader', '.*');
is($n->sql("SELECT count(*) FROM paxos.activity JOIN pg_stat_activity USING (pid) WHERE backend_type = 'client backend'"), 2, 'all who wait are shown');
$_->start for $leader, $other;
over('there is a majority again');

done_testing;
