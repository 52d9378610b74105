
=pod

PaxosPlain - runs scripts in a replicated database and in a plain one, and compares what they
print and what they leave behind.

=cut

package PaxosPlain;

use strict;
use warnings;

use PaxosCluster;
use Test::More;

# A cluster of three whose database is replicated.  Its first server also has the database "plain".
sub cluster
{
	my (@roles) = @_;
	my $cluster = PaxosCluster->new(nodes => 3);
	$cluster->await_followers;
	$cluster->node(1)->sql('CREATE DATABASE plain');
	$cluster->node(1)->sql('SELECT paxos_replicate_database()');
	$cluster->await_equal;
	$cluster->node(1)->sql("CREATE ROLE $_") for @roles;
	$cluster->await_equal;
	return $cluster;
}

# The same, but both databases have run the script before the first one is converted.
sub converted_cluster
{
	my ($script) = @_;
	my $cluster = PaxosCluster->new(nodes => 3);
	$cluster->await_followers;
	$cluster->node(1)->sql('CREATE DATABASE plain');
	$cluster->node(1)->sql($script, database => $_) for 'postgres', 'plain';
	$cluster->node(1)->sql('SELECT paxos_replicate_database()');
	$cluster->await_equal;
	return $cluster;
}

sub major_version
{
	return qx('$PaxosCluster::BINDIR/pg_config' --version) =~ / (\d+)/ ? $1 : die "pg_config names no version\n";
}

sub transcript
{
	my ($node, $database, $script) = @_;
	my ($file, $log) = ("$node->{dir}/script.sql", "$node->{dir}/psql.log");
	open my $out, '>', $file or die "$file: $!\n";
	print $out $script =~ s/(?<=\S)$/;/mgr;
	close $out;
	unlink $log;
	$node->run('script', 'psql', '-XAe', '-v', 'VERBOSITY=terse', '-d', $node->conninfo . " dbname=$database", '-f', $file);
	return PaxosCluster::Node::slurp($log) =~ s/^psql:\S+ //mgr =~ s/ at character \d+$//mgr;
}

sub same_text
{
	my ($got, $expected, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my @got = split /\n/, $got;
	my @expected = split /\n/, $expected;
	my ($at) = grep { ($got[$_] // '') ne ($expected[$_] // '') } 0 .. @expected;
	return pass($name) if !defined $at;
	fail($name);
	diag(join "\n", map { $_ // '' } 'got:', @got[ ($at > 3 ? $at - 3 : 0) .. $at + 3 ], 'expected:', @expected[ $at .. $at + 3 ]);
	return 0;
}

# same_output(node, name, script): each line is one statement.  Errors are compared like other output.
sub same_output
{
	my ($node, $name, $script) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return same_text(transcript($node, 'postgres', $script), transcript($node->{cluster}->node(1), 'plain', $script), $name);
}

# The schema as pg_dump shows it, and the rows of each table and materialized view.
sub contents
{
	my ($node, $database) = @_;
	my $file = "$node->{dir}/dump.sql";
	$node->run('dump', 'pg_dump', '-s', '-N', 'paxos', '-d', $node->conninfo . " dbname=$database", '-f', $file);
	my @entries = grep { /^-- Name: / && !/^-- Name: .*paxos/ } split /^--\n(?=-- )/m, PaxosCluster::Node::slurp($file);
	my $rows = $node->sql(<<'SQL', database => $database);
SELECT CASE WHEN relispopulated THEN format('SELECT %L, t::text FROM ONLY %1$s t ORDER BY 2', oid::regclass)
  ELSE format('SELECT %L, ''not populated''', oid::regclass) END
FROM pg_class WHERE relkind IN ('r', 'm') AND oid >= 16384 AND relnamespace::regnamespace::text <> 'paxos'
ORDER BY oid::regclass::text \gexec
SQL
	return join('', sort map { s/^(?:SET default_table|\\(?:un)?restrict).*\n//mgr =~ s/\n+/\n/gr } @entries) . $rows;
}

sub same_contents
{
	my ($cluster, $name, @nodes) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$cluster->await_equal;
	my $plain = contents($cluster->node(1), 'plain');
	same_text(contents($_, 'postgres'), $plain, "$name: node " . $_->id) for @nodes ? @nodes : $cluster->nodes;
	return;
}

1;
