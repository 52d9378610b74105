# Materialized views in a replicated database: the query runs on the origin, and every node has its rows.
use strict;
use warnings;
use PaxosPlain;
use PaxosSchema;
use Test::More;

my $c = PaxosPlain::cluster(qw(boss clerk));
my ($n1, $n2, $n3) = $c->nodes;

PaxosPlain::same_output($n2, 'CREATE, REFRESH, ALTER', <<'SQL');
CREATE SCHEMA other AUTHORIZATION boss
GRANT ALL ON SCHEMA public TO boss
ALTER DEFAULT PRIVILEGES FOR ROLE boss IN SCHEMA other GRANT SELECT ON TABLES TO clerk
SET ROLE boss
CREATE TABLE sale (id int PRIMARY KEY, shop text, n int, note text)
INSERT INTO sale VALUES (1, 'north', 1), (2, 'north', 2), (3, 'south', 3), (4, NULL, 4)
CREATE FUNCTION twice(bigint) RETURNS bigint LANGUAGE sql RETURN 2 * $1
CREATE VIEW recent AS SELECT id, shop, n FROM sale
CREATE MATERIALIZED VIEW per_shop (shop, total) WITH (fillfactor = 70) AS SELECT shop, twice(sum(n)) FROM recent GROUP BY 1
CREATE MATERIALIZED VIEW IF NOT EXISTS per_shop AS SELECT 1
CREATE MATERIALIZED VIEW per_shop AS SELECT 1
CREATE VIEW best AS SELECT max(total) FROM per_shop
CREATE MATERIALIZED VIEW other.top AS TABLE best
CREATE MATERIALIZED VIEW later AS SELECT shop, note FROM sale WITH NO DATA
CREATE MATERIALIZED VIEW equal AS SELECT repeat('x', 5000) AS x FROM sale
CREATE MATERIALIZED VIEW failed AS SELECT 1 / (n - 1) FROM sale
TABLE later
REFRESH MATERIALIZED VIEW CONCURRENTLY later
REFRESH MATERIALIZED VIEW CONCURRENTLY per_shop
REFRESH MATERIALIZED VIEW sale
CREATE UNIQUE INDEX ON per_shop (shop)
CREATE INDEX CONCURRENTLY ON later (lower(shop))
UPDATE sale SET n = 10 WHERE id = 3
INSERT INTO sale VALUES (5, 'west', 5)
REFRESH MATERIALIZED VIEW CONCURRENTLY per_shop
SELECT * FROM per_shop ORDER BY 1
REFRESH MATERIALIZED VIEW other.top
GRANT SELECT (shop) ON per_shop TO clerk
COMMENT ON MATERIALIZED VIEW per_shop IS 'by shop'
COMMENT ON COLUMN per_shop.total IS 'doubled'
COMMENT ON INDEX per_shop_shop_idx IS 'for CONCURRENTLY'
CREATE STATISTICS shop_total ON shop, total FROM per_shop
ALTER MATERIALIZED VIEW per_shop ALTER shop SET STATISTICS 10, ALTER shop SET STORAGE MAIN, SET (autovacuum_enabled = off)
ALTER MATERIALIZED VIEW per_shop RENAME total TO amount
ALTER MATERIALIZED VIEW equal RENAME TO same
ALTER MATERIALIZED VIEW same SET SCHEMA other
RESET ROLE
ALTER MATERIALIZED VIEW other.same OWNER TO clerk
REFRESH MATERIALIZED VIEW other.same
VACUUM FULL per_shop
SET ROLE clerk
REFRESH MATERIALIZED VIEW per_shop
DROP MATERIALIZED VIEW per_shop
SQL
PaxosPlain::same_contents($c, 'created');

PaxosPlain::same_output($n3, 'what PostgreSQL rejects', <<'SQL');
INSERT INTO per_shop VALUES ('x', 1)
DELETE FROM per_shop
TRUNCATE per_shop
COPY per_shop FROM '/dev/null'
SELECT FROM per_shop FOR UPDATE
ALTER TABLE per_shop ADD x int
ALTER TABLE per_shop ADD PRIMARY KEY (shop)
ALTER TABLE per_shop ENABLE ROW LEVEL SECURITY
ALTER TABLE per_shop INHERIT sale
ALTER TABLE per_shop DISABLE TRIGGER USER
ALTER MATERIALIZED VIEW sale OWNER TO clerk
COMMENT ON TABLE per_shop IS 'no'
COMMENT ON MATERIALIZED VIEW sale IS 'no'
CREATE POLICY p ON per_shop USING (true)
CREATE TRIGGER t BEFORE UPDATE ON per_shop FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()
CREATE RULE r AS ON INSERT TO per_shop DO INSTEAD NOTHING
CREATE TABLE child () INHERITS (per_shop)
CREATE TABLE refers (shop text REFERENCES per_shop (shop))
ALTER TABLE sale ALTER note TYPE varchar
DROP TABLE per_shop
DROP MATERIALIZED VIEW sale
DROP MATERIALIZED VIEW per_shop
DROP VIEW recent
DROP FUNCTION twice
DROP TABLE sale
BEGIN READ ONLY
REFRESH MATERIALIZED VIEW per_shop
ROLLBACK
SQL
$n1->fails('ALTER TABLE sale DROP note', '2BP01', qr/materialized view later depends/, 'a column that one reads');

PaxosPlain::same_output($n1, 'in transactions', <<'SQL');
BEGIN
DELETE FROM sale WHERE id = 1
REFRESH MATERIALIZED VIEW per_shop
INSERT INTO sale VALUES (6, 'east', 6)
DELETE FROM sale WHERE id = 5
REFRESH MATERIALIZED VIEW CONCURRENTLY per_shop
SAVEPOINT s
REFRESH MATERIALIZED VIEW per_shop WITH NO DATA
REFRESH MATERIALIZED VIEW later
ROLLBACK TO s
CREATE MATERIALIZED VIEW fresh AS SELECT id FROM sale
CREATE UNIQUE INDEX ON fresh (id)
INSERT INTO sale VALUES (7, 'east', 7)
REFRESH MATERIALIZED VIEW CONCURRENTLY fresh
REFRESH MATERIALIZED VIEW other.top
REFRESH MATERIALIZED VIEW other.top
COMMIT
BEGIN
REFRESH MATERIALIZED VIEW later
DROP MATERIALIZED VIEW fresh
ROLLBACK
SQL
PaxosPlain::same_contents($c, 'refreshed');

PaxosSchema::resync($c, $n2);
PaxosSchema::join_anew($c, $n3);
PaxosPlain::same_output($n3, 'on a node that has joined', <<'SQL');
UPDATE sale SET n = n + 1
REFRESH MATERIALIZED VIEW CONCURRENTLY per_shop
REFRESH MATERIALIZED VIEW other.top
TABLE later
SQL
PaxosPlain::same_contents($c, 'after snapshots');

# ---- what a plain database cannot show ----

$n1->sql('CREATE MATERIALIZED VIEW luck AS SELECT random() AS r, clock_timestamp() AS t FROM generate_series(1, 3000)');
my $digest = 'SELECT count(*), md5(string_agg(luck::text, $$ $$ ORDER BY r)) FROM luck';
like($c->same_everywhere($digest, 'a volatile query'), qr/^3000\|/, '... runs once');

my $reader = $n2->session;
$reader->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM sale');
$n1->sql('REFRESH MATERIALIZED VIEW luck');
$c->await_equal;
is($reader->query('SELECT count(*) FROM luck'), 3000, 'an older snapshot sees the new rows');
$reader->end;

$n1->sql('CREATE UNIQUE INDEX ON luck (r)');
my $refresher = $n1->session;
$refresher->query('BEGIN; REFRESH MATERIALIZED VIEW CONCURRENTLY luck');
is($n2->sql('SELECT count(*) FROM luck'), 3000, 'CONCURRENTLY admits readers on other nodes');
$n2->fails("SET lock_timeout = '100ms'; REFRESH MATERIALIZED VIEW CONCURRENTLY luck", '55P03', qr/lock/, '... and no second REFRESH');
$refresher->end;
like($c->same_everywhere($digest, 'afterwards'), qr/^3000\|/, '... all rows are replaced');
is($n3->sql("SELECT count(*) FROM paxos_verify('luck')"), 3, 'paxos_verify() reads it');

$n1->sql('SET paxos.ddl = tables; CREATE TABLE mine (id int) USING heap; RESET paxos.ddl');
$n1->fails('CREATE MATERIALIZED VIEW m AS TABLE mine', '0A000', qr/local to this node/, 'the query must read replicated objects');
$n1->fails("CREATE MATERIALIZED VIEW m AS SELECT 'sale'::regclass", '0A000', qr/type regclass/, 'the types are those of a table');
$n1->fails('ALTER TABLE luck SET ACCESS METHOD heap', '0A000', qr/materialized view/, 'it cannot become local');
$n1->sql('SET paxos.ddl = tables; CREATE MATERIALIZED VIEW m USING heap AS TABLE mine; RESET paxos.ddl; REFRESH MATERIALIZED VIEW m');
$n1->fails('ALTER MATERIALIZED VIEW m SET ACCESS METHOD paxos', '0A000', qr/materialized view/, 'nor a local one replicated');
$n1->sql($_) for 'DROP TABLE mine CASCADE', 'DROP MATERIALIZED VIEW luck';

PaxosPlain::same_output($n2, 'DROP', <<'SQL');
ALTER TABLE sale DROP note CASCADE
DROP MATERIALIZED VIEW IF EXISTS fresh, missing
DROP FUNCTION twice CASCADE
CREATE MATERIALIZED VIEW other.last AS TABLE recent
DROP TABLE sale CASCADE
CREATE MATERIALIZED VIEW other.lone AS SELECT 1
DROP OWNED BY boss CASCADE
SQL
PaxosPlain::same_contents($c, 'dropped');
is($c->same_everywhere('SELECT count(*) FROM paxos.tables WHERE table_id > 1000', 'paxos.tables'), 0, '... has forgotten them');

done_testing();
