=pod

TortureFeed - recorded changes of a torture run: a copy of a table that follows them.

Every change is looked at.  A row that comes was not there, one that is changed or goes is as the
copy has it, and positions grow.  So a change that is missed, repeated or out of order shows at once,
and at the end the copy has to be the table.  Rows are compared by their digests.

A copy: { position, complete, rows: key => digest, '' if the row is gone }.  After a definition has
changed, nothing is known of rows that have not been met since: then it is not complete.

=cut

package TortureFeed;

use strict;
use warnings;

use POSIX ();

# Tables of the clients, and what tells their rows apart.
our %KEYS = (
	'paxos.kv' => 'key',
	torture_note => 'id',
	torture_account => 'id',
	torture_seat => 'id',
	torture_bank => 'id',
	torture_list => 'k',
	torture_pile => 'id',
	torture_turn => 'element');

sub changes
{
	my ($table, $since, $most, $wait) = @_;
	return "SELECT position, op, coalesce(new, old) ->> '$KEYS{$table}', md5(old::text), md5(new::text), extract(epoch FROM log_time)"
	  . " FROM paxos_changes('$table', $since, most => $most, wait => '$wait')";
}

sub rows { my ($table) = @_; return "SELECT $KEYS{$table}, md5(to_jsonb(t)::text) FROM $table t"; }

# The table and its position, of one snapshot.
sub whole { my ($table) = @_; return "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT paxos_snapshot_position(); " . rows($table) . '; COMMIT'; }

# Returns the rows, or undef if the node did not answer to the end; and what else it said.
sub ask
{
	my ($sql, $conninfo, @prefix) = @_;
	# A server that ends may say so behind a whole answer, and psql then succeeds: those lines are no rows.
	open my $messages, '+>', undef or die "temporary file: $!\n";
	my $pid = open(my $f, '-|') // die "fork: $!\n";
	if ($pid == 0)
	{
		open STDERR, '>&', $messages or POSIX::_exit(127);
		exec @prefix, 'timeout', '-k', '1', 20, "$ENV{PAXOS_BINDIR}/psql", '-XAtq', '-F', "\t", '-v', 'ON_ERROR_STOP=1', '-v', 'VERBOSITY=verbose', '-d', $conninfo, '-c', $sql
		  or POSIX::_exit(127);
	}
	chomp(my @rows = <$f>);
	my $whole = close $f;
	seek $messages, 0, 0 or die "temporary file: $!\n";
	return ($whole ? \@rows : undef, join '', <$messages>);
}

sub copy
{
	my ($position, @rows) = @_;
	return { position => $position, complete => 1, rows => { map { split /\t/ } @rows } };
}

# One answer, which ends with P.  Returns what is wrong, and whether a definition has changed.
sub follow
{
	my ($copy, @answer) = @_;
	my $since = $copy->{position};
	my ($last, $altered, @wrong) = ($since, 0);
	my $rows = $copy->{rows};
	for (@answer)
	{
		my ($position, $op, $key, $old, $new) = split /\t/;
		push @wrong, "position $position ($op) comes behind $last; asked for was what is behind $since" if $position < $last || ($op ne 'P' && $position == $since);
		$last = $position;
		if ($op eq 'P') { $copy->{position} = $position; }
		elsif ($op =~ /^[TA]$/) { $altered = 1 if $op eq 'A'; $copy->{complete} = $op eq 'T' ? 1 : 0; %$rows = (); }
		else
		{
			my $is = $rows->{$key} // ($copy->{complete} ? '' : $old);
			push @wrong, "position $position: $op of row $key, which was " . ($old || 'absent') . ', and the copy has ' . ($is || 'none') if $is ne $old;
			$rows->{$key} = $new;
		}
	}
	return (\@wrong, $altered);
}

# What the copy has otherwise than the table.
sub compare
{
	my ($copy, @rows) = @_;
	my %table = map { split /\t/ } @rows;
	my $rows = $copy->{rows};
	my @wrong = map { "row $_ differs" } grep { exists $rows->{$_} ? $rows->{$_} ne $table{$_} : $copy->{complete} } sort keys %table;
	return (@wrong, map { "row $_ is not in the table" } grep { $rows->{$_} ne '' && !exists $table{$_} } sort keys %$rows);
}

# A program that is killed finds one state or the other.
sub save
{
	my ($file, $copy) = @_;
	open my $f, '>', "$file.new" or die "$file.new: $!\n";
	print $f join("\t", @$copy{qw(position complete)}), "\n", map { "$_\t$copy->{rows}{$_}\n" } keys %{ $copy->{rows} };
	close $f or die "$file.new: $!\n";
	rename "$file.new", $file or die "$file: $!\n";
	return;
}

sub load
{
	my ($file) = @_;
	open my $f, '<', $file or return;
	chomp(my ($first, @rows) = <$f>);
	my ($position, $complete) = split /\t/, $first;
	return { position => $position, complete => $complete, rows => { map { my ($k, $d) = split /\t/, $_, 2; $k => $d } @rows } };
}

1;
