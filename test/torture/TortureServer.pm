
=pod

=head1 NAME

TortureServer - the clients of a run with --server.

The root and two further databases last for the whole run.  They have the clients of TortureApplication.pm, and some of those
prepare transactions.  One has the conditional calls of workload.c.  Other databases and roles come and go (test/torture/tenants).

=cut

package TortureServer;

use strict;
use warnings;
use parent 'TortureApplication';
use Carp;
use FindBin;
use List::Util qw(uniq);
use TorturePayments;
use TortureTenants;

my $SERVER = <<'SQL';
SELECT paxos_replicate_server();
CREATE ROLE landlord LOGIN CREATEROLE CREATEDB IN ROLE pg_signal_backend;
CREATE ROLE guest ADMIN landlord;
CREATE DATABASE shop;
CREATE DATABASE depot OWNER app;
SQL

my $TABLES = <<'SQL';
CREATE TABLE torture_lease (name text PRIMARY KEY);
GRANT ALL ON torture_lease TO landlord;
SET ROLE app;
CREATE TABLE torture_payment (id bigint PRIMARY KEY, till int);
CREATE TABLE torture_till (id int PRIMARY KEY, n int);
INSERT INTO torture_till VALUES (1, 0), (2, 0);
SQL

my $WITH_CALLS = 'depot';
my $DATABASES_AT_A_TIME = 6;

sub databases { my ($self) = @_; return $self->databases_with_orders, $WITH_CALLS }
sub databases_with_orders { my ($self) = @_; return $self->{cluster}{database}, 'shop' }
sub calls { my ($self) = @_; return "$self->{dir}/calls" }
sub files { my ($self) = @_; return $self->SUPER::files, $self->calls }

sub replicate
{
	my ($self, $node) = @_;
	$self->SUPER::replicate($node);
	return $node->sql($SERVER);
}

sub prepare
{
	my ($self) = @_;
	$self->SUPER::prepare;
	$self->{cluster}->node(1)->sql($TABLES, database => $_) for $self->databases;
	PaxosCluster::poll('all nodes serve all databases', sub { !$self->unserved });
	TortureGround::must("$self->{bin}/workload", '--setup', $self->conninfos_of($WITH_CALLS, ' user=app'));
	return;
}

# The pauses leave processor time for joins, and keep the tables of an hour small.
sub start
{
	my ($self) = @_;
	$self->SUPER::start(orders => [qw(--clients 2 --payers 1 --think 80)], definitions => [qw(--clients 1)]);
	$self->start_program('workload', $self->calls, qw(--clients 2 --think 100), $self->conninfos_of($WITH_CALLS, ' user=app'));
	$self->start_script('tenants', $self->databases);
	return;
}

sub findings
{
	my ($wrong, $where) = @_;
	return map { TortureApplication::finding("$where: $_", @{ $wrong->{$_} }) } sort keys %$wrong;
}

# Commits what the payers have left prepared.  Returns lines for their history.
sub finish_payments
{
	my ($self, $database) = @_;
	my @lines;
	for my $node ($self->served)
	{
		my $now = int 1e6 * PaxosCluster::now();
		for my $gid (split /\n/, $node->sql('SELECT gid FROM pg_prepared_xacts WHERE database = current_database()', database => $database))
		{
			$node->sql("COMMIT PREPARED '$gid'", database => $database);
			push @lines, map { join ' ', 'p', $now, int 1e6 * PaxosCluster::now(), $gid =~ /^(\d+)/, $_, 'ok', '-', $node->{number} } qw(find commit);
		}
	}
	return @lines;
}

sub check_payments
{
	my ($self, $database) = @_;
	my ($wrong, $attempts) = TorturePayments::check(TortureApplication::lines_of($self->orders($database)), $self->finish_payments($database));
	my $miscounted = 'SELECT id FROM torture_till t WHERE n <> (SELECT count(*) FROM torture_payment WHERE till = t.id)';
	for my $node ($self->served)
	{
		push @{ $wrong->{'a till has not counted its payments'} }, "node $node->{number}, till $_" for split /\n/, $node->sql($miscounted, database => $database);
	}
	$self->{count}{ { ok => 'committed', failed => 'rolled_back', unknown => 'ended_either_way' }->{ $_->{told} } }++ for values %$attempts;
	return findings($wrong, $database), $self->check_rows('torture_payment', $attempts, database => $database);
}

# What the node has of the tenants, as lines for their history.
sub last_look
{
	my ($node, @names) = @_;
	my %rows = map { $_ => '-' } split /\n/, $node->sql(q{SELECT rolname FROM pg_roles WHERE rolname ~ '^tenant_'});
	for my $name (split /\n/, $node->sql(q{SELECT datname FROM pg_database WHERE datname ~ '^home_'}))
	{
		my $items = $node->try('TABLE torture_item', database => $name);
		croak "node $node->{number}, $name: $items->{err}" if !$items->{ok} && $items->{sqlstate} ne '42P01';
		$rows{$name} = $items->{out} =~ tr/\n/,/r || '-';
	}
	return map { join ' ', 'end', $rows{$_} ? ('see', $_, $rows{$_}) : ('miss', $_, '-'), $node->{number}, 'ok' } uniq @names, sort keys %rows;
}

# The roles that lack their row, and the rows that lack their role.
sub halves
{
	my ($self, $node) = @_;
	my %parts;
	$parts{$_}++ for map { split /\n/ } $node->sql(q{SELECT rolname FROM pg_roles WHERE rolname ~ '^tenant_'}),
	  map { $node->sql('TABLE torture_lease', database => $_) } $self->databases;
	return map {"node $node->{number}, $_"} grep { $parts{$_} != 2 } sort keys %parts;
}

sub check_tenants
{
	my ($self, @lines) = @_;
	my @names = uniq map {/^\d+ \w+ ((?:tenant|home)_\w+)/} @lines;
	my ($wrong) = TortureTenants::check(@lines, map { last_look($_, @names) } $self->served);
	return findings($wrong, 'tenants'),
	  TortureApplication::finding('a transaction with a role and a row has taken effect in part', map { $self->halves($_) } $self->served);
}

# The clients retry for ever, so they would not notice that one kind of statement has stopped working.  Dies if one fails.
sub check_administration
{
	my ($self) = @_;
	for my $node ($self->served)
	{
		my $name = "afterwards_$node->{number}";
		$node->sql($_) for "CREATE ROLE $name", "GRANT guest TO $name", "REVOKE guest FROM $name", "CREATE DATABASE $name";
		$node->sql("CREATE TABLE $name (id int PRIMARY KEY); DROP TABLE $name", database => $_) for $self->databases, $name;
		$node->sql($_) for "DROP DATABASE $name", "DROP ROLE $name";
	}
	return;
}

# One check that cannot run must not hide the others.
sub or_error
{
	my ($check) = @_;
	my @wrong = eval { $check->() };
	return $@ || @wrong;
}

sub check
{
	my ($self, %ended) = @_;
	chomp(my @tenants = TortureApplication::lines_of("$self->{dir}/tenants.history"));
	(undef, $self->{count}) = TortureTenants::check(@tenants);

	# Each database has workers of its own.
	$_ *= $DATABASES_AT_A_TIME for values %ended;

	# verify wants no prepared transaction, and waits until the databases of all nodes have settled.
	my @wrong = map { my $database = $_; or_error(sub { $self->check_payments($database) }) } $self->databases_with_orders;
	push @wrong, $self->check_application(\%ended, '--explained', "$FindBin::Bin/explained.server", '--server', '--history-in', $WITH_CALLS, $self->calls),
	  or_error(sub { $self->check_tenants(@tenants) }), or_error(sub { $self->check_administration });
	$self->{server} = join ' ', map {"$_=$self->{count}{$_}"} sort keys %{ $self->{count} };

	# Clients that only fail would find nothing.
	return @wrong, TortureApplication::finding('this has never succeeded', grep { !$self->{count}{$_} } qw(committed rolled_back create_role create_database drop_database see agree));
}

1;
