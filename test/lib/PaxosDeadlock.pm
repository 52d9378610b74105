# Sessions that wait for each other's locks, for tests of deadlock detection.
package PaxosDeadlock;

use strict;
use warnings;
use Exporter 'import';
use PaxosCluster;
use Test::More;

our @EXPORT = qw(session_on blocks await_checks errors victim_is cycle);    ## no critic (ProhibitAutomaticExportation)

# A session that knows its node.
sub session_on
{
	my ($node) = @_;
	my $session = $node->session;
	$session->{on} = $node;
	return $session;
}

# Sends a statement, and returns when that waits for another session.
sub blocks
{
	my ($session, $sql) = @_;
	$session->ask($sql);
	$session->{on}->poll_sql("SELECT paxos_is_blocked($session->{pid})");
	return;
}

# Returns when all waits are older than deadlock_timeout.  A wait that closes a cycle after that is its victim.
sub await_checks
{
	my ($node) = @_;
	$node->poll_sql(q{SELECT max(waitstart) + current_setting('deadlock_timeout')::interval < clock_timestamp() FROM paxos.lock_waits});
	return;
}

# Ends the transaction of each session as soon as it answers.  Returns the errors by session.
sub errors
{
	my @open = @_;
	my %errors;
	while (@open)
	{
		PaxosCluster::poll('a session goes on', sub { grep { $_->answered } @open });
		my ($session) = grep { $_->answered } @open;
		my $answer = $session->answer . $session->query('COMMIT');
		$errors{$session} = $answer if $answer =~ /ERROR/;
		@open = grep { $_ != $session } @open;
	}
	return %errors;
}

# Tests that of these sessions the victim fails with 40P01, and no other fails.  Returns its error.
sub victim_is
{
	my ($victim, $name, @members) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my %errors = errors(@members);
	ok(keys %errors == 1 && ($errors{$victim} // '') =~ /40P01/, $name) or diag explain \%errors;
	return $errors{$victim};
}

# Each step is a session, what it holds and what it wants.  The last closes the cycle, and must be the victim.
sub cycle
{
	my ($name, @steps) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$_->[0]->query("BEGIN; $_->[1]") for @steps;
	blocks($_->[0], $_->[2]) for @steps[ 0 .. $#steps - 1 ];
	my ($victim, undef, $closing) = @{ $steps[-1] };
	await_checks($victim->{on});
	$victim->ask($closing);
	return victim_is($victim, $name, map { $_->[0] } @steps);
}

1;
