# Takes long.
#
# A short torture run with advisory locks, batches of row locks and a subscription (test/torture/TortureJobs.pm).
use strict;
use warnings;
use File::Basename;
use Test::More;

my $dir = "$ENV{PAXOS_WORK}/torture-jobs-$$";
mkdir $dir or die "$dir: $!\n";
local $ENV{PAXOS_WORK} = $dir;
open my $out, '-|', $^X, dirname(__FILE__) . '/../../torture/torture.pl', '--bin', dirname($ENV{PAXOS_LOAD}),
  qw(--jobs --brisk --time 25 --seed 1 --kinds), join(',', qw(kill_server kill_leader end_role stop_server partition isolate_leader))
  or die "fork: $!\n";
my @lines = <$out>;
close $out;
is($?, 0, 'nothing is wrong') or diag(@lines);
my ($figures) = grep { /^TORTURE / } @lines;
my %f = ($figures // '') =~ /(\w+)=(\S+)/g;
diag('report: ', $figures // 'no figures');
cmp_ok($f{"stored_$_"} // 0, '>', 20, "the workload has stored rows: $_") for qw(turn batch event);
cmp_ok($f{elections} // 0, '>', 1, 'the leader has changed');
done_testing();
