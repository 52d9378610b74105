# A node that nobody uses takes writes in larger pieces; one where somebody reads does not (protocol.md section 4,
# "Unused nodes").
#
# A busy machine can only blur the difference: the best of many runs counts.
#
# Fails without the answer's "unused" ("flushes"), without the learner's longer wait ("transactions"), and without
# note_use() in hooks/query.c.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $writes = 3000;
my $c = PaxosCluster->new(nodes => 3);
my $leader = $c->await_followers;
my @followers = grep { $_ != $leader } $c->nodes;
$leader->sql('CREATE TABLE counter (id int PRIMARY KEY, n int NOT NULL) USING paxos');
$leader->sql('INSERT INTO counter VALUES (1, 0)');
$c->await_equal;
$_->sql('CREATE TABLE mine (id int)') for @followers;

sub pgbench
{
	my ($node, $statement, @options) = @_;
	my $script = "$node->{dir}/unused.sql";
	open my $to, '>', $script or die "$script: $!\n";
	print $to "$statement;\n";
	close $to or die "$script: $!\n";
	my $pid = open my $out, '-|', "$PaxosCluster::BINDIR/pgbench", qw(-n -h 127.0.0.1 -U postgres), @options,
	  '-p', $node->{port}, '-f', $script, 'postgres' or die "pgbench: $!\n";
	return ($out, $pid);
}

sub steps
{
	my ($step) = @_;
	return map { $_->sql("SELECT max(count) FROM paxos.latencies WHERE step = '$step'") } @followers;
}

# A client writes at the leader while one on each follower repeats the statement.  Returns the flushes of
# the follower that the majority does without, and the transactions of the other one's learner.
my $written = 0;
sub work_beside
{
	my ($statement) = @_;
	my @readers = map { [ pgbench($_, $statement, qw(-R 50 -T 600)) ] } @followers;
	my @flushed = steps('flush');
	my @applied = steps('apply');
	my ($writer) = pgbench($leader, 'UPDATE counter SET n = n + 1 WHERE id = 1', '-t', $writes);
	my $said = do { local $/ = undef; <$writer> };
	close $writer or BAIL_OUT("pgbench: $said");
	$written += $writes;
	@flushed = map { $_ - shift @flushed } steps('flush');
	@applied = map { $_ - shift @applied } steps('apply');
	kill 'TERM', map { $_->[1] } @readers;
	my $third = $flushed[0] < $flushed[1] ? 0 : 1;
	return { flushes => $flushed[$third], transactions => $applied[ 1 - $third ] };
}

my $monitoring = 'SELECT *, (SELECT count(*) FROM mine) FROM paxos.status, paxos_health()';
for my $case ([ flushes => 'SELECT n FROM counter' ], [ transactions => 'SELECT n FROM counter' ])
{
	my ($what, $read) = @$case;
	my ($unused, $used);
	my $differs = sub {
		work_beside($monitoring);    # the last read is more than a second ago
		($unused, $used) = map { work_beside($_)->{$what} } $monitoring, $read;
		return $used > 2.5 * $unused;
	};
	my $seen = eval { PaxosCluster::poll($what, $differs) };
	ok($seen, "$what: $unused where only monitoring asks, $used where somebody reads");
}
is($c->same_everywhere('SELECT n FROM counter', 'all agree'), $written, 'every write has come everywhere');
done_testing;
