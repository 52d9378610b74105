# A cancel request or timeout that arrives together with the result of a command is not lost, and a
# connection that only waits for an advisory lock survives the end of its lease.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE TABLE t (id serial PRIMARY KEY) USING paxos');
$c->await_equal;
my $holder = $n2->session;
$holder->query("SET paxos.session_ttl = '1d'; SELECT pg_advisory_lock(1), paxos_lock('named')");
my $s = $n1->session;
$s->query("SET paxos.session_ttl = '1d'; SELECT pg_advisory_xact_lock(2), paxos_session()");

# Sends a statement while node 1 applies nothing, and calls $then when its command is decided.
sub while_waiting
{
	my ($sql, $then) = @_;
	my $slot = $n1->sql('SELECT paxos_barrier()');
	$n1->held_back(
		sub {
			$s->ask($sql);
			$n1->await_commands($slot);
			$then->();
		});
	return;
}

# The backend finds the result and the interrupt at the same time.
sub interrupted_late
{
	my ($sql, $interrupt) = @_;
	while_waiting($sql, sub { PaxosCluster::stand_still($s->{pid}) });
	$n1->sql("SELECT paxos_kv_put('later', '1')");
	$interrupt->();
	kill 'CONT', $s->{pid};
	return $s->answer(60);
}

my $cancel = sub { kill 'INT', $s->{pid} };
my $timeout = sub {
	$n1->poll_sql("SELECT now() > query_start + '3.5s' FROM pg_stat_activity WHERE pid = $s->{pid}");
};

like(interrupted_late('SELECT pg_advisory_lock(1)', $cancel), qr/57014/, 'pg_advisory_lock()');
like(interrupted_late("SELECT paxos_lock('named', '10min')", $cancel), qr/57014/, 'paxos_lock()');
$n1->poll_sql('SELECT count(*) = 0 FROM paxos.locks WHERE NOT held');
like(interrupted_late("SELECT paxos_lock('free'), pg_sleep(600)", $cancel),
	qr/40003: the statement was canceled/, 'a statement that goes on after its command');
is($s->query('SELECT 1 FROM pg_sleep(1.2)'), 1, 'the next statement is not canceled');

$s->query("SET statement_timeout = '3s'");
like(
	interrupted_late('SELECT pg_advisory_lock(1)', $timeout),
	qr/57014.*statement timeout/,
	'statement_timeout');
$s->query('RESET statement_timeout');
$n1->poll_sql('SELECT count(*) = 0 FROM paxos.locks WHERE NOT held');

while_waiting(
	q{DO $$ BEGIN PERFORM setval('t_id_seq', 100);
	EXCEPTION WHEN statement_completion_unknown THEN PERFORM pg_sleep(600); END $$},
	sub {
		$cancel->();
		like($s->answer(60), qr/57014/, 'catching "outcome unknown" does not catch the cancel');
	});

# ---- the lease of a waiter ends ----
sub end_lease_of_waiter
{
	my $waiter = 'FROM paxos.locks WHERE NOT held';
	$s->ask('SELECT true FROM pg_advisory_lock(1)');
	$n2->poll_sql("SELECT count(*) = 1 $waiter");
	my $lease = $n2->sql("SELECT session $waiter");
	$n2->sql("SELECT paxos_session_close($lease)");
	return $lease;
}

my $lease = end_lease_of_waiter();
PaxosCluster::poll(
	'the waiter queues again',
	sub {
		$s->answered
		  || $n2->sql("SELECT count(*) FROM paxos.locks WHERE NOT held AND session <> $lease");
	});
$holder->query('SELECT pg_advisory_unlock(1)');
is($s->answer, 't', 'a waiter gets the lock under a new lease');

$s->query('SELECT pg_advisory_unlock(1), pg_advisory_lock(2)');
$holder->query('SELECT pg_advisory_lock(1)');
end_lease_of_waiter();
like($s->answer, qr/57P01/, 'one that holds another lock is terminated');
done_testing;
