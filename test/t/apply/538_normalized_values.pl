# The text of some values omits what a function can see.  The origin stores them as the other nodes do (src/formats/tables/normalize.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE EXTENSION seg', 'CREATE TYPE pair AS (a int, b float8)';

# The type, a value, and an expression that tells it from what its text gives.
my @cases = (
	[ 'float8', q{'-NaN'}, 'float8send(x)' ],
	[ 'float4[]', q{ARRAY[1, '-NaN'::float4]}, 'float4send(x[2])' ],
	[ 'pair', q{ROW(1, '-NaN'::float8)}, 'float8send((x).b)' ],
	[ 'seg', q{'1.2345678'}, 'seg_lower(x)' ],
	[ 'int8[]', q{('{1,NULL}'::int8[])[1:1]}, q{record_image_eq(ROW(x), ROW('{1}'::int8[]))} ]);
for my $case (@cases)
{
	my ($type, $value, $probe) = @$case;
	$n1->sql(<<"END");
CREATE TABLE t (id int PRIMARY KEY, x $type);
BEGIN; INSERT INTO t VALUES (1, $value), (2, NULL); UPDATE t SET x = $value WHERE id = 2; INSERT INTO t VALUES (3, $value) ON CONFLICT DO NOTHING; COMMIT;
CREATE TABLE made AS SELECT ($value)::$type AS x;
CREATE MATERIALIZED VIEW created AS SELECT ($value)::$type AS x;
CREATE MATERIALIZED VIEW refreshed AS SELECT ($value)::$type AS x WITH NO DATA;
REFRESH MATERIALIZED VIEW refreshed;
EXPLAIN ANALYZE CREATE MATERIALIZED VIEW explained AS SELECT ($value)::$type AS x;
END
	my $stored = $c->same_everywhere("SELECT DISTINCT $probe FROM (SELECT x FROM t UNION ALL TABLE made UNION ALL TABLE created UNION ALL TABLE refreshed UNION ALL TABLE explained) s", "$type is equal on all nodes");
	isnt($stored, $n1->sql("SELECT $probe FROM (VALUES (($value)::$type)) v(x)"), '... and has been normalized');
	$n1->sql('DROP TABLE t, made; DROP MATERIALIZED VIEW created, refreshed, explained');
}

$n1->sql('CREATE TABLE v (x int2vector); INSERT INTO v VALUES (ARRAY[1, 2]::int2vector)');
$c->same_everywhere('SELECT x[1] FROM v', 'so is the lower bound of a vector');

$n1->sql('CREATE TABLE q (x seg UNIQUE)');
$n1->fails("COPY q FROM STDIN;\n1.2345678\n1.2345679\n\\.\n", '23505', qr/duplicate key/, 'an index sees the normalized value');
$n1->sql(q{SET paxos.ddl = tables; CREATE TABLE source (x seg GENERATED ALWAYS AS ('1.2345678') STORED) USING heap; RESET paxos.ddl; INSERT INTO source DEFAULT VALUES});
$n1->fails(q{INSERT INTO q VALUES ('1.2345679'); INSERT INTO q TABLE source}, '23505', qr/duplicate key/, '... also that of a generated column of another table');

my $SIGN = 'get_byte(float8send(x), 0)';
$n1->sql("CREATE TABLE f (id int PRIMARY KEY, x float8, sign int GENERATED ALWAYS AS ($SIGN) STORED, y float8 GENERATED ALWAYS AS (-x) STORED)");
$n1->sql($_) for q{BEGIN; INSERT INTO f VALUES (1, '-NaN'), (2, 'NaN'); COMMIT}, 'UPDATE f SET x = -x WHERE id = 2';
is($c->same_everywhere("SELECT DISTINCT $SIGN, sign, get_byte(float8send(y), 0) FROM f", 'generated columns'), '127|127|127', '... follow it, on both paths');

# Each of these gives a value that a snapshot could not preserve.
$n1->sql($_)
  for 'CREATE TABLE r (id int PRIMARY KEY, q text, x seg)', q{INSERT INTO r VALUES (1, '1.2345678', '1.2345678')},
  'ALTER TABLE r ALTER q TYPE seg USING q::seg', q{ALTER TABLE r ADD d seg DEFAULT '1.2345678'::text::seg},
  q{ALTER TABLE r ADD g seg GENERATED ALWAYS AS (seg_union(q, q)) STORED},
  q{SET paxos.ddl = tables; CREATE TABLE converted (q seg CHECK (seg_lower(q) < 1.234569)) USING heap; RESET paxos.ddl; INSERT INTO converted VALUES ('1.2345678')}, 'ALTER TABLE converted SET ACCESS METHOD paxos';
my $NORMAL = 'SELECT DISTINCT seg_lower(unnest(ARRAY[q, d, g, x])) FROM r';
is($c->same_everywhere($NORMAL, 'DDL and the fast path'), '1.23457', '... normalize, too');
PaxosSchema::resync($c, $n2);
is($n2->sql($NORMAL), '1.23457', '... as a snapshot does');

$n1->sql($_) for "CREATE TABLE checked (x float8 CHECK ($SIGN = 255))", "CREATE TABLE tree (x float8) PARTITION BY LIST (($SIGN))",
  'CREATE TABLE negative PARTITION OF tree FOR VALUES IN (255)';
$n1->fails("INSERT INTO $_ VALUES ('-NaN')", '23514', qr/violates/, "the constraint of $_ sees it") for qw(checked tree);

$n1->sql($_) for 'CREATE ROLE guest LOGIN', q{CREATE DOMAIN low AS seg CHECK (seg_upper(VALUE) < 100 AND now() > 'epoch')},
  'CREATE TABLE guarded (id int, s seg, l low, free seg) PARTITION BY LIST (id)', 'CREATE TABLE leaf PARTITION OF guarded DEFAULT', 'GRANT ALL ON guarded TO guest',
  'ALTER TABLE guarded ENABLE ROW LEVEL SECURITY', 'CREATE POLICY p ON guarded USING (s IS NULL OR seg_upper(s) < 100)';
$n1->fails(q{INSERT INTO guarded (s) VALUES ('99.99999')}, '22000', qr/policy depends on it/, 'a value that a policy has seen must not change', user => 'guest');
$n1->fails(q{INSERT INTO guarded (l) VALUES ('99.99999')}, '22000', qr/its domain depends on it/, '... nor one that only the origin checks', user => 'guest');
$n1->fails($_, '22000', qr/its domain depends on it/, $_)
  for q{ALTER TABLE r ALTER x TYPE low USING '99.99999'::seg}, q{ALTER TABLE r ADD l low DEFAULT '99.99999'::text::seg};
is($n1->sql(q{INSERT INTO guarded (s, free) VALUES ('99', '99.99999') RETURNING seg_upper(free)}, user => 'guest'), 100, 'other columns are normalized');

# The text of these values is that of others.
my $ZERO = q{bpchar(0::"char")::text};
sub claimed { my ($value, $type) = @_; return "(SELECT x FROM unnest(ARRAY[ROW($value)]) u(x $type))" }
$n1->sql($_) for 'CREATE TYPE fields AS (s text, n numeric(3, 0))', 'CREATE TYPE words AS RANGE (subtype = text, multirange_type_name = many_words)';
for (
	[ text => "'admin' || $ZERO", '22021' ],
	[ 'varchar(9)' => "'admin' || $ZERO", '22021' ],
	[ 'text[]' => "ARRAY['admin' || $ZERO]", '22021' ],
	[ fields => "ROW('admin' || $ZERO, 1)::fields", '22021' ],
	[ many_words => "many_words(words('a', 'b' || $ZERO))", '22021' ],
	[ jsonb => "jsonb_set('{}', ARRAY['admin' || $ZERO], '1')", '22021' ],
	[ 'varchar(3)' => claimed(q{'abcdef'::varchar}, 'varchar(3)'), '22000' ],
	[ 'char(4)' => claimed(q{'a'::bpchar}, 'char(4)'), '22000' ],
	[ 'numeric(9, 0)' => claimed('1.1', 'numeric(9, 0)'), '22000' ],
	[ 'numeric(9, 0)[]' => claimed('ARRAY[1.1]', 'numeric(9, 0)[]'), '22000' ],
	[ 'timestamp(0)[]' => claimed(q{ARRAY[timestamp '2000-01-01 00:00:00.1']}, 'timestamp(0)[]'), '22000' ],
	[ 'interval year' => claimed(q{interval '13 months'}, 'interval year'), '22000' ],
	[ fields => q{ROW('a', } . claimed('1.1', 'numeric(3, 0)') . ')::fields', '22000' ])
{
	my ($type, $value, $sqlstate) = @$_;
	$n1->sql("CREATE TABLE cut (id int PRIMARY KEY, x $type)");
	is($n1->try($_)->{sqlstate}, $sqlstate, "$type: $_") for "INSERT INTO cut VALUES (1, $value)", "BEGIN; INSERT INTO cut VALUES (1, $value); COMMIT";
	$n1->sql('DROP TABLE cut');
}

my $UNROUNDED = claimed(q{timestamptz '2000-01-01 00:00:00.1'}, 'timestamptz(0)');
$n1->sql($_) for 'CREATE EXTENSION moddatetime', 'SET paxos.ddl = tables; CREATE TABLE touched (id int PRIMARY KEY, at timestamptz(0)) USING heap; RESET paxos.ddl',
  "INSERT INTO touched VALUES (1, $UNROUNDED)", 'ALTER TABLE touched SET ACCESS METHOD paxos',
  'CREATE TRIGGER touch BEFORE UPDATE ON touched FOR EACH ROW EXECUTE FUNCTION moddatetime(at)', 'UPDATE touched SET id = 2', "INSERT INTO touched VALUES (3, $UNROUNDED)";
is($c->same_everywhere(q{SELECT bool_and(at = date_trunc('second', at)) FROM touched}, 'a time that a trigger has not rounded'), 't', '... is rounded');

my $EMPTY = q{''::int2vector::int2[]};
$n1->sql($_) for 'CREATE TABLE arrays (x int2[] UNIQUE)', "INSERT INTO arrays VALUES ($EMPTY)";
is($c->same_everywhere(q{SELECT x = '{}' FROM arrays}, 'an empty array'), 't', '... has no dimensions');
$n1->sql($_) for 'ALTER TABLE arrays ENABLE ROW LEVEL SECURITY', q{CREATE POLICY p ON arrays USING (x <> '{}')}, 'GRANT ALL ON arrays TO guest';
$n1->fails("INSERT INTO arrays VALUES ($EMPTY)", '22000', qr/policy depends on it/, '... which a policy can see', user => 'guest');
is($n1->try(q{INSERT INTO arrays VALUES ('{1, NULL}'); UPDATE arrays SET x[2] = 2}, user => 'guest')->{err}, '', '... unlike an unused null bitmap');

# Reading a value back must not evaluate a constraint that only sessions may.
$n1->sql($_) for q{CREATE DOMAIN in_session AS tsquery CHECK (current_setting('application_name') = 'psql')},
  'CREATE TABLE d (id int PRIMARY KEY, x in_session, v int)', q{INSERT INTO d VALUES (1, 'a', 1)};
is($n1->try('ALTER TABLE d ALTER v TYPE bigint')->{err}, '', 'a rewrite leaves the constraints of other columns alone');

# PostgreSQL checks no domain for these statements.
$n1->sql('GRANT CREATE ON SCHEMA public TO guest');
$n1->sql(<<'END', user => 'guest');
CREATE FUNCTION by_guest(float8) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN ASSERT current_user = ''guest''; RETURN true; END';
CREATE DOMAIN watched AS float8 CHECK (by_guest(VALUE));
CREATE TABLE w (x watched, v int);
SET paxos.ddl = tables; CREATE TABLE local_rows USING heap AS SELECT '-NaN'::watched AS x; RESET paxos.ddl;
INSERT INTO w VALUES (1, 1)
END
is($n1->try($_)->{err}, '', "no function of another role runs: $_") for 'UPDATE w SET x = l.x FROM local_rows l', 'CREATE TABLE copied AS TABLE local_rows';

done_testing;
