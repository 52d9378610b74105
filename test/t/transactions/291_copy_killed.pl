# A server dies, as by kill -9, in the middle of a large COPY: that where it runs, the leader, another
# one.  All rows are there afterwards or none, on all nodes alike, and what the client heard is true.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $rows = 60000;
my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE TABLE copied (id int PRIMARY KEY, a int, filler text) USING paxos');
my $file = "$c->{dir}/rows";
open my $f, '>', $file or die "$file: $!";
print {$f} join("\t", $_, $_ % 10, 'f' x 50), "\n" for 1 .. $rows;
close $f;
chmod 0644, $file;

# Who runs the COPY, and who dies when the first part of it has been decided.
sub scene
{
	my ($name, $where, $victim, $may_succeed) = @_;
	my $leading = $c->await_followers;
	$c->await_equal;
	my $s = $where->session;

	# Without its learner the COPY gets no further than its first part.
	my $learner = $where->worker_pid('learner');
	PaxosCluster::stand_still($learner);
	$s->ask("COPY copied FROM '$file'");
	($victim == $where ? $leading : $victim)->poll_sql('SELECT count(*) > 0 FROM paxos.set_part');
	$victim->kill9;
	kill 'CONT', $learner if $victim != $where;
	my $heard = $s->answer;
	$s->close;
	$victim->start;
	$victim->poll_sql('SELECT leader IS NOT NULL FROM paxos.status');
	$_->sql('SELECT paxos_barrier()') for $c->nodes;
	my $there = $c->same_everywhere('SELECT count(*) FROM copied', "$name: the same everywhere");
	like($there, qr/^(0|$rows)$/, "$name: all or nothing");
	if ($heard =~ /^$|^COPY/)
	{
		ok($may_succeed, "$name: it could succeed");
		is($there, $rows, "$name: it was told that it has");
	}
	else
	{
		note $heard;
		like($heard, qr/4000[13]|57P0|closed|terminat/, "$name: an error that says how things stand");
		is($there, 0, "$name: 40001 means nothing was done") if $heard =~ /40001/;
	}
	$_->poll_sql('SELECT count(*) = 0 FROM paxos.set_part') for $c->nodes;
	$n1->sql('TRUNCATE copied');
	return;
}
my ($leader, @others) = ($c->await_followers);
@others = grep { $_ != $leader } $c->nodes;
scene('a follower dies', $leader, $others[0], 1);
($leader) = $c->await_followers;
@others = grep { $_ != $leader } $c->nodes;
scene('the leader dies', $others[0], $leader, 1);
($leader) = $c->await_followers;
@others = grep { $_ != $leader } $c->nodes;
scene('the node of the COPY dies', $others[1], $others[1], 0);
is($_->sql("SELECT count(*) FROM $PaxosCluster::OWN_ALARMS"), 0, 'no alarm') for $c->nodes;
$c->await_equal;
done_testing();
