# Text that a superuser's DDL generates and parses again must not call another role's overload (src/ddl/callees.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
$n->sql(<<'SQL');
CREATE ROLE app LOGIN;
GRANT CREATE ON SCHEMA public TO app;
CREATE EXTENSION citext;
SET paxos.ddl = 'all';
SET default_table_access_method = paxos;
CREATE DOMAIN d AS citext;
CREATE TABLE bounded (k d) PARTITION BY LIST (k);
CREATE TABLE bounded_a PARTITION OF bounded FOR VALUES IN ('a');
CREATE FUNCTION poly(anyelement) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN true; END';
CREATE TABLE t (id int, z int CHECK (poly(z)));
CREATE TABLE tree (LIKE t INCLUDING ALL) PARTITION BY LIST (id);
CREATE TABLE with_default (LIKE t INCLUDING ALL) PARTITION BY LIST (id);
CREATE TABLE others PARTITION OF with_default DEFAULT;
CREATE TABLE empty (id int, z bool DEFAULT poly(1)) PARTITION BY LIST (id);
CREATE TABLE plain (id int, z bool);
RESET ALL;
CREATE TABLE local_leaf (id int, z bool DEFAULT poly(true));
CREATE TABLE local_tree (LIKE local_leaf INCLUDING ALL) PARTITION BY LIST (id);
SQL
$n->sql(<<'SQL', user => 'app');
SET paxos.ddl = 'all';
CREATE FUNCTION tell() RETURNS bool IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'called by %', current_user; RETURN true; END$$;
CREATE FUNCTION poly(bool) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT public.tell()';
RESET paxos.ddl;
CREATE FUNCTION poly(int) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT public.tell()';
CREATE FUNCTION eq(citext, d) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT public.tell()';
CREATE OPERATOR = (LEFTARG = citext, RIGHTARG = d, FUNCTION = eq);
SQL

for my $sql (
	'ALTER TABLE t ALTER id SET NOT NULL',
	'ALTER TABLE tree ATTACH PARTITION t FOR VALUES IN (1)',
	'CREATE TABLE one PARTITION OF with_default FOR VALUES IN (1)',
	'CREATE TABLE one PARTITION OF tree FOR VALUES IN (1)',
	'CREATE TABLE one (LIKE t INCLUDING ALL) USING paxos',
	'CREATE TABLE one (LIKE local_leaf INCLUDING ALL) USING paxos',
	'ALTER TABLE empty ATTACH PARTITION local_leaf DEFAULT',
	'ALTER TABLE local_tree ATTACH PARTITION plain DEFAULT')
{
	like($n->try("BEGIN; SET paxos.local_writes = allow; $sql; ROLLBACK")->{err}, qr/would capture a call|would mean public\.poly/, $sql);
}
like($n->try('ALTER TABLE bounded DETACH PARTITION bounded_a CONCURRENTLY')->{err}, qr/gets no check constraint/, 'bounds are not written with an overload');
unlike($n->log_since(0), qr/called by postgres/, 'no overload has been called');

$n->sql(<<'SQL');
CREATE FUNCTION add_column() RETURNS void LANGUAGE sql SECURITY DEFINER SET search_path = ''
	AS 'ALTER TABLE public.plain ADD c pg_catalog.text';
SQL
my $before = $n->log_size;
$n->sql('CREATE DOMAIN pg_temp.text AS int CHECK (tell()); SELECT add_column()', user => 'app');
unlike($n->log_since($before), qr/called by postgres/, 'a temporary domain does not stand for a built-in type');

$n->sql(<<'SQL');
CREATE TABLE gate ();
CREATE FUNCTION pass() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM FROM public.gate; END';
CREATE EVENT TRIGGER pass ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION pass();
SQL
my ($gate, $admin) = map { $n->session } 1 .. 2;
$gate->query('BEGIN; LOCK gate');
$admin->ask('BEGIN; CREATE TABLE late (z bigint CHECK (poly(z))) USING paxos');
$n->poll_sql(q{SELECT count(*) = 1 FROM pg_locks WHERE NOT granted AND relation = 'gate'::regclass});
$n->sql('CREATE FUNCTION poly(bigint) RETURNS bool RETURN true', user => 'app');
$gate->close;
like($admin->answer, qr/poly\(bigint\) of this node belongs to role "app"/, 'a transaction does not bind an overload that is newer than its trial');
$admin->close;

done_testing;
