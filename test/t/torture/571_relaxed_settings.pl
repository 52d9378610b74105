# Takes long.
#
# A short torture run with local locks and reads.  Certification alone must keep the histories of the clients right.
use strict;
use warnings;
use File::Basename;
use Test::More;

my $dir = "$ENV{PAXOS_WORK}/torture-relaxed-$$";
mkdir $dir or die "$dir: $!\n";
local $ENV{PAXOS_WORK} = $dir;
open my $out, '-|', $^X, dirname(__FILE__) . '/../../torture/torture.pl', '--bin', dirname($ENV{PAXOS_LOAD}),
  qw(--relaxed --loopback --brisk --time 60 --seed 4)
  or die "fork: $!\n";
my @lines = <$out>;
close $out;
is($?, 0, 'nothing is wrong') or diag(@lines);
my ($figures) = grep { /^TORTURE / } @lines;
my %f = ($figures // '') =~ /(\w+)=(\S+)/g;
diag('report: ', $figures // 'no figures');
cmp_ok($f{acknowledged} // 0, '>', 500, 'operations were acknowledged');
cmp_ok($f{txn_committed} // 0, '>', 50, 'transactions committed');
cmp_ok($f{heavy_by_workers} // 0, '>', 0, 'parallel apply workers committed');
cmp_ok($f{elections} // 0, '>', 1, 'the leader has changed');
done_testing();
