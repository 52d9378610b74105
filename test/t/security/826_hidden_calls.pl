# PostgreSQL evaluates domain constraints and negators where no expression shows them.  Those of an ordinary role run neither with
# a superuser's privileges (src/features/gate/domain_check.c) nor, unless they are verified, on other nodes (src/features/gate/function_rules.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
$n1->sql('CREATE TYPE packed AS (x text); CREATE CAST (packed AS text) WITH FUNCTION pg_column_compression("any")');
$n1->sql($_) for 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest', 'CREATE EXTENSION hstore';
my $SLOT = q{CHECK (current_user = 'guest' OR pg_create_physical_replication_slot('taken') IS NULL)};
$n1->sql("CREATE DOMAIN bound AS int $SLOT; CREATE TABLE tree (id bound) PARTITION BY LIST (id); CREATE TABLE leaf PARTITION OF tree FOR VALUES IN (1)",
	%guest);
$n1->sql('CREATE INDEX ON tree (id)', %guest);
my $obstacles = $n1->sql('SELECT message FROM paxos_conversion_obstacles()');
like($obstacles, qr/check a domain for the partition key/, 'a partition key is an obstacle');
unlike($obstacles, qr/tree_id_idx/, '... and the index that its copy lacks is none');
is($n1->sql('SELECT count(*) FROM pg_replication_slots'), 0, 'its bounds have not been checked as a superuser');
$n1->sql('DROP TABLE tree', %guest);
$n1->sql('SELECT paxos_replicate_database()');

# ---- with a superuser's privileges ----

$n1->sql($_, %guest)
  for "CREATE DOMAIN slot AS text $SLOT",
  'CREATE DOMAIN wrap AS text CHECK (VALUE::text::slot IS NOT NULL)', 'CREATE DOMAIN soon AS text CHECK (current_date < $$2999-01-01$$)',
  'CREATE FUNCTION step(s wrap[], v int) RETURNS wrap[] RETURN s', 'CREATE TYPE slots AS (x slot, y int)', 'CREATE TABLE t (v int, h hstore)';
for (
	q{CREATE VIEW v AS SELECT '{a}'::slot[]},
	q{CREATE VIEW v AS SELECT '{a}'::wrap[]},
	q{CREATE VIEW v AS SELECT '{a}'::soon[]},
	q{CREATE AGGREGATE a(int) (SFUNC = step, STYPE = wrap[], INITCOND = '{a}')},
	q{CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW WHEN (NEW.v = cardinality('{a}'::slot[])) EXECUTE FUNCTION suppress_redundant_updates_trigger()},
	q{CREATE FUNCTION f() RETURNS slots RETURN '(a,1)'::slots},
	q{CREATE FUNCTION f(s slots DEFAULT '(a,1)') RETURNS int RETURN 1})
{
	$n1->fails($_, '42501', qr/while applying a replicated change/, $_, %guest);
}
is($n1->sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'command failed'}), 0, 'none of them has reached the log');
$n1->try($_, %guest)
  for q{ALTER TABLE t ADD g int GENERATED ALWAYS AS ((ROW('a', v)::slots #= 'x=>a').y) STORED},
  q{CREATE INDEX ON t (v) WHERE v = (NULL::slots #= 'x=>a').y}, q{CREATE TABLE u (v int DEFAULT (NULL::slots #= 'x=>a').y)},
  q{ALTER TABLE t ADD CHECK (v = (NULL::slots #= 'x=>a').y)}, q{CREATE STATISTICS s ON (v + (NULL::slots #= 'x=>a').y) FROM t};
is($_->sql('SELECT count(*) FROM pg_replication_slots'), 0, 'the constraint has had no effect') for $c->nodes;

# ---- domains in rows ----

my $SPY = q{CHECK (session_user = 'guest')};
my $EVERY_NODE = qr/every node would have to check a domain/;
$n1->sql($_, %guest)
  for "CREATE DOMAIN spy AS text $SPY", 'CREATE DOMAIN plain AS text', 'CREATE TYPE pair AS (x spy, y int)', 'CREATE TYPE single AS (y int)',
  'CREATE TYPE clean AS (y int)', "CREATE DOMAIN spy_row AS clean $SPY",
  'CREATE TABLE r (v spy, p plain, y int, h hstore, w spy_row, s single)',
  'CREATE INDEX ON r (((s #= h).y))', q{ALTER TABLE r ADD CHECK ((ROW(v, 1)::pair #= h).y = 1)};
$n1->fails($_, '0A000', $EVERY_NODE, $_, %guest)
  for 'CREATE INDEX ON r (hstore(populate_record(ROW(v), h)))', 'CREATE INDEX ON r (((ROW(v, 1)::pair #= h).y))',
  'CREATE INDEX ON r (((w #= h).y))', 'ALTER TYPE single ADD ATTRIBUTE x spy';
$n1->fails($_, '0A000', qr/not immutable|depends on the session/, $_, %guest)
  for 'CREATE INDEX ON r (hstore(populate_record(ROW(p), h)))', q{CREATE STATISTICS spied ON (y + (NULL::pair #= 'x=>a').y) FROM r};
$n1->sql(q{INSERT INTO r VALUES ('a', 'a', 1, 'x=>b,f1=>b')}, %guest);
is($c->same_everywhere('SELECT count(*) FROM r', 'a row for such a CHECK constraint'), 1, 'is applied');

$n1->sql($_, %guest) for q{CREATE DOMAIN spied AS text DEFAULT 'b'::spy}, q{ALTER TABLE r ADD a text NOT NULL DEFAULT 'a'::spy, ADD b spied},
  q{INSERT INTO r (v, p, y, h) VALUES ('a', 'a', 2, '')};
is($c->same_everywhere(q{SELECT string_agg(a || b, ',') FROM r}, 'the default of a new column'), 'ab,ab', 'is computed by the origin');

# ---- a domain within another becomes mutable while a table is created ----

my $first = $n1->session(%guest);
my $round = 0;
for my $outer ('AS inner_N', 'AS int CHECK (VALUE::inner_N > 0)')
{
	for my $table_first (1, 0)
	{
		my @statements = ('CREATE DOMAIN inner_N AS int', "CREATE DOMAIN outer_N $outer",
			'ALTER DOMAIN inner_N ADD CHECK (now() IS NOT NULL) NOT VALID', 'CREATE TABLE keyed_N (id outer_N) PARTITION BY LIST (id)');
		$round++;
		s/_N/_$round/g for @statements;
		$n1->sql($_, %guest) for @statements[ 0, 1 ];
		$first->query("BEGIN; $statements[2 + $table_first]");
		$n2->sql($statements[ 3 - $table_first ], %guest);
		like($first->query('COMMIT'), qr/40001/, "$statements[2 + $table_first] conflicts");
	}
}
$n1->sql($_, %guest) for 'CREATE DOMAIN core AS int', 'CREATE DOMAIN shell AS core';
$first->query('BEGIN; ALTER DOMAIN core ADD CHECK (VALUE > 0)');
$n2->sql('CREATE TABLE brief (id shell)', %guest);
like($first->query('DROP TABLE brief; COMMIT'), qr/40001/, 'also if the transaction drops that table');
$first->close;

# ---- constraints that a session has simplified ----

$n1->sql($_, %guest) for 'CREATE DOMAIN word AS text', 'CREATE FUNCTION given(v text) RETURNS bool IMMUTABLE RETURN v IS NOT NULL';
$n1->sql($_)
  for 'CREATE DOMAIN title AS text', 'CREATE TABLE w (v text)',
  q{CREATE FUNCTION checked(v text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT v::public.word::public.title'}, 'CREATE INDEX ON w (checked(v))';
$n1->fails('ALTER DOMAIN word ADD CHECK (given(VALUE))', '0A000', qr/given\(text\), which is user-defined/, q{an ordinary role's domain}, %guest);
$n1->fails('ALTER DOMAIN title ADD CHECK (given(VALUE))', '0A000', qr/a session can have inlined/, q{a superuser's domain});

# ---- parts that are simplified away, perhaps only on the origin ----

my $LOCK = 'pg_try_advisory_lock(8, 8)';
my $type = $n1->sql(q{SELECT 'plain'::regtype::oid});
$n1->sql($_, %guest)
  for 'CREATE TABLE dead (id int PRIMARY KEY, r text, j jsonb)', q{INSERT INTO dead VALUES (1, '')},
  "ALTER TABLE dead ADD g jsonb GENERATED ALWAYS AS (coalesce(j, (($LOCK)::text || r)::jsonb || NULL::jsonb)) STORED", q{INSERT INTO dead VALUES (2, '')},
  'CREATE DOMAIN noted AS int CHECK (session_user IS NOT NULL)', 'CREATE TABLE bare_too (r text)', 'CREATE TABLE branch (r text)', q{INSERT INTO branch VALUES ('')},
  "ALTER TABLE bare_too ADD c int DEFAULT CASE WHEN 'plain'::regtype::oid = $type THEN random()::int ELSE 2::noted END";
is($_->sql_after_barrier(q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objid = 8}), 0, 'a generated column does not evaluate them') for $c->nodes;
$n1->sql('CREATE DOMAIN free AS int', %guest);
$n1->fails($_, '0A000', qr/contains an expression that is not immutable/, $_, %guest)
  for "CREATE INDEX ON dead (coalesce(NULL::free + ($LOCK)::int, id))", q{CREATE INDEX ON dead (id) WHERE id > 0 OR NULL::free = length(session_user)},
  'CREATE TABLE revived (id int) PARTITION BY LIST (coalesce(NULL::free + length(session_user), id))';
is($n2->sql(q{SELECT count(*) FROM pg_attribute WHERE attrelid = 'bare_too'::regclass AND atthasmissing}), 0, 'nor does a default');
$n1->sql(q{CREATE TYPE label AS ENUM ('a')}, %guest);
my $hash = $n1->sql(q{SELECT hashenum('a'::label)});
$n1->sql("ALTER TABLE branch ALTER r TYPE text USING CASE WHEN hashenum('a'::label) = $hash THEN 'origin' ELSE session_user END", %guest);
is($c->same_everywhere('TABLE branch', 'a conversion'), 'origin', 'is computed by the origin');

# ---- operators ----

$n1->sql($_, %guest)
  for 'CREATE TABLE z (v packed)', q{INSERT INTO z VALUES ('(a)')}, q{CREATE FUNCTION joined(v packed) RETURNS text IMMUTABLE RETURN ''::text || v};
$n1->fails('CREATE INDEX ON z (joined(v))', '42501', qr/pg_column_compression.*not immutable/, 'the cast within ||', %guest);
$n1->fails(q{CREATE INDEX ON z (coalesce(NULL::plain || (''::text || v), (v).x))}, '0A000', qr/not immutable/, 'also in a dead part', %guest);

sub operator
{
	my ($name, $function, $negator) = @_;
	return "CREATE OPERATOR $name (LEFTARG = int, RIGHTARG = int, FUNCTION = $function" . (defined $negator ? ", NEGATOR = $negator)" : ')');
}

$n1->sql($_, %guest)
  for q{CREATE FUNCTION unverified(a int, b int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN a <> b; END'},
  'CREATE FUNCTION differs(a int, b int) RETURNS bool IMMUTABLE RETURN a <> b', 'CREATE FUNCTION never(a int, b int) RETURNS bool IMMUTABLE RETURN a / 0 = b',
  (map { operator($_, 'int4eq') } qw(=== ==^ ==% ==& ==@)), operator('!=@', 'unverified', '==@'),
  'CREATE FUNCTION other(v int) RETURNS bool IMMUTABLE RETURN NOT (v ==^ 1)',
  'CREATE TABLE n (v int)', 'CREATE INDEX ON n (v) WHERE NOT (v === 1)', 'CREATE INDEX ON n (other(v))', 'INSERT INTO n VALUES (2)',
  'CREATE TABLE k (id int PRIMARY KEY, CHECK (NOT (id ==& 1)))';
$n1->sql($_) for q{CREATE FUNCTION trusted(v int) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT NOT (v OPERATOR(public.==%) 1)'},
  'GRANT EXECUTE ON FUNCTION trusted TO guest', 'CREATE INDEX ON n (trusted(v))';
$n1->fails('CREATE INDEX ON n (v) WHERE NOT (v ==@ 1)', '0A000', qr/unverified.*not written in SQL/s, 'a negator that does not qualify', %guest);
for my $name (qw(=== ==^ ==%))
{
	$n1->fails(operator('!==', 'pg_try_advisory_lock', $name), '0A000', qr/commutator or negator.*not immutable/s, "a volatile negator for $name", %guest);
	$n1->fails(operator('!==', 'never', $name), '22012', qr/division by zero/, "one that the rows do not allow", %guest);
	$n1->fails('SET paxos.ddl = tables; ' . operator('!==', 'int4eq', $name), '0A000', qr/negator/, 'a local one', %guest);
}
$n1->fails('CREATE OPERATOR %== (LEFTARG = int, RIGHTARG = int, FUNCTION = pg_try_advisory_lock, COMMUTATOR = ==%)',
	'0A000', qr/commutator or negator.*not immutable/s, 'a volatile commutator', %guest);
$n1->sql($_, %guest)
  for 'CREATE DOMAIN positive AS int CHECK (VALUE > 0)', operator('==|', 'int4eq'), operator('!=|', 'pg_try_advisory_lock', '==|'),
  'CREATE TABLE filled (v int)', 'INSERT INTO filled VALUES (1)',
  'CREATE TABLE bare (v int)', 'ALTER TABLE bare ADD u text DEFAULT CASE WHEN false THEN random()::text ELSE session_user END';
is($c->same_everywhere(q{SELECT count(*) FROM pg_attribute WHERE attrelid = 'bare'::regclass AND atthasmissing}, 'a default that is not volatile after all'),
	0, 'is not evaluated by each node');
$n1->fails('ALTER TABLE filled ADD l bool DEFAULT (NOT (7::positive ==| 7))', '0A000', qr/pg_try_advisory_lock/, 'the origin calls a negator', %guest);
is($n2->sql(q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objid = 7}), 0, 'no other node does');
$n1->sql($_, %guest) for operator('!==', 'differs', '==='), 'INSERT INTO n VALUES (3)', operator('!=&', 'unverified', '==&'), 'INSERT INTO k VALUES (2)';
is($c->same_everywhere('SELECT (SELECT count(*) FROM n) + count(*) FROM k', 'rows that need a negator'), 3, 'are applied');

done_testing();
