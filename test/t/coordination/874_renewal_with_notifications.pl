# The notifier renews leases, however many notifications there are.
#
# Takes long.
use strict;
use warnings;
use PaxosCases;
use PaxosCluster;
use Test::More;

# Any role can notify all nodes.  The notifier also renews leases and frees internal tables, so its work must not grow
# faster than the number of notifications.
run_case 'many notifications', sub {
	my $count = 30000;
	my $c = PaxosCluster->new(nodes => 2, conf => "autovacuum = off\n");
	my ($origin, $node) = $c->nodes;
	$_->sql('CREATE ROLE bob LOGIN') for $c->nodes;

	# An old snapshot keeps the delivered rows in the table and in its index.
	my $reader = $node->session(user => 'bob');
	$reader->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');

	$origin->sql("SELECT count(pg_notify('c', i::text)) FROM generate_series(1, $count) i", user => 'bob');
	$node->poll_sql(q{SELECT n_tup_del FROM pg_stat_all_tables WHERE relid = 'paxos.notification'::regclass}, $count);
	my $read = $node->sql(<<~'SQL');
	SELECT seq_tup_read + (SELECT coalesce(sum(idx_tup_read), 0) FROM pg_stat_all_indexes i WHERE i.relid = t.relid)
	FROM pg_stat_all_tables t WHERE relid = 'paxos.notification'::regclass
	SQL
	cmp_ok($read, '<', 4 * $count, 'the notifier does not read all notifications for each batch');
	$reader->close;
};

# An old snapshot keeps delivered notifications in their table, and any role can send millions.  The notifier must renew
# leases while it passes over them (notify/deliver.c).
run_case 'renewal with dead notifications', sub {
	my $c = PaxosCluster->new(nodes => 2, conf => "autovacuum = off\n");
	my ($origin, $node) = $c->nodes;
	$node->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
	$node->bloat('paxos.subscription', 1000);

	my $reader = $node->session;
	$reader->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');

	# These stand for delivered ones.  They are in random order, so that fewer take as long.
	$node->sql(<<~'SQL');
	BEGIN;
	SET LOCAL allow_system_table_mods = on;
	INSERT INTO paxos.notification SELECT 1, i, 'c', '' FROM generate_series(1, 1000000) i ORDER BY random();
	DELETE FROM paxos.notification;
	COMMIT;
	SQL

	# The keeper's scan of the bloated table outlasts the test.
	$node->sql(q{SELECT paxos_record_changes('t', '1h')});
	$node->poll_sql(q{SELECT count(*) > 0 FROM pg_locks JOIN pg_stat_activity USING (pid)
		WHERE backend_type = 'paxos keeper' AND relation = 'paxos.subscription'::regclass});

	my $holder = $node->session;
	$holder->query(q{SELECT paxos_session('2s')});
	$origin->sql("NOTIFY c, 'n$_'; SELECT pg_sleep(1)") for 1 .. 6;
	$node->sql('SELECT paxos_barrier()');
	ok($node->poll_sql('SELECT count(*) FROM paxos.notification', 0), 'new notifications are delivered');
	is($node->sql("SELECT count(*) FROM pg_stat_activity WHERE pid = $holder->{pid}"), 1, 'a short lease is renewed meanwhile');
};

done_testing();
