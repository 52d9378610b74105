# Definitions that refer to each other in many ways take no exponential time, and little of the learner's memory.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql('SELECT paxos_replicate_database()');

# ---- A chain of domains (src/deparse/suspect.c)
$n->sql(join ';', 'CREATE DOMAIN d0 AS int', map { sprintf 'CREATE DOMAIN d%d AS d%d CHECK (VALUE::int > -%1$d)', $_ + 1, $_ } 0 .. 99);
$n->sql("CREATE TABLE chained$_ (id int PRIMARY KEY, a d100, b d100, c d100, d d100)") for 1 .. 5;
my $used = $n->sql(<<'SQL');
TABLE paxos.unportable_definitions;
SELECT substring(pg_read_file('/proc/self/status') FROM 'VmHWM:\s*(\d+)')
SQL
cmp_ok($used, '<', 100_000, 'the search that the learner makes at its start needs less than 100 MB');

# ---- Default arguments (src/tables/setting_use.c, src/command/portable.c)
$n->sql('CREATE FUNCTION f0(a int) RETURNS int IMMUTABLE RETURN a');
$n->sql(sprintf 'CREATE FUNCTION f%d(a int DEFAULT f%d(1) + f%2$d(1), b int DEFAULT 0) RETURNS int IMMUTABLE RETURN a', $_ + 1, $_) for 0 .. 35;
is($n->try($_)->{err}, '', $_)
  for 'CREATE TABLE t (id int PRIMARY KEY CHECK (f36(id) > 0))', 'CREATE INDEX ON t (f36(id))', 'INSERT INTO t VALUES (1)', 'TRUNCATE t';

# ---- Multiple inheritance (src/tables/row_overload.c)
$n->sql('CREATE TABLE a0 (id int); CREATE TABLE b0 (id int)');
for my $level (1 .. 28)
{
	$n->sql(sprintf 'CREATE TABLE %s () INHERITS (a%d, b%2$d)', "$_$level", $level - 1) for qw(a b);
}
is($n->try('ALTER TABLE a28 ADD CHECK (a28 IS NOT NULL) NO INHERIT')->{err}, '', 'a constraint on the whole row');

done_testing;
