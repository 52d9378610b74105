# One role cannot take the entries that the leases of other roles need (leases/lease_table.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "paxos.max_sessions = 20\nmax_connections = 30\n");
my ($node) = $c->nodes;
$node->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; CREATE ROLE team ROLE alice; GRANT INSERT ON paxos.session TO alice, bob, team');
my $alice = $node->session(user => 'alice');

sub await_keeper
{
	my $id = $node->sql('SELECT paxos_session()');
	return $node->poll_sql("SELECT count(*) FROM paxos.session WHERE id = $id", 0);
}

# ---- Calls that give up before their command is applied
await_keeper();
$alice->query(q{SET paxos.row_locks = local; SET paxos.statement_timeout = '10ms'});    # or it would wait for the learner
$node->held_back(sub { $alice->query(q{SELECT paxos_session_open('1h');} x 25) });
is($node->sql_after_barrier('SELECT count(*) FROM paxos.session'), 18, 'they count toward the limit of their role');
await_keeper();
is($node->try('SELECT paxos_session_open()', user => 'bob')->{err}, '', 'leases of unknown outcome leave a tenth to other roles');
$node->sql('SELECT paxos_session_close(id) FROM paxos.session');
$node->poll_sql('SELECT count(*) FROM paxos.session', 0);

# ---- A call outlasts its reservation, and another call takes the room
$node->sql('CREATE ROLE carol LOGIN IN ROLE bob; ALTER ROLE carol SET paxos.max_sessions_per_role = 1');
my $carol = $node->session(user => 'carol');
$node->held_back(sub {
	$carol->query(q{SET statement_timeout = '100ms'; SELECT paxos_session_open('2s'); RESET ALL});
	PaxosCluster::poll('a call that is never sent', sub { $carol->query(q{SELECT paxos_session_open('2s', repeat('x', 2000000))}) =~ /54000/ });
});
is($node->sql_after_barrier('SELECT count(*) FROM paxos.session'), 1, 'a lease waits for room');
ok($node->poll_sql('SELECT count(*) FROM paxos.session', 0), 'and expires once the other reservation has');

# ---- Connection leases that are given up faster than the keeper ends them
my $keeper = $node->worker_pid('keeper');
my $notifier = $node->worker_pid('notifier');    # it would end some of them for the keeper, and so make room
PaxosCluster::stand_still($keeper, $notifier);
$alice->ask('RESET ALL;' . 'SELECT paxos_session(); DISCARD ALL;' x 300);
PaxosCluster::poll('the role is held back, or done', sub {
	$alice->answered || $node->sql("SELECT clock_timestamp() - query_start > '1s' FROM pg_stat_activity WHERE pid = $alice->{pid}") eq 't';
});
is($node->try('SELECT pg_advisory_lock(1)', user => 'bob')->{err}, '', 'another role can take advisory locks meanwhile');
is($node->try(q{SET paxos.statement_timeout = '1s'; SET ROLE team; SELECT paxos_session()}, user => 'alice')->{sqlstate},
	'53400', 'more connections and groups do not give the role more entries');
kill 'CONT', $keeper, $notifier;
is(scalar(() = $alice->answer =~ /ERROR/g), 0, 'and the role itself has only had to wait');

# ---- The same with calls of paxos_session_close() that are canceled, under another role
$node->poll_sql('SELECT count(*) FROM paxos.session', 0);
PaxosCluster::stand_still($keeper);
$alice->query(q{SET ROLE team; SET paxos.statement_timeout = '3s'});
my $proposer = $node->worker_pid('proposer');
my $opened = 0;
while ($opened < 100 && $alice->query('SELECT paxos_session()') !~ /53400/)
{
	$opened++;
	PaxosCluster::stand_still($proposer);
	$alice->query(q{SET statement_timeout = '20ms'; SELECT paxos_session_close()});
	kill 'CONT', $proposer;
	PaxosCluster::poll('the timeout is off', sub { $alice->query('RESET statement_timeout') eq '' });
}
kill 'CONT', $keeper;
cmp_ok($opened, '<', 100, 'they count toward the backlog');
$_->close for $alice, $carol;

# ---- More leases than entries after a restart
$node->poll_sql('SELECT count(*) FROM paxos.session', 0);
$node->sql(q{SELECT paxos_session_open('1h', session => i) FROM generate_series(1, 17) i}, user => 'alice');
$node->sql(q{SELECT paxos_session_open('1h', session => 100)}, user => 'bob');
$node->conf('paxos.max_sessions = 16');
$node->restart;
$c->await_leader;
await_keeper();
is($node->try('SELECT paxos_session_keep(100)', user => 'bob')->{err}, '', 'the role that has fewer leases keeps them');
done_testing;
