# The default of a new column is computed while the statement is tried.  Its functions read, lock and set sequences as
# they do in a query (paxos_runs_replicated_ddl() in src/base/powers.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosWire qw(parse sync_point);
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my $leader = $c->leader;
my ($follower) = grep { $_ != $leader } $c->nodes;
$leader->sql($_) for 'SELECT paxos_replicate_database()', <<'SQL';
CREATE ROLE eve LOGIN;
GRANT CREATE ON SCHEMA public TO eve;
CREATE FUNCTION take() RETURNS boolean SECURITY DEFINER SET paxos.advisory_locks = cluster LANGUAGE plpgsql
	AS 'BEGIN RETURN pg_try_advisory_xact_lock(42); END';
SET ROLE eve;
CREATE TABLE t (id int PRIMARY KEY);
INSERT INTO t VALUES (1);
CREATE TABLE setting (id int PRIMARY KEY, value int);
INSERT INTO setting VALUES (1, 0);
CREATE DOMAIN locked AS int CHECK (pg_try_advisory_xact_lock(VALUE));
CREATE SEQUENCE numbers;
CREATE PROCEDURE pass(INOUT result boolean) LANGUAGE plpgsql AS 'BEGIN END';
CREATE FUNCTION run(query text) RETURNS text LANGUAGE plpgsql AS 'DECLARE r text; BEGIN EXECUTE query INTO r; RETURN r; END';
CREATE FUNCTION stable(query text) RETURNS text STABLE LANGUAGE plpgsql AS 'BEGIN RETURN run(query); END'
SQL
my $columns = 0;

sub computed
{
	my ($query) = @_;
	$columns++;
	return $follower->sql("ALTER TABLE t ADD c$columns text DEFAULT stable(\$\$$query\$\$);\nSELECT c$columns FROM t", user => 'eve');
}

is(computed('SELECT count(*) FROM setting'), 1, 'a query sees the rows that are hidden from the trial');
is($follower->sql(q{BEGIN; ALTER TABLE setting ADD CHECK (value >= 0); SELECT pg_stat_get_xact_tuples_returned('setting'::regclass); ROLLBACK}),
	1, 'which itself scans none');

my $holder = $leader->session;
$holder->query('SELECT pg_advisory_lock(42)');
is(computed($_), 'false', "$_: a lock that is held on another node is not granted") for 'SELECT take()', 'CALL pass(pg_try_advisory_xact_lock(42))';
like(eval { computed('SELECT 42::locked') } // $@, qr/0A000/, 'a call that is not part of a query is rejected');
$follower->sql('CREATE TABLE parent (a text) PARTITION BY LIST (a); CREATE TABLE free (a text); CREATE SEQUENCE drawn');
for my $ddl ('CREATE TABLE part PARTITION OF parent', 'ALTER TABLE parent ATTACH PARTITION free')
{
	is($follower->try("$ddl FOR VALUES IN ($_)")->{sqlstate}, '0A000', "so is $_ in the bound of $ddl")
	  for 'pg_try_advisory_lock(42)::text', q{nextval('drawn')};
}
my $prepare = 'PREPARE x AS SELECT 1 INTO public.made UNION SELECT 2';
like($follower->try("$prepare;\nALTER TABLE t ADD made text DEFAULT stable('EXPLAIN ANALYZE EXECUTE x')")->{err},
	qr/0A000.*called by replicated DDL/, 'a function cannot create a table through EXPLAIN');
is($follower->try("$prepare;\nEXPLAIN ANALYZE EXECUTE x")->{sqlstate}, '0A000', 'nor does that create a local table by mistake');
my $wire = PaxosWire->new($follower);
$wire->simple($prepare);
$wire->say(parse('EXECUTE x', 'y'), sync_point());
$wire->until_ready;
like(join('|', $wire->simple('EXPLAIN ANALYZE EXECUTE y')), qr/0A000/, 'not even through a second prepared statement');
$wire->say(parse('EXECUTE itself', 'itself'), sync_point());
$wire->until_ready;
like(join('|', $wire->simple('EXECUTE itself')), qr/54001/, 'a cycle ends as in PostgreSQL');
like(
	$follower->sql(<<'SQL'), qr/^heap$/m, 'a temporary table is an ordinary one');
SET default_table_access_method = paxos;
EXPLAIN ANALYZE CREATE TEMP TABLE aside AS SELECT 1;
SELECT amname FROM pg_class JOIN pg_am a ON a.oid = relam WHERE relname = 'aside'
SQL
$holder->query('SELECT pg_advisory_unlock(42)');
is(computed('SELECT take()'), 'true', 'a free one is');
is($holder->query('SET lock_timeout = 20000; SELECT 1 FROM pg_advisory_lock(42)'), 1, 'and is released afterwards');

is($follower->try('ALTER TABLE t ADD direct boolean DEFAULT pg_try_advisory_xact_lock(7)')->{sqlstate}, '00000', 'a volatile default can lock');

computed(q{SELECT setval('numbers', 5000)});
is($leader->sql(q{SELECT nextval('numbers')}), 5001, 'setval() reaches the other nodes');
is(computed('SELECT last_value FROM numbers'), 5001, 'the position of a sequence is current');

my $session = $follower->session(user => 'eve');
for ([ '%s', '' ], [ 'BEGIN; %s; COMMIT', '' ], [ '%s', 'FOR UPDATE' ])
{
	my ($form, $locking) = @$_;
	$columns++;
	$follower->sql('SELECT paxos_barrier()');
	$follower->held_back(
		sub {
			$leader->sql("UPDATE setting SET value = $columns");
			$session->ask(sprintf $form, "ALTER TABLE t ADD c$columns text DEFAULT stable('SELECT value FROM setting WHERE id = 1 $locking')");
			$follower->poll_sql("SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $session->{pid}");
		});
	is($session->answer, '', "$form $locking on a node that lags");
	is($leader->sql("SELECT c$columns FROM t"), $columns, 'the default has read the last write');
}
ok($c->await_equal, 'the nodes are equal');

done_testing();
