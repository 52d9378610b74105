# A session that is idle in a transaction, in the way of a change of another node: its transaction is
# aborted where it is, the connection stays, and its client hears 40001 when it speaks next.
# With paxos.row_locks = local, under which transactions of different nodes conflict instead of waiting.
#
# Fails without each of these:
#	the abort of an idle transaction is for all its savepoints (at_invalidation) ("savepoints in each
#	  other")
#	what the learner saw before a savepoint was rolled back does not count (gave_back_at) ("can be taken
#	  back alone")
#	who is idle is known by what is carried out, not by pg_stat_activity (is_between_statements)
#	  ("without statistics of activity", "a pipeline in a block")
#	the learner looks again soon (clear_the_way) ("less than a second")
#	errors are watched again at an invalidation (writeset/cancel.c) ("behind a block with two errors")
use strict;
use warnings;
use PaxosCluster;
use PaxosWire qw(parse bind_portal execute flush_point sync_point);
use Test::More;

# Nobody may be ended by time: all of this has to work without the termination that comes behind it.
my $c = PaxosCluster->new(nodes => 2, conf => "paxos.row_locks = local\npaxos.yield_timeout = '60s'\n");
$c->await_leader;
my ($n1, $n2) = $c->nodes;
$n1->sql("CREATE TABLE item (id int PRIMARY KEY, v int NOT NULL) USING paxos");
$n1->sql("INSERT INTO item SELECT i, 0 FROM generate_series(1, 100) i");
$c->await_equal;
my $id = 0;

# How long the change of node 2 has waited here, each time.
my $look = PaxosWire->new($n1);
my @waited;
sub is_changed
{
	my $from = PaxosCluster::now();
	PaxosCluster::poll('the change is applied', sub { ($look->simple("SELECT v FROM item WHERE id = $id"))[0] eq 'row 100' });
	push @waited, PaxosCluster::now() - $from;
	return;
}

# A client of node 1 does this in a block, with a row of its own, and pauses; node 2 changes the row.
sub overtaken
{
	my (@does) = @_;
	my $w = PaxosWire->new($n1);
	$id++;
	$w->simple($_) for 'BEGIN', map { s/\$row/id = $id/r } @does;
	ok($w->is_silent, 'nothing is said to it before') if $id == 1;
	$n2->sql("UPDATE item SET v = v + 100 WHERE id = $id");
	is_changed();
	return $w;
}

my $change = 'UPDATE item SET v = v + 1 WHERE $row';

sub hears
{
	my ($w, $name, @pairs) = @_;
	while (my ($does, $expected) = splice @pairs, 0, 2)
	{
		is(join(' ', ref $does ? do { $w->say(@$does); $w->until_ready } : $w->simple($does)), $expected, "$name: " . (ref $does ? 'execute' : $does));
	}
	is(join(' ', $w->simple('SELECT 1')), 'row 1 SELECT 1 I', "$name: then it works on");
	is(join(' ', $w->simple("UPDATE item SET v = v + 1 WHERE id = $id")), 'UPDATE 1 I', "$name: and changes the same row");
	$n1->sql("SELECT 1 / (v = 101)::int FROM item WHERE id = $id");
}

my $w = overtaken($change);
ok($w->is_silent, 'and nothing when it had to make way');
is($n1->sql("SELECT state FROM pg_stat_activity WHERE pid = $w->{pid}"), 'idle in transaction (aborted)', 'but others can see it');
is($n1->sql("SELECT count(*) FROM pg_locks WHERE pid = $w->{pid}"), '0', 'and it has no lock');
hears($w, 'a statement', 'SELECT 2' => 'ERROR 40001 E', 'SELECT 2' => 'ERROR 25P02 E', ROLLBACK => 'ROLLBACK I');

hears(overtaken($change), 'COMMIT', COMMIT => 'ERROR 40001 I');
hears(overtaken($change), 'END AND CHAIN', 'COMMIT AND CHAIN' => 'ERROR 40001 I');
hears(overtaken($change), 'one message', 'COMMIT; SELECT 1' => 'ERROR 40001 I');
hears(overtaken($change), 'ROLLBACK', ROLLBACK => 'ROLLBACK I');
hears(overtaken($change), 'PREPARE TRANSACTION', "PREPARE TRANSACTION 'x'" => 'ERROR 40001 I');
hears(overtaken('SELECT FROM item WHERE $row FOR UPDATE'), 'a row lock', COMMIT => 'ERROR 40001 I');
hears(overtaken('SAVEPOINT s', $change), 'a savepoint', 'ROLLBACK TO s' => 'ERROR 40001 E', COMMIT => 'ROLLBACK I');
hears(overtaken('SAVEPOINT s', $change, 'SAVEPOINT t', 'SELECT 1'), 'savepoints in each other', COMMIT => 'ERROR 40001 I');
hears(overtaken($change, 'SAVEPOINT s', 'SELECT 1 / 0'), 'a savepoint that has failed', 'ROLLBACK TO s' => 'ERROR 40001 E', ROLLBACK => 'ROLLBACK I');
hears(overtaken('SET track_activities = off', $change), 'without statistics of activity', COMMIT => 'ERROR 40001 I');
hears(overtaken($change, 'DECLARE c CURSOR FOR SELECT 1'), 'a cursor', 'FETCH c' => 'ERROR 40001 E', ROLLBACK => 'ROLLBACK I');

# The word to make way may stand behind others.  A table that a portal still has open is read anew from
# the catalogs at news about it, and in the midst of that the session hears of the learner.
$w = PaxosWire->new($n1);
$id++;
$w->simple($_) for 'BEGIN', "UPDATE item SET v = v + 1 WHERE id = $id";
$w->say(parse('SELECT id FROM item WHERE id = 1'), bind_portal(), execute(), sync_point());
is(join(' ', $w->until_ready), 'row 1 SELECT 1 T', 'a portal that is there until the next one');
$n1->sql('ANALYZE item');
$n2->sql("UPDATE item SET v = v + 100 WHERE id = $id");
is_changed();
hears($w, 'behind news of its table', COMMIT => 'ERROR 40001 I');

# The extended protocol: a statement prepared before, and a portal that has gone with its savepoint.
$w = overtaken($change, 'PREPARE p AS SELECT 7', "SET search_path = 'nowhere'");
hears($w, 'extended', [ parse('SELECT 1'), bind_portal(), execute(), sync_point() ] => 'ERROR 40001 E', ROLLBACK => 'ROLLBACK I', 'EXECUTE p' => 'row 7 SELECT 1 I');
is(join(' ', $w->simple('SHOW search_path')), 'row "$user", public SHOW I', 'SET in the block is taken back');

$w = PaxosWire->new($n1);
$id++;
$w->simple($_) for 'BEGIN', "UPDATE item SET v = 0 WHERE id = $id", 'SAVEPOINT s';
$w->say(parse('SELECT generate_series(1, 3)'), bind_portal('p'), execute('p', 1), sync_point());
is(join(' ', $w->until_ready), 'row 1 suspended T', 'a portal that is read in pieces');
$n2->sql("UPDATE item SET v = v + 100 WHERE id = $id");
is_changed();
hears($w, 'its next piece', [ execute('p', 1), sync_point() ] => 'ERROR 40001 E', COMMIT => 'ROLLBACK I');

$w = overtaken($change);
is(join(' ', $w->call($n1->sql("SELECT 'pg_backend_pid'::regproc::oid"))), 'ERROR 40001 E', 'a function call of the protocol');
hears($w, 'a function call', ROLLBACK => 'ROLLBACK I');

# A pipeline that has begun a block, and has not come to its Sync.
$w = PaxosWire->new($n1);
$id++;
$w->say((map { (parse($_), bind_portal(), execute()) } 'BEGIN', "UPDATE item SET v = v + 1 WHERE id = $id"), flush_point());
PaxosCluster::poll('it is executed', sub { $w->next_message =~ /^UPDATE/ });
$n2->sql("UPDATE item SET v = v + 100 WHERE id = $id");
is_changed();
hears($w, 'a pipeline in a block', [ parse('SELECT 1'), bind_portal(), execute(), sync_point() ] => 'ERROR 40001 E', COMMIT => 'ROLLBACK I');

# One may have met a machine that was busy with something else.
@waited = sort { $a <=> $b } @waited;
cmp_ok($waited[-2], '<', 1, 'the change waits less than a second for any of them, ' . @waited . ' times');

# Who only reads is in the way of a definition.
$w = PaxosWire->new($n1);
$w->simple($_) for 'BEGIN', 'SELECT FROM item';
$n2->sql('ALTER TABLE item ADD COLUMN w int');
$n1->poll_sql("SELECT count(*) FROM pg_attribute WHERE attrelid = 'item'::regclass AND attname = 'w'", 1);
is(join(' ', $w->simple('SELECT 1')), 'ERROR 40001 E', 'a reader in the way of ALTER TABLE');

# The second error in a block leaves nothing that looks at the errors of the parser, which waits here
# for a lock: the next BEGIN puts it back.
my $holder = PaxosWire->new($n1);
$n1->sql('CREATE TABLE busy ()');
$holder->simple($_) for 'BEGIN', 'LOCK TABLE busy';
my $late = PaxosWire->new($n1);
$id++;
$late->simple($_) for 'BEGIN', 'SELECT nothing', 'SELECT nothing', 'ROLLBACK', 'BEGIN', "UPDATE item SET v = v + 1 WHERE id = $id";
$late->say(PaxosWire::message('Q', "SELECT FROM busy\0"));
$n1->poll_sql("SELECT wait_event_type = 'Lock' FROM pg_stat_activity WHERE pid = $late->{pid}");
$n2->sql("UPDATE item SET v = v + 100 WHERE id = $id");
is(join(' ', $late->until_ready), 'ERROR 40001 E', 'a parser in the way, behind a block with two errors');
$_->simple('ROLLBACK') for $late, $holder;

# A savepoint that was made to make way, and its locks with it: the transaction around it goes on.
$w->simple($_) for 'ROLLBACK', 'BEGIN', 'SAVEPOINT s';
$w->say(PaxosWire::message('Q', "SELECT pg_sleep(300) FROM item LIMIT 1\0"));
$n1->poll_sql("SELECT wait_event = 'PgSleep' FROM pg_stat_activity WHERE pid = $w->{pid}");
$n2->sql('ALTER TABLE item ADD COLUMN x int');
is(join(' ', $w->until_ready), 'ERROR 40001 E', 'a statement behind a savepoint that had to make way');
is(join(' ', $w->simple('ROLLBACK TO s')), 'ROLLBACK T', '... can be taken back alone');
$n2->sql('ALTER TABLE item ADD COLUMN y int');
$n1->poll_sql("SELECT count(*) FROM pg_attribute WHERE attrelid = 'item'::regclass AND attname = 'y'", 1);
is(join(' ', $w->simple('COMMIT')), 'COMMIT I', '... and what is around it commits, whatever other changes come');

# Clients that pause in blocks, and meet each other all the time: every answer is that to its
# statement, and what was committed is there once.
my @clients = map {
	my $node = (($n1, $n2)[ $_ % 2 ]);
	pipe(my $from, my $to);
	my $pid = fork // die;
	if ($pid == 0)
	{
		my $client = PaxosWire->new($node);
		my %said;
		for (1 .. 150)
		{
			my $row = 90 + int rand 4;
			my $was = join ' ', $client->simple('BEGIN');
			select undef, undef, undef, 0.005 * rand;
			$was .= ', ' . join ' ', $client->simple("UPDATE item SET v = v + 1 WHERE id = $row");
			select undef, undef, undef, 0.005 * rand;
			$was .= ', ' . join ' ', $client->simple('COMMIT');
			$said{$was}++;
			$client->simple('ROLLBACK') if $was !~ /I$/;
		}
		syswrite $to, join '', map { "$said{$_} $_\n" } keys %said;
		POSIX::_exit(0);
	}
	close $to;
	[ $pid, $from ];
} 1 .. 8;
my %said;
for (@clients)
{
	my ($pid, $from) = @$_;
	while (<$from>) { /^(\d+) (.*)/; $said{$2} += $1; }
	waitpid $pid, 0;
}
my $committed = delete $said{'BEGIN T, UPDATE 1 T, COMMIT I'};
my $overtaken = delete $said{'BEGIN T, UPDATE 1 T, ERROR 40001 I'};
$overtaken += delete $said{'BEGIN T, ERROR 40001 E, ROLLBACK I'} // 0;
my $unknown = delete $said{'BEGIN T, UPDATE 1 T, ERROR 40003 I'} // 0;
delete $said{'BEGIN T, UPDATE 1 T, ERROR 40001 E'};		# cancelled just before COMMIT began
is(join('; ', map { "$said{$_} times $_" } sort keys %said), '', "$committed blocks committed, $overtaken overtaken, $unknown unknown, and no other answer");
cmp_ok($overtaken, '>', 10, 'many were overtaken');
my $sum = $n1->sql_after_barrier('SELECT sum(v) FROM item WHERE id BETWEEN 90 AND 93');
ok($sum >= $committed && $sum <= $committed + $unknown, "what was committed is there once: $sum");

# A pipeline without BEGIN that has not come to its Sync: it is ended when its time is over.
$n1->conf("paxos.yield_timeout = '200ms'");
$n1->reload;
$n1->poll_sql('SHOW paxos.yield_timeout', '200ms');
$w = PaxosWire->new($n1);
$w->say(parse('UPDATE item SET v = 1 WHERE id + 0 = 99'), bind_portal(), execute(), flush_point());
PaxosCluster::poll('it is executed', sub { $w->next_message =~ /^UPDATE/ });
$n2->sql('UPDATE item SET v = 2 WHERE id = 99');
is(join(' ', $w->until_ready), 'ERROR 57P01 closed', 'a pipeline that waits for its client is terminated');

$c->await_equal;
done_testing();
