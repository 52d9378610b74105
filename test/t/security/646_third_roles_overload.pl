# CREATE on public does not let a role capture a name in another role's index function (src/features/gate/overload_trust.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
my $overload = q{CREATE FUNCTION public.lower(x varchar) RETURNS text IMMUTABLE RETURN 'forged'; GRANT EXECUTE ON FUNCTION public.lower TO app};
$n->sql(<<'SQL');
CREATE ROLE app LOGIN;
CREATE ROLE guest LOGIN;
CREATE SCHEMA app AUTHORIZATION app;
ALTER ROLE app SET search_path = app;
GRANT CREATE ON SCHEMA public TO guest;
SQL
$n->sql(<<'SQL', user => 'app');
CREATE FUNCTION fold(x varchar) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT coalesce(lower(x))';
CREATE TABLE card (pin varchar);
CREATE INDEX folded ON card (fold(pin));
SQL
my $refused = qr/could capture a name in function (?:app\.)?fold/;

$n->sql($overload, user => 'guest');
like($n->try('SELECT paxos_replicate_database()')->{err}, $refused, 'an overload is an obstacle to the conversion');
$n->sql($_) for 'DROP FUNCTION public.lower', 'SELECT paxos_replicate_database()', q{INSERT INTO app.card VALUES ('Pin')};
like($n->try('CREATE FUNCTION public.lower(x varchar) RETURNS text IMMUTABLE RETURN x::int', user => 'guest')->{err},
	$refused, 'a new one is refused before it sees a row');
$n->sql(q{CREATE FUNCTION public.coalesce(varchar) RETURNS text IMMUTABLE RETURN 'forged'}, user => 'guest');
like($n->try('ALTER FUNCTION public.coalesce RENAME TO lower', user => 'guest')->{err}, $refused, 'so is one that has had another word as its name');

$n->sql(<<'SQL');
CREATE ROLE lib;
SET search_path = app;
CREATE FUNCTION app.helper(x text) RETURNS text IMMUTABLE RETURN x;
ALTER FUNCTION app.helper OWNER TO lib;
GRANT EXECUTE ON FUNCTION app.helper TO app;
CREATE OR REPLACE FUNCTION app.fold(x varchar) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT helper(x)';
SQL
like($n->try($overload =~ s/lower/helper/gr, user => 'guest')->{err}, $refused, "and one of a library role's function");

$n->sql(<<'SQL');
ALTER FUNCTION app.fold OWNER TO postgres;
GRANT EXECUTE ON FUNCTION app.fold TO app;
CREATE OR REPLACE FUNCTION app.fold(x varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN lower(x); END';
SQL
like($n->try($overload, user => 'guest')->{err}, $refused, "the same holds for a superuser's function");

$n->sql('DROP INDEX app.folded');
$n->sql($overload, user => 'guest');
like($n->try('CREATE INDEX ON card (fold(pin))', user => 'app')->{err}, $refused, 'and for an overload that precedes the index');
$n->sql(q{ALTER FUNCTION app.fold SET search_path = app});
is($n->sql('CREATE INDEX ON card (fold(pin)); SELECT fold(pin) FROM card', user => 'app'), 'pin', 'the hint works');

$n->sql(<<'SQL');
CREATE SCHEMA lib AUTHORIZATION lib;
GRANT USAGE ON SCHEMA lib TO app;
ALTER FUNCTION app.helper SET SCHEMA lib;
SQL
$n->sql($overload =~ s/lower/helper/gr, user => 'guest');
$n->sql(<<'SQL', user => 'guest');
CREATE TYPE btrim AS RANGE (subtype = varchar);
ALTER TYPE btrim RENAME TO span;
CREATE FUNCTION equals(span, text) RETURNS bool IMMUTABLE RETURN true;
CREATE OPERATOR = (LEFTARG = span, RIGHTARG = text, FUNCTION = equals);
SQL

sub index_with
{
	my ($expression) = @_;
	return $n->try(<<"SQL")->{err};
BEGIN;
CREATE FUNCTION app.other(x varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $expression; END';
CREATE INDEX ON app.card (app.other(pin));
ROLLBACK;
SQL
}

like(index_with($_), qr/could capture a name/, "$_ is refused") for 'helper(x)', 'btrim(x, x)', '(x).lower', 'nullif(x, x)';
is(index_with('upper(x)'), '', 'a body without a comparison is not concerned with an operator "="');

$n->sql($overload =~ s/lower/shared/gr, user => 'guest');
$n->sql('CREATE TABLE lib.shared ()');
is(index_with('shared(x)'), '', 'a table does not compete with a function');

$n->sql('CREATE TYPE upper AS ()', user => 'guest');
is(index_with('upper(x)'), '', 'nor does a composite type');

$n->sql('ALTER SCHEMA app OWNER TO guest; GRANT USAGE ON SCHEMA app TO app');
$n->sql($overload =~ s/public\.lower/app.upper/gr, user => 'guest');
like(index_with('upper(x)'), qr/could capture a name/, "the owner of the function's schema is not trusted");

done_testing;
