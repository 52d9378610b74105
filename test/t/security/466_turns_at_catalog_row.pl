# Sessions that ignore cancels, and take turns at a catalog row, do not stop the learner (src/session/unblock.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$n2->sql('CREATE ROLE bob LOGIN; CREATE TABLE gate (); GRANT ALL ON gate TO bob');
$n1->sql('CREATE TABLE t (n int) USING paxos');
$c->await_equal;
my $learner = $n2->worker_pid('learner');

# Holds the row until one attempt of the learner has timed out.
my $turn = <<"SQL";
BEGIN; LOCK gate; GRANT USAGE ON TYPE t TO PUBLIC;
DO 'DECLARE seen bool := false; blocks bool; BEGIN <<turn>> LOOP BEGIN LOOP
	blocks := pg_backend_pid() = ANY (pg_blocking_pids($learner));
	EXIT turn WHEN seen AND NOT blocks;
	seen := seen OR blocks;
	PERFORM pg_sleep(0.001);
END LOOP; EXCEPTION WHEN query_canceled OR others THEN END; END LOOP; END';
ROLLBACK
SQL
my @sessions = map { $n2->start_sql($turn, user => 'bob') } 1 .. 8;
$n2->poll_sql(q{SELECT count(*) FROM pg_locks WHERE relation = 'gate'::regclass}, 8);
$n1->sql('DROP TABLE t');
$c->await_equal;
$n2->sql(q{SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'bob'});
cmp_ok(scalar(grep { $n2->finish_sql($_)->{ok} } @sessions), '<', 5, 'few sessions outlast an attempt');

done_testing;
