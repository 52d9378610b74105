# ALTER TABLE ONLY ... SET DEFAULT nextval() leaves the partitions alone (src/features/sequences/origin.c).
use strict;
use warnings;
use PaxosPlain;
use PaxosSchema;
use Test::More;

my $c = PaxosPlain::cluster('app');
my $n = $c->node(1);
PaxosPlain::same_output($n, 'ONLY', <<'SQL');
CREATE TABLE p (id serial, k int) PARTITION BY LIST (k)
CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1)
CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2)
CREATE TABLE p3 PARTITION OF p FOR VALUES IN (3)
ALTER TABLE p1 ALTER id SET DEFAULT 7
ALTER TABLE p2 ALTER id DROP DEFAULT
ALTER TABLE ONLY p ALTER id SET DEFAULT nextval('p_id_seq')
SQL
PaxosSchema::resync($c, $c->node(3));
PaxosPlain::same_contents($c, 'the partitions keep their defaults');

my $dump = $n->datadir . '.sql';
$n->run('dump', 'pg_dump', '-d', $n->conninfo . ' dbname=plain', '--no-table-access-method', '-f', $dump);
$n->sql('DROP TABLE p; ' . PaxosCluster::Node::slurp($dump));
PaxosPlain::same_contents($c, 'also in a restore');

$n->sql(<<'SQL');
CREATE TABLE q (id int NOT NULL) PARTITION BY LIST (id);
CREATE TABLE q1 PARTITION OF q DEFAULT;
SET paxos.ddl = tables;
CREATE SEQUENCE s;
ALTER SEQUENCE s OWNER TO app;
ALTER TABLE q OWNER TO app;
ALTER TABLE p OWNER TO app;
SQL
is($n->try(q{ALTER TABLE ONLY p ALTER id SET DEFAULT nextval('p_id_seq')})->{err}, '', 'their owners do not matter');
is($n->try('ALTER SEQUENCE s OWNED BY q.id')->{sqlstate}, '0A000', 'where they do, the origin rejects the statement');

done_testing;
