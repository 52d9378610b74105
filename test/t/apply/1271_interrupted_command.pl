# An operator can end a command that never ends, or that ends the apply worker or the server (src/log/session/running_command.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosFailing qw(failing_cluster inject cure poison await_stuck await_free);
use Test::More;

my $c = failing_cluster(nodes => 3, conf => "paxos.watchdog_timeout = 500ms\npaxos.statement_timeout = 0\nrestart_after_crash = on\n");
my @all = my ($n1, $n2, $n3) = $c->nodes;
my $row = 'SELECT v FROM t WHERE id = 1';
my $alarm = q{FROM paxos.alarms WHERE alarm = 'held up'};

# Starts the statement on node 1 while these nodes misbehave.
sub start_with
{
	my ($word, $sql, @nodes) = @_;
	$c->await_followers;
	$c->await_equal;
	inject($word, @nodes);
	return $n1->start_sql($sql);
}

# Returns the slot.
sub await_held_up
{
	my (@nodes) = @_;
	$_->poll_sql("SELECT count(slot) $alarm", 1) for @nodes;
	return $nodes[0]->sql("SELECT slot $alarm");
}

sub has_failed
{
	my ($name) = @_;
	await_free(@all);
	is($c->same_everywhere($row, $name), 'a', '... and the command has had no effect');
	return;
}

# ---- it never ends ----
my $client = start_with('sleep', poison(), @all);
my $slot = await_held_up(@all);
$n2->sql("SELECT paxos_fail_command(slot) $alarm");
my $result = $n1->finish_sql($client);
like("$result->{sqlstate} $result->{detail}", qr/^57014 An operator has failed/, 'the client is told');
has_failed('one call interrupts all nodes');
$_->poll_sql("SELECT count(*) $alarm", 0) for @all;

$n3->stop;
$client = start_with('catch', poison(), @all);
$slot = await_held_up($n1, $n2);
$n2->sql("SELECT paxos_fail_command($slot)");
$n1->finish_sql($client);
inject('sleep', $n3);
$n3->start;
has_failed('a command that ignores cancels; a member that was away is told while it is in it');

# ---- it ignores all interrupts ----
$n3->stop;
$client = start_with('stall', poison(), @all);
inject('sleep', $n1, $n3);
$slot = await_held_up($n1, $n2);
$n1->fails("SELECT paxos_fail_command($slot)", '55000', qr/cannot be interrupted on node 2/, 'the operator is told to restart');
$n2->restart('immediate');
await_stuck($n2);
like($n2->sql('SELECT stuck_why FROM paxos.status'), qr/does not begin it again/, '... which ends the command');
$n1->poll_sql('SELECT connected FROM paxos.members WHERE node_id = 2');
$n1->sql("SELECT paxos_fail_command($slot)");
$n1->finish_sql($client);
$n3->start;
has_failed('then it can be failed');

# ---- it ends the apply worker ----
$client = start_with('fatal', poison(), @all);
like($n1->finish_sql($client)->{message}, qr/apply worker has ended in this command/, 'the members fail it by themselves');
has_failed('a command that ends the apply worker');

# ---- it crashes the server ----
$n3->stop;
my @offsets = map { $_->log_size } $n1, $n2;
$n1->finish_sql(start_with('crash', poison(), @all));
for my $node ($n1, $n2)
{
	my $offset = shift @offsets;
	PaxosCluster::poll('the crashes end', sub { $node->log_since($offset) =~ /cannot promise not to apply/ });
	unlike($node->log_since($offset), qr/promised not to apply/, 'a node that has crashed stays up, and does not promise');
}
$slot = await_stuck($n1, $n2);
$n1->poll_sql('SELECT connected FROM paxos.members WHERE node_id = 2');
$n1->sql("SELECT paxos_fail_command($slot)");
inject('sleep', $n3);
$n3->start;
has_failed('a command that crashes the server');
cure(@all);

# ---- another member has applied it ----
$n1->finish_sql(start_with('sleep', poison(), $n2, $n3));
$slot = await_held_up($n2, $n3);
$n2->fails("SELECT paxos_fail_command($slot)", '55000', qr/that node 1 has applied/, 'it cannot be failed');
$n3->sql('SELECT paxos_resync()');
await_free($n3);
$n2->sql('SELECT paxos_resync()');
await_free($n2);
is($c->same_everywhere($row, 'paxos_resync() interrupts it'), $n1->sql($row), '... and the nodes get its effect');

# ---- a clean restart tries again ----
cure(@all);
$n1->sql('CREATE INDEX ON t (id) WHERE md5(v) IS NULL');
$n3->stop;
$c->await_followers;
$c->await_equal;
inject('crash', $n2);
my $offset = $n2->log_size;
$n1->finish_sql($n1->start_sql(q{BEGIN; INSERT INTO t VALUES (4, 'd'); COMMIT}));
PaxosCluster::poll('the crashes end', sub { $n2->log_since($offset) =~ /does not begin it again/ });
cure($n2);
$n2->restart;
$n2->poll_sql('SELECT v FROM t WHERE id = 4', 'd');
is($n2->sql('SELECT state FROM paxos.snapshot_progress'), 'none', 'after a clean restart, the command is applied');

done_testing();
