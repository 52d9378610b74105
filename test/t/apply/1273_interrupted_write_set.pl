# An operator can interrupt a write set in a parallel apply worker, and on its origin if the session has gone.
use strict;
use warnings;
use PaxosCluster;
use PaxosFailing qw(failing_cluster inject cure await_free);
use Test::More;

my $c = failing_cluster(nodes => 3, conf => "paxos.watchdog_timeout = 500ms\npaxos.statement_timeout = 0\n");
my @all = my ($n1, $n2, $n3) = $c->nodes;
my $alarm = q{FROM paxos.alarms WHERE alarm = 'held up'};
$n1->sql('CREATE INDEX ON t (id) WHERE md5(v) IS NULL');

# The first write set of a cluster is proposed twice, which needs its session.
$n1->sql(q{BEGIN; UPDATE t SET v = 'z'; COMMIT});
$c->await_followers;
$c->await_equal;

# ---- its session has gone, so that the origin's learner applies it ----
my $learner = $n1->worker_pid('learner');
my $writer = $n1->session;
my $pid = $writer->query('SELECT pg_backend_pid()');
$writer->query(q{BEGIN; INSERT INTO t VALUES (4, 'd')});
inject('sleep', @all);
PaxosCluster::stand_still($learner);
$writer->ask('COMMIT');
$_->poll_sql("SELECT count(slot) $alarm", 1) for $n2, $n3;
$n1->sql("SELECT pg_terminate_backend($pid, 60000)");
kill 'CONT', $learner;
$n1->poll_sql("SELECT count(slot) $alarm", 1);
is($n2->try("SELECT paxos_fail_command(slot) $alarm")->{err}, '', 'a write set that its origin has not committed is failed');
await_free(@all);
is($c->same_everywhere('SELECT count(*) FROM t', 'the nodes are equal'), 3, '... and it has had no effect');
cure(@all);
$_->poll_sql("SELECT count(*) $alarm", 0) for @all;

# ---- a parallel apply worker has it ----
inject('sleep', $n2);
$n1->sql(q{SET paxos.parallel_apply_threshold = 0; INSERT INTO t SELECT i, repeat('x', 1000) FROM generate_series(10, 2009) i});
$n2->poll_sql("SELECT count(slot) $alarm", 1);
is($n2->sql(q{SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'paxos parallel apply'}), 1, 'a parallel apply worker is held up');
$n2->fails("SELECT paxos_fail_command(slot) $alarm", '55000', qr/has applied/, 'a committed write set cannot be failed');
$n2->sql('SELECT paxos_resync()');
cure($n2);
await_free($n2);
is($c->same_everywhere('SELECT count(*) FROM t', 'after paxos_resync(), the nodes are equal'), 2003, '... and have the rows');

done_testing();
