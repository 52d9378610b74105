# PostGIS with topology, pg_partman and PgQ, as Debian packages them: through all nodes, and on one that joins.
# Needs other extensions.
use strict;
use warnings;
use PaxosCluster;
use PaxosExtensions qw(same_dumps);
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
plan skip_all => 'PostGIS, pg_partman or PgQ is not installed'
  if $n1->sql(q{SELECT count(*) FROM pg_available_extensions WHERE name IN ('postgis_topology', 'pg_partman', 'pgq')}) < 3;

sub quietly
{
	my ($node, @statements) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	is($node->try("SET client_min_messages = warning; $_")->{err}, '', substr($_, 0, 100)) for @statements;
	return;
}

sub grid
{
	my ($srid) = @_;
	return "INSERT INTO spatial_ref_sys (srid, proj4text) VALUES ($srid, '+proj=tmerc +lat_0=50 +lon_0=8 +ellps=GRS80 +units=m')";
}

# PostGIS comes with the conversion, whose snapshot cannot build the index without the user's coordinate system.
quietly($n1, 'SET paxos.ddl = tables; CREATE EXTENSION postgis', grid(910_001),
	'CREATE TABLE mast (id int PRIMARY KEY, g geometry, srid int REFERENCES spatial_ref_sys)',
	'CREATE INDEX ON mast USING gist (ST_Transform(g, 4326))', q{INSERT INTO mast VALUES (1, 'SRID=910001;POINT(0 0)', 910001)},
	'CREATE VIEW spatial AS SELECT f_table_name FROM geometry_columns', 'SELECT paxos_replicate_database()');
quietly($n2, 'BEGIN; ' . grid(910_002) . '; CREATE TABLE site (g geometry(Point, 910002)); COMMIT',
	q{INSERT INTO mast VALUES (2, 'SRID=910002;POINT(0 0)')});

quietly($n3, 'CREATE EXTENSION postgis_topology');
quietly($n1, q{SELECT CreateTopology('net', 4326)});
quietly($n2, q{SELECT TopoGeo_AddLineString('net', 'SRID=4326;LINESTRING(0 0, 1 1)')});

quietly($n2, 'CREATE SCHEMA partman', 'CREATE EXTENSION pg_partman SCHEMA partman',
	'CREATE TABLE hit (id bigint NOT NULL) PARTITION BY RANGE (id)',
	q{SELECT partman.create_parent('public.hit', 'id', 'native', '100', p_premake => 2)}, 'INSERT INTO hit VALUES (250)');
quietly($n3, 'SELECT partman.run_maintenance()');
my $partitions = q{SELECT count(*) FROM pg_inherits WHERE inhparent = 'hit'::regclass};
is($c->same_everywhere($partitions, 'maintenance through another node'), 6, '... makes partitions');

$n1->fails('CREATE EXTENSION pgq', '0A000', qr/tables of extension "pgq" cannot be replicated/, 'PgQ is rejected');

my $n4 = $c->add_newcomer('four', cut => -1);
quietly($n4, q{SELECT TopoGeo_AddLineString('net', 'SRID=4326;LINESTRING(0 1, 1 0)')}, q{SELECT CreateTopology('other', 910002)},
	'INSERT INTO hit VALUES (450)', 'SELECT partman.run_maintenance()');
is($c->same_everywhere($partitions, 'a newcomer'), 8, '... maintains the partitions');
is($c->same_everywhere('SELECT count(*) FROM net.edge', 'its edges'), 4, '... are split at the crossing');
is($c->same_everywhere('SELECT DISTINCT ST_AsText(ST_Transform(g, 4326), 3) FROM mast', 'coordinate systems of users'),
	'POINT(8 50)', '... are known');
same_dumps($c, 'in use');

quietly($n4, q{SELECT DropTopology('net'), DropTopology('other')}, 'DROP EXTENSION postgis_topology, pg_partman');
quietly($n1, 'DROP EXTENSION postgis CASCADE', 'CREATE EXTENSION postgis');
is($c->same_everywhere('SELECT count(*) > 8000, max(srid) < 910000 FROM spatial_ref_sys', 'PostGIS anew'), 't|t', '... has its own systems');
same_dumps($c, 'at the end');

done_testing;
