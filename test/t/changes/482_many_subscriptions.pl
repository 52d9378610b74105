# The keeper renews all leases of its node, so no role can make it read subscriptions without end (feed/retention.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
$node->sql('CREATE ROLE mailer LOGIN');
$node->sql('GRANT ALL ON paxos.subscription TO mailer');
$node->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
my $since = $node->sql(q{SELECT paxos_record_changes('t', '1ms')});
$node->sql("INSERT INTO paxos.subscription VALUES ('slow', $since)");
$node->sql('INSERT INTO t VALUES (1)');
my $middle = $node->sql('SELECT paxos_snapshot_position()');
my $alarm = q{SELECT count(*) FROM paxos.alarms WHERE alarm = 'changes held' AND detail ~ 'too many subscriptions'};

sub read_from { my ($position) = @_; return $node->try("SELECT FROM paxos_changes('t', $position)")->{sqlstate} }

# Long names reach the limit sooner than many rows do.
$node->sql("INSERT INTO paxos.subscription SELECT repeat('x', 100000) || $_ || '.' || i, $middle FROM generate_series(1, 20) i",
	user => 'mailer')
  for 1 .. 10;
$node->poll_sql($alarm, 1);
is(read_from($since), '00000', 'beyond the limit an alarm is raised, and no subscription loses its changes');

$node->sql(q{DELETE FROM paxos.subscription WHERE name IN (SELECT name FROM paxos.subscription ORDER BY name LIMIT 20)}) for 1 .. 11;
$node->poll_sql($alarm, 0);
PaxosCluster::poll('changes are deleted', sub { $node->sql(q{SELECT paxos_kv_put('time', '1')}); return read_from($since) ne '00000' });
is(read_from($since), '72000', 'below it, changes expire again');
done_testing;
