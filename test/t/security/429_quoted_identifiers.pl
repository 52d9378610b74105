# quote_all_identifiers does not affect the result of a command (paxos_object_name() in src/formats/tables/object.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %quoting = (options => '-c quote_all_identifiers=on -c paxos.statement_timeout=30s');
$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
$n1->sql(q{SET paxos.ddl = 'all'; CREATE SEQUENCE s}, user => 'app');
$c->await_equal;
is($n1->try('SELECT paxos_replicate_database()', %quoting)->{sqlstate}, '00000', 'a database with a sequence is replicated');
is($n1->try($_, %quoting, user => 'app')->{sqlstate}, '00000', $_)
  for q{SELECT paxos_set_sequence_mode('s', 'interleaved')}, 'ALTER SEQUENCE s RENAME TO r',
  q{CREATE TYPE e AS ENUM ('a')}, q{ALTER TYPE e ADD VALUE 'b'},
  'CREATE VIEW v AS SELECT 1 AS a', 'GRANT SELECT ON v TO PUBLIC', q{COMMENT ON VIEW v IS 'one'}, 'DROP VIEW v',
  'CREATE FUNCTION f(e) RETURNS int RETURN 1', 'ALTER FUNCTION f STABLE', 'DROP FUNCTION f';
is($n2->sql_after_barrier(q{SELECT paxos_sequence_mode('r'), enum_range(NULL::e)}), 'interleaved|{a,b}', 'the other node has applied them');
done_testing;
