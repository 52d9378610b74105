# The apply worker waits for a session that commits a write set.  An ordinary role cannot stop the node by holding a
# lock that PostgreSQL takes at the end of that commit.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.statement_timeout = 20s\n");
$c->await_followers;
my ($n1, $n2) = $c->nodes;

$_->sql('CREATE ROLE app LOGIN; CREATE ROLE nobody LOGIN') for $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; GRANT INSERT ON t TO app');
$c->await_equal;

my $writer = $n1->session(user => 'app');
$writer->query('CREATE TEMP TABLE scratch (i int) ON COMMIT DELETE ROWS');
my $scratch = $writer->query("SELECT 'scratch'::regclass::oid");

# nextval() locks any relation until the end of the transaction, even if it fails.
sub commit_behind
{
	my ($holder, $id) = @_;
	$holder->query("BEGIN; SAVEPOINT s; SELECT nextval($scratch); ROLLBACK TO s");
	$writer->ask("BEGIN; INSERT INTO scratch VALUES (1); INSERT INTO t VALUES ($id); COMMIT");
	PaxosCluster::poll('the commit waits', sub {
		$writer->answered || $n1->sql("SELECT wait_event_type FROM pg_stat_activity WHERE pid = $writer->{pid}") eq 'Lock';
	});
	return;
}

my $holder = $n1->session(user => 'nobody');
commit_behind($holder, 1);
is($n1->try('INSERT INTO t VALUES (2)')->{err}, '', 'the node goes on');
is($holder->end, '', 'and so does the holder of the lock');
is($writer->answer, '', 'then the commit succeeds');
is($writer->query('SELECT count(*) FROM scratch'), 0, 'and has emptied the table');

# ---- users' functions in ON COMMIT actions ----

# Rebuilding this index inlines g(), which checks a constant against the domain.
my $coder = $n1->session(user => 'app');
$coder->query(<<'END');
SET check_function_bodies = off;
CREATE TEMP TABLE s (i int) ON COMMIT DELETE ROWS;
CREATE FUNCTION pg_temp.run() RETURNS bool LANGUAGE plpgsql AS $$BEGIN EXECUTE coalesce(current_setting('my.code', true), 'SELECT'); RETURN true; END$$;
CREATE FUNCTION pg_temp.checks() RETURNS bool LANGUAGE sql AS 'SELECT 1; SELECT pg_temp.run()';
CREATE DOMAIN pg_temp.d AS int CHECK (pg_temp.checks());
CREATE FUNCTION pg_temp.g() RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 1';
BEGIN; CREATE INDEX si ON s USING spgist (int4range(i, pg_temp.g()));
CREATE OR REPLACE FUNCTION pg_temp.g() RETURNS int LANGUAGE sql VOLATILE AS $$SELECT ('{1}'::pg_temp.d[])[1]$$; COMMIT;
CREATE FUNCTION pg_temp.both(id int) RETURNS void LANGUAGE sql AS 'ALTER INDEX si SET (fillfactor = 50); INSERT INTO t VALUES (id)'
END
my $key = 100;
for my $form ('BEGIN; SELECT pg_temp.both(%d); COMMIT', 'SELECT pg_temp.both(%d)')
{
	$holder->query('SELECT pg_advisory_lock(1)');
	$coder->query(q{SET my.code = 'SELECT pg_advisory_xact_lock(1)'});
	$coder->ask(sprintf $form, ++$key);
	$n1->poll_sql("SELECT wait_event FROM pg_stat_activity WHERE pid = $coder->{pid}", 'advisory');
	$n1->sql('INSERT INTO t VALUES (' . ++$key . ')');
	is($holder->query('SELECT pg_advisory_unlock(1)'), 't', "the node does not wait for such a function: $form");
	is($coder->answer, '', 'the transaction commits');
}
$coder->query(q{SET my.code = 'INSERT INTO public.t VALUES (99)'});
like($coder->query('BEGIN; ALTER INDEX si SET (fillfactor = 60); COMMIT'), qr/25006/, 'it cannot write');
is($n1->sql('SELECT count(*) FROM t WHERE id = 99'), 0, 'not even on this node alone');

$writer->query(<<'END');
CREATE TEMP TABLE stored (v text) ON COMMIT DELETE ROWS;
CREATE FUNCTION pg_temp.large() RETURNS text LANGUAGE sql AS $$INSERT INTO stored SELECT string_agg(md5(g::text), '') FROM generate_series(1, 1000) g; TABLE stored$$
END
is(length $writer->query('INSERT INTO t SELECT generate_series(3, 3) RETURNING pg_temp.large()'), 32_000, 'RETURNING can have a value of such a table');

# ---- row types ----

# Formatting a row locks the table of its type, unless the session has cached that.
$n1->sql('CREATE TABLE theirs (i int); ALTER TABLE theirs OWNER TO nobody');
my $RESET_CACHES = q{DO $$BEGIN FOR i IN 1..400 LOOP CREATE TEMP TABLE x (i int); DROP TABLE x; END LOOP; END$$};

# auto_explain describes a plan after certification, and formats its constants.
$n1->sql("ALTER ROLE app SET $_") for 'session_preload_libraries = auto_explain', 'auto_explain.log_min_duration = 0';
my $explained = $n1->session(user => 'app');
$holder->query('SELECT pg_advisory_lock(1)');
$explained->ask(q{INSERT INTO t SELECT g FROM pg_advisory_xact_lock(1) l, generate_series(4, 4) g WHERE num_nonnulls(l, g, '(1)'::theirs) > 0});
$n1->poll_sql("SELECT wait_event FROM pg_stat_activity WHERE pid = $explained->{pid}", 'advisory');
$writer->query($RESET_CACHES);
$holder->query('BEGIN; LOCK theirs; SELECT pg_advisory_unlock(1)');
is($explained->answer, '', 'a commit that waits for a lock nevertheless succeeds');
like($n1->log_since(0), qr/terminating process $holder->{pid}, which blocks the commit of process $explained->{pid}/, 'because the holder is ended');

done_testing();
