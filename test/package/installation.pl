# Installs the package and forms a cluster by the manual, page by page, writes on all servers,
# restarts them, upgrades the package under them, and takes everything away again; then upgrades a
# cluster of 1.4.  In between it is installed from source.
use strict;
use warnings;
use Cwd qw(realpath);
use FindBin;
use lib $FindBin::RealBin;
use Machine;
use Test::More;

my ($packages, $released) = map { $ENV{$_} // die "$_ is not set (run scripts/check-package)\n" } qw(PACKAGES RELEASED);
my $library = '/usr/lib/postgresql/15/lib/paxos_ext.so';

# ---- a machine with nothing ----------------------------------------------------------------------
my ($package) = grep { !/dbgsym/ } glob("$packages/postgresql-15-paxos-ext_*.deb") or die "no package in $packages\n";
system('cp', $package, "$root/root/") == 0 or die;
open my $depends, '-|', 'dpkg-deb', '--field', $package, 'Depends' or die "dpkg-deb: $!\n";
like(scalar readline $depends, qr/\bpostgresql-15 \(>[=>] 15\.\d+\)/, 'the package needs the minor release that it was built for');
close $depends;

follow(qr{^(?:scripts/package|make install)$}m);		# made, and the other way
up_to('apt-get install');
ok(!-e "$root$_", "$_ is not there") for qw(/usr/bin/cc /usr/bin/make /usr/bin/git /usr/include/postgresql);
create_servers();
form_cluster();
my @checks = up_to('FROM paxos.alarms');
like($_, qr/\Amember\|\d\nnode1\|t\|\nnode2\|t\|\nnode3\|t\|\n\z/, 'the check says that all is well') for @checks;
up_to('GRANT SELECT');
up_to('PGPASSWORD');
start_writing();
write_on_all('at first');
for my $server (@servers) { run_on($server, 'root', "pg_ctlcluster 15 $server restart"); }
await_all_connected();
write_on_all('after a restart');

# ---- the next package, under running servers --------------------------------------------------------
my $next = "$packages/next";
system('dpkg-deb', '-R', $package, $next) == 0 or die;
spew("$next/DEBIAN/control", slurp("$next/DEBIAN/control") =~ s/^(Version: .*)$/$1+next/mr);
system('dpkg-deb', '--root-owner-group', '-b', $next, "$root/root/next.deb") == 0 or die;
my $before = postmasters();
run_on('db1', 'root', 'apt-get install ./next.deb');
like(run_on('db1', 'root', "dpkg-query -W -f '\${Version}' postgresql-15-paxos-ext"), qr/\+next$/, 'the package is upgraded');
is(postmasters(), $before, 'no server was restarted for it');
my $rows = write_on_all('with the library that was there');
for my $server (@servers)
{
	run_on($server, 'root', "pg_ctlcluster 15 $server restart");
	await_all_connected();
	$rows = write_on_all("when $server has the new one");
}

# ---- and away --------------------------------------------------------------------------------------
sql('db1', 'ALTER TABLE written SET ACCESS METHOD heap');
up_to('apt-get remove');
is(steps_left(), 0, 'every step of by-hand.md was carried out');
ok(!-e "$root$library", 'the library is gone');
is(run_on('db1', 'root', 'find /usr /var/lib/dpkg -name "*paxos*ext*"'), '', 'and every other file');
is(join(' ', map { sql($_, 'SELECT count(*), (SELECT count(*) FROM seat) FROM written') } @servers), "$rows|1 $rows|1 $rows|1", 'the servers have kept their rows');
drop_servers();

# ---- from source -----------------------------------------------------------------------------------
system('git', 'clone', '-q', 'file://' . realpath("$FindBin::RealBin/../.."), "$root/root/paxos_ext") == 0 or die;
my ($source) = grep { $_->{text} =~ /^make install$/m } PaxosManual::blocks("$docs/installation.md");
carry_out({ %$source, where => 'db1', text => "\ncd paxos_ext\n$source->{text}" });
create_servers();
follow(qr{^(?:scripts/package|make install|apt-get.*)$}m);
form_cluster();
start_writing();
write_on_all('with what "make install" has installed');
drop_servers();
run_on('db1', 'root', 'make -C paxos_ext uninstall && rm -r paxos_ext');
is(run_on('db1', 'root', 'find /usr /var/lib/dpkg -name "*paxos*ext*"'), '', '"make uninstall" leaves nothing');

# ---- from 1.4, which `make install` has installed ------------------------------------------------------
system('cp', '-r', "$released/usr", "$root/") == 0 or die;
create_servers();
follow(qr{^(?:scripts/package|make install|apt-get.*)$}m);
form_cluster();
is(sql('db1', "SELECT extversion FROM pg_extension WHERE extname = 'paxos_ext'"), '1.4', 'a cluster of 1.4');
start_writing();
write_on_all('in 1.4');
run_on('db1', 'root', 'apt-get install ./postgresql-15-paxos-ext_*.deb');
like(run_on('db1', 'root', "dpkg -V postgresql-15-paxos-ext; dpkg -S $library"), qr/\Apostgresql-15-paxos-ext: /, 'the package takes the place of its files');
write_on_all('with 1.4 in memory');

my ($restart) = PaxosManual::sections("$docs/upgrade.md", 'paxos_ext');
for my $server (@servers)
{
	run_on($server, 'root', $restart->{text});
	await_all_connected();
	write_on_all("when $server is upgraded");
}
await($_, 'SELECT protocol_version = 7 FROM paxos.status') for @servers;
for my $block (PaxosManual::sections("$docs/releases.md", '1.2'))
{
	is($_, '', 'nothing is to be done, and there is no alarm') for carry_out($block);
}
drop_servers();
run_on('db1', 'root', 'apt-get purge postgresql-15-paxos-ext');
like(run_on('db1', 'root', 'find /usr /var/lib/dpkg -path "*paxos*ext*" ! -type d'),
	qr{\A\S+/monitoring/haproxy-check\z}, 'of 1.4, only the script is left that the package does not have');
done_testing;
