# ALTER TABLE adds a foreign key together with something that only the origin evaluates (src/features/ddl/apply/alter.c, src/features/ddl/origin/retry.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE TABLE parent (id int PRIMARY KEY)', 'INSERT INTO parent VALUES (1)',
  'CREATE TABLE t (id int PRIMARY KEY)', q{CREATE FUNCTION okay(int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN true; END'};

my $add = 'ALTER TABLE t ADD p int REFERENCES parent, ADD u uuid DEFAULT gen_random_uuid()';
is($n1->try("BEGIN; $add; ROLLBACK")->{err}, '', 'the referenced table can have rows');
is($n1->try($add)->{err}, '', '... also with autocommit');

my $session = $n1->session;
for my $clause ('r float DEFAULT random()', 'CHECK (okay(id))')
{
	is($session->query("BEGIN; ALTER TABLE t ADD s bigint REFERENCES paxos.session ON DELETE CASCADE, ADD $clause"), '', $clause);
	$n1->sql(q{SELECT paxos_session_open('1h')});
	is($session->query('COMMIT'), '', '... does not block a new lease');
	$n2->sql('ALTER TABLE t DROP IF EXISTS s');
}
$session->close;

done_testing;
