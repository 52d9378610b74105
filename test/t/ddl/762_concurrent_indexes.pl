# CREATE INDEX CONCURRENTLY, DROP INDEX CONCURRENTLY and VALIDATE CONSTRAINT let writes go on, and
# leave all nodes equal whatever interrupts them.  An old snapshot holds a build in its last phase,
# in which the index is maintained already.
#
# Fails without paxos_pending_failed() in apply/command.c ("a write that does not fit").
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.statement_timeout = 60s\nautovacuum = off");
$c->await_followers;
my ($n1, $n2, $n3) = my @n = $c->nodes;
$_->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app; CREATE EXTENSION IF NOT EXISTS amcheck') for @n;
my $s = $n1->session(user => 'app');
$s->query('CREATE TABLE t (id int PRIMARY KEY, a int, b int) USING paxos');
$s->query('INSERT INTO t SELECT g, g, g FROM generate_series(1, 1000) g');
$c->await_equal;

my $pending = q{FROM pg_index WHERE indexrelid::regclass::text LIKE 'paxos\_build\_%'};
my $builders = "FROM pg_stat_activity WHERE application_name = 'paxos_ext index build'";
my $old = $n2->session;

sub start_held
{
	my ($sql) = @_;
	$old->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
	$s->ask($sql);
	$n2->poll_sql("SELECT count(*) = 1 FROM pg_stat_progress_create_index WHERE phase = 'waiting for old snapshots'");
	$_->poll_sql("SELECT count(*) = 1 $pending AND indexrelid::regclass::text LIKE '%done'") for $n1, $n3;
}
sub leftovers { return join '', map { $_->sql("SELECT count(*) $pending") } @n; }
sub finish { $old->query('ROLLBACK'); return $s->answer; }

# Nothing is left behind, and the nodes have the same rows and these indexes, which are complete.
sub settled
{
	my ($indexes, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$c->await_equal;
	$_->poll_sql("SELECT NOT EXISTS (SELECT $pending) AND NOT EXISTS (SELECT $builders)") for $c->alive;
	my @found = map {
		$_->sql(q{SELECT string_agg(indexrelid::regclass::text, ' ' ORDER BY indexrelid::regclass::text)
			FROM pg_index, bt_index_check(indexrelid, true) WHERE indrelid = 't'::regclass AND indisvalid AND NOT indisprimary})
	} $c->alive;
	is(join('|', @found, $n1->sql("SELECT bool_and(agrees) FROM paxos_verify('t')")), join('|', ($indexes) x @found, 't'), $name);
}

# ---- writes go on ----
my $load = $c->start_load(statement => 'UPDATE t SET b = b + $2::int WHERE id = 1 + $1::int % 100 RETURNING true', clients => 1);
$c->await_acknowledged($load, 5);
start_held('CREATE INDEX CONCURRENTLY ON t (b)');
$_->sql("INSERT INTO t VALUES (2000 + $_->{number}, -$_->{number}, 1); UPDATE t SET b = b + 1 WHERE id BETWEEN 500 AND 600") for @n;
pass('the table is written on all nodes meanwhile');
unlike($n1->sql("SELECT paxos_table_definition('t')"), qr/paxos_build/, 'the index is not yet part of its definition');
is(finish(), '', 'CREATE INDEX CONCURRENTLY');
is($s->query('CREATE UNIQUE INDEX CONCURRENTLY ua ON t (a)'), '', 'CREATE UNIQUE INDEX CONCURRENTLY');
$c->finish_load($load);
settled('t_b_idx ua', 'all nodes have both');
unlike(join('', map { $_->log_since(0) } @n), qr/not built in advance/, 'no node has built it at the slot');
$_->fails('INSERT INTO t VALUES (3000, 1, 1)', '23505', qr/"ua"/, "node $_->{number} enforces it") for @n;

# ---- DROP INDEX CONCURRENTLY ----
my $reader = $n2->session;
my $writer = $n3->session;
$old->query('BEGIN; SELECT count(*) FROM t');
$s->ask('DROP INDEX CONCURRENTLY t_b_idx');
$n1->poll_sql("SELECT paxos_is_blocked($s->{pid})");
pass('DROP INDEX CONCURRENTLY waits for a transaction on another node');
$n3->poll_sql("SELECT state = 'idle' AND query ~ 'await_lockers' FROM pg_stat_activity WHERE application_name = 'paxos_ext drop index'");
$reader->query('SET enable_seqscan = off; PREPARE q AS SELECT count(*) FROM t WHERE b = -7; BEGIN; EXECUTE q');
$writer->query('BEGIN; UPDATE t SET b = -7 WHERE id = 1');
$old->query('ROLLBACK');
$_->poll_sql("SELECT count(*) = 1 $pending") for $n2, $n3;
$c->await_equal;
is($writer->query('COMMIT'), '', 'an open transaction commits');
is($n1->sql(q{SELECT to_regclass('t_b_idx')}), '', 'the name is free');
$_->poll_sql("SELECT count(*) = 0 $pending") for $n1, $n3;
$c->await_equal;
is($n2->sql("SELECT indisready AND NOT indisvalid $pending"), 't', 'it is maintained for a reader of the index');
ok(!$s->answered, 'for whom the statement waits');
is($reader->query('EXECUTE q; COMMIT'), 1, 'who finds a new row');
is($s->answer . leftovers(), '000', 'when it returns, no node has the index');
is($s->query('DROP INDEX CONCURRENTLY ua'), '', 'a unique index');
settled('', 'both are gone');

# ---- rows that do not fit ----
$n3->sql('UPDATE t SET a = 2 WHERE id = 3');
$c->await_equal;
like($s->query('CREATE UNIQUE INDEX CONCURRENTLY ua ON t (a)'), qr/23505: could not create unique index "ua".*\(a\)=\(2\)/s, 'an old duplicate');
is(leftovers(), '000', 'leaves nothing when it returns');
settled('', 'on any node');
$n3->sql('UPDATE t SET a = 3 WHERE id = 3');
$c->await_equal;

# With local locks, the change of a unique column is a keyed operation, which meets the index only at its slot.
my @local = (options => '-c paxos.row_locks=local');
start_held('CREATE UNIQUE INDEX CONCURRENTLY ua ON t (a)');
is($n3->try('UPDATE t SET a = 2 WHERE id = 3', @local)->{err}, '', 'a write that does not fit takes effect');
# As in PostgreSQL, the message depends on which scan of the build finds the row.
like(finish(), qr/23505: (?:could not create unique index|duplicate key value violates unique constraint) "ua"/, 'and the index is not created');
settled('', 'on any node');

start_held('CREATE INDEX CONCURRENTLY inverse ON t ((1000 / a))');
is($n2->try('UPDATE t SET a = 0 WHERE id = 3', @local)->{err}, '', 'the same with an expression');
like(finish(), qr/22012/, 'which fails in the build');
settled('', 'on any node');
$n3->sql('UPDATE t SET a = 3 WHERE id = 3');
$c->await_equal;

# ---- an expression that parses text has its nesting limit enforced at the slot ----
$s->query("CREATE TABLE j (id int PRIMARY KEY, raw text) USING paxos; INSERT INTO j VALUES (1, '{}')");
$old->query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
is($s->query("CREATE INDEX CONCURRENTLY ON j ((raw::jsonb ->> 'id'))"), '', 'such an index is built as by CREATE INDEX');
$old->query('ROLLBACK');

# ---- cancel; REINDEX, which passes the build with local locks ----
$s->query('SET paxos.row_locks = local');
start_held('CREATE UNIQUE INDEX CONCURRENTLY ua ON t (a)');
my $name = $n3->sql("SELECT indexrelid::regclass $pending");
$n3->fails($_, '55006', qr/being built/, $_, user => 'app') for "DROP INDEX $name", "ALTER INDEX $name RENAME TO mine";
$n3->sql('REINDEX TABLE t', user => 'app', @local);
is($n3->sql("SELECT indisvalid $pending"), 't', 'REINDEX makes a pending index valid');
unlike($n3->sql("SELECT paxos_table_definition('t')"), qr/paxos_build/, 'but not part of the table');
$n1->sql("SELECT pg_cancel_backend($s->{pid})");
like($s->answer, qr/57014/, 'the statement is canceled');
settled('', 'and with it the builds, although one waits');
$old->query('ROLLBACK');

$s->query('CREATE TABLE bag (a int, b int) USING paxos; INSERT INTO bag VALUES (1, 1), (2, 2)');
start_held('CREATE UNIQUE INDEX CONCURRENTLY ON bag (a)');
$n3->sql('REINDEX TABLE bag; DELETE FROM bag WHERE a = 1', user => 'app', @local);
$c->await_equal;
is(finish(), '', 'a table without a primary key gets a unique index');
is($c->same_everywhere('SELECT * FROM bag', 'which identified no row while it was pending'), '2|2', 'so the row is deleted');

# ---- other DDL, with local locks ----
start_held('CREATE UNIQUE INDEX CONCURRENTLY ua ON t (a)');
is($n3->try('ALTER TABLE t ALTER a TYPE bigint USING a / 2', @local)->{err}, '', 'other DDL takes no notice of a pending index');
like(finish(), qr/23505/, 'the statement starts again');
settled('', 'and leaves nothing');

# ---- cluster-wide table locks ----
$s->query('RESET paxos.row_locks');
start_held('CREATE INDEX CONCURRENTLY ia ON t (a)');
$writer->query('BEGIN; UPDATE t SET b = 0 WHERE id = 1');
$old->query('ROLLBACK');
$n3->poll_sql("SELECT count(*) > 0 FROM pg_locks WHERE relation = 't'::regclass AND mode = 'ShareLock' AND NOT granted");
$_->sql('BEGIN; UPDATE t SET b = 0 WHERE id = 2 + ' . $_->id . '; COMMIT') for @n;
ok(!$s->answered, 'an open transaction delays the statement, and no other writer');
is($writer->query('COMMIT') . $s->answer, '', 'both succeed');
settled('ia', 'with cluster-wide locks');

# ---- VALIDATE CONSTRAINT ----
$s->query('CREATE TABLE p (id int PRIMARY KEY) USING paxos; INSERT INTO p SELECT generate_series(1, 2002)');
$s->query('ALTER TABLE t ADD CONSTRAINT small CHECK (id < 2003) NOT VALID; ALTER TABLE t ADD CONSTRAINT f FOREIGN KEY (id) REFERENCES p NOT VALID');
like($s->query('ALTER TABLE t VALIDATE CONSTRAINT small'), qr/23514/, 'a row violates a check constraint');
like($s->query('ALTER TABLE t VALIDATE CONSTRAINT f'), qr/23503/, 'and a foreign key');
$s->query('DELETE FROM t WHERE id = 2003');
$c->await_equal;
my $locker = $n1->session;
$locker->query('SET paxos.row_locks = local; BEGIN; REINDEX INDEX p_pkey');    # planning the check needs that index
$writer->query('BEGIN; UPDATE t SET b = 1 WHERE id = 1');
$s->ask('ALTER TABLE t VALIDATE CONSTRAINT small, VALIDATE CONSTRAINT f');
$n1->poll_sql("SELECT wait_event = 'relation' FROM pg_stat_activity WHERE pid = $s->{pid}");
$_->sql('UPDATE t SET b = b + 1 WHERE id = 2') for @n;
pass('the table is written during the validation');
my $elsewhere = $n2->session;
$elsewhere->query('SET paxos.row_locks = local; BEGIN; REINDEX INDEX p_pkey');
$locker->query('ROLLBACK');
is($s->answer . $writer->query('COMMIT'), '', 'it succeeds, and so does an open transaction');
is($c->same_everywhere("SELECT count(*) FROM pg_constraint WHERE conrelid = 't'::regclass AND NOT convalidated", 'valid'), 0, 'on all nodes');
is($elsewhere->query('SELECT 1; ROLLBACK'), 1, 'no other node reads the table');
is($s->query('ALTER TABLE t ADD CONSTRAINT positive CHECK (id > 0) NOT VALID; BEGIN; ALTER TABLE t VALIDATE CONSTRAINT positive; COMMIT'), '', 'in a transaction block');
is($c->same_everywhere("SELECT convalidated FROM pg_constraint WHERE conname = 'positive'", 'valid'), 't', 'on all nodes');

# ---- a node crashes, and another joins ----
start_held('CREATE UNIQUE INDEX CONCURRENTLY uid ON t (id, a)');
$n3->kill9;
$c->await_leader;
my $n4 = $c->add_server;
$n4->start;
$n4->create_extension;
$n4->sql('CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app; CREATE EXTENSION IF NOT EXISTS amcheck');
$n3->start;
$n1->sql("SELECT paxos_add_member('" . $n4->member_conninfo . "', 'four')");
$n4->poll_sql("SELECT state = 'member' FROM paxos.status");
is($n4->sql("SELECT count(*) $pending"), 0, 'a snapshot has no pending index');
is(finish(), '', 'the statement succeeds');
settled('ia uid', 'also on the nodes that have crashed and joined');

start_held('CREATE INDEX CONCURRENTLY ib ON t (b)');
$n1->kill9;
$n1->start;
settled('ia uid', 'a crash of the origin leaves nothing');
is(join('', map { $_->sql("SELECT count(*) FROM paxos.alarms WHERE alarm = 'divergence'") } $c->nodes), '0000', 'no node has diverged');

# ---- DDL on other objects ----
$s = $n1->session(user => 'app');
$old->query('ROLLBACK');
$n1->sql($_) for 'SELECT paxos_replicate_new_objects()', 'CREATE EXTENSION pg_trgm', 'CREATE ROLE eve LOGIN',
  q{CREATE TYPE kind AS ENUM ('noun')}, 'CREATE TABLE words (w text, k kind); CREATE TABLE other (); CREATE TABLE another (); ALTER TABLE words OWNER TO app';
for ([ 'USING gin (w gin_trgm_ops)', 'DROP TABLE other' ], [ q{USING gin (to_tsvector('english', w))}, 'DROP TABLE another' ],
	[ q{(w) WHERE k = 'noun'}, 'SELECT' ])
{
	my ($index, $ddl) = @$_;
	start_held("CREATE INDEX CONCURRENTLY ON words $index");
	my $before = $n3->sql("SELECT indexrelid $pending");
	$n1->sql("ALTER DEFAULT PRIVILEGES $_", user => 'eve') for 'GRANT SELECT ON TABLES TO PUBLIC', 'REVOKE ALL ON TABLES FROM PUBLIC';
	$n1->sql($ddl);
	is($n3->sql_after_barrier("SELECT indexrelid $pending"), $before, "unrelated DDL leaves an index $index alone");
	is(finish(), '', 'it is created');
}

done_testing;
