# A row lock replaces the read index only on a node that is up to date.  A lock manager that has been cut off goes
# on granting locks to its own sessions, while the other nodes have appointed another and change the rows.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, relay => 1);
my $old = $c->await_followers;
my @others = grep { $_ != $old } $c->nodes;
$old->sql($_) for 'SELECT paxos_replicate_database()',
  'CREATE TABLE account (id int PRIMARY KEY, balance int CHECK (balance >= 0))',
  'INSERT INTO account VALUES (1, 0), (2, 0)';
$c->await_equal;
is($old->sql('SELECT paxos.row_lock_manager()'), $old->id, 'the leader is the lock manager');
my $session = $old->session;
$session->query(q{SET paxos.statement_timeout = '300ms'});

$c->cut([ $old->id ], [ map { $_->id } @others ]);
$c->await_leader(except => $old);
$others[0]->sql('BEGIN; UPDATE account SET balance = 100 WHERE id = 1; DELETE FROM account WHERE id = 2; COMMIT');

for my $statement (
	'SELECT balance FROM account WHERE id = 1 FOR UPDATE',
	'UPDATE account SET balance = balance - 10 WHERE id = 1',
	'INSERT INTO account VALUES (2, 0)',
	q{COPY account FROM PROGRAM 'echo 2,0' (FORMAT csv)})
{
	like($session->query("BEGIN; $statement"), qr/57P03/, "the node that is cut off refuses $statement");
	$session->query('ROLLBACK');
}

$c->heal;
$c->await_equal;
is($old->sql('SELECT balance FROM account WHERE id = 1 FOR UPDATE'), 100, 'it serves again when it has caught up');

done_testing;
