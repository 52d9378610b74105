# One role cannot take the entries that the leases of other roles need (keeper/lease_table.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "paxos.max_sessions = 20\nmax_connections = 30\n");
my ($node) = $c->nodes;
$node->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT INSERT ON paxos.session TO alice, bob');
my $alice = $node->session(user => 'alice');

sub await_keeper
{
	my $id = $node->sql('SELECT paxos_session()');
	return $node->poll_sql("SELECT count(*) FROM paxos.session WHERE id = $id", 0);
}

# ---- Calls that give up before their command is applied
await_keeper();
$alice->query(q{SET paxos.statement_timeout = '10ms'});
$node->held_back(sub { $alice->query(q{SELECT paxos_session_open('1h');} x 25) });
$node->poll_sql('SELECT count(*) FROM paxos.session', 25);
await_keeper();
is($node->try('SELECT paxos_session_open()', user => 'bob')->{err}, '', 'leases of unknown outcome leave a tenth to other roles');
$node->sql('SELECT paxos_session_close(id) FROM paxos.session');
$node->poll_sql('SELECT count(*) FROM paxos.session', 0);

# ---- Connection leases that are given up faster than the keeper ends them
my $keeper = $node->worker_pid('keeper');
PaxosCluster::stand_still($keeper);
$alice->ask('RESET ALL;' . 'SELECT paxos_session(); DISCARD ALL;' x 300);
PaxosCluster::poll('the role is held back, or done', sub {
	$alice->answered || $node->sql("SELECT clock_timestamp() - query_start > '1s' FROM pg_stat_activity WHERE pid = $alice->{pid}") eq 't';
});
is($node->try('SELECT pg_advisory_lock(1)', user => 'bob')->{err}, '', 'another role can take advisory locks meanwhile');
kill 'CONT', $keeper;
is(scalar(() = $alice->answer =~ /ERROR/g), 0, 'and the role itself has only had to wait');
done_testing;
