# A node without a learner, or with one that dies again and again at one slot, or without a
# proposer: it says so, and does not lead (proposer/core_events.c, learner/learner.c).  And a database
# of locale C, where no library orders text.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "max_prepared_transactions = 2\n");
my $leader = $c->await_followers;
my ($n, $other) = grep { $_ != $leader } $c->nodes;
my $alarms = "SELECT string_agg(concat_ws('|', alarm, slot, detail), E'\\n' ORDER BY alarm) FROM paxos.alarms";

# ---- it dies at one slot ---------------------------------------------------------------------
$n->stop;	# while it can be asked, the statement is refused
$_->sql("CREATE ROLE keeper; GRANT ALL ON SCHEMA public TO keeper") for $leader, $other;
$leader->sql("SET ROLE keeper; CREATE TABLE kept (id int PRIMARY KEY) USING paxos");
$n->start;
my $pid = 0;
for my $life (1 .. 3)
{
	my $next = "SELECT pid FROM pg_stat_activity WHERE backend_type = 'paxos learner' AND pid <> $pid AND (SELECT stuck FROM paxos.status)";
	$pid = PaxosCluster::poll("learner $life stands before the slot", sub { $n->sql($next) });
	is($n->sql("SELECT count(*) FROM paxos.alarms WHERE alarm = 'no learner'"), 0, "no alarm yet, in life $life");
	$n->sql("SELECT pg_terminate_backend($pid)");
}
my $slot = $n->sql("SELECT applied + 1 FROM paxos.status");
$n->poll_sql("SELECT count(*) FROM paxos.alarms WHERE alarm = 'no learner' AND slot = $slot", 1);
like($n->sql($alarms), qr/^no learner\|$slot\|.* has ended 3 times before it had applied slot $slot$/m, 'a learner that ends again and again at one slot: the alarm names it');
$n->sql("CREATE ROLE keeper; GRANT ALL ON SCHEMA public TO keeper");
$n->poll_sql("SELECT count(*) FROM paxos.alarms", 0);
cmp_ok($n->sql("SELECT applied FROM paxos.status"), '>=', $slot, 'and is over when the slot has been applied');

# ---- it begins and gets no further ------------------------------------------------------------
my $in_the_way = $leader->session;
$in_the_way->query("BEGIN; LOCK TABLE paxos.node");
$leader->sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'paxos learner'");
$leader->poll_sql("SELECT count(*) FROM paxos.alarms WHERE alarm = 'no learner' AND slot IS NULL", 1);
pass('a leader that applies nothing for some seconds has the alarm');
my $was = $leader;
is($other->sql("SELECT applied FROM paxos_kv_put('room', '1')"), 't', 'the others write');
$leader = $c->await_leader(except => $was);
pass('and when they have applied more, it makes room for one of them');
sub offer
{
	my ($to) = @_;
	my $from = $c->await_leader(except => $to);
	my $stood = $to->sql("SELECT elections_started FROM paxos.stats");
	my $r = $from->try("SET paxos.statement_timeout = '3s'; SELECT paxos_transfer_leadership('" . $to->id . "')");
	is($r->{sqlstate}, '57P03', 'leadership is offered to it, and not taken') or diag("$r->{out} $r->{err}");
	is($to->sql("SELECT elections_started FROM paxos.stats"), $stood, 'it does not even stand');
}
offer($was);
$in_the_way->query("COMMIT");
$was->poll_sql("SELECT count(*) FROM paxos.alarms", 0);
is($leader->sql("SELECT paxos_transfer_leadership('" . $was->id . "')"), $was->id, 'with a learner it leads again');
$leader = $c->await_followers;

# ---- there is room for one process ---------------------------------------------------------------
$n = (grep { $_ != $leader } $c->nodes)[0];
$n->sql("SET allow_system_table_mods = on; UPDATE pg_database SET datcollversion = '2.0' WHERE datname = 'postgres'");
$n->conf("max_worker_processes = 2");	# PostgreSQL's own launcher takes the other
$n->restart;
$n->poll_sql("SELECT string_agg(alarm, ', ' ORDER BY alarm) FROM paxos.alarms", 'no keeper, no proposer');
like($n->sql("SELECT hint FROM paxos.alarms"), qr/max_worker_processes/, 'a node without a proposer says what may be the reason');
$leader->sql("SELECT paxos_kv_put('room', '2')");
$n->poll_sql("SET paxos.read_consistency = local; SELECT value FROM paxos.kv WHERE key = 'room'", 2);
pass('and it follows the others');
offer($n);
$n->conf("max_worker_processes = 8");
$n->restart;
$n->poll_sql("SELECT learner_running AND role = 'follower' FROM paxos.status");
$n->poll_sql("SELECT count(*) FROM paxos.alarms", 0);
pass('with more room all is well; and with locale C a version says nothing');
$c->same_everywhere("SELECT * FROM paxos.kv", 'the same everywhere');

# ---- they have not read yet who the node is ----------------------------------------------------------
# For there is a lock in the way that outlives the restart.
$n->sql("BEGIN; LOCK TABLE paxos.node IN ACCESS EXCLUSIVE MODE; PREPARE TRANSACTION 'held'");
$n->restart;
my $first = $n->start_sql("SELECT applied FROM paxos_kv_put('first', '1')", name => 'first');
$n->poll_sql("SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE application_name = 'first'");
is($n->sql("SELECT state FROM paxos.status"), 'starting', 'who comes first to a server that has just started waits');
$n->sql("COMMIT PREPARED 'held'");
is($n->finish_sql($first)->{out}, 't', 'and writes');
done_testing;
