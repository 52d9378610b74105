# Sessions of one node that want the same row: one waits at the row, and the others in order behind it, so
# that a commit wakes one of them and not all.
# With paxos.row_locks = local.  Otherwise they wait at the lock manager.
#
# Fails without stand_in_queue() in row_locks/queue.c ("one waits at the row", "the others sleep on"); without
# may_be_ours() who has the row waits for who waits for it.  Fails without paxos_row_queue_call_next() ("the next one
# goes to the row"), and where that gives back a lock of a savepoint that has ended ("no warning").
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "paxos.row_locks = local\npaxos.advisory_locks = local\n");
my $n = $c->await_leader;

$n->sql('CREATE TABLE hot (id int PRIMARY KEY, had text NOT NULL) USING paxos');
$n->sql("INSERT INTO hot VALUES (1, '')");

# Who has the row keeps it until its gate is opened.
sub close_gate
{
	my ($i) = @_;
	my $gate = $n->start_sql("SELECT pg_advisory_lock($i); SELECT pg_sleep(3600)", name => "gate $i");
	$n->poll_sql("SELECT count(*) FROM pg_locks WHERE objid = $i AND objsubid = 1 AND granted", 1);
	return $gate;
}

sub open_gate
{
	my ($i, $gate) = @_;
	$n->sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'gate $i'");
	$n->finish_sql($gate);
}
my @gate = map { close_gate($_) } 0, 1;

my $of_rows = "locktype = 'advisory' AND objsubid = x'5059'::int";
my $waits = 'SELECT count(*) FROM pg_locks WHERE NOT granted AND';
my $has = $n->start_sql("BEGIN; SELECT id FROM hot WHERE id = 1 FOR UPDATE; SELECT pg_advisory_lock(0);"
	  . " UPDATE hot SET had = had || '0' WHERE id = 1; COMMIT");
$n->poll_sql("$waits objid = 0 AND objsubid = 1", 1);

# One after the other, by different statements.
my @wants;
for my $i (1 .. 4)
{
	my $lock = $i % 2 ? '' : 'SELECT id FROM hot WHERE id = 1 FOR UPDATE;';
	my $hold = $i == 1 ? 'SELECT pg_advisory_lock(1);' : '';
	push @wants, $n->start_sql("BEGIN; $lock UPDATE hot SET had = had || '$i' WHERE id = 1; $hold COMMIT");
	$n->poll_sql("$waits (locktype = 'transactionid' OR $of_rows)", $i);
}
is($n->sql("$waits locktype = 'transactionid'"), 1, 'one waits at the row');

my $asleep = "SELECT string_agg(pid || ' since ' || waitstart, ', ' ORDER BY waitstart) FROM pg_locks WHERE NOT granted AND $of_rows";
my $before = $n->sql($asleep);
open_gate(0, $gate[0]);
$n->poll_sql("$waits objid = 1 AND objsubid = 1", 1);
is($n->sql($asleep), $before, 'when that has the row the others sleep on');
is(scalar(my @three = $before =~ /since/g), 3, 'all three of them');

my $proposer = $n->worker_pid('proposer');
PaxosCluster::stand_still($proposer);
open_gate(1, $gate[1]);
my $went = eval { $n->poll_sql("$waits locktype = 'transactionid'", 1); 1 };
ok($went, 'while its commit waits for the log the next one goes to the row');
is($n->sql("$waits $of_rows"), 2, 'and two sleep on');
kill 'CONT', $proposer;
is($n->finish_sql($_)->{sqlstate}, '00000', 'committed') for $has, @wants;
is($n->sql('SELECT had FROM hot'), '01234', 'each has had the row, in the order in which they came');
is($n->sql("SELECT count(*) FROM pg_locks WHERE $of_rows"), 0, 'and no lock is left');

my ($first, $second) = ($n->session, $n->session);
for my $end ('ROLLBACK TO s', 'RELEASE s', 'SELECT WHERE false')
{
	$first->query("BEGIN; UPDATE hot SET had = 'first' WHERE id = 1");
	$second->ask("BEGIN; SAVEPOINT s; UPDATE hot SET had = 'second' WHERE id = 1; $end;"
		  . " UPDATE hot SET had = had || '!' WHERE id = 1; COMMIT");
	$n->poll_sql("$waits locktype = 'transactionid'", 1);
	$first->query('COMMIT');
	is($second->answer, '', "no warning after $end");
	is($n->sql('SELECT had FROM hot'), $end =~ /ROLLBACK/ ? 'first!' : 'second!', 'and the row is right');
}
$_->close for $first, $second;
$c->stop_all;
done_testing;
