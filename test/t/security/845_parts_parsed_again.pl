# ALTER COLUMN ... TYPE converts the default, and parses statistics objects again.  Neither may come to use an object that
# only the origin has, or the statement would fail on the other nodes (src/features/gate/origin.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1) = $c->nodes;
my %app = (user => 'app');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
$n1->sql(<<'SQL', %app);
CREATE TYPE e AS ENUM ('x');
CREATE FUNCTION f(int) RETURNS int IMMUTABLE RETURN 1;
CREATE TABLE t (a text, b int);
CREATE STATISTICS by_cast ON (length(a)) FROM t;
CREATE STATISTICS by_overload ON (f(b)) FROM t;
CREATE FUNCTION late() RETURNS int RETURN (SELECT count(*) FROM t);
CREATE TABLE p (k int, d int DEFAULT late()) PARTITION BY LIST (k);
CREATE TABLE q (k int, d int DEFAULT late()) PARTITION BY LIST (k);
CREATE TABLE r (k int, d int DEFAULT late()) PARTITION BY LIST (k);
CREATE TABLE q0 PARTITION OF q DEFAULT;
CREATE TABLE q1 PARTITION OF q FOR VALUES IN (1);
SET paxos.ddl = tables; CREATE TABLE r0 (k int, d int) USING heap; RESET paxos.ddl;
ALTER TABLE r ATTACH PARTITION r0 DEFAULT;
SET paxos.sequences = interleaved;
CREATE TABLE s (k int, id serial) PARTITION BY LIST (k);
CREATE TABLE s0 PARTITION OF s DEFAULT PARTITION BY LIST (k);
ALTER TABLE ONLY s ALTER id DROP DEFAULT;
SET paxos.ddl = tables;
CREATE CAST (bigint AS e) WITH INOUT AS ASSIGNMENT;
CREATE CAST (int AS e) WITH INOUT AS ASSIGNMENT;
CREATE CAST (e AS text) WITH INOUT AS IMPLICIT;
CREATE FUNCTION f(date) RETURNS int IMMUTABLE RETURN 1;
SQL

is($n1->sql("SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = '$_->[0]'::regclass"), 'late()', $_->[1])
  for [ q1 => 'a new partition gets a default that depends on a table' ], [ r => 'a table that becomes local keeps it' ];
is($n1->try("ALTER TABLE $_->[0] USING NULL", %app)->{sqlstate}, '0A000', $_->[1])
  for [ 'p ALTER d TYPE e' => 'no local cast converts it' ],
  [ 's ALTER id TYPE e' => "nor a default with a parent's sequence" ],
  [ 't ALTER b TYPE date' => 'a statistics object calls no local function' ],
  [ 't ALTER a TYPE e' => 'nor uses a local cast' ];
$n1->sql('ALTER TABLE t ALTER a TYPE varchar, ALTER b TYPE smallint', %app);
$c->same_everywhere(q{SELECT array_agg(atttypid::regtype ORDER BY attname) FROM pg_attribute WHERE attrelid IN ('t'::regclass, 'p'::regclass)},
	'the types of the columns');

done_testing;
