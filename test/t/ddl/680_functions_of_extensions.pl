# Functions of extensions that are not written in C, in indexes, partition keys, constraints and generated columns.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my @n = $c->nodes;
plan skip_all => 'the bodies of this earthdistance are not strings'
  if $n[0]->sql(q{SELECT default_version FROM pg_available_extensions WHERE name = 'earthdistance'}) ne '1.1';
my $path = 'SET search_path = app, geo, public; SET client_min_messages = warning';

sub works
{
	my ($session, @statements) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	is($session->query($_), '', substr($_, 0, 100)) or die "cannot go on\n" for @statements;
	return;
}

# ---- a database that is converted ----

$n[0]->sql(<<"END");
CREATE ROLE app LOGIN;
CREATE SCHEMA app AUTHORIZATION app;
CREATE SCHEMA geo;
GRANT ALL ON SCHEMA geo, public TO app;
CREATE EXTENSION cube;
CREATE EXTENSION earthdistance SCHEMA geo;
CREATE EXTENSION citext SCHEMA geo;
CREATE EXTENSION lo SCHEMA geo;
SET ROLE app; $path;
CREATE TABLE old (id int PRIMARY KEY, lat float8, lon float8, at earth GENERATED ALWAYS AS (ll_to_earth(lat, lon)) STORED,
	CHECK (earth_distance(ll_to_earth(lat, lon), ll_to_earth(0, 0)) < 1e7));
CREATE INDEX ON old USING gist (ll_to_earth(lat, lon));
INSERT INTO old VALUES (0, 48, 11);
END
$n[0]->sql('SELECT paxos_replicate_database()');
my @s = map { $_->session } @n;
my ($app, $other) = @s;
$_->query("SET ROLE app; $path; SET paxos.statement_timeout = '20s'") for @s;

# ---- new definitions ----

works($app,
	'CREATE TABLE e (id int PRIMARY KEY, lat float8, lon float8, spot float8)', 'INSERT INTO e VALUES (0, 48, 11)',
	'CREATE INDEX e_near ON e USING gist (ll_to_earth(lat, lon))',
	'CREATE INDEX CONCURRENTLY ON e (id) WHERE earth_distance(ll_to_earth(lat, lon), ll_to_earth(48, 11)) < 1000',
	'ALTER TABLE e ADD CHECK (latitude(ll_to_earth(lat, lon)) < 80)',
	'ALTER TABLE e ADD here earth GENERATED ALWAYS AS (ll_to_earth(lat, lon)) STORED',
	'ALTER TABLE e ADD far float8 GENERATED ALWAYS AS (earth_distance(ll_to_earth(lat, lon), ll_to_earth(0, 0))) STORED',
	'ALTER TABLE e ADD home earth DEFAULT ll_to_earth(1, 2)',
	'ALTER TABLE e ALTER spot TYPE earth USING ll_to_earth(lat, lon)',
	'CREATE TABLE mast (id int, lat float8, lon float8, EXCLUDE USING gist (earth_box(ll_to_earth(lat, lon), 1000) WITH &&))',
	'CREATE TABLE half (id int, at earth) PARTITION BY RANGE (latitude(at))',
	'CREATE TABLE north PARTITION OF half FOR VALUES FROM (0) TO (91)', 'CREATE TABLE south PARTITION OF half DEFAULT',
	'CREATE INDEX ON half (longitude(at))',
	'CREATE FUNCTION place(a float8, b float8) RETURNS cube IMMUTABLE RETURN ll_to_earth(a, b)',
	'CREATE INDEX ON e USING gist (place(lat, lon))',
	'CREATE TABLE word (id int PRIMARY KEY, w citext, picture lo, CHECK (strpos(w, $$x$$::citext) = 0))',
	q{CREATE UNIQUE INDEX ON word (regexp_replace(w, 'a'::citext, '', 'g'))}, 'CREATE INDEX ON word (lo_oid(picture))');

sub write_rows
{
	my ($session, $i) = @_;
	works($session, map({ "INSERT INTO $_ (id, lat, lon) VALUES ($i, $i, 11)" } qw(old e mast)),
		"INSERT INTO half VALUES ($i, ll_to_earth($i * 10 - 25, 0))", "INSERT INTO word VALUES ($i, 'A$i', $i)",
		"UPDATE e SET lon = lon + 1 WHERE id = $i");
	return;
}
write_rows($s[ $_ - 1 ], $_) for 1 .. 3;
works($app, 'ALTER TABLE mast ALTER lat TYPE real');
like($other->query('INSERT INTO mast VALUES (9, 1.001, 11)'), qr/23P01/, 'the exclusion constraint holds');
like($other->query('INSERT INTO e VALUES (9, 85, 0)'), qr/23514/, 'and so does the CHECK constraint');
like($other->query(q{INSERT INTO half VALUES (9, '(1, 2, 3)')}), qr/23514.*on_surface/, 'and that of the domain');
$other->query('SET enable_seqscan = off');
like($other->query('EXPLAIN SELECT id FROM e WHERE earth_box(ll_to_earth(48, 11), 1000) @> ll_to_earth(lat, lon)'),
	qr/e_near/, 'queries use the index');

# ---- capturing a name ----

like($app->query($_), qr/42501.*of an ordinary role/s, "refused: $_")
  for 'CREATE FUNCTION geo.cube_enlarge(earth, float8, int) RETURNS cube IMMUTABLE RETURN $1::cube',
  'CREATE DOMAIN geo.cube AS int';
works($app, 'CREATE FUNCTION app.cube_enlarge(earth, float8, int) RETURNS cube IMMUTABLE RETURN cube(0)',
	'CREATE FUNCTION geo.latitude(text) RETURNS int RETURN 1');
like($app->query('ALTER FUNCTION app.cube_enlarge SET SCHEMA public'), qr/42501.*of an ordinary role/s, 'nor can one be moved there');
like($app->query('INSERT INTO mast VALUES (9, 1.001, 11)'), qr/23P01/, "the session's search path does not count");
works($app, 'INSERT INTO mast VALUES (9, 60, 60)', 'INSERT INTO mast VALUES (10, 70, 70)');
like($n[0]->try('REVOKE USAGE ON SCHEMA geo FROM app')->{err}, qr/needs privilege USAGE/, 'the owner keeps the schema');

my $fresh = $n[0]->session;
works($fresh, 'SET ROLE app', 'CREATE DOMAIN pg_temp.float8 AS real');
like($fresh->query(q{INSERT INTO app.half VALUES (9, '(1, 2, 3)')}), qr/23514/, 'a temporary type hides nothing');

my $rival = 'CREATE FUNCTION geo.sec_to_gc(real) RETURNS float8 IMMUTABLE RETURN 0';
$n[1]->sql("SET paxos.ddl = tables; $rival; ALTER FUNCTION geo.sec_to_gc(real) OWNER TO app");
works($other, 'INSERT INTO e VALUES (7, 1, 1)');
works($app, 'INSERT INTO e VALUES (8, 1, 1)');
is($c->same_everywhere('SELECT count(*) FROM app.e WHERE id = 8', 'a local overload that no call finds'), 1, 'does not stop its node');
$n[1]->sql('SET paxos.ddl = tables; DROP FUNCTION geo.sec_to_gc(real)');
$_->close for @s, $fresh;

# ---- a node that joins ----

PaxosSchema::same_after_snapshot($c);
my $joined = $n[2]->session;
$joined->query("SET ROLE app; $path");
write_rows($joined, 4);
$joined->close;
$c->same_everywhere("SELECT string_agg(t::text, ' ' ORDER BY id) FROM app.$_ t", "rows of $_") for qw(old e mast half word);

done_testing();
