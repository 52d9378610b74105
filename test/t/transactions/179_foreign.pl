# Who writes a foreign table may neither change consensus tables nor lock their rows in the same
# transaction; and whom the learner has cancelled hears 40001, whatever the server logs.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "log_min_messages = panic\n");
my ($n, $n2) = $c->nodes;
$n->sql("CREATE DATABASE far");
$n->sql("CREATE TABLE f (id int); CREATE TABLE p (id int)", database => 'far');
$n->sql(<<"SQL");
CREATE EXTENSION postgres_fdw;
CREATE SERVER far FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '127.0.0.1', port '$n->{port}', dbname 'far');
CREATE USER MAPPING FOR postgres SERVER far OPTIONS (user 'postgres');
CREATE FOREIGN TABLE f (id int) SERVER far;
CREATE TABLE parts (id int) PARTITION BY RANGE (id);
CREATE TABLE near PARTITION OF parts FOR VALUES FROM (0) TO (100);
CREATE FOREIGN TABLE p PARTITION OF parts FOR VALUES FROM (100) TO (200) SERVER far;
CREATE TABLE c (id int PRIMARY KEY, v int) USING paxos;
INSERT INTO c SELECT g, 0 FROM generate_series(1, 9) g;
CREATE FUNCTION write_far() RETURNS void LANGUAGE sql AS 'INSERT INTO f VALUES (9)';
SQL

# ---- foreign tables -----------------------------------------------------------------------------------------
my $lock = "SELECT FROM c WHERE id = 1 FOR UPDATE";
my $allow = "SET LOCAL paxos.local_writes = 'allow'; UPDATE c SET v = 1 WHERE id = 1";
my %far = (
	'INSERT' => "INSERT INTO f VALUES (1)",
	'UPDATE' => "UPDATE f SET id = 2",
	'DELETE' => "DELETE FROM f",
	'TRUNCATE' => "TRUNCATE f",
	'COPY' => "COPY f FROM PROGRAM 'echo 3'",
	'a function' => "SELECT write_far()",
	'a row routed to a foreign partition' => "INSERT INTO parts VALUES (7), (101)",
	'COPY to a foreign partition' => "COPY parts FROM PROGRAM 'echo 102'",
	'TRUNCATE of all partitions' => "TRUNCATE parts",
);
for my $what (sort keys %far)
{
	$n->fails("BEGIN; $lock; $far{$what}; COMMIT", '0A000', qr/cannot change foreign tables.*HINT:/s, "$what behind a row lock");
	$n->fails("BEGIN; $far{$what}; $lock; COMMIT", '0A000', qr/cannot change foreign tables.*HINT:/s, "$what before one");
}
$n->fails("BEGIN; $allow; $far{INSERT}; COMMIT", '0A000', qr/cannot change foreign tables/, 'behind a change, with paxos.local_writes = allow');
$n->fails("BEGIN; $far{INSERT}; $allow; COMMIT", '0A000', qr/cannot change foreign tables/, '... and before it');
is($n->sql("SELECT (SELECT count(*) FROM f) + (SELECT count(*) FROM p)"), 0, 'nothing of it is there');
my $s = $n->session;
is($s->query("BEGIN; $lock; INSERT INTO parts VALUES (7); COMMIT"), '', 'a partition of this node may be changed');
like($s->query("BEGIN; $lock; SELECT count(*) FROM f; COMMIT"), qr/^0$/m, 'and a foreign table be read');
is($s->query("BEGIN; SELECT v FROM c WHERE id = 1; $far{INSERT}; COMMIT"), '0', 'who has only read consensus rows may write there');
is($s->query("UPDATE c SET v = 1 WHERE id = 1 RETURNING v"), '1', 'and the next transaction change them');
is($n->sql("SELECT count(*) FROM f"), 1, 'that is there');

# ---- cancelled by the learner ---------------------------------------------------------------------------------
my ($reader, $other) = ($n->session, $n->session);
my $told = qr/^ERROR:  40001: could not serialize access.*DETAIL:.*HINT:  The transaction might succeed if retried/ms;
my $column = 0;
sub met_while
{
	my ($statement, $waits, @before) = @_;
	$reader->query($_) for "BEGIN", "SELECT count(*) FROM c", @before;
	$reader->ask($statement);
	$n->poll_sql("SELECT $waits FROM pg_stat_activity WHERE pid = $reader->{pid}");
	$n2->sql("SET paxos.row_locks = local; ALTER TABLE c ADD COLUMN x" . ++$column . " int");
	my $said = $reader->answer;
	$reader->query("ROLLBACK");
	return $said;
}
like(met_while("SELECT pg_sleep(300)", "wait_event = 'PgSleep'"), $told, 'in the executor');
like(met_while("DO 'BEGIN PERFORM pg_sleep(300); EXCEPTION WHEN OTHERS THEN PERFORM pg_sleep(301); END'", "wait_event = 'PgSleep'"),
	$told, 'in PL/pgSQL, which does not catch it');

# The parser takes the locks of tables.
$other->query($_) for "BEGIN", "LOCK TABLE near";
like(met_while("SELECT * FROM near", "wait_event_type = 'Lock'"), $told, 'in the parser');
like(met_while("SELECT * FROM near", "wait_event_type = 'Lock'"), $told, '... and again, after an error');
like(met_while("SELECT * FROM near", "wait_event_type = 'Lock'", 'SAVEPOINT s', ('SELECT 1 / 0') x $_, 'ROLLBACK TO s'),
	$told, "... and after errors behind a savepoint: $_") for 1, 2;
$other->query("COMMIT");
$reader->ask("SELECT pg_sleep(300)");
$n->poll_sql("SELECT wait_event = 'PgSleep' FROM pg_stat_activity WHERE pid = $reader->{pid}");
PaxosCluster::poll('the mark is old', sub { $n->sql("SELECT state_change < clock_timestamp() - interval '1.1 s' FROM pg_stat_activity WHERE pid = $reader->{pid}") eq 't' });
$n->sql("SELECT pg_cancel_backend($reader->{pid})");
like($reader->answer, qr/57014/, 'who is cancelled by a user hears that');
$_->close for $s, $reader, $other;
done_testing;
