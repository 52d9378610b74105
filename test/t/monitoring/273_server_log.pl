# What the server's log says to an operator: nothing alarming while all is well, one line for what has
# happened, with what to do, and no line again and again while it lasts.  A log that cannot be written is an
# alarm.
#
# Fails without: paxos_may_log() in proposer/peer.c, note_failure() in acceptor/procedures.c.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "max_wal_size = 64MB\n");
my $leader = $c->await_followers;
my ($n, $other) = grep { $_ != $leader } $c->nodes;
$leader->sql("CREATE TABLE t (id int PRIMARY KEY, v text) USING paxos; INSERT INTO t VALUES (1, 'x')");
$c->await_equal;

# Lines of a kind since a mark, without time and process.
my %mark = map { $_->{number} => 0 } $c->nodes;
sub lines { my ($node, $like) = @_; return grep { $_ =~ $like } map { s/^\S+ \S+ \S+ \[\d+\] //r } split /\n/, $node->log_since($mark{ $node->{number} }) }
sub mark { $mark{ $_->{number} } = $_->log_size for $c->nodes; return }
sub seconds { my ($s) = @_; my $until = $n->sql("SELECT now() + '${s}s'"); $n->poll_sql("SELECT now() > '$until'"); return }

# ---- all is well ------------------------------------------------------------------------------------
for my $node ($c->nodes)
{
	is(join("\n", lines($node, qr/WARNING|ERROR|FATAL|PANIC| failed/)), '', "node $node->{number}: nothing alarming");
	is(scalar(lines($node, qr/ leads the cluster$/)), $node == $leader ? 1 : 0, '... and who leads says so, once');
}

# ---- a node is lost -----------------------------------------------------------------------------------
mark();
$other->kill9;
seconds(5);
my @said = lines($n, qr/connection to node $other->{number} /);
cmp_ok(scalar(@said), '<=', 3, 'a node is lost: ' . @said . ' lines in five seconds') or diag join "\n", @said;
cmp_ok(scalar(@said), '>=', 1, '... one at least');

# ---- and another: no majority ----------------------------------------------------------------------------
mark();
$leader->kill9;
PaxosCluster::poll('it says that no majority is there', sub { lines($n, qr/WARNING:  paxos: this node cannot reach a majority/) });
like((lines($n, qr/HINT/))[0], qr/paxos\.members shows which members cannot be reached/, 'the majority is lost: it says so, and where to look');
$n->restart;
mark();
PaxosCluster::poll('so does one that finds nobody when it starts', sub { lines($n, qr/WARNING:  paxos: this node cannot reach a majority/) });
pass('so does one that finds nobody when it starts');
$_->start for $leader, $other;
PaxosCluster::poll('it says that it is back', sub { lines($n, qr/LOG:  paxos: this node reaches a majority of the voters again/) });
is(scalar(lines($n, qr/cannot reach a majority/)), 1, '... each once');
PaxosCluster::poll('and who is back', sub { 2 == lines($n, qr/connection to node \d is up/) });

# ---- the log cannot be written --------------------------------------------------------------------------------
# No file of that server can grow above 17 MB, and its log has to.
$c->await_followers;
$c->await_equal;
sub limit { my ($limit) = @_; system('prlimit', "--fsize=$limit:", '--pid', $_) for $n->pids; return }
mark();
limit(17_000_000);
my $writer = (grep { $_ != $n } $c->nodes)[0];
my $row = "SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 28000)";
my $wrote = 0;
PaxosCluster::poll('the alarm', sub {
	$writer->sql("INSERT INTO t VALUES (" . (++$wrote + 1) . ", ($row))") if $wrote < 40;
	return $n->sql("SELECT count(*) FROM paxos.alarms WHERE alarm = 'log not written' AND detail LIKE 'could not extend file%'");
});
pass("the alarm, after $wrote rows");
is($n->sql('SELECT can_write, why FROM paxos_health()'), 'f|This node cannot write its log: see paxos.alarms.', 'it is not ready');
is($writer->sql("UPDATE t SET v = 'y' WHERE id = 1 RETURNING v"), 'y', 'the others go on');
seconds(5);
@said = lines($n, qr/^paxos (proposer|learner) LOG/);
cmp_ok(scalar(@said), '<=', 8, 'the workers complain in ' . @said . ' lines') or diag join "\n", @said;
cmp_ok(scalar(@said), '>=', 1, '... one at least');
ctl_fails($writer, ['status'], 4, qr/2 of 3 voters up.*no further failure.*unable to write its log/s, 'paxosctl does not count its vote');
ctl_fails($writer, [$_], 5, qr/would have no quorum.*unable to write its log/s, "so $_ refuses on another node") for qw(drain restart);
limit('unlimited');
$n->poll_sql('SELECT can_write AND NOT EXISTS (SELECT FROM paxos.alarms) FROM paxos_health()');
pass('it becomes ready again, although nobody writes');
is($c->same_everywhere('SELECT count(*) FROM t', 'with the same rows'), $wrote + 1, 'all of them');

done_testing;
