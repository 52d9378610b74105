# A definition that the issuing session creates again from its text does not depend on the session's settings, for which
# the owner of the database can set defaults (src/features/ddl/deparse/query.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql('SELECT paxos_replicate_database()');
$n->sql('CREATE TABLE t (id int PRIMARY KEY, a text[])');
$n->sql(q{CREATE STATISTICS s ON (a || '{NULL}'::text[]), (a || ('b'::xml)::text) FROM t});
is($n->try('CREATE TABLE copy (LIKE t INCLUDING ALL)', options => '-c array_nulls=off -c xmloption=document')->{err},
	'', 'LIKE copies the statistics object');
is($n->sql('SELECT count(*), count(DISTINCT pg_get_statisticsobjdef_expressions(oid)) FROM pg_statistic_ext'),
	'2|1', 'with the same expressions');

done_testing;
