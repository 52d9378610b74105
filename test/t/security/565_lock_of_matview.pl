# A statement must not lock a relation on all nodes that PostgreSQL would refuse to lock (src/features/table_locks/statement.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE ROLE guest LOGIN', 'CREATE TABLE t (id int PRIMARY KEY)';
$n1->sql('CREATE MATERIALIZED VIEW m AS TABLE t; GRANT ALL ON t, m TO guest');
my $reader = $n1->session;
$reader->query('BEGIN; TABLE t');
$n1->fails("BEGIN; SET lock_timeout = '5s'; $_ m, t", '42809', qr/"m"/, "$_ refuses a materialized view before it waits for a table", user => 'guest') for qw(LOCK TRUNCATE);
$reader->close;

done_testing;
