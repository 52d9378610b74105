# A canceled query leaves no attempt to connect to another member behind (src/log/net/login.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.connect_timeout = 60s\n");
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE ROLE eve LOGIN');
my $eve = $n1->session(user => 'eve');
my $postmaster = $n2->postmaster_pid;

sub threads
{
	my @threads = glob "/proc/$eve->{pid}/task/*";
	return scalar @threads;
}

kill 'STOP', $postmaster;
$eve->ask('SELECT FROM paxos.member_reports()');
PaxosCluster::poll('the session connects', sub { threads() == 2 });
$n1->sql("SELECT pg_cancel_backend($eve->{pid})");
like($eve->answer, qr/57014/, 'the query is canceled');
my $has_ended = eval { PaxosCluster::poll('the thread ends', sub { threads() == 1 }, 10) };
kill 'CONT', $postmaster;
ok($has_ended, 'its login ends long before the timeout');

done_testing();
