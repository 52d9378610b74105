# PostgreSQL's parallel workers would not inherit the limits on users' functions, so replicated DDL and snapshots use none
# (src/base/worker_settings.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database()');

# An exception handler fails in parallel mode.
$n1->sql(<<'SQL');
GRANT CREATE ON SCHEMA public TO app;
CREATE FUNCTION try_int(v text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN v::int; EXCEPTION WHEN data_exception THEN RETURN NULL; END';
GRANT EXECUTE ON FUNCTION try_int TO app;
SQL
$n1->sql($_, user => 'app')
  for 'CREATE TABLE t (id int PRIMARY KEY, v text) WITH (parallel_workers = 2)', q{INSERT INTO t VALUES (1, '1')},
  'CREATE FUNCTION wrapper(v text) RETURNS int IMMUTABLE PARALLEL SAFE RETURN try_int(v)';

for my $workers (2, 0)
{
	is($n1->try("SET max_parallel_maintenance_workers = $workers; CREATE INDEX ON t (wrapper(v))", user => 'app')->{err}, '',
		"a session that allows $workers workers builds the index");
	is($n2->try('SELECT paxos_barrier()')->{err}, '', '... and so does the other node');
}
PaxosSchema::same_after_snapshot($c);
done_testing;
