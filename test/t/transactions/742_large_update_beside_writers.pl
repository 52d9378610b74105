# In a replicated database, a large UPDATE and the writers of its table's other rows do not wait for each other, on any
# node.  Its certification does not read its parts, although the table is written until its slot.
#
# Fails without each of these:
#	the learner uses the index of the set's keys (paxos_set_index_shows_no_conflict)
#	notes beyond those in memory are read back (apply/row_notes.c)
use strict;
use warnings;
use PaxosCluster;
use PaxosParallel;
use Test::More;

my $c = parallel_cluster();
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql(q{INSERT INTO big SELECT i, i, '' FROM generate_series(2001, 40000) i; SELECT paxos_replicate_database()});

sub outcome { return $_[0]->try($_[1], options => "-c lock_timeout=$_[2]")->{sqlstate}; }

sub others_go_on
{
	my ($when) = @_;
	for my $node ($c->nodes)
	{
		my $id = $node->{number};
		is(outcome($node, "UPDATE big SET a = a + 1 WHERE id = $id; BEGIN; UPDATE big SET a = a + 1 WHERE id = $id;
			INSERT INTO big VALUES (-$id); DELETE FROM big WHERE id = -$id; COMMIT", '20s'), '00000', "$when: node $id writes other rows");
		is(outcome($node, 'UPDATE big SET a = 0 WHERE id = 39000', '50ms'), '55P03', 'and waits for one of its rows');
	}
	return;
}

my $s = $n1->session;
$s->query('BEGIN; UPDATE big SET a = -a WHERE id > 10');
others_go_on('before the commit');
my $waiter = $n2->session;
$waiter->ask('UPDATE big SET a = a * 2 WHERE id = 40000 RETURNING a');
$n1->poll_sql("SELECT count(*) > 0 FROM paxos.lock_waits WHERE pid = $waiter->{pid}");
is($s->query('COMMIT'), '', 'the large UPDATE succeeds');
is($waiter->answer, -80_000, 'and a writer of its rows continues with its result');
nothing_left($c, 'large UPDATE');

$s = stalled($c, "BEGIN; UPDATE big SET a = id WHERE id > 10; COMMENT ON TABLE small IS 'gate'; COMMIT");
others_go_on('during the commit');

# The origin lags when it proposes, so the table changes between the set's base and its slot.  Node 2 could not read
# the parts any more.  Only the first is still needed, to be deleted.
$n2->sql(q{SET allow_system_table_mods = on; DELETE FROM paxos.set_part WHERE number > 1});
my $writer = $n2->session;
$writer->query('BEGIN; UPDATE big SET a = a + 1 WHERE id = 2');
$n1->held_back(sub {
	my $slot = $n2->sql('SELECT applied FROM paxos.status');
	$writer->query('COMMIT');
	gate($c, 'open');
	$n2->await_commands($slot, 2);
});
is($s->answer, '', 'it is certified without its parts being read');
nothing_left($c, 'beside writers');
is($n3->sql('SELECT a FROM big WHERE id IN (1, 2, 3, 40000) ORDER BY id'), "5\n7\n7\n40000", 'no write is lost');

# Each of these rows is deleted in one pass, inserted in a second, and linked to its old version in a third.
$n1->sql('CREATE UNIQUE INDEX ON big (a) WHERE id > 10');
by_workers($c, 'UPDATE big SET a = CASE WHEN id % 8 = 0 THEN a ELSE -a END WHERE id > 10');
is(scalar(map { glob $_->datadir . '/base/pgsql_tmp/*' } $c->nodes), 0, 'no temporary file is left');

done_testing();
