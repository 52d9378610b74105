# In a replicated database, a statement is replicated or fails, unless its session has asked for one node (src/log/replicated/one_node.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "allow_in_place_tablespaces = on\nmax_prepared_transactions = 1\nwal_level = logical");
my ($node) = $c->nodes;
my $ask = 'SET paxos.ddl = tables;';
$node->sql($_) for 'CREATE DATABASE other', 'SELECT paxos_replicate_database()',
  'CREATE ROLE clerk; CREATE ROLE heir; CREATE TABLE account (id int PRIMARY KEY); CREATE TABLE leaving (); CREATE SEQUENCE counter',
  "$ask CREATE TABLESPACE fast LOCATION ''; CREATE ROLE mine; CREATE TABLE here (id int); CREATE TABLE whole (id int) PARTITION BY LIST (id)",
  "$ask CREATE SEQUENCE own";

sub needs_request
{
	my ($sql, @options) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$node->fails($sql, '0A000', qr/HINT: .*SET paxos.ddl = tables/, "$sql fails", @options);
	is($node->try("$ask $sql", @options)->{err}, '', '... unless the session asks for one node');
	return;
}

needs_request($_)
  for 'CREATE TABLE note (id int PRIMARY KEY) USING heap', 'CREATE TABLE copy USING heap AS SELECT 1',
  'CREATE MATERIALIZED VIEW stored USING heap AS SELECT 1', 'EXPLAIN ANALYZE CREATE TABLE explained USING heap AS SELECT 1',
  'CREATE TABLE part PARTITION OF whole DEFAULT PARTITION BY LIST (id)', 'ALTER TABLE leaving SET ACCESS METHOD heap',
  'SET default_tablespace = fast; CREATE TABLE hot (id int PRIMARY KEY)', q{CREATE TABLESPACE slow LOCATION ''},
  'ALTER TABLESPACE slow SET (seq_page_cost = 2)', 'GRANT CREATE ON TABLESPACE slow TO clerk', 'DROP TABLESPACE slow',
  'DROP VIEW information_schema.check_constraints', q{COMMENT ON TYPE account IS 'its row'},
  'ALTER TEXT SEARCH CONFIGURATION french ALTER MAPPING FOR asciiword WITH simple', 'ALTER FUNCTION initcap(text) COST 50',
  q{UPDATE pg_authid SET rolconnlimit = 7 WHERE rolname = 'clerk'}, 'REVOKE USAGE ON TYPE account FROM PUBLIC',
  'ALTER DATABASE postgres CONNECTION LIMIT 150', 'GRANT SELECT ON here TO clerk', 'ALTER ROLE node CONNECTION LIMIT 50', 'DROP ROLE mine',
  q{COMMENT ON EXTENSION paxos_ext IS 'ours'}, q{SELECT pg_import_system_collations('pg_catalog')}, 'GRANT pg_monitor TO postgres';
$node->fails("SET default_tablespace = fast; $_", '0A000', qr/default_tablespace/, "default_tablespace in $_")
  for 'CREATE INDEX ON account (id)', 'ALTER TABLE account ADD UNIQUE (id)', 'CREATE TABLE copied AS SELECT 1';
$node->fails('ALTER TABLE ALL IN TABLESPACE pg_default SET TABLESPACE fast', '0A000', qr/consensus table/, 'moving all tables');
$node->fails(q{SET paxos.ddl = 'all'; CREATE TABLE plain ()}, '0A000', qr/this node only/, '"all" is no request');
$node->fails(q{ALTER TABLE account ADD n bigint DEFAULT nextval('own'::text)}, '0A000', qr/"own".*this node only/, 'a default with a local sequence');
$node->fails(q{CREATE TEMP TABLE checked (id int CHECK (setval('counter', 5) > 0)); INSERT INTO checked VALUES (1)},
	'0A000', qr/setval.*this node only/, 'a call that is not part of a query');
$node->fails(q{BEGIN; INSERT INTO account VALUES (1); ALTER ROLE postgres CONNECTION LIMIT 90; PREPARE TRANSACTION 'step'},
	'0A000', qr/./, 'a change of one node cannot be prepared for all');

# ---- from another database ----

$node->sql('GRANT TEMP ON DATABASE postgres TO clerk; GRANT SET ON PARAMETER log_statement TO heir');
needs_request($_, database => 'other')
  for 'BEGIN; CREATE TABLE audit (id int); ALTER ROLE clerk NOLOGIN; COMMIT', 'BEGIN; ALTER ROLE clerk LOGIN; DROP TABLE audit; COMMIT',
  'ALTER DATABASE postgres CONNECTION LIMIT 160', 'DROP OWNED BY clerk', 'DROP OWNED BY heir';

# ---- what needs no request ----

is($node->try("SET client_min_messages = warning; $_")->{err}, '', $_)
  for q{SET default_tablespace = ''; SET default_table_access_method = heap; CREATE TABLE dumped (id int PRIMARY KEY)},
  'SET default_tablespace = fast; CREATE TEMP TABLE t (id int PRIMARY KEY) USING heap; GRANT ALL ON t TO clerk; ALTER TABLE account ADD CHECK (id > 0)',
  'CREATE TEMP TABLE t (); CREATE VIEW v AS TABLE t',
  'VACUUM FULL account; REINDEX TABLE account; CLUSTER account USING account_pkey; CHECKPOINT', 'CREATE TABLE IF NOT EXISTS here () USING heap',
  'DROP TABLESPACE IF EXISTS slow; DROP LANGUAGE IF EXISTS none_such', 'ALTER TABLE here ADD v int; DROP TABLE note',
  'ALTER DATABASE other CONNECTION LIMIT 5; GRANT TEMP ON DATABASE other TO clerk';
like($node->try(q{SET client_min_messages = notice; ALTER SYSTEM SET work_mem = '5MB'})->{err}, qr/\ANOTICE: .*this node only.*paxosctl config/s, 'ALTER SYSTEM gives a notice');

$node->sql('ALTER DATABASE postgres SET paxos.ddl = tables');
$node->fails($_, '0A000', qr/this node only/, "a default of the database is no request: $_")
  for 'CREATE TABLE quiet ()', 'CREATE FUNCTION quiet() RETURNS int RETURN 1';

done_testing();
