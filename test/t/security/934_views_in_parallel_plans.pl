# Every view of the extension can be read in a query for which PostgreSQL would use parallel workers.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->await_leader;
$n->sql($_) for 'CREATE TABLE big AS SELECT generate_series(1, 1000)', q{SELECT paxos_record_changes('paxos.kv', '1h')},
  q{SELECT paxos_kv_put('k', '1')}, q{INSERT INTO paxos.subscription VALUES ('s', 0)},
  q{SET paxos.ddl = 'all'; CREATE DOMAIN d int};
my $s = $n->session;
my $token = $s->query(q{SELECT paxos_lock('l')});
$s->query("SET $_ = 0") for qw(parallel_setup_cost parallel_tuple_cost min_parallel_table_scan_size);

my @views = split /\n/, $n->sql(q{SELECT 'paxos.' || viewname FROM pg_views WHERE schemaname = 'paxos' ORDER BY 1});
for my $from (@views, 'paxos_is_blocked(1)', "paxos_holds($token)", 'paxos_snapshot_position()', 'paxos_health()')
{
	like($s->query("SELECT (SELECT count(*) FROM big), count(v::text) FROM $from v"), qr/^1000\|\d+$/, $from);
}

done_testing;
