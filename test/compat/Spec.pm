
=pod

Spec - a test of PostgreSQL's isolationtester: sessions, their steps, and the orders
in which they are run.

read(text): { setup => [sql], teardown => sql, sessions => [{ name, setup, teardown,
steps => [names] }], steps => { name => { sql, session } }, permutations => [{ steps => [names],
text => as written, with markers }] }.
write(spec): the text of such a spec.
statements(block): the statements of a block of SQL.
add_keys(spec): gives a primary key to the tables of its setup that need one and have none.

=cut

package Spec;

use strict;
use warnings;

use Script;

sub read
{
	my ($text) = @_;
	my %s = (setup => [], teardown => '', sessions => [], steps => {}, permutations => []);
	my $in;
	pos($text) = 0;
	my $block = sub {
		$text =~ /\G\s*(?:#[^\n]*\n\s*)*\{(.*?)\}/gcs or die "a block is missing at " . substr($text, pos($text), 40) . "\n";
		return $1;
	};
	my $name = sub { $text =~ /\G\s*(?:"([^"]+)"|(\w+))/gc or die "a name is missing\n"; return $1 // $2 };
	while (1)
	{
		if ($text =~ /\G\s+/gc || $text =~ /\G#[^\n]*/gc) { next }
		elsif ($text =~ /\Gsetup\b/gc) { my $b = $block->(); if ($in) { $in->{setup} = $b } else { push @{ $s{setup} }, $b } }
		elsif ($text =~ /\Gteardown\b/gc) { my $b = $block->(); if ($in) { $in->{teardown} = $b } else { $s{teardown} = $b } }
		elsif ($text =~ /\Gsession\b/gc) { $in = { name => $name->(), setup => '', teardown => '', steps => [] }; push @{ $s{sessions} }, $in }
		elsif ($text =~ /\Gstep\b/gc)
		{
			my $n = $name->();
			$s{steps}{$n} = { sql => $block->(), session => $#{ $s{sessions} } };
			push @{ $in->{steps} }, $n;
		}
		elsif ($text =~ /\Gpermutation\b/gc)
		{
			my ($from, @names) = pos($text);
			while ($text =~ /\G(?:\s|#[^\n]*\n)*(?:"([^"]+)"|(\w+))(?:\s*\([^)]*\))?/gc)
			{
				my $n = $1 // $2;
				if ($n eq 'permutation' && !defined $1) { pos($text) -= length 'permutation'; last }
				push @names, $n;
			}
			push @{ $s{permutations} }, { steps => \@names, text => substr($text, $from, pos($text) - $from) =~ s/\s+\z//r };
		}
		elsif ($text =~ /\G\z/gc) { last }
		else { die "not understood: " . substr($text, pos($text), 40) . "\n" }
	}
	if (!@{ $s{permutations} })
	{
		$s{permutations} = [ map { { steps => $_, text => join '', map { qq( "$_") } @$_ } } interleavings(map { $_->{steps} } @{ $s{sessions} }) ];
	}
	return \%s;
}

sub interleavings
{
	my @lists = grep { @$_ } @_;
	return ([]) if !@lists;
	my @all;
	for my $i (0 .. $#lists)
	{
		my ($first, @rest) = @{ $lists[$i] };
		my @left = @lists;
		$left[$i] = \@rest;
		push @all, map { [ $first, @$_ ] } interleavings(@left);
	}
	return @all;
}

sub write
{
	my ($spec) = @_;
	my $block = sub { my ($word, $sql) = @_; return $sql =~ /\S/ ? "$word {$sql}\n" : '' };
	my $text = join '', (map { $block->('setup', $_) } @{ $spec->{setup} }), $block->('teardown', $spec->{teardown});
	for my $session (@{ $spec->{sessions} })
	{
		$text .= qq(session "$session->{name}"\n) . $block->('setup', $session->{setup});
		$text .= qq(step "$_" {$spec->{steps}{$_}{sql}}\n) for @{ $session->{steps} };
		$text .= $block->('teardown', $session->{teardown});
	}
	return $text . join '', map { "permutation$_->{text}\n" } @{ $spec->{permutations} };
}

sub statements
{
	my ($sql) = @_;
	return map { "$_->{text}\n" } @{ Script::parse($sql =~ s/;[ \t]*(?=\S)/;\n/gr) };
}

# The key is a new column, so that no statement of the spec changes a key that did not before.
sub add_keys
{
	my ($spec) = @_;
	my $all = join "\n", @{ $spec->{setup} }, map { $_->{sql} } values %{ $spec->{steps} };
	return if $all !~ /\b(?:UPDATE|DELETE|MERGE|REFERENCES|FOR\s+(?:KEY\s+)?SHARE)\b/i;
	$_ = join '', map { with_key($_, $all) } statements($_) for @{ $spec->{setup} };
	return;
}

# One statement of a spec whose whole SQL is $all.
sub with_key
{
	my ($sql, $all) = @_;
	my ($head, $table, $rest) = $sql =~ /\A((?:\s|--[^\n]*\n)*CREATE\s+TABLE\s+(\w+)\s*)(.*)/is or return $sql;
	return $sql if $all =~ /\b$table\s+ADD\s+(?:CONSTRAINT\s+\w+\s+)?PRIMARY\s+KEY\b/i;
	if ($rest =~ /\AAS\b(.*);/is)
	{
		my $query = $1;
		return $sql if $all !~ /\bUPDATE\s+$table\b/i;
		return "${head}AS SELECT *, row_number() OVER () AS paxos_key FROM ($query) q;\nALTER TABLE $table ADD PRIMARY KEY (paxos_key);\n";
	}
	return $sql if $rest !~ /\A\(\s*\w/ || $rest =~ /\bPRIMARY\s+KEY\b|\bLIKE\b|\bINHERITS\b/i;
	my $end = Script::closing($rest, 0);
	my $columns = substr $rest, 0, $end;

	# A partition gets its key from its parent, whose key must include the partition keys of all levels.
	my %seen;
	my @partition_keys = grep { !$seen{$_}++ && $columns =~ /[(,]\s*$_\s/ } $all =~ /\bPARTITION\s+BY\s+\w+\s*\((\w+)\)/gi;
	if ($all =~ /\bATTACH\s+PARTITION\s+$table\b/i)
	{
		$columns =~ s/([(,]\s*$_\s+\w+)/$1 NOT NULL/ for @partition_keys;
		return "$head$columns, paxos_key int NOT NULL DEFAULT 0" . substr $rest, $end;
	}
	my $key = join ', ', 'paxos_key', $rest =~ /\bPARTITION\s+BY\b/i ? @partition_keys : ();
	return "$head$columns, paxos_key serial, PRIMARY KEY ($key)" . substr $rest, $end;
}

1;
