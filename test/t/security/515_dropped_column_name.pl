# No column can have a name that stands for a dropped column in a snapshot (src/features/ddl/deparse/table_rules.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app');
my $app = $n->session(user => 'app');
my $name = '"........pg.dropped.2........"';
$app->query($_)
  for 'CREATE TABLE t (id int PRIMARY KEY, a int) USING paxos', 'CREATE TABLE u (id int PRIMARY KEY) USING paxos',
  "CREATE TABLE mine (id int PRIMARY KEY, $name int)";

like($app->query($_), qr/42939: column name .* is reserved/, "refused: $_")
  for "ALTER TABLE t RENAME a TO $name", "ALTER TABLE u ADD $name int", "CREATE TABLE v (id int PRIMARY KEY, $name int) USING paxos",
  "CREATE TABLE w USING paxos AS SELECT 1 AS id, 1 AS $name", 'ALTER TABLE mine SET ACCESS METHOD paxos';
is($app->query($_), '', "allowed: $_") for 'ALTER TABLE t DROP a', 'ALTER TABLE t ADD b int';

done_testing();
