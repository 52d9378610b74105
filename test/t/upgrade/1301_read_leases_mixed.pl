# Read leases during an upgrade from 1.2, whose leader serves reads under a lease of its own.
# The rule that such a lease outlasts its stream is guarded by test/unit/t_acceptor.c, where time is exact.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or die "PAXOS_PREVIOUS_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 3, relay => 1, builds => [ ($previous) x 3 ], conf => "paxos.election_timeout = '2s'");
my $old = $c->await_followers;
my @new = grep { $_ != $old } $c->nodes;
my $read = 'SELECT v FROM t';
$old->sql('SELECT paxos_replicate_database()');
$old->sql('CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0)');

sub set_leases
{
	my ($node, $setting) = @_;
	$node->sql("ALTER SYSTEM SET paxos.lease_reads = $setting");
	$node->reload;
	return;
}

sub reads_under_lease
{
	my ($s) = @_;
	my $before = $s->query('SELECT lease_reads FROM paxos.stats');
	$s->query($read);
	return $s->query('SELECT lease_reads FROM paxos.stats') > $before;
}

sub lead
{
	my ($node) = @_;
	PaxosCluster::poll('it leads', sub {
		my $leader = $c->await_followers;
		$leader->try("SELECT paxos_transfer_leadership('$node->{number}')") if $leader != $node;
		return $leader == $node;
	});
	return;
}

for my $node (@new)
{
	$node->restart_with(undef);
	$c->await_followers;
}

# The followers see their streams end, and the leader's sessions go on reading.
lead($old);
set_leases($old, 'on');
my $reader = $old->session;
$reader->query("SET paxos.statement_timeout = '200ms'");
PaxosCluster::poll('the leader of 1.2 reads under its lease', sub { reads_under_lease($reader) });
my $proposer = $old->worker_pid('proposer');
PaxosCluster::stand_still($proposer);
my $end_streams = q{SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE backend_type = 'client backend' AND application_name LIKE 'paxos %'};
cmp_ok($_->sql($end_streams), '>', 0, "the connections of nodes to node $_->{number} end") for @new;
$new[0]->sql("SET paxos.row_locks = local; UPDATE t SET v = 1 WHERE id = 1");
like($reader->query($read), qr/57P03/, 'a leader of 1.2 returns no old row after upgraded nodes have replaced it');
kill 'CONT', $proposer;

lead($new[0]);
set_leases($_, 'always') for @new;
$reader = $new[1]->session;
my $until = PaxosCluster::now() + 1;
my $leased = 0;
$leased += reads_under_lease($reader) while PaxosCluster::now() < $until;
is($leased, 0, 'there is no read lease beside a member of 1.2');

set_leases($old, 'DEFAULT');
$old->restart_with(undef);
PaxosCluster::poll('a read lease', sub { reads_under_lease($reader) });
pass('after the last upgrade there is, even with the script of 1.2');
is($old->sql('SHOW paxos.lease_reads'), 'off', 'a database that 1.2 has replicated keeps its default');
$_->sql('ALTER EXTENSION paxos_ext UPDATE') for $c->nodes;
$old->sql('SELECT paxos_replicate_database()');
is($old->sql('SHOW paxos.lease_reads'), 'on', 'until the call is repeated');
done_testing;
