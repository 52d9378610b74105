# On a replicated server, template1 and other local databases get no objects or privileges by accident (src/features/server/local.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = whole_cluster(room => 2);
my ($n1, $n2, $n3) = $c->nodes;
my @mine = (database => 'mine');
sub everywhere { my (@query) = @_; return join ' ', map { $_->sql(@query) } $c->nodes }

$n1->sql('SET paxos.ddl = tables; CREATE DATABASE mine');
$n1->sql('SET paxos.ddl = tables; CREATE TABLE old (id serial PRIMARY KEY, note text)', @mine);

my $revoke = 'REVOKE EXECUTE ON FUNCTION pg_sleep(float8) FROM PUBLIC';
$n1->fails($_, '0A000', qr/"mine", which is not replicated.*paxos_add_database\('mine'\)/s, $_, @mine)
  for 'CREATE TABLE t ()', 'SELECT 1 AS i INTO t', 'CREATE VIEW v AS SELECT', 'CREATE SEQUENCE s', 'CREATE SCHEMA s', 'CREATE TYPE t AS (i int)',
  q{CREATE TYPE t AS ENUM ('a')}, 'CREATE FUNCTION f() RETURNS int RETURN 1', 'DO $$ BEGIN CREATE TABLE t (); END $$', 'CREATE PUBLICATION p',
  'GRANT SELECT ON old TO PUBLIC', 'ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO PUBLIC';
$n1->fails($_, '0A000', qr/"template1", which is not replicated.*TEMPLATE/s, "$_ in template1", database => 'template1') for 'CREATE EXTENSION citext', $revoke;

is($n1->try($_, @mine)->{err} =~ s/.*NOTICE.*//sr, '', "accepted: $_")
  for q{INSERT INTO old (note) VALUES ('a')}, 'CREATE TABLE IF NOT EXISTS old ()', 'CREATE INDEX ON old (note)', 'REINDEX TABLE CONCURRENTLY old',
  'VACUUM FULL old', 'ALTER TABLE old ADD more text DEFAULT random()::text CHECK (true)', 'GRANT TEMP ON DATABASE mine TO PUBLIC',
  'CREATE TEMP TABLE t (id serial PRIMARY KEY, note text); CREATE VIEW v AS TABLE t; CREATE FUNCTION pg_temp.f() RETURNS int RETURN 1';
$n1->sql('ALTER DATABASE mine SET paxos.ddl = tables');
is($n1->try('CREATE TABLE t (); GRANT SELECT ON t TO PUBLIC', @mine)->{err}, '', 'a default of the database says that one node is meant');

# As in a script of "pg_dumpall --clean".
$n2->sql('ALTER DATABASE template1 IS_TEMPLATE false; DROP DATABASE template1; CREATE DATABASE template1 TEMPLATE template0 IS_TEMPLATE true');
is(everywhere(q{SELECT count(*) FROM paxos.databases WHERE name = 'template1'}), '0 0 0', 'template1 stays local if it is created again');

$n2->sql("SET paxos.ddl = tables; $revoke", database => 'template1');
$n2->sql('CREATE DATABASE new');
await_databases('new', $n2, $n3);
await_in($_, 'new', q{SELECT has_function_privilege('public', 'pg_sleep(float8)', 'EXECUTE')}, 'f') for $c->nodes;
pass("a new database has its template's privileges on all nodes");

done_testing;
