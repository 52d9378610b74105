# A name can pass to another object between the checks of a statement and its trial.  The command must then not be sent for
# an object that has not been tried, or that has not been checked (src/features/ddl/origin/object.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(q{CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; ALTER ROLE app SET statement_timeout = '20s'});
$n1->sql('CREATE SCHEMA own; CREATE SCHEMA first', %app);
$n1->sql(<<'SQL', %app);
CREATE FUNCTION own.is_large(int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN $1 > 5; END';
CREATE FUNCTION own.fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE DOMAIN own.number AS int CONSTRAINT positive CHECK (VALUE > 0);
CREATE DOMAIN own.plain AS int;
CREATE TYPE own.pair AS (a int, b int);
CREATE TYPE own.mood AS ENUM ('ok');
CREATE FUNCTION own.show(own.mood) RETURNS text RETURN current_user;
CREATE TABLE own.t (k serial PRIMARY KEY, n own.number, p own.pair, i int);
CREATE TABLE own.parent (k int PRIMARY KEY) PARTITION BY LIST (k);
CREATE TYPE own.lone AS (a int, b int);
CREATE TABLE own.lones (k int PRIMARY KEY, l own.lone);
CREATE VIEW own.field AS SELECT (NULL::own.lone).b;
INSERT INTO own.t (i) VALUES (1);
SQL

# An event trigger holds the trial back before it looks up any name.  A role could also repeat the statement until it wins the race.
$n1->sql(<<'SQL');
SET paxos.ddl = tables;
CREATE TABLE gate () USING heap;
GRANT ALL ON gate TO app;
CREATE FUNCTION pause() RETURNS event_trigger LANGUAGE plpgsql
	AS $$BEGIN IF current_setting('test.pause', true) = 'on' THEN PERFORM FROM public.gate; END IF; END$$;
CREATE EVENT TRIGGER pause ON ddl_command_start
	WHEN TAG IN ('ALTER DOMAIN', 'ALTER TABLE', 'ALTER TYPE', 'CREATE CAST', 'CREATE TABLE', 'CREATE TRIGGER', 'CREATE RULE', 'DROP SEQUENCE')
	EXECUTE FUNCTION pause();
ALTER EVENT TRIGGER pause ENABLE ALWAYS;
SQL
my ($issuer, $holder) = ($n1->session(%app), $n1->session(%app));
my $LOCAL = 'SET paxos.ddl = tables; SET default_table_access_method = heap';

# Returns the answer to the statement.
sub race
{
	my ($statement, $meanwhile) = @_;
	$holder->query('BEGIN; LOCK public.gate');
	$issuer->ask($statement);
	$n1->poll_sql("SELECT count(*) > 0 FROM pg_locks WHERE pid = $issuer->{pid} AND NOT granted");
	$n1->sql($meanwhile, %app);
	$holder->query('COMMIT');
	return $issuer->answer;
}

# A local schema with these objects becomes the first of the search path.
sub redirect
{
	my ($decoys, $statement) = @_;
	$n1->sql("$LOCAL; CREATE SCHEMA decoy; $decoys", %app);
	my $answer = race($statement, "$LOCAL; ALTER SCHEMA decoy RENAME TO early");
	$n1->sql("$LOCAL; DROP SCHEMA early CASCADE", %app);
	return $answer;
}

$issuer->query('SET search_path = early, first, own, pg_catalog; SET test.pause = on');

# ---- casts: a conversion must not be replaced ----
my $CASTS = q{SELECT count(*) FROM pg_cast WHERE castsource = 'own.mood'::regtype};
$n1->sql('CREATE TYPE first.text AS (a int)', %app);
race('CREATE CAST (mood AS text) WITH FUNCTION show(mood)', 'DROP TYPE first.text');
is($n2->sql_after_barrier($CASTS), 0, 'a cast is not created for another type than was checked');
$n1->sql("$LOCAL; CREATE CAST (own.mood AS text) WITH INOUT", %app);
$holder->query('BEGIN; LOCK public.gate');
like($issuer->query('CREATE CAST (mood AS text) WITH FUNCTION show(mood)'),
	qr/42710/, 'an existing cast is reported before the trial, by which it could be gone');
$holder->query('COMMIT');
$n1->sql("$LOCAL; DROP CAST (own.mood AS text)", %app);

# ---- CREATE ----
$n1->sql('CREATE VIEW first.t AS SELECT 1 AS k', %app);
race('CREATE TRIGGER "RI_ConstraintTrigger_a_1" BEFORE INSERT ON t EXECUTE FUNCTION fire()', 'DROP VIEW first.t');
is($n2->sql_after_barrier(q{SELECT count(*) FROM pg_trigger WHERE tgname = 'RI_ConstraintTrigger_a_1'}),
	0, 'a trigger that was meant for a view does not get past the rules for tables');

$n1->sql('CREATE VIEW first.lones AS SELECT 1 AS k', %app);
like(race('CREATE RULE r AS ON DELETE TO lones DO INSTEAD NOTHING', "DROP VIEW first.lones; $LOCAL; CREATE TABLE first.lones ()"),
	qr/^$/, 'a rule whose view has gone is created for the local table that has the name now');
is($n2->sql_after_barrier(q{SELECT count(*) FROM pg_rewrite WHERE rulename = 'r'}), 0, 'and stays local');
$n1->sql('DROP TABLE first.lones', %app);

is(redirect('CREATE TABLE decoy.parent (k int PRIMARY KEY) PARTITION BY LIST (k)', 'CREATE TABLE part PARTITION OF parent DEFAULT'),
	'', 'a partition is tried with the schema and parent of its command');
is($n2->sql_after_barrier(q{SELECT inhparent::regclass FROM pg_inherits WHERE inhrelid = to_regclass('first.part')}), 'own.parent', 'and gets these');

# ---- ALTER and DROP are repeated, and then change the decoy ----
my $ALARMS = 'SELECT * FROM paxos.alarms';
is(redirect('CREATE SEQUENCE decoy.t_k_seq', 'DROP SEQUENCE t_k_seq'), '', 'DROP SEQUENCE');
redirect('CREATE TYPE decoy.lone AS (a int)', 'ALTER TYPE lone DROP ATTRIBUTE IF EXISTS b CASCADE');
is($n2->sql_after_barrier(q{SELECT to_regclass('own.field')}), 'own.field', 'a trial that had nothing to drop lets no CASCADE through');
is(redirect('CREATE TYPE decoy.pair AS (z int)', 'ALTER TYPE pair DROP ATTRIBUTE z CASCADE'), '', 'DROP ATTRIBUTE');
redirect('CREATE DOMAIN decoy.number AS int', 'ALTER DOMAIN number ADD CHECK (is_large(VALUE))');
is($n1->sql($ALARMS), '', 'ADD CONSTRAINT');

$n1->sql('CREATE DOMAIN first.later AS int CHECK (own.is_large(VALUE))', %app);
like(race('ALTER TABLE own.t ALTER i TYPE plain', 'ALTER DOMAIN first.later RENAME TO plain'), qr/23514/, 'a new type is checked');
is($n1->sql($ALARMS), '', "and the apply worker is not given its user's function");

is(redirect('CREATE DOMAIN decoy.number AS int CONSTRAINT other CHECK (true)', 'ALTER DOMAIN number VALIDATE CONSTRAINT other'),
	'', 'VALIDATE CONSTRAINT');
is($n1->try('INSERT INTO own.t (i) VALUES (7)')->{sqlstate}, '00000', 'the cluster still applies the log');
is($n1->sql($ALARMS), '', 'and no command has failed in it');

# ---- an event trigger that changes the owner is no other object ----
$n1->sql(<<'SQL');
CREATE ROLE keeper;
GRANT ALL ON SCHEMA own TO keeper;
CREATE FUNCTION hand_over() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER
	AS $$BEGIN ALTER FUNCTION own.given OWNER TO keeper; END$$;
CREATE EVENT TRIGGER hand_over ON ddl_command_end WHEN TAG IN ('CREATE FUNCTION') EXECUTE FUNCTION hand_over();
SQL
$n1->sql('CREATE FUNCTION own.given() RETURNS int RETURN 1', %app);
is($n2->sql_after_barrier(q{SELECT proowner::regrole FROM pg_proc WHERE proname = 'given'}), 'keeper', 'the new object has its new owner');

done_testing;
