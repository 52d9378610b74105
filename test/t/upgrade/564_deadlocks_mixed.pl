# Deadlocks over advisory locks are found while a member runs release 1.1, which reports no waits.
#
# Fails without: its rows of paxos.lock count as waits (add_unreported_queue_waits).
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

my $released = $ENV{PAXOS_RELEASED_BINDIR} or die "PAXOS_RELEASED_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 3, builds => [ ($released) x 3 ], conf => "deadlock_timeout = 200ms\n");
my ($updated, $restarted, $old) = $c->nodes;
for my $node ($updated, $restarted)
{
	$node->restart_with(undef);
	$c->await_followers;
}
$updated->sql('ALTER EXTENSION paxos_ext UPDATE');
my %session = (updated => $updated->session, restarted => $restarted->session, old => $old->session);

for my $pair ([qw(old updated)], [qw(updated old)], [qw(updated restarted)], [qw(restarted updated)])
{
	my ($earlier, $later) = @session{@$pair};
	$earlier->query('BEGIN; SELECT pg_advisory_xact_lock(1)');
	$later->query('BEGIN; SELECT pg_advisory_xact_lock(2)');
	$earlier->ask('SELECT pg_advisory_xact_lock(2)');
	$old->poll_sql('SELECT count(*) = 1 FROM paxos.locks WHERE NOT held');
	$later->ask('SELECT pg_advisory_xact_lock(1)');
	victim_is($later, "of a cycle of the $pair->[0] and the $pair->[1] node, the last request fails", $earlier, $later);
}

like($session{updated}->query('SELECT count(*) FROM paxos.lock_waits'), qr/node 3 are not shown.*^0$/ms, 'the view skips the old node');
$updated->fails('SET paxos.advisory_lock_upgrade = on; SELECT pg_advisory_lock_shared(1), pg_advisory_lock(1)',
	'55000', qr/upgrades of advisory locks/, 'an upgrade needs all members to know of it');
done_testing;
