# The constant parts of index expressions are computed as the owner of the table, as in PostgreSQL, even when a superuser
# creates the index (paxos_code_check).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE app',
  q{CREATE FUNCTION as_app(int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS
	$$BEGIN ASSERT current_user = 'app', 'called by ' || current_user; RETURN $1; END$$},
  'CREATE TABLE t (a int)', 'ALTER TABLE t OWNER TO app', 'INSERT INTO t VALUES (1)';

is($n1->try('CREATE INDEX i ON t ((as_app(a) + as_app(0))) WHERE as_app(a) > as_app(0)')->{err},
	'', 'the function is called as the owner');
$n2->sql('SELECT paxos_barrier()');
is($n2->sql(q{SELECT count(*) FROM pg_indexes WHERE indexname = 'i'}), 1, 'on another node too');

done_testing;
