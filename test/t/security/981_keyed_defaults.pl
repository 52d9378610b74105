# The keyed functions keep nothing of a default from one call to the next (src/features/keyed/columns.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
my %app = (user => 'app');
$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');

# ---- a type that an inlined function uses is altered between two calls ----
$n->sql($_, %app) for 'CREATE TYPE box1 AS (a bigint)',
  q{SET paxos.ddl = 'all'; CREATE FUNCTION boxed() RETURNS text LANGUAGE sql AS 'SELECT ROW((random() * 0)::bigint + 8)::box1::text'},
  'CREATE TABLE crate (id int PRIMARY KEY, v text DEFAULT boxed()) USING paxos';
my $session = $n->session(%app);
is($session->query(q{SELECT current ->> 'v' FROM paxos_upsert('crate', '{"id": 1}')}), '(8)', 'a default builds a composite value');
$n->sql('ALTER TYPE box1 ALTER ATTRIBUTE a TYPE text', %app);
is($session->query(q{SELECT current ->> 'v' FROM paxos_upsert('crate', '{"id": 2}')}), '(8)', '... with the current definition of its type');
$session->close;

# ---- a lock on the table's sequence that nextval() has not taken ----
$n->sql('CREATE TABLE counted (id serial PRIMARY KEY) USING paxos', %app);
is($n->try(<<'SQL', %app)->{err}, '', 'no warning about a lock that a statement holds');
SET statement_timeout = '20s';
DO $$ BEGIN PREPARE p AS INSERT INTO counted_id_seq DEFAULT VALUES; PERFORM paxos_upsert('counted', '{}'); END $$
SQL
is($n->sql('SELECT count(*) FROM counted'), 1, 'a call ends although a statement has locked the sequence');

# ---- a function that is evaluated while the default is simplified writes to the same table ----
$n->sql("SET paxos.ddl = 'all'; $_", %app)
  for q{CREATE FUNCTION folded() RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'},
  'CREATE TABLE nested (id int PRIMARY KEY, v text DEFAULT folded()) USING paxos', <<'SQL';
CREATE OR REPLACE FUNCTION folded() RETURNS text IMMUTABLE LANGUAGE plpgsql SET search_path = public, pg_temp
AS $$ BEGIN PERFORM paxos_upsert('nested', '{"id": 2, "v": "inner"}'); RETURN 'outer'; END $$
SQL
$n->sql(q{SELECT paxos_upsert('nested', '{"id": 1}')}, %app);
is($n->sql('SELECT v FROM nested ORDER BY id'), "outer\ninner", 'a default can call a keyed function with another search path');
done_testing;
