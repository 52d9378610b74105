# Each node names the sequence of a column itself.  A definition that names one is not bound to another role's sequence
# on a node where that has the name (src/features/ddl/bindings/named_sequences.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
my %other = (user => 'other');
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE app LOGIN; CREATE ROLE other LOGIN; GRANT CREATE ON SCHEMA public TO app, other';
$c->await_equal;
$n2->sql('SET paxos.ddl = tables; CREATE SEQUENCE cart_item_id_seq', %other);
$n1->sql('CREATE TABLE cart_item (id serial PRIMARY KEY); CREATE FUNCTION old() RETURNS bigint RETURN 0', %app);
$n2->sql($_, %other) for 'DROP SEQUENCE cart_item_id_seq', 'CREATE TABLE cart (item_id serial PRIMARY KEY); GRANT ALL ON cart, cart_item_id_seq TO PUBLIC';

my $NEXT = q{nextval('cart_item_id_seq')};
$n1->fails($_, '55000', qr/"cart_item_id_seq" has another meaning/, $_, %app)
  for "CREATE FUNCTION new() RETURNS bigint RETURN $NEXT", "CREATE OR REPLACE FUNCTION old() RETURNS bigint RETURN $NEXT",
  "CREATE VIEW v AS SELECT $NEXT FROM cart", "CREATE POLICY p ON cart_item USING ($NEXT > 0)";

$n1->sql("ALTER SEQUENCE cart_item_id_seq RENAME TO item_ids; CREATE VIEW v AS SELECT nextval('item_ids')", %app);
is($n2->sql('TABLE v', %app), 1, 'once it has the same name everywhere, a view can use it');

done_testing();
