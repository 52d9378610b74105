# What bench/join measures; see there.
use strict;
use warnings;
use File::Path qw(remove_tree);
use List::Util qw(max sum0);
use POSIX qw(_SC_CLK_TCK sysconf);
use PaxosCluster;
use Time::HiRes qw(usleep);

my @CASES = @ARGV ? @ARGV : qw(500MB 5GB);
my $LARGE_TABLES = 4;
my $ROWS_PER_MB = 3640;    # with their index
my $PAUSE_US = 50_000;

STDOUT->autoflush(1);
local $SIG{INT} = sub { exit 130 };

# Each script has a session of its own.
sub run
{
	my ($node, @scripts) = @_;
	for my $session (map { $node->start_sql($_) } @scripts)
	{
		my $result = $node->finish_sql($session, 3600);
		die "$result->{err}\n" if !$result->{ok};
	}
	return;
}

sub large_table
{
	my ($i, $rows) = @_;
	return "CREATE TABLE t$i AS SELECT id, (id % 1000)::int AS n, now() AS at, id || repeat('x', 200) AS note"
	  . " FROM (SELECT generate_series(1::bigint, $rows) AS id) g; ALTER TABLE t$i ADD PRIMARY KEY (id)";
}

# A session gets slower with each table that it has created.
sub small_table
{
	my ($i) = @_;
	return "CREATE TABLE t$i (id bigserial PRIMARY KEY, n int, note text);\n" . ($i % 200 ? '' : "\\connect\n");
}

# The number of tables, and the scripts that create them.
sub parse_case
{
	my ($case) = @_;
	my ($number, $unit) = $case =~ /^([\d.]+)(MB|GB|tables)$/ or die "not a size or a number of tables: $case\n";
	return ($number, join '', map { small_table($_) } 1 .. $number) if $unit eq 'tables';
	my $rows = int($number * ($unit eq 'GB' ? 1000 : 1) * $ROWS_PER_MB / $LARGE_TABLES);
	return ($LARGE_TABLES, map { large_table($_, $rows) } 1 .. $LARGE_TABLES);
}

# Of these servers, and of the programs that have been run.
sub processor_seconds
{
	my @nodes = @_;
	my @lines = grep { $_ } map { PaxosCluster::slurp_line("/proc/$_/stat") } map { $_->pids } @nodes;
	return sum0(map { (split ' ', s/.*\) //r)[ 11 .. 14 ] } @lines) / sysconf(_SC_CLK_TCK) + sum0((times)[ 2, 3 ]);
}

sub private_mb
{
	my ($pid) = @_;
	open my $status, '<', "/proc/$pid/status" or return 0;
	my ($kb) = map { /^RssAnon:\s+(\d+)/ } <$status>;
	close $status;
	return ($kb // 0) / 1024;
}

# Returns the elapsed time and the processor time.
sub measure
{
	my ($work, @nodes) = @_;
	my ($began, $used) = (PaxosCluster::now(), processor_seconds(@nodes));
	$work->();
	return (PaxosCluster::now() - $began, processor_seconds(@nodes) - $used);
}

sub dump_and_restore
{
	my ($source, $conf) = @_;
	my $plain = PaxosCluster->new(nodes => 1, form => 0, extension => 0, fsync => 1, conf => "${conf}shared_preload_libraries = ''\n");
	my $target = $plain->node(1);
	my $dump = "$target->{dir}/dump";
	$target->sql('DROP SCHEMA public');
	my @times = measure(
		sub {
			$source->run('dump', qw(pg_dump -j 2 -F d -Z 0 --no-sync -n public -f), $dump, '-d', $source->conninfo);
			$target->run('restore', qw(pg_restore -j 2 --no-table-access-method -d), $target->conninfo, $dump);
		},
		$source, $target);
	$plain->stop_all;
	remove_tree($target->{dir});
	return @times;
}

sub join_node
{
	my ($c, $source) = @_;
	my $node = $c->add_server;
	$node->start;
	$node->create_extension;
	my ($here, $there, $learner) = ($node->session, $source->session, $node->worker_pid('learner'));
	my ($loading, $sending, $sender) = (0, 0);
	my @times = measure(
		sub {
			$source->sql("SELECT paxos_add_member('" . $node->member_conninfo . "')");
			while ($there->query('SELECT count(*) FROM paxos.members WHERE voter') ne '2')
			{
				my $error = $here->query('SELECT last_error FROM paxos.snapshot_progress');
				die "$error\n" if $error ne '' && $error !~ /later state/;
				$sender ||= $there->query(q{SELECT max(pid) FROM pg_stat_activity WHERE query ~ 'paxos[.]snapshot_(parts|read)'});
				$loading = max($loading, private_mb($learner));
				$sending = max($sending, private_mb($sender)) if $sender;
				usleep($PAUSE_US);
			}
		},
		$source, $node);
	my $check = 'SELECT max(id), (SELECT count(*) FROM paxos.tables) FROM t1';
	die "the node has other data\n" if $node->sql($check) ne $source->sql($check);
	return (@times, $loading, $sending);
}

print "| case | database | dump and restore, s | processor, s | join, s | processor, s | ratio | memory to load, MB | to send, MB |\n";
print '| --- |', ' ---: |' x 8, "\n";
for my $case (@CASES)
{
	my ($tables, @scripts) = parse_case($case);
	my $locks = $ENV{LOCKS} // 64 + int $tables / 10;
	my $conf = "shared_buffers = 256MB\nmax_connections = 100\nmax_wal_size = 8GB\nwal_level = replica\nmax_locks_per_transaction = $locks\n";

	# The source only reads while it is measured, so it can load without WAL.
	my $c = PaxosCluster->new(nodes => 1, fsync => 1, conf => $conf);
	my $source = $c->node(1);
	$source->conf("wal_level = minimal\nmax_wal_senders = 0\nautovacuum = off");
	$source->restart_with(undef);

	# Converting is the faster way for many rows, and the slower one for many tables.
	my $converts = $case !~ /tables/;
	run($source, 'SELECT paxos_replicate_database()') if !$converts;
	run($source, @scripts);
	run($source, 'CHECKPOINT');

	my @dump = ($ENV{DUMP} // 1) ? dump_and_restore($source, $conf) : ('NaN', 'NaN');
	run($source, 'SELECT paxos_replicate_database()') if $converts;
	my @join = join_node($c, $source);
	printf "| %s | %s | %.1f | %.1f | %.1f | %.1f | %.2f | %d | %d |\n", $case,
	  $source->sql('SELECT pg_size_pretty(pg_database_size(current_database()))'), @dump, @join[ 0, 1 ], $join[0] / $dump[0], @join[ 2, 3 ];
	$c->stop_all;
	remove_tree($_->{dir}) for $c->nodes;
}
