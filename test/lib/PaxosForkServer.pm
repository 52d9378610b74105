
=pod

PaxosForkServer - runs one command line many times, without linking its program each time (fork_server.c).

	my $server = PaxosForkServer->of($library, 'psql', '-X');
	my $status = $server->run($in, $out, $err, $seconds);

A run has the current environment and working directory, and these files as its standard streams.  The result is the
wait status, or nothing if the program had to be killed after that many seconds.

=cut

package PaxosForkServer;

use strict;
use warnings;

use Cwd qw(getcwd);
use IO::Select;
use POSIX ();

my $MAX_SERVERS = 32;
my %servers;    # by process, because a test may fork, and by command line

# The server for this command line.  It is started on first use.
sub of
{
	my ($class, $library, @command) = @_;
	my $key = join "\0", $$, @command;
	%servers = () if !$servers{$key} && keys %servers >= $MAX_SERVERS;
	return $servers{$key} //= $class->start($library, @command);
}

sub start
{
	my ($class, $library, @command) = @_;
	pipe(my $its_input, my $requests) or die "pipe: $!\n";
	pipe(my $replies, my $its_output) or die "pipe: $!\n";
	my $pid = fork() // die "fork: $!\n";
	if ($pid == 0)
	{
		POSIX::dup2(fileno $its_input, 0);
		POSIX::dup2(fileno $its_output, 1);
		local @ENV{qw(LD_PRELOAD LD_BIND_NOW)} = ($library, 1);
		exec @command or POSIX::_exit(127);
	}
	$requests->autoflush(1);
	return bless { pid => $pid, parent => $$, requests => $requests, replies => $replies, unread => '' }, $class;
}

sub reply
{
	my ($self, $seconds) = @_;
	my $end = time + $seconds;
	until ($self->{unread} =~ /\n/)
	{
		return if time > $end;
		IO::Select->new($self->{replies})->can_read(1) or next;
		sysread($self->{replies}, $self->{unread}, 64, length $self->{unread}) or die "the fork server has exited\n";
	}
	(my $line, $self->{unread}) = split /\n/, $self->{unread}, 2;
	return $line;
}

sub run
{
	my ($self, $in, $out, $err, $seconds) = @_;
	print { $self->{requests} } map { "$_\0" } $in, $out, $err, getcwd(), (map { "$_=$ENV{$_}" } keys %ENV), '';
	my $pid = $self->reply($seconds) // die "the fork server does not answer\n";
	my $status = $self->reply($seconds);
	return $status if defined $status;
	kill 'KILL', $pid;
	$self->reply($seconds);
	return;
}

sub DESTROY
{
	my ($self) = @_;
	return if $self->{parent} != $$;
	local ($!, $?);
	kill 'KILL', $self->{pid};
	waitpid($self->{pid}, 0);
	return;
}

1;
