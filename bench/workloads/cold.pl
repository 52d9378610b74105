# What bench/cold measures; see there.
use strict;
use warnings;
use Bench qw(quantile rate_of start_pgbench synchronous_postgres);
use List::Util qw(max min shuffle sum0);
use PaxosCluster;
use PaxosColdDisk;

my $ROUNDS = $ENV{ROUNDS} // 3;
my $SECONDS = $ENV{SECONDS_EACH} // 2;
my $CLIENTS = $ENV{CLIENTS} // 16;
my $READ_MS = $ENV{READ_MS} // 20;
my $ROWS = $ENV{ROWS} // 8000;
my $WORK = $ENV{PAXOS_WORK};
my $UPDATE = 'UPDATE account SET balance = balance + 1 WHERE id = :id;';
my %SCRIPTS = (autocommit => $UPDATE, transactions => "BEGIN;\n$UPDATE\nCOMMIT;");
my %COLD = (table => ['account'], 'table and index' => [qw(account account_pkey)]);

my $conf = "shared_buffers = 8MB\nautovacuum = off\nmax_wal_size = 8GB\ncheckpoint_timeout = 1h\n";
STDOUT->autoflush(1);
local $SIG{INT} = sub { exit 130 };

# ---- systems -------------------------------------------------------------------------------

# The index is large, too, but the disk is slow for it only where the result says so.
sub fill
{
	my ($node) = @_;
	$node->sql(<<"END");
CREATE TABLE account (id int, balance int, note text, PRIMARY KEY (id) INCLUDE (note) WITH (fillfactor = 10)) WITH (fillfactor = 10);
INSERT INTO account SELECT i, 0, repeat('x', 500) FROM generate_series(1, $ROWS) i;
END
	return;
}

sub move_to_disks
{
	my ($system, @servers) = @_;
	$system->{settle}->();
	for my $server (@servers)
	{
		my %files = map { $_ => [ PaxosColdDisk::files_of($server, @{ $COLD{$_} }) ] } keys %COLD;
		$server->stop;
		push @{ $system->{disks} }, { disk => PaxosColdDisk->start($server, library => "$WORK/cold_disk.so"), files => \%files };
	}
	$system->{settle}->();
	return $system;
}

sub postgres
{
	my ($c, $primary, @standbys) = synchronous_postgres(2, $conf);
	my $settle = sub {
		my $lsn = $primary->sql('SELECT pg_current_wal_flush_lsn()');
		$_->poll_sql("SELECT pg_last_wal_replay_lsn() >= '$lsn'") for @standbys;
	};
	fill($primary);
	return move_to_disks({ name => 'PostgreSQL', cluster => $c, settle => $settle, at => sub { $primary } }, $primary, @standbys);
}

sub cluster
{
	my ($name, $build) = @_;
	my $c = PaxosCluster->new(nodes => 3, fsync => 1, impatient => 1, conf => $conf, $build ? (builds => [ ($build) x 3 ]) : ());
	my $settle = sub { $c->await_followers; $c->await_equal };
	my $at = sub { $_[0] eq 'leader' ? $c->await_leader : $c->nodes };
	local $ENV{PGOPTIONS} = '-c paxos.statement_timeout=10min';
	$c->node(1)->sql('SELECT paxos_replicate_database()');
	fill($c->await_followers);
	return move_to_disks({ name => $name, cluster => $c, settle => $settle, at => $at }, $c->nodes);
}

# ---- measuring -----------------------------------------------------------------------------

# Returns the transactions per second, and the rate of a client on the slowest node relative to one on the fastest.
sub turn
{
	my ($run, $script, $cold) = @_;
	my $system = $run->{system};
	my @nodes = $system->{at}->($run->{where});
	my @clients = map { int(($CLIENTS + $_) / @nodes) } 0 .. $#nodes;
	$_->{disk}->slow($READ_MS, @{ $_->{files}{$cold} }) for @{ $system->{disks} };
	my @running = map { start_pgbench($nodes[$_], qw(--max-tries=0 -T), $SECONDS, '-c', $clients[$_], '-f', "$WORK/$script.sql") } 0 .. $#nodes;
	my @rates = map { rate_of($_) } @running;
	my @each = map { $rates[$_] / $clients[$_] } 0 .. $#nodes;
	$_->{disk}->slow(0) for @{ $system->{disks} };
	$system->{settle}->();
	return { tps => sum0(@rates), fairness => min(@each) / max(@each) };
}

sub with_range { my (@values) = @_; return sprintf '%.2f (%.2f to %.2f)', quantile(0.5, @values), min(@values), max(@values); }

sub compare
{
	my ($systems, $script, $cold, @places) = @_;
	my ($baseline, @others) = @$systems;
	my @runs = ({ system => $baseline, where => 'primary' });
	for my $system (@others)
	{
		push @runs, map { { system => $system, where => $_ } } @places;
	}
	for (1 .. $ROUNDS)
	{
		push @{ $_->{turns} }, turn($_, $script, $cold) for shuffle @runs;
	}
	for my $run (@runs)
	{
		my @turns = @{ $run->{turns} };
		printf "| %s | %s | %s | %s | %.0f | %s | %s |\n", $script, $cold, $run->{system}{name}, $run->{where}, quantile(0.5, map { $_->{tps} } @turns),
		  $run == $runs[0] ? '' : with_range(map { $turns[$_]{tps} / $runs[0]{turns}[$_]{tps} } 0 .. $#turns),
		  $run->{where} eq 'spread' ? with_range(map { $_->{fairness} } @turns) : '';
	}
	return;
}

for my $name (keys %SCRIPTS)
{
	open my $file, '>', "$WORK/$name.sql" or die "$name.sql: $!\n";
	print {$file} "\\set id random(1, $ROWS)\n$SCRIPTS{$name}\n";
	close $file or die "$name.sql: $!\n";
}
my @systems = (postgres(), cluster('paxos_ext'), map { cluster(s{.*/}{}r, readlink) } glob "$WORK/builds/*");

print "$CLIENTS clients, reads of $READ_MS ms\n\n",
  "| updates | on the disk | system | at | per second | ratio | slowest node to fastest |\n",
  "| --- | --- | --- | --- | ---: | --- | --- |\n";
compare(\@systems, 'autocommit', $_, qw(leader spread)) for sort keys %COLD;
compare(\@systems, 'transactions', 'table', 'spread');
