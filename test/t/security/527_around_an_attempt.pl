# An autocommit statement is certified before its commit, and retried in a subtransaction (src/commit/writeset/repeat.c).
# Users' functions can also run before that subtransaction and after it.  Their changes must be replicated and
# checked, and the apply worker must not wait for them.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
$c->await_leader;
my $n = $c->node(1);
$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
$n->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY) USING paxos', 'CREATE TABLE parent (id int PRIMARY KEY) USING paxos',
  'CREATE TABLE child (id int PRIMARY KEY REFERENCES parent DEFERRABLE) USING paxos',
  'GRANT SELECT, INSERT, UPDATE ON t, child TO app';

my $app = $n->session(user => 'app');
is($app->query(<<'END'), '', 'the role needs only temporary objects');
CREATE FUNCTION pg_temp.run(command text) RETURNS int LANGUAGE plpgsql AS 'BEGIN EXECUTE command; RETURN 0; END';
CREATE FUNCTION pg_temp.put(id int) RETURNS int LANGUAGE sql AS 'INSERT INTO t VALUES (id) RETURNING 0';
CREATE FUNCTION pg_temp.put_while_planning(id int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN pg_temp.put(id); END';
CREATE TEMP TABLE later (command text);
CREATE FUNCTION pg_temp.fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN EXECUTE new.command; RETURN NULL; END';
CREATE CONSTRAINT TRIGGER fire AFTER INSERT ON later INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION pg_temp.fire();
CREATE FUNCTION pg_temp.defer(command text) RETURNS int LANGUAGE sql
AS 'SET CONSTRAINTS ALL DEFERRED; INSERT INTO later VALUES (command) RETURNING 0';
CREATE TEMP TABLE ruled (id int, command text);
CREATE RULE two AS ON INSERT TO ruled DO INSTEAD (SELECT pg_temp.put(new.id); SELECT pg_temp.run(new.command))
END

sub rows_everywhere
{
	my ($from, $to, $name) = @_;
	is($_->sql_after_barrier("SELECT count(*) FROM t WHERE id BETWEEN $from AND $to"), $to - $from + 1,
		"$name: node " . $_->id . ' has all rows')
	  for $c->nodes;
}

# Each of these inserts a row, and leaves a query to be run when its plan has ended.
my @ways = (
	[ 'a cursor WITH HOLD', sub { "INSERT INTO t SELECT $_[0] + pg_temp.run(\$a\$DECLARE c$_[0] CURSOR WITH HOLD FOR $_[1]\$a\$)" } ],
	[ 'a trigger that is deferred again', sub { "INSERT INTO t SELECT $_[0] + pg_temp.defer(\$a\$SELECT pg_temp.defer(\$b\$$_[1]\$b\$)\$a\$)" } ],
	[ 'a rule under EXPLAIN', sub { "EXPLAIN ANALYZE INSERT INTO ruled VALUES ($_[0], \$a\$$_[1]\$a\$)" } ],
	[
		'a rule under EXPLAIN EXECUTE',
		sub { "PREPARE p$_[0] AS INSERT INTO ruled VALUES ($_[0], \$a\$$_[1]\$a\$); EXPLAIN ANALYZE EXECUTE p$_[0]" }
	]);

my $holder = $n->session;
$_->query('SET paxos.advisory_locks = local') for $holder, $app;
my $id = 0;
for (@ways)
{
	my ($name, $statement) = @$_;
	$id += 10;
	unlike($app->query($statement->($id, "SELECT pg_temp.put($id + 1)")), qr/ERROR/, "$name writes");
	rows_everywhere($id, $id + 1, $name);

	$holder->query('SELECT pg_advisory_lock(1)');
	$app->ask($statement->($id + 2, 'SELECT pg_advisory_xact_lock(1)'));
	$n->poll_sql("SELECT wait_event = 'advisory' FROM pg_stat_activity WHERE pid = $app->{pid}");
	is($n->try("SET paxos.statement_timeout = '20s'; INSERT INTO t VALUES ($id + 3)")->{err},
		'', "$name: others write while it waits");
	$holder->query('SELECT pg_advisory_unlock(1)');
	unlike($app->answer, qr/ERROR/, "$name: and then it commits");
}

like($app->query(q{INSERT INTO t SELECT 50 + pg_temp.defer('SET CONSTRAINTS ALL DEFERRED; INSERT INTO child VALUES (1)')}),
	qr/ERROR:  23503/, 'a foreign key that is deferred again is checked in time');
is($n->sql_after_barrier('SELECT count(*) FROM child'), 0, 'and no row violates it');

# This error makes a statement run again, as a conflict does.
$app->query(<<'END');
CREATE FUNCTION pg_temp.outside_of_attempt() RETURNS int LANGUAGE plpgsql AS $$
BEGIN
	PERFORM FROM t;
	PERFORM pg_export_snapshot();
	RETURN 0;
END $$
END
unlike($app->query('SELECT pg_temp.put_while_planning(60), pg_temp.outside_of_attempt(), pg_temp.put(61)'),
	qr/ERROR/, 'a function writes while the statement is planned');
rows_everywhere(60, 61, 'while planning');

# A keyed operation would release the table's lock, and wait for the apply worker, which waits for the row.
$app->query('PREPARE keyed(int) AS INSERT INTO t VALUES ($1)');
like($app->query('EXECUTE keyed(80 + pg_temp.put(80))'), qr/ERROR:  23505/, 'a single-row statement sees what its argument wrote');
is($n->sql_after_barrier('SELECT count(*) FROM t WHERE id = 80'), 0, 'and both are rolled back');

done_testing;
