# Deadlocks over row locks on different nodes end with one 40P01, and no other wait does.
#
# Fails without each of these:
#	the lock manager's node reports its waits (add_row_waits) (all of it)
#	only the node of the victim acts, and all nodes choose the same (core/px_deadlock.c) ("exactly one")
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "deadlock_timeout = 200ms\n");
my $leader = $c->await_followers;
my ($near, $far) = grep { $_ != $leader } $c->nodes;
$leader->sql($_) for 'CREATE TABLE item (id int PRIMARY KEY, n int NOT NULL DEFAULT 0) USING paxos',
  'INSERT INTO item SELECT generate_series(1, 10)';
$c->await_equal;
my @on = ($leader, $near, $near, $far);
my ($l, $n, $m, $f) = my @sessions = map { session_on($_) } @on;

sub update { my ($id) = @_; return "UPDATE item SET n = n + 1 WHERE id = $id"; }

$n->query('BEGIN; ' . update(1));
blocks($f, 'BEGIN; SELECT FROM item WHERE id = 1 FOR SHARE');
like($_->sql('SELECT node, pid, blocker_node, blocker_pid, locktype, relation, mode FROM paxos.lock_waits'),
	qr/^$far->{number}\|$f->{pid}\|$near->{number}\|$n->{pid}\|row\|public\.item\|FOR SHARE$/, 'node ' . $_->id . ' shows a wait for a row') for $c->nodes;
$n->query('ROLLBACK');
is_deeply({ errors($f) }, {}, 'which ends without an error');

like(cycle('two followers', [ $n, update(1), update(2) ], [ $f, update(2), update(1) ]),
	qr/Process $f->{pid} on node $far->{number} waits for a row lock \([A-Z ]+\) in relation public\.item; blocked by process $n->{pid} on node $near->{number}\./,
	'DETAIL names the table');
is($leader->sql_after_barrier('SELECT sum(n) FROM item'), 2, 'the other transaction has committed');
cycle('three nodes', [ $n, update(1), update(2) ], [ $f, update(2), update(3) ], [ $l, update(3), update(1) ]);
cycle('closed by a wait within one node', [ $m, update(2), update(3) ], [ $f, update(3), update(1) ], [ $n, update(1), update(2) ]);
cycle('a row and an advisory lock', [ $n, 'SELECT pg_advisory_xact_lock(1)', update(1) ], [ $l, update(1), 'SELECT pg_advisory_xact_lock(1)' ]);
cycle('two sharers that update', map { [ $_, 'SELECT FROM item WHERE id = 1 FOR SHARE', update(1) ] } $n, $f);
cycle('new keys', [ $n, 'INSERT INTO item VALUES (11)', 'INSERT INTO item VALUES (12)' ], [ $f, 'INSERT INTO item VALUES (12)', 'INSERT INTO item VALUES (11)' ]);

$n->query(q{BEGIN; SET LOCAL deadlock_timeout = '4s'; } . update(1));
$f->query(q{BEGIN; SET LOCAL deadlock_timeout = '4s'; } . update(2));
blocks($n, update(2));
$f->ask(update(1));
victim_is($n, 'the first waiter fails if the cycle is closed within its deadlock_timeout', $n, $f);

for my $round (1 .. 5)
{
	$n->query('BEGIN; ' . update(1));
	$f->query('BEGIN; ' . update(2));
	$n->ask(update(2));
	$f->ask(update(1));
	my %errors = errors($n, $f);
	is(join(' ', map { /ERROR:  (\w+)/ } values %errors), '40P01', "exactly one of two simultaneous waits fails ($round)");
}

# Transactions that lock in the order of the keys wait all the time, and never in a cycle.
$_->query(q{SET deadlock_timeout = '20ms'}) for @sessions;
my $before = $leader->sql_after_barrier('SELECT sum(n) FROM item');
$_->ask(<<'END') for @sessions;
DO $$
BEGIN
	FOR i IN 1 .. 40 LOOP
		UPDATE item SET n = n + 1 WHERE id = 1 + i % 2;
		PERFORM pg_sleep(0.01);
		UPDATE item SET n = n + 1 WHERE id = 3;
		COMMIT;
	END LOOP;
END$$
END
is_deeply({ errors(@sessions) }, {}, 'contention without a cycle aborts nobody');
is($leader->sql_after_barrier('SELECT sum(n) FROM item') - $before, 4 * 40 * 2, 'and loses no update');
done_testing;
