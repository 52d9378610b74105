# paxos.cluster shows all members from any node, also when one is quarantined, down or frozen.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my $leader = $c->await_followers;
my ($x, $y) = grep { $_ != $leader } $c->nodes;
$x->sql('CREATE ROLE nobody LOGIN; CREATE ROLE watcher LOGIN IN ROLE pg_monitor');
$leader->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');

sub of { my ($node, $columns) = @_; return "SELECT $columns FROM paxos.cluster WHERE node_id = " . $node->id; }

for my $asked ($c->nodes)
{
	my $expected = join "\n", map {
		join '|', $_->id, "127.0.0.1:$_->{port}", $_ == $asked ? 't' : 'f', 't', 'member', $_ == $leader ? 'leader' : 'follower',
		  't', $PaxosCluster::EXTENSION, $PaxosCluster::PROTOCOL, '{}', ''
	} $c->nodes;
	is($asked->sql(<<'END'), $expected, 'the whole cluster from node ' . $asked->id);
SELECT node_id, address, self, reachable, state, role, server_version = current_setting('server_version'), extension_version,
	protocol_speaks, alarms, error FROM paxos.cluster
END
}

# ---- lag, and the alarm of another member ----

my $learner = $y->worker_pid('learner');
PaxosCluster::stop_process($learner);
$leader->sql("INSERT INTO t VALUES ($_)") for 1 .. 5;
cmp_ok($x->sql(of($y, 'lag_slots')), '>=', 5, 'a follower shows the lag of another follower');
kill 'CONT', $learner;
$x->poll_sql('SELECT max(lag_slots) FROM paxos.cluster', 0);

$y->conf('paxos.allow_fsync_off = off');
$y->restart;
$x->poll_sql(of($y, 'reachable, state, alarms'), 't|fenced|{"fsync off"}');
like($x->sql(of($y, 'alarm_details[1]'), user => 'watcher'), qr/fsync/, 'the alarm of a quarantined member, with its detail');
is($x->sql(of($y, 'alarms, address, alarm_details'), user => 'nobody'), '{"fsync off"}||', 'an ordinary role sees only its name');
$y->poll_sql('SELECT count(*) FROM paxos.cluster WHERE reachable', 3);
pass('the quarantined member shows the others');

# ---- members that do not answer ----

$y->stop;
my $unknown = 'reachable, num_nulls(state, role, applied, lag_slots, server_version, alarms)';
is($x->sql(of($y, "$unknown, address")), "f|6|127.0.0.1:$y->{port}", 'a member that is down is unknown');
like($x->sql(of($y, 'error')), qr/Connection refused/, 'with the reason');
is($x->sql(of($y, 'error'), user => 'nobody'), '', 'which an ordinary role does not see');

$y->conf('paxos.allow_fsync_off = on');
$y->start;
$c->await_followers;
$_->sigstop for $y, $leader;
$x->poll_sql("SELECT count(*) FROM paxos.members WHERE last_contact < clock_timestamp() - interval '5s'", 2);
is($x->sql("SET statement_timeout = '8s'; SELECT count(*) FILTER (WHERE reachable), count(*) FILTER (WHERE error ~ 'within 1000 ms|timed out') FROM paxos.cluster"),
	'1|2', 'frozen members do not delay the view by paxos.connect_timeout, and it needs no majority');
$_->sigcont for $y, $leader;
$c->await_followers;

$y->sql('SELECT paxos_leave_cluster(force => true)');
$x->poll_sql(of($y, "$unknown, error ~ 'not this member.*no cluster'"), 'f|6|t');
pass('another server at a member\'s address is not taken for the member');
is($y->sql('SELECT count(*) FROM paxos.cluster'), 0, 'no rows outside a cluster');

done_testing;
