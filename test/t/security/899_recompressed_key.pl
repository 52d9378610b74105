# An update that makes an index entry large compresses its other columns, too (src/features/indexes/entry.c).  To the heap
# that is a change of the key, which conflicts with FOR KEY SHARE.  The apply worker does not wait for such a lock.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;

$n1->sql('CREATE TABLE t (k text PRIMARY KEY, v text) USING paxos; CREATE INDEX ON t (k, v)');
$n1->sql(q{INSERT INTO t VALUES (repeat('k', 1000), '')});
$c->await_equal;

my $holder = $n2->session;
$holder->query('BEGIN; SELECT 1 FROM t FOR KEY SHARE');
$n1->sql(q{UPDATE t SET v = repeat('v', 2000)});
my $applied = $n1->sql('SELECT paxos_barrier()');
$n2->poll_sql(<<"END");
SELECT stuck OR applied >= $applied OR EXISTS (SELECT FROM pg_stat_activity JOIN pg_locks USING (pid)
	WHERE backend_type = 'paxos learner' AND waitstart < clock_timestamp() - interval '500 ms') FROM paxos.status
END
is($n2->sql("SELECT applied >= $applied FROM paxos.status"), 't', 'the update is applied while the session is idle');
$holder->close;
$c->await_equal;

done_testing;
