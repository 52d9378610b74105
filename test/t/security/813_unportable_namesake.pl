# A table keeps a definition that is no longer accepted.  That allows none in a table of the same name in another schema.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
$c->await_leader;
my ($n) = $c->nodes;
my $Y = 'y float8 GENERATED ALWAYS AS (exp(x)) STORED';
$n->sql($_)
  for 'SELECT paxos_replicate_database()', "CREATE TABLE old (x float8 PRIMARY KEY, $Y)", 'CREATE SCHEMA other',
  'SELECT paxos_unreplicate_database()';

$n->fails("CREATE TABLE other.old (x float8 PRIMARY KEY, $Y) USING paxos", '0A000', qr/different values/, 'CREATE TABLE');
$n->sql($_) for 'DROP TABLE IF EXISTS other.old', 'CREATE TABLE other.old (x float8 PRIMARY KEY) USING paxos';
$n->fails("ALTER TABLE other.old ADD $Y", '0A000', qr/different values/, 'ALTER TABLE');
ok($n->try('ALTER TABLE old ADD z int')->{ok}, 'the table itself can be altered');

done_testing;
