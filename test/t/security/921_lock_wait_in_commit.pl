# The apply worker waits for a session that commits a write set.  An ordinary role cannot stop the node by holding a
# lock that PostgreSQL takes at the end of that commit.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.statement_timeout = 20s\n");
$c->await_followers;
my ($n1, $n2) = $c->nodes;

$_->sql('CREATE ROLE app LOGIN; CREATE ROLE nobody LOGIN') for $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; GRANT INSERT ON t TO app');
$c->await_equal;

my $writer = $n1->session(user => 'app');
$writer->query('CREATE TEMP TABLE scratch (i int) ON COMMIT DELETE ROWS');
my $scratch = $writer->query("SELECT 'scratch'::regclass::oid");

# nextval() locks any relation until the end of the transaction, even if it fails.
sub commit_behind
{
	my ($holder, $id) = @_;
	$holder->query("BEGIN; SAVEPOINT s; SELECT nextval($scratch); ROLLBACK TO s");
	$writer->ask("BEGIN; INSERT INTO scratch VALUES (1); INSERT INTO t VALUES ($id); COMMIT");
	PaxosCluster::poll('the commit waits', sub {
		$writer->answered || $n1->sql("SELECT wait_event_type FROM pg_stat_activity WHERE pid = $writer->{pid}") eq 'Lock';
	});
	return;
}

my $holder = $n1->session(user => 'nobody');
commit_behind($holder, 1);
is($n1->try('INSERT INTO t VALUES (2)')->{err}, '', 'the node goes on');
$holder->close;
is($writer->answer, '', 'the commit succeeds');
like(join('', $n1->log_since(0)), qr/terminating process $holder->{pid}, which blocks the commit of process $writer->{pid}/,
	'the log says why the holder of the lock has gone');

my $admin = $n1->session;
commit_behind($admin, 3);
$admin->query('SELECT pg_sleep(3)');
is($admin->end, '', 'a superuser is waited for');
is($writer->answer, '', 'and then the commit succeeds');
is($n2->sql_after_barrier('SELECT count(*) FROM t'), 3, 'the other node has all rows');

# Formatting a row locks the table of its type, unless the session has cached that.  The loop resets its caches.
$n1->sql('CREATE TABLE theirs (i int); ALTER TABLE theirs OWNER TO nobody');
$writer->query('CREATE TEMP TABLE stash (v theirs, a theirs[]); INSERT INTO stash VALUES (ROW(1), ARRAY[ROW(1)::theirs])');
my $id = 10;
for my $result ('v', 'a', 'ROW(1, a)', 'ARRAY[ROW(a)]')
{
	my $owner = $n1->session(user => 'nobody');
	$writer->query(q{DO $$BEGIN FOR i IN 1..400 LOOP CREATE TEMP TABLE x (i int); DROP TABLE x; END LOOP; END$$});
	$owner->query('BEGIN; LOCK theirs');
	$writer->ask('INSERT INTO t SELECT ' . ++$id . " FROM stash RETURNING (SELECT $result FROM stash)");
	$n1->poll_sql("SELECT wait_event_type FROM pg_stat_activity WHERE pid = $writer->{pid}", 'Lock');
	$n1->sql('INSERT INTO t VALUES (' . ++$id . ')');
	is($owner->end, '', "RETURNING $result does not end the holder of a lock on its type");
	unlike($writer->answer, qr/ERROR/, 'it waits, and then succeeds');
}

done_testing();
