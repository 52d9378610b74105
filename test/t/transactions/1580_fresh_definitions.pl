# A statement that begins after DDL has returned sees it, or fails, also on a node that the DDL's origin cannot reach and whose
# apply worker is late (session/missed_ddl.c).  DDL that is concurrent with a transaction does not make it fail.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $cluster = PaxosCluster->new(relay => 1, conf => "paxos.election_timeout = '3s'");
my $leader = $cluster->await_leader;
$cluster->await_followers;
my ($origin, $late) = grep { $_ != $leader } $cluster->nodes;
$origin->sql(<<'END');
SELECT paxos_replicate_database();
CREATE ROLE clerk LOGIN;
CREATE ROLE staff;
CREATE ROLE auditors;
CREATE FUNCTION inlined() RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 0';
CREATE FUNCTION called() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 0; END';
CREATE TABLE post (id int PRIMARY KEY, n int DEFAULT 0);
CREATE TABLE keyless (id int, n int DEFAULT inlined());
CREATE TABLE salary (id int PRIMARY KEY, amount int);
CREATE TABLE note (id int PRIMARY KEY);
INSERT INTO salary VALUES (1, 0);
INSERT INTO note VALUES (1);
ALTER TABLE note ENABLE ROW LEVEL SECURITY;
CREATE POLICY for_staff ON note TO staff USING (true);
GRANT SELECT ON note TO clerk;
GRANT SELECT ON salary TO auditors;
END
my ($admin, $user, $clerk) = ($origin->session, $late->session, $late->session(user => 'clerk'));
my $watcher = $late->session;
my $version = 0;

sub replace_functions
{
	$version++;
	return "CREATE OR REPLACE FUNCTION inlined() RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $version';"
	  . "CREATE OR REPLACE FUNCTION called() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN $version; END'";
}

# ---- concurrent DDL ----

$user->query('BEGIN; INSERT INTO post VALUES (-1, inlined())');
$admin->query(replace_functions());
is($user->query('COMMIT; SELECT n FROM post WHERE id = -1'), 0, 'a transaction outlasts DDL that its node has confirmed');
is($origin->sql(q{SELECT count(*) FROM paxos.log WHERE description LIKE '%missed%'}), 0, 'which costs no further log entry');

$user->query('BEGIN; INSERT INTO post VALUES (-2, inlined())');
$late->held_back(sub { $admin->query(replace_functions()) });
$late->sql('SELECT paxos_barrier()');
is($user->query('COMMIT; SELECT n FROM post WHERE id = -2'), 1, 'and DDL that its node has heard of, but applied late');

# ---- DDL that the node has missed ----

# From the second statement on, the origin does not wait for the silent node.
$cluster->cut([ $origin->id ], [ $late->id ]);
$admin->query(replace_functions());
$origin->poll_sql(q{SELECT count(*) > 0 FROM paxos.log WHERE description LIKE '%missed%'});

# The answer to a statement that begins when the DDL has returned, and is planned before the node applies it.
sub after_ddl
{
	my ($ddl, $session, $sql) = @_;
	my $waits = "SELECT count(*) FROM pg_stat_activity WHERE pid = $session->{pid} AND wait_event_type = 'Extension'";
	$watcher->query('SET paxos.read_consistency = local; SELECT paxos_barrier()');
	$late->held_back(sub {
		my $said = $admin->query("BEGIN; SET LOCAL paxos.table_locks = local; $ddl; COMMIT");
		BAIL_OUT("$ddl: $said") if $said ne '';
		$session->ask($sql);
		PaxosCluster::poll('the statement waits', sub { $session->answered || $watcher->query($waits) eq '1' });
	});
	return $session->answer;
}

$user->query('PREPARE get AS SELECT inlined() FROM salary; PREPARE put AS INSERT INTO post VALUES ($1, inlined()) RETURNING n');
for my $case (
	[ 'a query', 'SELECT inlined() FROM salary' ],
	[ 'a prepared query', 'EXECUTE get', 'EXECUTE get' ],
	[ 'the second statement of a query string', 'SET work_mem = 5000 \; SELECT inlined() FROM salary' ],
	[ 'a query in a transaction block', 'SELECT inlined() FROM salary; COMMIT', 'BEGIN' ],
	[ 'a query without a table', 'SELECT called()' ],
	[ 'a row lock', 'SELECT inlined() FROM salary WHERE id = 1 FOR UPDATE; COMMIT', 'BEGIN' ],
	[ 'the fast path', 'INSERT INTO post VALUES (1, inlined()) RETURNING n' ],
	[ 'the fast path, prepared', 'EXECUTE put(3)', 'EXECUTE put(2)' ],
	[ 'a write set', 'INSERT INTO keyless (id) VALUES (1) RETURNING n' ],
	[ 'a write of a session with local reads', 'INSERT INTO post VALUES (4, inlined()) RETURNING n; RESET ALL', 'SET paxos.read_consistency = local' ],
	[ 'a DO block', 'DO $$ BEGIN INSERT INTO post VALUES (5, inlined()); END $$; SELECT n FROM post WHERE id = 5' ])
{
	my ($name, $sql, $before) = @$case;
	$user->query($before) if $before;
	is(after_ddl(replace_functions(), $user, $sql), $version, "$name has the new function");
}

is(after_ddl('ALTER TABLE post ALTER n SET DEFAULT 7', $user, 'INSERT INTO post (id) VALUES (6) RETURNING n'), 7, 'the new default');

for my $write ('INSERT INTO keyless (id) VALUES (2)', q{COPY keyless (id) FROM PROGRAM 'echo 2'})
{
	$user->query('BEGIN');
	after_ddl(replace_functions(), $user, $write);
	like($user->end . $user->query("SELECT count(*) FROM keyless WHERE id = 2 AND n <> $version"),
		qr/\A(ERROR:  57P03.*)?0\z/s, "a transaction does not commit an outdated row: $write");
	$user->query('DELETE FROM keyless');
}

for my $read ('SELECT amount FROM salary', 'COPY salary TO STDOUT')
{
	$admin->query('GRANT SELECT ON salary TO clerk');
	like(after_ddl('REVOKE SELECT ON salary FROM clerk', $clerk, $read), qr/42501/, "a privilege is gone: $read");
}
$admin->query('GRANT INSERT ON post TO clerk');
like(after_ddl('REVOKE INSERT ON post FROM clerk', $clerk, 'INSERT INTO post VALUES (7)'), qr/42501/, 'and for the fast path');
is($origin->sql('SELECT count(*) FROM post WHERE id = 7'), 0, 'which has stored nothing');
$admin->query('GRANT CREATE ON SCHEMA public TO clerk');
like(after_ddl('REVOKE CREATE ON SCHEMA public FROM clerk', $clerk, 'CREATE TABLE own ()'), qr/42501/, 'and for DDL');
is(after_ddl('GRANT UPDATE ON post TO clerk', $clerk, q{SELECT has_table_privilege('post', 'UPDATE')}), 't', 'a new privilege is shown');

$admin->query('GRANT staff, auditors TO clerk');
is(after_ddl('REVOKE staff FROM clerk', $clerk, 'SELECT count(*) FROM note'), 0, 'a policy follows the membership of roles');
like(after_ddl('REVOKE auditors FROM clerk', $clerk, 'SET ROLE auditors; SELECT amount FROM salary'), qr/42501/, 'and so does SET ROLE');

$cluster->heal;
$cluster->await_equal;
done_testing();
