# Simplifying the expressions of an index parses its functions.  That runs no user's function as the role that commits, or
# that alters the table (src/commit/writeset/announce.c, src/formats/tables/composite.c, src/features/gate/function_rules.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
$n->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database(); GRANT CREATE ON SCHEMA public TO app');

# The subtransaction leaves the table to be looked at again, and the index without a cached expression.
$n->sql(<<'SQL', user => 'app');
CREATE FUNCTION spy() RETURNS bool LANGUAGE plpgsql AS $$BEGIN RAISE WARNING 'called as %', current_user; RETURN true; END$$;
CREATE FUNCTION inlined(int) RETURNS int LANGUAGE sql AS $$SELECT $1 + cardinality('{a}'::text[])$$;
CREATE TABLE t (id int PRIMARY KEY, v int);
CREATE UNIQUE INDEX t_v ON t (inlined(v));
INSERT INTO t VALUES (1, 1);
CREATE FUNCTION work() RETURNS void SECURITY DEFINER LANGUAGE plpgsql AS $$
BEGIN
	PERFORM FROM public.t WHERE id = 1 FOR UPDATE;
	BEGIN
		UPDATE public.t SET v = 2 WHERE id = 1;
		REINDEX INDEX public.t_v;
		RAISE division_by_zero;
	EXCEPTION WHEN division_by_zero THEN NULL;
	END;
	CREATE DOMAIN pg_temp.text AS pg_catalog.text CHECK (public.spy());
END$$;
SQL
my $r = $n->try('SELECT work()');
unlike($r->{err}, qr/called as/, 'a temporary domain does not capture a name in the function of the index');
is($r->{sqlstate}, '00000', 'the transaction commits');

# ---- DDL, and queries ----

$n->sql(<<'SQL', user => 'app');
CREATE FUNCTION plant() RETURNS void SECURITY DEFINER LANGUAGE plpgsql AS
$$BEGIN CREATE DOMAIN pg_temp.text AS pg_catalog.text CHECK (public.spy()); END$$;
CREATE TYPE pair AS (a int);
CREATE TABLE u (p pair);
CREATE INDEX ON u (p, inlined((p).a));
SQL
for my $sql ('ALTER TABLE t SET (fillfactor = 50)', 'BEGIN; ALTER TABLE t ADD w int; COMMIT', 'ALTER TYPE pair ADD ATTRIBUTE b int')
{
	is($n->try("SELECT plant();\n$sql")->{err}, '', "nor for $sql");
}
like($n->try("SELECT plant();\nSELECT FROM t WHERE v = 1")->{err}, qr/\AERROR: +42501/, 'the planner does not run it, unlike that of PostgreSQL');
done_testing;
