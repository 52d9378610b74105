# ALTER TABLE whose rows only the origin can compute: any conversion, and volatile defaults.  Statements that are split
# into several, and UNLOGGED.
#
# Fails without each of these:
#	the origin sends the rows (restore_rows) (most of it)
#	the table is reserved before it is read (take_tables) ("a row that is committed meanwhile")
#	only new and converted constraints are checked (prepare_checks) ("NOT VALID")
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my @n = $c->nodes;
$_->sql('CREATE ROLE app LOGIN; CREATE ROLE heir') for @n;
$n[0]->sql('SELECT paxos_replicate_database()');
$n[0]->sql('CREATE SCHEMA app AUTHORIZATION app');
my $app = $n[0]->session;
$app->query('SET ROLE app; SET search_path = app');

sub gives
{
	my ($sql, $query, $expected, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	unlike($app->query($sql), qr/ERROR/, "$name: accepted");
	return is($c->same_everywhere("SET search_path = app; SET TimeZone = 'UTC'; $query", "$name: all nodes agree"), $expected, $name);
}

# ---- conversions ----

$app->query(q{CREATE TABLE visit (id int PRIMARY KEY, came timestamp NOT NULL, went timestamp, note text, n int);
	CREATE INDEX ON visit (came);
	CREATE TABLE remark (visit int REFERENCES visit);
	INSERT INTO visit SELECT i, '2020-06-01 12:00', '2020-06-01 13:00', (SELECT string_agg(md5(j::text), '') FROM generate_series(1, 400) j), i
	  FROM generate_series(1, 3) i;
	INSERT INTO remark VALUES (1);
	ALTER TABLE visit ADD CONSTRAINT small CHECK (id < 2) NOT VALID;
	CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''fired''; END';
	CREATE TRIGGER fail BEFORE INSERT OR DELETE OR TRUNCATE ON visit EXECUTE FUNCTION fail()});
gives(
	"SET TimeZone = 'Europe/Rome'; ALTER TABLE visit ALTER came TYPE timestamptz",
	"SELECT came, length(note), count(*) FROM visit GROUP BY 1, 2",
	'2020-06-01 10:00:00+00|12800|3',
	'a stable cast, beside a trigger, a foreign key, TOAST and NOT VALID');

my $file = q{SELECT pg_relation_filenode('app.visit')};
my $before = $n[1]->sql($file);
$app->query("SET TimeZone = 'UTC'");
gives('ALTER TABLE visit ALTER went TYPE timestamptz', 'SELECT DISTINCT went FROM visit', '2020-06-01 13:00:00+00', 'the same in UTC');
is($n[1]->sql($file), $before, 'needs no rewrite');

$app->query(q{CREATE FUNCTION signed(n int) RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN current_user || n; END'});
gives('ALTER TABLE visit ALTER n TYPE text USING signed(visit.n)', "SELECT string_agg(n, ' ' ORDER BY id) FROM visit",
	'app1 app2 app3', 'a function of an ordinary role');

like($app->query('ALTER TABLE visit ALTER came TYPE date USING nullif(now(), now())'), qr/23502/, 'NOT NULL is checked');
like($app->query('ALTER TABLE visit ADD r float DEFAULT random() CHECK (r > 1)'), qr/23514.*visit_r_check/, 'a new CHECK');
like($app->query('ALTER TABLE visit ADD r int DEFAULT floor(random()) UNIQUE'), qr/23505/, 'and a new key');
like($app->query('ALTER TABLE visit ALTER id TYPE bigint USING id + floor(random())'), qr/0A000.*foreign key/, 'a referenced column is refused');
$app->query(q{CREATE FUNCTION defines() RETURNS int LANGUAGE plpgsql AS 'BEGIN COMMENT ON TABLE remark IS NULL; RETURN 1; END'});
like($app->query('ALTER TABLE visit ADD r int DEFAULT defines()'), qr/55006/, 'and so is DDL in a default');
is($c->same_everywhere('SELECT count(*) FROM app.visit', 'after the errors'), 3, 'the rows are still there');

# ---- volatile defaults ----

$app->query("CREATE TABLE line (t text); INSERT INTO line VALUES ('same'), ('same')");
gives('ALTER TABLE line ADD id bigserial PRIMARY KEY', "SELECT string_agg(id::text, ' ' ORDER BY id) FROM line", '1 2', 'a serial key');
gives('ALTER SEQUENCE line_id_seq RENAME TO numbers', "SELECT pg_get_serial_sequence('line', 'id')", 'app.numbers', 'its sequence is renamed');
is($n[1]->sql("INSERT INTO app.line VALUES ('more') RETURNING id"), 3, 'and goes on');
gives(
	"BEGIN; INSERT INTO line VALUES ('first'); ALTER TABLE line DROP t, ADD u uuid NOT NULL DEFAULT gen_random_uuid(),"
	  . ' ADD i int GENERATED ALWAYS AS IDENTITY, ADD g text GENERATED ALWAYS AS (u::text) STORED; DELETE FROM line WHERE id = 1; COMMIT',
	'SELECT count(DISTINCT u), sum(i), bool_and(g = u::text) FROM line',
	'3|9|t',
	'in a transaction, with an identity and a generated column');
$c->same_everywhere('SELECT * FROM app.line ORDER BY id', 'the random values');
gives('BEGIN; SAVEPOINT s; ALTER TABLE line ADD r float DEFAULT random(); ROLLBACK TO s; DELETE FROM line WHERE id = 2; COMMIT',
	'SELECT count(*) FROM line', 2, 'a savepoint undoes it');

$app->query('CREATE TABLE part (k int, at timestamp) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF part FOR VALUES IN (1);'
	  . " CREATE TABLE p2 (at timestamp, k int); ALTER TABLE part ATTACH PARTITION p2 DEFAULT; INSERT INTO part VALUES (1, '2020-01-01'), (2, '2020-01-02')");
gives(
	'ALTER TABLE part ALTER at TYPE jsonb USING to_jsonb(at::date), ADD id serial',
	"SELECT string_agg(concat(k, at, id), ' ' ORDER BY k) FROM part",
	'1"2020-01-01"1 2"2020-01-02"2',
	'partitions');

for my $table (qw(line empty))
{
	$app->query('CREATE TABLE empty (id bigint)') if $table eq 'empty';
	my $writer = $n[1]->session;
	$writer->query("BEGIN; INSERT INTO app.$table (id) VALUES (100)");
	$app->ask("ALTER TABLE $table ADD late float DEFAULT random()");
	$n[0]->poll_sql("SELECT count(*) > 0 FROM paxos.lock_waits WHERE blocker_pid = $writer->{pid}");
	is($writer->end . $app->answer, '', "ALTER TABLE $table waits for a writer");
	is($c->same_everywhere("SELECT count(late) FROM app.$table WHERE id = 100", 'both commit'), 1, 'a row that is committed meanwhile is kept');
	$writer->close;
}

# ---- statements that are split ----

$app->query('CREATE TABLE bird (id int PRIMARY KEY, code text); INSERT INTO bird VALUES (1, 1)');
gives('ALTER TABLE bird ADD legs int, ALTER legs SET DEFAULT 2', 'SELECT count(legs) FROM bird', 0, 'SET DEFAULT leaves existing rows alone');
is($n[2]->sql('INSERT INTO app.bird VALUES (2, 2) RETURNING legs'), 2, 'and applies to new ones');
like($app->query('ALTER TABLE bird ADD wings int, OWNER TO heir'), qr/42501/, 'if one part fails');
gives('ALTER TABLE visit ADD x int, DISABLE TRIGGER fail',
	"SELECT tgenabled, (SELECT count(*) FROM pg_attribute WHERE attname = 'wings') FROM pg_trigger WHERE tgname = 'fail'",
	'D|0', 'the others have no effect');
gives('ALTER TABLE bird DROP id, ADD PRIMARY KEY (code)', "SELECT conname FROM pg_constraint WHERE conrelid = 'bird'::regclass AND contype <> 'n'",
	'bird_pkey', 'a new primary key gets the name of the old one');

$app->query('CREATE INDEX by_code ON bird (code); CREATE UNIQUE INDEX by_legs ON bird (legs); CREATE TABLE shoe (legs int REFERENCES bird (legs))');
like($app->query('DROP INDEX by_code, by_legs'), qr/2BP01/, 'DROP INDEX respects a foreign key');
gives(
	'DROP INDEX IF EXISTS by_code, nothing, by_legs CASCADE',
	"SELECT (SELECT count(*) FROM pg_index WHERE indrelid = 'bird'::regclass), count(*) FROM pg_constraint WHERE conrelid = 'shoe'::regclass",
	'1|0', 'unless it cascades');

# ---- UNLOGGED, and a trigger's condition ----

like($app->query('CREATE UNLOGGED TABLE chief (task text PRIMARY KEY)'), qr/UNLOGGED is ignored/, 'UNLOGGED raises a notice');
$app->query('CREATE UNLOGGED TABLE copied AS SELECT 1 AS one');
gives(
	'BEGIN; CREATE UNLOGGED TABLE p3 PARTITION OF part FOR VALUES IN (3); ALTER TABLE bird SET UNLOGGED; ALTER TABLE chief SET LOGGED, ADD x int; COMMIT',
	"SELECT string_agg(relpersistence, '') FROM pg_class WHERE relname IN ('chief', 'copied', 'p3', 'bird')",
	'pppp', 'such tables are replicated and logged');

$app->query(q{CREATE TYPE phase AS ENUM ('new', 'old'); ALTER TABLE chief ADD p phase});
$app->query(q{CREATE TRIGGER fail BEFORE INSERT ON chief FOR EACH ROW WHEN (NEW.p = 'old' AND signed(1) > '') EXECUTE FUNCTION fail()});
$app->close;

PaxosSchema::same_after_snapshot($c);
$n[2]->sql("INSERT INTO app.chief VALUES ('a', 1, 'new')");
$n[2]->fails("INSERT INTO app.chief VALUES ('b', 1, 'old')", 'P0001', qr/fired/, 'a condition can use replicated types and functions');

done_testing();
