# Another node finds the rows of a large transaction without the index while they follow each other in its table,
# and with the index otherwise.  Either way it changes the same rows as the origin.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $ROWS = 60_000;

my $c = PaxosCluster->new(nodes => 2, conf => "autovacuum = off\n");
my ($origin, $other) = $c->nodes;
$c->await_leader;
$origin->sql("CREATE TABLE t (id int, name text, n int, PRIMARY KEY (name, id)) USING paxos;
	INSERT INTO t SELECT i, 'name ' || i % 7, 0 FROM generate_series(1, $ROWS) i");

# Returns how often the other node has used the index for the statement.
sub index_scans_for
{
	my ($sql, $counter, $rows) = @_;
	my $statistics = q{FROM pg_stat_user_tables WHERE relname = 't'};
	$other->sql_after_barrier(q{SELECT pg_stat_reset_single_table_counters('t'::regclass), pg_stat_reset_single_table_counters('t_pkey'::regclass)});
	$origin->sql($sql);
	$other->poll_sql("SELECT $counter = $rows $statistics");
	return $other->sql("SELECT idx_scan $statistics");
}

sub is_equal
{
	my ($name) = @_;
	my $digest = q{SELECT count(*), md5(string_agg(t::text, ' ' ORDER BY id, name)) FROM t};
	return is($other->sql_after_barrier($digest), $origin->sql($digest), $name);
}

cmp_ok(index_scans_for('UPDATE t SET n = id WHERE id % 3 = 0', 'n_tup_upd', $ROWS / 3), '<', $ROWS / 100, 'an UPDATE of a third hardly uses the index');
is_equal('and changes the same rows');
cmp_ok(index_scans_for('DELETE FROM t WHERE id % 2 = 0', 'n_tup_del', $ROWS / 2), '<', $ROWS / 100, 'nor does a DELETE among dead rows');
is_equal('which deletes the same rows');

$other->sql('CLUSTER t USING t_pkey');
cmp_ok(index_scans_for('UPDATE t SET n = -n', 'n_tup_upd', $ROWS / 2), '>', $ROWS / 20, 'rows in another order are found by the index');
is_equal('and are changed as well');

$origin->sql('BEGIN; UPDATE t SET n = n + 1; UPDATE t SET n = n + 1; DELETE FROM t WHERE id % 5 = 0; UPDATE t SET id = -id; COMMIT');
is_equal('rows that a transaction changes several times end equal');
done_testing;
