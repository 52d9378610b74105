# Expressions keep their meaning although PostgreSQL prints them as others (src/features/ddl/deparse/printable.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosPlain;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $m) = $c->nodes;
my $types = <<'SQL';
CREATE TYPE single AS (a varchar(2));
CREATE DOMAIN short AS varchar(2);
CREATE DOMAIN flags AS bit(2);
CREATE FUNCTION takes(s short, f flags DEFAULT '11') RETURNS text IMMUTABLE RETURN s || f::text;
CREATE TYPE mood AS ENUM ('good');
CREATE TABLE events (c regconfig, d date, e mood, t timestamptz(0)[]);
CREATE FUNCTION early(mood) RETURNS time IMMUTABLE RETURN time '1:00';
CREATE FUNCTION far(mood) RETURNS bigint IMMUTABLE RETURN 5;
CREATE CAST (mood AS time) WITH FUNCTION early AS IMPLICIT;
CREATE CAST (mood AS bigint) WITH FUNCTION far AS IMPLICIT;
SQL
my $nested = 'ROW(ROW(ROW(z))) = ROW(ROW(ROW(z)))';
my $from = q{FROM (VALUES (1, NULL::int, 'abcd'::text, 'good'::mood), (2, 2, 'a', 'good')) t(i, z, s, e)};
$n->sql('CREATE DATABASE plain');
$n->sql($types, database => $_) for qw(plain postgres);

my @arrays = ('ARRAY[i]::oidvector', 'ARRAY[i]::int2vector', 'ARRAY[ROW(s)::single]::record[]::text');
for my $expression ($nested, 'EXTRACT(hour FROM e)', @arrays)
{
	like($n->try("CREATE VIEW v AS SELECT $expression $from; SELECT paxos_replicate_database()")->{err}, qr/0A000.*cannot be part of/s, "an obstacle: $expression");
	$n->sql('DROP VIEW v');
}
$n->sql('CREATE TABLE p (s text) PARTITION BY LIST (s)');
my %length_checks = (
	'CREATE INDEX i ON p (takes(s))' => 'DROP INDEX i',
	q{ALTER TABLE p ADD CONSTRAINT k CHECK (takes(s) <> '')} => 'ALTER TABLE p DROP CONSTRAINT k',
	'ALTER TABLE p ADD g text GENERATED ALWAYS AS (takes(s)) STORED' => 'ALTER TABLE p DROP g',
	'ALTER TABLE p ALTER s SET DEFAULT takes(version())' => 'ALTER TABLE p ALTER s DROP DEFAULT');
my %converted = (%length_checks, 'CREATE FUNCTION passes(s text) RETURNS text RETURN takes(s)' => 'DROP FUNCTION passes',
	'CREATE VIEW passes AS SELECT takes(s) FROM p' => 'DROP VIEW passes');
for my $sql (sort keys %converted)
{
	like($n->try("$sql; SELECT paxos_replicate_database()")->{err}, qr/0A000.*limited length/s, "an obstacle: $sql");
	$n->sql($converted{$sql});
}
$n->sql('CREATE TEXT SEARCH CONFIGURATION own (COPY = simple)');
for my $insertion (q{(d) SELECT '01/02/2020'}, q{(d) SELECT 'Today'}, q{(c) SELECT 'public.own'})
{
	$n->sql("SET DateStyle = DMY; CREATE OR REPLACE PROCEDURE old() BEGIN ATOMIC INSERT INTO events $insertion; END");
	like($n->sql('SELECT * FROM paxos_conversion_obstacles()'), qr/could get another value/, "an obstacle: $insertion");
}
$n->sql(q{CREATE OR REPLACE PROCEDURE old() BEGIN ATOMIC INSERT INTO events (d, e) SELECT '2020-02-01', 'good'; END; SELECT paxos_replicate_database()});
is($n->try(q{ALTER TYPE mood RENAME VALUE 'good' TO 'fine'})->{sqlstate}, '22P02', 'a converted literal keeps its label');
$n->sql('DROP PROCEDURE old; CREATE TABLE r (s short); CREATE INDEX ON r (takes(s))');
like($n->try('ALTER TABLE r ALTER s TYPE text')->{err}, qr/limited length/, 'a rebuilt index gets no length check');
$n->sql('CREATE CAST (text AS mood) WITH INOUT AS ASSIGNMENT; CREATE PROCEDURE assigns(s text) BEGIN ATOMIC UPDATE events SET e = s; END');
is($n->try("$_ DROP CAST (text AS mood)")->{sqlstate}, '2BP01', 'an assignment needs its cast') for '', 'BEGIN;';
is($n->try('DROP PROCEDURE assigns; CREATE VIEW casts AS SELECT s::mood FROM p; DROP CAST (text AS mood)')->{err}, '', 'an explicit cast does not');
like($n->try($_)->{err}, qr/0A000.*limited length/s, "a length check does not come to truncate: $_")
  for sort(keys %length_checks), q{CREATE TABLE q (s text CHECK (takes(s) <> ''))}, 'CREATE TABLE q (s text) PARTITION BY LIST (takes(s))',
  q{CREATE DOMAIN d AS text CHECK (takes(VALUE) <> '')}, 'CREATE INDEX CONCURRENTLY ON r (takes(s::text))',
  q{BEGIN; CREATE TABLE q (s short CHECK (takes(s) <> '')); ALTER TABLE q ALTER s TYPE text};
is($n->try("CREATE VIEW v AS SELECT $_ $from")->{sqlstate}, '0A000', "no text for $_") for @arrays;

my @expressions = (
	$nested, '(i, (i, z)) IN ((1, (1, z)), (3, (3, z)))', 'ROW(z)::record IS DISTINCT FROM ROW(z)::record',
	'ROW(z)::record = (SELECT ROW(z))', 'ROW(ROW(z)) IN (SELECT ROW(z))', 'EXTRACT(hour FROM e)', q{count(*) OVER (ORDER BY i RANGE 'good'::mood PRECEDING)},
	'takes(s)', 'takes(s => s)', 'takes(s COLLATE "C")', 'takes(left(s, 2))', q{takes('abc')}, q{takes('a', i::bit(3))});
my $definitions = join('', map { "CREATE VIEW v$_ AS SELECT $expressions[$_] $from;" } 0 .. $#expressions) . <<"SQL";
BEGIN;
CREATE TABLE g (z int CHECK (($nested) IS TRUE), b bool GENERATED ALWAYS AS ($nested) STORED, u bool, c single);
CREATE PROCEDURE store(s text) BEGIN ATOMIC INSERT INTO g (c) VALUES (ROW(s)); END;
COMMIT;
CALL store('a');
ALTER TABLE g ALTER u TYPE bool USING ROW(ROW(z)) = ROW(ROW(z));
CREATE FUNCTION long(mood) RETURNS interval IMMUTABLE RETURN interval '2:00';
CREATE FUNCTION near(mood) RETURNS int IMMUTABLE RETURN 0;
CREATE CAST (mood AS interval) WITH FUNCTION long AS IMPLICIT;
CREATE CAST (mood AS int) WITH FUNCTION near AS IMPLICIT;
CREATE VIEW fits AS SELECT takes('ab');
SET DateStyle = DMY;
SET TimeZone = 'Asia/Tokyo';
CREATE FUNCTION literals() RETURNS text BEGIN ATOMIC INSERT INTO events (t[1], e, d) SELECT '2020-01-01 12:00', 'good', '01/02/2020' RETURNING concat(d, e, t); END;
ALTER TYPE mood RENAME VALUE 'good' TO 'fine';
SQL
$n->sql($definitions, database => $_) for qw(plain postgres);
my $joined = $c->add_newcomer('new', cut => -1);

sub outcome
{
	my ($node, @arguments) = @_;
	my $result = $node->try(@arguments);
	return "$result->{sqlstate} $result->{out}";
}

for my $query ((map { "TABLE v$_" } 0 .. $#expressions), q{CALL store('abcd')}, 'TABLE g', 'SELECT literals()', q{SELECT pg_get_viewdef('fits')})
{
	is(outcome($_, $query), outcome($n, $query, database => 'plain'), "$query on node " . $_->id) for $n, $m, $joined;
}
is(PaxosPlain::contents($_, 'postgres'), PaxosPlain::contents($n, 'postgres'), 'the definitions are the same') for $m, $joined;

done_testing;
