# The other pages of the manual, as the package has installed them: the tests of operations,
# monitoring, recovery and upgrade run on the machine, on servers of their own, with nothing but Debian's
# packages.  Then the exporter is set up as the page says, with the files that its package brings.
use strict;
use warnings;
use FindBin;
use lib $FindBin::RealBin;
use Machine;
use Test::More;

my $packages = $ENV{PACKAGES} // die "PACKAGES is not set (run scripts/check-package)\n";
my $manual = '/usr/share/doc/postgresql-doc-15/paxos_ext';
my ($package) = grep { !/dbgsym/ } glob("$packages/postgresql-15-paxos-ext_*.deb") or die "no package in $packages\n";
system('cp', $package, "$root/root/") == 0 or die;
start_no_services();
run_on('db1', 'root', "apt-get update\napt-get install ./postgresql-15-paxos-ext_*.deb\napt-get install --no-install-recommends haproxy prometheus prometheus-postgres-exporter");
create_servers();

# ---- each command of these pages ---------------------------------------------------------------------
my $tests = '/opt/tests';
run_on('db1', 'root', "mkdir -p $tests/test/t/manual && install -d -o postgres $tests/work && ln -sfn $manual $tests/docs && ln -sfn $manual/monitoring $tests/monitoring");
system('cp', '-r', "$FindBin::RealBin/../lib", "$FindBin::RealBin/../software", "$root$tests/test/") == 0 or die;
system('cp', (map { "$FindBin::RealBin/../t/manual/$_.pl" } qw(095_operations 1070_recovery)), "$root$tests/test/t/manual/") == 0 or die;
for my $test (qw(t/manual/095_operations.pl t/manual/1070_recovery.pl software/haproxy.pl software/prometheus.pl))
{
	my $r = shell('db1', 'postgres', "cd $tests/work\nunset PGCLUSTER\nexport HOME=$tests/work PAXOS_WORK=$tests/work PAXOS_BINDIR=/usr/lib/postgresql/15/bin\nexec perl -I$tests/test/lib $tests/test/$test");
	my $passed = () = $r->{out} =~ /^ok /mg;
	ok($r->{ok} && $r->{out} =~ /^1\.\.$passed$/m, "$test: $passed passed") or diag($r->{out});
}

# ---- an exporter for each server -----------------------------------------------------------------------
follow(qr{^(?:scripts/package|make install|apt-get.*)$}m);
form_cluster();
my $page = slurp("$root$manual/monitoring.md");
my ($role) = $page =~ /^(CREATE ROLE exporter .*;)$/m or die "monitoring.md creates no role for the exporter\n";
my ($default) = $page =~ /^```\n(DATA_SOURCE_NAME=.*?)^```/ms or die "monitoring.md does not say how the exporter is started\n";
for my $server (@servers)
{
	sql($server, $role);
	my $port = port_of($server);
	# Each has a port of its own here, and there is no systemd to read the file.
	spew("$root/etc/default/prometheus-postgres-exporter", $default =~ s/host=127\.0\.0\.1/host=127.0.0.1 port=$port/r);
	my $listen = '127.0.0.1:' . ($port + 4000);
	my $said = run_on($server, 'root', <<'END' =~ s/LISTEN/$listen/gr);
set -a
. /etc/default/prometheus-postgres-exporter
runuser -u prometheus -- prometheus-postgres-exporter $ARGS --web.listen-address=LISTEN 2>exporter.log &
exporter=$!
trap 'kill $exporter' EXIT
for try in $(seq 100); do
	metrics=$(perl -MHTTP::Tiny -e 'print HTTP::Tiny->new->get("http://LISTEN/metrics")->{content}')
	case $metrics in *paxos_can_write*) break ;; esac
	sleep 0.2
done
echo "$metrics" | grep '^paxos_can_write' || cat exporter.log
END
	like($said, qr/^paxos_can_write\{.*\} 1$/m, "$server: an exporter as the page sets it up shows that it takes writes");
}
drop_servers();
run_on('db1', 'root', 'apt-get purge postgresql-15-paxos-ext');
done_testing;
