# A commit that waits for the NOTIFY lock in its turn does not get the holder canceled.  The holder is committing, and
# a cancel would report its transaction as committed before a synchronous standby has it.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.statement_timeout = 20s\n");
$c->await_leader;
my ($node) = $c->nodes;

$_->sql('CREATE ROLE app LOGIN; CREATE ROLE bank LOGIN') for $c->nodes;
$node->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos; GRANT INSERT ON t TO app');
$node->sql('CREATE TABLE here (id int); GRANT INSERT ON here TO bank');
$c->await_equal;
$node->conf("synchronous_standby_names = 'nobody'");
$node->reload;
$node->poll_sql('SHOW synchronous_standby_names', 'nobody');

my ($writer, $holder) = map { $node->session(user => $_) } qw(app bank);
$writer->query('SET synchronous_commit = local');
$holder->query('SET paxos.notify = off');    # or it would wait for the log, too
my $waits = "SELECT count(*) FROM pg_stat_activity WHERE pid = $holder->{pid} AND wait_event = 'SyncRep'";
$writer->query('BEGIN; INSERT INTO t VALUES (0); COMMIT');    # the first one waits for the learner
my $applied = $node->sql('SELECT applied FROM paxos.status');
$node->held_back(sub {
	$writer->ask('BEGIN; INSERT INTO t VALUES (1); NOTIFY x; COMMIT');
	$node->await_commands($applied);
	$holder->ask('SET synchronous_commit = on; BEGIN; INSERT INTO here VALUES (1); NOTIFY x; COMMIT');
	$node->poll_sql($waits, 1);
});
like($writer->answer, qr/40003: .*could not obtain the lock of NOTIFY/, 'the commit gives up its wait');
is($node->sql($waits), 1, 'the holder still waits for the standby');
is($node->sql_after_barrier('SELECT count(*) FROM t'), 2, 'and the node goes on');

$node->conf("synchronous_standby_names = ''");
$node->reload;
is($holder->answer, '', 'the holder gets no warning');
done_testing();
