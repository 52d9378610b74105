# A snapshot raises the chosen watermark before the learner publishes that it has applied those slots.  The
# log may have entries in between that were never chosen, so they must not be searched for heartbeats
# (src/features/leases/renew_ahead.c).
#
# This node has no entries there at all, which the notifier would report if it looked.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, relay => 1);
my $leader = $c->await_followers;
my ($behind) = grep { $_ != $leader } $c->nodes;
my @others = grep { $_ != $behind } $c->nodes;
my $lease = $behind->sql("SELECT paxos_session_open('60s')");

$c->cut([ $behind->id ], [ map { $_->id } @others ]);
$leader->poll_sql('SELECT count(*) FROM paxos.members WHERE NOT connected', 1);
my $slot = $leader->sql('SELECT paxos_barrier()');
$leader->fill_log(100);
$c->cut_logs($slot + 80, @others);

# The learner reads this table between the commit of the snapshot and its publication.
my $blocker = $behind->session;
$blocker->query('SET allow_system_table_mods = on; BEGIN; LOCK paxos.verification');
my $offset = $behind->log_size;
$c->heal;

# The notifier would begin to read after a tenth of the time to live.
$behind->poll_sql("SELECT count(*) > 0 FROM pg_locks JOIN pg_stat_activity USING (pid)
	WHERE backend_type = 'paxos learner' AND waitstart < clock_timestamp() - interval '8s'");
is($behind->sql('SELECT applied < truncated FROM paxos.status'), 't', 'the snapshot is committed, but not published');
is($behind->sql("SELECT paxos.session_vouched($lease) IS NOT NULL"), 't', 'the node has a lease to renew');
unlike($behind->log_since($offset), qr/could not renew leases/, 'the log below it is not read');

$blocker->query('COMMIT');
$c->await_equal;
is($behind->sql('SELECT count(*) FROM paxos.kv'), 100, 'the node catches up');
done_testing;
