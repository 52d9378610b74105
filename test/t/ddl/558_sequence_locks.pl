# With cluster-wide table locks, nextval() and DDL on an ordered sequence wait for each other on all nodes.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $cluster = PaxosCluster->new(nodes => 2);
$cluster->await_followers;
my ($one, $two) = $cluster->nodes;
$one->sql('SELECT paxos_replicate_database()');
my $ddl = $one->session;

# Does the statement wait for a lock on that node, or has it ended?
sub waits
{
	my ($session, $node, $sql) = @_;
	$session->ask($sql);
	PaxosCluster::poll('a wait or the result',
		sub { $session->answered || $node->sql(q{SELECT count(*) FROM pg_locks WHERE relation = 's'::regclass AND NOT granted}) });
	return !$session->answered;
}

for my $node ($one, $two)
{
	my $where = 'node ' . $node->id;
	my $user = $node->session;
	$ddl->query('CREATE SEQUENCE s');
	$user->query("SELECT nextval('s')");

	$ddl->query('BEGIN; ALTER SEQUENCE s RESTART WITH 50');
	ok(waits($user, $node, "SELECT nextval('s')"), "$where: nextval() waits for ALTER SEQUENCE");
	is($ddl->end, '', 'which commits');
	is($user->answer, 50, 'and sees its result');

	$user->query("BEGIN; SAVEPOINT a; SELECT nextval('s'); ROLLBACK TO a");
	ok(waits($ddl, $node, 'ALTER SEQUENCE s INCREMENT 10'), "$where: ALTER SEQUENCE waits for a transaction that has drawn");
	is($user->query("SELECT max(nextval('s')) FROM generate_series(1, 100); COMMIT"), 151, 'which can go on drawing');
	is($ddl->answer, '', 'and then succeeds');

	is($user->query("BEGIN; SELECT setval('s', 7)"), 7, 'setval()');
	ok(waits($ddl, $node, 'DROP SEQUENCE s'), "$where: makes DROP SEQUENCE wait");
	is($user->end . $ddl->answer, '', 'and both succeed');
}

done_testing();
