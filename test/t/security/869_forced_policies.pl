# Replicated DDL checks a foreign key as the table's owner, but without the policies that are forced on that owner (src/features/ddl/apply/alter.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1) = $c->nodes;
my %guest = (user => 'guest');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';
$n1->sql($_, %guest)
  for q{CREATE FUNCTION never() RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN false; END'},
  'CREATE TABLE parent (id int PRIMARY KEY)', 'CREATE TABLE child (id int PRIMARY KEY, good int REFERENCES parent, late int, bad int)',
  'CREATE TABLE tree (id int REFERENCES parent) PARTITION BY LIST (id)', 'CREATE TABLE leaf (id int)',
  'INSERT INTO parent VALUES (1)', 'INSERT INTO child VALUES (1, 1, 1, 2)', 'INSERT INTO leaf VALUES (1)',
  (map { "ALTER TABLE child ADD CONSTRAINT $_ FOREIGN KEY ($_) REFERENCES parent NOT VALID" } qw(late bad)),
  (map { "CREATE POLICY p ON $_ USING (never()); ALTER TABLE $_ ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY" } qw(parent child leaf));

for (
	'ALTER TABLE child ALTER good TYPE bigint', 'ALTER TABLE parent ALTER id TYPE bigint', 'ALTER TABLE child VALIDATE CONSTRAINT late',
	'ALTER TABLE child ADD FOREIGN KEY (id) REFERENCES parent', 'BEGIN; ALTER TABLE child ADD x int DEFAULT 1 REFERENCES parent; COMMIT',
	'ALTER TABLE tree ATTACH PARTITION leaf DEFAULT')
{
	is($n1->try($_, %guest)->{err}, '', $_);
}
$n1->fails('ALTER TABLE child VALIDATE CONSTRAINT bad', '23503', qr/violates foreign key/, 'a hidden row counts');
is($c->same_everywhere('TABLE child', 'all of it'), '1|1|1|2|1', '... is applied');
done_testing();
