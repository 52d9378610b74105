# A connection that ends while it waits for a lock withdraws its request, however long the name is (session/wait.c).
# Otherwise its lease would get the lock, and block those behind it without anybody knowing.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
my ($holder, $lease) = map { $node->sql(q{SELECT paxos_session_open('1h')}) } 1, 2;

for my $length (10, 1000)
{
	my $name = "repeat('n', $length)";
	my $requests = "SELECT count(*) FROM paxos.lock WHERE name = $name";
	my $waiter = $node->session;

	$node->sql("SELECT paxos_lock($name, session => $holder)");
	$waiter->ask("SELECT paxos_lock($name, '10min', $lease)");
	$node->poll_sql($requests, 2);
	$node->sql("SELECT pg_terminate_backend($waiter->{pid}, 60000)");
	is($node->sql_after_barrier($requests), 1, "a name of $length bytes");
}
done_testing;
