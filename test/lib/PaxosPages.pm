=pod

PaxosPages - carries out blocks of the manual on servers of PaxosCtl, in any order.

	my $manual = PaxosPages->new($servers, qw(operations upgrade));
	$manual->install;                          # the cluster of installation.md, on db1 to db3
	$manual->run('paxosctl remove db4');       # the block with this text, where the page says; its output
	$manual->run('paxosctl join', on => 'db1');
	$manual->all_were_run;

Host names and Debian's paths are replaced, and so is each key of $manual->{replace}.  The last token
that was printed is the input of the next command.

=cut

package PaxosPages;

use strict;
use warnings;

use File::Basename qw(dirname);
use List::Util qw(uniq);
use PaxosCtl;
use PaxosManual;
use Test::More;

my $docs = dirname(__FILE__) . '/../../docs';

sub new
{
	my ($class, $servers, @pages) = @_;
	return bless {
		servers => $servers,
		blocks => [ map { PaxosManual::blocks("$docs/$_.md") } @pages ],
		replace => {
			'/etc/postgresql/15/main' => '$PGDATA',
			'/usr/lib/postgresql/15/bin' => $PaxosCluster::BINDIR,
		},
	}, $class;
}

sub execute
{
	my ($self, $block, $name) = @_;
	my $n = $self->{servers}->node($name =~ /(\d)/);
	my $text = $block->{text} =~ s/--address db\d\.example\.org/--address 127.0.0.1 --name $name/r;
	my $examples = join '|', map { quotemeta } keys %{ $self->{replace} };
	$text =~ s/($examples)/$self->{replace}{$1}/g;
	return try_psql($n, 'app', $text) if $block->{kind} eq 'sql';

	my %env = (PGHOST => '127.0.0.1', PGPORT => $n->{port}, map { $_ => $PaxosCluster::BINDIR } qw(OLD_BIN NEW_BIN));
	my $r = finish_program(start_program($n, [ 'sh', '-ec', "cd '$self->{servers}{dir}'\n$text" ], input => $self->{token}, env => \%env));
	$self->{token} = $1 if $r->{out} =~ /^(paxos1_\S+)$/m;
	return $r;
}

# The block with this text.  It counts as carried out from now on.
sub take
{
	my ($self, $part) = @_;
	my @found = grep { index($_->{text}, $part) >= 0 } @{ $self->{blocks} };
	my $count = uniq map { $_->{text} } @found;
	die "$count blocks have \"$part\"\n" if $count != 1;
	$_->{done} = 1 for @found;
	return $found[0];
}

sub places { my ($block) = @_; return $block->{where} eq 'every server' ? qw(db1 db2 db3) : $block->{where} }

# Returns code, out and err.
sub attempt
{
	my ($self, $part) = @_;
	my $block = $self->take($part);
	return $self->execute($block, $block->{where});
}

sub run_block
{
	my ($self, $block, %opt) = @_;
	my @said;
	for my $name ($opt{on} // places($block))
	{
		my $r = $self->execute($block, $name);
		is($r->{code}, 0, "$name: " . ($block->{text} =~ /\n(.*)/)[0]) or die "$r->{out}\n$r->{err}\n";
		push @said, $r->{out};
	}
	return join "\n", @said;
}

sub run { my ($self, $part, %opt) = @_; return $self->run_block($self->take($part), %opt) }

# Repeats a block until it succeeds with this output.
sub await
{
	my ($self, $part, $pattern, $name) = @_;
	my $block = $self->take($part);
	for my $place (places($block))
	{
		PaxosCluster::poll($name, sub {
			my $r = $self->execute($block, $place);
			return $r->{code} == 0 && $r->{out} =~ $pattern || die "$r->{out}\n$r->{err}\n";
		});
	}
	return pass($name);
}

sub install
{
	my ($self) = @_;
	$self->run_block($_) for PaxosManual::sections("$docs/installation.md", 'Form the cluster', 'Connect applications');
	$self->{servers}{database} = 'app';
	return;
}

# Gives a server a new data directory, as after the loss of its disk.  It keeps its port.
sub erase
{
	my ($self, $n) = @_;
	$n->kill9 if $n->{running};
	my $conf = slurp($n->datadir . '/postgresql.conf') =~ s/^(?:include|archive_\w+) = .*//mgr;
	system('rm', '-rf', $n->datadir) == 0 or die "could not remove the data directory\n";
	$n->run('initdb', qw(initdb -N -A trust -U postgres --encoding=UTF8 --locale=C -D), $n->datadir);
	spew($n->datadir . '/postgresql.conf', "$conf\n");
	local $self->{servers}{database} = 'postgres';
	$n->start;
	return;
}

sub all_were_run
{
	my ($self) = @_;
	return is(join('', map { $_->{text} } grep { !$_->{done} } @{ $self->{blocks} }), '', 'every block of these pages was carried out');
}

1;
