# An old snapshot keeps every version of the one row of paxos.replicated; who needs the newest
# finds it without looking at the others (src/log/replicated/watermark.c, find_row).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql("CREATE TABLE t (id int PRIMARY KEY, v int) USING paxos; INSERT INTO t VALUES (1, 0)");

# Pages that a statement looks at; a first one has filled the session's caches.
sub pages
{
	my ($sql, %opt) = @_;
	my $out = $n->sql(($opt{set} // '') . "SET jit = off; $sql; EXPLAIN (ANALYZE, BUFFERS, COSTS off, TIMING off) $sql");
	my $n = 0;
	$n += $1 + ($2 // 0) while $out =~ /^ *Buffers: shared hit=(\d+)(?: read=(\d+))?/mg;
	return $n;
}
sub size { return $n->sql("SELECT pg_relation_size('paxos.replicated') / current_setting('block_size')::int"); }

my $token = 'SELECT paxos_session_token()';
my $few = pages($token);
my $old = $n->session;
$old->query("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT v FROM t");
my $shown = $old->query("SELECT applied FROM paxos.replicated");
PaxosCluster::poll('the table grows', sub {
	$n->sql(join ";\n", ("UPDATE t SET v = v + 1 WHERE id = 1") x 200);
	return size() >= 20;
});
my $many = pages($token);
cmp_ok($many, '<=', $few + 5, 'the newest version is found on its page: ' . size() . " pages, $few looked at before, $many now");

# Every snapshot is shown its own.
is($old->query("SELECT applied FROM paxos.replicated"), $shown, 'the old snapshot has its version');
my $v = $n->sql("SELECT v FROM t");
is($n->sql("SET paxos.read_consistency = linearizable; BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT v FROM t; COMMIT"), $v, 'a new one the newest');
$n->sql("UPDATE t SET v = v + 0");    # from the first write set on changes are remembered
$n->sql("BEGIN ISOLATION LEVEL SERIALIZABLE; UPDATE t SET v = v + 1; COMMIT");
is($n->sql("SELECT v FROM t"), $v + 1, 'and so has a serializable transaction');
$old->query("COMMIT");

# What is remembered of its place is a hint: after VACUUM FULL it is elsewhere, after a restart
# nothing is remembered.
$n->sql("VACUUM FULL paxos.replicated");
$n->sql("UPDATE t SET v = 0 WHERE id = 1");
$n->restart;
$c->await_leader;
$n->sql("UPDATE t SET v = -1 WHERE id = 1");
is($n->sql("SELECT v FROM t"), -1, 'it is found after VACUUM FULL and a restart, too');

done_testing;
