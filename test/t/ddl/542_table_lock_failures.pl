# Table locks on all nodes when a session, a proxy or a node fails, and in a deadlock.
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock qw(await_checks);
use PaxosLocks;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.connect_timeout = '1s'\n");
$c->await_leader;
my ($n1, $n2, $n3) = my @n = $c->nodes;
my ($s1, $s2, $s3) = map { $_->session } @n;
my $proxies = "FROM pg_stat_activity WHERE application_name = 'paxos_ext lock'";

$n1->sql("CREATE TABLE $_ (id int PRIMARY KEY) USING paxos") for qw(t u);
$c->await_equal;

# The session ends while its proxy waits.
my $doomed = $n2->session;
$s3->query('BEGIN; SELECT FROM t');
$doomed->ask('TRUNCATE t');
await_lock($n3, 't', 'AccessExclusiveLock', 0);
$n2->sql("SELECT pg_terminate_backend($doomed->{pid})");
is($_->sql('SELECT count(*) FROM t'), 0, 'the locks of a terminated session are released') for @n;
$s3->query('COMMIT');

# A lock is lost.  Certification still lets only one of the two commit.
$s2->query('BEGIN; ALTER TABLE t ADD CHECK (id > 0)');
$n3->sql("SELECT pg_terminate_backend(pid, 60000) $proxies");
is($s3->query('BEGIN; INSERT INTO t VALUES (-1); COMMIT'), '', 'a writer gets past a lost lock');
like($s2->end, qr/40001/, 'and the DDL fails');
$c->await_equal;
$c->same_everywhere('SELECT * FROM t', 'the nodes agree');

# A deadlock that no node can see by itself.
$s1->query('BEGIN; SELECT FROM t');
$s3->query('BEGIN; SELECT FROM u');
$s1->ask('LOCK u; COMMIT');
$s3->ask('LOCK t; COMMIT');
is(scalar(grep { $_->answer =~ /40P01/ } $s1, $s3), 1, 'a deadlock has one victim');

$_->query('BEGIN; SELECT FROM t') for $s1, $s2;
$_->ask('LOCK t; COMMIT') for $s1, $s2;
is(scalar(grep { $_->answer =~ /40P01/ } $s1, $s2), 1, 'so has that of two readers that lock their table');

$_->query('BEGIN; SELECT FROM t') for $s2, $s3;
$s2->ask('LOCK t; COMMIT');
await_lock($n2, 't', 'AccessExclusiveLock', 1);
like($s3->query('LOCK t; COMMIT'), qr/40P01/, 'it is the second of them');
is($s2->answer, '', 'and the first commits');

# The victim keeps its locks for a while, because its proxy is slow to leave the queue.
$s1->query(q{BEGIN; SET LOCAL deadlock_timeout = '3s'; SELECT FROM t});
$s3->query(q{BEGIN; SET LOCAL deadlock_timeout = '10ms'; SELECT FROM u});
$s3->ask('LOCK t; COMMIT');
await_checks($n1);
$s1->ask('LOCK u; COMMIT');
await_lock($n3, 'u', 'AccessExclusiveLock', 0);
my @slow = split /\n/, $n3->sql("SELECT pid $proxies AND wait_event = 'relation'");
kill 'STOP', @slow;
like($s1->answer, qr/40P01/, 'a victim withdraws its request');
kill 'CONT', @slow;
is($s3->answer, '', 'which makes no second victim meanwhile');

# Node 1, the arbiter, hangs while it holds a lock and blocks a request.
$s1->query('BEGIN; LOCK u; SELECT FROM t');
$s2->ask('ALTER TABLE t ADD a int');
await_lock($n1, 't', 'AccessExclusiveLock', 0);
$n1->sigstop;
is($s3->query('SELECT count(*) FROM u'), 0, 'the locks of a silent node are released');
is($s2->answer, '', 'a silent node is not waited for');
$n1->sigcont;
$s1->end;
$c->await_equal;

$n1->kill9;
$c->await_leader;
$s3->query('BEGIN; SELECT FROM t');
$s2->ask('BEGIN; ALTER TABLE t ADD b int; COMMIT');
await_lock($n3, 't', 'AccessExclusiveLock', 0);
is($s3->query('COMMIT') . $s2->answer, '', 'the other nodes wait for each other while one is down');
$n1->start;
$c->await_equal;
$c->same_everywhere('SELECT id, a, b FROM t', 'it catches up');

done_testing();
