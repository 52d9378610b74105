
=pod

Causes - sorts the statements whose output differs from PostgreSQL's into classes, by first cause.

	my $causes = Causes->new;
	my $class = $causes->note($script, $statement, $ours, $theirs);    # for every statement, in order
	print $causes->table;

A statement that fails on one side only leaves the two databases in different states.  Later
differences are counted as its consequences if they are in the transaction that it aborted, or
name an object that it was about.  Names are compared as words, so this is an estimate.  The
number of differing statements is exact.

=cut

package Causes;

use strict;
use warnings;

use List::Util qw(first sum0);

my $NAME = qr/(?:[\w"]+\.)?"?([a-z_]\w*)/;
my $KIND = qr/table|view|index|sequence|schema|type|domain|function|procedure|routine|aggregate|trigger|rule|policy
  |statistics|collation|wrapper|server|method|language|class|family|publication|role|user|group|constraint|cursor/x;
my %NOT_A_NAME = map { $_ => 1 } qw(all as conflict delete each for from function if in insert of on only public row select set table update);

# Errors that say that the state of the database is not what the script expects.
my $UNEXPECTED_STATE = qr/does not exist|already exists|depends? on it|is not a partition|is not a parent/;

sub new
{
	my ($class) = @_;
	return bless { classes => {}, affected => {}, clock => 0 }, $class;
}

sub words
{
	my ($text) = @_;
	return lc($text) =~ /[a-z_]\w*/g;
}

# The objects that a statement creates, changes or drops.
sub targets
{
	my ($sql) = @_;
	my $if = qr/(?:concurrently\s+)?(?:if\s+(?:not\s+)?exists\s+)?(?:only\s+)?/;
	my @names = $sql =~ /\b(?:into|update|copy|truncate|delete\s+from|prepare|declare|savepoint|rename\s+to)\s+(?:table\s+)?$if$NAME/g;
	if ($sql =~ /\A(?:create|alter|drop|grant|revoke|comment)\b/)
	{
		my $head = $sql =~ s/\bas\b.*//sr;
		push @names, $head =~ /\b(?:$KIND)\s+$if$NAME/g, $head =~ /\b(?:partition\s+of|partition|inherits?|on|to)[\s(]+$if$NAME/g;
		push @names, $sql =~ /,\s*$NAME/g if $sql =~ /\Adrop\b/;
	}
	return grep { !$NOT_A_NAME{$_} && !/\Apg_/ } @names;
}

sub without_names
{
	my ($message) = @_;
	return $message =~ s/"[^"]*"/"..."/gr =~ s/\b(?:\w+\.)+\w+(?:\([^)]*\))?|\b\w+\([^)]*\)/.../gr =~ s/\b\d+\b/N/gr =~ s/:\s+/: /r;
}

# The first message that only one of two outputs has.
sub message_only_in
{
	my ($output, $other, $levels) = @_;
	my %other = map { $_ => 1 } split /\n/, $other;
	return first { /\A(?:$levels):/ && !$other{$_} } split /\n/, $output;
}

# The class of a difference that has no earlier cause.
sub own_class
{
	my ($ours, $theirs) = @_;
	if (my $error = message_only_in($ours, $theirs, 'ERROR'))
	{
		return ($theirs =~ /^ERROR:/m ? 'another ' : '') . without_names($error);
	}
	my $levels = 'ERROR|WARNING|NOTICE|INFO';
	if (my $message = message_only_in($ours, $theirs, $levels)) { return without_names($message) }
	if (my $message = message_only_in($theirs, $ours, $levels)) { return 'no ' . without_names($message) }
	return 'another plan' if $ours =~ /QUERY PLAN/;
	return 'another DETAIL, HINT or CONTEXT, or messages in another order' if $ours =~ /^(?:$levels):/m;
	return 'rows in another order' if join("\n", sort split /\n/, $ours) eq join("\n", sort split /\n/, $theirs);
	return 'other rows';
}

# The class of the latest difference that concerned one of these names.
sub latest
{
	my ($self, @names) = @_;
	my ($latest) = sort { $b->{at} <=> $a->{at} } map { $self->{affected}{$_} // () } @names;
	return $latest && $latest->{class};
}

sub earlier_cause
{
	my ($self, $sql, $ours, $theirs) = @_;
	return $self->{last_failure} if "$ours$theirs" =~ /current transaction is aborted/;
	my $error = message_only_in($ours, $theirs, 'ERROR') // '';
	return if $error =~ /consensus|replicated|paxos/ || $error eq '' && $ours =~ /^(?:WARNING|NOTICE):.*(?:consensus|replicated|node)/m;
	my @named = $error =~ $UNEXPECTED_STATE ? words($error =~ s/\AERROR:\s+\w+|$UNEXPECTED_STATE.*//gr) : ();
	my @in_messages = map { words($_) } "$ours$theirs" =~ /^(?:ERROR|NOTICE|DETAIL):[^"\n]*"([^"]*)"/mg;
	return $self->latest(@named) // $self->latest(words($sql)) // $self->latest(@in_messages);
}

# Returns the class of a statement, or undef if both outputs are equal.
sub note
{
	my ($self, $script, $statement, $ours, $theirs) = @_;
	my $sql = lc $statement =~ s/--[^\n]*//gr =~ s/\A\s+//r;
	my ($we_fail, $they_fail) = map { /^ERROR:/m ? 1 : 0 } $ours, $theirs;

	# Scripts reuse each other's names, but only those of test_setup are meant to last.
	if ($script ne ($self->{script} // ''))
	{
		my $affected = $self->{affected};
		delete @{$affected}{ grep { $affected->{$_}{script} ne 'test_setup' } keys %$affected };
		$self->{script} = $script;
	}
	if ($ours eq $theirs)
	{
		delete $self->{affected}{$1} if !$we_fail && $sql =~ /\Acreate\s+(?:\w+\s+)?(?:table|view|type|domain)\s+$NAME/;
		return;
	}

	my $earlier = $self->earlier_cause($sql, $ours, $theirs);
	my $class = $earlier // own_class($ours, $theirs);
	$self->{classes}{$class}{following}{$script}++ if $earlier;
	$self->{classes}{$class}{scripts}{$script}++;
	if ($we_fail != $they_fail)
	{
		$self->{last_failure} = $class;
		$self->{affected}{$_} = { class => $class, script => $script, at => ++$self->{clock} } for targets($sql);
	}
	return $class;
}

# A script that only prepares others does not count, but its consequences in them do.
sub leave_out
{
	my ($self, $script) = @_;
	delete $_->{$script} for map { values %$_ } values %{ $self->{classes} };
	return;
}

# The classes as a table in Markdown, the most costly first.
sub table
{
	my ($self) = @_;
	my $classes = $self->{classes};
	my %cost = map { $_ => sum0(values %{ $classes->{$_}{scripts} }) } keys %$classes;
	my $table = "| statements | of which consequences | first cause | scripts |\n| ---: | ---: | --- | --- |\n";
	for my $class (sort { $cost{$b} <=> $cost{$a} || $a cmp $b } grep { $cost{$_} } keys %cost)
	{
		my $scripts = $classes->{$class}{scripts};
		$table .= sprintf "| %d | %d | %s | %s |\n", $cost{$class}, sum0(values %{ $classes->{$class}{following} }), $class,
		  join ', ', map { "$_ $scripts->{$_}" } sort { $scripts->{$b} <=> $scripts->{$a} || $a cmp $b } keys %$scripts;
	}
	return $table;
}

1;
