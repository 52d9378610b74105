# Keyed operations and references take no stronger table lock than their privileges allow, and notice a REVOKE
# that they have waited for (src/features/keyed/submit.c, src/log/session/command_lock.c, src/features/table_locks/table_lock.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
$n1->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY, v text, n int) USING paxos', q{INSERT INTO t VALUES (1, 'public', 0)};
my $owner = $n1->session;
my $app = $n2->session(user => 'app');

my @calls = ([ 'ALL', 'UPDATE t SET n = n + 1 WHERE id = 1 RETURNING v' ],
	[ 'SELECT (id, n, v), UPDATE (n)', q{SELECT applied FROM paxos_update_if('t', '{"id": 1}', '{"n": 1}', '{"v": "secret"}')} ]);
for my $case (map({ [ 'cluster', 'Lock', @$_ ] } @calls), map { [ 'local', 'Extension', @$_ ] } @calls)
{
	my ($locks, $wait, $privileges, $statement) = @$case;
	$_->query("SET paxos.row_locks = $locks") for $owner, $app;
	$n1->sql("GRANT $privileges ON t TO app");
	$c->await_equal;
	$owner->query(q{BEGIN; ALTER TABLE t ALTER n SET DEFAULT 0; REVOKE ALL ON t FROM app; UPDATE t SET v = 'secret'});
	$app->ask($statement);
	$n2->poll_sql(qq{SELECT wait_event_type = '$wait' FROM pg_stat_activity WHERE pid = $app->{pid}});
	$owner->query('COMMIT');
	like($app->answer, qr/42501/, "$statement fails after it has waited for a REVOKE, with $locks locks");
	is($n1->sql_after_barrier('SELECT n FROM t'), 0, 'and has no effect');
}

# Both sessions keep their local locks, so that DDL can overtake them.
my $LOCAL = 'SET paxos.row_locks = local;';
$app->query('SET paxos.read_consistency = local');
$n1->sql($_) for 'CREATE TABLE parent (id int PRIMARY KEY, open int UNIQUE, secret int UNIQUE) USING paxos', 'GRANT REFERENCES (open) ON parent TO app';
$_->sql('CREATE SCHEMA app AUTHORIZATION app') for $c->nodes;
$c->await_equal;
my $answer = $n2->overtaken($app, 'CREATE TABLE app.child (id int PRIMARY KEY REFERENCES parent (open)) USING paxos',
	sub { $n1->sql("$LOCAL BEGIN; ALTER TABLE parent RENAME open TO other; ALTER TABLE parent RENAME secret TO open; COMMIT") });
like($answer, qr/42501/, 'a foreign key does not get to a column that has taken the name of a permitted one');

$n1->sql('REVOKE ALL ON parent FROM app; GRANT REFERENCES (open) ON parent TO app; GRANT REFERENCES ON paxos.session TO app');
$c->await_equal;
$app->query('BEGIN; CREATE TABLE app.own (id int PRIMARY KEY) USING paxos');
$n2->held_back(
	sub {
		$n1->sql("$LOCAL BEGIN; ALTER TABLE parent RENAME open TO secret; ALTER TABLE parent RENAME other TO open; COMMIT");
		$app->ask('CREATE TABLE app.child (id int PRIMARY KEY REFERENCES parent (open), o int REFERENCES app.own) USING paxos');
		$n2->poll_sql(qq{SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $app->{pid}});
	});
like($app->answer, qr/42501/, 'nor in a transaction');
$app->query('ROLLBACK');

$n1->sql('REVOKE ALL ON parent FROM app; GRANT REFERENCES (open) ON parent TO app');
my $near = $n1->session(user => 'app');
$near->query($LOCAL);
$owner->query('BEGIN; SET LOCAL paxos.row_locks = cluster; INSERT INTO parent VALUES (1)');
$near->query('BEGIN');
$near->ask('CREATE TABLE app.child (id int PRIMARY KEY REFERENCES parent (open)) USING paxos');
$n1->poll_sql(qq{SELECT wait_event = 'relation' FROM pg_stat_activity WHERE pid = $near->{pid}});
$owner->query('ALTER TABLE parent RENAME open TO other; ALTER TABLE parent RENAME secret TO open; COMMIT');
like($near->answer, qr/42501|40001/, 'nor after a wait for the lock');
$near->close;

$owner->query(
	'BEGIN; SET LOCAL paxos.row_locks = cluster; SAVEPOINT s; ALTER TABLE parent ADD a int; ROLLBACK TO s; ALTER TABLE parent ADD b int');
like($n2->try(q{SET lock_timeout = '100ms'; INSERT INTO parent VALUES (2)})->{err},
	qr/55P03/, 'DDL keeps other nodes away, although a savepoint has released an earlier lock');
is($owner->query('COMMIT'), '', 'so it commits');

$n1->sql('CREATE TABLE leased (s bigint PRIMARY KEY) USING paxos');
$app->query('BEGIN; CREATE TABLE app.child (s bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE) USING paxos');
$n1->sql("$LOCAL ALTER TABLE leased ADD FOREIGN KEY (s) REFERENCES paxos.session ON DELETE CASCADE");
$n2->sql('SELECT paxos_barrier()');    # DDL that its node has not applied at the commit is a conflict
is($app->query('COMMIT'), '', 'concurrent foreign keys to the leases');
is($n1->sql_after_barrier('SELECT count(*) FROM app.child'), 0, 'stop no node');
$n1->sql('DROP TABLE parent, app.child');
$_->sql_after_barrier('DROP SCHEMA app CASCADE') for $c->nodes;

my $GUARD = q{SELECT paxos_txn('[{"table": "t", "key": {"id": 1}}]', '[]', '[]') -> 'succeeded'};

sub guard_passes
{
	my ($name) = @_;
	$owner->query('BEGIN; LOCK t IN EXCLUSIVE MODE');
	is($app->query("SET lock_timeout = '5s';\n$GUARD"), 'true', "a guard does not wait for EXCLUSIVE, $name");
	$n1->sql_after_barrier('SELECT 1');
	is($owner->query('COMMIT'), '', 'nor does it cancel the holder');
	return;
}

$n1->sql('GRANT SELECT (id) ON t TO app');
$c->await_equal;
guard_passes('on one node');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'GRANT CREATE ON SCHEMA public TO app', 'CREATE TABLE closed (id int PRIMARY KEY)';
$c->await_equal;
$_->close for $owner, $app;
($owner, $app) = ($n1->session, $n2->session(user => 'app'));
guard_passes('on all nodes');

$app->query(q{CREATE FUNCTION waited() RETURNS text PARALLEL SAFE LANGUAGE plpgsql AS 'BEGIN RETURN pg_advisory_xact_lock_shared(5); END'});
$app->query('CREATE TABLE pause (id int PRIMARY KEY, x text DEFAULT waited())');
$n1->sql('GRANT ALL ON t TO app');
$c->await_equal;
my $gate = $n2->session;
$_->query('SET paxos.advisory_locks = local') for $gate, $app;
$gate->query('SELECT pg_advisory_lock(5)');
$app->ask(q{SELECT paxos_txn('[]', '[{"op": "update", "table": "t", "key": {"id": 1}, "set": {"n": 7}},}
	  . q{ {"op": "insert", "table": "pause", "row": {"id": 1}}]', '[]')});
$n2->poll_sql(q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted}, 1);
$n1->sql('BEGIN; LOCK t; REVOKE ALL ON t FROM app; COMMIT');
$c->await_equal;
$gate->close;
like($app->answer, qr/42501/, 'a call cannot keep a privilege by pausing after the check');

# The same in a statement, whose function also switches to a role without privileges.
$n1->sql('CREATE ROLE nobody; GRANT nobody TO app; GRANT ALL ON t TO app');
$c->await_equal;
$gate = $n2->session;
$gate->query($_) for 'SET paxos.advisory_locks = local', 'SELECT pg_advisory_lock(5)';
$app->query(q{CREATE FUNCTION pg_temp.paused() RETURNS int STABLE LANGUAGE plpgsql AS $$}
	  . q{BEGIN PERFORM pg_advisory_xact_lock_shared(5), set_config('role', 'nobody', true), count(*) FROM pg_am; RETURN 7; END$$});
$app->ask('UPDATE t SET n = pg_temp.paused() WHERE id = 1 RETURNING v');
$n2->poll_sql(q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted}, 1);
$n1->sql('REVOKE ALL ON t FROM app');
$c->await_equal;
$gate->close;
like($app->answer, qr/42501/, 'nor can a statement');

$n1->sql('GRANT ALL ON t TO app');
$c->await_equal;
$app->query("$LOCAL SET paxos.read_consistency = local");

# The answer to a statement that is sent before the others, and decided after them.
sub decided_after
{
	my ($statement, @others) = @_;
	return $n2->overtaken($app, $statement, sub { $n1->sql("$LOCAL $_") for @others });
}

like(decided_after('UPDATE t SET n = 8 WHERE id = 1 RETURNING v', 'REVOKE ALL ON t FROM app', q{UPDATE t SET v = 'later' WHERE id = 1}),
	qr/40003.*withheld/s, 'a statement in transit does not return what was written after a REVOKE');

$n1->sql('GRANT ALL ON t TO app');
$c->await_equal;
like(decided_after('UPDATE t SET n = v::int WHERE id = 1', 'REVOKE ALL ON t FROM app'),
	qr/22P02.*requires permission/, 'nor does it quote that in an error');

$n1->sql('ALTER ROLE app SUPERUSER');
$c->await_equal;
like(decided_after('UPDATE t SET n = 9 WHERE id = 1 RETURNING v', 'ALTER ROLE app NOSUPERUSER'),
	qr/40003.*withheld/s, 'the same holds for a former superuser');
$app->query('RESET ALL');

is($app->query('BEGIN; CREATE VIEW peek AS TABLE closed'), '', 'a role names a table on which it has no privilege');
is($n1->try(q{SET lock_timeout = '5s'; CREATE INDEX ON closed (id)})->{err}, '', 'that locks nothing on other nodes');
$app->close;

done_testing;
