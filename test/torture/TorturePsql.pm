
=pod

=head1 NAME

TorturePsql - how the clients that are scripts talk to a node.

=cut

package TorturePsql;

use strict;
use warnings;

# Those with tables, as the fields of their lines in DIR/nodes (README).
sub nodes
{
	my ($dir) = @_;
	open my $list, '<', "$dir/nodes" or die "$dir/nodes: $!\n";
	my @nodes = grep { $_->[4] ne 'witness' } map { [ (split /\t|\n/), '', '' ] } <$list>;
	close $list;
	return @nodes;
}

# Runs the statements in one transaction, and does not wait.  %login has keywords of libpq, such as user and dbname.
sub start
{
	my ($node, $sql, %login) = @_;
	my (undef, undef, $conninfo, $prefix) = @$node;
	local $ENV{PGAPPNAME} = 'torture';
	local $ENV{PGCONNECT_TIMEOUT} = 3;
	my $pid = open(my $output, '-|') // die "fork: $!\n";
	return $output if $pid;
	open STDERR, '>&', \*STDOUT or die "stderr: $!\n";
	exec split(' ', $prefix), qw(timeout -k 1 15), "$ENV{PAXOS_BINDIR}/psql", qw(-XAtq -v VERBOSITY=sqlstate -c), $sql,
	  '-d', join ' ', $conninfo, map {"$_=$login{$_}"} sort keys %login;
}

# Returns the outcome, and what psql has printed.
sub finish
{
	my ($output) = @_;
	my $said = join '', <$output>;
	close $output;
	return ('ok', $said) if $? == 0;
	return ($said =~ /^ERROR:  (?!40003)|^psql: error: connection to server/m ? 'failed' : 'unknown', $said);
}

sub run { my (@arguments) = @_; return finish(start(@arguments)) }

1;
