
=pod

PaxosCluster - several PostgreSQL servers on loopback, formed into one cluster.

What the tests need and PostgreSQL::Test::Cluster does not give: members that
reach each other by TCP, a kill -9 of a whole server (postmaster and every
child), SIGSTOP of one, a network that can be cut between any two nodes, writers
whose acknowledgements are kept, and the comparison of all nodes.

Nothing here sleeps in place of a condition: everything waits by polling what
the servers say, with a bound, and dies with the last thing seen.

Environment: PAXOS_BINDIR (programs of the stage, see scripts/stage),
PAXOS_WORK (directory for data), PAXOS_LOAD (test/lib/load.c, compiled, in
the directory of the other test programs).

=cut

package PaxosCluster;

use strict;
use warnings;

use Carp;
use Fcntl;
use IO::Socket::INET;
use List::Util qw(max min);
use POSIX qw(:sys_wait_h);
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC usleep);
use Test::More;

our $BINDIR = $ENV{PAXOS_BINDIR} or die "PAXOS_BINDIR is not set (run scripts/test)\n";
our $LOAD = $ENV{PAXOS_LOAD};
my $work = $ENV{PAXOS_WORK} or die "PAXOS_WORK is not set (run scripts/test)\n";
my @living;						# clusters to end when the test ends
my $name_count = 0;

# Bound of every wait here, in seconds; generous because machines are shared.
our $PATIENCE = 120;

# The protocol version of this build, for tests that call what other nodes call.
our $PROTOCOL = 7;

# The version of the extension in this build, in the previous release, and with PRETEND_NEXT=1 and 2.
our $EXTENSION = '1.5';
our $PREVIOUS_EXTENSION = '1.4';
our @NEXT_EXTENSIONS = ('1.6', '1.7');

# In place of paxos.alarms, where other members are down or have just come back.
our $OWN_ALARMS =
  "(SELECT * FROM paxos.alarms WHERE alarm NOT IN ('member unreachable', 'member unfit', 'no failure tolerated')) own_alarms";

sub now { return clock_gettime(CLOCK_MONOTONIC); }

=pod

poll(what, code [, seconds]): calls code until it returns true; returns that.
The first look costs nothing, later ones are 10 to 50 ms apart.  Each can cost a
connection, so after half a second the gap is a tenth of the wait, up to 250 ms.

=cut

sub poll
{
	my ($what, $code, $seconds) = @_;
	my $began = now();
	my $end = $began + ($seconds // $PATIENCE);
	my $gap = 10_000;
	my $last = '';
	while (1)
	{
		my $r = eval { $code->() };
		return $r if $r;
		$last = $@ if $@;
		croak "waited in vain: $what" . ($last ? " (last error: $last)" : '') if now() > $end;
		usleep($gap);
		$gap = min($gap * 1.5, max(50_000, (now() - $began) * 100_000), 250_000);
	}
}

# The major version of the PostgreSQL of the tests.
my $major;
sub major { return $major //= qx('$BINDIR/pg_config' --version) =~ / (\d+)/ ? $1 : die "pg_config has failed\n"; }

# Options of initdb for a test that edits pages.  From 18 on, checksums are the default.
sub no_checksums { return [ major() >= 18 ? '--no-data-checksums' : () ]; }

# Is the PostgreSQL of the tests built with ICU?  From 16 on it is unless somebody says no.
sub has_icu
{
	my ($configure, $version) = split /\n/, qx('$BINDIR/pg_config' --configure --version);
	return $configure =~ /--with-icu/ || $configure !~ /--without-icu/ && $version =~ / (\d+)/ && $1 >= 16;
}

# A port nobody listens on, below the range that outgoing connections take.  A file claims
# it: a server of the test beside may not have been started yet, or be down just now.
sub free_port
{
	for (1 .. 2000)
	{
		my $port = 20000 + int(rand(12000));
		next if -e "$work/port-$port";
		my $s = IO::Socket::INET->new(
			LocalAddr => '127.0.0.1', LocalPort => $port, Proto => 'tcp', Listen => 1,
			ReuseAddr => 1) or next;
		close $s;
		sysopen(my $claim, "$work/port-$port", O_CREAT | O_EXCL | O_WRONLY) or next;
		close $claim;
		return $port;
	}
	die "no free port\n";
}

=pod

stand_still(pids): SIGSTOP to processes of servers, each at a moment when it waits for
something.  Anywhere else it may hold a lightweight lock, and all of its server would stand
still with it.

=cut

# Its state and what it is in the middle of: a system call's number.
sub process_state { my ($pid) = @_; return slurp_line("/proc/$pid/stat") =~ /\) (\w)/ ? $1 : ''; }

# Where these are not known, or not to be seen, any moment has to do.
my %waits = (
	x86_64 => { map { $_ => 1 } 7, 23, 35, 45, 230, 232, 270, 271, 281 },
	aarch64 => { map { $_ => 1 } 22, 72, 73, 101, 115, 207 });
sub is_waiting
{
	my ($pid) = @_;
	my $known = $waits{ (POSIX::uname())[4] } or return 1;
	my $call = slurp_line("/proc/$pid/syscall");
	return $call eq '' || $call =~ /^(\d+) / && $known->{$1};
}

sub stop_process
{
	my ($pid) = @_;
	kill 'STOP', $pid or return 0;
	return poll("process $pid has stopped", sub { process_state($pid) =~ /^[TZX]?$/ });
}

sub stand_still
{
	my (@pids) = @_;
	for my $pid (@pids)
	{
		croak "no process '$pid'" if $pid !~ /^\d+$/;
		my $busy = now() + 10;
		my $found = poll("process $pid stands still", sub {
			stop_process($pid) or return 'none';
			return 'standing' if is_waiting($pid) || now() > $busy;
			kill 'CONT', $pid;
			return 0;
		});
		croak "no process $pid" if $found eq 'none';
	}
}

sub slurp_line
{
	my ($file) = @_;
	open my $f, '<', $file or return '';
	return <$f> // '';
}

=pod

new(nodes => 3, ...): starts servers with the extension created.  Options:

  form => 0        do not form the cluster
  extension => 0   do not create the extension either
  fsync => 1       durable servers (default: fsync off, allowed by
                   paxos.allow_fsync_off; killed processes lose nothing)
  relay => 1       members reach each other through a relay that can be cut
  conf => "..."    more lines of postgresql.conf
  impatient => 1   with the extension's own defaults of paxos.statement_timeout,
                   paxos.connect_timeout, paxos.yield_timeout and paxos.lag_timeout, not those of a test, which are long
  database => d    default 'postgres'
  prepare => code  called with each node before its server starts for the first time
  builds => [...]  where the programs of each node are, if not those of the stage; undef for these
  ground => object where and how the servers run, if not here and as ourselves:
                   directory(node) makes what the node's directory holds,
                   command(node, program, ...) what to execute for that program,
                   host(node) under which address the other nodes reach it,
                   dynamic_memory, if it has that, where dynamic shared memory is

=cut

sub new
{
	my ($class, %opt) = @_;
	my $self = bless {
		database => $opt{database} // 'postgres',
		nodes => [],
		opt => \%opt,
	}, $class;

	# Of a test that has failed the directory stays, and its process id comes again.
	do { $self->{dir} = sprintf '%s/c%d-%d', $work, $$, ++$name_count } until mkdir $self->{dir} or !$!{EEXIST};
	die "$self->{dir}: $!\n" if !-d $self->{dir};
	push @living, $self;

	my $extension = $opt{extension} // 1;
	my $installed = $extension && !grep { $opt{$_} } qw(database prepare builds ground initdb);
	$self->add_server(installed => $installed) for 1 .. ($opt{nodes} // 3);
	$self->start_relay if $opt{relay};
	$_->start for $self->nodes;
	return $self if !$extension;
	for my $n ($installed ? () : $self->nodes)
	{
		$n->sql("CREATE DATABASE $self->{database}", database => 'postgres')
		  if $self->{database} ne 'postgres';
		$n->create_extension;
	}
	$self->form unless defined $opt{form} && !$opt{form};
	return $self;
}

sub add_server
{
	my ($self, %opt) = @_;
	my $number = @{ $self->{nodes} } + 1;
	my $node = PaxosCluster::Node->new($self, $number, %opt);
	push @{ $self->{nodes} }, $node;
	return $node;
}

sub nodes { return @{ $_[0]{nodes} }; }
sub node { return $_[0]{nodes}[ $_[1] - 1 ]; }
sub alive { return grep { $_->{running} && !$_->{stopped} } $_[0]->nodes; }

# The addresses as paxos_create_cluster() wants them.
sub members
{
	my ($self, @nodes) = @_;
	@nodes = $self->nodes unless @nodes;
	return join(', ', map { "'" . $_->member_conninfo . "'" } @nodes);
}

sub form
{
	my ($self, $from) = @_;
	$self->node($from // 1)->sql("SELECT paxos_create_cluster(ARRAY[" . $self->members . "])");
	$self->await_leader;
}

# Stops all servers, and starts them with another build (undef: this one).
sub restart_all_with
{
	my ($self, $bindir) = @_;
	$_->stop for grep { $_->{running} } $self->nodes;
	$_->run_build($bindir) for $self->nodes;
	$_->start for $self->nodes;
	return $self->await_followers;
}

=pod

leader: the node that says of itself that it leads and is ready, or undef.
await_leader([except => node]): waits for one, and returns it.

=cut

sub leader
{
	my ($self, %opt) = @_;
	my ($best, $best_ballot) = (undef, -1);
	for my $n ($self->alive)
	{
		next if $opt{except} && $opt{except} == $n;
		my $r = eval { $n->sql("SELECT ballot FROM paxos.status WHERE role = 'leader'") } // '';
		($best, $best_ballot) = ($n, $r) if $r =~ /^\d+$/ && $r > $best_ballot;
	}
	return $best;
}

sub await_leader
{
	my ($self, %opt) = @_;
	return poll('a leader', sub { $self->leader(%opt) }, $opt{seconds});
}

# Every living node names the same leader and all are connected to it.
sub await_followers
{
	my ($self) = @_;
	my $leader;
	poll('all nodes follow one leader', sub {
		$leader = $self->leader or return 0;
		my $id = $leader->sql("SELECT node_id FROM paxos.status");	# another than of old, if it has rejoined
		for my $n ($self->alive)
		{
			my $l = $n->sql("SELECT leader FROM paxos.status");
			return 0 unless $l eq $id;
		}
		return 1;
	});
	return $leader;
}

=pod

await_equal([nodes]): waits until all these nodes have applied one watermark
with one digest, and returns the watermark.  Dies at once when two of them
show different digests at one watermark: that never heals.

=cut

sub await_equal
{
	my ($self, @nodes) = @_;
	@nodes = $self->alive unless @nodes;
	my %seen;
	return poll('equal watermarks on all nodes', sub {
		my %now;
		for my $n (@nodes)
		{
			my ($applied, $digest) = split /\|/, $n->sql("SELECT applied, digest FROM paxos.status");
			if (defined $seen{$applied} && $seen{$applied} ne $digest)
			{
				BAIL_OUT("nodes differ at slot $applied: $seen{$applied} and $digest on node $n->{number}");
			}
			$seen{$applied} = $digest;
			$now{$applied} = 1;
		}
		return keys %now == 1 ? (keys %now)[0] : 0;
	});
}

=pod

same_everywhere(query, name [, nodes]): a test that the query gives one answer
on all nodes once they stand at one watermark.  Returns the answer.

=cut

sub same_everywhere
{
	my ($self, $query, $name, @nodes) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	@nodes = $self->alive unless @nodes;
	$self->await_equal(@nodes);
	my @answers = map { $_->sql($query) } @nodes;
	my $first = $answers[0];
	is(join("\n--\n", @answers), join("\n--\n", ($first) x @answers), $name);
	return $first;
}

=pod

add_newcomer(name, cut => slots [, roles => [..]]): when more than so many slots are cut, cuts
the logs as far as it goes, so that a snapshot is all that a newcomer can begin with; starts
one more server, with these roles, makes it a member, and returns it when all are equal.

cut_logs(slot, nodes): cuts their logs beyond that slot, and up to the last five slots that are applied.

misses_the_log(node, code): stops a node, does what it is to miss, and cuts the others' logs
beyond what it has applied; starts it, and returns when it has loaded a snapshot.  A witness keeps
its log, so it is down meanwhile.

=cut

sub add_newcomer
{
	my ($self, $name, %opt) = @_;
	$self->node(1)->poll_sql("SELECT truncated > $opt{cut} FROM paxos.status");
	$_->sql('SELECT paxos_truncate_log(0)') for $self->alive;
	my $node = $self->add_server;
	$node->start;
	$node->create_extension;
	$node->sql("CREATE ROLE $_") for @{ $opt{roles} // [] };
	$self->node(1)->sql("SELECT paxos_add_member('" . $node->member_conninfo . "', '$name')");
	$node->poll_sql("SELECT state = 'member' FROM paxos.status");
	$self->await_equal;
	return $node;
}

sub cut_logs
{
	my ($self, $slot, @nodes) = @_;

	# Only durable slots are cut, and a node may have applied more than the caller saw before it stopped that node.
	for my $n (@nodes)
	{
		my $applied = $n->sql('SELECT applied FROM paxos.status');
		$slot = $applied - 6 if $slot < $applied - 6;
	}
	for my $n (@nodes)
	{
		poll('the log is cut', sub {
			$n->sql('SELECT paxos_truncate_log(5)');
			return $n->sql("SELECT truncated > $slot FROM paxos.status") eq 't';
		});
	}
}

sub misses_the_log
{
	my ($self, $node, $code) = @_;
	my $applied = $node->sql("SELECT applied FROM paxos.status");
	$node->stop;
	$code->();
	my @others = $self->alive;
	$others[0]->fill_log(100);
	my @witnesses = grep { $_->sql('SHOW paxos.witness') eq 'on' } @others;
	$self->cut_logs($applied, grep { $_->sql('SHOW paxos.witness') eq 'off' } @others);
	$_->stop for @witnesses;
	$node->start;
	$self->await_followers;
	$node->poll_sql("SELECT state FROM paxos.snapshot_progress", 'loaded');
	$_->start for @witnesses;
	$self->await_followers if @witnesses;
}

=pod

overtake(node, first, other node, second): the second statement builds its command
before the first has run, and gets behind it in the log.  Neither node applies anything in between.  Both
take local locks and read locally, or else one would wait for the other.  Returns the result of the second, as try() does.

start_overtaken(...): the same, but returns a handle of the second for finish_sql().

=cut

sub overtake
{
	my ($self, $winner, $first, $loser, $second) = @_;
	return $loser->finish_sql($self->start_overtaken($winner, $first, $loser, $second));
}

sub start_overtaken
{
	my ($self, $winner, $first, $loser, $second) = @_;
	my @local = (options => '-c paxos.row_locks=local -c paxos.read_consistency=local');
	$winner->sql('SELECT paxos_transfer_leadership(node_id) FROM paxos.status') if $self->await_followers == $loser;
	$self->await_followers;
	my $slot = $self->await_equal;
	my $proposer = $loser->worker_pid('proposer');
	stand_still($proposer);
	my $late = $loser->start_sql($second, @local);
	$loser->poll_sql('SELECT queue_cells > 0 FROM paxos.stats');
	my $send = sub {
		my $started = $winner->start_sql($first, @local);
		$winner->await_commands($slot);
		kill 'CONT', $proposer;
		$winner->await_commands($slot, 2);
		return $started;
	};
	my $r = $winner->finish_sql($loser->held_back(sub { $winner->held_back($send) }));
	croak "node $winner->{number}: $first\n$r->{err}" if !$r->{ok};
	return $late;
}

=pod

start_load(statement => SQL with $1 and $2, clients => per node, nodes => [..],
seconds =>, max =>): writers in the background.  Returns a handle; finish(handle)
ends them and returns the records, [client, operation, outcome, started, ended, detail].

=cut

sub start_load
{
	my ($self, %opt) = @_;
	my $file = sprintf("%s/load%d.out", $self->{dir}, ++$self->{loads});
	my @cmd = ($LOAD, '-q', $opt{statement}, '-o', $file, '-n', $opt{clients} // 1);
	push @cmd, '-s', $opt{seconds} if $opt{seconds};
	push @cmd, '-m', $opt{max} if $opt{max};
	push @cmd, map { $_->conninfo . ' connect_timeout=5' } @{ $opt{nodes} // [ $self->nodes ] };
	my $pid = fork() // die "fork: $!\n";
	if ($pid == 0)
	{
		exec @cmd or POSIX::_exit(127);
	}
	my $h = { pid => $pid, file => $file };
	$self->{running_loads}{$pid} = $h;
	return $h;
}

sub load_records
{
	my ($self, $h) = @_;
	open my $f, '<', $h->{file} or return [];
	my @r = map { chomp; [ split / /, $_, 6 ] } <$f>;
	close $f;
	return \@r;
}

# Waits until so many operations were acknowledged after a moment (or at all).
sub await_acknowledged
{
	my ($self, $h, $n, $since) = @_;
	$since //= 0;
	poll("$n acknowledged operations", sub {
		return $n <= grep { $_->[2] eq 'A' && $_->[3] >= $since } @{ $self->load_records($h) };
	});
}

sub finish_load
{
	my ($self, $h) = @_;
	kill 'TERM', $h->{pid};
	my $end = now() + $PATIENCE;
	while (waitpid($h->{pid}, WNOHANG) == 0)
	{
		if (now() > $end) { kill 'KILL', $h->{pid}; waitpid($h->{pid}, 0); die "load did not end\n"; }
		usleep(10_000);
	}
	delete $self->{running_loads}{ $h->{pid} };
	return $self->load_records($h);
}

=pod

The first table of load_table() makes one row per operation; the second counts
per client, so that a command executed twice shows.  check_load() compares both
with the records on every node given.

=cut

sub load_table
{
	my ($self) = @_;
	my $n = ($self->alive)[0];
	$n->sql("CREATE TABLE load_rows (client int, op int, PRIMARY KEY (client, op)) USING paxos");
	$n->sql("CREATE TABLE load_counts (client int PRIMARY KEY, n bigint NOT NULL) USING paxos");
	$self->await_equal;
}

our $LOAD_INSERT = q{SELECT applied FROM paxos_insert_if_not_exists('load_rows', jsonb_build_object('client', $1::int, 'op', $2::int))};
our $LOAD_COUNT = q{SELECT applied FROM paxos_update_if('load_counts', jsonb_build_object('client', $1::int), '{"n +=": 1}', jsonb_build_object('client', $1::int + 0 * $2::int))};

sub prepare_counts
{
	my ($self, $clients) = @_;
	my $n = ($self->alive)[0];
	$n->sql("SELECT applied FROM paxos_insert_if_not_exists('load_counts', '{\"client\": $_, \"n\": 0}')")
	  for 0 .. $clients - 1;
}

sub check_inserts
{
	my ($self, $records, $name, @nodes) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	@nodes = $self->alive unless @nodes;
	$self->await_equal(@nodes);
	my (%acked, %unknown, %refused, $not_applied);
	for (@$records)
	{
		my ($client, $op, $outcome) = @$_;
		if ($outcome eq 'A') { $acked{"$client|$op"} = 1 }
		elsif ($outcome eq 'U') { $unknown{"$client|$op"} = 1 }
		elsif ($outcome eq 'N') { $refused{"$client|$op"} = 1 }
		else { $not_applied++ }
	}
	is($not_applied // 0, 0, "$name: no fresh key was found taken (nothing was executed twice)");
	for my $n (@nodes)
	{
		my %there = map { $_ => 1 } split /\n/, $n->sql("SELECT client, op FROM load_rows");
		my @lost = grep { !$there{$_} } keys %acked;
		my @false = grep { $refused{$_} } keys %there;
		my @strange = grep { !$acked{$_} && !$unknown{$_} && !$refused{$_} } keys %there;
		is("@lost", '', "$name: node $n->{number} has every one of the " . keys(%acked) . " acknowledged writes");
		is("@false", '', "$name: node $n->{number} has none of the " . keys(%refused) . " refused ones");
		is("@strange", '', "$name: node $n->{number} has nothing nobody wrote");
	}
}

sub check_counts
{
	my ($self, $records, $name, @nodes) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	@nodes = $self->alive unless @nodes;
	$self->await_equal(@nodes);
	my (%acked, %unknown);
	for (@$records)
	{
		$acked{ $_->[0] }++ if $_->[2] eq 'A';
		$unknown{ $_->[0] }++ if $_->[2] eq 'U';
	}
	for my $n (@nodes)
	{
		my @wrong;
		for (split /\n/, $n->sql("SELECT client, n FROM load_counts"))
		{
			my ($client, $count) = split /\|/;
			my $a = $acked{$client} // 0;
			my $u = $unknown{$client} // 0;
			push @wrong, "client $client: counted $count, acknowledged $a, unknown $u"
			  if $count < $a || $count > $a + $u;
		}
		is(join('; ', @wrong), '', "$name: on node $n->{number} each acknowledged increment counts once, each unknown one at most once");
	}
}

# Milliseconds from a moment to the first acknowledgement of an operation that
# was started after it, by the clients of living nodes.
sub gap_ms
{
	my ($self, $records, $since, $until) = @_;
	my $first;
	for (@$records)
	{
		next unless $_->[2] eq 'A' && $_->[3] >= $since;
		$first = $_->[4] if !defined $first || $_->[4] < $first;
	}
	return defined $first ? 1000 * ($first - $since) : undef;
}

sub median
{
	my @s = sort { $a <=> $b } @_;
	return @s % 2 ? $s[ $#s / 2 ] : ($s[ @s / 2 - 1 ] + $s[ @s / 2 ]) / 2;
}

=pod

The relay: a process between the nodes.  cut([1,2], [3]) lets nothing through
between the two groups, in either direction, like a pulled cable: connections
stay and are silent.  heal() lets all through again.

=cut

sub start_relay
{
	my ($self) = @_;
	my @args;
	for my $n ($self->nodes)
	{
		$n->{relay_port} = PaxosCluster::free_port();
		push @args, "$n->{number}:$n->{relay_port}:$n->{port}:$n->{dir}";
	}
	(my $script = __FILE__) =~ s/PaxosCluster\.pm$/relay.pl/;
	my $pid = open(my $to, '|-') // die "fork: $!\n";
	if ($pid == 0)
	{
		exec $^X, $script, "$self->{dir}/relay.log", @args or POSIX::_exit(127);
	}
	$to->autoflush(1);
	$self->{relay} = { pid => $pid, to => $to };
	poll('the relay listens', sub { IO::Socket::INET->new(PeerAddr => '127.0.0.1', PeerPort => $self->node(1)->{relay_port}) });
}

sub relay_command
{
	my ($self, $line) = @_;
	my $to = $self->{relay}{to};
	my $mark = ++$self->{relay_marks};
	print $to "$line\nmark $mark\n";
	poll("the relay does '$line'", sub { -e "$self->{dir}/relay.log.$mark" });
}

sub cut
{
	my ($self, $a, $b) = @_;
	$self->relay_command("cut " . join(',', @$a) . " " . join(',', @$b));
}

sub heal { $_[0]->relay_command("heal"); }

# End everything; called for every cluster when the test ends, however it ends.
sub stop_all
{
	my ($self) = @_;
	kill 'KILL', $_ for keys %{ $self->{running_loads} // {} };
	for my $n ($self->nodes, @{ $self->{copies} // [] })
	{
		$n->sigcont if $n->{stopped};
		$n->{ended} = 1 if $n->{installed} && $n->{running} && ($n->postmaster_pid // '') eq $n->{pid};
		$n->kill9 if $n->{running};
		$n->forget_memory;
	}
	if ($self->{relay})
	{
		kill 'KILL', $self->{relay}{pid};
		close $self->{relay}{to};
		delete $self->{relay};
	}
}

# Told to end, by who interrupts the tests or for the time is over, the servers end as well; but a
# child that has not executed its program yet has none.
my $test = $$;
$SIG{TERM} = sub { $$ == $test ? exit 143 : POSIX::_exit(143) };

# A server starts again after a failed assertion, so a test need not notice it.
my @failed_assertions;

sub failed_assertions
{
	my ($self) = @_;
	return map { $_->log_since(0) =~ /^TRAP: .*/mg } $self->nodes, @{ $self->{copies} // [] };
}

# Ends all clusters but the spared one.  The directories of a test that failed are kept: its logs say why.
sub end_clusters
{
	my ($passed, $spared) = @_;
	my @ending = grep { !$spared || $_ != $spared } @living;
	@living = $spared // ();
	for my $c (@ending) { eval { $c->stop_all }; }
	push @failed_assertions, map { $_->failed_assertions } @ending;
	if ($passed && !@failed_assertions && !$ENV{PAXOS_KEEP})
	{
		$_->leave_databases for grep { $_->{ended} } map { $_->nodes } @ending;
		system('rm', '-rf', $_->{dir}) for @ending;
	}
	else
	{
		print STDERR "# servers kept in $_->{dir}\n" for @ending;
	}
	return;
}

END
{
	my $status = $?;
	end_clusters($status == 0 && Test::More->builder->is_passing);
	print STDERR "# $failed_assertions[0]\n" if @failed_assertions;
	$? = $status || (@failed_assertions ? 1 : 0);
}

# ---------------------------------------------------------------------------
package PaxosCluster::Node;

use strict;
use warnings;

use Carp;
use PaxosForkServer;
use POSIX qw(:sys_wait_h);
use Time::HiRes qw(usleep);
use Test::More;

sub new
{
	my ($class, $cluster, $number, %opt) = @_;
	my $self = bless {
		cluster => $cluster,
		number => $number,
		port => PaxosCluster::free_port(),
		dir => "$cluster->{dir}/node$number",
	}, $class;
	my %o = (%{ $cluster->{opt} }, %opt);
	mkdir $self->{dir};
	$self->{ground} = $o{ground};
	$self->{ground}->directory($self) if $self->{ground};
	$self->run_build($o{builds}[ $number - 1 ]) if $o{builds};
	$self->{installed} = $o{installed};
	$self->make_datadir(@{ $o{initdb} // [] });
	my $listen = join ',', keys %{ { map { $_ => 1 } '127.0.0.1', $self->host } };
	# Dynamic shared memory in files of the data directory: what a server that is killed leaves goes
	# with them, and does not fill the machine's memory.  Unless the ground says better.
	my $shared = UNIVERSAL::can($self->{ground}, 'dynamic_memory') ? $self->{ground}->dynamic_memory : 'mmap';
	$self->conf(<<"END");
listen_addresses = '$listen'
port = $self->{port}
unix_socket_directories = ''
max_connections = 200
shared_buffers = 32MB
dynamic_shared_memory_type = $shared
max_wal_size = 1GB
log_line_prefix = '%m [%p] %b %q%a '
log_statement = none
shared_preload_libraries = 'paxos_ext'
paxos.database = '$cluster->{database}'
END
	# A machine may be slow, or stand still for a while, without a word about what is tested;
	# a network that is cut has to be noticed.
	$self->conf("paxos.statement_timeout = '120s'\npaxos.yield_timeout = '2s'\npaxos.lag_timeout = 0") unless $o{impatient};
	$self->conf("paxos.connect_timeout = '10s'") unless $o{impatient} || $o{relay};
	if (!$o{fsync})
	{
		$self->conf("fsync = off\nfull_page_writes = off\npaxos.allow_fsync_off = on\n");
	}
	$self->let_in($self->host) if $self->host ne '127.0.0.1';
	$self->conf($o{conf}) if $o{conf};
	$o{prepare}->($self) if $o{prepare};
	return $self;
}

my @CREATE_EXTENSION = ('CREATE EXTENSION paxos_ext', 'CREATE ROLE node LOGIN IN ROLE paxos_peer');

# Creates the extension in a data directory that is to be copied.
sub install_in
{
	my ($self, $datadir) = @_;
	my $settings = "-F -p $self->{port} -h 127.0.0.1 -c unix_socket_directories= -c shared_preload_libraries=paxos_ext";
	$self->run('start', 'pg_ctl', '-D', $datadir, '-l', "$self->{dir}/install.log", '-o', $settings, '-w', 'start');
	my $r = $self->try(join ";\n", @CREATE_EXTENSION);
	$self->run('stop', 'pg_ctl', '-D', $datadir, '-w', 'stop');
	croak "cannot create the extension: $r->{err}" if !$r->{ok};
	return;
}

# Copying and removing the files of the databases is a quarter of what a short test costs, and most of them never change.  So
# a server whose processes have all ended leaves its directory "base" to a later one.
sub leave_databases
{
	my ($self) = @_;
	mkdir "$work/spare";
	rename $self->datadir . '/base', "$work/spare/$self->{port}";
	return;
}

# Takes such a directory, and removes all that is not as in the original.  A copy has the modification time of its original.
sub reuse_databases
{
	my ($self, $original) = @_;
	my $datadir = $self->datadir;
	my $state = sub { join ' ', map { $_ // '' } (Time::HiRes::lstat($_[0]))[ 2, 3, 7, 9 ] };    # mode, links, size, time
	mkdir $datadir or return;
	List::Util::any { rename $_, "$datadir/base" } glob "$work/spare/*" or return;
	my @changed = grep { !-d $original . substr($_, length $datadir) } glob "$datadir/base/*";
	push @changed, grep { $state->($_) ne $state->($original . substr($_, length $datadir)) } glob "$datadir/base/*/*";
	unlink $_ or system('rm', '-rf', $_) == 0 or die "cannot remove $_\n" for reverse @changed;
	return;
}

# What initdb makes is made once for each version and set of options, with and without the extension, and copied; but no two servers may
# have the same system identifier, which stands at the head of pg_control.
sub make_datadir
{
	my ($self, @options) = @_;
	my @initdb = ('initdb', '-N', '-A', 'trust', '-U', 'postgres', '--no-instructions', '--encoding=UTF8', '--locale=C', @options);
	return $self->run('initdb', @initdb, '-D', $self->datadir) if $self->{ground} || $self->{bindir};
	my $made = join '', "$work/initdb", PaxosCluster::major(), @options, $self->{installed} ? '-installed' : ();
	if (!-d $made)
	{
		$self->run('initdb', @initdb, '-D', "$self->{dir}/made");
		$self->install_in("$self->{dir}/made") if $self->{installed};
		unlink glob "$self->{dir}/made/pg_wal/0*";    # pg_resetwal replaces it
		rename "$self->{dir}/made", $made or -d $made or die "$made: $!\n";    # or another test was quicker
	}
	$self->reuse_databases($made) if $self->{installed};
	system('cp', '-auT', $made, $self->datadir) == 0 or die "cannot copy $made\n";
	open my $f, '+<', $self->datadir . '/global/pg_control' or die $!;
	print $f pack 'VV', map { int(rand(2**31)) } 1, 2;
	close $f;
	$self->run('a system identifier', 'pg_resetwal', '-f', '-D', $self->datadir);
	return 1;
}

# A server beside the members, on a data directory that 'fill' makes, with a port
# of its own: a copy of a node, a standby of it.
sub copy
{
	my ($self, $name, $fill) = @_;
	my $copy = bless {
		cluster => $self->{cluster},
		number => "$self->{number}$name",
		port => PaxosCluster::free_port(),
		dir => "$self->{cluster}{dir}/node$self->{number}$name",
	}, ref $self;
	mkdir $copy->{dir};
	$fill->($copy);
	$copy->conf("port = $copy->{port}");
	push @{ $self->{cluster}{copies} }, $copy;
	return $copy;
}

# Where its programs are: those of another build after run_build(directory), from
# the next start on.
sub bindir { return $_[0]{bindir} // $PaxosCluster::BINDIR; }
sub run_build { my ($self, $bindir) = @_; $self->{bindir} = $bindir; }

# Restarts the server with another build (undef: this one), and waits until it knows a leader.
sub restart_with
{
	my ($self, $bindir) = @_;
	$self->stop if $self->{running};
	$self->run_build($bindir);
	$self->start;
	$self->poll_sql('SELECT leader IS NOT NULL AND learner_running FROM paxos.status');
	return;
}

sub id { return $_[0]{number}; }
sub datadir { return "$_[0]{dir}/data"; }
sub logfile { return "$_[0]{dir}/server.log"; }

# Trust, as initdb gives to loopback, for the network of the members.
sub let_in
{
	my ($self, $host) = @_;
	open my $f, '>>', $self->datadir . "/pg_hba.conf" or die $!;
	print $f "host all all $host/24 trust\n";
	close $f;
}

# The address for peers; clients always use the server's own loopback.
sub host { my ($self) = @_; return $self->{ground} ? $self->{ground}->host($self) : '127.0.0.1'; }

# What to execute to run a program as this node's server runs.
sub command
{
	my ($self, $program, @args) = @_;
	return $self->{ground} ? $self->{ground}->command($self, $program, @args) : ($program, @args);
}

sub conf
{
	my ($self, $lines) = @_;
	open my $f, '>>', $self->datadir . "/postgresql.conf" or die $!;
	print $f "$lines\n";
	close $f;
}

# For clients, and for peers (through the relay if there is one).
sub conninfo
{
	my ($self) = @_;
	return "host=127.0.0.1 port=$self->{port} dbname=$self->{cluster}{database} user=postgres";
}

sub member_conninfo
{
	my ($self) = @_;
	my $port = $self->{relay_port} // $self->{port};
	return 'host=' . $self->host . " port=$port dbname=$self->{cluster}{database} user=node";
}

# The environment in which a backend starts and exits fastest.  The postmaster resolves all symbols for it.
my %CHEAP_BACKENDS =
  $PaxosCluster::LOAD ? (LD_BIND_NOW => 1, LD_PRELOAD => $PaxosCluster::LOAD =~ s{[^/]*$}{quick_exit.so}r) : ();

# Run a program of the stage, quietly; its output is shown when it fails.
sub run
{
	my ($self, $what, $program, @args) = @_;
	my $log = "$self->{dir}/$program.log";
	my $pid = fork() // die "fork: $!\n";
	if ($pid == 0)
	{
		open STDIN, '<', '/dev/null';
		open STDOUT, '>>', $log;
		open STDERR, '>&', \*STDOUT;
		local %ENV = (%CHEAP_BACKENDS, %ENV) if $program eq 'pg_ctl' && !$self->{ground};
		exec $self->command($self->bindir . "/$program", @args) or POSIX::_exit(127);
	}
	waitpid($pid, 0);
	return 1 if $? == 0;
	my $r = $?;
	return 0 if $what eq 'try';
	croak "node $self->{number}: $what failed ($r):\n" . tail($log) . tail($self->logfile);
}

sub tail
{
	my ($file, $lines) = @_;
	open my $f, '<', $file or return '';
	my @l = <$f>;
	close $f;
	$lines //= 20;
	@l = @l[ -$lines .. -1 ] if @l > $lines;
	return join '', @l;
}

sub start
{
	my ($self, %opt) = @_;
	my $ok = $self->run($opt{try} ? 'try' : 'start', 'pg_ctl', '-D', $self->datadir, '-l', $self->logfile,
		'-w', '-t', $PaxosCluster::PATIENCE, ($opt{arguments} ? ('-o', $opt{arguments}) : ()), 'start');
	return 0 if !$ok;
	$self->{running} = 1;
	$self->{ended} = 0;
	$self->{stopped} = 0;
	$self->{pid} = $self->postmaster_pid;
	return 1;
}

sub stop
{
	my ($self, $mode) = @_;
	$self->run('stop', 'pg_ctl', '-D', $self->datadir, '-m', $mode // 'fast', '-w', '-t', $PaxosCluster::PATIENCE, 'stop');
	$self->{running} = 0;
}

sub restart
{
	my ($self, $mode) = @_;
	$self->run('restart', 'pg_ctl', '-D', $self->datadir, '-l', $self->logfile, '-m', $mode // 'fast',
		'-w', '-t', $PaxosCluster::PATIENCE, 'restart');
	$self->{pid} = $self->postmaster_pid;
}

sub reload { my ($self) = @_; kill 'HUP', $self->{pid}; }

sub postmaster_pid
{
	my ($self) = @_;
	open my $f, '<', $self->datadir . "/postmaster.pid" or return undef;
	my $pid = <$f>;
	close $f;
	chomp $pid;
	return $pid;
}

# Every process of this server, its postmaster first.
sub pids
{
	my ($self) = @_;
	my $p = $self->{pid};
	open my $f, '<', "/proc/$p/task/$p/children" or return ($p);
	my $c = <$f> // '';
	close $f;
	return ($p, split ' ', $c);
}

=pod

kill9: the whole server at once.  The postmaster is stopped first, so that it
starts no child behind our back; then all die together.  Returns the moment.

=cut

sub kill9
{
	my ($self) = @_;
	PaxosCluster::stop_process($self->{pid});
	$self->note_memory;
	my @pids = $self->pids;
	my $t = PaxosCluster::now();
	kill 'KILL', @pids;
	PaxosCluster::poll('the killed processes are gone', sub {
		for my $p (@pids)
		{
			waitpid($p, WNOHANG);
			next unless open my $f, '<', "/proc/$p/stat";
			my $s = <$f> // '';
			return 0 unless $s =~ /\) Z/;
		}
		return 1;
	});
	# One may have died between the two looks.  Behind a power cut the file below cannot be removed.
	waitpid($_, WNOHANG) for @pids;
	# In a container whose first process buries nobody, the dead postmaster stays
	# visible as a zombie, and would be taken for a living server.
	if (-e "/proc/$self->{pid}" && open my $f, '<', $self->datadir . '/postmaster.pid')
	{
		my ($port, $sockets) = (map { s/\n//r } <$f>)[ 3, 4 ];
		close $f;
		unlink $self->datadir . '/postmaster.pid', $sockets ? "$sockets/.s.PGSQL.$port.lock" : ();
	}
	$self->{running} = 0;
	return $t;
}

# A server that is killed leaves its System V shared memory behind, for its next life to
# find; of a test's servers that is never, and a machine has only some thousand pieces.
sub note_memory
{
	my ($self) = @_;
	open my $f, '<', $self->datadir . '/postmaster.pid' or return;
	my @lines = <$f>;
	$self->{memory} = (split ' ', $lines[6])[1] if @lines > 6;
}

sub forget_memory
{
	my ($self) = @_;
	my $rmid = 0;
	shmctl($self->{memory}, $rmid, 0) if defined $self->{memory};
	delete $self->{memory};
}

# The postmaster first, as above: a child that it has just forked is one of those listed.
sub sigstop
{
	my ($self) = @_;
	PaxosCluster::stop_process($self->{pid});
	PaxosCluster::stop_process($_) for $self->pids;
	$self->{stopped} = 1;
}
sub sigcont { my ($self) = @_; kill 'CONT', $_ for reverse $self->pids; $self->{stopped} = 0; }

# The pid of a background worker: 'proposer' or 'learner'.
sub worker_pid
{
	my ($self, $which) = @_;
	return $self->sql("SELECT pid FROM pg_stat_activity WHERE backend_type = 'paxos $which'");
}

# What code returns, called while the learner does not apply.
sub held_back
{
	my ($self, $code) = @_;
	my $learner = $self->worker_pid('learner');
	PaxosCluster::stand_still($learner);
	my $r = $code->();
	kill 'CONT', $learner;
	return $r;
}

=pod

overtaken(session, sql, code): the answer to a statement whose command waits in this node's queue while code runs.
The session must need no other message first: it reads and locks locally.

=cut

sub overtaken
{
	my ($self, $session, $sql, $code) = @_;
	my $onlooker = $self->session;
	$onlooker->query('SET paxos.read_consistency = local');
	my $proposer = $self->worker_pid('proposer');
	PaxosCluster::stand_still($proposer);
	$session->ask($sql);
	PaxosCluster::poll("node $self->{number}: a command is queued for $sql",
		sub { $onlooker->query("SELECT waits_for IN ('queue', 'leader') FROM paxos.activity WHERE pid = $session->{pid}") eq 't' });
	$code->();
	kill 'CONT', $proposer;
	$onlooker->close;
	return $session->answer;
}

=pod

hold_learner_when(sql): stops the learner at a moment when that query says true of what it is in the
middle of, and returns its pid.  It gets on in short steps meanwhile: however busy the machine is, that
moment is not missed.

=cut

sub hold_learner_when
{
	my ($self, $sql) = @_;
	my $s = $self->session;
	my $senders = q{SELECT pid FROM pg_stat_activity WHERE application_name = 'paxos node' AND query LIKE '%paxos.snapshot%'};
	my $learner;
	PaxosCluster::poll("node $self->{number}: the learner is where $sql", sub {
		$learner = $s->query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'paxos learner'");

		# A learner that loads a snapshot need never wait, unless its source does.
		PaxosCluster::stop_process($learner) if $learner =~ /^\d+$/;
		my @senders = map { $_->try($senders)->{out} =~ /\d+/g } grep { $_ != $self } $self->{cluster}->alive;
		kill 'STOP', @senders;
		my $stands = eval { PaxosCluster::stand_still($learner); 1 };
		kill 'CONT', @senders;
		return 0 if !$stands;
		return 1 if $s->query($sql) eq 't';
		kill 'CONT', $learner;
		return 0;
	});
	$s->close;
	return $learner;
}

=pod

tamper(table, sql): changes a consensus table on this node alone, behind the extension's back, as one
who knows the catalogs can.

=cut

sub tamper
{
	my ($self, $table, $sql) = @_;
	return $self->sql("SET allow_system_table_mods = on; SET paxos.read_consistency = local;
		UPDATE pg_class SET relam = (SELECT oid FROM pg_am WHERE amname = 'heap') WHERE oid = '$table'::regclass;
		UPDATE pg_trigger SET tgenabled = 'D' WHERE tgrelid = '$table'::regclass;
		$sql;
		UPDATE pg_trigger SET tgenabled = 'A' WHERE tgrelid = '$table'::regclass;
		UPDATE pg_class SET relam = (SELECT oid FROM pg_am WHERE amname = 'paxos') WHERE oid = '$table'::regclass;");
}

# Restarts the node with a table extended to so many gigabytes.  Sparse files stand for the dead rows that a role can leave behind.
sub bloat
{
	my ($self, $table, $gigabytes) = @_;
	my $file = $self->datadir . '/' . $self->sql("SELECT pg_relation_filepath('$table')");
	$self->stop;
	for my $n (0 .. $gigabytes - 1)
	{
		my $segment = $n == 0 ? $file : "$file.$n";
		open my $f, '>>', $segment or croak "$segment: $!";
		truncate $f, 1024**3 or croak "$segment: $!";
		close $f;
		chown((stat $file)[ 4, 5 ], $segment);
	}
	$self->start;
	PaxosCluster::poll('the node is ready', sub { $self->try('SELECT paxos_barrier()')->{ok} });
	return;
}

sub create_extension
{
	my ($self) = @_;
	$self->sql($_) for @CREATE_EXTENSION;
}

=pod

try(sql, [database =>, user =>, host port]): runs it through psql and returns a
hash: ok, out, sqlstate, message (primary), err (everything).
sql(...): the same, returns out, dies on an error.

=cut

my $PSQL_SECONDS = 300;
my $FORK_SERVER = $PaxosCluster::LOAD && $PaxosCluster::LOAD =~ s{[^/]*$}{fork_server.so}r;

sub try
{
	my ($self, $sql, %opt) = @_;
	return $self->finish_sql($self->start_sql($sql, %opt)) if $self->{ground} || !$FORK_SERVER;

	my $base = $self->write_script($sql);
	local $ENV{PGOPTIONS} = $opt{options} if $opt{options};
	local $ENV{PGAPPNAME} = $opt{name} if $opt{name};
	my $server = PaxosForkServer->of($FORK_SERVER, $self->psql_command(%opt));
	my $status = $server->run("$base.in", "$base.out", "$base.err", $PSQL_SECONDS)
	  // croak "node $self->{number}: no answer to: $sql";
	return $self->finish_sql({ base => $base, status => $status });
}

# Writes the input of a psql.  Returns the name of its files without their suffixes.
sub write_script
{
	my ($self, $sql) = @_;
	my $base = sprintf("%s/psql%d", $self->{dir}, ++$self->{psqls});
	open my $f, '>', "$base.in" or die "$base.in: $!";
	print $f $sql;
	print $f ';' unless $sql =~ /[;\n]\s*$/;
	print $f "\n";
	close $f;
	return $base;
}

sub psql_command
{
	my ($self, %opt) = @_;
	my $db = $opt{database} // $self->{cluster}{database};
	my $user = $opt{user} // 'postgres';
	return $self->command("$PaxosCluster::BINDIR/psql", '-XAtq', '-v', 'ON_ERROR_STOP=1', '-v', 'VERBOSITY=verbose',
		'-d', "host=127.0.0.1 port=$self->{port} dbname=$db user=$user connect_timeout=60");
}

# The two halves of try(), for statements that run beside others.
sub start_sql
{
	my ($self, $sql, %opt) = @_;
	my $base = $self->write_script($sql);
	my $pid = fork() // die "fork: $!\n";
	if ($pid == 0)
	{
		open STDIN, '<', "$base.in";
		open STDOUT, '>', "$base.out";
		open STDERR, '>', "$base.err";
		$ENV{PGOPTIONS} = $opt{options} if $opt{options};
		$ENV{PGAPPNAME} = $opt{name} if $opt{name};
		exec $self->psql_command(%opt) or POSIX::_exit(127);
	}
	return { pid => $pid, base => $base, sql => $sql };
}

sub running_sql { my ($self, $h) = @_; return !defined $h->{status} && kill(0, $h->{pid}) && !reap($h); }

sub reap
{
	my ($h) = @_;
	my $r = waitpid($h->{pid}, WNOHANG);
	return 0 if $r == 0;
	$h->{status} = $?;
	return 1;
}

sub finish_sql
{
	my ($self, $h, $seconds) = @_;
	my $end = PaxosCluster::now() + ($seconds // $PSQL_SECONDS);
	until (defined $h->{status} || reap($h))
	{
		if (PaxosCluster::now() > $end)
		{
			kill 'KILL', $h->{pid};
			waitpid($h->{pid}, 0);
			croak "node $self->{number}: no answer to: $h->{sql}";
		}
		usleep(2_000);
	}
	my %r = (ok => $h->{status} == 0, out => slurp("$h->{base}.out"), err => slurp("$h->{base}.err"));
	unlink map { "$h->{base}.$_" } qw(in out err);
	($r{sqlstate}, $r{message}) = ($1, $2) if $r{err} =~ /(?:ERROR|FATAL):  ([0-9A-Z]{5}): (.*)/;
	$r{detail} = $1 if $r{err} =~ /^DETAIL:  (.*)/m;
	$r{hint} = $1 if $r{err} =~ /^HINT:  (.*)/m;
	$r{sqlstate} //= $r{ok} ? '00000' : 'lost';
	return \%r;
}

sub slurp
{
	my ($file) = @_;
	open my $f, '<', $file or return '';
	local $/;
	my $s = <$f> // '';
	close $f;
	$s =~ s/\n\z//;
	return $s;
}

sub sql
{
	my ($self, $sql, %opt) = @_;
	my $r = $self->try($sql, %opt);
	croak "node $self->{number}: $sql\n$r->{err}" unless $r->{ok};
	return $r->{out};
}

# Makes so many log entries, with keys of paxos.kv.
sub fill_log
{
	my ($self, $entries) = @_;
	return $self->sql(join '', map { "SELECT paxos_kv_put('k$_', '1');" } 1 .. $entries);
}

# Statements that put a row of 100 kB that does not compress into big (id, v) for each id, each in a slot of its own.
sub big_rows
{
	my (@ids) = @_;
	return join '', map { "SELECT applied FROM paxos_insert_if_not_exists('big', jsonb_build_object('id', $_, 'v', "
		. "(SELECT string_agg(md5(random()::text || j), '') FROM generate_series(1, 3200) j)));\n" } @ids;
}

# A test that a statement fails with this SQLSTATE (and message).
sub fails
{
	my ($self, $sql, $sqlstate, $like, $name, %opt) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my $r = $self->try($sql, %opt);
	my $good = $r->{sqlstate} eq $sqlstate && $r->{err} =~ $like;
	ok($good, $name) or diag("wanted $sqlstate $like, got: $r->{sqlstate} $r->{out} $r->{err}");
	return $r;
}

=pod

session: a psql that stays connected.  ask(sql) sends and does not wait;
answer waits for everything asked so far and returns what came since the last
answer, standard error included; pid is its backend's.

=cut

sub session
{
	my ($self, %opt) = @_;
	my $base = sprintf("%s/session%d", $self->{dir}, ++$self->{psqls});
	my $db = $opt{database} // $self->{cluster}{database};
	my $user = $opt{user} // 'postgres';
	my $pid = open(my $to, '|-') // die "fork: $!\n";
	if ($pid == 0)
	{
		open STDOUT, '>', "$base.out";
		open STDERR, '>&', \*STDOUT;
		exec $self->command("$PaxosCluster::BINDIR/psql", '-XAtq', '-v', 'VERBOSITY=verbose',
			'-d', "host=127.0.0.1 port=$self->{port} dbname=$db user=$user connect_timeout=60")
		  or POSIX::_exit(127);
	}
	$to->autoflush(1);
	my $s = bless { to => $to, out => "$base.out", seen => 0, marks => 0, psql => $pid }, 'PaxosCluster::Session';
	$s->{pid} = $s->query("SELECT pg_backend_pid()");
	return $s;
}

sub poll_sql
{
	my ($self, $sql, $wanted, $seconds) = @_;
	$wanted //= 't';
	my $last = '';
	my $r = eval {
		PaxosCluster::poll("node $self->{number}: $sql is $wanted", sub {
			$last = $self->sql($sql);
			return $last eq $wanted;
		}, $seconds);
	};
	croak "$@ (last: $last)" unless $r;
	return 1;
}

=pod

await_commands(slot [, n]): waits until this node knows that so many commands (one) have been decided
behind that slot.  Slots are no measure of it: where the machine is busy a new leader comes when it
likes, and begins with a no-op.

=cut

sub await_commands
{
	my ($self, $slot, $n) = @_;
	$n //= 1;
	return $self->poll_sql("SELECT coalesce(sum(commands), 0) >= $n FROM paxos.log WHERE chosen AND slot > $slot");
}

# The journal has moved to paxos.log_entry (acceptor/journal.c).  Needs the learner.
sub await_log_table
{
	my ($self) = @_;
	return $self->poll_sql('SELECT NOT EXISTS (SELECT FROM paxos.log_entries((SELECT max(slot) + 1 FROM paxos.log_entry)))');
}

# Holds the SET ACCESS METHOD paxos that $begin starts, after it has sent its rows, when it reads this sequence of its table.
# It goes on when the transaction of the returned session ends.
#
# The conversion's first transaction locks the sequence, too.  So a statement queues behind that one, keeps the lock while it
# waits for the returned session, and then fails.
sub hold_conversion
{
	my ($self, $sequence, $begin) = @_;
	my $waits = sub { $self->poll_sql("SELECT count(*) FROM pg_locks WHERE NOT granted AND relation = '$sequence'::regclass AND mode = '$_[0]'", 1) };
	$self->sql('SET paxos.ddl = tables; CREATE TABLE IF NOT EXISTS conversion_gate () USING heap');
	my $blocker = $self->session;
	$blocker->query("BEGIN; LOCK conversion_gate; SAVEPOINT queue; ALTER SEQUENCE $sequence CACHE 1");
	$begin->();
	$waits->('ShareUpdateExclusiveLock');
	$blocker->{queued} = $self->session;
	$blocker->{queued}->ask("ALTER SEQUENCE $sequence OWNED BY conversion_gate.missing");
	$waits->('ShareRowExclusiveLock');
	$blocker->query('ROLLBACK TO queue');
	$waits->('RowExclusiveLock');
	return $blocker;
}

# A linearizable snapshot of a query: everything acknowledged before is in it.
sub sql_after_barrier
{
	my ($self, $sql, %opt) = @_;
	my $out = $self->sql("SELECT paxos_barrier() > 0;\n$sql", %opt);
	$out =~ s/\At\n?//;
	return $out;
}

sub log_size { my ($self) = @_; return -s $self->logfile // 0; }

sub log_since
{
	my ($self, $offset) = @_;
	open my $f, '<', $self->logfile or return '';
	seek $f, $offset, 0;
	local $/;
	my $s = <$f> // '';
	close $f;
	return $s;
}

# ---------------------------------------------------------------------------
package PaxosCluster::Session;

use strict;
use warnings;

sub ask
{
	my ($self, $sql) = @_;
	local $SIG{PIPE} = 'IGNORE';
	my $to = $self->{to};
	$self->{marks}++;
	print $to "$sql;\n\\echo mark $self->{marks}\n";
}

sub answer
{
	my ($self, $seconds) = @_;
	my $text;
	PaxosCluster::poll('an answer in a session', sub {
		my $has_ended = !$self->alive;    # first, or its last words could be missed
		$text = substr(PaxosCluster::Node::slurp($self->{out}) . "\n", $self->{seen});
		return $text =~ /^mark $self->{marks}$/m || $has_ended;
	}, $seconds);
	$self->{seen} += length $text;
	$text =~ s/^mark \d+\n//mg;
	$text =~ s/\n+\z//;
	return $text;
}

sub answered
{
	my ($self) = @_;
	my $text = PaxosCluster::Node::slurp($self->{out}) . "\n";
	return $text =~ /^mark $self->{marks}$/m;
}

sub query { my ($self, $sql) = @_; $self->ask($sql); return $self->answer; }

# The answer to a COMMIT that may fail.  A cancellation that meets it before it has begun leaves
# a failed block, as in any PostgreSQL; that is ended, too.
sub end { my ($self) = @_; my $answer = $self->query('COMMIT'); $self->query('ROLLBACK'); return $answer; }

sub alive { my ($self) = @_; return waitpid($self->{psql}, POSIX::WNOHANG()) == 0; }

sub close { my ($self) = @_; local $SIG{PIPE} = 'IGNORE'; close $self->{to}; }

# A test that has died does not wait for the answer, which may take ten minutes.
sub DESTROY
{
	my ($self) = @_;
	local ($@, $!, $?);
	kill 'KILL', $self->{psql} if $self->alive && !eval { $self->answered };
	return;
}

1;
