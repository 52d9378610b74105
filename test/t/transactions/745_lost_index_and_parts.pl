# The index of a heavy set's keys when the set is announced a second time, when its file is removed, and when the
# parts from which it is built are gone.
#
# Fails without each of these:
#	the worker of each announcement has its own file (name_of in replicated/set_index.c)
#	a key file that has been removed is not created again (append_segment)
#	a session that misses a part raises 40001 (next_part)
use strict;
use warnings;
use PaxosCluster;
use PaxosParallel;
use Test::More;

my $c = parallel_cluster();
my ($n1, $n2, $n3) = $c->nodes;

sub key_files { return glob $_[0]->datadir . "/base/pgsql_tmp/*paxos_$_[1]*"; }

$n1->sql('CREATE TABLE other (id int) USING paxos');
my $s = $n1->session;
$s->query('BEGIN; UPDATE big SET a = 0; CREATE INDEX ON small (n)');
$n1->sql('SELECT pg_terminate_backend(' . $n1->worker_pid('proposer') . ', 60000)');
PaxosCluster::poll('a write of the new proposer', sub { $n1->try('INSERT INTO other VALUES (1)')->{err} eq '' });
like($s->query('COMMIT'), qr/40001/, 'a transaction whose parts were dropped can be retried');
nothing_left($c, 'dropped parts');

# A set in parts counts as a change of its whole table, so the heavy set loses, and is announced again.
$n1->poll_sql('SELECT bool_and(connected) FROM paxos.members');
$n1->sql('SELECT paxos_replicate_database()');
$s = stalled($c, "BEGIN; UPDATE big SET a = -id WHERE id > 10; COMMENT ON TABLE small IS 'gate'; COMMIT");
my $worker = worker_of($n2);
my @first = key_files($n2, 'set');
is(scalar @first, 1, 'a worker has an index');
$n1->held_back(sub {
	$n2->sql(q{SET paxos.parallel_apply_threshold = -1; BEGIN; UPDATE big SET filler = repeat('y', 2000000) WHERE id = 2; COMMIT});
	my $slot = $n2->sql('SELECT applied FROM paxos.status');
	gate($c, 'open');
	$n2->await_commands($slot, 1);
	gate($c, 'closed');
});
$n2->poll_sql("SELECT count(*) = 1 FROM paxos.parallel_apply WHERE state = 'ready' AND pid <> $worker");
PaxosCluster::poll('the first worker is gone', sub { worker_of($n2) =~ /^\d+$/ });
my @second = key_files($n2, 'set');
ok(@second == 1 && $second[0] ne $first[0], 'the next worker has another, which the first cannot remove');
gate($c, 'open');
is($s->answer, '', 'the set commits');
nothing_left($c, 'announced again');
is($n3->sql('SELECT a, length(filler) FROM big WHERE id IN (2, 2000) ORDER BY id'), "2|2000000\n-2000|300", 'with the change that it had lost to');

# A new file would lack the earlier keys.
$s->query('BEGIN; INSERT INTO small SELECT generate_series(2, 5000)');
is(unlink(key_files($n1, 'locks')), 1, 'the list of an escalated transaction is removed');
like($s->query('INSERT INTO small SELECT generate_series(5001, 20000)'), qr/58P01/, 'it fails when the list has to grow');

done_testing();
