# What bench/heavy measures; see there.
use strict;
use warnings;
use Bench qw(synchronous_postgres);
use IPC::Open3;
use List::Util qw(max sum0);
use PaxosCluster;
use Time::HiRes qw(usleep);

my $ROWS = $ENV{ROWS} // 2_000_000;
my $PAUSE_US = 5000;    # between two writes of a client

my $dir = $ENV{PAXOS_WORK};
my $conf = "shared_buffers = 512MB\nmax_wal_size = 4GB\n";
STDOUT->autoflush(1);
local $SIG{INT} = sub { exit 130 };

my @statements = (
	[ 'INSERT ... SELECT', "INSERT INTO big SELECT i, i, md5(i::text) FROM generate_series(1, $ROWS) i" ],
	[ 'CREATE INDEX', 'CREATE INDEX ON big (a)' ],
	[ 'CREATE INDEX CONCURRENTLY', 'CREATE INDEX CONCURRENTLY ON big (a, id)' ],
	[ 'UPDATE of a quarter', 'UPDATE big SET a = a + 1 WHERE id % 4 = 0' ],
	[ 'ALTER COLUMN TYPE', 'ALTER TABLE big ALTER a TYPE bigint' ],
	[ 'ADD CONSTRAINT', 'ALTER TABLE big ADD CHECK (a > 0)' ],
	[ 'SET NOT NULL', 'ALTER TABLE big ALTER t SET NOT NULL' ],
	[ 'DELETE of half', 'DELETE FROM big WHERE id % 2 = 0' ],
	[ 'COPY of half', "COPY big FROM PROGRAM 'seq -f \"%.0f,1,x\" 2 2 $ROWS' (FORMAT csv)" ],
	[ 'paxos_verify()', "SELECT paxos_verify('big')", 'needs the extension' ]);

# ---- systems: each returns its cluster, the clause that its tables need, and its writable servers ----

sub postgres
{
	my ($c, $primary) = synchronous_postgres(1, $conf);
	return ($c, '', $primary);
}

sub cluster
{
	my ($replicated) = @_;
	my $c = PaxosCluster->new(nodes => 3, fsync => 1, impatient => 1, conf => $conf);
	$c->await_followers;
	$c->node(1)->sql('SELECT paxos_replicate_database()') if $replicated;
	return ($c, 'USING paxos', $c->nodes);
}

# ---- measuring -----------------------------------------------------------------------------

# Writes until the file "stop" exists.  Then prints its longest wait in seconds, and its number of errors.
sub client
{
	my ($node) = @_;
	my $pid = open3(my $to, my $from, undef, $node->command("$PaxosCluster::BINDIR/psql", '-XAtq', '-d', $node->conninfo));
	my ($longest, $errors) = (0, 0);
	print "started\n";
	until (-e "$dir/stop")
	{
		my $began = PaxosCluster::now();
		my $line;
		print $to "UPDATE small SET n = n + 1 WHERE id = $node->{number};\n\\echo done\n";
		while (($line = <$from> // die "node $node->{number}: the connection was lost\n") ne "done\n")
		{
			$errors++ if $line =~ /ERROR/;
		}
		$longest = max($longest, PaxosCluster::now() - $began);
		usleep($PAUSE_US);
	}
	close $to;
	waitpid $pid, 0;
	print "$longest $errors\n";
	return;
}

sub start_client
{
	my ($node) = @_;
	my $pid = open(my $output, '-|') // die "fork: $!\n";
	if ($pid == 0)
	{
		STDOUT->autoflush(1);
		eval { client($node); 1 } or print STDERR $@;
		POSIX::_exit(0);
	}
	readline $output;
	return $output;
}

# Returns the seconds that the statement took, the longest wait of a client, and the number of failed writes.
sub measure
{
	my ($c, $sql, @nodes) = @_;
	$_->sql('CHECKPOINT') for @nodes;
	unlink "$dir/stop";
	my @clients = map { start_client($_) } @nodes;
	my $began = PaxosCluster::now();
	my $result = $nodes[0]->finish_sql($nodes[0]->start_sql($sql), 7200);
	my $took = PaxosCluster::now() - $began;
	die "$sql: $result->{err}\n" if !$result->{ok};

	# A node that is still applying the statement would keep its client waiting.
	if (@nodes > 1) { $_->sql("SET paxos.statement_timeout = '1h'; SELECT paxos_barrier()") for @nodes; }
	open my $stop, '>', "$dir/stop" or die "stop: $!\n";
	close $stop;
	my @results = map { [ split ' ', readline($_) // die "a client has failed\n" ] } @clients;
	return ($took, max(map { $_->[0] } @results), sum0(map { $_->[1] } @results));
}

my @systems = (postgres => \&postgres, tables => sub { cluster(0) }, replicated => sub { cluster(1) });
my %system = @systems;
my @wanted = @ARGV ? @ARGV : grep { !ref } @systems;
$system{$_} or die "no system is called $_\n" for @wanted;

print "$ROWS rows\n\n| system | statement | seconds | longest wait of another table's writer, ms | writes that failed |\n",
  "| --- | --- | ---: | ---: | ---: |\n";
for my $name (@wanted)
{
	my ($c, $using, @nodes) = $system{$name}->();
	$nodes[0]->sql("CREATE TABLE big (id int PRIMARY KEY, a int, t text) $using;
		CREATE TABLE small (id int PRIMARY KEY, n bigint) $using;
		INSERT INTO small VALUES (1, 0), (2, 0), (3, 0)");
	$c->await_equal if @nodes > 1;
	for my $statement (@statements)
	{
		next if $statement->[2] && $using eq '';
		my ($took, $longest, $errors) = measure($c, $statement->[1], @nodes);
		printf "| %s | %s | %.1f | %.0f | %d |\n", $name, $statement->[0], $took, $longest * 1000, $errors;
	}
	$c->stop_all;
}
