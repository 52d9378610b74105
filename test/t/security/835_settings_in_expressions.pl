# Neither the settings of a session, nor a SUBTYPE_DIFF function, nor an open GRANT lets a role stop another node.
#
# Fails without hooks/fixed_statement.c, tables/fixed_rows.c, tables/range_difference.c, or clear_way_of_learner() in
# session/unblock.c.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2) = map { $c->node($_) } 1, 2;
my %app = (user => 'app');
my $escape = 'SET bytea_output = escape;';
$c->await_leader;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
$n1->sql(<<'SQL', %app);
BEGIN;
CREATE TABLE plain (b bytea, f float8, note text, hash text GENERATED ALWAYS AS (md5(b::text)) STORED);
CREATE UNIQUE INDEX plain_b ON plain (md5(b::text));
CREATE UNIQUE INDEX ON plain (('f' || f));
CREATE TABLE direct (b bytea);
CREATE INDEX ON direct ((1 / (length(b::text) - 4)));
CREATE FUNCTION defaulted(v int, w text DEFAULT '\x41'::bytea::text) RETURNS int IMMUTABLE RETURN 1 / (length(w) - v);
CREATE FUNCTION inlined(v text) RETURNS int LANGUAGE sql AS 'SELECT 1 / (length(quote_ident(v)) - 1)';
CREATE TABLE called (v int, t text);
CREATE INDEX ON called (defaulted(v));
CREATE INDEX ON called (inlined(t));
CREATE DOMAIN short AS bytea CHECK (length(VALUE::text) < 4);
CREATE DOMAIN small AS int CHECK (VALUE > length('\x41'::bytea::text));
CREATE TABLE checked (b bytea CHECK (length(b::text) < 4), s short, a small[]);
CREATE TABLE parted (b bytea) PARTITION BY LIST (length(b::text));
CREATE TABLE one PARTITION OF parted FOR VALUES IN (1);
CREATE TABLE four PARTITION OF parted FOR VALUES IN (4);
CREATE TABLE deferred (b bytea, EXCLUDE ((b::text) WITH =) INITIALLY DEFERRED);
CREATE TABLE converted (v int);
CREATE INDEX ON converted ((v::small));
CREATE TABLE partial (v int);
CREATE INDEX ON partial ((1 / v)) WHERE length('\x41'::bytea::text) = 4;
CREATE TABLE zoned (at timestamp, z text);
CREATE INDEX ON zoned ((at AT TIME ZONE z));
CREATE TABLE marked (at timestamptz);
CREATE INDEX ON marked ((xmlelement(name a, at)::text));
CREATE FUNCTION escapes() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN SET bytea_output = escape; RETURN NEW; END';
CREATE TYPE ratio AS RANGE (SUBTYPE = float8, SUBTYPE_DIFF = float8div);
CREATE TABLE spans (r ratio, n numrange);
CREATE INDEX ON spans USING gist (r);
CREATE INDEX ON spans USING gist (n);
COMMIT;
SQL

sub refused
{
	my ($sql, $error, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return like($n1->try("BEGIN; $sql; COMMIT", %app)->{err}, $error, $name);
}

# ---- settings ----

is( $n1->sql(
		"$escape SET extra_float_digits = -14; INSERT INTO plain VALUES ('A', 1.25, 'A'::bytea::text) RETURNING b, note; SHOW bytea_output",
		%app),
	"A|A\nescape",
	"a statement computes and returns its values with the session's settings");
refused("INSERT INTO plain VALUES ('A')", qr/23505/, 'its index entries are those of other sessions');
refused("INSERT INTO plain (f) VALUES (1.25)", qr/23505/, '... also for floats');
$n1->sql("$escape REINDEX INDEX plain_b", %app);
refused("INSERT INTO plain VALUES ('A')", qr/23505/, '... and after REINDEX');
refused("$escape WITH w AS (INSERT INTO plain VALUES ('A')) SELECT", qr/23505/, '... and in WITH');
is($n1->try("$escape INSERT INTO plain VALUES ('A') ON CONFLICT (md5(b::text)) DO NOTHING RETURNING 1", %app)->{out},
	'', 'ON CONFLICT finds the row');
$n1->sql("$escape COPY plain (b) FROM PROGRAM 'echo B; echo C'");
is($n1->sql('SELECT count(*) FROM plain WHERE hash = md5(b::text)'), 3, 'generated columns, also with COPY');

refused("$escape INSERT INTO direct VALUES ('A')", qr/22012/, 'an expression fails on the origin');
refused("$escape SELECT FROM called; RESET bytea_output; INSERT INTO called VALUES (4)",
	qr/22012/, '... also if it was simplified with other settings');
refused("INSERT INTO called (t) VALUES ('aa'); SET quote_all_identifiers = on; INSERT INTO called (t) VALUES ('a')",
	qr/22012/, '... or inlined');
refused("$escape INSERT INTO checked (b) VALUES ('A')", qr/23514/, 'a constraint');
refused("$escape INSERT INTO checked (s) VALUES ('A')", qr/23514/, 'a domain');
refused("$escape SELECT 2::small; RESET bytea_output; INSERT INTO checked (a) VALUES ('{2}')",
	qr/23514/, 'a domain that was simplified with other settings');
is($n1->sql("$escape INSERT INTO parted VALUES ('A') RETURNING tableoid::regclass", %app), 'four', 'a partition key');
refused("$escape INSERT INTO deferred VALUES ('A'), ('A')", qr/0A000/, 'a deferred constraint');
refused("SET TimeZone = 'Asia/Tokyo'; INSERT INTO marked VALUES (now())", qr/0A000.*SET TimeZone/s, 'a time zone is not replaced');
refused("SET timezone_abbreviations = 'Australia'; INSERT INTO zoned VALUES ('2020-01-01', 'SAT')",
	qr/0A000.*SET timezone_abbreviations/s, '... nor are its abbreviations');
refused("$escape SELECT 2::small; RESET bytea_output; INSERT INTO converted VALUES (2)", qr/0A000/, 'a cast to such a domain');
refused("INSERT INTO partial VALUES (1); $escape SELECT FROM partial; RESET bytea_output; INSERT INTO partial VALUES (0)",
	qr/22012/, 'a predicate that is always true');
for (
	[ "INSERT INTO direct VALUES ('A')",      'direct',  qr/0A000.*SET bytea_output/s ],
	[ "INSERT INTO checked (b) VALUES ('A')", 'checked', qr/23514.*settings of this session/ ],
	[ "INSERT INTO one VALUES ('A')",         'one',     qr/23514.*settings of this session/ ])
{
	my ($insert, $table, $error) = @$_;
	refused("CREATE TRIGGER escapes BEFORE INSERT ON $table FOR EACH ROW EXECUTE FUNCTION escapes(); $insert",
		$error, "a trigger on \"$table\" changes the setting");
}

$n1->sql(q{CREATE TRIGGER escapes AFTER INSERT ON plain FOR EACH ROW WHEN (set_config('bytea_output', 'escape', true) = '')}
	  . ' EXECUTE FUNCTION escapes()', %app);
like($n1->try("COPY plain (b) FROM PROGRAM 'echo D; echo B'")->{err}, qr/23514: .* only with the settings/, "so does a trigger's condition during COPY");

# ---- SUBTYPE_DIFF ----

$n1->sql('INSERT INTO spans SELECT ratio(i, i + 1), numrange(i, i + 1) FROM generate_series(1, 400) i', %app);
is($n1->try('INSERT INTO spans VALUES (ratio(0, 1), numrange(1e400, 2e400))', %app)->{err}, '', 'a difference cannot fail');
$c->await_equal;

# ---- catalog rows ----

my $holder = $n2->session;
$holder->query($_) for 'SET ROLE app', 'SET paxos.ddl = tables', 'BEGIN', 'GRANT USAGE ON TYPE direct TO PUBLIC';
$n1->sql('DROP TABLE direct', %app);
is($n2->sql_after_barrier("SELECT to_regclass('direct')"), '', 'a local GRANT does not hold up DDL');
like($holder->query('COMMIT'), qr/40001/, 'its transaction is aborted');
$holder->close;

$n1->sql('CREATE VIEW seen AS SELECT FROM zoned', %app);
$n2->sql_after_barrier('SELECT');
$holder = $n2->session(%app);
$holder->query($_) for 'BEGIN', 'GRANT USAGE ON TYPE seen TO PUBLIC';
$n2->sql('SELECT paxos_resync()');
ok($n2->poll_sql(q{SELECT state = 'loaded' FROM paxos.snapshot_progress}), 'nor a snapshot');
$holder->close;

$n2->fails('REVOKE USAGE ON TYPE ratio_multirange FROM PUBLIC', '0A000', qr/multirange/, 'nor can a role take a privilege from one node', %app);

$n1->sql('CREATE TABLE drawn (id serial PRIMARY KEY, b bytea, t text GENERATED ALWAYS AS (b::text) STORED)', %app);
is($n1->try("$escape COPY drawn (b) FROM STDIN;\nabc\n\\.\nSELECT t FROM drawn", %app)->{out}, '\x616263', 'COPY that draws from a sequence has the fixed settings');

$n1->sql(q{CREATE TABLE noted (id int PRIMARY KEY, b bytea, t text); INSERT INTO noted VALUES (1, 'abc')}, %app);
is($n1->sql(<<"SQL", %app), "\\x616263\nabc\nfound", 'a single-row statement has those of its session');
PREPARE p AS UPDATE noted SET t = b::text WHERE id = 1 RETURNING t;
EXECUTE p;
$escape
EXECUTE p;
UPDATE noted SET t = 'found' WHERE id = 1 AND b::text = 'abc' RETURNING t;
SQL
is($n1->sql("$escape UPDATE noted SET t = b::text || (paxos_position() > 0)::text WHERE id = 1 RETURNING t", %app), '\x616263true', '... unless it needs a position');
like($n1->sql("$escape SET timezone = 'Asia/Tokyo'; EXPLAIN UPDATE noted SET t = t || (now() + interval '1 day')::text || 'a'::bytea::text WHERE id = 1", %app),
	qr/PaxosKeyed/, '... and keeps the fast path if only the session evaluates what depends on them');

PaxosSchema::same_after_snapshot($c);
$c->await_equal;

done_testing();
