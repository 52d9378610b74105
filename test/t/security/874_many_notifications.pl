# Any role can notify all nodes.  The notifier also renews leases and frees internal tables, so its work must not grow
# faster than the number of notifications.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $count = 30000;
my $c = PaxosCluster->new(nodes => 2, conf => "autovacuum = off\n");
my ($origin, $node) = $c->nodes;
$_->sql('CREATE ROLE bob LOGIN') for $c->nodes;

# An old snapshot keeps the delivered rows in the table and in its index.
my $reader = $node->session(user => 'bob');
$reader->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');

$origin->sql("SELECT count(pg_notify('c', i::text)) FROM generate_series(1, $count) i", user => 'bob');
$node->poll_sql(q{SELECT n_tup_del FROM pg_stat_all_tables WHERE relid = 'paxos.notification'::regclass}, $count);
my $read = $node->sql(<<'SQL');
SELECT seq_tup_read + (SELECT coalesce(sum(idx_tup_read), 0) FROM pg_stat_all_indexes i WHERE i.relid = t.relid)
FROM pg_stat_all_tables t WHERE relid = 'paxos.notification'::regclass
SQL
cmp_ok($read, '<', 4 * $count, 'the notifier does not read all notifications for each batch');
$reader->close;
done_testing;
