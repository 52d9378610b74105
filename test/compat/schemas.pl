# Applications' schemas in a replicated database and in plain PostgreSQL (test/compat/run --schemas).
# test/lib/PaxosSchemaFile.pm says what is compared.
use strict;
use warnings;

use File::Basename;
use Getopt::Long;
use PaxosSchemaFile;

my ($owner, $convert) = (0, 0);
GetOptions('owner' => \$owner, 'convert' => \$convert) or die "usage: run --schemas [--owner] [--convert] file...\n";
my $compare = $convert ? \&PaxosSchemaFile::convert_and_compare : \&PaxosSchemaFile::load_and_compare;
my @files = glob "$ENV{COMPAT_SCHEMAS}/*";
my $equal = 0;

STDOUT->autoflush(1);
print "| schema | objects | errors in PostgreSQL | differences | the first of them |\n| --- | ---: | ---: | ---: | --- |\n";
for my $file (@files)
{
	my $name = basename($file, '.sql');
	my $result = eval { $compare->($file, owner => $owner) } // { objects => 0, errors => 0, differences => [$@] };
	my @differences = @{ $result->{differences} };
	printf "| %s | %d | %d | %d | %s |\n", $name, $result->{objects}, $result->{errors}, scalar @differences, ($differences[0] // '') =~ s/\n.*//sr;
	$equal++ if !@differences;

	open my $report, '>', "$ENV{COMPAT_RESULTS}/$name.differences" or die "$name.differences: $!\n";
	print {$report} map { "$_\n" } @differences;
	close $report;
}
printf "\n%d of %d schemas are equal on all nodes\n", $equal, scalar @files;
exit($equal == @files ? 0 : 1);
