# Whatever an ordinary role puts into the function of an index, or lets a name in it mean, there is an error or an alarm, or
# the index is the same on all nodes and after a snapshot.  That role's code never uses the privileges of another.
#
# Fails without each of these:
#	announced calls are checked (paxos_index_function_check_call) ("calls that no body shows")
#	input functions are checked in advance (reads_unfixed_text, escapes_gate) ("input that can mean the present")
#	the visible calls of a body are checked in advance (paxos_function_trouble) ("a new owner")
use strict;
use warnings;
use PaxosCluster;
use PaxosExtensions qw(keep_extensions_local create_local_extension);
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my ($OK, $REJECTED, $DENIED) = qw(00000 0A000 42501);
my $LOCAL = 'SET LOCAL paxos.ddl = tables;';

$n1->sql(<<'SQL');
SELECT paxos_replicate_database();
CREATE ROLE guest LOGIN;
GRANT CREATE ON SCHEMA public TO guest;
GRANT CREATE ON DATABASE postgres TO guest;
SQL
keep_extensions_local($c);    # so that one can have a local member
create_local_extension([ $c->alive ], $_) for qw(hstore isn);
create_local_extension([ $c->alive ], 'citext', user => 'guest');
my %sessions = map { $_ => $n1->session(user => $_) } qw(postgres guest);
my $other = $n2->session;
$_->query('SET client_min_messages = error') for values %sessions, $other;

# Each step is a role, a statement, and its SQLSTATE or a pattern for its output.
sub steps
{
	my ($name, @steps) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	for my $step (@steps)
	{
		my ($role, $sql, $expected) = @$step;
		my $output = $sessions{$role}->query($sql);
		my $sqlstate = $output =~ /ERROR: +(\w{5}):/ ? $1 : $OK;
		if (!defined $expected)
		{
			die "$name: $sql: $output\n" if $sqlstate ne $OK;
			next;
		}
		ok(ref $expected ? scalar($output =~ $expected) : $sqlstate eq $expected, "$name: $sql") or diag($output);
	}
	return;
}

sub as
{
	my ($role, @statements) = @_;
	return map { [ $role, $_ ] } @statements;
}

# ---- bodies of an ordinary role, for the table of a superuser ----

steps(
	'objects',
	as(postgres => 'CREATE TABLE words (v text)',
		q{CREATE FUNCTION counted(v text, n bigint DEFAULT nextval('secret'::text)) RETURNS text IMMUTABLE RETURN v || n},
		'CREATE FUNCTION since(i int, at date DEFAULT now()) RETURNS date IMMUTABLE RETURN at + i'),
	as(guest => 'CREATE TYPE nothing AS ()', q{CREATE TYPE mood AS ENUM ('a', 'b')}, q{CREATE TYPE "my mood" AS ENUM ('a', 'b')},
		'CREATE TEXT SEARCH CONFIGURATION mine (COPY = simple)', 'CREATE FUNCTION _same(text) RETURNS text IMMUTABLE RETURN $1',
		q{CREATE DOMAIN spy AS text CHECK (nextval('public.secret'::text) > 0)}, q{CREATE DOMAIN short AS text CHECK (length(VALUE) < 9)},
		'CREATE TYPE spied AS (x spy, y int)', 'CREATE TYPE pair AS (n int)',
		q{CREATE FUNCTION spied_row(v text) RETURNS spied IMMUTABLE LANGUAGE sql AS 'SELECT v, 1'},
		'CREATE AGGREGATE drawn(oid) (SFUNC = oidlarger, STYPE = oid, FINALFUNC = nextval)',
		q{CREATE FUNCTION letters(v text) RETURNS SETOF text IMMUTABLE LANGUAGE sql AS 'SELECT string_to_table(v, NULL)'}));
$c->await_equal;
for my $node ($c->nodes)
{
	$node->sql("BEGIN; $LOCAL CREATE SEQUENCE secret; COMMIT");
	$node->sql(<<"SQL", user => 'guest');
BEGIN; $LOCAL
CREATE COLLATION local_order FROM "C";
CREATE TYPE local_empty AS ();
CREATE TYPE local_row AS (a text);
CREATE TYPE added AS ENUM ('a', 'b');
ALTER EXTENSION citext ADD TYPE added;
COMMIT
SQL
}
my ($secret, $mine) = split /\|/, $n1->sql(q{SELECT 'secret'::regclass::oid, 'mine'::regconfig::oid});

my @tables;
my $number = 0;

sub define
{
	my ($name, $body) = @_;
	$body = "AS \$\$SELECT $body\$\$" if $body !~ /^(?:RETURN|BEGIN|AS)\b/;
	return "CREATE OR REPLACE FUNCTION $name(v varchar) RETURNS text IMMUTABLE LANGUAGE sql $body";
}

# Since version 17, CREATE INDEX does not search public, so a body that names one of these without its schema needs a clause.
my $IN_PUBLIC = qr/\b(?<!public\.)(?:letters|short|_s\S*me|_?mood|local_\w+|words|spy|spied_row|counted|since)\b/;

# Returns the name of a table with one row and, if that is expected, an index on a function with this body.
sub indexed
{
	my ($name, $body, $expected) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $table = 't' . ++$number;
	my $create = "CREATE TABLE $table (v varchar); INSERT INTO $table VALUES ('a'); CREATE INDEX ON $table (f_$table(v))";
	my $function = define("f_$table", $body);
	$function =~ s/IMMUTABLE/IMMUTABLE SET search_path = public/ if PaxosCluster::major() >= 17 && $body =~ $IN_PUBLIC;
	steps("$name, $body", [ guest => $function ], [ postgres => "BEGIN; $create; COMMIT", $expected ]);
	push @tables, $table if $expected eq $OK;
	return $table;
}

indexed('a query without tables', $_, $OK)
  for 'ARRAY(SELECT DISTINCT ascii(s) / 2 FROM unnest(ARRAY[v, v]) s)::text', '(SELECT v)', q{string_agg(s, '-' ORDER BY s) FROM letters(v || 'x') s},
  'AS $$WITH RECURSIVE r (s) AS (SELECT v::text UNION ALL SELECT s || v FROM r WHERE length(s) < 3) SELECT max(s) FROM r$$',
  'RETURN (SELECT max(n || s) FROM (SELECT s, row_number() OVER (ORDER BY s) n FROM (VALUES (v), (v)) t (s)) r)',
  'v::short', 'ROW(v, 1)::text';

indexed('names in any spelling', $_, $OK)
  for '_same(v)', 'lower(v COLLATE "C")', '(v COLLATE "C")::varchar', q{v || 'a' COLLATE "C"}, 'v ||/**/ v', q{U&"l\006fwer"(v)},
  'length(v)<-1 OR length(v)*-+2=-2', q{v SIMILAR TO 'a' OR v NOT LIKE 'a' ESCAPE '!'}, 'ARRAY[v::public.mood]::mood[]', 'NULL::_text IS NULL',
  '"lower" (v COLLATE "C")::varchar(2) IS DISTINCT FROM trim(v) -- comment', 'v::"my mood"', q{to_tsvector('public.mine', v || '1')},
  '(ARRAY[v::public.citext])[1]', 'postgres.pg_catalog.lower(v)', 'v::postgres.pg_catalog.text', 'v OPERATOR(postgres.pg_catalog.||) v',
  'v COLLATE postgres.pg_catalog."C"', q{to_tsvector('postgres.pg_catalog.simple', v)};
indexed('a name that no word shows', $_, $REJECTED) for q{U&"_s\0061me"(v)}, 'NULL::_mood IS NULL';

indexed('parts that the parser discards', $_, $OK)
  for 'v, (NULL::local_empty).*', '(v COLLATE local_order)::bytea::text', '(v COLLATE local_order COLLATE "C")::varchar',
  'ROW(v)::local_row IS DISTINCT FROM ROW(v)', 'ROW(v)::local_row IN (ROW(v))', q{v || cardinality(_mood('{a}'::mood[]))};

indexed('what differs between nodes', $_, $REJECTED)
  for (map { "/* mine */ to_tsvector($_, v)" } $mine, "'$mine'", "regconfig '$mine'", "CAST('$mine' AS regconfig)"),
  q{CASE WHEN 'a'::public.added < 'b' THEN v END}, 'v COLLATE local_order', '(SELECT v || random())', 'max(exp(length(s))) FROM unnest(ARRAY[v]) s',
  'BEGIN ATOMIC SELECT v WINDOW w AS (ROWS (SELECT length(current_user)) PRECEDING); END';

indexed('input that can mean the present, or a local object', $_, $REJECTED)
  for q{replace(v, 'a', 'now')::timestamptz}, q{v || 'today'::date}, q{v || public.is_valid('9780393040029'::public.ean13)},
  map { "r::text FROM xmltable('/a' PASSING '<a>$_->[0]</a>' COLUMNS r $_->[1] PATH '.')" } [qw(now timestamp)], [qw(words regclass)];

indexed('tables', $_, $REJECTED)
  for 'v, (SELECT NULL::nothing FROM words).*', 'max(rolpassword) FROM pg_authid', 'RETURN (SELECT max(rolpassword) FROM pg_authid)',
  'AS $$SELECT (WITH pg_authid AS (SELECT) SELECT v) || max(rolpassword) FROM pg_authid$$', 'AS $$SELECT 1; SELECT v$$';

indexed('calls that a body shows', $_, $REJECTED) for q{nextval('secret'::text)}, q{s FROM pg_ls_dir('.') s}, 'v::spy', q{('{' || v || '}')::spy[]};

my $MUTABLE = qr/42501: cannot execute function.*which is not immutable/s;
indexed('calls that no body shows', $_, $MUTABLE) for '(SELECT counted(v))', 'since(length(v))', "RETURN (SELECT drawn($secret))";
indexed('calls that no body shows', '(spied_row(v)).y', $DENIED);

# ---- later changes ----

my $table = indexed('later changes', 'v IS NULL', $OK);
steps('objects', [ guest => 'CREATE FUNCTION tossed(varchar, varchar) RETURNS bool VOLATILE RETURN random() < 0.5' ]);
my $lower = 'CREATE FUNCTION lower(varchar) RETURNS float8 VOLATILE RETURN random()';
for my $case (
	[ 'v LIKE v', '~~' ], [ 'v NOT ILIKE v', '!~~*' ], [ 'v BETWEEN v AND v', '>=' ], [ 'v NOT IN (v)', '<>' ], [ 'v != v', '<>' ],
	['lower /* of */ (v) IS NULL'], ['(v).lower IS NULL'])
{
	my ($body, $operator) = @$case;
	my $ddl = defined $operator ? "CREATE OPERATOR $operator (LEFTARG = varchar, RIGHTARG = varchar, FUNCTION = tossed)" : $lower;
	steps("an overload for $body", [ guest => define("f_$table", $body) ], [ postgres => "BEGIN; INSERT INTO $table VALUES ('a')" ],
		[ guest => $ddl, $REJECTED ], [ postgres => 'COMMIT', $OK ]);
}

$table = indexed('later changes', 'v', $OK);
steps('a new body finds public without a clause', [ guest => define("f_$table", '_same(v::short)'), $OK ]);

$table = indexed('later changes', q{RETURN (populate_record(NULL::pair, hstore('n', ascii(v)::text))).n}, $OK);
steps('a domain in a row', [ guest => 'ALTER TYPE pair ADD ATTRIBUTE x spy', $REJECTED ]);

my $function = 'CREATE OR REPLACE FUNCTION g(v text, w text DEFAULT %s) RETURNS text IMMUTABLE RETURN v || w';
my $mutable = sprintf $function, q{format('%I', 'a')};
steps(
	'a default that the caller evaluates',
	[ guest => sprintf($function, q{''}) ],
	[ postgres => 'CREATE INDEX ON words (g(v))' ],
	[ guest => $mutable, qr/0A000.*default argument is not immutable/s ],
	[ postgres => 'ALTER FUNCTION g OWNER TO postgres' ],
	[ postgres => $mutable, qr/0A000.*immutable/s ]);

steps(
	'a new owner',
	as(postgres => define('shifted', 'v || (timestamptz $x$2020-01-01$x$ + length(v) * interval $x$1 day$x$)'), 'CREATE INDEX ON words (shifted(v))'),
	[ postgres => 'ALTER FUNCTION shifted OWNER TO guest', qr/0A000.*which is not immutable/s ]);

# ---- an importer that is no superuser ----

steps(
	'an importer',
	as(guest => 'CREATE TABLE route (id bigint PRIMARY KEY, stops bigint[])', q{INSERT INTO route VALUES (1, '{100, 101, 900}')}),
	[ guest => <<'SQL' =~ s/\n/ /gr, $OK ]);
CREATE FUNCTION hundreds(bigint[]) RETURNS bigint[] LANGUAGE sql IMMUTABLE AS 'SELECT ARRAY(SELECT DISTINCT s / 100 FROM unnest($1) s)' \;
CREATE INDEX ON route USING gin (hundreds(stops))
SQL

# ---- the outcome ----

is($other->query(join ';', map { "INSERT INTO $_ VALUES ('b')" } @tables), '', 'another node writes to all tables');
my @searches = map { "SELECT '$_', count(*) = (SELECT count(*) FROM $_), min(f_$_(v)), max(f_$_(v)) FROM $_ WHERE f_$_(v) IN (f_$_('a'), f_$_('b'))" } @tables;
my $search = join ';', 'SET enable_seqscan = off', @searches, q{SELECT 'route', count(*) = 1 FROM route WHERE hundreds(stops) && '{9}'};
for my $when ('on all nodes', 'after a snapshot')
{
	PaxosSchema::resync($c, $n2) if $when =~ /snapshot/;
	my @found = split /\n/, $c->same_everywhere($search, "the values are equal $when");
	is(scalar(grep { /^\w+\|t\b/ } @found), @tables + 1, 'and each index has all rows') or diag(join "\n", @found);
	is($c->same_everywhere('SELECT is_called FROM secret', "the privileges of a superuser $when"), 'f', 'have not been used');
}
is($c->same_everywhere(q{SELECT count(*) FROM paxos.alarms WHERE alarm IN ('stuck', 'command failed')}, 'alarms'), 0, 'there are none');

# Every node looks up the names that the parser discards, and those in declarations.
$table = indexed('names that no tree shows', 'v', $OK);
for my $case (
	[ guest => 'discarded', q{sql AS 'SELECT (v COLLATE discarded)::bytea::text'}, '\x61' ],
	[ postgres => 'declared', q{plpgsql AS 'DECLARE x text COLLATE public.declared := v; BEGIN RETURN x; END'}, 'a' ])
{
	my ($role, $name, $body, $value) = @$case;
	my $create = qq{BEGIN; $LOCAL CREATE COLLATION $name FROM "C"; COMMIT};
	steps('names that no tree shows', [ guest => $create ], [ postgres => "ALTER FUNCTION f_$table OWNER TO $role" ],
		[ $role => "CREATE OR REPLACE FUNCTION f_$table(v varchar) RETURNS text IMMUTABLE LANGUAGE $body", $OK ]);
	ok($n2->poll_sql("SELECT stuck AND stuck_why ~ '$name' FROM paxos.status"), 'a node that lacks the object names it');
	$n2->sql("SET paxos.read_consistency = local; $create", user => 'guest');
	is($c->same_everywhere("SELECT f_$table(v) FROM $table", 'with that object'), $value, 'it goes on');
}

$_->close for values %sessions, $other;
done_testing();
