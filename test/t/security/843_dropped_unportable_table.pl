# DDL compares an unportable definition with those of other tables.  One of them can be dropped meanwhile (src/ddl/deparse/suspect.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
$c->await_leader;
my ($n) = $c->nodes;
my $columns = '(x float8 PRIMARY KEY, y float8 GENERATED ALWAYS AS (exp(x)) STORED)';
$n->sql($_)
  for 'SELECT paxos_replicate_database()', "CREATE TABLE old $columns", 'CREATE TABLE gate (a int PRIMARY KEY)',
  'SELECT paxos_unreplicate_database()';

my $holder = $n->session;
$holder->query('BEGIN; LOCK gate');
my $creation = $n->start_sql("CREATE TABLE new $columns USING paxos");
$n->poll_sql(q{SELECT count(*) > 0 FROM pg_locks WHERE relation = 'gate'::regclass AND NOT granted});
$n->sql('DROP TABLE old');
$holder->query('COMMIT');
is($n->finish_sql($creation)->{sqlstate}, '0A000', 'the definition is rejected');

done_testing;
