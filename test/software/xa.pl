# Money moves between two clusters through pgJDBC's XAResource (Transfers.java), while nodes of both and the
# coordinator are killed and a node joins.  Recovery goes through other nodes than those that have prepared.
use strict;
use warnings;
use File::Basename qw(dirname);
use PaxosCluster;
use POSIX ();
use Test::More;

my $DRIVER = '/usr/share/java/postgresql.jar';
plan skip_all => 'pgJDBC is not installed' if !-e $DRIVER;

my @banks = map { PaxosCluster->new(nodes => 3, conf => "max_prepared_transactions = 20\n") } 1, 2;
$_->node(1)->sql(<<'SQL') for @banks;
SELECT paxos_replicate_database();
CREATE TABLE account (id int PRIMARY KEY, balance int NOT NULL);
CREATE TABLE transfer (id text PRIMARY KEY);
INSERT INTO account SELECT generate_series(1, 20), 1000;
SQL
my $dir = $banks[0]{dir};
system('javac', '-cp', $DRIVER, '-d', $dir, dirname(__FILE__) . '/Transfers.java') == 0 or die "javac failed\n";

my $coordinator;
END { kill 'KILL', $coordinator if $coordinator }

sub start_coordinator
{
	my ($mode, @nodes) = @_;
	$coordinator = fork // die "fork: $!\n";
	return if $coordinator;
	open STDOUT, '>', "$dir/coordinator.out" or POSIX::_exit(126);
	exec 'java', '-cp', "$DRIVER:$dir", 'Transfers', $mode, "$dir/decisions", map { $_->{port} } @nodes or POSIX::_exit(127);
}

sub coordinator_status
{
	PaxosCluster::poll('the coordinator ends', sub { waitpid($coordinator, POSIX::WNOHANG()) });
	undef $coordinator;
	return $?;
}

sub said { return -e "$dir/coordinator.out" ? PaxosCluster::Node::slurp("$dir/coordinator.out") : '' }
sub decisions { return -s "$dir/decisions" // 0 }

# A mode says where one of its threads stops for good.  The others are killed wherever they are.
my $round = 0;
for my $mode (qw(undecided decided half))
{
	my @used = map { $_->node($round % 3 + 1) } @banks;
	my @other = map { $_->node(($round + 1) % 3 + 1) } @banks;
	my $before = decisions();
	$round++;
	$_->await_followers for @banks;
	start_coordinator($mode, @used);
	PaxosCluster::poll('transfers', sub { decisions() > $before + 1000 && said() =~ /stopped/ });
	$_->kill9 for @used;
	kill 'KILL', $coordinator;
	coordinator_status();

	if ($mode eq 'decided')
	{
		$used[0]->start;
		$banks[0]->await_followers;
		$banks[0]->cut_logs(0, $banks[0]->alive);
		$other[0] = $banks[0]->add_newcomer('fourth', cut => 0);
	}
	start_coordinator('recover', @other);
	is(coordinator_status(), 0, "$mode: recovery through other nodes");
	like(said(), $mode eq 'undecided' ? qr/rolled back/ : qr/committed/, "$mode: has found branches");
	$_->start for grep { !$_->{running} } @used;

	my @states = map { [ split /\|/, $_->same_everywhere(<<'SQL', "$mode: the nodes agree") ] } @banks;
SELECT (SELECT sum(balance) FROM account), (SELECT count(*) FROM pg_prepared_xacts), string_agg(id, ',' ORDER BY id COLLATE "C") FROM transfer
SQL
	is($states[0][0] + $states[1][0], 40_000, "$mode: the total is unchanged");
	is($states[0][1] + $states[1][1], 0, "$mode: no branch is left");
	my $decided = join ',', sort split /\n/, PaxosCluster::Node::slurp("$dir/decisions");
	is($_->[2], $decided, "$mode: exactly the decided transfers have happened") for @states;
}
done_testing();
