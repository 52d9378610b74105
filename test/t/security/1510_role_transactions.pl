# A transaction of another database that has changed only roles reaches all nodes or none (src/features/roles/other_database.c).
# PostgreSQL has to finish a commit whose transaction was replaced in a callback (src/features/roles/undo.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, database => 'app', conf => "max_worker_processes = 7\nmax_prepared_transactions = 1");
$c->await_followers;
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
my %other = (database => 'postgres');
my $s = $n1->session(%other);

sub on_all
{
	my ($query) = @_;
	return join '|', map { $_->sql($query) } $c->nodes;
}

sub roles
{
	my ($prefix) = @_;
	return on_all("SELECT string_agg(rolname, ' ' ORDER BY rolname) FROM pg_roles WHERE rolname ~ '^${prefix}[0-9]'");
}

# ---- the ways to end a transaction ----

$s->query(q{CREATE FUNCTION make(name) RETURNS void SECURITY DEFINER LANGUAGE plpgsql AS $$ BEGIN EXECUTE format('CREATE ROLE %I', $1); END $$});
for (
	[ 'a block', 'a', 'BEGIN; CREATE ROLE a1; CREATE ROLE a2 IN ROLE a1; COMMIT', 'a1 a2' ],
	[ 'a query of several statements', 'b', 'CREATE ROLE b1\; CREATE ROLE b2', 'b1 b2' ],
	[ 'a function', 'c', q{SET SESSION AUTHORIZATION a1; SELECT FROM make('c1'); RESET SESSION AUTHORIZATION}, 'c1' ],
	[ 'savepoints', 'd', 'BEGIN; SAVEPOINT x; CREATE ROLE d1; SAVEPOINT y; CREATE ROLE d2; RELEASE y; ROLLBACK TO x; CREATE ROLE d3; SAVEPOINT z; CREATE ROLE d4; COMMIT', 'd3 d4' ],
	[ 'a caught error', 'e', q{DO 'BEGIN BEGIN CREATE ROLE e1 IN ROLE nobody; EXCEPTION WHEN undefined_object THEN END; CREATE ROLE e2; END'}, 'e2' ],
	[ 'a procedure', 'f', q{DO 'DECLARE r name; BEGIN FOR r IN VALUES (''f1''), (''f2'') LOOP PERFORM make(r); COMMIT; END LOOP; CREATE ROLE f3; ROLLBACK; END'}, 'f1 f2' ],
	[ 'a chain', 'g', 'BEGIN; CREATE ROLE g1; COMMIT AND CHAIN; CREATE ROLE g2; ROLLBACK', 'g1' ],
	[ 'a new role as the user', 'h', 'BEGIN; CREATE ROLE h1 CREATEROLE; SET LOCAL ROLE h1; CREATE ROLE h2; COMMIT', 'h1 h2' ])
{
	my ($name, $prefix, $sql, $roles) = @$_;
	is($s->query($sql) . roles($prefix), "$roles|$roles", $name);
}
$s->query(q{BEGIN; SET LOCAL ROLE h1; CREATE ROLE h3; RESET ROLE; ALTER ROLE CURRENT_USER SET jit = off; COMMIT});
is($n2->sql_after_barrier(q{SELECT string_agg(rolname, ' ') FROM pg_roles WHERE 'jit=off' = ANY (rolconfig)}), 'postgres',
	'each statement has its own user');
my $script = $n1->write_script("\\startpipeline\nCREATE ROLE i1;\nCREATE ROLE i2;\n\\endpipeline\nBEGIN;\nCREATE ROLE i3;\nCOMMIT;\n");
$n1->run('pgbench', 'pgbench', qw(-n -t 1 -M prepared -f), "$script.in", $n1->conninfo . ' dbname=postgres');
is(roles('i'), 'i1 i2 i3|i1 i2 i3', 'a pipeline');

like($s->query(q{BEGIN; CREATE ROLE j1; PREPARE TRANSACTION 'j'}), qr/0A000: cannot PREPARE/, 'PREPARE TRANSACTION is rejected');
$n2->sql('SET paxos.ddl = tables; CREATE ROLE taken; CREATE ROLE taker IN ROLE taken');
my $log = $n1->log_size;
like($s->query(q{SET LOCAL log_min_error_statement = panic\; CREATE ROLE j2 PASSWORD 'hush'\; SET work_mem = 77\; CREATE ROLE taken}),
	qr/ERROR: .*local role "taken"/s, 'the last statement fails in the cluster');
is(roles('j') . $s->query('SHOW work_mem'), '|4MB', '... and the others have no effect');

# ---- what outlasts a transaction ----

is($s->query(q{BEGIN ISOLATION LEVEL SERIALIZABLE; SET work_mem = 77; SET LOCAL work_mem = 78; SET my.name = 'x'; SET LOCAL search_path = x;}
	  . q{ DECLARE kept CURSOR WITH HOLD FOR SELECT 1; CREATE ROLE k1; SET ROLE k1; COMMIT; FETCH kept;}
	  . q{ SELECT current_user, current_setting('work_mem'), current_setting('my.name'), current_setting('search_path') = 'x'; RESET ROLE}),
	"1\nk1|77kB|x|f", 'settings and cursors stay');
is($s->query('RESET work_mem\; DROP ROLE k1; SHOW work_mem'), '4MB', 'so does RESET');
$s->query(q{SET search_path = "a, b", c; ALTER ROLE a1 SET search_path FROM CURRENT; RESET search_path});
is(on_all(q{SELECT rolconfig[1] FROM pg_roles WHERE rolname = 'a1'}), 'search_path="a, b", c|search_path="a, b", c', 'FROM CURRENT');

my $holder = $n2->session;
$holder->query('BEGIN; ALTER ROLE a1 LOGIN');
$s->ask('BEGIN; SELECT FROM pg_advisory_xact_lock(1); ALTER ROLE a1 LOGIN; COMMIT');
$n1->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_activity WHERE backend_type = 'paxos role statement' AND wait_event_type IN ('Extension', 'Lock')});
is($n1->sql('SELECT pg_try_advisory_lock(1)', %other), 'f', 'an advisory lock is held until the end');
$holder->query('ROLLBACK');
is($s->answer . $n1->sql('SELECT pg_try_advisory_lock(1)', %other), 't', '... and no longer');

# ---- transactions that change more ----

$s->query('CREATE TABLE t (a int); LISTEN heard');
my $refused = qr/ERROR: +0A000: CREATE ROLE would take effect on this node only/;
like($s->query(q{BEGIN; CREATE ROLE l1; INSERT INTO t VALUES (1); COMMIT}), $refused, 'a row is written afterwards');
like($s->query(q{DO $$ BEGIN INSERT INTO t VALUES (2); CREATE ROLE l2 PASSWORD 'hush'; END $$}), $refused, '... or before');
like($s->query(q{INSERT INTO t SELECT 3 FROM make('l3')}), $refused, '... or by the calling statement');
like($s->query('BEGIN; CREATE ROLE l4; NOTIFY heard; COMMIT'), $refused, 'NOTIFY');
like($s->query(q{BEGIN; SELECT pg_notify('heard', ''); CREATE ROLE l5; COMMIT}), $refused, 'pg_notify()');
like($s->query(q{BEGIN; INSERT INTO t VALUES (4); SAVEPOINT x; ROLLBACK TO x; CREATE ROLE l6; COMMIT}), $refused, 'a row is written before a rollback');
like($s->query(q{BEGIN; CREATE ROLE l7; SAVEPOINT x; INSERT INTO t VALUES (random() / 0); ROLLBACK TO x; INSERT INTO t VALUES (5); COMMIT}), $refused, '... or after it');
is(roles('l') . $s->query('SELECT count(*) FROM t'), '|0', 'these have no effect');
$s->query('BEGIN; SAVEPOINT x; INSERT INTO t VALUES (6); ROLLBACK TO x; CREATE ROLE n1; SAVEPOINT y; INSERT INTO t VALUES (random() / 0); ROLLBACK TO y; COMMIT');
is(roles('n'), 'n1|n1', 'what was rolled back to a savepoint does not count');

# ---- passwords ----

$n1->sql(q{CREATE DATABASE latin TEMPLATE template0 ENCODING LATIN1 LOCALE 'C'});
$n1->fails("SET log_min_error_statement = panic; ALTER ROLE a1 PASSWORD 'hush\xe4'", '0A000', qr/another encoding/, 'a password in another encoding', database => 'latin');
unlike($n1->log_since($log), qr/hush/, 'no password is in the log');
like($s->query(q{LOAD 'passwordcheck'; ALTER ROLE a1 PASSWORD 'a'}), qr/too short/, "the session's password check applies");

# ---- no worker is free ----

$s->query('INSERT INTO t SELECT generate_series(1, 1000)');
my $report = $n1->session(%other);
$report->ask('SET parallel_setup_cost = 0; ALTER TABLE t SET (parallel_workers = 2); ANALYZE t; SELECT count(pg_sleep(100)) FROM t');
$n1->poll_sql(q{SELECT count(*) = 2 FROM pg_stat_activity WHERE backend_type = 'parallel worker'});

sub start_waiting
{
	my ($sql) = @_;
	$s->ask($sql);
	$n1->poll_sql("SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $s->{pid}");
	return;
}

like($s->query('SET paxos.statement_timeout = 100; CREATE ROLE m1; RESET paxos.statement_timeout'),
	qr/53400: no background worker became free within 100 ms/, 'the wait for a worker has a limit');
start_waiting('CREATE ROLE m2');
$n1->sql("SELECT pg_cancel_backend($s->{pid})");
like($s->answer, qr/57014/, '... can be canceled');
start_waiting('CREATE ROLE m3');
$n1->sql("SELECT pg_cancel_backend($report->{pid})");
is($s->answer . roles('m'), 'm3|m3', '... and ends when one is free');
$report->answer;

done_testing();
