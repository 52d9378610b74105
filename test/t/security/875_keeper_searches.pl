# The keeper searches the tables that refer to an ended lease (tables/session_key.c).  Their owners must not be able
# to hold it up.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "autovacuum = off\n");
my ($node) = $c->nodes;
$node->sql('CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO bob');
$node->sql('GRANT INSERT, SELECT, REFERENCES ON paxos.session TO bob');

# ---- index entries whose rows have been pruned
$node->sql($_, user => 'bob')
  for 'CREATE TABLE t (id int PRIMARY KEY, session bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos',
  'CREATE INDEX t_session ON t (session)', q{SELECT paxos_session_open('1 day', session => 7)},
  'INSERT INTO t SELECT i, 7 FROM generate_series(1, 20000) i', 'DELETE FROM t', 'VACUUM (INDEX_CLEANUP off) t';
$node->sql(q{ALTER SYSTEM SET log_min_messages = debug1});
$node->sql('SELECT pg_reload_conf()');
$node->poll_sql('SHOW log_min_messages', 'debug1');
my $log = $node->log_size;
$node->sql('SELECT paxos_session_close(7)');
$node->poll_sql('SELECT count(*) FROM paxos.session', 0);
ok($node->log_since($log) =~ /starting background worker process "paxos sweeper"/, 'a long search is left to a sweeper');
done_testing;
