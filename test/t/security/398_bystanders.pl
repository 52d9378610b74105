# A session that ignores the learner's cancel does not get those of other roles terminated, and sessions that take turns
# do not keep the learner out (src/session/blockers.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN') for $c->nodes;
$n1->sql($_)
  for 'CREATE TABLE t (n int) USING paxos', 'CREATE TABLE refers (lease bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos',
  'GRANT SELECT ON t, paxos.session TO alice, bob';
$c->await_equal;

# Keeps the table locked for so many seconds, although it is canceled.
sub stubborn
{
	my ($table, $seconds) = @_;
	return <<"SQL";
DO \$\$ DECLARE deadline timestamptz; BEGIN
	PERFORM FROM $table;
	deadline := clock_timestamp() + '$seconds s';
	WHILE clock_timestamp() < deadline LOOP
		BEGIN PERFORM pg_sleep_until(deadline); EXCEPTION WHEN query_canceled OR others THEN NULL; END;
	END LOOP;
END \$\$;
SQL
}

sub start_repeating
{
	my ($user, $sql) = @_;
	return $n2->start_sql("\\set ON_ERROR_STOP off\n" . ($sql x 20_000), user => $user);
}

sub await_sleeping
{
	my ($user, $count) = @_;
	$n2->poll_sql("SELECT count(*) = $count FROM pg_stat_activity WHERE usename = '$user' AND wait_event = 'PgSleep'");
	return;
}

# Returns the number of sessions.
sub terminate
{
	my ($user) = @_;
	return $n2->sql("SELECT count(pg_terminate_backend(pid, 60000)) FROM pg_stat_activity WHERE usename = '$user'");
}

for my $case (['t', 'ALTER TABLE t ADD a int'], ['paxos.session', 'DROP TABLE refers'])
{
	my ($table, $ddl) = @$case;
	my @readers = map { start_repeating('alice', "SELECT count(*), pg_sleep(0.01) FROM $table;\n") } 1 .. 3;
	my $blocker = $n2->start_sql(stubborn($table, 600), user => 'bob');
	await_sleeping('alice', 3);
	await_sleeping('bob', 1);
	$n1->sql($ddl);
	$c->await_equal;
	like($n2->finish_sql($blocker)->{err}, qr/57P01/, "$table: the session that blocks is terminated");
	is(terminate('alice'), 3, 'the others are not');
	my $errors = join '', map { $n2->finish_sql($_)->{err} } @readers;
	unlike($errors, qr/40001/, 'nor are short statements on paxos.session canceled') if $table ne 't';
}
unlike($n2->log_since(0), qr/paxos keeper FATAL/, 'the keeper is left alone');

# Their transactions overlap, and none lasts for paxos.yield_timeout.
my @turns = map { start_repeating('bob', stubborn('t', $_)) } 0.7, 0.9, 1.1, 1.3, 1.7;
await_sleeping('bob', 5);
$n1->sql('ALTER TABLE t ADD b int');
$c->await_equal;
terminate('bob');
$n2->finish_sql($_) for @turns;

# A new session is always in the queue.
@turns = ($n2->start_sql(stubborn('t', 600), user => 'bob'));
await_sleeping('bob', 1);
my $alter = $n1->start_sql('ALTER TABLE t ADD c int');
my $deadline = PaxosCluster::now() + 20;
until ($n2->sql(q{SELECT count(*) FROM pg_attribute WHERE attrelid = 't'::regclass AND attname = 'c'}) || PaxosCluster::now() > $deadline)
{
	push @turns, $n2->start_sql(stubborn('t', 600), user => 'bob')
	  if $n2->sql(q{SELECT count(*) = 1 FROM pg_locks WHERE relation = 't'::regclass AND NOT granted}) eq 't';
}
terminate('bob');
$n2->finish_sql($_) for @turns;
ok($n1->finish_sql($alter)->{ok}, 'DDL beside sessions that take turns');
unlike($n2->log_since(0), qr/needed to apply the log/, 'the learner has never given up');

done_testing;
