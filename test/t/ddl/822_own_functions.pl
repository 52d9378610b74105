# CHECK constraints and generated columns with a user's function or the clock.  Only the session that writes a row
# evaluates them: the functions here belong to an ordinary role, and a learner that called one would be stuck.
#
# Fails without each of these:
#	such a table takes no keyed operation (paxos_only_by_writeset) ("takes no fast path")
#	the origin validates the rows (validate_rows) ("existing rows")
#	a snapshot loads the rows as they come (paxos_origin_only_suspend) ("joined anew")
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my @n = $c->nodes;
$_->sql('CREATE ROLE app LOGIN') for @n;
$n[0]->sql('SELECT paxos_replicate_database()');
$n[0]->sql('CREATE SCHEMA app AUTHORIZATION app');
my $as_app = 'SET ROLE app; SET search_path = app, public; SET client_min_messages = warning';
my ($app, $other) = map { $_->session } @n[ 0, 1 ];
$_->query($as_app) for $app, $other;

is($app->query($_), '', substr($_, 0, 60))
  for q{CREATE FUNCTION folded(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT lower(btrim($1))'},
  q{CREATE FUNCTION short(t text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN length(t) < 9; END'},
  q{CREATE FUNCTION allowed() RETURNS boolean LANGUAGE sql STABLE AS $$SELECT current_setting('app.allowed', true) = 'yes'$$},
  'CREATE TABLE guest (id int PRIMARY KEY, name text, at timestamptz CHECK (at <= now()))',
  "INSERT INTO guest VALUES (1, ' Ada'), (2, 'Bartholomew')";

like($other->query("INSERT INTO guest VALUES (3, 'x', '2999-01-01')"), qr/23514/, 'now() is checked on every node');
like($app->query('ALTER TABLE guest ADD CHECK (short(name))'), qr/23514.*guest_name_check/, 'existing rows are validated');
is($app->query('ALTER TABLE guest ADD CHECK (short(name)) NOT VALID'), '', 'unless the constraint is NOT VALID');
like($app->query('ALTER TABLE guest VALIDATE CONSTRAINT guest_name_check'), qr/23514/, 'and then by VALIDATE');
$other->query("UPDATE guest SET name = 'Bart' WHERE id = 2");
is($app->query($_), '', substr($_, 0, 60))
  for 'ALTER TABLE guest VALIDATE CONSTRAINT guest_name_check',
  'BEGIN; ALTER TABLE guest ADD nick text CHECK (short(nick)); UPDATE guest SET nick = name; COMMIT',
  'ALTER TABLE guest ALTER nick TYPE varchar(20)',
  'ALTER TABLE guest ADD plain text GENERATED ALWAYS AS (folded(name)) STORED';
like($app->query("ALTER TABLE guest ALTER nick TYPE text USING nick || '123456'"), qr/23514/, 'a conversion is checked');
like($other->query("UPDATE guest SET name = 'Bartholomew' WHERE id = 2"), qr/23514/, 'the function is checked on every node');
is($other->query("INSERT INTO guest VALUES (3, 'EVE ') RETURNING plain"), 'eve', 'and so is the column computed');
is($other->query(q{SELECT slot IS NULL FROM paxos_delete_if('guest', '{"id": -1}', '{}')}), 't', 'a call on the table takes no fast path');
like($app->query('CREATE INDEX ON guest (short(name))'), qr/0A000/, 'an index cannot call the function in PL/pgSQL');
like($app->query('DROP FUNCTION short'), qr/2BP01/, 'which cannot be dropped');

# A node that joins could not create the table.
like($app->query('CREATE OR REPLACE FUNCTION short(t text) RETURNS boolean LANGUAGE sql RETURN EXISTS (SELECT FROM guest)'),
	qr/0A000.*would depend on a consensus table/, 'nor be made to depend on a table');
like($app->query('ALTER FUNCTION folded STABLE'), qr/0A000.*must remain immutable/s, 'that of a generated column stays immutable');

# Without a primary key, rows can differ in nothing but a generated column.
$app->query($_)
  for q{CREATE FUNCTION edition(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 1'},
  'CREATE TABLE bag (a int, b int GENERATED ALWAYS AS (edition(a)) STORED)', 'INSERT INTO bag VALUES (1)',
  q{CREATE OR REPLACE FUNCTION edition(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 2'},
  'INSERT INTO bag VALUES (1)', 'DELETE FROM bag WHERE b = 2';
is($c->same_everywhere('SELECT * FROM app.bag', 'one of two such rows is deleted'), '1|1', 'the right one');

# What held when the row was written need not hold later, nor elsewhere.
$app->query("SET app.allowed = 'yes'");
is($app->query($_), '', substr($_, 0, 60))
  for 'CREATE TABLE part (k int, name text, plain text GENERATED ALWAYS AS (folded(name)) STORED) PARTITION BY LIST (k)',
  'CREATE TABLE p1 PARTITION OF part FOR VALUES IN (1)', "INSERT INTO part VALUES (1, 'A')",
  'ALTER TABLE part ADD CONSTRAINT ok CHECK (allowed() IS TRUE)',
  'CREATE TABLE p2 PARTITION OF part DEFAULT', "INSERT INTO part VALUES (2, 'B')",
  q{CREATE OR REPLACE FUNCTION folded(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT ''other'''},
  'ALTER FUNCTION allowed IMMUTABLE';

# PostgreSQL would call the function on every node, to simplify the constraint.
is($app->query($_), '', $_)
  for 'CREATE TABLE p3 PARTITION OF part FOR VALUES IN (3)', 'ALTER TABLE part ALTER name SET NOT NULL',
  'CREATE TABLE kept (id int, v int CONSTRAINT ok CHECK (v > 0 AND allowed()))', 'INSERT INTO kept VALUES (1, 1)',
  'ALTER TABLE kept ADD PRIMARY KEY (id)', 'ALTER TABLE kept ALTER v TYPE bigint';
like($app->query('ALTER TABLE kept ALTER v TYPE int USING -v'), qr/23514/, 'the constraint is checked');
is($c->same_everywhere(q{SELECT count(*), bool_and(convalidated) FROM pg_constraint WHERE conname = 'ok'}, 'the constraints'), '5|t', 'and stays valid');

# A local partitioned table is created on all nodes when it gets its first consensus partition.
for my $case ([ 'good', 'name', qr/becomes a consensus table/ ], [ 'bad', "'x'", qr/42501.*cannot execute function .* to simplify/ ])
{
	my ($table, $argument, $answer) = @$case;
	$app->query("CREATE TABLE ${table}_1 (k int, name text, plain text GENERATED ALWAYS AS (folded(name)) STORED)");
	$app->query('SET paxos.ddl = tables; SET default_table_access_method = heap; SET client_min_messages = notice');
	$app->query("CREATE TABLE $table (k int, name text, plain text GENERATED ALWAYS AS (folded($argument)) STORED) PARTITION BY LIST (k)");
	like($app->query("ALTER TABLE $table ATTACH PARTITION ${table}_1 DEFAULT"), $answer, "a local parent with folded($argument)");
	$app->query('RESET paxos.ddl; RESET default_table_access_method; SET client_min_messages = warning');
}
$app->query('DROP TABLE bad');
$_->close for $app, $other;

PaxosSchema::same_after_snapshot($c);
is( $c->same_everywhere(
		"SELECT string_agg(plain, ' ' ORDER BY plain) FROM (SELECT plain FROM app.guest UNION ALL SELECT plain FROM app.part) t", 'generated values'),
	'a ada b bart eve',
	'are not computed again');
is($c->same_everywhere("SELECT count(*), bool_and(convalidated) FROM pg_constraint WHERE connamespace = 'app'::regnamespace AND contype = 'c'", 'constraints'),
	'8|t', 'are valid');
$n[2]->fails("INSERT INTO app.part VALUES (1, 'C')", '23514', qr/"ok"/, 'and are checked on the new node');

done_testing();
