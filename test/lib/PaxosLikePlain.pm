
=pod

PaxosLikePlain - runs statements on a replicated database, and on a plain one beside it.

The plain database is "plain" on the first node.  Roles belong to the server, so both have the same.

=cut

package PaxosLikePlain;

use strict;
use warnings;

use PaxosCluster;
use PaxosSchema;
use Test::More;

sub outcome
{
	my ($node, $sql, %opt) = @_;
	my $result = $node->try($sql, %opt);
	return $result->{ok} ? $result->{out} : $result->{err} =~ /^.*?(ERROR: .*)/m ? $1 : $result->{err};
}

# A test for each line: it has the result or error of PostgreSQL.  The nodes take turns.
sub same_outcomes
{
	my ($cluster, $lines) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my @nodes = $cluster->alive;
	for my $sql (grep { /\S/ } split /\n/, $lines)
	{
		push @nodes, shift @nodes;
		is(outcome($nodes[0], $sql), outcome($cluster->node(1), $sql, database => 'plain'), $sql);
	}
	return;
}

# Without what every dump has of its own, and what only a replicated database has.
sub dump_of
{
	my ($node, $database) = @_;
	my $file = "$node->{dir}/whole.sql";
	$node->run('dump', 'pg_dump', '--no-subscriptions', '--no-table-access-method', '--exclude-schema=paxos', '-f', $file,
		'-d', $node->conninfo . ($database ? " dbname=$database" : ''));
	return join "\n", grep { !/^(?:--|\\(?:un)?restrict |$)|EXTENSION .*paxos_ext/ } split /\n/, PaxosCluster::Node::slurp($file);
}

# A test that pg_dump shows on each node what it shows for the plain database.
sub same_dumps
{
	my ($cluster, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$cluster->await_equal;
	my @expected = split /\n/, dump_of($cluster->node(1), 'plain');
	is_deeply([ split /\n/, dump_of($_) ], \@expected, "$name: the dump of node " . $_->id) for $cluster->alive;
	return;
}

# The same when the last node has loaded a snapshot over its objects, and when it has joined anew.
sub same_dumps_after_snapshots
{
	my ($cluster) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	PaxosSchema::resync($cluster, ($cluster->nodes)[-1]);
	same_dumps($cluster, 'after a snapshot');
	PaxosSchema::join_anew($cluster, ($cluster->nodes)[-1]);
	same_dumps($cluster, 'after joining');
	return;
}

1;
