# Read leases (protocol.md section 9.3): every node reads without a message, and none returns an old row, whatever
# happens to it.
#
# "cut off" and "was stopped" fail unless the leader waits for holders (px_lease_lets_choose).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, relay => 1);
my $leader = $c->await_followers;
my $read = 'SELECT v FROM t WHERE id = 1';
my $value = 0;

sub counter { my ($s, $name) = @_; return $s->query("SELECT $name FROM paxos.stats"); }
sub others { my ($node) = @_; return grep { $_ != $node } $c->nodes; }
sub write_with { my ($s) = @_; $value++; return $s->query("UPDATE t SET v = $value WHERE id = 1"); }

# Reads until ten in a row are served under a lease.
sub await_lease
{
	my ($s) = @_;
	PaxosCluster::poll('reads under a lease', sub {
		my $before = counter($s, 'lease_reads');
		$s->query($read) for 1 .. 10;
		return counter($s, 'lease_reads') >= $before + 10;
	});
	return $s;
}

sub set_leases
{
	my ($node, $setting, $shown) = @_;
	$node->sql("ALTER SYSTEM SET paxos.lease_reads = $setting");
	$node->reload;
	$node->poll_sql('SHOW paxos.lease_reads', $shown // $setting);
	return;
}

# ---- the default ----
is($leader->sql('SHOW paxos.lease_reads'), 'on', 'leases are on');
$leader->sql('SELECT paxos_replicate_database()');
$leader->sql('CREATE TABLE t (id int PRIMARY KEY, v int NOT NULL); INSERT INTO t VALUES (1, 0)');
is($leader->sql("SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0; SET min_parallel_table_scan_size = 0; SELECT count(*) FROM t"),
	1, 'a parallel query works with that default');

my %session = map { $_->id => $_->session } $c->nodes;
for my $node ($c->nodes)
{
	my $s = $session{ $node->id };
	PaxosCluster::poll('reads without a read index', sub {
		my $before = counter(await_lease($s), 'read_indexes');
		$s->query("$read; BEGIN ISOLATION LEVEL REPEATABLE READ; $read; COMMIT; SELECT paxos_get('none')") for 1 .. 10;
		return counter($s, 'read_indexes') == $before;
	});
	my $before = counter($s, 'read_indexes');
	$s->query('SELECT paxos_barrier()');
	cmp_ok(counter($s, 'read_indexes'), '>', $before, "on node $node->{number}, only paxos_barrier() asks for a read index");
}

# ---- writes and DDL of every node ----
my @old;
for my $round (1 .. 60)
{
	my $writer = $session{ $round % 3 + 1 };
	write_with($writer);
	push @old, grep { $_ ne $value } map { $session{$_}->query($read) } 1 .. 3;
	next if $round > 12;
	$writer->query("ALTER TABLE t ADD c$round int DEFAULT $round");
	push @old, grep { $_ ne $round } map { $session{$_}->query("SELECT c$round FROM t") } 1 .. 3;
}
is("@old", '', 'the next statement on each node sees a write, and DDL');

# ---- faults of a holder ----
# Each makes it lose its lease for some time, so they take turns.
my ($first, $second) = others($leader = $c->await_followers);
my $writer = $session{ $leader->id };
my $holder = await_lease($session{ $first->id });
$first->held_back(sub {
	await_lease($holder);
	write_with($writer);
	$holder->ask($read);
	PaxosCluster::poll('it waits or answers', sub { $holder->answered || $first->sql('SELECT queue_cells FROM paxos.stats') });
});
is($holder->answer, $value, 'a holder whose apply worker is stopped waits for the write');

$holder->query("SET paxos.statement_timeout = '100ms'");
await_lease($holder);
$c->cut([ $first->id ], [ map { $_->id } others($first) ]);
is(write_with($writer), '', 'writes go on while a holder is cut off');
like($holder->query($read), qr/57P03/, 'and it reads nothing once it is cut off from one');
$c->heal;
$holder->query('RESET paxos.statement_timeout');
is($holder->query($read), $value, 'until it is back');

$holder = await_lease($session{ $second->id });
$second->sigstop;
write_with($writer);
$holder->ask($read);
$second->sigcont;
is($holder->answer, $value, 'a holder that was stopped reads what was written meanwhile');

# ---- faults of the leader ----
$leader = $c->await_followers;
($first, $second) = others($leader);
$holder = await_lease($session{ $leader->id });
$leader->sigstop;
$first->poll_sql("SELECT leader IS NOT NULL AND leader <> $leader->{number} FROM paxos.status");
is(write_with($session{ $first->id }), '', 'writes go on without the leader');
$holder->ask($read);
$leader->sigcont;
is($holder->answer, $value, 'a leader that was stopped reads what its successor has chosen');

$leader = $c->await_followers;
($first, $second) = others($leader);
$holder = await_lease($session{ $leader->id });
$leader->sql("SELECT paxos_transfer_leadership('$first->{number}')");
write_with($session{ $first->id });
is($holder->query($read), $value, 'so does one that has handed over');

# ---- changes of membership ----
# Writes, and reads on these nodes after each, while the statement runs.  Returns the reads that were old.
sub old_reads_during
{
	my ($sql, @readers) = @_;
	my $change = $first->start_sql($sql);
	my @wrong;
	for (my $after = 0; $after < 10; $after++)
	{
		$after = 0 if $first->running_sql($change);
		is(write_with($session{ $first->id }), '', 'a write') or last if $after == 9;
		push @wrong, grep { /^\d+$/ && $_ != $value } map { $session{ $_->id }->query($read) } @readers;
		write_with($session{ $first->id });
	}
	$first->finish_sql($change);
	return "@wrong";
}

my $newcomer = $c->add_server;
$newcomer->start;
$newcomer->create_extension;
await_lease($session{$_}) for 1 .. 3;
is(old_reads_during("SELECT paxos_add_member('" . $newcomer->member_conninfo . "', 'new')", $leader, $second), '',
	'no read is old while a member is added');
$newcomer->poll_sql("SELECT state = 'member' FROM paxos.status");
$session{ $newcomer->id } = await_lease($newcomer->session);
await_lease($session{ $second->id })->query("SET paxos.statement_timeout = '100ms'");
is(old_reads_during("SELECT paxos_remove_member('$second->{number}')", $second, $newcomer), '', 'nor on a holder that is removed');
is($first->sql('SELECT count(*) FROM paxos.members'), 3, 'which has happened');

# ---- draining ----
$holder = await_lease($session{ $newcomer->id });
$holder->query('SELECT paxos_drain()');
my $leased = counter($holder, 'lease_reads');
is($holder->query($read), $value, 'a node that is drained still reads') for 1 .. 3;
is(counter($holder, 'lease_reads'), $leased, 'but has returned its lease');
$holder->query('SELECT paxos_undrain()');
await_lease($holder);

# ---- the setting ----
set_leases($newcomer, 'off');
my $before = counter($holder, 'lease_reads');
$holder->query($read) for 1 .. 10;
is(counter($holder, 'lease_reads'), $before, 'the setting turns them off');
set_leases($newcomer, 'true', 'on');
set_leases($newcomer, 'always');
await_lease($holder);
done_testing;
