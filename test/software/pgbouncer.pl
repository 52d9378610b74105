# PgBouncer with a connection for each transaction, in front of two nodes: more clients than connections,
# settings that belong to a transaction, and those that belong to a role; a lock that no connection has.
use strict;
use warnings;
use FindBin;
use lib $FindBin::RealBin;
use PaxosCluster;
use PgBouncer;
use Test::More;

plan skip_all => 'PgBouncer is not installed' if !PgBouncer::is_installed();

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my @n = $c->nodes;

my $pooled = PgBouncer::in_front_of($c, 2);
$n[0]->sql('CREATE TABLE counter (id int PRIMARY KEY, n int) USING paxos; CREATE TABLE made (id serial PRIMARY KEY, client int) USING paxos');
$n[0]->sql('INSERT INTO counter VALUES (1, 0)');
$c->await_equal;
my $each = 20;
my @clients = map {
	my $client = $_;
	$pooled->start_sql(join("\n", ("UPDATE counter SET n = n + 1 WHERE id = 1;\nBEGIN; INSERT INTO made (client) VALUES ($client); INSERT INTO made (client) VALUES ($client); COMMIT;") x $each), database => 'node' . (1 + $client % 2))
} 1 .. 8;
is(join('', map { $pooled->finish_sql($_)->{err} } @clients), '', 'eight clients, four connections to two nodes');
is($c->same_everywhere('SELECT n, (SELECT count(*) FROM made), (SELECT count(DISTINCT client) FROM made) FROM counter', 'all that they did'), join('|', 8 * $each, 16 * $each, 8), '... is there once');
like($n[0]->sql("SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend' AND application_name = 'psql' AND pid <> pg_backend_pid()"), qr/^[12]$/, 'with two connections to a node');

# ---- settings -----------------------------------------------------------------------------------------------------
# What was written through one node is read through another, which has not applied it yet.
my $token = $pooled->sql('UPDATE counter SET n = 7 WHERE id = 1; SELECT paxos_session_token()', database => 'node1');
my $reader = $n[1]->held_back(sub {
	return $pooled->start_sql("BEGIN; SET LOCAL paxos.read_consistency = session; SET LOCAL paxos.session_token = '$token'; SELECT n FROM counter; COMMIT", database => 'node2');
});
is($pooled->finish_sql($reader)->{out}, 7, 'SET LOCAL brings a token into one transaction');
is($pooled->sql('SHOW paxos.read_consistency', database => 'node2'), 'linearizable', '... and into no other');
$n[2]->sql("SET paxos.ddl = tables; ALTER ROLE postgres SET paxos.read_consistency = 'local'");
is($pooled->sql('SHOW paxos.read_consistency', database => 'node3'), 'local', "a role's setting holds for all of its connections");

# ---- a lock -------------------------------------------------------------------------------------------------------
my $session = $pooled->sql('SELECT paxos_session_open()', database => 'node1');
my $lock = $pooled->sql("SELECT paxos_lock('a', session => $session)", database => 'node1');
is($pooled->sql("SELECT paxos_unlock($lock)", database => 'node2'), 't', 'taken through one connection, given back through another');

done_testing();
