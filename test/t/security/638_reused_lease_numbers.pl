# A client chooses the number of its lease, and can take one that a connection has lost.  That connection must not
# mistake the new lease for its own.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, relay => 1);
$c->await_followers;
my $leader = $c->leader;
my ($node, $third) = grep { $_ != $leader } $c->nodes;
$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN') for $c->nodes;
$leader->sql(<<'SQL');
GRANT INSERT, SELECT ON paxos.session, paxos.lock TO alice, bob;
CREATE TABLE t (id int PRIMARY KEY) USING paxos;
GRANT ALL ON t TO bob;
SQL

sub lease_of_bob { return $node->sql_after_barrier(q{SELECT id FROM paxos.session WHERE role = 'bob' AND ended = ''}, user => 'alice') }

sub reuse
{
	my ($where, $id) = @_;
	$where->sql('SELECT paxos_barrier()');
	$where->poll_sql("SELECT count(*) FROM paxos.session WHERE id = $id", 0);
	return $where->sql("SELECT paxos_session_open('1 day', session => $id)", user => 'alice');
}

# The lease ends and the connection stays, as when its node has been cut off for a while.
sub lose_to_alice
{
	my $id = lease_of_bob();
	$node->sql("SELECT paxos_session_close($id)");
	return reuse($node, $id);
}

# ---- advisory locks
my $bob = $node->session(user => 'bob');
$bob->query('SELECT pg_advisory_lock(1), pg_advisory_unlock(1)');
my $id = lose_to_alice();
$bob->query('SELECT pg_advisory_lock(1)');
is($node->sql('SELECT role FROM paxos.locks'), 'bob', 'an advisory lock is taken with a new lease');
is($node->sql("SELECT paxos_session_close($id)", user => 'alice'), 't', "the other role's lease is intact");
is($leader->sql('SELECT pg_try_advisory_lock(1)'), 'f', 'and its end does not release the lock');
$bob->close;
$node->poll_sql('SELECT count(*) FROM paxos.session', 0);

# ---- paxos_session()
$bob = $node->session(user => 'bob');
$bob->query('SET paxos.session_loss = keep; SELECT paxos_session()');
$id = lose_to_alice();
like($bob->query(q{SELECT paxos_lock('a')}), qr/55000: session $id has ended/, 'a connection learns that its lease has ended');
$bob->close;
$node->sql("SELECT paxos_session_close($id)");
$node->poll_sql('SELECT count(*) FROM paxos.session', 0);

$bob = $node->session(user => 'bob');
$bob->query('SET paxos.session_loss = keep; SELECT paxos_session()');
$id = lose_to_alice();
my $token = $node->sql("SELECT paxos_lock('a', session => $id)", user => 'alice');
like($bob->query("SELECT paxos_unlock($token)"), qr/42501/, 'it cannot release the locks of the new lease');
is($bob->query('SELECT paxos_session_close()'), 'f', 'nor close it');
$bob->close;
$node->sql("SELECT paxos_session_close($id)");

# ---- a node that lags still takes the number for that of the role's own lease
$third->sql(q{SELECT paxos_session_open('1 day', session => 7)}, user => 'bob');
my @calls = ('paxos_session_close(7)', 'paxos_session_keep(7)', q{paxos_lock('b', session => 7)});
my @callers = map { $node->session(user => 'bob') } @calls;
$_->query('SELECT paxos_barrier()') for @callers;
$node->held_back(
	sub {
		$third->sql('SELECT paxos_session_close(7)', user => 'bob');
		reuse($third, 7);
		$callers[$_]->ask("SELECT $calls[$_]") for 0 .. $#calls;
		$node->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE usename = 'bob' AND state = 'active' AND wait_event_type = 'Extension'}, scalar @calls);
	});
$_->answer for @callers;
is($third->sql_after_barrier('SELECT role, ended, node FROM paxos.session WHERE id = 7'), 'alice||' . $third->id, 'the new lease is neither closed nor moved');
is($third->sql('SELECT count(*) FROM paxos.lock WHERE session = 7'), 0, 'and has no lock');
$_->close for @callers;
$third->sql('SELECT paxos_session_close(7)');

# ---- a write that is sent under an advisory lock, and arrives after the lock was lost
$bob = $node->session(user => 'bob');
$bob->query(q{SET paxos.session_ttl = '3s'; SELECT pg_advisory_lock(2)});
$id = lease_of_bob();
$c->cut([ $node->id ], [ $leader->id, $third->id ]);
$bob->ask('INSERT INTO t VALUES (1)');
reuse($leader, $id);
is($leader->sql('SELECT pg_try_advisory_lock(2)'), 't', 'another connection has had the lock');
$c->heal;
PaxosCluster::poll('the node is back', sub { $node->try('INSERT INTO t VALUES (2) ON CONFLICT DO NOTHING')->{ok} });
is($node->sql('SELECT array_agg(id) FROM t'), '{2}', 'the late write is fenced');
done_testing;
