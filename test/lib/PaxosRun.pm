=pod

PaxosRun - nodes under "paxosctl run", without an image, on ports of 127.0.0.1.

	my @nodes = run_nodes($dir, 3, sub { (PAXOS_PEERS => ...) });    # the function gives a node's variables
	run($node, POSTGRES_DB => 'other');
	await_ready(@nodes);

A node's "program" is its paxosctl, "options" are for that, and "arguments" are for its server.

=cut

package PaxosRun;

use strict;
use warnings;

use Exporter 'import';
use PaxosCluster;
use PaxosCtl;
use Test::More;

our @EXPORT = qw(run_nodes launch run stop probe said says await_ready);

sub run_nodes
{
	my ($dir, $count, $variables) = @_;
	mkdir "$dir/$_" for 1 .. $count;
	return map { +{ dir => "$dir/$_", port => PaxosCluster::free_port(), variables => $variables, program => 'paxosctl', options => [], arguments => [] } } 1 .. $count;
}

sub launch
{
	my ($n, $command, %env) = @_;
	return start_program(bless({%$n}, 'PaxosCluster::Node'), [ 'setpriv', '--pdeathsig', 'QUIT', @$command ],
		env => { PGDATA => "$n->{dir}/data", $n->{variables}->($n), %env });
}

sub run
{
	my ($n, %env) = @_;
	return $n->{run} = launch($n, [ $n->{program}, 'run', @{ $n->{options} }, '--', @{ $n->{arguments} }, '-k', $n->{dir} ], %env);
}

sub stop { my ($n, $signal) = @_; kill $signal // 'TERM', $n->{run}{pid}; return finish_program($n->{run}) }
sub probe { my ($n, @check) = @_; return finish_program(launch($n, [ $n->{program}, 'probe', @check ]))->{code} }
sub said { my ($n) = @_; return slurp("$n->{run}{files}.err") }

sub says
{
	my ($n, $pattern, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return ok(PaxosCluster::poll($pattern, sub { said($n) =~ $pattern }), $name);
}

sub await_ready
{
	my (@nodes) = @_;
	for my $n (@nodes)
	{
		PaxosCluster::poll('readiness', sub { probe($n) == 0 });
	}
	return;
}

1;
