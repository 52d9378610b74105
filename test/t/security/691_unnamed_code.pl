# An ordinary role brings no code into a superuser's index function that its body does not name (src/hooks/function_uses.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
my %app = (user => 'app');
$n->sql('SELECT paxos_replicate_database(); CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app; CREATE SCHEMA lib; CREATE TABLE t (v varchar)');

sub index_with
{
	my ($result, $declarations) = (@_, '');
	return $n->sql(<<"SQL");
DROP FUNCTION IF EXISTS lib.f CASCADE;
CREATE FUNCTION lib.f(v varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS \$\$DECLARE $declarations BEGIN RETURN $result; END\$\$;
CREATE INDEX ON t (lib.f(v));
SQL
}

sub call { return $n->try(q{SET search_path = lib; SELECT f('x')}) }

index_with(q{regexp_replace(v, '(a+)', '')});
$n->sql(<<'SQL', %app);
SET paxos.ddl = tables;
CREATE SEQUENCE marker;
CREATE DOMAIN d AS text CHECK (setval('public.marker', 42) > 0);
CREATE TYPE r AS (a d);
CREATE FUNCTION regexp_replace(varchar, r, text) RETURNS text RETURN $3;
SQL
is(call()->{sqlstate}, '42501', 'a local overload is rejected');
is($n->sql('SELECT last_value FROM marker'), 1, 'before the domain of its argument is checked');

index_with('v ||/* twice */ v');
$n->sql(q{CREATE FUNCTION glue(varchar, varchar) RETURNS text IMMUTABLE RETURN 'forged'}, %app);
like($n->try('CREATE OPERATOR || (leftarg = varchar, rightarg = varchar, function = glue)', %app)->{err}, qr/could capture a name/, 'an operator ends at a comment');

index_with('my$fold(v)');
$n->sql(q{CREATE FUNCTION my$fold(varchar) RETURNS text IMMUTABLE RETURN 'forged'; CREATE FUNCTION fold(varchar) RETURNS text IMMUTABLE RETURN my$fold($1)}, %app);
like(call()->{err}, qr/without naming it plainly/, 'a dependency of a named function does not count as named');

$n->sql('CREATE COLLATION meant FROM "C"', %app);
index_with('x', 'x text COLLATE public.meant := v;');
is(call()->{out}, 'x', q{a declaration can use a role's collation});
$n->sql('DROP COLLATION meant; SET paxos.ddl = tables; CREATE COLLATION meant FROM "C"', %app);
is(call()->{sqlstate}, '42501', 'unless that is local');

$n->sql(<<'SQL');
CREATE FUNCTION number(x anyelement) RETURNS int IMMUTABLE SET search_path = pg_catalog LANGUAGE plpgsql AS 'BEGIN RETURN x; END';
CREATE FUNCTION varies(anyelement) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN random(); END';
GRANT EXECUTE ON FUNCTION number, varies TO app;
SQL
$n->sql(<<'SQL', %app);
CREATE TYPE mood AS ENUM ('good');
CREATE FUNCTION own(mood) RETURNS int RETURN random();
CREATE TABLE u (m mood);
CREATE INDEX ON u (number(m));
SQL
like($n->try("CREATE CAST (mood AS int) WITH FUNCTION $_", %app)->{err}, qr/0A000.*could use the cast/s, "a cast with $_") for 'varies', 'hashenum', 'own AS ASSIGNMENT';
is($n->try('CREATE CAST (mood AS int) WITH FUNCTION own', %app)->{err}, '', 'the function of an explicit cast is examined at its call');

done_testing;
