# A table or sequence that becomes replicated or local loses no concurrent change of its privileges.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n, $m) = $c->nodes;
my %app = (user => 'app');
$_->sql('CREATE ROLE app LOGIN; CREATE ROLE guest LOGIN; GRANT CREATE ON SCHEMA public TO app') for $c->nodes;
$n->sql(<<'SQL', %app);
CREATE TABLE local_tree (id int PRIMARY KEY) PARTITION BY LIST (id);
CREATE TABLE tree (id int PRIMARY KEY) PARTITION BY LIST (id) USING paxos;
CREATE TABLE local_leaf (id int PRIMARY KEY);
CREATE TABLE leaf (id int PRIMARY KEY) USING paxos;
CREATE TABLE t (id int PRIMARY KEY) USING paxos;
CREATE TABLE pay (id serial PRIMARY KEY);
CREATE SEQUENCE s;
GRANT SELECT ON local_tree, s TO guest;
GRANT SELECT ON tree TO guest;
SQL
my ($session, $other) = map { $n->session(%app) } 1 .. 2;

sub is_readable
{
	my ($node, $relation) = @_;
	return $node->sql_after_barrier("SELECT has_table_privilege('guest', '$relation', 'SELECT')") eq 't';
}

for my $case (
	[
		'ALTER TABLE local_tree ATTACH PARTITION leaf DEFAULT',
		'REVOKE ALL ON local_tree FROM guest',
		'ALTER TABLE local_tree ENABLE ROW LEVEL SECURITY',
		'CREATE POLICY p ON local_tree',
		'CREATE INDEX ON local_tree (id)',
		'CREATE TABLE other PARTITION OF local_tree FOR VALUES IN (1)',
		'ALTER INDEX local_tree_pkey RENAME TO other',
		'DROP TABLE local_tree'
	],
	['ALTER SEQUENCE s OWNED BY t.id', 'REVOKE ALL ON s FROM guest'])
{
	my ($sql, @changes) = @$case;
	$c->await_equal;
	my $slot = $m->sql('SELECT applied FROM paxos.status');
	$n->held_back(
		sub {
			$session->ask($sql);
			$m->await_commands($slot, 1);
			like($n->try("SET lock_timeout = 100; $_", %app)->{sqlstate}, qr/^(?:40001|55P03)$/, "$_ cannot commit meanwhile") for @changes;
		});
	unlike($session->answer, qr/ERROR/, $sql);
}

$other->query('BEGIN; REVOKE ALL ON tree FROM guest');
$session->ask('ALTER TABLE tree ATTACH PARTITION local_leaf DEFAULT');
$n->poll_sql('SELECT count(*) > 0 FROM paxos.lock_waits');
is($other->query('COMMIT'), '', 'REVOKE commits while ATTACH waits');
unlike($session->answer, qr/ERROR/, 'the table becomes local');
ok(!is_readable($n, 'tree'), 'without that privilege');

$n->sql('SELECT paxos_replicate_new_objects()');
my $blocker = $n->hold_conversion('pay_id_seq', sub { $session->ask('ALTER TABLE pay SET ACCESS METHOD paxos') });
$m->sql_after_barrier("ALTER DEFAULT PRIVILEGES GRANT SELECT ON $_ TO guest", %app) for qw(TABLES SEQUENCES);
$blocker->query('ROLLBACK');
is($session->answer, '', 'default privileges change during a conversion');
ok(!is_readable($m, $_), "they do not apply to $_") for qw(pay pay_id_seq);

$m->sql('SET paxos.ddl = tables; ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO guest');
$n->sql('CREATE VIEW v AS SELECT 1; CREATE FUNCTION f() RETURNS int RETURN 1; GRANT ALL ON FUNCTION f TO app');
ok(!is_readable($m, 'v'), 'nor do the local default privileges of another node to a view');
my $version = q{SELECT xmin FROM pg_proc WHERE proname = 'f'};
my $unchanged = $m->sql($version);
my $before = $m->log_size;
$m->sql('SELECT paxos_resync()');
PaxosCluster::poll('the snapshot is loaded', sub { $m->log_since($before) =~ /loaded a snapshot/ });
ok(!is_readable($m, 'v'), 'a snapshot takes them back, although the view stays');
is($m->sql($version), $unchanged, 'and leaves an object with the same privileges alone');

is($n->try("CREATE TABLE IF NOT EXISTS t $_", user => 'guest')->{sqlstate}, '42501', 'IF NOT EXISTS needs CREATE')
  for '(id int)', 'PARTITION OF local_tree DEFAULT';
$_->close for $session, $other, $blocker;

done_testing;
