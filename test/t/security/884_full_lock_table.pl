# A role that keeps PostgreSQL's lock table full does not end the locks of other roles (src/session/lock_space.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.session_ttl = 12s\nmax_connections = 100\nautovacuum_naptime = 1s\n");
$c->await_followers;
my ($n1, $n2) = $c->nodes;
my %other = (user => 'guest', database => 'other');
for my $node ($c->nodes)
{
	$node->sql($_) for 'CREATE ROLE guest LOGIN', 'CREATE ROLE app LOGIN', 'CREATE DATABASE other OWNER guest';
}
$n1->sql('CREATE TABLE t (id serial PRIMARY KEY) USING paxos');

my $holder = $n1->session(user => 'app');
$holder->query('SELECT pg_advisory_lock(-1)');
my $bystander = $n1->session(user => 'app', database => 'other');
$bystander->query('SELECT count(pg_advisory_lock(-i)) FROM generate_series(1, 500) i');

# It takes every entry that becomes free, for longer than a lease lives.
my $FILL = <<'SQL';
DECLARE i bigint := 0; deadline timestamptz := clock_timestamp() + '25s';
BEGIN
  WHILE clock_timestamp() < deadline LOOP
    BEGIN LOOP PERFORM pg_advisory_lock(i); i := i + 1; END LOOP;
    EXCEPTION WHEN out_of_memory THEN PERFORM pg_sleep(0.01); END;
  END LOOP;
END
SQL

sub fill
{
	my ($node, $database) = @_;
	my $session = $node->session(user => 'guest', database => $database);
	$session->query('SET paxos.advisory_locks = local');
	$session->ask("DO \$\$$FILL\$\$");
	return $session;
}

sub makes_room
{
	my ($name, $code) = @_;
	my $offset = $n1->log_size;
	$code->();
	ok(PaxosCluster::poll($name, sub { $n1->log_since($offset) =~ /terminating process \d+, which keeps the lock table full/ }, 20), "$name: a process is terminated");
	PaxosCluster::poll('a write', sub { $n1->try('INSERT INTO t DEFAULT VALUES')->{ok} });
	is($n2->sql('SELECT pg_try_advisory_lock(-1)', user => 'app'), 'f', '... another role keeps its lock');
	is($holder->query('SELECT 1') . $bystander->query('SELECT 1'), '11', '... and its connections');
	return;
}

makes_room('this database', sub { like(fill($n1)->answer, qr/57P01/, 'the session ends') });
makes_room('another database, on all nodes', sub { like($_->answer, qr/57P01/, 'the session ends') for map { fill($_, 'other') } $c->nodes });

my $large = $n1->session(%other);
like($large->query('SELECT count(pg_advisory_xact_lock(i)) FROM generate_series(1, 10000000) i'), qr/53200/, 'a transaction that needs too many locks fails');
is($large->query('SELECT 1'), 1, '... and its session continues');

my $superuser = $n1->session(database => 'other');
$superuser->query('SELECT count(pg_advisory_lock(-1, i)) FROM generate_series(1, 11500) i');
makes_room('beside a superuser that holds more', sub { fill($n1, 'other')->answer });
is($superuser->query('SELECT pg_advisory_unlock_all()'), '', '... and so does the superuser');

$n1->sql(join '; ', map { "CREATE TABLE t$_ (id int PRIMARY KEY) USING paxos" } 1 .. 60);
makes_room('room for a heartbeat, but not for a transaction', sub {
	$large->query(<<~'SQL');
	DO $$DECLARE i bigint := 0; BEGIN
	  BEGIN LOOP PERFORM pg_advisory_lock(i); i := i + 1; END LOOP; EXCEPTION WHEN out_of_memory THEN NULL; END;
	  PERFORM pg_advisory_unlock(j) FROM generate_series(0, 39) j;
	END$$
	SQL
	$n2->sql(join '; ', 'BEGIN', (map { "INSERT INTO t$_ VALUES (1)" } 1 .. 60), 'COMMIT');
});

# The arbiter holds more entries for a table lock than the session's own node.  A superuser takes the rest.
$n1->sql('GRANT UPDATE ON ' . join(', ', map { "t$_" } 1 .. 60) . ' TO guest');
my @lockers = map { $n2->session(user => 'guest') } 1 .. 10;
$_->query('SELECT paxos_barrier(); SET paxos.table_locks = cluster; BEGIN; LOCK ' . join(', ', map { "t$_" } 1 .. 60) . ' IN SHARE MODE') for @lockers;
makes_room('table locks of another node', sub {
	$superuser->query('DO $$DECLARE i bigint := 0; BEGIN LOOP PERFORM pg_advisory_lock(i); i := i + 1; END LOOP; EXCEPTION WHEN out_of_memory THEN NULL; END$$');
});
$superuser->query('SELECT pg_advisory_unlock_all()');
$_->close for @lockers;

# Its exit drops a trigger, and waits for the lock on the table.
my ($slow, $blocker) = map { $n1->session(%other) } 1, 2;
$slow->query(<<'SQL');
CREATE TABLE watched (i int); CREATE FUNCTION pg_temp.g() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER g BEFORE INSERT ON watched EXECUTE FUNCTION pg_temp.g()
SQL
$blocker->query('BEGIN; LOCK TABLE watched');
makes_room('a session that is slow to exit', sub {
	$slow->query(<<~'SQL');
	DO $$DECLARE i bigint := 0; BEGIN
	  BEGIN LOOP PERFORM pg_advisory_lock(i); i := i + 1; END LOOP; EXCEPTION WHEN out_of_memory THEN NULL; END;
	  PERFORM pg_advisory_unlock(j) FROM generate_series(0, 19) j;
	END$$
	SQL
	PaxosCluster::poll('its exit', sub { !kill 0, $slow->{pid} });
});
$blocker->close;

makes_room('autovacuum', sub {
	$n1->sql(<<~"SQL", %other);
	CREATE FUNCTION fill() RETURNS void LANGUAGE plpgsql AS \$\$$FILL\$\$;
	CREATE SEQUENCE calls;
	CREATE FUNCTION f(i int) RETURNS int IMMUTABLE LANGUAGE plpgsql
	  AS \$\$BEGIN IF session_user <> 'guest' AND nextval('public.calls') = 1 THEN PERFORM public.fill(); END IF; RETURN i; END\$\$;
	CREATE TABLE t (i int); CREATE INDEX ON t (f(i)); INSERT INTO t SELECT generate_series(1, 200);
	SQL
});
done_testing();
