# PostgreSQL's parallel workers would not inherit the limits on users' functions, so replicated DDL and snapshots use none
# (src/base/worker_settings.c), except for a B-tree that calls no such function (src/features/indexes/parallel_build.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "log_min_messages = debug1\n");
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

# The nodes on which the statement has started workers.  A failed one would go unnoticed, because the build is repeated.
sub parallel_on
{
	my ($sql) = @_;
	my %from = map { $_ => $_->log_size } $n1, $n2;
	$n1->sql($sql, user => 'app');
	$n2->sql('SELECT paxos_barrier()');
	return 'failed' if grep { $_->log_since($from{$_}) =~ /parallel worker (ERROR|FATAL)/ } $n1, $n2;
	return join ' ', map { $_->id } grep { $_->log_since($from{$_}) =~ /starting background worker process "parallel worker/ } $n1, $n2;
}
is(parallel_on($_), '1 2', "workers for $_") for 'CREATE INDEX ON t (v)', 'CREATE INDEX CONCURRENTLY ON t (v, id)', 'BEGIN; CREATE INDEX ON t (id, v); COMMIT';
is(parallel_on($_), '', "none for $_")
  for 'CREATE INDEX ON t (lower(v))', 'CREATE INDEX CONCURRENTLY ON t (id) WHERE wrapper(v) > 0', 'CREATE INDEX CONCURRENTLY ON t (wrapper(v))';

# The learners share this table lock with its holders, for which a worker would wait.
like(parallel_on('ALTER TABLE t ADD UNIQUE (v)'), qr/^1?$/, 'none under a lock that the learner shares with a proxy');
is(parallel_on('BEGIN; ALTER TABLE t ADD UNIQUE (v, id); COMMIT'), '1', 'in a transaction, only on its node');

$n1->sql(q{CREATE TABLE u (id int PRIMARY KEY, n int, v text) WITH (parallel_workers = 2)});
$n1->sql(q{INSERT INTO u SELECT 1, 1, string_agg(md5(g::text), '') FROM generate_series(1, 500) g; INSERT INTO u VALUES (2, 1, 'short')});
$n1->fails('CREATE UNIQUE INDEX ON u (n)', '23505', qr/could not create unique index/, 'workers find a duplicate');
my $reader = $n2->session;
$reader->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
$n1->sql($_) for 'DELETE FROM u WHERE id = 1', 'CREATE INDEX u_v ON u (v)';
is($n2->sql_after_barrier(q{SELECT indisvalid FROM pg_index WHERE indexrelid = 'u_v'::regclass}), 't', 'a dead row that fails the workers does not fail the index');
$reader->close;

PaxosSchema::same_after_snapshot($c);
done_testing;
