
=pod

=head1 NAME

TortureJobs - the clients of a run with --jobs, in place of those of TortureWork.pm.

All are statements of test/lib/load.c, in a replicated database:

=over

=item * A turn takes an advisory lock, and appends the next number to a list.  Nothing else keeps a number from coming twice.
The clients of advisory.c run beside it, for transaction blocks and locks of the session.

=item * A batch locks a range of rows one by one, increments them, and records the range.

=item * A plain server, which suffers no faults, publishes transactions of two consecutive numbers.  The subscriber's table has
no key.  It has no trigger or function either, which would prevent groups.  So each turn records the numbers that it sees.

=back

=cut

package TortureJobs;

use strict;
use warnings;
use parent 'TortureApplication';
use Carp;
use FindBin;

my $SETUP = <<'SQL';
SELECT paxos_replicate_database();
CREATE TABLE torture_event (n int);
CREATE INDEX ON torture_event (n);

CREATE TABLE torture_turn (id bigint PRIMARY KEY, lock int, n int, events int, last_event int);
CREATE INDEX ON torture_turn (lock, n);
CREATE FUNCTION take_turn(job bigint) RETURNS bool LANGUAGE plpgsql AS $$
DECLARE
	mine int = 100 + job % 2;
BEGIN
	PERFORM pg_sleep(0.02);
	PERFORM pg_advisory_xact_lock(mine);
	INSERT INTO torture_turn SELECT job, mine, (SELECT coalesce(max(n), 0) + 1 FROM torture_turn WHERE lock = mine), count(*), coalesce(max(n), 0)
		FROM torture_event;
	RETURN true;
END $$;

CREATE TABLE torture_stock (id int PRIMARY KEY, n int);
INSERT INTO torture_stock SELECT generate_series(1, 440), 0;
CREATE TABLE torture_batch (id bigint PRIMARY KEY, first int, last int);
CREATE FUNCTION run_batch(job bigint) RETURNS bool LANGUAGE plpgsql AS $$
DECLARE
	first int = 1 + abs(hashint8(job) % 400);
	stock record;
BEGIN
	PERFORM pg_sleep(0.02);
	FOR stock IN SELECT * FROM torture_stock WHERE id BETWEEN first AND first + 39 ORDER BY id FOR UPDATE LOOP
		UPDATE torture_stock SET n = stock.n + 1 WHERE id = stock.id;
	END LOOP;
	INSERT INTO torture_batch VALUES (job, first, first + 39);
	RETURN true;
END $$;
SQL

my $PUBLISHER = <<'SQL';
CREATE TABLE torture_event (n int PRIMARY KEY);
CREATE PUBLICATION torture FOR TABLE torture_event;
SQL

# It needs no parameter, but load.c sends two.
my $PUBLISH = 'INSERT INTO torture_event SELECT (SELECT coalesce(max(n), 0) FROM torture_event) + i
	FROM pg_sleep(0.005), generate_series(1, 2) i WHERE $1::int + $2::int IS NOT NULL RETURNING true';

my %JOBS = (torture_turn => 'take_turn', torture_batch => 'run_batch');
my $OPERATIONS_OF_A_CLIENT = 1_000_000;
my %TOLD = (A => 'ok', N => 'failed', U => 'unknown');

# The queries count what is wrong.
my %RULES = (
	'each turn has the next number of its lock' =>
	  'SELECT count(*) FROM (SELECT n, row_number() OVER (PARTITION BY lock ORDER BY n) AS due FROM torture_turn) t WHERE n <> due',
	'each row counts its batches' =>
	  'SELECT count(*) FROM torture_stock s WHERE n <> (SELECT count(*) FROM torture_batch WHERE s.id BETWEEN first AND last)',
	'each published row has arrived once' => 'SELECT count(*) + max(n) - 2 * count(DISTINCT n) FROM torture_event',
	'each turn has seen the published rows up to some point' => 'SELECT count(*) FROM torture_turn WHERE events <> last_event',
	'no turn has seen half of a published transaction' => 'SELECT count(*) FROM torture_turn WHERE events % 2 = 1');

sub files { my ($self) = @_; return "$self->{dir}/jobs" }

sub prepare
{
	my ($self) = @_;
	my $first = $self->{cluster}->node(1);
	my $ground = TortureGround::Loopback->new(map { $_ => $self->{ground}{$_} } qw(dir user group));
	my $conf = "wal_level = logical\nshared_preload_libraries = ''\nwal_sender_timeout = 3s";

	$self->{plain} = PaxosCluster->new(nodes => 1, extension => 0, ground => $ground, conf => $conf);
	$self->{plain}->node(1)->sql($PUBLISHER);
	$first->sql($SETUP . 'CREATE SUBSCRIPTION torture CONNECTION $$' . $self->{plain}->node(1)->conninfo . '$$ PUBLICATION torture');
	$first->poll_sql('SELECT srsubstate FROM pg_subscription_rel', 'r');
	my ($ok, $out) = TortureGround::run_quietly("$self->{bin}/advisory", '--setup', '--conninfo', $first->conninfo);
	croak "the counter could not be made\n$out" if !$ok;
	$self->{cluster}->await_equal;
	$self->list_nodes;
	return;
}

sub start
{
	my ($self) = @_;
	local $PaxosCluster::LOAD = "$self->{bin}/load";
	$self->{publishing} = $self->{plain}->start_load(statement => $PUBLISH);
	$self->start_one($_, 'advisory', 'advisory_of', $self->advisory($_), "a$_->{number}") for $self->served;
	local $ENV{PGAPPNAME} = 'torture';
	local $ENV{PGOPTIONS} = '-c paxos.session_ttl=2s -c paxos.statement_timeout=5s';
	for my $table (sort keys %JOBS)
	{
		my $statement = "SELECT $JOBS{$table}(\$1::int * ${OPERATIONS_OF_A_CLIENT}::bigint + \$2::int)";
		$self->{loads}{$table} = $self->{cluster}->start_load(statement => $statement);
	}
	return;
}

sub unserved
{
	my ($self) = @_;
	return map { $_->{number} } grep { !$_->try('SELECT paxos_barrier()')->{ok} } $self->served;
}

# Writes a history in the format of orders.c, from which the report takes its figures.
sub stop
{
	my ($self) = @_;
	my @lines;
	for my $table (sort keys %JOBS)
	{
		for (@{ $self->{cluster}->finish_load($self->{loads}{$table}) })
		{
			my ($client, $operation, $outcome, $began, $ended, $detail) = @$_;
			my $id = $client * $OPERATIONS_OF_A_CLIENT + $operation;
			my $line = sprintf 'f %d %d %s %s', 1e6 * $ended, $id, $TOLD{$outcome}, $detail // '-';
			push @lines, sprintf("s %d %d %d\n", 1e6 * $began, $id, $client), "$line\n";
			$self->{attempts}{$table}{$id} = { told => $TOLD{$outcome}, values => '', line => $line };
		}
	}
	open my $history, '>', $self->files or croak "history: $!";
	print $history @lines;
	close $history;
	$self->{plain}->finish_load($self->{publishing});
	return $self->SUPER::stop;
}

sub check
{
	my ($self, %ended) = @_;
	my $published = $self->{plain}->node(1)->sql('SELECT count(*) FROM torture_event');
	my $first = $self->{cluster}->node(1);
	my @wrong;

	eval { $first->poll_sql('SELECT max(n) FROM torture_event', $published); 1 } or push @wrong, "the subscription has not caught up: $@";
	push @wrong, map { $self->check_rows($_, $self->{attempts}{$_}) } sort keys %JOBS;
	for my $node ($self->served)
	{
		my %count = map { $_ => $node->sql($RULES{$_}) } keys %RULES;
		push @wrong, map { "node $node->{number}: not true $count{$_} times: $_" } grep { $count{$_} } sort keys %RULES;
	}
	$self->{jobs} = join ' ', map { "$_=" . $first->sql("SELECT count(*) FROM torture_$_") } qw(turn batch event);

	# An idle subscription could still add to the log, whose end is compared.
	$first->sql('DROP SUBSCRIPTION torture');
	$self->{plain}->stop_all;
	return @wrong,
	  $self->verify(\%ended, (map { ('--advisory', $self->advisory($_)) } $self->served),
		map { ('--explained', "$FindBin::Bin/$_") } qw(explained explained.jobs));
}

1;
