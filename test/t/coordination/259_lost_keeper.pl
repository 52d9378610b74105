# A node with many sessions is lost.  They end one hundred at a time, so that other writers get their turn,
# and all behind one beat or a few, so that it does not take longer than their time to live.
#
# Fails without each of these (leases/keeper.c):
#	it goes on while there are some; a command for each beat would take fifteen
#	a command ends no more than END_AT_ONCE
# Takes long.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my $leader = $c->await_followers;
my ($n, $other) = grep { $_ != $leader } $c->nodes;
my $many = 1500;
my $living = "(SELECT count(*) FROM paxos.session WHERE ended = '')";
$n->finish_sql($_) for map { $n->start_sql("SELECT count(paxos_session_open('10s')) FROM generate_series(1, $many / 5)") } 1 .. 5;
$many = $n->sql("SELECT count(paxos_session_keep(id)) FROM paxos.session WHERE ended = ''");
$n->kill9;

# Writes meanwhile, and how often the others have beaten.
my @beats;
PaxosCluster::poll('all sessions have ended', sub {
	$leader->sql("SELECT paxos_kv_put('beside', '1')");
	my ($left, $beats) = split /\|/, $leader->sql("SELECT $living, (SELECT max(beat) FROM paxos.keeper WHERE node <> $n->{number})");
	push @beats, $beats if $left < $many;
	return $left == 0;
});
cmp_ok($beats[-1] - $beats[0], '<', 8, 'they end soon after one another');
my @ended = map { PaxosCluster::Node::slurp($_->logfile) =~ /is not responding, and (\d+) of its sessions have ended/g } $leader, $other;
is(scalar(grep { $_ > 100 } @ended), 0, 'at most a hundred in a command');
cmp_ok(scalar @ended, '>=', $many / 100, 'as the log says');
$leader->poll_sql('SELECT count(*) FROM paxos.session', 0);
pass('and are swept');
done_testing;
