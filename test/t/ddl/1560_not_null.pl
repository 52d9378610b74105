# NOT NULL constraints are objects in PostgreSQL 18.  They are those of a plain database on all nodes: through a conversion,
# DDL and snapshots.
use strict;
use warnings;
use PaxosCluster;
use PaxosLikePlain;
use PaxosNotNull;
use Test::More;

plan skip_all => 'needs PostgreSQL 18' if qx('$PaxosCluster::BINDIR/postgres' --version) =~ /\) 1[5-7]/;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('CREATE DATABASE plain; CREATE ROLE app');
$n1->sql(<<'SQL', database => $_) for 'postgres', 'plain';
GRANT CREATE ON SCHEMA public TO app;
CREATE TABLE item (id serial PRIMARY KEY, price int NOT NULL, note text);
ALTER TABLE item RENAME price TO old_price;
ALTER TABLE item ADD price numeric NOT NULL;
INSERT INTO item (old_price, price) VALUES (1, 1);
ALTER TABLE item ADD CONSTRAINT noted NOT NULL note NOT VALID;
ALTER TABLE item ALTER CONSTRAINT item_id_not_null NO INHERIT;
COMMENT ON CONSTRAINT noted ON item IS 'since today';
COMMENT ON CONSTRAINT item_price_not_null1 ON item IS 'the new one';
CREATE TABLE used_item () INHERITS (item);
CREATE TABLE log (day int NOT NULL, who text, what text) PARTITION BY LIST (day);
CREATE TABLE log_1 PARTITION OF log (day CONSTRAINT own NOT NULL, what NOT NULL) FOR VALUES IN (1);
INSERT INTO log VALUES (1, NULL, 'old');
ALTER TABLE log ADD NOT NULL who NOT VALID;
CREATE DOMAIN former AS int NOT NULL;
ALTER DOMAIN former RENAME TO amount;
COMMENT ON CONSTRAINT former_not_null ON DOMAIN amount IS 'of a domain';
CREATE FOREIGN DATA WRAPPER nothing;
CREATE SERVER nowhere FOREIGN DATA WRAPPER nothing;
CREATE FOREIGN TABLE far (a int CONSTRAINT first NOT NULL NO INHERIT, b int, c int) SERVER nowhere;
ALTER TABLE far ADD CONSTRAINT second NOT NULL b NOT VALID;
COMMENT ON CONSTRAINT first ON far IS 'far away';
SQL
$n1->sql('SELECT paxos_replicate_database()');
PaxosNotNull::like_plain($c, 'converted');

PaxosLikePlain::same_outcomes($c, <<'SQL');
ALTER TABLE item DROP CONSTRAINT item_price_not_null
INSERT INTO item (id, price, note) VALUES (100, 5, 'new')
INSERT INTO item (id, price) VALUES (101, 5)
UPDATE item SET price = 2 WHERE id = 1
ALTER TABLE item VALIDATE CONSTRAINT noted
ALTER TABLE item ALTER note SET NOT NULL
ALTER TABLE item ADD chance float DEFAULT random() * 0 NOT NULL
ALTER TABLE item ALTER note TYPE varchar(9)
SELECT id, note, chance FROM item WHERE note IS NULL
ALTER TABLE item RENAME CONSTRAINT noted TO described
ALTER TABLE used_item DROP CONSTRAINT described

SET ROLE app; CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY CONSTRAINT counted NOT NULL, a int, b int, c int, "d, ""e" int, s serial, CONSTRAINT "A, ""b" NOT NULL "d, ""e" NO INHERIT)
INSERT INTO t ("d, ""e", b) VALUES (1, 1)
ALTER TABLE t ADD CONSTRAINT required NOT NULL a
SET ROLE app; ALTER TABLE t ADD CONSTRAINT required NOT NULL a NOT VALID, ADD NOT NULL b NO INHERIT
ALTER TABLE t ADD CONSTRAINT other NOT NULL b NO INHERIT
ALTER TABLE t VALIDATE CONSTRAINT required
ALTER TABLE t ADD PRIMARY KEY (a)
UPDATE t SET a = 1
ALTER TABLE t VALIDATE CONSTRAINT required
ALTER TABLE t ADD PRIMARY KEY (a), ADD f int CONSTRAINT late NOT NULL DEFAULT 0, ADD g int, ADD NOT NULL g NOT VALID
ALTER TABLE t DROP CONSTRAINT required
ALTER TABLE t DROP CONSTRAINT counted
ALTER TABLE t DROP CONSTRAINT t_s_not_null
ALTER TABLE t ADD NOT NULL s NOT VALID, ALTER CONSTRAINT counted NO INHERIT
ALTER TABLE t ADD h int GENERATED ALWAYS AS IDENTITY CONSTRAINT also_counted NOT NULL
COMMENT ON CONSTRAINT "A, ""b" ON t IS 'odd'
CREATE TABLE copy (LIKE t INCLUDING ALL EXCLUDING DEFAULTS EXCLUDING INDEXES EXCLUDING IDENTITY)
CREATE TABLE heir (a int NOT NULL) INHERITS (copy)
INSERT INTO heir (a, f, g, s, h) VALUES (1, 1, 1, 1, 1)
ALTER TABLE copy ALTER CONSTRAINT t_b_not_null INHERIT
UPDATE heir SET b = 2
ALTER TABLE copy ALTER CONSTRAINT t_b_not_null INHERIT
ALTER TABLE copy ALTER CONSTRAINT late NO INHERIT
ALTER TABLE ONLY copy ALTER c SET NOT NULL
ALTER TABLE heir ALTER g SET NOT NULL
CREATE SEQUENCE numbers; CREATE TABLE drawn (a int DEFAULT nextval('numbers') NOT NULL NO INHERIT, b int)
CREATE TABLE drawn_heir () INHERITS (drawn); INSERT INTO drawn_heir (a) VALUES (NULL)
ALTER TABLE drawn ADD c int DEFAULT nextval('numbers') NOT NULL NO INHERIT
ALTER TABLE drawn ADD NOT NULL b NOT VALID
ALTER TABLE drawn_heir NO INHERIT drawn
ALTER TABLE drawn_heir INHERIT drawn
BEGIN; CREATE TABLE u (a int, b int); ALTER TABLE u ADD NOT NULL a, ALTER b SET NOT NULL; ALTER TABLE u DROP CONSTRAINT u_a_not_null; COMMIT

CREATE TABLE log_2 PARTITION OF log (day NOT NULL) FOR VALUES IN (2)
CREATE TABLE log_3 (day int NOT NULL, who text NOT NULL, what text)
ALTER TABLE log ATTACH PARTITION log_3 FOR VALUES IN (3)
CREATE TABLE log_4 PARTITION OF log FOR VALUES IN (4) PARTITION BY LIST (what)
CREATE TABLE log_4_all PARTITION OF log_4 DEFAULT
ALTER TABLE log_4 ADD PRIMARY KEY (day, what)
ALTER TABLE log ALTER what SET NOT NULL
ALTER TABLE log VALIDATE CONSTRAINT log_who_not_null
ALTER TABLE log_2 DROP CONSTRAINT log_who_not_null
ALTER TABLE log DETACH PARTITION log_3

CREATE DOMAIN code AS text CONSTRAINT code_required NOT NULL
ALTER DOMAIN code ADD CONSTRAINT again NOT NULL
ALTER DOMAIN code RENAME CONSTRAINT code_required TO given
ALTER DOMAIN code DROP CONSTRAINT given
CREATE TABLE coded (c code); INSERT INTO coded VALUES (NULL)
ALTER DOMAIN code ADD CONSTRAINT needed NOT NULL
DELETE FROM coded
ALTER DOMAIN code ADD CONSTRAINT needed NOT NULL

CREATE FOREIGN TABLE farther (a int NOT NULL, b int, CONSTRAINT named NOT NULL b) SERVER nowhere
ALTER TABLE farther ADD c int CONSTRAINT added NOT NULL, ALTER a DROP NOT NULL, ADD d int, ADD NOT NULL d NOT VALID
ALTER TABLE farther RENAME CONSTRAINT named TO renamed
ALTER TABLE farther ALTER b TYPE bigint, DROP CONSTRAINT added
COMMENT ON CONSTRAINT second ON far IS 'stays'
ALTER TABLE far VALIDATE CONSTRAINT second, ALTER c SET NOT NULL
ALTER TABLE far ALTER CONSTRAINT first INHERIT
SQL
PaxosNotNull::like_plain($c, 'after DDL');
PaxosLikePlain::same_dumps($c, 'after DDL');
PaxosLikePlain::same_dumps_after_snapshots($c);
PaxosNotNull::like_plain($c, 'after joining');
PaxosLikePlain::same_outcomes($c, "INSERT INTO drawn_heir VALUES (1, 1, NULL) RETURNING a\n" x 3);
is($c->same_everywhere('SELECT count(*) FROM item WHERE note IS NULL', 'a row that violates a constraint'), 1, '... is still there');

$n1->sql('SET paxos.ddl = tables; CREATE TABLE single (a int) USING heap; RESET paxos.ddl; INSERT INTO single VALUES (NULL); ALTER TABLE single ADD NOT NULL a NOT VALID',
	database => $_) for 'postgres', 'plain';
$n1->sql('ALTER TABLE single SET ACCESS METHOD paxos');
is($c->same_everywhere('SELECT count(*) FROM single', 'such a row in a table that is converted by itself'), 1, '... is copied');

# PostgreSQL avoids the names of all constraints in the schema.
$n2->sql('SET paxos.ddl = tables; CREATE TABLE local (a int) USING heap; RESET paxos.ddl; '
	  . join '; ', map { "ALTER TABLE local ADD CONSTRAINT ${_}_not_null CHECK (true)" } qw(v_a v_b v_c v_d u_a plain));
for my $sql ('CREATE TABLE v (a int NOT NULL, b int, c int)', 'ALTER TABLE v ALTER b SET NOT NULL, ADD PRIMARY KEY (c), ADD d serial',
	'ALTER TABLE u ADD NOT NULL a', 'CREATE DOMAIN plain AS int', 'ALTER DOMAIN plain SET NOT NULL')
{
	$n1->sql($sql, database => $_) for 'postgres', 'plain';
	PaxosNotNull::like_plain($c, "beside local namesakes, $sql");
}
like($n1->sql(q{SELECT paxos_table_definition('item')}), qr/CONSTRAINT described NOT NULL note NOT VALID/, 'paxos_table_definition()');

# Listed one by one, the constraints of these children would not fit into a command.
my $columns = join ', ', map { "value_${_}_of_the_measurement int NOT NULL" } 1 .. 100;
$n1->sql("CREATE TABLE wide ($columns) PARTITION BY LIST (value_1_of_the_measurement)");
$n1->sql(join '', (map { "CREATE TABLE measurements_of_the_day_$_ ($columns);" } 1 .. 75),
	(map { "ALTER TABLE wide ATTACH PARTITION measurements_of_the_day_$_ FOR VALUES IN ($_);" } 1 .. 75));
$n1->sql('ALTER TABLE wide ADD remark text');
is($c->same_everywhere(q{SELECT count(*) FROM pg_constraint WHERE conname ~ '^measurements_of'}, 'many partitions with names of their own'),
	7500, '... keep them');
done_testing;
