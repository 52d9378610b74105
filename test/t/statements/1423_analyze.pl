# In a replicated database, ANALYZE on one node makes the others analyze, too.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "autovacuum = off\n");
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('CREATE SCHEMA old; CREATE TABLE old.t (id int) PARTITION BY LIST (id); CREATE TABLE old.t1 PARTITION OF old.t DEFAULT');
$n1->sql('INSERT INTO old.t VALUES (1); ANALYZE old.t');
$n1->sql('SELECT paxos_replicate_database()');
$n2->poll_sql(q{SELECT count(*) FROM pg_stats WHERE schemaname = 'old'}, 2);
pass('a conversion brings statistics to the other nodes');
$n1->sql(<<'END');
CREATE ROLE ann LOGIN;
CREATE TABLE sale (id int, shop int) PARTITION BY RANGE (id);
CREATE TABLE sale1 PARTITION OF sale FOR VALUES FROM (0) TO (99999);
INSERT INTO sale SELECT g, g % 5 FROM generate_series(1, 5000) g;
CREATE TABLE vacuumed AS SELECT 1 AS id; CREATE TABLE skipped AS SELECT 1 AS id; CREATE TABLE missed AS SELECT 1 AS id;
CREATE FUNCTION who(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT sum(g)::int % 2 FROM generate_series($1, $1) g';
CREATE TABLE hers AS SELECT generate_series(1, 10) AS id;
ALTER TABLE hers OWNER TO ann; ALTER FUNCTION who OWNER TO ann;
CREATE STATISTICS hers_who ON (who(id)) FROM hers;
END
my $analyzed = q{SELECT string_agg(DISTINCT tablename, ' ') FROM pg_stats WHERE schemaname = 'public'};

sub arrives
{
	my ($tables, $name, @nodes) = @_;
	$_->poll_sql($analyzed, $tables) for @nodes;
	return pass($name);
}

$n1->sql('ANALYZE sale');
arrives('sale sale1', 'a partitioned table', $n2, $n3);
is($n1->sql(q{SELECT analyze_count FROM pg_stat_user_tables WHERE relname = 'sale1'}), 1, 'the origin does not repeat it');

# None of these is sent, as the next list of tables shows.
$n1->sql('VACUUM skipped; VACUUM (ANALYZE off) skipped; BEGIN; ANALYZE skipped; ROLLBACK; SET paxos.ddl = tables; ANALYZE skipped');
$n1->sql('ANALYZE skipped, hers', user => 'ann');
$n1->sql('VACUUM ANALYZE vacuumed');
arrives('hers sale sale1 vacuumed', 'VACUUM ANALYZE; and only what the role may analyze', $n2, $n3);
is($n2->sql('SELECT n_distinct FROM pg_stats_ext_exprs'), -0.2, "with the owner's functions");

$n1->sql('BEGIN; CREATE TABLE staging AS SELECT generate_series(1, 700) AS id; ANALYZE staging; ALTER TABLE staging RENAME TO loaded; COMMIT');
$n2->poll_sql(q{SELECT reltuples FROM pg_class WHERE relname = 'loaded'}, 700);
pass('a table that the transaction has created, filled and renamed');

$_->stop for $n2, $n3;
is($n1->try('SET paxos.read_consistency = local; ANALYZE sale')->{err}, '', 'it needs no majority');
$n2->start;
$n1->poll_sql('SELECT count(*) = 1 FROM missed');
$n1->sql('ANALYZE');
$n3->start;
arrives('hers loaded missed sale sale1 skipped vacuumed', 'all tables, also on a node that was down', $n2, $n3);

# Autovacuum analyzes neither foreign nor partitioned tables.
$n1->sql(<<'END');
CREATE EXTENSION file_fdw; CREATE SERVER files FOREIGN DATA WRAPPER file_fdw;
CREATE FOREIGN TABLE price (n int) SERVER files OPTIONS (filename 'PG_VERSION');
CREATE FOREIGN TABLE costly (n int) SERVER files OPTIONS (filename 'PG_VERSION');
CREATE TABLE empty (id int);
ANALYZE price;
END
my $all = 'hers loaded missed price sale sale1 skipped vacuumed';
arrives($all, 'a foreign table', $n2, $n3);

my $newcomer = $c->add_newcomer('four', cut => -1);
arrives($all, 'a node that loads a snapshot analyzes what its source has analyzed', $newcomer);
is($newcomer->sql(q{SELECT string_agg(reltuples::text, ' ') FROM pg_class WHERE relname IN ('costly', 'empty')}), '-1 -1', '... and nothing else');
done_testing;
