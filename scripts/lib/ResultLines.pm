# A formatter for prove that prints one line for each finished file, which scripts/test reads:
#
#	FILE PASSED FAILED EXIT-STATUS SECONDS
#
# A file that dies or breaks its plan has at least one failure.
package ResultLines;

use strict;
use warnings;

use IO::Handle;
use parent 'TAP::Formatter::Base';

sub open_test
{
	my (undef, $file, $parser) = @_;
	return bless { file => $file, parser => $parser, began => time }, 'ResultLines';
}

# The object of a running file; prove calls it a session.
sub result { return; }

sub close_test
{
	my ($self) = @_;
	my $parser = $self->{parser};
	my $failed = $parser->failed || ($parser->has_problems ? 1 : 0);
	STDOUT->printflush(join(' ', $self->{file}, scalar $parser->passed, $failed, $parser->exit, time - $self->{began}), "\n");
	return;
}

sub summary { return; }

1;
