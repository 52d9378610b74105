# A word in the body of an index function can be the name of a table.  DDL on that table does not make the function fail for a
# row that its origin has accepted (src/tables/index_code.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1) = $c->nodes;
my %guest = (user => 'guest');
$n1->sql($_)
  for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'GRANT CREATE ON SCHEMA public TO guest',
  q{CREATE FUNCTION folded(_born text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'DECLARE result text := lower(_born); BEGIN RETURN result; END'},
  'CREATE TABLE t (v text)', 'CREATE INDEX ON t (folded(v))';

my $writer = $n1->session;
$writer->query(q{BEGIN; INSERT INTO t VALUES ('A')});
$n1->sql($_, %guest) for 'CREATE DOMAIN born AS date CHECK (VALUE <= current_date)', 'CREATE TABLE result (b born)';
$writer->query('COMMIT');
$n1->sql(q{INSERT INTO t VALUES ('B')});
is($c->same_everywhere('SELECT count(*) FROM t', 'variables with the names of a row type and an array type'), 2, 'are no obstacle');

done_testing();
