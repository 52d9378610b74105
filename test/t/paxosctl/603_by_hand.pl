# paxosctl on a cluster that was set up by hand.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$c->await_equal;

my $status = PaxosCluster::poll('a healthy cluster', sub { my $r = paxosctl($n2, ['status']); $r->{code} == 0 && $r->{out} });
like($status, qr/^$_->{number} +node$_->{number} +127.0.0.1:$_->{port} +(leader|follower) +member +\d+ +\d+\S* +\Q$PaxosCluster::EXTENSION\E +none$/m, "status shows node $_->{number}") for $c->nodes;
ctl_ok($n1, ['doctor'], 'doctor finds nothing');
ctl_fails($n1, [$_], 1, qr/not set up by paxosctl/, "$_ declines") for qw(invite renew);
ctl_fails($n1, [qw(init -d postgres)], 1, qr/not set up by paxosctl/, 'and so does init');
ctl_fails($n1, [qw(remove db9)], 1, qr/does not exist.*node1, node2, node3/s, 'an unknown member');

$n1->sql('CREATE ROLE nobody LOGIN');
like(paxosctl($n1, [qw(status -U nobody)])->{out}, qr/node2 +- +\w+ +member .* \Q$PaxosCluster::EXTENSION\E +none\n.*tolerates 1 more failure/s, 'an ordinary role sees all but the addresses');

$n2->conf("paxos.election_timeout = '7s'\nshared_buffers = 40MB");
$n2->reload;
$n2->poll_sql('SHOW paxos.election_timeout', '7s');
$n3->conf('max_connections = 24');
$n3->restart;
$c->await_equal;
my %found = map { ("$_->{member} $_->{check}" => $_->{commands}[0]{command}) } grep { $_->{member} } @{ paxosctl($n1, [qw(doctor --json)])->{json}{problems} };
like($found{'node2 setting'}, qr/ALTER SYSTEM SET paxos.election_timeout/, 'doctor finds a setting that differs on one node');
like($found{'node3 max_connections'}, qr/max_connections = 28/, 'and, in the same run, too few connections on another');
follow_doctor($n1, qr/^node2: has paxos.election_timeout/, 'the command for the setting works');
follow_doctor($n1, qr/^node3: has max_connections/, 'and those for the connections');
$c->await_equal;

my $watch = start_program($n1, [qw(paxosctl status --watch --json)]);
PaxosCluster::poll('a round', sub { slurp("$watch->{files}.out") =~ /"voters_up": 3/ });
$n3->stop;
ok(PaxosCluster::poll('a later round', sub { slurp("$watch->{files}.out") =~ /"voters_up": 2/ }), '--watch shows a change');
kill 'TERM', $watch->{pid};
finish_program($watch);

done_testing;
