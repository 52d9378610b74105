# A statement locks no rows of a table that it only reads, even if that is the only scan of an UPDATE or DELETE
# (src/features/reads/point_read.c, src/features/row_locks/queue.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->await_leader;
$n->sql($_) for 'CREATE ROLE app LOGIN', 'SELECT paxos_replicate_database()', 'CREATE TABLE own (id int PRIMARY KEY)',
  'CREATE TABLE account (id int PRIMARY KEY, n int)', 'INSERT INTO account VALUES (1, 0)',
  'GRANT SELECT ON account TO app', 'GRANT INSERT ON own TO app';

my $reader = $n->session(user => 'app');
$reader->query($_) for 'CREATE TEMP VIEW shown AS SELECT * FROM account',
  q{CREATE FUNCTION pg_temp.skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'},
  'CREATE TRIGGER skip INSTEAD OF UPDATE OR DELETE ON shown FOR EACH ROW EXECUTE FUNCTION pg_temp.skip()';

# ---- the lock that replaces the read index ----
for my $statement ('UPDATE shown SET n = 1 WHERE id = 1', 'DELETE FROM shown WHERE id = 1')
{
	$reader->query("BEGIN; $statement");
	is($n->sql('SELECT id FROM account FOR UPDATE SKIP LOCKED'), 1, "$statement leaves the row unlocked");
	$reader->query('ROLLBACK');
}

# ---- the queue for a row that another transaction has ----
my $writer = $n->session;
$writer->query('BEGIN; UPDATE account SET n = 2');
$reader->query('BEGIN; WITH added AS (INSERT INTO own VALUES (1)) DELETE FROM shown');
is($n->sql(q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objsubid = x'5059'::int}),
	0, 'the reader takes no place in the queue of the writers');
$_->query('ROLLBACK') for $reader, $writer;

done_testing;
