# PostgreSQL evaluates the constant parts of a definition whenever it simplifies it.  That gives an ordinary role neither a superuser's
# privileges nor a way to keep a node from loading a snapshot (src/features/gate/domain_check.c, src/features/gate/user_code.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
$n1->sql($_) for 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';

# ---- a cast of an array, whose elements are arrays of a domain ----

my $TAKES_SLOT = q{CHECK (current_user = 'guest' OR pg_create_physical_replication_slot('taken') IS NULL)};
my ($SLOTS, $PLAINS) = map { qq{cardinality('{"{a}"}'::texts[]::${_}[])} } qw(slots plains);
$n1->sql($_, %guest)
  for "CREATE DOMAIN slot AS text $TAKES_SLOT", 'CREATE DOMAIN plain AS text', (map { "CREATE DOMAIN ${_}s AS ${_}[]" } qw(slot plain text)),
  "CREATE TABLE old (id int, g int GENERATED ALWAYS AS (id + $SLOTS) STORED)";
like($n1->sql('SELECT message FROM paxos_conversion_obstacles()'), qr/cannot check a value of domain/, 'a generated column is an obstacle');
$n1->sql('DROP TABLE old', %guest);
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql($_, %guest)
  for 'CREATE TABLE t (id int PRIMARY KEY)', 'INSERT INTO t VALUES (1)', "CREATE STATISTICS s ON (id + $PLAINS) FROM t",
  q{CREATE FUNCTION own(v anyelement) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN true; END'}, "CREATE DOMAIN holder AS int CHECK (VALUE + $SLOTS > 0)";
$n1->fails($_, '42501', qr/cannot check a value of domain/, $_, %guest)
  for "CREATE TABLE a (id int, g int GENERATED ALWAYS AS (id + $SLOTS) STORED)", "ALTER TABLE t ADD g int GENERATED ALWAYS AS (id + $SLOTS) STORED",
  "CREATE DOMAIN d AS int CHECK (own(VALUE + $SLOTS))", "CREATE STATISTICS other ON (id + $SLOTS) FROM t", 'ALTER TABLE t ADD h holder',
  "ALTER DOMAIN plain ADD $TAKES_SLOT NOT VALID";
$n1->fails('ALTER DOMAIN plain ADD CHECK (own(VALUE)) NOT VALID', '42501', qr/domain|function/, 'a constraint that statistics would evaluate', %guest);
is($_->sql('SELECT count(*) FROM pg_replication_slots'), 0, 'the constraint has had no effect') for $c->nodes;

# ---- casts that are prepared, but not evaluated ----

$n1->sql($_, %guest)
  for 'CREATE DOMAIN mine AS int CHECK (current_user = session_user)', 'ALTER TABLE t ADD m mine DEFAULT 1',
  'ALTER TABLE t ADD v int CHECK (v::mine IS NULL)', 'ALTER TABLE t ALTER v TYPE bigint', 'ALTER TABLE t ADD w mine GENERATED ALWAYS AS (id) STORED';
is($c->same_everywhere('TABLE t', 'columns and constraints with such a domain'), '1|1||1', '... can be added and converted');

# ---- a function that the role may not execute ----

$n1->sql($_)
  for q{CREATE FUNCTION secret(k int) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN 'hush'; END$$}, 'REVOKE ALL ON FUNCTION secret FROM PUBLIC',
  q{CREATE FUNCTION setting(name text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT current_setting(name)'};
$n1->fails('CREATE DOMAIN d AS int CHECK (secret(1)::int > VALUE)', '42501', qr/permission denied for function secret/, 'a domain constraint', %guest);
$n1->fails(q{CREATE DOMAIN d AS int CHECK (setting('data_directory')::int > VALUE)}, '42501', qr/data_directory/, '... is simplified as its owner', %guest);
$n1->sql($_, %guest)
  for 'CREATE DOMAIN free AS int', 'CREATE DOMAIN later AS int CHECK (CASE WHEN NULL::free IS NULL THEN true ELSE secret(1)::int > VALUE END)';
unlike($n1->try($_, %guest)->{err}, qr/hush/, "$_ reveals nothing")
  for 'ALTER DOMAIN free ADD CHECK (VALUE > 0)', 'ALTER TABLE t ADD l later', q{CREATE VIEW v AS SELECT '{1}'::later[]}, q{SELECT '{1}'::later[]};

$n1->sql($_) for q{CREATE FUNCTION inlined() RETURNS text STABLE RETURN 'hush'}, 'REVOKE ALL ON FUNCTION inlined FROM PUBLIC';
$n1->sql('CREATE DOMAIN inlining AS int CHECK (inlined()::int > VALUE)', %guest);
$n1->fails('CREATE TABLE excluded (id int, EXCLUDE ((id::inlining) WITH =))', '0A000', qr/check a domain/, 'no error quotes what inlining it gives', %guest);

$n1->sql('CREATE TABLE partial (id int PRIMARY KEY); CREATE UNIQUE INDEX ON partial (id) WHERE secret(id) IS NULL; INSERT INTO partial VALUES (1)');
$n1->sql('GRANT SELECT, UPDATE ON partial TO guest');
is($n1->sql('TABLE partial FOR UPDATE', %guest), 1, 'a row lock needs no privilege on the condition of an index');

$n1->sql($_) for 'CREATE SCHEMA e', 'GRANT USAGE ON SCHEMA e TO guest', 'CREATE EXTENSION hstore SCHEMA e';
$_->sql_after_barrier('SET paxos.ddl = tables; REVOKE ALL ON ALL FUNCTIONS IN SCHEMA e FROM PUBLIC') for $c->nodes;
$n1->sql($_, %guest) for q{CREATE TABLE tagged (id int PRIMARY KEY, h e.hstore DEFAULT 'a=>b')}, 'INSERT INTO tagged VALUES (1)';
is($c->same_everywhere('SELECT h FROM tagged', "an extension's type"), '"a"=>"b"', '... needs no privilege on its functions');

# ---- constants that differ between nodes, in what only the origin evaluates ----

$n1->sql($_, %guest) for q{CREATE TYPE label AS ENUM ('a')}, 'CREATE FUNCTION same(v int) RETURNS int IMMUTABLE RETURN v';
for my $part (q{hashenum('a'::label)}, q{hashenum(coalesce('a', NULL::label))}, q{1 / 'label'::regtype::oid::int}, q{CASE 'label'::regtype WHEN 1 THEN 0 ELSE 1 END})
{
	$n1->fails($_, '0A000', qr/constant parts|OID/, $_, %guest)
	  for "CREATE TABLE b (id int, g int GENERATED ALWAYS AS (same(id) + $part) STORED)", "ALTER TABLE t ADD g int GENERATED ALWAYS AS (same(id) + $part) STORED",
	  "CREATE DOMAIN d AS int CHECK (same(VALUE) > $part)", "ALTER DOMAIN mine ADD CHECK (same(VALUE) > $part) NOT VALID", "CREATE STATISTICS other ON (id + $part) FROM t";
}
ok($n1->try($_, %guest)->{ok}, $_)
  for q{CREATE DOMAIN relation AS text CHECK (VALUE IS NULL OR to_regclass(VALUE)::oid > 0)}, q{CREATE DOMAIN kind AS text CHECK (VALUE::regtype <> 'label'::regtype)},
  'CREATE TABLE hashed (l label, g int GENERATED ALWAYS AS (same(hashenum(l))) STORED)';

# ---- a later change of what a generated column has simplified ----

$n1->sql(q{CREATE FUNCTION shout(v varchar) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN upper(v); END'});
$n1->sql($_, %guest)
  for 'CREATE TEXT SEARCH DICTIONARY words (TEMPLATE = simple)', 'CREATE TEXT SEARCH CONFIGURATION prose (PARSER = default)',
  'ALTER TEXT SEARCH CONFIGURATION prose ADD MAPPING FOR asciiword WITH words', 'CREATE DOMAIN cell AS text', 'CREATE DOMAIN cells AS cell[]',
  q{CREATE TABLE folded (id int, a int GENERATED ALWAYS AS (id + 1 / length(to_tsvector('prose', 'the'))) STORED, b text GENERATED ALWAYS AS (shout('a')) STORED,}
  . q{ c int GENERATED ALWAYS AS (id + cardinality('{"{a}"}'::texts[]::cells[])) STORED)};
$n1->fails('ALTER TEXT SEARCH DICTIONARY words (stopwords = english)', '22012', qr/division by zero/, 'of a dictionary', %guest);
$n1->fails($_, '42501', qr/function/, $_, %guest)
  for 'CREATE FUNCTION upper(v varchar) RETURNS text IMMUTABLE RETURN secret(length(v))::int::text', 'ALTER DOMAIN cell ADD CHECK (secret(length(VALUE))::int > 0) NOT VALID';

$n1->sql($_, %guest)
  for q{CREATE DOMAIN loud AS text CHECK (VALUE <> shout('a'))}, q{CREATE FUNCTION differs(a int, b int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN a <> b; END'},
  'CREATE OPERATOR === (LEFTARG = int, RIGHTARG = int, FUNCTION = int4eq)', 'CREATE OPERATOR !== (LEFTARG = int, RIGHTARG = int, FUNCTION = differs, NEGATOR = ===)';
is($n1->try('BEGIN; CREATE TABLE negated (id int, g bool GENERATED ALWAYS AS (same(id) === 1) STORED); COMMIT', %guest)->{err}, '',
	'the rules for indexes do not apply to it');
is($n1->try($_)->{err}, '', "nor does it keep a superuser from $_") for 'REVOKE ALL ON FUNCTION shout FROM PUBLIC', 'ALTER FUNCTION shout COST 5';

$n1->sql($_)
  for 'CREATE FUNCTION flag() RETURNS bool IMMUTABLE RETURN false', 'REVOKE ALL ON FUNCTION flag FROM PUBLIC', 'GRANT ALL ON FUNCTION flag TO guest',
  q{CREATE FUNCTION telling() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RAISE 'ran as %', current_user; END$$}, 'REVOKE ALL ON FUNCTION telling FROM PUBLIC';
for my $object ('DOMAIN armed AS int CHECK (VALUE > %s)', 'TABLE armed (id int, g int GENERATED ALWAYS AS (id + %s) STORED)')
{
	my ($kind) = split / /, $object;
	$n1->sql(sprintf("CREATE $object", 'CASE WHEN flag() THEN telling() END'), %guest);
	$n1->fails('CREATE OR REPLACE FUNCTION flag() RETURNS bool IMMUTABLE RETURN true', '0A000', qr/a constant part of .*armed\S* would be invalid/,
		"$kind: a part that its owner cannot evaluate is tried as a snapshot would");
	$n1->sql("DROP $kind armed");
}

# The sign of NaN is not printed, so the copy on which the conversion is tried takes another branch than the table.
$n1->sql($_, %guest)
  for 'CREATE TEXT SEARCH DICTIONARY terms (TEMPLATE = simple)', 'CREATE TEXT SEARCH CONFIGURATION verse (PARSER = default)',
  'ALTER TEXT SEARCH CONFIGURATION verse ADD MAPPING FOR asciiword WITH terms',
  q{SET paxos.ddl = tables; CREATE TABLE own (id int PRIMARY KEY, g int GENERATED ALWAYS AS (id + CASE WHEN length(to_tsvector('verse', 'the')) = 1 THEN 0}
  . q{ WHEN get_byte(float8send('-NaN'::float8), 0) > 127 THEN secret(1)::int ELSE 0 END) STORED) USING heap},
  'ALTER TEXT SEARCH DICTIONARY terms (stopwords = english)';
$n1->fails('ALTER TABLE own SET ACCESS METHOD paxos', '42501', qr/permission denied for function secret/, 'the conversion of a table lends no privilege', %guest);
$n1->sql('DROP TABLE own', %guest);

# ---- dead parts that come back ----

$n1->sql($_, %guest) for 'CREATE DOMAIN unused AS text', 'CREATE TABLE times (id int, at timestamptz, b bool)', q{CREATE INDEX ON times ((''::text || id || b))};
$n1->fails($_, '0A000', qr/contains an expression that is not immutable/, $_, %guest)
  for q{CREATE INDEX ON times (coalesce(NULL::unused || (''::text || at), id::text))},
  'CREATE TABLE keyed (id int, d date) PARTITION BY LIST (coalesce(NULL::unused || quote_literal(d), id::text))';
$n1->sql($_, %guest)
  for 'CREATE DOMAIN trap AS int CHECK (CASE WHEN NULL::unused IS NULL THEN true ELSE 1 / 0 > VALUE END)',
  'CREATE TABLE trapped (id int PRIMARY KEY, v trap, vs trap[])', q{INSERT INTO trapped VALUES (1, 1, '{1}')};
$n1->try(q{ALTER DOMAIN unused ADD CHECK (VALUE <> '')}, %guest);

PaxosSchema::resync($c, $n2);
is($c->same_everywhere('TABLE trapped', 'a snapshot'), '1|1|{1}', '... is loaded');
is($n1->sql('SELECT count(*) FROM paxos.alarms'), 0, 'no command has failed');
done_testing();
