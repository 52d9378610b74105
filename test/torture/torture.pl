# A torture run: a cluster of real servers, clients on every node, and a nemesis.
#
#   torture.pl --bin DIR [--time S] [--seed N] [--nodes 3|5] [--kinds a,b] [--brisk]
#              [--loopback] [--witness] [--relaxed | --replicated | --server | --jobs] [--plan] [--user NAME]
#
#   --bin       programs of scripts/lib/common.sh build_test_programs
#   --kinds     only these kinds of faults
#   --brisk     short faults and short pauses: every kind within two minutes
#   --loopback  not in namespaces, although we are root
#   --witness   the last node is a witness, and each kind of fault happens to it first
#   --relaxed   with the settings that choose speed: local locks and reads, and interleaved sequences
#   --replicated  a replicated database whose members leave and join (TortureReplicated.pm), with an application as its
#               client (TortureApplication.pm).  The other clients need local tables and a node that stays a member
#   --server    as --replicated, but the whole server is replicated, and members are also replaced (TortureServer.pm)
#   --jobs      a replicated database with advisory locks, batches of row locks and a subscription (TortureJobs.pm).  It
#               implies --loopback
#   --plan      print the schedule, and end
#   --user      whom servers run as, if we are root
#
# With an even seed node 1 has a priority: leadership comes back to it after each fault, and at the end it leads.
#
# In order: make the ground and the cluster; start the clients; let the nemesis
# follow its schedule; take everything back, start every server, and wait for
# service on every node, with a bound; end the clients; check; report.  Exit status
# 0: nothing is wrong.  1: something is, and everything is kept.  2: could not run.
#
# Written below PAXOS_WORK: schedule, nemesis.log, the clients' history, and each node's
# directory with its server.log.  PAXOS_BINDIR: programs of the stage.
#
# As root everything happens in namespaces of its own (mounts, processes, IPC,
# network): what a run makes, filesystems and interfaces and processes, ends
# with its first process, even if that is killed.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/../lib", $FindBin::Bin;
use Getopt::Long;
use POSIX qw(:sys_wait_h strftime);
use Time::HiRes qw(usleep time);
use TortureGround;

my %o = (time => 60, seed => 1, nodes => 3, clients => 4, user => (getpwuid $>)[0]);
GetOptions(\%o, 'time=i', 'seed=i', 'nodes=i', 'bin=s', 'kinds=s', 'loopback', 'witness', 'relaxed', 'replicated', 'server', 'jobs', 'brisk', 'plan', 'clients=i', 'user=s') or exit 2;
$o{replicated} = 1 if $o{server};
if ($o{replicated} && ($o{witness} || $o{relaxed})) { print STDERR "--replicated and --server exclude --witness and --relaxed\n"; exit 2; }
if ($o{jobs} && grep { $o{$_} } qw(witness relaxed replicated)) { print STDERR "--jobs excludes --witness, --relaxed, --replicated and --server\n"; exit 2; }
$o{loopback} = 1 if $o{jobs};
my $why_loopback = $o{loopback} ? 'as asked' : TortureGround::enter_namespaces();
$o{loopback} = 1 if $why_loopback;
require PaxosCluster;
require Nemesis;
require TortureWork;
require TortureReport;
require TortureApplication;
require TortureJobs;
require TortureReplicated;
require TortureServer;

my @openers;
if ($o{replicated})
{
	no warnings 'once';
	my %kinds = (%TortureReplicated::KINDS, $o{server} ? %TortureReplicated::KINDS_OF_SERVER : ());
	@openers = sort keys %kinds;
	%Nemesis::KINDS = (%Nemesis::KINDS, %kinds);
}
delete $Nemesis::KINDS{stop_client} if $o{replicated} || $o{jobs};		# there are no clients of locks.c

# A test's END of PaxosCluster removes directories; a torture run keeps or
# removes as a whole (scripts/torture).
$ENV{PAXOS_KEEP} = 1;
my $dir = $ENV{PAXOS_WORK};
$| = 1;
my $begun = PaxosCluster::now();
open my $logfile, '>', "$dir/nemesis.log" or die "$dir/nemesis.log: $!\n";
$logfile->autoflush(1);

sub say_ { print "$_[0]\n"; print $logfile sprintf("%s %s\n", stamp(), $_[0]); }
sub stamp { my $t = time; return strftime('%H:%M:%S', gmtime $t) . sprintf('.%03d', 1000 * ($t - int $t)); }
my $run_began;
sub note_
{
	my ($text) = @_;
	my $line = sprintf('%8.2f  %s', defined $run_began ? PaxosCluster::now() - $run_began : 0, $text);
	print "$line\n";
	print $logfile stamp() . " $line\n";
}

my ($cluster, $ground, $work, @wrong, $interrupted);
sub wrong { push @wrong, $_[0]; say_("WRONG: $_[0]"); }
$SIG{INT} = $SIG{TERM} = $SIG{HUP} = sub { $interrupted = shift; die "interrupted\n"; };

TortureGround::adopt_orphans();

my $status = eval { main(); 1 } ? (@wrong ? 1 : 0) : do {
	my $e = $@;
	if ($interrupted) { say_("interrupted by SIG$interrupted"); 2; }
	else { wrong($e); 1; }
};
eval { $work->kill if $work; };
eval { $cluster->stop_all if $cluster; };
my ($passed) = ($work && $work->{verdict} || '0') =~ /^(\d+)/;
printf "%d passed, %d failed\n", $passed, scalar @wrong if $status != 2 && !$o{plan};
exit $status;

sub main
{
	# ---- ground and cluster ------------------------------------------------
	my @gid = (getpwnam $o{user})[3];
	my %g = (dir => $dir, user => $o{user}, group => $gid[0], disk_mb => 2048, delay => -x "$o{bin}/delay" ? "$o{bin}/delay" : undef,
		slow_disk => -e "$o{bin}/slow_disk.so" ? "$o{bin}/slow_disk.so" : undef, wall_clock => -e "$o{bin}/wall_clock.so" ? "$o{bin}/wall_clock.so" : undef);
	$ground = $o{loopback} ? TortureGround::Loopback->new(%g) : TortureGround::Namespaces->new(%g);

	# The relay is one process, and on a busy machine cannot keep up with the connections of many databases.
	my $relay = $o{loopback} && !$o{server};
	for my $feature ($o{loopback} && !$relay ? qw(partition latency) : ())
	{
		delete $ground->{features}{$feature};
		$ground->{missing}{$feature} = 'needs root on a replicated server';
	}

	say_("torture: $o{nodes} nodes, " . ($o{witness} ? 'a witness among them, ' : '') . ($o{server} ? 'a replicated server, ' : $o{replicated} ? 'a replicated database, ' : $o{relaxed} ? 'relaxed settings, ' : '') . "$o{time} s, seed $o{seed}, " . ($o{loopback} ? "on loopback ($why_loopback)" : 'each in its own network namespace'));
	$cluster = PaxosCluster->new(nodes => $o{nodes}, fsync => 1, ground => $ground, relay => $relay, impatient => 1, initdb => ['--wal-segsize=4'], prepare => \&prepare_node,
		conf => <<'END');
max_wal_size = 128MB
min_wal_size = 32MB
checkpoint_timeout = 30s
max_connections = 80
log_line_prefix = '%m %u [%p] %e %b %q%a '
log_checkpoints = off
log_autovacuum_min_duration = -1
paxos.trace = roles
paxos.parallel_apply_threshold = 512kB
END
	$ground->{cluster} = $cluster;
	say_("  $_: $ground->{features}{$_}") for sort keys %{ $ground->{features} };
	say_("  NOT HERE: $_: $ground->{missing}{$_}") for sort keys %{ $ground->{missing} };

	my $nemesis = Nemesis->new(cluster => $cluster, ground => $ground, seed => $o{seed}, seconds => $o{time}, log => \&note_, leader => \&leader,
		witness => (grep { $_->{witness} } $cluster->nodes)[0] // undef, kinds => [ split /,/, $o{kinds} // '' ], openers => \@openers, opening_every => $o{server} ? 3 : 1, brisk => $o{brisk});
	say_("  left out: $_ ($nemesis->{left_out}{$_})") for sort keys %{ $nemesis->{left_out} };
	open my $f, '>', "$dir/schedule" or die $!;
	print $f $nemesis->schedule;
	close $f;
	say_("schedule (of what is drawn in advance):\n" . $nemesis->schedule);
	return if $o{plan};

	# That takes half as long as a short run, and the other kinds of runs have the same ground.
	wrong($_) for $o{replicated} || $o{jobs} ? () : $ground->prove($cluster);

	# ---- the run -------------------------------------------------------------
	$work = ($o{jobs} ? 'TortureJobs' : $o{server} ? 'TortureServer' : $o{replicated} ? 'TortureApplication' : 'TortureWork')->new(cluster => $cluster, ground => $ground, dir => $dir, clients => $o{clients}, seed => $o{seed}, bin => $o{bin}, brisk => $o{brisk});
	$work->prepare;
	$nemesis->{clients} = $work;
	$ground->settle;
	$run_began = PaxosCluster::now();
	$work->start;
	my $next = 0;
	while (1)
	{
		my $now = PaxosCluster::now() - $run_began;
		my $more = $nemesis->step($now);
		die "interrupted\n" if $interrupted;		# an eval may have caught the signal's own error
		last if ($now >= $o{time} || $nemesis->{given_up}) && !$more;
		usleep(30_000);
	}

	# ---- the end -------------------------------------------------------------
	note_('everything is taken back');
	$nemesis->heal;
	my $healed = PaxosCluster::now();
	my $patience = $work->{patience} = $nemesis->{given_up} ? 5 : 90;
	while (my @unserved = $work->unserved($healed))
	{
		$nemesis->supervise(PaxosCluster::now() - $run_began);
		if (PaxosCluster::now() > $healed + $patience)
		{
			wrong("no service on every node within $patience s after everything was taken back: node " . join(', ', @unserved));
			say_states();
			last;
		}
		usleep(50_000);
	}
	my $recovered = PaxosCluster::now() - $healed;
	note_(sprintf('service on every node after %.2f s', $recovered)) unless @wrong;
	usleep(1_000_000);
	$nemesis->supervise(PaxosCluster::now() - $run_began);
	wrong('no node has read under a lease') if !$o{relaxed} && !$o{replicated} && !$o{jobs} && !grep { $_->sql('SELECT lease_reads FROM paxos.stats') } $cluster->alive;
	wrong($_) for $work->stop;
	wrong($_) for @{ $nemesis->{complaints} // [] };

	# ---- checks and figures ----------------------------------------------------
	my $report = TortureReport->new(cluster => $cluster, ground => $ground, nemesis => $nemesis, work => $work, dir => $dir, began => $run_began, wall => time - (PaxosCluster::now() - $run_began),
		healed => $healed, recovered => $recovered, seed => $o{seed}, nodes => $o{nodes}, seconds => $o{time});
	wrong($_) for $report->check;
	say_($report->text);
	say_($report->machine_line(scalar @wrong));
}

# Keeps all of the write-ahead log, outside of the node's disk: test/torture/verify reads in it.
sub prepare_node
{
	my ($node) = @_;
	$node->{witness} = $o{witness} && $node->{number} == $o{nodes};
	$node->conf("include_if_exists = '" . Nemesis::journal_conf($node) . "'");
	$node->conf("paxos.read_consistency = local\npaxos.row_locks = local\npaxos.sequences = interleaved") if $o{relaxed};
	$node->conf('wal_retrieve_retry_interval = 200ms') if $o{jobs};
	$node->conf("paxos.max_databases = 10\nmax_connections = 300\nmax_prepared_transactions = 10") if $o{server};
	$node->conf('recovery_init_sync_method = syncfs') if $o{server} && !$o{loopback};		# thousands of files, on a filesystem of their own
	$node->conf("include = '" . TortureReplicated::set_closed($node, 0) . "'") if $o{server};
	$node->conf('paxos.witness = on') if $node->{witness};
	$node->{preferred} = $o{seed} % 2 == 0 && $node->{number} == 1;
	$node->conf('paxos.leader_priority = 10') if $node->{preferred};
	my $archive = "$node->{dir}/wal";
	mkdir $archive or die "$archive: $!\n";
	chown((getpwnam $o{user})[ 2, 3 ], $archive) if $> == 0;
	$node->conf("archive_mode = on\narchive_command = 'cp %p $archive/%f'");
}

# What every node says of itself, for whoever reads a failure.
sub say_states
{
	for my $n ($cluster->nodes)
	{
		for my $q ('SELECT * FROM paxos.status', 'SELECT * FROM paxos.members', 'SELECT pid, backend_type, application_name, state, wait_event, query_start, left(query, 80) FROM pg_stat_activity WHERE pid <> pg_backend_pid()')
		{
			my $r = eval { $n->finish_sql($n->start_sql("\\x on\n\\a\n\\t off\n$q", options => '-c statement_timeout=5000'), 10) };
			say_("---- node $n->{number}: $q\n" . ($r ? "$r->{out}$r->{err}" : $@));
		}
		system("ps -o pid,ppid,stat,wchan:20,args --ppid $n->{pid} -p $n->{pid}") if $n->{pid};
	}
}

# Who leads, asked of all living nodes at once, with a bound: some may be in no
# state to answer.
sub leader
{
	my @asked = map { [ $_, $_->start_sql("SELECT ballot FROM paxos.status WHERE role = 'leader'", options => '-c statement_timeout=1000') ] }
	  grep { $_->{running} && !$_->{stopped} } $cluster->nodes;
	my ($best, $ballot) = (undef, -1);
	for (@asked)
	{
		my ($n, $h) = @$_;
		my $r = eval { $n->finish_sql($h, 2) } or next;
		($best, $ballot) = ($n, $r->{out}) if $r->{ok} && $r->{out} =~ /^\d+$/ && $r->{out} > $ballot;
	}
	return $best;
}
