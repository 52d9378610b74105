# VACUUM FULL, CLUSTER and REINDEX on a drained node lock only that node: a table is compacted on each node in turn,
# while TPC-B runs on the others without an error.
use strict;
use warnings;
use FindBin;
use lib "$FindBin::Bin/../../software";
use PaxosCluster;
use Program qw(start ends);
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "autovacuum = off\npaxos.watchdog_timeout = 1s");
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
my $pgbench = "$PaxosCluster::BINDIR/pgbench";
$n1->run('initialize', qw(pgbench -i -I dtp), $n1->conninfo);
$n1->sql(<<'SQL');
ALTER TABLE pgbench_accounts ADD note text;
INSERT INTO pgbench_branches VALUES (1, 0);
INSERT INTO pgbench_tellers SELECT g, 1, 0 FROM generate_series(1, 10) g;
INSERT INTO pgbench_accounts SELECT g, 1, 0, '' FROM generate_series(1, 20000) g;
DELETE FROM pgbench_accounts WHERE aid % 2 = 0;
SQL
$c->await_equal;

my $size = q{SELECT pg_total_relation_size('pgbench_accounts')};
my $learner_waits = q{SELECT count(*) = 1 FROM pg_stat_activity WHERE backend_type = 'paxos learner' AND wait_event = 'relation'};

# The statement gets the table, and then waits for its TOAST table.  Returns a function that lets it end, and tests that it succeeds.
sub begin_rebuild
{
	my ($n, $statement) = @_;
	my $reader = $n->session;
	my $toast = $n->sql(q{SELECT reltoastrelid::regclass FROM pg_class WHERE relname = 'pgbench_accounts'});
	$reader->query("BEGIN; SELECT count(*) FROM $toast");
	my $run = $n->start_sql($statement, name => 'rebuild');
	$n->poll_sql("SELECT count(*) = 1 FROM pg_stat_activity WHERE application_name = 'rebuild' AND $reader->{pid} = ANY (pg_blocking_pids(pid))");
	return sub {
		$reader->close;
		my $r = $n->finish_sql($run);
		return ok($r->{ok}, "node $n->{number}: $statement") || diag($r->{err});
	};
}

# On a busy machine any node could become unfit, unless a majority needs it.
sub set_lag_timeout
{
	my ($value) = @_;
	$_->sql("ALTER SYSTEM SET paxos.lag_timeout = '$value'; SELECT pg_reload_conf()") for $c->nodes;
	return;
}

sub undrain
{
	my ($n) = @_;
	$n->sql('SELECT paxos_undrain()');
	$c->await_equal;
	$_->poll_sql('SELECT count(*) = 0 FROM paxos.alarms') for $c->nodes;
	return;
}

sub compact
{
	my ($n, $statement) = @_;
	my @others = grep { $_ != $n } $c->nodes;
	my $before = $n->sql($size);
	$n->sql('SELECT paxos_drain()');
	my @load = map { start($_, $pgbench, qw(-n -c 2 -R 40 -T 300), $_->conninfo) } @others;
	my $commit_more = sub {
		my $count = $others[0]->sql('SELECT count(*) FROM pgbench_history');
		$others[0]->poll_sql("SELECT count(*) > $count + 20 FROM pgbench_history");
	};
	$commit_more->();

	my $finish = begin_rebuild($n, $statement);
	$n->poll_sql($learner_waits);
	set_lag_timeout('500ms');
	$others[0]->poll_sql(q{SELECT count(*) > 0 FROM paxos.alarms WHERE alarm = 'member unfit'});
	$commit_more->();
	is($n->sql('SELECT stuck FROM paxos.status'), 'f', "node $n->{number} is unfit but not stuck, and the others commit");
	is($n->sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'held up'}), 0, '... and no alarm advises ending the statement');
	$finish->();
	set_lag_timeout(0);
	cmp_ok($n->sql($size), '<', $before, '... which has freed space');

	# That is how pgbench learns that its time is over.
	kill 'ALRM', map { $_->{pid} } @load;
	for my $ended (map { [ ends($_) ] } @load)
	{
		ok($ended->[0] && $ended->[1] =~ /failed transactions: 0 /, '... without an error in TPC-B') or diag($ended->[1]);
	}
	return undrain($n);
}

compact($n1, 'VACUUM (FULL, ANALYZE)');
compact($n2, 'CLUSTER pgbench_accounts USING pgbench_accounts_pkey');
compact($n3, 'REINDEX TABLE pgbench_accounts; REINDEX TABLE pgbench_branches');
is( $c->same_everywhere(
		'SELECT sum(delta) = (SELECT sum(bbalance) FROM pgbench_branches),
			sum(delta) FILTER (WHERE aid IN (SELECT aid FROM pgbench_accounts)) = (SELECT sum(abalance) FROM pgbench_accounts) FROM pgbench_history',
		'the nodes are equal'),
	't|t',
	'no change is lost');

# ---- a node that does not lag stays fit, and must not hold up a table lock ----
$n1->sql('SELECT paxos_drain()');
my $finish = begin_rebuild($n1, 'VACUUM FULL pgbench_accounts');
ok($n2->try(q{SET lock_timeout = '30s'; BEGIN; LOCK pgbench_accounts; COMMIT})->{ok}, 'another node locks the table meanwhile');
is($n2->sql('WITH u AS (UPDATE pgbench_accounts SET note = md5(aid::text) RETURNING 1) SELECT count(*) FROM u'), 10000, 'commits a large transaction');
set_lag_timeout('500ms');
ok($n2->try(q{SET lock_timeout = '30s'; ALTER TABLE pgbench_accounts ADD more int})->{ok}, 'and alters it');
$finish->();
set_lag_timeout(0);
$c->await_equal;

# ---- a node that is undrained too early serves its clients correctly ----
undrain($n1);
$n1->sql('SELECT paxos_drain()');
$finish = begin_rebuild($n1, 'VACUUM FULL pgbench_accounts');
$n1->sql('SELECT paxos_undrain()');
my $s = $n1->session;
$s->query('BEGIN; SELECT count(*) FROM pgbench_tellers');
like($n2->try('BEGIN; LOCK pgbench_tellers NOWAIT; COMMIT')->{err}, qr/could not obtain lock/, 'table locks meet its sessions again');
$s->close;
$n2->sql('UPDATE pgbench_accounts SET more = 1 WHERE aid = 1; UPDATE pgbench_branches SET bbalance = 5');
like($n1->try(q{SET statement_timeout = '500ms'; TABLE pgbench_branches})->{err}, qr/statement timeout/, 'a read waits for what the node has not applied');
$n1->poll_sql(q{SELECT count(*) = 1 FROM paxos.alarms WHERE alarm = 'held up'});
$finish->();
$c->await_equal;
$n1->sql('SELECT paxos_drain()');

# ---- the learner waits for nothing else ----
$s = $n1->session;
$s->query('REINDEX TABLE pgbench_tellers');
$c->await_equal;
$s->query('BEGIN; SELECT count(*) FROM pgbench_tellers');
$n2->sql('SET paxos.row_locks = local; TRUNCATE pgbench_tellers');
is($n1->sql_after_barrier('SELECT count(*) FROM pgbench_tellers'), 0, "a session's next transaction yields as usual");
$s->close;

$s = $n1->session;
$s->query(q{BEGIN; REINDEX TABLE pgbench_branches; INSERT INTO pgbench_tellers VALUES (1, 1, 0)});
$n2->sql('UPDATE pgbench_branches SET bbalance = 7');
is($n1->sql_after_barrier('SELECT bbalance FROM pgbench_branches'), 7, 'and so does a transaction that needs the learner to commit');
$s->close;

$s = $n1->session;
$s->query('BEGIN; REINDEX TABLE pgbench_branches');
$n2->sql('BEGIN; INSERT INTO pgbench_tellers VALUES (2, 1, 0); UPDATE pgbench_branches SET bbalance = 8; COMMIT');
$n1->poll_sql($learner_waits);
like($s->query('REINDEX TABLE pgbench_tellers'), qr/ERROR/, 'a rebuild that waits for the learner fails');
$s->close;
is($n1->sql_after_barrier('SELECT bbalance FROM pgbench_branches'), 8, '... and the learner goes on');
undrain($n1);

done_testing;
