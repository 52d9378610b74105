# A database that has taken the name of the cluster's is no member, even before the workers have started again
# (paxos_membership_here() in src/base/shmem.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

for my $statement ('DROP DATABASE app', 'ALTER DATABASE app RENAME TO old')
{
	my $c = PaxosCluster->new(nodes => 1, database => 'app');
	my ($n) = $c->nodes;
	$n->sql('CREATE ROLE owner LOGIN CREATEDB; CREATE ROLE guest LOGIN; ALTER DATABASE app OWNER TO owner; CREATE DATABASE other OWNER owner');
	$n->sql("SELECT paxos_barrier()");
	$n->sql("$statement;\nALTER DATABASE other RENAME TO app", database => 'postgres', user => 'owner');
	my @logins = map { $n->start_sql('SELECT 1', user => 'guest', options => $_) } '-c paxos.report_read_only=on',
	  '-c paxos.transparent_reads=on -c paxos.read_consistency=linearizable -c default_transaction_isolation=serializable';
	is($n->finish_sql($_)->{out}, 1, "a client can log in after $statement") for @logins;
	unlike($n->log_since(0), qr/terminated by signal/, 'no process has crashed');
	$c->stop_all;
}

done_testing;
