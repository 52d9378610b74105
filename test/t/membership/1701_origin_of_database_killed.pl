# The server that executes CREATE DATABASE or DROP DATABASE is killed after each step.  Afterwards all nodes agree, without a hand.
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = whole_cluster(room => 2);
my ($n1, $n2, $n3) = $c->nodes;

sub begin { return $n3->start_sql($_[0], name => 'origin'); }
sub origin { return PaxosCluster::poll('the session', sub { $n3->sql(q{SELECT pid FROM pg_stat_activity WHERE application_name = 'origin'}) }); }
sub await_row { my ($node, $condition) = @_; $node->poll_sql("SET paxos.read_consistency = local; SELECT EXISTS (SELECT FROM paxos.databases WHERE name = 'd' AND $condition)"); }
sub hold_launchers { my @pids = map { launcher_of($_) } @_; PaxosCluster::stand_still(@pids); return @pids; }

# PostgreSQL waits for a session of the template.
sub begin_and_hold
{
	my $template = $n3->session(database => 'template1');
	my $statement = begin('CREATE DATABASE d');
	PaxosCluster::poll('a place', sub { PaxosCluster::slurp_line($n3->datadir . '/paxos_places') ne '' && $n3->sql(
		q{SELECT count(*) FROM pg_locks WHERE pid = } . origin() . q{ AND locktype = 'object' AND objid = 1 AND mode = 'ShareLock'}) });
	return ($statement, $template);
}

sub begin_unlisted
{
	my ($statement, $template) = begin_and_hold();
	my $proposer = worker_of($n3, 'proposer');
	my $origin = origin();
	PaxosCluster::stand_still($proposer);
	$template->close;
	PaxosCluster::poll('the database', sub { $n3->sql(q{SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'paxos errand'}, database => 'template1')
		  && $n3->sql(q{SELECT count(*) FROM pg_database WHERE datname = 'd'}, database => 'template1') });
	return ($statement, $proposer, $origin);
}

sub kill_and_check
{
	my ($step, $statement, $exists, @held) = @_;
	$n3->kill9;
	kill 'CONT', @held;
	$n3->finish_sql($statement);
	await_databases($exists ? 'd' : '', $n1, $n2);
	await_in($n1, 'd', 'INSERT INTO t DEFAULT VALUES RETURNING true') if $exists && $step =~ /^DROP/;
	$n3->start;
	await_databases($exists ? 'd' : '', $c->nodes);
	is(join(',', map { databases_of($_) } $c->nodes), $exists ? 'd,d,d' : ',,', $step);
	$n1->sql(q{SELECT paxos_transfer_leadership('node1')});
}

$n1->sql(q{SELECT paxos_transfer_leadership('node1')});
{
	my ($statement, $template) = begin_and_hold();
	kill_and_check('CREATE: after the place', $statement, 0);
}
{
	my ($statement) = begin_unlisted();
	kill_and_check('CREATE: after the local database', $statement, 0);
}
{
	my ($statement, $proposer, $origin) = begin_unlisted();
	PaxosCluster::stand_still($origin);
	kill 'CONT', $proposer;
	await_row($_, q{state = 'creating' AND membership = 'no cluster'}) for $n1, $n2;
	kill_and_check('CREATE: after the row', $statement, 0);
}
{
	my ($statement, $proposer, $origin) = begin_unlisted();
	PaxosCluster::stand_still($origin);
	kill 'CONT', $proposer;
	await_row($n1, q{state = 'creating'});

	# The conversion waits for open transactions.
	my $session = do { local $ENV{PGAPPNAME} = 'paxos node'; $n3->session(database => 'd') };
	$session->query('BEGIN');
	kill 'CONT', $origin;
	await_row($n3, 'members = 1 AND applied > 1');
	kill_and_check('CREATE: in the cluster of one', $statement, 0);
}
{
	my @held = hold_launchers($n1, $n2);
	my $statement = begin('CREATE DATABASE d');
	await_row($n3, 'voters = 3');
	kill_and_check('CREATE: after the root\'s configuration', $statement, 0, @held);
}
{
	my @held = hold_launchers($n1, $n2);
	my $statement = begin('CREATE DATABASE d');
	await_row($n3, 'voters = 3');
	PaxosCluster::stand_still(origin());
	kill 'CONT', @held;
	await_row($_, 'applied > 0') for $n1, $n2;
	kill_and_check('CREATE: after the others have loaded it', $statement, 0);
}
{
	hold_launchers($n3);
	my $statement = begin('CREATE DATABASE d');
	await_row($n1, q{state = 'ready'});
	kill_and_check('CREATE: when it is ready', $statement, 1);
}
$n3->sql('CREATE TABLE t (id serial PRIMARY KEY)', database => 'd');
{
	my $session = $n3->session(database => 'd');
	my $statement = begin('DROP DATABASE d');
	$n3->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'paxos errand' AND pid <> 0}, 1);
	kill_and_check('DROP: during the checks', $statement, 1);
}
{
	hold_launchers($n3);
	my $statement = begin('DROP DATABASE d');
	await_databases('', $n1);
	kill_and_check('DROP: after the decision', $statement, 0);
}
{
	$n2->sql('CREATE DATABASE d');
	PaxosCluster::stand_still($n3->sql(q{SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'}));
	my $statement = begin('DROP DATABASE d');
	$n3->poll_sql(q{SELECT wait_event LIKE 'Checkpoint%' FROM pg_stat_activity WHERE backend_type = 'paxos steward'});
	kill_and_check('DROP: in the middle of removing it', $statement, 0);
}

is($n3->try('CREATE DATABASE d; CREATE DATABASE e')->{err}, '', 'without a fault there is no warning');
is(join(',', map { databases_of($_) } $c->nodes), 'd e,d e,d e', 'no place has been lost');
is($n1->sql(q{SELECT count(*) FROM paxos.cluster_databases WHERE problem IS NOT NULL AND state <> 'root'}), 0, 'and no problem is left');

done_testing();
