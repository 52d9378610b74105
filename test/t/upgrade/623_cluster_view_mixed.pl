# paxos.cluster shows members that run the last release, with their alarms.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or die "PAXOS_PREVIOUS_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 2, builds => [ $previous, $previous ]);
my ($new, $old) = $c->nodes;

$new->restart_with(undef);
$c->await_followers;
$new->sql('ALTER EXTENSION paxos_ext UPDATE');
is($new->sql('SELECT name, state, extension_version, protocol_speaks, alarms FROM paxos.cluster'),
	"node1|member|$PaxosCluster::EXTENSION|$PaxosCluster::PROTOCOL|{}\nnode2|member|$PaxosCluster::PREVIOUS_EXTENSION|@{[ $PaxosCluster::PROTOCOL - 1 ]}|{}",
	'each member with its versions');

$old->conf('paxos.allow_fsync_off = off');
$old->restart;
$new->poll_sql('SELECT state, alarms FROM paxos.cluster WHERE NOT self', 'fenced|{"fsync off"}');
pass('and the alarm of the old one');

done_testing;
