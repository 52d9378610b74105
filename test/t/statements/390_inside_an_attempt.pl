# Deferred triggers and keyed functions in an autocommit statement that can be retried.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n1->sql(<<'SQL');
SET paxos.ddl = 'all';
CREATE TABLE parent (id int PRIMARY KEY) USING paxos;
CREATE TABLE child (id int PRIMARY KEY REFERENCES parent INITIALLY DEFERRED) USING paxos;
CREATE TABLE t (id int PRIMARY KEY) USING paxos;
CREATE TABLE u (id int PRIMARY KEY, n int) USING paxos;
INSERT INTO u VALUES (0, 0);
CREATE FUNCTION fill() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	INSERT INTO child VALUES (new.id);
	IF new.id = 3 THEN
		INSERT INTO u SELECT generate_series(101, 17000);
		PERFORM FROM u WHERE id = 0 FOR UPDATE;
		PERFORM pg_sleep(600) FROM u WHERE n = 0;
	END IF;
	INSERT INTO parent VALUES (abs(new.id));
	RETURN NULL;
END$$;
CREATE CONSTRAINT TRIGGER fill AFTER INSERT ON t INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fill();
CREATE FUNCTION put(int) RETURNS void LANGUAGE sql AS 'INSERT INTO t VALUES ($1)';
SQL
$c->await_equal;

my $s = $n1->session;
is($s->query($_), '', "a constraint stays deferred in a deferred trigger: $_")
  for 'INSERT INTO t VALUES (1)', 'SELECT put(2)';
like($s->query('INSERT INTO t VALUES (-4)'), qr/23503/x, '... and is checked afterwards');

is($n1->try(q{SELECT paxos_upsert('u', '{"id": 1}') FROM u FOR UPDATE})->{err},
	'', 'a locking SELECT calls a keyed function');
is($n1->try(q{DO $$BEGIN PERFORM paxos_upsert('u', '{"id": 2}'); END$$})->{err},
	'', 'so does a DO block');

my $name = q{'k' || 0::"char"::bpchar::text || 'x'};
like($s->query("SELECT $_"), qr/22021/x, "a zero byte is rejected: $_")
  for "paxos_kv_put($name, '2')", "paxos_kv_delete($name)", "paxos_lock($name)",
  "paxos_session_open(label => $name)";

$s->ask('INSERT INTO t VALUES (3)');
$n1->poll_sql("SELECT wait_event = 'PgSleep' OR state = 'idle' AND query ~ '3' FROM pg_stat_activity WHERE pid = $s->{pid}");
$n2->sql('SET paxos.row_locks = local; UPDATE u SET n = 1 WHERE id = 0');
is($s->answer, '', 'a conflict in a deferred trigger is retried, and leaves no temporary file open');
is($n2->sql_after_barrier('SELECT count(*) FROM t JOIN child USING (id) JOIN parent USING (id)'),
	3, 'the other node has the rows of the triggers');
done_testing;
