# A cast from "char" can produce text that is not valid in the database's encoding.  It is rejected before it reaches the log
# (src/features/leases/lock.c, src/features/leases/session.c, src/features/notify/capture.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $node = PaxosCluster->new(nodes => 1)->node(1);
for my $call ('paxos_lock(%)', 'paxos_session_open(label => %)', q{pg_notify('c', %)}, q{pg_notify(%, '')})
{
	$node->fails('SELECT ' . $call =~ s/%/(-1)::"char"::bpchar::text/r, '22021', qr/invalid byte sequence/, $call);
}

$node->fails(q{SELECT paxos_session_open('2s', repeat('x', 4000000))},
	'54000', qr/\A(?!.*HINT)/s, 'a label that is too long gets no advice to write the table');

done_testing;
