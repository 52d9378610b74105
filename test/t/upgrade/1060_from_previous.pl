# A replicated database of the previous release is upgraded to this build: node by node under TPC-B and DDL, and with all nodes stopped.
use strict;
use warnings;
use PaxosCluster;
use PaxosUpgrade qw(upgrade_node_by_node upgrade_all_at_once);
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or die "PAXOS_PREVIOUS_BINDIR is not set (run scripts/test)\n";
upgrade_node_by_node($previous, $PaxosCluster::PROTOCOL - 1);
upgrade_all_at_once($previous, $PaxosCluster::PROTOCOL - 1);
done_testing;
