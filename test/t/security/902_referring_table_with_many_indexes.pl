# One table can have more indexes than the server's lock table has room for.  The search for an ended lease must not
# keep those locked that it does not use (find_index() in tables/session_key.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "max_locks_per_transaction = 10\nmax_connections = 20\nautovacuum = off\n");
$c->await_leader;
my ($n) = $c->nodes;
$n->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO alice, bob');
$n->sql('GRANT INSERT, REFERENCES ON paxos.session TO alice, bob');
my $key = 's bigint REFERENCES paxos.session ON DELETE CASCADE';
$n->sql("CREATE TABLE alice (id int PRIMARY KEY, $key) USING paxos", user => 'alice');

# How many locks fit into the lock table.
my $room = $n->sql(<<'SQL');
SET paxos.advisory_locks = local;
CREATE FUNCTION pg_temp.room() RETURNS int LANGUAGE plpgsql AS $$
DECLARE n int := 0;
BEGIN
	LOOP PERFORM pg_advisory_xact_lock(n); n := n + 1; END LOOP;
EXCEPTION WHEN out_of_memory THEN RETURN n;
END $$;
SELECT pg_temp.room()
SQL
my $bob = $n->session(user => 'bob');
$bob->query("CREATE TABLE t (id int PRIMARY KEY, $key) USING paxos");
$bob->query('CREATE INDEX ON t (id)') for 1 .. $room + 60;
my $log = $n->log_size;
$n->sql($_, user => 'alice')
  for q{SELECT paxos_session_open('1h', session => 1)}, 'INSERT INTO alice VALUES (1, 1)', 'SELECT paxos_session_close(1)';
my $full = qr/out of shared memory/;
PaxosCluster::poll('the lease is swept',
	sub { $n->log_since($log) =~ $full || $n->sql('SELECT count(*) FROM paxos.session') == 0 });
unlike($n->log_since($log), $full, 'the lock table is not filled');
is($n->sql('SELECT count(*) FROM alice'), 0, "another role's rows are deleted");
done_testing;
