# DROP SCHEMA public CASCADE and CREATE SCHEMA public give an empty database, although the extension is in that schema.
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE app LOGIN; CREATE ROLE other LOGIN');
$n1->sql('ALTER DATABASE ' . $n1->sql('SELECT current_database()') . ' OWNER TO app');

my $schema = <<'SQL';
CREATE EXTENSION citext;
CREATE TYPE mood AS ENUM ('good');
CREATE TYPE span AS RANGE (subtype = float8);
CREATE DOMAIN name_of AS citext;
CREATE SEQUENCE counter;
CREATE TABLE "A b" (id serial PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY, name name_of, m mood, s span);
CREATE TABLE part (id int REFERENCES "A b") PARTITION BY LIST (id);
CREATE TABLE part_1 PARTITION OF part DEFAULT;
CREATE FUNCTION first(a "A b") RETURNS int RETURN (SELECT min(id) FROM part);
CREATE PROCEDURE nothing() LANGUAGE sql AS '';
CREATE AGGREGATE total(int) (sfunc = int4pl, stype = int);
CREATE AGGREGATE tally(*) (sfunc = int8inc, stype = int8, initcond = 0);
CREATE OPERATOR <+> (function = int4pl, leftarg = int, rightarg = int);
CREATE VIEW v AS TABLE "A b";
CREATE MATERIALIZED VIEW m AS TABLE v;
CREATE STATISTICS s ON id, n FROM "A b";
CREATE TEXT SEARCH CONFIGURATION words (COPY = simple);
ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO other;
GRANT USAGE ON SCHEMA public TO other WITH GRANT OPTION;
INSERT INTO "A b" DEFAULT VALUES;
SQL
my $contents = q{SELECT count(*) FROM pg_depend d WHERE refobjid = 'public'::regnamespace AND refclassid = 'pg_namespace'::regclass};
my $empty = $n1->sql($contents);
sub load { $n1->sql($_, user => 'app') for split /;\n/, $schema; return }

load();
$n1->sql('CREATE SCHEMA outside; CREATE TABLE outside.t (id int REFERENCES "A b", name citext); CREATE VIEW outside.v AS TABLE v');
$n1->sql(qq{CREATE OPERATOR CLASS $_ FOR TYPE int USING hash AS OPERATOR 1 =, FUNCTION 1 hashint4(int)}) for qw(one two);
my $full = $n1->sql($contents);
$n2->fails('CREATE SCHEMA public', '42P06', qr/already exists/, 'the schema exists', user => 'app');
$n2->fails('BEGIN; REVOKE ALL ON SCHEMA public FROM PUBLIC, other, pg_database_owner CASCADE; CREATE SCHEMA public; COMMIT',
	'42P06', qr/already exists/, 'even without privileges');
$n2->fails('DROP SCHEMA public', '2BP01', qr/other objects depend on it/, 'and is not empty', user => 'app');
$n2->fails('DROP SCHEMA public CASCADE', '42501', qr/must be owner/, 'only its owner can drop it', user => 'other');
$n1->sql(q{CREATE FUNCTION outside.veto() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN RAISE EXCEPTION $$veto$$; END'});
for my $event (q{ddl_command_start WHEN TAG IN ('DROP SCHEMA')}, 'sql_drop')
{
	$n1->sql("CREATE EVENT TRIGGER veto ON $event EXECUTE FUNCTION outside.veto()");
	$n2->fails('DROP SCHEMA public CASCADE', 'P0001', qr/veto/, "an event trigger on $event can prevent it", user => 'app');
	$n1->sql('DROP EVENT TRIGGER veto');
}
$n2->sql('BEGIN; DROP SCHEMA public CASCADE; ROLLBACK', user => 'app');
is($c->same_everywhere($contents, 'after failures'), $full, 'nothing has been dropped');

like($n2->try('DROP SCHEMA public CASCADE', user => 'app')->{err}, qr/NOTICE: .*emptied instead of dropped/, 'the owner drops it');
is($c->same_everywhere($contents, 'afterwards'), $empty, 'only the extension is left');
is($n1->sql(q{SELECT to_regclass('outside.v'), ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = 'outside.t'::regclass AND attnum > 0 AND NOT attisdropped)}),
	'|{id}', 'CASCADE reaches other schemas');
$n1->fails('CREATE TABLE t ()', '3F000', qr/no schema has been selected/, 'nothing can be created in it', user => 'app');
$n1->fails('CREATE SCHEMA public', '42501', qr/permission denied/, 'another role does not get it', user => 'other');
$n1->sql('ALTER SCHEMA public OWNER TO other');
$n1->fails('CREATE SCHEMA public', '42501', qr/permission denied for database/, 'nor its owner without CREATE on the database', user => 'other');
$n1->sql('ALTER SCHEMA public OWNER TO app');
PaxosSchema::same_after_snapshot($c);

$n3->sql('CREATE SCHEMA public', user => 'app');
is($c->same_everywhere(q{SELECT nspowner::regrole, nspacl FROM pg_namespace WHERE nspname = 'public'}, 'CREATE SCHEMA'),
	'app|{app=UC/app}', 'makes it a new schema');
load();
$n1->sql('CREATE EXTENSION hstore SCHEMA outside; ALTER TABLE "A b" ADD h outside.hstore');
$n2->sql('DROP SCHEMA IF EXISTS outside, missing, public CASCADE; CREATE SCHEMA public; CREATE TABLE t AS SELECT 1');
is($c->same_everywhere(q{SELECT ARRAY(SELECT extname FROM pg_extension ORDER BY 1), to_regnamespace('outside'), (TABLE t)}, 'in one transaction'),
	'{paxos_ext,plpgsql}||1', 'other schemas are dropped with their extensions');
is($n3->sql(q{SELECT paxos_database_is_replicated()}), 't', 'the functions of the extension are still there');

done_testing;
