# Extensions in a replicated database: their scripts, tables and members, on all nodes and on those that load a snapshot (src/features/extensions).
#
# Fails without each of these:
#	the origin's rows replace those of the other nodes' scripts (paxos_extension_adopt_table) ("the script's rows")
#	a script's stored settings come from the origin (paxos_script_skips) ("the search path")
#	a snapshot's table replaces the script's (paxos_extension_replace_tables) ("a newcomer")
use strict;
use warnings;
use PaxosCluster;
use PaxosExtensions qw(private_installation install_files same_dumps);
use Test::More;

my $common = <<'SQL';
CREATE TABLE note (id serial PRIMARY KEY, kind int REFERENCES kind ON DELETE CASCADE, body text CHECK (is_short(body)));
CREATE SEQUENCE ticket;
SELECT pg_extension_config_dump('note', '');
SELECT pg_extension_config_dump('note_id_seq', '');
SELECT pg_extension_config_dump('kind', '');
CREATE FUNCTION first_kind() RETURNS kind LANGUAGE sql AS 'SELECT * FROM @extschema@.kind ORDER BY id LIMIT 1';
CREATE VIEW kinds AS SELECT id, name FROM kind;
GRANT SELECT ON kind TO PUBLIC;
INSERT INTO kind (id, name) VALUES (1, 'port ' || current_setting('port')), (2, random()::text);
INSERT INTO note (kind, body) VALUES (1, 'first'), (2, 'goes');
DELETE FROM kind WHERE id = 2;
SELECT nextval('ticket');
DO $$BEGIN EXECUTE format('ALTER DATABASE %I SET search_path = %s, kit', current_database(),
	(SELECT reset_val FROM pg_settings WHERE name = 'search_path'));
	EXECUTE format('SET search_path = %s, kit', (SELECT reset_val FROM pg_settings WHERE name = 'search_path')); END$$;
SELECT 'a'::citext;
SQL
my $functions = <<'SQL';
CREATE FUNCTION is_short(t text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN length(t) < 20; END';
CREATE FUNCTION shout(t text) RETURNS text LANGUAGE plpgsql STABLE AS 'BEGIN RETURN upper(t); END';
CREATE FUNCTION spare() RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION yours() RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE VIEW answer AS SELECT 1 AS v;
CREATE AGGREGATE total(int) (SFUNC = int4pl, STYPE = int);
CREATE SCHEMA workshop;
SQL
my %files = (
	'kit.control' => "default_version = '1'\nschema = kit\nrequires = 'citext'\n",
	'kit--1.sql' => "$functions CREATE TABLE kind (id int PRIMARY KEY, old int, name text); $common",
	'kit--2.sql' => "$functions CREATE TABLE kind (id int PRIMARY KEY, made text, name text); CREATE TABLE extra (v text); $common",
	'kit--1--2.sql' => q{ALTER TABLE kind DROP old, ADD made text; UPDATE kind SET made = random()::text;}
	  . q{CREATE TABLE extra (v text); INSERT INTO extra VALUES (random()::text);},
	'queue.control' => "default_version = '1'\nrelocatable = true\n",
	'queue--1.sql' => 'CREATE TABLE tick (id int PRIMARY KEY, seen txid_snapshot); CREATE TABLE consumer (name text)',
	'cache.control' => "default_version = '1'\n",
	'cache--1.sql' => 'CREATE UNLOGGED TABLE entry (id serial PRIMARY KEY, v text); CREATE UNLOGGED TABLE hit (entry int REFERENCES entry);'
	  . 'CREATE UNLOGGED SEQUENCE round; INSERT INTO entry (v) VALUES (random()::text)',
	'meddler.control' => "default_version = '1'\n",
	'meddler--1.sql' => 'INSERT INTO kit.kind (id) VALUES (99)',
	'mild.control' => "default_version = '1'\ntrusted = true\n",
	'mild--1.sql' => 'CREATE TABLE secret (v text); INSERT INTO secret VALUES (random()::text)',
);
my ($full, $bare) = (private_installation(), private_installation());
install_files($full, %files);

my $c = PaxosCluster->new(nodes => 3, builds => [ $full, $full, $bare, $full ]);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('CREATE EXTENSION queue');
like($n1->sql('SELECT * FROM paxos_conversion_obstacles()'), qr/^extension queue.*txid_snapshot/, 'an extension can be an obstacle');
$n1->fails('SELECT paxos_replicate_database()', '0A000', qr/extension queue/, '... to the conversion');
$n1->sql($_) for 'DROP EXTENSION queue', 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN', 'CREATE ROLE reader', 'CREATE SCHEMA app AUTHORIZATION app';

sub quietly
{
	my ($node, @statements) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	is($node->try("SET client_min_messages = warning; $_")->{err}, '', substr($_, 0, 100)) for @statements;
	return;
}
my $extensions = q{SELECT string_agg(extname || ' ' || extversion, ', ' ORDER BY extname) FROM pg_extension WHERE extname !~ '^(paxos|plpg|citext)'};

# ---- creating ----

$n1->fails('CREATE EXTENSION kit CASCADE', '55000', qr/extension "kit" is not installed/, 'a member lacks the files');
$n3->stop;
$c->await_leader;
quietly($n1, 'BEGIN; CREATE EXTENSION kit CASCADE; ROLLBACK');
is($n2->sql(q{SELECT count(*) FROM pg_extension WHERE extname IN ('kit', 'citext')}), 0, 'ROLLBACK undoes it');
quietly($n1, q{BEGIN; CREATE EXTENSION kit CASCADE; INSERT INTO kit.note (kind, body) VALUES (1, 'second');}
	  . 'CREATE TABLE mine (kind int REFERENCES kit.kind, mail citext); CREATE VIEW loud AS SELECT kit.is_short(mail) FROM mine; COMMIT');
$n3->start;
$n3->poll_sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'stuck' AND detail ~ '"kit"'}, 1);
install_files($bare, %files);
is($c->same_everywhere('SELECT id, name FROM kit.kinds', "the script's rows"), "1|port $n1->{port}", "... are the origin's");
is($c->same_everywhere('SHOW search_path', 'the search path'), '"$user", public, kit', '... is as on one server');
is($n2->sql(q{INSERT INTO note (kind, body) VALUES (1, 'third') RETURNING id}), 4, 'a serial column goes on');
is($n3->sql(q{SELECT nextval('ticket')}), 2, '... and a sequence');
is($c->same_everywhere(q{SELECT string_agg(body, ' ' ORDER BY id) FROM note}, 'rows of users'), 'first second third',
	"... and the script's foreign key has acted");

$n1->fails('CREATE EXTENSION queue', '0A000', qr/tables of extension "queue" cannot be replicated.*txid_snapshot.*paxos.ddl/s,
	'transaction IDs cannot be replicated');
quietly($n1, 'CREATE EXTENSION cache SCHEMA public');
quietly($n2, q{INSERT INTO entry (v) VALUES (nextval('round')); INSERT INTO hit VALUES (2)});
my $cached = q{SELECT count(*) FROM pg_class WHERE relpersistence = 'u' AND relnamespace = 'public'::regnamespace; SELECT relreplident FROM pg_class WHERE relname = 'hit'; TABLE hit; TABLE entry ORDER BY 1};
like($c->same_everywhere($cached, 'unlogged tables'), qr/\A0\nf\n2\n1\|.*\n2\|1\z/, '... are logged and replicated');
$n1->fails('CREATE EXTENSION meddler', '0A000', qr/script of an extension/, "a script cannot write another's consensus table");
$n1->fails('CREATE EXTENSION mild SCHEMA app', '42501', qr/permission denied/, 'an ordinary role needs CREATE', user => 'app');
$n1->sql('GRANT CREATE ON DATABASE postgres TO app');
$n1->fails('CREATE EXTENSION pageinspect SCHEMA app', '42501', qr/permission denied/, '... and a trusted extension', user => 'app');
$n2->sql('CREATE EXTENSION mild SCHEMA app', user => 'app');
$n3->fails('TABLE app.secret', '42501', qr/permission denied/, "... whose tables are a superuser's", user => 'app');
$c->same_everywhere('TABLE app.secret', '... and are replicated');

# ---- members ----

quietly($n2, 'ALTER FUNCTION shout IMMUTABLE', 'CREATE INDEX ON mine (shout(mail))', q{INSERT INTO mine VALUES (1, 'a@b')},
	'REVOKE ALL ON ALL FUNCTIONS IN SCHEMA kit FROM PUBLIC', 'GRANT EXECUTE ON FUNCTION shout, is_short TO reader, app',
	'GRANT SELECT (name) ON kinds TO reader', 'GRANT INSERT ON ALL TABLES IN SCHEMA kit TO reader', 'GRANT USAGE ON SCHEMA kit TO app',
	q{COMMENT ON FUNCTION shout IS 'loud'}, q{COMMENT ON EXTENSION kit IS 'tools'}, 'ALTER FUNCTION spare OWNER TO app',
	q{CREATE OR REPLACE FUNCTION kit.is_short(t text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN length(t) < 30; END'},
	'CREATE FUNCTION added() RETURNS int RETURN 1', 'CREATE TABLE also (id int)', 'ALTER EXTENSION kit ADD FUNCTION added',
	'ALTER EXTENSION kit ADD TABLE also', 'ALTER EXTENSION kit DROP FUNCTION spare', 'DROP FUNCTION spare',
	'CREATE VIEW names AS SELECT name FROM kinds', 'CREATE INDEX ON note (body)', 'ALTER SEQUENCE ticket INCREMENT 5');
$n1->fails('ALTER FUNCTION shout VOLATILE', '2BP01', qr/must remain immutable/, 'an index keeps its function');
$n1->fails('ALTER FUNCTION shout OWNER TO app', '2BP01', qr/must belong to a superuser/, "... from an ordinary role's hands");
$n1->fails('ALTER FUNCTION first_kind SECURITY DEFINER', '42501', qr/must be owner/, 'only the owner changes a member', user => 'app');
$n1->fails('DROP TABLE also', '2BP01', qr/extension kit requires it/, 'a member is not dropped by itself');
$n1->fails('ALTER TABLE kind RENAME name TO title', '0A000', qr/extension's .* depends on it/, "the script's columns keep their names");
$n1->fails($_, '0A000', qr/on this node only/, "$_ is rejected")
  for 'ALTER VIEW kinds ALTER id SET DEFAULT 1', q{COMMENT ON COLUMN kinds.id IS 'key'};

# These would make a member a replicated object, which a newcomer could not create beside the script's.
$n1->fails('CREATE OR REPLACE VIEW kit.answer AS SELECT 1 AS v', '0A000', qr/on this node only/, 'replacing a view is rejected');
quietly($n1, 'CREATE OR REPLACE AGGREGATE kit.total(int) (SFUNC = int4pl, STYPE = int)', 'CREATE SCHEMA IF NOT EXISTS workshop');
is($n2->sql(q{SELECT count(*) FROM paxos.objects WHERE identity ~ 'answer|total|workshop'}), 0, "members stay the script's");

# The state of a member finds it by its name.
$n2->sql('ALTER FUNCTION yours OWNER TO app; GRANT CREATE ON SCHEMA kit TO app');
$n3->sql('SET paxos.ddl = tables; CREATE FUNCTION kit.theirs() RETURNS int RETURN 2');
$n1->sql('SET paxos.ddl = tables; ALTER FUNCTION yours RENAME TO theirs', user => 'app');
$n1->fails(q{COMMENT ON FUNCTION theirs IS 'mine'}, '55000', qr/does not exist.*belongs to another role/s,
	"a renamed member is missing on one node, and does not take over another's local object on the next", user => 'app');
$n1->sql('SET paxos.ddl = tables; ALTER FUNCTION theirs RENAME TO yours', user => 'app');
$n3->sql('DROP FUNCTION theirs');
$n2->sql('ALTER FUNCTION yours OWNER TO CURRENT_USER');
my $members = q{SELECT pg_describe_object(classid, objid, 0), provolatile, proacl, prosrc, obj_description(p.oid), relowner::regrole,}
  . q{ coalesce(relacl, acldefault('r', relowner))}
  . q{ FROM pg_depend LEFT JOIN pg_proc p ON p.oid = objid LEFT JOIN pg_class c ON c.oid = objid}
  . q{ WHERE deptype = 'e' AND refobjid = (SELECT oid FROM pg_extension WHERE extname = 'kit') ORDER BY 1};
like($c->same_everywhere($members, 'members'), qr/added\(\).*< 30.*shout\(text\)\|i\|.*reader=X.*loud.*view kinds.*reader=a/s, '... are as they were changed');

# ---- updates and snapshots ----

quietly($n3, q{ALTER EXTENSION kit UPDATE TO '2'}, q{INSERT INTO kind (id, name) VALUES (3, 'three')});
my $rows = 'SELECT (first_kind()).*; TABLE names ORDER BY 1; TABLE extra; TABLE app.secret; SELECT count(made) FROM kind';
like($c->same_everywhere($rows, 'the rows of an update script'), qr/three.*\n1$/s, '... and those of users');
my $n4 = $c->add_newcomer('four', cut => -1);
quietly($n4, q{INSERT INTO kind (id, name) VALUES (4, 'four')}, q{INSERT INTO note (kind, body) VALUES (4, 'fourth')});
$c->same_everywhere("$rows; $members", 'a newcomer, whose script has made other columns');
same_dumps($c, 'a newcomer');
quietly($n4, q{INSERT INTO entry (v) VALUES (nextval('round'))});
like($c->same_everywhere($cached, "a newcomer's unlogged tables"), qr/\A0\nf\n.*\n3\|2\z/s, '... are logged, too');

$c->misses_the_log($n2, sub {
	$c->await_leader;
	quietly($n1, 'DROP OWNED BY reader', 'DROP ROLE reader', 'DROP OWNED BY app', 'CREATE EXTENSION hstore', 'DELETE FROM kind WHERE id = 4');
});
like($c->same_everywhere("$extensions; $members", 'a node that has missed the log'), qr/^cache 1, hstore \S+, kit 2\n/, '... drops and creates extensions');
same_dumps($c, 'after a snapshot');

# ---- dropping ----

quietly($n2, 'CREATE EXTENSION IF NOT EXISTS kit', 'CREATE TABLE user_of_kit (kind int REFERENCES kit.kind)');
my $migration = $n1->session;
$migration->query('BEGIN; CREATE TABLE item (id serial PRIMARY KEY, name citext CHECK (length(name) > 0))');
quietly($n2, 'DROP EXTENSION hstore');
is($migration->end, '', 'a migration commits beside the DROP of an extension that it does not use');
$n3->fails('DROP EXTENSION kit', '2BP01', qr/other objects depend/, 'an extension that is in use stays');
quietly($n3, 'DROP EXTENSION kit, cache CASCADE');
is($c->same_everywhere(q{SELECT count(*) FROM paxos.tables WHERE relid::text ~ '^(kit|[0-9]|note|kind)'}, 'CASCADE'), 0, '... drops its tables');
same_dumps($c, 'at the end');

done_testing;
