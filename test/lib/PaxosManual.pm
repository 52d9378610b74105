=pod

PaxosManual - pages of the manual whose commands a test carries out as they stand there.

Each block of such a page begins with the server and the user for whom it is meant: "on every
server, as postgres" or "on db1, as root".

A test has its servers on one machine, with one address and a port for each, and their users a home
each.  So names of servers get an address and a port beside them, and paths of Debian's become those
of the server.

=cut

package PaxosManual;

use strict;
use warnings;

# The blocks of a page in their order: kind (sh or sql), text, where, who, section.
sub blocks
{
	my ($path) = @_;
	open(my $f, '<', $path) or die "$path: $!\n";
	my $page = do { local $/; <$f> };
	close $f;
	my @blocks;
	while ($page =~ /^```(sh|sql)\n(.*?)^```/msg)
	{
		my ($kind, $text, $before) = ($1, $2, substr($page, 0, $-[0]));
		my ($section) = $before =~ /.*^## ([^\n]*)/ms;
		my ($where, $who) = $text =~ /\A(?:#|--) on (every server|db\d), as (root|postgres)\n/ or die "$path does not say where this is typed:\n$text";
		push @blocks, { kind => $kind, text => $text, where => $where, who => $who, section => $section // '' };
	}
	return @blocks;
}

# The blocks of the sections with these titles.
sub sections
{
	my ($path, @titles) = @_;
	my @found;
	for my $title (@titles)
	{
		my @blocks = grep { $_->{section} eq $title } blocks($path) or die "$path has no commands under \"$title\"\n";
		push @found, @blocks;
	}
	return @found;
}

# From empty servers to a cluster without paxosctl, and back.
sub by_hand
{
	my ($docs) = @_;
	return sections("$docs/installation.md", 'Install the package'), grep { $_->{section} ne 'Administration' } blocks("$docs/by-hand.md");
}

# here(servers, name, text): what the text is on that server.  Servers are a hash by name, each with
# its port, home, and directory of configuration files.
#
# Of the names of servers only those where a connection is meant are followed by where they are
# here: certificates are for the name, and it is verified.
sub here
{
	my ($server, $name, $text) = @_;
	my $list = sub { my ($names, $what) = @_; return join ',', map { $what->($server->{$_}) } $names =~ /(db\d)\.example\.org/g };
	$text =~ s/\bhost=([\w.,]+)/"host=$1 hostaddr=" . $list->($1, sub { '127.0.0.1' }) . ' port=' . $list->($1, sub { $_[0]->{port} })/ge;
	$text =~ s/^(db\d)(\.example\.org):5432:/"$1$2:$server->{$1}{port}:"/mge;
	$text =~ s{/var/lib/postgresql\b}{$server->{$name}{home}}g;
	$text =~ s{/etc/postgresql/15/main\b}{$server->{$name}{conf}}g;
	$text =~ s{10\.0\.0\.0/24}{127.0.0.0/8}g;
	$text =~ s/^listen_addresses = .*/listen_addresses = '127.0.0.1'/mg;
	return $text;
}

1;
