
=pod

Rejected - the statements of PostgreSQL's regression scripts that a replicated database may reject
although PostgreSQL accepts them (rejected.list).

A statement is known by its script and a digest of its text, so the list outlasts the changes that a
minor release of PostgreSQL makes elsewhere in the script.

=cut

package Rejected;

use strict;
use warnings;

use Digest::MD5 qw(md5_hex);
use File::Basename;

my $LIST = dirname(__FILE__) . '/rejected.list';

sub digest
{
	my ($statement) = @_;
	return substr md5_hex($statement->{text} =~ s/--.*|\s//gr), 0, 6;
}

# The lines of the list for these statements.
sub record
{
	my ($script, @statements) = @_;
	my $lines = @statements ? '' : "$script\n";
	$lines .= join(' ', $script, map { digest($_) } splice @statements, 0, 16) . "\n" while @statements;
	return $lines;
}

# Those of the statements that the list lacks.  A text that is rejected twice must be listed twice.
# A script that has no line was not recorded, and is not judged.
sub unlisted
{
	my ($script, @statements) = @_;
	open my $list, '<', $LIST or die "$LIST: $!\n";
	my @lines = grep { /^\Q$script\E\s/ } <$list>;
	close $list;
	return if !@lines;
	my %listed;
	$listed{$_}++ for map { split ' ' } @lines;
	return grep { --$listed{ digest($_) } < 0 } @statements;
}

1;
