# Six clients on three nodes count in turn: each reads a number and writes the next one, under a lock.
# Whoever holds it sees what the former holder wrote, so none is counted twice and nobody is told 40001.
#
# Fails without: a place holds its lock only when all before it have gone (leases/lock_queue.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my @n = $c->nodes;
$n[0]->sql('CREATE TABLE counter (id int PRIMARY KEY, v int NOT NULL) USING paxos');
$n[0]->sql('INSERT INTO counter VALUES (1, 0)');
$c->await_equal;

my $rounds = 25;
my $turn = <<'END';
SELECT paxos_lock('counter', '10min') AS token \gset
BEGIN;
SET LOCAL paxos.fence = :token;
SELECT v + 1 AS next FROM counter WHERE id = 1 \gset
UPDATE counter SET v = :next WHERE id = 1;
COMMIT;
SELECT paxos_unlock(:token) AS given \gset
END
my @s = map { $_->session } @n, @n;
$_->ask($turn x $rounds . 'SELECT 1') for @s;
is($_->answer, 1, 'a client counts without an error') for @s;
is($c->same_everywhere('SELECT v FROM counter', 'all nodes agree'), $rounds * @s, 'every turn is counted once');
$n[0]->poll_sql('SELECT count(*) = 0 FROM paxos.locks');
done_testing;
