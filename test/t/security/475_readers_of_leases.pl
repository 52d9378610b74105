# DDL on one role's foreign key to paxos.session does not end the sessions of others that have used that table, even
# if they cannot be canceled (paxos_lock_for_ddl).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

local $SIG{PIPE} = 'IGNORE';
my $c = PaxosCluster->new(nodes => 2, conf => "paxos.session_ttl = 1min\n");
my ($n1, $n2) = $c->nodes;
my $key = 'lease bigint CONSTRAINT k REFERENCES paxos.session ON DELETE CASCADE';
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql($_)
  for 'CREATE ROLE alice LOGIN', 'CREATE ROLE bob LOGIN', 'GRANT CREATE ON SCHEMA public TO alice, bob',
  'GRANT CREATE ON DATABASE ' . $n1->sql('SELECT current_database()') . ' TO bob',
  'GRANT SELECT, INSERT, REFERENCES ON paxos.session, paxos.lock TO alice, bob';
$n1->sql("CREATE TABLE worker ($key); CREATE TABLE data (n int)", user => 'alice');

# Returns a session that has an advisory lock, has used paxos.session, and waits for its client.
sub start_copy
{
	my ($node, $lock) = @_;
	my $session = $node->session(user => 'alice');
	my $pid = $session->query('SELECT pg_backend_pid()');
	$session->query("BEGIN; SELECT pg_advisory_lock($lock); INSERT INTO worker VALUES (paxos_session()); SELECT count(*) FROM paxos.locks");
	print { $session->{to} } "COPY data FROM STDIN;\n1\n";
	$session->{to}->flush;
	$node->poll_sql("SELECT state = 'active' AND wait_event = 'ClientRead' FROM pg_stat_activity WHERE pid = $pid");
	return $session;
}

my $table = "CREATE TABLE s.t (n int, $key)";
my $parent = 'CREATE TABLE s.p (LIKE s.t) PARTITION BY LIST (n)';
my $attach = 'ALTER TABLE s.p ATTACH PARTITION s.t DEFAULT';
my $heirs = 'CREATE TABLE s.p (n int); CREATE TABLE s.t () INHERITS (s.p)';
my $lock = 0;
for my $case (
	['SELECT', $table],
	[$table, 'DROP TABLE s.t'],
	[$table, 'BEGIN; DROP TABLE s.t; COMMIT'],
	[$table, 'BEGIN; INSERT INTO s.t SELECT generate_series(1, 200000); ALTER TABLE s.t DROP CONSTRAINT k; COMMIT'],
	[$table, 'ALTER TABLE s.t DROP CONSTRAINT k'],
	[$table, 'ALTER TABLE s.t DROP lease'],
	[$table, 'ALTER TABLE s.t ALTER lease TYPE bigint USING lease + 0'],
	[$table, 'ALTER TABLE s.t DROP CONSTRAINT k, ADD FOREIGN KEY (lease) REFERENCES paxos.session ON DELETE SET NULL'],
	[$table, 'ALTER TABLE s.t ADD other bigint REFERENCES paxos.session ON DELETE SET NULL'],
	[$table, 'ALTER TABLE s.t ALTER CONSTRAINT k DEFERRABLE'],
	[$table, 'DROP SCHEMA s CASCADE'],
	['CREATE DOMAIN s.d bigint; ' . ($table =~ s/bigint/s.d/r), 'DROP DOMAIN s.d CASCADE'],
	["$table; $parent", $attach],
	["$table; $parent; $attach", 'DROP TABLE s.p'],
	["$table; $parent; $attach", 'ALTER TABLE s.p DETACH PARTITION s.t'],
	[$heirs, "ALTER TABLE s.p ADD $key"],
	[$heirs, "ALTER TABLE s.t ADD $key"],
	[$heirs, "ALTER TABLE s.p DROP n, ADD $key"],
	['SELECT', "BEGIN; $table; SELECT format('COMMENT ON TABLE s.t IS %L', repeat('x', 300000)) \\gexec\nCOMMIT"],
	['SELECT', "BEGIN; $table; DROP TABLE s.t; COMMIT"])
{
	my ($setup, $ddl) = @$case;
	$n1->sql("DROP SCHEMA IF EXISTS s CASCADE; CREATE SCHEMA s; $setup", user => 'bob');
	my $session = start_copy($n2, ++$lock);
	is($n1->try("SET client_min_messages = error; SET statement_timeout = '30s'; $ddl", user => 'bob')->{err}, '', $ddl =~ s/\n/ /r);
	$c->await_equal;
	print { $session->{to} } "\\.\n";
	is(eval { $session->query("ROLLBACK; SELECT pg_advisory_unlock($lock)") } // $@, 't', 'the other role keeps its lock');
	$session->close;
}

# Nor does the trial on the origin wait for them, with everybody else behind it (src/features/ddl/trial/effect.c).
for my $ddl ('DROP TABLE s.t', 'DROP SCHEMA s CASCADE')
{
	$n1->sql("DROP SCHEMA IF EXISTS s CASCADE; CREATE SCHEMA s; $table", user => 'bob');
	my $session = start_copy($n1, ++$lock);
	is($n1->try("SET lock_timeout = '10s'; $ddl", user => 'bob')->{sqlstate}, '00000', "$ddl beside a reader on its node");
	print { $session->{to} } "\\.\n";
	is($session->query("ROLLBACK; SELECT pg_advisory_unlock($lock)"), 't', 'which keeps its lock');
	$session->close;
}
$n1->sql('CREATE SCHEMA s');

# The apply worker holds SHARE ROW EXCLUSIVE while a stopped process delays it, and needs ACCESS EXCLUSIVE next.
$n1->sql("$table; CREATE TABLE s.busy (n int)");
my ($stopped, $reader) = ($n2->session, $n2->session(user => 'alice'));
my $pid = $stopped->query('BEGIN; LOCK s.busy IN ACCESS SHARE MODE; SELECT pg_backend_pid()');
$reader->query('SET paxos.read_consistency = local; BEGIN; SELECT count(*) FROM paxos.session');
PaxosCluster::stand_still($pid);
my $migration = $n1->start_sql("SET paxos.row_locks = local; BEGIN; CREATE TABLE s.new ($key); DROP TABLE s.busy; DROP TABLE s.t; COMMIT");
my $locks = q{SET paxos.read_consistency = local; SELECT count(*) > 0 FROM pg_locks WHERE relation = 'paxos.session'::regclass};
$n2->poll_sql("$locks AND mode = 'ShareRowExclusiveLock' AND granted");
$reader->ask('DELETE FROM paxos.session');
$n2->poll_sql("$locks AND pid = $reader->{pid} AND NOT granted");
kill 'CONT', $pid;
like($reader->answer, qr/40001/, 'a reader that waits for the apply worker is canceled');
ok($n1->finish_sql($migration)->{ok}, 'and the DDL commits');
$_->close for $stopped, $reader;
$c->await_equal;

done_testing;
