# PostgreSQL leaves it to a unique index of the catalogs that the name of a constraint trigger is free.  A violation does not stop the cluster.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %guest = (user => 'guest');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest';

sub trigger
{
	my ($name, $table) = @_;
	return "CREATE CONSTRAINT TRIGGER $name AFTER UPDATE ON $table FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()";
}

$n1->sql($_, %guest)
  for 'CREATE TABLE plain (id int PRIMARY KEY)', trigger('renamed', 'plain'), 'ALTER TRIGGER renamed ON plain RENAME TO other',
  'CREATE TABLE tree (id int) PARTITION BY LIST (id)', 'CREATE TABLE leaf PARTITION OF tree (CONSTRAINT own CHECK (id > 0)) FOR VALUES IN (1)',
  trigger('cloned', 'tree'), 'CREATE TABLE loose (id int CONSTRAINT cloned CHECK (id > 0))';
$n1->fails($_, '23505', qr/already exists/, $_, %guest) for trigger('plain_pkey', 'plain'), trigger('renamed', 'plain'), trigger('own', 'tree');
is($n1->sql('SELECT count(*) FROM paxos.alarms'), 0, 'these are not sent');

# While the apply worker retries, it shares the session's table locks.  The notifier must not cancel the session if it sees that (session/yield.c).
my %sqlstates = map { $n1->try('ALTER TABLE tree ATTACH PARTITION loose FOR VALUES IN (2)', %guest)->{sqlstate} => 1 } 1 .. 25;
is(join(' ', sort keys %sqlstates), '23505', 'a clone fails on all nodes');
$n2->sql('INSERT INTO tree VALUES (1)');
is($c->same_everywhere('SELECT count(*) FROM tree', 'the next write'), 1, '... is applied');

$n1->sql('REVOKE TEMPORARY ON DATABASE postgres FROM PUBLIC');
ok($n1->try(q{COMMENT ON CONSTRAINT own ON leaf IS 'positive'}, %guest)->{ok}, 'COMMENT needs no temporary table');
done_testing();
