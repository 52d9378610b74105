# A node that leaves or rejoins ends the transactions that use what it drops, and no others (src/entry/admin/leave.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql(<<'END');
CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0);
CREATE TABLE numbered (id serial); CREATE SEQUENCE s; CREATE VIEW v AS SELECT 1; CREATE MATERIALIZED VIEW m AS SELECT 1;
CREATE SCHEMA app; CREATE TYPE mood AS ENUM ('ok'); CREATE ROLE web; SELECT lo_from_bytea(5000, 'old');
END
$c->await_equal;
$n3->sql('SET paxos.ddl = tables; CREATE TABLE mine (id int) USING heap');

sub open_transaction
{
	my ($sql) = @_;
	my $session = $n3->session;
	unlike($session->query("BEGIN; $sql"), qr/ERROR/, "open: $sql");
	return $session;
}

for my $call ('CALL paxos_rejoin()', 'SELECT paxos_leave_cluster()')
{
	my @clients = map { open_transaction($_) } 'UPDATE t SET v = 1', 'TABLE t', 'TABLE v', 'TABLE m', q{SELECT nextval('s')},
	  q{SELECT nextval('numbered_id_seq')}, 'SELECT count(*) FROM paxos.log', 'TABLE paxos.kv', q{SELECT lo_put(5000, 0, 'new')},
	  'CREATE TABLE app.new (m mood)', q{ALTER ROLE web SET work_mem = '5MB'}, q{ALTER DATABASE postgres SET work_mem = '5MB'};
	my $local = open_transaction('TABLE mine');
	$n1->sql(q{SELECT paxos_remove_member('node3')});
	$n3->poll_sql(q{SELECT state = 'removed' FROM paxos.status});
	is($n3->try("SET lock_timeout = '20s'; SET client_min_messages = error; $call")->{err}, '', "$call does not wait for them") or last;
	is($n3->sql("SELECT state FROM pg_stat_activity WHERE query ~ '^TABLE mine'"), 'idle in transaction', '... and leaves a local one alone');
	$_->close for @clients, $local;
	next if $call !~ /rejoin/;
	$n3->poll_sql(q{SELECT state = 'member' AND voter FROM paxos.status});
	is($n3->sql_after_barrier('SELECT v FROM t'), 0, "... and the node gets the cluster's rows");
}
done_testing;
