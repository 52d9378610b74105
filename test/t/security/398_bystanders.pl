# A session that ignores the learner's cancel does not get those of other roles terminated, and a role
# cannot keep the learner out with new sessions (src/log/session/blockers.c).  Locks are local, so that DDL does not wait for them.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => 'paxos.row_locks = local');
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN') for $c->nodes;
$n1->sql($_) for 'CREATE TABLE t (n int) USING paxos', 'GRANT SELECT ON t TO alice, bob';
$c->await_equal;

# Locks the table and keeps it locked, although it is canceled.
my $ignore = 'EXCEPTION WHEN query_canceled OR others THEN END';
my $stubborn = "DO 'BEGIN LOOP BEGIN LOCK t IN ACCESS SHARE MODE; LOOP BEGIN PERFORM pg_sleep(600); $ignore; END LOOP; $ignore; END LOOP; END'";

sub start_repeating
{
	my ($user, $sql) = @_;
	return $n2->start_sql("\\set ON_ERROR_STOP off\n" . ($sql x 20_000), user => $user);
}

sub await_sleeping
{
	my ($user, $count) = @_;
	$n2->poll_sql("SELECT count(*) = $count FROM pg_stat_activity WHERE usename = '$user' AND wait_event = 'PgSleep'");
	return;
}

# Returns the number of sessions.
sub terminate
{
	my ($user) = @_;
	return $n2->sql("SELECT count(pg_terminate_backend(pid, 60000)) FROM pg_stat_activity WHERE usename = '$user'");
}

my @readers = map { start_repeating('alice', "SELECT count(*), pg_sleep(0.01) FROM t;\n") } 1 .. 3;
my $blocker = $n2->start_sql($stubborn, user => 'bob');
await_sleeping('alice', 3);
await_sleeping('bob', 1);
$n1->sql('ALTER TABLE t ADD a int');
$c->await_equal;
like($n2->finish_sql($blocker)->{err}, qr/57P01/, 'the session that blocks is terminated');
is(terminate('alice'), 3, 'the others are not');
$n2->finish_sql($_) for @readers;

# A stopped process keeps the learner waiting, while others come and go.
my $stopped = $n2->session;
my $pid = $stopped->query('BEGIN; LOCK t IN ACCESS SHARE MODE; SELECT pg_backend_pid()');
my $long = 'SELECT count(*), pg_sleep(600) FROM t';
my $early = $n2->start_sql($long, user => 'alice');
await_sleeping('alice', 1);
PaxosCluster::stand_still($pid);
my $drop = $n1->start_sql('DROP TABLE t');
is($n2->finish_sql($early)->{sqlstate}, '40001', 'a long statement is canceled');
like($n2->try($stubborn, user => 'bob')->{err}, qr/57P01/, 'a session that comes later and blocks is terminated');
my %next = map { $_ => $n2->start_sql($long, user => $_) } qw(alice bob);
is($n2->finish_sql($next{bob})->{sqlstate}, '57P01', 'and so is the next one of its role');
like($n2->finish_sql($next{alice})->{sqlstate}, qr/^(?:40001|57P03)$/, 'but not of another');
kill 'CONT', $pid;
ok($n1->finish_sql($drop)->{ok}, 'the table is dropped');
$stopped->close;
$c->await_equal;

done_testing;
