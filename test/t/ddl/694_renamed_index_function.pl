# An index is rebuilt if its function's own name or schema decides what the body means (src/features/gate/origin.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
$n->sql(<<'SQL');
SELECT paxos_replicate_database();
CREATE SCHEMA one;
CREATE SCHEMA two;
SET search_path = public, one;
CREATE TYPE single AS (b int);
CREATE FUNCTION field(a$1 single, b int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT A$1.b';
CREATE FUNCTION one.helper(int) RETURNS int IMMUTABLE RETURN $1;
CREATE FUNCTION two.helper(int) RETURNS int IMMUTABLE RETURN 0;
CREATE FUNCTION one.caller(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1';
CREATE TABLE t (id int, x single, y int);
CREATE UNIQUE INDEX of_field ON t (field(x, y));
CREATE UNIQUE INDEX ON t (caller(id));
-- Since version 17, CREATE INDEX would not find this helper.
CREATE OR REPLACE FUNCTION one.caller(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT helper($1) + 0 * one.helper(0) * two.helper(0)';
INSERT INTO t VALUES (1, '(1)', 5), (2, '(2)', 5);
SQL
is($n->try($_)->{sqlstate}, '23505', $_) for 'ALTER FUNCTION field RENAME TO a$1', 'ALTER FUNCTION one.caller SET SCHEMA two';

my $file = q{SELECT pg_relation_filenode('of_field')};
my $before = $n->sql($file);
is($n->sql("ALTER FUNCTION field RENAME TO other; $file"), $before, 'another name needs no rebuild');

done_testing;
