# The keeper ends a connection's lease if paxos_session_close() is canceled before its command is sent (src/features/leases/session.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
my $s = $n->session;
$s->query($_) for q{SELECT paxos_session('1h')}, q{SELECT paxos_lock('job')};
$n->poll_sql('SELECT beat > 0 FROM paxos.keeper');

my $proposer = $n->worker_pid('proposer');
PaxosCluster::stand_still($proposer);
$s->query(q{SET statement_timeout = '1s'});
like($s->query(q{SELECT paxos_kv_put('k', '1')}), qr/57014/, 'nothing is sent');
like($s->query('SELECT paxos_session_close()'), qr/57014/, 'the call is canceled');
kill 'CONT', $proposer;
ok(eval { $n->poll_sql('SELECT count(*) FROM paxos.locks', 0, 30) }, 'the lock is released before the next heartbeat');
is($s->query('RESET statement_timeout; SELECT 1'), 1, 'the connection remains');
$s->close;
done_testing;
