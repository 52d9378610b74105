# paxos_health() in every state that a server can be in: what it says is what a write and a read meet
# then, it says so at once, to a role without any privilege, and puts nothing into the log.
#
# Fails without: the mark before each Accept (acceptor/staleness.c), for a node that was idle would
# be called late when the next slot comes; the look at the leader's last word (paxos_leader_heard()),
# for connections through a cut cable stay open.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 4, relay => 1, form => 0, conf => "max_wal_senders = 3\n");
my ($n1, $n2, $n3, $n4) = $c->nodes;
$_->sql("CREATE ROLE probe LOGIN") for $c->nodes;

# As a probe asks.
sub health
{
	my ($n, $arguments, %opt) = @_;
	return $n->sql("SELECT can_write, can_read, why FROM paxos_health(" . ($arguments // '') . ")", user => 'probe', %opt);
}
sub becomes { my ($n, $like, $name) = @_; my $s; PaxosCluster::poll($name, sub { $s = health($n); $s =~ $like }); pass("$name: $s"); return }

# ---- no member yet ------------------------------------------------------------------------------
is(health($n1), 'f|f|This node is not in a cluster.', 'in no cluster');
$n1->sql("SELECT paxos_create_cluster(ARRAY[" . $c->members($n1, $n2, $n3) . "])");
becomes($_, qr/^t\|t\|$/, "node $_->{number} is a member") for $n1, $n2, $n3;
is(health($n4), 'f|f|This node is not in a cluster.', 'a server beside them is not');

# ---- all is well -----------------------------------------------------------------------------------
$n1->sql("CREATE TABLE t (id int PRIMARY KEY) USING paxos");
my $before = $c->await_equal($n1, $n2, $n3);
$n1->sql("DO \$\$ BEGIN FOR i IN 1 .. 1000 LOOP PERFORM * FROM paxos_health(); END LOOP; END \$\$", user => 'probe');
is($c->await_equal($n1, $n2, $n3), $before, 'a thousand questions leave nothing in the log');
my $ms = $n2->sql("SELECT clock_timestamp() AS t \\gset\nSELECT count(*) FROM generate_series(1, 1000) i, paxos_health() \\g /dev/null\nSELECT extract(epoch FROM clock_timestamp() - :'t') * 1000", user => 'probe');
cmp_ok($ms, '<', 1000, "nor do they ask another node: $ms ms for a thousand");

# A node that has been idle, and then hears of one slot after the other.
my $writes = $n1->start_sql(join "\n", map { "INSERT INTO t VALUES ($_);" } 1 .. 300);
is($n2->sql("DO \$\$ DECLARE h record; BEGIN WHILE (SELECT count(*) FROM t) < 300 LOOP SELECT * INTO h FROM paxos_health(); IF NOT h.can_read THEN RAISE '%', h; END IF; END LOOP; END \$\$; SELECT 'never'"),
	'never', 'a node that keeps up with writes is never called late');
is($n1->finish_sql($writes)->{err}, '', 'all of them were written');

# ---- it does not apply the log -----------------------------------------------------------------------
$n2->held_back(sub {
	$n1->sql("INSERT INTO t VALUES (-1)");
	PaxosCluster::poll('it is late', sub { health($n2, "'100ms'") =~ /^.\|f\|/ });
	like(health($n2, "'100ms'"), qr/^t\|f\|This node is 0 s behind\.$/, 'a moment late: for reads that may not be so old it is not ready');
	is(health($n2, "'1h'"), 't|t|', 'for others it is');
	like($n2->sql("SET paxos.statement_timeout = '1ms'; SELECT can_write, why FROM paxos_health('1h')"), qr/^f\|This node is 0 s behind\.$/, 'a write would hear of its outcome too late');
});
becomes($n2, qr/^t\|t\|$/, 'it has caught up');

# Stuck at a slot: a role is missing here.
$_->sql("CREATE ROLE keeper; GRANT ALL ON SCHEMA public TO keeper") for $n1, $n3;
$n2->stop;
$n1->sql("SET ROLE keeper; CREATE TABLE kept (id int PRIMARY KEY) USING paxos");
$n2->start;
becomes($n2, qr/^f\|.\|This node cannot apply the log: .*pg_read_all_stats/, 'stuck');
$n2->sql("CREATE ROLE keeper; GRANT ALL ON SCHEMA public TO keeper");
becomes($n2, qr/^t\|t\|$/, 'no more');

# ---- no majority --------------------------------------------------------------------------------------
$c->cut([2], [ 1, 3 ]);
becomes($n2, qr/^f\|.\|/, 'cut off, with all connections open');
like($n2->try("SET paxos.statement_timeout = '100ms'; INSERT INTO t VALUES (-2)")->{sqlstate}, qr/^(57P03|40003)$/, 'and a write fails there');
becomes($n2, qr/^f\|f\|/, 'after some seconds its rows are too old');
like(health($n2, 'NULL'), qr/^f\|t\|/, 'unless nothing is');
becomes($n1, qr/^t\|t\|$/, 'the others go on');
$c->heal;
becomes($n2, qr/^t\|t\|$/, 'healed');

# ---- it may not take part ---------------------------------------------------------------------------------
$n3->conf("paxos.allow_fsync_off = off");
$n3->reload;
becomes($n3, qr/^f\|f\|This node is quarantined: /, 'fenced');
$n3->conf("paxos.allow_fsync_off = on");
$n3->restart;
becomes($n3, qr/^t\|t\|$/, 'no more');

$n2->sql("SELECT paxos_remove_member('node3')");
becomes($n3, qr/^f\|f\|This node has been removed from its cluster\.$/, 'removed');

# ---- a physical standby ---------------------------------------------------------------------------------------
my $standby = $n1->copy('s', sub {
	my ($copy) = @_;
	$copy->run('a standby', 'pg_basebackup', '-h', '127.0.0.1', '-p', $n1->{port}, '-U', 'postgres', '-D', $copy->datadir, '-R', '-c', 'fast');
});
$standby->start;
is(health($standby), 'f|f|This server is a physical standby.', 'a physical standby');

done_testing;
