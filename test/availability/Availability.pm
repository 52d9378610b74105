# Runs TPC-B without retries in a replicated database, while the rows of AvailabilityRows.pm happen to one node.
#
# Nodes 1 and 2 are healthy, node 3 is the victim, and server 4 is a spare that can join.  Each of the three nodes has one
# client.  There is one branch, so all transactions need the same row lock, and they draw from one ordered sequence.
# A fault lasts until both healthy nodes have made a number of commits.  The servers have the default timeouts.
#
# Loading this module moves the process into namespaces of its own if it can, so load it before Test::More.  Without
# namespaces, the rows that need them are skipped.
package Availability;

use strict;
use warnings;
use File::Basename qw(dirname);
use lib dirname(__FILE__) . '/../torture';
use TortureGround;

my ($on_loopback, @mounts);

BEGIN
{
	$on_loopback = TortureGround::enter_namespaces();
	TortureGround::adopt_orphans();
}

use List::Util qw(all max);
use Nemesis;
use PaxosCluster;
use POSIX qw(WNOHANG);
use Time::HiRes qw(usleep);

my $COMMITS = 20;     # what each client must achieve before, during and after a fault
my $PATIENCE = 40;    # seconds
my $LONGEST_PERIOD = 1.8;    # covers a period of each fault that repeats
my $ACCOUNTS = 1000;
my $TELLERS = 10;

my $SCHEMA = <<"END";
CREATE TABLE branches (bid int PRIMARY KEY, balance bigint NOT NULL DEFAULT 0);
CREATE TABLE tellers (tid int PRIMARY KEY, balance bigint NOT NULL DEFAULT 0);
CREATE TABLE accounts (aid int PRIMARY KEY, balance bigint NOT NULL DEFAULT 0, filler char(84) DEFAULT '');
CREATE TABLE history (id bigserial PRIMARY KEY, client int, operation int, delta int, mtime timestamptz DEFAULT now());
INSERT INTO branches VALUES (0);
INSERT INTO tellers SELECT generate_series(0, $TELLERS - 1);
INSERT INTO accounts SELECT generate_series(0, $ACCOUNTS - 1);
CREATE TABLE t (id int PRIMARY KEY, v text);
INSERT INTO t VALUES (1, 'not a part of TPC-B');
END

# $2 is the number of the client's operation.
sub transaction
{
	my ($client) = @_;
	my ($aid, $tid, $delta) = map { "(\$2 * 37 + $client * 101) % $_" } $ACCOUNTS, $TELLERS, '997 + 1';
	return (
		'BEGIN',
		"UPDATE accounts SET balance = balance + $delta WHERE aid = $aid",
		"SELECT balance FROM accounts WHERE aid = $aid",
		"UPDATE tellers SET balance = balance + $delta WHERE tid = $tid",
		"UPDATE branches SET balance = balance + $delta WHERE bid = 0",
		"INSERT INTO history (client, operation, delta) VALUES ($client, \$2, $delta)",
		'COMMIT');
}

sub now { return PaxosCluster::now(); }

# ---- the cluster ----

sub new
{
	my ($class) = @_;
	my $bin = dirname($PaxosCluster::LOAD);
	my $user = $ENV{PAXOS_USER} // getpwuid $>;
	my $ground = ($on_loopback ? 'TortureGround::Loopback' : 'TortureGround::Namespaces')->new(
		dir => $ENV{PAXOS_WORK}, user => $user, group => (getpwnam $user)[3], disk_mb => 1024,
		delay => "$bin/delay", slow_disk => "$bin/slow_disk.so", wall_clock => "$bin/wall_clock.so");

	# Each server finds this file in its data directory.  Queries about a node must not wait for the cluster.
	$ENV{PGPASSFILE} = 'pgpass';
	$ENV{PGOPTIONS} = '-c paxos.read_consistency=local -c paxos.report_read_only=off -c paxos.statement_timeout=60s';

	my $cluster = $ground->{cluster} = PaxosCluster->new(
		nodes => 4, form => 0, fsync => 1, impatient => 1, ground => $ground, relay => $on_loopback, prepare => \&prepare_server,
		conf => "shared_preload_libraries = 'paxos_ext, $bin/failing.so'\nmax_connections = 50\nrecovery_init_sync_method = syncfs\npaxos.trace = roles");
	@mounts = map { $_->{mount} // () } values %{ $ground->{nodes} };
	my $self = bless { cluster => $cluster, ground => $ground, clients => [], outcomes => {} }, $class;
	$self->{nemesis} = Nemesis->new(cluster => $cluster, ground => $ground, seed => 1, seconds => 0, log => sub { });

	$_->sql("ALTER ROLE node PASSWORD 'secret'") for $cluster->nodes;
	$self->sql('SELECT paxos_create_cluster(ARRAY[' . $cluster->members($self->members) . '])');
	$self->sql("SELECT paxos_replicate_database(); $SCHEMA");
	$cluster->await_equal($self->members);
	$ground->settle;
	return $self;
}

# Runs before PaxosCluster removes its directories.
END
{
	local $? = 0;
	TortureGround::run_quietly('umount', '--lazy', @mounts) if @mounts;
}

sub prepare_server
{
	my ($node) = @_;
	$node->conf("include_if_exists = '" . Nemesis::journal_conf($node) . "'");
	TortureGround::write_file($node->datadir . '/pg_hba.conf', "host all node samenet scram-sha-256\nhost all postgres samehost trust\n");
	write_passwords($node, '*' => 'secret');
	return;
}

# Replaces a server's password file.  The keys are ports, or * for all others.
sub write_passwords
{
	my ($node, %passwords) = @_;
	my $file = $node->datadir . '/pgpass';
	TortureGround::write_file($file, join '', map { "*:$_:*:node:$passwords{$_}\n" } reverse sort keys %passwords);
	chown((stat $node->datadir)[ 4, 5 ], $file);
	chmod 0600, $file;
	return;
}

sub healthy { my ($self) = @_; return map { $self->{cluster}->node($_) } 1, 2; }
sub victim  { my ($self) = @_; return $self->{cluster}->node(3); }
sub spare   { my ($self) = @_; return $self->{cluster}->node(4); }
sub members { my ($self) = @_; return ($self->healthy, $self->victim); }

# Runs SQL on a healthy node.
sub sql { my ($self, $sql) = @_; return $self->{cluster}->node(1)->sql($sql); }

# Like PaxosCluster::poll(), but periodic faults go on, and servers that have ended are started again.
sub await
{
	my ($self, $what, $condition) = @_;
	my $deadline = now() + $PATIENCE;
	while (1)
	{
		$self->{nemesis}->step(now());
		$self->{periodic}->() if $self->{periodic};
		read_records($_) for @{ $self->{clients} };
		last if $condition->();
		die "waited in vain: $what\n" if now() > $deadline;
		usleep(20_000);
	}
	return;
}

sub await_sql
{
	my ($self, $node, $sql) = @_;
	return $self->await("node $node->{number}: $sql", sub { $node->try($sql)->{out} eq 't' });
}

# Begins a fault of Nemesis.pm on the victim.  It ends with the row, or with heal().
sub strike
{
	my ($self, $kind, %args) = @_;
	my $plan = $self->{nemesis}{plan};
	push @$plan, { n => ++$self->{faults}, kind => $kind, args => \%args, draw => $args{draw} // 0, whom => 'one', order => [ 3, 1, 2 ],
		aimed => 1, at => now(), for => 'inf' };
	return $self->await("$kind has an effect", sub { !@$plan });
}

sub heal { my ($self) = @_; return $self->{nemesis}->heal; }

# ---- clients ----

# A busy machine may delay the clients of healthy nodes, so these get no timeout.
sub start_client
{
	my ($self, $node) = @_;
	my $number = ++$self->{clients_started};
	my $file = "$node->{dir}/client$number";
	TortureGround::write_file($file, '');
	my $pid = fork() // die "fork: $!\n";
	if ($pid == 0)
	{
		local $ENV{PGOPTIONS} = $node == $self->victim ? '' : '-c paxos.statement_timeout=0';
		open STDERR, '>', "$file.err" or POSIX::_exit(127);
		exec $self->{ground}->inside($node, $PaxosCluster::LOAD, (map { ('-q', $_) } transaction($number)), '-o', $file, $node->conninfo)
		  or POSIX::_exit(127);
	}
	my $client = { number => $number, node => $node, pid => $pid, file => $file, offset => 0, commits => [], failures => [] };
	push @{ $self->{clients} }, $self->{cluster}{running_loads}{$pid} = $client;
	return;
}

sub read_records
{
	my ($client) = @_;
	open my $file, '<', $client->{file} or die "$client->{file}: $!\n";
	seek $file, $client->{offset}, 0;
	while (my $line = <$file>)
	{
		last if $line !~ /\n/;
		$client->{offset} += length $line;
		my %record = (node => $client->{node}{number});
		(undef, @record{qw(operation outcome started ended sqlstate)}) = split ' ', $line;
		push @{ $client->{ $record{outcome} eq 'A' ? 'commits' : 'failures' } }, \%record;
	}
	close $file;
	return;
}

sub stop_clients
{
	my ($self) = @_;
	my @clients = @{ $self->{clients} };
	kill 'TERM', map { $_->{pid} } @clients;
	$self->await('the clients end', sub { all { waitpid($_->{pid}, WNOHANG) != 0 } @clients });
	for my $client (@clients)
	{
		read_records($client);
		delete $self->{cluster}{running_loads}{ $client->{pid} };
		$self->{outcomes}{"$client->{number}|$_->{operation}"} = $_->{outcome} for map { @$_ } @$client{qw(commits failures)};
	}
	$self->{clients} = [];
	return grep { $_->{node} != $self->victim } @clients;
}

sub commits_since
{
	my ($self, $node, $since) = @_;
	return grep { $_->{started} >= $since } map { @{ $_->{commits} } } grep { $_->{node} == $node } @{ $self->{clients} };
}

# Waits until each of the nodes has committed $COMMITS transactions that began after a moment.
sub await_commits
{
	my ($self, $when, $since, @nodes) = @_;
	for my $node (@nodes)
	{
		$self->await("$COMMITS commits on node $node->{number} $when", sub { $self->commits_since($node, $since) >= $COMMITS });
	}
	return;
}

# Commits also continue, slowly, if each waits for a node that takes one step in so many seconds.  So wait for a run of
# commits that spans a whole step, without a gap of half a step.
sub await_independence
{
	my ($self, $since, $step) = @_;
	for my $node ($self->healthy)
	{
		$self->await("node $node->{number} commits without waiting for the slow node", sub {
			my ($first, $last) = (0, 0);
			for my $time (map { $_->{ended} } $self->commits_since($node, $since))
			{
				$first = $time if $time - $last > $step / 2;
				$last = $time;
				return 1 if $last - $first > $step;
			}
			return 0;
		});
	}
	return;
}

# ---- one row ----

sub make_leader
{
	my ($self, $node) = @_;
	return $self->await_sql($node, "SELECT FROM paxos.status, paxos_transfer_leadership(node_id::text) WHERE role <> 'leader';"
		  . "SELECT role = 'leader' AND ready FROM paxos.status");
}

# The lock manager and the sequence move to a node that is the only one to write.  The leader would deny them to the
# victim of the previous row for ten seconds, unless that has been the leader itself since.
sub assign_roles
{
	my ($self, $role) = @_;
	my ($first) = $self->healthy;
	my $manager = $role eq 'follower' ? $first : $self->victim;
	$self->make_leader($self->victim) if $role ne 'follower';
	$self->start_client($manager);
	$self->await('commits of the first client', sub { $self->commits_since($manager, 0) >= 2 * $COMMITS });
	$self->make_leader($first) if $role ne 'leader';
	$self->await_sql($manager, 'SELECT paxos.row_lock_manager() = node_id FROM paxos.status');
	$self->start_client($_) for grep { $_ != $manager } $self->members;
	return;
}

sub why_impossible
{
	my ($self, $row) = @_;
	my $needs = $row->{kind} && $Nemesis::KINDS{ $row->{kind} }{needs};
	return $needs && !$self->{ground}->can($needs) ? $self->{ground}->missing->{$needs} : undef;
}

# Returns
#   stall     why commits did not continue during the fault, or ''
#   failures  the transactions of healthy nodes that should not have failed, as text
#   pause     the longest time without a commit on a healthy node, until the victim has recovered
#   rate      the commit rate of the healthy nodes once a lasting fault has settled, or else from the beginning without
#             the longest pause, divided by the rate before
# Dies if the cluster does not recover.  Rates are measured for 'window' seconds more than the test needs.
sub run
{
	my ($self, $row, $window) = @_;
	$self->{victim_id} = $self->victim->sql('SELECT node_id FROM paxos.status');
	$self->assign_roles($row->{role});
	my %at = (start => now());
	$self->await_commits('before the fault', $at{start} + $window, $self->members);

	$at{fault} = now();
	my $stall = eval {
		$row->{begin}->($self);
		$at{struck} = now();
		$row->{then}->($self) if $row->{then};
		$self->await_independence($at{struck}, $row->{step}) if $row->{step};
		$self->await_commits('during the fault', max(now(), $at{struck} + $row->{lasts}), $self->healthy);
		if ($window && $row->{lasts})
		{
			$at{settled} = now();
			$self->await('the end of the window', sub { now() > $at{settled} + ($row->{repeats} ? $LONGEST_PERIOD : $window) });
		}
		1;
	} ? '' : $@;
	$at{repair} = now();
	$self->heal;
	$row->{end}->($self) if $row->{end};
	$self->await_commits('after the fault', now(), $self->victim);
	$self->await_commits('after the recovery', now(), $self->healthy);
	$at{end} = now();

	my @clients = $self->stop_clients;
	my @failures = grep { !is_excused($_, $row, \%at) } map { @{ $_->{failures} } } @clients;
	my ($pause, $rate) = figures(\%at, @clients);
	return { stall => $stall, pause => $pause, rate => $rate, failures => join "\n", map { describe($_, \%at) } @failures };
}

sub is_excused
{
	my ($failure, $row, $at) = @_;
	my $last_failure = $row->{repeats} ? $at->{repair} : $at->{struck} // $at->{repair};
	return !$row->{planned} && $failure->{sqlstate} =~ /^4000[13]$/ && $failure->{ended} >= $at->{fault} && $failure->{started} <= $last_failure;
}

sub describe
{
	my ($failure, $at) = @_;
	return sprintf '%s on node %d, from %.3f to %.3f s of a fault that lasted %.3f s', @$failure{qw(sqlstate node)},
	  map { $_ - $at->{fault} } @$failure{qw(started ended)}, $at->{repair};
}

sub commit_times
{
	my ($from, $to, @clients) = @_;
	my @times = sort { $a <=> $b } grep { $_ > $from && $_ < $to } map { $_->{ended} } map { @{ $_->{commits} } } @clients;
	return ($from, @times, $to);
}

sub longest_gap { my (@times) = @_; return max map { $times[$_] - $times[ $_ - 1 ] } 1 .. $#times; }
sub rate { my ($pause, @times) = @_; return @times == 2 ? 0 : (@times - 2) / ($times[-1] - $times[0] - $pause); }

sub figures
{
	my ($at, @clients) = @_;
	my $pause = max map { longest_gap(commit_times(@$at{qw(fault end)}, $_)) } @clients;
	my @during = commit_times($at->{settled} // $at->{fault}, $at->{repair}, @clients);
	return ($pause, rate($at->{settled} ? 0 : longest_gap(@during), @during) / rate(0, commit_times(@$at{qw(start fault)}, @clients)));
}

# The transactions of all rows whose outcome, as their client was told it, disagrees with the history table.
sub wrong_outcomes
{
	my ($self) = @_;
	my %stored;
	$stored{$_}++ for split /\n/, $self->sql('SELECT client, operation FROM history');
	my %allowed = (A => qr/^1$/, N => qr/^0$/, U => qr/^[01]$/);
	my %outcomes = ((map { $_ => 'N' } keys %stored), %{ $self->{outcomes} });
	return grep { ($stored{$_} // 0) !~ $allowed{ $outcomes{$_} } } sort keys %outcomes;
}

1;
