# A replicated server of the previous release is upgraded node by node, under writers in the root and in a further database.  It has
# prepared transactions, the settings that 1.5 has removed, and writes that are only in the journals of the first node to be upgraded.
#
# It guards these rules:
#	the removed settings stay defined (init.c)
#	a large PREPARE locks whole tables until all members run 1.5 (prepared/apply.c)
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use PaxosServer;
use PaxosUpgrade qw(store start_tpcb await_commits crash_with_journal check_upgraded);
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or die "PAXOS_PREVIOUS_BINDIR is not set (run scripts/test)\n";
my @removed = map { "paxos.$_" } 'transparent_reads = on', 'advisory_lock_upgrade = on', 'notify_always = on', 'table_locks = cluster';
my $c = PaxosCluster->new(nodes => 3, builds => [ ($previous) x 3 ],
	conf => join "\n", 'paxos.max_databases = 1', 'max_prepared_transactions = 5', 'paxos.refuse_superusers = on', @removed);
my ($n1, undef, $n3) = $c->nodes;
my @root = (database => 'postgres');
$_->poll_sql('SELECT protocol_version FROM paxos.status', $PaxosCluster::PROTOCOL - 1) for $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_server()', 'CREATE DATABASE app', 'CREATE TABLE journaled (mark text)';
await_databases('app', $c->nodes);
$c->load_table;
my $root_load = $c->start_load(statement => 'INSERT INTO load_rows SELECT $1::int, $2::int FROM pg_sleep(0.05) RETURNING true');

$c->{database} = 'app';
store($c, $PaxosCluster::PROTOCOL - 1);

# ---- the removed settings ----
$n1->sql("ALTER ROLE clerk SET $_; ALTER DATABASE app SET $_") for @removed;
$n1->sql('CREATE FUNCTION f() RETURNS int LANGUAGE plpgsql ' . join(' ', map { "SET $_" } @removed) . q{ AS 'BEGIN RETURN 1; END'});
my $contents = $n1->sql($c->{contents} = <<"END" . $c->{contents});
SELECT proconfig FROM pg_proc WHERE proname = 'f';
SELECT setconfig FROM pg_db_role_setting WHERE setrole = 0 AND setdatabase = (SELECT oid FROM pg_database WHERE datname = 'app');
END
is(scalar(() = $contents =~ /paxos\.\w+=/g), 3 * @removed, 'a role, a database and a function have the removed settings');

# ---- prepared transactions ----

# The transaction changes all rows of a new table but the one with the id 0.
sub prepare
{
	my ($node, $name, $rows, @in) = @_;
	$node->sql("CREATE TABLE $name (id int PRIMARY KEY, n int); INSERT INTO $name SELECT generate_series(0, $rows), 0", @in);
	$node->sql("BEGIN; UPDATE $name SET n = 1 WHERE id > 0; PREPARE TRANSACTION '$name'", @in);
	return;
}

sub is_locked
{
	my ($name, $id, $when, @in) = @_;
	my @states = map { $_->try("SET lock_timeout = '100ms'; UPDATE $name SET n = 9 WHERE id = $id", @in)->{sqlstate} } $c->nodes;
	return is("@states", '55P03 55P03 55P03', "$when: $name locks row $id on all nodes");
}

sub commits
{
	my ($node, $name, $rows, @in) = @_;
	$node->sql("COMMIT PREPARED '$name'; UPDATE $name SET n = n + 1 WHERE id <= 1", @in);
	my @sums = map { $_->sql("SELECT sum(n) FROM $name", @in) } $c->nodes;
	return is_deeply(\@sums, [ ($rows + 2) x 3 ], "node $node->{number} commits $name, which frees its rows");
}

# More than 4,096 keys.
my $LARGE = 5000;
prepare($n1, 'in_root', 1, @root);
prepare($n3, 'small', 1);
prepare($n3, 'large', $LARGE);

# ---- node by node ----
my $load = start_tpcb($c);

sub await_writers
{
	local $c->{database} = 'postgres';
	await_databases('app', $c->alive);
	await_commits($c, $_) for $load, $root_load;
	return;
}

sub is_whole
{
	my ($node, $when) = @_;
	await_writers();
	is($node->sql($c->{contents}), $contents, "$when: the node has what the release has stored");
	my $call = $node->try('SELECT f()', user => 'clerk');
	is($call->{out} . $call->{err}, 1, "$when: a role logs in and calls a function, without a warning");
	is_locked('in_root', 1, $when, @root);
	is_locked('small', 1, $when);
	is_locked('large', 0, $when);
	return;
}

# In the order of paxosctl.
sub update_scripts
{
	my ($node, $when) = @_;
	is_whole($node, "$when, old script");
	$node->sql('ALTER EXTENSION paxos_ext UPDATE', database => $_) for 'app', 'postgres';
	is_whole($node, "$when, new script");
	return;
}

await_writers();
$n3->stop;
my ($crashed, $leader, $check_journaled) = crash_with_journal($c, 'postgres', 'app');
$crashed->run_build(undef);
$_->start for $crashed, $n3;
await_writers();
$check_journaled->($n3);
$leader->start;
update_scripts($crashed, 'first node');

prepare($crashed, 'of_new', $LARGE);
is_locked('of_new', 0, 'beside the previous release');
commits($n3, 'of_new', $LARGE);
prepare($crashed, 'midway', $LARGE);

$leader->restart_with(undef);
update_scripts($leader, 'second node');
$n3->restart_with(undef);
update_scripts($n3, 'last node');

# ---- afterwards ----
$n3->poll_sql('SELECT protocol_version FROM paxos.status', $PaxosCluster::PROTOCOL);
my $attempts = $n3->sql('SELECT attempts FROM paxos.snapshot_progress');
$n3->sql('SELECT paxos_resync()');
PaxosSchema::await_snapshot($n3, $attempts);
is_whole($n3, 'after a snapshot');
is_locked('midway', 0, 'after a snapshot');
is($n3->sql(q{SELECT string_agg(gid, ' ' ORDER BY gid) FROM pg_prepared_xacts}), 'in_root large midway small', 'the prepared transactions are listed');
commits($n3, 'in_root', 1, @root);
commits($n1, 'small', 1);
commits($n1, 'large', $LARGE);
commits($n3, 'midway', $LARGE);

my $root_records = $c->finish_load($root_load);
check_upgraded($c, 'further database', $contents, $c->finish_load($load));
$c->{database} = 'postgres';
$c->check_inserts($root_records, 'root');
is(join('', map { $_->log_since(0) =~ /^.*configuration parameter.*$/mg } $c->nodes), '', 'no server has logged a complaint about a setting');
done_testing;
