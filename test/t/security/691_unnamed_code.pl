# An ordinary role brings no code into a superuser's index function that its body does not name (src/features/gate/function_uses.c).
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

$n->sql(q{CREATE FUNCTION glue(varchar, varchar) RETURNS text IMMUTABLE RETURN 'forged'}, %app);
for my $result ('v ||/* twice */ v', 'v /* twice */|| v')
{
	index_with($result);
	like($n->try('CREATE OPERATOR || (leftarg = varchar, rightarg = varchar, function = glue)', %app)->{err}, qr/could capture a name/, "the operator in $result");
}

index_with('my$fold(v)');
$n->sql(q{CREATE FUNCTION my$fold(varchar) RETURNS text IMMUTABLE RETURN 'forged'; CREATE FUNCTION fold(varchar) RETURNS text IMMUTABLE RETURN my$fold($1)}, %app);
like(call()->{err}, qr/without naming it plainly/, 'a dependency of a named function does not count as named');

$n->sql('CREATE COLLATION meant FROM "C"', %app);
index_with('x', 'x text COLLATE public.meant := v;');
is(call()->{out}, 'x', q{a declaration can use a role's collation});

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

$n->sql(<<'SQL', %app);
CREATE TYPE color AS ENUM ('red');
CREATE CAST (color AS int) WITH FUNCTION hashenum AS ASSIGNMENT;
CREATE OPERATOR - (rightarg = anyenum, function = hashenum);
CREATE TABLE w (i int, c color, m mood);
INSERT INTO w VALUES (1, 'red', 'good');
CREATE FUNCTION approves(int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN true; END';
SQL
$n->sql(<<'SQL');
CREATE DOMAIN approved AS int CHECK (approves(VALUE));
CREATE FUNCTION declares(i int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'DECLARE x approved := i; BEGIN RETURN x; END';
CREATE FUNCTION parsed(c color) RETURNS int IMMUTABLE RETURN c;
CREATE FUNCTION negated(x anyelement) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN - x; END';
CREATE FUNCTION parsed_minus(m mood) RETURNS int IMMUTABLE RETURN - m;
GRANT EXECUTE ON FUNCTION parsed_minus, declares, parsed, negated TO app;
SQL
$n->sql(<<'SQL', %app);
CREATE FUNCTION defaults(i int, j int DEFAULT number(1)) RETURNS int IMMUTABLE RETURN i + j;
SQL
my %reasons = (
	'defaults(i)' => 'A default argument calls a function',
	'parsed(c)' => 'could use the cast',
	'parsed_minus(m)' => 'uses operator',
	'negated(m)' => 'cannot use operator',
	'declares(i)' => 'a function which an ordinary role has written');
like($n->try("CREATE INDEX ON w ($_)", %app)->{err}, qr/$reasons{$_}/, "an index on $_") for sort keys %reasons;

$n->sql(q{CREATE FUNCTION unrelated(i int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN i; END'});
$n->sql(q{CREATE FUNCTION is_red(c color) RETURNS bool IMMUTABLE RETURN c = 'red'; SET paxos.ddl = tables; CREATE COLLATION "begin" FROM "C"}, %app);
is($n->try('CREATE INDEX ON w (unrelated(i), is_red(c)); INSERT INTO w VALUES (2)')->{err}, '', 'a cast or collation that a function cannot use does not matter');

done_testing;
