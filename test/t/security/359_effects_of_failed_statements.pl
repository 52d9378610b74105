# A statement that is canceled, waits or cannot succeed costs other roles nothing (src/log/net/login.c, src/features/keyed/plan.c,
# src/entry/hooks/dispatch.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, database => 'shop');
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$_->sql('CREATE ROLE app LOGIN; ALTER DATABASE shop OWNER TO app; CREATE SCHEMA s AUTHORIZATION app') for $n1, $n2;

# ---- the connections that a statement has opened ----

# Does the called backend exit while it waits for the blocker?  On a slow machine it may not get that far in time.
sub exits_while_waiting
{
	my ($node, $blocker, $sql) = @_;
	for my $try (1 .. 5)
	{
		my $holder = $node->session(%app);
		my $from = $node->log_size;
		$holder->query("BEGIN; $blocker" =~ s/\#/$try/r);
		$n1->try("SET paxos.ddl = 'all'; SET statement_timeout = 500;\n$sql" =~ s/\#/$try/r, %app);
		$node->poll_sql(q{SELECT count(*) = 0 FROM pg_stat_activity WHERE application_name ^@ 'paxos_ext ' AND state = 'active'});
		$holder->close;
		return 1 if $node->log_since($from) =~ /FATAL: +connection to client lost\n.*CONTEXT: +while inserting index tuple/;
	}
	return 0;
}

ok(exits_while_waiting($n2, 'CREATE TYPE s.x# AS (a int)', 'CREATE TYPE s.x# AS (a int)'), 'a canceled advance check leaves no backend waiting');

# ---- an INSERT with more rows than can be locked singly ----

$n1->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos', 'INSERT INTO t VALUES (0, 0)', 'GRANT INSERT ON t TO app';
$c->await_equal;
my ($first, $second) = map { $_->session(%app) } $n1, $n2;
$second->query('PREPARE large AS INSERT INTO t VALUES ' . join(', ', map { "($_, 0)" } 1 .. 4200) . '; EXPLAIN EXECUTE large');
$first->query('BEGIN; INSERT INTO t VALUES (4200, 0)');
$second->ask('EXECUTE large');
$n2->poll_sql("SELECT paxos_is_blocked($second->{pid})");
is($n1->try(q{SET lock_timeout = '10s'; BEGIN; UPDATE t SET n = 1 WHERE id = 0; COMMIT})->{err},
	'', 'a large INSERT that waits for a key does not block the writers of other rows');
is($first->query('ROLLBACK') . $second->answer, '', '... and succeeds');
$n1->sql('CREATE TABLE stamped (id int PRIMARY KEY, at bigint DEFAULT paxos_position()) USING paxos; GRANT INSERT ON stamped TO app');
is($first->query('INSERT INTO stamped (id) VALUES ' . join(', ', map { "($_)" } 1 .. 4200)), '', 'so does one that needs positions');
$_->close for $first, $second;

# ---- statements that need the database for themselves ----

my $workers = q{SELECT string_agg(pid::text, ' ' ORDER BY pid) FROM pg_stat_activity WHERE backend_type IN ('paxos proposer', 'paxos learner')};
my $before = $n1->sql($workers);
$n1->fails('CREATE DATABASE copy TEMPLATE shop', '42501', qr/permission denied/, 'the owner needs CREATEDB for a copy', %app);
$n1->fails('DO $$ BEGIN DROP DATABASE shop; END $$', '25001', qr/from a function/, 'a function cannot drop the database', %app);
$n1->fails('DROP DATABASE shop', '55006', qr/currently open/, 'nor can a session that is connected to it', %app);
is($n1->sql($workers), $before, 'none has ended the workers');

my $named = $n1->session(%app);
$named->query(q{SET application_name = 'paxos node'});
my $copy = $n1->start_sql('CREATE DATABASE copy TEMPLATE shop', database => 'postgres');
is($n1->finish_sql($copy)->{sqlstate}, '55006', 'a session with the name of a node is not ended as one');
done_testing;
