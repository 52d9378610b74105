# A statement requests its locks in batches, and queues only for one at a time (src/features/table_locks/table_lock.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosLocks;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($n1, $n2, $n3) = my @n = $c->nodes;
my ($s1, $s2, $s3) = map { $_->session } @n;
my $tables = join ', ', map { "many.t$_" } 1 .. 40;

$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE reader; CREATE SCHEMA many; CREATE TABLE many.event (day int, n int) PARTITION BY LIST (day)');
$n1->sql(join '', 'BEGIN;',
	(map { "CREATE TABLE many.t$_ (id serial); CREATE TABLE event$_ PARTITION OF many.event FOR VALUES IN ($_);" } 1 .. 40), 'COMMIT');
$c->await_equal;

# The first node is the arbiter, so it gets every request of the others.
$n1->sql(q{ALTER SYSTEM SET log_statement = 'all'});
$n1->reload;
$n1->poll_sql(q{SELECT current_setting('log_statement') = 'all'});
for my $sql (
	'GRANT SELECT ON ALL TABLES IN SCHEMA many TO reader',
	"TRUNCATE $tables RESTART IDENTITY",
	"BEGIN; LOCK $tables; COMMIT",
	'CREATE INDEX ON many.event (n)',
	'ALTER TABLE many.event ADD note text')
{
	my $from = $n1->log_size;
	$n2->sql($sql);
	my $requests = () = $n1->log_since($from) =~ /execute .*paxos\.lock_table\(/g;
	ok($requests > 0 && $requests < 30, substr($sql, 0, 30) . ' takes few requests') or diag "$requests requests";
	$c->await_equal;
}

sub locked
{
	my ($node) = @_;
	return $node->sql("SELECT count(*) FROM pg_locks WHERE locktype = 'relation' AND relation = ANY ('{$tables}'::regclass[]) "
		  . "AND granted AND mode = 'AccessExclusiveLock'");
}

$s2->query("BEGIN; SAVEPOINT s; LOCK $tables");
is(locked($_), 40, 'a node has all locks of a batch') for @n;
is($s2->query('ROLLBACK TO s'), '', 'a rollback to a savepoint');
PaxosCluster::poll('the locks are released', sub { !grep { locked($_) } @n });
$s2->query('COMMIT');

$s3->query('BEGIN; INSERT INTO many.t25 VALUES (1)');
like($n2->try("BEGIN; LOCK $tables NOWAIT")->{err}, qr/could not obtain lock on relation "t25"/, 'NOWAIT names the busy table');
like($n2->try("SET lock_timeout = '200ms'; TRUNCATE $tables")->{err}, qr/lock timeout/, 'lock_timeout ends the wait');
PaxosCluster::poll('the locks are released', sub { !grep { locked($_) } @n });

$s2->ask("BEGIN; LOCK $tables; SELECT (SELECT count(*) FROM many.t25) + (SELECT count(*) FROM many.t26); COMMIT");
await_lock($n3, 't25', 'AccessExclusiveLock', 0);
is(locked($n3), 24, 'a waiting statement holds the tables that precede the busy one');
is($s3->query('INSERT INTO many.t26 VALUES (1); COMMIT'), '', 'so their order prevents a deadlock');
is($s2->answer, 2, 'and it sees what it has waited for');

# The learner needs a table of the batch before the statement can go on.
$c->await_equal;
$n2->held_back(sub {
	$n1->sql('INSERT INTO many.t30 VALUES (1)');
	$s2->ask("BEGIN; LOCK $tables; SELECT count(*) FROM many.t30; COMMIT");
	await_lock($n2, 't40', 'AccessExclusiveLock', 1);
});
is($s2->answer, 1, 'the learner shares the locks of a batch');

done_testing();
