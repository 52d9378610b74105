# An event trigger runs as the issuer of replicated DDL, and does not change its settings (src/features/gate/event_trigger.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n, $m) = PaxosCluster->new(nodes => 2)->nodes;
$n->sql($_) for 'SELECT paxos_replicate_database()', <<'SQL';
CREATE ROLE app LOGIN;
CREATE ROLE guest ROLE app;
CREATE SCHEMA AUTHORIZATION app;
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO guest;
CREATE FUNCTION helper() RETURNS void LANGUAGE plpgsql AS 'BEGIN END';
CREATE FUNCTION observe() RETURNS event_trigger SET search_path FROM CURRENT LANGUAGE plpgsql AS 'BEGIN PERFORM helper(); END';
SQL
$n->sql(<<'SQL', user => 'app');
CREATE TABLE t (id int PRIMARY KEY, b bytea, s text GENERATED ALWAYS AS (b::text) STORED);
CREATE TABLE parent1 (id int) PARTITION BY LIST (id);
CREATE TABLE parent2 (id int) PARTITION BY LIST (id);
CREATE FUNCTION helper() RETURNS void LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'called by %', session_user; END$$;
SET paxos.ddl = tables;
CREATE TABLE part1 (id int) USING heap;
CREATE TABLE part2 (id int) USING heap;
SQL

$n->sql('CREATE EVENT TRIGGER observe ON ddl_command_end EXECUTE FUNCTION observe(); ALTER EVENT TRIGGER observe ENABLE ALWAYS');
for my $ddl ('ALTER TABLE app.parent1 ATTACH PARTITION app.part1 DEFAULT', 'ALTER TABLE app.t ADD c int', 'BEGIN; ALTER TABLE app.t ADD d int; COMMIT',
	'CREATE SCHEMA other AUTHORIZATION app CREATE TABLE t (id int)')
{
	my $from = $n->log_size;
	is($n->try($ddl)->{sqlstate}, '00000', $ddl);
	unlike($n->log_since($from), qr/called by \w/, q{does not reach the owner's function});
}

$n->sql(<<'SQL');
DROP EVENT TRIGGER observe;
CREATE OR REPLACE FUNCTION observe() RETURNS event_trigger LANGUAGE plpgsql AS
	$$BEGIN IF to_regclass('audit') IS NOT NULL THEN INSERT INTO audit VALUES (tg_tag); END IF; END$$;
CREATE EVENT TRIGGER observe ON ddl_command_start EXECUTE FUNCTION observe();
SQL
$n->sql(<<'SQL', user => 'app');
CREATE FUNCTION pg_temp.tell(tag text) RETURNS bool LANGUAGE plpgsql SET paxos.ddl = 'all' AS $$BEGIN
	RAISE LOG '% runs as %', tag, current_user;
	IF tag = 'ALTER TABLE' THEN DROP OWNED BY guest; END IF;
	RETURN true;
END$$;
CREATE TEMP TABLE audit (tag text CHECK (pg_temp.tell(tag)));
ALTER TABLE parent2 ATTACH PARTITION part2 DEFAULT;
SQL
like($n->log_since(0), qr/DROP OWNED runs as app/, 'DDL within a trigger fires it as the issuer, too');
unlike($n->log_since(0), qr/runs as postgres/, 'and never as a superuser');

$n->sql(<<'SQL');
DROP EVENT TRIGGER observe;
CREATE OR REPLACE FUNCTION observe() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO audit DEFAULT VALUES; EXCEPTION WHEN OTHERS THEN END';
CREATE EVENT TRIGGER observe ON ddl_command_start WHEN TAG IN ('DROP INDEX') EXECUTE FUNCTION observe();
ALTER EVENT TRIGGER observe ENABLE ALWAYS;
SQL
$n->sql(<<'SQL', user => 'app');
CREATE FUNCTION f(int) RETURNS int IMMUTABLE RETURN $1;
CREATE INDEX ON t (f(id));
CREATE FUNCTION pg_temp.tell() RETURNS int LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'writes as %', current_setting('session_replication_role'); RETURN 1; END$$;
CREATE TEMP TABLE audit (i int DEFAULT pg_temp.tell());
DROP FUNCTION f CASCADE;
SQL
unlike($n->log_since(0), qr/writes as replica/, q{outside a trial, the issuer's code does not get our settings either});

$n->sql(<<'SQL');
DROP EVENT TRIGGER observe;
SET paxos.ddl = tables;
CREATE FUNCTION in_clause() RETURNS event_trigger SET role = app LANGUAGE plpgsql AS $$BEGIN RAISE 'is %', current_user; END$$;
CREATE FUNCTION in_body() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN SET LOCAL ROLE app; RAISE 'is %', current_user; END$$;
SQL
for my $function (qw(in_clause in_body))
{
	$n->sql("SET paxos.ddl = tables; CREATE EVENT TRIGGER observe ON ddl_command_end EXECUTE FUNCTION $function()");
	like($n->try('CREATE VIEW v AS SELECT 1')->{err}, qr/is app/, "a trigger can set its role: $function");
	$n->sql('DROP EVENT TRIGGER observe');
}

$m->sql_after_barrier(<<'SQL');
SET paxos.ddl = tables;
CREATE FUNCTION sets() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN
	RAISE LOG '% after %', tg_event, current_setting('my.event', true);
	PERFORM set_config('my.event', tg_event, true);
	SET LOCAL array_nulls = off;
	SET bytea_output = escape;
END$$;
CREATE EVENT TRIGGER at_start ON ddl_command_start EXECUTE FUNCTION sets();
CREATE EVENT TRIGGER at_end ON ddl_command_end EXECUTE FUNCTION sets();
ALTER EVENT TRIGGER at_start ENABLE ALWAYS;
ALTER EVENT TRIGGER at_end ENABLE ALWAYS;
SQL
$n->sql(q{ALTER TABLE app.t ADD a text[] DEFAULT '{NULL}'; INSERT INTO app.t VALUES (1, 'a')});
is($m->sql_after_barrier(q{SELECT pg_get_expr(adbin, 0) FROM pg_attrdef ORDER BY oid DESC LIMIT 1}), q{'{NULL}'::text[]}, 'SET LOCAL does not change the statement');
is($m->sql('SELECT s FROM app.t'), '\x61', 'SET does not stay in the apply worker');
like($m->log_since(0), qr/learner LOG: +ddl_command_end after ddl_command_start/, 'a custom parameter reaches the next trigger');

done_testing;
