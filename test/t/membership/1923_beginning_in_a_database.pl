# A server votes in a new database under its id in the root, before it has the tables, and only once (src/features/server/beginning.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use PaxosServer;
use Test::More;

my $c = whole_cluster(room => 2);
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql(q{SELECT paxos_transfer_leadership('node1')});

my @d = (database => 'd');
my $local = 'SET paxos.read_consistency = local;';
sub await_row { my ($node, $condition) = @_; $node->poll_sql("$local SELECT EXISTS (SELECT FROM paxos.databases WHERE name = 'd' AND $condition)"); }
sub await_lock { $n3->poll_sql("SELECT EXISTS (SELECT FROM pg_locks l JOIN pg_stat_activity a USING (pid) WHERE NOT granted AND backend_type = 'paxos $_[0]')"); }
sub ids { return join ' ', map { $_->sql('SELECT node_id FROM paxos.status', @_) } $c->alive; }

# ---- a node is down ----
$n3->stop;
$n2->sql('CREATE DATABASE d');
$n2->sql('CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)', @d);
is($n2->sql('SELECT voters, protocol_version FROM paxos.status', @d), "3|$PaxosCluster::PROTOCOL", 'a node that is down is a voter of a new database');
$n2->kill9;
$n3->start;
await_in($n1, 'd', 'INSERT INTO t VALUES (2) ON CONFLICT DO NOTHING; SELECT true');
await_in($n3, 'd', 'SELECT count(*) FROM t', 2);
pass('it takes the place of the founder');
$n2->start;
await_databases('d', $n2);
is(ids(@d), '1 2 3', 'each node has the id that it has in the root');

# ---- it is killed after each step ----
for my $step (1 .. 3)
{
	$n1->sql('DROP DATABASE d');
	my $row_brake = $n3->session;
	$row_brake->query('BEGIN; LOCK paxos.further_database IN SHARE MODE');
	my $statement = $n1->start_sql('CREATE DATABASE d');
	await_lock('steward');
	await_row($n3, q{membership = 'forming'});
	my $node_brake;
	if ($step == 2)
	{
		local $ENV{PGAPPNAME} = 'paxos node';    # no client gets in yet
		$node_brake = $n3->session(@d);
		$node_brake->query('BEGIN; LOCK paxos.node IN SHARE MODE');
		$row_brake->end;
		await_lock('errand');
	}
	elsif ($step == 3)
	{
		PaxosCluster::stand_still(worker_of($n3, 'learner', 'd'));
		$row_brake->end;
		await_row($n3, 'voter');
		await_databases('d', $n1, $n2);
		$n1->sql(q{SELECT paxos_kv_put('k', '1')}, @d);
		$n2->stop;
		PaxosCluster::poll('a write', sub { $n1->try(q{SELECT paxos_kv_put('k', '2')}, @d)->{err} eq '' });
		is($n3->sql("$local SELECT applied FROM paxos.databases WHERE name = 'd'"), 0, 'a voter without tables makes a majority');
		$n2->start;
	}
	$n3->kill9;
	is($n1->finish_sql($statement)->{sqlstate}, '00000', "step $step: the database is created without the killed node");
	await_in($n1, 'd', "SELECT count(*) FROM paxos_kv_put('k', '$step')", 1);
	$n3->start;
	await_databases('d', $c->nodes);
	is($n3->sql(q{SELECT value, node_id FROM paxos.kv, paxos.status}, @d), "$step|3", '... which gets it afterwards');
}

# ---- amnesia ----
$n3->sql('SELECT paxos_leave_cluster(force => true)', @d);
await_row($n3, q{problem ~ 'forgotten what it promised'});
is($n3->sql(q{SELECT membership FROM paxos.databases WHERE name = 'd'}), 'no cluster', 'a node that has lost its identity does not begin again');
$n3->fails('CALL paxos_rejoin()', '55000', qr/one node id in all databases/, 'nor can it rejoin one database', @d, name => 'paxosctl');
$n1->sql(q{SELECT paxos_remove_member('node3')});
$n3->poll_sql("$local SELECT state FROM paxos.status", 'removed');
$n3->sql('CALL paxos_rejoin()');
await_row($n3, 'usable AND voter');
is(ids(@d), '1 2 4', 'the whole server rejoins under a new id');

# ---- other founders ----
$n1->sql(q{DROP DATABASE d; SELECT paxos_demote_member('node2')});
is($n3->sql('SELECT count(*) FROM paxos.further_database'), 0, 'the root forgets a database that is dropped');
$n2->sql('CREATE DATABASE d');
is($n2->sql(q{SELECT string_agg(node_id::text, ' ' ORDER BY node_id) FROM paxos.members WHERE voter}, @d), '1 4', 'a founder needs no vote');

# ---- the only survivor has no tables ----
$n1->sql(q{DROP DATABASE d; SELECT paxos_promote_member('node2')});
my $brake = $n3->session;
$brake->query('BEGIN; LOCK paxos.further_database IN SHARE MODE');
my $statement = $n1->start_sql('CREATE DATABASE d');
await_lock('steward');
my $learner = worker_of($n3, 'learner', 'd');
PaxosCluster::stand_still($learner);
$brake->end;
await_row($n3, q{voter AND state = 'ready'});
PaxosCluster::poll('its place is ready', sub { $n3->try('SELECT', @d)->{err} =~ /is closed/ });
$_->kill9 for $n1, $n2;
$n1->finish_sql($statement);
kill 'CONT', $learner;
like($n3->try('SELECT paxos_recover_from_majority_loss(true)')->{err}, qr/database "d" is not recovered/, 'a recovery makes no empty database');
ctl_fails($n3, ['recover'], 1, qr/database "d" is not recovered/, '... and paxosctl fails');
is($n3->try('DROP DATABASE d')->{err}, '', '... and it can be dropped');

done_testing();
