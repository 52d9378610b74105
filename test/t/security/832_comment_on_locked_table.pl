# COMMENT from another node does not make a node wait for a local lock like that of VACUUM (src/features/ddl/apply/alter.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
$n1->sql('CREATE TABLE t (a int PRIMARY KEY); CREATE TABLE other ()', %app);
$c->await_equal;

# The reader keeps REINDEX from finishing.
for my $object ('TABLE t', 'COLUMN t.a', 'INDEX t_pkey')
{
	my ($reader, $owner) = map { $n2->session(%app) } 1, 2;
	$reader->query('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE other');
	$owner->ask('REINDEX TABLE CONCURRENTLY t');
	$n2->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_progress_create_index WHERE phase = 'waiting for old snapshots'});
	$n1->sql("COMMENT ON $object IS 'about $object'", %app);
	ok($n2->poll_sql("SELECT count(*) = 1 FROM pg_description WHERE description = 'about $object'"), "COMMENT ON $object is applied");
	$reader->query('COMMIT');
	$owner->answer;
}
is($n2->sql(q{SELECT obj_description('t_pkey'::regclass)}), 'about INDEX t_pkey', 'the index has its comment');

done_testing;
