# A table is not converted in a state that other nodes would not get (src/features/convert/convertible.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $m) = $c->nodes;
my @conversions = ('ALTER TABLE t SET ACCESS METHOD paxos', 'SELECT paxos_replicate_database()');

sub is_obstacle
{
	my ($what, @statements) = @_;
	like($n->try($_)->{err}, qr/\Q$what\E/, "$what: $_") for @statements;
	$n->sql('DROP TABLE t');
	return;
}

$n->sql('CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE DEFERRABLE)');
my $generated = $n->sql(q{SELECT tgname FROM pg_trigger WHERE tgrelid = 't'::regclass});
$n->sql(qq{ALTER TRIGGER "$generated" ON t RENAME TO g});
is_obstacle('renamed internal trigger g', @conversions);

$n->sql('CREATE TABLE t (id serial); GRANT SELECT (last_value) ON t_id_seq TO PUBLIC');
is_obstacle('column privileges on sequence t_id_seq', @conversions);

$n->sql('CREATE TABLE t (id int NOT NULL) USING paxos; CREATE SEQUENCE s; GRANT SELECT (last_value) ON s TO PUBLIC');
is_obstacle('column privileges on sequence s', 'ALTER SEQUENCE s OWNED BY t.id');
$n->sql('DROP SEQUENCE s');

$n->sql('CREATE TABLE t (id serial); ALTER SEQUENCE t_id_seq SET UNLOGGED');
is_obstacle('an unlogged sequence', $conversions[0]);

$n->sql(q{CREATE TABLE t (id int); CREATE UNIQUE INDEX ON t (id) WHERE 'paxos.build_index'::regproc IS NOT NULL});
is_obstacle('0A000', @conversions);

my ($first, $second, $ddl) = map { $n->session } 1 .. 3;

sub await_ddl { return $n->poll_sql("SELECT wait_event FROM pg_stat_activity WHERE pid = $ddl->{pid}", 'virtualxid') }

sub cancel_ddl
{
	$n->sql("SELECT pg_cancel_backend($ddl->{pid})");
	$ddl->answer;
	return $second->query('COMMIT');
}

$n->sql('CREATE TABLE t (id int); CREATE UNIQUE INDEX dead ON t (id)');
$first->query('BEGIN; LOCK t IN ACCESS SHARE MODE');
$ddl->ask('DROP INDEX CONCURRENTLY dead');
await_ddl();
$second->query('BEGIN; LOCK t IN ACCESS SHARE MODE');
$first->query('COMMIT');
$n->poll_sql(q{SELECT NOT indislive FROM pg_index WHERE indexrelid = 'dead'::regclass});
cancel_ddl();
is_obstacle('invalid index', @conversions);

$n->sql('CREATE TABLE t (id int) PARTITION BY LIST (id); CREATE TABLE p PARTITION OF t FOR VALUES IN (1)');
$second->query('BEGIN; TABLE t');
$ddl->ask('ALTER TABLE t DETACH PARTITION p CONCURRENTLY');
await_ddl();
cancel_ddl();
is_obstacle('pending detach', $conversions[1]);

if ($n->sql('SHOW server_version_num') < 160_000)
{
	my $key = 'CREATE UNIQUE INDEX i ON t (id) NULLS NOT DISTINCT; ALTER TABLE t ADD PRIMARY KEY USING INDEX i';
	$n->sql("CREATE TABLE t (id int); $key");
	is_obstacle('with NULLS NOT DISTINCT', @conversions);
	is_obstacle('with NULLS NOT DISTINCT', "CREATE TABLE t (id int) USING paxos; $key");
	$n->sql('CREATE TABLE t (id int); CREATE TABLE v (id int CHECK (id > 0)); CREATE RULE "_RETURN" AS ON SELECT TO v DO INSTEAD SELECT 1 AS id');
	is_obstacle('with parts of a table', $conversions[1]);
	like($_->try(q{SET paxos.ddl = 'all'; CREATE OR REPLACE VIEW v AS SELECT 1 AS id})->{err}, qr/with parts of a table/, 'nor is it taken over') for $n, $m;
	$n->sql('DROP VIEW v');
}

my $marks = q{SELECT count(*) FROM pg_depend WHERE refobjid = 'paxos.build_index'::regproc};
$n->sql('CREATE TABLE t (id serial PRIMARY KEY)');
my $held = $n->hold_conversion('t_id_seq', sub { $ddl->ask($conversions[0]) });
$first->ask('REINDEX INDEX CONCURRENTLY t_pkey');
$n->poll_sql($marks, 1);
$n->sql("SELECT pg_cancel_backend($first->{pid}), pg_cancel_backend($ddl->{pid})");
$_->answer for $first, $ddl;
$n->poll_sql(q{SELECT amname FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE relname = 't'}, 'heap');
is($n->sql($marks), 0, 'no index of a local table stays marked as pending');
$held->query('ROLLBACK');
$held->{queued}->answer;
$n->sql('DROP TABLE t');

$n->sql(q{SET paxos.ddl = 'all'; CREATE DOMAIN d AS int});
$m->sql('SELECT paxos_barrier()');
my $other = $m->session;
for my $blocked ('ALTER DOMAIN d ADD CHECK (VALUE > 0)', 'CREATE DOMAIN t AS int')
{
	$other->query("SET paxos.ddl = 'all'; BEGIN; $blocked");
	$n->sql('CREATE TABLE t (id serial PRIMARY KEY, v d)');
	my $gate = $n->hold_conversion('t_id_seq', sub { $ddl->ask($conversions[0]) });
	$other->query('COMMIT');
	$gate->query('ROLLBACK');
	$n->poll_sql('SELECT stuck_why IS NOT NULL FROM paxos.status');
	$n->poll_sql(q{SELECT amname FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE relname = 't'}, 'heap');
	is($n->try('DROP TABLE t')->{err}, '', "a table can be dropped during its conversion if it blocks $blocked");
	$n->poll_sql('SELECT stuck_why IS NULL FROM paxos.status');
	like($ddl->answer, qr/ERROR/, 'and the conversion fails');
}

my $own_part = q{CREATE TABLE k (a int) PARTITION BY LIST ((k IS NULL OR 'k'::regclass IS NULL))};
$n->sql($own_part);
like($n->try($conversions[1])->{err}, qr/0A000.*table public.k/s, 'a table that depends on itself is not taken for a part of another');
$n->sql($_) for 'DROP TABLE k', $conversions[1], "SET paxos.ddl = tables; SET default_table_access_method = heap; $own_part";
$first->query(q{CREATE TEMP TABLE names (a oid DEFAULT 'public'::regnamespace)});
unlike($n->try('SET paxos.local_writes = allow; DROP SCHEMA public CASCADE; CREATE SCHEMA public')->{err}, qr/ERROR/, q{a constant is not taken for a schema's contents});
is($n->sql(q{SELECT to_regclass('k')}), '', 'but that table is');

done_testing;
