
=pod

TortureWork - the clients of a torture run, and what their history says.

One process of test/torture/workload on every node, in its network namespace; each writes a
history of its own (test/history/hist_file.c), and together they are one.  Beside it one
of test/torture/transactions, whose history is for test/history/cycle.h; and clients with locks,
a process of test/torture/locks each, which the nemesis stops and wakes; clients of a counter
under an advisory lock (test/torture/advisory); heavy work (test/torture/heavy); and programs that follow
the recorded tables (test/torture/consumers).  Here all are
started and ended, watched for service, and counted; the verdict is that of test/torture/verify,
which asks the checkers.

=cut

package TortureWork;

use strict;
use warnings;
use POSIX qw(:sys_wait_h);
use Time::HiRes qw(usleep);
use TortureFeed;

sub new
{
	my ($class, %o) = @_;
	return bless { %o, pids => {}, read => {}, lockers => [] }, $class;
}

sub file { my ($self, $node) = @_; return "$self->{dir}/history$node->{number}"; }
sub transactions { my ($self, $node) = @_; return "$self->{dir}/transactions$node->{number}"; }
sub locks { my ($self) = @_; return map { $_->{file} } @{ $self->{lockers} }; }
sub advisory { my ($self, $node) = @_; return "$self->{dir}/advisory$node->{number}"; }
sub files { my ($self) = @_; return map { $self->file($_) } $self->served; }

# Nodes that have clients: a witness has none.
sub served { my ($self) = @_; return grep { !$_->{witness} } $self->{cluster}->nodes; }

sub prepare
{
	my ($self) = @_;
	my $n = $self->{cluster}->node(1);
	for my $program (qw(workload transactions locks advisory))
	{
		my ($ok, $out) = TortureGround::run_quietly($self->{ground}->inside($n, "$self->{bin}/$program", '--setup', $program eq 'locks' ? $self->conninfos($n) : ('--conninfo', $n->conninfo)));
		die "the tables of the clients could not be made\n$out" unless $ok;
	}
	$self->list_nodes;
	my ($ok, $out) = TortureGround::run_quietly($^X, "$FindBin::Bin/heavy", '--dir', $self->{dir}, '--setup');
	die "the table for heavy work could not be made\n$out" unless $ok;
	$self->record;
	$self->{cluster}->await_equal($self->served);
}

# For programs that talk to all nodes.
sub list_nodes
{
	my ($self) = @_;
	open my $nodes, '>', "$self->{dir}/nodes" or die $!;
	for my $n ($self->{cluster}->nodes) { print $nodes join("\t", $n->{number}, $n->logfile, $n->conninfo, join(' ', $self->{ground}->inside($n)), $n->{witness} ? 'witness' : $n->{preferred} ? 'preferred' : ()) . "\n"; }
	close $nodes;
}

# From here on the changes of all tables are recorded.  As they are now, they are kept.
sub record
{
	my ($self) = @_;
	my $n = $self->{cluster}->node(1);
	for my $table (sort keys %TortureFeed::KEYS)
	{
		my $since = $n->sql("SELECT paxos_record_changes('$table', '1 day')");
		TortureFeed::save("$self->{dir}/begin.$table", TortureFeed::copy($since, map { s/\|/\t/r } split /\n/, $n->sql(TortureFeed::rows($table))));
	}
}

# A script of this directory that talks to all nodes.
sub start_script
{
	my ($self, $script, @arguments) = @_;
	my $pid = fork() // die "fork: $!\n";
	if ($pid == 0)
	{
		open STDOUT, '>', "$self->{dir}/$script.log";
		open STDERR, '>&', \*STDOUT;
		exec $^X, "$FindBin::Bin/$script", '--dir', $self->{dir}, '--seed', $self->{seed}, @arguments or POSIX::_exit(127);
	}
	$self->{pids}{$pid} = "$script.log";
}

# In the order of the nodes; the own one as clients of it see it.
sub conninfos
{
	my ($self, $node) = @_;
	return map { ('--conninfo', $_ == $node ? $_->conninfo : $_->conninfo =~ s/host=\S+/'host=' . $_->host/er) } $self->served;
}

sub start
{
	my ($self) = @_;

	# In brisk runs each consumer has to be worth its time.
	$self->start_script('consumers', $self->{brisk} ? qw(paxos.kv torture_bank torture_list) : sort keys %TortureFeed::KEYS);
	$self->start_script('heavy');
	for my $n ($self->served)
	{
		$self->start_one($n, 'workload', 'clients', $self->file($n), "w$n->{number}", '--clients', $self->{clients});
		$self->start_one($n, 'transactions', 'transactions_of', $self->transactions($n), "t$n->{number}", '--clients', $self->{brisk} ? 1 : $self->{clients}, '--large', $self->{brisk} ? 0 : 3);
		$self->start_one($n, 'advisory', 'advisory_of', $self->advisory($n), "a$n->{number}");
		for my $i (0 .. ($self->{brisk} ? 0 : 1))
		{
			my $file = "$self->{dir}/locks$n->{number}.$i";
			my $pid = $self->start_one($n, 'locks', "locks_of$i.", $file, "l$n->{number}.$i", '--number', $i);
			push @{ $self->{lockers} }, { node => $n->{number}, pid => $pid, file => $file, stops => 0 };
		}
	}
}

# Clients with locks stand still, and go on when nobody wants them to stand still any more.
sub stop_lockers
{
	my ($self, @nodes) = @_;
	my %of = map { $_->{number} => 1 } @nodes;
	my @stopped = grep { $of{ $_->{node} } } @{ $self->{lockers} };
	for (@stopped) { CORE::kill('STOP', $_->{pid}) if $_->{stops}++ == 0; }
	return @stopped;
}

sub wake_lockers
{
	my ($self, @stopped) = @_;
	for (@stopped) { CORE::kill('CONT', $_->{pid}) if --$_->{stops} == 0; }
	return;
}

sub start_one
{
	my ($self, $n, $program, $log, $history, $name, @more) = @_;
	my $pid = fork() // die "fork: $!\n";
	if ($pid == 0)
	{
		open STDOUT, '>', "$self->{dir}/$log$n->{number}.log";
		open STDERR, '>&', \*STDOUT;
		exec $self->{ground}->inside($n, "$self->{bin}/$program", '--history', $history, '--seed', $self->{seed},
			'--home', $n->{number}, '--name', $name, @more, $self->conninfos($n))
		  or POSIX::_exit(127);
	}
	$self->{pids}{$pid} = "$log$n->{number}.log";
	return $pid;
}

# Nodes whose own clients have had no success yet with an operation begun since then.
# Reads on where the last call ended.
sub unserved
{
	my ($self, $since) = @_;
	my @not;
	for my $n ($self->served)
	{
		my $r = $self->{read}{ $n->{number} } //= do { my $size = -s $self->file($n) // 0; { at => $size, begun => {}, part => '' } };
		if (!$r->{served} && open my $f, '<', $self->file($n))
		{
			seek $f, $r->{at}, 0;
			local $/;
			my $text = <$f> // '';
			$r->{at} += length $text;
			$text = $r->{part} . $text;
			$r->{part} = $text =~ s/([^\n]*)\z// ? $1 : '';
			for (split /\n/, $text)
			{
				my ($what, $time, $number, $then) = split / /;
				if ($what eq 's') { $r->{begun}{$number} = 1 if $time >= $since * 1e6 && !/ at=/; }
				elsif ($what eq 'f' && $then eq 'ok' && $r->{begun}{$number}) { $r->{served} = 1; }
			}
		}
		push @not, $n->{number} unless $r->{served};
	}
	return @not;
}

sub stop
{
	my ($self) = @_;
	my @wrong;
	CORE::kill('TERM', keys %{ $self->{pids} });
	for my $p (keys %{ $self->{pids} })
	{
		PaxosCluster::poll('the clients end', sub { waitpid($p, WNOHANG) != 0 });
		push @wrong, "clients ended with status " . ($? >> 8) . ", see $self->{pids}{$p}" if $? != 0;
	}
	$self->{pids} = {};
	return @wrong;
}

sub kill { my ($self) = @_; CORE::kill('KILL', keys %{ $self->{pids} }); }

# All that ended: [end in s, what], in the order of ends; counted.
sub read_all
{
	my ($self) = @_;
	return if $self->{totals};
	my %t = (operations => 0, acknowledged => 0, refused => 0, unknown => 0);
	my (@ends, @starts, @unknown);
	for my $file ($self->files)
	{
		open my $f, '<', $file or next;
		while (<$f>)
		{
			my ($what, $time, undef, $then) = split ' ';
			if ($what eq 's') { $t{operations}++; push @starts, $time / 1e6; }
			elsif ($what eq 'f')
			{
				if ($then eq 'ok') { $t{acknowledged}++; push @ends, $time / 1e6; }
				elsif ($then eq 'failed') { $t{refused}++; }
				else { push @unknown, $time / 1e6; }
			}
		}
		close $f;
	}
	$t{unknown} = $t{operations} - $t{acknowledged} - $t{refused};
	$self->{totals} = \%t;
	$self->{ends} = [ sort { $a <=> $b } @ends ];
	$self->{starts} = \@starts;
	$self->{lost} = \@unknown;
}

sub totals { my ($self) = @_; $self->read_all; return $self->{totals}; }
sub acknowledged { my ($self) = @_; $self->read_all; return $self->{ends}; }

# How many began between two moments, and how many ended there as unknown.
sub between
{
	my ($self, $from, $to) = @_;
	$self->read_all;
	return map { scalar grep { $_ >= $from && $_ < $to } @$_ } @$self{qw(starts lost)};
}

sub check
{
	my ($self, %ended) = @_;
	return $self->verify(\%ended, '--cycle', "$self->{bin}/cycle", map({ ('--transactions', $self->transactions($_)) } $self->served),
		map({ ('--locks', $_) } $self->locks), map({ ('--advisory', $self->advisory($_)) } $self->served), '--feeds', '--heavy', $self->files);
}

# All that test/torture/verify says; what is not ok is returned.
sub verify
{
	my ($self, $ended, @arguments) = @_;
	open my $starts, '>', "$self->{dir}/starts" or die $!;
	for my $n ($self->{cluster}->nodes) { print $starts "$n->{number}\t" . ($ended->{ $n->{number} } // 0) . "\n"; }
	close $starts;
	my ($ok, $out) = TortureGround::run_quietly($^X, "$FindBin::Bin/verify", '--dir', $self->{dir}, '--hist', "$self->{bin}/hist", '--seed', $self->{seed},
		'--patience', $self->{patience}, @arguments);
	open my $f, '>', "$self->{dir}/verify.log" or die $!;
	print $f $out;
	close $f;
	($self->{cycle}) = $out =~ /^# CYCLE (.*)/m;
	($self->{locked}) = $out =~ /^# LOCKS (.*)/m;
	($self->{counted}) = $out =~ /^# ADVISORY (.*)/m;
	($self->{followed}) = $out =~ /^# FEEDS (.*)/m;
	($self->{heavy}) = $out =~ /^# HEAVY (.*)/m;
	($self->{verdict}) = $out =~ /^(\d+ passed, \d+ failed)$/m;
	my @wrong = $out =~ /^(not ok - .*(?:\n#   .*)*)/mg;
	push @wrong, "verify did not end well:\n$out" if !@wrong && !$ok;
	return @wrong;
}

1;
