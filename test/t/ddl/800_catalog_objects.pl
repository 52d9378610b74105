# In a replicated database, objects that are only catalog entries exist on every node, as PostgreSQL would have them.
# Every statement also runs in a plain database, and the dumps are compared.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$_->sql('CREATE ROLE boss LOGIN; CREATE ROLE clerk LOGIN; CREATE ROLE guest LOGIN') for $c->nodes;
$n1->sql('CREATE DATABASE plain');

# As a script for version 1.1 has done it.
my $earlier = 'ALTER DEFAULT PRIVILEGES FOR ROLE clerk GRANT SELECT ON SEQUENCES TO guest';
$_->sql($earlier) for $c->nodes;
$n1->sql($earlier, database => 'plain');
$n1->sql('SELECT paxos_replicate_new_objects()');
$c->await_equal;

sub dump_of
{
	my ($node, $database) = @_;
	my $file = "$node->{dir}/dump.sql";
	$node->run('dump', 'pg_dump', '-s', '-N', 'paxos', '-d', $node->conninfo . " dbname=$database", '-f', $file);
	my @entries = grep { /^-- Name: / && !/^-- Name: .*paxos/ } split /^--\n(?=-- )/m, PaxosCluster::Node::slurp($file);
	return join '', sort map { s/^(?:SET default_table|\\(?:un)?restrict).*\n//mgr =~ s/\n+/\n/gr } @entries;
}

sub as_in_plain
{
	my ($name, @nodes) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$c->await_equal;
	my @plain = split /\n/, dump_of($n1, 'plain');
	is_deeply([ split /\n/, dump_of($_, 'postgres') ], \@plain, "$name: node " . $_->id) for @nodes ? @nodes : $c->nodes;
}

# Each line is one message to the server.
sub both
{
	my ($node, $script) = @_;
	for ([ $n1, 'plain' ], [ $node, 'postgres' ])
	{
		my ($on, $database) = @$_;
		my $file = "$on->{dir}/script.sql";
		open my $out, '>', $file or die "$file: $!\n";
		print $out "\\set ON_ERROR_STOP on\n", $script =~ s/(?<=\S)$/;/mgr;
		close $out;
		$on->run('script', 'psql', '-Xq', '-d', $on->conninfo . " dbname=$database", '-f', $file);
	}
}

my $create = <<'SQL';
CREATE SCHEMA "S s" AUTHORIZATION boss
CREATE SCHEMA other
GRANT ALL ON SCHEMA "S s", other TO PUBLIC
SET search_path = "S s"
CREATE TABLE deed (id int PRIMARY KEY, a int, b text, gone boolean DEFAULT false)
CREATE TABLE trail (id int PRIMARY KEY)
ALTER TABLE deed OWNER TO boss
ALTER TABLE trail OWNER TO boss
SET ROLE boss
CREATE VIEW lit AS SELECT true AS lit
CREATE AGGREGATE product(int) (SFUNC = int4mul, STYPE = int, INITCOND = 1, PARALLEL = SAFE, COMBINEFUNC = int4mul)
CREATE AGGREGATE many(*) (SFUNC = int8inc, STYPE = int8, INITCOND = 0, MSFUNC = int8inc, MINVFUNC = int8dec, MSTYPE = int8, MINITCOND = 0)
CREATE AGGREGATE most (BASETYPE = text, SFUNC = text_larger, STYPE = text, SORTOP = >)
CREATE TYPE lamp AS ENUM ('off', 'on')
CREATE FUNCTION is_on(lamp) RETURNS boolean LANGUAGE sql IMMUTABLE RETURN $1 = 'on'
CREATE CAST (lamp AS boolean) WITH FUNCTION is_on AS ASSIGNMENT
CREATE CAST (int AS lamp) WITH INOUT
CREATE OR REPLACE VIEW lit AS SELECT 'on'::lamp::boolean AS lit
CREATE OPERATOR <<< (FUNCTION = int4lt, LEFTARG = int, RIGHTARG = int, COMMUTATOR = >>>, RESTRICT = scalarltsel)
CREATE OPERATOR >>> (FUNCTION = int4gt, LEFTARG = int, RIGHTARG = int, COMMUTATOR = <<<)
CREATE OPERATOR === (FUNCTION = int4eq, LEFTARG = int, RIGHTARG = int, COMMUTATOR = ===, HASHES, MERGES)
CREATE OPERATOR !!! (FUNCTION = int4um, RIGHTARG = int)
CREATE VIEW products AS SELECT product(a), !!! 1 AS minus FROM deed WHERE a <<< 10
CREATE COLLATION bytes (LOCALE = 'C')
CREATE COLLATION IF NOT EXISTS bytes FROM "POSIX"
CREATE DEFAULT CONVERSION latin FOR 'LATIN1' TO 'UTF8' FROM iso8859_1_to_utf8
CREATE TEXT SEARCH DICTIONARY stems (TEMPLATE = snowball, LANGUAGE = english, STOPWORDS = english)
CREATE TEXT SEARCH CONFIGURATION words (COPY = english)
CREATE STATISTICS deed_ab (ndistinct) ON a, b FROM deed
CREATE STATISTICS IF NOT EXISTS deed_ab ON id, b FROM deed
CREATE STATISTICS deed_sum ON a, id FROM deed
CREATE RULE keep AS ON DELETE TO deed DO INSTEAD UPDATE deed SET gone = true WHERE id = OLD.id
CREATE RULE note AS ON INSERT TO deed DO ALSO (INSERT INTO trail VALUES (NEW.id); NOTIFY deeds)
CREATE RULE never AS ON UPDATE TO products DO INSTEAD NOTHING
CREATE FUNCTION put() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO "S s".trail VALUES (NEW.product); RETURN NEW; END'
CREATE TRIGGER put INSTEAD OF INSERT ON products FOR EACH ROW EXECUTE FUNCTION put()
ALTER DEFAULT PRIVILEGES IN SCHEMA "S s", other GRANT SELECT, INSERT ON TABLES TO clerk, guest WITH GRANT OPTION
ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC
ALTER DEFAULT PRIVILEGES REVOKE USAGE ON TYPES FROM guest
CREATE TABLE later (id int PRIMARY KEY)
CREATE FUNCTION later() RETURNS int LANGUAGE sql RETURN 1
RESET ROLE
CREATE AGGREGATE middle(float8 ORDER BY anyelement) (SFUNC = ordered_set_transition, STYPE = internal, FINALFUNC = percentile_disc_final, FINALFUNC_EXTRA)
CREATE OPERATOR CLASS odd_ops FOR TYPE int USING btree AS OPERATOR 1 <<<, OPERATOR 3 ===, FUNCTION 1 btint4cmp(int, int), FUNCTION 2 btint4sortsupport(internal)
CREATE OPERATOR FAMILY near USING gist
CREATE OPERATOR CLASS near_ops FOR TYPE point USING gist FAMILY near AS OPERATOR 15 <-> (point, point) FOR ORDER BY float_ops, FUNCTION 1 gist_point_consistent(internal, point, smallint, oid, internal), STORAGE box
CREATE TEXT SEARCH PARSER reader (START = prsd_start, GETTOKEN = prsd_nexttoken, END = prsd_end, LEXTYPES = prsd_lextype)
CREATE TEXT SEARCH TEMPLATE lower (LEXIZE = dsimple_lexize, INIT = dsimple_init)
CREATE FUNCTION veto() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN RAISE division_by_zero; END'
CREATE EVENT TRIGGER veto ON ddl_command_start WHEN TAG IN ('CREATE DOMAIN', 'CREATE TRANSFORM') EXECUTE FUNCTION veto()
SQL

my $alter = <<'SQL';
SET search_path = "S s"
CREATE OR REPLACE AGGREGATE product(int) (SFUNC = int4mul, STYPE = int, INITCOND = 2)
CREATE OR REPLACE RULE never AS ON UPDATE TO products DO INSTEAD DELETE FROM trail
CREATE OR REPLACE TRIGGER put INSTEAD OF INSERT OR DELETE ON products FOR EACH ROW EXECUTE FUNCTION put()
ALTER OPERATOR <<< (int, int) SET (RESTRICT = NONE, JOIN = scalarltjoinsel)
ALTER OPERATOR FAMILY odd_ops USING btree ADD OPERATOR 5 >>> (int, int), OPERATOR 1 < (int, bigint), OPERATOR 3 = (int, bigint)
ALTER OPERATOR FAMILY odd_ops USING btree DROP OPERATOR 3 (int, bigint)
ALTER TEXT SEARCH DICTIONARY stems (STOPWORDS, LANGUAGE = 'german')
ALTER TEXT SEARCH CONFIGURATION words ALTER MAPPING REPLACE english_stem WITH stems
ALTER TEXT SEARCH CONFIGURATION words DROP MAPPING FOR email, url
ALTER TEXT SEARCH CONFIGURATION words DROP MAPPING IF EXISTS FOR email
ALTER TEXT SEARCH CONFIGURATION words ADD MAPPING FOR url WITH stems, simple
ALTER STATISTICS deed_ab SET STATISTICS 7
ALTER TABLE deed ENABLE REPLICA RULE note
ALTER EVENT TRIGGER veto DISABLE
ALTER DEFAULT PRIVILEGES FOR ROLE boss IN SCHEMA other REVOKE GRANT OPTION FOR INSERT ON TABLES FROM guest
ALTER DEFAULT PRIVILEGES FOR ROLE boss, clerk GRANT EXECUTE ON FUNCTIONS TO PUBLIC, guest
ALTER DEFAULT PRIVILEGES FOR ROLE clerk REVOKE EXECUTE ON FUNCTIONS FROM guest
ALTER AGGREGATE many(*) RENAME TO lots
ALTER COLLATION bytes RENAME TO "Bytes"
ALTER OPERATOR CLASS near_ops USING gist RENAME TO close_ops
ALTER RULE keep ON deed RENAME TO kept
ALTER TRIGGER put ON products RENAME TO puts
ALTER EVENT TRIGGER veto RENAME TO "No"
ALTER TEXT SEARCH PARSER reader RENAME TO parser
ALTER AGGREGATE lots(*) OWNER TO clerk
ALTER OPERATOR !!! (NONE, int) OWNER TO clerk
ALTER OPERATOR FAMILY near USING gist OWNER TO clerk
ALTER STATISTICS deed_sum OWNER TO clerk
ALTER CONVERSION latin OWNER TO clerk
ALTER OPERATOR !!! (NONE, int) SET SCHEMA other
ALTER OPERATOR FAMILY near USING gist SET SCHEMA other
ALTER TEXT SEARCH TEMPLATE lower SET SCHEMA other
ALTER STATISTICS deed_sum SET SCHEMA other
ALTER CONVERSION latin SET SCHEMA other
COMMENT ON AGGREGATE middle(float8 ORDER BY anyelement) IS 'a'
COMMENT ON OPERATOR === (int, int) IS 'b'
COMMENT ON OPERATOR CLASS odd_ops USING btree IS 'c'
COMMENT ON CAST (lamp AS boolean) IS 'd'
COMMENT ON RULE kept ON deed IS 'e'
COMMENT ON EVENT TRIGGER "No" IS 'f'
COMMENT ON STATISTICS deed_ab IS 'g'
COMMENT ON TEXT SEARCH CONFIGURATION words IS 'h'
GRANT EXECUTE ON FUNCTION most(text) TO guest
GRANT SELECT ON deed, lit TO clerk
GRANT UPDATE ON ALL TABLES IN SCHEMA "S s", other TO guest
REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA "S s" FROM PUBLIC
SQL

my $drop = <<'SQL';
SET search_path = "S s"
DROP EVENT TRIGGER "No"
DROP RULE note ON deed
DROP RULE IF EXISTS note ON deed
DROP STATISTICS other.deed_sum
DROP AGGREGATE IF EXISTS lots(*), missing(int), most(text)
DROP CAST (int AS lamp)
DROP COLLATION "Bytes"
DROP OPERATOR CLASS close_ops USING gist
DROP OPERATOR FAMILY odd_ops USING btree
DROP OPERATOR >>> (int, int)
DROP TEXT SEARCH DICTIONARY stems CASCADE
DROP VIEW products
DROP TABLE deed
DROP SCHEMA "S s", other CASCADE
ALTER DEFAULT PRIVILEGES FOR ROLE boss REVOKE EXECUTE ON FUNCTIONS FROM guest
SQL

# ---- autocommit ----

both($n1, $create);
as_in_plain('created');
$n2->fails('CREATE DOMAIN d AS int', '22012', qr/division_by_zero/, 'an event trigger fires on another node');

$n2->sql('SET search_path = "S s"; INSERT INTO trail VALUES (2)');
$n2->sql('INSERT INTO "S s".deed VALUES (1, 3)');
$n2->fails("$_ INSERT INTO \"S s\".deed VALUES (2, 4)", '23505', qr/trail_pkey/, "a rule's action fails with its statement $_")
  for '', 'EXPLAIN ANALYZE';
$n3->sql('DELETE FROM "S s".deed WHERE id = 1');
$n3->sql('INSERT INTO "S s".products VALUES (7)');
is($c->same_everywhere('SELECT d, array(TABLE "S s".trail ORDER BY 1) FROM "S s".deed d', 'rules and triggers of views'),
	'(1,3,,t)|{1,2,7}', '... have acted once');

$n2->fails('DROP CAST ("S s".lamp AS boolean)', '2BP01', qr/view "S s".lit uses it/, 'a cast that a snapshot needs stays');
$n2->fails(q{BEGIN; SET ROLE boss; CREATE FUNCTION other.label("S s".lamp) RETURNS text LANGUAGE sql RETURN 'lamp';
  CREATE CAST ("S s".lamp AS text) WITH FUNCTION other.label}, '42501', qr/replace the conversion/, "a user's cast changes no definition of a snapshot");
$n2->fails('DROP TABLE "S s".trail', '2BP01', qr/rule note on table "S s".deed depends/, 'so does a table that a rule needs');
$n2->fails(q{SET session_replication_role = replica; CREATE DOMAIN d text CHECK (to_tsvector('"S s".words', VALUE) <> '')},
	'0A000', qr/cannot be replicated: it refers to/, 'reading a value would depend on a text search configuration');
$n2->fails('CREATE STATISTICS other.folded ON (a + 1 / 0) FROM "S s".deed', '22012', qr/division/, 'statistics that no query could be planned with');
$n2->fails('CREATE STATISTICS pg_temp.folded ON (a + 1) FROM "S s".deed', '0A000', qr/not supported on consensus table/, 'temporary statistics');
$n2->fails('ALTER STATISTICS "S s".deed_ab RENAME TO deed_sum', '42710', qr/already exists/, 'a name that is taken');
$n2->fails('ALTER AGGREGATE "S s".many(*) SET SCHEMA nowhere', '3F000', qr/nowhere/, "an error is PostgreSQL's");
$n2->fails("SET ROLE clerk; $_", '42501', qr/must be|permission denied/, "not for everybody: $_")
  for 'DROP CAST (int AS "S s".lamp)', 'DROP RULE keep ON "S s".deed', 'DROP EVENT TRIGGER veto', 'DROP STATISTICS "S s".deed_ab',
  'DROP TEXT SEARCH PARSER "S s".reader', 'CREATE RULE r AS ON INSERT TO "S s".deed DO NOTHING',
  'ALTER DEFAULT PRIVILEGES FOR ROLE boss GRANT ALL ON TABLES TO clerk', 'ALTER SCHEMA public OWNER TO clerk';
$n2->fails('CREATE RULE r AS ON INSERT TO paxos.kv DO INSTEAD NOTHING', '0A000', qr/not supported on paxos.kv/, "no rule on the extension's tables");
is($n2->sql(q{BEGIN; REASSIGN OWNED BY boss TO clerk; SELECT count(*) FROM pg_shdepend JOIN pg_database d ON d.oid = dbid
  WHERE datname = 'postgres' AND refobjid = 'boss'::regrole AND classid <> 'pg_default_acl'::regclass AND deptype = 'o'; ROLLBACK}),
	0, 'REASSIGN OWNED knows all kinds');

is($n2->sql(<<'SQL', user => 'guest'), 0, 'default privileges in a temporary schema are local');
CREATE TEMP TABLE scratch ();
DO $$BEGIN FOR i IN 1 .. 2 LOOP
  EXECUTE format('ALTER DEFAULT PRIVILEGES IN SCHEMA %s GRANT SELECT ON TABLES TO PUBLIC', pg_my_temp_schema()::regnamespace);
END LOOP; END$$;
SELECT count(*) FROM paxos.objects WHERE identity ~ 'pg_temp'
SQL

# A node that has these objects gets their changes by a snapshot.
$c->misses_the_log(
	$n3,
	sub {
		both($n2, $alter . <<'SQL');
ALTER DEFAULT PRIVILEGES FOR ROLE clerk GRANT USAGE ON SEQUENCES TO guest
GRANT CREATE ON SCHEMA public TO clerk
REVOKE USAGE ON SCHEMA public FROM PUBLIC
ALTER SCHEMA public OWNER TO boss
COMMENT ON SCHEMA public IS 'ours'
SQL
	});
as_in_plain('altered');

# PostgreSQL creates the statistics objects of the column again.
both($n1, 'ALTER TABLE "S s".deed DROP COLUMN b CASCADE' . "\n" . 'DROP VIEW "S s".products' . "\n" . 'ALTER TABLE "S s".deed ALTER a TYPE bigint');
is($n2->sql(q{SELECT identity FROM paxos.objects WHERE type = 'statistics object'}), 'other.deed_sum', 'statistics follow their columns');
both($n1, 'CREATE VIEW "S s".products AS SELECT 1' . "\n" . 'CREATE RULE never AS ON UPDATE TO "S s".products DO INSTEAD NOTHING');
both($n3, $drop);
as_in_plain('dropped', $n1);
is($c->same_everywhere('SELECT identity FROM paxos.objects ORDER BY 1', 'what remains'), "for role clerk on sequences\npublic", '... has not been dropped');

# ---- transactions ----

my $before = dump_of($n1, 'postgres');
both($n1, "BEGIN\n$create${alter}ROLLBACK");
is(dump_of($n1, 'postgres'), $before, 'ROLLBACK undoes all of it');
both($n2, "BEGIN\n$create${alter}COMMIT");
as_in_plain('one transaction', $n1, $n2);

# A node that joins gets the extensions.  A trigger that fires for any DDL, and fails, does not keep it out.
both($n1, <<'SQL');
CREATE SCHEMA kit
SET search_path = ''
CREATE EXTENSION seg WITH SCHEMA kit
CREATE DOMAIN kit.span AS kit.seg
CREATE EVENT TRIGGER always ON ddl_command_start EXECUTE FUNCTION "S s".veto()
ALTER EVENT TRIGGER always ENABLE ALWAYS
SQL
PaxosSchema::resync($c, $n2);
my $n4 = $c->add_newcomer('n4', cut => 0, roles => [ map { "$_ LOGIN" } qw(boss clerk guest) ]);
as_in_plain('after a snapshot', $n2, $n4);

both($n4, "DROP EVENT TRIGGER always");
PaxosSchema::same_after_snapshot($c);
both($n4, "BEGIN\n${drop}COMMIT");
as_in_plain('dropped in one transaction', $n3);

# ---- two nodes at once: one wins, and no node is left with an error to apply ----

for my $i (1 .. 3)
{
	my $sql = "CREATE COLLATION race$i FROM \"C\"";
	my @started = map { [ $_, $_->start_sql($sql) ] } $n1, $n2;
	is(join(' ', sort map { $_->[0]->finish_sql($_->[1])->{err} =~ /ERROR:  (\w+)/ ? $1 : 'ok' } @started), '42710 ok', $sql);
}
$c->same_everywhere('SELECT * FROM paxos.objects ORDER BY 1', 'the same objects');

# ---- GRANT ON ALL ----

$n1->sql('CREATE TABLE shared (id serial PRIMARY KEY); CREATE FUNCTION f() RETURNS int LANGUAGE sql RETURN 1');
$n1->sql('SET paxos.ddl = tables; CREATE TABLE mine () USING heap; RESET paxos.ddl');
$n1->fails('GRANT SELECT ON ALL TABLES IN SCHEMA public TO guest', '0A000', qr/on this node only/, 'a local table among all');
$n1->sql('SET paxos.ddl = tables; GRANT SELECT ON ALL TABLES IN SCHEMA public TO guest');
is($n1->sql(q{SELECT has_table_privilege('guest', 'mine', 'SELECT')}), 't', '... gets the privilege');
unlike($n1->try("GRANT ALL ON ALL $_ IN SCHEMA public TO guest")->{err}, qr/WARNING|ERROR/, "all $_") for qw(SEQUENCES FUNCTIONS PROCEDURES);
is( $c->same_everywhere(
		q{SELECT has_table_privilege('guest', 'shared', 'SELECT'), has_sequence_privilege('guest', 'shared_id_seq', 'USAGE'),
		  (SELECT string_agg(proname, ' ') FROM pg_proc WHERE proacl::text ~ 'guest')}, 'privileges on all'),
	't|t|f', "... but not on the extension's functions");

done_testing();
