# Members of 1.2 and 1.3 wait for each other under an exclusion constraint, and agree on the victim of a deadlock.
#
# Fails without each of these:
#	the key of 1.2 is locked as well (lock_common_key) ("the same room")
#	the exact key is locked already ("before the last upgrade")
#	the victim is chosen as by 1.2 (victim_rule) ("one victim")
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or die "PAXOS_PREVIOUS_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 3, builds => [ ($previous) x 3 ], conf => "paxos.row_locks = cluster\ndeadlock_timeout = 2s\n");
my ($new, $other, $old) = $c->nodes;
$new->sql('CREATE TABLE booking (id int PRIMARY KEY, room int, EXCLUDE (room WITH =)) USING paxos');
for my $node ($new, $other)
{
	$node->restart_with(undef);
	$c->await_followers;
}
$c->await_equal;
my %session = (new => session_on($new), old => session_on($old));

my $id = 0;
sub book { my ($room) = @_; $id++; return "INSERT INTO booking VALUES ($id, $room)"; }

for my $case ([qw(old new 1)], [qw(new old 2)])
{
	my ($earlier, $later) = @session{ @$case[ 0, 1 ] };
	$earlier->query('BEGIN; ' . book($case->[2]));
	blocks($later, book($case->[2]));
	is($earlier->end, '', "the $case->[0] node books a room");
	like($later->answer, qr/23P01/, "the $case->[1] node waits for the same room");

	$earlier->query('BEGIN; SELECT pg_advisory_xact_lock(1)');
	$later->query('BEGIN; SELECT pg_advisory_xact_lock(2)');
	blocks($earlier, 'SELECT pg_advisory_xact_lock(2)');
	$later->ask('SELECT pg_advisory_xact_lock(1)');
	victim_is($later, "a deadlock that the $case->[1] node closes has one victim", $earlier, $later);
}

# Only 1.3 can read a write set that leaves out a value.
$new->sql(q{CREATE TABLE page (id int PRIMARY KEY, views int, body text) USING paxos;
	INSERT INTO page SELECT 1, 0, string_agg(md5(i::text), '') FROM generate_series(1, 1000) i});
$new->sql('BEGIN; UPDATE page SET views = 1; COMMIT');
is($old->sql_after_barrier('SELECT views, length(body) FROM page'), '1|32000', 'the old node gets an unchanged TOASTed value');

$session{new}->query('BEGIN; ' . book(3));
$old->restart_with(undef);
$c->await_followers;
$other->poll_sql('SELECT min(protocol_speaks) = max(protocol_speaks) FROM paxos.members');
my $after = session_on($other);
is($after->query(q{SET lock_timeout = '30s'; } . book(4)), '', 'after the last upgrade, another room does not wait');
blocks($after, book(3));
is($session{new}->end, '', 'a transaction from before the last upgrade commits');
like($after->answer, qr/23P01/, 'and has kept its room locked');
$c->await_equal;
done_testing;
