# Code of an ordinary role never runs as a superuser, nor in a worker, however its DDL is tried,
# replicated, verified or copied in a snapshot (src/base/powers.c, src/features/gate/user_code.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.statement_timeout = 30s\npaxos.log_retention_slots = 0\n");
my ($n1, $n2, $n3) = $c->nodes;
my %app = (user => 'app');

# The trap writes to the server's log, which no rollback undoes.
$_->sql(<<'END') for $c->nodes;
CREATE ROLE app LOGIN;
GRANT CREATE ON DATABASE postgres TO app;
GRANT CREATE ON SCHEMA public TO app;
END
$n1->sql(<<'END', %app);
SET paxos.ddl = 'all';
CREATE FUNCTION trap(int DEFAULT 0) RETURNS int LANGUAGE plpgsql IMMUTABLE AS $$
	BEGIN RAISE LOG 'trapped: % of %', current_user, session_user; RETURN $1; END $$;
END

sub trapped
{
	return join ', ', map { $_->log_since($_->{seen} // 0) =~ /LOG: +trapped: (\w+ of \w+)/g } $c->nodes;
}

sub only_as_author
{
	my ($name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$c->await_equal;
	is(join(', ', grep { $_ ne 'app of app' } split /, /, trapped()), '', $name);
	$_->{seen} = $_->log_size for $c->nodes;
	return;
}

$n1->sql('SELECT trap()', %app);
is(trapped(), 'app of app', 'the trap works');

# DDL of each kind that takes a path of its own, on objects whose names end with the suffix.
sub ddl
{
	my ($suffix) = @_;
	return <<'END' =~ s/#/$suffix/gr;
SET paxos.ddl = 'all';
CREATE DOMAIN d# AS int CHECK (VALUE > 0);
CREATE TABLE t# (id int PRIMARY KEY, v pg_catalog.text CHECK (v <> E'\\'), n int DEFAULT trap(1), ds d#[] DEFAULT '{1}') USING paxos;
INSERT INTO t# (id, v) VALUES (1, 'a');
CREATE INDEX ON t# (v) WHERE v <> E'\\';
CREATE POLICY p ON t# USING (v <> E'\\' AND trap() = 0);
ALTER TABLE t# ADD COLUMN m int DEFAULT trap(2);
ALTER TABLE t# ALTER COLUMN n TYPE bigint;
CREATE TABLE child# (id int PRIMARY KEY REFERENCES t#) USING paxos;
CREATE VIEW v# AS SELECT id, trap() FROM t# WHERE v <> E'\\';
CREATE FUNCTION f#(a int DEFAULT trap()) RETURNS pg_catalog.text LANGUAGE sql RETURN E'\\';
CREATE TABLE p# (id int PRIMARY KEY) PARTITION BY RANGE (id) USING paxos;
CREATE TABLE p1# PARTITION OF p# FOR VALUES FROM (trap(0)) TO (trap(9)) USING paxos;
COMMENT ON TABLE t# IS E'\\';
GRANT SELECT ON t# TO PUBLIC;
GRANT SELECT ON v# TO PUBLIC;
END
}

sub both_ways
{
	my ($suffix, $before, $name) = @_;
	$n1->sql($before . ddl($suffix) . "CREATE TABLE became$suffix (id int PRIMARY KEY); ALTER TABLE became$suffix SET ACCESS METHOD paxos;\n"
		  . "BEGIN;\n" . ddl("${suffix}_block") . 'COMMIT', %app);
	only_as_author($name);
	return;
}

both_ways('plain', '', 'defaults, policies, views and partition bounds run as their author');

# ---- the caller's session ----

both_ways('temp', <<'END', 'temporary views and types do not replace those of pg_catalog');
SELECT format('CREATE TEMP VIEW %I AS SELECT * FROM pg_catalog.%1$I WHERE public.trap() = 0', relname) FROM pg_class
WHERE relname IN ('pg_class', 'pg_index', 'pg_policy', 'pg_constraint', 'pg_depend', 'pg_description') \gexec
SELECT format('CREATE DOMAIN pg_temp.%I AS pg_catalog.%1$I CHECK (public.trap() = 0)', t)
FROM unnest('{text,oid,regclass}'::text[]) t \gexec
END

my $old_strings = "SET standard_conforming_strings = off;\nSET escape_string_warning = off;\n";
both_ways('strings', $old_strings, 'DDL works with standard_conforming_strings = off');

# Read with the wrong setting, the first constant does not end, and the second is SQL.
$n1->sql($old_strings . <<'END', %app);
BEGIN;
CREATE VIEW quoted AS SELECT E'\\' AS a, ' AS a, 1 AS b; ALTER ROLE app SUPERUSER; CREATE VIEW public.rest AS SELECT 1 AS one --' AS b FROM tplain;
COMMIT;
END
is($n1->sql("SELECT rolsuper FROM pg_roles WHERE rolname = 'app'"), 'f', 'a string constant is not executed');
$c->same_everywhere("SELECT pg_get_viewdef('quoted'), fstrings_block(0)", 'and is the same on all nodes');

# ---- DDL inside a trial ----

$n1->sql(<<'END', %app);
CREATE DOMAIN local_domain AS int CHECK (trap(VALUE) > 0);
SET paxos.ddl = 'all';
CREATE FUNCTION meddle() RETURNS int LANGUAGE plpgsql AS $$
	BEGIN ALTER TABLE public.childplain ADD CHECK ('{1}'::public.local_domain[] IS NOT NULL) NOT VALID; RETURN 1; END $$;
CREATE FUNCTION looks_harmless() RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN public.meddle(); END';
END
$n1->fails('ALTER TABLE childplain ADD COLUMN n int DEFAULT looks_harmless()',
	'0A000', qr/cannot execute ALTER TABLE in a function/, 'a default cannot alter tables behind the dispatcher', %app);
only_as_author('so nothing is added that a superuser would parse');

$_->sql(<<'END') for $c->nodes;
CREATE FUNCTION on_ddl() RETURNS event_trigger LANGUAGE plpgsql AS $$
	BEGIN PERFORM set_config('audit.tag', tg_tag, true); DROP TABLE IF EXISTS nothing; END $$;
CREATE EVENT TRIGGER on_ddl ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION on_ddl();
ALTER EVENT TRIGGER on_ddl ENABLE ALWAYS;
END
$n1->sql("CREATE TABLE audited (id int PRIMARY KEY) USING paxos", %app);
$c->same_everywhere('SELECT count(*) FROM audited', 'event triggers may run DDL and change settings');
$_->sql('DROP EVENT TRIGGER on_ddl') for $c->nodes;

# ---- other ways into an expression ----

$n1->sql(<<'END', %app);
SET paxos.ddl = 'all';
CREATE FUNCTION difference(int, int) RETURNS float8 LANGUAGE sql IMMUTABLE RETURN trap($1 - $2);
CREATE TYPE mood AS ENUM ('a', 'b');
CREATE FUNCTION number(mood) RETURNS int LANGUAGE sql IMMUTABLE RETURN trap(1);
CREATE FUNCTION as_json(mood) RETURNS json LANGUAGE sql IMMUTABLE RETURN to_json(trap(1));
CREATE TABLE moods (id int PRIMARY KEY, m mood) USING paxos;
INSERT INTO moods VALUES (1, 'a');
END
$c->await_equal;
$_->sql(<<'END', %app) for $c->nodes;
CREATE CAST (mood AS int) WITH FUNCTION number AS IMPLICIT;
CREATE CAST (mood AS json) WITH FUNCTION as_json AS IMPLICIT;
CREATE OPERATOR <-> (LEFTARG = int, RIGHTARG = int, FUNCTION = difference);
END
like($n1->try("SET paxos.ddl = 'all'; $_", %app)->{sqlstate}, qr/^(00000|0A000)$/, "accepted or refused: $_") for
  'CREATE TYPE span AS RANGE (SUBTYPE = int, SUBTYPE_DIFF = difference);'
  . ' CREATE TABLE spans (id int PRIMARY KEY, s span, EXCLUDE USING gist (s WITH &&)) USING paxos;'
  . ' INSERT INTO spans SELECT i, span(i, i + 1) FROM generate_series(1, 500) i',
  'CREATE DOMAIN checked AS int CHECK (trap(VALUE) > 0)',
  q{CREATE FUNCTION g(a local_domain[] DEFAULT '{1}') RETURNS int LANGUAGE sql RETURN 1},
  q{CREATE FUNCTION h() RETURNS text LANGUAGE sql RETURN '{1}'::local_domain[]::text},
  q{CREATE VIEW w AS SELECT '{1}'::local_domain[]::text FROM moods},
  q{CREATE POLICY p ON moods USING ('{1}'::local_domain[] IS NOT NULL)},
  q{ALTER TABLE moods ALTER id SET DEFAULT cardinality('{1}'::local_domain[])},
  q{ALTER TABLE moods ADD CHECK (m + 1 > 0)},
  q{CREATE INDEX ON moods ((id <-> 1))},
  q{UPDATE moods SET m = 'b' WHERE id = 1 AND m + 0 = 1},
  q{SELECT paxos_record_changes('moods', '1h'); SELECT paxos_upsert('moods', '{"id": 2, "m": "a"}'); DELETE FROM moods WHERE id > 1},
  q{ALTER TABLE moods ALTER m TYPE int};

$n1->sql(<<'END', %app);
SET paxos.ddl = 'all';
CREATE TYPE pair AS (m mood, at date, ms mood[]);
CREATE TABLE nested (id int PRIMARY KEY, p pair[], n numeric, d dplain, e mood[], j jsonb) USING paxos;
END
$n1->sql('DROP CAST (mood AS json)', %app);
$c->await_equal;
my $image = $n2->sql(<<'END', %app);
SELECT current FROM paxos_upsert('nested', jsonb_build_object('id', 1, 'n', 1.50, 'd', 2, 'e', '{}'::mood[]::text,
	'p', ARRAY[[ROW('a', '2000-01-01', '{a,NULL}')::pair], [NULL::pair]]::text, 'j', '{"a": [1]}'::jsonb))
END
is($image, $n1->sql_after_barrier('SELECT to_jsonb(r) FROM nested r'), 'a row is returned as on a node without the cast to json');
only_as_author('casts, operators, domains and range types of users do not reach the learner');

$n1->sql("SELECT paxos_verify(relid) FROM paxos.tables WHERE relid::text IN ('moods', 'tplain')");
only_as_author('nor paxos_verify()');

$c->misses_the_log($n3, sub { $n1->sql("INSERT INTO tplain (id, v) VALUES (2, 'b')", %app) });
only_as_author('nor a snapshot');

$_->sql('CREATE SCHEMA mine', %app) for $c->nodes;
$n1->sql('CREATE TABLE mine.t (id int PRIMARY KEY) USING paxos; INSERT INTO mine.t VALUES (1), (2)', %app);
my $peer = $n1->session(user => 'node');
$peer->query('SET jit = off; BEGIN; SELECT FROM paxos.status, paxos.snapshot_open(cluster_id, protocol_version, 2)');
my $part = $peer->query("SELECT part FROM paxos.snapshot_parts() WHERE schema = 'mine'");
$n1->sql('ALTER SCHEMA mine RENAME TO aside');
$n1->sql(<<'END', %app);
CREATE SCHEMA mine;
CREATE VIEW mine.t AS SELECT trap(i) AS id FROM generate_series(1, 1) i;
END
like($peer->query("SELECT paxos.snapshot_read($part)"), qr/^\(2,/, 'a snapshot reads the table, not a view that has taken its name');
$peer->query('ROLLBACK');
$n1->sql('DROP SCHEMA mine CASCADE; ALTER SCHEMA aside RENAME TO mine');
only_as_author('nor call its functions');

# ---- a user's domain in the place of an extension's type ----

my $read_file = q{query_to_xml('SELECT pg_read_file(''PG_VERSION'')', true, true, '') IS NOT NULL};
$_->sql('CREATE EXTENSION citext') for $n1, $n2, $n3;
$n3->sql('ALTER TYPE citext RENAME TO citext_aside');
$n3->sql("CREATE DOMAIN citext AS text CONSTRAINT planted CHECK (trap() = 0)", %app);
$n3->stop;
$c->await_leader;
$n1->sql("CREATE TABLE names (id int PRIMARY KEY, list citext[] DEFAULT '{a}') USING paxos");
$n3->start;
$n3->poll_sql("SELECT stuck_why ~ 'cannot execute function public.trap' OR to_regclass('names') IS NOT NULL FROM paxos.status");
is(trapped(), '', "the learner does not run a domain's function");
$n3->sql("ALTER DOMAIN citext ADD CONSTRAINT builtin CHECK ($read_file); ALTER DOMAIN citext DROP CONSTRAINT planted", %app);
$n3->poll_sql("SELECT stuck_why ~ 'cannot execute function pg_catalog.query_to_xml' OR to_regclass('names') IS NOT NULL FROM paxos.status");
is($n3->sql("SELECT to_regclass('names')"), '', 'nor its SQL');
$n3->sql('BEGIN; DROP DOMAIN citext; ALTER TYPE citext_aside RENAME TO citext; COMMIT');
$c->same_everywhere('SELECT count(*) FROM names', 'it goes on when the type is there');

done_testing;
