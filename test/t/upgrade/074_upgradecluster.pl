# A member gets a new major release by pg_upgradecluster, Debian's program for that, with the
# commands of docs/upgrade.md, in a replicated database that paxosctl has formed.
# The directories that this program works in are the test's own here,
# in a mount namespace: nothing of the machine is touched.
#
# Needs a second PostgreSQL (scripts/versions finds one).
use strict;
use warnings;
use PaxosCtl;
use PaxosPages;
use Test::More;

my %build;		# by major release
for my $bindir ($PaxosCluster::BINDIR, $ENV{PAXOS_OTHER_BINDIR} || '/nowhere')
{
	next if !-x "$bindir/postgres";
	my ($major) = qx('$bindir/postgres' --version) =~ /PostgreSQL\) (\d+)/;
	$build{$major} = $bindir;
}
my ($old, $new) = sort { $a <=> $b } keys %build;
plan skip_all => "there is no PostgreSQL of another major version than $old (scripts/versions gets one)" if !$new;
plan skip_all => 'postgresql-common is not installed' if !-x '/usr/bin/pg_upgradecluster';

# ---- a machine of Debian, as far as these programs look -------------------------------------------
my $c = PaxosCluster->new(nodes => 2, extension => 0, builds => [ ($build{$old}) x 2 ]);
my ($n1, $n2) = $c->nodes;
my $machine = "$c->{dir}/machine";
my @mounts;
for my $major ($old, $new)
{
	# The build's own programs; they find their files from where they really are, and some of these
	# are links into the installation.
	system('mkdir', '-p', "$machine/usr/lib/postgresql/$major") == 0 or die;
	symlink $build{$major}, "$machine/usr/lib/postgresql/$major/bin" or die $!;
	my $lib = "/usr/lib/postgresql/$major/lib";
	next if !-d $lib;
	mkdir "$machine$lib" or die $!;
	push @mounts, "mount --bind $lib $machine$lib";
}
for my $dir (qw(/usr/lib/postgresql /etc/postgresql /var/lib/postgresql /var/log/postgresql /run/postgresql))
{
	system('mkdir', '-p', "$machine$dir") == 0 or die;
	push @mounts, "mount --rbind $machine$dir $dir";
}
my $enter = join ' && ', @mounts;

sub on_debian
{
	my ($commands) = @_;
	local $ENV{PATH} = "/usr/bin:/bin:/usr/sbin:/sbin";
	delete local @ENV{qw(PGHOST PGPORT PGUSER PGDATABASE)};
	open my $f, '>', "$machine/commands" or die $!;
	print $f $commands;
	close $f;
	my $ok = system("unshare --map-current-user --mount --keep-caps sh -c '$enter && exec sh -e $machine/commands' >'$machine/said' 2>&1 </dev/null") == 0;
	return { ok => $ok, out => PaxosCluster::Node::slurp("$machine/said") };
}

sub carry_out
{
	my ($commands, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $r = on_debian($commands);
	ok($r->{ok}, $name) or BAIL_OUT("$commands\n$r->{out}");
	return;
}

SKIP:
{
	skip 'no mount namespaces', 1 if !on_debian('true')->{ok};

	# ---- its server is the third member ---------------------------------------------------------------
	my $n3 = bless { cluster => $c, number => 3, port => PaxosCluster::free_port(), dir => $machine }, 'PaxosCluster::Node';
	my $me = getpwuid $>;
	my $runs = sub { unlink $n3->datadir; symlink "var/lib/postgresql/$_[0]/main", $n3->datadir or die $!; };
	$runs->($old);
	carry_out(<<"END", "a server of $old");
pg_createcluster --port $n3->{port} --locale C --encoding UTF8 $old main -- --no-sync
cat >/etc/postgresql/$old/main/conf.d/paxos_ext.conf <<'CONF'
fsync = off
paxos.allow_fsync_off = on
CONF
cat >/etc/postgresql/$old/main/pg_hba.conf <<'HBA'
local all all trust
host all all 127.0.0.1/32 trust
HBA
pg_ctlcluster $old main start
END
	push @{ $c->{nodes} }, $n3;
	$n3->{running} = 1;
	$n3->sql('CREATE ROLE postgres LOGIN SUPERUSER', user => $me) if $me ne 'postgres';
	my $join = sub {
		my ($major) = @_;
		spew("$machine/token", invite($n1));
		carry_out("$build{$major}/paxosctl join --cluster $major/main @here --name db3 --restart <$machine/token", "it joins with $major");
	};
	ctl_ok($n1, [ qw(init --dbname app --replicate-database --restart), @here ], 'init');
	join_cluster($n2, invite($n1));
	$join->($old);
	$c->{database} = 'app';
	$n1->sql('CREATE ROLE web LOGIN; CREATE TABLE seat (id serial PRIMARY KEY, holder text); ALTER TABLE seat OWNER TO web');
	$n3->sql("INSERT INTO seat VALUES (1, 'ada')");
	$n3->sql('SET paxos.ddl = tables; CREATE TABLE ordinary AS SELECT 7 AS seven');

	# ---- the manual -----------------------------------------------------------------------------------
	my $manual = PaxosPages->new($c, 'upgrade');
	carry_out($manual->take('paxosctl leave')->{text} =~ s{paxosctl leave}{$build{$old}/paxosctl leave --cluster $old/main}r, 'it leaves');
	$manual->run('DROP EXTENSION');
	carry_out("pg_createcluster --start $new main -- --no-sync", "the package of $new brings an empty one");
	carry_out($manual->take('pg_upgradecluster')->{text} =~ s/\b(15|17)\b/$1 == 15 ? $old : $new/ger, 'the commands of the manual');
	$runs->($new);
	like($n3->sql('SELECT version()'), qr/^PostgreSQL $new\b/, "the server runs $new, on its port");
	is($n3->sql('SET paxos.closed = off; SELECT seven FROM ordinary'), 7, 'with its own tables');
	like($n3->try('SELECT 1', user => 'web')->{err}, qr/is closed on this server/, 'and keeps clients out');
	$join->($new);
	$n3->sql_after_barrier("INSERT INTO seat VALUES (2, 'bob')");
	is($c->same_everywhere('SELECT count(*) FROM seat', 'it is a member again'), 2, 'and writes');
	carry_out("pg_ctlcluster $new main stop", 'the end');
	$n3->{running} = 0;
}
done_testing;
