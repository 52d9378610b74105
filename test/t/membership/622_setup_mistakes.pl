# Ordinary mistakes in setting up a cluster: the error names the cause, and says what to do.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, form => 0);
my ($n1, $n2) = $c->nodes;
my ($one, $two) = map { $_->member_conninfo } $c->nodes;
my $closed = PaxosCluster::free_port();

sub hints
{
	my ($node, $sql, $error, $hint) = @_;
	return like($node->try($sql)->{err}, qr/ERROR: .*$error.*^HINT: .*$hint/ms, "$error: $hint");
}

sub create { return 'SELECT paxos_create_cluster(ARRAY[' . join(', ', map { "'$_'" } @_) . '])'; }

hints($n1, create($one, 'db2'), 'is invalid', 'syntax of libpq');
hints($n1, create($one, "$two port=$closed"), 'Connection refused', 'listen_addresses');
hints($n1, create($one, "$two user=missing"), 'FATAL:  role "missing" does not exist', 'role must exist');
hints($n1, create($one, $one), 'same name or connection string', 'each server once');
hints($n1, create($one, "$one sslmode=disable"), 'are the same server', 'each server once');
hints($n1, 'BEGIN; ' . create($one), 'transaction block', 'without BEGIN');
$n1->sql(create($one));
hints($n1, create($one), 'belong to cluster', 'paxos.cluster');
hints($n1, create($one, $two), 'does not', 'paxos_add_member');
hints($n1, "SELECT paxos_add_member('$two', 'node1')", 'is called "node1"', 'another name');
hints($n1, "SELECT paxos_add_member('$two port=$closed')", 'Connection refused', 'listen_addresses');

# ---- a member that starts without the library ----

$n1->sql("SELECT paxos_add_member('$two', voter => false)");
$n1->sql('CREATE TABLE t (id int PRIMARY KEY, v int) USING paxos');
$n1->sql('INSERT INTO t VALUES (1, 1)');
$n2->poll_sql('SELECT count(*) FROM t', 1);
$n2->conf("shared_preload_libraries = ''");
$n2->restart;
my $not_loaded = 'must be loaded when the server starts';
hints($n2, $_, $not_loaded, 'shared_preload_libraries') for
  'INSERT INTO t VALUES (2, 2)', 'UPDATE t SET v = 2', 'DELETE FROM t', 'TRUNCATE t', q{SELECT paxos_upsert('t', '{"id": 3}')},
  'SELECT * FROM paxos.cluster', 'SELECT * FROM t', 'SELECT v FROM t WHERE id = 1', 'COPY t TO STDOUT', 'TABLE paxos.kv',
  'CREATE TABLE u (id int PRIMARY KEY) USING paxos';
like($n2->sql('SELECT why FROM paxos_health()'), qr/not in shared_preload_libraries/, 'its health check says so');
like($n1->sql('SELECT error FROM paxos.cluster WHERE NOT self'), qr/$not_loaded/, 'and so do the other members');
$n1->poll_sql("SELECT last_error ~ '$not_loaded' FROM paxos.members WHERE NOT self");

done_testing;
