# Ordered sequences answer as PostgreSQL's do.  Each statement runs on one of three nodes, and also in a
# database without the extension; the output must be the same.
use strict;
use warnings;
use List::Util qw(first);
use PaxosCluster;
use Test::More;

my $cluster = PaxosCluster->new(nodes => 3);
$cluster->await_followers;
$_->sql('CREATE ROLE clerk') for $cluster->nodes;
$cluster->node(1)->sql('CREATE DATABASE plain');
my @sessions = map { $_->session } $cluster->nodes;
my @plain = map { $cluster->node(1)->session(database => 'plain') } 1 .. 3;
$_->query(q{SET paxos.ddl = 'database'; SET paxos.read_consistency = 'linearizable'}) for @sessions;

# Node 3 keeps the default: the setting matters only where a sequence is created.
$_->query(q{SET paxos.sequences = 'ordered'}) for @sessions[ 0, 1 ];

sub output
{
	my ($session, $sql) = @_;
	return $session->query($sql) =~ s/^(?:LOCATION|CONTEXT):.*\n?//mgr =~ s/\n+\z//r;
}

# Each line is a node's number and its statements.  A line "--" and a title begins a group.
my ($title, @got, @expected);

sub end_group
{
	is(join("\n", @got), join("\n", @expected), $title) if @got;
	@got = @expected = ();
	return;
}

while (my $line = <DATA>)
{
	if ($line =~ /^-- (.*)/) { end_group(); $title = $1; next; }
	my ($node, $sql) = $line =~ /^(\d) (.*)/ or next;
	$sql =~ s/\\n/\n/g;
	$cluster->node($node)->sql('SELECT paxos_barrier()');
	push @got, "$node $sql => " . output($sessions[ $node - 1 ], $sql);
	push @expected, "$node $sql => " . output($plain[ $node - 1 ], $sql);
}
end_group();

my $node = $cluster->node(1);
$sessions[0]->query('CREATE SEQUENCE block; CREATE SEQUENCE full_up MAXVALUE 2; CREATE SEQUENCE round MAXVALUE 2 CYCLE');
$sessions[0]->query(q{SELECT nextval('block'), nextval('full_up'), nextval('round') FROM generate_series(1, 2)});
for ([ block => 'INCREMENT 100' ], [ full_up => 'MAXVALUE 9' ], [ round => 'MAXVALUE 9' ])
{
	$cluster->node(2)->fails("BEGIN; ALTER SEQUENCE $_->[0] $_->[1]; SELECT nextval('$_->[0]')", '0A000', qr/before they are committed/,
		"nextval() does not ignore its transaction's options: @$_");
}
$cluster->same_everywhere('SELECT id, version, restarted, start_value, start_called FROM paxos.ordered_sequence ORDER BY id',
	'all nodes have the same catalog');
is($node->sql(q{SELECT count(*) FROM paxos.ordered_sequence WHERE relid NOT IN (SELECT seqrelid FROM pg_sequence)}),
	0, 'dropped sequences have left it');
is($node->sql(q{SELECT string_agg(DISTINCT paxos_sequence_mode(seqrelid), ',') FROM pg_sequence}), 'ordered', 'all are ordered');

like($node->sql("EXPLAIN INSERT INTO t (v) VALUES ('a')"), qr/Custom Scan/, 'an INSERT keeps the single-row fast path');

# Once with replicated sequences from the start, once with local ones that the columns take over.
my $dump = "$node->{dir}/dump.sql";
my $positions = 'SELECT sequencename, increment_by, max_value, cycle, last_value FROM pg_sequences';
$node->run('dump', 'pg_dump', '-d', $node->conninfo, '-f', $dump, '--no-acl', map { ('-t', $_) } qw(t o late renamed));
for my $ddl (qw(database tables))
{
	my $before = $node->sql("$positions ORDER BY 1");
	$node->sql('DROP TABLE t, o, late, renamed');
	$node->run('restore', 'psql', '-X', '-v', 'ON_ERROR_STOP=1', '-d', $node->conninfo,
		'-c', "SET paxos.sequences = 'ordered'; SET paxos.ddl = '$ddl'", '-f', $dump);
	is($cluster->node(2)->sql_after_barrier("$positions ORDER BY 1"), $before, "a dump is restored with paxos.ddl = $ddl");
}

$node->sql(q{CREATE TABLE local (a int) USING heap; INSERT INTO local VALUES (1)});
$node->fails(q{ALTER TABLE local ADD b bigint DEFAULT nextval('s')},
	'0A000', qr/ordered sequence "s" cannot be used in this context/, 'a call that cannot be replaced is refused');
$node->sql(q{ALTER TABLE local ADD b serial});
is($node->sql('SELECT b FROM local'), 1, 'but not if its sequence is local');

# The node has not applied the claim of the first numbers when the statement begins.
my $follower = first { $_->id != $cluster->await_leader->id && $_->id != $node->id } $cluster->nodes;
for my $case ([ 10, qr/RESTART value \(15\) cannot be greater than MAXVALUE/ ], [ 20, qr/^\z/ ])
{
	my ($max, $answer) = @$case;
	my $session = $follower->session;
	$sessions[0]->query("CREATE SEQUENCE up_to_$max");
	$follower->sql('SELECT paxos_barrier()');
	$follower->held_back(sub {
		$sessions[0]->query("SELECT nextval('up_to_$max') FROM generate_series(1, 15)");
		$session->ask("ALTER SEQUENCE up_to_$max MAXVALUE $max");
		$follower->poll_sql("SELECT wait_event_type FROM pg_stat_activity WHERE pid = $session->{pid}", 'Extension');
	});
	like($session->answer, $answer, "a node that lags compares MAXVALUE $max with the current position");
}

done_testing();

__DATA__
-- serial and identity columns
1 CREATE TABLE t (id serial PRIMARY KEY, g bigint GENERATED ALWAYS AS IDENTITY, v text)
1 INSERT INTO t (v) VALUES ('a') RETURNING *
2 INSERT INTO t (v) VALUES ('b') RETURNING *
3 INSERT INTO t (v) VALUES ('c'), ('d') RETURNING *
2 INSERT INTO t (v) SELECT 'e' FROM generate_series(1, 500); SELECT max(id), max(g), count(*) FROM t
1 BEGIN; INSERT INTO t (v) VALUES ('f'); ROLLBACK
3 INSERT INTO t (v) VALUES ('g') RETURNING *
1 INSERT INTO t (id, v) VALUES (5000, 'explicit') RETURNING *
2 UPDATE t SET g = DEFAULT WHERE id = 1 RETURNING *
3 WITH w AS (INSERT INTO t (v) VALUES ('h') RETURNING *) SELECT * FROM w
2 MERGE INTO t USING (VALUES (0)) s(n) ON id = n WHEN NOT MATCHED THEN INSERT (v) VALUES ('m'); SELECT * FROM t WHERE v = 'm'
1 SELECT sequencename, start_value, increment_by, last_value FROM pg_sequences ORDER BY 1
3 SELECT last_value, is_called FROM t_id_seq
-- a statement that claims the first numbers and fails draws once
1 CREATE TABLE picky (id serial, v int NOT NULL)
2 MERGE INTO picky USING (VALUES (0)) s(n) ON id = n WHEN NOT MATCHED THEN INSERT (v) VALUES (NULL)
3 INSERT INTO picky (v) VALUES (1) RETURNING id
1 DROP TABLE picky
-- COPY
2 COPY t (v) FROM STDIN;\nx\ny\n\.\nSELECT * FROM t WHERE v IN ('x', 'y') ORDER BY 1
3 COPY t (v) FROM STDIN WHERE v <> 'no';\nno\nz\n\.\nSELECT *, currval('t_id_seq') FROM t WHERE v IN ('no', 'z')
1 SET ROLE clerk; COPY t (v) FROM '/dev/null'; RESET ROLE
1 SET ROLE clerk; COPY t (v) FROM STDIN;\n\.\nRESET ROLE
-- currval, lastval and setval
1 CREATE SEQUENCE s
2 SELECT last_value, is_called FROM s
2 SELECT currval('s')
2 SELECT nextval('s'), currval('s'), lastval()
1 SELECT nextval('s')
2 SELECT currval('s'), lastval()
2 CREATE TEMP SEQUENCE mine START 70; SELECT nextval('mine'), lastval(), nextval('s'), lastval(); DROP SEQUENCE mine
3 SELECT setval('s', 100), currval('s')
1 SELECT nextval('s')
2 SELECT setval('s', 7, false), currval('s')
1 SELECT last_value, is_called FROM s
3 SELECT nextval('s')
1 BEGIN; SELECT setval('s', 20); ROLLBACK
2 SELECT nextval('s'::text::regclass)
2 SELECT setval('s', 0)
2 DISCARD SEQUENCES; SELECT lastval(); SELECT currval('s')
3 BEGIN READ ONLY; SELECT nextval('s'); ROLLBACK
-- functions and prepared statements
1 CREATE FUNCTION inlined() RETURNS bigint LANGUAGE sql AS $$SELECT nextval('s')$$
1 CREATE FUNCTION atomic(n bigint DEFAULT nextval('s')) RETURNS bigint RETURN n * 1000 + nextval('s')
2 SELECT inlined(), atomic()
3 PREPARE p(bigint) AS SELECT $1, nextval('s'); EXECUTE p(nextval('s'))
1 DO $$ DECLARE n int := nextval('s'); BEGIN RAISE NOTICE '%', n; END $$
-- options
1 CREATE SEQUENCE down INCREMENT -3 MINVALUE -8 MAXVALUE 0
1 SELECT nextval('down')
2 SELECT nextval('down'), nextval('down')
3 SELECT nextval('down')
1 SELECT nextval('down')
3 ALTER SEQUENCE down MINVALUE -12
2 SELECT nextval('down')
2 ALTER SEQUENCE down CYCLE
1 SELECT nextval('down') FROM generate_series(1, 7)
3 ALTER SEQUENCE down NO CYCLE INCREMENT 2 MAXVALUE 50
2 SELECT nextval('down') FROM generate_series(1, 2)
1 CREATE SEQUENCE small; SELECT nextval('small') FROM generate_series(1, 3)
2 ALTER SEQUENCE small MAXVALUE 2
2 ALTER SEQUENCE small MAXVALUE 4
3 SELECT nextval('small') FROM generate_series(1, 2)
2 CREATE SEQUENCE cached CACHE 10
1 SELECT nextval('cached')
2 SELECT nextval('cached')
1 SELECT last_value FROM cached
1 SELECT nextval('cached')
1 CREATE SEQUENCE edge START 9223372036854775806 INCREMENT 1
2 SELECT nextval('edge'), nextval('edge')
3 SELECT nextval('edge')
1 CREATE SEQUENCE by32 INCREMENT 32
2 SELECT nextval('by32'), nextval('by32')
1 CREATE TABLE o (id int GENERATED BY DEFAULT AS IDENTITY (START 9 INCREMENT 5 MAXVALUE 20 CYCLE), v int)
2 INSERT INTO o (v) SELECT generate_series(1, 5) RETURNING id
3 ALTER TABLE o ALTER id SET INCREMENT 2 SET MAXVALUE 1000
1 INSERT INTO o (v) VALUES (0) RETURNING id
2 ALTER TABLE o ALTER id SET MAXVALUE 3 SET START 1
3 ALTER SEQUENCE t_id_seq MAXVALUE 9
2 ALTER SEQUENCE t_id_seq MINVALUE 9000 START 9000
2 BEGIN; ALTER SEQUENCE t_id_seq MAXVALUE 9 RESTART; ALTER SEQUENCE t_id_seq MAXVALUE 5; ROLLBACK
1 ALTER SEQUENCE t_id_seq AS bigint MAXVALUE 4000000000000000 INCREMENT 10
3 INSERT INTO t (v) VALUES ('i') RETURNING id
2 ALTER SEQUENCE t_id_seq INCREMENT 0
2 ALTER SEQUENCE t_id_seq AS text
2 ALTER SEQUENCE t_id_seq RENAME TO o
2 ALTER TABLE o ALTER id SET CACHE 0
2 ALTER TABLE o ALTER missing RESTART
2 CREATE TABLE widened (id serial); ALTER SEQUENCE widened_id_seq AS bigint MAXVALUE 2147483647
3 SELECT data_type, max_value FROM pg_sequences WHERE sequencename = 'widened_id_seq'
2 SELECT nextval('t_id_seq')
-- options of the own transaction
1 CREATE SEQUENCE own; SELECT nextval('own')
1 SELECT nextval('own')
2 BEGIN; ALTER SEQUENCE own INCREMENT 100; ALTER SEQUENCE own INCREMENT 1 MAXVALUE 50; SELECT nextval('own'); COMMIT
2 BEGIN; ALTER SEQUENCE own INCREMENT 10 RESTART 4; SELECT nextval('own'), nextval('own'); COMMIT
3 CREATE SEQUENCE bounded
3 BEGIN; ALTER SEQUENCE bounded MAXVALUE 2; SELECT nextval('bounded'), nextval('bounded'); SELECT nextval('bounded'); ROLLBACK
1 BEGIN; ALTER SEQUENCE own MAXVALUE 1000; SELECT setval('own', 700), nextval('own'); ROLLBACK
3 SELECT nextval('own')
1 BEGIN; ALTER SEQUENCE own INCREMENT 3; SELECT setval('own', 30), nextval('own'); COMMIT
2 SELECT nextval('own')
-- restarts
2 ALTER SEQUENCE s RESTART WITH 500
3 SELECT nextval('s')
1 ALTER TABLE o ALTER id RESTART
2 INSERT INTO o (v) VALUES (0) RETURNING id
3 TRUNCATE t RESTART IDENTITY
1 INSERT INTO t (v) VALUES ('a') RETURNING *
2 BEGIN; TRUNCATE t RESTART IDENTITY; INSERT INTO t (v) VALUES ('a'), ('b') RETURNING *; COMMIT
3 INSERT INTO t (v) VALUES ('c') RETURNING *
1 BEGIN; TRUNCATE t RESTART IDENTITY; INSERT INTO t (v) VALUES ('a') RETURNING *; ROLLBACK
1 INSERT INTO t (v) VALUES ('d') RETURNING *
2 TRUNCATE t
3 INSERT INTO t (v) VALUES ('e') RETURNING *
3 BEGIN; ALTER SEQUENCE s RESTART WITH 40; SELECT nextval('s'); ROLLBACK; SELECT nextval('s')
3 BEGIN; ALTER SEQUENCE s RESTART WITH 40; SELECT nextval('s'), nextval('s'); COMMIT
1 SELECT nextval('s')
3 SELECT nextval('s')
-- migrations
1 BEGIN; CREATE TABLE m (id serial PRIMARY KEY); INSERT INTO m SELECT FROM generate_series(1, 3); SELECT nextval('m_id_seq'); COMMIT; SELECT currval('m_id_seq')
2 INSERT INTO m DEFAULT VALUES RETURNING id
2 BEGIN; CREATE SEQUENCE gone; SELECT nextval('gone'); DROP SEQUENCE gone; COMMIT
2 BEGIN; CREATE SEQUENCE gone; SELECT nextval('gone'); ROLLBACK
2 BEGIN; CREATE SEQUENCE kept; SAVEPOINT a; SELECT setval('kept', 8), nextval('kept'); ROLLBACK TO a; COMMIT
3 SELECT nextval('kept')
1 DO $$ BEGIN CREATE TABLE d (id serial); INSERT INTO d DEFAULT VALUES; END $$
3 INSERT INTO d DEFAULT VALUES RETURNING id
3 BEGIN; ALTER TABLE m ADD note text; INSERT INTO m SELECT FROM generate_series(1, 200); COMMIT; SELECT max(id) FROM m
2 BEGIN; ALTER SEQUENCE m_id_seq AS bigint; INSERT INTO m DEFAULT VALUES RETURNING id; COMMIT
1 INSERT INTO m DEFAULT VALUES RETURNING id
1 CREATE TABLE late (id int NOT NULL, v int); CREATE SEQUENCE late_id_seq INCREMENT 2; SELECT nextval('late_id_seq')
2 ALTER SEQUENCE late_id_seq OWNED BY late.id; ALTER TABLE late ALTER id SET DEFAULT nextval('late_id_seq')
3 INSERT INTO late (v) VALUES (1) RETURNING id
2 CREATE TABLE added (v int NOT NULL); ALTER TABLE added ADD id serial; ALTER TABLE added ALTER v ADD GENERATED ALWAYS AS IDENTITY (START 4 INCREMENT 4)
3 INSERT INTO added SELECT FROM generate_series(1, 2) RETURNING *
1 ALTER TABLE added RENAME TO renamed; ALTER TABLE renamed RENAME id TO n; INSERT INTO renamed DEFAULT VALUES RETURNING *
1 CREATE TABLE p (id serial, k int) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p DEFAULT
2 INSERT INTO p (k) VALUES (1) RETURNING id
3 INSERT INTO p1 (k) VALUES (1) RETURNING id
3 TRUNCATE p RESTART IDENTITY
1 INSERT INTO p (k) VALUES (1) RETURNING id
2 DROP TABLE m, p; DROP SEQUENCE kept
3 SELECT nextval('kept')
-- privileges
1 GRANT INSERT, SELECT ON t, o TO clerk
2 SET ROLE clerk; INSERT INTO o (v) VALUES (1) RETURNING id; RESET ROLE
2 SET ROLE clerk; SELECT lastval(); SELECT currval('o_id_seq'); SELECT nextval('o_id_seq'); RESET ROLE
2 SET ROLE clerk; INSERT INTO t (v) VALUES ('no'); SELECT setval('s', 1); SELECT last_value FROM s; RESET ROLE
1 GRANT USAGE ON t_id_seq TO clerk
3 SET ROLE clerk; INSERT INTO t (v) VALUES ('yes') RETURNING *; SELECT setval('t_id_seq', 1); RESET ROLE
3 REVOKE EXECUTE ON FUNCTION pg_catalog.nextval FROM PUBLIC; SET ROLE clerk; SELECT nextval('t_id_seq'); INSERT INTO o (v) VALUES (1) RETURNING id; RESET ROLE
1 CREATE SCHEMA of_clerk AUTHORIZATION clerk; CREATE SEQUENCE of_clerk.foreign_to_it
1 SET ROLE clerk; ALTER SEQUENCE of_clerk.foreign_to_it INCREMENT 1; RESET ROLE
