# An index function is not rejected for a name or default that it cannot use (src/features/gate/overload_trust.c, src/features/gate/function_names.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
my %app = (user => 'app');
$n->sql('SELECT paxos_replicate_database(); CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app; CREATE SCHEMA archive');
$n->sql(<<'SQL', %app);
CREATE TYPE mood AS ENUM ('a');
CREATE TABLE t (m mood, s text, tags text[]);
CREATE FUNCTION lower(text[]) RETURNS text IMMUTABLE RETURN $1[1];
CREATE FUNCTION slug(text) RETURNS text IMMUTABLE RETURN $1;
CREATE FUNCTION label(mood) RETURNS text IMMUTABLE RETURN 'a';
CREATE FUNCTION same(mood, text) RETURNS bool IMMUTABLE RETURN true;
CREATE OPERATOR = (leftarg = mood, rightarg = text, function = same);
SQL

# The error of a write to a table whose index uses a superuser's function with this result.
sub write_with
{
	my ($result, $change) = @_;
	$n->sql(<<"SQL");
CREATE FUNCTION f(m mood, search text, tags text[]) RETURNS text IMMUTABLE LANGUAGE plpgsql AS \$f\$BEGIN RETURN $result; END\$f\$;
CREATE INDEX ON t (f(m, s, tags));
SQL
	$n->sql($change) if $change;
	my $error = $n->try(q{INSERT INTO t VALUES ('a', 'simple', '{a}')}, %app)->{err};
	$n->sql('DROP FUNCTION f CASCADE; TRUNCATE t');
	return $error;
}

my $captured = qr/42501.*could capture a name/;
is(write_with($_), '', "no built-in namesake takes the arguments of $_") for 'lower(tags)', 'm = search', 'm = ANY (tags)';
like(write_with($_), $captured, "one takes those of $_") for q{m = 'a'}, q{lower('{a}'::text[])};
is(write_with('public.slug(search)', 'CREATE FUNCTION archive.slug(text) RETURNS text IMMUTABLE RETURN $1'), '', 'a qualified call cannot mean another schema');
like(write_with($_), $captured, "$_ can") for 'slug(search)', '(public.slug(search)).slug';
like(write_with('public.slug(search)', 'CREATE FUNCTION slug(anyelement) RETURNS text IMMUTABLE LANGUAGE sql AS $$SELECT 1::text$$'), $captured, 'its own schema counts');
like(write_with(q{label('a'::mood)}, 'CREATE FUNCTION archive.label(anyenum) RETURNS text IMMUTABLE LANGUAGE sql AS $$SELECT 1::text$$'), $captured, 'a constant can be an enum');

$n->sql('SET paxos.ddl = tables; CREATE TEXT SEARCH CONFIGURATION search (COPY = simple)', %app);
is(write_with($_), '', "a variable is no text search configuration: $_") for 'upper(search)', q{'\' || search || '--' || search};
is(write_with($_), '', "nor is a mere string: $_") for q{'search'}, '$$public.search$$', q{'sea' || 'rch' /* search */};
like(write_with(q{to_tsvector('search', search)}), qr/42501.*configuration search/, 'but an argument can be one');
$n->sql('DROP TEXT SEARCH CONFIGURATION search');

$n->sql(<<'SQL', %app);
CREATE FUNCTION dash() RETURNS text IMMUTABLE RETURN '-';
CREATE FUNCTION joined(s text, glue text DEFAULT dash(), blank text DEFAULT ' ') RETURNS text IMMUTABLE RETURN replace(s, blank, glue);
SQL
is($n->try("CREATE INDEX ON t ($_)", %app)->{err}, '', "$_ calls no default") for q{joined(s, '_', ' ')}, q{joined(s, '_')}, q{joined(s, blank => ' ', glue => '_')};
like($n->try("CREATE INDEX ON t ($_)", %app)->{err}, qr/A default argument calls a function/, "$_ does")
  for 'joined(s)', q{joined(s, blank => ' ')}, q{joined(joined(s), '_')};

sub rename_with
{
	my ($body) = @_;
	$n->sql(<<"SQL");
CREATE FUNCTION bucket(v int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS '$body';
CREATE TABLE p (v int) PARTITION BY LIST (bucket(v));
CREATE TABLE p1 PARTITION OF p DEFAULT;
SQL
	my $error = $n->try('ALTER FUNCTION bucket RENAME TO renamed')->{err};
	$n->sql('DROP TABLE p; DROP FUNCTION IF EXISTS bucket, renamed');
	return $error;
}

is(rename_with('DECLARE bucket int := v % 4; BEGIN RETURN bucket; END'), '', 'a variable can have the name of its function');
like(rename_with("BEGIN $_; RETURN 0; END"), qr/2BP01/, "the name matters in $_")
  for 'RETURN "bucket" . v', 'RETURN bucket/**/.v', 'RETURN bucket(v)', 'RETURN (v).bucket', 'EXIT bucket WHEN v < 0';

done_testing;
