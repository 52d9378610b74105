=pod

PaxosServer - a cluster whose whole servers are replicated, and what its tests share.

=cut

package PaxosServer;

use strict;
use warnings;
use Exporter 'import';
use PaxosCluster;

our @EXPORT = qw(whole_cluster databases_of await_databases await_in launcher_of worker_of slow_table hold_slow_learners);

sub whole_cluster
{
	my (%opt) = @_;
	my $c = PaxosCluster->new(nodes => 3, conf => "paxos.max_databases = $opt{room}\n" . ($opt{conf} // ''));
	$c->await_followers;
	$c->node(1)->sql('SELECT paxos_replicate_server()');
	return $c;
}

# The names in its catalog, without those of initdb and the root.
sub databases_of
{
	my ($node) = @_;
	return $node->sql("SELECT string_agg(datname, ' ' ORDER BY datname) FROM pg_database WHERE oid >= 16384 AND datname <> current_database()");
}

# Until each of the nodes has exactly these further databases, and can use them.
sub await_databases
{
	my ($names, @nodes) = @_;
	for my $node (@nodes)
	{
		$node->poll_sql("SELECT '-' || coalesce(string_agg(name || CASE WHEN state = 'ready' AND usable THEN '' ELSE '?' END, ' ' ORDER BY name), '')"
			  . " FROM paxos.databases WHERE state <> 'root' AND name <> 'postgres'", "-$names");
	}
}

sub await_in
{
	my ($node, $database, $sql, $wanted) = @_;
	PaxosCluster::poll("$sql in $database of node $node->{number}", sub {
		my $got = $node->sql($sql, database => $database);
		return $got eq ($wanted // 't') || die "got '$got'\n";
	});
}

sub worker_of
{
	my ($node, $kind, $database) = @_;
	return PaxosCluster::poll("a $kind", sub {
		$node->sql("SELECT pid FROM pg_stat_activity WHERE backend_type = 'paxos $kind' AND application_name = 'paxos: ' || " . ($database ? "'$database'" : 'current_database()'));
	});
}

sub launcher_of { return worker_of($_[0], 'steward'); }

# Creates a table "item", each row of which takes the node $slow some seconds.
sub slow_table
{
	my ($node, $slow, %opt) = @_;
	$node->sql(qq{CREATE FUNCTION slow(int) RETURNS int IMMUTABLE LANGUAGE plpgsql
			AS 'BEGIN PERFORM pg_sleep(5) WHERE current_setting(''port'') = ''$slow->{port}''; RETURN \$1; END';
		CREATE TABLE item (id int PRIMARY KEY); CREATE INDEX ON item (slow(id)); GRANT SELECT ON item TO PUBLIC}, %opt);
}

# Stops so many learners while they are at such a row, and returns their process IDs.
sub hold_slow_learners
{
	my ($node, $n) = @_;
	my %held;
	PaxosCluster::poll("$n slow learners", sub {
		my @found = split /\n/, $node->sql(q{SELECT pid FROM pg_stat_activity WHERE backend_type = 'paxos learner' AND wait_event = 'PgSleep'}, database => 'template1');
		PaxosCluster::stand_still(grep { !$held{$_}++ } @found);
		return keys %held >= $n;
	});
	return keys %held;
}

1;
