# A logical slot gives what it would give on one server, whichever node has made the changes (src/commit/writeset/in_order.c).
# Only node 3 has wal_level = logical.  Another of its databases stands for the one server.
use strict;
use warnings;
use PaxosCluster;
use PaxosExtensions 'same_dumps';
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => 'autovacuum = off');
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
my $SCHEMA = <<'END';
CREATE TABLE parent (id int PRIMARY KEY, email text UNIQUE, big text);
ALTER TABLE parent ALTER big SET STORAGE EXTERNAL;
CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent ON UPDATE CASCADE ON DELETE CASCADE);
CREATE TABLE outbox (id int PRIMARY KEY, event text);
CREATE TABLE bag (a int, b text);
ALTER TABLE bag REPLICA IDENTITY FULL;
CREATE TABLE place (n int PRIMARY KEY DEFERRABLE, name text);
CREATE TABLE part (id int PRIMARY KEY, v int) PARTITION BY RANGE (id);
CREATE TABLE low PARTITION OF part FOR VALUES FROM (0) TO (10);
CREATE TABLE high PARTITION OF part FOR VALUES FROM (10) TO (20);
CREATE FUNCTION announce(what text) RETURNS pg_lsn LANGUAGE sql AS $$SELECT pg_logical_emit_message(true, 'inlined', what)$$;
END
$n1->sql($SCHEMA);

# The bytes that the log takes for a row that is changed many times.
sub bytes_of_repeated_changes
{
	my $before = $n1->sql('SELECT applied FROM paxos.status');
	$n1->sql(q{BEGIN; INSERT INTO outbox VALUES (0, '');}
		  . q{UPDATE outbox SET event = md5(random()::text);} x 50
		  . 'DELETE FROM outbox; COMMIT');
	$n1->await_log_table;
	return $n1->sql("SELECT sum(length(value)) FROM paxos.log_entry WHERE slot > $before");
}
cmp_ok(bytes_of_repeated_changes(), '<', 800, 'without logical decoding, the log has only the net effect');

$n3->conf('wal_level = logical');
$n3->restart;
$c->await_followers;
PaxosCluster::poll('node 1 knows of node 3', sub { bytes_of_repeated_changes() > 1500 });
$n3->sql('CREATE DATABASE plain');
$n3->sql($SCHEMA, database => 'plain');
$c->await_equal;
$n3->sql("SELECT FROM pg_create_logical_replication_slot('$_', 'test_decoding')", database => $_) for qw(postgres plain);

sub decoded
{
	my ($database) = @_;
	my $lines = $n3->sql(<<~"SQL", database => $database);
		CHECKPOINT;
		SELECT data FROM pg_logical_slot_get_changes('$database', NULL, NULL, 'include-xids', '0') WHERE data !~ '^table paxos\\.'
		SQL
	return "$lines\n" =~ s/^BEGIN\nCOMMIT\n//gmr;
}

sub decodes_alike
{
	my ($name, $sql, $origin) = @_;
	($origin // $n1)->sql($sql);
	$n3->sql($sql, database => 'plain');
	$n3->sql('SELECT paxos_barrier()');
	my @expected = split /\n/, decoded('plain');
	die "$name: nothing is decoded\n" if !@expected;
	return is_deeply([ split /\n/, decoded('postgres') ], \@expected, $name);
}

decodes_alike('a parent before its child', <<'END');
BEGIN;
INSERT INTO parent VALUES (1, 'a'); INSERT INTO child VALUES (1, 1);
INSERT INTO parent VALUES (2, 'b', repeat('x', 9000)); INSERT INTO child VALUES (2, 2), (3, 2);
COMMIT
END
decodes_alike('an outbox', q{BEGIN; INSERT INTO outbox VALUES (1, 'placed'); DELETE FROM outbox; COMMIT}, $_) for $c->nodes;
decodes_alike('an update of a unique column', q{UPDATE parent SET email = 'c' WHERE id = 1});
decodes_alike('an update of the primary key, which keeps a TOASTed value', 'UPDATE parent SET id = 5 WHERE id = 2', $n2);
decodes_alike('an exchange of unique values', <<'END');
BEGIN;
UPDATE parent SET email = 'x' WHERE id = 1; UPDATE parent SET email = 'c' WHERE id = 5; UPDATE parent SET email = 'b' WHERE id = 1;
COMMIT
END
decodes_alike('a deferrable key', q{INSERT INTO place VALUES (1, 'a'), (2, 'b'); UPDATE place SET n = 3 - n});
decodes_alike('equal rows without a key', <<'END');
INSERT INTO bag VALUES (1, 'old'), (1, 'old');
BEGIN;
INSERT INTO bag VALUES (1, 'old'), (2, 'new');
UPDATE bag SET a = a + 1; UPDATE bag SET a = a - 1; DELETE FROM bag WHERE b = 'new';
COMMIT
END
decodes_alike('a row that changes its partition',
	'BEGIN; INSERT INTO part VALUES (1, 0), (11, 0); UPDATE part SET id = 12 WHERE id = 1; UPDATE part SET v = 1; COMMIT');
decodes_alike('upserts and locks', <<'END');
BEGIN;
SELECT FROM parent FOR SHARE;
INSERT INTO outbox VALUES (7, 'a'); INSERT INTO outbox VALUES (7, 'b') ON CONFLICT (id) DO UPDATE SET event = 'c';
COMMIT
END
decodes_alike('messages among changes and savepoints', <<'END');
BEGIN;
SELECT pg_logical_emit_message(true, 'shop', 'first');
INSERT INTO outbox VALUES (2, 'kept');
SAVEPOINT s; SELECT pg_logical_emit_message(true, 'shop', 'undone'); DELETE FROM outbox; ROLLBACK TO s;
SELECT pg_logical_emit_message(true, 'shop', '\x414243'::bytea), announce('by a function');
DELETE FROM outbox WHERE id = 2;
SELECT pg_logical_emit_message(true, '', '');
COMMIT
END
decodes_alike('a message alone', q{SELECT pg_logical_emit_message(true, 'shop', 'alone')}, $_) for $n2, $n3;
decodes_alike('one that is not transactional', q{SELECT pg_logical_emit_message(false, 'shop', 'heartbeat')});
decodes_alike('a message that exceeds a command', q{SELECT pg_logical_emit_message(true, 'shop', repeat('abc', 700000))});
decodes_alike('DDL among changes', <<'END');
BEGIN;
SELECT pg_logical_emit_message(true, 'shop', 'before');
INSERT INTO bag VALUES (8, 'step'); INSERT INTO outbox VALUES (3, 'step'); DELETE FROM outbox WHERE id = 3;
SAVEPOINT s; ALTER TABLE outbox ADD undone int; ROLLBACK TO s;
ALTER TABLE outbox ADD kept int;
DELETE FROM bag WHERE a = 8; INSERT INTO outbox VALUES (3, 'step', 1); DELETE FROM outbox WHERE id = 3;
COMMIT
END
decodes_alike('TRUNCATE, and what follows', q{BEGIN; TRUNCATE outbox; INSERT INTO outbox VALUES (4); DELETE FROM outbox; COMMIT});
decodes_alike('a transaction in parts', <<'END');
BEGIN;
INSERT INTO outbox SELECT i, md5(i::text) FROM generate_series(1, 9000) i; INSERT INTO bag SELECT i, 'many' FROM generate_series(1, 300) i;
SELECT pg_logical_emit_message(true, 'shop', 'between');
DELETE FROM outbox; DELETE FROM bag WHERE b = 'many';
COMMIT
END

# A change feed has the net effect, in the same order on every node.
my $since = $n1->sql(q{SELECT FROM paxos_record_changes('parent', '1 day'); SELECT paxos_record_changes('bag', '1 day')}) =~ s/\D//gr;
decodes_alike('tables with change feeds', <<'END');
BEGIN;
INSERT INTO parent VALUES (6, 'gone'), (7, 'new'); UPDATE bag SET a = a + 10; UPDATE bag SET a = a + 10;
DELETE FROM parent WHERE id = 6; UPDATE parent SET email = 'one' WHERE id = 5; UPDATE parent SET email = 'two' WHERE id = 5;
COMMIT
END
is($c->same_everywhere("SELECT string_agg(op::text || (new->>'email'), ' ') FROM paxos_changes('parent', $since) WHERE op <> 'P'", 'their feeds'),
	'Inew Utwo', '... have the net effect');
is($c->same_everywhere("SELECT string_agg(op::text || (old->>'a') || '>' || (new->>'a'), ' ') FROM paxos_changes('bag', $since) WHERE op <> 'P'", 'without a key'),
	'U1>21 U1>21 U1>21', '... too');

# Without messages: PostgreSQL itself can exchange one with the next change of another subtransaction.
srand 1440;
my @STATEMENTS = (
	q{INSERT INTO parent VALUES (A, 'B') ON CONFLICT DO NOTHING}, q{UPDATE parent SET email = 'B' WHERE id = A},
	'UPDATE parent SET id = B WHERE id = A', 'DELETE FROM parent WHERE id = A',
	q{INSERT INTO bag VALUES (A, 'B')}, q{UPDATE bag SET a = B WHERE a = A AND b = 'A'},
	q{DELETE FROM bag WHERE a = A AND b = 'B'}, 'INSERT INTO part VALUES (A, B)',
	'UPDATE part SET id = B WHERE id = A', 'DELETE FROM part WHERE id = A');

sub random_statement
{
	my %number = map { $_ => 7 + int rand 5 } qw(A B);
	return 'BEGIN ' . $STATEMENTS[ rand @STATEMENTS ] =~ s/\b([AB])\b/$number{$1}/gr . '; EXCEPTION WHEN unique_violation THEN END;';
}
decodes_alike("random transactions on node $_->{number}",
	join("\n", map { 'DO $$ BEGIN ' . join(' ', map { random_statement() } 1 .. 25) . ' END $$;' } 1 .. 10), $_)
  for $n1, $n2;

# Node 1 remembers node 3 across its own restart.  Node 3 then applies several transactions at once.
$n3->stop;
$n1->restart;
$c->await_followers;
my $AWAY = q{BEGIN; INSERT INTO outbox VALUES (9); DELETE FROM outbox; COMMIT;} x 3;
$n1->sql($AWAY);
$n3->start;
$n3->sql($AWAY, database => 'plain');
$n3->sql('SELECT paxos_barrier()');
is(decoded('postgres'), decoded('plain'), 'transactions that were committed while the node was down');

for my $table (qw(parent child outbox bag place low high))
{
	is($n1->sql("SELECT bool_and(agrees) FROM paxos_verify('$table')"), 't', "the nodes agree on $table");
}

# ---- a snapshot (src/features/logical/slots.c) ----

$n3->sql('CREATE PUBLICATION everything FOR TABLE outbox');
$n3->sql(q{SELECT FROM pg_create_logical_replication_slot('active', 'pgoutput')});
$n3->sql('CREATE SUBSCRIPTION active CONNECTION $$' . $n3->conninfo . '$$ PUBLICATION everything WITH (create_slot = false, copy_data = false)',
	database => 'plain');
$n3->poll_sql(q{SELECT active FROM pg_replication_slots WHERE slot_name = 'active'});
$n3->sql('SELECT paxos_resync()');
$n3->poll_sql('SELECT state FROM paxos.snapshot_progress', 'loaded');
$n3->kill9;
$n3->start;
is($n3->sql(q{SELECT string_agg(slot_name, ' ' ORDER BY slot_name) FROM pg_replication_slots WHERE wal_status = 'lost'}),
	'active postgres', 'a snapshot invalidates the slots of its database, also one that is in use');
$n3->fails(q{SELECT pg_logical_slot_get_changes('postgres', NULL, NULL)}, '55000', qr/can(not| no longer) .*replication slot/, 'its consumer is told');
$n3->sql(q{SELECT pg_drop_replication_slot('postgres'); SELECT FROM pg_create_logical_replication_slot('postgres', 'test_decoding')});
decodes_alike('a new slot', q{BEGIN; INSERT INTO outbox VALUES (1, 'again'); DELETE FROM outbox; COMMIT});
same_dumps($c, 'at the end');
done_testing();
