# The workload of bench/restarts.
use strict;
use warnings;
use List::Util qw(max);
use PaxosRestarts;
use Time::HiRes qw(sleep);

# The defaults, instead of the settings for tests.
my $run = PaxosRestarts->new(conf => "fsync = on\nfull_page_writes = on\npaxos.lag_timeout = '1s'");
my %periods;
for my $node (map { $run->nodes } 1 .. $ENV{ROUNDS})
{
	push @{ $periods{$_} }, $run->restart($node, $_) for qw(leader follower);
	my ($from, $last) = (PaxosCluster::now(), $periods{follower}[-1]);
	sleep $last->{to} - $last->{from};
	push @{ $periods{nobody} }, { node => $node, from => $from, to => PaxosCluster::now() };
}
my @transactions = $run->finish;

print "| restarted | longest pause | median of the restarts | failed transactions |\n| --- | ---: | ---: | ---: |\n";
for my $role (qw(leader follower nobody))
{
	my ($failed, @pauses) = (0);
	for my $p (@{ $periods{$role} })
	{
		my @elsewhere = grep { $_->{node} != $p->{node} && $_->{ended} > $p->{from} && $_->{started} < $p->{to} } @transactions;
		push @pauses, 1000 * max(0, map { $_->{ended} - $_->{started} } @elsewhere);
		$failed += grep { $_->{outcome} ne 'A' } @elsewhere;
	}
	printf "| %s | %.0f ms | %.0f ms | %d |\n", $role, max(@pauses), PaxosCluster::median(@pauses), $failed;
}
