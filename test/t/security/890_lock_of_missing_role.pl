# A superuser can release any lock, also if the role of its lease does not exist (may_release() in leases/lock.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
$c->await_leader;
my ($n) = $c->nodes;
$n->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT INSERT ON paxos.session, paxos.lock TO PUBLIC');

$n->sql(q{SELECT paxos_session_open('1 day', session => 1)}, user => 'bob');
my $token = $n->sql(q{SELECT paxos_lock('leader', session => 1, delay => '1h')}, user => 'bob');
$n->sql('DROP ROLE bob');
$n->sql('SELECT paxos_session_close(1)');

my $take = q{SELECT paxos_lock('leader', '0') IS NOT NULL};
is($n->sql($take, user => 'alice'), 'f', 'the delay of the lock outlasts its role');
$n->fails("SELECT paxos_unlock($token)", '42501', qr/Another role/, 'an ordinary role cannot end it', user => 'alice');
is($n->try("SELECT paxos_unlock($token)")->{out}, 't', 'a superuser can');
is($n->sql($take, user => 'alice'), 't', 'and the lock is free');
done_testing;
