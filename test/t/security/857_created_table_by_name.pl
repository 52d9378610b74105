# CREATE TABLE AS creates a consensus table, and then fills it.  The owner of the schema cannot put another relation in
# its place in between, whose triggers would run as the issuing role (src/features/ddl/deparse/table_query.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n) = $c->nodes;
my %app = (user => 'app');
$n->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app');
$n->sql('CREATE SCHEMA data; CREATE SCHEMA other', %app);
$n->sql(<<'END', %app);
CREATE TABLE other.copy (v int) USING paxos;
CREATE FUNCTION other.note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'ran as %', current_user; END$$;
CREATE TRIGGER note BEFORE INSERT ON other.copy EXECUTE FUNCTION other.note();
END

# Holds the statement when it has created its table, until the schemas have been exchanged.  A trial has a scratch schema.
$n->sql(<<'END');
CREATE FUNCTION hold() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
	WHILE current_setting('hold.wanted', true) = 'on' AND current_setting('session_replication_role') = 'replica' AND
		NOT EXISTS (SELECT FROM pg_namespace WHERE nspname ~ '^(former$|paxos_)') LOOP
		PERFORM pg_sleep(0.02);
	END LOOP;
END $$;
CREATE EVENT TRIGGER hold ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION hold();
ALTER EVENT TRIGGER hold ENABLE ALWAYS;
END

my $admin = $n->session;
for my $ddl ('CREATE TABLE data.copy USING paxos AS SELECT 1 AS v', 'EXPLAIN ANALYZE CREATE TABLE data.copy USING paxos AS SELECT 1 AS v')
{
	$admin->ask("BEGIN; SET LOCAL hold.wanted = on; $ddl");
	$n->poll_sql("SELECT wait_event = 'PgSleep' FROM pg_stat_activity WHERE pid = $admin->{pid}");

	# ALTER SCHEMA ... RENAME as older minor releases execute it.  In the newest ones it waits for our transaction.
	$n->sql(q{BEGIN; UPDATE pg_namespace SET nspname = 'former' WHERE nspname = 'data'; UPDATE pg_namespace SET nspname = 'data' WHERE nspname = 'other'; COMMIT});
	like($admin->answer, qr/ERROR:  40001: .*renamed concurrently/, $ddl);
	$admin->query('ROLLBACK');
	$n->sql(q{UPDATE pg_namespace SET nspname = 'other' WHERE nspname = 'data'; ALTER SCHEMA former RENAME TO data});
}

is($admin->query('BEGIN; CREATE TABLE data.copy USING paxos AS SELECT 1 AS v; COMMIT; TABLE data.copy'), 1, 'if the schema keeps its name');

done_testing;
