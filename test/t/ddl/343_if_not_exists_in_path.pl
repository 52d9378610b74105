# IF NOT EXISTS looks only at the schema in which the object would be created.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE SCHEMA tenant';
for (
	[ 'TABLE', '(a int, b int)', 'pg_class WHERE relname' ],
	[ 'SEQUENCE', '', 'pg_class WHERE relname' ],
	[ 'MATERIALIZED VIEW', 'AS SELECT 1', 'pg_class WHERE relname' ],
	[ 'INDEX', 'ON "TABLE" (a)', 'pg_class WHERE relname' ],
	[ 'COLLATION', 'FROM "C"', 'pg_collation WHERE collname' ],
	[ 'STATISTICS', 'ON a, b FROM "TABLE"', 'pg_statistic_ext WHERE stxname' ])
{
	my ($kind, $definition, $catalog) = @$_;
	$n1->sql(qq{SET search_path = $_; CREATE $kind IF NOT EXISTS "$kind" $definition}) for 'public', ('tenant, public') x 2;
	is($n2->sql_after_barrier("SELECT count(*) FROM $catalog = '$kind'"), 2, $kind);
}
done_testing;
