# DDL that stores the rows which it has computed never takes a value for one of another type, whatever the user's
# functions have changed meanwhile (src/features/ddl/origin/rewrite.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
my %app = (user => 'app');
$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database(); GRANT CREATE ON SCHEMA public TO app');

$n->sql(<<'END', %app);
CREATE TYPE box_of AS (a int4);
CREATE FUNCTION boxed() RETURNS box_of LANGUAGE plpgsql AS 'BEGIN RETURN ROW(1); END';
CREATE FUNCTION retype() RETURNS int LANGUAGE plpgsql AS 'BEGIN ALTER TYPE box_of ALTER ATTRIBUTE a TYPE float4; RETURN 1; END';
END
$n->fails('EXPLAIN ANALYZE CREATE MATERIALIZED VIEW changed AS SELECT (boxed()).a, retype()',
	'42804', qr/"a" .* type real, but .* type integer/, 'the query of a materialized view changes a type', %app);
$n->sql('EXPLAIN ANALYZE CREATE MATERIALIZED VIEW kept AS SELECT (boxed()).a', %app);
is($n->sql('TABLE kept'), 1, 'one that does not');

$n->sql(<<'END', %app);
CREATE SCHEMA one CREATE TABLE parent (gone int, v int);
CREATE TABLE one.child () INHERITS (one.parent);
ALTER TABLE one.parent DROP gone;
INSERT INTO one.parent VALUES (1);
INSERT INTO one.child VALUES (2);
CREATE DOMAIN one.amount AS float4;
CREATE SCHEMA two;
CREATE DOMAIN two.amount AS int4;
CREATE FUNCTION via(path text, v int) RETURNS int LANGUAGE plpgsql AS $$BEGIN PERFORM set_config('search_path', path, true); RETURN v; END$$;
END
my $alter = q{SET search_path = one; ALTER TABLE parent ALTER v TYPE amount USING public.via('%s', v)};
$n->fails(sprintf($alter, 'two'), '42804', qr/"child" is of type one.amount/, 'a conversion changes the search path', %app);
$n->sql(sprintf($alter, 'one'), %app);
is($n->sql('SELECT sum(v) FROM one.parent'), 3, 'one that does not');

done_testing;
