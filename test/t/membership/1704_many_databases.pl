# A hundred databases come and go in two places.  Nothing grows, and none sees anything of its predecessor.
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = whole_cluster(room => 2);
my @nodes = $c->nodes;

sub usage
{
	my ($node) = @_;
	$node->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE backend_type IN ('paxos learner', 'paxos errand')}, 1);
	my $launcher = launcher_of($node);
	open my $f, '<', "/proc/$launcher/status" or die $!;
	my ($kb) = map { /^RssAnon:\s+(\d+)/ } <$f>;
	return ($node->sql(q{SELECT sum(allocated_size) FROM pg_shmem_allocations WHERE name LIKE 'paxos%'}), scalar(() = glob($node->datadir . '/paxos*')), $launcher, $kb,
		$node->sql(q{SELECT allocated_size FROM pg_shmem_allocations WHERE name = '<anonymous>'}));
}

my (@before, $wrong);
for my $i (1 .. 100)
{
	my ($here, $there) = @nodes[ $i % 3, ($i + 1) % 3 ];
	$here->sql('CREATE DATABASE d');
	$wrong .= " $i" if $there->sql("CREATE TABLE t (id serial PRIMARY KEY); INSERT INTO t DEFAULT VALUES RETURNING id, pg_try_advisory_lock(1)", database => 'd') ne '1|t';
	$there->sql('DROP DATABASE d');
	@before = usage($nodes[0]) if $i == 10;
}
is($wrong, undef, 'each database was new');
my @after = usage($nodes[0]);
is("@after[0 .. 2]", "@before[0 .. 2]", 'the same shared memory, files and launcher');
cmp_ok($after[3] - $before[3], '<', 1024, "whose memory has not grown: $before[3] kB, then $after[3] kB");
cmp_ok($after[4] - $before[4], '<', 65536, "PostgreSQL's lock table is all that can have grown");
is(join(',', map { databases_of($_) } @nodes), ',,', 'nothing is left');

done_testing();
