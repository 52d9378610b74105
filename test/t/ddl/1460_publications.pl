# Publications are replicated, with their row filters and column lists: through a conversion, DDL and snapshots.
use strict;
use warnings;
use PaxosCluster;
use PaxosLikePlain;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => 'wal_level = logical');
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('CREATE DATABASE plain; CREATE ROLE app; CREATE ROLE other');
$n1->sql(<<'SQL', database => $_) for 'postgres', 'plain';
GRANT CREATE ON DATABASE postgres, plain TO app;
CREATE SCHEMA "Sales" AUTHORIZATION app;
CREATE TABLE client (id int PRIMARY KEY, mail text, born date);
CREATE TABLE "Sales".item (id int PRIMARY KEY, price numeric);
ALTER TABLE "Sales".item OWNER TO app;
CREATE TABLE event (id int PRIMARY KEY) PARTITION BY RANGE (id);
CREATE TABLE event_1 PARTITION OF event FOR VALUES FROM (0) TO (100);
CREATE TABLE parent (id int PRIMARY KEY);
CREATE TABLE child (PRIMARY KEY (id)) INHERITS (parent);
INSERT INTO client VALUES (1, 'a', '2001-02-03');
CREATE PUBLICATION converted FOR TABLE client (id, mail) WHERE (id > 0), parent WITH (publish = 'insert, update');
COMMENT ON PUBLICATION converted IS 'from before';
SQL
$n1->sql('SELECT paxos_replicate_database()');
PaxosLikePlain::same_dumps($c, 'converted');

PaxosLikePlain::same_outcomes($c, <<'SQL');
CREATE PUBLICATION empty
CREATE PUBLICATION empty
CREATE PUBLICATION nothing WITH (publish = '')
CREATE PUBLICATION "All" FOR ALL TABLES WITH (publish = 'insert')
CREATE PUBLICATION by_schema FOR TABLES IN SCHEMA "Sales", TABLE ONLY parent
CREATE PUBLICATION root FOR TABLE event WHERE (id > 5)
CREATE PUBLICATION root FOR TABLE event WHERE (id > 5) WITH (publish_via_partition_root)
SET DateStyle = 'SQL, DMY'; CREATE PUBLICATION filtered FOR TABLE client WHERE (born > '01/02/2000' AND mail <> E'\\%''')
UPDATE client SET mail = 'b' WHERE id = 1
DELETE FROM client WHERE id = 1
INSERT INTO client VALUES (1) ON CONFLICT (id) DO UPDATE SET mail = 'b'
ALTER PUBLICATION filtered SET (publish = 'insert')
UPDATE client SET mail = 'b' WHERE id = 1
ALTER PUBLICATION filtered SET TABLE client (id, born) WHERE (born IS NULL), "Sales".item
ALTER PUBLICATION filtered ADD TABLE client
ALTER PUBLICATION filtered ADD TABLES IN SCHEMA public
ALTER PUBLICATION by_schema SET TABLE client (id, mail)
ALTER PUBLICATION by_schema SET TABLES IN SCHEMA "Sales", public
ALTER PUBLICATION by_schema DROP TABLES IN SCHEMA public
ALTER PUBLICATION empty ADD TABLE parent
ALTER PUBLICATION empty DROP TABLE ONLY child
ALTER PUBLICATION empty RENAME TO root
ALTER PUBLICATION empty RENAME TO "not empty"
ALTER PUBLICATION nothing OWNER TO other
COMMENT ON PUBLICATION root IS 'it''s'
BEGIN; CREATE TABLE late (id int PRIMARY KEY, v int); INSERT INTO late VALUES (1); CREATE PUBLICATION late FOR TABLE late (id, v); COMMIT
BEGIN; DROP PUBLICATION late; ALTER PUBLICATION root DROP TABLE event; ROLLBACK

SET ROLE app; CREATE PUBLICATION denied FOR TABLE client
SET ROLE app; CREATE PUBLICATION denied FOR ALL TABLES
SET ROLE app; CREATE PUBLICATION mine FOR TABLE "Sales".item WHERE (id < 10)
SET ROLE app; ALTER PUBLICATION mine ADD TABLE client
SET ROLE other; ALTER PUBLICATION mine DROP TABLE "Sales".item
SET ROLE other; DROP PUBLICATION mine
REASSIGN OWNED BY app TO other

ALTER TABLE client ALTER born TYPE timestamp
ALTER TABLE client DROP born
ALTER TABLE client RENAME born TO birthday
ALTER TABLE client ADD added int, ALTER mail SET NOT NULL
ALTER TABLE late DROP v CASCADE
ALTER TABLE late RENAME TO later
ALTER PUBLICATION late ADD TABLE later (id) WHERE (id > 0)
DROP TABLE later
CREATE SCHEMA gone; CREATE SCHEMA bare; CREATE TABLE gone.t (id int PRIMARY KEY)
ALTER PUBLICATION late ADD TABLE gone.t WHERE (id > 0), TABLES IN SCHEMA bare
DROP SCHEMA gone CASCADE
DROP SCHEMA bare
DROP PUBLICATION IF EXISTS missing, late
SELECT pubname, tablename, attnames, rowfilter FROM pg_publication_tables WHERE schemaname <> 'paxos' ORDER BY 1, 2
SQL
PaxosLikePlain::same_dumps($c, 'after DDL');

$n1->sql('SET paxos.ddl = tables; CREATE TABLE here (id int) USING heap; RESET paxos.ddl');
$n1->fails('ALTER PUBLICATION root ADD TABLE here', '0A000', qr/which is local to this node/, 'a replicated publication has no local table');
$n1->sql('DROP TABLE here');

$c->misses_the_log(
	$n3,
	sub {
		PaxosLikePlain::same_outcomes($c, <<'SQL');
ALTER PUBLICATION filtered SET TABLE client WHERE (id > 7)
ALTER PUBLICATION nothing SET (publish = 'truncate')
DROP TABLE parent CASCADE
DROP PUBLICATION root
SQL
	});
PaxosLikePlain::same_dumps($c, 'after an absence');
PaxosLikePlain::same_dumps_after_snapshots($c);

PaxosLikePlain::same_outcomes($c, "DROP OWNED BY other\nSELECT pubname FROM pg_publication ORDER BY 1");

# What a user keeps local has its tables again after a snapshot.
$n3->sql('SET paxos.ddl = tables; CREATE PUBLICATION here FOR TABLE client, event');
$n1->sql('ALTER TABLE client RENAME TO customer');
PaxosSchema::resync($c, $n3);
is($n3->sql(q{SELECT string_agg(tablename, ' ' ORDER BY tablename) FROM pg_publication_tables WHERE pubname = 'here'}),
	'customer event_1', 'a snapshot keeps the tables of a local publication');
is($n1->sql(q{SELECT count(*) FROM pg_publication WHERE pubname = 'here'}), 0, '... which other nodes do not have');

# Version 1.2 has left its users to make them on each node.
$n2->sql('SET paxos.ddl = tables; CREATE PUBLICATION here FOR TABLE event, customer');
$n3->sql('SELECT paxos_unreplicate_database(); SELECT paxos_replicate_database()');
$n1->sql('ALTER PUBLICATION here SET TABLE customer WHERE (id > 1)');
is($c->same_everywhere(q{SELECT rowfilter FROM pg_publication_tables WHERE pubname = 'here'}, 'a conversion replicates a local publication'),
	'(id > 1)', '... also where a node has the same');

done_testing();
