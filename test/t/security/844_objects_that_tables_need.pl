# No change of an object that a table uses indirectly keeps a node from loading a snapshot (src/features/ddl/catalog/object_order.c).  Nor
# does an object that DROP INDEX has taken along.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, undef, $n3) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(<<'SQL');
CREATE TABLE other (a int);
CREATE INDEX by_a ON other (a);
CREATE POLICY p ON other USING ('by_a'::regclass IS NULL);
CREATE VIEW v AS SELECT 1 AS a;
CREATE FUNCTION f(int, int) RETURNS bool IMMUTABLE RETURN true;
CREATE FUNCTION g(int, int) RETURNS bool IMMUTABLE RETURN true;
CREATE OPERATOR === (function = f, leftarg = int, rightarg = int);
CREATE OPERATOR ==> (function = g, leftarg = int, rightarg = int);
CREATE TABLE t (a int CHECK (a === 1), b bool GENERATED ALWAYS AS (a ==> 1) STORED, c bool DEFAULT (NULL::v IS NULL));
SQL

$n1->fails("CREATE OR REPLACE $_", '0A000', qr/would depend on a consensus table/, $_)
  for 'FUNCTION f(int, int) RETURNS bool IMMUTABLE RETURN EXISTS (TABLE other)', 'VIEW v AS TABLE other';
$n1->fails('ALTER FUNCTION g VOLATILE', '0A000', qr/must remain immutable/, 'the operator of a generated column');
$n1->fails("DROP INDEX $_ by_a", '2BP01', qr/policy p on table other depends/, "DROP INDEX $_ keeps a policy") for '', 'CONCURRENTLY';
$n1->sql(q{CREATE MATERIALIZED VIEW m AS SELECT 'by_a'::regclass IS NULL AS a});
$n1->sql('DROP INDEX by_a CASCADE');
is($c->same_everywhere(q{SELECT to_regclass('m') IS NULL AND count(*) = 0 FROM pg_policy}, 'dependents'), 't', 'CASCADE drops them on all nodes');
is($n1->sql(q{SELECT count(*) FROM paxos.object WHERE classid = 'pg_policy'::regclass}), 0, 'DROP INDEX leaves no trace of a policy');
PaxosSchema::resync($c, $n3);
pass('a member loads a snapshot');

done_testing;
