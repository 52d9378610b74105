# Consensus tables can use the collations that initdb creates.  Each node finds them by name (src/features/ddl/deparse/table_rules.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

plan skip_all => 'needs ICU' unless PaxosCluster::has_icu();

my $c = PaxosCluster->new(nodes => 3, initdb => [ '--encoding=UTF8', '--locale=C' ]);
my ($n1, $n2, $n3) = $c->nodes;

# On node 3 it has another OID, and node 2 lacks another one.
$n3->sql(q{DROP COLLATION "en-x-icu"; SELECT pg_import_system_collations('pg_catalog')});
$n2->sql('DROP COLLATION "sv-x-icu"');

$n1->sql(<<'SQL');
CREATE TABLE old (name text COLLATE "en-x-icu" PRIMARY KEY CHECK (name < 'Z'));
INSERT INTO old VALUES ('a'), ('B');
ALTER TABLE old SET ACCESS METHOD paxos;
SELECT paxos_replicate_database();
SQL
$n1->sql(<<'SQL');
CREATE DOMAIN word AS text COLLATE "en-x-icu" CHECK (VALUE COLLATE "en-x-icu" < 'Z');
CREATE TYPE pair AS (a text COLLATE "en-x-icu", b int);
CREATE TYPE span AS RANGE (subtype = text, collation = "en-x-icu");
CREATE TABLE t (
	name text COLLATE "en-x-icu" PRIMARY KEY, plain text COLLATE ucs_basic, w word, p pair, s span, n int DEFAULT 0,
	early bool GENERATED ALWAYS AS (name < 'B') STORED, CHECK (plain COLLATE "und-x-icu" < 'Z'));
CREATE INDEX ON t (plain COLLATE "und-x-icu");
CREATE INDEX CONCURRENTLY ON t (lower(name)) WHERE name > 'a';
CREATE FUNCTION twice(a text) RETURNS text IMMUTABLE RETURN a || a;
CREATE INDEX ON t (twice(name));
CREATE POLICY p ON t USING (plain COLLATE "en-x-icu" < 'M');
CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER g BEFORE INSERT ON old FOR EACH ROW WHEN (NEW.name COLLATE "und-x-icu" < 'M') EXECUTE FUNCTION f();
CREATE TABLE parted (name text COLLATE "en-x-icu" PRIMARY KEY) PARTITION BY RANGE (name);
CREATE TABLE low PARTITION OF parted FOR VALUES FROM (MINVALUE) TO ('M');
INSERT INTO parted VALUES ('a');
INSERT INTO t (name, plain, w, p, s) VALUES ('a', 'a', 'a', ('a', 1), '[a,B)'), ('B', 'B', 'B', NULL, NULL), ('c', 'c', 'c', NULL, NULL);
CREATE MATERIALIZED VIEW m AS SELECT name FROM t;
CREATE TABLE keyed (name text COLLATE "en-x-icu" PRIMARY KEY, other text, n int);
ALTER TABLE keyed ALTER other TYPE text COLLATE "en-x-icu", ADD more text COLLATE "und-x-icu";
INSERT INTO keyed VALUES ('a', 'a', 0), ('c', 'c', 0);
SQL
$c->await_equal;
for my $n ($c->nodes)
{
	$n->sql("UPDATE keyed SET n = n + 1 WHERE name = '$_' AND other < 'B'") for 'a', 'c';
	$n->sql("UPDATE keyed SET other = least(other, 'B'), more = upper(other) WHERE name = 'a'");
	$n->sql("UPDATE t SET n = n + 1 WHERE name = 'a'");
}
$n3->sql('CREATE TABLE from_three (LIKE t INCLUDING ALL)');
$c->await_equal;
for my $n ($c->nodes)
{
	is($n->sql('SELECT name, early, n FROM t ORDER BY name'), "a|t|3\nB|f|0\nc|f|0", 'node ' . $n->id . ' has the order');
	is($n->sql('SELECT * FROM keyed ORDER BY name'), "a|a|3|A\nc|c|0|", 'and the results of single-row statements');
}
$n3->fails("INSERT INTO t (name, plain) VALUES ('d', 'zz')", '23514', qr/t_plain_check/, 'constraints hold');

for (
	'CREATE TABLE u (a text COLLATE "sv-x-icu")',
	'ALTER TABLE t ADD b text COLLATE "sv-x-icu"',
	q{ALTER TABLE t ADD CHECK (name COLLATE "sv-x-icu" < 'Z')},
	'CREATE INDEX ON t (name COLLATE "sv-x-icu")',
	'CREATE INDEX CONCURRENTLY ON t (name COLLATE "sv-x-icu")',
	'CREATE INDEX ON parted (name COLLATE "sv-x-icu")',
	'CREATE TABLE u AS SELECT name COLLATE "sv-x-icu" FROM t',
	'CREATE DOMAIN u AS text COLLATE "sv-x-icu"',
	q{CREATE POLICY u ON t USING (name COLLATE "sv-x-icu" < 'M')},
	'BEGIN; CREATE TABLE u (a int); ALTER TABLE u ADD b text COLLATE "sv-x-icu"; COMMIT')
{
	$n1->fails($_, '55000', qr/collation "(pg_catalog.)?sv-x-icu" .*does not exist/, "a member lacks it: $_");
}

# ---- a new library (src/formats/tables/library.c) ----

sub restart_as_upgraded
{
	my ($collation) = @_;
	$n2->sql("SET paxos.ddl = tables; UPDATE pg_collation SET collversion = '1.0' WHERE collname = '$collation'");
	$n2->restart;
	$n2->poll_sql('SELECT paxos_barrier() IS NOT NULL');
	return $n2->sql("SELECT string_agg(detail, '') FROM paxos.alarms WHERE detail LIKE '%built with version%'");
}
is(restart_as_upgraded('fr-x-icu'), '', 'the version of an unused collation does not count');
like(restart_as_upgraded('und-x-icu'), qr/version 1.0 of collation "und-x-icu".*: t, from_three$/, 'that of an index does');
$n2->sql('CALL paxos_rebuild_text()');
$n1->sql("INSERT INTO t (name) VALUES ('e')");

PaxosSchema::same_after_snapshot($c);
PaxosSchema::resync($c, $n1);
done_testing;
