# The health checks of docs/clients.md and docs/monitoring.md as they stand there: HAProxy leads clients to nodes that are ready
# for writes, and a readiness probe for Kubernetes.
use strict;
use warnings;
use FindBin;
use lib $FindBin::RealBin;
use Balancer;
use PaxosCluster;
use Test::More;

plan skip_all => 'HAProxy is not installed' if !-x '/usr/sbin/haproxy';
my $page = PaxosCluster::Node::slurp("$FindBin::RealBin/../../docs/monitoring.md");

my $c = PaxosCluster->new(nodes => 3, relay => 1, database => 'app');
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$_->sql('CREATE ROLE probe LOGIN') for $c->nodes;

# ---- Kubernetes ------------------------------------------------------------------------------------------------
my ($probe) = $page =~ /^  exec: \{command: \[sh, -c, "(.*?)"\]\}$/m or die "there is no probe in docs/monitoring.md\n";
sub ready
{
	my ($n) = @_;
	local %ENV = (%ENV, PATH => "$PaxosCluster::BINDIR:$ENV{PATH}", PGHOST => '127.0.0.1', PGPORT => $n->{port});
	return system('sh', '-c', $probe) == 0;
}
ok(ready($_), "node $_->{number} is ready") for $c->nodes;

# ---- HAProxy ----------------------------------------------------------------------------------------------------
my $port = Balancer::start($c, $c->nodes);

# To whom it leads now: as many clients as it takes to have seen all.
my $front = bless { %$n1, port => $port }, ref $n1;
sub leads_to { my %seen; for (1 .. 9) { my $r = $front->try('SHOW port'); $seen{ $r->{ok} ? $r->{out} : 'nobody' } = 1 } return join ' ', sort keys %seen }
sub leads_only_to { my ($name, @to) = @_; my $to = join ' ', sort map { $_->{port} } @to; PaxosCluster::poll($name, sub { leads_to() eq $to }); pass($name); return }
leads_only_to('clients come to all nodes', $n1, $n2, $n3);

$c->cut([2], [ 1, 3 ]);
leads_only_to('to none that is cut off, though its server runs', $n1, $n3);
ok(!ready($n2), 'nor is that one ready for Kubernetes');
$c->heal;
leads_only_to('and to that one again', $n1, $n2, $n3);

done_testing;
