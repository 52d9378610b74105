# Large writes and DDL that involve leases do not conflict with the transactions of other leases (src/commit/writeset/lease_keys.c).
# With paxos.row_locks = local, under which transactions of different nodes conflict instead of waiting.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.row_locks = local\npaxos.parallel_apply_threshold = -1");
my ($n1, $n2) = $c->nodes;
$n1->sql($_)
  for 'CREATE TABLE small (n int) USING paxos', 'CREATE TABLE large (lease bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos',
  'CREATE TABLE few (lease bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos',
  q{SELECT paxos_session_open('1h', session => 1)}, q{SELECT paxos_session_open('1h', session => 2)};
my ($first, $second) = map { $n1->sql("SELECT paxos_lock('job $_', session => $_)") } 1, 2;

# The transaction commits on a node that has not applied the other statement.
sub commit_beside
{
	my ($transaction, $other) = @_;

	# The window is kept only after a write set.  Without it the transaction would be proposed again.
	$n1->sql('BEGIN; INSERT INTO small VALUES (0); COMMIT');
	$c->await_equal;
	my $session = $n2->session;
	$session->query("BEGIN; $transaction; INSERT INTO small VALUES (1)");
	$n2->held_back(
		sub {
			$n1->sql($other);
			my $applied = $n1->sql('SELECT applied FROM paxos.status');
			$session->ask('COMMIT');
			$n1->poll_sql("SELECT count(*) > 0 FROM paxos.log WHERE slot > $applied AND description ~ 'small'");
		});
	my $answer = $session->answer;
	$session->close;
	return $answer;
}

my $fenced = "SET paxos.fence = $second; INSERT INTO large SELECT FROM generate_series(1, 50000)";
my $referring = 'INSERT INTO large SELECT 2 FROM generate_series(1, 50000)';
is(commit_beside("SET paxos.fence = $first", $fenced), '', 'a large write under another fence');
is(commit_beside("SET paxos.fence = $first", $referring), '', 'one that refers to another lease');
like(commit_beside('SELECT FROM paxos.session WHERE id = 2 FOR UPDATE', $referring), qr/40001/, 'its own lease stays locked');

is(commit_beside('INSERT INTO few VALUES (1)', $referring), '', 'rows that refer to different leases');

$n1->sql(join "\n", map { "SELECT paxos_session_open('1h', session => $_);" } 3 .. 300);
my $many = "SET paxos.fence = $second; INSERT INTO large SELECT 2 + n % 299 FROM generate_series(1, 50000) n";
is(commit_beside("SET paxos.fence = $first", $many), '', 'a fenced write that refers to more leases than it can list');
like(commit_beside('SELECT FROM paxos.session WHERE id = 300 FOR UPDATE', $many), qr/40001/, 'the last of them stays locked');
$n1->sql(join "\n", map { "SELECT paxos_lock('job $_', session => $_);" } 3 .. 300);
is($n1->try("BEGIN; SELECT FROM paxos.lock FOR KEY SHARE; $referring; COMMIT")->{sqlstate}, '54000', 'as many locks are refused');

my $key = 'FOREIGN KEY (lease) REFERENCES paxos.session ON DELETE CASCADE';
is(commit_beside("SET paxos.fence = $first", $_), '', $_)
  for "CREATE TABLE other (lease bigint, CONSTRAINT k $key) USING paxos", 'ALTER TABLE other DROP CONSTRAINT k',
  "BEGIN; ALTER TABLE other ADD $key; COMMIT", 'DROP TABLE other';

done_testing;
