# Runs as root where it may; otherwise the faults that need namespaces are skipped.
# Takes long.
# Has a fixed schedule.
#
# While two nodes of three are healthy, no fault of the third and no routine operation stops their commits or makes them
# fail.  The table is in test/availability/AvailabilityRows.pm.  FAULTS selects rows by a regular expression:
#
#   FAULTS='^leader|slow' scripts/test tap=1050
use strict;
use warnings;
use File::Basename;
use lib dirname(__FILE__) . '/../../availability';
use Availability;
use AvailabilityRows;
use Test::More;

my %covered = (%AvailabilityRows::WITHOUT_ROW, map { ($_->{kind} // '') => 1 } AvailabilityRows::all_rows());
is(join(' ', grep { !$covered{$_} } sort keys %Nemesis::KINDS), '', 'each fault of a torture run has a row');

my @rows = AvailabilityRows::selected_rows();
my $run = Availability->new;
for my $row (@rows)
{
  SKIP:
	{
		my $why = $run->why_impossible($row);
		skip("$row->{name}: $why", 2) if $why;
		note(scalar gmtime, " $row->{name}");
		my $result = $run->run($row, 0);
		is($result->{stall}, '', "$row->{name}: commits continue");
		is($result->{failures}, '', "$row->{name}: no transaction fails");
		note(sprintf 'longest pause %.2f s', $result->{pause});
	}
}

for my $table (qw(accounts tellers branches history t))
{
	$run->{cluster}->same_everywhere("SELECT md5(string_agg(r::text, '' ORDER BY r)) FROM $table r", "$table is equal on all nodes", $run->members);
}
my $total = $run->sql('SELECT sum(delta) FROM history');
is($run->sql("SELECT sum(balance) FROM $_"), $total, "the balances of $_ add up") for qw(accounts tellers branches);
is(join(' ', $run->wrong_outcomes), '', 'each commit is stored once, and no rejected transaction is');
done_testing();
