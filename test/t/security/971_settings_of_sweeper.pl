# A role can give itself settings that take minutes to check, such as millions of temp_tablespaces.  Its sweeper must not
# keep the only worker slot meanwhile (keeper/sweeper.c).  Here a lock makes the check slow.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "max_worker_processes = 5\nmax_logical_replication_workers = 0\nautovacuum = off\n");
$c->await_leader;
my ($n) = $c->nodes;
$n->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO alice, bob');
$n->sql('GRANT INSERT, REFERENCES ON paxos.session TO alice, bob');
my %lease = (alice => 1, bob => 2);
for my $role (keys %lease)
{
	$n->sql($_, user => $role)
	  for "CREATE TABLE $role (s bigint PRIMARY KEY REFERENCES paxos.session ON DELETE CASCADE) USING paxos",
	  "SELECT paxos_session_open('1h', session => $lease{$role})", "INSERT INTO $role VALUES ($lease{$role})";
}
$n->sql(q{ALTER ROLE bob SET default_text_search_config = 'pg_catalog.german'}, user => 'bob');

my $holder = $n->session;
$holder->query($_) for 'BEGIN', 'LOCK pg_ts_config';
$n->sql("SELECT paxos_session_close($lease{bob})");
$n->poll_sql(q{SELECT count(*) FROM pg_locks WHERE relation = 'pg_ts_config'::regclass AND NOT granted}, 1);
$n->sql("SELECT paxos_session_close($lease{alice})");
ok($n->poll_sql('SELECT count(*) FROM alice', 0), "another role's rows are deleted");
is($n->sql('SELECT count(*) FROM bob'), 1, 'while those of the slow one stay');
$holder->end;
ok($n->poll_sql('SELECT count(*) FROM bob', 0), 'they are deleted by a later attempt');
done_testing;
