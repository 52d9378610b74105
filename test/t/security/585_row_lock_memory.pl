# Transactions that fill the memory of the row lock manager do not affect small transactions of other roles, and
# larger ones still work.
#
# Fails if no room is reserved for the first locks of a transaction (row_locks/transaction.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($near, $far) = $c->nodes;
$_->sql('CREATE ROLE greedy') for $c->nodes;
$near->sql($_) for 'CREATE TABLE hoard (id int PRIMARY KEY) USING paxos', 'GRANT ALL ON hoard TO greedy',
  'CREATE TABLE job (id int PRIMARY KEY, n int NOT NULL DEFAULT 0) USING paxos',
  'INSERT INTO job SELECT generate_series(1, 200)';
$c->await_equal;

my @greedy = map { $near->session } 0 .. 7;
my $said = '';
$said .= $greedy[$_]->query("SET ROLE greedy; BEGIN; INSERT INTO hoard SELECT $_ * 4000 + generate_series(1, 4000)") for 0 .. 7;
is($said, '', 'one role asks for 32,000 row locks');

my ($first, $second) = ($near->session, $far->session);
$_->query(q{SET lock_timeout = '10s'}) for $first, $second;
is($first->query('BEGIN; UPDATE job SET n = 1 WHERE id <= 20'), '', 'another role locks some rows');
is($second->query('BEGIN; UPDATE job SET n = 2 WHERE id > 180; COMMIT'), '', 'which does not block other rows on another node');
is($first->query('UPDATE job SET n = n + 10; COMMIT'), '', 'a transaction with more rows escalates');
is($c->same_everywhere('SELECT sum(n) FROM job', 'the rows'), 2060, 'and all changes count');

done_testing;
