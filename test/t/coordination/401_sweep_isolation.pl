# One role's tables and triggers hold up neither the sessions of other roles nor any lock, with one free slot of
# max_worker_processes or with none (leases/sweep.c, leases/sweep_jobs.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "max_worker_processes = 5\nmax_logical_replication_workers = 0\n");
$c->await_leader;
my ($n) = $c->nodes;
$n->sql('CREATE ROLE alice; CREATE ROLE bob; GRANT ALL ON SCHEMA public TO alice, bob');
$n->sql('GRANT REFERENCES ON paxos.session TO alice, bob');
$n->sql("SET ROLE $_; CREATE TABLE $_ (id int PRIMARY KEY, s bigint REFERENCES paxos.session ON DELETE CASCADE) USING paxos")
  for qw(alice bob);
$n->sql(q{SET ROLE bob; CREATE FUNCTION hang() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
	WHILE old.id = 1 LOOP BEGIN PERFORM pg_sleep(1); EXCEPTION WHEN query_canceled THEN END; END LOOP; RETURN old; END$$});
$n->sql('SET ROLE bob; CREATE TRIGGER hang BEFORE DELETE ON bob FOR EACH ROW EXECUTE FUNCTION hang()');

# A new session with a lock, and with a row in each of these tables.
sub open_session
{
	my (%rows) = @_;
	my $id = $n->sql(q{SELECT paxos_session_open('1h')});
	$n->sql("SELECT paxos_lock('lock $id', session => $id)");
	$n->sql("INSERT INTO $_ VALUES ($rows{$_}, $id)") for keys %rows;
	return $id;
}

sub close_session { my ($id) = @_; $n->sql("SELECT paxos_session_close($id)"); return $id; }

sub gone
{
	my ($id, $table, $column, $name) = @_;
	return ok($n->poll_sql("SELECT count(*) FROM $table WHERE $column = $id", 0), $name);
}

sub logged
{
	my ($offset, $pattern, $name) = @_;
	return ok(PaxosCluster::poll($name, sub { $n->log_since($offset) =~ $pattern }), $name);
}

# ---- A trigger that catches cancellations, in the only free slot
my $hanging = q{SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'PgSleep'};
my $holder = $n->session;
$holder->query(q{SET paxos.session_ttl = '5s'; SELECT pg_advisory_lock(1)});
my $stuck = close_session(open_session(bob => 1));
$n->poll_sql($hanging);
gone($stuck, 'paxos.lock', 'session', 'the locks of its own session are deleted while a trigger hangs');
gone(close_session(open_session()), 'paxos.session', 'id', 'a session without rows needs no slot');
gone(close_session(open_session(alice => 1)), 'paxos.session', 'id', 'the rows of another role get the slot');
logged(0, qr/rows of session $stuck from tables of role "bob": the sweeper took too long/, 'the log names the role');
gone(close_session(open_session(bob => 2)), 'paxos.session', 'id', 'other sessions of that role are swept, too');
$n->sql("INSERT INTO alice VALUES (2, $stuck)");
gone($stuck, 'alice', 's', "and another role's rows of the same session");
is($n->sql("SELECT ended FROM paxos.session WHERE id = $stuck"), 'closed', 'the session stays while it is referred to');
is($holder->query('SELECT pg_advisory_unlock(1)'), 't', 'an advisory lock has been renewed all the while');
$holder->close;
$n->sql('DROP TRIGGER hang ON bob');

# ---- A table that is locked
my $locker = $n->session;
$locker->query('SET ROLE bob; BEGIN; LOCK TABLE bob');
my $id = close_session(open_session(alice => 3));
gone($id, 'alice', 's', "a lock on one role's table does not keep the rows of another");
logged(0, qr/while a table of role "bob" that refers to it is locked/, 'the log says what waits');
$locker->query('COMMIT');
gone($id, 'paxos.session', 'id', 'the session is deleted when the table can be searched');

# ---- A table that is too large for the keeper, without an index and with one
$n->sql('SET ROLE alice; CREATE TABLE large (id int PRIMARY KEY, s int REFERENCES paxos.session ON DELETE SET NULL,'
	  . ' pad text) USING paxos WITH (fillfactor = 10)');
$n->sql(q{INSERT INTO large SELECT i, NULL, repeat('x', 500) FROM generate_series(1, 600) i});
for my $case ('without an index', 'with an index')
{
	$n->sql(q{SELECT paxos_session_open('1h', session => i) FROM generate_series(1, 3) i});
	$n->sql('UPDATE large SET s = id WHERE id IN (2, 3)');
	gone(close_session(1), 'paxos.session', 'id', "large table $case: a session without rows");
	gone(close_session(2), 'paxos.session', 'id', "large table $case: a session with a row");
	is($n->sql('SELECT s FROM large WHERE s IS NOT NULL'), 3, 'only its row has changed');
	gone(close_session(3), 'paxos.session', 'id', 'the last one');
	$n->sql('CREATE INDEX IF NOT EXISTS large_s ON large (s)');
}

# ---- Many locks
$id = open_session();
$n->sql("SELECT count(paxos_lock('many ' || i, session => $id)) FROM generate_series(1, 250) i");
gone(close_session($id), 'paxos.session', 'id', 'a session with more locks than one command deletes');
is($n->sql('SELECT count(*) FROM paxos.lock'), 0, 'leaves none behind');

# ---- No free slot
$n->conf("max_worker_processes = 4\n");
$n->restart;
$c->await_leader;
my $offset = $n->log_size;
$id = open_session(alice => 4);
close_session($id);
gone($id, 'paxos.lock', 'session', 'without a free slot locks are deleted');
gone(close_session(open_session()), 'paxos.session', 'id', 'and so are sessions without rows');
logged($offset, qr/waiting for a free background worker slot\n.*tables of role "alice"/, 'the log says what waits');
is($n->sql('SELECT count(*) FROM alice'), 1, 'the row is still there');
$n->conf("max_worker_processes = 8\n");
$n->restart;
gone($id, 'paxos.session', 'id', 'it is deleted when there is a slot');
done_testing;
