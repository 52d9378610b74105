
=pod

PaxosSchema - compares the schemas of nodes, as pg_dump --schema-only shows them.

A snapshot describes tables and other objects in its own way, apart from the DDL
that made them.  So every test of DDL ends with same_after_snapshot().

Only replicated objects are compared, with their privileges and comments.  Two
things differ between nodes by design and are left out: the index that CLUSTER
has marked, and START of a column's sequence, as far as each node rounds it up
to a number of its own.

=cut

package PaxosSchema;

use strict;
use warnings;

use PaxosCluster;
use Test::More;

# Catalog and OID of the replicated tables and objects, and of what belongs to them.
my $REPLICATED = <<'SQL';
WITH RECURSIVE part(classid, objid) AS (
    SELECT 'pg_class'::regclass::oid, relid::oid FROM paxos.tables
  UNION
    SELECT classid::oid, objid FROM paxos.object
  UNION
    SELECT d.classid, d.objid FROM part JOIN pg_depend d ON (d.refclassid, d.refobjid) = (part.classid, part.objid)
    WHERE d.deptype IN ('a', 'i') AND d.classid <> 'pg_publication_rel'::regclass)
SELECT classid || ' ' || objid FROM part
SQL

# The entries of a node's dump: { id, object, needs, header, text }.
sub entries
{
	my ($node) = @_;
	my $file = "$node->{dir}/schema";
	$node->run('dump', 'pg_dump', '--schema-only', '-Fc', '-d', $node->conninfo, '-f', "$file.dump");
	$node->run('dump', 'pg_restore', '--verbose', '-f', "$file.sql", "$file.dump");
	my $dump = PaxosCluster::Node::slurp("$file.sql") =~ s/^-- Completed on .*//msr;
	my @entries;
	for (split /^--\n(?=-- TOC entry )/m, $dump)
	{
		my ($id, $class, $oid) = /\A-- TOC entry (\d+) \(class (\d+) OID (\d+)\)/ or next;
		my ($needs) = /^-- Dependencies: (.*)/m;
		my ($header) = /^-- (Name: .*)/m;
		s/\A.*?^--\n//ms;
		s/^SET default_table(?:space|_access_method) = .*\n//mg;
		s/^ALTER TABLE .* CLUSTER ON .*\n//mg;
		s/\n\s*\n/\n/g;
		push @entries,
		  {
			id => $id,
			object => "$class $oid",
			needs => [ split ' ', $needs // '' ],
			header => $header,
			text => s/\A\s+|\s+\z//gr
		  };
	}
	return @entries;
}

# The statements for each replicated object of a node, by the header that pg_dump gives it.
sub schema_of
{
	my ($node) = @_;
	my %replicated = map { $_ => 1 } split /\n/, $node->sql($REPLICATED);
	my @entries = entries($node);
	my %by_id = map { $_->{id} => $_ } @entries;
	my %schema;
	for my $entry (@entries)
	{
		# Privileges, comments and ATTACH have no OID, and count if what they are about does.
		my @about = $entry->{object} !~ /^0 / ? $entry : grep { defined } @by_id{ @{ $entry->{needs} } };
		@about = grep { $_->{header} !~ /Type: SCHEMA;/ } @about if $entry->{header} !~ /Schema: -;/;
		$schema{ $entry->{header} } .= "$entry->{text}\n" if grep { $replicated{ $_->{object} } } @about;
	}
	return \%schema;
}

sub same_text
{
	my @texts = @_;
	my @starts;
	push @starts, s/START WITH (-?\d+)(?=\s+INCREMENT BY 32\n)// ? $1 : 0 for @texts;
	return $texts[0] eq $texts[1] && abs($starts[0] - $starts[1]) < 64;
}

=pod

differences(node, others [, except => regex]): how the schema of a node differs from those of
the others, as text; '' if it does not.  Entries whose header matches 'except' are passed over.

=cut

sub differences
{
	my ($node, $others, %opt) = @_;
	my $mine = schema_of($node);
	my $report = '';
	for my $other (@$others)
	{
		my $theirs = schema_of($other);
		my %headers = (%$mine, %$theirs);
		for my $header (grep { !$opt{except} || !/$opt{except}/ } sort keys %headers)
		{
			my ($here, $there) = map { $_->{$header} // "(nothing)\n" } $mine, $theirs;
			next if same_text($here, $there);
			$report .= "$header\n-- node $node->{number}:\n$here-- node $other->{number}:\n$there\n";
		}
	}
	return $report;
}

=pod

join_anew(cluster, node): the node leaves the cluster, which drops its replicated objects, and
joins it again by a snapshot.  It keeps its roles, extensions and local schemas.  Dies with the
learner's error if it cannot load the snapshot.

=cut

sub join_anew
{
	my ($cluster, $node) = @_;
	my ($other) = grep { $_ != $node } $cluster->alive;
	$cluster->await_equal;
	$other->sql("SELECT paxos_remove_member('" . $node->sql('SELECT node_id FROM paxos.status') . "', force => true)");
	$node->poll_sql('SELECT state FROM paxos.status', 'removed');
	my $attempts = $node->sql('SELECT attempts FROM paxos.snapshot_progress');
	$node->sql('CALL paxos_rejoin()');
	await_snapshot($node, $attempts);
	$node->poll_sql("SELECT state = 'member' AND voter FROM paxos.status");
	$cluster->await_equal;
	return;
}

# The same for a member that stays one, and has its tables replaced.
sub resync
{
	my ($cluster, $node) = @_;
	$cluster->await_equal;
	my $attempts = $node->sql('SELECT attempts FROM paxos.snapshot_progress');
	$node->sql('SELECT paxos_resync()');
	await_snapshot($node, $attempts);
	$cluster->await_equal;
	return;
}

# An attempt can fail by bad luck, but not five.
sub await_snapshot
{
	my ($node, $before) = @_;
	my $state = PaxosCluster::poll(
		"node $node->{number} loads a snapshot",
		sub {
			$node->sql("SELECT CASE state WHEN 'loaded' THEN state ELSE last_error END FROM paxos.snapshot_progress"
				  . " WHERE attempts > $before + CASE state WHEN 'loaded' THEN 0 ELSE 5 END");
		});
	die "node $node->{number} cannot load a snapshot: $state\n" if $state ne 'loaded';
	return;
}

=pod

same_after_snapshot(cluster [, except => regex]): a test that the last node, after it has joined
anew, has the schema of all others.

=cut

sub same_after_snapshot
{
	my ($cluster, %opt) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my @others = $cluster->alive;
	my $node = pop @others;
	join_anew($cluster, $node);
	return is(differences($node, \@others, %opt), '', 'a node that loads a snapshot has the schema of the others');
}

1;
