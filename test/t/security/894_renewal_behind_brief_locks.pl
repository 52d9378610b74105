# The notifier tolerates brief requests for a lock on paxos.session (session/unblock.c), and any role can make one
# after the other.  Each of the keeper's look-ups then waits, and it must still renew leases (keeper/renew_ahead.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "paxos.session_ttl = 4s\n");
$c->await_leader;
my ($n) = $c->nodes;
my %bob = (user => 'bob');
$n->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT INSERT ON paxos.session, paxos.lock TO bob');

# The keeper looks up each of these leases when it checks the waiter for a deadlock.
$n->sql(q{SELECT paxos_lock('x', session => paxos_session_open('1h'), shared => true) FROM generate_series(1, 300)}, %bob);
my $waiter = $n->session(%bob);
$waiter->ask(q{SELECT paxos_lock('x', '1h', paxos_session_open('1h'))});
$n->poll_sql('SELECT count(*) FROM paxos.lock', 301);

my $holder = $n->session(user => 'alice');
$holder->query('SELECT pg_advisory_lock(1)');

# PostgreSQL locks the table before it checks privileges.
my ($weak, @strong) = map { $n->session(%bob) } 1 .. 4;
$weak->query('BEGIN; PREPARE p AS SELECT FROM paxos.session');
$_->ask(<<'SQL') for @strong;
CREATE TEMP TABLE p (id int) PARTITION BY RANGE (id);
SET lock_timeout = '90ms';
DO $$ BEGIN
	WHILE clock_timestamp() < statement_timestamp() + '10s' LOOP
		BEGIN
			ALTER TABLE p ATTACH PARTITION paxos.session DEFAULT;
		EXCEPTION WHEN OTHERS OR query_canceled THEN
		END;
		COMMIT;
	END LOOP;
END $$
SQL
ok($n->poll_sql(q{SELECT count(*) > 1 FROM pg_locks WHERE relation = 'paxos.session'::regclass AND NOT granted}),
	'the requests wait');
$_->answer for @strong;
is($n->sql("SELECT count(*) FROM pg_stat_activity WHERE pid = $holder->{pid}"), 1, 'another role keeps its lock');
done_testing;
