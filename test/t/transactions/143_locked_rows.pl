# Sessions of one node lock rows again and again, in every way and several of them the same row,
# while other nodes change them: the learner takes the rows from them, waits for nobody, and never fails.
# With paxos.row_locks = local, under which transactions of different nodes conflict instead of waiting.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.row_locks = local");
$c->await_leader;
my ($n1, $n2) = $c->nodes;
$n1->sql("CREATE TABLE r (id int PRIMARY KEY, v int NOT NULL) USING paxos");
$n1->sql("INSERT INTO r SELECT i, 0 FROM generate_series(1, 4) i");
$n2->sql("SELECT paxos_barrier()");
my $learner = $n2->worker_pid('learner');
my $log = $n2->log_size;

# Held by one who does nothing: a lock that does not conflict is let be, by every kind of change.
my $idle = $n2->session;
my $other = $n2->session;
$_->query("BEGIN") for $idle, $other;
$_->query("SELECT FROM r WHERE id = 1 FOR KEY SHARE") for $idle, $other;
$n1->sql("UPDATE r SET v = v + 1 WHERE id = 1");
$n1->sql("UPDATE r SET v = v + 1 WHERE id IN (1, -1)");
is($n2->sql_after_barrier("SELECT v FROM r WHERE id = 1"), 2, 'rows locked FOR KEY SHARE by two are updated');
is($_->query("COMMIT"), '', 'and they are not disturbed') for $idle, $other;

# Under load.  Who is ended (40001) begins anew.
my $seconds = 10;
my $script = <<'SQL';
CREATE PROCEDURE lock_rows(seconds int) LANGUAGE plpgsql AS $$
DECLARE
  until timestamptz := clock_timestamp() + seconds * interval '1 s';
BEGIN
  WHILE clock_timestamp() < until LOOP
    PERFORM FROM r WHERE id = 1 + (random() * 3)::int FOR KEY SHARE;
    PERFORM FROM r WHERE id = 1 + (random() * 3)::int FOR SHARE;
    PERFORM FROM r WHERE id = 1 + (random() * 3)::int FOR UPDATE;
    ROLLBACK;
  END LOOP;
END $$;
SQL
$n2->sql($script);
my @lockers = map { $n2->session } 1 .. 4;
my $until = PaxosCluster::now() + $seconds;
$_->ask("CALL lock_rows($seconds)") for @lockers;
my @change = ("UPDATE r SET v = v + 1 WHERE id = ID", "UPDATE r SET v = v + 1 WHERE id IN (ID, -1)", "DELETE FROM r WHERE id = ID; INSERT INTO r VALUES (ID, 0)");
my $updates = 0;
my $slowest = 0;
my $ended = 0;
# On a busy machine that takes longer.
while (PaxosCluster::now() < $until || (($updates <= 5 || !$ended) && PaxosCluster::now() < $until + $PaxosCluster::PATIENCE))
{
	my $t = PaxosCluster::now();
	my $id = 1 + $updates % 4;
	$n1->sql($change[$updates % 3] =~ s/ID/$id/gr);
	$n2->sql("SELECT paxos_barrier()");
	$updates++;
	$t = PaxosCluster::now() - $t;
	$slowest = $t if $t > $slowest;
	for my $s (grep { $_->answered } @lockers)
	{
		$ended++ if $s->answer =~ /40001/;
		my $left = $until - PaxosCluster::now();
		$s->ask(sprintf "CALL lock_rows(%d)", $left > 1 ? $left + 1 : 2);
	}
}
$_->close for @lockers;
note sprintf "%d changes, the slowest after %.1f s; %d times a locker had to make way", $updates, $slowest, $ended;
cmp_ok($updates, '>', 5, 'changes go on');
cmp_ok($ended, '>', 0, 'lockers make way');
is($n2->worker_pid('learner'), $learner, 'the learner is the same');
unlike($n2->log_since($log), qr/paxos learner: cannot apply|TRAP|terminated by signal/, 'and had no trouble');
$c->await_equal;
done_testing;
