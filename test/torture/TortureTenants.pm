
=pod

=head1 NAME

TortureTenants - checks the history of test/torture/tenants.

Each name of a database or role belongs to one client, so its lines are in the order of the events:

	TIME VERB NAME ARGUMENT NODE OUTCOME [SQLSTATE]

	create   ARGUMENT is the template, or "-"
	rename   ARGUMENT is the former name
	drop
	insert   ARGUMENT is the row
	see      the node has the object.  ARGUMENT lists the rows of a database, or is "-"
	miss     the node does not have it
	agree    the nodes have the same rows in the table ARGUMENT of the database NAME
	differ   they do not
	revoked  in the database NAME, the role ARGUMENT has lost a membership that was revoked
	kept     it has not

=cut

package TortureTenants;

use strict;
use warnings;

sub create
{
	my ($object, $told, $source) = @_;
	$object->{ $told eq 'ok' ? 'exists' : 'may_come' } = 1;
	$object->{rows} = { %{ $source->{rows} // {} } };
	return;
}

sub drop
{
	my ($object, $told) = @_;
	if ($told eq 'ok') { $object->{exists} = 0 }
	else { $object->{may_go} = 1 }
	return;
}

sub wrong_in_sight
{
	my ($object, $list) = @_;
	return 'a database or role is there that was dropped, or not created' if !$object->{exists} && !$object->{may_come};
	my %seen = map { $_ => 1 } $list =~ /\d+/g;
	my $rows = $object->{rows};
	return 'an acknowledged row of a tenant is missing' if grep { $rows->{$_} eq 'ok' && !$seen{$_} } keys %$rows;
	return 'a tenant has a row that was not inserted there' if grep { !$rows->{$_} } keys %seen;
	return;
}

# Returns the lines that are wrong, by what is wrong with them; and how often each verb was acknowledged.
sub check
{
	my (@lines) = @_;
	my (%objects, %wrong, %count);
	for my $line (@lines)
	{
		my (undef, $verb, $name, $argument, undef, $told) = split ' ', $line;
		next if $told eq 'failed';
		my $object = $objects{$name} //= {};
		create($object, $told, $objects{$argument} // {}) if $verb eq 'create' || $verb eq 'rename';
		drop($objects{$argument}, $told) if $verb eq 'rename';
		drop($object, $told) if $verb eq 'drop';
		$object->{rows}{$argument} = $told if $verb eq 'insert';
		push @{ $wrong{$_} }, $line for $verb eq 'see' ? wrong_in_sight($object, $argument) : ();
		push @{ $wrong{'an acknowledged database or role is missing'} }, $line if $verb eq 'miss' && $object->{exists} && !$object->{may_go};
		push @{ $wrong{'the nodes have different rows in a table'} }, $line if $verb eq 'differ';
		push @{ $wrong{'a database shows a membership after its REVOKE had returned'} }, $line if $verb eq 'kept';
		$count{ $verb . ($verb !~ /create|drop/ ? '' : $name =~ /^tenant/ ? '_role' : '_database') }++ if $told eq 'ok';
	}
	return (\%wrong, \%count);
}

1;
