# Some hooks are inactive while DDL is tried (src/base/trial.c) or COPY prepares its defaults
# (src/features/sequences/copy_defaults.c).  A user's function that runs at such a moment gains nothing that lasts.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
$c->await_leader;
my ($n, $other) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
$n->sql(<<'END');
CREATE FUNCTION enter() RETURNS boolean SECURITY DEFINER SET paxos.advisory_locks = cluster LANGUAGE plpgsql
AS 'BEGIN RETURN pg_try_advisory_xact_lock(1); END'
END

# The constraint of the domain is checked when a constant of the array type is parsed.
my $app = $n->session(user => 'app');
is($app->query(<<'END'), '', 'the role can have a command executed in a trial');
CREATE FUNCTION pg_temp.run(command text) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE command;
	RAISE 'executed';
END $$;
CREATE DOMAIN pg_temp.command AS text CHECK (pg_temp.run(VALUE));
CREATE FUNCTION pg_temp.in_trial(command text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE format('CREATE TABLE tried (c pg_temp.command[] DEFAULT %L) USING paxos', ARRAY[command]);
EXCEPTION WHEN OTHERS THEN
	RETURN sqlerrm;
END $$;
CREATE TABLE own (id serial PRIMARY KEY) USING paxos
END

my $holder = $other->session;
$holder->query('SELECT pg_advisory_lock(1)');
is($app->query(q{BEGIN; SELECT pg_temp.in_trial('SELECT enter()'); SELECT enter(); COMMIT}),
	"executed\nf", 'a plan from a trial does not make a cluster-wide lock local');
$holder->query('SELECT pg_advisory_unlock(1)');

# setval() of a sequence that the transaction has created is DDL of that transaction.
like(
	$app->query(<<'END'), qr/cannot execute CREATE TABLE in a function/, 'setval() does not end the restrictions of a trial');
BEGIN;
CREATE TABLE fresh (id serial PRIMARY KEY) USING paxos;
SELECT pg_temp.in_trial($$SELECT paxos.setval('fresh_id_seq', 5, true); CREATE TEMP TABLE made ()$$);
ROLLBACK
END

my $set_mode = q{paxos_set_sequence_mode('own_id_seq', 'interleaved')};
like($app->query("DO \$\$ BEGIN PERFORM $set_mode; RAISE 'undo'; EXCEPTION WHEN raise_exception THEN END \$\$"),
	qr/ERROR:  25001/, 'the mode of a sequence cannot be changed in a subtransaction');
is($n->sql_after_barrier(q{SELECT paxos_sequence_mode('own_id_seq')}), 'ordered', 'it is unchanged');
$app->query("SELECT $set_mode");
is($n->sql_after_barrier(q{SELECT paxos_sequence_mode('own_id_seq')}), 'interleaved', 'it can in an autocommit statement');

# COPY evaluates the immutable part of a default at once.
$app->query(<<'END');
CREATE DOMAIN pg_temp.locking AS int CHECK (pg_try_advisory_lock(VALUE));
CREATE FUNCTION pg_temp.constant() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 2::pg_temp.locking; END';
CREATE TEMP TABLE copied (id serial, n int DEFAULT pg_temp.constant(), v text)
END
like($app->query("COPY copied (v) FROM STDIN;\nx\n\\.\nSELECT 1"),
	qr/cannot acquire a cluster-wide lock/, 'a function in a default of COPY cannot take a local lock unnoticed');

done_testing;
