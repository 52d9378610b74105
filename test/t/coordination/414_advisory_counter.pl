# A read-modify-write counter under pg_advisory_lock() (test/torture/advisory.c), while the node of
# the holder is cut off for longer than its lease lives.  The long form is `make torture`.
#
# Fails without the fence (leases/advisory_fence.c).
use strict;
use warnings;
use File::Basename;
use lib dirname(__FILE__) . '/../../torture';
use PaxosCluster;
use Test::More;
use TortureAdvisory;

my $program = dirname($ENV{PAXOS_LOAD}) . '/advisory';
my $c = PaxosCluster->new(nodes => 3, relay => 1, impatient => 1);
$c->await_followers;
my @conninfos = map { ('--conninfo', $_->conninfo) } $c->nodes;
is(system($program, '--setup', @conninfos), 0, 'the counter is created');

sub file { return "$c->{dir}/advisory$_[0]{number}" }
sub history { return PaxosCluster::Node::slurp(file($_[0])) }

sub acknowledged
{
	return scalar map { history($_) =~ / ok /g } @_;
}

my %client;
END { kill 'KILL', values %client }
for my $n ($c->nodes)
{
	my $pid = fork() // die "fork: $!";
	if ($pid == 0)
	{
		exec $program, '--history', file($n), '--home', $n->{number}, @conninfos
		  or POSIX::_exit(127);
	}
	$client{ $n->{number} } = $pid;
}

sub cut_off
{
	my ($n) = @_;
	my $pid = $client{ $n->{number} };
	my @others = grep { $_ != $n } $c->nodes;

	# The client has read, and sends its write when the node has just been cut off.
	PaxosCluster::poll(
		"the client of node $n->{number} holds the lock",
		sub {
			PaxosCluster::stop_process($pid);
			return 1 if history($n) =~ /^r \d+ \d+\z/m;
			kill 'CONT', $pid;
			return 0;
		});
	$c->cut([ $n->{number} ], [ map { $_->{number} } @others ]);
	kill 'CONT', $pid;
	my $before = acknowledged(@others);
	PaxosCluster::poll('the others go on counting', sub { acknowledged(@others) >= $before + 3 });
	$c->heal;
	$before = acknowledged($n);
	PaxosCluster::poll('the node is back', sub { acknowledged($n) > $before });
	return;
}
cut_off($_) for $c->nodes;

# On a busy machine a client may have sent its write before it was stopped.
for my $n (($c->nodes) x 3)
{
	last if grep { history($_) =~ /^w \d+ \d+ (?:failed|unknown) /m } $c->nodes;
	cut_off($n);
}
kill 'TERM', values %client;
waitpid delete $client{$_}, 0 for keys %client;

$_->poll_sql('SELECT count(*) FROM paxos.session', 0) for $c->nodes;
$c->same_everywhere('TABLE torture_tally', 'the nodes are equal');
my %run = (histories => [ map { file($_) } $c->nodes ]);
@run{qw(n writes)} = split /\|/, $c->node(1)->sql('SELECT n, writes FROM torture_tally');
my ($found, $count) = TortureAdvisory::check(%run);
ok($_->[0], $_->[1]) or diag($_->[2]) for @$found;
cmp_ok($count->{unknown} + $count->{failed}, '>', 0, 'writes were interrupted by a cut');

# The checker itself.
sub complaints
{
	my ($findings) = TortureAdvisory::check(%run, @_);
	return join '; ', map { $_->[1] } grep { !$_->[0] } @$findings;
}
like(complaints(n => $run{n} - 1), qr/is lost/, 'a counter that was set back is found');
like(complaints(n => 1, writes => 1), qr/every acknowledged/, 'so are missing writes');
like(complaints(histories => [ (@{ $run{histories} }) x 2 ]), qr/twice/, 'and repeated values');
done_testing;
