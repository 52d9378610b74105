
=pod

Application - an unmodified application with an instance on each node of a replicated database.

	my $c = cluster();                         # database "app", which belongs to the role "app"
	my $pid = serve($node, 'program', ...);    # runs until the test ends
	my @lines = in_parallel($code, @nodes);    # what $code->($node) returns, in a process for each
	in_three_rounds($c, $victim, $round);

=cut

package Application;

use strict;
use warnings;

use Exporter 'import';
use PaxosCluster;
use POSIX ();
use Test::More;

our @EXPORT_OK = qw(cluster serve in_parallel in_three_rounds succeeds);

sub cluster
{
	my $c = PaxosCluster->new(nodes => 3, database => 'app', conf => "log_line_prefix = '%m [%p] %e %q%u '\nshared_buffers = 128MB");
	$_->sql('CREATE ROLE app LOGIN; ALTER DATABASE app OWNER TO app') for $c->nodes;
	$c->node(1)->sql('SELECT paxos_replicate_database()');
	$c->await_equal;
	return $c;
}

# Runs a step of the installation; without it the test cannot go on.
sub succeeds
{
	my ($name, $run) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	waitpid $run->{pid}, 0;
	ok($? == 0, $name) or die PaxosCluster::Node::tail($run->{out}, 40);
	return PaxosCluster::Node::slurp($run->{out});
}

my @served;

# The program gets a process group of its own, so that its children end with it.
sub serve
{
	my ($node, @command) = @_;
	my $pid = fork() // die "fork: $!\n";
	if ($pid == 0)
	{
		setpgrp;
		open STDIN, '<', '/dev/null' or POSIX::_exit(126);
		open STDOUT, '>>', "$node->{dir}/application.log" or POSIX::_exit(126);
		open STDERR, '>&', \*STDOUT or POSIX::_exit(126);
		exec @command or POSIX::_exit(127);
	}
	push @served, $pid;
	return $pid;
}

END { kill 'KILL', map { -$_ } @served; }

sub in_parallel
{
	my ($code, @nodes) = @_;
	my @outputs;
	for my $node (@nodes)
	{
		my $pid = open(my $output, '-|') // die "fork: $!\n";
		if ($pid == 0)
		{
			my @lines = eval { $code->($node) };
			print map { tr/\n/ /r . "\n" } @lines, $@ ? "died: $@" : ();
			close STDOUT;
			POSIX::_exit(0);
		}
		push @outputs, $output;
	}
	return map { s/\n\z//r } map { readline $_ } @outputs;
}

# The errors that the application's sessions have got since the last call.
sub new_errors
{
	my ($c) = @_;
	my @errors;
	for my $node ($c->nodes)
	{
		my $log = $node->log_since($node->{errors_read} // 0);
		$node->{errors_read} += length $log;
		push @errors, map { "node $node->{number}: $_" } $log =~ /\] (\w{5} app (?:ERROR|FATAL): .*)/g;
	}
	return grep { !/ 08006 / } @errors;    # a client has left without saying so
}

=pod

in_three_rounds(cluster, victim, round [, expected errors]): calls round->(name, nodes) with all
nodes up, after the node victim->() has been killed, and after it has returned.  The application
must get no error from the database, except from that node while it starts, and those that match
the pattern, which it gets from one PostgreSQL server, too.

=cut

sub in_three_rounds
{
	my ($c, $victim, $round, $expected) = @_;
	my $play = sub {
		my ($name) = @_;
		$round->($name, $c->alive);
		is(join("\n", grep { !$expected || !/$expected/ } new_errors($c)), '', "$name: no database error");
	};
	note("during the installation: $_") for new_errors($c);
	$play->('all nodes');

	my $killed = $victim->();
	$killed->kill9;
	$c->await_followers;
	$play->('one node killed');

	$killed->start;
	$c->await_followers;
	$c->await_equal;
	$killed->{errors_read} = $killed->log_size;
	$play->('it has returned');
	return;
}

1;
