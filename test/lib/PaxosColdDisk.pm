# Gives a server a disk on which reads of some relations are slow (cold_disk.c), and counts them.
package PaxosColdDisk;

use strict;
use warnings;
use Carp;
use File::Basename qw(dirname);
use PaxosCluster;

my $FILES = 16;

# Starts the server, which has been stopped, on such a disk.  'slow' has the arguments of slow(), and holds from the start.
sub start
{
	my ($class, $node, %opt) = @_;
	my $self = bless { node => $node, file => "$node->{dir}/cold_disk" }, $class;
	open my $file, '>:raw', $self->{file} or croak "$self->{file}: $!";
	print {$file} pack 'q4', 0, 0, 0, 0;
	close $file or croak "$self->{file}: $!";
	$self->slow(@{ $opt{slow} // [0] });
	local $ENV{LD_PRELOAD} = $opt{library} // dirname($PaxosCluster::LOAD) . '/cold_disk.so';
	local $ENV{COLD_DISK} = $self->{file};
	$node->start;
	return $self;
}

# The files of these relations on a running server.
sub files_of
{
	my ($node, @relations) = @_;
	return map { $node->datadir . "/$_" } split /\n/, $node->sql(join ';', map { "SELECT pg_relation_filepath('$_')" } @relations);
}

sub header
{
	my ($self) = @_;
	open my $file, '<:raw', $self->{file} or croak "$self->{file}: $!";
	read $file, my $bytes, length pack 'q4';
	close $file;
	return unpack 'q4', $bytes;
}

# From now on, each block of these files takes so long.  The counts begin anew.
sub slow
{
	my ($self, $ms, @files) = @_;
	my $round = ($self->header)[2] + 1;
	open my $file, '+<:raw', $self->{file} or croak "$self->{file}: $!";
	print {$file} pack "q4 q$FILES", $ms * 1000, $round, $round, 0, map { (stat)[1] // croak "$_: $!" } @files;
	close $file or croak "$self->{file}: $!";
	return;
}

# The blocks that have been requested, and how many of their delays have had to pass one after the other.
sub counts
{
	my ($self) = @_;
	my (undef, $first_round, $round, $requests) = $self->header;
	return ($requests, $round - $first_round);
}

1;
