# Early learning (protocol.md section 4.1; src/core/px_early.c, src/log/acceptor/vote.c): a write on a distant
# follower takes one round trip, and reads anywhere see it although the leader does not know yet that it
# is chosen.
#
# The relay sets a floor under each duration, and load can only add to it.  So a statement is repeated
# until it has once been faster than the next larger number of message delays.  Read leases are off, except where they are the subject.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $DELAY = 100;    # ms, in one direction
my $conf = "paxos.election_timeout = '4s'\npaxos.heartbeat_interval = '50ms'\npaxos.connect_timeout = '10s'\npaxos.lease_reads = off";

# Links between regions are delayed.
sub regions
{
	my ($c, @regions) = @_;
	my %region = map { my $r = $_; map { $_->id => $r } @{ $regions[$r] } } 0 .. $#regions;
	$c->relay_command(join ' ', 'rules',
		map { my $from = $_; map { "$from>$_=$DELAY,0" } grep { $region{$_} != $region{$from} } keys %region } keys %region);
}

# The message delays that the last of the statements takes.
sub delays
{
	my ($session, $sql) = @_;
	my $answer = $session->query("\\timing on\n$sql;\n\\timing off\n");
	die "$sql: $answer" if $answer =~ /ERROR/;
	return ($answer =~ /Time: ([\d.]+) ms/g)[-1] / $DELAY;
}

sub takes
{
	my ($node, $sql, $expected, $name) = @_;
	my $session = $node->session;
	my $best = 1e9;
	for (my $i = 0; $i < 200 && $best >= $expected + 1; $i++)
	{
		my $took = delays($session, ref $sql ? $sql->() : $sql);
		$best = $took if $took < $best;
	}
	cmp_ok($best, '<', $expected + 1, sprintf '%s: %.2f round trips', $name, $best / 2);
	$session->close;
}

sub start
{
	my $c = PaxosCluster->new(relay => 1, conf => $conf, @_);
	$c->node(1)->sql("CREATE TABLE t (k int PRIMARY KEY, v int) USING paxos; INSERT INTO t SELECT i, 0 FROM generate_series(1, 3) i");
	$c->await_equal;
	my $leader = $c->await_followers;
	return ($c, $leader, grep { $_ != $leader } $c->nodes);
}

sub set
{
	my ($node, $setting, $value) = @_;
	$node->conf("$setting = $value");
	$node->reload;
	$node->poll_sql("SHOW $setting", $value);
}

my $write = "UPDATE t SET v = v + 1 WHERE k = 1";
my $commit = "BEGIN; UPDATE t SET v = v + 1 WHERE k > 1; COMMIT";
my $read = "SET paxos.read_consistency = linearizable; SELECT v FROM t WHERE k = 1";

# ---- three voters ----------------------------------------------------------------------------------------
my ($c, $leader, $origin, $third) = start(nodes => 3);

# A session keeps its connections for checking DDL (src/features/ddl/origin/check_connection.c), but does not rely on them.
my $migration = $origin->session;
$migration->query('CREATE SCHEMA only_here; CREATE TABLE checked (k int PRIMARY KEY) USING paxos');
$_->sql("SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE application_name = 'paxos_ext check'") for $leader, $third;
like($migration->query('CREATE TABLE only_here.t (k int PRIMARY KEY) USING paxos'), qr/could not execute the statement: schema "only_here"/,
	'a member that has closed the connection is asked over a new one');
$leader->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'paxos_ext check'", 0);
unlike($leader->log_since(0), qr/idle-session timeout/, 'an idle one ends, without a message in the log');
$migration->close;

regions($c, map { [$_] } $c->nodes);
for ([ leader => $leader ], [ follower => $origin ], [ 'other follower' => $third ])
{
	takes($_->[1], $write, 2, "three voters, a write on the $_->[0]");
	takes($_->[1], $commit, 2, "three voters, COMMIT on the $_->[0]");
}
takes($third, $read, 2, 'a linearizable read on a follower');

# The holder sends its vote to the origin, which need not wait for the leader.
set($third, 'paxos.lease_reads', 'on');
takes($third, $read, 0, 'a read under a lease');
my $holder = $third->session;
takes($origin, sub { $holder->query($read); $write }, 3, 'a write on a follower beside that holder');
set($third, 'paxos.lease_reads', 'off');

# The check on the other members takes one round trip, the log another, and their confirmation a third.  Check and
# confirmation can each wait half a round trip more for a member that has not learned of a table.
# Cluster-wide locks and linearizable reads would add to that.
my $tables = 0;
my $create = sub {
	'SET paxos.row_locks = local; SET paxos.read_consistency = local; CREATE TABLE t' . ++$tables . ' (k int PRIMARY KEY) USING paxos';
};
takes($leader, $create, 8, 'CREATE TABLE on the leader');
takes($origin, $create, 8, 'CREATE TABLE on a follower');

set($leader, 'paxos.early_learning', 'off');
my $writer = $origin->session;
PaxosCluster::poll('the setting takes effect', sub { !grep { delays($writer, $write) < 4 } 1 .. 3 });
pass('without early learning, a write on a follower takes two round trips');
set($leader, 'paxos.early_learning', 'on');

# Answers take long to reach the leader, and its own messages no time.
$c->relay_command(join ' ', 'rules', map { $_->id . '>' . $leader->id . '=600,0' } $origin, $third);
my $reader = $leader->session;
$reader->query($read);

# Returns the value that has been acknowledged, and that the leader did not have just after that.
sub write_ahead_of_leader
{
	my $v;
	PaxosCluster::poll('the origin is ahead of the leader', sub {
		$v = $writer->query("$write RETURNING v");
		return $reader->query("SET paxos.read_consistency = local; SELECT v FROM t WHERE k = 1") < $v;
	});
	return $v;
}

my $v = write_ahead_of_leader();
is($reader->query($read), $v, 'a read on the leader sees a write that only its origin knew to be chosen');
my $other_reader = $third->session;
$v = write_ahead_of_leader();
is($other_reader->query($read), $v, 'so does a read on the third node');

$v = write_ahead_of_leader();
$leader->kill9;
$c->heal;
is($other_reader->query($read), $v, 'and the write survives the leader');
$_->close for $writer, $reader, $other_reader;
$c->stop_all;

# ---- with a witness --------------------------------------------------------------------------------------
$c = PaxosCluster->new(nodes => 3, relay => 1, conf => $conf, prepare => sub { $_[0]->conf('paxos.witness = on') if $_[0]->id == 3 });
$c->node(1)->sql("CREATE TABLE t (k int PRIMARY KEY, v int) USING paxos; INSERT INTO t SELECT i, 0 FROM generate_series(1, 3) i");
$c->node(2)->sql_after_barrier('SELECT 1');
regions($c, map { [$_] } $c->nodes);
takes($c->node($_), $write, 2, "with a witness, a write on node $_") for 1, 2;
takes($c->node(1), $create, 8, 'with a witness, CREATE TABLE');
$c->stop_all;

# ---- five voters in three regions ------------------------------------------------------------------------
($c, $leader, my @others) = start(nodes => 5);
regions($c, [ $leader, $others[0] ], [ @others[ 1, 2 ] ], [ $others[3] ]);
takes($others[0], $write, 2, "five voters, the origin in the leader's region");
takes($others[3], $write, 2, 'five voters, the origin alone, and the leader with a neighbor');

regions($c, [$leader], [ @others[ 0, 1 ] ], [ @others[ 2, 3 ] ]);
takes($others[0], $write, 2, 'five voters, the leader alone, and the origin with a neighbor');
takes($others[2], $commit, 2, 'the same, COMMIT');

regions($c, [$leader], [ $others[0] ], [ @others[ 1 .. 3 ] ]);
takes($others[0], $write, 3, 'five voters, both alone');
$c->heal;
$c->await_equal;

done_testing;
