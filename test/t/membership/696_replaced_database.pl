# A database that has taken the name of the cluster's is not mistaken for the former one, even before the workers have started
# again (paxos_workers_forget_database() in src/base/hold_off.c).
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
	  '-c paxos.read_consistency=linearizable -c default_transaction_isolation=serializable';
	is($n->finish_sql($_)->{out}, 1, "a client can log in after $statement") for @logins;
	unlike($n->log_since(0), qr/terminated by signal/, 'no process has crashed');
	$c->stop_all;
}

# ---- the member's database gets its name back ----

my $c = PaxosCluster->new(nodes => 3, database => 'app');
$c->await_followers;
my ($n, $m) = grep { $_ != $c->leader } $c->nodes;
my @outside = (database => 'postgres');
$n->sql('SELECT paxos_replicate_database(); CREATE TABLE t (id int)');
$m->sql('SELECT paxos_barrier()');
$m->sql("ALTER DATABASE app RENAME TO old;\nCREATE DATABASE app", @outside);
$m->sql('CREATE EXTENSION paxos_ext');
$m->poll_sql('SELECT state FROM paxos.status', 'no cluster');
my $holder = $n->session;
is($holder->query('BEGIN; LOCK TABLE t IN EXCLUSIVE MODE; SELECT pg_try_advisory_lock(1)'), 't', 'a node holds locks');
$m->sql("DROP DATABASE app;\nALTER DATABASE old RENAME TO app", @outside);
my @attempts = map { $m->start_sql("SET paxos.read_consistency = local; $_", options => '-c paxos.report_read_only=off') }
  'SELECT pg_try_advisory_lock(1)', 'BEGIN; LOCK TABLE t IN EXCLUSIVE MODE NOWAIT';
is($m->finish_sql($attempts[0])->{out}, 'f', 'the other does not grant the advisory lock');
is($m->finish_sql($attempts[1])->{sqlstate}, '55P03', 'nor the table lock');

done_testing;
