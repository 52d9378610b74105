# What bench/reads measures; see there.
use strict;
use warnings;
use Bench qw(quantile);
use List::Util qw(max min shuffle sum0);
use PaxosCluster;

my $ROUNDS = $ENV{ROUNDS} // 5;
my $SECONDS = $ENV{SECONDS_EACH} // 3;
my $CLIENTS = $ENV{CLIENTS} // 24;
my $TABLES = $ENV{TABLES} // 4;
my $ROWS = $ENV{ROWS} // 100_000;
my @MODES = (
	{ name => 'local', consistency => 'local', leases => 'off' },
	{ name => 'read leases', consistency => 'linearizable', leases => 'on' },
	{ name => 'read index', consistency => 'linearizable', leases => 'off' });
my @wanted = @ARGV ? @ARGV : qw(point_select read_write pause);
/^(?:point_select|read_write|pause)$/ or die "no part is called $_\n" for @wanted;

STDOUT->autoflush(1);
local $SIG{INT} = sub { exit 130 };

my $c = PaxosCluster->new(nodes => 3, fsync => 1, impatient => 1, conf => "shared_buffers = 512MB\nmax_wal_size = 8GB\ncheckpoint_timeout = 1h\n");
$c->node(1)->sql('SELECT paxos_replicate_database()');

# Runs sysbench on each of the nodes at once.  Returns what they print.
sub sysbench
{
	my ($workload, $command, $seconds, @nodes) = @_;
	my @running;
	for my $node (@nodes)
	{
		open my $output, '-|', 'sysbench', "oltp_$workload", qw(--db-driver=pgsql --pgsql-host=127.0.0.1 --pgsql-user=postgres --pgsql-db=postgres),
		  "--pgsql-port=$node->{port}", "--tables=$TABLES", "--table-size=$ROWS", '--rand-type=uniform', "--time=$seconds",
		  '--rand-seed=' . (1 + int rand 1e9), '--threads=' . ($command eq 'run' ? max(1, int($CLIENTS / @nodes)) : 1), $command
		  or die "sysbench: $!\n";
		push @running, $output;
	}
	my $said = '';
	for my $output (@running)
	{
		$said .= join '', <$output>;
		close $output or die "sysbench has failed:\n$said\n";
	}
	return $said;
}

# Every connection between nodes has a proposer at one end.
sub messages
{
	my $proposers = join '|', map { $_->worker_pid('proposer') } $c->nodes;
	open my $output, '-|', qw(ss -tinpHO) or die "ss: $!\n";
	my @sockets = grep { /pid=(?:$proposers),/ } <$output>;
	close $output or die "ss has failed\n";
	return sum0(map { /\bdata_segs_(?:in|out):(\d+)/g } @sockets);
}

sub set_leases
{
	my ($setting) = @_;
	for my $node ($c->nodes)
	{
		$node->sql("ALTER SYSTEM SET paxos.lease_reads = $setting");
		$node->reload;
		$node->poll_sql('SHOW paxos.lease_reads', $setting);
	}
	return;
}

# During the warm-up, the leases of the previous turn are returned.
sub turn
{
	my ($workload, $mode) = @_;
	set_leases($mode->{leases});
	local $ENV{PGOPTIONS} = "-c paxos.read_consistency=$mode->{consistency}";
	sysbench($workload, 'run', 1, $c->nodes);
	my $before = messages();
	my $said = sysbench($workload, 'run', $SECONDS, $c->nodes);
	my $sent = messages() - $before;
	$c->await_equal;
	return { tps => sum0($said =~ /transactions: +\d+ +\(([\d.]+) per sec/g), messages => $sent / sum0($said =~ /transactions: +(\d+)/g) };
}

sub compare
{
	my ($workload) = @_;
	my %turns;
	for (1 .. $ROUNDS)
	{
		push @{ $turns{ $_->{name} } }, turn($workload, $_) for shuffle @MODES;
	}
	for my $name (map { $_->{name} } @MODES)
	{
		my @own = @{ $turns{$name} };
		my @ratios = map { $own[$_]{tps} / $turns{local}[$_]{tps} } 0 .. $#own;
		printf "| oltp_%s | %s | %.0f | %.2f | %.2f to %.2f | %.2f |\n", $workload, $name, quantile(0.5, map { $_->{tps} } @own),
		  quantile(0.5, @ratios), min(@ratios), max(@ratios), quantile(0.5, map { $_->{messages} } @own);
	}
	return;
}

sub write_ms
{
	my ($writer) = @_;
	my $began = PaxosCluster::now();
	my $error = $writer->query('UPDATE counter SET n = n + 1 WHERE id = 1');
	die "$error\n" if $error ne '';
	return 1000 * (PaxosCluster::now() - $began);
}

# The leader is the only writer, so the victim has no other role.
sub pause_ms
{
	my $leader = $c->await_followers;
	my $victim = $c->node($leader->id % 3 + 1);
	my ($writer, $reader) = map { $_->session } $leader, $victim;
	PaxosCluster::poll('the victim holds a lease', sub {
		my $before = $reader->query('SELECT lease_reads FROM paxos.stats');
		for (1 .. 20)
		{
			write_ms($writer);
			$reader->query('SELECT n FROM counter');
		}
		return $reader->query('SELECT lease_reads FROM paxos.stats') >= $before + 15;
	});
	kill 'KILL', $victim->pids;
	my $longest = 0;
	my $until = PaxosCluster::now() + 2;
	$longest = max($longest, write_ms($writer)) while PaxosCluster::now() < $until;
	$victim->kill9;
	$victim->start;
	$c->await_equal;
	return $longest;
}

if (my @workloads = grep { $_ ne 'pause' } @wanted)
{
	local $ENV{PGOPTIONS} = '-c paxos.statement_timeout=10min';
	sysbench('read_write', 'prepare', 0, $c->await_followers);
	$c->await_equal;
	$_->sql('VACUUM ANALYZE; CHECKPOINT') for $c->nodes;
	print "$TABLES tables of $ROWS rows, $CLIENTS clients\n\n| workload | reads | per second | ratio | range | messages per transaction |\n",
	  "| --- | --- | ---: | ---: | --- | ---: |\n";
	compare($_) for @workloads;
}
if (grep { $_ eq 'pause' } @wanted)
{
	set_leases('on');
	$c->await_followers->sql('CREATE TABLE counter (id int PRIMARY KEY, n int); INSERT INTO counter VALUES (1, 0)');
	my @pauses = map { pause_ms() } 1 .. $ROUNDS;
	printf "\n| killed | longest pause of writes, ms | range |\n| --- | ---: | --- |\n| a follower that holds a read lease | %.0f | %.0f to %.0f |\n",
	  quantile(0.5, @pauses), min(@pauses), max(@pauses);
}
