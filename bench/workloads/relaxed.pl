# What bench/relaxed measures; see there.
use strict;
use warnings;
use Bench qw(quantile);
use List::Util qw(max min shuffle sum0);
use PaxosCluster;

my $TURNS = $ENV{TURNS} // 7;
my $CLIENTS = $ENV{CLIENTS} // 12;
my $SCALE = $ENV{SCALE} // 10;
my $RTT_MS = $ENV{RTT_MS} // 10;
my $WARM_UP_S = 0.25;    # of each turn, while new sessions fill their caches
my $HOT_ROWS = 10;
my $ACCOUNTS = 100_000 * $SCALE;

my $dir = $ENV{PAXOS_WORK};
my $pgbench = "$PaxosCluster::BINDIR/pgbench";
STDOUT->autoflush(1);
local $SIG{INT} = sub { exit 130 };

sub script
{
	my ($name, @lines) = @_;
	open my $f, '>', "$dir/$name.sql" or die "$name.sql: $!\n";
	print $f map { "$_\n" } @lines;
	close $f or die "$name.sql: $!\n";
	return [ '-f', "$dir/$name.sql" ];
}

sub update_one_of
{
	my ($table, $key, $balance, $rows) = @_;
	return script($table, "\\set k random(1, $rows)", 'BEGIN;', "UPDATE $table SET $balance = $balance + 1 WHERE $key = :k;",
		"SELECT $balance FROM $table WHERE $key = :k;", 'COMMIT;');
}

my $tpcb = [ '-b', 'tpcb-like' ];
my $insert = script('insert', 'INSERT INTO entry (n) VALUES (:client_id);');
my $read = script('read', 'SELECT n FROM hot WHERE k = 1;');
my $hot = update_one_of('hot', 'k', 'n', $HOT_ROWS);
my $cold = update_one_of('pgbench_accounts', 'aid', 'abalance', $ACCOUNTS);

# ---- clusters ------------------------------------------------------------------------------

# The three variants that are compared, on two new clusters.  The first is the baseline.
sub variants
{
	my ($scale, %options) = @_;
	my ($relaxed, $default) = map { PaxosCluster->new(nodes => 3, fsync => 1, impatient => 1, conf => "shared_buffers = 512MB\n$_", %options) }
	  "paxos.row_locks = local\npaxos.sequences = interleaved", '';
	for my $c ($relaxed, $default)
	{
		my $leader = $c->await_followers;
		local $ENV{PGOPTIONS} = '-c paxos.ddl=database -c paxos.statement_timeout=10min';
		$leader->run('pgbench -i', 'pgbench', '-i', '-I', 'dtgp', '-s', $scale, $leader->conninfo);
		$leader->sql("CREATE TABLE entry (id bigserial PRIMARY KEY, n int);
			CREATE TABLE hot (k int PRIMARY KEY, n bigint);
			INSERT INTO hot SELECT generate_series(1, $HOT_ROWS), 0");
		$c->await_equal;
		$_->sql('VACUUM ANALYZE; CHECKPOINT') for $c->nodes;
	}
	return (
		{ name => 'relaxed', cluster => $relaxed, reads => 'local' },
		{ name => 'local reads', cluster => $default, reads => 'local' },
		{ name => 'defaults', cluster => $default, reads => 'linearizable' });
}

sub nodes_at
{
	my ($c, $where) = @_;
	my $leader = $c->await_leader;
	return $where eq 'leader' ? $leader : $where eq 'follower' ? $c->node($leader->id % 3 + 1) : $c->nodes;
}

# ---- measuring -----------------------------------------------------------------------------

# One turn.  Returns the transactions per second, and for each its latency in ms and its retries.
sub turn
{
	my ($variant, $script, $where, $clients) = @_;
	my @nodes = nodes_at($variant->{cluster}, $where);
	local $ENV{PGOPTIONS} = "-c paxos.read_consistency=$variant->{reads}";

	# pgbench cannot retry a transaction that fails while it prepares a statement, as one with a conflict can.
	my $protocol = @nodes > 1 ? 'extended' : 'prepared';
	my @running = map {
		open my $output, '-|', $pgbench, '-M', $protocol, qw(-n -T 1 --max-tries=0 -l), "--log-prefix=$dir/turn$_->{number}", @$script,
		  '-c', max(1, int($clients / @nodes)), $_->conninfo
		  or die "pgbench: $!\n";
		$output;
	} @nodes;
	for my $output (@running)
	{
		my @said = <$output>;
		close $output or die "pgbench has failed:\n", @said;
	}

	my (@done, @starts);
	for my $log (glob "$dir/turn*")
	{
		my @lines = map { [split] } split /\n/, PaxosCluster::Node::slurp($log);
		my @own = map { { ms => $_->[2] / 1000, end => $_->[4] + $_->[5] / 1e6, retries => $_->[6] } } grep { $_->[2] =~ /^\d+$/ } @lines;
		push @starts, min(map { $_->{end} - $_->{ms} / 1000 } @own) if @own;
		push @done, @own;
		unlink $log;
	}
	die "no transaction has committed\n" if !@done;

	# Throughput counts while all clients run.  The transactions that end later are often the slowest.
	my ($from, $to) = (max(@starts) + $WARM_UP_S, min(@starts) + 1);
	@done = grep { $_->{end} >= $from } @done;
	my $tps = grep({ $_->{end} < $to } @done) / ($to - $from);
	$variant->{cluster}->await_equal;
	return ($tps, @done);
}

sub heading
{
	my ($text) = @_;
	print "\n$text\n\n| workload | clients at | clients | settings | per second | ratio | quartiles | median ms | 99th percentile | retries each |\n",
	  "| --- | --- | ---: | --- | ---: | ---: | --- | ---: | ---: | ---: |\n";
	return;
}

sub compare
{
	my ($variants, $turns, $name, $script, $where, $clients) = @_;
	my (@tps, @done);
	for (1 .. $turns)
	{
		for my $v (shuffle 0 .. $#$variants)
		{
			my ($tps, @transactions) = turn($variants->[$v], $script, $where, $clients);
			push @{ $tps[$v] }, $tps;
			push @{ $done[$v] }, @transactions;
		}
	}
	for my $v (0 .. $#$variants)
	{
		my @ratios = map { $tps[$v][$_] / $tps[0][$_] } grep { $tps[0][$_] > 0 } 0 .. $turns - 1;
		my @ms = map { $_->{ms} } @{ $done[$v] };
		printf "| %s | %s | %d | %s | %.0f | %s | %.2f | %.2f | %.2f |\n", $name, $where, $clients, $variants->[$v]{name}, quantile(0.5, @{ $tps[$v] }),
		  $v ? sprintf('%.2f | %.2f to %.2f', map { quantile($_, @ratios) } 0.5, 0.25, 0.75) : '|',
		  quantile(0.5, @ms), quantile(0.99, @ms), sum0(map { $_->{retries} } @{ $done[$v] }) / @ms;
	}
	return;
}

# ---- the parts -----------------------------------------------------------------------------

my @near;
sub near { @near = variants($SCALE) if !@near; return \@near; }

my @parts = (
	'one-node' => sub {
		heading('All clients on one node');
		for my $where (qw(leader follower))
		{
			compare(near(), $TURNS, 'TPC-B', $tpcb, $where, $CLIENTS);
			compare(near(), $TURNS, 'INSERT with a serial key', $insert, $where, $CLIENTS);
		}
	},
	'three-nodes' => sub {
		heading('Clients on three nodes: a transaction updates and reads one row');
		compare(near(), $TURNS, "$HOT_ROWS rows", $hot, 'all', $CLIENTS);
		compare(near(), $TURNS, "$ACCOUNTS rows", $cold, 'all', $CLIENTS);
	},
	read => sub {
		heading('The round trip of a linearizable read');
		compare([ @{ near() }[ 1, 2 ] ], min($TURNS, 3), 'SELECT by key', $read, $_, 1) for qw(leader follower);
	},
	distance => sub {
		$_->{cluster}->stop_all for splice @near;
		my @far = variants(1, relay => 1);
		my @links = map { my $from = $_; map { "$from>$_=" . $RTT_MS / 2 . ',0' } grep { $_ != $from } 1 .. 3 } 1 .. 3;
		$_->{cluster}->relay_command("rules @links") for @far[ 0, 1 ];
		my $update = update_one_of('pgbench_accounts', 'aid', 'abalance', 100_000);
		heading("A round trip of $RTT_MS ms between the nodes");
		for ([ leader => 1 ], [ follower => 1 ], [ all => 3 ])
		{
			compare(\@far, 3, 'update and read one row', $update, @$_);
			compare(\@far, 3, 'INSERT with a serial key', $insert, @$_);
		}
	});

my %part = @parts;
my @wanted = @ARGV ? @ARGV : grep { !ref } @parts;
$part{$_} or die "no part is called $_\n" for @wanted;
$part{$_}->() for @wanted;
