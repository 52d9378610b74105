# Another node continues a subscription, and each transaction of the publisher arrives once (src/features/logical/holder.c).
# The table has no key, so a transaction that is applied twice shows.  PAXOS_ROUNDS is the number of faults.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $old = PaxosCluster->new(nodes => 1, extension => 0, conf => "wal_level = logical\nshared_preload_libraries = ''\nwal_sender_timeout = 3s")->node(1);
my $c = PaxosCluster->new(nodes => 3, relay => 1, conf => 'wal_retrieve_retry_interval = 200ms');
my $n1 = $c->node(1);
my $APPLIER = q{SELECT pid FROM pg_stat_subscription WHERE received_lsn IS NOT NULL};

$n1->sql('SELECT paxos_replicate_database()');
$_->sql('CREATE TABLE event (n int)') for $old, $n1;
$old->sql('CREATE PUBLICATION p FOR TABLE event');

# With -1, a transaction stops after its last change while somebody holds the lock of its node.
$n1->sql(<<'END');
CREATE FUNCTION stop() RETURNS trigger LANGUAGE plpgsql SET paxos.advisory_locks = local AS
    'BEGIN PERFORM pg_advisory_xact_lock_shared(1); RETURN NULL; END';
CREATE TRIGGER stop AFTER INSERT ON event FOR EACH ROW WHEN (NEW.n = -1) EXECUTE FUNCTION stop();
ALTER TABLE event ENABLE REPLICA TRIGGER stop;
END
$n1->sql('CREATE SUBSCRIPTION s CONNECTION $$' . $old->conninfo . '$$ PUBLICATION p WITH (disable_on_error)');
$n1->poll_sql('SELECT srsubstate FROM pg_subscription_rel', 'r');
my $load = $old->{cluster}->start_load(statement => 'INSERT INTO event SELECT $1::int + $2::int FROM pg_sleep(0.05) RETURNING true');

sub holder
{
	my ($asked) = @_;
	return $c->node($asked->sql_after_barrier('SELECT holder FROM paxos.replicated_subscription'));
}

# Waits until the node has a row that the publisher gets now.
sub goes_on
{
	my ($node) = @_;
	my $mark = $old->sql('INSERT INTO event SELECT least(min(n), -1) - 1 FROM event RETURNING n');
	return $node->poll_sql("SELECT count(*) > 0 FROM event WHERE n = $mark");
}

# Returns the session that keeps the node's worker between the last change of a transaction and its commit.
sub stop_before_commit
{
	my ($node) = @_;
	my $lock = $node->session;
	$lock->query('SET paxos.advisory_locks = local; SELECT pg_advisory_lock(1)');
	$old->sql('INSERT INTO event VALUES (-1)');
	$node->poll_sql(q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted}, 1);
	return $lock;
}

# Each returns the end of the fault.
my @FAULTS = (
	[   'is killed',
		sub {
			my ($node) = @_;
			$node->kill9;
			return sub { $node->start };
		}
	],

	# Its worker and proposer resume before its learner, so the set reaches the log behind the takeover.
	# A former leader can need its learner for that, so the wait is short.
	[   'is paused before a commit',
		sub {
			my ($node, $other) = @_;
			my $lock = stop_before_commit($node);
			my ($learner, $worker) = ($node->worker_pid('learner'), $node->sql($APPLIER));
			$node->sigstop;
			return sub {
				my $commands = 'SELECT max(slot) FROM paxos.log WHERE origins::text ~ ' . sprintf q{'\m%d/'}, $node->id;
				my $before = $other->sql($commands);
				kill 'CONT', $_ for grep { $_ != $learner } reverse $node->pids;
				$lock->end;
				my $end = PaxosCluster::now() + 2;
				PaxosCluster::poll('the former worker sends its set',
					sub { !kill(0, $worker) || $other->sql($commands) ne $before || PaxosCluster::now() > $end });
				$node->sigcont;
			};
		}
	],

	# Its worker has proposed a set, which the node sends again when it is back.
	[   'is cut off',
		sub {
			my ($node) = @_;
			my $lock = stop_before_commit($node);
			$c->cut([ $node->id ], [ map { $_->id } grep { $_ != $node } $c->nodes ]);
			$lock->end;
			return sub { $c->heal };
		}
	]);

for my $round (1 .. $ENV{PAXOS_ROUNDS} // 3)
{
	my ($name, $fault) = @{ $FAULTS[ $round % @FAULTS ] };
	goes_on($_) for $c->nodes;
	my $holder = holder($n1);
	my ($other) = grep { $_ != $holder } $c->nodes;
	my $end = $fault->($holder, $other);
	goes_on($other);
	isnt(holder($other)->id, $holder->id, "round $round: another node continues when the holder $name");
	$end->();
	$c->await_followers;
}

my $drained = holder($n1);
my ($other) = grep { $_ != $drained } $c->nodes;
$drained->sql('SELECT paxos_drain()');
$other->poll_sql('SELECT holder NOT IN (0, ' . $drained->id . ') FROM paxos.replicated_subscription');
ok(goes_on($other), 'or is drained');
$drained->sql('SELECT paxos_undrain()');

my $removed = holder($other);
my @staying = grep { $_ != $removed } $c->nodes;
$staying[0]->sql('SELECT paxos_remove_member(' . $removed->id . ')');
$staying[0]->poll_sql('SELECT holder <> ' . $removed->id . ' FROM paxos.replicated_subscription');
ok(goes_on($staying[0]), 'or is removed');

$old->{cluster}->finish_load($load);
goes_on($_) for @staying;
my $ROWS = 'SELECT count(*), sum(n) FROM event';
is($_->sql($ROWS), $old->sql($ROWS), 'no row is missing or doubled on node ' . $_->id) for @staying;
note $old->sql('SELECT count(*) FROM event') . ' rows';

$removed->poll_sql('SELECT state FROM paxos.status', 'removed');
$removed->sql('SELECT paxos_leave_cluster()');
is($removed->sql('SELECT count(*) FROM pg_subscription UNION ALL SELECT count(*) FROM pg_replication_origin'), "0\n0", 'a node that leaves forgets it');
ok(goes_on($staying[0]), '... without harm to the others');
done_testing();
