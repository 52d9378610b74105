# What bench/heavy measures; see there.
use strict;
use warnings;
use Bench qw(synchronous_postgres);
use Fcntl qw(O_CREAT O_DSYNC O_WRONLY SEEK_SET);
use File::Temp ();
use IPC::Open3;
use List::Util qw(max sum0);
use PaxosCluster;
use POSIX ();
use Time::HiRes qw(usleep);

my $ROWS = $ENV{ROWS} // 2_000_000;
my $PAUSE_US = 20_000;    # between two writes of a table, by whichever client
my $SAMPLE_US = 200_000;

# New rows with 80 random hexadecimal digits, which LZ4 cannot compress.
my $RANDOM_ROWS = sprintf 'od -An -v -tx8 -w40 -N%d /dev/urandom | tr -d " " | nl -w1 -s,1, -v%d', 40 * int($ROWS / 2), 2 * $ROWS;

my $dir = $ENV{PAXOS_WORK};
my $conf = "shared_buffers = 512MB\nmax_wal_size = 2GB\n";
STDOUT->autoflush(1);
local $SIG{INT} = sub { exit 130 };

# "then" is not measured.  It keeps each statement from depending on which others are selected.
my @statements = (
	{ id => 'insert', name => 'INSERT ... SELECT', sql => "INSERT INTO big SELECT i, i, md5(i::text) FROM generate_series(1, $ROWS) i" },
	{ id => 'index', name => 'CREATE INDEX', sql => 'CREATE INDEX big_a ON big (a)', then => 'DROP INDEX big_a' },
	{ id => 'concurrently', name => 'CREATE INDEX CONCURRENTLY', sql => 'CREATE INDEX CONCURRENTLY big_a ON big (a)', then => 'DROP INDEX big_a' },
	{ id => 'update', name => 'UPDATE of a quarter', sql => 'UPDATE big SET a = a + 1 WHERE id % 4 = 0', same_table => 1 },
	{ id => 'type', name => 'ALTER COLUMN TYPE', sql => 'ALTER TABLE big ALTER a TYPE bigint' },
	{ id => 'check', name => 'ADD CONSTRAINT', sql => 'ALTER TABLE big ADD CHECK (a > 0)' },
	{ id => 'notnull', name => 'SET NOT NULL', sql => 'ALTER TABLE big ALTER t SET NOT NULL' },
	{ id => 'delete', name => 'DELETE of half', sql => 'DELETE FROM big WHERE id % 2 = 0' },
	{ id => 'copy', name => 'COPY of half', sql => "COPY big FROM PROGRAM 'seq -f %.0f,1,x @{[ $ROWS + 1 ]} @{[ int($ROWS * 1.5) ]}' (FORMAT csv)" },
	{ id => 'verify', name => 'paxos_verify()', sql => "SELECT paxos_verify('big')", needs_extension => 1 },
	{ id => 'random', name => 'COPY of random text', sql => "COPY big FROM PROGRAM '$RANDOM_ROWS' (FORMAT csv)" });

my %selected = map { $_ => 1 } split /[ ,]+/, $ENV{STATEMENTS} // join ' ', map { $_->{id} } @statements;
for my $id (keys %selected)
{
	die "no statement is called $id\n" if !grep { $_->{id} eq $id } @statements;
}

# ---- systems: each returns its cluster, the clause that its tables need, and its writable servers ----

my @wal_directories;    # removed with their objects

sub place_wal
{
	my ($node) = @_;
	return if !$ENV{WAL_DIR};
	my $directory = File::Temp->newdir(DIR => $ENV{WAL_DIR});
	my $wal = $node->datadir . '/pg_wal';
	push @wal_directories, $directory;
	system('mv', $wal, $directory) == 0 or die "cannot move $wal\n";
	symlink "$directory/pg_wal", $wal or die "$wal: $!\n";
	return;
}

sub postgres
{
	my ($c, $primary) = synchronous_postgres(1, $conf, \&place_wal);
	return ($c, '', $primary);
}

sub cluster
{
	my $c = PaxosCluster->new(nodes => 3, fsync => 1, impatient => 1, prepare => \&place_wal, conf => $conf);
	$c->await_followers;
	$c->node(1)->sql('SELECT paxos_replicate_database()');
	return ($c, 'USING paxos', $c->nodes);
}

# ---- measuring -----------------------------------------------------------------------------

# Writes until the file "stop" exists.  Then prints its longest wait in seconds, and its number of errors.
sub client
{
	my ($node, $table, $n_clients) = @_;
	my $pid = open3(my $to, my $from, undef, $node->command("$PaxosCluster::BINDIR/psql", '-XAtq', '-d', $node->conninfo));
	my ($longest, $errors) = (0, 0);
	print "started\n";
	until (-e "$dir/stop")
	{
		my $began = PaxosCluster::now();
		my $line;
		my $id = $node->{number} + ($table eq 'big' ? 4 * int rand $ROWS / 4 : 0);
		print $to "UPDATE $table SET a = a + 1 WHERE id = $id;\n\\echo done\n";
		while (($line = <$from> // die "node $node->{number}: the connection was lost\n") ne "done\n")
		{
			$errors++ if $line =~ /ERROR/;
		}
		$longest = max($longest, PaxosCluster::now() - $began);
		usleep($PAUSE_US * $n_clients);
	}
	close $to;
	waitpid $pid, 0;
	print "$longest $errors\n";
	return;
}

sub server_processes
{
	return grep { index(readlink("$_/cwd") // '', "$dir/") == 0 } glob '/proc/[0-9]*';
}

# Samples until the file "stop" exists.  Then prints the largest private memory of a server's process, in MB.
sub watch_memory
{
	my $kb = 0;
	print "started\n";
	until (-e "$dir/stop")
	{
		for my $process (server_processes())
		{
			open my $file, '<', "$process/status" or next;
			my $status = join '', <$file>;
			close $file;
			$kb = max($kb, $status =~ /\AName:\s+postgres\n.*^RssAnon:\s+(\d+)/ms);
		}
		usleep($SAMPLE_US);
	}
	printf "%.0f", $kb / 1024;
	return;
}

# Overwrites a block durably until the file "stop" exists.  Then prints the longest time for that, in milliseconds.
sub watch_disk
{
	my $longest = 0;
	sysopen my $file, "$dir/block", O_WRONLY | O_CREAT | O_DSYNC or die "block: $!\n";
	print "started\n";
	until (-e "$dir/stop")
	{
		my $began = PaxosCluster::now();
		sysseek $file, 0, SEEK_SET and syswrite $file, 'x' x 8192 or die "block: $!\n";
		$longest = max($longest, PaxosCluster::now() - $began);
		usleep($PAUSE_US);
	}
	close $file;
	printf '%.0f', 1000 * $longest;
	return;
}

# Calls the function in a new process.  Returns its output, after the first line.
sub start
{
	my ($function, @arguments) = @_;
	my $pid = open(my $output, '-|') // die "fork: $!\n";
	if ($pid == 0)
	{
		STDOUT->autoflush(1);
		eval { $function->(@arguments); 1 } or print STDERR $@;
		POSIX::_exit(0);
	}
	readline $output;
	return $output;
}

# The processor time that the servers' processes have used, including those that have exited.
sub processor_seconds
{
	my $ticks = 0;
	for my $process (server_processes())
	{
		open my $file, '<', "$process/stat" or next;
		my ($fields) = (readline($file) // '') =~ /\(postgres\) (.*)/ or next;
		close $file;
		$ticks += sum0((split ' ', $fields)[ 11 .. 14 ]);
	}
	return $ticks / POSIX::sysconf(POSIX::_SC_CLK_TCK());
}

# What the whole machine has written to its disks.
sub megabytes_written
{
	open my $file, '<', '/proc/vmstat' or die "vmstat: $!\n";
	my ($kb) = join('', <$file>) =~ /^pgpgout (\d+)/m;
	close $file;
	return $kb / 1024;
}

sub run
{
	my ($sql, @nodes) = @_;
	my $began = PaxosCluster::now();
	my $result = $nodes[0]->finish_sql($nodes[0]->start_sql($sql), 7200);
	my $took = PaxosCluster::now() - $began;
	die "$sql: $result->{err}\n" if !$result->{ok};

	# A node that is still applying the statement would keep its client waiting.
	if (@nodes > 1) { $_->sql("SET paxos.statement_timeout = '1h'; SELECT paxos_barrier()") for @nodes; }
	return $took;
}

# Returns the longest wait in milliseconds, and the number of failed writes.
sub results_of
{
	my @clients = @_;
	my @results = map { [ split ' ', readline($_) // die "a client has failed\n" ] } @clients;
	return (@results ? sprintf('%.0f', 1000 * max(map { $_->[0] } @results)) : '', sum0(map { $_->[1] } @results));
}

# The WAL that the node has written since this position, in MB, and divided by that of "postgres", if that has run before.
sub wal_since
{
	my ($position, $node, $statement, $system) = @_;
	my $bytes = $node->sql("SELECT pg_current_wal_insert_lsn() - '$position'");
	$statement->{wal_of_postgres} = $bytes if $system eq 'postgres';
	return (sprintf('%.1f', $bytes / 2**20), $statement->{wal_of_postgres} ? sprintf('%.2f', $bytes / $statement->{wal_of_postgres}) : '');
}

# Returns the figures of one line of the table.
sub measure
{
	my ($system, $statement, @nodes) = @_;
	$_->finish_sql($_->start_sql('CHECKPOINT'), 7200) for @nodes;
	unlink "$dir/stop";
	my @of_small = map { start(\&client, $_, 'small', scalar @nodes) } @nodes;
	my @of_big = map { start(\&client, $_, 'big', scalar @nodes) } $statement->{same_table} ? @nodes : ();
	my @watchers = map { start($_) } \&watch_memory, \&watch_disk;
	my ($used, $written) = (processor_seconds(), megabytes_written());
	my $position = $nodes[0]->sql('SELECT pg_current_wal_insert_lsn()');
	my $took = run($statement->{sql}, @nodes);
	($used, $written) = (processor_seconds() - $used, megabytes_written() - $written);
	my @wal = wal_since($position, $nodes[0], $statement, $system);
	open my $stop, '>', "$dir/stop" or die "stop: $!\n";
	close $stop;
	my ($small_wait, $small_errors) = results_of(@of_small);
	my ($big_wait, $big_errors) = results_of(@of_big);
	return ((map { sprintf '%.1f', $_ } $took, $used), int $written, @wal, $small_wait, $big_wait, $small_errors + $big_errors, map { scalar readline $_ } @watchers);
}

my @systems = (postgres => \&postgres, replicated => \&cluster);
my %system = @systems;
my @wanted = @ARGV ? @ARGV : grep { !ref } @systems;
$system{$_} or die "no system is called $_\n" for @wanted;

print "$ROWS rows\n\n| system | statement | seconds | processor seconds, all servers | written to disk, MB | WAL of one server, MB | relative to postgres | longest wait of another table's writer, ms ",
  "| of a writer of other rows, ms | writes that failed | private memory of the largest process, MB | longest flush of the disk, ms |\n| --- | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |\n";
for my $name (@wanted)
{
	my ($c, $using, @nodes) = $system{$name}->();
	$nodes[0]->sql("CREATE TABLE big (id int PRIMARY KEY, a int, t text) $using;
		CREATE TABLE small (id int PRIMARY KEY, a bigint) $using;
		INSERT INTO small VALUES (1, 0), (2, 0), (3, 0)");
	$c->await_equal if @nodes > 1;
	for my $statement (@statements)
	{
		next if $statement->{needs_extension} && $using eq '';
		if ($selected{ $statement->{id} })
		{
			print '| ', join(' | ', $name, $statement->{name}, measure($name, $statement, @nodes)), " |\n";
			run($statement->{then}, @nodes) if $statement->{then};
		}
		elsif ($statement->{id} eq 'insert')
		{
			run($statement->{sql}, @nodes);
		}
	}
	$c->stop_all;
	@wal_directories = ();
}
