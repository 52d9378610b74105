# Leases and advisory locks are renewed while the learner of their node is busy with one slot, but
# not beyond their end in the log (src/features/leases/renew_ahead.c).
#
# Fails without is_named() for paxos_scan_vouch() ("a session that has ended in the log").
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.yield_timeout = 60s\npaxos.session_ttl = 4s");
my $leader = $c->await_followers;
my ($busy) = grep { $_ != $leader } $c->nodes;
$leader->sql('CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos; INSERT INTO t VALUES (1, 0), (2, 0)');
$c->await_equal;

sub holder { my $s = $busy->session; $s->query("SELECT pg_advisory_lock($_[0])"); return $s; }
sub is_free { return $leader->sql("SELECT pg_try_advisory_lock($_[0])"); }
sub is_gone { $busy->poll_sql("SELECT count(*) = 0 FROM pg_stat_activity WHERE pid = $_[0]{pid}"); return 1; }
my $beat = "SELECT beat FROM paxos.keeper WHERE node = $busy->{number}";

my ($stays, $killed, $leaves) = map { holder($_) } 1 .. 3;
my $lease = $busy->sql('SELECT paxos_session_open()');

# The learner waits for a session that holds a row and cannot react.
my $blocker = $busy->session;
$blocker->query('BEGIN; UPDATE t SET n = 1 WHERE id = 1');
PaxosCluster::stand_still($blocker->{pid});
$leader->sql('SET paxos.row_locks = local; UPDATE t SET n = 2 WHERE id = 1');
my $slot = $leader->sql('SELECT paxos_barrier()');
my $first = $leader->sql($beat);

# More batches than the proposer has room for.
my $writer = $busy->session;
$writer->query(q{SET paxos.row_locks = local; SET paxos.statement_timeout = '30ms';} . 'UPDATE t SET n = n + 1 WHERE id = 2;' x 40);

$leader->sql("SELECT paxos_session_close(session) FROM paxos.locks WHERE name = 'pg_advisory_lock(2)'");
ok(is_gone($killed), 'a session that has ended in the log is not renewed');
$leaves->close;
PaxosCluster::poll('the lock is free', sub { is_free(3) eq 't' });
pass('the lock of a closed connection is released');

$leader->poll_sql("SELECT ($beat) >= $first + 10");
is($busy->sql("SELECT applied < $slot FROM paxos.status"), 't', 'heartbeats go on for twice the time to live');
is($stays->query('SELECT 1'), 1, 'the holder is still connected');
is(is_free(1), 'f', 'and has its lock');
is($busy->sql("SELECT paxos_session_keep($lease) > '0'"), 't', 'a lease is still guaranteed');

kill 'CONT', $blocker->{pid};
$busy->poll_sql("SELECT applied >= $slot FROM paxos.status");
$first = $leader->sql($beat);
$leader->poll_sql("SELECT ($beat) >= $first + 2");
is($stays->query('SELECT pg_advisory_unlock(1)'), 't', 'it releases the lock when the node has caught up');
$c->same_everywhere('SELECT * FROM t ORDER BY id', 'the nodes are equal');

my $frozen = holder(4);
$busy->held_back(sub { ok(is_gone($frozen), 'a frozen learner loses the leases of its node') });
done_testing;
