# A majority of the members is gone for good: a survivor goes on alone as a new
# cluster, when told to; old members that come back quarantine themselves.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql("CREATE TABLE t (id int PRIMARY KEY, v int) USING paxos");
$n1->sql("SELECT paxos_upsert('t', jsonb_build_object('id', g, 'v', g)) FROM generate_series(1, 20) g");
$n1->sql("SELECT paxos_record_changes('t', '1 day')");
$n1->sql("CREATE TABLE event (id bigint PRIMARY KEY DEFAULT paxos_position()) USING paxos; INSERT INTO event DEFAULT VALUES");
my $token = $n1->sql(q{SELECT paxos_lock('job')});
$c->await_equal;
my $position = $n1->sql('SELECT paxos_snapshot_position()');
my $cluster = $n1->sql("SELECT cluster_id FROM paxos.status");
$n1->kill9;
$n2->kill9;
like($n3->try("SET paxos.statement_timeout = '1s'; SELECT paxos_kv_put('k', '1')")->{sqlstate}, qr/^(57P03|40003)$/, 'without a majority nothing is decided');
$n3->poll_sql("SELECT applied = chosen FROM paxos.status");
my $slot = $n3->sql("SELECT applied FROM paxos.status");
$n3->fails("SELECT paxos_recover_from_majority_loss()", '55000', qr/may lack committed writes/, 'said first');
like($n3->try("SELECT paxos_recover_from_majority_loss()")->{err}, qr/slots up to $slot are applied/, 'and what would be kept');
is($n3->sql("SELECT cluster_id FROM paxos.status"), $cluster, 'nothing has changed');
$n3->poll_sql("SELECT state = 'member' FROM paxos.status");
my $r = $n3->try("SELECT cluster <> '$cluster', applied FROM paxos_recover_from_majority_loss(true)");
ok($r->{ok}, 'then done') or diag $r->{err};
is($r->{out}, "t|$slot", 'a new cluster from the slot applied');
like($r->{err}, qr/cluster of its own/, 'with a warning');
$n3->poll_sql("SELECT ready FROM paxos.status");
is($n3->sql("SELECT count(*), sum(v) FROM t"), '20|210', 'all rows are there');
is($n3->sql("SELECT applied FROM paxos_upsert('t', '{\"id\": 21, \"v\": 0}')"), 't', 'and it is written');
is($n3->sql("SELECT count(*) FROM paxos.members"), 1, 'one member');
$n3->fails("SELECT paxos_changes('t', $position)", '72000', qr/are no longer available/, 'who follows a table begins anew, for he may have seen what is lost');
$n3->sql('INSERT INTO event DEFAULT VALUES');
is($n3->sql("SELECT max(id) > $position + 2 ^ 47 FROM event"), 't', 'positions are given once');
my $now = $n3->sql('SELECT paxos_snapshot_position()');
is($n3->sql("SELECT paxos_wait('event', $position) >= $now"), 't', 'and whoever waits from an old one does not sleep');
# Without the leap (admin/recover.c) a store outside would refuse the new holder's token.  Without taking it into
# account (feed/position.c) a fence would think of every snapshot that it is too old.
my $holder = $n3->session;
my $new_token = $holder->query(q{SELECT paxos_lock('job')});
cmp_ok($new_token, '>', $token + 2**47, 'tokens of locks have grown by more than can be lost');
is($holder->query("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM t; SET LOCAL paxos.fence = $new_token;
	UPDATE t SET v = 1 WHERE id = 21 RETURNING v; COMMIT"), "21\n1", 'and serve as fences');
$holder->close;
$n3->restart;
is($n3->sql_after_barrier("SELECT count(*) FROM t"), 21, 'after a restart too');

# The old majority returns.
$_->start for $n1, $n2;
$_->poll_sql('SELECT state FROM paxos.status', 'fenced') for $n1, $n2;
$n1->fails("SELECT paxos_kv_put('old', '1')", '55000', qr/quarantined/, 'the old cluster accepts no write');

# They leave it, and are added to the new one.
for my $n ($n1, $n2)
{
	$n->sql("SELECT paxos_leave_cluster(true)");
	my $added = $n3->try("SELECT paxos_add_member('" . $n->member_conninfo . "')");
	ok($added->{ok}, 'one of them is added') or diag $added->{err};
}
$n3->poll_sql("SELECT voters = 3 FROM paxos.status");
$c->same_everywhere("SELECT count(*), sum(v) FROM t", 'three equal nodes again');
is($n2->sql("SELECT string_agg(op, '') FROM paxos_changes('t', $now)"), 'UP', 'with the same positions');
is($n1->sql("SELECT string_agg(node_id::text, ' ' ORDER BY node_id) FROM paxos.members"), '3 4 5', 'under new numbers');
is($n2->sql("SELECT applied FROM paxos_kv_put('k', '2')"), 't', 'that write');

done_testing;
