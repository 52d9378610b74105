# What bench/databases measures; see there.
use strict;
use warnings;
use List::Util qw(max sum0);
use PaxosCluster;

my $DATABASES = $ENV{DATABASES} // 7;
my $ROUNDS = $ENV{ROUNDS} // 3;
my $SECONDS = $ENV{SECONDS_EACH} // 5;
my $CLIENTS = $ENV{CLIENTS} // 8;
my $IDLE_S = 3;

STDOUT->autoflush(1);
local $SIG{INT} = sub { exit 130 };

my $c = PaxosCluster->new(nodes => 3, fsync => 1, conf => "shared_buffers = 256MB\npaxos.max_databases = $DATABASES");
my $leader = $c->await_followers;
$leader->sql('SELECT paxos_replicate_server()');
{
	local $ENV{PGOPTIONS} = '-c paxos.statement_timeout=10min';
	$leader->run('pgbench -i', 'pgbench', qw(-i -I dtgp -s 4), $leader->conninfo);
}
$c->await_equal;
$_->sql('VACUUM ANALYZE; CHECKPOINT') for $c->nodes;

sub tps
{
	open my $output, '-|', "$PaxosCluster::BINDIR/pgbench", qw(-n -M prepared --max-tries=0 -T), $SECONDS, '-c', $CLIENTS, $leader->conninfo
	  or die "pgbench: $!\n";
	my ($tps) = map { /^tps = ([\d.]+)/ } <$output>;
	close $output or die "pgbench has failed\n";
	return $tps;
}

sub seconds_of
{
	my $began = PaxosCluster::now();
	$leader->sql($_[0]);
	return PaxosCluster::now() - $began;
}

# Percent of one processor.
sub idle_load
{
	my $used = sub { sum0 map { (split ' ', PaxosCluster::slurp_line("/proc/$_/schedstat"))[0] // 0 } map { $_->pids } $c->nodes };
	sleep 1;
	my $before = $used->();
	sleep $IDLE_S;
	return ($used->() - $before) / 1e7 / $IDLE_S;
}

my (@alone, @beside, @create, @drop, @idle);
for my $round (1 .. $ROUNDS)
{
	my $idle = idle_load();
	push @alone, tps();
	push @create, map { seconds_of("CREATE DATABASE d$_") } 1 .. $DATABASES;
	$leader->poll_sql('SELECT count(DISTINCT leader) FROM paxos.databases', 1);
	push @beside, tps();
	push @idle, (idle_load() - $idle) / $DATABASES;
	push @drop, map { seconds_of("DROP DATABASE d$_") } 1 .. $DATABASES;
}

my $shared_mb = sub { $leader->sql(q{SELECT setting FROM pg_settings WHERE name = 'shared_memory_size'}) };
my $with_places = $shared_mb->();
$leader->conf('paxos.max_databases = 0');
$leader->restart;

printf "CREATE DATABASE  %.2f s, at most %.2f s\n", PaxosCluster::median(@create), max(@create);
printf "DROP DATABASE    %.2f s, at most %.2f s\n", PaxosCluster::median(@drop), max(@drop);
printf "TPC-B            %.0f/s alone, %.0f/s beside %d idle databases: %.2f (rounds: %s)\n", PaxosCluster::median(@alone), PaxosCluster::median(@beside),
  $DATABASES, PaxosCluster::median(map { $beside[$_] / $alone[$_] } 0 .. $#alone), join ' ', map { sprintf '%.2f', $beside[$_] / $alone[$_] } 0 .. $#alone;
printf "each database    %.0f MB of shared memory, %.2f%% of a processor\n", ($with_places - $shared_mb->()) / $DATABASES, PaxosCluster::median(@idle);
