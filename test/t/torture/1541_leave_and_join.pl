# Takes long.
#
# A short torture run of a replicated database: members leave and join, two followers are cut apart, and an apply worker lags.
# An application with a list of hosts loses no row, and nobody sees a former privilege or default.
use strict;
use warnings;
use File::Basename;
use Test::More;

my @kinds = qw(cut_followers lagging_apply remove_and_join remove_and_rejoin);
my $dir = "$ENV{PAXOS_WORK}/torture-application-$$";
mkdir $dir or die "$dir: $!\n";
local $ENV{PAXOS_WORK} = $dir;
open my $out, '-|', $^X, dirname(__FILE__) . '/../../torture/torture.pl', '--bin', dirname($ENV{PAXOS_LOAD}),
  qw(--replicated --loopback --brisk --time 20 --seed 1 --kinds), join(',', @kinds)
  or die "fork: $!\n";
my @lines = <$out>;
close $out;
is($?, 0, 'nothing is wrong') or diag(@lines);
my ($figures) = grep { /^TORTURE / } @lines;
my %f = ($figures // '') =~ /(\w+)=(\S+)/g;
diag('report: ', $figures // 'no figures');
is(join(' ', grep { !$f{"fault_$_"} } @kinds), '', 'each kind of fault has happened');
cmp_ok($f{acknowledged} // 0, '>', 200, 'rows were acknowledged');
cmp_ok($f{"saw_$_"} // 0, '>', 20, "statements have seen a $_") for qw(default revoke);
done_testing();
