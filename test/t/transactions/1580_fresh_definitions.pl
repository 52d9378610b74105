# A statement that begins after DDL has returned sees it, or fails, also on a node that the DDL's origin cannot reach and whose
# apply worker is late (session/missed_ddl.c).  DDL that is concurrent with a transaction does not make it fail.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

# Without cluster-wide locks the leader grades nobody, so a node cannot tell that an unreachable member is at work.
my $cluster = PaxosCluster->new(
	relay => 1,
	conf => "paxos.election_timeout = '3s'\npaxos.connect_timeout = '1s'\npaxos.row_locks = local");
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
CREATE TABLE page (id int PRIMARY KEY, n int DEFAULT 0);
CREATE TABLE note (id int PRIMARY KEY);
CREATE TABLE bonus (id int REFERENCES salary);
INSERT INTO salary VALUES (1, 0);
INSERT INTO note VALUES (1);
ALTER TABLE note ENABLE ROW LEVEL SECURITY;
CREATE POLICY for_staff ON note TO staff USING (true);
GRANT SELECT ON note, salary TO clerk;
GRANT INSERT ON post TO clerk;
GRANT CREATE ON SCHEMA public TO clerk;
GRANT SELECT ON keyless TO auditors;
GRANT staff, auditors TO clerk;
END
my ($admin, $user, $watcher) = ($origin->session, $late->session, $late->session);
my $version = 0;

sub replace_functions
{
	$version++;
	return "CREATE OR REPLACE FUNCTION inlined() RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $version';"
	  . "CREATE OR REPLACE FUNCTION called() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN $version; END'";
}

# ---- concurrent DDL ----

my $entries = q{SELECT count(*) FROM paxos.log WHERE description LIKE '%missed%'};
my $before = $admin->query($entries);
$user->query('BEGIN; INSERT INTO post VALUES (-1, inlined())');
$admin->query(replace_functions());
is($user->query('COMMIT; SELECT n FROM post WHERE id = -1'), 0, 'a transaction outlasts DDL that its node has confirmed');
is($origin->sql($entries), $before, 'which costs no further log entry');

$user->query('BEGIN; INSERT INTO post VALUES (-2, inlined())');
$admin->query('BEGIN; ' . replace_functions());
$late->held_back(sub { $admin->query('COMMIT') });
$late->sql('SELECT paxos_barrier()');
is($user->query('COMMIT; SELECT n FROM post WHERE id = -2'), 1, 'and DDL that its node has heard of, but applied late');

my $go = "$late->{dir}/go";
$user->ask("COPY bonus FROM PROGRAM 'until test -e $go; do sleep 0.1; done; echo 1'");
$late->poll_sql('SELECT count(*) = 1 FROM pg_stat_progress_copy');
$admin->query('BEGIN; ' . replace_functions());
$late->held_back(sub { $admin->query('COMMIT') });
$late->sql($_) for 'SELECT paxos_barrier()', "COPY (SELECT) TO '$go'";
is($user->answer, '', 'so does a statement that checks foreign keys at its end');

# ---- DDL that the node has missed ----

# The origin does not wait for a node that is disconnected.
$cluster->cut([ $origin->id ], [ $late->id ]);
$origin->poll_sql('SELECT NOT connected FROM paxos.members WHERE node_id = ' . $late->id);

$before = $admin->query($entries);
is($admin->query("BEGIN; CREATE TABLE undone (); ROLLBACK; $entries"), $before, 'DDL that is rolled back adds no log entry');

# Each case is a name, a statement, a pattern for its answer, and perhaps an earlier statement.  The statements begin when
# the DDL has returned, and are planned before the node applies it.
sub after_ddl
{
	my ($ddl, $role, @cases) = @_;
	my @sessions = map { $late->session(user => $role) } @cases;
	$sessions[$_]->query($cases[$_][3] // '') for 0 .. $#cases;
	is($admin->query("BEGIN; $ddl"), '', 'the DDL is accepted');
	$watcher->query('SET paxos.read_consistency = local; SELECT paxos_barrier()');
	$late->held_back(sub {
		is($admin->query('COMMIT'), '', 'and returns');
		$sessions[$_]->ask($cases[$_][1]) for 0 .. $#cases;
		for my $s (@sessions)
		{
			my $waits = "SELECT wait_event_type FROM pg_stat_activity WHERE pid = $s->{pid}";
			PaxosCluster::poll('the statement waits', sub { $s->answered || $watcher->query($waits) =~ /Extension|Lock/ });
		}
	});
	like($sessions[$_]->answer, $cases[$_][2], $cases[$_][0]) for 0 .. $#cases;
	return;
}

my $ddl = replace_functions() . '; ALTER TABLE page ALTER n SET DEFAULT ' . $version;
my $new = qr/\A$version\z/;
my $new_or_none = qr/\A(ERROR:  57P03.*|$version)\z/s;
after_ddl(
	$ddl, 'postgres',
	[ 'a query has the new function', 'SELECT inlined() FROM salary', $new ],
	[ 'a prepared query', 'EXECUTE get', $new, 'PREPARE get AS SELECT inlined() FROM salary; EXECUTE get' ],
	[ 'the second statement of a query string', 'SET work_mem = 5000 \; SELECT inlined() FROM salary', $new ],
	[ 'EXPLAIN is not taken for the first', 'SELECT 1 \; EXPLAIN (ANALYZE, VERBOSE) SELECT inlined() FROM salary', qr/40001|Scan on public.salary/ ],
	[ 'a query in a transaction block', 'SELECT inlined() FROM salary', $new, 'BEGIN' ],
	[ 'a query without a table', 'SELECT called()', $new ],
	[ 'a cursor', 'BEGIN \; DECLARE c CURSOR FOR SELECT inlined() FROM salary \; FETCH c', $new_or_none ],
	[ 'the fast path', 'INSERT INTO post VALUES (1, inlined()) RETURNING n', $new ],
	[ 'the fast path has the new default', 'INSERT INTO page VALUES (1) RETURNING n', $new ],
	[ 'prepared', 'EXECUTE put(3)', $new, 'PREPARE put AS INSERT INTO post VALUES ($1, inlined()) RETURNING n; EXECUTE put(2)' ],
	[ 'with local reads', 'INSERT INTO post VALUES (4, inlined()) RETURNING n', $new, 'SET paxos.read_consistency = local' ],
	[ 'a write set', 'INSERT INTO keyless VALUES (1) RETURNING n', $new ],
	[ 'a DO block', 'DO $$ BEGIN INSERT INTO post VALUES (5, inlined()); END $$; SELECT n FROM post WHERE id = 5', $new ],
	[ 'a transaction block', 'INSERT INTO keyless VALUES (2) \; COMMIT \; SELECT n FROM keyless WHERE id = 2', $new_or_none, 'BEGIN' ],
	[ 'COPY', q{COPY keyless (id) FROM PROGRAM 'echo 3' \; COMMIT \; SELECT n FROM keyless WHERE id = 3}, $new_or_none, 'BEGIN' ]);
is($origin->sql("SELECT count(*) FROM keyless WHERE n <> $version"), 0, 'no outdated row is stored');
is($origin->sql($entries), $before + 1, 'the log says that DDL was missed');

after_ddl(
	'REVOKE ALL ON salary, post FROM clerk; GRANT UPDATE ON page TO clerk; REVOKE CREATE ON SCHEMA public FROM clerk;'
	  . 'REVOKE staff, auditors FROM clerk',
	'clerk',
	[ 'a query has lost its privilege', 'SELECT amount FROM salary', qr/42501/ ],
	[ 'COPY', 'COPY salary TO STDOUT', qr/42501/ ],
	[ 'the fast path', 'INSERT INTO post VALUES (7)', qr/42501/ ],
	[ 'DDL', 'CREATE TABLE own ()', qr/42501/ ],
	[ 'a new privilege is shown', q{SELECT has_table_privilege('page', 'UPDATE')}, qr/\At\z/ ],
	[ 'a policy follows the membership of roles', 'SELECT count(*) FROM note', qr/\A0\z/ ],
	[ 'and so does SET ROLE', 'SET ROLE auditors; SELECT FROM keyless', qr/42501/ ]);
is($origin->sql('SELECT count(*) FROM post WHERE id = 7'), 0, 'the fast path has stored nothing');

# Once the leader grades the members, the node waits before it looks up a name.
$user->query('SET paxos.row_locks = cluster; UPDATE salary SET amount = 1');
$late->poll_sql('SELECT NOT connected FROM paxos.members WHERE node_id = ' . $origin->id);
after_ddl('CREATE TABLE novel AS SELECT 1', 'postgres', [ 'a new table is found', 'TABLE novel', qr/\A1\z/ ]);

# A node that has given up waiting before each request must not refuse by the privileges that it knows.
my %writes = ('the fast path' => 'INSERT INTO post VALUES (8)', 'a write set' => 'INSERT INTO keyless VALUES (8)');
my %clerks = map { $_ => $late->session(user => 'clerk') } keys %writes;
$cluster->cut([ $origin->id, $leader->id ], [ $late->id ]);
$admin->query('GRANT INSERT ON post, keyless TO clerk');
for my $path (sort keys %writes)
{
	my $clerk = $clerks{$path};
	PaxosCluster::poll('the node is unavailable', sub { $clerk->query('TABLE nowhere') =~ /57P03/ });
	$clerk->ask($writes{$path});
	my $waits = "SELECT wait_event_type FROM pg_stat_activity WHERE pid = $clerk->{pid}";
	PaxosCluster::poll('the statement waits', sub { $clerk->answered || $watcher->query($waits) eq 'Extension' });
}
$cluster->heal;
is($clerks{$_}->answer, '', "$_ has a privilege that was granted while its node was cut off") for sort keys %writes;
$cluster->await_equal;
$cluster->stop_all;

# ---- the origin ceases to be a member while it waits for the others, which it does outside a transaction ----

$cluster = PaxosCluster->new(conf => "paxos.election_timeout = '3s'");
$origin = $cluster->await_followers;
($late) = grep { $_ != $origin } $cluster->nodes;
$admin = $origin->session;
my ($create, $waiting);
$late->held_back(sub {
	$create = $origin->start_sql(q{SET paxos.statement_timeout = '1s'; CREATE TABLE t (id int PRIMARY KEY) USING paxos});
	$waiting = PaxosCluster::poll('the session waits', sub {
		$admin->query(q{SELECT pid FROM pg_stat_activity WHERE query LIKE 'CREATE%' AND state = 'idle' AND wait_event_type = 'Extension'});
	});
	PaxosCluster::stand_still($waiting, $origin->postmaster_pid);
	is($admin->query('SET client_min_messages = error; DROP EXTENSION paxos_ext CASCADE'), '', 'the extension goes, and no worker starts');
	kill 'CONT', $waiting;
	is($origin->finish_sql($create)->{sqlstate}, '40003', 'DDL that a member has not confirmed does not succeed');
	kill 'CONT', $origin->postmaster_pid;
});
is($admin->query('SELECT 1'), 1, 'and the server stays up');
done_testing();
