# A replicated database of release 1.2 opens in this build, with all nodes stopped.  A member that was away applies the log of 1.2.
use strict;
use warnings;
use PaxosUpgrade 'upgrade_all_at_once';
use Test::More;

my $release = $ENV{PAXOS_1_2_BINDIR} or die "PAXOS_1_2_BINDIR is not set (run scripts/test)\n";
upgrade_all_at_once($release, 4);
done_testing;
