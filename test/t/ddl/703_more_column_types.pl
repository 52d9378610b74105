# Columns of type regconfig and of the domains of information_schema, and hash partitioning by types that are not built in.
use strict;
use warnings;
use PaxosPlain;
use PaxosSchema;
use Test::More;

my $c = PaxosPlain::cluster();
my ($n1, $n2, $n3) = $c->nodes;

PaxosPlain::same_output($n1, 'domains of information_schema', <<'SQL');
CREATE TABLE listed AS SELECT table_name, ordinal_position, is_nullable, data_type FROM information_schema.columns WHERE table_name = 'pg_am'
ALTER TABLE listed ADD PRIMARY KEY (table_name, ordinal_position), ADD names information_schema.sql_identifier[]
INSERT INTO listed VALUES ('t', 1, 'YES', 'int', '{a}')
INSERT INTO listed VALUES ('t', -1, 'YES', 'int')
UPDATE listed SET is_nullable = 'HM' WHERE table_name = 't' AND ordinal_position = 1
UPDATE listed SET ordinal_position = ordinal_position + 10
CREATE MATERIALIZED VIEW summary AS SELECT DISTINCT table_name FROM listed
SQL

PaxosPlain::same_output($n2, 'hash partitioning', <<'SQL');
CREATE EXTENSION citext
CREATE DOMAIN word AS citext
CREATE DOMAIN amount AS int
CREATE TABLE spread (a citext, b word, c amount) PARTITION BY HASH (a, b, c)
CREATE TABLE spread_0 PARTITION OF spread FOR VALUES WITH (MODULUS 2, REMAINDER 0)
CREATE TABLE spread_1 PARTITION OF spread FOR VALUES WITH (MODULUS 2, REMAINDER 1)
INSERT INTO spread SELECT 'A' || g, 'b', g FROM generate_series(1, 9) g
UPDATE spread SET b = 'C' WHERE c > 4
CREATE TYPE mood AS ENUM ('sad')
CREATE DOMAIN temper AS mood
SQL
$n2->fails("CREATE TABLE never (k $_) PARTITION BY HASH (k)", '0A000', qr/partitioned by hash/, "not by $_") for qw(mood mood[] temper);

PaxosPlain::same_output($n3, 'regconfig', <<'SQL');
CREATE TABLE page (id int PRIMARY KEY, config regconfig DEFAULT 'english', body text, words tsvector GENERATED ALWAYS AS (to_tsvector(config, body)) STORED)
CREATE INDEX ON page USING gin (to_tsvector(config, body))
INSERT INTO page (id, body) VALUES (1, 'running dogs')
INSERT INTO page VALUES (2, 'german', 'laufende Hunde'), (3, NULL, 'none')
UPDATE page SET config = 'simple' WHERE id = 1
CREATE TABLE setting (id int PRIMARY KEY, name text, number oid)
INSERT INTO setting VALUES (1, 'french', NULL)
ALTER TABLE setting ALTER name TYPE regconfig USING name::regconfig
ALTER TABLE setting ADD other regconfig DEFAULT 'dutch'
INSERT INTO setting VALUES (2, 'danish') RETURNING *
CREATE TABLE loose AS SELECT 'english'::regconfig AS config, 1 AS n
CREATE TEXT SEARCH CONFIGURATION public.english (COPY = simple)
SET search_path = public, pg_catalog
SET quote_all_identifiers = on
UPDATE loose SET n = 2
UPDATE setting SET name = 'pg_catalog.english' WHERE id = 2 RETURNING name
SQL
$n1->fails($_, '0A000', qr/only built-in text search configurations/, $_)
  for q{INSERT INTO page VALUES (4, 'public.english')},
  q{INSERT INTO setting VALUES (4, 'public.english')},
  q{UPDATE setting SET name = 'public.english' WHERE id = 1},
  q{UPDATE loose SET config = 1},
  q{SELECT paxos_upsert('setting', '{"id": 4, "name": "public.english"}')},
  q{ALTER TABLE setting ADD more regconfig DEFAULT 'public.english'},
  q{ALTER TABLE setting ALTER number TYPE regconfig USING 99999},
  q{CREATE TABLE never AS SELECT 'public.english'::regconfig};
$n1->fails($_, '0A000', qr/not supported|depends on an OID/, $_)
  for 'CREATE TABLE never (c regconfig[])', 'CREATE TABLE never (c regconfig) PARTITION BY HASH (c)',
  q{CREATE TABLE never (c regconfig GENERATED ALWAYS AS ('english') STORED)}, 'CREATE INDEX ON page ((config::oid::int + 1))';
PaxosPlain::same_contents($c, 'afterwards');

$n1->sql($_) for 'SET paxos.ddl = tables; CREATE TABLE converted (config regconfig) USING heap; RESET paxos.ddl', q{INSERT INTO converted VALUES ('public.english')};
$n1->fails('ALTER TABLE converted SET ACCESS METHOD paxos', '0A000', qr/only built-in/, 'a conversion checks the values');
$n1->sql('ALTER TABLE listed ADD seen information_schema.time_stamp');
$c->same_everywhere('SELECT DISTINCT seen FROM listed', 'the default of a domain is computed once');
PaxosSchema::same_after_snapshot($c);
$c->same_everywhere("SELECT array_agg(t::text ORDER BY t::text) FROM $_ t", "$_ after a snapshot") for qw(page listed spread_0);

done_testing;
