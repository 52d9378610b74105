# When subscriptions hold more than paxos.change_hold_size, the slowest one loses its changes, whichever table
# it holds.  It must not be able to push out a subscription that holds little.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "paxos.change_hold_size = '1MB'");
my ($node) = $c->nodes;
$node->sql("CREATE TABLE $_ (id int PRIMARY KEY, what text) USING paxos") for qw(first second);

# Rows of 64 kB that do not compress.
sub insert
{
	my ($table, $n) = @_;
	return $node->sql("INSERT INTO $table SELECT i, (SELECT string_agg(left(encode(sha256(random()::text::bytea), 'base64'), 32), '') FROM generate_series(1, 2000)) FROM generate_series(1, $n) i");
}

sub subscribe
{
	my ($name, $table) = @_;
	my $since = $node->sql("SELECT paxos_record_changes('$table', '1ms')");
	$node->sql("INSERT INTO paxos.subscription VALUES ('$name', $since)");
	return $since;
}

sub read_from { my ($table, $since) = @_; return $node->try("SELECT FROM paxos_changes('$table', $since)")->{sqlstate} }

sub await
{
	my ($what, $condition) = @_;
	return PaxosCluster::poll($what, sub { $node->sql(q{SELECT paxos_kv_put('time', '1')}); return $condition->() });
}

my $slow = subscribe('slow', 'second');
insert('second', 13);
await('the alarm', sub { $node->sql(q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'changes held'}) });

# The first table is recorded later, so the slow subscription has no claim on it.
my $quick = subscribe('quick', 'first');
insert('first', 6);
await('a subscription loses', sub { grep { $_ eq '72000' } read_from('first', $quick), read_from('second', $slow) });
is(read_from('second', $slow), '72000', 'the slowest subscription loses its changes');
is(read_from('first', $quick), '00000', 'the other one keeps them');

# Changes that their table keeps anyway are not held.
my $ALARMS = q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'changes held'};
$node->sql($_) for 'DELETE FROM paxos.subscription', 'CREATE TABLE third (id int PRIMARY KEY, what text) USING paxos';
await('the alarm ends', sub { !$node->sql($ALARMS) });
subscribe('lagging', 'third');
insert('third', 13);
await('the alarm', sub { $node->sql($ALARMS) });
$node->sql(q{SELECT paxos_record_changes('third', '1 day')});
ok(await('the alarm ends', sub { !$node->sql($ALARMS) }), 'they count no longer when the table keeps them longer');
done_testing;
