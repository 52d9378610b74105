# NOTIFY is heard on every node, once and in order,
# however it is said; and neither the learner nor anybody else waits for it.
#
# Fails without: a process that notifies in place of the learner (notify/apply.c) ("a NOTIFY that hangs").
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my @n = $c->nodes;
my ($n1, $n2, $n3) = @n;
$n1->sql($_) for 'CREATE TABLE c (id int PRIMARY KEY, v int) USING paxos', 'INSERT INTO c SELECT g, 0 FROM generate_series(0, 9) g',
  'CREATE TABLE job (id int PRIMARY KEY) USING paxos';
$c->await_equal;
for my $n (@n)
{
	$n->sql($_) for q{CREATE FUNCTION added() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM pg_notify('x', 'job ' || NEW.id); RETURN NULL; END$$},
	  q{CREATE FUNCTION say(text) RETURNS void LANGUAGE sql AS $$SELECT pg_notify('x', $1)$$},
	  q{CREATE FUNCTION tell(t text) RETURNS void LANGUAGE sql BEGIN ATOMIC SELECT pg_notify('x', t); END},
	  q{CREATE FUNCTION change(t text) RETURNS int LANGUAGE plpgsql AS $$BEGIN UPDATE c SET v = v + 1 WHERE id = 1; NOTIFY x, 'changed'; PERFORM say(t); RETURN 1; END$$},
	  q{CREATE FUNCTION quiet(t text) RETURNS void LANGUAGE plpgsql SET paxos.notify = off AS $$BEGIN PERFORM pg_notify('x', t); END$$},
	  'CREATE ROLE clerk';
}
$n1->sql('CREATE TRIGGER added AFTER INSERT ON job FOR EACH ROW EXECUTE FUNCTION added()');
$c->await_equal;

my %ear;

sub listen_on
{
	my ($n) = @_;
	$ear{ $n->id } = $n->session;
	$ear{ $n->id }->query('LISTEN x');
	return;
}
listen_on($_) for @n;

# What is heard on a node before the last word of another one.
my $last = 0;

sub heard_on
{
	my ($n) = @_;
	my @heard;
	PaxosCluster::poll("node $n->{number} hears 'last $last'", sub {
		my $said = $ear{ $n->id }->query('SELECT 1');
		push @heard, $1 while $said =~ /notification "x" (?:with payload "(.*?)" )?received/gs;
		return @heard && ($heard[-1] // '') eq "last $last";
	});
	pop @heard;
	return join ', ', map { $_ // '' } @heard;
}

sub last_word
{
	my ($from) = @_;
	$last++;
	$from->sql("BEGIN; UPDATE c SET v = v + 1 WHERE id = 0; NOTIFY x, 'last $last'; COMMIT");
	return;
}

# Statements, one after the other, on a node; and what each node hears of them, or what only that one does.
sub hears
{
	my ($name, $from, $sql, $expected, $here) = @_;
	$from->sql($_) for ref $sql ? @$sql : $sql;
	last_word($from);
	is(heard_on($_), $_ == $from ? $here // $expected : $expected, "$name: node $_->{number}") for @n;
	return;
}
my $change = 'UPDATE c SET v = v + 1 WHERE id = 1';

hears('NOTIFY', $n1, "BEGIN; $change; NOTIFY x, 'a'; COMMIT", 'a');
hears('from another node', $n2, "BEGIN; NOTIFY x, 'a'; $change; COMMIT", 'a');
hears('without a payload', $n1, "BEGIN; $change; NOTIFY x; COMMIT", '');
hears('a trigger', $n1, 'INSERT INTO job VALUES (1), (2)', 'job 1, job 2');
hears('functions', $n3, "SELECT change('b')", 'changed, b');
hears('functions that could be inlined', $n1, "BEGIN; $change; SELECT say('a'), tell('b'); SELECT * FROM say('c'); COMMIT", 'a, b, c');
hears('DO', $n1, "DO \$\$BEGIN $change; PERFORM pg_notify('x', i::text) FROM generate_series(1, 3) i; END\$\$", '1, 2, 3');
hears('a CTE', $n1, "WITH w AS (UPDATE c SET v = 7 WHERE id > 7 RETURNING id) SELECT pg_notify('x', id::text) FROM w", '8, 9');
hears('twice in a transaction, and in two', $n1, [ ("BEGIN; $change; NOTIFY x, 'a'; NOTIFY x, 'b'; NOTIFY x, 'a'; COMMIT") x 2 ], 'a, b, a, b');
hears('savepoints', $n1, "BEGIN; $change; NOTIFY x, 'a'; SAVEPOINT s; NOTIFY x, 'b'; NOTIFY x, 'a'; SAVEPOINT t; NOTIFY x, 'c'; RELEASE t; ROLLBACK TO s; NOTIFY x, 'd'; COMMIT", 'a, d');
hears('ROLLBACK', $n1, "BEGIN; $change; NOTIFY x, 'a'; ROLLBACK", '');
hears('nothing changed', $n1, [ "NOTIFY x, 'a'", "SELECT pg_notify('x', 'b')", "BEGIN; SELECT v FROM c; NOTIFY x, 'c'; COMMIT" ], 'a, b, c');
hears('off', $n1, "SET paxos.notify = off; BEGIN; $change; NOTIFY x, 'a'; SET LOCAL paxos.notify = on; NOTIFY x, 'b'; SELECT quiet('c'); COMMIT", 'b', 'a, b, c');
hears('in the order of the log', $n1, [ map { "BEGIN; $change; NOTIFY x, '$_'; COMMIT" } 1 .. 30 ], join(', ', 1 .. 30));

# ---- privileges, and what is seen of it --------------------------------------------------------------
$_->sql('REVOKE EXECUTE ON FUNCTION pg_notify FROM PUBLIC') for @n;
$n1->fails("SET ROLE clerk; SELECT pg_notify('x', '')", '42501', qr/permission denied for function pg_notify/, 'a privilege that was taken away is missed');
$n1->fails("SET ROLE clerk; SELECT paxos.pg_notify('x', '')", '42501', qr/permission denied for function pg_notify/, 'in the other function too');
$_->sql('GRANT EXECUTE ON FUNCTION pg_notify TO PUBLIC') for @n;
$n1->sql("CREATE VIEW speaks AS SELECT pg_notify('x', 'view') IS NULL AS silent");
like($n1->sql("SELECT pg_get_viewdef('speaks')"), qr/[( ]pg_notify\(/, 'a view keeps the name that was written');
hears('a view', $n1, "BEGIN; $change; SELECT * FROM speaks; COMMIT", 'view');
$n1->fails("SELECT pg_notify('', 'a')", '22023', qr/channel name cannot be empty/, "PostgreSQL's own errors");
$n1->fails("SELECT pg_notify('x', repeat('a', 8000))", '22023', qr/payload string too long/, 'and limits');

# ---- much of it ------------------------------------------------------------------------------------
my $long = 'y' x 7999;
hears('the longest payload, and a row that takes almost a command', $n1,
	[ 'CREATE TABLE large (id int PRIMARY KEY, t text) USING paxos', "BEGIN; INSERT INTO large SELECT 1, repeat(md5('a'), 32500); SELECT pg_notify('x', repeat('y', 7999)); COMMIT" ], $long);
hears('more than a command can carry', $n2, "BEGIN; $change; SELECT count(pg_notify('x', repeat('z', 100) || g)) FROM generate_series(1, 15000) g; COMMIT",
	join(', ', map { 'z' x 100 . $_ } 1 .. 15000));
hears('beside rows that come in parts', $n1, "BEGIN; INSERT INTO large SELECT g, repeat(md5(g::text), 100) FROM generate_series(2, 500) g; NOTIFY x, 'large'; COMMIT", 'large');
is($c->same_everywhere("SELECT count(*), sum(length(t)) FROM large", 'rows'), '500|' . (32 * 32500 + 499 * 3200), 'all rows');

# ---- a statement that is repeated -------------------------------------------------------------------
my $applied = $n1->sql('SELECT applied FROM paxos.status');
my $s = $n1->session;
$s->query('SET paxos.read_consistency = local; SET paxos.row_locks = local');    # or it would wait, and not conflict
$n1->held_back(sub {
	$n2->sql('SET paxos.notify = off; INSERT INTO job VALUES (3)');
	$s->ask('INSERT INTO job SELECT max(id) + 1 FROM job RETURNING id');
	$n1->await_commands($applied, 2);
});
is($s->answer, 4, 'it was carried out again');
last_word($n1);
is(heard_on($_), $_ == $n2 ? 'job 3, job 4' : 'job 4', "and is heard once: node $_->{number}") for @n;

# ---- a session that is gone when its slot comes ---------------------------------------------------------
$applied = $n1->sql('SELECT applied FROM paxos.status');
$n1->held_back(sub {
	$s->ask("BEGIN; $change; NOTIFY x, 'orphan'; COMMIT");
	$n1->await_commands($applied);
	$n1->sql("SELECT pg_terminate_backend($s->{pid})");
	$n1->poll_sql("SELECT NOT EXISTS (SELECT FROM pg_stat_activity WHERE pid = $s->{pid})");
});
$n1->sql('SELECT paxos_barrier()');
$n1->poll_sql('SELECT NOT EXISTS (SELECT FROM paxos.notification)');
last_word($n1);
is(heard_on($_), 'orphan', "is heard all the same: node $_->{number}") for @n;

# ---- nobody waits ------------------------------------------------------------------------------------
# A session on node 3 holds the lock of NOTIFY for as long as it waits for a standby.
$n3->sql('CREATE TABLE here (id int)');
$n3->conf("synchronous_standby_names = 'nobody'");
$n3->reload;
$n3->poll_sql('SHOW synchronous_standby_names', 'nobody');
my $dead = $n3->session;
$dead->ask("SET synchronous_commit = on; BEGIN; INSERT INTO here VALUES (1); NOTIFY x, 'dead'; COMMIT");
$n3->poll_sql("SELECT wait_event = 'SyncRep' FROM pg_stat_activity WHERE pid = $dead->{pid}");
# What two transactions say alike waits together then.
$n1->sql("BEGIN; UPDATE c SET v = 100 + $_ WHERE id = 2; NOTIFY x, '" . $_ % 2 . "'; COMMIT") for 1 .. 5;
is($n3->sql_after_barrier('SELECT v FROM c WHERE id = 2'), 105, 'a NOTIFY that hangs does not keep the node from applying');
$n3->poll_sql("SELECT wait_event_type = 'Lock' FROM pg_stat_activity WHERE backend_type = 'paxos notifier'");
$n3->conf("synchronous_standby_names = ''");
$n3->reload;
is($dead->answer, '', 'it ends');
last_word($n1);
is(heard_on($_), ($_ == $n3 ? 'dead, ' : '') . '1, 0, 1, 0, 1', "and all is heard: node $_->{number}") for @n;

# ---- processes that end --------------------------------------------------------------------------------
my $notifier = $n3->worker_pid('notifier');
kill 'TERM', $notifier;
$n3->poll_sql("SELECT count(*) = 0 FROM pg_stat_activity WHERE pid = $notifier");
hears('the notifier ended', $n1, "BEGIN; $change; NOTIFY x, 'a'; COMMIT", 'a');
$ear{ $n3->id }->close;
$n3->kill9;
$n1->sql("BEGIN; $change; NOTIFY x, 'missed'; COMMIT");
$n3->start;
$n3->poll_sql('SELECT learner_running FROM paxos.status');
$c->await_equal;
$n3->poll_sql('SELECT NOT EXISTS (SELECT FROM paxos.notification)');
listen_on($n3);
last_word($n1);
is(heard_on($_), $_ == $n3 ? '' : 'missed', "a node that was killed: node $_->{number}") for @n;
hears('it hears again', $n1, "BEGIN; $change; NOTIFY x, 'a'; COMMIT", 'a');
is(join(' ', map { $_->sql('SELECT count(*) FROM paxos.notification') } @n), '0 0 0', 'nothing is left');
$_->close for values %ear;
$c->await_equal;
done_testing;
