# Local objects keep PostgreSQL's behavior beside ordered sequences and cluster-wide table locks.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $cluster = PaxosCluster->new(nodes => 1);
$cluster->await_leader;
my $node = $cluster->node(1);
$node->sql('CREATE TABLE l (id serial, v int); INSERT INTO l (v) VALUES (1); CREATE VIEW v AS TABLE l');
$node->sql('SELECT paxos_replicate_new_objects()');
$node->sql('CREATE SEQUENCE s START 100');
my $session = $node->session;

$session->query('BEGIN; LOCK v');
$node->fails("SET statement_timeout = '10s'; BEGIN; LOCK v NOWAIT", '55P03', qr/could not obtain lock on relation "v"/,
	'NOWAIT does not wait for a local view');
$session->query('COMMIT');

is($session->query("SELECT nextval('s'); COPY l (v) FROM STDIN;\n1\n\\.\nSELECT lastval()"), "100\n2",
	'lastval() follows a local sequence in COPY');

$node->fails(
	q{SET paxos.local_writes = allow; BEGIN; ALTER SEQUENCE s MAXVALUE 1000; ALTER TABLE l ADD n int DEFAULT nextval('s'); COMMIT},
	'0A000', qr/cannot be used in this context/, 'a call that cannot be replaced is refused after ALTER SEQUENCE, too');
is($node->sql(q{BEGIN; ALTER SEQUENCE s MAXVALUE 2000; SELECT nextval('s'); COMMIT}), 101, 'one in a query is not');

done_testing();
