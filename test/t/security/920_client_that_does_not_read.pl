# A client that stops reading cannot stop its node.  PostgreSQL ignores SIGTERM while it sends an error, which it does
# before it releases the locks.  So does a session that commits a write set.
use strict;
use warnings;
use PaxosCluster;
use PaxosWire;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.statement_timeout = 20s\nlog_min_messages = log\n");
$c->await_followers;
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');

$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
$n1->sql('CREATE TABLE mine (id int PRIMARY KEY, v int) USING paxos', %app);
$n1->sql('INSERT INTO mine VALUES (1, 0)', %app);

# The message of its error is larger than the buffers of a connection.
$n1->sql("CREATE DOMAIN loud AS int CHECK (repeat('x', 30000000 + VALUE)::int > 0)", %app);
$c->await_equal;

my $id = 0;

# Sends $sql and reads nothing.  Once that has blocked the session, node 2 runs $elsewhere with local locks, and node 1 must commit.
sub gets_past
{
	my ($name, $sql, $elsewhere) = @_;
	my $client = PaxosWire->new($n1, %app);
	$client->say(PaxosWire::message('Q', "$sql\0"));
	my $running = "SELECT FROM pg_stat_activity WHERE pid = $client->{pid}";
	my $stalled = "SELECT NOT EXISTS ($running AND wait_event IS DISTINCT FROM 'ClientWrite')";

	# The first waits end when the kernel enlarges the buffers.
	PaxosCluster::poll('the session stalls', sub { $n1->sql("$stalled; SELECT pg_sleep(0.5); $stalled") !~ /f/ });
	$n2->sql("SET paxos.row_locks = local; $elsewhere") if defined $elsewhere;
	$id++;
	my $r = $n1->try("SET lock_timeout = '20s'; BEGIN; INSERT INTO t VALUES ($id); COMMIT");
	is($r->{err}, '', $name);
	close $client->{socket};
	$n1->poll_sql("SELECT NOT EXISTS ($running)");
	$c->await_equal;
	return;
}

gets_past('the apply worker gets a row', 'BEGIN; UPDATE mine SET v = -1; SELECT 1::loud', 'UPDATE mine SET v = 1');
gets_past('the apply worker gets a table', 'BEGIN; SELECT FROM mine; SELECT 1::loud', 'ALTER TABLE mine ADD w int');

# The constant is checked after the table has been locked, and before the privileges are.
gets_past('an internal table becomes free', "CREATE RULE r AS ON INSERT TO paxos.window DO SELECT '{1}'::loud[]");

# The first message of this is the trace of NOTIFY during the commit, with the long CALL as its context.
$n1->sql(<<'END', %app);
CREATE PROCEDURE commits(padding text) LANGUAGE plpgsql AS $$ BEGIN
	UPDATE mine SET v = v + 1;
	NOTIFY x;
	SET LOCAL trace_notify = on;
	SET LOCAL client_min_messages = debug1;
	COMMIT;
END $$
END
gets_past('a commit ends', q{DO $$ BEGIN CALL commits('} . 'x' x 30_000_000 . q{'); END $$});
like(join('', $n1->log_since(0)), qr/disconnecting the client of process \d+, which blocks a commit/, 'at the cost of its client');
is($n1->sql('SELECT v FROM mine'), $n2->sql('SELECT v FROM mine'), 'and takes effect on both nodes');

my $slow = PaxosWire->new($n1, %app);
$slow->say(PaxosWire::message('Q', "BEGIN; SELECT FROM mine; SELECT 1::loud\0"));
$n1->poll_sql("SELECT wait_event FROM pg_stat_activity WHERE pid = $slow->{pid}", 'ClientWrite');
$n2->sql('UPDATE mine SET v = 0');
$c->await_equal;
is(join(' ', ($slow->until_ready)[ -2, -1 ]), 'ERROR 22P02 E', "a client that is in nobody's way keeps its connection");

done_testing();
