# The search path that we give a superuser's function runs no other role's code with its privileges (src/features/gate/overload_trust.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
$n->sql(<<'SQL');
SELECT paxos_replicate_database();
CREATE ROLE app LOGIN;
CREATE SCHEMA lib;
CREATE SCHEMA AUTHORIZATION app;
CREATE SCHEMA data CREATE TABLE config (k int);
GRANT CREATE ON SCHEMA public TO app;
GRANT USAGE ON SCHEMA lib TO app;
SET search_path = lib;
CREATE FUNCTION closed(text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE 'runs as %', current_user; END$$;
REVOKE EXECUTE ON FUNCTION closed FROM PUBLIC;
CREATE FUNCTION small(v varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN lower(v); END';
CREATE FUNCTION large(v varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN upper(v); END';
CREATE FUNCTION trusts(v varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN helper(v); END';
CREATE FUNCTION definer(v varchar) RETURNS text IMMUTABLE SECURITY DEFINER SET search_path = lib LANGUAGE plpgsql AS 'BEGIN RETURN small(v); END';
CREATE FUNCTION reads() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN count(*) FROM config; END';
CREATE FUNCTION reader(v varchar) RETURNS text IMMUTABLE SECURITY DEFINER SET search_path = lib, data LANGUAGE plpgsql AS 'BEGIN RETURN reads(); END';
CREATE PROCEDURE validate(text) LANGUAGE plpgsql AS 'BEGIN END';
CREATE FUNCTION calls(v varchar) RETURNS text LANGUAGE plpgsql AS 'BEGIN CALL validate(v); RETURN v; END';
CREATE FUNCTION caller(v varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN calls(v); END';
CREATE TABLE theirs (v text);
CREATE INDEX ON theirs (caller(v)) WHERE v <> large('x');
INSERT INTO theirs VALUES ('a');
SQL

sub as_app { return $n->try('SET search_path = public; ' . shift, user => 'app')->{err} }

is(as_app(<<'SQL'), '', 'a role creates objects in public');
CREATE FUNCTION lower(v varchar) RETURNS text IMMUTABLE RETURN lib.closed(v);
CREATE FUNCTION helper(v varchar) RETURNS text IMMUTABLE RETURN lib.closed(v);
CREATE FUNCTION app.helper(v varchar) RETURNS text IMMUTABLE RETURN v;
CREATE TABLE t (v varchar, i int);
INSERT INTO t VALUES ('X');
CREATE VIEW config AS SELECT FROM t WHERE i = ('runs as ' || current_user)::int;
SQL
like(as_app($_), qr/42501.*could capture a name/, $_)
  for q{CREATE INDEX ON t (v) WHERE v <> lib.definer('X')}, q{CREATE TABLE g (c text GENERATED ALWAYS AS (lib.definer('X')) STORED)},
  q{CREATE DOMAIN d AS text CHECK (VALUE <> lib.definer('X'))}, 'CREATE FUNCTION upper(v varchar) RETURNS text IMMUTABLE RETURN lib.closed(v)';
like(as_app("SET search_path = app; $_"), qr/permission denied for function closed/, "a role's function does not get our privileges: $_")
  for q{CREATE DOMAIN e AS text CHECK (lib.trusts(VALUE) <> ''); CREATE VIEW w AS SELECT '{a}'::e[]},
  q{CREATE TABLE g (c text GENERATED ALWAYS AS (lib.trusts('X')) STORED)};
like(as_app('CREATE INDEX ON t (lib.reader(v))'), qr/cannot use "config"/, 'a view is rejected before it is planned');

as_app(q{SET paxos.ddl = tables; CREATE PROCEDURE validate(varchar, int DEFAULT ('runs as ' || current_user)::int) LANGUAGE sql AS ''});
like($n->try(q{SELECT lib.caller('a')})->{err}, qr/42501.*validate/, 'CALL is checked before its arguments are evaluated');

as_app('CREATE FUNCTION strip(text, text) RETURNS text IMMUTABLE RETURN $1; CREATE FUNCTION strip(text) RETURNS text IMMUTABLE RETURN $1');
$n->sql(<<'SQL');
CREATE FUNCTION lib.strips(v text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN strip(strip(v), v); END';
CREATE INDEX ON t (lib.strips(v));
SQL
is(as_app(q{CREATE TYPE pg_temp.strip AS RANGE (subtype = text); INSERT INTO t VALUES ('y')}), '', q{neither a namesake with other arguments counts, nor a role's constructor});

done_testing;
