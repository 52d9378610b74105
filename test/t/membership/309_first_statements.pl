# A server takes sessions before its workers have read who the node is and what its members speak.  A statement of that
# moment waits, and then does what it does at any other: it neither takes the node for one without a cluster, nor the
# members for old ones (paxos_require_started() in src/base/require.c).
#
# A lock that outlives the restart draws the moment out.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(
	nodes => 4,
	conf => 'max_prepared_transactions = 1',
	prepare => sub { my ($n) = @_; $n->conf('paxos.witness = on') if $n->id == 4 });
$c->await_followers;
my ($node, $other, undef, $witness) = $c->nodes;
$other->sql("CREATE TABLE $_ USING paxos")
  for 'altered (id int PRIMARY KEY)', 'counted (id serial PRIMARY KEY)', 'parent (id int PRIMARY KEY, n int)',
  'child (id int PRIMARY KEY, parent int REFERENCES parent)';
$other->sql("INSERT INTO parent VALUES (1, 0); SELECT paxos_kv_put('read', '1')");
$node->sql_after_barrier('CREATE SEQUENCE own');

sub hold_start
{
	my ($n) = @_;
	$n->sql("BEGIN; LOCK TABLE paxos.node IN ACCESS EXCLUSIVE MODE; PREPARE TRANSACTION 'held'");
	$n->restart;
	return;
}

# Returns when the statement waits, or has ended without.
my $begun = 0;
sub begin
{
	my ($n, $sql) = @_;
	my $name = 'first' . ++$begun;
	my $h = $n->start_sql($sql, name => $name);
	my $waits = "SELECT wait_event_type IN ('Extension', 'Lock') FROM pg_stat_activity WHERE application_name = '$name'";
	PaxosCluster::poll("$sql waits or ends", sub { !$n->running_sql($h) || $n->sql($waits) eq 't' });
	return $h;
}

# What it is, the statement, what that answers, and what is true on another node afterwards.
my @statements = (
	[ 'a definition in a block', 'BEGIN; ALTER TABLE altered ADD n int; COMMIT', '', 'SELECT count(n) = 0 FROM altered' ],
	[ 'setval()', "SELECT setval('counted_id_seq', 100000)", 100_000, "SELECT nextval('counted_id_seq') > 100000" ],
	[ 'a schema', "SET paxos.ddl = 'all'; CREATE SCHEMA room", '', "SELECT to_regnamespace('room') IS NOT NULL" ],
	[ 'a sequence', "SET paxos.ddl = 'all'; CREATE SEQUENCE ticket", '', "SELECT to_regclass('ticket') IS NOT NULL" ],
	[ 'a keyed write that others refer to', q{SELECT applied FROM paxos_update_if('parent', '{"id": 1}', '{"n": 1}', '{"n": 0}')}, 't', 'SELECT n = 1 FROM parent' ],
	[ 'a session', 'SELECT paxos_session_open() IS NOT NULL', 't' ],
	[ 'a lock', "SELECT paxos_lock('first') IS NOT NULL", 't' ],
	[ 'recording', "SELECT paxos_record_changes('child', '1 day') > 0", 't' ],
	[ 'a read', "SELECT count(*) FROM paxos.kv WHERE key = 'late'", 1 ]);

$other->sql("SELECT paxos_transfer_leadership('$other->{number}')");
hold_start($node);
$other->sql("SELECT paxos_kv_put('late', '1'); CREATE TABLE late (id int PRIMARY KEY) USING paxos");

is($node->sql('SELECT state, protocol_version IS NULL FROM paxos.status'), 'starting|t', 'the status does not wait, and names no version');
is($node->sql("SELECT setval('own', 5); SET paxos.read_consistency = local; CREATE EXTENSION citext; SELECT count(*) FROM parent"), "5\n1", 'nor does what is of this node alone');
is($node->sql("SET paxos.ddl = 'all'; CREATE EXTENSION hstore", database => 'template1'), '', 'nor another database');
$node->fails("SET paxos.statement_timeout = '50ms'; $_->[1]", '55000', qr/workers have not started yet/, "$_->[0]: refused when the workers do not come")
  for @statements;

my @handles = map { begin($node, $_->[1]) } @statements;
$node->sql("COMMIT PREPARED 'held'");
for my $s (@statements)
{
	my ($what, undef, $answer, $elsewhere) = @$s;
	my $r = $node->finish_sql(shift @handles);
	is("$r->{out}$r->{err}", $answer, "$what: right when they have come");
	next if !$elsewhere;
	$other->sql_after_barrier('SELECT');
	is($other->try($elsewhere)->{out}, 't', '... and reaches the other nodes');
}

hold_start($witness);
is($witness->sql('SELECT state FROM paxos.status'), 'starting', 'a witness tells its status');
my $read = begin($witness, 'SELECT count(*) FROM paxos.kv');
$witness->sql("COMMIT PREPARED 'held'");
is($witness->finish_sql($read)->{message}, 'this node is a witness', 'and does not answer from its empty tables');

# ---- where no workers come, nobody waits for them ----
my $catalogs = "SET paxos.statement_timeout = '50ms'; SET paxos.read_consistency = linearizable; SELECT 'found ' || count(*) FROM pg_class WHERE relname = 'late'";
my $standby = $node->copy('s', sub {
	my ($copy) = @_;
	$copy->run('a standby', 'pg_basebackup', '-h', '127.0.0.1', '-p', $node->{port}, '-U', 'postgres', '-D', $copy->datadir, '-R', '-c', 'fast');
});
$standby->start;
is($standby->try($catalogs)->{out}, 'found 1', 'a physical standby reads its catalogs');
$standby->fails("SET paxos.read_consistency = linearizable; SELECT * FROM parent", '55000', qr/workers have not started yet/, '... and says what it lacks for a fresh read');
$standby->stop;

$node->stop;
like(scalar qx(echo "$catalogs" | '$PaxosCluster::BINDIR/postgres' --single -D '${\ $node->datadir }' postgres 2>&1), qr/"found 1"/, 'single-user mode reads its catalogs');
done_testing;
