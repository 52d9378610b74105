# A node that lags, or that cannot call the leader, is unfit: the others go on without it, and everybody can see that.
# A node that applies one large command is not.  test/sim/availability.c checks the times.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => q{paxos.lag_timeout = '1s'});
my $leader = $c->await_followers;
my ($healthy, $victim) = grep { $_ != $leader } $c->nodes;
my $name = 'node' . $victim->id;
$leader->sql('SELECT paxos_replicate_database()');
$leader->sql(<<'SQL');
CREATE TABLE t (id serial PRIMARY KEY, n int NOT NULL DEFAULT 0);
CREATE TABLE locked (id int PRIMARY KEY);
CREATE TABLE altered (id int PRIMARY KEY);
CREATE INDEX dropped ON altered (id);
INSERT INTO t SELECT FROM generate_series(1, 3);
SQL

sub increment { my ($id) = @_; return "BEGIN; UPDATE t SET n = n + 1 WHERE id = $id RETURNING n; COMMIT"; }

sub all_fit
{
	$_->poll_sql(q{SELECT can_write AND NOT EXISTS (SELECT FROM paxos.alarms) FROM paxos_health()}) for $c->nodes;
	return;
}

sub is_unfit
{
	my ($why) = @_;
	$_->poll_sql(q{SELECT detail FROM paxos.alarms WHERE alarm = 'member unfit'}, qq{"$name" $why}) for $leader, $healthy;
	is($victim->sql('SELECT can_write FROM paxos_health(); SHOW transaction_read_only'), "f\non", "a node that $why is read-only");
	is($victim->try("SET paxos.statement_timeout = '200ms'; $_")->{sqlstate}, '57P03', "... and refuses $_")
	  for 'TABLE t', increment(3), 'INSERT INTO t DEFAULT VALUES', 'BEGIN; LOCK locked';
	return;
}

# ---- it lags ----

all_fit();
my ($changed, $contested, $spared, $locker, $reader) = map { $victim->session } 1 .. 5;
$changed->query('BEGIN; UPDATE t SET n = 100 WHERE id = 1');
$contested->query('BEGIN; UPDATE t SET n = 100 WHERE id = 2');
$spared->query('BEGIN; INSERT INTO t VALUES (-1)');
$locker->query('BEGIN; LOCK locked');
$reader->query('BEGIN; TABLE altered');
my $next = $healthy->session;
$victim->held_back(sub {
	$leader->sql('INSERT INTO t DEFAULT VALUES');
	is($healthy->sql('DROP INDEX CONCURRENTLY dropped'), '', 'a wait for the readers of a node ends when it becomes unfit');
	is($healthy->sql(increment(1)), 1, 'a node that lags loses its row locks');
	is($healthy->sql('INSERT INTO locked VALUES (1) RETURNING id'), 1, 'and its table locks');
	is($healthy->sql('ALTER TABLE altered ADD n int'), '', 'DDL does not wait for it');
	$next->query('BEGIN; UPDATE t SET n = n + 1 WHERE id = 2');
	is_unfit('lags behind the majority');
	$_->close for $locker, $reader;
});
all_fit();
like($changed->query('COMMIT'), qr/40001/, 'its transaction fails if the row has changed');
like($contested->query('COMMIT'), qr/40001.*lost row lock/, 'or if another node holds it now');
is($next->query('COMMIT'), '', 'whose transaction commits');
is($spared->query('COMMIT'), '', 'a transaction whose rows nobody has wanted commits');

# ---- it cannot log in to the others ----

{
	local $ENV{PGSSLMODE} = 'require';
	$victim->restart;
}
is($healthy->sql(increment(1)), 2, 'rows are locked beside a node that cannot log in');
is_unfit('cannot reach the leader, or be reached by it');
$victim->restart;
all_fit();

# ---- it freezes while a migration holds its table locks ----

$leader = $c->await_followers;
($healthy, $victim) = grep { $_ != $leader } $c->nodes;
$healthy->conf(q{paxos.connect_timeout = '1min'});
$healthy->reload;
for my $case ([ 'to lock a table', 'SELECT', 'LOCK locked' ], [ 'for the advance check', 'LOCK locked', 'GRANT SELECT ON locked TO node' ])
{
	my ($why, $before, $after) = @$case;
	my $migration = $healthy->session;
	$migration->query("BEGIN; SET statement_timeout = '20s'; $before");
	$victim->sigstop;
	unlike($migration->query("$after; ROLLBACK"), qr/ERROR/, "a wait $why ends when the node becomes unfit");
	$victim->sigcont;
	$migration->close;
	all_fit();
}

# ---- the leader lags ----

$leader = $c->await_followers;
($healthy, $victim) = grep { $_ != $leader } $c->nodes;
my $holder = $leader->session;
$holder->query('BEGIN; SELECT FROM t WHERE id = 1 FOR UPDATE');
$leader->held_back(sub {
	$healthy->sql('INSERT INTO t DEFAULT VALUES');
	is($healthy->sql(increment(1)), 3, 'a leader that lags loses its locks, too');
	isnt($healthy->sql('SELECT leader FROM paxos.status'), $leader->id, 'and its leadership');
	$holder->close;
});
all_fit();

# ---- one command takes long on one node ----

$victim->sql(<<'SQL');
SET paxos.ddl = tables;
CREATE SEQUENCE gate;
CREATE FUNCTION take_long() RETURNS event_trigger LANGUAGE plpgsql AS
  'BEGIN WHILE pg_sequence_last_value(''public.gate'') IS NULL LOOP PERFORM pg_sleep(0.05); END LOOP; END';
CREATE EVENT TRIGGER take_long ON ddl_command_end WHEN TAG IN ('CREATE INDEX') EXECUTE FUNCTION take_long();
ALTER EVENT TRIGGER take_long ENABLE ALWAYS;
SQL
my ($waiter, $operator) = map { $victim->session } 1, 2;
$holder = $victim->session;
$holder->query('BEGIN; SELECT FROM t WHERE id = 2 FOR UPDATE');
$_->query(q{SET paxos.read_consistency = local; SET paxos.statement_timeout = '1s'}) for $waiter, $operator;
$healthy->sql('CREATE INDEX ON altered (n)');
$healthy->sql(increment(1));
$waiter->ask(increment(1));
PaxosCluster::poll('it is far behind', sub { $operator->query(q{SELECT behind > '4 s' FROM paxos_health()}) eq 't' });
is($healthy->try('SELECT FROM t WHERE id = 2 FOR UPDATE NOWAIT')->{sqlstate}, '55P03', 'a node with a large command keeps its locks');
is($healthy->sql(increment(1)), 5, 'except one that it cannot use yet');
$operator->query(q{SELECT nextval('gate')});
is($waiter->answer, 6, 'its clients wait, and get no error');
is($holder->query('COMMIT'), '', 'nor does the holder');
$c->same_everywhere('SELECT id, n FROM t ORDER BY id', 'in the end');

done_testing;
