# Where a lone statement is not repeated, or is and somebody else has to be thought of: its client who
# does not read, the rest of the node, whoever cancels it, a node that has just come back.
# With paxos.row_locks = local, under which statements conflict instead of waiting.
#
# Fails without each of these:
#	a statement waits for what becomes of a set that it has left to the log (was_applied_without_us)
#	  ("a statement that made way"), also one that notifies (may_be_left) ("one that notifies")
#	who is cancelled by the learner is told 40001 (rename_error) ("told to try again")
#	only what this extension says of being overtaken is repeated (was_overtaken) ("and is called
#	  once")
#	rows are tried in the client's encoding before the verdict (try_encoding) ("a character that the
#	  client does not know")
#	who has a table's lock from before the attempt is planned again (in_the_way) ("in the way of ALTER TABLE")
#	attempts bear no query id (execute) ("pg_stat_statements counts it once")
#	a node that was started asks how far it is behind (catch_up_after_start) ("a node that has come
#	  back")
#	who waits for its client in its turn is ended (paxos_commit_hangs) ("half a message in its turn")
use strict;
use warnings;
use PaxosCluster;
use PaxosWire qw(parse bind_portal execute sync_point);
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.row_locks = local\nshared_preload_libraries = 'pg_stat_statements, paxos_ext'\n");
$c->await_leader;
my @n = $c->nodes;
$n[0]->sql($_) for (
	"CREATE TABLE item (id int PRIMARY KEY, k text UNIQUE, n int NOT NULL DEFAULT 0) USING paxos",
	"INSERT INTO item SELECT i, 'k' || i FROM generate_series(1, 4000) i",
	"CREATE SEQUENCE calls",
	"CREATE FUNCTION raises() RETURNS int LANGUAGE plpgsql AS 'BEGIN PERFORM nextval(''calls''); RAISE EXCEPTION ''mine'' USING ERRCODE = ''40001''; END'");
$c->await_equal;
my $w = PaxosWire->new($n[0]);
sub hears { my ($does, $expected, $name) = @_; my $said = join ' ', ref $does ? do { $w->say(@$does); $w->until_ready } : $w->simple($does); is($said, $expected, $name); }

# ---- errors that are believed -------------------------------------------------------

hears("UPDATE item SET n = raises() WHERE k = 'k1'", 'ERROR 40001 I', 'a function that raises 40001 means its client');
is($n[0]->sql("SELECT last_value FROM calls"), 1, 'and is called once');
hears("INSERT INTO item SELECT 1, 'new'", 'ERROR 23505 I', 'a duplicate key that is there');
hears("UPDATE item SET n = 1 / 0 WHERE k = 'k1'", 'ERROR 22012 I', 'a division by zero');

# A writing function of the extension is part of the attempt.
$n[0]->sql("CREATE FUNCTION puts() RETURNS text LANGUAGE plpgsql AS 'BEGIN PERFORM nextval(''calls''); PERFORM paxos_kv_put(''a'', ''1'') FROM item WHERE id = 1; RETURN ''put''; END'");
hears("SELECT puts()", 'row put SELECT 1 I', 'a function that calls one');
is($n[0]->sql("SELECT last_value FROM calls"), 2, 'it was called once');

# ---- sent already, and in the way of what comes before it ----

# It has changed more rows than the learner can compare with what it made way for.  It gives them back, and
# the log says what becomes of it: it has lost, or was in the way of something that had no effect.
my $leader = $c->await_followers;
my ($away) = grep { $_ != $leader } @n;
$leader->sql($_) for 'CREATE TABLE wide (id int PRIMARY KEY, n int) USING paxos', 'INSERT INTO wide SELECT i, 0 FROM generate_series(1, 300) i';
my $long = PaxosWire->new($away);
$long->simple('SET paxos.read_consistency = local');
$away->sql('SET paxos.read_consistency = linearizable; SELECT count(*) FROM wide');	# or it would not know yet, once it stands still, that it has missed nothing
for ([ 'n >= 0', 'has lost' ], [ 'n < 0', 'has not' ])
{
	my ($condition, $name) = @$_;
	$c->await_equal;
	$away->held_back(sub {
		$leader->sql("UPDATE wide SET n = n + 1000 WHERE id = 7 AND $condition");
		my $applied = $leader->sql('SELECT applied FROM paxos.status');
		$long->say(PaxosWire::message('Q', "UPDATE wide SET n = n + 1 WHERE n >= 0 RETURNING 1\0"));
		$leader->await_commands($applied);
	});
	is(join(' ', $long->until_ready), 'row 1 ' x 300 . 'UPDATE 300 I', "a statement that made way $name: its client sees the result");
}
is($c->same_everywhere('SELECT count(*), sum(n) FROM wide', 'its rows'), '300|1600', '... and it was done once');

# What it notifies of is heard by listeners on its own node all the same, once.
{
	my $listener = PaxosWire->new($away);
	$listener->simple('LISTEN wide');
	$c->await_equal;
	$away->held_back(sub {
		$leader->sql('UPDATE wide SET n = n + 1000 WHERE id = 7');
		my $applied = $leader->sql('SELECT applied FROM paxos.status');
		$long->say(PaxosWire::message('Q', "WITH u AS (UPDATE wide SET n = n + 1 WHERE n >= 0 RETURNING 1) SELECT pg_notify('wide', count(*)::text) FROM u\0"));
		$leader->await_commands($applied);
	});
	is(join(' ', $long->until_ready), 'row  SELECT 1 I', 'one that notifies: its client sees the result');
	my @heard;
	PaxosCluster::poll('a listener hears of it', sub { push @heard, grep { /^heard/ } $listener->simple('SELECT 1'); @heard > 0 });
	$away->sql("NOTIFY wide, 'last'");
	PaxosCluster::poll('and of the next', sub { push @heard, grep { /^heard/ } $listener->simple('SELECT 1'); $heard[-1] =~ /last/ });
	is(join(', ', @heard), 'heard wide,300, heard wide,last', 'a listener hears it once');
}

# ---- answers that are long, or not wanted -------------------------------------------

# Its client does not read: nobody else waits.
for (
	[ 'a long answer', 3000, 10000 ], [ 'a short one', 40, 10000 ])
{
	my ($name, $rows, $width) = @$_;
	my $slow = PaxosWire->new($n[0]);
	$slow->say(PaxosWire::message('Q', "UPDATE item SET n = n + 1 WHERE id + 0 <= $rows RETURNING repeat('x', $width)\0"));
	PaxosCluster::poll('it has begun to answer', sub { !$slow->is_silent });
	is($n[0]->try("SET statement_timeout = '60s'; UPDATE item SET n = n + 1 WHERE k = 'k3999'")->{sqlstate}, '00000', "$name that is not read: this node works on");
	is($n[1]->try("SET statement_timeout = '60s'; UPDATE item SET n = n + 1 WHERE k = 'k3999'")->{sqlstate}, '00000', '... and the others');
	my @said = $slow->until_ready;
	is(scalar(grep { length $_ == 4 + $width } @said) . " $said[-2] $said[-1]", "$rows UPDATE $rows I", '... and all of it comes');
}

$w->simple("SET client_encoding = 'LATIN1'");
hears("UPDATE item SET n = 1000 WHERE k = 'k5' RETURNING chr(8364)", 'ERROR 22P05 I', 'a character that the client does not know');
is($n[0]->sql_after_barrier("SELECT n FROM item WHERE id = 5"), 2, 'then nothing was done');
$w->simple("RESET client_encoding");

# Of the Sync that commits it comes one byte: the session has its turn, and the node waits.
my $half = PaxosWire->new($n[0]);
$half->say(parse("UPDATE item SET n = 77 WHERE k IN ('k6', 'k7') RETURNING 1"), bind_portal(), execute('', 1), 'S');
is(join(' ', $half->until_ready), 'row 1 suspended ERROR 40003 closed', 'half a message in its turn: the connection is ended');
is($n[0]->sql_after_barrier("SELECT count(*) FROM item WHERE n = 77"), 2, 'and what the cluster has decided is done');

# ON COMMIT actions come before the verdict.
$w->simple($_) for "SET paxos.local_writes = allow", "BEGIN", "CREATE TEMP TABLE parent (id int PRIMARY KEY) ON COMMIT DELETE ROWS", "CREATE TEMP TABLE child (id int REFERENCES parent)", "UPDATE item SET n = 88 WHERE k = 'k9'";
hears("COMMIT", 'ERROR 0A000 I', 'one that fails');
is($n[0]->sql_after_barrier("SELECT count(*) FROM item WHERE n = 88"), 0, 'rolls the transaction back');

# Statistics have the statement, not its attempts.
$n[0]->sql($_) for "CREATE EXTENSION pg_stat_statements", "SELECT pg_stat_statements_reset()";
$w->simple("UPDATE item SET n = n + 1 WHERE k IN ('k10', 'k11', 'k12')") for 1 .. 5;
is($n[0]->sql("SELECT sum(calls) || ' ' || sum(rows) || ' ' || (sum(total_exec_time) > 0) FROM pg_stat_statements WHERE query LIKE 'UPDATE item %'"), '5 15 true', 'pg_stat_statements counts it once');

# ---- ended by others ------------------------------------------------------------------

# A definition needs the table's lock, which the statement has had since it was planned.  Only the first run sleeps.
$n[0]->sql('CREATE SEQUENCE runs');
$w->say(PaxosWire::message('Q', "UPDATE item SET n = length(pg_sleep(300 * (nextval('runs') = 1)::int)::text) WHERE k = 'k8'\0"));
my $sleeps = "SELECT wait_event = 'PgSleep' FROM pg_stat_activity WHERE pid = $w->{pid}";
$n[0]->poll_sql($sleeps);
$n[1]->sql("ALTER TABLE item ADD COLUMN extra int");
is(join(' ', $w->until_ready), 'UPDATE 1 I', 'in the way of ALTER TABLE: planned and run again');
$w->say(PaxosWire::message('Q', "SELECT FROM item WHERE k = 'k8' AND length(pg_sleep(300 + 0 * id)::text) = 0\0"));
$n[0]->poll_sql($sleeps);
$n[1]->sql("ALTER TABLE item ADD COLUMN another int");
is(join(' ', $w->until_ready), 'ERROR 40001 I', 'a query in the way of it: told to try again');
$n[0]->poll_sql("SELECT count(*) = 1 FROM pg_attribute WHERE attrelid = 'item'::regclass AND attname = 'extra'");
$w->say(PaxosWire::message('Q', "UPDATE item SET n = length(pg_sleep(300)::text) WHERE k = 'k8'\0"));
$n[0]->poll_sql($sleeps);
PaxosCluster::poll('it hears', sub { $n[0]->sql("SELECT pg_cancel_backend($w->{pid})"); !$w->is_silent });	# at once, or the learner's signal is meant
is(join(' ', $w->until_ready), 'ERROR 57014 I', 'cancelled by a user');
$w->say(PaxosWire::message('Q', "UPDATE item SET n = length(pg_sleep(300)::text) WHERE k = 'k8'\0"));
$n[0]->poll_sql($sleeps);
$n[0]->sql("SELECT pg_terminate_backend($w->{pid})");
is(join(' ', $w->until_ready), 'ERROR 57P01 closed', 'terminated');

# A statement that is overtaken again and again, for it is slower than the other node: it has its time.
$w = PaxosWire->new($n[0]);
pipe(my $stop, my $stopper);
my $other = fork // die;
if ($other == 0)
{
	close $stopper;
	my $client = PaxosWire->new($n[1]);
	$client->simple("UPDATE item SET n = n + 1 WHERE k = 'k20'") until IO::Select->new($stop)->can_read(0);
	POSIX::_exit(0);
}
close $stop;
my $slow = "UPDATE item SET n = n + 1 WHERE k = 'k20' RETURNING pg_sleep(1)";
my $goes_on = $n[1]->sql("SELECT n FROM item WHERE k = 'k20'");
$n[0]->poll_sql("SELECT n > $goes_on + 5 FROM item WHERE k = 'k20'");
$w->simple("SET statement_timeout = '3s'");
hears($slow, 'ERROR 57014 I', 'until statement_timeout');
$w->simple($_) for "RESET statement_timeout", "SET paxos.statement_timeout = '3s'";
hears($slow, 'ERROR 40001 I', 'until paxos.statement_timeout');
syswrite $stopper, 'x';
waitpid $other, 0;

# ---- a node that has just come back ------------------------------------------------------

$n[2]->stop;
$n[0]->sql("INSERT INTO item SELECT i, 'late' || i FROM generate_series(5000 + 500 * $_, 5499 + 500 * $_) i") for 1 .. 10;
$n[0]->sql("INSERT INTO item VALUES (20000, 'last')");
$n[2]->start;
is($n[2]->try("SET paxos.read_consistency = local; WITH u AS (UPDATE item SET n = n + 1 WHERE k = 'last' RETURNING n) SELECT n FROM u")->{out}, 1, 'a node that has come back sees what it has missed');


# ---- no cluster at hand ----------------------------------------------------------------

# Without a majority a function that has nothing to do with it goes on, and so in another database.
$c->await_equal;
$n[0]->sql("CREATE FUNCTION here() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 5; END'");
$n[0]->sql("CREATE TABLE own (id int PRIMARY KEY)");
$n[0]->sql("CREATE FUNCTION twice() RETURNS int LANGUAGE plpgsql AS 'BEGIN INSERT INTO own VALUES (1), (1); RETURN 1; END'");
$n[0]->sql("CREATE DATABASE beside");
my $beside = PaxosWire->new($n[0], database => 'beside');
$beside->simple("CREATE FUNCTION here() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 5; END'");
is(join(' ', $beside->simple("SELECT here()")), 'row 5 SELECT 1 I', 'a function in another database');
$_->stop for @n;
$n[0]->start;
$w = PaxosWire->new($n[0]);
my $began = PaxosCluster::now();
hears("SELECT here()", 'row 5 SELECT 1 I', 'a function on a node that is alone');
hears("SELECT twice()", 'ERROR 23505 I', 'its error');
cmp_ok(PaxosCluster::now() - $began, '<', 60, 'neither waits for the others');
$_->start for @n[ 1, 2 ];

$c->await_leader;
$c->await_equal;
done_testing();
