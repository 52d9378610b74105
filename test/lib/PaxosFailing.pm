# Clusters whose learners fail on demand, through the module test/lib/failing.c.
package PaxosFailing;

use strict;
use warnings;
use Exporter 'import';
use File::Basename qw(dirname);
use PaxosCluster;

our @EXPORT_OK = qw(failing_cluster inject cure poison await_promise await_stuck await_free);

# As PaxosCluster->new, with a table t of rows 1 to 3.
sub failing_cluster
{
	my (%opt) = @_;
	my $module = dirname($PaxosCluster::LOAD) . '/failing.so';
	my $c = PaxosCluster->new(%opt, conf => "shared_preload_libraries = 'paxos_ext, $module'\n" . ($opt{conf} // ''));
	$c->node(1)->sql('CREATE TABLE t (id int PRIMARY KEY, v text) USING paxos');
	$c->node(1)->sql("INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c')");
	$c->await_equal;
	return $c;
}

# From now on the learners of these nodes get this error for md5(), or do what a word of failing.c says.
sub inject
{
	my ($sqlstate, @nodes) = @_;
	for my $n (@nodes)
	{
		my $path = $n->datadir . '/failing';
		open my $file, '>', "$path.new" or die "$path.new: $!\n";
		print $file $sqlstate;
		close $file or die "$path.new: $!\n";
		rename "$path.new", $path or die "$path: $!\n";
	}
	return;
}

sub cure
{
	my (@nodes) = @_;
	unlink $_->datadir . '/failing' for @nodes;
	return;
}

# A keyed statement that calls md5() at its slot.  Each is new, since learners cache expressions.
my $statements = 0;

sub poison
{
	$statements++;
	return "UPDATE t SET v = md5(v || '$statements') WHERE id = 1";
}

sub await_promise
{
	my (@nodes) = @_;
	$_->poll_sql('SELECT count(*) > 0 FROM paxos.verification, paxos.status'
		  . ' WHERE table_id < 0 AND row_count = 1 AND slot > applied')
	  for @nodes;
	return;
}

# Returns the slot.
sub await_stuck
{
	my (@nodes) = @_;
	$_->poll_sql('SELECT stuck FROM paxos.status') for @nodes;
	return $nodes[0]->sql('SELECT stuck_slot FROM paxos.status');
}

sub await_free
{
	my (@nodes) = @_;
	$_->poll_sql('SELECT NOT stuck AND applied >= chosen FROM paxos.status') for @nodes;
	return;
}

1;
