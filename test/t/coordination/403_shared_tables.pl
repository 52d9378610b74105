# No role can block or use up what the locks of other roles need: by uncommitted DDL that refers to paxos.session
# (leases/session_row.c), by locking the extension's tables (guard/own_access.c), or by opening sessions (leases/lease_table.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.max_sessions = 20\n");
$c->await_followers;
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE ROLE alice; CREATE ROLE bob; GRANT ALL ON SCHEMA public TO alice;'
	  . ' GRANT pg_read_all_data, pg_write_all_data TO alice')
  for $c->nodes;
$n1->sql('GRANT ALL ON paxos.session TO alice, bob');
my $key = 'REFERENCES paxos.session ON DELETE CASCADE';

sub locks_work
{
	my ($name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my @got = map { $_->try(q{SET lock_timeout = '20s'; SELECT 'ok' FROM pg_advisory_lock(1)})->{out} } $c->nodes;
	return is("@got", 'ok ok', "advisory locks work on all nodes $name");
}

# A commit can conflict with a session that ends at the same moment.
sub await_quiet
{
	$_->poll_sql(q{SELECT count(*) FROM paxos.session WHERE connection AND ended = ''}, 0) for $c->nodes;
	return;
}

# ---- Uncommitted DDL
my $migration = $n1->session;
$migration->query('SET ROLE alice');
for my $ddl (
	"CREATE TABLE t (id int PRIMARY KEY, a bigint $key, b bigint) USING paxos",
	"ALTER TABLE t ADD FOREIGN KEY (b) $key",
	"ALTER TABLE t ADD c int $key",
	'ALTER TABLE t ALTER c TYPE bigint',
	'ALTER TABLE t DROP c',
	'ALTER TABLE t DROP CONSTRAINT t_b_fkey',
	'DROP TABLE t')
{
	$_->poll_sql('SELECT count(*) FROM paxos.session', 0) for $c->nodes;
	is($migration->query("BEGIN; $ddl"), '', $ddl);
	locks_work('before its commit');
	await_quiet();
	is($migration->query('SELECT 1'), 1, 'the migration has not been cancelled');

	# Ended sessions wait for a table that the migration has locked, until the other node takes over.
	my $answer = $migration->end;
	$answer = $migration->query($ddl) if $answer =~ /40001/;
	is($answer, '', 'and takes effect');
}

# A new key protects the sessions that it was validated against, or other nodes could not apply it.
$migration->query('CREATE TABLE t (id int PRIMARY KEY, a bigint) USING paxos');
my $id = $n2->sql(q{SELECT paxos_session_open('1h')});
$n1->sql_after_barrier("INSERT INTO t VALUES (1, $id)");
is($migration->query("BEGIN; ALTER TABLE t ADD FOREIGN KEY (a) $key"), '', 'a key is validated');
$n2->sql("SELECT paxos_session_close($id)");
$n1->poll_sql("SELECT count(*) FROM paxos.session WHERE id = $id", 0);
like($migration->end, qr/40001/, 'and does not commit when one of its sessions has gone');

# DDL that has to wait does so outside of the queue of the table lock.
$migration->query("DELETE FROM t; ALTER TABLE t ADD FOREIGN KEY (a) $key");
my $reader = $n1->session;
$reader->query('BEGIN; SELECT FROM paxos.session');
$migration->ask('BEGIN; DROP TABLE t');
$n1->poll_sql("SELECT wait_event = 'virtualxid' FROM pg_stat_activity WHERE pid = $migration->{pid}");
locks_work('while DROP TABLE waits for a reader');
$reader->query('COMMIT');
is($migration->answer, '', 'then it goes on');
$migration->query('ROLLBACK');
$n1->sql('DROP TABLE t');

# ---- Explicit locks
for my $sql (
	(map {"LOCK TABLE paxos.$_"} qw(session lock keeper log_entry replicated locks)),
	'LOCK TABLE paxos.session IN SHARE MODE',
	'CREATE TEMP VIEW v AS SELECT (SELECT count(*) FROM paxos.sessions); LOCK TABLE v',
	'SELECT FROM paxos.session FOR UPDATE',
	'SELECT FROM paxos.sessions FOR NO KEY UPDATE',
	'SELECT FROM paxos.replicated FOR SHARE')
{
	$n1->fails("SET ROLE alice; BEGIN; $sql", '42501', qr/internal to paxos_ext/, $sql);
}
ok( $n1->try('SET ROLE alice; BEGIN; LOCK TABLE paxos.session IN ACCESS SHARE MODE; LOCK TABLE paxos.kv;'
		  . ' SELECT FROM paxos.session FOR SHARE; ROLLBACK')->{ok},
	'weak locks are allowed, and any lock on paxos.kv');

# Whoever gets such a lock anyway is cancelled, because the keeper has to renew leases.
$id = $n1->sql(q{SELECT paxos_session_open('1h')});
$n1->fails('BEGIN; LOCK TABLE paxos.session; SELECT pg_sleep(60)', '40001', qr/./, 'a lock that blocks the keeper');
$n1->sql("SELECT paxos_session_close($id)");

# ---- The pool of sessions
sub opens
{
	my ($role) = @_;
	my $count = 0;
	my $s = $n1->session;
	$s->query("SET ROLE $role");
	$count++ while $s->query(q{SELECT paxos_session_open('1h')}) =~ /^\d+$/;
	$s->close;
	return $count;
}

$n1->fails('SET paxos.max_sessions_per_role = 0; SET ROLE alice; SELECT paxos_session_open()',
	'53400', qr/too many sessions for role "alice"/, 'paxos.max_sessions_per_role');
$n1->fails('SET ROLE alice; SET paxos.max_sessions_per_role = 99', '42501', qr/permission denied/, 'is for superusers');
is(opens('alice'), 18, 'by default a role gets nine tenths');
$id = $n2->sql(q{SET ROLE alice; SELECT paxos_session_open('1h')});
$n1->fails("SELECT paxos_session_keep($id)", '53400', qr/for role "alice"/, 'and cannot move more to the node');
is(opens('bob'), 2, 'another role gets the rest');
locks_work('when the pool is used up');
$n1->sql(q{SELECT paxos_session_close(min(id)) FROM paxos.session WHERE role = 'alice' AND node = 1});
is(opens('alice'), 0, 'a role that has closed a session still leaves a tenth');
is(opens('bob'), 1, 'to others');
done_testing;
