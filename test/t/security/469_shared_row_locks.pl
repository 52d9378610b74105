# Overlapping transactions that share a row lock do not keep the learner from the row (src/session/row_priority.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "max_connections = 100\n");
my ($n1, $n2) = $c->nodes;
$n2->sql('CREATE ROLE bob LOGIN SUPERUSER');
$n1->sql($_) for 'CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos', 'INSERT INTO t VALUES (1, 0), (2, 0)';
$c->await_equal;

my $bystander = $n2->session;
$bystander->query('BEGIN; UPDATE t SET n = -1 WHERE id = 2');
my $share = "BEGIN\\; SELECT FROM t WHERE id = 1 FOR SHARE\\; SELECT pg_sleep(0.1 + random() / 10); ROLLBACK;\n";
my @sharers = map { $n2->start_sql("\\set ON_ERROR_STOP off\n" . $share x 5000, user => 'bob') } 1 .. 60;
my $applied = 0;
for (1 .. 10)
{
	$n2->poll_sql(q{SELECT count(*) > 50 FROM pg_stat_activity WHERE wait_event = 'PgSleep'});
	$n1->sql('UPDATE t SET n = n + 1 WHERE id = 1');
	last unless $n2->try(q{SET statement_timeout = '30s'; SELECT paxos_barrier()})->{ok};
	$applied++;
}
is($applied, 10, 'the updates are applied');
is($n2->sql(q{SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename = 'bob'}), 60, 'no session has been terminated');
$n2->finish_sql($_) for @sharers;
is($bystander->query('COMMIT'), '', 'a writer of another row is not canceled');
$bystander->close;

done_testing;
