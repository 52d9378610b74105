=pod

Machine - the Debian of scripts/check-package, and three PostgreSQL servers on it.

The servers are clusters of pg_createcluster, each with a home of its own.  test/lib/PaxosManual.pm
says what is replaced in the manual's commands.

	shell($server, $who, $text)         # as root or postgres: ok, and what it says
	run_on($server, $who, $text)        # the same, and the end of all if it fails
	sql($server, $text)                 # likewise
	await($server, $query)              # until it says "t"

	create_servers();                   # empty ones
	up_to('paxos_create_cluster');      # the next steps of by-hand.md, up to the one with that text
	form_cluster();                     # all of them, up to a cluster of three
	write_on_all('after a restart');    # each server writes a row, and reads all

=cut

package Machine;

use strict;
use warnings;

use Exporter 'import';
use FindBin;
use PaxosManual;
use Test::More;
use Time::HiRes qw(time usleep);

our @EXPORT = qw($root $docs @servers $locale slurp spew shell run_on start_no_services try_sql sql await await_all_connected carry_out follow up_to steps_left
	create_servers drop_servers form_cluster port_of here upgraded postmasters start_writing write_on_all);

our $root = $ENV{MACHINE} // die "MACHINE is not set (run scripts/check-package)\n";
our $docs = "$FindBin::RealBin/../../docs";
our @servers = qw(db1 db2 db3);
our $locale = 'C.UTF-8';		# of their databases
my %place;

# ---- on the machine ----------------------------------------------------------------------------
sub spew
{
	my ($path, $text) = @_;
	open(my $f, '>', $path) or die "$path: $!\n";
	print $f $text;
	close $f;
	return;
}

sub slurp
{
	my ($path) = @_;
	open(my $f, '<', $path) or die "$path: $!\n";
	local $/;
	return scalar(<$f>) // '';
}

# What a shell is told as root or postgres; for psql and systemctl "here" is that server.
sub shell
{
	my ($server, $who, $text) = @_;
	my $home = $who eq 'root' ? '/root' : "/var/lib/postgresql/$server";
	spew("$root/tmp/step", "cd\n$text\n");
	my $pid = fork() // die "fork: $!\n";
	if ($pid == 0)
	{
		open(STDIN, '<', '/dev/null') && open(STDOUT, '>', "$root/tmp/said") && open(STDERR, '>&', \*STDOUT) or die "$root/tmp/said: $!\n";
		exec('chroot', $root, 'env', '-i', 'PATH=/opt/here:/usr/sbin:/usr/bin:/sbin:/bin', "HOME=$home", 'LANG=C.UTF-8',
			'DEBIAN_FRONTEND=noninteractive', 'PGCLUSTER=' . ($place{$server}{release} // 15) . "/$server", "SERVER=$server",
			'setpriv', "--reuid=$who", "--regid=$who", '--init-groups', 'sh', '-eu', '/tmp/step') or die "chroot: $!\n";
	}
	waitpid($pid, 0);
	return { ok => $? == 0, out => slurp("$root/tmp/said") };
}

sub run_on
{
	my ($server, $who, $text) = @_;
	my $r = shell($server, $who, $text);
	$r->{ok} or BAIL_OUT("$server, $who: $text\n$r->{out}");
	return $r->{out} =~ s/\n\z//r;
}

# What packages from elsewhere bring would listen on every address.
sub start_no_services
{
	spew("$root/usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n");
	chmod 0755, "$root/usr/sbin/policy-rc.d";
	return;
}

sub try_sql
{
	my ($server, $sql) = @_;
	spew("$root/tmp/statements", $sql);
	return shell($server, 'postgres', 'psql -XAtq -v ON_ERROR_STOP=1 -f /tmp/statements app 2>notices || { cat notices; exit 1; }');
}

sub sql
{
	my ($server, $sql) = @_;
	my $r = try_sql($server, $sql);
	$r->{ok} or BAIL_OUT("$server: $sql\n$r->{out}");
	return $r->{out} =~ s/\n\z//r;
}

# Until the statement says "t".  Machines can be busy.
sub await
{
	my ($server, $sql) = @_;
	my $end = time + 120;
	while (1)
	{
		my $r = try_sql($server, $sql);
		return if $r->{ok} && $r->{out} eq "t\n";
		BAIL_OUT("$server: waited in vain for $sql\n$r->{out}") if time > $end;
		usleep(100_000);
	}
}

sub await_all_connected
{
	await($_, "SELECT leader IS NOT NULL AND (SELECT count(*) = 3 FROM paxos.members WHERE connected) FROM paxos.status") for @servers;
	return;
}

# ---- the manual ----------------------------------------------------------------------------------
# A block of it, wherever it is meant for.  What apt-get does to the machine, it does once.
sub carry_out
{
	my ($block) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my @said;
	for my $server ($block->{where} eq 'every server' ? @servers : $block->{where})
	{
		my $text = here($server, $block->{text});
		$text =~ s/^apt-get .*\n//mg if $server ne 'db1';
		my ($first) = $text =~ /\n\s*(\S[^\n]*)/ or next;
		my $r = $block->{kind} eq 'sql' ? try_sql($server, $text) : shell($server, $block->{who}, $text);
		ok($r->{ok}, "$server, $block->{who}: $first") or BAIL_OUT($r->{out});
		push @said, $r->{out};
	}
	return @said;
}

# The steps of by-hand.md that are yet to be done.  "without" is a pattern of those that have been.
my @blocks;
sub follow { my ($without) = @_; @blocks = grep { $_->{text} !~ $without } PaxosManual::by_hand($docs); return }
sub steps_left { return scalar @blocks }

sub up_to
{
	my ($text) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	while (my $block = shift @blocks)
	{
		my @said = carry_out($block);
		return @said if index($block->{text}, $text) >= 0;
	}
	die "by-hand.md has no step with \"$text\"\n";
}

# ---- three servers -----------------------------------------------------------------------------
sub create_servers
{
	for my $server (@servers)
	{
		my $home = "/var/lib/postgresql/$server";
		run_on($server, 'root', "install -d -o postgres -g postgres $home && pg_createcluster 15 $server -- --no-sync");
		spew("$root/etc/postgresql/15/$server/environment", "HOME = '$home'\n");
		run_on($server, 'root', "pg_ctlcluster 15 $server start");
		$place{$server} = { release => 15, home => $home, conf => "/etc/postgresql/15/$server", port => run_on($server, 'root', "pg_conftool -s 15 $server show port") };
	}
	return;
}

sub drop_servers
{
	run_on($_, 'root', "pg_dropcluster --stop $place{$_}{release} $_ && rm -rf /var/lib/postgresql/$_ $place{$_}{conf}") for @servers;
	return;
}

# Up to a cluster of three: certificates are copied by hand between two steps.
sub form_cluster
{
	up_to('openssl x509');
	my $authority = "$place{db1}{home}/authority";
	run_on($_, 'postgres', "cp $authority/ca.crt . && cp $authority/$_.example.org.crt server.crt && cp $authority/$_.example.org.key server.key") for @servers;
	up_to('paxos_create_cluster');
	await_all_connected();
	return;
}

sub port_of { my ($server) = @_; return $place{$server}{port} }
sub here { my ($server, $text) = @_; return PaxosManual::here(\%place, $server, $text) =~ s/'C\.UTF-8'/'$locale'/r }
sub upgraded { my ($server, $release) = @_; $place{$server}{release} = $release; $place{$server}{conf} =~ s{/postgresql/\d+/}{/postgresql/$release/}; return }
sub postmasters { return join ' ', map { (split /\n/, slurp("$root/var/lib/postgresql/15/$_/postmaster.pid"))[0] } @servers }

my $rows;
sub start_writing { sql('db2', 'CREATE TABLE written (id int PRIMARY KEY, server text) USING paxos'); $rows = 0; return }
sub write_on_all
{
	my ($when) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	for my $server (@servers) { $rows++; sql($server, "INSERT INTO written VALUES ($rows, '$server')"); }
	is(join(' ', map { sql($_, 'DO $$ BEGIN PERFORM paxos_barrier(); END $$; SELECT count(*) FROM written') } @servers), "$rows $rows $rows", "all servers write and read $when");
	return $rows;
}

1;
