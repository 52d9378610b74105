# A write to a table with more indexes than the server's lock table has room for must not stop the learner.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "max_locks_per_transaction = 10\nmax_connections = 20\nautovacuum = off\n");
$c->await_leader;
my ($n) = $c->nodes;
$n->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO alice, bob');
$n->sql('CREATE TABLE alice (id int PRIMARY KEY) USING paxos', user => 'alice');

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
$bob->query('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
$bob->query('CREATE INDEX ON t (id)') for 1 .. $room + 60;
$bob->query(q{SET paxos.statement_timeout = '5s'; SELECT paxos_upsert('t', '{"id": 1}')});
is($n->try(q{SET paxos.statement_timeout = '10s'; INSERT INTO alice VALUES (1)}, user => 'alice')->{err},
	'', 'another role can write');
done_testing;
