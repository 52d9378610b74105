# Clients choose the numbers of their leases.  What was meant for a lease that is gone must not affect the next one
# with its number.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, relay => 1);
$c->await_followers;
my $leader = $c->leader;
my ($node, $third) = grep { $_ != $leader } $c->nodes;
$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN') for $c->nodes;
$leader->sql('GRANT INSERT, SELECT ON paxos.session, paxos.lock TO alice, bob');

sub reuse
{
	my ($id) = @_;
	$leader->poll_sql("SELECT count(*) FROM paxos.session WHERE id = $id", 0);
	return $leader->sql("SELECT paxos_session_open('1 day', session => $id)", user => 'alice');
}

# ---- the node catches up after the privileges were checked, and before the command is made
$leader->sql(q{SELECT paxos_lock('a', session => paxos_session_open('1 day', session => 1))});
$node->sql_after_barrier(q{SELECT paxos_session_open('1 day', session => 7)}, user => 'bob');
my $bob = $node->session(user => 'bob');
$bob->query('SELECT paxos_barrier()');
$node->held_back(
	sub {
		$leader->sql('SELECT paxos_session_close(1), paxos_session_close(7)');
		reuse(7);
		$leader->sql(q{SELECT paxos_lock('a', session => 7, value => '"alice"')}, user => 'alice');
		$bob->ask(q{SELECT paxos_lock('a', '0', session => 7, value => '"bob"')});
		$node->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE usename = 'bob' AND state = 'active' AND wait_event_type = 'Extension'}, 1);
	});
like($bob->answer, qr/42501/, "a lock is not requested under another role's lease");
is($leader->sql_after_barrier('SELECT role, held, value FROM paxos.locks'), 'alice|t|"alice"', "that role's lock is as it was");
$bob->close;
$leader->sql('SELECT paxos_session_close(7)');

# ---- a connection closes its own lease under another role
$bob = $node->session;
my $id = $bob->query('SELECT paxos_session()');
is($bob->query('SET ROLE bob; SELECT paxos_session_close()'), 't', 'a connection closes its lease, whatever its role is by then');
$bob->close;

# ---- a keeper's command that ends a lease arrives late
$node->poll_sql('SELECT count(*) FROM paxos.session', 0);
$bob = $node->session(user => 'bob');
$id = $bob->query(q{SELECT paxos_session('1 day')});
$c->cut([ $node->id ], [ $leader->id, $third->id ]);
$bob->close;
$node->poll_sql(q{SELECT count(*) FROM paxos.activity JOIN pg_stat_activity USING (pid) WHERE backend_type = 'paxos keeper'}, 1);
$leader->sql("SELECT paxos_session_close($id)");
reuse($id);
$c->heal;
PaxosCluster::poll('the node is back', sub { $node->try(q{SELECT paxos_kv_put('k', '1')})->{ok} });
is($node->sql_after_barrier("SELECT role, ended FROM paxos.session WHERE id = $id"), 'alice|', 'the new lease lives');
done_testing;
