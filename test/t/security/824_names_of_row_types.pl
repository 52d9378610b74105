# A word in the body of an index function can be the name of a table.  DDL on that table does not make the function fail for a
# row that its origin has accepted (src/features/gate/index_code.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1) = $c->nodes;
my %guest = (user => 'guest');
$n1->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest',
  q{CREATE FUNCTION folded(word text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'DECLARE result text := lower(word); BEGIN RETURN result; END'},
  'CREATE TABLE t (v text)', 'CREATE INDEX ON t (folded(v))';

my $writer = $n1->session;
$writer->query(q{BEGIN; INSERT INTO t VALUES ('A')});
$n1->sql($_, %guest) for 'CREATE DOMAIN born AS date CHECK (VALUE <= current_date)', 'CREATE DOMAIN short AS text CHECK (length(VALUE) < 9)';
$n1->sql($_, %guest) for 'CREATE TABLE result (b born)', 'DROP TABLE result';
$n1->sql('SET paxos.ddl = tables; CREATE TABLE result (s short) USING heap', %guest);
$n1->sql('ALTER TABLE result SET ACCESS METHOD paxos', %guest);
$writer->query('COMMIT');
$n1->sql(q{INSERT INTO t VALUES ('B')});
is($c->same_everywhere('SELECT count(*) FROM t', 'a variable with the name of a table'), 2, 'is no obstacle');

# The rest needs unqualified names in a body, which CREATE INDEX does not find in later versions.
if ($n1->sql('SHOW server_version_num') >= 170_000)
{
	done_testing();
	exit;
}

# A row type can hide another type.
$n1->sql('CREATE SCHEMA app AUTHORIZATION guest');
$n1->sql($_, %guest)
  for q{CREATE TYPE public.mood AS ENUM ('a')}, 'CREATE TABLE app.other ()',
  q{CREATE FUNCTION app.is_a(v text) RETURNS bool IMMUTABLE LANGUAGE sql AS $$SELECT v::mood IS NULL$$},
  'CREATE TABLE app.u (v text)', 'CREATE INDEX ON app.u (app.is_a(v))';
$writer->query(q{BEGIN; INSERT INTO app.u VALUES ('a')});
for (
	'CREATE TABLE app.mood ()',
	'BEGIN; CREATE TABLE app.mood (); COMMIT',
	'ALTER TABLE app.other RENAME TO mood',
	'CREATE VIEW app.mood AS SELECT 1',
	'CREATE TYPE app.span AS RANGE (SUBTYPE = int, MULTIRANGE_TYPE_NAME = app.mood)')
{
	$n1->fails($_, '0A000', qr/could execute function app.is_a/, $_, %guest);
}
$writer->query('COMMIT');
is($c->same_everywhere('SELECT count(*) FROM app.u', 'the row of an open transaction'), 1, 'is applied');

# A table that is behind the type in the search path hides nothing.
$n1->sql($_, %guest)
  for q{CREATE TYPE app.size AS ENUM ('a')},
  q{CREATE FUNCTION app.sized(v text) RETURNS bool IMMUTABLE SET search_path = app, public LANGUAGE sql AS $$SELECT v::size = 'a'$$},
  'CREATE INDEX ON app.u (app.sized(v))', 'CREATE TABLE public.size (a int)', 'ALTER TABLE public.size ADD b int',
  'BEGIN; ALTER TABLE public.size ADD c int; COMMIT', 'CREATE INDEX CONCURRENTLY ON public.size (a)', 'DROP TABLE public.size';
$c->same_everywhere('SELECT count(*) FROM app.u WHERE app.sized(v)', 'such a table can come and go');

$n1->sql($_, %guest)
  for 'CREATE TYPE public.span AS RANGE (SUBTYPE = int, MULTIRANGE_TYPE_NAME = public.spans)',
  q{CREATE FUNCTION app.spanned(v text) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT NULL::spans IS NULL'},
  'CREATE INDEX ON app.u (app.spanned(v))';
$n1->fails('DROP TYPE public.span', '42704', qr/"spans" does not exist/, 'a multirange type cannot go with its range type', %guest);

# The index is younger than the step that creates the table.
$n1->sql($_, %guest)
  for q{CREATE TYPE public.color AS ENUM ('a')},
  q{CREATE FUNCTION app.colored(v text) RETURNS bool IMMUTABLE LANGUAGE sql AS $$SELECT v::color = 'a'$$};
my $creator = $n1->session(%guest);
$creator->query('BEGIN; CREATE TABLE app.color ()');
($c->nodes)[1]->sql('CREATE INDEX ON app.u (app.colored(v))', %guest);
like($creator->query('COMMIT'), qr/40001/, 'a concurrent CREATE TABLE fails');

done_testing();
