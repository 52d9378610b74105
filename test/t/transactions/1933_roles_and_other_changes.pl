# A transaction of a further database changes roles and other things, all or nothing.
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = whole_cluster(room => 2);
my ($n1, $n2, $n3) = $c->nodes;
my @d = (database => 'd');
$n1->sql('CREATE DATABASE d; CREATE DATABASE e');

sub everywhere { my ($sql, %opt) = @_; return join ',', map { $_->sql($sql, @d, %opt) } $c->nodes; }
sub roles { return "SELECT count(*) FROM pg_roles WHERE rolname ~ '^($_[0])\$'"; }

# ---- a migration ----
my @listeners = map { $_->session(@d) } $n2, $n3;
$_->query('LISTEN reload') for @listeners;
my $migration = q{
	BEGIN;
	SELECT FROM pg_advisory_xact_lock(7);
	SET work_mem = '7MB';
	DROP ROLE IF EXISTS nobody;
	DO $$ BEGIN CREATE ROLE anon NOLOGIN; EXCEPTION WHEN duplicate_object THEN NULL; END $$;
	DO $$ BEGIN CREATE ROLE web LOGIN NOINHERIT; EXCEPTION WHEN duplicate_object THEN NULL; END $$;
	ALTER ROLE web NOSUPERUSER;
	GRANT anon TO web;
	GRANT TEMP ON DATABASE d TO web;
	CREATE SCHEMA IF NOT EXISTS api AUTHORIZATION anon;
	CREATE TABLE IF NOT EXISTS api.item (id serial PRIMARY KEY, shown boolean, keeper name);
	INSERT INTO api.item (shown, keeper) VALUES (true, 'anon'), (false, 'web');
	ALTER TABLE api.item ENABLE ROW LEVEL SECURITY;
	DROP POLICY IF EXISTS shown ON api.item;
	CREATE POLICY shown ON api.item TO anon USING (shown);
	GRANT SELECT ON api.item TO anon;
	NOTIFY reload;
	COMMIT;
	SHOW work_mem};
is($n2->sql($migration, @d) =~ s/^\n//r, '7MB', 'a migration commits, and keeps its settings');
is(everywhere('SET ROLE anon; SELECT keeper FROM api.item', user => 'web'), 'anon,anon,anon', 'its roles, privileges, policy and rows are on all nodes');
ok(PaxosCluster::poll('a notification', sub { $_->query('SELECT') =~ /"reload" received/ }), 'it notifies') for @listeners;
is($n1->sql('SELECT pg_try_advisory_lock(7)', @d), 't', 'and releases its advisory lock');
$n3->sql($migration, @d);
is(everywhere('SELECT count(*) FROM api.item'), '4,4,4', 'it can be repeated on another node');

$n1->sql(q{CREATE TABLE t (id int PRIMARY KEY);
	CREATE FUNCTION hire(n int) RETURNS void LANGUAGE plpgsql AS $$ BEGIN INSERT INTO t VALUES (n); EXECUTE 'CREATE ROLE r' || n; END $$}, @d);
$n1->sql(q{SELECT hire(1); DO $$ BEGIN PERFORM hire(2); COMMIT; PERFORM hire(3); END $$;
	BEGIN; SELECT hire(4); SAVEPOINT s; SELECT hire(5); ROLLBACK TO s; COMMIT; BEGIN; SELECT hire(6); ROLLBACK}, @d);
is(everywhere("SELECT sum(id) || ' ' || (" . roles('r\d') . ') FROM t'), '10 4,10 4,10 4', 'in a function, a procedure and savepoints');
$n1->sql('BEGIN; CREATE TABLE IF NOT EXISTS t (); CREATE ROLE alone; NOTIFY reload; COMMIT', @d);
ok(PaxosCluster::poll('a notification', sub { $listeners[0]->query('SELECT') =~ /"reload" received/ }), 'a notification is the only other change');

$n1->sql(q{BEGIN; CREATE ROLE keeper; SET LOCAL ROLE keeper; SELECT lo_from_bytea(70000, 'x'); COMMIT}, @d);
is(everywhere('SELECT lomowner::regrole FROM pg_largeobject_metadata'), 'keeper,keeper,keeper', 'the new role owns a large object');

# ---- taking away ----
$n2->sql('BEGIN; REVOKE anon FROM web; GRANT r1 TO web; DROP OWNED BY anon CASCADE; DROP ROLE IF EXISTS anon, fresh; CREATE ROLE fresh; COMMIT', @d);
is(everywhere(q{SELECT to_regrole('anon') IS NULL AND to_regnamespace('api') IS NULL AND to_regrole('fresh') IS NOT NULL AND pg_has_role('web', 'r1', 'MEMBER')}),
	't,t,t', 'a role is dropped with its objects');
$n2->sql('BEGIN; CREATE ROLE brief; CREATE TABLE u (); ALTER TABLE u OWNER TO brief; REASSIGN OWNED BY brief TO r2; DROP ROLE brief; REVOKE r1 FROM web; COMMIT', @d);
is(everywhere(q{SELECT tableowner || (to_regrole('brief') IS NULL) || pg_has_role('web', 'r1', 'MEMBER') FROM pg_tables WHERE tablename = 'u'}),
	join(',', ('r2truefalse') x 3), 'also one that the transaction has created');

$n1->sql('CREATE ROLE admin LOGIN CREATEROLE; GRANT CREATE ON SCHEMA public TO admin', @d);
$n3->sql(q{BEGIN; CREATE ROLE clerk LOGIN; CREATE ROLE intern; GRANT intern TO clerk; CREATE TABLE copy AS SELECT 1 AS id; GRANT SELECT ON copy TO clerk; COMMIT;
	BEGIN; INSERT INTO copy VALUES (2); REVOKE intern FROM clerk; DROP ROLE intern; COMMIT}, @d, user => 'admin');
is(everywhere(q{SELECT sum(id) FROM copy WHERE to_regrole('intern') IS NULL}, user => 'clerk'), '3,3,3', 'the same without a superuser');

# ---- refusals ----
for (
	[ 'ALTER ROLE r1 RENAME TO x', qr/renames a role/ ],
	[ 'DROP ROLE r1; CREATE ROLE r1', qr/earlier statement/ ],
	[ 'ALTER ROLE r1 NOINHERIT; GRANT r2 TO r1', qr/earlier statement/ ],
	[ 'CREATE ROLE x; CREATE TEMP TABLE scratch ()', qr/temporary/ ],
	[ 'CREATE ROLE x; LISTEN reload', qr/LISTEN/ ],
	[ 'CREATE ROLE x; GRANT TEMP ON DATABASE e TO x', qr/database "e"/ ])
{
	$n1->fails("BEGIN; INSERT INTO t VALUES (100); $_->[0]; COMMIT", '0A000', $_->[1], $_->[0], @d);
}

# ---- the root refuses, after the write set has been prepared ----
my ($rival, $s) = ($n1->session, $n2->session(@d));
$rival->query('BEGIN; ALTER ROLE r1 LOGIN');
$s->query(q{SET statement_timeout = '1min'; BEGIN; SELECT FROM pg_advisory_xact_lock(7); INSERT INTO t VALUES (100); CREATE ROLE x; ALTER ROLE r1 CREATEDB});
$s->ask('COMMIT');
await_in($n3, 'd', 'SELECT count(*) FROM paxos.prepared', 1);
is(everywhere('SELECT count(*) FROM pg_prepared_xacts') . $n3->sql('SELECT count(*) FROM pg_prepared_xacts'), '0,0,00', 'the prepared set does not show');
is($n3->sql('SELECT pg_try_advisory_lock(7)', @d), 'f', 'the advisory lock is still held');
$n3->fails("COMMIT PREPARED '" . $n3->sql('SELECT gid FROM paxos.prepared', @d) . "'", '42704', qr/does not exist/, 'no user can finish the set', @d);
$n2->sql("SELECT pg_cancel_backend($s->{pid})");
like($s->answer, qr/57014/, 'the commit can be canceled');
$rival->query('ROLLBACK');
$n3->sql('INSERT INTO t VALUES (100)', @d);
is(everywhere(roles('x')), '0,0,0', 'nothing of these transactions remains');

# The worker outlives its session, and comes with its commit after the launcher's abort (paxos_verdict_commit()).
my $workers = q{SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'paxos role statement'};
$rival->query('BEGIN; ALTER ROLE r1 LOGIN');
$n2->poll_sql($workers, 0);
$s->query('BEGIN; INSERT INTO t VALUES (101); CREATE ROLE x; ALTER ROLE r1 CREATEDB');
$s->ask('COMMIT');
$n2->poll_sql("$workers AND wait_event_type IN ('Lock', 'Extension') AND backend_xid IS NOT NULL", 1);
$n2->sql("SELECT pg_terminate_backend($s->{pid})");
$n3->sql('INSERT INTO t VALUES (101)', @d);
$rival->query('ROLLBACK');
$n2->poll_sql($workers, 0);
is($n2->sql(roles('x')), 0, 'the first verdict wins');

# ---- concurrent ones ----
my @runs = map { my $n = $_; $n->start_sql(join('', map { "SELECT hire($n->{number}0$_ + 1000);" } 1 .. 4), @d) } $c->nodes;
is(join('', map { $c->node($_ + 1)->finish_sql($runs[$_])->{err} } 0 .. 2), '', 'concurrent transactions commit');
is(everywhere(roles('r1\d{3}')), '12,12,12', 'with their roles');
is($n1->sql('SELECT paxos_barrier() IS NULL OR count(*) > 0 FROM paxos.role_decision WHERE committed'), 'f', 'the root forgets what is complete');

done_testing();
