# The conversion of a database waits for a table that EXPLAIN ANALYZE is creating, as for other DDL (src/entry/hooks/statement.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY)');
$n1->sql('CREATE TABLE shared (id int) USING paxos');
is($n1->try('BEGIN; INSERT INTO shared VALUES (1); EXPLAIN ANALYZE CREATE TABLE IF NOT EXISTS t AS SELECT 1; COMMIT')->{sqlstate},
	'00000', 'one that creates nothing is no local write');
is($n1->try("BEGIN; INSERT INTO shared VALUES (1); $_; COMMIT")->{sqlstate}, '0A000', "this is one: $_")
  for 'EXPLAIN ANALYZE CREATE TABLE made AS SELECT 1 WITH NO DATA', 'PREPARE p AS SELECT 1 INTO made; EXPLAIN ANALYZE EXECUTE p';
my $creator = $n1->session;
$creator->query('BEGIN; EXPLAIN ANALYZE CREATE TABLE explained AS SELECT 1');
my $conversion = $n1->start_sql('SELECT paxos_replicate_database()');
PaxosCluster::poll('a wait or the end', sub { !$n1->running_sql($conversion) || $n1->sql('SELECT count(*) FROM pg_locks WHERE NOT granted') });
is($creator->end, '', 'the table is created');
is($n1->finish_sql($conversion)->{sqlstate}, '00000', 'the database is converted');
$c->await_equal;
is($n2->try('TABLE explained')->{out}, 1, 'with that table');

done_testing();
