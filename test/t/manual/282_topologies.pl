# docs/topologies.md, carried out: two sites and a witness, then five voters with a witness among them and a
# reader far away; and a node killed in every role.
use strict;
use warnings;
use FindBin;
use PaxosCluster;
use Test::More;

my $page = PaxosCluster::Node::slurp("$FindBin::RealBin/../../../docs/topologies.md");
my ($conf, $prefer, @more) = $page =~ /^```(?:sql)?\n(.*?)^```/msg;
is(scalar @more, 0, 'these shapes have two blocks');
my $write = "SET paxos.statement_timeout = '60s'; UPDATE t SET n = n + 1 WHERE id = 1 RETURNING n";
my $n = 0;

# ---- two sites and a witness -------------------------------------------------------------
my $c = PaxosCluster->new(nodes => 3, prepare => sub { my ($s) = @_; $s->conf($conf) if $s->id == 3; });
my ($one, $two, $witness) = $c->nodes;
$c->await_leader;
$one->sql("CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos; INSERT INTO t VALUES (1, 0)");
for my $lost ($witness, $one, $two)
{
	my ($at) = grep { $_ != $lost && $_ != $witness } $c->nodes;
	$lost->kill9;
	is($at->sql($write), ++$n, 'goes on without node ' . $lost->id);
	$lost->start;
	$c->await_followers;
}

# ---- more members --------------------------------------------------------------------------
sub join_cluster
{
	my ($voter) = @_;
	my $s = $c->add_server;
	$s->start;
	$s->create_extension;
	$one->sql("SET paxos.statement_timeout = '60s'; SELECT paxos_add_member('" . $s->member_conninfo . "', voter => $voter)");
	$s->poll_sql("SELECT state = 'member' FROM paxos.status");
	$one->poll_sql('SELECT voter FROM paxos.members WHERE node_id = ' . $s->id) if $voter eq 'true';
	return $s;
}
my ($four, $five, $reader) = map { join_cluster($_) } qw(true true false);
is($one->sql('SELECT voters FROM paxos.status'), 5, 'five voters');

# ---- the leader near the writers ----------------------------------------------------------------
for my $near ($four, $five)
{
	$near->sql($_) for $prefer =~ /^([^;]+;)/mg;
}
$one->poll_sql('SELECT leader IN (4, 5) FROM paxos.status');
pass('a member with a priority leads');
my $leader = $one->sql('SELECT leader FROM paxos.status');

# ---- two at once, in every role ------------------------------------------------------------------
for my $lost ([ $witness, $reader ], [ $one, $two ], [ $c->node($leader), $witness ], [ $four, $five ])
{
	my ($at) = grep { my $s = $_; $s != $witness && !grep { $_ == $s } @$lost } $c->nodes;
	$_->kill9 for @$lost;
	is($at->sql($write), ++$n, 'goes on without nodes ' . join(' and ', map { $_->id } @$lost));
	$_->start for @$lost;
	$c->await_followers;
}
$one->poll_sql('SELECT leader IN (4, 5) FROM paxos.status');
pass('and a member with a priority leads again');
is($reader->sql_after_barrier('SELECT n FROM t'), $n, 'the reader has everything');
done_testing();
