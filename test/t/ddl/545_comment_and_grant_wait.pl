# In a replicated database, COMMENT and GRANT wait for other DDL on their table instead of causing 40001.
#
# Fails if they do not take the table's arbiter lock (table_locks/table_lock.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($near, $far) = $c->nodes;
$near->sql($_) for 'SELECT paxos_replicate_database()', 'CREATE TABLE t (id serial PRIMARY KEY, n int)';
my ($holder, $waiter) = ($near->session, $far->session);

for my $pair (
	[ q{COMMENT ON TABLE t IS 'first'}, q{COMMENT ON TABLE t IS 'second'} ],
	[ 'GRANT SELECT ON t TO PUBLIC', 'BEGIN; GRANT INSERT ON t TO PUBLIC; COMMIT' ],
	[ 'GRANT UPDATE ON t TO PUBLIC', 'ALTER TABLE t ALTER n SET DEFAULT 1' ],
	[ 'CREATE INDEX ON t (n)', 'GRANT USAGE ON t_id_seq TO PUBLIC' ])
{
	my $said = $holder->query("BEGIN; $pair->[0]");
	$waiter->ask($pair->[1]);
	PaxosCluster::poll('a wait or an answer', sub { $waiter->answered || $near->sql('SELECT count(*) FROM paxos.lock_waits') });
	is($said . $holder->end . $waiter->answer, '', "$pair->[0], and then $pair->[1]");
}
is($c->same_everywhere(q{SELECT obj_description('t'::regclass)}, 'the comment'), 'second', 'the later one stays');

# On the same node, GRANT meets the other transaction earlier, in its trial (privileges/grant.c).
my $neighbor = $near->session;
$holder->query('BEGIN; TRUNCATE t');
$neighbor->ask('BEGIN; GRANT TRIGGER ON t TO PUBLIC; COMMIT');
$near->poll_sql("SELECT wait_event_type = 'Lock' FROM pg_stat_activity WHERE pid = $neighbor->{pid}");
is($holder->end . $neighbor->answer, '', 'TRUNCATE, and then GRANT on the same node');
is($c->same_everywhere(q{SELECT has_table_privilege('public', 't', 'TRIGGER')}, 'the privilege'), 't', 'is granted');

$holder->query('BEGIN; INSERT INTO t (n) VALUES (1)');
is($waiter->query('GRANT DELETE ON t TO PUBLIC'), '', 'GRANT does not wait for a writer');
is($holder->end, '', 'which commits');

done_testing;
