=pod

Container - an image's entry point as the first process of its own namespaces, in a read-only root.

	Container::network($directory);
	my $c = Container->new($name, image => $image, user => 999, env => { ... });
	$c->start(@arguments);                 # at a new address; its name resolves until it ends
	my ($code, $out) = $c->execute(@command);
	$c->stop;                              # by the image's signal; returns the exit code
	$c->crash;

The directory has the volumes, the logs, and "secrets" and "scripts" for all containers.  The network is a bridge with no way
out.  The caller must have a PID namespace of its own, so that nothing outlives it.

=cut

package Container;

use strict;
use warnings;

use File::Path qw(make_path remove_tree);
use Image qw(must);
use PaxosCluster;
use PaxosCtl qw(slurp spew);
use POSIX ();

my ($directory, $switch, %address_of);
my $starts = 0;

sub spawn
{
	my ($log, @command) = @_;
	my $pid = fork() // die "fork: $!\n";
	return $pid if $pid;
	open(STDIN, '<', '/dev/null') && open(STDOUT, '>>', $log) && open(STDERR, '>&', \*STDOUT) && exec @command;
	return POSIX::_exit(127);
}

# Returns the process that holds it.
sub new_network_namespace
{
	my $pid = spawn('/dev/null', 'unshare', '--net', '--', 'sleep', 'infinity');
	PaxosCluster::poll('a network namespace', sub { readlink("/proc/$pid/ns/net") ne readlink('/proc/self/ns/net') });
	return $pid;
}

sub configure
{
	my ($holder, @commands) = @_;
	must('nsenter', "--net=/proc/$holder/ns/net", '--', 'ip', split ' ') for @commands;
	return;
}

# In place, because the containers have mounted this very file.  Its length does not change, so no reader sees it empty.
sub publish_names
{
	my $text = join '', "127.0.0.1 localhost\n", map { "$address_of{$_} $_\n" } sort keys %address_of;
	open(my $f, '+<', "$directory/hosts") or die "hosts: $!\n";
	syswrite $f, sprintf("%-1023s\n", $text);
	close $f or die "hosts: $!\n";
	return;
}

sub network
{
	($directory) = @_;
	make_path("$directory/secrets", "$directory/scripts");
	spew("$directory/hosts", '');
	spew("$directory/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n");
	$switch = new_network_namespace();
	configure($switch, 'link add switch type bridge', 'link set switch up');
	return;
}

sub new
{
	my ($class, $name, %opt) = @_;
	return bless { name => $name, volume => "$directory/$name", log => "$directory/$name.log", %opt }, $class;
}

# What an engine adds to the image's environment, and the user.
sub in_root
{
	my ($self, @command) = @_;
	my %env = (%{ $self->{image}{env} }, HOME => $self->{user} ? '/var/lib/postgresql' : '/root', %{ $self->{env} });
	return ('chroot', $self->{user} ? "--userspec=$self->{user}:$self->{user}" : (), $self->{image}{root},
		'/usr/bin/env', '-i', map({ "$_=$env{$_}" } sort keys %env), @command);
}

my $MOUNTS = <<'END';
name=$1 root=$2 directory=$3
shift 3
echo "$name" >/proc/sys/kernel/hostname
mount --bind "$root" "$root"
mount -o remount,bind,ro "$root"
mount -t proc proc "$root/proc"
mount --rbind /dev "$root/dev"
for d in tmp dev/shm run/postgresql; do mount -t tmpfs -o mode=1777 tmpfs "$root/$d"; done
for f in hosts nsswitch.conf; do mount --bind "$directory/$f" "$root/etc/$f"; done
mount --bind "$directory/$name" "$root/volume"
mount --bind "$directory/secrets" "$root/secrets"
mount --bind "$directory/scripts" "$root/docker-entrypoint-initdb.d"
exec "$@"
END

sub start
{
	my ($self, @arguments) = @_;
	my $n = ++$starts;
	if (mkdir $self->{volume})
	{
		chown 0, $self->{user} // 0, $self->{volume};
		chmod $self->{user} ? oct('2775') : oct('755'), $self->{volume};
	}
	$self->{holder} = new_network_namespace();
	$self->{address} = $address_of{ $self->{name} } = "10.199.1.$n";
	configure($switch, "link add port$n type veth peer name eth0 netns $self->{holder}", "link set port$n master switch up");
	configure($self->{holder}, 'link set lo up', "address add $self->{address}/24 dev eth0", 'link set eth0 up');
	publish_names();

	$self->{log_start} = -s $self->{log} || 0;
	my @command = (@{ $self->{image}{ENTRYPOINT} }, @arguments ? @arguments : @{ $self->{image}{CMD} });
	$self->{parent} = spawn($self->{log}, 'nsenter', "--net=/proc/$self->{holder}/ns/net", '--', 'unshare', '--mount', '--pid', '--uts', '--ipc', '--fork', '--',
		'/bin/sh', '-ec', $MOUNTS, 'sh', $self->{name}, $self->{image}{root}, $directory, $self->in_root(@command));
	($self->{pid}) = split ' ', PaxosCluster::poll('the first process', sub { must('ps', '-o', 'pid=', '--ppid', $self->{parent}) });
	return $self;
}

sub execute
{
	my ($self, @command) = @_;
	my $log = "$directory/$self->{name}.exec";
	unlink $log;
	waitpid spawn($log, 'nsenter', "--target=$self->{pid}", '--mount', '--pid', '--uts', '--ipc', '--net', '--', $self->in_root(@command)), 0;
	return ($? >> 8, slurp($log) =~ s/\n\z//r);
}

# Since the last start.
sub output { my ($self) = @_; return substr slurp($self->{log}) . "\n", $self->{log_start} }

sub ends
{
	my ($self) = @_;
	PaxosCluster::poll("the end of $self->{name}", sub { waitpid($self->{parent}, POSIX::WNOHANG) > 0 });
	my $status = $?;
	kill 'KILL', $self->{holder};
	waitpid $self->{holder}, 0;
	delete $address_of{ $self->{name} };
	publish_names();
	return $status & 127 ? 128 + ($status & 127) : $status >> 8;
}

sub signal { my ($self, $name) = @_; return kill $name // $self->{image}{STOPSIGNAL}, $self->{pid} }
sub stop { my ($self) = @_; $self->signal; return $self->ends }
sub crash { my ($self) = @_; $self->signal('KILL'); return $self->ends }
sub lose_volume { my ($self) = @_; return remove_tree($self->{volume}) }

1;
