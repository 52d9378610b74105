# An error while a keyed statement returns its rows does not claim that nothing was done (src/commit/writeset/alone.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $session = $c->node(1)->session;
$session->query($_)
  for 'CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos', 'INSERT INTO t VALUES (1, 0)', 'SET work_mem = 64', 'SET temp_file_limit = 0';
like($session->query(q{UPDATE t SET n = n + 1 WHERE id = 1 RETURNING repeat('x', 200000)}), qr/40003.*temp_file_limit/, 'the rows cannot be stored');
is($session->query('SELECT n FROM t'), 1, 'the update has been committed');
like($session->query('INSERT INTO t VALUES (1, 0)'), qr/23505/, 'the next statement has its own error');
$session->close;

done_testing;
