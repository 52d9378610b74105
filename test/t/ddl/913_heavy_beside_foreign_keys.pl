# A heavy ALTER COLUMN TYPE leaves the tables at the other ends of foreign keys to their writers, unless the column is
# in the key.  Then it holds them, so that their writers do not abort it, and their size counts.
use strict;
use warnings;
use PaxosCluster;
use PaxosParallel;
use Test::More;

my $c = parallel_cluster();
my ($n1, $n2) = $c->nodes;
$n1->sql(<<'SQL');
CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES big, n int) USING paxos;
INSERT INTO child VALUES (1, 1, 0);
ALTER TABLE big ADD kind int DEFAULT 1 REFERENCES small, ADD session bigint REFERENCES paxos.session ON DELETE CASCADE;
SQL
$c->await_equal;

sub outcome { return $_[0]->try($_[1], options => '-c lock_timeout=5s')->{sqlstate}; }

sub partners_go_on
{
	my ($type, $name) = @_;
	my $s = stalled($c, "ALTER TABLE big ALTER a TYPE $type");
	my $worker = worker_of($n2);
	for my $node ($n1, $n2)
	{
		is(outcome($node, 'UPDATE child SET n = n + 1; UPDATE small SET n = n + 1'), '00000', "$name: node $node->{number} writes both tables");
		is(outcome($node, 'SELECT paxos_session_close(paxos_session_open())'), '00000', 'and opens a session');
	}
	is(worker_of($n2), $worker, 'the worker has stayed');
	gate($c, 'open');
	is($s->answer, '', 'the table is rewritten');
	nothing_left($c, $name);
	return;
}

partners_go_on('bigint', 'some tables');
$n1->sql('ALTER TABLE big DROP session');

my $migration = $n1->session;
$migration->query('BEGIN; ALTER TABLE big ALTER id TYPE bigint');
is(outcome($n2, q{SET lock_timeout = '100ms'; BEGIN; UPDATE child SET n = n + 1; COMMIT}), '55P03', 'a new type of the key holds the referencing table');
is($migration->query('COMMIT'), '', 'and commits');
nothing_left($c, 'a new type of the key');

by_workers($c, 'ALTER TABLE small ALTER id TYPE bigint');    # the key of "big" is validated again

$n1->sql('SELECT paxos_replicate_database()');
partners_go_on('numeric', 'replicated database');

done_testing();
