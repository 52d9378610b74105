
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
use List::Util qw(any);
use POSIX ();

my $ROLES = <<'SQL';
CREATE ROLE app LOGIN;
CREATE ROLE owner LOGIN CREATEROLE;
CREATE ROLE clerk LOGIN;
SQL

# The rows make a join last long enough for clients to meet it.
my $TABLES = <<'SQL';
GRANT CREATE ON SCHEMA public TO app, owner;
CREATE TABLE torture_ballast (id int PRIMARY KEY);
INSERT INTO torture_ballast SELECT generate_series(1, 20000);
SET ROLE owner;
CREATE TABLE torture_post_0 (id bigint PRIMARY KEY, by_default int, by_function int);
SQL

sub databases { my ($self) = @_; return $self->{cluster}{database} }
sub databases_with_orders { my ($self) = @_; return $self->{cluster}{database} }
sub orders { my ($self, $database) = @_; return "$self->{dir}/orders.$database" }
sub files { my ($self) = @_; return map { $self->orders($_) } $self->databases_with_orders }

sub conninfo
{
	my ($node, $database) = @_;
	return 'host=' . $node->host . " port=$node->{port} dbname=$database";
}

sub conninfos_of
{
	my ($self, $database, $more) = @_;
	return map { ('--conninfo', conninfo($_, $database) . ($more // '')) } $self->served;
}

sub replicate
{
	my ($self, $node) = @_;
	return $node->sql("SELECT paxos_replicate_database();\n$ROLES");
}

sub prepare
{
	my ($self) = @_;
	my $first = $self->{cluster}->node(1);
	$self->replicate($first);
	$first->sql($TABLES, database => $_) for $self->databases;
	$self->{cluster}->await_equal;
	$self->list_nodes;
	return;
}

sub start_program
{
	my ($self, $program, $history, @arguments) = @_;
	my $pid = fork() // croak "fork: $!";
	if ($pid == 0)
	{
		open STDOUT, '>', "$history.log" or POSIX::_exit(127);
		open STDERR, '>&', \*STDOUT or POSIX::_exit(127);
		exec "$self->{bin}/$program", '--history', $history, '--seed', $self->{seed}, @arguments or POSIX::_exit(127);
	}
	$self->{pids}{$pid} = "$history.log";
	return;
}

# %more has further arguments, by program.
sub start
{
	my ($self, %more) = @_;
	my @databases = $self->databases;
	$self->start_program('orders', $self->orders($_), @{ $more{orders} // [] }, $self->conninfos_of($_)) for $self->databases_with_orders;
	$self->start_program('definitions', "$self->{dir}/definitions", @{ $more{definitions} // [] }, (map { ('--database', $_) } @databases),
		$self->conninfos_of($databases[0]));
	return;
}

# The nodes that a list of hosts would skip, or that cannot answer a query.
sub unserved
{
	my ($self) = @_;
	return map { $_->{number} } grep {
		my $node = $_;
		any {
			!TortureGround::run_quietly("$PaxosCluster::BINDIR/psql", '-Xc', 'SELECT paxos_barrier()',
				conninfo($node, $_) . ' user=app target_session_attrs=read-write connect_timeout=5')
		} $self->databases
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
# the history, and the values of the given columns.  Options: database, columns, and from (a subquery in place of the table).
sub check_rows
{
	my ($self, $table, $attempts, %o) = @_;
	my $database = $o{database} // $self->{cluster}{database};
	my @wrong;
	for my $node ($self->served)
	{
		my $where = "node $node->{number}, $database, $table";
		my $result = $node->try('SELECT ' . join(', ', 'id', @{ $o{columns} // [] }) . ' FROM ' . ($o{from} // $table), database => $database);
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
	my ($self, $database) = @_;
	my %attempts;
	for my $line (lines_of($self->orders($database)))
	{
		my ($id, $told) = $line =~ /^f \d+ (\d+) (\w+)/ or next;
		$attempts{$id} = { told => $told, values => '', line => $line =~ s/\n//r };
	}
	return $self->check_rows('torture_order', \%attempts, database => $database),
	  (any { $_->{told} eq 'ok' } values %attempts) ? () : "no order was acknowledged in $database";
}

# The rows of a table that was dropped are in another one.
sub check_posts
{
	my ($self, $database, $attempts) = @_;
	my $tables = $self->{cluster}->node(1)->try(
		q{SELECT string_agg('TABLE ' || tablename, ' UNION ALL ') FROM pg_tables WHERE tablename ~ '^torture_post_'}, database => $database);
	return "$database: $tables->{err}" if !$tables->{ok};
	return $self->check_rows('torture_post_*', $attempts // {}, database => $database, from => "($tables->{out}) t", columns => [qw(by_default by_function)]);
}

sub check_definitions
{
	my ($self) = @_;
	my (%attempts, @admitted, @refused, %seen, %count);
	for my $line (lines_of("$self->{dir}/definitions"))
	{
		chomp $line;
		my (undef, $after, $node, $session, $statement, undef, $id, $default, $function, $told, $sqlstate, $database, $through) = split ' ', $line;
		$attempts{$database}{$id} = { told => $told, values => "$default|$function", line => $line } if $statement eq 'insert';
		push @admitted, $line if $after eq 'revoke' && $told eq 'ok';
		push @refused, $line if $after ne 'revoke' && $sqlstate eq '42501';
		next if $after eq 'revoke' ? $sqlstate ne '42501' : $told ne 'ok';
		$seen{"$after $_"} = 1 for $session, $node, $database;
		$count{$after}++;
		$count{"${after}_elsewhere"}++ if $database ne $through;
	}
	$self->{definitions} = join ' ', map { "$_=$count{$_}" } sort keys %count;

	# Probes that only fail would find nothing.
	my @unseen = grep { !$seen{$_} } (map {"revoke $_"} $self->databases),
	  map { ("default $_", "revoke $_") } qw(autocommit block new), map { $_->{number} } $self->served;
	return finding('a role has used a table after its REVOKE had returned', @admitted),
	  finding('a role could not use a table after its GRANT had returned', @refused),
	  finding('no probe of this session, node or database has seen such a change', @unseen),
	  map { $self->check_posts($_, $attempts{$_}) } $self->databases;
}

sub check
{
	my ($self, %ended) = @_;
	return $self->check_application(\%ended);
}

sub check_application
{
	my ($self, $ended, @arguments) = @_;
	return (map { $self->check_orders($_) } $self->databases_with_orders), $self->check_definitions,
	  $self->verify($ended, (map { ('--explained', "$FindBin::Bin/$_") } qw(explained explained.replicated)), @arguments);
}

1;
