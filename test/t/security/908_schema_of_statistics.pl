# An uncommitted ALTER SCHEMA of a schema with a statistics object has nothing to do with ALTER TABLE in another schema.
#
# Fails if paxos_statistics_remember() keeps the names of schemas.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n1) = $c->nodes;
my %tenant = (user => 'tenant');

$n1->sql('CREATE ROLE tenant LOGIN; GRANT CREATE ON DATABASE postgres TO tenant; CREATE SCHEMA mine AUTHORIZATION tenant');
$n1->sql('SELECT paxos_replicate_new_objects()');
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
$n1->sql($_, %tenant) for 'CREATE TABLE mine.u (id int PRIMARY KEY, v int) USING paxos',
  'CREATE STATISTICS mine.s ON id, v FROM mine.u';

my $owner = $n1->session(%tenant);
$owner->query('BEGIN; ALTER SCHEMA mine OWNER TO tenant');
is($n1->try('BEGIN; SET LOCAL lock_timeout = 3000; ALTER TABLE t ADD a int; COMMIT')->{err}, '', 'a transaction does not wait');
$n1->sql('ALTER TABLE t ADD b int');
is($n1->sql(q{SELECT count(*) FROM pg_stat_activity WHERE usename = 'tenant' AND state = 'idle in transaction'}),
	1, 'the apply worker does not cancel ALTER SCHEMA');
$owner->close;

$n1->sql('ALTER TABLE mine.u ALTER v TYPE bigint', %tenant);
is($n1->sql(q{SELECT count(*) FROM paxos.object o JOIN pg_statistic_ext s ON (o.classid, o.objid) = (s.tableoid, s.oid)}),
	1, 'a statistics object that is created again stays replicated');

done_testing;
