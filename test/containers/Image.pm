=pod

Image - the root that a Containerfile describes, made without a container engine.

	my $base = Image->base($directory, $major);      # stands in for the official image
	my $image = $base->build($containerfile, $context, $directory, NAME => 'value of an ARG');
	$image->{root}, {env}, {ENTRYPOINT}, {CMD}, {STOPSIGNAL}

It knows the instructions that containers/Containerfile uses, and dies on any other.  RUN is carried out by chroot.
Roots that are in the directory from an earlier run are used again, which saves most of the time.

=cut

package Image;

use strict;
use warnings;

use Exporter 'import';
use File::Basename qw(dirname);
use File::Path qw(make_path);
use JSON::PP;
use PaxosCtl qw(slurp);

our @EXPORT_OK = qw(must);

# Returns the output.
sub must
{
	my (@command) = @_;
	my $pid = open(my $from, '-|') // die "fork: $!\n";
	if ($pid == 0)
	{
		open(STDERR, '>&', \*STDOUT) && exec @command;
		POSIX::_exit(127);
	}
	my $out = do { local $/ = undef; <$from> };
	close $from or die "@command:\n" . substr($out, -3000) . "\n";
	return $out;
}

sub base
{
	my ($class, $directory, $major) = @_;
	must(dirname(__FILE__) . '/make-base', "$directory/base", $major);
	my %env = (PG_MAJOR => $major, PGDATA => '/var/lib/postgresql/data', LANG => 'C.UTF-8',
		PATH => "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/usr/lib/postgresql/$major/bin");
	return bless { root => "$directory/base", env => \%env, ENTRYPOINT => ['docker-entrypoint.sh'], CMD => ['postgres'], STOPSIGNAL => 'SIGINT' }, $class;
}

sub derive
{
	my ($self, $root) = @_;
	must('cp', '-a', $self->{root}, $root) if !-d $root;
	return bless { %$self, root => $root }, ref $self;
}

sub copy
{
	my ($self, $from, @paths) = @_;
	my $to = $self->{root} . pop @paths;
	die "COPY to $to: only directories are known here\n" if $to !~ m{/$};
	make_path($to);
	must('cp', '-R', '--preserve=mode,timestamps', -d "$from/$_" ? "$from/$_/." : "$from/$_", $to) for @paths;
	return;
}

sub run
{
	my ($self, $command, %arguments) = @_;
	my %env = (%arguments, %{ $self->{env} }, map { $ENV{$_} ? ($_ => $ENV{$_}) : () } qw(http_proxy https_proxy));
	return must('unshare', '--mount', '--pid', '--fork', "--mount-proc=$self->{root}/proc", 'chroot', $self->{root},
		'/usr/bin/env', '-i', map({ "$_=$env{$_}" } sort keys %env), '/bin/sh', '-c', $command);
}

sub build
{
	my ($base, $file, $context, $directory, %given) = @_;
	my ($image, %stage, %arguments);
	my %instruction = (
		ARG => sub { my ($name, $default) = split /=/, $_[0], 2; $arguments{$name} = $given{$name} // $default },
		FROM => sub {
			my ($name) = $_[0] =~ /^\$BASE(?: AS (\w+))?$/ or die "FROM $_[0]: only \$BASE is known here\n";
			$name //= 'image';
			$image = $stage{$name} = $base->derive("$directory/$name");
			%arguments = ();
		},
		RUN => sub { $image->run($_[0], %arguments) },
		COPY => sub {
			my @words = split ' ', $_[0];
			$image->copy($words[0] =~ /^--from=(\w+)$/ && shift @words ? $stage{$1}{root} : $context, @words);
		},
		ENTRYPOINT => sub { @$image{qw(ENTRYPOINT CMD)} = (decode_json($_[0]), []) },
		CMD => sub { $image->{CMD} = decode_json($_[0]) },
		STOPSIGNAL => sub { $image->{STOPSIGNAL} = $_[0] });
	for my $line (grep { /^[^#]/ } split /\n/, slurp($file) =~ s/\\\n//gr)
	{
		my ($word, $rest) = split ' ', $line, 2;
		($instruction{$word} // die "$file: $word is not known here\n")->($rest);
	}
	return $image;
}

1;
