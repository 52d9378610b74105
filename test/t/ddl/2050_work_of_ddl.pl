# Work that DDL avoids: looking at all replicated objects (src/features/ddl/apply/dropped.c), trying a new object twice in a
# transaction (src/features/ddl/origin/object.c), and waiting for members that have caught up (src/features/ddl/origin/members.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "track_functions = all\nautovacuum = off");
$c->await_leader;
my ($node, $other) = $c->nodes;
$node->sql('SELECT paxos_replicate_database()');
$node->sql('CREATE TABLE account (id int PRIMARY KEY, a int, b int); CREATE TABLE used (id int PRIMARY KEY)');

# By how much the statement raises that counter of the table.
sub work
{
	my ($table, $counter, $sql) = @_;
	my $count = "SELECT $counter FROM pg_stat_xact_all_tables WHERE relid = '$table'::regclass;";
	my ($before, $after) = split /\n/, $node->sql("BEGIN; $count $sql; $count ROLLBACK");
	return $after - $before;
}

my @statements = ('ALTER TABLE account ADD c int', 'ALTER TABLE account DROP a', 'DROP TABLE account', 'DROP VIEW v1');
$node->sql('CREATE VIEW v1 AS TABLE used');
my %few = map { $_ => work('paxos.object', 'idx_scan', $_) } @statements;

# One check for each function, and nothing to wait for.
$c->await_equal;
$node->sql('BEGIN;' . join('', map { "CREATE FUNCTION f$_() RETURNS int RETURN 1;" } 1 .. 100) . 'COMMIT');
my $calls = sub { "(SELECT calls FROM pg_stat_user_functions WHERE funcname = '$_[0]')" };
$other->poll_sql('SELECT ' . $calls->('try_statement') . ' >= 100', 't', 30);
cmp_ok($other->sql('SELECT ' . $calls->('caught_up')), '<', 170, 'a member that has caught up is not asked to do so again');

# The member has confirmed the slot on a connection that ends before the next question.
$other->sql('SET paxos.ddl = tables; CREATE FUNCTION taken() RETURNS int RETURN 2');
my $session = $node->session;
$session->query('BEGIN; CREATE FUNCTION free() RETURNS int RETURN 1');
$other->sql(q{SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE application_name = 'paxos_ext check'});
like($session->query('CREATE FUNCTION taken() RETURNS int RETURN 1'), qr/local function public.taken\(\) blocks replication/,
	'a member that has closed the connection is asked on a new one');
$session->query('ROLLBACK');
$session->close;

for my $sql (@statements)
{
	cmp_ok($few{$sql}, '>', 0, "$sql searches the replicated objects");
	cmp_ok(work('paxos.object', 'idx_scan', $sql), '<=', $few{$sql} + 10, 'but not for each of them');
}
for my $create ('CREATE', 'CREATE OR REPLACE')
{
	is(work('pg_proc', 'n_tup_ins', "$create FUNCTION f() RETURNS int RETURN 1"), 2, "$create FUNCTION runs as a trial and as a step");
}
cmp_ok(work('pg_depend', 'idx_tup_fetch', q{COMMENT ON TABLE account IS 'c'}), '<', 100, 'a comment does not read the members of extensions');

# Objects that go although the command does not list them.
$node->sql($_) for 'CREATE STATISTICS s ON a, b FROM account', 'CREATE RULE r AS ON DELETE TO account DO INSTEAD NOTHING';
my $listed = q{SELECT count(*) FROM paxos.object WHERE classid IN ('pg_statistic_ext'::regclass, 'pg_rewrite'::regclass)};
$node->sql('ALTER TABLE account ALTER a TYPE bigint');
is($c->same_everywhere($listed, 'a statistics object is built again'), 2, 'and stays replicated');
$node->sql('ALTER TABLE account DROP b');
is($c->same_everywhere($listed, 'it goes with its column'), 1, 'and is forgotten');
$node->sql('BEGIN; DROP TABLE account; COMMIT');
is($c->same_everywhere($listed, 'a rule goes with its table'), 0, 'and is forgotten');

# The learner overrides the storage of that column in its relation cache (src/log/replicated/window.c).
$node->sql('INSERT INTO used SELECT generate_series(1, 3000)');
$other->poll_sql('SELECT max(length(keys)) > 30000 FROM paxos.window');
is($other->sql('SELECT count(pg_column_compression(keys)) FROM paxos.window'), 0, 'the keys of a write set are stored without compression');

done_testing();
