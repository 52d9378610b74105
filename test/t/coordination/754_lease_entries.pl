# A node's table of leases, when calls fail or numbers are used again (leases/lease_table.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my $leader = $c->leader;
my ($node, $judge) = grep { $_ != $leader } $c->nodes;
$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; ALTER ROLE bob SET paxos.max_sessions_per_role = 1') for $c->nodes;
$leader->sql('GRANT INSERT ON paxos.session, paxos.lock TO alice, bob');
$node->sql_after_barrier('SELECT');

sub without
{
	my ($pid, $code) = @_;
	PaxosCluster::stand_still($pid);
	$code->();
	kill 'CONT', $pid;
	return;
}

sub close_all
{
	$leader->sql_after_barrier('SELECT paxos_session_close(id) FROM paxos.session');
	$_->poll_sql('SELECT count(*) FROM paxos.session', 0) for $c->nodes;
	return;
}

# ---- a close that fails frees no room
$node->sql(q{SELECT paxos_session_open('1 day', session => 1)}, user => 'bob');
without($node->worker_pid('keeper'), sub {
	without($node->worker_pid('proposer'), sub {
		$node->fails(q{SET statement_timeout = '200ms'; SELECT paxos_session_close(1)}, '57014', qr/timeout/, 'a close fails', user => 'bob');
	});
	$node->fails(q{SELECT paxos_session_open('1 day')}, '53400', qr/for role/, 'the lease still counts', user => 'bob');
	is($node->try(q{SELECT paxos_session_keep(1) > '0'}, user => 'bob')->{out}, 't', 'and can be used');
	$node->sql('SELECT paxos_session_close(id) FROM paxos.session', user => 'postgres');
	ok($node->try(q{SELECT paxos_session_open('1 day')}, user => 'bob')->{ok}, 'a close that succeeds frees its room at once');
});
close_all();

# ---- nor can calls at the same time exceed the limit
PaxosCluster::poll('the role has room', sub { $node->try(q{SELECT paxos_session_close(paxos_session_open('1 day'))}, user => 'bob')->{ok} });
my @callers = map { $node->session(user => 'bob') } 1 .. 3;
$node->held_back(sub {
	$callers[$_]->ask("SELECT paxos_session_open('1 day', session => 100 + $_)") for 0 .. $#callers;
	$node->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE usename = 'bob' AND query ~ 'session_open'
		AND (state = 'idle' OR wait_event_type = 'Extension')}, 3);
});
is(scalar(grep { $_->answer =~ /53400/ } @callers), 2, 'of three concurrent calls, two are refused');
is($node->sql(q{SELECT count(*) FROM paxos.session WHERE ended = ''}), 1, 'and leave no lease behind');
close_all();

# ---- nor can calls that give up
PaxosCluster::poll('the role has room', sub { $node->try(q{SELECT paxos_session_close(paxos_session_open('1 day'))}, user => 'bob')->{ok} });
$node->held_back(sub {
	$callers[0]->query(q{SET statement_timeout = '100ms'});
	$callers[0]->query("SELECT paxos_session_open('1 day', session => 200 + $_)") for 1 .. 3;
});
is($node->sql_after_barrier(q{SELECT count(*) FROM paxos.session WHERE ended = ''}), 1, 'canceled calls leave one lease');
$_->close for @callers;
close_all();

# A reservation without a row expires.
my $taken = $leader->sql(q{SELECT paxos_session_open('1 day')}, user => 'alice');
PaxosCluster::poll('the role has room', sub { $node->try("SELECT paxos_session_open('1 day', session => $taken)", user => 'bob')->{sqlstate} eq '42501' });
ok(PaxosCluster::poll('the role has room', sub { $node->try(q{SELECT paxos_session_open('1 day')}, user => 'bob')->{ok} }), 'a failed call counts only for a while');
close_all();

# ---- the DETAIL of a deadlock names leases only to a role that may list them
my @ids = (7770001, 7770002);
@callers = map { $node->session(user => 'alice') } @ids;
$callers[$_]->query("SELECT paxos_lock('$_', session => paxos_session_open('1 day', session => $ids[$_]))") for 0, 1;
$callers[$_]->ask("SELECT paxos_lock('@{[ 1 - $_ ]}', '5min', session => $ids[$_])") for 0, 1;
my $answers = '';
PaxosCluster::poll('a victim is chosen', sub { grep { $_->answered } @callers });
close_all();
$answers .= $_->answer for @callers;
my ($detail) = $answers =~ /40P01.*?DETAIL:(.*?is used by.*is used by [^\n]*)/s;
like($detail, qr/blocked by/, 'leases deadlock');
unlike($detail, qr/777000/, 'and the victim does not learn their numbers');
$_->close for @callers;

# ---- a node that has missed the end of a lease does not judge the next one by the silence of the first
my $ttl = 6;
my $beat = 'SELECT beat FROM paxos.keeper WHERE node = ' . $judge->id;
my $own = $judge->session;
$own->query(q{SET paxos.session_loss = keep; SELECT paxos_session('5s')});
$node->sql(q{SELECT paxos_session_open('1 day', session => 7)}, user => 'alice');
without($node->worker_pid('keeper'), sub {
	my $before = $judge->sql_after_barrier($beat);
	$judge->poll_sql("SELECT ($beat) > $before + 2 * $ttl");
	my $opened;
	without($judge->worker_pid('keeper'), sub {
		$leader->sql('SELECT paxos_session_close(7)');
		$node->poll_sql('SELECT count(*) FROM paxos.session WHERE id = 7', 0);
		$opened = PaxosCluster::now();
		$node->sql("SELECT paxos_session_open('$ttl s', session => 7)", user => 'alice');
	});
	$node->poll_sql(q{SELECT count(*) FROM paxos.session WHERE id = 7 AND ended = ''}, 0);
	cmp_ok(PaxosCluster::now() - $opened, '>=', $ttl, 'a lease that is opened again on the same node has its whole time to live');
});
$own->close;
done_testing;
