# A default that calls nextval() does not affect a replicated object of another role that merely has the same name as its
# argument (src/features/ddl/apply/alter.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
$n->sql(q{SET paxos.ddl = 'all'; CREATE SEQUENCE parameters});
$n->sql('CREATE TABLE t (id int PRIMARY KEY, a bigint NOT NULL) PARTITION BY HASH (id) USING paxos', user => 'app');
note $n->try(q{ALTER TABLE t ALTER a SET DEFAULT nextval('information_schema.parameters')}, user => 'app')->{err};
is($n->sql(q{SELECT paxos_sequence_mode('public.parameters')}), 'ordered', 'the sequence is still replicated');

done_testing();
