# Two builds in one cluster: a rolling upgrade under load, a node that goes back to
# the old build, one that is two versions ahead (src/base/version.c).
#
# Fails without each of these:
#	the version in use is what all members speak
#	a command of a newer format stops the learner, and is not malformed
#	what members spoke is read from the table at a start
#	messages to a member are of what both speak
#	what a member said last counts, not the highest
#	write sets ask for the version in use
#	a version out of range is refused
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $next = $ENV{PAXOS_NEXT_BINDIR} or die "PAXOS_NEXT_BINDIR is not set (run scripts/test)\n";
my $after_next = $ENV{PAXOS_AFTER_NEXT_BINDIR};

# Protocol versions: of the previous release, of this build, and of the next two.
my ($v0, $v1, $v2, $v3) = map { $PaxosCluster::PROTOCOL + $_ } -1 .. 2;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
$c->load_table;
$c->prepare_counts(3);

# The format version of the newest command: behind the headers of value, batch, and command.
sub newest_format
{
	my ($n) = @_;
	$n->await_log_table;
	return $n->sql("SELECT get_byte(value, 56) FROM paxos.log_entry WHERE length(value) > 56 AND get_byte(value, 1) = 2 AND get_byte(value, 22) > 0 ORDER BY slot DESC LIMIT 1");
}

# A write of this node that is the newest command anywhere while nobody else writes.
my $writes = 0;
sub write_through
{
	my ($n) = @_;
	$writes++;
	return $n->sql("SELECT applied FROM paxos_kv_put('w$writes', '$writes')");
}

is($_->sql("SELECT protocol_version, protocol_speaks FROM paxos.status"), "$v1|$v1", 'node ' . $_->id . " begins with version $v1") for $c->nodes;

# ---- one after the other, under load ---------------------------------------------------
my $rows = $c->start_load(statement => $PaxosCluster::LOAD_INSERT, clients => 1);
my $counts = $c->start_load(statement => $PaxosCluster::LOAD_COUNT, clients => 1);
for my $n ($c->nodes)
{
	my $id = $n->id;
	$c->await_acknowledged($rows, 5, PaxosCluster::now());
	is($n->sql("SELECT protocol_version FROM paxos.status"), $v1, "node $id, before it is upgraded: version $v1 is in use");
	$n->restart_with($next);
	my $t = PaxosCluster::now();
	is($n->sql("SELECT extversion FROM pg_extension WHERE extname = 'paxos_ext'"), $PaxosCluster::EXTENSION, "node $id: a newer library, the older script");
	write_through($n);
	cmp_ok($n->sql("SELECT count(*) FROM paxos.members m, paxos.stats"), '==', 3, "node $id: its views work");

	# its workers go on where they are
	my $oid = $n->sql("SELECT 'paxos.log_entry'::regclass::oid");
	my @workers = map { $n->worker_pid($_) } qw(proposer learner);
	$n->sql("ALTER EXTENSION paxos_ext UPDATE");
	is($n->sql("SELECT extversion FROM pg_extension WHERE extname = 'paxos_ext'"), $PaxosCluster::NEXT_EXTENSIONS[0], "node $id: the script is updated");
	write_through($n);
	is($n->sql("SELECT 'paxos.log_entry'::regclass::oid"), $oid, "node $id: the log stays the same table");
	is(join(' ', map { $n->worker_pid($_) } qw(proposer learner)), "@workers", "node $id: workers went on");

	$n->sql("CREATE TABLE made_on_$id (id int PRIMARY KEY) USING paxos");
	write_through($_) for $c->nodes;
	my $key = "w$writes";
	is($_->sql_after_barrier("SELECT value FROM paxos.kv WHERE key = '$key'"), $writes, "node " . $_->id . " reads what was written last") for $c->nodes;
	$c->await_acknowledged($rows, 5, $t);
	$n->poll_sql("SELECT count(*) = 3 FROM paxos.members WHERE connected AND protocol_speaks = CASE WHEN node_id <= $id THEN $v2 ELSE $v1 END");
}
my $r1 = $c->finish_load($rows);
my $r2 = $c->finish_load($counts);
$c->check_inserts($r1, 'rows');
$c->check_counts($r2, 'counters');

# ---- all are upgraded: the new format is used -----------------------------------------
$_->poll_sql("SELECT protocol_version = $v2 FROM paxos.status") for $c->nodes;
$_->poll_sql("SELECT count(*) = 2 FROM paxos.member_memory WHERE version = $v2") for $c->nodes;
pass('the new version is in use on all nodes, by itself');
write_through($n2);
is(newest_format($n2), $v2, 'commands are written in the new format');
$c->await_equal;

# Whoever is away counts as what it spoke last, and that outlives a restart.
$n3->stop;
$n1->restart_with($next);
is($n1->sql("SELECT protocol_version FROM paxos.status"), $v2, 'a member that is away is remembered');
write_through($n1);

# ---- back to the old build ---------------------------------------------------------------
my $applied = $n1->sql("SELECT applied FROM paxos.status");
$n3->run_build(undef);
$n3->start;
$n3->poll_sql("SELECT count(*) = 1 FROM paxos.alarms WHERE alarm = 'stuck' AND detail ~ 'format version $v2.*up to $v1.*install a newer version'");
pass('a node that cannot read a command does not apply it, and says what to do');
cmp_ok($n3->sql("SELECT applied FROM paxos.status"), '<', $applied, 'nor does it skip the slot');
$_->poll_sql("SELECT protocol_version = $v1 FROM paxos.status") for $n1, $n2;
write_through($n1);
is(newest_format($n1), $v1, 'the others write what it can read from then on');
$n3->stop;
$n3->run_build($next);
$n3->start;
$_->poll_sql("SELECT protocol_version = $v2 FROM paxos.status") for $c->nodes;
$c->await_equal;
$n3->poll_sql("SELECT count(*) = 0 FROM paxos.alarms");

# ---- two versions apart ------------------------------------------------------------------
my $mark1 = $n1->log_size;
$n1->stop;
$n1->run_build(undef);
$n3->restart_with($after_next);
$n1->start;
$n3->sql("ALTER EXTENSION paxos_ext UPDATE");
is($n3->sql("SELECT extversion FROM pg_extension WHERE extname = 'paxos_ext'"), $PaxosCluster::NEXT_EXTENSIONS[1], 'node 3 is one version ahead of node 2, and two of node 1');
$n3->poll_sql("SELECT last_error ~ '^incompatible versions.*the peer uses protocol version $v2, but this node supports versions $v0 to $v1' FROM paxos.members WHERE node_id = 1");
like($n1->log_since($mark1), qr/ERROR:  the peer uses protocol version $v2, but this node supports versions $v0 to $v1\n.*HINT:  Install a newer version of paxos_ext on this node/, 'the one left behind refuses, and says what to install');
$n1->poll_sql("SELECT last_error ~ '^incompatible versions.*the peer uses protocol version $v1, but this node supports versions $v2 to $v3' FROM paxos.members WHERE node_id = 3");
pass('and is refused');
write_through($n2);
write_through($n3);
pass('the others go on');
$n1->stop;
$n1->run_build($next);
$n1->start;
$c->same_everywhere("SELECT count(*) FROM paxos.kv", 'all nodes hold the same in the end');
$_->poll_sql("SELECT count(*) = 3 FROM paxos.members WHERE connected") for $c->nodes;
$_->poll_sql("SELECT protocol_version = $v2 FROM paxos.status") for $c->nodes;

# ---- who may join ---------------------------------------------------------------------
my $n4 = $c->add_server;
$n4->start;
$n4->create_extension;
$n1->fails("SELECT paxos_add_member('" . $n4->member_conninfo . "')", '55000', qr/differ in their version of paxos_ext/, 'nobody joins a cluster in the middle of an upgrade');
done_testing;
