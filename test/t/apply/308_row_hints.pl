# A learner finds a row that it has changed before without the index, and is never misled by that
# (src/commit/apply/row_hint.c).
#
# Fails without each of these there: the hint that is left, the pruning, has_block(), found_has_key(), and SnapshotSelf.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => 'autovacuum = off');
my $leader = $c->await_followers;
my ($follower) = grep { $_ != $leader } $c->nodes;
my $s = $leader->session;
$s->query('CREATE TABLE t (a text, b int, n int NOT NULL CHECK (n >= 0), PRIMARY KEY (a, b)) USING paxos');

sub bump { my ($b) = @_; return $s->query("UPDATE t SET n = n + 1 WHERE a = 'a' AND b = $b RETURNING n"); }
sub rows { my ($what) = @_; return $c->same_everywhere("SELECT string_agg(b || ':' || n, ' ' ORDER BY b) FROM t", $what); }

sub on_each
{
	my ($sql) = @_;
	$c->await_equal;
	$_->sql($sql) for $c->nodes;
	return;
}

# VACUUM leaves what a transaction of some worker may still see.
sub vacuum_to_nothing
{
	$c->await_equal;
	for my $node ($c->nodes)
	{
		PaxosCluster::poll('an empty file', sub { $node->sql('VACUUM t'); $node->sql("SELECT pg_relation_size('t')") == 0 });
	}
	return;
}

my $updates = 3000;
$s->query("INSERT INTO t VALUES ('a', 1, 0)");
$s->query("UPDATE t SET n = n + 1 WHERE a = 'a' AND b = 1;\n" x $updates);
my $stats = "FROM pg_stat_user_tables WHERE relname = 't'";
$leader->poll_sql("SELECT n_tup_upd >= $updates $stats");
cmp_ok($leader->sql("SELECT idx_scan $stats"), '<', $updates / 10, 'a row that is changed again is not looked up');
cmp_ok($leader->sql("SELECT pg_relation_size('t') / 8192"), '<', 8, 'its old versions are pruned');

$s->query('DELETE FROM t');
is(bump(1), '', 'a row that is gone is not found');

$s->query("INSERT INTO t VALUES ('a', 1, 0)");
bump(1);
$s->query("DELETE FROM t WHERE a = 'a' AND b = 1");
vacuum_to_nothing();
is(bump(1), '', 'nor when its page is gone');

$s->query("INSERT INTO t VALUES ('a', 1, 0)");
bump(1);
$s->query('TRUNCATE t');
$s->query("INSERT INTO t VALUES ('a', 2, 0), ('a', 3, 0), ('a', 1, 10)");
is(bump(1), 11, 'another row in its place is not taken for it');
is(rows('after TRUNCATE'), '1:11 2:0 3:0', 'on any node');

$s->query("BEGIN; UPDATE t SET n = 20 WHERE b = 1; COMMIT");
is(bump(1), 21, "a session's own commit is seen");

# ---- all of that at random, beside an ordinary table ----
srand 308;
$s->query('CREATE TABLE model (LIKE t INCLUDING ALL); INSERT INTO model TABLE t');
my @sessions = ($s, $follower->session);
my @statements = (
	("UPDATE %1\$s SET n = n + 1 WHERE a = 'a' AND b = %2\$d RETURNING n") x 6,
	("INSERT INTO %1\$s AS r VALUES ('a', %2\$d, 0) ON CONFLICT (a, b) DO UPDATE SET n = r.n + 2 RETURNING n") x 3,

	# the second row may fail the check, and then the learner's change of the first is rolled back
	("INSERT INTO %1\$s AS r VALUES ('a', %2\$d, 0), ('a', %2\$d + 1, 0) ON CONFLICT (a, b) DO UPDATE SET n = r.n - 1") x 2,
	"DELETE FROM %1\$s WHERE a = 'a' AND b = %2\$d RETURNING n",
	"BEGIN; UPDATE %1\$s SET n = n + 3 WHERE b IN (%2\$d, %2\$d + 1); COMMIT",
	"BEGIN; DELETE FROM %1\$s WHERE b = %2\$d + 1; UPDATE %1\$s SET b = b + 1 WHERE b = %2\$d; COMMIT");
my $barrier = "SELECT paxos_barrier() \\gset\n";
my @differing;
for my $step (1 .. 400)
{
	my ($statement, $key, $at) = ($statements[ rand @statements ], 1 + int rand 8, $sessions[ rand @sessions ]);
	my ($got, $due) = map { s/.*ERROR:  (\w{5}).*/$1/sr } $at->query($barrier . sprintf $statement, 't', $key),
	  $s->query(sprintf $statement, 'model', $key);
	push @differing, "step $step: $got, not $due" if $got ne $due;
	on_each($step % 100 == 0 ? 'VACUUM FULL t' : 'VACUUM t') if $step % 50 == 0;
}
is_deeply(\@differing, [], 'every answer is that of an ordinary table');
is(rows('at the end'), $s->query("SELECT string_agg(b || ':' || n, ' ' ORDER BY b) FROM model"), 'and so are the rows');
done_testing;
