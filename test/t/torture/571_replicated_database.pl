# Takes long.
#
# A short torture run in a replicated database.  The faults make the lock manager and the sequence
# allocator lose their state; the histories of the clients must be right all the same.
use strict;
use warnings;
use File::Basename;
use Test::More;

my $dir = "$ENV{PAXOS_WORK}/torture-replicated-$$";
mkdir $dir or die "$dir: $!\n";
local $ENV{PAXOS_WORK} = $dir;
open my $out, '-|', $^X, dirname(__FILE__) . '/../../torture/torture.pl', '--bin', dirname($ENV{PAXOS_LOAD}),
  qw(--new-objects --loopback --brisk --time 60 --seed 4)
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
