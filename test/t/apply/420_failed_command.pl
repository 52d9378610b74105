# A command that no member can apply becomes a failed command, without an operator.
use strict;
use warnings;
use PaxosCluster;
use PaxosFailing qw(failing_cluster inject cure poison await_promise await_stuck await_free);
use Test::More;

my $c = failing_cluster(nodes => 3);
my @all = my ($n1, $n2, $n3) = $c->nodes;
my $rows = "SELECT string_agg(id || v, ' ' ORDER BY id) FROM t";
my $before = $n1->sql($rows);

# ---- keyed statements, DDL, request ids ----
inject('54001', @all);
my $r = $n2->fails(poison(), '54001', qr/injected failure/, 'the client gets the error');
like($r->{detail}, qr/No member of the cluster could apply/, 'and is told that it had no effect');
is($c->same_everywhere($rows, 'the tables are equal'), $before, 'and unchanged');
for my $n (@all)
{
	like($n->sql('SELECT alarm, detail FROM paxos.alarms'),
		qr/\Acommand failed\|command 0 of slot \d+ failed with SQLSTATE 54001[^\n]*\z/, 'one alarm remains');
	like($n->log_since(0), qr/because no member could apply it\n.*DETAIL: .*injected failure/, 'and a log line');
}
is($n3->sql("UPDATE t SET v = 'b' WHERE id = 2 RETURNING v"), 'b', 'writes go on');

$n1->fails('CREATE INDEX t_md5 ON t (md5(v))', '54001', qr/injected failure/, 'DDL fails in the same way');
is($c->same_everywhere("SELECT to_regclass('t_md5') IS NULL", 'on all nodes'), 't', 'and leaves nothing');

cure(@all);
$n1->sql('CREATE TABLE checked (id int PRIMARY KEY, v text CHECK (md5(v) IS NOT NULL)) USING paxos');
$c->await_equal;
inject('54001', @all);
my $id = '7f3a6f0e-1111-4222-8333-444455556666';
my $call = qq{SELECT paxos_upsert('checked', '{"id": 1, "v": "x"}', request_id => '$id')};
$n1->fails($call, '54001', qr/injected failure/, 'a call with a request id fails');
$c->await_equal;
cure(@all);
$n2->fails($call, '54001', qr/injected failure/, 'its retry gets the same result, although it would succeed now');
is($n3->sql("SELECT outcome FROM paxos_outcome('$id')"), 'failed', 'and paxos_outcome() knows it');

inject('54001', $n1, $n2);
inject('39000', $n3);
$n1->fails(poison(), 'XX000', qr/injected failure/, 'different errors make one result');
$c->same_everywhere($rows, 'with equal digests');

for my $sqlstate (qw(55000 55006 08P01))
{
	inject($sqlstate, @all);
	$n1->fails(poison(), $sqlstate, qr/injected failure/, "PostgreSQL's $sqlstate is no trouble of the machine");
	$c->await_equal;
}

# ---- the other commands of the slot ----
inject('54001', @all);
my $leader = $c->await_leader;
my ($follower) = grep { $_ != $leader } @all;
my @sessions = map { $follower->session } 1 .. 4;
$_->query('SET paxos.row_locks = local') for @sessions;    # or those of one row would take turns
my @statements = ("UPDATE t SET v = v || '+' WHERE id = 2", poison(), poison(), "UPDATE t SET v = v || '+' WHERE id = 3");
my $from = $c->await_equal;
my $proposer = $follower->worker_pid('proposer');
PaxosCluster::stand_still($proposer);
for my $i (0 .. $#statements)
{
	$sessions[$i]->ask($statements[$i]);
	$follower->poll_sql("SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $sessions[$i]{pid}");
}
kill 'CONT', $proposer;
is(join(' ', map { $_->answer =~ /ERROR:  (\w+)/ ? $1 : 'ok' } @sessions), 'ok 54001 54001 ok', 'two of four commands fail');
$_->close for @sessions;
cmp_ok($follower->sql("SELECT max(commands) FROM paxos.log WHERE slot > $from"), '>=', 4, 'which shared a slot');
is($c->same_everywhere($rows, 'the tables are equal'), '1a 2b+ 3c+', 'the others took effect once');

# ---- troubles of the machine are waited out ----
inject('53100', @all);
my $waiting = $n1->start_sql(poison());
await_stuck(@all);
$n2->fails("UPDATE t SET v = 'no' WHERE id = 2", '57P03', qr/node that is stuck.*injected failure/s,
	'a stuck node refuses a keyed write, and says why');
$n2->fails("SET paxos.read_consistency = local; BEGIN; UPDATE t SET v = 'no' WHERE id > 1; COMMIT", '57P03', qr/node that is stuck/,
	'and a transaction');
$n2->fails("SET paxos.statement_timeout = 100; SELECT paxos_barrier()", '57P03', qr/injected failure|not confirmed/,
	'a read that has to wait ends, too');
cure(@all);
ok($n1->finish_sql($waiting)->{ok}, 'a full disk on all nodes is waited out');
await_free(@all);
like($c->same_everywhere($rows, 'the tables are equal'), qr/^1[0-9a-f]{32} 2b\+ 3c\+$/, 'the command took effect, and no refused write did');

# ---- one node has promised, and the others succeed ----
inject('54001', $n3);
cure($n1, $n2);
my @learners = map { $_->worker_pid('learner') } $n1, $n2;
PaxosCluster::stand_still($_) for @learners;
$waiting = $n3->start_sql(poison());
await_promise($n3);
kill 'CONT', @learners;
PaxosCluster::poll('the promise is released', sub { $n3->log_since(0) =~ /which another member has applied/ });
cure($n3);
ok($n3->finish_sql($waiting)->{ok}, 'the promise is released, and the command succeeds');
$c->same_everywhere($rows, 'on all nodes');
is($n3->sql('SELECT state FROM paxos.snapshot_progress'), 'none', 'without a snapshot');

# ---- a write set that its origin has committed ----
$n1->sql('CREATE TABLE indexed (id int PRIMARY KEY, v text) USING paxos');
$n1->sql('CREATE INDEX ON indexed (md5(v))');
$c->await_equal;
inject('54001', @all);
$n1->sql("BEGIN; INSERT INTO indexed VALUES (1, 'committed'); COMMIT");
my $slot = await_stuck($n2, $n3);
$n2->fails("SELECT paxos_fail_command($slot)", '55000', qr/that node 1 has applied/, 'not even an operator skips it');
$_->poll_sql("SELECT state <> 'none' FROM paxos.snapshot_progress") for $n2, $n3;
pass('nodes that keep failing turn to a snapshot');
cure(@all);
await_free(@all);
is($c->same_everywhere('SELECT v FROM indexed', 'the tables are equal'), 'committed', 'and have the row');

done_testing();
