# Migrations of a table that is changed all the time, on the same node and on others: whoever writes
# waits, the migration succeeds.  And what it means that a table is held, case by case.  Tables
# are held only with paxos.row_locks = local.
#
# Fails without each of these:
#	statements of others have no effect on a held table (paxos_held_meets)
#	write sets of other nodes lose to it (paxos_held_loses) ("a transaction of another node is told to
#	  try again")
#	a learner reads what is held when it starts (paxos_part_begin) ("a learner that has been started
#	  knows what is held")
#	one that holds a table waits for no other (paxos_hold_tables) ("one of two that wait for each
#	  other is told so")
#	the holder's learner says that it lives (paxos_part_keep) ("the holder lives, and says so")
# Takes long.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => 'paxos.row_locks = local');
$c->await_leader;
my @n = $c->nodes;
$n[0]->sql("CREATE TABLE hot (id int PRIMARY KEY, a int) USING paxos; INSERT INTO hot SELECT i, 0 FROM generate_series(1, 100) i");
$n[0]->sql("CREATE TABLE stop (id int PRIMARY KEY) USING paxos");
$c->await_equal;

# Some 20 changes a second each, until they are told to stop.  The functions begin anew by themselves
# when the definition has changed.
my $round = $n[0]->write_script(<<'SQL') . '.in';
SELECT applied::int AS done FROM paxos_update_if('hot', jsonb_build_object('id', :n % 100 + 1), '{"a +=": 1}', '{}') \gset
SELECT :n + :done AS n, NOT EXISTS (SELECT FROM stop) AS more FROM pg_sleep(0.04) \gset
\if :more
	\i :round
\endif
SQL
my $writer = "\\set n 0\n\\set round $round\n\\i :round\n\\warn changed :n\n";
my @writers = map { $_->start_sql($writer) } @n[0, 1];
$n[2]->poll_sql('SELECT sum(a) > 20 FROM hot');

my %told;
for my $i (1 .. 12)
{
	my $r = $n[0]->try("BEGIN; ALTER TABLE hot ADD c$i int; UPDATE hot SET c$i = id WHERE id <= $i; ALTER TABLE hot ADD CHECK (c$i <= $i); COMMIT");
	$told{ $r->{ok} ? 'committed' : "$r->{sqlstate} $r->{message}" }++;
}
is_deeply(\%told, { committed => 12 }, 'migrations beside writers');
my $before = $n[2]->sql('SELECT sum(a) FROM hot');
$n[2]->poll_sql("SELECT sum(a) > $before + 20 FROM hot");
$n[0]->sql('INSERT INTO stop VALUES (1)');
my $changed = 0;
for my $i (0, 1)
{
	my $r = $n[$i]->finish_sql($writers[$i]);
	ok($r->{ok}, "the writer on node $n[$i]{number} has waited, and met no error") or diag($r->{err});
	$changed += $1 if $r->{err} =~ /changed (\d+)/;
}
is($n[0]->sql_after_barrier('SELECT sum(a) FROM hot'), $changed, 'and every change of theirs is there');
$c->await_equal;
is($n[0]->sql('SELECT count(*) FROM paxos.set_part'), '0', 'nothing is held any more');

# ---- one at a time ----

my ($holder, $other, $third) = map { $_->session } @n;
sub held
{
	$holder->query($_) for 'BEGIN', @_ ? @_ : 'ALTER TABLE hot ADD one int';
	return;
}

sub waits
{
	my ($n, $s, $name) = @_;
	$n->poll_sql("SELECT wait_event = 'PaxosHeldTable' OR wait_event = 'Extension' FROM pg_stat_activity WHERE pid = $s->{pid}");
	ok(!$s->answered, $name);
	return;
}

# Who waits for it holds no lock, and goes on when it is free.
held();
$other->ask('UPDATE hot SET a = 0 WHERE id = 1');
waits($n[1], $other, 'a statement on another node waits');
$third->query(q(SET lock_timeout = '100ms'));
like($third->query('UPDATE hot SET a = 0 WHERE id = 2'), qr/55P03/, 'no longer than lock_timeout');
like($third->query('UPDATE hot SET a = 0 WHERE a > 0'), qr/55P03/, 'nor does one off the fast path');
$third->query($_) for 'BEGIN', 'UPDATE hot SET a = 0 WHERE a > 0';
like($third->end, qr/40001/, 'a transaction of another node is told to try again');
$third->query('RESET lock_timeout');
is($third->query('SELECT count(*) FROM hot'), '100', 'who reads does not wait');
is($holder->query('ROLLBACK'), '', 'ROLLBACK');
is($other->answer, '', 'frees it');
is($n[1]->sql('SELECT a FROM hot WHERE id = 1'), '0', 'and what waited is done');

# A definition alone, and one in a transaction that has done nothing yet, come behind it.
held();
$other->ask('ALTER TABLE hot ADD two int');
waits($n[1], $other, 'a definition waits');
$third->query('BEGIN');
$third->ask('ALTER TABLE hot ADD three int');
waits($n[2], $third, 'so does one in a transaction');
is($holder->query('COMMIT'), '', 'COMMIT');
is($third->answer . $third->query('COMMIT') . $other->answer, '', 'both are made behind it');
is($n[0]->sql_after_barrier("SELECT count(*) FROM pg_attribute WHERE attrelid = 'hot'::regclass AND attname IN ('one', 'two', 'three')"), '3', 'all three columns are there');

# That is a lock: it has a limit of its own, lock_timeout, over all rounds in which the statement is
# sent again (each second).  The time for attempts at a definition is not used up by it.
held('ALTER TABLE hot ADD quick int');
$third->query(q(SET lock_timeout = '1200ms'));
like($third->query('ALTER TABLE hot ADD slow int'), qr/55P03/, 'a definition waits no longer than lock_timeout');
$third->query('BEGIN');
like($third->query('ALTER TABLE hot ADD slow int'), qr/55P03/, 'nor does one in a transaction');
$third->query('ROLLBACK');
$third->query($_) for 'RESET lock_timeout', q(SET paxos.statement_timeout = '100ms'), 'BEGIN';
$third->ask('ALTER TABLE hot ADD slow int');
$n[2]->poll_sql("SELECT state = 'idle in transaction (aborted)' OR clock_timestamp() > query_start + interval '4 s' FROM pg_stat_activity WHERE pid = $third->{pid}");
ok(!$third->answered, 'and it waits longer than paxos.statement_timeout');
$holder->query('ROLLBACK');
is($third->answer . $third->query('ROLLBACK') . $third->query('RESET paxos.statement_timeout'), '', 'until it is free');

# No circle: who has begun to change something does not wait.
$n[0]->sql('CREATE TABLE cold (id int PRIMARY KEY) USING paxos');
$c->await_equal;
held('ALTER TABLE hot ADD four int');
$other->query($_) for 'BEGIN', 'ALTER TABLE cold ADD four int';
like($other->query('ALTER TABLE hot ADD five int'), qr/40001/, 'one of two that wait for each other is told so');
$other->query('ROLLBACK');
is($holder->query('ALTER TABLE cold ADD five int') . $holder->query('COMMIT'), '', 'the other goes on');

# It is replicated state: a learner that starts knows it; and the holder's learner keeps it alive.
held('ALTER TABLE hot ADD six int');
my $learner = $n[1]->worker_pid('learner');
my $said = $n[1]->sql_after_barrier('SELECT log_time_us FROM paxos.set_part');
kill 'TERM', $learner;
$n[1]->poll_sql("SELECT count(*) = 1 FROM pg_stat_activity WHERE backend_type = 'paxos learner' AND pid <> $learner");
$other->ask('UPDATE hot SET a = 0 WHERE id = 3');
waits($n[1], $other, 'a learner that has been started knows what is held');
$n[1]->poll_sql("SELECT log_time_us > $said FROM paxos.set_part");
ok(!$other->answered, 'the holder lives, and says so');
$n[0]->kill9;
$n[0]->start;
is($other->answer, '', 'its server has died: free');
$c->await_equal;

# ---- three application servers start at the same moment ----

# Each migrates what is not migrated yet, as a program does that may be started anywhere: it looks
# under a lock, and begins anew when it is told to.
$n[0]->sql('CREATE TABLE version (v int PRIMARY KEY, by int) USING paxos');
$c->await_equal;
sub migrate
{
	my ($n) = @_;
	return $n->start_sql(<<"SQL");
BEGIN;
LOCK TABLE version IN ACCESS EXCLUSIVE MODE;
DO \$\$BEGIN
  IF NOT EXISTS (SELECT FROM version WHERE v = 1) THEN
    CREATE TABLE migrated (id int PRIMARY KEY) USING paxos;
    INSERT INTO migrated VALUES ($n->{number});
    ALTER TABLE hot ADD migrated_by int DEFAULT $n->{number};
    INSERT INTO version VALUES (1, $n->{number});
  END IF;
END\$\$;
COMMIT;
SQL
}
my %running = map { $_ => migrate($n[$_]) } 0 .. 2;
my %ends;
while (%running)
{
	for my $i (sort keys %running)
	{
		my $r = $n[$i]->finish_sql(delete $running{$i});
		$running{$i} = migrate($n[$i]) unless $r->{ok};
		$ends{ $r->{sqlstate} }++;
	}
}
is(delete $ends{'00000'}, 3, 'all three come to their end');
is(join(' ', grep { !/^(40001|40003|57P01|lost)$/ } sort keys %ends), '', 'by trying again at most');
is($n[0]->sql('SELECT count(*), min(by) = (SELECT id FROM migrated), min(by) = (SELECT min(migrated_by) FROM hot) FROM version'), '1|t|t', 'one has done it, the others found it done');
$c->await_equal;

done_testing();
