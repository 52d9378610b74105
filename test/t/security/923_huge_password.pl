# The notifier renews leases when other workers cannot, so no role must be able to slow it down.  It checks the role of
# a session that blocks an internal table without loading the role's password (session/unblock.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
plan skip_all => 'passwords are short since PostgreSQL 18' if $node->sql('SHOW server_version_num') >= 180000;
my %bob = (user => 'bob');
$node->sql('CREATE ROLE team; CREATE ROLE bob LOGIN IN ROLE team');

# PostgreSQL lets no such role log in.
my ($weak, $strong) = map { $node->session(%bob) } 1 .. 2;
for my $role ('team', 'bob')
{
	$strong->query(<<"SQL");
SET ROLE $role;
DO \$\$ BEGIN
	EXECUTE format('ALTER ROLE $role PASSWORD %L',
		concat('SCRAM-SHA-256\$4096:', (SELECT string_agg(md5(i::text), '') FROM generate_series(1, 300000) i),
			'\$', repeat('A', 43), '=:', repeat('A', 43), '='));
END \$\$
SQL
}
is($node->sql('SELECT count(*) FROM pg_authid WHERE pg_column_size(rolpassword) > 8e6'), 2, 'two passwords are huge');

$weak->query('BEGIN; PREPARE p AS SELECT FROM paxos.replicated');
like($strong->query('CREATE RULE r AS ON INSERT TO paxos.replicated DO NOTHING'), qr/canceling statement/, 'the role is canceled');

my $log = $node->log_size;
$node->sql(q{SELECT pg_log_backend_memory_contexts(pid) FROM pg_stat_activity WHERE backend_type = 'paxos notifier'});
PaxosCluster::poll('the notifier has reported', sub { $node->log_since($log) =~ /Grand total: \d+ bytes/ });
my ($bytes) = $node->log_since($log) =~ /Grand total: (\d+) bytes/;
cmp_ok($bytes, '<', 8e6, 'the notifier has loaded neither');
done_testing;
