# What bench/convert measures; see there.
use strict;
use warnings;
use List::Util qw(any max);
use PaxosCluster;
use Time::HiRes qw(usleep);

my @CASES = split ' ', $ENV{CASES} // '1:100:100000 1:100:2000000 1:1000:2000000 3:100:100000 3:100:2000000';
my $PAUSE_US = 5000;

my $conf = "shared_buffers = 512MB\nmax_locks_per_transaction = 1024\n";
STDOUT->autoflush(1);
local $SIG{INT} = sub { exit 130 };

sub run
{
	my ($node, $sql) = @_;
	my $result = $node->finish_sql($node->start_sql($sql), 3600);
	die "$result->{err}\n" if !$result->{ok};
	return;
}

sub table_with_rows
{
	my ($i, $rows) = @_;
	return <<"SQL";
CREATE TABLE t$i (id bigserial PRIMARY KEY, n int, name text);
INSERT INTO t$i (n, name) SELECT i, md5(i::text) FROM generate_series(1, $rows) i;
CREATE INDEX ON t$i (name);
SQL
}

sub take_answer
{
	my ($session) = @_;
	my $answer = $session->answer;
	die "$answer\n" if $answer =~ /ERROR/;
	return;
}

# Repeats each statement in a session of its own during the conversion.  Returns its duration, and their longest waits.
sub convert_beside
{
	my ($node, @statements) = @_;
	my @clients = map { { session => $node->session, sql => $_, longest => 0 } } @statements;
	my $conversion = $node->session;
	my $began = PaxosCluster::now();
	my $took;
	$conversion->ask('SELECT paxos_replicate_database()');
	while (!defined $took || any { $_->{since} } @clients)
	{
		$took //= PaxosCluster::now() - $began if $conversion->answered;
		for my $client (@clients)
		{
			if ($client->{since} && $client->{session}->answered)
			{
				$client->{longest} = max($client->{longest}, PaxosCluster::now() - delete $client->{since});
				take_answer($client->{session});
			}
			next if $client->{since} || defined $took;
			$client->{since} = PaxosCluster::now();
			$client->{session}->ask($client->{sql});
		}
		usleep($PAUSE_US);
	}
	take_answer($conversion);
	return ($took, map { $_->{longest} } @clients);
}

print "| members | tables | rows | conversion, s | longest wait of a write, s | of a read, s |\n| ---: | ---: | ---: | ---: | ---: | ---: |\n";
for my $case (@CASES)
{
	my ($members, $tables, $rows) = split /:/, $case;
	my $c = PaxosCluster->new(nodes => $members, fsync => 1, conf => $conf);
	my $node = $c->node(1);
	run($node, join '', (map { table_with_rows($_, int $rows / $tables) } 1 .. $tables), 'CHECKPOINT');
	printf "| %d | %d | %d | %.1f | %.2f | %.2f |\n", $members, $tables, $rows,
	  convert_beside($node, 'UPDATE t1 SET n = n + 1 WHERE id = 1', 'SELECT n FROM t1 WHERE id = 1');
	$c->stop_all;
}
