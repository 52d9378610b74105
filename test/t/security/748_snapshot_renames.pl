# The owner of local schemas gains nothing by renaming them while a snapshot is described or loaded
# (src/features/snapshot/schemas.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
my $LOCAL = 'SET paxos.ddl = tables; SET paxos.read_consistency = local;';
my $SWAP = "$LOCAL BEGIN; SET lock_timeout = 100; ALTER SCHEMA a RENAME TO c; ALTER SCHEMA b RENAME TO a; ALTER SCHEMA c RENAME TO b; COMMIT";
$n1->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
$_->sql("$LOCAL CREATE SCHEMA a; CREATE SCHEMA b", %app) for $n1, $n2;

# ---- on the source ----

$n1->sql('CREATE TABLE a.t (x int); GRANT SELECT ON a.t TO PUBLIC', %app);
$n1->sql('CREATE TABLE b.t (secret int)');
my $open = $n2->sql(q{SELECT format('SELECT applied FROM paxos.snapshot_open(%L, %s, %s)', cluster_id, protocol_speaks, node_id) FROM paxos.status});
my $peer = $n1->session;

$peer->query("BEGIN; $open");
$n1->sql($SWAP);
like($peer->query('SELECT schema, owner, grants FROM paxos.snapshot_parts() WHERE name = $$t$$'), qr/40001: schema "." was changed concurrently/,
	'the grants of one table are not sent with the name of another');
$peer->query('ROLLBACK');

$peer->query("BEGIN; $open; SELECT count(*) FROM paxos.snapshot_parts()");
$n1->sql("$SWAP; $SWAP; $SWAP");
like($peer->query('SELECT count(*) FROM paxos.snapshot_objects()'), qr/40001/, 'nor are objects described after a rename');
$peer->query('ROLLBACK');

$peer->query("BEGIN; $open; SELECT count(*) FROM paxos.snapshot_parts()");
$n1->sql("$SWAP; $SWAP");
like($peer->query('SELECT count(*) FROM paxos.snapshot_objects()'), qr/40001/, 'even if it has been undone');
$peer->query('ROLLBACK');

$peer->query("BEGIN; $open; SELECT count(*) FROM paxos.snapshot_parts()");
$n1->sql($_, %app) for 'GRANT USAGE ON SCHEMA information_schema TO app', 'ALTER SCHEMA information_schema OWNER TO postgres';
like($peer->query('SELECT count(*) FROM paxos.snapshot_objects()'), qr/^\d+$/, 'a GRANT or ALTER without effect does not disturb it');
$peer->close;
$c->stop_all;

# ---- on the receiver ----

my $DEFINER = q{RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'};

for my $case ([ 'a table', 'CREATE TABLE', "CREATE TABLE a.t (x int); CREATE FUNCTION f() $DEFINER" ],
	[ 'a replicated function', 'CREATE FUNCTION', "CREATE FUNCTION a.f() $DEFINER" ],
	[ 'the local function of a trigger', 'CREATE FUNCTION', "CREATE TABLE t (x int); $LOCAL CREATE FUNCTION a.f() $DEFINER; RESET ALL;"
		  . ' CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION a.f()' ])
{
	my ($name, $tag, $sql) = @$case;
	my $one = PaxosCluster->new(nodes => 1);
	my ($source) = $one->nodes;
	$source->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app; SELECT paxos_replicate_database()');
	$source->sql('GRANT CREATE ON SCHEMA public TO app');
	$source->sql("$LOCAL CREATE SCHEMA a; RESET ALL; $sql", %app);

	# The event trigger holds the receiver between CREATE and ALTER ... OWNER.
	my $node = $one->add_server;
	$node->start;
	$node->create_extension;
	$node->sql('CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app');
	$node->sql("CREATE SCHEMA a; CREATE SCHEMA b; CREATE FUNCTION b.f() $DEFINER", %app);
	$node->sql(<<"END");
CREATE SCHEMA gate; CREATE SEQUENCE gate.opened;
CREATE FUNCTION gate.wait() RETURNS event_trigger LANGUAGE plpgsql AS
	'BEGIN WHILE NOT (SELECT is_called FROM gate.opened) LOOP PERFORM pg_sleep(0.01); END LOOP; END';
CREATE EVENT TRIGGER gate ON ddl_command_end WHEN TAG IN ('$tag') EXECUTE FUNCTION gate.wait();
ALTER EVENT TRIGGER gate ENABLE ALWAYS;
END

	# A node that joins admits only superusers.
	my $owner = $node->session;
	$owner->query('SET paxos.closed = off; SET ROLE app');
	$source->sql("SELECT paxos_add_member('" . $node->member_conninfo . "', 'two')");
	$node->poll_sql(q{SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'}, 1);
	like($owner->query($SWAP), qr/55P03/, "$name: its schema cannot be renamed meanwhile");
	$owner->close;
	$node->sql(q{SET paxos.closed = off; SELECT nextval('gate.opened')});
	PaxosSchema::await_snapshot($node, 0);
	is($node->sql(q{SELECT string_agg(proowner::regrole::text, ' ') FROM pg_proc WHERE proname = 'f'}), 'app app', "$name: no function is left to the superuser");
	$one->stop_all;
}

done_testing;
