# The commands that doctor prints for alarms, on a cluster that was set up by hand.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$c->await_equal;

$n2->conf('paxos.allow_fsync_off = off');
$n2->restart;
ctl_fails($n1, ['doctor'], 5, qr/^cluster: has no quorum.*^  fix: on node2, run: PGOPTIONS='[^']*' psql -p $n2->{port} .*fsync = on.*run: paxosctl recover -p $n1->{port} /ms, 'no quorum');
follow_doctor($n1, qr/^node2: has the alarm "fsync off"/, 'fsync off');
$c->await_equal;

$n2->sql('ALTER ROLE node NOLOGIN');
follow_doctor($n1, qr/^node2: .*not permitted to log in/, 'a role that cannot log in');

$n2->conf('max_worker_processes = 3');
$n2->restart;
follow_doctor($n1, qr/^node2: has the alarm "no (?:learner|proposer|keeper)"/, 'too few workers');

done_testing;
