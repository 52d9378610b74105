# The learner neither shares a lock that a session has used, nor waits for one of a prepared transaction.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "max_prepared_transactions = 1\n");
my ($n, $m) = $c->nodes;
$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE TABLE t (id int PRIMARY KEY, v int); CREATE TABLE o (id serial PRIMARY KEY); INSERT INTO t VALUES (1, 1)';

# The first call takes the lock, for which the node must be up to date.
$n->sql(<<'SQL');
CREATE FUNCTION record_twice() RETURNS bigint LANGUAGE plpgsql SET paxos.advisory_locks = local AS $$
BEGIN
	PERFORM paxos_record_changes('o', '1 hour');
	PERFORM pg_advisory_xact_lock(1);
	RETURN paxos_record_changes('o', '1 hour');
END$$;
CREATE FUNCTION while_planning() RETURNS bigint IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN record_twice(); END';
SQL

# The other node's statement is applied while the second call waits for its command.  Returns the answer to the caller.
sub overtaken
{
	my ($call, $other) = @_;
	my ($session, $gate) = map { $n->session } 1 .. 2;
	$gate->query('SET paxos.advisory_locks = local; SELECT pg_advisory_lock(1)');
	$session->ask($call);
	$n->poll_sql("SELECT wait_event FROM pg_stat_activity WHERE pid = $session->{pid}", 'advisory');
	$n->held_back(
		sub {
			$m->sql("SET paxos.row_locks = local; $other");
			my $slot = $m->sql_after_barrier('SELECT applied FROM paxos.status');
			$gate->close;
			$m->await_commands($slot, 1);
		});
	my $answer = $session->answer;
	$session->close;
	return $answer;
}

overtaken('DO $$BEGIN SET paxos.row_locks = local; CLUSTER t USING t_pkey; RESET paxos.row_locks; PERFORM record_twice(); END$$',
	'INSERT INTO t VALUES (2, 2)');
is($n->sql_after_barrier('SELECT count(*) FROM t'), 2, 'no row is applied to a table that is being clustered');
like(overtaken('SELECT while_planning(), v FROM t', 'ALTER TABLE t ALTER v TYPE bigint'), qr/ERROR:  4000[13]/, 'no table is altered under a query');
is($n->try($_)->{err}, '', "undisturbed, this works: $_")
  for q{SELECT paxos_record_changes('o', '1 hour') FROM t}, q{SELECT paxos_record_changes(name, '1 hour') FROM unnest('{o,t,o}'::regclass[]) name};
is($n->try(q{SELECT paxos_set_sequence_mode('o_id_seq', CASE id WHEN 1 THEN 'interleaved' ELSE 'ordered' END) FROM t})->{err}, '', 'so do changes of a sequence');
is($n->try(q{DO $$BEGIN ANALYZE o; PERFORM paxos_record_changes('o', '1 hour'); END$$})->{sqlstate}, '55006', 'a call that would block its own command is refused');
is($n->try(q{DO $$BEGIN ALTER TABLE t ADD FOREIGN KEY (id) REFERENCES t; PERFORM paxos_record_changes('o', '1 hour'); END$$})->{sqlstate},
	'55006', 'so is one that would share the lock under which a key has been checked');

$n->sql('CREATE ROLE former LOGIN; ALTER TABLE o OWNER TO former');
my ($admin, $former) = ($n->session, $n->session(user => 'former'));
$admin->query('BEGIN; ALTER TABLE o OWNER TO CURRENT_USER');
$former->ask(q{SELECT paxos_record_changes('o', NULL)});
$n->poll_sql("SELECT wait_event_type FROM pg_stat_activity WHERE pid = $former->{pid}", 'Lock');
$admin->query('COMMIT');
like($former->answer, qr/42501/, 'a role that loses the table while it waits cannot stop the change feed');
$_->close for $admin, $former;

is($n->try(<<'SQL')->{sqlstate}, '0A000', 'what a function does while CREATE INDEX is parsed does not last');
CREATE FUNCTION pg_temp.work() RETURNS bool LANGUAGE plpgsql AS
	$$BEGIN PERFORM set_config('search_path', 'public, pg_temp', false); INSERT INTO t VALUES (3, 3); RETURN true; END$$;
CREATE DOMAIN pg_temp.int4 AS int CHECK (pg_temp.work());
CREATE INDEX ON t (v) WHERE v <> ALL ('{0}'::int4[]);
SQL

$n->sql('CREATE TABLE keyless AS SELECT generate_series(1, 2000) AS i; CREATE INDEX by_i ON keyless (i); DELETE FROM keyless WHERE i < 2000');
is($n->try('BEGIN; TABLE keyless FOR UPDATE; CLUSTER keyless USING by_i; COMMIT')->{sqlstate}, '0A000', 'CLUSTER does not move locked rows without a key');

like($n->try(<<'SQL')->{err}, qr/cannot PREPARE a transaction that has used consensus table/, 'a deferred trigger counts for PREPARE TRANSACTION');
SET paxos.ddl = tables;
CREATE TABLE here (i int) USING heap;
CREATE FUNCTION look() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM FROM t; RETURN NULL; END';
CREATE CONSTRAINT TRIGGER look AFTER INSERT ON here INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION look();
BEGIN; INSERT INTO here VALUES (1); PREPARE TRANSACTION 'p';
SQL

done_testing;
