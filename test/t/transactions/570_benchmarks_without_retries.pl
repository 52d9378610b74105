# pgbench's TPC-B and sysbench's oltp_read_write, with clients on all nodes of a replicated
# database.  Neither retries: no transaction may fail with 40001, and no change may be lost.
use strict;
use warnings;
use FindBin;
use lib "$FindBin::Bin/../../software";
use List::Util qw(sum0);
use PaxosCluster;
use Program qw(start ends);
use Test::More;

my $CLIENTS = 2;          # on each node
my $TRANSACTIONS = 60;    # of each client

my $c = PaxosCluster->new(nodes => 3, conf => "log_line_prefix = '%m [%p] %e %q%a '\ndeadlock_timeout = 100ms");
my $first = $c->node(1);
$first->sql('SELECT paxos_replicate_database()');
$c->await_equal;

# Runs a command for each of the nodes at once, and returns what they print.
sub run_on
{
	my ($name, $command, @nodes) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my @ended = map { [ ends($_) ] } map { start($_, $command->($_)) } @nodes;
	my $output = join "\n", map { $_->[1] } @ended;
	is(scalar(grep { !$_->[0] } @ended), 0, $name) or diag($output);
	return $output;
}

# At scale 1, every transaction updates the same branch.
my $pgbench = "$PaxosCluster::BINDIR/pgbench";
run_on('pgbench initializes', sub { ($pgbench, '-i', $_[0]->conninfo) }, $first);
my $total = 3 * $CLIENTS * $TRANSACTIONS;
my $output = run_on('TPC-B runs', sub { ($pgbench, '-n', '-c', $CLIENTS, '-t', $TRANSACTIONS, $_[0]->conninfo) }, $c->nodes);
is(sum0($output =~ /actually processed: (\d+)/g), $total, '... and every transaction commits') or diag($output);
my ($rows, $delta, @balances) = split /\|/, $c->same_everywhere(
	'SELECT count(*), sum(delta), (SELECT sum(abalance) FROM pgbench_accounts), (SELECT sum(tbalance) FROM pgbench_tellers),
		(SELECT sum(bbalance) FROM pgbench_branches) FROM pgbench_history', 'the nodes are equal');
is($rows, $total, 'the history has a row for each transaction');
is("@balances", "$delta $delta $delta", 'accounts, tellers and branches have the sum of the history');

# A transaction updates two random rows, and deletes and inserts a third.  On one server, too, that
# can end in a deadlock, or in a duplicate key: a DELETE that has waited does not see the row that
# was inserted meanwhile.  sysbench runs such a transaction again; the server log shows the causes.
sub sysbench
{
	my ($node, @arguments) = @_;
	return ('sysbench', 'oltp_read_write', '--db-driver=pgsql', '--pgsql-host=127.0.0.1', "--pgsql-port=$node->{port}",
		'--pgsql-user=postgres', '--pgsql-db=postgres', '--table-size=200', '--range-size=10', '--rand-type=uniform',
		"--rand-seed=$node->{number}", "--threads=$CLIENTS", '--time=0', '--events=' . $CLIENTS * $TRANSACTIONS, @arguments);
}
run_on('sysbench prepares', sub { sysbench($_[0], 'prepare') }, $first);
$output = run_on('oltp_read_write runs', sub { sysbench($_[0], 'run') }, $c->nodes);
is(sum0($output =~ /transactions: +(\d+)/g), $total, '... and every transaction commits') or diag($output);
is($c->same_everywhere('SELECT count(*), sum(id) FROM sbtest1', 'the nodes are equal'), '200|20100', 'every row is there once');

# Without the DELETE, each transaction adds exactly 1 to the sum of k.
my $before = $first->sql('SELECT sum(k) FROM sbtest1');
run_on('it runs without deletes', sub { sysbench($_[0], '--delete-inserts=0', '--table-size=20', 'run') }, $c->nodes);
is($c->same_everywhere('SELECT sum(k) FROM sbtest1', 'the nodes are equal'), $before + $total, 'no increment is lost');

my @errors = map { $_->log_since(0) =~ /\] (\w{5} .*ERROR: .*)/g } $c->nodes;
is(join("\n", grep { !/^(?:40P01|23505) / } @errors), '', 'no transaction has failed with 40001, or in another way than on one server');
note(scalar(@errors) . ' deadlocks and duplicate keys');

done_testing();
