
=pod

=head1 NAME

TortureApplication - the clients of a run with --replicated, in place of those of TortureWork.pm.

They are orders.c and definitions.c.  They have ordinary roles, and run outside of the nodes, so that they reach every server
whatever is cut.  Their histories are compared with the tables of every node.

=cut

package TortureApplication;

use strict;
use warnings;
use parent 'TortureWork';
use Carp;
use FindBin;
use POSIX ();

# The rows make a join last long enough for clients to meet it.
my $SETUP = <<'SQL';
SELECT paxos_replicate_database();
CREATE ROLE app LOGIN;
CREATE ROLE owner LOGIN CREATEROLE;
CREATE ROLE clerk LOGIN;
GRANT CREATE ON SCHEMA public TO app, owner;
CREATE TABLE torture_ballast (id int PRIMARY KEY);
INSERT INTO torture_ballast SELECT generate_series(1, 20000);
SQL

sub files { my ($self) = @_; return "$self->{dir}/orders" }

sub conninfo
{
	my ($node) = @_;
	return 'host=' . $node->host . " port=$node->{port} dbname=$node->{cluster}{database}";
}

sub prepare
{
	my ($self) = @_;
	$self->{cluster}->node(1)->sql($SETUP);
	$self->{cluster}->await_equal;
	$self->list_nodes;
	return;
}

sub start
{
	my ($self) = @_;
	for my $program (qw(orders definitions))
	{
		my $pid = fork() // croak "fork: $!";
		if ($pid == 0)
		{
			open STDOUT, '>', "$self->{dir}/$program.log" or POSIX::_exit(127);
			open STDERR, '>&', \*STDOUT or POSIX::_exit(127);
			exec "$self->{bin}/$program", '--history', "$self->{dir}/$program", '--seed', $self->{seed},
			  map { ('--conninfo', conninfo($_)) } $self->served
			  or POSIX::_exit(127);
		}
		$self->{pids}{$pid} = "$program.log";
	}
	return;
}

# The nodes that a list of hosts would skip, or that cannot answer a query.
sub unserved
{
	my ($self) = @_;
	return map { $_->{number} } grep {
		!TortureGround::run_quietly("$PaxosCluster::BINDIR/psql", '-Xc', 'SELECT paxos_barrier()',
			conninfo($_) . ' user=app target_session_attrs=read-write connect_timeout=5')
	} $self->served;
}

sub lines_of
{
	my ($file) = @_;
	open my $f, '<', $file or croak "$file: $!";
	my @lines = <$f>;
	close $f;
	return @lines;
}

sub finding
{
	my ($what, @cases) = @_;
	return if !@cases;
	return join "\n#   ", "$what: " . @cases . ' times', grep { defined } @cases[ 0 .. 4 ];
}

# Compares a table on every node with the attempts to insert into it: by id, each with its outcome, its line of
# the history, and the values of the given columns.
sub check_rows
{
	my ($self, $table, $attempts, @columns) = @_;
	my @wrong;
	for my $node ($self->served)
	{
		my $where = "node $node->{number}, $table";
		my $result = $node->try('SELECT ' . join(', ', 'id', @columns) . " FROM $table");
		if (!$result->{ok})
		{
			push @wrong, "$where: $result->{err}";
			next;
		}
		my %rows = map { /^(\d+)\|?(.*)/ } split /\n/, $result->{out};
		my @acknowledged = grep { $attempts->{$_}{told} eq 'ok' } sort { $a <=> $b } keys %$attempts;
		push @wrong,
		  finding("$where: an acknowledged row is missing", map { $attempts->{$_}{line} } grep { !exists $rows{$_} } @acknowledged),
		  finding("$where: a row has a former default",
			map { "$rows{$_} in $attempts->{$_}{line}" } grep { exists $rows{$_} && $rows{$_} ne $attempts->{$_}{values} } @acknowledged),
		  finding("$where: a row is there whose INSERT has failed", grep { !$attempts->{$_} || $attempts->{$_}{told} eq 'failed' } keys %rows);
	}
	return @wrong;
}

sub check_orders
{
	my ($self) = @_;
	my %attempts;
	for my $line (lines_of($self->files))
	{
		my ($id, $told) = $line =~ /^f \d+ (\d+) (\w+)/ or next;
		$attempts{$id} = { told => $told, values => '', line => $line =~ s/\n//r };
	}
	return $self->check_rows('torture_order', \%attempts), $self->totals->{acknowledged} ? () : 'no order was acknowledged';
}

sub check_definitions
{
	my ($self) = @_;
	my (%attempts, @admitted, %seen, %count);
	for my $line (lines_of("$self->{dir}/definitions"))
	{
		chomp $line;
		my (undef, $after, $node, $session, $statement, $table, $id, $default, $function, $told, $sqlstate) = split ' ', $line;
		$attempts{$table}{$id} = { told => $told, values => "$default|$function", line => $line } if $statement eq 'insert';
		push @admitted, $line if $after eq 'revoke' && $told eq 'ok';
		next if $after eq 'revoke' ? $sqlstate ne '42501' : $told ne 'ok';
		$seen{"$after $session"} = $seen{"$after $node"} = 1;
		$count{$after}++;
	}
	$self->{definitions} = join ' ', map { "$_=$count{$_}" } sort keys %count;

	# Probes that only fail would find nothing.
	my @unseen = grep { !$seen{$_} } map { ("default $_", "revoke $_") } qw(autocommit block new), map { $_->{number} } $self->served;
	return finding('a role has used a table after its REVOKE had returned', @admitted),
	  finding('no probe of this session or node has seen such a change', @unseen),
	  map { $self->check_rows($_, $attempts{$_}, qw(by_default by_function)) } sort keys %attempts;
}

sub check
{
	my ($self, %ended) = @_;
	return $self->check_orders, $self->check_definitions, $self->verify(\%ended, map { ('--explained', "$FindBin::Bin/$_") } qw(explained explained.replicated));
}

1;
