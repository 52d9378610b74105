# The keeper renews all leases of its node, so it deletes the locks of ended sessions a little at a time, however
# many a role has taken (leases/lock_delay.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
my $holder = $node->session;
$holder->query('SELECT pg_advisory_lock(1)');

# What paxos_session_open() and paxos_lock() leave behind when the client falls silent, without a command for each.
sub lose_sessions
{
	my ($first, $last, $locks, $delay_ms) = @_;
	return $node->sql(<<"SQL");
SET allow_system_table_mods = on;
BEGIN;
INSERT INTO paxos.session SELECT s, 'client silent', 1, 0, false, 2000, 'alice' FROM generate_series($first, $last) s;
INSERT INTO paxos.lock SELECT s, 'lock ' || l, 1000000000::bigint * s + l, 2147483647, 0, false, now(), NULL, $delay_ms
FROM generate_series($first, $last) s, generate_series(1, $locks) l;
COMMIT
SQL
}

# ---- One session with many locks
my $many = 3000;
my $statistics = q{FROM pg_stat_all_tables WHERE relid = 'paxos.lock'::regclass};
lose_sessions(1, 1, $many, 0);
$node->poll_sql("SELECT n_tup_del >= $many $statistics");
cmp_ok($node->sql("SELECT idx_tup_fetch $statistics"), '<', 8 * $many, 'locks are not all read again for each deletion');
$node->poll_sql('SELECT count(*) FROM paxos.session WHERE id = 1', 0);

# ---- Many sessions in one queue.  Each place has a delay, so the keeper has to find out whether it held the lock.
lose_sessions(2, 8001, 1, 3_600_000);
my $beat = $node->sql('SELECT beat FROM paxos.keeper');
my $connected = "EXISTS (SELECT FROM pg_stat_activity WHERE pid = $holder->{pid})";
$node->poll_sql("SELECT beat > $beat + 2 OR NOT $connected FROM paxos.keeper");
is($node->sql("SELECT $connected"), 't', 'the holder of an advisory lock keeps its connection');
is($node->sql('SELECT count(*) FROM paxos.lock WHERE delay_ms > 0'), 8000, 'and no delay is cut short');
done_testing;
