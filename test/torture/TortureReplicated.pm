
=pod

=head1 NAME

TortureReplicated - the faults that only a run with --replicated or --server has.  They have the form of the catalogue in Nemesis.pm.

A change of membership is a list of steps, as an administrator would take them.  Each step is repeated until it answers "t",
because other faults can interrupt it.  One node is out at a time, and it stays in the clients' lists of hosts.

=cut

package TortureReplicated;

use strict;
use warnings;
use Nemesis;
use TortureGround;

# How long a change of membership may take.  The schedule waits for it, so the other faults end meanwhile.
my $PATIENCE = 180;

my %LAGS = (while => \&stutter, full_length => 1);
my %LEAVES = (whom => [qw(leader follower one)], while => \&take_step, over => sub { !@{ $_[1]{steps} } });

our %KINDS = (

	# Both followers reach the leader, and stay fit.  One of them applies the log a little late.
	cut_followers => {
		%LAGS,
		needs => 'partition', for => [ 7, 9 ], whom => ['leader'], leads => 1, begin => \&cut_followers,
		draw => sub { { stands => $_[0]->between(0.1, 0.3), runs => 0.02 } },
		end => sub { Nemesis::unlink_(@_); Nemesis::end_stop_process(@_) },
	},

	# For longer than paxos.lag_timeout, so that DDL returns without this node.
	lagging_apply => {
		%LAGS,
		for => [ 4, 6 ], whom => [qw(leader follower one)], begin => \&begin_lag, end => \&Nemesis::end_stop_process,
		draw => sub { { stands => $_[0]->between(1.6, 2.6), runs => 0.1 } },
	},
	remove_and_rejoin => { %LEAVES, for => [ 1, 2 ], begin => sub { begin_change(@_, 'removed', 'CALL paxos_rejoin()') } },
	remove_and_join => { %LEAVES, for => [ 1, 3 ], begin => sub { begin_change(@_, '%', 'SELECT paxos_leave_cluster(force => true)') } },
);

our %KINDS_OF_SERVER = (replace_server => { %LEAVES, for => [ 1, 3 ], begin => \&begin_replacement });

sub all_are_members
{
	my ($nemesis, $fault) = @_;
	$fault->{why} = 'a member is still out';
	return !grep { $_->{steps} } @{ $nemesis->{active} };
}

# ---- an apply worker that lags ----

sub begin_lag
{
	my ($nemesis, $fault, $node) = @_;
	@$fault{qw(lagging next)} = ($node, 0);
	$fault->{args}{which} = 'learner';

	# Of a server's learners, the root's matters most: the other databases then go on with outdated roles.
	$fault->{title} = 'learner(?! of )' if $fault->{draw} % 2 == 0;
	return all_are_members($nemesis, $fault) && Nemesis::hits($fault, $node);
}

sub cut_followers
{
	my ($nemesis, $fault, $leader) = @_;
	my @followers = grep { $_ != $leader } @{ $fault->{shuffled} };
	return 0 if !begin_lag($nemesis, $fault, $followers[0]);
	return 0 if !Nemesis::links($nemesis, $fault, Nemesis::both((map { [ $_->{number} ] } @followers[ 0, 1 ]), { cut => 1 }));

	# A proposer would take eight seconds to notice the cut, and DDL waits for the lagging node until then.  A new one knows at once.
	kill 'TERM', $nemesis->processes($followers[1], 'proposer') if Nemesis::alive($followers[1]);
	$fault->{restarted} = [ $followers[1] ];
	return 1;
}

sub stutter
{
	my ($nemesis, $fault, $now) = @_;
	return if $now < $fault->{next};
	if ($fault->{stopped})
	{
		Nemesis::end_stop_process($nemesis, $fault);
		delete $fault->{stopped};
	}
	else
	{
		Nemesis::signal_process($nemesis, $fault, $fault->{lagging}, 'STOP');
	}
	$fault->{next} = $now + $fault->{args}{ $fault->{stopped} ? 'stands' : 'runs' };
	return;
}

# ---- changes of membership ----

# The node is removed and added again.  $own{before} are steps in between, and $own{after} those that follow.
sub begin_steps
{
	my ($nemesis, $fault, $node, %own) = @_;
	return 0 if !all_are_members($nemesis, $fault) || !Nemesis::hits($fault, $node);

	my $name = "'node$node->{number}'";
	my $member = "FROM paxos.members WHERE name = $name";
	my $add = "SELECT paxos_add_member('" . $node->member_conninfo . "', $name)";
	my @others = grep { $_ != $node } $nemesis->{cluster}->nodes;
	my $voters = @others + 1;
	$fault->{steps} = [
		{
			what => 'is removed', on => \@others,
			sql => "SELECT paxos_barrier(); SELECT \$\$SELECT paxos_remove_member($name)\$\$ $member \\gexec\nSELECT true",
		},
		@{ $own{before} },
		{
			what => 'votes again', on => \@others, adds => 1,
			sql => "SELECT paxos_barrier(); SELECT \$\$$add\$\$ WHERE NOT EXISTS (SELECT $member) \\gexec\nSELECT node_id $member;\nSELECT voter $member",
		},
		@{ $own{after} // [] },

		# Only then may the next member go.
		{
			what => 'has all databases', on => [$node],
			sql => "SELECT string_agg(d::text, ' ') FROM paxos.databases d;\n"
			  . "SELECT count(*) = 0 FROM paxos.databases WHERE state IN ('root', 'ready') AND (voter AND usable AND voters = $voters) IS NOT TRUE",
		},
	];
	$fault->{restarted} = [$node];
	$fault->{tries} = 0;
	$fault->{next} = 0;
	return 1;
}

# The removed node runs the statement when its state is like the given one.  It is added if that has not done so.
sub begin_change
{
	my ($nemesis, $fault, $node, $state, $statement) = @_;
	my $old_id = $node->{member_id} //= $node->{number};
	my $leave = {
		what => 'has dropped its tables', on => [$node],
		sql => "SELECT \$\$$statement\$\$ FROM paxos.status WHERE node_id = $old_id AND state LIKE '$state' \\gexec\n"
		  . "SELECT state <> 'starting' AND node_id IS DISTINCT FROM $old_id FROM paxos.status",
	};
	return begin_steps($nemesis, $fault, $node, before => [$leave]);
}

# A new server turns clients away until it votes, as "paxosctl run" makes it do.  The file is not on the node's disk, which may be full.
sub set_closed
{
	my ($node, $closed) = @_;
	my $file = "$node->{dir}/closed.conf";
	TortureGround::write_file($file, $closed ? "paxos.closed = on\n" : '');
	Nemesis::reload($node);
	return $file;
}

# The server dies for good, and an empty one gets its name and address.
sub begin_replacement
{
	my ($nemesis, $fault, $node) = @_;
	my $install = <<'SQL';
SET paxos.closed = off;
CREATE EXTENSION IF NOT EXISTS paxos_ext;
SELECT 'CREATE ROLE node LOGIN IN ROLE paxos_peer' WHERE to_regrole('node') IS NULL \gexec
SELECT true
SQL
	return begin_steps(
		$nemesis, $fault, $node,
		before => [ { what => 'is empty', code => \&empty_server }, { what => 'has the extension', on => [$node], sql => $install } ],
		after => [ { what => 'admits clients', code => sub { set_closed($node, 0) } } ]
	) && Nemesis::begin_kill($nemesis, $fault, $node);
}

# Only its configuration and its server.log stay.
sub empty_server
{
	my ($nemesis, $fault, $node) = @_;
	return 0 if $node->{full};
	my $data = $node->datadir;
	my @kept = qw(postgresql.conf pg_hba.conf);
	TortureGround::must('cp', '-p', (map {"$data/$_"} @kept), $node->{dir});
	TortureGround::must('find', "$data/", "$node->{dir}/wal", '-mindepth', 1, '-delete');
	$node->make_datadir(@{ $nemesis->{cluster}{opt}{initdb} });
	TortureGround::must('cp', '-p', (map {"$node->{dir}/$_"} @kept), "$data/");
	set_closed($node, 1);
	$nemesis->{ground}->settle;
	Nemesis::end_hold($nemesis, $fault, $node);
	return 1;
}

sub start_step
{
	my ($fault, $step) = @_;
	my $node = $step->{on}[ $fault->{tries}++ % @{ $step->{on} } ];
	my $options = '-c paxos.read_consistency=local -c paxos.statement_timeout=3s -c statement_timeout=15s';
	$fault->{call} = [ $node, $node->start_sql($step->{sql}, options => $options, name => 'administrator') ];
	return;
}

sub give_up
{
	my ($nemesis, $fault, $step) = @_;
	push @{ $nemesis->{complaints} },
	  "$fault->{kind}: it is not true after $PATIENCE s that node $fault->{nodes}[0]{number} $step->{what}; last answer: " . ($fault->{said} // 'none');
	$fault->{steps} = [];
	$nemesis->{plan} = [];
	$nemesis->{given_up} = 1;
	return;
}

sub take_step
{
	my ($nemesis, $fault, $now) = @_;
	my $step = $fault->{steps}[0] or return;
	return give_up($nemesis, $fault, $step) if $now > $fault->{began} + $PATIENCE;

	# A server that has left stays out for the length of the fault.
	return if $now < $fault->{next} || $step->{adds} && $now < $fault->{began} + $fault->{for};
	return $step->{code}->($nemesis, $fault, $fault->{nodes}[0]) && end_step($nemesis, $fault) if $step->{code};
	return start_step($fault, $step) if !$fault->{call};
	my ($node, $call) = @{ $fault->{call} };
	return if $node->running_sql($call);

	my $result = $node->finish_sql($call);
	delete $fault->{call};
	$fault->{said} = "$result->{out} $result->{err}";
	if (!$result->{ok} || $result->{out} !~ /^t\z/m)
	{
		$fault->{next} = $now + 0.2;
		return;
	}
	($fault->{nodes}[0]{member_id}) = $result->{out} =~ /(\d+)\nt\z/ if $step->{adds};
	return end_step($nemesis, $fault);
}

sub end_step
{
	my ($nemesis, $fault) = @_;
	my $step = shift @{ $fault->{steps} };
	$nemesis->{log}->("      node $fault->{nodes}[0]{number} $step->{what}");
	return;
}

1;
