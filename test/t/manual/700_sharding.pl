# docs/sharding.md, carried out: a hash-partitioned table over two clusters, of which the second is a replicated
# database.  Covers the statements that postgres_fdw sends, what is atomic, and a node killed in each shard.
use strict;
use warnings;
use FindBin;
use PaxosCluster;
use Test::More;

my $page = PaxosCluster::Node::slurp("$FindBin::RealBin/../../../docs/sharding.md");
my ($on_shard, $on_router, $example, $two_phase, @more) = $page =~ /^```sql\n(.*?)^```/msg;
is(scalar @more, 0, 'the page has four blocks');

# postgres_fdw insists that the server asks an unprivileged role for its password.
sub require_password
{
	my ($node) = @_;
	my $file = $node->datadir . '/pg_hba.conf';
	my $rules = PaxosCluster::Node::slurp($file);
	open my $f, '>', $file or die "$file: $!\n";
	print $f "host all app 127.0.0.1/32 scram-sha-256\n$rules\n";
	close $f or die "$file: $!\n";
	return;
}

my @shards = map { PaxosCluster->new(nodes => 3, database => 'app', relay => 1, conf => 'max_prepared_transactions = 1', prepare => \&require_password) } 0, 1;
$_->sql(q{CREATE ROLE app LOGIN PASSWORD 'secret'}) for $shards[0]->nodes;
$shards[1]->node(1)->sql(q{SELECT paxos_replicate_database(); CREATE ROLE app LOGIN PASSWORD 'secret'});
for my $shard (@shards)
{
	$shard->node(1)->sql($on_shard);
	my $ports = join ',', map { $_->{port} } $shard->nodes;
	$on_router =~ s/host '\w+,\w+,\w+', port '5432'/host '127.0.0.1,127.0.0.1,127.0.0.1', port '$ports'/ or die "no list of hosts\n";
}
my $router = PaxosCluster->new(nodes => 1, extension => 0)->node(1);
$router->sql("CREATE ROLE app LOGIN; $on_router");
is($router->sql($example, user => 'app'), '1000|99990', 'the example runs');

my ($prepare, $commit) = split /^-- when.*/m, $two_phase;
$_->node(1)->sql($prepare) for @shards;
$_->node(2)->sql($commit) for @shards;
is($router->sql('SELECT sum(balance) FROM account', user => 'app'), 99980, 'so does the two-phase commit');
$router->sql('UPDATE account SET balance = balance + 10 WHERE id = 1', user => 'app');

my ($app, $other) = map { $router->session(user => 'app') } 1, 2;
my @ids = map { [ split /\n/, $_->node(3)->sql_after_barrier('SELECT id FROM account WHERE id > 1 ORDER BY id') ] } @shards;
is(@{ $ids[0] } + @{ $ids[1] }, 999, 'each row is in one shard');
cmp_ok(scalar @{ $ids[$_] }, '>', 400, "shard $_ has its share") for 0, 1;

sub deposit { my ($id) = @_; return "UPDATE account SET balance = balance + 1 WHERE id = $id"; }
sub balance { my ($id) = @_; return $other->query("SELECT balance FROM account WHERE id = $id"); }

# ---- what postgres_fdw sends ----
for my $i (0, 1)
{
	my ($id, $second) = splice @{ $ids[$i] }, 0, 2;
	is($app->query(deposit($id) . ' RETURNING balance'), 101, "shard $i: an UPDATE that is sent as a whole");

	# random() is not sent, so the router locks rows with a cursor, and changes them by ctid in a prepared statement.
	my $by_ctid = "UPDATE account SET balance = balance + 1 WHERE id IN ($id, $second) AND random() < 2";
	like($app->query("EXPLAIN VERBOSE $by_ctid"), qr/WHERE ctid = \$1/, "shard $i: another one is sent row by row");
	is($app->query("BEGIN; $by_ctid; SAVEPOINT s; $by_ctid; ROLLBACK TO s; $by_ctid; COMMIT") . balance($id),
		103, "shard $i: it works, also with savepoints");
	is($app->query("DELETE FROM account WHERE id = $second AND random() < 2 RETURNING balance"), 102, "shard $i: DELETE by ctid");
	like($app->query("INSERT INTO account VALUES ($id)"), qr/ERROR:  23505/, "shard $i: the key is unique");
	is($app->query("INSERT INTO account VALUES ($id), ($second) ON CONFLICT DO NOTHING RETURNING id"), $second, "shard $i: ON CONFLICT");
	is($app->query("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT balance FROM account WHERE id = $id; COMMIT"), 103, "shard $i: SERIALIZABLE");
	is($app->query("BEGIN; SELECT balance FROM account WHERE id = $id FOR UPDATE; COMMIT"), 103, "shard $i: FOR UPDATE");
	$shards[$i]->same_everywhere('SELECT sum(id * balance) FROM account', "shard $i: all nodes have the same rows");

	# The other writer is on another node, and commits after the router has taken its snapshot.
	$app->query("BEGIN; SELECT FROM account WHERE id = $id");
	$shards[$i]->node(2)->sql(deposit($id));
	like($app->query(deposit($id) . '; COMMIT'), qr/ERROR:  40001/, "shard $i: a concurrent change is a conflict");
	is(balance($id), 104, "shard $i: and no update is lost");
}
$router->sql(qq{COPY account (id) FROM STDIN;\n} . join('', map { "$_\n" } 1001 .. 1010) . "\\.\n", user => 'app');
is($app->query('SELECT count(*) FROM account'), 1010, 'COPY');
like($app->query('UPDATE account SET id = 0 WHERE id = 1'), qr/ERROR:  42501/, 'the partition key cannot be changed');

# ---- what is atomic ----
my @pair = map { shift @$_ } @ids;
my $both = join '; ', map { deposit($_) } @pair;
like($app->query("BEGIN; $both; INSERT INTO account VALUES (1); COMMIT"), qr/ERROR:  23505/, 'an error before COMMIT');
is(join(' ', map { balance($_) } @pair), '100 100', 'rolls back both shards');

$app->query("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM account WHERE id = $pair[0]");
$other->query("BEGIN; $both; COMMIT");
is($app->query(join('', map { "SELECT balance FROM account WHERE id = $_;" } @pair) . 'COMMIT'), "100\n101",
	'a reader of two shards can see half a transaction');

# Whichever shard commits first keeps its change when the other one fails.
my $open_transactions = q{FROM pg_stat_activity WHERE usename = 'app' AND state = 'idle in transaction'};
my @kept;
for my $i (0, 1)
{
	my @rows = map { shift @$_ } @ids;
	$app->query(join '; ', 'BEGIN', map { deposit($_) } @rows);
	$_->sql("SELECT pg_terminate_backend(pid, 60000) $open_transactions") for $shards[$i]->nodes;
	like($app->query('COMMIT'), qr/ERROR:  (08006|57P01)/, "COMMIT fails if the connection to shard $i is lost");
	is(balance($rows[$i]), 100, 'that shard has not committed');
	push @kept, balance($rows[ 1 - $i ]);
}
is(join(' ', sort @kept), '100 101', 'the other shard has committed in one of the two cases');

# ---- failures ----
# Connects the session anew, to node 1 of each shard, and makes these nodes the leaders.
sub use_first_nodes
{
	for my $shard (@shards)
	{
		$shard->node(1)->poll_sql('SELECT can_write FROM paxos_health()');
		$shard->node(1)->sql(q{SELECT paxos_transfer_leadership('1')});
	}
	PaxosCluster::poll('the router uses the first hosts', sub {
		$_->query('SELECT postgres_fdw_disconnect_all()') for $app, $other;
		$app->query('BEGIN; SELECT count(*) FROM account');
		my $used = grep { $_->node(1)->sql("SELECT count(*) $open_transactions") } @shards;
		$app->query('ROLLBACK');
		return $used == @shards;
	});
	return;
}

# On a busy machine an election can take longer than a login waits for it.
sub await_failover
{
	my ($shard) = @_;
	$shard->node($_)->poll_sql('SELECT s.leader IN (2, 3) AND h.can_write FROM paxos.status s, paxos_health() h') for 2, 3;
	return;
}

@pair = map { shift @$_ } @ids;
use_first_nodes();
$shards[0]->cut([1], [ 2, 3 ]);
$shards[0]->node(1)->sql(q{ALTER SYSTEM SET paxos.statement_timeout = '1s'; SELECT pg_reload_conf()});
$shards[0]->node(1)->poll_sql('SHOW paxos.statement_timeout', '1s');
await_failover($shards[0]);    # until then, the node can have a read lease
like($app->query("SELECT FROM account WHERE id = $pair[0]"), qr/ERROR:  57P03/, 'a connection stays with a node that is cut off');
is($app->query("SELECT postgres_fdw_disconnect_all(); SELECT balance FROM account WHERE id = $pair[0]"), "t\n100", 'a new one skips it');
$shards[0]->node(1)->sql('ALTER SYSTEM RESET paxos.statement_timeout; SELECT pg_reload_conf()');
$shards[0]->node(1)->poll_sql('SHOW paxos.statement_timeout', '2min');
$shards[0]->heal;

use_first_nodes();
is($app->query(deposit($pair[0]) . '; BEGIN; ' . deposit($pair[1])), '', 'one write is committed, and one is open');
$_->node(1)->kill9 for @shards;
like($app->query('COMMIT'), qr/ERROR:  08006/, 'the open transaction fails');
await_failover($_) for @shards;
is($app->query(deposit($pair[0]) . ' RETURNING balance'), 102, 'shard 0 goes on, with the committed write');
is($app->query(deposit($pair[1]) . ' RETURNING balance'), 101, 'shard 1 goes on, without the open one');
is($app->query('SELECT count(*) FROM account'), 1010, 'all rows are there');

$shards[0]->node(3)->kill9;
is($app->query(deposit($pair[1]) . ' RETURNING balance'), 102, 'shard 1 works while shard 0 has no majority');

$_->start for $shards[0]->node(3), map { $_->node(1) } @shards;
$shards[$_]->same_everywhere('SELECT sum(id * balance) FROM account', "shard $_: the killed nodes catch up") for 0, 1;
# ---- why the page does not grant UPDATE on the partition key ----
my ($from, $to) = map { shift @$_ } @ids;
$router->sql('GRANT UPDATE ON account TO app');
$app->query("DELETE FROM account WHERE id = $to");
is($app->query("UPDATE account SET id = $to WHERE id = $from RETURNING id; SELECT count(*) FROM account WHERE id = $to"),
	"$to\n0", 'a row with a changed key is no longer found');

$_->close for $app, $other;
done_testing();
