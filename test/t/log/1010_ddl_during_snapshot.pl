# DDL does not wait for a node that loads a snapshot, and does not make it begin again (src/features/snapshot/serve.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "paxos.log_retention_slots = 10\n");
my $source = $c->node(1);
$source->sql(q{CREATE TABLE wide AS SELECT repeat('x', 30000000) AS v; SELECT paxos_replicate_database()});
my @tables = qw(copied gate truncated dropped rewritten indexed reindexed unindexed untouched);
my $ROWS = q{SELECT i, repeat(md5(i::text), 100) FROM generate_series(1, 800) i};
$source->sql("CREATE TABLE $_ (id serial PRIMARY KEY, v text); INSERT INTO $_ $ROWS") for @tables;
$source->sql(<<'SQL');
CREATE INDEX going ON unindexed (length(v));
CREATE VIEW seen AS TABLE truncated;
CREATE MATERIALIZED VIEW counted AS SELECT count(*) FROM truncated;
CREATE TYPE side AS ENUM ('left', 'right');
CREATE TYPE pair AS (a int, b int);
CREATE TABLE sides AS SELECT 'left'::side AS s;
CREATE TABLE pairs AS SELECT (1, 2)::pair AS p;
CREATE TABLE tree (id int PRIMARY KEY) PARTITION BY LIST (id);
CREATE TABLE leaf PARTITION OF tree FOR VALUES IN (1);
INSERT INTO tree VALUES (1);
SQL

# The event trigger holds the receiver when it comes to the table "gate".
my $node = $c->add_server;
$node->start;
$node->create_extension;
$node->sql(<<'SQL');
CREATE SCHEMA hold; CREATE SEQUENCE hold.opened;
CREATE FUNCTION hold.wait() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN
	WHILE NOT (SELECT is_called FROM hold.opened) AND EXISTS (SELECT FROM pg_class WHERE relname = 'gate') LOOP
		PERFORM pg_sleep(0.05);
	END LOOP;
END$$;
CREATE EVENT TRIGGER hold ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION hold.wait();
ALTER EVENT TRIGGER hold ENABLE ALWAYS;
SQL
$source->sql("SELECT paxos_add_member('" . $node->member_conninfo . "', 'two')");
$node->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'}, 1);
my $attempts = $node->sql('SELECT attempts FROM paxos.snapshot_progress');

my $LOCKED = q{SELECT string_agg(relation::regclass::text, ' ') FROM pg_locks WHERE relation::regclass::text IN};
is($source->sql("$LOCKED ('copied', 'untouched', 'seen')"), 'untouched', 'only what has yet to be copied is locked');

for my $ddl (
	'ALTER TABLE copied ADD c int DEFAULT 7',
	'TRUNCATE truncated RESTART IDENTITY',
	'SET paxos.row_locks = local; DROP TABLE dropped',
	'BEGIN; ALTER TABLE rewritten ALTER v TYPE int USING length(v); ALTER TABLE rewritten RENAME TO dropped; COMMIT',
	'CREATE INDEX CONCURRENTLY ON indexed (md5(v))',
	'REINDEX TABLE CONCURRENTLY reindexed',
	'DROP INDEX CONCURRENTLY going',
	'VACUUM FULL gate',
	'DROP VIEW seen',
	'REFRESH MATERIALIZED VIEW counted',
	q{ALTER TYPE side RENAME VALUE 'left' TO 'port'; ALTER TYPE side RENAME VALUE 'right' TO 'left'},
	'ALTER TYPE pair ADD ATTRIBUTE c int',
	'ALTER TABLE tree DETACH PARTITION leaf')
{
	is($source->try("SET statement_timeout = '30s'; $ddl")->{err}, '', $ddl) or die "the rest would wait, too\n";
}
$source->sql("UPDATE untouched SET v = id WHERE id < 5;\n" x 100);
is($source->sql("$LOCKED ('untouched')"), 'untouched', 'no table is spooled without need');

$node->sql(q{SET paxos.closed = off; SELECT nextval('hold.opened')});
$node->poll_sql('SELECT voter FROM paxos.status');
is($node->sql('SELECT attempts FROM paxos.snapshot_progress'), $attempts, 'the copy has not begun again');
$c->same_everywhere("SELECT md5(string_agg(t::text, '' ORDER BY t::text)) FROM $_ t", "the rows of $_")
  for qw(counted sides pairs tree leaf), grep { $_ ne 'rewritten' } @tables;
is(PaxosSchema::differences($node, [$source]), '', 'the schema');
$node->fails('INSERT INTO untouched VALUES (800)', '23505', qr/untouched_pkey/, 'a key that was indexed after its rows');

# ---- a table that is being copied ----

my $open = $node->sql(
	q{SELECT format('BEGIN; SELECT FROM paxos.snapshot_open(%L, %s, %s)', cluster_id, protocol_speaks, node_id) FROM paxos.status});

# A session that is about to read the table, and the call for its next piece.
sub reader_of
{
	my ($table) = @_;
	my $peer = $source->session(user => 'node');
	$peer->query($open);
	my $part = $peer->query("SELECT part FROM paxos.snapshot_parts() WHERE name = '$table'");
	$peer->query('SELECT count(*) FROM paxos.snapshot_objects()');
	return ($peer, "paxos.snapshot_read($part)");
}

my ($calm, $read) = reader_of('untouched');
my ($disturbed) = reader_of('untouched');
my $NEXT = "SELECT rows, md5(data) FROM $read";
my @expected = map { $calm->query($NEXT) } 1 .. 4;
my @pieces = $disturbed->query($NEXT);
$source->sql('TRUNCATE untouched');
push @pieces, map { $disturbed->query($NEXT) } 2 .. 4;
like("@expected", qr/^(\d+\|\w+ ){3}0\|$/, 'the table has three pieces');
is_deeply(\@pieces, \@expected, 'they outlast TRUNCATE');
is($source->sql('SELECT count(*) FROM pg_ls_tmpdir()'), 0, 'and their file is gone');
$_->close for $calm, $disturbed;

my ($deaf, $read_wide) = reader_of('wide');
my $blocker = $source->session(user => 'node');
$blocker->query('SET paxos.advisory_locks = local; SELECT pg_advisory_lock(1)');
$deaf->query("SET paxos.advisory_locks = local;\n\\o /dev/null\n");
$deaf->ask("SELECT pg_advisory_lock(1), data FROM $read_wide");
$source->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'advisory'}, 1);
PaxosCluster::stop_process($deaf->{psql});
$blocker->query('SELECT pg_advisory_unlock(1)');
$source->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'ClientWrite'}, 1);
is($source->try("SET statement_timeout = '30s'; TRUNCATE copied")->{err}, '', 'a receiver that does not take its answer holds up nothing');
kill 'CONT', $deaf->{psql};
$deaf->close;

# ---- before the tables have been described ----

my $migration = $source->session;
my $silent = $source->session(user => 'node');
$migration->query('BEGIN; TRUNCATE untouched');
$silent->ask($open);
$source->poll_sql(q{SELECT count(*) FROM pg_locks WHERE relation = 'untouched'::regclass AND NOT granted}, 1);
is($migration->query('TRUNCATE copied; COMMIT'), '', 'a migration does not deadlock with a snapshot that is being opened');
unlike($silent->answer, qr/ERROR|FATAL/, 'nor that with the migration');
is($source->try("SET statement_timeout = '30s'; TRUNCATE copied")->{err}, '', 'a receiver that falls silent then is given up');

done_testing;
