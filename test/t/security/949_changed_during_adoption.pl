# Replicated DDL and snapshots adopt a local object that has the definition of a new one.  Its owner cannot change it on
# that node while this happens (src/features/ddl/apply/adoption.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
my $ROLE = 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
$_->sql($ROLE) for $c->nodes;
$n2->sql(<<'END');
CREATE TABLE gate (closed bool) USING heap;
GRANT SELECT ON gate TO PUBLIC;
CREATE FUNCTION pause() RETURNS event_trigger SECURITY DEFINER LANGUAGE plpgsql AS $$
BEGIN
	WHILE pg_backend_pid() IN (SELECT pid FROM pg_stat_activity WHERE backend_type = 'paxos learner') AND EXISTS (SELECT FROM public.gate) LOOP
		PERFORM pg_sleep(0.01);
	END LOOP;
END$$;
CREATE EVENT TRIGGER pause ON ddl_command_start WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION pause();
ALTER EVENT TRIGGER pause ENABLE ALWAYS;
END

# These sessions must not wait for the apply worker.
local $ENV{PGOPTIONS} = '-c paxos.read_consistency=local -c paxos.report_read_only=off';

my $ENUM = q{CREATE TYPE %s AS ENUM ('a')};
my $DOMAIN = 'CREATE DOMAIN %s AS int CONSTRAINT positive CHECK (VALUE > 0)';
my $COMPOSITE = 'CREATE TYPE %s AS (a int)';
my $FUNCTION = 'CREATE OR REPLACE FUNCTION %s() RETURNS int RETURN';
my @cases = (
	[ $ENUM, q{ALTER TYPE %s ADD VALUE 'b'} ],
	[ $ENUM, 'ALTER TYPE %s RENAME TO %s_renamed' ],
	[ $ENUM, 'DROP TYPE %s' ],
	[ $DOMAIN, 'ALTER DOMAIN %s ADD CHECK (VALUE < 9)' ],
	[ $DOMAIN, 'ALTER DOMAIN %s DROP CONSTRAINT positive' ],
	[ $DOMAIN, 'ALTER DOMAIN %s SET DEFAULT 5' ],
	[ $COMPOSITE, 'ALTER TYPE %s ADD ATTRIBUTE b int' ],
	[ $COMPOSITE, 'ALTER TYPE %s RENAME ATTRIBUTE a TO b' ],
	[ "$FUNCTION 1", "$FUNCTION 2" ],
	[ "$FUNCTION 1", 'ALTER FUNCTION %s() SECURITY DEFINER' ],
	[ 'CREATE VIEW %s AS SELECT 1 AS a', 'ALTER VIEW %s SET (security_barrier)' ]);

sub named { my ($case, $name) = @_; return map { s/%s/$name/gr } @$case; }

for my $i (0 .. $#cases)
{
	my ($create, $change) = named($cases[$i], "early$i");
	my $session = $n2->session(%app);
	$session->query($create);
	$session->query("BEGIN; $change");
	$n1->sql("SET paxos.ddl = 'all'; $create", %app);
	$n2->sql('SELECT paxos_barrier()');
	isnt($session->query('COMMIT'), '', "an earlier transaction fails: $change");
}

for my $i (0 .. $#cases)
{
	my ($create, $change) = named($cases[$i], "late$i");
	my $session = $n2->session(%app);
	$session->query($create);
	$n2->sql('INSERT INTO gate VALUES (true)');
	$n1->sql("SET paxos.ddl = 'all'; BEGIN; $create; CREATE TABLE behind$i (a int) USING paxos; COMMIT", %app);
	$n2->poll_sql(q{SELECT wait_event = 'PgSleep' FROM pg_stat_activity WHERE backend_type = 'paxos learner'});
	$session->ask($change);
	$n2->poll_sql("SELECT wait_event_type = 'Lock' OR (state = 'idle' AND query LIKE \$\$$change%\$\$) FROM pg_stat_activity WHERE pid = $session->{pid}");
	$n2->sql('DELETE FROM gate');
	like($session->answer, qr/0A000|40001/, "a later statement fails: $change");
}

my $STRICT = 'CREATE DOMAIN %1$s AS int; ALTER DOMAIN %1$s ADD CONSTRAINT small CHECK (VALUE < 5) NOT VALID';
$n2->sql(sprintf($STRICT, 'stricter') . '; CREATE VIEW defaulted AS SELECT 1 AS a; ALTER VIEW defaulted ALTER a SET DEFAULT 2', %app);
$n1->fails("SET paxos.ddl = 'all'; $_", '55000', qr/blocks replication/, "a local object that has more is not adopted: $_", %app)
  for 'CREATE DOMAIN stricter AS int', 'CREATE VIEW defaulted AS SELECT 1 AS a';
$n1->sql("SET paxos.ddl = 'all'; CREATE DOMAIN lenient AS int; " . sprintf($STRICT, 'alike'), %app);

my $bulk = $n2->session;
$n2->sql(join(';', map { "CREATE FUNCTION many$_() RETURNS int RETURN 1" } 1 .. 300), %app);
$bulk->query('BEGIN; ' . join(';', map { "CREATE OR REPLACE FUNCTION many$_() RETURNS int RETURN 2" } 1 .. 300));
cmp_ok($n2->sql("SELECT count(*) FROM pg_locks WHERE pid = $bulk->{pid} AND mode = 'RowExclusiveLock'"), '<', 100, 'a transaction that changes many objects does not lock each');
$n2->sql('CREATE FUNCTION unrelated() RETURNS int RETURN 1');
$n1->sql(q{SET paxos.ddl = 'all'; CREATE FUNCTION unrelated() RETURNS int RETURN 1});
$n2->sql('SELECT paxos_barrier()');
is($bulk->query('SELECT 1'), 1, "it goes on if another role's object becomes replicated");
$n1->sql(q{SET paxos.ddl = 'all'; CREATE FUNCTION many300() RETURNS int RETURN 1}, %app);
$n2->sql('SELECT paxos_barrier()');
isnt($bulk->query('COMMIT'), '', 'and fails if one of them becomes replicated');

$n1->sql("SET paxos.ddl = 'all'; " . (named($cases[0], 'loaded'))[0], %app);
my $n3 = $c->add_server;
$n3->start;
$n3->create_extension;
$n3->sql($ROLE);
my ($create, $change) = named($cases[0], 'loaded');
my $session = $n3->session(%app);
$session->query($create);
$session->query("BEGIN; $change");
$n3->sql(sprintf($STRICT, $_), %app) for 'lenient', 'alike';
$n1->sql("SELECT paxos_add_member('" . $n3->member_conninfo . "', 'third')");
$n3->poll_sql(q{SELECT last_error LIKE '%lenient blocks replication%' FROM paxos.snapshot_progress});
$n3->sql('ALTER DOMAIN lenient DROP CONSTRAINT small', %app);
$n3->poll_sql(q{SELECT count(*) = 1 FROM pg_class WHERE relname = 'behind0'});
isnt($session->query('COMMIT'), '', 'a snapshot ends such a transaction, too');
is($n3->sql('SELECT enum_range(NULL::loaded)'), '{a}', 'the type is as on the other nodes');

done_testing();
