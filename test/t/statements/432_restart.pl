# An autocommit statement starts over with another plan (src/commit/writeset/restart.c): on the ordinary path
# if it is too large for the single-row fast path, and planned again if DDL through another node has
# overtaken it.  Its client sees neither.  The overtaken statements lock and read locally, or they would wait instead.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

# DDL waits that long for a node that lags, and then counts it as having missed the DDL.
my $c = PaxosCluster->new(nodes => 3, conf => "paxos.election_timeout = '30s'");
my (undef, $other, $n) = $c->nodes;

# ---- too large or too deep for the fast path ----

$n->sql('CREATE TABLE t (id int PRIMARY KEY, n int, t text) USING paxos; INSERT INTO t VALUES (0, 7)');

sub rows { my ($count, $text) = @_; return join ', ', map { "($_, $_, $text)" } 1 .. $count; }

for my $case (
	[ 'constants', 'INSERT INTO t VALUES ' . rows(1000, q{'} . 'x' x 1100 . q{'}), 1000 ],
	[ 'many small rows', 'INSERT INTO t VALUES ' . rows(30_000, q{''}), 30_000 ],
	[ 'a parameter', 'SET plan_cache_mode = force_generic_plan; PREPARE p AS INSERT INTO t VALUES '
		  . rows(3, q{repeat('x', $1)}) . '; EXECUTE p(600000)', 3 ],
	[ 'ON CONFLICT', 'INSERT INTO t VALUES ' . rows(3, q{repeat('x', 600000)}) . ' ON CONFLICT (id) DO UPDATE SET t = excluded.t', 3 ])
{
	my ($name, $sql, $count) = @$case;
	is($n->sql("$sql;\n\\echo :ROW_COUNT\nDELETE FROM t WHERE id > 0;\n\\echo :ROW_COUNT\n"), "$count\n$count", "more than 1 MB: $name");
}
is($n->sql('INSERT INTO t VALUES ' . rows(20, q{repeat('x', 900000)}) . ' RETURNING id'), join("\n", 1 .. 20), 'with RETURNING');
is($n->sql('INSERT INTO t VALUES ' . rows(20, q{''}) . ' ON CONFLICT (id) DO UPDATE SET n = t.n + 100 RETURNING n'),
	join("\n", 101 .. 120), 'a small statement over large rows');
is($n->sql('UPDATE t SET n = length(' . join(' || ', ('t') x 20) . ') WHERE id = 1 RETURNING n'), 18_000_000, 'a large intermediate value');
$n->fails('INSERT INTO t VALUES ' . rows(3, q{repeat('x', 600000)}), '23505', qr/duplicate key/, 'an error of the ordinary path');
$n->sql('DELETE FROM t WHERE id > 0');

my @many = 1 .. 1500;
for my $case (
	[ 'CASE', 'n = CASE n ' . join(' ', map { "WHEN $_ THEN $_" } @many) . ' END' ],
	[ 'COALESCE', 'n = coalesce(' . join(', ', map { "nullif(n, $_)" } @many) . ')' ],
	[ 'GREATEST', 'n = greatest(' . join(', ', map { "n - $_ + 1" } @many) . ')' ],
	[ 'OR', 'n = (' . join(' OR ', map { "n = $_" } @many) . ')::int * n' ],
	[ 'a deep sum', 'n = n' . ' + 0' x 500 ],
	[ 'conditions', 'n = n', join '', map { " AND n <> -$_" } @many ],
	[ 'a long list', 'n = n', q{ AND n = ANY (array_fill(7, '{600000}'))} ])
{
	my ($name, $assignment, $conditions) = @$case;
	is($n->sql("UPDATE t SET $assignment WHERE id = 0" . ($conditions // '') . ' RETURNING n'), 7, "a large expression: $name");
}

# ---- DDL through another node ----

my $LOCAL = '-c paxos.row_locks=local -c paxos.read_consistency=local -c paxos.report_read_only=off';
my ($author, $observer) = map { $_->session } $other, $n;
$author->query('SET paxos.row_locks = local');
$other->sql(q{SELECT paxos_transfer_leadership('1')});

# The statement is planned and waits to be sent.  Then the DDL is decided, and this node has not applied it.
sub overtaken
{
	my ($ddl, $sql) = @_;
	my $proposer = $n->worker_pid('proposer');
	my $waits = q{SELECT count(*) = 1 FROM pg_stat_activity WHERE wait_event_type = 'Extension' AND};
	$c->await_equal;
	my $running = $n->held_back(sub {
		PaxosCluster::stand_still($proposer);
		my $handle = $n->start_sql($sql, name => 'overtaken', options => $LOCAL);
		PaxosCluster::poll('the statement waits', sub { $observer->query("$waits application_name = 'overtaken'") eq 't' });
		$author->ask($ddl);
		PaxosCluster::poll('the DDL is committed', sub { $author->answered || $other->sql("$waits pid = $author->{pid} AND state = 'idle'") eq 't' });
		kill 'CONT', $proposer;
		return $handle;
	});
	my $result = $n->finish_sql($running);
	return $author->answer . ($result->{ok} ? $result->{out} : $result->{sqlstate});
}

my $added = 0;
for my $path ([ 'fast path', 'id = 1' ], [ 'write set', 'id + 0 = 1' ])
{
	my ($name, $where) = @$path;
	my $update = "UPDATE counter SET n = n + 1 WHERE $where";
	my $add = sub { return 'ALTER TABLE counter ADD c' . ++$added . ' int' };
	$other->sql('DROP TABLE IF EXISTS counter; CREATE TABLE counter (id int PRIMARY KEY, n int) USING paxos; INSERT INTO counter VALUES (1, 0)');

	is(overtaken($add->(), "$update RETURNING *"), '1|1', "$name: RETURNING * has the columns that it was planned with");
	is(overtaken($add->(), "$update;\n\\echo :ROW_COUNT\n"), 1, "$name: the row count");
	is(overtaken($add->(), "SELECT 0 WHERE false\\; PREPARE p AS UPDATE counter SET n = n + \$1 WHERE $where RETURNING n; EXECUTE p(10)"),
		12, "$name: EXECUTE");
	like(overtaken($add->(), "EXPLAIN ANALYZE $update"), qr/Update on counter.*actual/, "$name: EXPLAIN ANALYZE");
	is(overtaken('ALTER TABLE counter ALTER n TYPE bigint', "$update RETURNING id"), 1, "$name: a column of another type");
	is(overtaken('CREATE INDEX ON counter (n)', "$update RETURNING n"), 15, "$name: a new index");
	is(overtaken('ALTER TABLE counter ALTER n TYPE int', "$update RETURNING n"), '40001', "$name: a result of another type");
	is(overtaken("ALTER TABLE counter DROP c$added", "UPDATE counter SET c$added = 1 WHERE $where"), '42703', "$name: a column that is gone");
	is(overtaken($add->(), "SET default_transaction_isolation = 'repeatable read'; $update"), '40001', "$name: REPEATABLE READ");
	is($c->same_everywhere('SELECT n FROM counter', "$name: all nodes agree"), 15, "$name: every update took effect once");
}

my $sleeper = q{SELECT wait_event FROM pg_stat_activity WHERE application_name = 'sleeper'};
my $sleeping = $n->start_sql('SET paxos.statement_timeout = 2000; UPDATE counter SET n = 0 RETURNING pg_sleep(600)', name => 'sleeper', options => $LOCAL);
$n->poll_sql($sleeper, 'PgSleep');
PaxosCluster::poll('the statement ends', sub { $author->query('ALTER TABLE counter ALTER n SET DEFAULT 0'); $n->sql("SELECT EXISTS ($sleeper)") eq 'f' });
like($n->finish_sql($sleeping)->{err}, qr/40001: statement could not be planned again within 2000 ms/, 'a statement starts over until paxos.statement_timeout has passed');

$other->sql('SET paxos.sequences = interleaved; CREATE TABLE item (id serial PRIMARY KEY) USING paxos');
is(overtaken('ALTER TABLE item ADD state int NOT NULL DEFAULT 5', 'INSERT INTO item DEFAULT VALUES; SELECT state FROM item'),
	5, 'a new row gets the default of the new column');

# The apply worker would have to wait for the rest of these statements, so they are certified at their commit.
$_->sql('CREATE ROLE app') for $c->nodes;
$n->sql($_) for 'GRANT INSERT ON item TO app', 'CREATE EXTENSION file_fdw', 'CREATE SERVER files FOREIGN DATA WRAPPER file_fdw',
  q{CREATE FOREIGN TABLE version (v int) SERVER files OPTIONS (filename 'PG_VERSION')},
  q{CREATE FUNCTION cursors() RETURNS int LANGUAGE plpgsql AS 'DECLARE c refcursor; BEGIN FOR i IN 1..1100 LOOP c = NULL; OPEN c FOR SELECT; END LOOP; RETURN 1; END'};
for ([ "an ordinary role's EXPLAIN ANALYZE", 'SET SESSION AUTHORIZATION app; EXPLAIN ANALYZE INSERT INTO item SELECT g FROM generate_series(100, 100) g' ],
	[ 'a statement that reads a foreign table', 'INSERT INTO item SELECT v FROM version' ],
	[ 'one that leaves many cursors open', 'INSERT INTO item SELECT 100 + c FROM cursors() c' ])
{
	is(overtaken('ALTER TABLE item ADD c' . ++$added . ' int', $_->[1]), '40001', "$_->[0] is not retried");
}

# ON COMMIT DELETE ROWS cannot be rolled back, so a second attempt would miss what an argument of EXECUTE has inserted.
$other->sql('UPDATE counter SET n = 0');
is( overtaken('UPDATE counter SET n = 1', <<'END'), '40001', 'a statement that began with rows in such a table is not retried');
CREATE TEMP TABLE given (i int) ON COMMIT DELETE ROWS;
CREATE FUNCTION pg_temp.give() RETURNS int LANGUAGE sql AS 'INSERT INTO given VALUES (30) RETURNING 1';
PREPARE p(int) AS UPDATE counter SET n = (SELECT coalesce(sum(i), 0) FROM given) WHERE id + 0 = $1 RETURNING n;
EXECUTE p(pg_temp.give())
END

$n->sql(q{CREATE FUNCTION with_sequence() RETURNS int LANGUAGE plpgsql AS 'BEGIN CREATE SEQUENCE here; INSERT INTO item (id) VALUES (200); RETURN 0; END'});
$n->fails('SELECT with_sequence()', '0A000', qr/consensus tables and local/, 'a statement cannot commit a local sequence with its rows');

$n->sql($_) for 'DROP EXTENSION file_fdw CASCADE', 'SELECT paxos_replicate_database()';
$n->sql('CREATE TABLE aside (id int PRIMARY KEY); CREATE VIEW front AS SELECT id FROM item');
$n->sql('CREATE RULE r AS ON INSERT TO front DO INSTEAD INSERT INTO item (id) VALUES (new.id)');
is( overtaken(
		'ALTER TABLE item ADD later int',
		"PREPARE a AS INSERT INTO aside VALUES (1)\\; PREPARE b AS INSERT INTO front SELECT 300 FROM generate_series(1, 1); EXECUTE b;"
		  . ' SELECT (SELECT count(*) FROM aside), (SELECT count(*) FROM item WHERE id = 300)'),
	'0|1',
	'EXECUTE of a statement that a rule has replaced does not run another one of the same string');

done_testing();
