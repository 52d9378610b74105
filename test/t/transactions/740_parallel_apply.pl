# Large transactions, and DDL that scans a large table, are applied by workers before their slots.
# Other tables are written and read meanwhile.
#
# Fails without each of these:
#	a worker shares the locks of lock proxies (paxos_bypass_like_learner)
#	the parts are read if the set's tables were touched (tables_are_untouched)
use strict;
use warnings;
use PaxosCluster;
use PaxosParallel;
use Test::More;

my $c = parallel_cluster();
my ($n1, $n2, $n3) = $c->nodes;

sub others_go_on
{
	my ($name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $before = $n1->sql('SELECT n FROM small');
	$_->sql('UPDATE small SET n = n + 1 WHERE id = 1; BEGIN; UPDATE small SET n = n + 1; COMMIT') for $n1, $n2, $n3;
	is($n3->sql('SELECT n FROM small'), $before + 6, "$name: another table is written on all nodes");
	return;
}

# ---- rows ----

by_workers($c, "INSERT INTO big SELECT i, i, repeat('y', 300) FROM generate_series(2001, 6000) i");
$n1->sql("COPY (SELECT id + 6000, a, filler FROM big) TO '$n1->{dir}/rows'");
by_workers($c, "COPY big FROM '$n1->{dir}/rows'");
by_workers($c, 'BEGIN; UPDATE big SET a = -a WHERE id <= 2000; DELETE FROM big WHERE id > 2000; COMMIT');
is($n2->sql('SELECT count(*), sum(a) FROM big'), '2000|-2001000', 'the rows are right');

my $from = $n2->log_size;
$n1->sql('BEGIN; UPDATE big SET a = id WHERE id <= 10; CREATE INDEX ON small (n); COMMIT');
$n1->sql('ALTER TABLE big ADD b int DEFAULT 1; ALTER TABLE big DROP b; ALTER TABLE small ALTER n SET NOT NULL');
$c->await_equal;
unlike($n2->log_since($from), qr/parallel apply/, 'small transactions, and DDL that scans little, need no worker');

# The change feed and notifications are part of the worker's transaction.
my $position = $n1->sql("SELECT paxos_record_changes('big', '1 day')");
my $listener = $n2->session;
$listener->query('LISTEN news');
by_workers($c, "BEGIN; UPDATE big SET a = id; NOTIFY news, 'done'; COMMIT");
like($c->same_everywhere("SELECT count(*), md5(string_agg(c::text, '')) FROM paxos_changes('big', $position, most => 5000) c WHERE op <> 'P'", 'the same changes on all nodes'),
	qr/^2000\|/, 'one for each row');
ok(PaxosCluster::poll('the notification', sub { $listener->query('SELECT 1') =~ /payload "done"/ }), 'a listener is notified');
by_workers($c, "BEGIN; UPDATE big SET a = id; COMMENT ON TABLE small IS 'between'; UPDATE big SET a = id WHERE id = 1; COMMIT");
like($c->same_everywhere("SELECT count(*), md5(string_agg(c::text, '')) FROM paxos_changes('big', $position, most => 5000) c WHERE op <> 'P'", 'the same with DDL'),
	qr/^4001\|/, 'one for each row of each step');
$n1->sql("SELECT paxos_record_changes('big', NULL)");

# Without a primary key, an earlier slot can take the one of two equal rows that a worker has chosen.  That race is
# too short to be held, so the row is removed behind the extension's back.
$n1->sql('CREATE TABLE bag (a int, filler text) USING paxos; INSERT INTO bag SELECT id, filler FROM big');
$c->await_equal;
$n2->tamper('bag', 'DELETE FROM bag WHERE a = 1');
$from = $n2->log_size;
$n1->sql('DELETE FROM bag');
nothing_left($c, 'no primary key');
like($n2->log_since($from), qr/gave up .* a row of table "bag" is gone/, 'a worker that misses a row leaves the set to the learner');

# ---- before the commit ----

# With cluster-wide locks, these writers would wait for the origin, and never meet a worker.
my $local = 'SET paxos.row_locks = local;';
my $update = "BEGIN; UPDATE big SET a = a + 1 WHERE id > 10; COMMENT ON TABLE small IS 'gate'; COMMIT";
my $s = stalled($c, $update);
others_go_on('large UPDATE');
is($n2->sql('SELECT origin, pid, part > 0 AND part <= parts FROM paxos.parallel_apply'), $n1->id . '|' . worker_of($n2) . '|t', 'the view shows the worker');
is($n2->sql('SELECT a FROM big WHERE id = 11'), 11, 'nothing is visible before the commit');
$_->sql('UPDATE big SET a = a + 100 WHERE id = 1; BEGIN; UPDATE big SET a = a + 100 WHERE id < 3; COMMIT') for $n1, $n2, $n3;
my $waiter = $n2->session;
$waiter->ask("$local BEGIN; UPDATE big SET a = a * 2 WHERE id BETWEEN 11 AND 11 RETURNING a; COMMIT");
$n2->poll_sql("SELECT wait_event_type = 'Lock' FROM pg_stat_activity WHERE pid = $waiter->{pid}");
ok(!$s->answered, 'COMMIT waits for the slowest worker');
gate($c, 'open');
is($s->answer, '', 'and succeeds beside writes of other rows');
is($waiter->answer, 24, 'a writer of its rows has waited, and sees the result');
nothing_left($c, 'large UPDATE');
is($n3->sql('SELECT a FROM big WHERE id IN (1, 2, 12) ORDER BY id'), "601\n302\n13", 'no write is lost');

# An open transaction gives way to the worker, as it would to the learner.
my $open = $n2->session;
$open->query("$local BEGIN; UPDATE big SET a = 0 WHERE id = 500");
by_workers($c, 'UPDATE big SET a = id');
like($open->end, qr/40001/, 'a transaction that was in the way is aborted');

# The worker gives way to an earlier slot, as the origin does.
$s = stalled($c, $update);
$n2->sql("$local UPDATE big SET a = 0 WHERE id = 500");
like($s->answer, qr/40001|40003/, 'a large transaction loses to a committed change of its rows');
nothing_left($c, 'conflict');

$s = stalled($c, $update);
$n1->sql("SELECT pg_cancel_backend($s->{pid})");
like($s->answer, qr/57014/, 'COMMIT can be canceled');
nothing_left($c, 'cancel');
is($n2->sql('SELECT sum(a) FROM big'), 2001000 - 500, 'neither had an effect');

# The origin lags when it proposes, so only the keys in the parts show whether the set conflicts.
for my $case ([ 500, qr/40001|40003/, 0, 'one of its rows' ], [ 1, qr/^$/, 1, 'another row' ])
{
	my ($id, $answer, $effect, $what) = @$case;
	my $before = $n2->sql('SELECT a FROM big WHERE id = 600');
	$s = stalled($c, "BEGIN; COMMENT ON TABLE small IS 'gate'; UPDATE big SET a = a + 1 WHERE id > 10; COMMIT");
	$n1->held_back(sub {
		my $slot = $n2->sql('SELECT applied FROM paxos.status');
		$n2->sql("$local UPDATE big SET a = a WHERE id = $id");
		gate($c, 'open');
		$n2->await_commands($slot, 2);
	});
	like($s->answer, $answer, "$what is changed between base and slot");
	nothing_left($c, $what);
	is($n2->sql('SELECT a FROM big WHERE id = 600') - $before, $effect, 'the verdict is right');
}
$n1->sql('UPDATE big SET a = id');

# ---- DDL ----

$s = stalled($c, 'CREATE UNIQUE INDEX big_a ON big (a)');
others_go_on('CREATE INDEX');
$waiter->ask('UPDATE big SET a = 1 WHERE id = 2');
$n2->poll_sql("SELECT wait_event_type = 'Lock' FROM pg_stat_activity WHERE pid = $waiter->{pid}");
gate($c, 'open');
is($s->answer, '', 'the index is built');
like($waiter->answer, qr/23505/, 'a write of the table has waited for it');
nothing_left($c, 'CREATE INDEX');

$s = stalled($c, 'ALTER TABLE big ALTER a TYPE bigint');
others_go_on('ALTER COLUMN TYPE');
$n1->sql("SELECT pg_cancel_backend($s->{pid})");
like($s->answer, qr/57014/, 'a rewrite can be canceled');
nothing_left($c, 'canceled rewrite');
gate($c, 'open');
is($n2->sql('UPDATE big SET a = a WHERE id = 500 RETURNING a; SELECT pg_typeof(a) FROM big LIMIT 1'), "500\ninteger", 'and its table is free');

by_workers($c, 'ALTER TABLE big ALTER a TYPE bigint, ALTER a SET NOT NULL');
by_workers($c, 'ALTER TABLE big ADD CHECK (a > 0)');
by_workers($c, 'ALTER TABLE big ADD FOREIGN KEY (a) REFERENCES big');
by_workers($c, 'BEGIN; CREATE TABLE copied (id serial PRIMARY KEY, t text) USING paxos; INSERT INTO copied (t) SELECT filler FROM big; COMMIT');
is($n2->sql("INSERT INTO copied (t) VALUES ('new'); SELECT count(*) FROM copied"), 2001, 'a table that a worker has created is like any other');
is($n1->try('ALTER TABLE big ADD CHECK (a > 5)')->{sqlstate}, '23514', 'an error on the origin ends the statement');
is($n1->try("SET statement_timeout = '200ms'; CREATE INDEX ON big (length(repeat(filler, 100000 + a::int)))")->{sqlstate},
	'57014', 'so does statement_timeout');
nothing_left($c, 'failed DDL');

# An event trigger's local changes do not make the statement a mixed transaction.
$n1->sql(<<'SQL');
CREATE TABLE audit (tag text);
CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO public.audit VALUES (tg_tag); END $$;
CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION audit();
SQL
by_workers($c, "SET default_transaction_isolation = serializable; CREATE INDEX ON big (filler)");
$n1->sql('DROP EVENT TRIGGER audit');

# ---- with cluster-wide locks ----

$n1->sql('ALTER TABLE big DROP CONSTRAINT big_a_fkey; DROP INDEX big_a; SELECT paxos_replicate_new_objects()');
by_workers($c, 'UPDATE big SET a = a + 1');
$s = stalled($c, 'ALTER TABLE big ALTER a TYPE numeric');
others_go_on('replicated database');
$waiter->ask('SELECT pg_typeof(a) FROM big LIMIT 1');
$n2->poll_sql("SELECT wait_event_type = 'Lock' FROM pg_stat_activity WHERE pid = $waiter->{pid}");
gate($c, 'open');
is($s->answer, '', 'the table is rewritten');
is($waiter->answer, 'numeric', 'and a reader has waited for that');
by_workers($c, 'CREATE INDEX ON big (a)');

done_testing();
