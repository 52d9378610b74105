# A role without privileges on a consensus table cannot make a local object depend on it.  The node that had such an
# object would refuse DDL that the others apply (src/entry/hooks/dependents.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $other) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
$other->sql(q{DO $$ BEGIN EXECUTE format('GRANT CREATE ON DATABASE %I TO app', current_database()); END $$});
$n->sql('CREATE TABLE t (id int PRIMARY KEY, a int, b int, c int, d int, e int, f int) USING paxos');
$other->sql('SELECT paxos_barrier()');
$other->sql(<<'END', user => 'app');
CREATE TABLE mine (i int);
INSERT INTO mine VALUES (1);
CREATE FUNCTION catches() RETURNS int LANGUAGE plpgsql AS 'BEGIN PERFORM 1 / 0; EXCEPTION WHEN OTHERS THEN RETURN 1; END';
CREATE FUNCTION sets() RETURNS int LANGUAGE plpgsql AS 'BEGIN SET work_mem = 4096; RETURN 1; EXCEPTION WHEN OTHERS THEN RETURN 0; END';
CREATE FUNCTION creates() RETURNS int LANGUAGE plpgsql AS 'BEGIN CREATE VIEW public.v AS SELECT c FROM public.t, public.mine; RETURN 1; END';
CREATE TABLE analyzed (i int);
INSERT INTO analyzed VALUES (1);
CREATE FUNCTION indexed(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 1';
CREATE INDEX ON analyzed (indexed(i));
CREATE OR REPLACE FUNCTION indexed(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT public.creates()';
END

my %attempts = (
	'a subtransaction aborts during the statement' => 'CREATE MATERIALIZED VIEW m AS SELECT catches(), (NULL::t).a',
	'the statement commits on its way' => 'CREATE INDEX CONCURRENTLY ON mine ((CASE WHEN i = 0 THEN (NULL::t).b END))',
	'a maintenance command runs the statement' => 'ANALYZE analyzed',
	'another statement runs during it' => 'CREATE MATERIALIZED VIEW m2 AS SELECT sets(), (NULL::t).a',
	'a row filter names an index' => q{CREATE PUBLICATION p FOR TABLE mine WHERE (i::oid <> 't_pkey'::regclass)},
	'a temporary function uses a constraint' =>
	  'CREATE FUNCTION pg_temp.f() RETURNS void BEGIN ATOMIC INSERT INTO t DEFAULT VALUES ON CONFLICT ON CONSTRAINT t_pkey DO NOTHING; END');
like($other->try($attempts{$_}, user => 'app')->{err}, qr/0A000: .* would depend on consensus table "t"/, "refused if $_")
  for sort keys %attempts;

is($other->try('CREATE MATERIALIZED VIEW harmless AS SELECT catches(), sets(); CREATE INDEX CONCURRENTLY ON mine (i)', user => 'app')->{err},
	'', 'such statements work on local objects');

my $holder = $other->session(user => 'app');
like($holder->query("CREATE FUNCTION pg_temp.reads_$_() RETURNS int RETURN (NULL::t).$_"), qr/0A000/, 'a temporary function cannot hold a column')
  for qw(d e);
is($holder->query(q{CREATE FUNCTION pg_temp.whole(r t) RETURNS int LANGUAGE sql AS 'SELECT r.id'}), '', 'but it can use the row type');
unlike($other->try('CREATE PUBLICATION listing FOR TABLE t')->{err}, qr/ERROR/, 'and a publication can list the table');

$n->sql("ALTER TABLE t $_") for (map { "DROP $_" } qw(a b c d)), 'ALTER e TYPE bigint';
for my $node ($c->nodes)
{
	$node->sql('SELECT paxos_barrier()');
	is( $node->sql(
			q{SELECT string_agg(attname || ' ' || atttypid::regtype, ', ' ORDER BY attnum) FROM pg_attribute
			  WHERE attrelid = 't'::regclass AND attnum > 0 AND NOT attisdropped}),
		'id integer, e bigint, f integer',
		'the node has applied the DDL');
}

done_testing();
