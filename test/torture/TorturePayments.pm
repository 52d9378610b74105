
=pod

=head1 NAME

TorturePayments - checks what became of the prepared transactions of orders.c, which describes the lines.

=cut

package TorturePayments;

use strict;
use warnings;
use List::Util qw(any);

# Returns whether the transaction's row must exist ("ok"), must not ("failed") or may ("unknown"); and what is wrong.
sub judge
{
	my ($prepare, @steps) = @_;
	my @found = grep { $_->{verb} eq 'find' } @steps;
	my @acknowledged = grep { $_->{verb} ne 'find' && $_->{told} eq 'ok' } @steps;
	my ($end) = @acknowledged;
	my %ways = map { $_->{verb} => 1 } $end // grep { $_->{told} eq 'unknown' } @steps;
	my $was_prepared = $prepare->{told} eq 'ok' || @found;
	my @wrong;

	push @wrong, 'a transaction was prepared although that has failed' if $prepare->{told} eq 'failed' && @found;
	push @wrong, 'a prepared transaction has ended twice' if @acknowledged > 1;
	push @wrong, 'a prepared transaction is lost' if $was_prepared && !%ways;
	push @wrong, 'a prepared transaction has come back' if $end && any { $_->{began} > $end->{ended} } @found;
	push @wrong, 'a node did not know a prepared transaction' if $end && any { $_->{sqlstate} eq '42704' && $_->{ended} < $end->{began} } @steps;
	return (!$ways{commit} ? 'failed' : $ways{rollback} ? 'unknown' : 'ok', @wrong);
}

# No transaction may still be prepared.  Returns the lines that are wrong, by what is wrong with them; and the attempts for
# TortureApplication::check_rows().
sub check
{
	my (@lines) = @_;
	my (%steps, %wrong, %attempts);
	for my $line (grep {/^p /} @lines)
	{
		my %step = (line => $line =~ s/\n//r);
		(undef, @step{qw(began ended id verb told sqlstate)}) = split ' ', $line;
		push @{ $steps{ $step{id} } }, \%step;
	}
	for my $id (sort keys %steps)
	{
		my ($told, @wrong) = judge(@{ $steps{$id} });
		my $line = join '; ', map { $_->{line} } @{ $steps{$id} };
		$attempts{$id} = { told => $told, values => '', line => $line };
		push @{ $wrong{$_} }, $line for @wrong;
	}
	return (\%wrong, \%attempts);
}

1;
