# States that ALTER or a later object can produce, but a single CREATE cannot, do not keep a node from joining
# (src/features/snapshot/objects.c, src/features/ddl/deparse/table.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my %app = (user => 'app');
my $c = PaxosCluster->new(nodes => 1);
my $n1 = $c->node(1);
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
$n1->sql('GRANT CREATE ON SCHEMA public TO app');

my $ints = 'leftarg = int, rightarg = int';
$n1->sql($_, %app)
  for 'SET paxos.ddl = tables; CREATE SCHEMA one; CREATE SCHEMA two',
  "CREATE OPERATOR <<< (function = int4lt, $ints)",
  "CREATE OPERATOR one.>>> (function = int4gt, $ints, commutator = OPERATOR(public.<<<))",
  "CREATE OPERATOR two.>>= (function = int4ge, $ints, negator = OPERATOR(public.<<<))",
  'CREATE TYPE e AS ENUM ()', 'CREATE SEQUENCE s', 'ALTER SEQUENCE s RENAME TO e', 'CREATE SCHEMA three',
  (map { "CREATE DEFAULT CONVERSION $_ FOR 'LATIN1' TO 'UTF8' FROM iso8859_1_to_utf8" } qw(c1 three.c2)),
  'ALTER CONVERSION three.c2 SET SCHEMA public',
  'CREATE TABLE t (a int GENERATED ALWAYS AS IDENTITY)', 'ALTER SEQUENCE t_a_seq AS bigint', 'ALTER TABLE t ADD b int';

my $new = $c->add_server;
$new->start;
$new->create_extension;
$n1->sql("SELECT paxos_add_member('" . $new->member_conninfo . "', 'new')");
PaxosSchema::await_snapshot($new, 0);
$c->await_equal;
is(PaxosSchema::differences($new, [$n1]), '', 'a node joins, with the same schema');
is($new->sql(q{SELECT seqmax FROM pg_sequence WHERE seqrelid = 't_a_seq'::regclass}), '9223372036854775807', 'and the same bounds of the identity');

done_testing();
