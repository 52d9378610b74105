# An object can capture a name in an index function although none of its owner's functions is called: an aggregate, a
# strict function that gets a null, the type of a literal.  None is used (src/features/gate/index_function.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
my $LOCAL = q{SET paxos.ddl = 'tables'; SET paxos.read_consistency = local;};
$n1->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'CREATE SCHEMA app', 'GRANT ALL ON SCHEMA app TO guest',
  'CREATE COLLATION public.plain FROM "C"', 'CREATE TEXT SEARCH CONFIGURATION public.words (COPY = simple)';
$c->await_equal;
$n2->sql("$LOCAL CREATE SEQUENCE secret");
my $secret = $n2->sql(q{SELECT 'secret'::regclass::oid});

my $aggregate = "(SFUNC = oidlarger, STYPE = oid, FINALFUNC = nextval, INITCOND = '$secret')";
for (
	[ 'aggregated', 'ceil(v)', 'AGGREGATE app.ceil(int)', $aggregate ],
	[ 'skipped', 'quote_nullable(nullif(v, 1))', 'FUNCTION app.quote_nullable(int)', 'RETURNS text STRICT RETURN 1' ],
	[ 'literal', q{initcap('a')}, 'TYPE app.initcap', q{AS ENUM ('a')} ],
	[ 'collated', q{upper('a' COLLATE plain)}, 'COLLATION app.plain', 'FROM "POSIX"' ],
	[ 'searched', q{to_tsvector('words', 'cats')}, 'TEXT SEARCH CONFIGURATION app.words', '(COPY = english)' ])
{
	my ($name, $body, $object, $definition) = @$_;
	$n1->sql($_)
	  for "CREATE FUNCTION app.$name(v int) RETURNS text IMMUTABLE LANGUAGE sql SET search_path = app, public AS \$\$SELECT ${body}::text\$\$",
	  "CREATE TABLE $name (v int)", "CREATE INDEX ON $name (app.$name(v))";
	$c->await_equal;
	$n2->sql("$LOCAL CREATE $object $definition", %guest);
	$n2->fails("SELECT app.$name(1)", '42501', qr/cannot use .* of an ordinary role/, "a session does not use $object");
	$n1->sql("INSERT INTO $name VALUES (1)");
	$n2->poll_sql("$LOCAL SELECT stuck OR EXISTS (SELECT FROM $name) FROM paxos.status");
	like($n2->sql('SELECT stuck_why FROM paxos.status'), qr/cannot use .* of an ordinary role/, 'nor does the apply worker');
	$n2->sql("$LOCAL DROP $object", %guest);
	$c->await_equal;
}
is($n2->sql('SELECT is_called FROM secret'), 'f', 'the aggregate has not run as the owner of the table');

$n1->fails("CREATE AGGREGATE app.ceil(int) (SFUNC = int4pl, STYPE = int, FINALFUNC = pg_cancel_backend, INITCOND = '-1')",
	'42501', qr/cannot use .* of an ordinary role/, 'a replicated aggregate does not run when the index is rebuilt', %guest);
$n1->sql($_)
  for q{CREATE FUNCTION app.squared(v int) RETURNS text IMMUTABLE LANGUAGE sql SET search_path = app, public AS 'SELECT (v ^ 2)::text'},
  'CREATE TABLE squared (v int)', 'CREATE INDEX ON squared (app.squared(v))', 'INSERT INTO squared VALUES (1)';
$n1->fails('CREATE OPERATOR app.^ (LEFTARG = int, RIGHTARG = int, FUNCTION = pg_try_advisory_xact_lock)',
	'42501', qr/cannot use .* of an ordinary role/, 'nor does the volatile function of a replicated operator', %guest);

# What is no obstacle.
$n1->sql($_, %guest) for q{CREATE TYPE app.mood AS ENUM ('a')}, 'CREATE FUNCTION app.twice(int) RETURNS int IMMUTABLE RETURN 2 * $1';
$n1->sql($_)
  for 'CREATE AGGREGATE app.total(int) (SFUNC = int4pl, STYPE = int)',
  q{CREATE FUNCTION app.mixed(v int) RETURNS text IMMUTABLE LANGUAGE sql AS $$SELECT app.total(app.twice(v)) || 'a'::app.mood::text$$},
  q{CREATE FUNCTION app.is_a(v anyelement) RETURNS bool IMMUTABLE LANGUAGE sql AS $$SELECT v = 'a'$$},
  'CREATE TABLE usual (v int, w text)', 'CREATE INDEX ON usual (app.mixed(v), app.is_a(w))', q{INSERT INTO usual VALUES (1, 'a')};
is($c->same_everywhere('SELECT app.mixed(v) FROM usual', 'replicated objects'), '2a', 'can be used');
is($n2->sql(qq{$LOCAL CREATE TYPE app.mine AS ENUM ('a'); SELECT app.is_a('a'::app.mine)}, %guest), 't', 'and so can the local type of an argument');

done_testing();
