# The extension awaits a client's next request in place of PostgreSQL
# (hooks/client_message.c).  An idle session must behave as it always does.
use strict;
use warnings;
use PaxosCluster;
use PaxosWire;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0)');
$n1->sql('SET paxos.ddl = tables; CREATE TABLE counted (id int) USING heap; RESET paxos.ddl');

sub next_said
{
	my ($client) = @_;
	my $said = '';
	$said = $client->next_message // 'closed' while $said eq '';
	return $said;
}

my $client = PaxosWire->new($n1);
$n1->poll_sql("SELECT state, wait_event FROM pg_stat_activity WHERE pid = $client->{pid}", 'idle|ClientRead');
$n1->sql("SELECT pg_cancel_backend($client->{pid})");
is(join('|', $client->simple('SELECT 1')), 'row 1|SELECT 1|I', 'a cancel finds nothing to cancel');

$client->simple('LISTEN news');
$n1->sql(q{NOTIFY news, 'hello'});
is(next_said($client), 'heard news,hello', 'a notification is delivered');

# The second transaction comes too soon after the first to flush its statistics itself.
$client->simple($_) for 'SELECT pg_stat_force_next_flush()', 'INSERT INTO counted VALUES (1)';
ok($n1->poll_sql(q{SELECT n_tup_ins FROM pg_stat_user_tables WHERE relname = 'counted'}, 1), 'statistics are flushed');

$client->simple('BEGIN; SELECT v FROM t WHERE id = 1');
$n2->sql('SET paxos.row_locks = local; TRUNCATE t');
$n1->poll_sql("SELECT state FROM pg_stat_activity WHERE pid = $client->{pid}", 'idle in transaction (aborted)');
is(join('|', $client->simple('COMMIT')), 'ERROR 40001|I', 'a transaction that blocks the log is aborted, and keeps its connection');

$n1->sql("SELECT pg_terminate_backend($client->{pid})");
is(next_said($client), 'ERROR 57P01', 'it can be terminated');

for my $case ([ 'SET idle_session_timeout = 100', '57P05' ], [ 'BEGIN; SET idle_in_transaction_session_timeout = 100', '25P03' ])
{
	$client = PaxosWire->new($n1);
	$client->simple($case->[0]);
	is(next_said($client), "ERROR $case->[1]", $case->[0]);
}

done_testing;
