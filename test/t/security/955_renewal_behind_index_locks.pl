# The notifier both renews leases and cancels sessions that block internal tables.  It must get its own locks, however
# quickly those sessions ask again (session/unblock.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "autovacuum = off\npaxos.session_ttl = 4s\n");
my ($node) = $c->nodes;
my %bob = (user => 'bob');
$node->sql($_)
  for 'CREATE TABLE t (id int PRIMARY KEY) USING paxos', q{SELECT paxos_record_changes('t', '1h')},
  'CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT SELECT ON paxos.session TO bob';

# The keeper's scan of this table outlasts the test.
$node->bloat('paxos.subscription', 1000);

my $holder = $node->session(user => 'alice');
$holder->query('SELECT pg_advisory_lock(1)');

# PostgreSQL locks the relation before it checks its kind, or any privileges.
my ($weak, @strong) = map { $node->session(%bob) } 1 .. 5;
$weak->query('BEGIN; SELECT FROM paxos.session WHERE id = 1');
$_->ask(<<'SQL') for @strong;
CREATE TEMP TABLE p (id int) PARTITION BY RANGE (id);
DO $$ BEGIN
	WHILE clock_timestamp() < statement_timestamp() + '8s' LOOP
		BEGIN
			ALTER TABLE p ATTACH PARTITION paxos.session_pkey DEFAULT;
		EXCEPTION WHEN OTHERS OR query_canceled THEN
		END;
		COMMIT;
	END LOOP;
END $$
SQL
ok($node->poll_sql(q{SELECT count(*) > 1 FROM pg_locks WHERE relation = 'paxos.session_pkey'::regclass AND NOT granted}),
	'the requests wait');
$_->answer for @strong;
is($node->sql("SELECT count(*) FROM pg_stat_activity WHERE pid = $holder->{pid}"), 1, 'another role keeps its lock');
done_testing;
