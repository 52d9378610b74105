# Further databases of 1.4 keep their node ids, and show those of the root (src/log/net/node_ids.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or die "PAXOS_PREVIOUS_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 3, builds => [ ($previous) x 3 ], conf => 'paxos.max_databases = 3');
my ($n1, $n2, $n3) = $c->nodes;
$c->await_followers;
$n1->sql('SELECT paxos_replicate_server()');
$n3->sql('CREATE DATABASE old');
my @old = (database => 'old');
$n3->sql('CREATE TABLE t (id serial PRIMARY KEY, n int); INSERT INTO t (n) VALUES (0)', @old);

sub everywhere { my ($sql, @opt) = @_; return join ' ', map { $_->sql($sql, @opt) } $c->nodes; }
my $stored_ids = everywhere('SELECT node_id FROM paxos.node', @old);
like($stored_ids, qr/ 1$/, 'in 1.4 the founder is node 1');

# ---- node by node ----
my $rows = 1;
my $names = 'old';
for my $n ($c->nodes)
{
	$n->restart_with(undef);
	await_databases($names, $c->nodes);
	await_in($_, 'old', 'INSERT INTO t VALUES (' . (100 + $rows++) . ', 0) ON CONFLICT DO NOTHING; SELECT true') for $c->nodes;
	is(everywhere('SELECT count(*) FROM t', @old), "$rows $rows $rows", "node $n->{number} is upgraded, and all nodes write");
	await_in($_, 'old', 'SELECT count(*) FROM paxos.cluster WHERE error IS NULL', 3) for $n1, $n3;
	next if $n != $n2;
	$n3->stop;
	$c->await_followers;
	$n2->sql('CREATE DATABASE mixed');
	$names = 'mixed old';
	is($n2->sql('SELECT node_id FROM paxos.node', database => 'mixed'), 1, 'while a member runs 1.4, a database gets ids of its own');
}
is(everywhere('SELECT node_id FROM paxos.node', @old), $stored_ids, 'the stored ids stay');

# The root still has the script of 1.4.
$_->poll_sql('SELECT protocol_version FROM paxos.status', $PaxosCluster::PROTOCOL) for $c->nodes;
$n3->sql('CREATE DATABASE new');
is(everywhere('SELECT node_id FROM paxos.node', database => 'new'), '1 2 3', 'a new database has the ids of the root');

# ---- what users see ----
for my $name (qw(old new))
{
	my @in = (database => $name);
	$n3->sql('CREATE TABLE item (id int PRIMARY KEY, n int); INSERT INTO item VALUES (1, 0)', @in);
	is(everywhere('SELECT node_id FROM paxos.status', @in), '1 2 3', "$name: paxos.status");
	is($n2->sql("SELECT string_agg(node_id || name, ' ' ORDER BY name) FROM paxos.$_", @in), '1node1 2node2 3node3', "$name: paxos.$_")
	  for 'members WHERE NOT witness', 'cluster';
	await_in($n2, $name, q{SELECT s.leader = m.node_id FROM paxos.status s, paxos.members m WHERE m.role = 'leader'});

	my $holder = $n3->session(@in);
	$holder->query('BEGIN; UPDATE item SET n = 1');
	my $waiter = $n1->start_sql('UPDATE item SET n = 2', @in);
	await_in($n2, $name, 'SELECT count(*) FROM paxos.lock_waits', 1);
	is($n2->sql('SELECT node, blocker_node, paxos_is_blocked(pid, node) FROM paxos.lock_waits', @in), '1|3|t', "$name: paxos.lock_waits");
	is($n2->sql("SELECT node, paxos_terminate_backend(node, pid) FROM paxos.stat_activity WHERE pid = $holder->{pid}", @in),
		'3|t', "$name: paxos.stat_activity and a signal");
	is($n1->finish_sql($waiter)->{sqlstate}, '00000', '... which ends the blocker');
}

# ---- a server gets a new id ----
$n1->sql(q{SELECT paxos_remove_member('node2')});
$n2->poll_sql('SET paxos.read_consistency = local; SELECT state FROM paxos.status', 'removed');
$n2->sql('CALL paxos_rejoin()');
$n2->poll_sql('SELECT count(*) FROM paxos.databases WHERE usable AND voter', 4);
await_in($n2, 'old', 'SELECT count(*), node_id FROM t, paxos.status GROUP BY 2', "$rows|4");
pass('a rejoin covers databases of both kinds');

# ---- the new script on one node only ----
$n1->sql('ALTER EXTENSION paxos_ext UPDATE');
$n1->fails('BEGIN; CREATE ROLE early; UPDATE t SET n = 1; COMMIT', '0A000', qr/Not all members/, 'a mixed transaction waits for the script on all nodes', @old);
$n1->fails('ALTER DATABASE old CONNECTION LIMIT 9', '0A000', qr/all members/, 'and so do options');

$n2->sql('ALTER EXTENSION paxos_ext UPDATE');
$n3->stop;
$c->await_followers;
$n1->sql('ALTER DATABASE old CONNECTION LIMIT 9');
$n3->start;
$n3->poll_sql(q{SELECT datconnlimit FROM pg_database WHERE datname = 'old'}, 9);
is($n3->sql(q{SELECT extversion FROM pg_extension WHERE extname = 'paxos_ext'}), $PaxosCluster::EXTENSION, 'a member that was down updates its script for them');

done_testing();
