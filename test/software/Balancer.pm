
=pod

Balancer - HAProxy as docs/clients.md configures it, and "paxosctl probe --http" for each server.

	my $port = Balancer::start($c, $db1, $db2, $db3);    # for clients
	Balancer::states($c);                                # as HAProxy sees the servers: 'UP DOWN NOLB'

All of it listens on 127.0.0.1 and ends with the test.

=cut

package Balancer;

use strict;
use warnings;

use FindBin;
use IO::Socket::UNIX;
use PaxosCluster;
use Watched;

sub start
{
	my ($c, @nodes) = @_;
	my ($conf) = PaxosCluster::Node::slurp("$FindBin::RealBin/../../docs/clients.md") =~ /^```haproxy\n(.*?)^```/ms
	  or die "there is no haproxy.cfg in docs/clients.md\n";
	my $port = PaxosCluster::free_port();
	$conf =~ s/127\.0\.0\.1:5000/127.0.0.1:$port/ or die "HAProxy listens on another address\n";
	for my $n (@nodes)
	{
		my $http = PaxosCluster::free_port();
		$conf =~ s/10\.0\.0\.$n->{number}:5432$/127.0.0.1:$n->{port} port $http/m or die "HAProxy has no db$n->{number}\n";
		Watched::launch("$c->{dir}/probe$n->{number}.log",
			sub { exec "$PaxosCluster::BINDIR/paxosctl", qw(probe -U postgres -h 127.0.0.1 -p), $n->{port}, '--http', "127.0.0.1:$http" });
	}
	die "HAProxy has another server:\n$conf\n" if $conf =~ /^\s*server \S+ (?!127\.0\.0\.1:)/m;
	Watched::spew("$c->{dir}/haproxy.cfg", "global\n    stats socket $c->{dir}/haproxy.sock\n$conf");
	Watched::launch("$c->{dir}/haproxy.log", sub { exec '/usr/sbin/haproxy', '-f', "$c->{dir}/haproxy.cfg" });
	return $port;
}

sub states
{
	my ($c) = @_;
	my $socket = IO::Socket::UNIX->new(Peer => "$c->{dir}/haproxy.sock") or die "HAProxy does not answer: $!\n";
	print {$socket} "show stat\n";
	return join ' ', map { (split /,/)[17] } grep { /^app,db\d,/ } <$socket>;
}

1;
