# A replicated database of release 1.3 opens in this build, with all nodes stopped.  A member that was away applies the log of 1.3.
use strict;
use warnings;
use PaxosUpgrade 'upgrade_all_at_once';
use Test::More;

my $release = $ENV{PAXOS_1_3_BINDIR} or die "PAXOS_1_3_BINDIR is not set (run scripts/test)\n";
upgrade_all_at_once($release, 5);
done_testing;
