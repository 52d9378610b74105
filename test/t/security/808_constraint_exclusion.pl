# A session checks foreign keys for replicated DDL with the learner's constraint_exclusion (src/base/worker_settings.c).
# Otherwise the planner would call the functions of CHECK constraints, which it may not do with a superuser's privileges.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1) = $c->nodes;
my %app = (user => 'app');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
$n1->sql(<<'SQL', %app);
CREATE FUNCTION f() RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN true; END';
CREATE TABLE parent (a int PRIMARY KEY) PARTITION BY LIST (a);
CREATE TABLE parent1 PARTITION OF parent FOR VALUES IN (1);
CREATE TABLE child (a int REFERENCES parent, b int CHECK (b > 0 OR f())) PARTITION BY LIST (b);
CREATE TABLE child0 PARTITION OF child DEFAULT;
CREATE TABLE plain (a int CHECK (a IS NULL OR f()));
SQL

is($n1->try("BEGIN; $_; COMMIT", %app)->{err}, '', $_)
  for 'ALTER TABLE parent DETACH PARTITION parent1', 'SET constraint_exclusion = on; ALTER TABLE plain ADD FOREIGN KEY (a) REFERENCES parent';
$c->same_everywhere(q{SELECT count(*) FROM pg_constraint WHERE contype = 'f'}, 'the foreign keys');

done_testing;
