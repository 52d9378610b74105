# DDL that has waited for a lock needs its privileges afterwards, as in PostgreSQL (src/features/privileges/issuer_rights.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
$n->sql(<<'SQL');
CREATE ROLE app LOGIN;
CREATE ROLE owners;
GRANT CREATE ON SCHEMA public TO app;
CREATE TABLE t (id serial PRIMARY KEY) USING paxos;
SQL

# Returns the answer to app's statement.  That waits for the transaction with $held, which ends with $then.
sub delayed
{
	my ($held, $statement, $then) = @_;
	my ($admin, $app) = ($n->session, $n->session(user => 'app'));
	$admin->query("BEGIN; $held");
	$app->ask($statement);
	$n->poll_sql("SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
		  . " OR (pid = $app->{pid} AND state = 'active' AND wait_event_type = 'Extension' AND query LIKE '%record_changes%')");
	$admin->query("$then; COMMIT");
	my $answer = $app->answer;
	$_->close for $admin, $app;
	return $answer;
}

my $key = 'CREATE TABLE k (a int REFERENCES t) USING paxos';
for my $case (
	[ 'TRIGGER', 'CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()' ],
	[ 'REFERENCES', $key ],
	[ 'REFERENCES (id)', $key ])
{
	my ($privilege, $ddl) = @$case;
	$n->sql("GRANT $privilege ON t TO app");
	is(delayed('LOCK t IN ROW EXCLUSIVE MODE', "BEGIN; $ddl", 'SELECT'), '', "$privilege suffices after a wait");
	like(delayed('LOCK t IN ROW EXCLUSIVE MODE', "BEGIN; $ddl", 'REVOKE ALL ON t FROM app'), qr/42501/, 'unless it has been revoked');
}
for my $mode ('SET paxos.row_locks = local; BEGIN', 'SET paxos.row_locks = cluster')
{
	$n->sql('GRANT owners TO app; ALTER TABLE t OWNER TO owners');
	like(delayed('TABLE t', "$mode; ALTER TABLE t OWNER TO app", 'REVOKE owners FROM app'), qr/42501/, "a local membership counts: $mode");
}
$n->sql('GRANT owners TO app');
like(delayed('INSERT INTO t DEFAULT VALUES', 'BEGIN; ALTER SEQUENCE t_id_seq CACHE 5', 'REVOKE owners FROM app'), qr/42501/, 'also for a sequence');
$n->sql(q{GRANT owners TO app; SELECT paxos_set_sequence_mode('t_id_seq', 'interleaved')});
like(delayed(q{SELECT nextval('t_id_seq')}, 'BEGIN; ALTER SEQUENCE t_id_seq CACHE 5', 'REVOKE owners FROM app'), qr/42501/, 'and an interleaved one');
$n->sql('GRANT owners TO app; GRANT CREATE ON SCHEMA public TO owners');
like(delayed('LOCK t IN SHARE MODE', 'CREATE INDEX CONCURRENTLY ON t (id)', 'REVOKE owners FROM app'), qr/42501.*must be owner/, 'and for a concurrent build');

$n->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE POLICY p ON t USING (false); CREATE RULE r AS ON DELETE TO t DO INSTEAD NOTHING';
for my $statement ('DROP POLICY p ON t', 'DROP RULE r ON t', q{SET paxos.row_locks = local; SELECT paxos_record_changes('t', NULL)})
{
	$n->sql('ALTER TABLE t OWNER TO app');
	like(delayed('ALTER TABLE t OWNER TO owners', $statement, 'SELECT'), qr/42501/, "a former owner cannot $statement");
}

done_testing;
