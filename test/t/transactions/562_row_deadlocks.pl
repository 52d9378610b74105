# Deadlocks over row locks on different nodes end with one 40P01, and no other wait does.
#
# Fails without each of these:
#	the lock manager's node reports its waits (add_row_waits) (all of it)
#	only the node of the victim acts, and all nodes choose the same (core/px_deadlock.c) ("exactly one")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.row_locks = cluster\ndeadlock_timeout = 200ms\n");
my $leader = $c->await_followers;
my ($near, $far) = grep { $_ != $leader } $c->nodes;
$leader->sql($_) for 'CREATE TABLE item (id int PRIMARY KEY, n int NOT NULL DEFAULT 0) USING paxos',
  'INSERT INTO item SELECT generate_series(1, 10)';
$c->await_equal;
my @on = ($leader, $near, $near, $far);
my ($l, $n, $m, $f) = my @sessions = map { $_->session } @on;
my %node = map { $sessions[$_] => $on[$_]->id } 0 .. $#sessions;

sub update { my ($id) = @_; return "UPDATE item SET n = n + 1 WHERE id = $id"; }

sub blocks
{
	my ($s, $sql) = @_;
	$s->ask($sql);
	$far->poll_sql("SELECT paxos_is_blocked($s->{pid}, $node{$s})");
	return;
}

# Commits each session as soon as it answers.  Returns the errors by session.
sub errors
{
	my @open = @_;
	my %errors;
	while (@open)
	{
		PaxosCluster::poll('a session goes on', sub { grep { $_->answered } @open });
		my ($s) = grep { $_->answered } @open;
		my $answer = $s->answer . $s->query('COMMIT');
		$errors{$s} = $answer if $answer =~ /ERROR/;
		@open = grep { $_ != $s } @open;
	}
	return %errors;
}

# Each step is a session, what it holds and what it wants.  The last one closes the cycle.
sub cycle
{
	my ($name, @steps) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$_->[0]->query("BEGIN; $_->[1]") for @steps;
	blocks($_->[0], $_->[2]) for @steps[ 0 .. $#steps - 1 ];
	my ($victim, undef, $closing) = @{ $steps[-1] };
	$victim->ask($closing);
	my %errors = errors(map { $_->[0] } @steps);
	ok(keys %errors == 1 && ($errors{$victim} // '') =~ /40P01/, $name) or diag explain \%errors;
	return $errors{$victim};
}

$n->query('BEGIN; ' . update(1));
blocks($f, 'BEGIN; SELECT FROM item WHERE id = 1 FOR SHARE');
like($_->sql('SELECT node, pid, blocker_node, blocker_pid, locktype, relation, mode FROM paxos.lock_waits'),
	qr/^$node{$f}\|$f->{pid}\|$node{$n}\|$n->{pid}\|row\|public\.item\|FOR SHARE$/, 'node ' . $_->id . ' shows a wait for a row') for $c->nodes;
$n->query('ROLLBACK');
is_deeply({ errors($f) }, {}, 'which ends without an error');

like(cycle('two followers', [ $n, update(1), update(2) ], [ $f, update(2), update(1) ]),
	qr/Process $f->{pid} on node $node{$f} waits for a row lock \([A-Z ]+\) in relation public\.item; blocked by process $n->{pid} on node $node{$n}\./,
	'DETAIL names the table');
is($leader->sql_after_barrier('SELECT sum(n) FROM item'), 2, 'the other transaction has committed');
cycle('three nodes', [ $n, update(1), update(2) ], [ $f, update(2), update(3) ], [ $l, update(3), update(1) ]);
cycle('closed by a wait within one node', [ $m, update(2), update(3) ], [ $f, update(3), update(1) ], [ $n, update(1), update(2) ]);
cycle('a row and an advisory lock', [ $n, 'SELECT pg_advisory_xact_lock(1)', update(1) ], [ $l, update(1), 'SELECT pg_advisory_xact_lock(1)' ]);
cycle('two sharers that update', map { [ $_, 'SELECT FROM item WHERE id = 1 FOR SHARE', update(1) ] } $n, $f);
cycle('new keys', [ $n, 'INSERT INTO item VALUES (11)', 'INSERT INTO item VALUES (12)' ], [ $f, 'INSERT INTO item VALUES (12)', 'INSERT INTO item VALUES (11)' ]);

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
