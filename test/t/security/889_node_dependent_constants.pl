# Default arguments, constants of domains and privileges can depend on OIDs.  No other node evaluates them (src/formats/values/portable.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
$n2->sql('CREATE TEMP TABLE takes_oids (a text)');
$n1->sql(q{CREATE TYPE label AS ENUM ('a'); CREATE TABLE t (id int PRIMARY KEY)}, %guest);

sub function { my ($name, $default) = @_; return "CREATE OR REPLACE FUNCTION $name(v int, w int DEFAULT $default) RETURNS int IMMUTABLE RETURN v" }
my $HASH = q{hashenum('a'::label)};
$n1->sql($_, %guest) for function('hashed', $HASH), function('plain', 1), function('for_domain', 1), function('for_column', 1), function('nested', 'hashed(1)'),
  'CREATE FUNCTION omits_null(v label, w int DEFAULT NULL) RETURNS label IMMUTABLE STRICT RETURN v';

for my $f (qw(hashed nested))
{
	$n1->fails("BEGIN; $_", '0A000', qr/local state|depends on an OID/, $_, %guest)
	  for "CREATE TABLE g (id int, g int GENERATED ALWAYS AS ($f(id)) STORED)", "CREATE DOMAIN d AS int CHECK ($f(VALUE) > 0)";
}
$n1->sql($_, %guest)
  for 'CREATE DOMAIN d AS int CHECK (for_domain(VALUE) > 0)', 'ALTER TABLE t ADD g int GENERATED ALWAYS AS (for_column(id) + plain(id) + hashed(id, 1)) STORED';
$n1->fails(function($_, $HASH), '0A000', qr/local state/, "a new default argument $_", %guest) for qw(for_domain for_column);

$n1->sql('CREATE DOMAIN by_hash AS label CHECK (hashenum(VALUE::label) IS NOT NULL)', %guest);
$n1->fails("BEGIN; $_", '42501', qr/cannot check a value of domain/, $_, %guest)
  for q{CREATE VIEW v AS SELECT '{a}'::by_hash[]}, q{CREATE TABLE k (n int DEFAULT cardinality('{a}'::by_hash[]))};

$n1->fails("CREATE TABLE g (id int, m label, g int GENERATED ALWAYS AS (plain(id) + $_) STORED)", '0A000', qr/local state/, "a null makes a constant of $_", %guest)
  for q{hash_array(array_append('{a}'::label[], enum_larger(m, NULL)))}, q{hash_array(array_append('{a}'::label[], omits_null(m)))},
  q{hash_array_extended('{a}'::label[], length('' || 1))}, q{hash_array_extended('{a}'::label[], ('2020-01-01'::date IS DISTINCT FROM NULL::timestamptz)::int)},
  q{hash_array(array_fill('a'::label, array_append('{}'::int[], num_nulls(id + NULL))))};
$n1->sql('CREATE TABLE varies (m label, g int GENERATED ALWAYS AS (plain(1 + hashenum(m))) STORED)', %guest);

$n1->sql('CREATE DOMAIN type_name AS text CHECK (VALUE::regtype IS NOT NULL); CREATE DOMAIN nested AS text CHECK (VALUE::type_name IS NOT NULL)', %guest);
$n1->fails("BEGIN; CREATE VIEW v AS SELECT '{label}'::${_}[]", '42501', qr/cannot check a value of domain/, "a constant of $_, which only casts", %guest)
  for qw(type_name nested);
$n1->fails($_, '42501', qr/cannot check a value of domain/, $_, %guest)
  for map { s/N/cardinality('{int}'::type_name[])/r } 'create table k (n int default N)', 'alter table t add check (id > N)', 'alter table t alter id set default N';
$n1->sql(q{CREATE VIEW empty AS SELECT '{}'::type_name[]}, %guest);

$n1->sql('CREATE EXTENSION hstore');
$n1->sql(q{CREATE TYPE mood AS ENUM ('a'); CREATE DOMAIN printed AS text CHECK (VALUE = hstore(ROW('a'::mood)) -> 'f1'); CREATE VIEW moods AS SELECT '{a}'::printed[]}, %guest);
my $RENAME = q{ALTER TYPE mood RENAME VALUE 'a' TO 'b'};
$n1->fails("SELECT 'a'::printed; $RENAME", '23514', qr/printed/, 'a session that has simplified a constraint does so again after a rename', %guest);
$n1->sql("DROP VIEW moods; $RENAME; CREATE VIEW moods AS SELECT '{b}'::printed[]", %guest);
is($n2->sql_after_barrier('TABLE moods'), '{b}', '... and so do the apply workers');

$n1->fails(q{CREATE INDEX ON t ((makeaclitem(id::oid, id::oid, 'SELECT', false) IS NULL))}, '0A000', qr/local state/, 'a privilege in an index', %guest);

$n1->sql('CREATE VIEW shape AS SELECT 1 AS x; CREATE TYPE around AS (s shape)', %guest);
$n1->fails($_, '0A000', qr/row type of a table or view/, $_, %guest)
  for 'CREATE INDEX ON t (hstore(ROW(id)::shape))', q{CREATE INDEX ON t ((id + length(hstore('("(1)")'::around)::text)))},
  'ALTER TABLE t ADD h hstore GENERATED ALWAYS AS (hstore(ROW(id)::shape)) STORED', 'BEGIN; CREATE DOMAIN shaped AS int CHECK (ROW(VALUE)::shape IS NOT NULL); ALTER TABLE t ADD s shaped';

$n1->fails('CREATE STATISTICS s ON (id + length(hstore(ROW(NULL, 1)::varies)::text)) FROM t', '0A000', qr/row type of a table/, 'statistics', %guest);

$n1->sql($_, %guest)
  for 'CREATE FUNCTION given(v text) RETURNS bool IMMUTABLE RETURN v IS NOT NULL', 'CREATE DOMAIN inlined AS text CHECK (given(VALUE))',
  q{CREATE DOMAIN joined AS text CHECK (VALUE || 1 <> '')};
$n1->fails("BEGIN; SELECT 'a'::$_; CREATE TABLE k (n int DEFAULT cardinality('{a}'::${_}[]))", '42501', qr/cannot check a value of domain/,
	"a constant of $_, which the session has simplified", %guest)
  for qw(inlined joined);

$n1->sql($_, %guest)
  for 'CREATE OPERATOR === (LEFTARG = text, RIGHTARG = text, FUNCTION = texteq)', q{CREATE DOMAIN negated AS text CHECK (NOT VALUE === 'x')},
  q{CREATE DOMAIN in_hex AS text CHECK (VALUE = '\x41'::bytea::text); CREATE TABLE letters (v text); INSERT INTO letters VALUES ('A')};
$n1->fails(q{CREATE VIEW v AS SELECT '{a}'::negated[]}, '42501', qr/replicated operator/, 'an operator that can get a negator', %guest);
my $ESCAPED = q{BEGIN; SET bytea_output = escape; SELECT 'A'::in_hex; RESET bytea_output};
$n1->fails("$ESCAPED; $_", '23514', qr/in_hex/, "$_ after the session has simplified the constraint with its settings", %guest)
  for q{CREATE TABLE k (n int DEFAULT cardinality('{A}'::in_hex[]))}, q{CREATE TYPE own AS (); CREATE VIEW v AS SELECT NULL::own, '{A}'::in_hex[] AS a};
ok(!$n1->try("$ESCAPED; CREATE INDEX ON letters ((v::in_hex || 'x'))", %guest)->{ok}, '... and an index');

$n1->sql('CREATE TABLE docs (j jsonb, h hstore)', %guest);
$n1->fails("CREATE INDEX ON docs ($_)", '0A000', qr/local state|not immutable/, "$_ depends on the client's encoding", %guest) for 'jsonb_send(j)', 'hstore_send(h)';
$n1->sql(q{CREATE INDEX ON docs (jsonb_path_query_first(j, '$.appointment.datetime("YYYY-MM-DD")'))}, %guest);
my $LOCALIZED = q{SET lc_time = 'POSIX'; INSERT INTO docs VALUES ('[]')};
ok($n1->try($LOCALIZED, %guest)->{ok}, 'a JSON path does not depend on lc_time');
my $PATH = q{'$[*].datetime("DD TMMonth YYYY")'::jsonpath};
for my $call ("jsonb_path_exists(j, $PATH)", "jsonb_path_exists(path => $PATH, target => j)", "j \@? ANY (ARRAY[$PATH])",
	q{j @? '$."x.datetime(".datetime("TMMonth")'})
{
	$n1->sql("CREATE INDEX translated ON docs (($call))", %guest);
	$n1->fails($LOCALIZED, '0A000', qr/SET lc_time/, "... but $call does", %guest);
	$n1->sql('DROP INDEX translated', %guest);
}

$n1->sql('CREATE TABLE spans (a timestamptz, b timestamptz); CREATE INDEX ON spans (age(a, b))', %guest);
$n1->fails(q{SET TimeZone = 'America/New_York'; INSERT INTO spans VALUES (now(), now())}, '0A000', qr/SET TimeZone/, 'age() depends on the time zone', %guest);

$n1->sql(q{CREATE TABLE paths (d xml); CREATE UNIQUE INDEX ON paths (((xpath('number(/a)', d))[1]::text)); INSERT INTO paths VALUES ('<a>1.26</a>')}, %guest);
$n1->fails(q{SET extra_float_digits = -15; INSERT INTO paths VALUES ('<a>1.26</a>')}, '23505', qr/duplicate key/, 'xpath() prints numbers as a learner does', %guest);
$n1->sql(q{CREATE TYPE moment AS (at timestamptz); CREATE FUNCTION printed(x moment) RETURNS text RETURN hstore(x) -> 'at'; CREATE TABLE moments (x moment)}, %guest);
$n1->fails('CREATE INDEX ON moments (printed(x))', '0A000', qr/time zone/, 'an inlined function must not print a time', %guest);

for my $check ('VALUE::timestamp(0) > localtimestamp', q{VALUE > 'epoch'::text::timestamp})
{
	$n1->sql("CREATE DOMAIN future AS timestamp CHECK ($check)");
	$n1->fails(q{CREATE VIEW v AS SELECT '{infinity}'::future[]}, '42501', qr/cannot check a value of domain/, "no constant needs $check", %guest);
	$n1->sql('DROP DOMAIN future');
}

$n1->sql($_, %guest)
  for q{CREATE TABLE q (v text) PARTITION BY LIST ((v || '\x41'::bytea::text))}, q{CREATE TABLE q0 PARTITION OF q FOR VALUES IN ('0')}, 'CREATE TABLE rest PARTITION OF q DEFAULT',
  q{INSERT INTO q VALUES ('a')}, q{CREATE TABLE loose (v text); INSERT INTO loose VALUES ('b')};
$n1->fails("BEGIN; SET bytea_output = escape; SELECT FROM q WHERE v = 'x'; RESET bytea_output; $_", '23514', qr/violated by some row/, "$_ uses the key as all nodes do", %guest)
  for q{CREATE TABLE q1 PARTITION OF q FOR VALUES IN ('a\x41')}, q{ALTER TABLE q ATTACH PARTITION loose FOR VALUES IN ('bA')};

$n1->sql('CREATE TYPE single AS (a int); CREATE DOMAIN whole AS int CHECK (ROW(VALUE)::single IS NOT NULL)', %guest);
$n1->fails('ALTER TYPE single ADD ATTRIBUTE b int', '0A000', qr/constructs a row/, 'a row in a domain that no table uses', %guest);

$n1->sql(q{CREATE EXTENSION earthdistance VERSION '1.1' CASCADE});    # whose bodies are strings
$n1->sql('CREATE TABLE far (id int, g float8 GENERATED ALWAYS AS (id + sec_to_gc(1)) STORED); CREATE FUNCTION less(float8, int) RETURNS bool IMMUTABLE RETURN true', %guest);
$n1->fails('CREATE OPERATOR < (LEFTARG = float8, RIGHTARG = int, FUNCTION = less)', '42501', qr/sec_to_gc/, 'an overload that a constant part of a generated column would meet', %guest);

my $here = $n1->sql("SELECT $HASH");
$n1->sql($_, %guest)
  for "CREATE DOMAIN only_here AS label CHECK (hashenum(VALUE::label) = $here)", q{CREATE TABLE u (l label); INSERT INTO u VALUES ('a')},
  'ALTER TABLE u ALTER l TYPE bool USING l::only_here IS NULL';
is($c->same_everywhere('TABLE u', 'a conversion that checks such a domain'), 'f', '... is computed by the origin');

$n1->sql('INSERT INTO t VALUES (1)', %guest);
$n1->fill_log(100);
$c->cut_logs(0, $c->nodes);
is($c->add_newcomer('n3', cut => 0)->sql_after_barrier('TABLE t'), '1|3', 'the other definitions are loaded from a snapshot');
done_testing();
