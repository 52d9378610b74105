# Deadlocks over table locks on different nodes.
#
# Fails without each of these:
#	a lock proxy counts as its session (party_of) (all of it)
#	the keeper watches while this node has a proxy (next_collection) ("all sleep in the lock manager")
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "deadlock_timeout = 200ms\n");
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql("CREATE TABLE $_ (id int PRIMARY KEY, n int) USING paxos; INSERT INTO $_ VALUES (1, 0)") for qw(a b);
$c->await_equal;
my ($s1, $s2, $s3) = map { session_on($_) } $c->nodes;

$s1->query('BEGIN; SELECT FROM a');
blocks($s2, 'BEGIN; LOCK a');
is($n3->sql('SELECT node, pid, blocker_node, blocker_pid, locktype, lock_node, relation, mode FROM paxos.lock_waits'),
	"2|$s2->{pid}|1|$s1->{pid}|relation|1|public.a|AccessExclusiveLock", 'the view shows the session, not its proxy');
$s1->query('COMMIT');
is_deeply({ errors($s2) }, {}, 'the wait ends without an error');

like(cycle('sessions that all sleep in the lock manager', [ $s1, 'LOCK a', 'SELECT FROM b' ], [ $s2, 'LOCK b', 'SELECT FROM a' ]),
	qr/Process $s2->{pid} on node 2 waits for AccessShareLock on relation public\.a; blocked by process $s1->{pid} on node 1\./, 'DETAIL');
cycle('sessions that wait for their proxies', [ $s1, 'SELECT FROM a', 'LOCK b' ], [ $s2, 'SELECT FROM b', 'LOCK a' ]);
cycle('DDL as the victim', [ $s1, 'SELECT FROM a', 'LOCK b' ], [ $s2, 'SELECT FROM b', 'ALTER TABLE a ADD c int' ]);
cycle('a table, a row and an advisory lock',
	[ $s1, 'LOCK a', 'UPDATE b SET n = 1' ],
	[ $s2, 'UPDATE b SET n = 2', 'SELECT pg_advisory_xact_lock(1)' ],
	[ $s3, 'SELECT pg_advisory_xact_lock(1)', 'SELECT FROM a' ]);
done_testing;
