# paxosctl on Debian's clusters, on a machine that has nothing but the package: five commands to a
# replicated row, and two to replace a dead server.  Also its manual page and its completion.
use strict;
use warnings;
use FindBin;
use lib $FindBin::RealBin;
use Machine;
use PaxosCtlManual;
use Test::More;

my $packages = $ENV{PACKAGES} // die "PACKAGES is not set (run scripts/check-package)\n";
my ($package) = grep { !/dbgsym/ } glob("$packages/postgresql-15-paxos-ext_*.deb") or die "no package in $packages\n";
system('cp', $package, "$root/root/") == 0 or die;
run_on('db1', 'root', 'apt-get update && apt-get install ./postgresql-15-paxos-ext_*.deb');

push @servers, 'db4';
my $hosts = slurp("$root/etc/hosts");
spew("$root/etc/hosts", $hosts . join '', map { "127.0.0.1 $_.example.org\n" } @servers);
create_servers();

# ---- ordinary mistakes with the manual's first commands ----

my $init = 'paxosctl init --dbname app --listen 127.0.0.1 --address db1.example.org --replicate-database --restart';
like(shell('db1', 'root', "setpriv --reuid=nobody --regid=nogroup --clear-groups $init")->{out}, qr/Run paxosctl as root/, 'an ordinary user');
run_on('db1', 'root', 'pg_ctlcluster 15 db1 stop');
like(shell('db1', 'root', $init)->{out}, qr/could not find a running server.*Start the server/s, 'a server that is not running');
run_on('db1', 'root', 'pg_ctlcluster 15 db1 start');

follow_manual(
	$docs,
	kill => sub { run_on($_[0], 'root', "pg_ctlcluster --mode immediate 15 $_[0] stop") },
	run => sub {
		my ($server, $block, $input) = @_;
		return try_sql($server, $block->{text}) if $block->{kind} eq 'sql';
		spew("$root/tmp/input", "$input\n");
		my $text = here($server, $block->{text}) =~ s/--address/--listen 127.0.0.1 --address/r;
		return shell($server, $block->{who}, "exec </tmp/input\n$text");
	});
is(run_on('db2', 'root', 'find /etc/postgresql/15/db2 /var/lib/postgresql/15/db2 ! -user postgres'), '', 'root has left no file of its own');
like(run_on('db2', 'postgres', 'paxosctl status'), qr/2 of 2 voters up/, 'the user postgres can run it too');
run_on('db3', 'root', 'pg_ctlcluster 15 db3 stop');
like(shell('db2', 'root', 'paxosctl doctor')->{out}, qr/on db3, as root, run: pg_ctlcluster 15 \w+ start$/m, "doctor has Debian's command for a stopped server");
run_on('db3', 'root', 'pg_ctlcluster 15 db3 start');

# ---- the manual page and the completion know what --help knows ----

my $manual = run_on('db2', 'root', 'cat /usr/share/man/man1/paxosctl.1') =~ s/\\-/-/gr;
sub completions
{
	my ($line) = @_;
	return split ' ', run_on('db2', 'root', qq{bash -c '. /usr/share/bash-completion/completions/paxosctl
		COMP_WORDS=($line); COMP_CWORD=\$((\${#COMP_WORDS[@]} - 1)); _paxosctl; echo \${COMPREPLY[*]}'});
}
my @commands = grep { !/^-/ } completions('paxosctl ""');
is("@commands", 'init invite join replicate status doctor config activity restart drain undrain replace remove leave rejoin recover open transfer renew rekey run probe',
	'commands are completed');
is(join(' ', completions('paxosctl join --res')), '--restart --restart-command', 'options');
is(join(' ', completions('paxosctl remove d')), 'db2 db3', 'and members');
is(join(' ', grep { $manual !~ /\Q$_\E\b/ } @commands, map { completions("paxosctl $_ --") } @commands), '', 'the manual page has all of them');

drop_servers();
spew("$root/etc/hosts", $hosts);
run_on('db1', 'root', 'apt-get purge postgresql-15-paxos-ext');
is(run_on('db1', 'root', 'find /usr /etc/alternatives -name "paxosctl*"'), '', 'the package takes its links with it');
done_testing;
