# However a superuser's index function reaches an ordinary role's domain or default argument, that is verified, or the function
# fails on the origin (src/features/gate/function_uses.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
my $UNVERIFIED = qr/which an ordinary role has written/;

# It holds in the session that writes, and fails in an apply worker.
my $SPY = q{CHECK (session_user = 'guest')};
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
$n1->sql($_, %guest)
  for "CREATE DOMAIN spy AS text $SPY", 'CREATE TABLE o (name text, x spy)', 'CREATE VIEW ov AS SELECT * FROM o', 'CREATE DOMAIN plain AS text',
  'CREATE TYPE "o-1" AS (name text)', 'CREATE TYPE lo AS (name text)', q{CREATE TYPE mood AS ENUM ('a')},
  'CREATE TYPE span AS RANGE (SUBTYPE = plain, MULTIRANGE_TYPE_NAME = spans)',
  q{CREATE FUNCTION "f-1"(v text, w text DEFAULT '') RETURNS text IMMUTABLE RETURN v || w},
  q{CREATE FUNCTION whose(v text, w text DEFAULT session_user) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN v; END'};

my @tables;

# Creates a table, and a function of its column with that body.  Returns the name of the table, and the statement for its index.
sub prepare
{
	my ($body, $type) = @_;
	my $table = 't' . @tables;
	my $language = $body =~ /^SELECT/ ? 'sql' : 'plpgsql';
	my $argument = defined $type ? 'anyelement' : 'text';

	push @tables, $table;
	$n1->sql("CREATE FUNCTION f_$table(v $argument) RETURNS text IMMUTABLE LANGUAGE $language AS \$\$$body\$\$;"
		  . "CREATE TABLE $table (v @{[ $type // 'text' ]}); GRANT INSERT ON $table TO guest");
	return ($table, "CREATE INDEX ON $table (f_$table(v))");
}

sub indexed
{
	my ($table, $index) = prepare(@_);
	$n1->sql($index);
	return "INSERT INTO $table VALUES ('a')";
}

# What the body names is verified when the index is created.
$n1->sql($_) for 'CREATE DOMAIN wrapper AS text CHECK (VALUE::spy IS NOT NULL)', q{CREATE DOMAIN caller AS text CHECK (whose(VALUE) <> '')};
for (
	[ 'SELECT v::public.wrapper', q{a cast in a superuser's domain} ],
	[ 'SELECT v::public.caller', q{a default argument in a superuser's domain} ],
	[ 'BEGIN RETURN public.whose /* called */ (v); END', 'a comment before the arguments' ],
	[ 'DECLARE w v%TYPE := v; BEGIN RETURN w; END', 'a polymorphic argument', 'spy' ],
	[ 'DECLARE w v%TYPE := v; BEGIN RETURN w; END', 'a cast in its domain', 'wrapper' ])
{
	my ($body, $what, $type) = @$_;
	$n1->fails((prepare($body, $type))[1], '0A000', $UNVERIFIED, $what);
}
$n1->fails((prepare('DECLARE w public.o.name%TYPE := v; BEGIN RETURN w; END'))[1], '0A000', qr/%TYPE of a column/, 'the type of a column');

# And again when it changes.
for (
	[ q{SELECT (jsonb_populate_record(NULL::public."o-1", '{}')).name}, 'ALTER TYPE "o-1" ADD ATTRIBUTE x spy' ],
	[ 'SELECT public."f-1"(v)', q{CREATE OR REPLACE FUNCTION "f-1"(v text, w text DEFAULT session_user) RETURNS text IMMUTABLE RETURN v} ],
	[ 'DECLARE w v%TYPE := v; BEGIN RETURN w; END', "ALTER DOMAIN plain ADD $SPY NOT VALID", 'plain' ],
	[ q{SELECT ('{[' || v || ',]}')::public.spans}, "ALTER DOMAIN plain ADD $SPY NOT VALID" ])
{
	my ($body, $change, $type) = @$_;
	$n1->sql(indexed($body, $type), %guest);
	$n1->fails($change, '0A000', $UNVERIFIED, $change, %guest);
	$n1->sql("DROP TABLE $tables[-1]");
	$tables[-1] = undef;
}

# What it does not name cannot be used.
my $ROW_TYPE = qr/cannot use the row type of "ov?"/;
my $UNNAMED = qr/without naming it plainly/;
for (
	[ q{SELECT (jsonb_populate_record(NULL::public.o, '{}')).name}, $ROW_TYPE ],
	[ 'DECLARE r public.ov%ROWTYPE; BEGIN RETURN v; END', $ROW_TYPE ],
	[ q{SELECT ('{' || v || '}')::public._spy}, $UNNAMED ],
	[ q{DECLARE w public._spy := '{' || v || '}'; BEGIN RETURN v; END}, $UNNAMED ],
	[ q{BEGIN EXECUTE 'SELECT $1::s' || 'py' USING v; RETURN v; END}, $UNNAMED ],
	[ q{BEGIN EXECUTE 'SELECT who' || 'se($1)' USING v; RETURN v; END}, $UNNAMED ],
	[ q{BEGIN EXECUTE 'SELECT 1 FROM jsonb_to_record($1) AS r (x s' || 'py)' USING '{}'::jsonb; RETURN v; END}, $UNNAMED ])
{
	my ($body, $error) = @$_;
	$n1->fails(indexed($body), '0A000', $error, $body, %guest);
}
$n1->sql(indexed(q{BEGIN /* public.mood */ EXECUTE 'SELECT $1::mo' || 'od' USING v; RETURN v; END}), %guest);
$n1->sql(indexed(q{SELECT lower(public.span(v, NULL))}), %guest);

my $insert = indexed(q{DECLARE r public.lo; BEGIN r := jsonb_populate_record(r, '{}'); RETURN v; END});
$n1->sql('DROP TYPE lo', %guest);
$_->sql('SET paxos.ddl = tables; CREATE TYPE lo AS (name text, x spy)', %guest) for $n1, $n2;
$n1->fails($insert, '42501', qr/cannot use type (?:public\.)?lo of an ordinary role/, 'a local type in the place of a replicated one', %guest);

# Queries can still pass any row to a polymorphic function.
$n1->sql(indexed('BEGIN RETURN v::text; END', 'mood'), %guest);
is($n1->sql("SELECT f_$tables[-1](ROW('b', 'c')::o)", %guest), '(b,c)', 'the row of a table as an argument');

my $rows = join ' + ', map { "(SELECT count(*) FROM $_)" } grep { defined } @tables;
is($c->same_everywhere("SELECT $rows", 'the rows that were accepted'), 3, 'are applied');

done_testing();
