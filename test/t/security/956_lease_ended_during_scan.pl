# The notifier can end a lease while the keeper reads paxos.session.  What the keeper has read must not bring the
# guarantee back (leases/lease_table.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "autovacuum = off\n");
my ($node) = $c->nodes;

# A scan is to take half of the time to live.
$node->bloat('paxos.session', 1);
my $began = PaxosCluster::now();
$node->sql('SET max_parallel_workers_per_gather = 0; SELECT count(label) FROM paxos.session');
$node->bloat('paxos.session', 1 + int(2 / (PaxosCluster::now() - $began)));

my $client = $node->session;
$client->query('SET enable_seqscan = off');
my ($opened, $ended, $guaranteed) = (0, 0, 0);
$began = PaxosCluster::now();
while (PaxosCluster::now() < $began + 15 || $ended == 0 && PaxosCluster::now() < $began + 60)
{
	$opened++;
	$client->query("SELECT paxos_session_open('4s', session => $opened), pg_sleep(0.1)");
	my ($n, $wrong) = split /\|/, $client->query(<<"SQL");
SELECT count(*), count(*) FILTER (WHERE paxos.session_vouched(id) > '0')
FROM paxos.session WHERE id BETWEEN 1 AND $opened AND ended <> ''
SQL
	$ended += $n;
	$guaranteed += $wrong;
}
cmp_ok($ended, '>', 0, 'leases of silent clients have ended');
is($guaranteed, 0, 'none of them was guaranteed afterwards');
done_testing;
