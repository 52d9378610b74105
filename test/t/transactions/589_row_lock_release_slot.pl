# The next holder of a row lock waits until its node has applied the commit of the previous holder.  That also holds
# if the previous holder's session had committed a write set before it took its first row lock, which reverses the
# order of their transaction callbacks.
#
# Fails if the release does not name the slot that is being committed (row_locks/transaction.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($near, $far) = $c->nodes;
$near->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos', 'INSERT INTO t VALUES (1, 0)';
$c->await_equal;
my ($holder, $waiter) = ($near->session, $far->session);

$holder->query('BEGIN; SET LOCAL paxos.row_locks = local; LOCK t; COMMIT');
$holder->query('BEGIN; UPDATE t SET n = n + 1');
$c->await_equal;
$waiter->ask('BEGIN; UPDATE t SET n = n + 1 RETURNING n');
$far->poll_sql("SELECT paxos_is_blocked($waiter->{pid})");
$far->held_back(sub {
	$holder->query('COMMIT');
	$far->poll_sql("SELECT NOT paxos_is_blocked($waiter->{pid})");
});
is($waiter->answer . $waiter->end, 2, 'the waiter updates the newest version, and commits');

done_testing;
