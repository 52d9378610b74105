# The settings of an extension's members are replicated.  No replicated definition relies on a change that is not.
#
# Fails without each of these:
#	a state has the settings (paxos_describe_settings) ("the settings")
#	a dictionary loses the options that a state lacks (paxos_settings_complete) ("the settings")
#	members are compared with those of other nodes (paxos_members_require_same) ("is rejected")
#	a member that is in use stays as it is (paxos_member_require_unused) ("in use")
use strict;
use warnings;
use PaxosCluster;
use PaxosExtensions qw(private_installation install_files);
use Test::More;

my $build = private_installation();
install_files($build, 'kit.control' => "default_version = '1'\nrelocatable = true\n", 'kit--1.sql' => <<'SQL');
CREATE TEXT SEARCH DICTIONARY plain (TEMPLATE = simple, stopwords = english);
CREATE TEXT SEARCH CONFIGURATION words (COPY = simple);
CREATE VIEW answer AS SELECT 1 AS v;
CREATE AGGREGATE total(int) (SFUNC = int4pl, STYPE = int);
CREATE OPERATOR === (FUNCTION = int4eq, LEFTARG = int, RIGHTARG = int, RESTRICT = eqsel);
CREATE FUNCTION shout(t text) RETURNS text LANGUAGE plpgsql STABLE AS 'BEGIN RETURN upper(t); END';
CREATE FUNCTION twice(t text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN t || t; END';
CREATE FUNCTION watch() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
CREATE EVENT TRIGGER watch ON table_rewrite EXECUTE FUNCTION watch();
CREATE OPERATOR FAMILY family USING btree;
CREATE TYPE mood AS ENUM ('ok');
CREATE DOMAIN small AS int CONSTRAINT below CHECK (VALUE < 10);
CREATE TYPE pair AS (a int, b int);
SQL

my %scripts = (
	stamped => q{CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.id = 2; RETURN NEW; END';
		CREATE TRIGGER stamp BEFORE INSERT ON stamped FOR EACH ROW EXECUTE FUNCTION stamp(); INSERT INTO stamped VALUES (1)},
	cascaded => 'ALTER TABLE cascaded ADD up int REFERENCES cascaded ON DELETE CASCADE;'
	  . 'INSERT INTO cascaded VALUES (1, NULL), (2, NULL), (3, 1); DELETE FROM cascaded WHERE id = 1',
	emptied => q{CREATE TABLE below (id int PRIMARY KEY REFERENCES emptied); CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
		CREATE TRIGGER note AFTER TRUNCATE ON below EXECUTE FUNCTION note(); TRUNCATE emptied CASCADE},
	ruled => 'CREATE RULE skip AS ON DELETE TO ruled DO INSTEAD NOTHING; DELETE FROM ruled',
	checked => 'ALTER TABLE checked ADD up int REFERENCES checked; INSERT INTO checked VALUES (1), (2); DELETE FROM checked WHERE id = 1');
install_files($build, "$_.control" => "default_version = '1'\n", "$_--1.sql" => "CREATE TABLE $_ (id int PRIMARY KEY); $scripts{$_};") for keys %scripts;

my $c = PaxosCluster->new(nodes => 3, builds => [ ($build) x 4 ]);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('CREATE EXTENSION dict_int; ALTER TEXT SEARCH DICTIONARY intdict (MAXLEN = 3); CREATE TABLE old (id int)');
$n1->sql('SELECT paxos_replicate_database()');
is($c->same_everywhere(q{SELECT ts_lexize('intdict', '123456789')}, 'the settings of a converted database'), '{123}', '... are kept');
$n1->sql($_) for 'CREATE ROLE app LOGIN', 'CREATE EXTENSION kit',
  'CREATE EXTENSION unaccent', 'CREATE TABLE doc (id int PRIMARY KEY, body text)', q{INSERT INTO doc VALUES (1, 'the 123456789')};

# ---- triggers in a script, beside the event trigger of kit ----

$n1->fails("CREATE EXTENSION $_", '0A000', qr/would not act/, "a script does not skip its triggers: $_") for qw(stamped cascaded emptied ruled);
$n1->sql('CREATE EXTENSION checked');
$n1->sql('BEGIN; ALTER EVENT TRIGGER watch DISABLE; CREATE EXTENSION stamped; CREATE EXTENSION cascaded; ALTER EVENT TRIGGER watch ENABLE; COMMIT');
is($n2->sql_after_barrier('SELECT s.id, a.id, b.id FROM stamped s, cascaded a, checked b'), '2|2|2', 'they act while it is disabled');

# ---- settings ----

is($n2->try($_)->{err}, '', $_)
  for 'ALTER TEXT SEARCH DICTIONARY intdict (MAXLEN = 4, REJECTLONG = true)', 'ALTER TEXT SEARCH DICTIONARY intdict (REJECTLONG)',
  'ALTER TEXT SEARCH DICTIONARY plain (stopwords)', 'ALTER EVENT TRIGGER watch DISABLE',
  'BEGIN; ALTER TEXT SEARCH CONFIGURATION words ALTER MAPPING FOR uint WITH intdict, simple;'
  . 'ALTER TEXT SEARCH CONFIGURATION words DROP MAPPING FOR email; COMMIT',
  'ALTER VIEW answer SET (security_invoker, security_barrier)', 'ALTER VIEW answer RESET (security_barrier)',
  'ALTER OPERATOR === (int, int) SET (RESTRICT = NONE, JOIN = eqjoinsel)',
  'CREATE OR REPLACE AGGREGATE total(int) (SFUNC = int4pl, STYPE = int, INITCOND = 100)',
  q{CREATE INDEX ON doc USING gin (to_tsvector('words', body))};
$n1->fails('ALTER TEXT SEARCH DICTIONARY intdict (MAXLEN = 2)', '42501', qr/must be owner/, 'only the owner changes them', user => 'app');
$n1->fails('ALTER TEXT SEARCH CONFIGURATION words ALTER MAPPING FOR word WITH unaccent, simple', '0A000', qr/creates the extension first/,
	'a member cannot refer to a later extension');

my $settings = <<'SQL';
SET enable_seqscan = off;
SELECT ts_lexize('intdict', '123456789'), ts_lexize('plain', 'the'), to_tsvector('words', 'a@b.org 123456789'),
	(SELECT reloptions FROM pg_class WHERE relname = 'answer'), (SELECT (oprrest, oprjoin) FROM pg_operator WHERE oprname = '==='),
	(SELECT evtenabled FROM pg_event_trigger), (SELECT total(id) FROM doc WHERE to_tsvector('words', body) @@ '1234')
SQL
my $expected = q[{1234}|{the}|'1234':1|{security_invoker=true}|(-,eqjoinsel)|D|101];
is($c->same_everywhere($settings, 'the settings'), $expected, '... are as they were changed');

# ---- other changes ----

$n1->fails($_, '0A000', qr/on this node only/, "$_ is rejected")
  for 'ALTER OPERATOR FAMILY family USING btree ADD OPERATOR 3 === (int, int)', 'ALTER TYPE point SET (ANALYZE = NONE)',
  'CREATE RULE nothing AS ON INSERT TO answer DO INSTEAD NOTHING', 'GRANT CREATE ON TABLESPACE pg_default TO app',
  'CREATE OR REPLACE VIEW information_schema.information_schema_catalog_name AS SELECT NULL::information_schema.sql_identifier AS catalog_name';

for (
	[ 'ALTER FUNCTION twice RENAME TO "Double"', 'CREATE INDEX ON doc ("Double"(body))', 'ALTER FUNCTION "Double" RENAME TO twice' ],
	[ 'ALTER FUNCTION shout IMMUTABLE', 'CREATE INDEX ON doc (shout(body))', 'ALTER FUNCTION shout STABLE' ],
	[ q{ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'}, 'ALTER TABLE doc ADD m mood', q{ALTER TYPE mood RENAME VALUE 'fine' TO 'ok'} ],
	[ 'ALTER DOMAIN small DROP CONSTRAINT below', 'CREATE TABLE counted (n small)', 'ALTER DOMAIN small ADD CONSTRAINT below CHECK (VALUE < 10)' ],
	[ 'ALTER TYPE pair ADD ATTRIBUTE c int', 'CREATE TYPE pairs AS (p pair)', 'ALTER TYPE pair DROP ATTRIBUTE c' ])
{
	my ($change, $definition, $undo) = @$_;
	$n1->fails($change, '0A000', qr/member of an extension/, "$change needs paxos.ddl = tables") if $change !~ /IMMUTABLE/;
	$n1->sql("SET paxos.ddl = tables; $change");
	$n1->fails($definition, '55000', qr/is missing or differs/, "after $change, $definition is rejected");
	$n1->sql("SET paxos.ddl = tables; $undo");
}
is($n1->try('CREATE TABLE uses (m mood, n small, p pair, t text); CREATE INDEX ON uses (twice(t))')->{err}, '', 'members that are as before can be used');
$n3->fails("SET paxos.ddl = tables; $_", '2BP01', qr/cannot change .* on one node/, "in use: $_")
  for 'ALTER FUNCTION twice RENAME TO thrice', q{ALTER TYPE mood ADD VALUE 'sad'}, 'ALTER DOMAIN small DROP CONSTRAINT below',
  'ALTER TYPE pair ADD ATTRIBUTE c int', 'ALTER FUNCTION twice VOLATILE';

$c->add_newcomer('four', cut => -1);
is($c->same_everywhere($settings, 'the settings of a newcomer'), $expected, '... replace those of the script');

done_testing();
