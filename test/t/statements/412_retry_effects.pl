# The retry of an autocommit statement is not visible to its client: not in the advisory locks that
# the session holds afterwards, and not in statements that have no use for a retry.
# With paxos.row_locks = local, under which transactions of different nodes conflict instead of waiting.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.row_locks = local");
my ($n1, $n2) = $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos; INSERT INTO t VALUES (1, 0)');
$c->await_equal;

# The first attempt runs the query, locks the row, and sleeps until node 2 changes that row.
$n1->sql(<<'END');
CREATE SEQUENCE attempt;
CREATE FUNCTION conflicting(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
	this bigint := nextval('attempt');
	result text;
BEGIN
	EXECUTE query INTO result USING this;
	UPDATE t SET n = n + 1;
	PERFORM pg_sleep(600) WHERE this = 1;
	RETURN this || ' ' || result;
END $$;
END
my $s = $n1->session;

sub retried
{
	my ($query, $meanwhile) = @_;
	$n1->sql("SELECT setval('attempt', 1, false)");
	$s->ask("SELECT conflicting('$query')");
	$n1->poll_sql("SELECT wait_event = 'PgSleep' FROM pg_stat_activity WHERE pid = $s->{pid}");
	$meanwhile->() if $meanwhile;
	$n2->sql('UPDATE t SET n = n + 1 WHERE id = 1');
	return $s->answer;
}

sub held
{
	return $s->query("SELECT string_agg(objid::text, ' ' ORDER BY objid) FROM pg_locks "
		  . "WHERE locktype = 'advisory' AND pid = pg_backend_pid()");
}

sub is_free { return $n2->sql("SELECT pg_try_advisory_xact_lock($_[0])") }

for my $scope ('cluster', 'local')
{
	$s->query("SET paxos.advisory_locks = $scope");
	is(retried('SELECT pg_try_advisory_lock($1)'), '2 true', "$scope: each attempt takes a lock");
	is(held(), '2', '... and only that of the last one is held');
	is(is_free(1), 't', '... so other nodes get the first');

	is(retried('SELECT pg_try_advisory_lock(2)'), '2 true', 'a lock is taken once more');
	is($s->query('SELECT pg_advisory_unlock(2)') . held(), 't2', '... the earlier hold remains');

	my $meanwhile = sub { is(is_free(2), 'f', 'a release waits for the end of the statement') };
	is(retried('SELECT pg_advisory_unlock(2)', $scope eq 'cluster' ? $meanwhile : undef),
		'2 true', 'the last attempt releases the lock');
	is(held() . is_free(2), 't', '... and it is free');
}
$s->query('RESET paxos.advisory_locks; SELECT pg_advisory_lock_shared(3)');
is( $s->query(
		"SELECT conflicting('SELECT pg_advisory_unlock_shared(3) AND pg_try_advisory_lock(3)')"),
	'3 true',
	'a shared lock is released and an exclusive one acquired in one statement');
$s->query('SELECT pg_advisory_unlock_all()');
like($s->query("SELECT conflicting('SELECT 1 / (pg_try_advisory_lock(4)::int - 1)')"),
	qr/22012/, 'a statement fails');
is(held(), '4', '... and keeps its lock, as in PostgreSQL');

# pg_export_snapshot() refuses a subtransaction, so the attempt is taken back.
like(
	$s->query(
		"EXPLAIN ANALYZE CREATE TEMP TABLE made AS SELECT conflicting('SELECT pg_export_snapshot()')"
	),
	qr/\A(?!.*(?:ERROR|WARNING)).*Execution Time/s,
	'EXPLAIN ANALYZE CREATE TABLE AS runs once');

# ---- functions run in a subtransaction only if they can reach a consensus table ----
my $own_rows = 'SELECT count(*) FROM here WHERE xmin = pg_current_xact_id()::xid';
$n1->sql(<<"END");
CREATE TABLE here (id int);
CREATE FUNCTION helper() RETURNS void LANGUAGE plpgsql AS 'BEGIN END';
CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM Helper(); RETURN new; END';
CREATE TRIGGER fire BEFORE INSERT ON here FOR EACH ROW EXECUTE FUNCTION fire();
CREATE FUNCTION in_plpgsql() RETURNS bigint LANGUAGE plpgsql AS
	'BEGIN INSERT INTO "here" VALUES (1); RETURN ($own_rows); END';
CREATE FUNCTION in_sql() RETURNS bigint BEGIN ATOMIC INSERT INTO here VALUES (1); $own_rows; END;
END
is($s->query("SELECT $_()"), 1, "$_(): local rows have the transaction's ID")
  for 'in_plpgsql', 'in_sql';

$s->query('SET paxos.local_writes = allow');
$s->query(<<'END');
CREATE OR REPLACE FUNCTION helper() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
	UPDATE public.t SET n = n + 1;
	PERFORM pg_sleep(600) WHERE nextval('attempt') = 1;
END $$
END
for my $function ('in_plpgsql', 'in_sql')
{
	$n1->sql("SELECT setval('attempt', 1, false)");
	$s->ask("SELECT $function() >= 0");
	$n1->poll_sql("SELECT wait_event = 'PgSleep' FROM pg_stat_activity WHERE pid = $s->{pid}");
	$n2->sql('UPDATE t SET n = n + 1 WHERE id = 1');
	is($s->answer, 't', "$function() is retried once it reaches one, through a trigger");
}
done_testing;
