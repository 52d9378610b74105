# Building an index requires the EXECUTE privilege on its functions.  The statement must fail on the node where it is issued,
# before anything is sent.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
$n1->sql(q{CREATE TABLE t (k text PRIMARY KEY); INSERT INTO t VALUES ('a');
	CREATE TABLE p (k text PRIMARY KEY) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p DEFAULT; INSERT INTO p VALUES ('a')}, %app);
$n1->sql('REVOKE EXECUTE ON FUNCTION md5(text) FROM PUBLIC');
for my $sql ('CREATE INDEX ON t (md5(k))', 'ALTER TABLE t ADD EXCLUDE (md5(k) WITH =)', 'CREATE INDEX ON p (md5(k))')
{
	like($n1->try($sql, %app)->{err}, qr/ERROR:  42501/, "revoked on all nodes: $sql");
	is($n1->sql("SELECT * FROM $PaxosCluster::OWN_ALARMS"), '', 'no command has failed in the log');
}

$n2->sql('SET paxos.ddl = tables; GRANT EXECUTE ON FUNCTION md5(text) TO PUBLIC');
like($n1->try('CREATE INDEX i ON t (md5(k))', %app)->{err}, qr/ERROR:  42501/, 'revoked on the origin only');
unlike($n1->sql('SELECT * FROM paxos.alarms'), qr/stuck/, 'the origin applies the log');
is($n2->sql_after_barrier(q{SELECT to_regclass('i')}), '', 'no node has the index');
done_testing;
