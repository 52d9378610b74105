#!/usr/bin/perl
# The tables of bench/workloads/groups, medians over the rounds.  Input: lines as bench/lib/table has them, and lines of
# server, what, amount for one write.
#
# usage: bench/workloads/groups.pl FILE
use strict;
use warnings;

my (@results, @spent);
while (my $line = <>)
{
	chomp $line;
	my @field = split /\t/, $line;
	push @{ @field > 3 ? \@results : \@spent }, \@field;
}

sub median
{
	my @s = sort { $a <=> $b } @_;
	return @s % 2 ? $s[ $#s / 2 ] : ($s[ @s / 2 - 1 ] + $s[ @s / 2 ]) / 2;
}

# ---- on this machine -----------------------------------------------------------------------------
my %measured;    # where, groups, round: [ writes a second, p50, p99 ]
my %clients;
for my $line (@results)
{
	my ($round, undef, $groups, $where, $clients, $tps, $p50, undef, $p99) = @$line;
	$measured{$where}{$groups}{$round} = [ $tps, $p50, $p99 ];
	$clients{$where} = $where eq 'each' ? 'one at each group' : $clients;
}
print "\nGroups on the same three servers, all on this machine; the last columns are ratios to one group in the same round.\n\n";
print "| clients | groups | writes/s | p50 ms | p99 ms | writes/s | p50 | p99 |\n| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: |\n";
for my $where (sort keys %measured)
{
	for my $groups (1 .. 3)
	{
		my $rounds = $measured{$where}{$groups};
		my $one = $measured{$where}{1};
		printf "| %s | %d | %.0f | %.1f | %.1f | %.2f | %.2f | %.2f |\n", $clients{$where}, $groups,
		  map({ my $i = $_; median(map { $_->[$i] } values %$rounds) } 0 .. 2),
		  map({ my $i = $_; median(map { $rounds->{$_}[$i] / $one->{$_}[$i] } keys %$rounds) } 0 .. 2);
	}
}

# ---- what a write takes --------------------------------------------------------------------------
my %each;
push @{ $each{ $_->[0] }{ $_->[1] } }, $_->[2] for @spent;
my %for;
for my $server (keys %each)
{
	$for{$server} = { map { $_ => median(@{ $each{$server}{$_} }) } keys %{ $each{$server} } };
	$for{$server}{rest} = $for{$server}{all} - $for{$server}{proposer} - $for{$server}{learner} - $for{$server}{acceptor};
}
print "\nWhat one write takes, with $clients{all} clients at one group.\n\n| | leader | follower |\n| --- | ---: | ---: |\n";
for (
	[ 'processor time, us: sessions and all else', 'rest', 1e6 ], [ 'proposer', 'proposer', 1e6 ], [ 'acceptors', 'acceptor', 1e6 ], [ 'learner', 'learner', 1e6 ],
	[ 'together', 'all', 1e6 ], [ 'write-ahead log, bytes', 'wal', 1 ], [ 'flushes', 'flushes', 1 ])
{
	my ($name, $part, $unit) = @$_;
	printf "| %s | %s | %s |\n", $name, map { sprintf $part eq 'flushes' ? '%.3f' : '%.0f', $for{$_}{$part} * $unit } qw(leader follower);
}

# ---- on machines of their own --------------------------------------------------------------------
my ($busiest) = sort { $b <=> $a } map { my $s = $_; map { $for{$s}{$_} } qw(proposer acceptor learner) } qw(leader follower);
print <<'END';

Writes a second at most on three machines with so many cores each, clients elsewhere, by processor time.
Of every G writes a server leads one and follows in G - 1, so it gets through

    cores x G / (time at the leader + (G - 1) x time at a follower)

of them in a second.  No process has more than one core, so there are at most G / (time in the busiest process).

| cores | one group | two groups | three groups | three / one |
| ---: | ---: | ---: | ---: | ---: |
END
for my $cores (2, 4, 8, 16, 32)
{
	my @most;
	for my $groups (1 .. 3)
	{
		my ($all, $process) = ($cores * $groups / ($for{leader}{all} + ($groups - 1) * $for{follower}{all}), $groups / $busiest);
		push @most, $all < $process ? $all : $process;
	}
	printf "| %d | %.0f | %.0f | %.0f | %.1f |\n", $cores, @most, $most[2] / $most[0];
}
