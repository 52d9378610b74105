# An ordinary role cannot keep the apply worker waiting for a lock that it needs outside of any slot
# (src/session/unblock.c).  When it starts, it looks at the composite types in indexes.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql($_)
  for 'CREATE ROLE guest LOGIN', q{SET paxos.ddl = 'all'; CREATE TYPE pair AS (a int, b int)},
  'CREATE TABLE t (id int PRIMARY KEY, p pair UNIQUE) USING paxos';
my $holder = $n->session(user => 'guest');
$holder->query('BEGIN; CREATE TEMP TABLE copy (LIKE pair)');
my $waiter = $n->start_sql(q{SET lock_timeout = '1min'; CREATE RULE r AS ON INSERT TO pair DO NOTHING}, user => 'guest');
$n->poll_sql(q{SELECT count(*) = 1 FROM pg_locks WHERE relation = 'pair'::regclass AND NOT granted});
$n->sql(q{SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'paxos learner'});
is($n->finish_sql($waiter)->{sqlstate}, '40001', 'the request ahead of the apply worker is canceled');
$c->await_leader;
is($n->try('INSERT INTO t VALUES (1)')->{err}, '', 'the node applies the log');
is($holder->query('COMMIT'), '', 'a compatible lock is left alone');
$holder->close;

done_testing;
