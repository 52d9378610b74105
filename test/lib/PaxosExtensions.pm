=pod

=head1 NAME

PaxosExtensions - installations of PostgreSQL with extensions of a test's own, and the comparison of whole dumps.

=cut

package PaxosExtensions;

use strict;
use warnings;
use Carp;
use Exporter 'import';
use File::Temp 'tempdir';
use PaxosCluster;
use PaxosMoving 'dump_of';
use Test::More;

our @EXPORT_OK = qw(private_installation install_files keep_extensions_local create_local_extension same_dumps);

sub path_of
{
	my ($bindir, $option) = @_;
	open(my $from, '-|', "$bindir/pg_config", $option) or croak "pg_config: $!";
	chomp(my $path = <$from>);
	close $from or croak 'pg_config has failed';
	return $path;
}

# A copy of the installation with these programs, by default that under test.  Returns its directory of programs.
sub private_installation
{
	my ($bindir) = (@_, $PaxosCluster::BINDIR);
	my $top = $bindir;
	my $shared = path_of($top, '--sharedir');
	$top =~ s{/[^/]*$}{} while index($shared, "$top/") != 0;
	my $copy = tempdir(CLEANUP => 1, TMPDIR => 1) . '/copy';
	system('cp', '-a', $top, $copy) == 0 or croak "cannot copy $top";
	return $copy . substr($bindir, length $top);
}

# Writes files, given by name and content, into the directory of extensions.
sub install_files
{
	my ($bindir, %files) = @_;
	my $directory = path_of($bindir, '--sharedir') . '/extension';
	for my $name (sort { $b cmp $a } keys %files)
	{
		open(my $to, '>', "$directory/new") or croak "$directory: $!";
		print {$to} $files{$name};
		close $to or croak "$name: $!";
		rename "$directory/new", "$directory/$name" or croak "$name: $!";
	}
	return;
}

# Leaves a replicated database as version 1.2 would have: without the second row that later versions store.
sub keep_extensions_local
{
	my ($cluster) = @_;
	$cluster->await_equal;
	$_->sql(<<'SQL') for $cluster->alive;
SET paxos.ddl = tables;
SET allow_system_table_mods = on;
DELETE FROM paxos.replicated_database WHERE ctid = (SELECT max(ctid) FROM paxos.replicated_database);
UPDATE pg_class SET relpages = relpages WHERE oid = 'paxos.replicated_database'::regclass;
SQL
	return;
}

# Runs "CREATE EXTENSION $what" on each of the nodes.
sub create_local_extension
{
	my ($nodes, $what, %opt) = @_;
	$nodes->[0]{cluster}->await_equal;
	$_->sql("SET paxos.ddl = tables; CREATE EXTENSION $what", %opt) for @$nodes;
	return;
}

# The rows of each table are sorted.  Each node shows a sequence at the end of its own range, so positions are left out.
sub comparable_dump
{
	my ($node) = @_;
	my $dump = dump_of($node, '--no-subscriptions');
	$dump =~ s/^(SELECT pg_catalog\.setval\('[^']*'), .*$/$1/mg;
	$dump =~ s/^(COPY .*\n)((?:.*\n)*?)(?=\\\.\n)/$1 . join('', sort split m{^}, $2)/mge;
	return $dump;
}

# A test that pg_dump gives the same on all running nodes.
sub same_dumps
{
	my ($cluster, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$cluster->await_equal;
	my ($first, @others) = $cluster->alive;
	my @wanted = split /^/, comparable_dump($first);
	is_deeply([ split /^/, comparable_dump($_) ], \@wanted, "$name: pg_dump of node " . $_->id) for @others;
	return;
}

1;
