# NOTIFY beside a change of consensus tables: while the set is on its way nobody else's NOTIFY waits for
# it, and the learner does not wait for a NOTIFY that hangs.
use strict;
use warnings;
use PaxosCluster;
use PaxosWire;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql("CREATE TABLE c (id int PRIMARY KEY, v int) USING paxos");
$n1->sql("INSERT INTO c SELECT g, 0 FROM generate_series(1, 9) g");
$n1->sql("CREATE DATABASE other");
$c->await_equal;

my $ear = $n1->session;
$ear->query("LISTEN x");
is($n1->sql("BEGIN; UPDATE c SET v = 1 WHERE id = 1; NOTIFY x, 'one'; COMMIT"), '', 'a transaction that notifies');
like($ear->query("SELECT 1"), qr/notification "x" with payload "one"/, '... is heard');

# ---- one that holds PostgreSQL's lock for ever, begun while the set was on its way ----------------------
$n1->sql("CREATE TABLE here (id int)");
$n1->conf("synchronous_standby_names = 'nobody'");
$n1->reload;
$n1->poll_sql("SHOW synchronous_standby_names", 'nobody');
my ($s, $dead) = ($n1->session, $n1->session);
$s->query("SET synchronous_commit = local");
my $applied = $n1->sql("SELECT applied FROM paxos.status");
$n1->held_back(sub {
	$s->ask("BEGIN; UPDATE c SET v = 2 WHERE id = 2; NOTIFY x, 'two'; COMMIT");
	$n1->await_commands($applied);
	$dead->ask("SET synchronous_commit = on; BEGIN; INSERT INTO here VALUES (1); NOTIFY x, 'dead'; COMMIT");
	$n1->poll_sql("SELECT wait_event = 'SyncRep' FROM pg_stat_activity WHERE pid = $dead->{pid}");
});
my $said = $s->answer;
like($said, qr/40003: .*could not obtain the lock of NOTIFY/, 'who meets it in the turn is told that the outcome is unknown');
like($said, qr/DETAIL: .*take effect/, '... and what is known of it');
is($n1->sql_after_barrier("SELECT v FROM c WHERE id = 2"), 2, 'the change is there');
is($n1->sql("UPDATE c SET v = 3 WHERE id = 3 RETURNING v"), 3, 'and the node goes on');
$n1->conf("synchronous_standby_names = ''");
$n1->reload;
is($dead->answer, '', 'who waited for the standby');
is($c->same_everywhere("SELECT string_agg(v::text, ' ' ORDER BY id) FROM c", 'rows'), '1 2 3 0 0 0 0 0 0', 'everywhere');

# A statement of its own has its turn in a subtransaction (writeset/repeat.c), and any failure there must end both.
$n1->conf("synchronous_standby_names = 'nobody'");
$n1->reload;
$n1->poll_sql("SHOW synchronous_standby_names", 'nobody');
my $lone = PaxosWire->new($n1, synchronous_commit => 'local');
$lone->simple("UPDATE c SET v = 0 WHERE id + 0 = 9");    # the first one waits for the learner
$applied = $n1->sql("SELECT applied FROM paxos.status");
$n1->held_back(sub {
	$lone->say(PaxosWire::message('Q', "UPDATE c SET v = 9 WHERE id + 0 = 9 RETURNING pg_notify('x', 'nine')\0"));
	$n1->await_commands($applied);
	$dead->ask("BEGIN; INSERT INTO here VALUES (2); NOTIFY x, 'dead'; COMMIT");
	$n1->poll_sql("SELECT wait_event = 'SyncRep' FROM pg_stat_activity WHERE pid = $dead->{pid}");
});
is(join(' ', ($lone->until_ready)[ -2, -1 ]), 'ERROR 40003 I', 'a statement of its own is told the same, and leaves no transaction');
is($n1->sql_after_barrier("SELECT v FROM c WHERE id = 9"), 9, 'its change is there');
is(eval { join ' ', $lone->simple('SHOW synchronous_commit') }, 'row local SHOW I', 'and its session is as before');
$n1->conf("synchronous_standby_names = ''");
$n1->reload;
$dead->answer;

# ---- without a majority -----------------------------------------------------------------------------------
$s->query("BEGIN; UPDATE c SET v = 4 WHERE id = 4; NOTIFY x, 'four'");
$_->sigstop for $n2, $n3;
$s->ask('COMMIT');
$n1->poll_sql("SELECT wait_event_type = 'Extension' AND query LIKE 'COMMIT%' FROM pg_stat_activity WHERE pid = $s->{pid}");
# (statement_timeout ends before the commit.)
my $r = $n1->try("SET lock_timeout = '1s'; NOTIFY b", database => 'other');
ok($r->{ok}, 'a NOTIFY in another database does not wait for the majority') or diag($r->{err});
ok($n1->try("SET lock_timeout = '1s'; SET paxos.notify = off; NOTIFY b")->{ok}, '... nor one that stays on its node');
ok(!$s->answered, '... for which the transaction waits still');
$_->sigcont for $n2, $n3;
is($s->answer, '', 'it is committed when there is one');
$n1->poll_sql("SELECT v = 4 FROM c WHERE id = 4");
like($ear->query("SELECT 1"), qr/payload "four"/, '... and heard');
$_->close for $s, $dead, $ear;
$c->await_equal;
done_testing;
