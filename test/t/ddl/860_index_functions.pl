# Users' functions, operators, collations and text search objects in indexes, partition keys and statistics.  Every node
# executes them, so whatever an ordinary role does must fail on the origin, or work everywhere.
#
# Fails without each of these:
#	the settings of a function are fixed (paxos_index_function_enter) ("whatever the session has set")
#	the slot sends DDL back that affects an index (paxos_code_after_command) ("keeps the rules")
#	an index is rebuilt (follow_new_values) ("the rows must allow")
#	a transaction is checked again (paxos_code_changed_concurrently) ("an overload has come")
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my @n = $c->nodes;
$n[0]->sql('SELECT paxos_replicate_database()');
$n[0]->sql($_)
  for 'CREATE ROLE app LOGIN', 'CREATE ROLE stranger', 'CREATE SCHEMA app AUTHORIZATION app',
  'CREATE EXTENSION unaccent';
my ($app, $other, $root) = map { $_->session } @n[ 0, 1, 0 ];
$_->query('SET search_path = app, public; SET client_min_messages = warning') for $app, $other, $root;
$_->query('SET ROLE app') for $app, $other;

sub works
{
	my ($session, @statements) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	is($session->query($_), '', substr($_, 0, 100)) for @statements;
	return;
}

# What a query finds through indexes alone, which must be the same on all nodes.
sub by_index
{
	my ($query, $expected, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $settings = 'SET search_path = app, public; SET enable_seqscan = off;';
	my @found = map { $_->sql("$settings $query") . ($_->sql("$settings EXPLAIN $query") =~ /Index/ ? '' : ' without index') } @n;
	return is_deeply(\@found, [ ($expected) x 3 ], $name);
}

# Since version 17, CREATE INDEX searches only pg_catalog when it inlines a function.
my $PATH = PaxosCluster::major() >= 17 ? ' SET search_path = app, public' : '';

# ---- what applications have ----

works($app,
	q{CREATE FUNCTION folded(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT lower(btrim(coalesce($1, '''')))'},
	q{CREATE FUNCTION plain(t text) RETURNS text LANGUAGE sql IMMUTABLE STRICT AS $$SELECT public.unaccent('public.unaccent', folded(t))$$} . $PATH,
	q{CREATE FUNCTION joined(text[]) RETURNS text LANGUAGE sql IMMUTABLE SET search_path = app RETURN array_to_string($1, ' ')},
	q{CREATE FUNCTION day(timestamptz) RETURNS text LANGUAGE sql IMMUTABLE AS $$SELECT to_char($1, 'YYYY-MM-DD')$$},
	q{CREATE TYPE mood AS ENUM ('sad', 'glad')},
	q{CREATE FUNCTION is_glad(m mood) RETURNS boolean LANGUAGE sql IMMUTABLE BEGIN ATOMIC SELECT m::text = 'glad'; END},
	'CREATE TABLE guest (id int PRIMARY KEY, name text, tags text[], at timestamptz, m mood)',
	q{INSERT INTO guest VALUES (1, ' Ada', '{a,b}', '2020-01-01 23:00+00', 'glad')},
	'CREATE UNIQUE INDEX guest_plain ON guest (plain(name))',
	'CREATE INDEX CONCURRENTLY ON guest (joined(tags)) WHERE is_glad(m)',
	'CREATE UNIQUE INDEX ON guest (day(at))',
	'ALTER TABLE guest ADD note text, ALTER id TYPE bigint');
like($other->query(q{INSERT INTO guest VALUES (2, 'ADA')}), qr/23505/, 'a unique index holds on another node');
works($other, q{INSERT INTO guest VALUES (2, 'Bob', '{c}', '2020-01-02 12:00+00', 'glad')});
by_index(q{SELECT id FROM guest WHERE plain(name) = 'bob'}, 2, 'every node maintains the index');
by_index(q{SELECT id FROM guest WHERE joined(tags) = 'a b' AND is_glad(m)}, 1, 'and a partial one');
is($other->query(q{SELECT slot IS NULL FROM paxos_delete_if('guest', '{"id": -1}', '{}')}), 't', 'a call on the table takes no fast path');

works($other, q{SET TimeZone = 'Asia/Tokyo'}, 'SET search_path = pg_catalog');
like($other->query(q{INSERT INTO app.guest VALUES (3, 'Eve', NULL, '2020-01-02 23:00+00')}),
	qr/23505.*guest_day_idx/, 'a function has one result, whatever the session has set');
is($other->query('SHOW TimeZone'), 'Asia/Tokyo', 'which keeps its settings');
works($other, 'RESET TimeZone', 'SET search_path = app, public');

# ---- what an ordinary role cannot have ----

works($app, q{CREATE FUNCTION looping(t text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN upper(folded(t)); END'});
for my $case (
	[ q{AS 'SELECT looping($1)'}, qr/looping.*not written in SQL/s ],
	[ q{AS 'SELECT $1 || random()'}, qr/random\(\), which is not immutable/ ],
	[ q{AS 'SELECT $1 || current_user'}, qr/not known to give the same/ ],
	[ q{AS $$SELECT $1 || 'guest'::regclass::oid$$}, qr/type regclass/ ],
	[ q{AS 'SELECT $1 || exp(length($1)::float8)'}, qr/processor/ ],
	[ q{AS 'SELECT name FROM guest'}, qr/uses a table/ ],
	[ q{AS 'SELECT (SELECT max(name) FROM guest)'}, qr/uses a table/ ],
	[ q{AS 'SELECT U&"f\006flded"($1)'}, qr/without naming it/ ],
	[ q{SECURITY DEFINER AS 'SELECT $1'}, qr/SECURITY DEFINER/ ],
	[ q{SET work_mem = '1MB' AS 'SELECT $1'}, qr/changes a setting/ ])
{
	my ($body, $why) = @$case;
	$app->query("CREATE OR REPLACE FUNCTION doubtful(text) RETURNS text LANGUAGE sql IMMUTABLE$PATH $body");
	like($app->query('CREATE INDEX ON guest (doubtful(name))'), qr/0A000.*$why/s, "refused: $body");
}
like($app->query(q{CREATE INDEX ON guest (id) WHERE name = folded('X')}), qr/42501.*arguments are constants/s, 'a call that is a constant');

# ---- later changes ----

for my $case (
	[ q{CREATE OR REPLACE FUNCTION folded(text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS 'BEGIN LOOP END LOOP; END'}, '0A000' ],
	[ q{CREATE OR REPLACE FUNCTION day(timestamptz) RETURNS text LANGUAGE sql IMMUTABLE RETURN (SELECT max(name) FROM guest)}, '0A000' ],
	[ 'ALTER FUNCTION folded SECURITY DEFINER', '0A000' ],
	[ 'ALTER FUNCTION folded STABLE', '0A000' ],
	[ 'ALTER FUNCTION joined SET search_path = pg_catalog SET DateStyle = German', '0A000' ],
	[ 'REVOKE EXECUTE ON FUNCTION folded FROM PUBLIC, app', '0A000' ],
	[ 'REVOKE USAGE ON SCHEMA app FROM app', '0A000' ],
	[ 'ALTER FUNCTION folded RENAME TO gone', '42883' ],
	[ 'DROP FUNCTION folded', '42883' ],
	[ 'DROP FUNCTION plain', '2BP01' ])
{
	like($other->query($case->[0]), qr/$case->[1]/, 'an index keeps the rules: ' . substr($case->[0], 0, 70));
}
like($other->query(q{CREATE OR REPLACE FUNCTION folded(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT ''x'''}),
	qr/23505/, 'the rows must allow a new body');
my $file = "SELECT pg_relation_filenode('app.guest_plain')";
my $before = $n[2]->sql($file);
works($other,
	q{CREATE OR REPLACE FUNCTION folded(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT lower(btrim(coalesce($1, '''')))'},
	q{COMMENT ON FUNCTION folded IS 'folds'}, 'ALTER FUNCTION plain RENAME TO simple', 'REVOKE ALL ON FUNCTION folded FROM PUBLIC',
	'GRANT USAGE ON SCHEMA app TO stranger');
is($n[2]->sql($file), $before, 'none of that rebuilds the index');
like($root->query('ALTER TABLE guest OWNER TO stranger'), qr/0A000.*needs privilege EXECUTE/, 'a new owner needs the privileges');

# A reader on node 3 keeps a deleted row, for which the new function would fail.
my $reader = $n[2]->session;
works($app, q{INSERT INTO guest VALUES (9, 'Zeno')});
$reader->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
works($app, 'DELETE FROM guest WHERE id = 9',
	q{CREATE OR REPLACE FUNCTION folded(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT upper(btrim($1)) || 1 / (90 - ascii($1))'});
$c->await_equal;
$reader->close;
by_index(q{SELECT id FROM guest WHERE simple(name) = 'BOB0'}, 2, 'a new body rebuilds the index');
works($other, q{ALTER TYPE mood RENAME VALUE 'glad' TO 'happy'});
by_index(q{SELECT count(*) FROM guest WHERE joined(tags) = 'a b' AND is_glad(m)}, 0, 'and so does a new label');

works($app, q{CREATE FUNCTION half(numeric) RETURNS numeric LANGUAGE sql IMMUTABLE RETURN $1 / 2},
	q{CREATE FUNCTION outer_half(bigint) RETURNS numeric LANGUAGE sql IMMUTABLE AS 'SELECT half($1)'} . $PATH,
	'BEGIN', 'CREATE INDEX ON guest (outer_half(id))');
works($other, q{SET paxos.row_locks = local},
	q{CREATE FUNCTION half(bigint) RETURNS numeric LANGUAGE sql IMMUTABLE RETURN 1 / ($1 - $1)}, 'RESET paxos.row_locks');
like($app->query('COMMIT'), qr/40001/, 'a transaction fails if an overload has come meanwhile');

# ---- what a superuser trusts ----

works($app, 'CREATE TABLE other (i int)');
works($root, 'ALTER FUNCTION looping OWNER TO CURRENT_USER',
	q{CREATE FUNCTION peek(int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN (SELECT count(*) FROM other); END'},
	q{CREATE FUNCTION bare(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT unaccent($1)'} . $PATH,
	'GRANT EXECUTE ON FUNCTION looping, peek, bare TO app');
works($app, 'CREATE INDEX ON guest (looping(name))', q{CREATE INDEX ON guest (bare(name)) WHERE name <> bare('x')});
works($other, q{INSERT INTO guest VALUES (3, 'Eve')});
by_index(q{SELECT id FROM guest WHERE looping(name) = 'EVE0'}, 3, 'PL/pgSQL runs on every node if a superuser owns it');
like($root->query('ALTER FUNCTION looping OWNER TO app'), qr/0A000.*not written in SQL/s, 'who cannot give it away');
like($app->query('CREATE INDEX ON guest (peek(id::int))'), qr/0A000.*cannot use "other"/, 'it cannot read a table');
works($root, q{CREATE FUNCTION tidy(text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN btrim($1::varchar); END'},
	'CREATE INDEX ON guest (tidy(name))');
like($app->query(q{CREATE FUNCTION btrim(varchar) RETURNS text LANGUAGE plpgsql IMMUTABLE AS 'BEGIN LOOP END LOOP; END'}),
	qr/42501.*could capture a name/s, 'nor be made to call an overload of an ordinary role');

# The index of a local table does not show that its function works for the rows.
works($app, q{CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 2 * $1'},
	'SET paxos.ddl = tables; CREATE TABLE moved (i int) USING heap; RESET paxos.ddl', 'INSERT INTO moved VALUES (1), (2)', 'CREATE INDEX ON moved (twice(i))',
	q{CREATE OR REPLACE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT twice($1 - 1) + twice($1 - 1)'});
like($app->query('ALTER TABLE moved SET ACCESS METHOD paxos'), qr/54001/, 'a conversion first tries it on the origin');
works($app, q{CREATE OR REPLACE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $1 + $1'},
	'ALTER TABLE moved SET ACCESS METHOD paxos');
by_index('SELECT i FROM moved WHERE twice(i) = 4', 2, 'and then brings the index to all nodes');

# ---- partition keys ----

works($app, q{CREATE FUNCTION initial(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT lower(left($1, 1))'},
	'CREATE TABLE word (w text) PARTITION BY LIST (initial(w))', q{CREATE TABLE word_a PARTITION OF word FOR VALUES IN ('a')},
	'CREATE TABLE word_rest PARTITION OF word DEFAULT', 'CREATE INDEX ON word (folded(w))');
works($other, q{INSERT INTO word VALUES ('Ant'), ('Cat')}, q{CREATE TABLE word_b PARTITION OF word FOR VALUES IN ('b')},
	'ALTER TABLE word DETACH PARTITION word_a', q{ALTER TABLE word ATTACH PARTITION word_a FOR VALUES IN ('a')});
is($c->same_everywhere('SELECT w FROM app.word_a', 'rows are routed'), 'Ant', 'by the function');
like($app->query(q{CREATE OR REPLACE FUNCTION initial(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT $1'}),
	qr/2BP01.*partition key/, 'which cannot change');

# ---- other kinds of objects ----

works($root, q{CREATE FUNCTION by_size(a int, b int) RETURNS int LANGUAGE sql IMMUTABLE RETURN btint4cmp(abs(a), abs(b))},
	q{CREATE FUNCTION same_size(a int, b int) RETURNS boolean LANGUAGE sql IMMUTABLE RETURN abs(a) = abs(b)},
	'CREATE OPERATOR |=| (FUNCTION = same_size, LEFTARG = int, RIGHTARG = int)',
	'CREATE OPERATOR CLASS size_ops FOR TYPE int USING btree AS OPERATOR 3 |=|, FUNCTION 1 by_size(int, int)',
	q{CREATE FUNCTION seconds(a time, b time) RETURNS float8 LANGUAGE sql IMMUTABLE STRICT AS 'SELECT extract(epoch FROM a - b)'},
	'GRANT EXECUTE ON FUNCTION seconds TO app');
works($app, 'CREATE TYPE hours AS RANGE (SUBTYPE = time, SUBTYPE_DIFF = seconds)',
	q{CREATE COLLATION bytes (LOCALE = 'C')},
	'CREATE TEXT SEARCH CONFIGURATION words (COPY = simple)',
	q{CREATE FUNCTION glue(text, text) RETURNS text LANGUAGE sql IMMUTABLE RETURN $1 || '-' || $2},
	'CREATE OPERATOR +-+# (FUNCTION = glue, LEFTARG = text, RIGHTARG = text)',
	q{CREATE TABLE doc (id int PRIMARY KEY, title text COLLATE bytes CHECK (title > 'A'), open hours, EXCLUDE USING gist (open WITH &&),}
	  . q{ lexemes tsvector GENERATED ALWAYS AS (to_tsvector('words', title)) STORED, tag text DEFAULT 'a' +-+# 'b')},
	'CREATE UNIQUE INDEX ON doc (id size_ops)', 'CREATE INDEX ON doc ((title +-+# tag))',
	q{CREATE INDEX ON doc USING gin (to_tsvector('words', title))},
	'CREATE STATISTICS doc_stats ON folded(title), (id + 1) FROM doc',
	q{INSERT INTO doc VALUES (1, 'Cats', '[10:00,11:00)'), (2, 'Dogs', '[11:00,12:00)')});
like($other->query(q{INSERT INTO doc VALUES (-1, 'Eels')}), qr/23505/, 'an operator class decides what is unique');
by_index(q{SELECT id FROM doc WHERE title +-+# tag = 'Dogs-a-b'}, 2, 'an index on an operator');
works($other, 'ALTER TEXT SEARCH CONFIGURATION words ALTER MAPPING FOR asciiword WITH english_stem', 'ANALYZE doc',
	'ALTER TABLE doc ALTER id TYPE int');
by_index(q{SELECT id FROM doc WHERE to_tsvector('words', title) @@ 'cat'}, 1, 'a new mapping rebuilds an index');
like($app->query($_->[0]), $_->[1], "refused: $_->[0]")
  for [ q{CREATE INDEX ON doc ((id / 'words'::regconfig::oid::int))}, qr/0A000.*OID/ ],
  [ 'CREATE STATISTICS bad ON (id + 1 / 0) FROM doc', qr/22012/ ],
  [ 'CREATE STATISTICS bad ON doubtful(title) FROM doc', qr/0A000/ ],
  [ 'DROP COLLATION bytes', qr/2BP01/ ];
works($app, 'CREATE TYPE sizes AS RANGE (SUBTYPE = int, SUBTYPE_OPCLASS = size_ops)', q{ALTER TABLE doc ADD size sizes DEFAULT '[1,-5)'});
like($root->query('CREATE OR REPLACE FUNCTION by_size(a int, b int) RETURNS int LANGUAGE sql IMMUTABLE RETURN btint4cmp(a, b)'),
	qr/2BP01.*order within/, 'stored ranges stay readable');
like($root->query("ALTER FUNCTION $_ OWNER TO app"), qr/0A000.*supports an operator class/s, "$_() stays with a superuser")
  for 'by_size', 'seconds';

SKIP:
{
	skip 'no ICU', 5 if !PaxosCluster::has_icu();
	works($app, q{CREATE COLLATION caseless (PROVIDER = icu, LOCALE = 'und-u-ks-level2', DETERMINISTIC = false)},
		'CREATE TABLE login (name text COLLATE caseless PRIMARY KEY)');
	$_->query('BEGIN; SET LOCAL paxos.row_locks = local') for $app, $other;
	$app->query(q{INSERT INTO login VALUES ('ada')});
	$other->query(q{INSERT INTO login VALUES ('ADA')});
	works($app, 'COMMIT');
	like($other->query('COMMIT'), qr/40001/, 'values that a collation takes for equal conflict');

	# As after an upgrade of the library.
	$n[2]->sql(q{SET paxos.ddl = tables; UPDATE pg_collation SET collversion = '1' WHERE collname = 'caseless'});
	$n[2]->restart;
	ok($n[2]->poll_sql(q{SELECT count(*) = 1 FROM paxos.alarms a WHERE a::text LIKE '%caseless%login%'}), 'its version is watched');
	$n[2]->sql('CALL paxos_rebuild_text()');
}

$_->close for $app, $other, $root;
PaxosSchema::same_after_snapshot($c);
$n[2]->sql(q{INSERT INTO app.guest VALUES (4, 'Max')});
by_index(q{SELECT id FROM guest WHERE simple(name) IN ('BOB0', 'MAX0') ORDER BY 1}, "2\n4", 'a node that joins has the indexes');

done_testing();
