# A transaction's write set releases its advisory locks (src/features/leases/release_in_set.c).
#
# Fails without each of these:
#	the set deletes the places ("an entry for each lock"), and wakes the next holder (paxos_locks_freed_by_set) ("woken")
#	a lock that the session holds, too, stays (outlasts_set)
#	a request that must not wait does so for a holder that is ending (px_locks_ending) ("finds its rows free")
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.session_ttl = '10min'");
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql(<<'SQL');
SELECT paxos_replicate_database();
CREATE TABLE result (job int);
CREATE TABLE turn (n int);
CREATE TABLE counter (id int PRIMARY KEY, n int);
INSERT INTO counter VALUES (1, 0);
CREATE FUNCTION count_up() RETURNS bool LANGUAGE plpgsql AS
	'BEGIN PERFORM pg_advisory_xact_lock(2); PERFORM FROM counter FOR UPDATE NOWAIT; UPDATE counter SET n = n + 1; RETURN true; END';
CREATE FUNCTION run(job int) RETURNS void LANGUAGE sql AS 'SELECT pg_advisory_xact_lock(job); INSERT INTO result VALUES (job)';
CREATE FUNCTION take_turn() RETURNS bool LANGUAGE plpgsql AS
	'BEGIN PERFORM pg_advisory_xact_lock(1); INSERT INTO turn SELECT count(*) FROM turn; RETURN true; END';
SQL
$c->await_equal;
my ($mine, $theirs) = map { session_on($_) } $n2, $n3;
$_->query('SELECT run(0)') for $mine, $theirs;

my $HELD = q{SELECT count(*) FROM paxos.lock};
my $APPLIED = 'SELECT applied FROM paxos.status';

# Each job is run ten times.  A few entries are allowed for the lease.
for (
	[ 2, 'a block', 'BEGIN; SELECT pg_advisory_xact_lock(#); INSERT INTO result VALUES (#); COMMIT;' ],
	[ 2, 'a function', 'SELECT run(#);' ],
	[ 2, 'SERIALIZABLE', 'BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT run(#); COMMIT;' ],
	[ 2, 'a shared try', 'BEGIN; SAVEPOINT s; SELECT pg_try_advisory_xact_lock_shared(#, 1); RELEASE s; INSERT INTO result VALUES (#); COMMIT;' ],
	[ 3, 'two locks', 'SELECT run(#), run(-#);' ])
{
	my ($entries, $name, $job) = @$_;
	my $before = $n2->sql_after_barrier($APPLIED);
	unlike($mine->query(join '', map { $job =~ s/#/$_/gr } 1 .. 10), qr/ERROR/, "$name: the jobs succeed");
	cmp_ok($n2->sql_after_barrier($APPLIED) - $before, '<=', 10 * $entries + 4, "$name: an entry for each lock, and one for the commit");
	is($n3->sql($HELD), 0, "$name: the locks are free");
}

$mine->query('BEGIN; SELECT run(100)');
blocks($theirs, 'BEGIN; SELECT pg_advisory_xact_lock(100)');
$mine->end;
my $committed = PaxosCluster::now();
$theirs->answer;
cmp_ok(PaxosCluster::now() - $committed, '<', 8, 'the next holder is woken, long before it would look by itself');
is($theirs->query('SELECT count(*) FROM result WHERE job = 100') . $theirs->end, 1, 'and sees the write');

for ('SELECT pg_advisory_lock(7); SELECT run(7)', 'SELECT run(7); SELECT pg_advisory_lock_shared(7)')
{
	$mine->query("BEGIN; $_; SELECT run(8); COMMIT");
	is($theirs->query('SELECT pg_try_advisory_xact_lock(7), pg_try_advisory_xact_lock(8)'), 'f|t', 'a lock of the session stays');
	$mine->query('SELECT pg_advisory_unlock_all()');
}

for (
	[ 'an upgrade', 'SELECT pg_advisory_xact_lock_shared(9); SAVEPOINT s; SELECT run(9); ROLLBACK TO s; SELECT run(10)' ],
	[ 'DDL', 'SELECT run(9); CREATE TABLE made (id int)' ],
	[ 'a table lock', 'LOCK TABLE result; SELECT run(9)' ],
	[ 'a large set', 'SELECT run(9); INSERT INTO result SELECT -1000 FROM generate_series(1, 30000)' ],
	[ 'many locks', 'SELECT run(i) FROM generate_series(1, 40) i' ])
{
	unlike($mine->query("BEGIN; $_->[1]; COMMIT"), qr/ERROR/, "a transaction with $_->[0] commits");
	is($n3->sql($HELD), 0, 'and releases its locks');
}

my $load = $c->start_load(max => 15, clients => 2, statement => 'SELECT take_turn() AND $1::int + $2::int IS NOT NULL');
PaxosCluster::poll('the clients end', sub { @{ $c->load_records($load) } == 90 });
is(join('', map { $_->[2] } @{ $c->finish_load($load) }), 'A' x 90, 'jobs of all nodes succeed');
is($n1->sql('SELECT count(DISTINCT n) FROM turn'), 90, 'and each sees the rows of all before it');

# Another node can apply the release before the origin has committed.
$load = $c->start_load(max => 50, clients => 2, statement => 'SELECT count_up() AND $1::int + $2::int IS NOT NULL');
PaxosCluster::poll('the clients end', sub { @{ $c->load_records($load) } == 300 });
is(join(' ', map { $_->[5] } grep { $_->[2] ne 'A' } @{ $c->finish_load($load) }), '', 'the next holder finds its rows free');

my $since = $n1->sql(q{SELECT paxos_record_changes('paxos.lock', '1 day')});
$mine->query('SELECT run(11)');
is($_->sql_after_barrier("SELECT string_agg(op, '') FROM paxos_changes('paxos.lock', $since)"), 'IDP', 'a change feed has the release') for $n2, $n3;

$c->same_everywhere("SELECT count(*), ($HELD) FROM result", 'the nodes are equal');
done_testing;
