# The row lock manager moves to another node without losing a lock, forgets the locks of a node that has failed,
# and bounds the memory of a transaction.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my $leader = $c->await_followers;
my ($busy, $quiet) = grep { $_ != $leader } $c->nodes;
$leader->sql('CREATE TABLE item (id int PRIMARY KEY, n int NOT NULL DEFAULT 0) USING paxos');
$leader->sql('INSERT INTO item SELECT generate_series(1, 3000)');
$c->await_equal;

sub is_locked
{
	my ($node, $name) = @_;
	return is($node->try('SELECT FROM item WHERE id = 1 FOR UPDATE NOWAIT')->{sqlstate}, '55P03', $name);
}
sub manager { my ($node) = @_; return $node->sql('SELECT paxos.row_lock_manager()'); }

my $holder = $quiet->session;
$holder->query('BEGIN; UPDATE item SET n = n + 1 WHERE id = 1');
is(manager($quiet), $leader->id, 'the leader is the first manager');

PaxosCluster::poll('the manager moves to the busy node', sub {
	$busy->sql('BEGIN; SELECT FROM item WHERE id > 2000 FOR SHARE; ROLLBACK');
	return manager($busy) eq $busy->id;
});
is_locked($busy, 'a lock survives a move of the manager');

$leader->sql('SELECT paxos_transfer_leadership(name) FROM paxos.members WHERE node_id = ' . $quiet->id);
$busy->poll_sql('SELECT paxos.row_lock_manager() = ' . $quiet->id);
is_locked($leader, 'and a change of the leader');

$quiet->sql(q{SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'paxos mail'});
is_locked($busy, 'and broken connections');
is($holder->query('COMMIT'), '', 'its holder commits');

# ---- failures ----

$holder->query('BEGIN; UPDATE item SET n = n + 100 WHERE id = 1');
my $update = $busy->start_sql('BEGIN; UPDATE item SET n = n + 1 WHERE id = 1 RETURNING n; COMMIT');
$busy->poll_sql(q{SELECT count(*) = 1 FROM paxos.activity WHERE waits_for = 'row lock'});
$quiet->kill9;
is($busy->finish_sql($update)->{out}, 2, 'the row is free when the manager dies with its holder');
$quiet->start;
$c->await_equal;

$leader = $c->await_followers;
my ($paused, $other) = grep { $_ != $leader } $c->nodes;
$holder = $paused->session;
$holder->query('BEGIN; UPDATE item SET n = n + 100 WHERE id = 1');
$paused->sigstop;
is($other->sql('BEGIN; UPDATE item SET n = n + 1 WHERE id = 1 RETURNING n; COMMIT'), 3, 'a silent node loses its locks');
$paused->sigcont;
like($holder->query('COMMIT'), qr/40001|40003/, 'and its transaction fails');
is($c->same_everywhere('SELECT n FROM item WHERE id = 1', 'afterwards'), 3, 'without changing the row');

$_->stop for $leader, $paused;

# If this node is the manager, it grants the lock, and the COMMIT waits instead.
like($other->try(q{SET paxos.statement_timeout = '300ms'; BEGIN; UPDATE item SET n = 0 WHERE id = 1; COMMIT})->{sqlstate},
	qr/^(?:57P03|40003)$/, 'a node without a majority does not wait for ever');
$_->start for $leader, $paused;
$c->await_equal;

# ---- a learner that takes long is no failure ----

my $learner = $other->hold_learner_when('SELECT true');
$paused->sql('UPDATE item SET n = 10 WHERE id = 2');
$paused->sql('UPDATE item SET n = 10 WHERE id = 3');
my @slow = map { $other->start_sql("SET paxos.statement_timeout = '1s'; $_ RETURNING n") }
  'BEGIN; UPDATE item SET n = n + 1 WHERE id = 2', 'UPDATE item SET n = n + 2 WHERE id = 3';
PaxosCluster::poll('both have waited for longer than the timeout, or have failed', sub {
	return (grep { !$other->running_sql($_) } @slow)
	  || $other->sql(q{SELECT count(*) FROM paxos.activity WHERE since < clock_timestamp() - interval '1.5 s'}) == 2;
});
kill 'CONT', $learner;
is(join(' ', map { $other->finish_sql($_)->{out} } @slow), '11 12', 'statements outlast a busy learner');

# ---- more rows than the lock manager has room for ----

$other->sql('INSERT INTO item SELECT generate_series(3001, 50000)');
$c->await_equal;
$holder = $paused->session;
is($holder->query('BEGIN; SELECT count(*) FROM (SELECT FROM item ORDER BY id DESC FOR UPDATE) locked'), 50_000,
	'a transaction locks 50,000 rows');
is_locked($other, 'including the last one');
is($holder->query('COMMIT'), '', 'and commits');

done_testing;
