# What bench/previous measures; see there.
use strict;
use warnings;
use Bench qw(quantile rate_of start_pgbench);
use List::Util qw(sum0);
use PaxosCluster;

my $ROUNDS = $ENV{ROUNDS} // 10;
my $SECONDS = $ENV{SECONDS_EACH} // 1;
my $ONLY = $ENV{ONLY} // '.';
my $WORK = $ENV{PAXOS_WORK};
my $ROWS = 100_000;
my $SCALE = 8;
my $TABLES = 25;

STDOUT->autoflush(1);
local $SIG{INT} = sub { exit 130 };

sub script
{
	my ($name, $statement) = @_;
	open my $file, '>', "$WORK/$name.sql" or die "$name.sql: $!\n";
	print {$file} "\\set k random(1, $ROWS)\n\\set v random(1, 1000000)\n$statement;\n";
	close $file or die "$name.sql: $!\n";
	return [ '-f', "$WORK/$name.sql" ];
}

sub cluster
{
	my ($build) = @_;
	my $c = PaxosCluster->new(nodes => 3, fsync => 1, impatient => 1, conf => "shared_buffers = 256MB\nmax_wal_size = 8GB\ncheckpoint_timeout = 1h\n",
		$build ? (builds => [ ($build) x 3 ]) : ());
	my $leader = $c->await_followers;
	local $ENV{PGOPTIONS} = '-c paxos.statement_timeout=10min';
	$leader->sql('CREATE TABLE item (k int PRIMARY KEY, state int NOT NULL, v int NOT NULL) USING paxos');
	$leader->sql("INSERT INTO item SELECT generate_series(1, $ROWS), 0, 0");
	$leader->run('pgbench -i', 'pgbench', '-i', '-s', $SCALE, $leader->conninfo);
	$c->await_equal;
	$_->sql('VACUUM ANALYZE; CHECKPOINT') for $c->nodes;
	return { cluster => $c, local => $leader };
}

# A replicated server, whose clients use a further database.
sub server
{
	my ($build) = @_;
	my $c = PaxosCluster->new(nodes => 3, fsync => 1, impatient => 1,
		conf => "shared_buffers = 256MB\nmax_wal_size = 8GB\ncheckpoint_timeout = 1h\npaxos.max_databases = 3\n", $build ? (builds => [ ($build) x 3 ]) : ());
	my $leader = $c->await_followers;
	local $ENV{PGOPTIONS} = '-c paxos.statement_timeout=10min';
	$leader->sql('SELECT paxos_replicate_server(); CREATE DATABASE shop; CREATE DATABASE pattern');
	$leader->sql(join('', map { "CREATE TABLE t$_ (id serial PRIMARY KEY, v text UNIQUE); INSERT INTO t$_ (v) SELECT generate_series(1, 20);" } 1 .. $TABLES),
		database => 'pattern');
	$c->{database} = 'shop';
	$leader->run('pgbench -i', 'pgbench', qw(-i -I dtgp -s), $SCALE / 2, $leader->conninfo);
	$c->await_equal;
	$_->sql('VACUUM ANALYZE; CHECKPOINT') for $c->nodes;
	return { cluster => $c };
}

sub seconds_of_copy
{
	my ($system) = @_;
	my $node = $system->{cluster}->node(1);
	my $began = PaxosCluster::now();
	$node->sql('CREATE DATABASE copy TEMPLATE pattern');
	my $seconds = PaxosCluster::now() - $began;
	$node->sql('DROP DATABASE copy');
	return $seconds;
}

sub nodes_at
{
	my ($system, $where) = @_;
	my $c = $system->{cluster};
	return $system->{local} if $where eq 'one node';
	return $c->nodes if $where eq 'three nodes';
	my $leader = $c->await_leader;
	return $where eq 'leader' ? $leader : $c->node($leader->id % 3 + 1);
}

sub processor_seconds
{
	my ($system) = @_;
	open my $output, '-|', "$WORK/spent", map { $_->postmaster_pid } $system->{cluster}->nodes or die "spent: $!\n";
	my ($seconds) = split ' ', <$output>;
	close $output or die "spent has failed\n";
	return $seconds;
}

sub turn
{
	my ($system, $script, $where, $clients) = @_;
	my @nodes = nodes_at($system, $where);
	my $before = processor_seconds($system);
	my @running = map { start_pgbench($_, qw(-M prepared -T), $SECONDS, '-c', $clients / @nodes, @$script) } @nodes;
	my $tps = sum0(map { rate_of($_) } @running);
	return { tps => $tps, seconds => processor_seconds($system) - $before };
}

sub microseconds_each
{
	my (@turns) = @_;
	return 1e6 * sum0(map { $_->{seconds} } @turns) / sum0(map { $_->{tps} * $SECONDS } @turns);
}

sub compare
{
	my ($systems, $name, $script, $where, $clients) = @_;
	my ($before, $now) = my @turns = ([], []);
	return if "$name $where" !~ /$ONLY/;
	for my $round (1 .. $ROUNDS)
	{
		push @{ $turns[$_] }, turn($systems->[$_], $script, $where, $clients) for $round % 2 ? (0, 1) : (1, 0);
	}
	my @ratios = map { $now->[$_]{tps} / $before->[$_]{tps} } 0 .. $ROUNDS - 1;
	my @rates = map { quantile(0.5, map { $_->{tps} } @$_) } @turns;
	printf "| %s | %s | %d | %.0f | %.0f | %.2f (%.2f to %.2f) | %.0f | %.0f |\n", $name, $where, $clients, @rates,
	  (map { quantile($_, @ratios) } 0.5, 0.25, 0.75), map { microseconds_each(@$_) } @turns;
	return;
}

my @writes = (
	[ 'paxos_cas()', script('cas', q{SELECT applied FROM paxos_cas('item', jsonb_build_object('k', :k::int), '{"state": 0}', jsonb_build_object('v', :v::int))}) ],
	[ 'UPDATE', script('update', 'UPDATE item SET v = :v WHERE k = :k AND state = 0') ]);
my ($previous) = map { readlink } glob "$WORK/builds/*";
my $make = $ENV{SERVER} ? \&server : \&cluster;
my @systems = ($make->($previous), $make->());

print "| workload | clients at | clients | per second before | now | ratio | processor µs each before | now |\n",
  "| --- | --- | ---: | ---: | ---: | --- | ---: | ---: |\n";
if ($ENV{SERVER})
{
	compare(\@systems, "further $_", [ '-b', $_, '--max-tries=0' ], 'three nodes', 6) for qw(tpcb-like select-only);
	my @seconds = ([], []);
	for my $round (1 .. $ROUNDS)
	{
		push @{ $seconds[$_] }, seconds_of_copy($systems[$_]) for $round % 2 ? (0, 1) : (1, 0);
	}
	my ($before, $now) = map { quantile(0.5, @$_) } @seconds;
	printf "\nA copy of a template with %d tables took %.2f s before, and takes %.2f s now: %.2f\n", $TABLES, $before, $now, $now / $before;
	exit;
}
for my $write (@writes)
{
	compare(\@systems, @$write, @$_) for [ leader => 1 ], [ follower => 1 ], [ 'three nodes' => 24 ];
}
compare(\@systems, "local $_", [ '-b', $_ ], 'one node', 8) for qw(tpcb-like select-only);
