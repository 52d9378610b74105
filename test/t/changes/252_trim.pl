# Recorded changes go when they are older than they are kept, on each node by itself.  Who has not read them
# is told so, and misses nothing in silence.
#
# Fails without: the oldest position that is complete (refuse_gone() in feed/read.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('CREATE TABLE item (id int PRIMARY KEY, n int) USING paxos; CREATE TABLE kept (id int PRIMARY KEY) USING paxos');
my $since = $n1->sql("SELECT paxos_record_changes('item', '1 day')");
my $kept = $n1->sql("SELECT paxos_record_changes('kept', '1 day')");
$n1->sql('INSERT INTO item VALUES (1, 1); INSERT INTO kept VALUES (1)');
$n2->sql('BEGIN; INSERT INTO item SELECT i, 1 FROM generate_series(2, 5000) i; COMMIT');
$c->await_equal;
my $position = $n1->sql('SELECT paxos_snapshot_position()');
is($_->sql("SELECT count(*) FROM paxos_changes('item', $since, most => NULL)"), 5001, 'all are kept') for $c->nodes;

# Time is that of the log: somebody has to write.
$n1->sql("SELECT paxos_record_changes('item', '1s')");
for my $n ($c->nodes)
{
	PaxosCluster::poll('changes of node ' . $n->id . ' are deleted', sub {
		$n1->sql(q{SELECT paxos_kv_put('time', '1')});
		return $n->sql("SELECT count(*) FROM paxos.change JOIN paxos.tables USING (table_id) WHERE relid = 'item'::regclass") eq '0';
	});
	$n->fails("SELECT paxos_changes('item', $since)", '72000', qr/are no longer available/, 'who comes too late is told');
	is($n->sql("SELECT count(*) FROM paxos_changes('kept', $kept)"), 2, 'other tables keep theirs');
}
$n1->sql("SELECT paxos_record_changes('item', '1 day')");
$n3->sql('UPDATE item SET n = 2 WHERE id = 1');
$c->await_equal;
is($_->sql("SELECT string_agg(op || coalesce(new ->> 'n', ''), ' ') FROM paxos_changes('item', $position)"), 'U2 P', 'who knew all of it goes on') for $c->nodes;

# Nobody reads them any more.
$n1->sql('DROP TABLE item');
$n1->sql("SELECT paxos_record_changes('kept', NULL)");
$_->poll_sql('SELECT (SELECT count(*) FROM paxos.change) + (SELECT count(*) FROM paxos.recorded)', 0) for $c->nodes;

done_testing;
