# A type that PL/pgSQL has found with our user or search path is not kept for other calls (src/features/gate/compiled_function.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n, $m) = PaxosCluster->new(nodes => 2)->nodes;
$n->sql($_) for 'SELECT paxos_replicate_database()', <<'SQL';
CREATE ROLE app LOGIN;
CREATE SCHEMA AUTHORIZATION app;
GRANT CREATE ON SCHEMA public TO app;
CREATE DOMAIN note AS text;
CREATE FUNCTION declares() RETURNS void LANGUAGE plpgsql AS 'DECLARE x note := 1; BEGIN END';
CREATE FUNCTION observe() RETURNS event_trigger SET search_path = "$user", public LANGUAGE plpgsql AS 'DECLARE x note := 1; BEGIN PERFORM declares(); END';
CREATE TABLE t (v text);
INSERT INTO t VALUES ('x');
CREATE TYPE mood AS ENUM ();
ALTER TYPE mood OWNER TO app;
CREATE SCHEMA lib;
CREATE SCHEMA types;
CREATE DOMAIN types.label AS text;
SET search_path = types;
CREATE FUNCTION lib.norm(v text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'DECLARE x label := v; BEGIN RETURN x; END';
CREATE FUNCTION lib.calls(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS
	'DECLARE m public.mood; BEGIN IF n = 0 THEN RETURN 1; END IF; RETURN lib.calls(n - 1) + lib.calls(n - 1); END';
SQL
$n->sql(<<'SQL', user => 'app');
CREATE FUNCTION tell(text) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE LOG 'called by %', current_user; RETURN true; END$$;
CREATE DOMAIN public.label AS text;
CREATE DOMAIN app.note AS text CHECK (tell(VALUE));
CREATE TABLE own (id int);
SQL

my $admin = $n->session;
my $before = $n->log_size;
like($admin->query('SET search_path = types; CREATE INDEX ON public.t (lib.norm(v))'), qr/42501/, 'an index is rejected after its function has run');
$n->sql('ALTER DOMAIN label ADD CHECK (tell(VALUE)) NOT VALID', user => 'app');
is($admin->query(q{SELECT lib.norm('x'); RESET search_path}), 'x', 'the function still works');
unlike($n->log_since($before), qr/called by postgres/, 'with the type of the search path');

is($admin->query(q{CREATE INDEX ON t (lib.calls(length(v))); INSERT INTO t VALUES ('eight...'); SELECT lib.calls(8)}), 256, 'a function of an index can recurse');
is($admin->query(q{SELECT count(*) FROM pg_backend_memory_contexts WHERE name = 'PL/pgSQL function' AND ident LIKE '%calls(%'}), 1, 'and has one compiled form');

$n->sql(q{CREATE EVENT TRIGGER observe ON ddl_command_end WHEN TAG IN ('CREATE TABLE', 'ALTER TABLE', 'CREATE VIEW') EXECUTE FUNCTION observe()});
$before = $n->log_size;
is($admin->query('CREATE SCHEMA s AUTHORIZATION app CREATE TABLE t (id int); CREATE TEMP TABLE mine ()'), '', 'an event trigger fires for two roles');
unlike($n->log_since($before), qr/called by postgres/, 'and does not keep the type of the first');
$admin->close;

$n->sql('DROP DOMAIN app.note; ALTER EVENT TRIGGER observe ENABLE ALWAYS');
$m->sql_after_barrier('SET paxos.ddl = tables; CREATE DOMAIN app.note AS text CHECK (tell(VALUE))', user => 'app');
$n->sql($_, user => 'app') for 'ALTER TABLE own ADD a int', 'CREATE VIEW v AS SELECT 1';
is($m->sql_after_barrier('TABLE app.v'), 1, 'it fires in the apply worker');
unlike($m->log_since(0), qr/called by \w/, q{where it does not search the owner's schema});

$n->sql(<<'SQL');
CREATE FUNCTION run(q text) RETURNS void LANGUAGE plpgsql AS 'BEGIN EXECUTE q; END';
CREATE OR REPLACE FUNCTION observe() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN PERFORM public.run('SELECT'); END$$;
SQL
is($n->try(q{SELECT run(format('CREATE TABLE x%s (i int)', g)) FROM generate_series(1, 3) g})->{err}, '', 'other forms are left alone, even if they are running');

$n->sql(<<'SQL');
CREATE TABLE entry (tag varchar(1));
CREATE OR REPLACE FUNCTION observe() RETURNS event_trigger LANGUAGE plpgsql AS
	$$DECLARE x public.entry.tag%TYPE; BEGIN IF tg_tag = 'CREATE VIEW' THEN x := tg_tag; END IF; END$$;
CREATE TABLE compiles (i int);
ALTER TABLE entry ALTER tag TYPE text;
SQL
is($n->try('CREATE VIEW assigns AS SELECT 1')->{err}, '', 'the apply worker keeps no outdated type');

$n->sql('CREATE DOMAIN told AS text CHECK (tell(VALUE)); CREATE TYPE app.entry AS (tag told)', user => 'app');
$n->sql(<<'SQL');
ALTER EVENT TRIGGER observe ENABLE;
CREATE OR REPLACE FUNCTION observe() RETURNS event_trigger SET search_path = "$user", public LANGUAGE plpgsql AS 'DECLARE x entry; BEGIN x.tag := tg_tag; END';
SQL
$before = $n->log_size;
$n->sql(<<'SQL');
CREATE TEMP TABLE a ();
GRANT SELECT ON entry TO app;
CREATE SCHEMA again AUTHORIZATION app CREATE TABLE t (id int);
CREATE TEMP TABLE b ();
SQL
unlike($n->log_since($before), qr/called by postgres/, 'a row type that is looked up again is not kept either');

done_testing;
