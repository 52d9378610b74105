# A command fails if every member lacks an object that it needs.  A missing role, and what only some lack, are waited for.
use strict;
use warnings;
use PaxosCluster;
use PaxosFailing qw(failing_cluster inject cure await_stuck await_free);
use Test::More;

my $c = failing_cluster(nodes => 3);
my @all = my ($n1, $n2, $n3) = $c->nodes;
$c->await_equal;

for my $sqlstate ('42704', '3F000')
{
	inject($sqlstate, @all);
	$n1->fails("SET paxos.statement_timeout = '20s'; CREATE INDEX t_md5 ON t (md5(v))", $sqlstate, qr/injected failure/,
		"DDL fails with $sqlstate");
	is($c->same_everywhere("SELECT to_regclass('t_md5') IS NULL", 'on all nodes'), 't', 'and leaves nothing');
}

# ---- one node lacks it ----
cure($n1, $n2);
$n1->sql('CREATE INDEX t_md5 ON t (md5(v))');
await_stuck($n3);
cure($n3);
await_free(@all);
is($c->same_everywhere("SELECT to_regclass('t_md5')", 'a single node'), 't_md5', 'waits, and applies the command');

# ---- a write set, while its origin is away ----
inject('42704', @all);
$n1->sql("BEGIN; INSERT INTO t VALUES (4, 'committed'); COMMIT");
await_stuck($n2, $n3);
$n1->stop;
cure(@all);
await_free($n2, $n3);
$n1->start;
is($c->same_everywhere('SELECT v FROM t WHERE id = 4', 'a write set'), 'committed', 'is retried');

# ---- a role that all nodes lose between the trial and the slot ----
$_->sql('CREATE ROLE clerk') for @all;
$c->await_equal;
my $from = $n1->sql('SELECT chosen FROM paxos.status');
my @learners = map { $_->worker_pid('learner') } @all;
PaxosCluster::stand_still($_) for @learners;
my $client = $n1->start_sql('SET paxos.read_consistency = local; GRANT SELECT ON t TO clerk');
$n1->poll_sql("SELECT count(*) > 0 FROM paxos.log WHERE slot > $from AND commands > 0");
$_->sql('ALTER ROLE clerk RENAME TO gone') for @all;
kill 'CONT', @learners;
await_stuck(@all);
$_->sql('ALTER ROLE gone RENAME TO clerk') for @all;
await_free(@all);
$n1->finish_sql($client);
is($c->same_everywhere("SELECT has_table_privilege('clerk', 't', 'SELECT')", 'a missing role'), 't', 'is waited for');

done_testing();
