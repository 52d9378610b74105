# What bench/life measures; see there.
use strict;
use warnings;
use List::Util qw(max);
use PaxosCluster;
use Time::HiRes qw(usleep);

$| = 1;
$SIG{TERM} = $SIG{INT} = sub { exit 1 };
my ($mb, $clients, $time, $retention) = @ENV{qw(MB CLIENTS TIME RETENTION)};
$PaxosCluster::PATIENCE = 600;
my $common = "shared_buffers = 128MB\nmax_wal_size = 2GB\npaxos.statement_timeout = 60s\n";

sub mib { return sprintf '%.1f', $_[0] / 1024 / 1024; }

# Writes a second and percentiles of those that began between two moments.
sub figures
{
	my ($records, $from, $to) = @_;
	my @ms = sort { $a <=> $b } map { 1000 * ($_->[4] - $_->[3]) } grep { $_->[2] eq 'A' && $_->[3] >= $from && $_->[3] < $to } @$records;
	return 'no write has succeeded' if !@ms;
	return sprintf '%7.0f writes/s   p50 %6.1f ms   p99 %6.1f ms   worst %7.1f ms', @ms / ($to - $from), $ms[ $#ms * 0.5 ], $ms[ $#ms * 0.99 ], $ms[-1];
}

# What a process has of its own, and the most it ever had mapped with shared buffers, in kB.
sub memory
{
	my ($pid) = @_;
	open my $f, '<', "/proc/$pid/status" or return (0, 0);
	my %m = map { /^(\w+):\s+(\d+) kB/ ? ($1 => $2) : () } <$f>;
	return ($m{RssAnon} // 0, $m{VmHWM} // 0);
}

sub more { my ($most, @now) = @_; for (0, 1) { $most->[$_] = $now[$_] if $now[$_] > $most->[$_] } }

sub snapshot
{
	my $c = PaxosCluster->new(nodes => 3, fsync => $ENV{FSYNC}, conf => "${common}paxos.log_retention_slots = 100\n");
	my $leader = $c->await_followers;
	my ($away, $other) = grep { $_ != $leader } $c->nodes;
	$leader->sql('CREATE TABLE big (id int PRIMARY KEY, v text) USING paxos');
	$c->await_equal;
	$away->stop;
	print "filling $mb MB\n";
	my $t = PaxosCluster::now();
	my $each = int($mb * 10 / 4);
	my @fill = map { $leader->start_sql(PaxosCluster::Node::big_rows($_ * $each + 1 .. ($_ + 1) * $each)) } 0 .. 3;
	$leader->finish_sql($_, 7200) for @fill;
	printf "%s rows, %s MiB, in %.0f s\n", $leader->sql('SELECT count(*) FROM big'), mib($leader->sql("SELECT pg_total_relation_size('big')")), PaxosCluster::now() - $t;
	$_->sql('SELECT paxos_truncate_log(0)'), $_->sql('CHECKPOINT') for $leader, $other;

	my $h = $c->start_load(statement => q{SELECT applied FROM paxos_kv_put('k' || ($2::int % 1000) || '/' || $1::int, to_jsonb($2::int))},
		clients => $clients, nodes => [ $leader, $other ]);
	$c->await_acknowledged($h, 200);
	my $before = PaxosCluster::now();
	usleep(10_000_000);
	my $start = PaxosCluster::now();
	$away->start;
	my (@mine, @theirs) = ();
	@mine = @theirs = (0, 0);
	my $state = '';
	my $source;
	my $giver;
	PaxosCluster::poll('the snapshot', sub {
		($state, $source) = split /\|/, $away->sql('SELECT state, source FROM paxos.snapshot_progress');
		more(\@mine, memory($away->worker_pid('learner') || 0));
		$giver ||= $c->node($source)->sql("SELECT pid FROM pg_stat_activity WHERE query LIKE '%snapshot_read%' AND application_name LIKE 'paxos node%' AND pid <> pg_backend_pid() LIMIT 1") if $source;
		more(\@theirs, memory($giver)) if $giver;
		usleep(200_000);
		return $state eq 'loaded';
	}, 7200);
	my $end = PaxosCluster::now();
	usleep(10_000_000);
	my $stop = PaxosCluster::now();
	my $records = $c->finish_load($h);
	my ($bytes, $seconds) = split /\|/, $away->sql('SELECT bytes, extract(epoch FROM ended - started) FROM paxos.snapshot_progress');
	$c->await_equal;
	printf "copied %s MiB from node %s (%s) in %.1f s, %s MiB/s\n", mib($bytes), $source, $source == $leader->id ? 'the leader' : 'a follower', $seconds, mib($bytes / $seconds);
	printf "memory of its own at most: receiver %.1f MB, giver %.1f MB; with the shared buffers they touched %.1f and %.1f MB\n", map { $_ / 1024 } $mine[0], $theirs[0], $mine[1], $theirs[1];
	print 'before      ', figures($records, $before, $start), "\n";
	print 'during      ', figures($records, $start, $end), "\n";
	print 'after       ', figures($records, $end, $stop), "\n";
	$c->same_everywhere('SELECT count(*), sum(hashtextextended(v, 0)) FROM big', 'equal everywhere');
}

sub sizes
{
	my $c = PaxosCluster->new(nodes => 3, fsync => $ENV{FSYNC}, conf => "${common}paxos.log_retention_slots = $retention\nautovacuum_naptime = 20s\n");
	my $leader = $c->await_followers;
	my $h = $c->start_load(statement => q{SELECT applied FROM paxos_kv_put('k' || ($2::int % 1000) || '/' || $1::int, to_jsonb($2::int))}, clients => $clients);
	my $t = PaxosCluster::now();
	print "seconds   slots decided   slots kept   log_bytes MiB   table and index MiB   vacuums\n";
	for (1 .. 10)
	{
		usleep($time * 100_000);
		my ($applied, $kept, $bytes, $all, $vacuums) = split /\|/, $leader->sql("SELECT applied, applied - truncated, log_bytes,
			pg_total_relation_size('paxos.log_entry'), (SELECT autovacuum_count FROM pg_stat_all_tables WHERE relid = 'paxos.log_entry'::regclass) FROM paxos.status");
		printf "%7.0f %15d %12d %15s %21s %9d\n", PaxosCluster::now() - $t, $applied, $kept, mib($bytes), mib($all), $vacuums;
	}
	$c->finish_load($h);
}

# Servers as ever, but for the third: all of its processes are in the control group.
package Small
{
	sub new { return bless {}, shift; }
	sub directory { return; }
	sub host { return '127.0.0.1'; }
	sub command
	{
		my ($self, $node, @command) = @_;
		return $node->{number} == 3 && $ENV{GROUP} ? ('sh', '-c', 'echo $$ >"$GROUP/cgroup.procs" && exec "$@"', 'sh', @command) : @command;
	}
}

# MB of all processes of a server: private memory, and its share of what they have in common.
sub memory_of
{
	my ($node) = @_;
	my $kb = 0;
	for my $pid ($node->pids)
	{
		open my $f, '<', "/proc/$pid/smaps_rollup" or next;
		while (my $line = <$f>) { $kb += $1 if $line =~ /^Pss_(?:Anon|Shmem):\s+(\d+)/; }
	}
	return $kb / 1024;
}

sub disk_of { my ($node, $part) = @_; return (split ' ', qx{du -sm '${\ $node->datadir}/$part'})[0]; }

sub witness
{
	my ($set) = PaxosCluster::Node::slurp($ENV{PAGE}) =~ /^```\n(paxos\.witness.*?)^```/ms or die "docs/topologies.md does not say how to set a witness up\n";
	my $c = PaxosCluster->new(nodes => 3, fsync => $ENV{FSYNC}, ground => Small->new, conf => $common, prepare => sub { my ($n) = @_; $n->conf($set) if $n->{number} == 3; });
	my ($one, $two, $witness) = $c->nodes;
	$one->sql('CREATE TABLE big (id int PRIMARY KEY, n int, v text) USING paxos');
	my $t = PaxosCluster::now();
	for my $i (0 .. $mb / 8 - 1) { $one->sql("INSERT INTO big SELECT i, 0, (SELECT string_agg(md5(i::text || j), '') FROM generate_series(1, 30) j) FROM generate_series($i * 8000 + 1, $i * 8000 + 8000) i"); }
	printf "%d MB written in %.0f s\n", $mb, PaxosCluster::now() - $t;
	my $h = $c->start_load(statement => 'UPDATE big SET n = n + 1 WHERE id = (1 + ($1::bigint * 7919 + $2::bigint * 104729) % ' . $mb * 1000 . ')::int RETURNING true', clients => $clients, nodes => [ $one, $two ]);
	my %most;
	my $end = PaxosCluster::now() + $time;
	while (PaxosCluster::now() < $end)
	{
		for my $n ($one, $two, $witness) { my $m = memory_of($n); $most{ $n->{number} } = $m if $m > ($most{ $n->{number} } // 0); }
		usleep(500_000);
	}
	my $changed = grep { $_->[2] eq 'A' } @{ $c->finish_load($h) };
	print "$changed rows changed, $clients clients at each of two nodes\n\n| | data directory | of it the write-ahead log | memory at most |\n| --- | ---: | ---: | ---: |\n";
	for ([ 'node with tables', $one ], [ 'node with tables', $two ], [ 'witness', $witness ]) { printf "| %s | %d MB | %d MB | %d MB |\n", $_->[0], disk_of($_->[1], ''), disk_of($_->[1], 'pg_wal'), $most{ $_->[1]{number} }; }
	print 'the limit of the witness was met ', PaxosCluster::Node::slurp("$ENV{GROUP}/memory.failcnt") =~ s/\s+//r, " times\n" if -e "$ENV{GROUP}/memory.failcnt";
	print 'the largest relations of the witness: ', $witness->sql("SELECT string_agg(relname || ' ' || pg_size_pretty(size), ', ') FROM (SELECT relname, pg_total_relation_size(oid) AS size FROM pg_class WHERE relkind = 'r' ORDER BY 2 DESC LIMIT 3) r"), "\n";
	$c->stop_all;
}

# One of so many rows, each client in an order of its own.
sub any_of { my ($rows) = @_; return "(1 + (\$1::bigint * 7919 + \$2::bigint * 104729) % $rows)::int"; }

# The median in ms of a statement that all clients repeat at one node.
sub median_ms
{
	my ($c, $node, $statement) = @_;
	my $h = $c->start_load(statement => $statement, clients => $clients, nodes => [ $node ], seconds => $time / 20);
	usleep($time * 50_000);
	my @ms = sort { $a <=> $b } map { 1000 * ($_->[4] - $_->[3]) } grep { $_->[2] eq 'A' } @{ $c->finish_load($h) };
	die "nothing has succeeded: $statement\n" if !@ms;
	return $ms[ $#ms / 2 ];
}

# Seconds until a COPY of so many rows is committed, and until all nodes show it; the session's own memory afterwards, in MB.
sub copy_figures
{
	my ($c, $node, $rows) = @_;
	$node->sql('TRUNCATE copied');
	$c->await_equal;
	my $began = PaxosCluster::now();
	my $kb = $node->sql(qq{COPY copied (id) FROM PROGRAM 'seq $rows';
		SELECT substring(pg_read_file('/proc/self/status') FROM 'RssAnon:\\s+(\\d+)');});
	my $committed = PaxosCluster::now();
	$c->await_equal;
	return ($committed - $began, PaxosCluster::now() - $began, $kb / 1024);
}

# The same work with so much, and with ten times as much, of what there can be many of.
sub growth
{
	my $c = PaxosCluster->new(nodes => 3, fsync => $ENV{FSYNC}, conf => "${common}paxos.max_sessions = 20000\n");
	my $leader = $c->await_followers;
	my ($follower) = grep { $_ != $leader } $c->nodes;
	my %have = map { $_ => 0 } 'rows', 'tables', 'sessions', 'slots kept';
	my $keyed = sub { 'UPDATE item SET v = v + 1 WHERE id = ' . any_of($have{rows}) . ' RETURNING true' };
	my $in_set = sub { 'UPDATE item SET v = v + 1 WHERE other = -' . any_of($have{rows}) . ' RETURNING true' };
	my $fill_log = sub {
		my (undef, $slots) = @_;
		$_->conf("paxos.log_retention_slots = $slots"), $_->reload for $c->nodes;
		my $cut = $leader->sql('SELECT truncated FROM paxos.status');
		median_ms($c, $leader, $in_set->()) until $leader->sql("SELECT truncated > $cut AND applied - truncated >= $slots FROM paxos.status") eq 't';
	};
	my @kinds = (
		[ 'rows', 10_000, sub { $leader->sql("INSERT INTO item SELECT i, -i, 0 FROM generate_series($_[0] + 1, $_[1]) i") } ],
		[ 'tables', 50, sub { $leader->sql(join '', map { "CREATE TABLE t$_ (id int PRIMARY KEY, v text) USING paxos; INSERT INTO t$_ VALUES (1, 'x');" } $_[0] + 1 .. $_[1]) } ],
		[ 'sessions', 500, sub { $leader->sql("SELECT count(paxos_session_open('1h')) FROM generate_series($_[0] + 1, $_[1])") } ],
		[ 'slots kept', 10_000, $fill_log ]);
	my $more = sub { my ($what, $n, $make) = @_; $make->($have{$what}, $n); $have{$what} = $n; $c->await_equal; };
	my $row = sub {
		printf "| %s | %.2f | %.2f | %.2f | %.2f | %.2f | %.1f |\n", $_[0], median_ms($c, $leader, $keyed->()), median_ms($c, $follower, $keyed->()),
		  median_ms($c, $leader, $in_set->()), median_ms($c, $follower, 'SELECT $1::bigint + $2::bigint >= 0 FROM paxos_barrier()'),
		  (copy_figures($c, $leader, 100_000))[0], (memory($leader->worker_pid('learner')))[0] / 1024;
	};

	$leader->sql('CREATE TABLE item (id int PRIMARY KEY, other int UNIQUE, v int NOT NULL) USING paxos');
	$leader->sql("CREATE TABLE copied (id int PRIMARY KEY, filler text DEFAULT repeat('.', 80)) USING paxos");
	$more->(@$_) for @kinds;
	print "Median ms of $clients clients; the log is at its limit.\n\n";
	print "| | keyed write | at a follower | write set | read index at a follower | COPY of 100,000 rows, s | learner, MB |\n| --- | ---: | ---: | ---: | ---: | ---: | ---: |\n";
	$row->(join ', ', map { "$_->[1] $_->[0]" } @kinds);
	for my $kind (@kinds)
	{
		my ($what, $n, $make) = @$kind;
		$more->($what, 10 * $n, $make);
		$row->(10 * $n . " $what");
	}
	print "\n| COPY | committed, s | on all nodes, s | session, MB | a follower's learner, MB |\n| ---: | ---: | ---: | ---: | ---: |\n";
	for my $rows (100_000, 1_000_000)
	{
		printf "| %d | %.2f | %.2f | %.1f | %.1f |\n", $rows, copy_figures($c, $leader, $rows), (memory($follower->worker_pid('learner')))[0] / 1024;
	}
	$c->stop_all;
}

# A load that stays the same while a member is lost and a new one joins: does anything drift?
sub steady
{
	my $c = PaxosCluster->new(nodes => 3, fsync => $ENV{FSYNC}, conf => "${common}paxos.log_retention_slots = $retention\nautovacuum_naptime = 10s\n");
	my $leader = $c->await_followers;
	my ($lost) = grep { $_ != $leader } $c->nodes;
	my @stay = grep { $_ != $lost } $c->nodes;
	my $newcomer = $c->add_server;
	$leader->sql('CREATE TABLE item (id int PRIMARY KEY, other int UNIQUE, v int NOT NULL) USING paxos; INSERT INTO item SELECT i, -i, 0 FROM generate_series(1, 10000) i');
	my @h = map { $c->start_load(statement => "UPDATE item SET v = v + 1 WHERE $_" . any_of(10_000) . ' RETURNING true', clients => $clients, nodes => \@stay) } 'id = ', 'other = -';
	my @at = PaxosCluster::now();
	my @seen;
	for my $part (1 .. 10)
	{
		if ($part == 4)
		{
			$lost->stop;
			$leader->sql("SELECT paxos_remove_member('" . $lost->id . "')");
		}
		if ($part == 5)
		{
			$newcomer->start;
			$newcomer->create_extension;
			$leader->sql("SELECT paxos_add_member('" . $newcomer->member_conninfo . "', 'newcomer')");
		}
		usleep(1e6 * max(0, $at[0] + $part * $time / 10 - PaxosCluster::now()));
		push @at, PaxosCluster::now();
		push @seen, [ (map { (memory($leader->worker_pid($_)))[0] / 1024 } qw(learner proposer)),
			split(/\|/, $leader->sql("SELECT pg_total_relation_size('item') / 1048576.0, pg_database_size(current_database()) / 1048576.0")) ];
	}
	my @records = map { @{ $c->finish_load($_) } } @h;
	print "learner and proposer, MB   table, database, MB\n";
	for my $part (1 .. 10)
	{
		printf "%s   %5.1f %5.1f   %5.1f %6.1f%s\n", figures(\@records, @at[ $part - 1, $part ]), @{ $seen[ $part - 1 ] },
		  $part == 4 ? '   a member is lost' : $part == 5 ? '   a new one joins' : '';
	}
	$c->await_equal;
	$c->same_everywhere('SELECT sum(v) FROM item', 'equal everywhere');
	$c->stop_all;
}

my %do = (snapshot => \&snapshot, log => \&sizes, witness => \&witness, growth => \&growth, steady => \&steady);
$do{ $ARGV[0] }->();
Test::More::done_testing() if Test::More->builder->current_test;
