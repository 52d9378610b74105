# "paxosctl restart" on all nodes in turn, under TPC-B.  bench/restarts measures the pauses.
use strict;
use warnings;
use PaxosCtl;
use PaxosRestarts;
use Test::More;

my $run = PaxosRestarts->new;
my ($n1, $n2, $n3) = $run->nodes;
my @periods = ((map { $run->restart($_, 'leader') } $n1, $n2, $n3), $run->restart($n1, 'follower'));
my @transactions = $run->finish;
my @failed = grep { $_->{outcome} ne 'A' } @transactions;

sub is_on_restarted_node
{
	my ($t) = @_;
	return grep { $_->{node} == $t->{node} && $t->{ended} > $_->{from} && $t->{ended} < $_->{to} } @periods;
}

sub describe { my (@some) = @_; return join "\n", map { "$_->{sqlstate} in statement $_->{statements} on node $_->{node}{number}" } @some }

is(describe(grep { !is_on_restarted_node($_) } @failed), '', 'no transaction fails on a node that is not being restarted');
cmp_ok(scalar @failed, '>=', 3, 'clients have had to move');
is(describe(grep { $_->{statements} > 1 } @failed), '', 'but only between two transactions');

my $committed = join "\n", map { "$_->{client}|$_->{operation}" }
  sort { $a->{client} <=> $b->{client} || $a->{operation} <=> $b->{operation} } grep { $_->{outcome} eq 'A' } @transactions;
for my $n ($run->nodes)
{
	ok($n->sql('SELECT client, operation FROM history ORDER BY 1, 2') eq $committed, "node $n->{number} has exactly the acknowledged transactions");
}
is($n1->sql('SELECT max(id) - count(*) FROM history'), 0, 'the sequence has skipped no number');
is($n2->sql('SELECT sum(delta) = ALL (ARRAY[(SELECT balance FROM branches), (SELECT sum(balance) FROM tellers), (SELECT sum(balance) FROM accounts)]) FROM history'),
	't', 'the balances agree');

# ---- the majority ----
my $pid = $n1->postmaster_pid;
ctl_ok($n2, ['drain'], 'another member is drained');
ctl_fails($n1, ['restart'], 5, qr/would have no quorum.*"node2" is draining.*--force/s, 'it counts as down');
ctl_fails($n1, ['status'], 4, qr/no further failure.*"node2" does not count, because it is draining/s, 'also for status');
ctl_fails($n1, ['drain'], 5, qr/would have no quorum.*"node2" is draining.*--force/s, 'and for drain');
follow_doctor($n1, qr/draining/, 'doctor undoes the draining');

my $draining = q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'draining'};
my $slow = $n1->session;
$slow->query('BEGIN');
my $drain = start_program($n1, [qw(paxosctl drain --drain-timeout 1h)]);
$n1->poll_sql($draining, 1);
$n3->stop;
$slow->close;
is(finish_program($drain)->{code} . $n1->sql($draining), '50', 'a drain is undone if a member fails meanwhile');
ctl_fails($n1, ['drain'], 5, qr/would have no quorum.*"node3" is unreachable/s, 'and refused while it is down');
ctl_ok($n1, [qw(drain --force)], 'unless it is forced');
ctl_ok($n1, ['undrain'], 'undrain');
ctl_fails($n1, ['restart'], 5, qr/would have no quorum.*"node3" is unreachable/s, 'a member is down');
is($n1->postmaster_pid . $n1->sql('SELECT can_read FROM paxos_health(NULL)'), "${pid}t", 'the server is neither restarted nor drained');
ctl_ok($n1, [qw(restart --force)], '--force restarts it');
isnt($n1->postmaster_pid, $pid, 'indeed');
$n3->start;
PaxosCluster::poll('all are up', sub { paxosctl($n1, ['status'])->{code} == 0 });

# ---- a restart that does not happen ----
ctl_fails($n1, [qw(restart --restart-command false)], 3, qr/could not restart/, 'the command fails');
is($n1->sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'draining'}), 0, 'and the node admits clients again');

my $open = $n1->session;
$open->query('BEGIN; UPDATE branches SET balance = 0');
$pid = $n1->postmaster_pid;
my $restart = start_program($n1, [qw(paxosctl restart --drain-timeout 1h)]);
$n1->poll_sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'draining'}, 1);
kill 'INT', $restart->{pid};
is(finish_program($restart)->{code}, 130, 'Ctrl-C while a transaction is awaited');
is($n1->postmaster_pid . $n1->sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'draining'}), "${pid}0", 'leaves the server as it was');
like(ctl_ok($n1, [qw(restart --drain-timeout 1s)], 'a transaction does not end')->{err}, qr/1 transaction did not end/, 'and the restart says so');
is($n2->sql('SELECT balance > 0 FROM branches FOR UPDATE'), 't', 'it is rolled back');

done_testing;
