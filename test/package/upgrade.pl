# The machine becomes a Debian 13, and its servers get the major release of PostgreSQL that this has,
# by the manual: paxos_ext is made for it there, and one server after the other leaves, is upgraded by
# pg_upgradecluster, and joins again.  After each step all of them write.
use strict;
use warnings;
use FindBin;
use lib $FindBin::RealBin;
use Machine;
use Test::More;

my ($old, $new) = qw(15 17);
my $packages = $ENV{PACKAGES} // die "PACKAGES is not set (run scripts/check-package)\n";
plan skip_all => 'this machine is no Debian 12' if slurp("$root/etc/os-release") !~ /^VERSION_ID="12"$/m;

# The blocks of a section of upgrade.md, in their order.
sub section
{
	my ($title) = @_;
	my ($text) = slurp("$docs/upgrade.md") =~ /^## \Q$title\E\n(.*?)(?:^## |\z)/ms or die "upgrade.md has no section \"$title\"\n";
	return $text =~ /^```(?:sh|sql)\n(.*?)^```/msg;
}

# ---- three servers, whose text the operating system orders -------------------------------
my ($package) = grep { !/dbgsym/ } glob("$packages/postgresql-$old-paxos-ext_*.deb") or die "no package in $packages\n";
system('cp', $package, "$root/root/") == 0 or die;
start_no_services();
run_on('db1', 'root', "apt-get update && apt-get install locales && echo 'en_US.UTF-8 UTF-8' >/etc/locale.gen && locale-gen && apt-get install ./postgresql-$old-paxos-ext_*.deb");
$locale = 'en_US.UTF-8';
create_servers();
follow(qr{^(?:scripts/package|make install|apt-get.*)$}m);
form_cluster();
sql('db1', 'CREATE TABLE guest (name text PRIMARY KEY) USING paxos');
sql('db2', q{INSERT INTO guest SELECT chr(c) || g FROM generate_series(33, 126) c, generate_series(1, 5) g});
start_writing();
write_on_all('at first');

# ---- the operating system ----------------------------------------------------------------------------
spew("$root/etc/apt/apt.conf.d/01upgrade", qq{DPkg::Options {"--force-confdef"; "--force-confold";};\n});
run_on('db1', 'root', "sed -i 's/bookworm/trixie/g' /etc/apt/sources.list.d/* && apt-get update && apt-get dist-upgrade");
like(slurp("$root/etc/os-release"), qr/^VERSION_ID="13"$/m, 'the machine is a Debian 13');
my ($look) = section('Operating system');
my ($alarms, $rebuild) = $look =~ /^(SELECT .*?;)\n(CALL .*?;)/m or die "upgrade.md does not say what to do after an upgrade of the operating system\n";
for my $server (@servers)
{
	run_on($server, 'root', "pg_ctlcluster $old $server restart");
	await($server, "SELECT leader IS NOT NULL AND learner_running FROM paxos.status");
	await($server, "SELECT count(*) = 1 FROM paxos.alarms WHERE alarm = 'library changed'");
	like(sql($server, $alarms), qr/^library changed\|/, "$server: text can be ordered in another way now");
	sql($server, $rebuild);
	await($server, 'SELECT count(*) = 0 FROM paxos.alarms');
	pass('... and its indexes are rebuilt');
	await_all_connected();
	write_on_all("when $server has been upgraded to Debian 13");
}

# ---- PostgreSQL -----------------------------------------------------------------------------------------
system('git', 'clone', '-q', "$FindBin::RealBin/../..", "$root/root/paxos_ext") == 0 or die;
run_on('db1', 'root', "cd paxos_ext && scripts/package && apt-get install ./build/postgresql-$new-paxos-ext_*.deb");
pass("paxos_ext is made for PostgreSQL $new");
my ($leave, $drop, $upgrade) = section('Major release of PostgreSQL');

# As the page says for a cluster that was set up by hand.
$upgrade =~ s{ \S+/paxosctl\.conf\b}{} and $upgrade =~ s{^cp -a \S+/paxosctl .*\n}{}m or die "upgrade.md copies no files of paxosctl\n";
my ($add) = slurp("$docs/by-hand.md") =~ /^(SELECT paxos_add_member.*)/m or die "by-hand.md adds no member\n";
for my $i (1 .. 3)
{
	my ($server, $other) = ("db$i", $i == 1 ? 'db2' : 'db1');
	run_on($server, 'root', $leave);
	sql($server, $drop);
	run_on($server, 'root', "pg_createcluster $new $server");
	run_on($server, 'root', $upgrade =~ s/\bmain\b/$server/gr);
	upgraded($server, $new);
	system('cp', map { "$root/etc/postgresql/$_/$server/environment" } $old, $new) == 0 or die;		# its home here
	run_on($server, 'root', 'systemctl restart postgresql');
	sql($server, 'CREATE EXTENSION paxos_ext');
	sql($other, here($server, $add =~ s/(node|db)3/$1$i/gr));
	await($server, "SELECT state = 'member' FROM paxos.status");
	await_all_connected();
	like(sql($server, 'SHOW server_version'), qr/^$new\b/, "$server has PostgreSQL $new");
	write_on_all("when $server has it");
}
my %guests = map { sql($_, 'SELECT count(*), md5(string_agg(name, chr(10) ORDER BY name COLLATE "C")) FROM guest') => 1 } @servers;
is(join(' ', keys %guests) =~ s/\|.*//r, 470, 'all have the same rows');
drop_servers();
done_testing;
