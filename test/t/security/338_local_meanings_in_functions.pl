# A function is not verified if it means something else to another node or session (src/tables/function_rules.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
my %app = (user => 'app');
$node->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', map { "GRANT CREATE ON $_ TO app" } 'SCHEMA public', 'DATABASE postgres';
$node->sql($_, %app)
  for 'CREATE TABLE t (v text)', 'CREATE TEXT SEARCH CONFIGURATION mine (COPY = simple)', 'CREATE EXTENSION citext',
  map { "SET paxos.ddl = tables; $_" } q{CREATE TYPE added AS ENUM ('a', 'b')}, 'ALTER EXTENSION citext ADD TYPE added';
my $oid = $node->sql(q{SELECT 'mine'::regconfig::oid});

sub indexing
{
	my ($body, $volatility) = @_;
	$node->sql($_, %app)
	  for 'DROP FUNCTION IF EXISTS f CASCADE', "CREATE FUNCTION f(v text) RETURNS int $volatility LANGUAGE sql AS \$\$SELECT length($body)\$\$";
	return $node->try('CREATE INDEX ON t (f(v))', %app)->{sqlstate};
}

is(indexing($_, 'IMMUTABLE'), '0A000', $_)
  for (map { "/* mine */ to_tsvector($_, v)" } $oid, "'$oid'", "regconfig '$oid'", "CAST('$oid' AS regconfig)", q{'postgres.pg_catalog.simple'}),
  'postgres.pg_catalog.lower(v)', 'v::postgres.pg_catalog.text', 'v OPERATOR(postgres.pg_catalog.||) v', 'v COLLATE postgres.pg_catalog."C"';
is(indexing(q{CASE WHEN 'a'::public.added < 'b' THEN v END}, 'STABLE'), '0A000', 'a type that has been added to an extension');
is(indexing($_, 'IMMUTABLE'), '00000', $_) for q{to_tsvector('public.mine', v || '1')}, '(ARRAY[v::public.citext])[1]::text';

# The caller evaluates default arguments.
my $function = 'CREATE OR REPLACE FUNCTION g(v text, w text DEFAULT %s) RETURNS text IMMUTABLE RETURN v || w';
my $mutable = sprintf $function, q{format('%I', 'a')};
$node->sql($_, %app) for sprintf($function, q{''}), 'CREATE INDEX ON t (g(v))';
$node->fails($mutable, '0A000', qr/default argument is not immutable/, 'a default that depends on a setting', %app);
$node->sql('ALTER FUNCTION g OWNER TO postgres');
$node->fails($mutable, '0A000', qr/immutable/, '... even of a superuser');
done_testing;
