# A wrongly labeled function runs where the extension does not expect it: in a message Bind before DDL, or in a parallel plan.
use strict;
use warnings;
use PaxosCluster;
use PaxosWire qw(parse bind_portal execute sync_point);
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "statement_timeout = 30s\n");
my ($n) = $c->nodes;
$n->sql(<<'SQL');
CREATE TABLE t (id int PRIMARY KEY, v int) USING paxos;
INSERT INTO t VALUES (1, 1), (2, 2);
CREATE FUNCTION run(sql text) RETURNS int LANGUAGE plpgsql AS 'BEGIN EXECUTE sql; RETURN 0; END';
CREATE FUNCTION at_bind(sql text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN run(sql); END';
SQL

sub after_bind
{
	my ($work, $ddl) = @_;
	my $wire = PaxosWire->new($n);
	$wire->say(parse("SELECT at_bind('$work')"), bind_portal(), parse($ddl), bind_portal(), execute(), sync_point());
	return join '|', $wire->until_ready;
}

after_bind('INSERT INTO t VALUES (3, 3)', 'ALTER TABLE t ALTER v TYPE bigint');
is($_->sql_after_barrier('SELECT pg_typeof(v) FROM t WHERE id = 3'), 'bigint', 'a rewrite keeps the row') for $c->nodes;
like(after_bind('INSERT INTO t VALUES (4, NULL)', 'ALTER TABLE t ALTER v SET NOT NULL'), qr/23502/, 'a constraint sees it');
like(after_bind('INSERT INTO t VALUES (5, 1)', 'CREATE UNIQUE INDEX ON t (v)'), qr/23505/, 'so does an index');
like(after_bind('DECLARE c CURSOR FOR TABLE t; MOVE c', 'DROP TABLE t'), qr/55006/, 'a cursor keeps its table');
after_bind('ANALYZE t', 'ALTER TABLE t ALTER v TYPE text');
is($n->sql(q{SELECT attname FROM pg_stats WHERE tablename = 't'}), 'id', 'statistics do not outlast the type of their column');
$c->await_equal;

my $parallel = $n->sql(q{SELECT name FROM pg_settings WHERE name IN ('force_parallel_mode', 'debug_parallel_query')});
for my $call ('paxos_session()', q{paxos_kv_put('a', '1')})
{
	$n->sql("CREATE OR REPLACE FUNCTION wrapped() RETURNS text STABLE PARALLEL SAFE LANGUAGE plpgsql AS \$\$BEGIN RETURN $call; END\$\$");
	like($n->try("SET $parallel = on; SELECT wrapped()")->{err}, qr/25000: cannot execute .* during a parallel operation/, "$call is refused in a parallel plan");
}

done_testing;
