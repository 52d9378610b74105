# The workload of bench/pauses.
use strict;
use warnings;
use Availability;
use AvailabilityRows;

my $WINDOW_SECONDS = 0.3;

my @rows = AvailabilityRows::selected_rows();
my $run = Availability->new;
STDOUT->autoflush(1);
print "| role of the node: event | longest pause | rate | remark |\n| --- | ---: | ---: | --- |\n";
for my $row (@rows)
{
	if (my $why = $run->why_impossible($row))
	{
		print "| $row->{name} | | | not measured: $why |\n";
		next;
	}
	my $result = $run->run($row, $WINDOW_SECONDS);
	my $remark = join '; ', map { /(.+)/ } @$result{qw(stall failures)};
	printf "| %s | %.2f s | %.0f%% | %s |\n", $row->{name}, $result->{pause}, 100 * $result->{rate}, $remark;
}
