# Domains whose constraints only the origin evaluates; ALTER and DROP EXTENSION; DDL that is slow on a small table.
#
# Fails without each of these:
#	a snapshot suspends such constraints (paxos_origin_only_suspend_domain) ("loads a snapshot")
#	a slow function makes DDL heavy (may_take_long) ("is built in the session")
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my @n = $c->nodes;
$n[0]->sql('SELECT paxos_replicate_database()');
$n[0]->sql($_) for 'CREATE ROLE app LOGIN', 'CREATE SCHEMA app AUTHORIZATION app', q{CREATE EXTENSION citext VERSION '1.4'};
my ($app, $other, $root) = map { $_->session } @n[ 0, 1, 0 ];
$_->query('SET ROLE app; SET search_path = app, public; SET client_min_messages = warning') for $app, $other;

sub works
{
	my ($session, @statements) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	is($session->query($_), '', substr($_, 0, 100)) for @statements;
	return;
}

# ---- domains: a learner that called one of these functions would be stuck ----

works($app,
	q{CREATE FUNCTION short(t text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN length(t) < 9; END'},
	q{CREATE FUNCTION most() RETURNS int LANGUAGE plpgsql STABLE AS $$BEGIN RETURN current_setting('app.most'); END$$},
	'CREATE DOMAIN nick AS text CHECK (short(VALUE))', q{COMMENT ON CONSTRAINT nick_check ON DOMAIN nick IS 'short'},
	q{CREATE DOMAIN loud AS nick CHECK (VALUE = upper(VALUE))},
	'CREATE DOMAIN past AS timestamptz CHECK (VALUE <= now())', q{CREATE DOMAIN email AS citext CHECK (VALUE ~ '@')},
	'CREATE DOMAIN amount AS int',
	'CREATE TABLE guest (name nick PRIMARY KEY, born past, mail email UNIQUE, n amount)', 'CREATE TABLE tally (n amount PRIMARY KEY)',
	q{INSERT INTO guest VALUES ('ada', '2001-01-01', 'a@b', 5)}, 'INSERT INTO tally VALUES (1)');
like($other->query("INSERT INTO guest VALUES ($_)"), qr/23514/, "checked on another node: $_")
  for q{'Bartholomew'}, q{'bob', '2999-01-01'}, q{'bob', NULL, 'nobody'};
works($other, q{INSERT INTO guest VALUES ('bob')}, q{UPDATE guest SET n = 7 WHERE name = 'bob'},
	q{ALTER TABLE guest ADD call loud DEFAULT 'HEY', ADD alias text DEFAULT 'al'}, 'ALTER TABLE guest ALTER alias TYPE nick',
	'CREATE TABLE copied AS SELECT name, born FROM guest', q{DELETE FROM copied WHERE name = 'bob'});
like($other->query(q{ALTER TABLE guest ADD long nick DEFAULT 'Bartholomew'}), qr/23514/, 'a new column is checked');

$app->query('SET app.most = 6');
like($app->query('ALTER DOMAIN amount ADD CHECK (VALUE <= most())'), qr/23514/, 'the origin validates the rows');
works($app, 'SET app.most = 7', 'ALTER DOMAIN amount ADD CHECK (VALUE <= most())',
	'ALTER DOMAIN amount ADD CONSTRAINT later CHECK (VALUE < 2 * most()) NOT VALID', 'ALTER DOMAIN amount VALIDATE CONSTRAINT later',
	'INSERT INTO tally VALUES (2)', 'SET app.most = 0', q{UPDATE guest SET alias = 'x'});
is($app->query(q{SELECT slot IS NULL FROM paxos_delete_if('tally', '{"n": -1}', '{}')}), 't', 'the table has no fast path any more');

works($app, 'CREATE DOMAIN label AS text', 'CREATE TYPE pair AS (a int)', 'CREATE TABLE box (labels label[], p pair)');
like($app->query($_), qr/0A000.*every node would have to check a domain/, "refused: $_")
  for 'CREATE TABLE bad (names nick[])', 'ALTER DOMAIN label ADD CHECK (short(VALUE)) NOT VALID', 'ALTER TYPE pair ADD ATTRIBUTE b nick',
  'CREATE TABLE bad (name nick) PARTITION BY LIST (name)', q{CREATE INDEX ON guest (((name || 'x')::nick))};
like($app->query('ALTER FUNCTION most IMMUTABLE'), qr/42501.*arguments are constants/s, 'no learner could simplify the constraint');

# ---- extensions ----

my $extensions = q{SELECT string_agg(format('%s %s %s', extname, extversion, extnamespace::regnamespace), ', ' ORDER BY extname)}
  . q{ FROM pg_extension WHERE extname NOT IN ('paxos_ext', 'plpgsql')};
$root->query('SET client_min_messages = warning');
works($root, 'CREATE SCHEMA kit', 'CREATE EXTENSION earthdistance CASCADE', 'CREATE EXTENSION seg');
like($root->query('DROP EXTENSION citext'), qr/2BP01/, 'an extension that is in use stays');
$n[1]->sql('SET paxos.ddl = tables; CREATE TABLE mine (s seg) USING heap');
like($root->query('DROP EXTENSION seg'), qr/55000.*table public.mine/s, 'also if another node uses it');
works($root, 'CREATE TABLE ours (id int, s seg)');
like($root->query('DROP EXTENSION seg CASCADE'), qr/55000.*table public.mine/s, '... besides a consensus table');
$n[1]->fails('DROP EXTENSION seg CASCADE', '0A000', qr/local to this node/, 'CASCADE does not drop both kinds of objects');
works($root, 'ALTER TABLE ours DROP s');
$n[1]->sql('DROP TABLE mine');
like($app->query('DROP EXTENSION seg'), qr/42501/, 'only its owner drops it');
works($root, 'BEGIN', 'DROP EXTENSION seg', 'ROLLBACK');

$n[2]->stop;
works($root, q{ALTER EXTENSION citext UPDATE TO '1.5'}, 'ALTER EXTENSION seg SET SCHEMA kit',
	'BEGIN', 'CREATE TABLE brief (c cube)', 'DROP TABLE brief', 'DROP EXTENSION IF EXISTS cube, absent CASCADE', 'COMMIT');
$n[2]->start;
is($c->same_everywhere($extensions, 'extensions'), 'citext 1.5 public, seg 1.4 kit', 'change on a node that was down, too');
works($root, 'DROP EXTENSION seg', 'CREATE EXTENSION seg');
is($c->same_everywhere($extensions, 'a dropped extension'), 'citext 1.5 public, seg 1.4 public', 'can be created again');

# ---- slow DDL on a small table ----

works($app, 'CREATE TABLE small (id int PRIMARY KEY, n int)', 'INSERT INTO small SELECT g, 32000 FROM generate_series(1, 200) g');
for my $slow ('CREATE INDEX ON small ((factorial(n) > 0))', 'ALTER TABLE small ADD CHECK (factorial(n) > 0)',
	'ALTER TABLE small ALTER n TYPE boolean USING factorial(n) > 0')
{
	$app->query(q{SET statement_timeout = '500ms'});
	like($app->query($slow), qr/57014/, "is built in the session, and can be canceled: $slow");
	$app->query('RESET statement_timeout');
}

works($app, 'DELETE FROM small WHERE id > 2');
$app->ask('CREATE INDEX ON small ((factorial(n) > 0))');
ok($n[1]->poll_sql('SELECT count(*) > 0 FROM paxos.parallel_apply'), 'other nodes build it in a parallel apply worker');
is($app->answer, '', 'and commit it');
works($other, 'DROP TABLE small');
$_->close for $app, $other, $root;

# The rows no longer satisfy the constraint of "amount", and this node lacks an update.
$n[0]->sql('SET paxos.ddl = tables; ALTER EXTENSION citext UPDATE TO "1.6"');
$n[1]->sql('SET paxos.ddl = tables; ALTER EXTENSION citext UPDATE TO "1.6"');
PaxosSchema::same_after_snapshot($c);
is($c->same_everywhere($extensions, 'a snapshot'), 'citext 1.6 public, seg 1.4 public', 'updates extensions');
is($c->same_everywhere(q{SELECT string_agg(concat_ws(' ', name, n, call), ', ' ORDER BY name) FROM app.guest}, 'rows'),
	'ada 5 HEY, bob 7 HEY', 'are loaded as they are');
$n[2]->fails(q{INSERT INTO app.guest VALUES ('Bartholomew')}, '23514', qr/nick_check/, 'and the new node checks new ones');

done_testing();
