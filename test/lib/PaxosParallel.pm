
=pod

PaxosParallel - a cluster for tests of parallel apply workers.

Node 3 has a gate.  While it is closed, whoever executes DDL there stands still in an event trigger.
A transaction with DDL therefore waits in its COMMIT, when the worker on node 2 is ready.

=cut

package PaxosParallel;

use strict;
use warnings;

use Exporter 'import';
use PaxosCluster;
use Test::More;

our @EXPORT = qw(parallel_cluster gate stalled worker_of nothing_left by_workers);

my $workers = "pg_stat_activity WHERE backend_type = 'paxos parallel apply'";

# With the tables "big", of 2000 rows, and "small".
sub parallel_cluster
{
	my $c = PaxosCluster->new(nodes => 3,
		conf => "paxos.parallel_apply_threshold = '64kB'\npaxos.election_timeout = '3s'\npaxos.connect_timeout = '5s'\n");
	$c->await_leader;
	$c->node(3)->sql(<<'SQL');
CREATE SEQUENCE gate MINVALUE 0 START 0;
CREATE FUNCTION pass_gate() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
    WHILE last_value = 1 FROM public.gate LOOP PERFORM pg_sleep(0.02); END LOOP;
END $$;
CREATE EVENT TRIGGER gate ON ddl_command_end EXECUTE FUNCTION pass_gate();
ALTER EVENT TRIGGER gate ENABLE ALWAYS;
SQL
	$c->node(1)->sql(<<'SQL');
CREATE TABLE big (id int PRIMARY KEY, a int, filler text) USING paxos;
CREATE TABLE small (id int PRIMARY KEY, n int) USING paxos;
INSERT INTO big SELECT i, i, repeat('x', 300) FROM generate_series(1, 2000) i;
INSERT INTO small VALUES (1, 0);
SQL
	$c->await_equal;
	return $c;
}

sub gate
{
	my ($c, $how) = @_;
	$c->node(3)->sql("SELECT setval('gate', " . ($how eq 'closed' ? 1 : 0) . ')');
	return;
}

# Closes the gate and starts the statements on node 1.  Returns their session when it waits for node 3 alone.
sub stalled
{
	my ($c, $sql) = @_;
	my $s = $c->node(1)->session;
	$s->query('SET client_min_messages = warning');
	gate($c, 'closed');
	$s->ask($sql);
	$c->node(2)->poll_sql("SELECT count(*) = 1 FROM paxos.parallel_apply WHERE state = 'ready'");
	$c->node(3)->poll_sql("SELECT count(*) = 1 FROM $workers AND wait_event = 'PgSleep'");
	return $s;
}

sub worker_of { return $_[0]->sql("SELECT pid FROM $workers"); }

# No worker, job or part remains, and the nodes are equal.
sub nothing_left
{
	my ($c, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$_->poll_sql(
		"SELECT NOT EXISTS (SELECT FROM paxos.parallel_apply) AND NOT EXISTS (SELECT FROM paxos.set_part)
		    AND NOT EXISTS (SELECT FROM $workers)") for $c->alive;
	return $c->same_everywhere(
		"SELECT count(*), md5(string_agg(b::text, '' ORDER BY id)),
		        (SELECT string_agg(indexdef, '' ORDER BY indexname) FROM pg_indexes WHERE tablename = 'big'),
		        (SELECT string_agg(table_id || '.' || altered, ' ' ORDER BY table_id) FROM paxos.tables)
		 FROM big b", "$name: the nodes are equal, and nothing is left");
}

# Runs the statements on node 1, and tests that workers commit them on the other nodes.
sub by_workers
{
	my ($c, $sql) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	my @others = ($c->node(2), $c->node(3));
	my @from = map { $_->log_size } @others;
	$c->node(1)->sql($sql);
	nothing_left($c, $sql);
	like($others[$_]->log_since($from[$_]), qr/paxos parallel apply: committed/, "a worker of node $others[$_]{number} has committed it")
	  for 0, 1;
	return;
}

1;
