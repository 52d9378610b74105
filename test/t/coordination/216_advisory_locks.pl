# Advisory locks of PostgreSQL over the whole cluster: every form of them, everything that ends one, and a
# node that cannot know whether it still has one.
#
# Fails without each of these:
#	a place goes when PostgreSQL has released the lock (settle) ("free again")
#	one for which the connection cannot vouch ends it (paxos_session_holds_locks) ("its connection ends first")
#	what PostgreSQL's lock manager knows of waits is followed (follow_process) ("over a row")
#	what no leader has taken is left for the next one (paxos_submit_and_leave) ("while nobody leads")
#	a place whose caller has failed is tried again (take_place) ("while nobody leads")
#	who closes the session of a connection that is to go with it ends that (paxos_kept_remove)
#	a sweep takes no longer than a second (leases/keeper.c) ("beats on")
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "deadlock_timeout = 100ms\n");
$c->await_followers;
my ($n1, $n2, $n3) = my @n = $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos; INSERT INTO t VALUES (1, 0), (2, 0)');
$c->await_equal;
my ($a, $b, $d) = map { $_->session } @n;

# Would another node get it?
sub free
{
	my ($key, $kind) = @_;
	$kind //= '';
	return $n2->sql("SELECT pg_try_advisory_xact_lock$kind($key)");
}

sub is_free
{
	my ($name, $key) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	is(free($key // 1), 't', $name);
	return;
}

# Waits, on its node, for a lock that somebody has on another one.
sub waits
{
	my ($s, $sql, $key) = @_;
	$s->ask($sql);
	$n3->poll_sql("SELECT count(*) > 0 FROM paxos.locks WHERE name = 'pg_advisory_lock($key)' AND NOT held");
	return;
}

# ---- every form -------------------------------------------------------------------------------------
for my $key ('1', '-7', '9223372036854775807', '1, 2', '-1, 0')
{
	is($a->query("SELECT pg_advisory_lock($key)"), '', "pg_advisory_lock($key)");
	is(free($key) . free($key, '_shared'), 'ff', '... keeps other nodes out');
	is($a->query("SELECT pg_advisory_unlock($key)"), 't', '... is given back');
	is_free('... and free again', $key);
}
for my $take ('pg_try_advisory_lock', 'pg_try_advisory_lock_shared', 'pg_advisory_lock_shared')
{
	my $shared = $take =~ /_shared/ ? '_shared' : '';
	like($a->query("SELECT $take(1)"), qr/^t?$/, $take);
	is(free(1) . free(1, '_shared'), $shared ? 'ft' : 'ff', '... keeps out whom it should');
	is($a->query("SELECT pg_advisory_unlock$shared(1)"), 't', '... is given back');
	is_free('... and free again');
}
for my $take ('pg_advisory_xact_lock', 'pg_advisory_xact_lock_shared', 'pg_try_advisory_xact_lock', 'pg_try_advisory_xact_lock_shared')
{
	for my $end ('COMMIT', 'ROLLBACK', 'SELECT 1/0; ROLLBACK')
	{
		$a->query("BEGIN; UPDATE t SET n = n + 1; SELECT $take(1, 1)");
		is(free('1, 1'), 'f', "$take in a transaction that has changed rows");
		$a->query($end);
		is_free("$end: free again", '1, 1');
	}
}
is($a->query('SELECT pg_try_advisory_lock(1) FROM generate_series(1, 3)'), "t\nt\nt", 'it is counted');
is($a->query('SELECT pg_advisory_unlock(1) FROM generate_series(1, 2)') . free(1), "t\ntf", 'and given back as often');
is($a->query('SELECT pg_advisory_unlock(1)'), 't', 'the last time counts');
is_free('free again');
like($a->query('SELECT pg_advisory_unlock(1)'), qr/WARNING.*you don't own a lock of type ExclusiveLock\n(?:.*\n)*f$/, 'what one has not is not given back');
is($n1->sql('SELECT pg_advisory_lock(NULL) IS NULL'), 't', 'null is no lock');

# An exclusive one can become a shared one, and exclusive again.
$a->query('SELECT pg_advisory_lock(2), pg_advisory_lock_shared(2)');
is(free(2, '_shared'), 'f', 'exclusive and shared');
$a->query('SELECT pg_advisory_unlock(2)');
is(free(2, '_shared') . free(2), 'tf', 'then shared alone');
is($a->query('SELECT pg_advisory_lock(2)') . free(2, '_shared'), 'f', 'and exclusive again');
$a->query('SELECT pg_advisory_unlock(2), pg_advisory_unlock_shared(2)');
is_free('free again', 2);

# ---- all that ends them ----------------------------------------------------------------------------
for my $end ('SELECT pg_advisory_unlock_all()', 'DISCARD ALL')
{
	$a->query('SELECT pg_advisory_lock(1), pg_advisory_lock(2), pg_advisory_lock_shared(3), pg_advisory_lock(3, 3)');
	$a->query($end);
	is(join('', free(1), free(2), free(3), free('3, 3')), 'tttt', "$end: all are free");
}
$a->query('BEGIN; SELECT pg_advisory_xact_lock(1); SAVEPOINT s; SELECT pg_advisory_xact_lock(2), pg_advisory_lock(3); ROLLBACK TO s');
$n2->poll_sql('SELECT pg_try_advisory_xact_lock(2)');
is(free(1) . free(3), 'ff', 'ROLLBACK TO a savepoint gives back what it has taken since, for the transaction');
$a->query('ROLLBACK');
is(free(1) . free(3), 'tf', 'ROLLBACK leaves those of the session');
$a->close;
$n2->poll_sql('SELECT pg_try_advisory_xact_lock(3)');
pass('the end of the connection does not');
$a = $n1->session;
$a->query(q{DO $$BEGIN PERFORM pg_advisory_xact_lock(1); PERFORM 1/0; EXCEPTION WHEN division_by_zero THEN END$$});
is_free('an exception that is caught');

# ---- who waits -----------------------------------------------------------------------------------------
$a->query('SELECT pg_advisory_lock(5)');
waits($b, 'SELECT pg_advisory_lock(5)', 5);
my $here = $n1->session;
$here->ask('BEGIN; SELECT pg_advisory_xact_lock(5)');
$n1->poll_sql("SELECT count(*) = 1 FROM pg_locks WHERE pid = $here->{pid} AND locktype = 'advisory' AND NOT granted");
is($n3->sql("SELECT string_agg(format('%s %s', node, held), ', ' ORDER BY token) FROM paxos.locks JOIN paxos.sessions USING (session) WHERE name = 'pg_advisory_lock(5)'"),
	'1 t, 2 f', 'paxos.locks has one for each node, pg_locks those behind it');
$a->query('INSERT INTO t VALUES (5, 5); SELECT pg_advisory_unlock(5)');
is($b->answer . $b->query('SELECT n FROM t WHERE id = 5'), '5', 'the next one gets it, and sees what was done');
$b->query('SELECT pg_advisory_unlock(5)');
is($here->answer, '', 'and the next');
for (
	[ "SET lock_timeout = '200ms'", '55P03' ],
	[ "SET lock_timeout = 0; SET statement_timeout = '200ms'", '57014' ])
{
	my ($setting, $code) = @$_;
	$b->query($setting);
	like($b->query('SELECT pg_advisory_lock(5)'), qr/$code/, $setting);
}
$b->query('RESET statement_timeout');
$here->query('COMMIT');
is_free('nobody waits who has given up', 5);

# ---- circles ------------------------------------------------------------------------------------------
# Each of two has something that the other one wants.
sub circle
{
	my ($name, $one, $one_has, $one_wants, $two, $two_has, $two_wants) = @_;
	$_->query('BEGIN') for $one, $two;
	$one->query($one_has);
	$two->query($two_has);
	$one->ask($one_wants);
	$two->ask($two_wants);
	my @said = map { my $said = $_->answer; $_->query('ROLLBACK'); $said } $one, $two;
	my @dead = grep { /40P01/ } @said;
	ok(@dead >= 1, "a circle $name is found") or diag(join "\n", @said);
	return;
}
my $own = $n1->session;
circle('of two nodes', $a, 'SELECT pg_advisory_xact_lock(1)', 'SELECT pg_advisory_xact_lock(2)', $b, 'SELECT pg_advisory_xact_lock(2)', 'SELECT pg_advisory_xact_lock(1)');
circle('of one node', $a, 'SELECT pg_advisory_xact_lock(1)', 'SELECT pg_advisory_xact_lock(2)', $own, 'SELECT pg_advisory_xact_lock(2)', 'SELECT pg_advisory_xact_lock(1)');
circle('over a row', $a, 'SELECT pg_advisory_xact_lock(1)', 'UPDATE t SET n = 0 WHERE id = 1', $own, 'UPDATE t SET n = 0 WHERE id = 1', 'SELECT pg_advisory_xact_lock(1)');
$_->query('BEGIN') for $a, $b, $own;
$a->query('SELECT pg_advisory_xact_lock(1)');
$b->query('SELECT pg_advisory_xact_lock(2)');
$own->query('UPDATE t SET n = 0 WHERE id = 1');
$a->ask('UPDATE t SET n = 0 WHERE id = 1');	# waits for $own, which waits for $b, who waits for $a
waits($own, 'SELECT pg_advisory_xact_lock(2)', 2);
$b->ask('SELECT pg_advisory_xact_lock(1)');
{
	my @said;
	my @open = ($a, $b, $own);
	while (@open)
	{
		PaxosCluster::poll('one of them goes on', sub { grep { $_->answered } @open });
		my ($s) = grep { $_->answered } @open;
		push @said, $s->answer;
		$s->query('ROLLBACK');
		@open = grep { $_ != $s } @open;
	}
	like(join("\n", @said), qr/40P01/, 'a circle of two nodes, in part over a row, is found');
}

# ---- beside it -----------------------------------------------------------------------------------------
$a->query('SELECT pg_advisory_lock(8)');
is($n1->sql("SELECT objsubid FROM pg_locks WHERE locktype = 'advisory' AND objid = 8"), '1', 'pg_locks shows it as ever');
is(join('', map { $_->sql('SET paxos.advisory_locks = local; SELECT pg_try_advisory_lock(8)') } $n1, $n2), 'ft', 'who looks at locks of one node alone finds it on its node');
$b->query('SET paxos.advisory_locks = local');
is($b->query('SELECT pg_try_advisory_lock(9)') . $n3->sql('SELECT pg_try_advisory_lock(9)'), 'tt', 'which is one node\'s');
$b->query('RESET paxos.advisory_locks');
is($b->query('SELECT pg_advisory_unlock(9)'), 't', 'and can be given back under another setting');
$_->sql('ALTER DATABASE postgres SET paxos.advisory_locks = local') for @n;
is($n2->sql('SELECT pg_try_advisory_lock(8)'), 't', 'ALTER DATABASE says it for all');
$_->sql('ALTER DATABASE postgres RESET paxos.advisory_locks') for @n;
$n1->sql('CREATE DATABASE other');
is($n1->sql('SELECT pg_try_advisory_lock(8)', database => 'other'), 't', 'another database has its own');
like($n1->sql('SELECT count(*) FROM pg_proc WHERE pg_try_advisory_lock(1000 + oid::int % 3) AND oid < 1300'), qr/^\d+$/, 'many rows');
for my $body (q{LANGUAGE sql AS 'SELECT pg_try_advisory_lock(8)'}, q{LANGUAGE sql AS 'SELECT PG_TRY_ADVISORY_LOCK(8)'}, 'LANGUAGE sql BEGIN ATOMIC SELECT pg_try_advisory_lock(8); END', q{LANGUAGE plpgsql AS 'BEGIN RETURN pg_try_advisory_lock(8); END'})
{
	$n2->sql("CREATE OR REPLACE FUNCTION f() RETURNS boolean $body");
	is($n2->sql('SELECT f()'), 'f', "in a function $body");
}
$n1->sql('CREATE ROLE app');
$n2->sql('CREATE ROLE app');
is($n2->sql('SET ROLE app; SELECT pg_try_advisory_lock(8), pg_try_advisory_lock(10)'), 'f|t', 'no role needs a privilege');
$n2->sql('REVOKE USAGE ON SCHEMA paxos FROM PUBLIC');
is($n2->sql('SET ROLE app; SELECT pg_try_advisory_lock(8)'), 'f', 'not even to use the schema of ours');
$n2->sql('GRANT USAGE ON SCHEMA paxos TO PUBLIC');
$n2->sql('REVOKE EXECUTE ON FUNCTION pg_try_advisory_lock(bigint) FROM PUBLIC');
$n2->fails('SET ROLE app; SELECT pg_try_advisory_lock(8)', '42501', qr/pg_try_advisory_lock/, 'but that to call the function');
$n2->sql('GRANT EXECUTE ON FUNCTION pg_try_advisory_lock(bigint) TO PUBLIC');
$n1->fails('BEGIN; SELECT pg_advisory_xact_lock(11); PREPARE TRANSACTION $$p$$', '0A000', qr/PREPARE/, 'a prepared transaction cannot have one');
$a->query('BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT count(*) FROM t; SELECT pg_advisory_xact_lock(12)');
is(free(12), 'f', 'in a SERIALIZABLE transaction');
$a->query('COMMIT');

# ---- who else can end a session ------------------------------------------------------------------------------
my $close = q{SELECT paxos_session_close(session) FROM paxos.locks WHERE name = 'pg_advisory_lock(%d)'};
like($a->query(sprintf $close, 8), qr/55000.*has the advisory locks of this connection/s, 'nobody closes the session that has his locks');
$n2->fails(q{SELECT paxos_unlock(token) FROM paxos.locks WHERE name = 'pg_advisory_lock(8)'}, '55000', qr/the lock with this token belongs to a connection/, 'nor takes a lock away from a connection that goes on');
$n2->fails(q{SELECT paxos_lock('pg_advisory_lock(8)')}, '22023', qr/name of an advisory lock/, 'nor gets it by another way');
my $closed = $n1->session;
$closed->query('SELECT pg_advisory_lock(30)');
is($n1->sql(sprintf $close, 30), 't', 'an operator does');
PaxosCluster::poll('and the connection ends', sub { !$closed->alive || $closed->query('SELECT 1') !~ /^1$/ });
is_free('the lock is free', 30);

# Rows that go with a session are locked by somebody who takes his time.  Their node proves itself alive meanwhile.
$n1->sql('CREATE TABLE worker (host text PRIMARY KEY, session bigint NOT NULL REFERENCES paxos.session ON DELETE CASCADE) USING paxos');
my $holder = $n1->session;
$holder->query("SET paxos.session_ttl = '4s'; SELECT pg_advisory_lock(31)");
my ($gone, $slow) = map { $n1->session } 1 .. 2;
$gone->query(q{INSERT INTO worker VALUES ('db1', paxos_session())});
$slow->query('BEGIN; SELECT FROM worker FOR UPDATE');
$gone->close;
PaxosCluster::poll('the keeper says what is in its way', sub { PaxosCluster::Node::slurp($n1->logfile) =~ /could not delete the rows of session .* lock timeout/ });
my $beat = $n1->sql('SELECT beat FROM paxos.keeper WHERE node = 1');
$n1->poll_sql("SELECT beat > $beat + 5 FROM paxos.keeper WHERE node = 1");
is($holder->query('SELECT 1') . free(31), '1f', 'and beats on, so that others keep their locks');
$slow->query('ROLLBACK');
$n1->poll_sql('SELECT count(*) FROM worker', 0);
$_->close for $holder, $slow;

# ---- while nobody leads -----------------------------------------------------------------------------------
# One gives locks back, and another one is canceled who asks for one; and then both are idle.
{
	my $leader = $c->await_followers;
	my ($n) = grep { $_ != $leader } @n;
	my @others = grep { $_ != $n } @n;
	my ($gives, $asks) = map { $n->session } 1 .. 2;
	$gives->query('SELECT pg_advisory_lock(40); BEGIN; SELECT pg_advisory_xact_lock(41), pg_advisory_xact_lock(42)');
	$asks->query('SET paxos.statement_timeout = 0; SELECT pg_advisory_lock(43)');
	$_->sigstop for @others;
	$asks->ask('SELECT pg_advisory_lock(44)');
	$_->kill9 for @others;
	$n->poll_sql('SELECT NOT can_write FROM paxos_health()');
	$n->sql("SELECT pg_cancel_backend($asks->{pid})");
	like($asks->answer, qr/ERROR/, 'canceled without a leader');
	$gives->query('COMMIT');
	$_->start for @others;
	$leader->poll_sql("SELECT pg_try_advisory_xact_lock($_)") for 41, 42, 44;
	is($leader->sql('SELECT pg_try_advisory_xact_lock(40) OR pg_try_advisory_xact_lock(43)'), 'f', 'what was given up while nobody leads is free when somebody does, and nothing else');
	$_->close for $gives, $asks;
}

# ---- without a majority -----------------------------------------------------------------------------------
# The one that has the lock hears nothing from the others, who go on without it.
$b->close;
$d = $n3->session;
$d->query("SET paxos.session_ttl = '2s'; SELECT pg_advisory_lock(20)");
my $idle = $n3->session;
$idle->query("SET paxos.session_ttl = '2s'; SELECT pg_advisory_lock(21); SELECT pg_advisory_unlock(21)");
$_->sigstop for $n1, $n2;
$n3->fails("SET paxos.statement_timeout = '300ms'; SELECT pg_advisory_lock(22)", '57P03', qr/not sent/, 'who asks without a majority is told so');
PaxosCluster::poll('its connection ends first', sub { !$d->alive || $d->query('SELECT 1') !~ /^1$/ });
is($idle->query('SELECT 1'), '1', 'one that has given all back stays');
$_->sigcont for $n1, $n2;
$n1->poll_sql('SELECT pg_try_advisory_xact_lock(20)');
like($idle->query('SELECT pg_advisory_lock(21); SELECT pg_advisory_unlock(21)'), qr/^\n?t$/, 'and takes others when there is a majority again');
$n1->poll_sql("SELECT count(*) = 0 FROM paxos.locks WHERE held AND name <> 'pg_advisory_lock(8)'");
pass('nothing is left behind');

# ---- the postmaster is gone when a commit gives the lock back ---------------------------------------------
{
	my $s = $n1->session;
	my $marker = $n1->datadir . '/go_on';
	$s->query($_) for 'CREATE TABLE own (id int)', 'BEGIN', 'INSERT INTO own VALUES (1)', 'SELECT pg_advisory_xact_lock(50)';
	$s->ask(qq{DO \$\$ BEGIN WHILE pg_stat_file('$marker', true) IS NULL LOOP END LOOP; END \$\$ \\; COMMIT});
	$n1->poll_sql("SELECT state FROM pg_stat_activity WHERE pid = $s->{pid}", 'active');
	my $proposer = $n1->worker_pid('proposer');
	my $from = $n1->log_size;
	kill 'KILL', $n1->postmaster_pid;
	PaxosCluster::poll('the proposer ends', sub { PaxosCluster::process_state($proposer) =~ /^[ZX]?$/ });
	mkdir $marker or die "$marker: $!\n";
	PaxosCluster::poll('the session ends', sub { PaxosCluster::process_state($s->{pid}) =~ /^[ZX]?$/ });
	unlike($n1->log_since($from), qr/PANIC/, 'a session that has committed ends without a panic');
	$n1->kill9;
	$n1->start;
	is($n1->sql('TABLE own'), 1, 'and its commit stays');
}
done_testing;
