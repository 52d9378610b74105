# While the keeper is busy, the notifier sends one heartbeat at a time.  If a restart of the proposer loses that one,
# it sends another (leases/renew_ahead.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "autovacuum = off\npaxos.election_timeout = 10s\n");
my $leader = $c->await_followers;
my ($follower) = grep { $_ != $leader } $c->nodes;
$leader->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY) USING paxos', q{SELECT paxos_record_changes('t', '1h')};
$c->await_equal;

# The keeper's scan of this table outlasts the test.
$follower->bloat('paxos.subscription', 1000);
is($c->await_followers, $leader, 'the leader has stayed');

my $holder = $follower->session;
$holder->query(q{SELECT paxos_session('20s')});
my $connected = "EXISTS (SELECT FROM pg_stat_activity WHERE pid = $holder->{pid})";
my $beat = '(SELECT beat FROM paxos.keeper WHERE node = ' . $follower->id . ')';
$follower->poll_sql("SELECT $beat > 0");

# The follower must not give up on the silent connection by itself.
$follower->conf(q{paxos.election_timeout = '12s'});
$follower->reload;

# A linearizable read would need that connection.
local $ENV{PGOPTIONS} = '-c paxos.read_consistency=local';

# The next heartbeat is due within four seconds, and does not reach the leader's proposer.
my $forwarder = $leader->sql(q{SELECT pid FROM pg_stat_activity WHERE application_name LIKE 'paxos forward%'});
PaxosCluster::stand_still($forwarder);
sleep 5;
my $before = $follower->sql("SELECT $beat");
$follower->sql('SELECT pg_terminate_backend(' . $follower->worker_pid('proposer') . ')');

$follower->poll_sql("SELECT $beat > $before + 1 OR NOT $connected");
is($follower->sql("SELECT $connected"), 't', 'the lease is renewed');
kill 'CONT', $forwarder;
done_testing;
