# An index that is being built is not replicated.  IF EXISTS must not let a statement about it pass unchecked (src/features/indexes/partitioned.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
$node->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE stranger LOGIN', 'CREATE TABLE t (id int PRIMARY KEY, a int)';

my $old = $node->session;    # its snapshot keeps the build waiting
$old->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
my $build = $node->start_sql('CREATE INDEX CONCURRENTLY i ON t (a)');
my $pending = q{FROM pg_index WHERE indrelid = 't'::regclass AND NOT indisvalid};
$node->poll_sql("SELECT count(*) = 1 $pending");
my $index = $node->sql("SELECT indexrelid::regclass $pending");
for my $user (qw(stranger postgres))
{
	$node->fails("SET paxos.row_locks = local; ALTER TABLE IF EXISTS $index ATTACH PARTITION t_pkey DEFAULT",
		'55006', qr/being built/, "the statement of $user", user => $user);
}
$old->end;
is($node->finish_sql($build)->{err}, '', 'the build finishes');
done_testing;
