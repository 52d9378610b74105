# A table is not converted with an internal trigger whose name would be free on the other nodes.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
$n->sql('CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE DEFERRABLE)');
my $generated = $n->sql(q{SELECT tgname FROM pg_trigger WHERE tgrelid = 't'::regclass});
$n->sql(qq{ALTER TRIGGER "$generated" ON t RENAME TO g});
like($n->try($_)->{err}, qr/0A000.*internal trigger "g"/s, $_) for 'ALTER TABLE t SET ACCESS METHOD paxos', 'SELECT paxos_replicate_database()';
$n->sql('ALTER TABLE t DROP CONSTRAINT t_u_key, ADD UNIQUE (u) DEFERRABLE');
is($n->try('SELECT paxos_replicate_database()')->{err}, '', 'the hint works');

done_testing;
