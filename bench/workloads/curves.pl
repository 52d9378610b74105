# What bench/curves draws; see there.  Leaves curves.gnuplot in the working directory.
use strict;
use warnings;
use PaxosCluster;
use Test::More;
use Time::HiRes qw(sleep time);
use Watched;

my ($files) = @ARGV;
my $c = PaxosCluster->new(nodes => 3, relay => 1);
$c->load_table;
my $leader = $c->await_followers;
my ($cut) = grep { $_ != $leader } $c->nodes;
my $p = Watched->new($c, $files);
my $load = $c->start_load(statement => $PaxosCluster::LOAD_INSERT, clients => 3);
$c->await_acknowledged($load, 100);

# What happens, in seconds from the first point that is drawn.
my @events = (
	[ 20, "leader killed", sub { $leader->kill9 } ],
	[ 40, "started again", sub { $leader->start } ],
	[ 60, "db$cut->{number} cut off", sub { $c->cut([ $cut->{number} ], [ grep { $_ != $cut->{number} } 1 .. 3 ]) } ],
	[ 80, "connected again", sub { $c->heal } ]);
my $end = 100;
sleep 5;
my $start = time();
for my $e (@events)
{
	my $wait = $start + $e->[0] - time();
	sleep $wait if $wait > 0;
	$e->[0] = time() - $start;
	$e->[2]->();
}
sleep($start + $end - time());
$c->finish_load($load);

# ---- the drawing ----------------------------------------------------------------------------------
my $decide = 'sum by (le) (rate(paxos_step_seconds_bucket{step="decide"}[4s]))';
my @plots = (
	[ 'writes a second', 'rate(paxos_writes_total[4s])' ],
	[ 'time to consensus, ms', "1000 * histogram_quantile(0.5, $decide)", "1000 * histogram_quantile(0.99, $decide)" ],
	[ 'lag, s', 'paxos_behind_seconds' ],
	[ 'members reached', 'sum by (instance) (paxos_member_connected)' ],
	[ 'elections and partitions', 'sum(paxos_elections_total) - min_over_time(sum(paxos_elections_total)[2m:1s])', 'sum(paxos_partitions_total)' ]);
my %colour = (db1 => '#3465a4', db2 => '#cc6600', db3 => '#4e9a06');
my @other = ([ 'median', '#555555' ], [ '99 %', '#cc0000' ], [ 'elections', '#555555' ], [ 'partitions', '#cc0000' ]);

open my $out, '>', 'curves.gnuplot' or die "curves.gnuplot: $!\n";
printf $out <<'END', scalar(@plots);
set terminal svg size 860,900 font 'sans-serif,12' background '#ffffff'
set multiplot layout %d,1 margins 0.06,0.98,0.04,0.96 spacing 0,0.06
set xrange [0:100]
set grid ytics lc rgb '#dddddd'
set border 3 lc rgb '#888888'
set tics nomirror
set key at graph 1, 1.17 right horizontal samplen 1.5
set xtics 20
set datafile missing 'NaN'
END
for my $i (0 .. $#plots)
{
	my ($title, @expressions) = @{ $plots[$i] };
	my (@curves, @data);
	for my $expression (@expressions)
	{
		for my $series (sort { ($a->{metric}{instance} // '') cmp($b->{metric}{instance} // '') } @{ $p->range($expression, $start, $start + $end) })
		{
			my $name = $series->{metric}{instance};
			my ($label, $colour) = $name ? ($name, $colour{$name}) : @{ $other[ $i == 1 ? @curves : 2 + @curves ] };
			push @curves, "'-' using 1:2 with lines lw 1.5 lc rgb '$colour' title '$label'";

			# A node that was away has no points: no line goes from one side to the other.
			my $last;
			my $points = '';
			for (@{ $series->{values} })
			{
				$points .= "\n" if defined $last && $_->[0] - $last > 1.5;
				$points .= sprintf "%.0f %.4g\n", $_->[0] - $start, $_->[1] if $_->[1] !~ /NaN|Inf/;
				$last = $_->[0];
			}
			push @data, "${points}e\n";
		}
	}
	print $out "unset arrow\nunset label\nset label '$title' at graph 0, 1.1 font ',13'\n";
	print $out $i < 3 ? "set yrange [0:*]\n" : "set yrange [0:3.2]\nset ytics 1\n";
	print $out 'set offsets 0, 0, graph ', $i ? 0 : 0.2, ", 0\n";    # room for the labels
	for (@events)
	{
		printf $out "set arrow from %.1f, graph 0 to %.1f, graph 1 nohead dt 2 lc rgb '#888888'\n", $_->[0], $_->[0];
		printf $out "set label '%s' at %.1f, graph 0.9 offset 0.5,0 tc rgb '#555555'\n", $_->[1], $_->[0] if $i == 0;
	}
	print $out 'plot ', join(', ', @curves), "\n", @data;
}
close $out;
