# Prepared transactions, ordinary ones, keyed operations and DDL meet on a few rows, on all nodes: no update is lost, no
# child is an orphan, and no node fails to apply.
use strict;
use warnings;
use PaxosCluster;
use POSIX ();
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "max_prepared_transactions = 4\ndeadlock_timeout = '100ms'\n");
$c->node(1)->sql(<<'SQL');
CREATE TABLE counter (id int PRIMARY KEY, n int NOT NULL DEFAULT 0) USING paxos;
CREATE TABLE receipt (id uuid PRIMARY KEY DEFAULT gen_random_uuid()) USING paxos;
CREATE TABLE parent (id int PRIMARY KEY) USING paxos;
CREATE TABLE child (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), parent int REFERENCES parent ON DELETE CASCADE) USING paxos;
INSERT INTO counter SELECT generate_series(1, 4);
SQL

my $count = 'UPDATE counter SET n = n + 1 WHERE id = :id; INSERT INTO receipt DEFAULT VALUES';
my $adopt = 'INSERT INTO child (parent) SELECT id FROM parent WHERE id = :id FOR KEY SHARE';
my $remove = 'DELETE FROM parent WHERE id = :id';
sub in_two_phases { my ($sql, $end) = @_; return "BEGIN; $sql; PREPARE TRANSACTION 'g :node :client_id'; $end PREPARED 'g :node :client_id'" }
my @scripts = (
	(map { (in_two_phases($_, 'COMMIT'), "BEGIN; $_; COMMIT") } $count, $adopt, $remove),
	in_two_phases($count, 'ROLLBACK'),
	in_two_phases("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; SELECT sum(n) FROM counter; $count", 'COMMIT'),
	'UPDATE counter SET n = n + 0 WHERE id = :id',
	'INSERT INTO parent VALUES (:id) ON CONFLICT DO NOTHING',
	'ALTER TABLE counter ALTER n SET DEFAULT :id');
my @files = map { $c->node(1)->write_script("\\set id random(1, 4)\n$_;\n") . '.in' } @scripts;

sub start_pgbench
{
	my ($node) = @_;
	my $pid = fork // die "fork: $!\n";
	return $pid if $pid;
	open STDOUT, '>', "$node->{dir}/pgbench.out" or POSIX::_exit(126);
	open STDERR, '>&', \*STDOUT or POSIX::_exit(126);
	exec "$PaxosCluster::BINDIR/pgbench", qw(-n -c 3 -t 60 --max-tries 1000 -D), 'node=' . $node->id, (map { ('-f', $_) } @files), $node->conninfo
	  or POSIX::_exit(127);
}

for my $locks ('local', 'cluster-wide')
{
	$c->node(1)->sql('SELECT paxos_replicate_database()') if $locks ne 'local';
	$c->await_equal;
	my %pids = map { $_->id => start_pgbench($_) } $c->nodes;
	for my $node ($c->nodes)
	{
		PaxosCluster::poll('pgbench ends', sub { waitpid($pids{ $node->id }, POSIX::WNOHANG()) });
		is($?, 0, "$locks locks: only errors that can be retried") or diag(grep { /error/i } split /^/, PaxosCluster::Node::slurp("$node->{dir}/pgbench.out"));
	}
	is($c->same_everywhere(<<'SQL', 'the nodes agree'), 't|0|0', "$locks locks: all is consistent");
SELECT (SELECT sum(n) FROM counter) = (SELECT nullif(count(*), 0) FROM receipt),
       (SELECT count(*) FROM child WHERE parent NOT IN (TABLE parent)), (SELECT count(*) FROM pg_prepared_xacts)
SQL
}
done_testing();
