# A conversion beside clients that write, and one whose session dies after the cluster has decided.
use strict;
use warnings;
use PaxosCluster;
use PaxosMoving;
use POSIX ();
use Test::More;

my $c = PaxosCluster->new(nodes => 2, form => 0);
my ($n1, $n2) = $c->nodes;
my $convert = 'SELECT paxos_replicate_database()';
sub form_alone { return $n1->sql('SELECT paxos_create_cluster(ARRAY[' . $c->members($n1) . '])') }
sub detach { return $n1->sql('SELECT paxos_detach_database()') }

# Clients lock the tables in the opposite order of the conversion.
$n1->sql(<<'END');
CREATE TABLE history (id serial PRIMARY KEY, ticket bigint UNIQUE);
CREATE TABLE account (id int PRIMARY KEY, balance int);
CREATE SEQUENCE ticket;
CREATE DOMAIN replaced AS int;
INSERT INTO account SELECT i, 0 FROM generate_series(1, 100) i;
END
my $script = "$n1->{dir}/script";
open(my $f, '>', $script) or die "$script: $!\n";
print $f <<'END';
\set id random(1, 100)
BEGIN;
UPDATE account SET balance = balance + 1 WHERE id = :id;
INSERT INTO history (ticket) VALUES (nextval('ticket'));
COMMIT;
END
close $f or die "$script: $!\n";

sub await_more_rows
{
	my $rows = $n1->sql('SELECT count(*) FROM history');
	return $n1->poll_sql("SELECT count(*) > $rows + 20 FROM history");
}

# ---- one node, under load ----
form_alone();
my $brake = pause_on($n1);
my $session = $n1->session;
$session->ask($convert);
$n1->poll_sql("SELECT wait_event = 'PgSleep' FROM pg_stat_activity WHERE pid = $session->{pid}");
is($n1->sql(q{INSERT INTO history (ticket) VALUES (nextval('ticket')); UPDATE account SET balance = 1 WHERE id = 1; SELECT phase FROM paxos.conversion_progress}),
	'checking', 'writes go on while the objects are checked');
$n1->sql('CREATE LANGUAGE late HANDLER plpgsql_call_handler; DROP DOMAIN replaced');
$brake->query('ROLLBACK');
like($session->answer, qr/0A000.*1 obstacle/, 'DDL meanwhile is checked, too');
$n1->sql('DROP SCHEMA pause CASCADE; DROP LANGUAGE late');

my $pgbench = fork() // die "fork: $!\n";
if (!$pgbench)
{
	open(STDOUT, '>', "$script.out") && open(STDERR, '>&', \*STDOUT)
	  && exec $n1->command("$PaxosCluster::BINDIR/pgbench", qw(-n -c 4 -T 600 -R 400 -M prepared -f), $script, $n1->conninfo);
	POSIX::_exit(127);
}
await_more_rows();
my $log = $n1->log_size;
is($n1->sql('SELECT count(*) FROM paxos_conversion_obstacles()'), 0, 'a dry run beside the clients');
$n1->sql($convert);
await_more_rows();
unlike($n1->log_since($log), qr/ERROR/, 'no client has had an error');
kill 'TERM', $pgbench;
waitpid($pgbench, 0);
is($n1->sql('SELECT sum(balance) = (SELECT count(*) FROM history) FROM account'), 't', 'no write is lost');
is($n1->sql(q{SELECT paxos_sequence_mode('ticket'), count(*) FROM paxos.tables WHERE relid IN ('history', 'account')}), 'ordered|2', 'all is converted');
is($n1->sql('SELECT count(*) FROM paxos.set_part'), 0, 'no row has gone through the log');

$n1->sql('SET paxos.ddl = tables; CREATE TABLE scratch () USING heap; RESET paxos.ddl');
like($n1->try($convert)->{err}, qr/1 existing table stays local/, 'a second call converts nothing');
$n1->sql('DROP TABLE scratch');
detach();
$n1->sql(q{INSERT INTO history (ticket) VALUES (nextval('ticket'))});
pass('after the way back, sequences go on above their numbers');

# A write set with DDL makes the next one pass at its first proposal.
sub prime { return $n1->sql('BEGIN; CREATE TABLE primer () USING paxos; DROP TABLE primer; COMMIT') }

# ---- one node, which crashes after the decision ----
$n1->sql('CREATE UNLOGGED TABLE cache (id serial PRIMARY KEY); INSERT INTO cache VALUES (DEFAULT), (DEFAULT)');
form_alone();
prime();
$session = $n1->session;
my $chosen = $n1->sql('SELECT chosen FROM paxos.status');
PaxosCluster::stand_still($n1->worker_pid('learner'));
$session->ask($convert);
$n1->poll_sql("SELECT chosen > $chosen FROM paxos.status");
$n1->kill9;
$n1->start;
$n1->poll_sql('SELECT paxos_database_is_replicated()');
is($n1->sql(q{INSERT INTO history (ticket) VALUES (nextval('ticket')) RETURNING tableoid IN (SELECT relid FROM paxos.tables)}),
	't', 'the apply worker completes a conversion that was decided');
is($n1->sql('INSERT INTO cache DEFAULT VALUES; SELECT count(*) FROM cache'), 3, 'with the rows of a table that the crash has emptied');
detach();
$n1->sql('ALTER TABLE cache SET UNLOGGED');

# ---- two nodes, and a session that dies after the decision ----
$c->form;
$c->await_followers;
prime();
$brake = pause_on($n2);
$session = $n1->session;
$session->ask($convert);
$n2->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_activity WHERE backend_type = 'paxos parallel apply' AND wait_event = 'PgSleep'});
$n1->held_back(sub {
	$brake->query('ROLLBACK');
	$n2->poll_sql('SELECT paxos_database_is_replicated()');
	$n1->sql("SELECT pg_terminate_backend($session->{pid}, 60000)");
	$n1->fails('DELETE FROM account', '55000', qr/not known to the cluster/, 'until the origin has applied the conversion, it does not write');
	$n1->fails('ALTER SEQUENCE ticket INCREMENT 2', '55000', qr/outcome of a conversion/, 'nor change other objects');
});
$n1->poll_sql('SELECT paxos_database_is_replicated()');
$_->sql(q{INSERT INTO history (ticket) VALUES (nextval('ticket'))}) for $n1, $n2;
$c->same_everywhere(q{SELECT md5(string_agg(h::text, '' ORDER BY id)), (SELECT sum(balance) FROM account), ARRAY(TABLE cache ORDER BY 1) FROM history h}, 'then both nodes have the rows');
$c->same_everywhere(q{SELECT array_agg((table_id, relid) ORDER BY table_id), (SELECT array_agg(object_id ORDER BY object_id) FROM paxos.object) FROM paxos.tables},
	'under the same numbers');

done_testing;
