# A default that calls nextval() on a null value names no sequence (src/features/ddl/apply/alter.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
$n->sql($_, user => 'app') for 'CREATE TABLE t (id int PRIMARY KEY, a int) USING paxos', 'ALTER TABLE t ALTER a SET DEFAULT nextval(NULL)';
is($n->sql('INSERT INTO t VALUES (1) RETURNING a IS NULL', user => 'app'), 't', 'the default is null, as in PostgreSQL');

done_testing();
