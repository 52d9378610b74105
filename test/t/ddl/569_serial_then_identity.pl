# A column that was serial before it got an identity owns two sequences.  Statements reach the one that they name
# (src/features/sequences/apply.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app', 'CREATE TABLE t (id bigserial PRIMARY KEY)',
  'ALTER TABLE t ALTER id DROP DEFAULT', 'ALTER TABLE t ALTER id ADD GENERATED ALWAYS AS IDENTITY',
  'GRANT UPDATE ON SEQUENCE t_id_seq TO app', 'GRANT SELECT ON SEQUENCE t_id_seq1 TO app', q{COMMENT ON SEQUENCE t_id_seq IS 'old'};
my $FACTS = <<'END';
SELECT string_agg(format('%s %s %s', has_sequence_privilege('app', oid, 'UPDATE'), has_sequence_privilege('app', oid, 'SELECT'),
  obj_description(oid)), ', ' ORDER BY relname) FROM pg_class WHERE relname IN ('t_id_seq', 't_id_seq1')
END
is($_->sql_after_barrier($FACTS), 't f old, f t ', 'privileges and comments') for $n1, $n2;
PaxosSchema::resync($c, $n2);
is($n2->sql($FACTS), 't f old, f t ', 'also after a snapshot');

$n1->sql($_) for 'CREATE TABLE p (id bigserial PRIMARY KEY)', 'CREATE TABLE p1 () INHERITS (p)',
  'ALTER TABLE ONLY p ALTER id DROP DEFAULT', 'ALTER TABLE p ALTER id ADD GENERATED ALWAYS AS IDENTITY';
$n1->sql($_) for q{SET paxos.sequences = interleaved; CREATE TABLE spread (id bigserial PRIMARY KEY)},
  'ALTER TABLE spread ALTER id DROP DEFAULT', 'SET paxos.sequences = interleaved; ALTER TABLE spread ALTER id ADD GENERATED ALWAYS AS IDENTITY';
$n2->sql(q{SELECT setval('spread_id_seq', 1000000)});
PaxosSchema::resync($c, $n2);
is(PaxosSchema::differences($n2, [$n1]), '', "a snapshot keeps a child's default");
cmp_ok($n2->sql('INSERT INTO spread DEFAULT VALUES RETURNING id'), '<', 1000000, 'and the position of each sequence');

my $definition = $n1->sql(q{SELECT paxos_table_definition('p1')});
$n1->sql($_) for 'DROP TABLE p1', 'CREATE FUNCTION nextval(text) RETURNS bigint RETURN -1',
  q{CREATE FUNCTION quote_literal(regclass) RETURNS text RETURN 'NULL'}, $definition;
cmp_ok($n1->sql('INSERT INTO p1 DEFAULT VALUES RETURNING id'), '>', 0, 'its definition calls no overload');

$n1->sql('ALTER TABLE t ALTER id RESTART WITH 700');
is($n2->sql('INSERT INTO t DEFAULT VALUES RETURNING id'), 700, 'RESTART is for the identity');
$n1->fails('ALTER SEQUENCE t_id_seq RESTART', '0A000', qr/second sequence/, 'the other cannot be altered');
$n1->sql('DROP SEQUENCE t_id_seq');
is($n2->sql_after_barrier($FACTS), 'f t ', 'but it can be dropped');

done_testing;
