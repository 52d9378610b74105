# What may happen to one node without stopping the others: the faults of test/torture, nodes that are alive but unfit,
# and the operations of docs/operations.md.  Availability.pm runs these rows.
#
#   as       the victim's roles, each of which gives a row.  A "manager" is a follower that grants the row locks and holds
#            the sequence, a "leader" leads as well, and a "follower" does none of this.  Default: manager
#   kind     a fault of Nemesis.pm, with its numbers in 'args'
#   begin    code that makes it happen instead
#   then     code that runs while the fault lasts
#   end      code after which nodes 1 to 3 are the members again
#   lasts    only commits that begin so many seconds later count, because a timeout may have to expire before a fault does harm
#   step     the victim is slow, and responds once in so many seconds
#   repeats  the victim fails again and again
#   planned  not even a transaction in flight may fail
package AvailabilityRows;

use strict;
use warnings;
use Availability;
use Cwd qw(realpath);
use PaxosFailing qw(inject cure poison);

# The kinds of Nemesis.pm that need no row.
our %WITHOUT_ROW = (
	bridge => 'with three nodes, it is the same as ring',
	stop_client => 'a client that holds a lock causes an ordinary lock wait');

my $TIMEOUT = 1.2;    # a little more than paxos.election_timeout
my ($STOPPED, $RUNNING) = (0.8, 0.09);
my @BOTH = qw(leader manager);

my @FAULTS = (
	{ name => 'server killed', kind => 'kill_server' },
	{ name => 'server killed', kind => 'kill_leader', as => ['leader'] },
	{ name => 'power cut', kind => 'power_cut', as => ['leader'] },
	{ name => 'apply worker killed', kind => 'kill_worker', args => { which => 'learner' }, lasts => 0 },
	{ name => 'acceptor killed', kind => 'kill_acceptor', args => { which => 'acceptor' }, as => ['leader'], lasts => 0 },
	{ name => 'proposer terminated', kind => 'end_role', args => { which => 'proposer' }, as => \@BOTH, lasts => 0 },
	{ name => 'apply worker terminated', kind => 'end_role', args => { which => 'learner' }, as => ['leader'] },
	{ name => 'acceptor terminated', kind => 'end_role', args => { which => 'acceptor' }, lasts => 0 },
	{ name => 'immediate restart', kind => 'restart_immediate', as => ['follower'], lasts => 0 },
	{ name => 'server silent', kind => 'stop_server', as => [qw(leader follower)] },
	{ name => 'proposer stopped', kind => 'stop_process', args => { which => 'proposer' }, as => \@BOTH },
	{ name => 'apply worker stopped', kind => 'stop_process', args => { which => 'learner' }, as => [qw(leader follower)] },
	{ name => 'acceptor of the log stopped', begin => sub { stop_backends(@_, 'paxos stream') } },
	{ name => 'acceptor of mail stopped', begin => sub { stop_backends(@_, 'paxos mail') } },
	{ name => 'acceptor of commands stopped', begin => sub { stop_backends(@_, 'paxos forward') }, as => ['leader'] },
	{ name => 'cut off, and returns', kind => 'partition' },
	{ name => 'cut off, and returns', kind => 'isolate_leader', as => ['leader'] },
	{ name => 'cut off from the leader', kind => 'ring' },
	{ name => 'cannot send', kind => 'one_way_out', as => ['leader'] },
	{ name => 'cannot receive', kind => 'one_way_in' },
	{ name => 'flapping network', kind => 'flapping', args => { on => 1.2, off => 0.3 }, lasts => 3, repeats => 1 },
	{ name => 'packet loss', kind => 'loss', args => { percent => 20 }, repeats => 1, as => [ 'manager', 'leader' ] },
	{ name => 'latency', kind => 'latency', args => { ms => 400, jitter => 50 } },
	{ name => 'slow link', kind => 'slow_link', args => { kbit => 64 } },
	{ name => 'disk full', kind => 'disk_full', begin => \&fill_disk, as => ['leader'] },
	{ name => 'slow disk', kind => 'slow_disk', args => { ms => 1200 }, as => \@BOTH, step => 1.2 },
	{ name => 'clock jumps', kind => 'clock', args => { spec => '+3600' }, as => ['leader'] },

	{ name => 'cannot log in', begin => \&lose_password, end => \&restore_passwords, as => ['follower'] },
	{ name => 'rejects logins', begin => \&reject_logins, end => \&restore_passwords, as => \@BOTH },
	{ name => 'slow logins', begin => \&delay_logins, end => sub { set_login_delay(@_, 0) }, as => ['follower'], lasts => 0, planned => 1 },
	{ name => 'apply worker slow', begin => sub { throttle(@_, 'learner') }, end => \&unthrottle, as => ['follower'], step => $STOPPED, repeats => 1 },
	{ name => 'server slow', begin => \&throttle, end => \&unthrottle, as => \@BOTH, step => $STOPPED, repeats => 1 },
	{ name => 'server lost', kind => 'kill_server', then => \&replace_lost_server, end => \&undo_replacement, lasts => 0 });

my @OPERATIONS = (
	{ name => 'restart', kind => 'restart_fast', as => \@BOTH },
	{ name => 'journal turned off', kind => 'switch_journal', as => ['leader'] },
	{ name => 'transfer leadership', begin => sub { $_[0]->sql("SELECT paxos_transfer_leadership('node2')") }, as => ['leader'] },
	{ name => 'preferred as the leader', begin => \&prefer_victim, end => sub { reconfigure(@_, 'paxos.leader_priority = 0') }, as => ['follower'] },
	{ name => 'renew the certificate', begin => \&renew_certificate, end => sub { set_tls(@_, 'off') }, as => ['leader'] },
	{ name => 'truncate the log, load a snapshot', begin => \&miss_the_log, end => \&resume_copy, lasts => $TIMEOUT },
	{ name => 'add a member, paused copy', begin => \&join_slowly, end => \&finish_join, lasts => $TIMEOUT },
	{ name => 'add a member without a vote', begin => sub { add($_[0], $_[0]->spare, 'false') }, end => sub { remove($_[0], $_[0]->spare) } },
	{ name => 'demote and promote', begin => sub { change(@_, 'demote') }, end => sub { change(@_, 'promote') }, as => ['leader'] },
	{ name => 'replace', begin => \&replace, end => \&undo_replacement },
	{ name => 'remove and rejoin', begin => sub { change(@_, 'remove') }, end => \&rejoin, as => ['leader'] },
	{ name => 'move to another address', begin => sub { move(@_, PaxosCluster::free_port()) }, end => \&move },
	{ name => 'move the data directory', begin => \&copy_data_directory, end => sub { $_[0]->victim->sql('SELECT paxos_trust_node(true)') }, lasts => $TIMEOUT },
	{ name => 'journal lost, rejoin', begin => \&lose_journal, end => \&rejoin },
	{ name => 'stuck', begin => \&get_stuck, end => \&get_free, lasts => $TIMEOUT },
	{ name => 'a command fails everywhere', begin => \&fail_command },
	{ name => 'maintenance', begin => sub { $_[0]->victim->sql("VACUUM ANALYZE; REINDEX TABLE CONCURRENTLY accounts; SELECT paxos_verify('accounts')") } },
	{ name => 'change the password', begin => \&change_password, end => \&restore_passwords, as => ['leader'] },
	{ name => 'diverged, resync', begin => \&diverge, end => \&resync });

sub all_rows
{
	my @rows;
	for my $row ((map { +{ lasts => $TIMEOUT, %$_ } } @FAULTS), (map { +{ lasts => 0, planned => 1, %$_ } } @OPERATIONS))
	{
		$row->{begin} //= sub { $_[0]->strike($row->{kind}, %{ $row->{args} // {} }) };
		push @rows, map { +{ %$row, role => $_, name => "$_: $row->{name}" } } @{ $row->{as} // ['manager'] };
	}
	return @rows;
}

# The rows whose names match the regular expression in FAULTS.  If FAULTS_THIRD is set, every third of them from that number on.
sub selected_rows
{
	my $pattern = $ENV{FAULTS} || '.';
	my @rows = grep { $_->{name} =~ $pattern } all_rows() or die "no row matches FAULTS=$pattern\n";
	my $third = $ENV{FAULTS_THIRD} // return @rows;
	return @rows[ grep { $_ % 3 == $third % 3 } 0 .. $#rows ];
}

# ---- processes ----

# Stops the victim, runs the code, and starts it again.
sub while_down
{
	my ($run, $code) = @_;
	my $victim = $run->victim;
	{
		local $victim->{hold} = 1;
		$run->strike('restart_fast');
		$run->await('the server stops', sub { !$victim->{running} });
		$code->();
	}
	$victim->start;
	return;
}

sub stop_backends
{
	my ($run, $application) = @_;
	my %wanted = map { $_ => 1 } split /\n/, $run->victim->sql("SELECT pid FROM pg_stat_activity WHERE application_name LIKE '$application%'");
	my @acceptors = $run->{nemesis}->processes($run->victim, 'acceptor');
	my @draws = grep { $wanted{ $acceptors[$_] } } 0 .. $#acceptors or die "no backend is called $application\n";
	$run->strike('stop_process', which => 'acceptor', draw => $_) for @draws;
	return;
}

# Lets a worker, or the whole server, run for a tenth of the time.
sub throttle
{
	my ($run, $worker) = @_;
	my ($stopped, $until) = (0, 0);
	$run->{periodic} = sub {
		return if PaxosCluster::now() < $until;
		$stopped = !$stopped;
		kill $stopped ? 'STOP' : 'CONT', $worker ? $run->{nemesis}->processes($run->victim, $worker) : $run->victim->pids;
		$until = PaxosCluster::now() + ($stopped ? $STOPPED : $RUNNING);
	};
	return;
}

sub unthrottle
{
	my ($run) = @_;
	delete $run->{periodic};
	$run->victim->sigcont;
	return;
}

# ---- settings ----

sub reconfigure
{
	my ($run, $line) = @_;
	$run->victim->conf($line);
	$run->victim->reload if $run->victim->{running};
	return;
}

sub prefer_victim
{
	my ($run) = @_;
	reconfigure($run, 'paxos.leader_priority = 10');
	return $run->await_sql($run->victim, "SELECT role = 'leader' AND ready FROM paxos.status");
}

# ---- logins ----

sub disconnect_nodes
{
	my ($run) = @_;
	return $run->victim->sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'node'");
}

sub lose_password
{
	my ($run) = @_;
	return while_down($run, sub { Availability::write_passwords($run->victim, '*' => 'old') });
}

sub reject_logins
{
	my ($run) = @_;
	$run->victim->sql("SET paxos.ddl = tables; ALTER ROLE node PASSWORD 'unknown'");
	return disconnect_nodes($run);
}

sub change_password
{
	my ($run) = @_;
	my $victim = $run->victim;
	$victim->sql("SET paxos.ddl = tables; ALTER ROLE node PASSWORD 'new'");
	Availability::write_passwords($_, '*' => 'secret', $victim->{relay_port} // $victim->{port} => 'new') for $run->members;
	return disconnect_nodes($run);
}

sub restore_passwords
{
	my ($run) = @_;
	$run->victim->sql("SET paxos.ddl = tables; ALTER ROLE node PASSWORD 'secret'");
	Availability::write_passwords($_, '*' => 'secret') for $run->members;
	return;
}

sub set_login_delay
{
	my ($run, $seconds) = @_;
	return reconfigure($run, "pre_auth_delay = $seconds");
}

sub set_tls
{
	my ($run, $state) = @_;
	reconfigure($run, "ssl = $state");
	return $run->await_sql($run->victim, "SELECT current_setting('ssl') = '$state'");
}

# The other nodes connect with the first certificate, and stay connected when the second is loaded.
sub renew_certificate
{
	my ($run) = @_;
	my $dir = $run->victim->datadir;
	my $issue = sub {
		TortureGround::must(qw(openssl req -new -x509 -days 1 -nodes -subj /CN=node), -keyout => "$dir/server.key", -out => "$dir/server.crt");
		chown((stat $dir)[ 4, 5 ], "$dir/server.key");
		set_tls($run, 'on');
	};
	$issue->();
	disconnect_nodes($run);
	$run->await_sql($run->victim, "SELECT bool_and(ssl) FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) WHERE usename = 'node'");
	return $issue->();
}

# Logins take longer than paxos.connect_timeout.  The victim must come back nevertheless.
sub delay_logins
{
	my ($run) = @_;
	while_down($run, sub { set_login_delay($run, 3) });
	return $run->await_commits('in spite of slow logins', PaxosCluster::now(), $run->victim);
}

# ---- membership ----

sub change
{
	my ($run, $verb) = @_;
	return $run->sql("SELECT paxos_${verb}_member('$run->{victim_id}')");
}

sub await_member
{
	my ($run, $node, $voter) = @_;
	return $run->await_sql($node, "SELECT voter = $voter AND can_write FROM paxos.members, paxos_health() WHERE self");
}

sub add
{
	my ($run, $node, $voter) = @_;
	$run->sql("SELECT paxos_add_member('" . $node->member_conninfo . "', voter => $voter)");
	return await_member($run, $node, $voter);
}

sub remove
{
	my ($run, $node) = @_;
	$run->sql("SELECT paxos_remove_member('" . $node->sql('SELECT node_id FROM paxos.status') . "')");
	$run->await_sql($node, "SELECT state = 'removed' FROM paxos.status");
	return $node->sql('SELECT paxos_leave_cluster()');
}

sub rejoin
{
	my ($run) = @_;
	$run->await_sql($run->victim, "SELECT state IN ('removed', 'fenced') FROM paxos.status");
	$run->victim->sql('CALL paxos_rejoin()');
	return await_member($run, $run->victim, 'true');
}

sub replace
{
	my ($run) = @_;
	add($run, $run->spare, 'true');
	return change($run, 'remove');
}

sub replace_lost_server
{
	my ($run) = @_;
	change($run, 'remove');
	return add($run, $run->spare, 'true');
}

sub undo_replacement
{
	my ($run) = @_;
	rejoin($run);
	return remove($run, $run->spare);
}

# Moves the victim to another port, or back.
sub move
{
	my ($run, $port) = @_;
	my $victim = $run->victim;
	my $conninfo = $victim->member_conninfo;
	$conninfo =~ s/port=\d+/port=$port/ if $port;
	while_down($run, sub { $victim->conf('port = ' . ($port // $victim->{port})) });
	return $run->sql("SELECT paxos_alter_member('$run->{victim_id}', conninfo => '$conninfo')");
}

# ---- snapshots ----

# Stops a node's apply worker in the copy that the code starts.  Until then, latency keeps the copy from finishing.
sub pause_copy
{
	my ($run, $node, $code) = @_;
	$run->{ground}->add('copy', Nemesis::between([ $node->{number} ], [ grep { $_ != $node->{number} } 1 .. 3 ], { delay => [ 30, 0 ] }));
	$code->();
	$run->{paused} = $node;
	my $session = $node->session;
	$run->await('the copy is under way', sub {
		my @learner = $run->{nemesis}->processes($node, 'learner');
		eval { PaxosCluster::stand_still(@learner); 1 } or return 0;
		return 1 if $session->query('SELECT state FROM paxos.snapshot_progress') eq 'copying';
		kill 'CONT', @learner;
		return 0;
	});
	$session->close;
	$run->{ground}->remove('copy');
	return;
}

sub resume_copy
{
	my ($run) = @_;
	my $node = delete $run->{paused};
	$node->sigcont;
	return $run->await_sql($node, "SELECT state = 'loaded' FROM paxos.snapshot_progress");
}

# The leader could send recent entries from its memory, so another one takes over.
sub miss_the_log
{
	my ($run) = @_;
	my $truncate = sub {
		$run->{cluster}->cut_logs($run->sql('SELECT chosen + 10 FROM paxos.status'), $run->healthy);
		$run->make_leader($_) for $run->healthy;
	};
	return pause_copy($run, $run->victim, sub { while_down($run, $truncate) });
}

sub join_slowly
{
	my ($run) = @_;
	my ($node) = $run->healthy;
	my $add = "SELECT paxos_add_member('" . $run->spare->member_conninfo . "')";
	return pause_copy($run, $run->spare, sub { $run->{adding} = $node->start_sql($add) });
}

sub finish_join
{
	my ($run) = @_;
	my ($node) = $run->healthy;
	resume_copy($run);
	my $result = $node->finish_sql(delete $run->{adding});
	die "$result->{err}\n" if !$result->{ok};
	await_member($run, $run->spare, 'true');
	return remove($run, $run->spare);
}

# ---- damage ----

# The fault begins when the server needs more room.
sub fill_disk
{
	my ($run) = @_;
	my $offset = $run->victim->log_size;
	$run->strike('disk_full', leave_kb => 0);
	return $run->await('a write fails', sub { $run->victim->log_since($offset) =~ /No space left/ });
}

sub quarantine
{
	my ($run, $command) = @_;
	while_down($run, sub { TortureGround::must('sh', '-ec', $command, 'sh', realpath($run->victim->datadir)) });
	return $run->await_sql($run->victim, "SELECT state = 'fenced' FROM paxos.status");
}

sub copy_data_directory { my ($run) = @_; return quarantine($run, 'mv "$1" "$1.old"; cp -a "$1.old" "$1"; rm -r "$1.old"'); }
sub lose_journal        { my ($run) = @_; return quarantine($run, 'rm "$1"/pg_wal/paxos_ext.journal.*'); }

sub get_stuck
{
	my ($run) = @_;
	$run->victim->sql('SET paxos.ddl = tables; CREATE TABLE in_the_way () USING heap');
	while_down($run, sub { $run->sql('CREATE TABLE in_the_way (id int PRIMARY KEY)') });
	return $run->await_sql($run->victim, 'SELECT stuck FROM paxos.status');
}

sub get_free
{
	my ($run) = @_;
	return $run->victim->sql('SET paxos.ddl = tables; DROP TABLE in_the_way');
}

sub fail_command
{
	my ($run) = @_;
	inject('54001', $run->members);
	my $result = $run->victim->try(poison());
	$run->await_sql($_, "SELECT true FROM paxos.alarms WHERE alarm = 'command failed'") for $run->members;
	cure($run->members);
	die "the command has ended with $result->{sqlstate}\n" if $result->{sqlstate} ne '54001';
	return;
}

sub diverge
{
	my ($run) = @_;
	local $ENV{PGOPTIONS} = '-c paxos.ddl=tables';
	$run->victim->tamper('t', "UPDATE t SET v = 'damaged'");
	$run->sql("SELECT paxos_verify('t')");
	return $run->await_sql($run->victim, "SELECT true FROM paxos.alarms WHERE alarm = 'divergence'");
}

sub resync
{
	my ($run) = @_;
	$run->victim->sql('SELECT paxos_resync()');
	return $run->await_sql($run->victim, "SELECT v <> 'damaged' FROM t");
}

1;
