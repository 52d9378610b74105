# A role that keeps PostgreSQL's lock table full does not end the locks of other roles (src/session/lock_space.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.session_ttl = 8s\n");
$c->await_followers;
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE ROLE guest LOGIN; CREATE ROLE app LOGIN'), $_->sql('CREATE DATABASE other') for $c->nodes;
$n1->sql('CREATE TABLE t (id serial PRIMARY KEY) USING paxos');

my $holder = $n1->session(user => 'app');
$holder->query('SELECT pg_advisory_lock(-1)');
my $bystander = $n1->session(user => 'app', database => 'other');
$bystander->query('SELECT count(pg_advisory_lock(-i)) FROM generate_series(1, 500) i');

# It takes every entry that becomes free, for longer than a lease lives.
sub fill
{
	my ($node, $database) = @_;
	my $session = $node->session(user => 'guest', database => $database);
	$session->query('SET paxos.advisory_locks = local');
	$session->ask(<<~'SQL');
	DO $$DECLARE i bigint := 0; deadline timestamptz := clock_timestamp() + '25s';
	BEGIN
	  WHILE clock_timestamp() < deadline LOOP
	    BEGIN LOOP PERFORM pg_advisory_lock(i); i := i + 1; END LOOP;
	    EXCEPTION WHEN out_of_memory THEN PERFORM pg_sleep(0.01); END;
	  END LOOP;
	END$$
	SQL
	return $session;
}

for my $case ([ 'this database, on one node', undef, $n1 ], [ 'another database, on all nodes', 'other', $c->nodes ])
{
	my ($name, $database, @nodes) = @{$case};
	my $offset = $n1->log_size;
	my @sessions = map { fill($_, $database) } @nodes;

	like($_->answer, qr/57P01/, "$name: the session is terminated") for @sessions;
	like($n1->log_since($offset), qr/terminating process $sessions[0]{pid}, which keeps the lock table full/, '... and that is logged');
	PaxosCluster::poll('a write', sub { $n1->try('INSERT INTO t DEFAULT VALUES')->{ok} });
	is($n2->sql('SELECT pg_try_advisory_lock(-1)', user => 'app'), 'f', '... another role keeps its lock');
	is($holder->query('SELECT 1') . $bystander->query('SELECT 1'), '11', '... and its connections');
}

my $large = $n1->session(user => 'guest', database => 'other');
like($large->query('SELECT count(pg_advisory_xact_lock(i)) FROM generate_series(1, 10000000) i'), qr/53200/, 'a transaction that needs too many locks fails');
is($large->query('SELECT 1'), 1, '... and its session continues');
done_testing();
