# A snapshot could not create an expression that names its own table (src/features/ddl/deparse/table_rules.c, src/features/ddl/origin/policy.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
$node->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
$node->fails($_, '0A000', qr/names its own table/, $_)
  for q{CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW WHEN (OLD.tableoid = 't'::regclass) EXECUTE FUNCTION suppress_redundant_updates_trigger()},
  q{CREATE POLICY p ON t USING (id > 0 AND has_table_privilege('t'::regclass, 'UPDATE'))},
  q{ALTER TABLE t ADD CHECK (id > 0 AND 't'::regclass IS NOT NULL)},
  q{CREATE TABLE u (id int CHECK (id > 0 AND 'u'::regclass IS NOT NULL)) USING paxos};
is($node->sql('SELECT count(*) FROM paxos.alarms'), 0, 'no command has failed');
$node->sql('SELECT paxos_replicate_database()');
is($node->try(q{CREATE POLICY p ON t USING (has_table_privilege('t'::regclass, 'UPDATE'))})->{err}, '', 'a replicated database can have the policy');
done_testing;
