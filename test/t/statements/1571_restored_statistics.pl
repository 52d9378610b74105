# In a replicated database, the statistics that pg_restore restores reach all nodes (src/features/analyze/restored.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

plan skip_all => 'statistics can be restored from PostgreSQL 18 on' if PaxosCluster::major() < 18;

my $c = PaxosCluster->new(nodes => 3, conf => "autovacuum = off\n");
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('CREATE DATABASE plain; SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE ann LOGIN');
$n1->sql(<<'SQL', database => 'plain');
CREATE TABLE "Sale" (id int PRIMARY KEY, gone int, shop text, day date, tags int[], span int4range, words tsvector);
ALTER TABLE "Sale" DROP gone;
INSERT INTO "Sale" SELECT g, 'it''s = \' || g % 5, date '2020-01-01' + g, ARRAY[g % 3, g % 7], int4range(g, g + g % 9), to_tsvector('simple', 'a ' || g % 4)
	FROM generate_series(1, 1000) g;
CREATE INDEX by_rest ON "Sale" ((id % 10));
CREATE TABLE parent (n int) PARTITION BY LIST (n);
CREATE TABLE child PARTITION OF parent DEFAULT;
INSERT INTO parent SELECT g % 4 FROM generate_series(1, 100) g;
CREATE MATERIALIZED VIEW summary AS SELECT n FROM parent;
ANALYZE;
SQL

my $statistics = <<'SQL';
SELECT md5(string_agg(s::text, '' ORDER BY s::text)), count(*),
	(SELECT string_agg(reltuples::text, ' ' ORDER BY relname) FROM pg_class WHERE relname IN ('Sale', 'parent', 'child'))
FROM pg_stats s WHERE schemaname = 'public'
SQL

sub arrive
{
	my ($name, $wanted) = @_;
	$wanted //= $n1->sql($statistics);
	$_->poll_sql($statistics, $wanted) for $c->nodes;
	return pass($name);
}

sub restore
{
	my (@options) = @_;
	my @server = ('-h', $n1->host, '-p', $n1->{port}, '-U', 'postgres');
	my $dump = "$n1->{dir}/dump";
	system("$PaxosCluster::BINDIR/pg_dump", @server, '-Fc', '--statistics', '-f', $dump, 'plain') == 0 or BAIL_OUT('pg_dump has failed');
	system("$PaxosCluster::BINDIR/pg_restore", @server, '-d', 'postgres', @options, $dump) == 0 or BAIL_OUT('pg_restore has failed');
	return;
}

my $original = $n1->sql($statistics, database => 'plain');
restore();
arrive('pg_restore', $original);
is($n2->sql('SELECT sum(analyze_count) FROM pg_stat_user_tables'), 0, '... without ANALYZE');

$n1->sql(q{SELECT pg_clear_attribute_stats('public', 'Sale', 'shop', false), pg_clear_relation_stats('public', 'child')});
isnt($n1->sql($statistics), $original, 'statistics are cleared');
arrive('... on all nodes');
restore('--statistics-only', '--single-transaction');
arrive('in one transaction', $original);

my $SET = q{SELECT pg_restore_attribute_stats('schemaname', 'public', 'relname', 'Sale', 'inherited', false, 'attname'};
$n1->sql(<<"SQL");
SET DateStyle = 'SQL, DMY';
BEGIN;
SELECT pg_clear_attribute_stats('public', 'Sale', 'day', false);
$SET, 'day', 'histogram_bounds', '{01/02/2020,13/02/2020}');
SAVEPOINT s; $SET, 'id', 'n_distinct', 7::real); ROLLBACK TO s;
COMMIT;
SQL
arrive("the result counts, whatever the session's settings and savepoints");

$n1->sql("SET paxos.ddl = tables; $SET, 'id', 'n_distinct', 8::real)");
$n1->sql(<<'SQL');
CREATE DOMAIN checked AS text CHECK (current_user = 'ann' OR VALUE <> 'hers');
CREATE TABLE hers (v checked);
ALTER TABLE hers OWNER TO ann;
SQL
$n1->sql(q{SELECT pg_restore_attribute_stats('schemaname', 'public', 'relname', 'hers', 'inherited', false, 'attname', 'v', 'histogram_bounds', '{a,hers}')},
	user => 'ann');
$n3->poll_sql(q{SELECT histogram_bounds FROM pg_stats WHERE tablename = 'hers'}, '{a,hers}');
pass("values are read as the table's owner");
is($n3->sql(q{SELECT n_distinct FROM pg_stats WHERE attname = 'id' AND tablename = 'Sale'}), -1, 'with paxos.ddl = tables they stay on their node');
done_testing();
