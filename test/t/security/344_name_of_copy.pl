# The name of a trial's copy must not get into the log, where no node could apply it (src/ddl/origin/trigger.c, src/ddl/origin/policy.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
$node->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
$node->fails($_, '0A000', qr/names its own table/, $_)
  for q{CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW WHEN (OLD.tableoid = 't'::regclass) EXECUTE FUNCTION suppress_redundant_updates_trigger()},
  q{CREATE POLICY p ON t USING (has_table_privilege('t'::regclass, 'UPDATE'))};
is($node->sql('SELECT count(*) FROM paxos.alarms'), 0, 'no command has failed');
$node->sql('SELECT paxos_replicate_database()');
is($node->try(q{CREATE POLICY p ON t USING (has_table_privilege('t'::regclass, 'UPDATE'))})->{err}, '', 'a replicated database can have the policy');
done_testing;
