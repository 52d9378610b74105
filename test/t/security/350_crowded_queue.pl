# Locks are requested and released although the queue of commands is full, or stands still (src/log/session/wait.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.queue_memory = 8MB\npaxos.compression = off\npaxos.session_ttl = 10min\n");
my $leader = $c->await_followers;
my ($n) = grep { $_ != $leader } $c->nodes;
$n->sql('CREATE TABLE t (id int PRIMARY KEY, v text) USING paxos');
my $holder = $n->session;
$holder->query('SELECT pg_advisory_lock(0)');

# ---- Large commands wait in the queue, and a request overtakes them.
my $lease = $n->sql(q{SELECT paxos_session_open('10min')});

# The keeper has sent its first heartbeat and write set, whose results it would wait for.
$n->sql(q{SELECT paxos_session_close(paxos_session_open('10min'))});
$n->poll_sql('SELECT count(*) = 2 FROM paxos.session');
my @keepers = map { $_->worker_pid('keeper') } $n, $leader;
PaxosCluster::stand_still(@keepers);
$n->sql("SELECT paxos_session_close($lease)");

my $learner = $n->worker_pid('learner');
PaxosCluster::stand_still($learner);
my @writers = map { $n->start_sql("INSERT INTO t VALUES ($_, repeat('x', 900000))") } 1 .. 16;
$n->poll_sql(q{SELECT count(*) = 16 FROM pg_stat_activity WHERE query ^@ 'INSERT' AND wait_event_type = 'Extension'});
$leader->poll_sql('SELECT count(*) >= 5 FROM t');
push @writers, $n->start_sql('INSERT INTO t VALUES (17)');
$n->poll_sql(q{SELECT count(*) = 17 FROM pg_stat_activity WHERE query ^@ 'INSERT' AND wait_event_type = 'Extension'});
is($n->sql(q{SELECT count(*) FROM paxos.activity WHERE waits_for = 'queue'}), 12, 'paxos.activity includes the sessions that wait for room');
$holder->ask('SELECT pg_advisory_lock(1)');
$leader->poll_sql('SELECT count(*) = 2 FROM paxos.lock');
is($leader->sql('SELECT count(*) FROM t'), 5, 'only 4 MB of commands are ahead of a request for a lock');

kill 'CONT', $keepers[0];
$leader->poll_sql("SELECT count(*) = 0 FROM paxos.session WHERE id = $lease");
is($leader->sql('SELECT count(*) FROM t'), 5, "... or of the keeper's write set");
kill 'CONT', $keepers[1];

my $large = q{INSERT INTO t VALUES (0, repeat('x', 900000))};

# With cluster-wide locks, a session waits for the learner of a node that is fit.
my $impatient = 'SET paxos.row_locks = local; SET paxos.statement_timeout = 100';
$n->fails("$impatient; $large", '53400', qr/queue of the replicated log is full/, 'the wait for room ends');
$n->fails("SET statement_timeout = 500; $large", '57014', qr/statement timeout/, '... and can be canceled');
$n->fails("$impatient; DELETE FROM t WHERE id = 0", '57P03', qr/still applying earlier commands/, 'a small write does not overtake');
kill 'CONT', $learner;
is($holder->answer, '', 'the lock is granted');
is(join('', map { $n->finish_sql($_)->{err} } @writers), '', 'all writes succeed, although they exceed paxos.queue_memory');

# ---- A session that is idle after its commit
$holder->query('BEGIN; SELECT pg_advisory_xact_lock(i) FROM generate_series(101, 150) i');
my $proposer = $n->worker_pid('proposer');
PaxosCluster::stand_still($proposer);
$holder->query('COMMIT');
kill 'CONT', $proposer;
$leader->poll_sql('SELECT count(*) < 52 FROM paxos.lock');
is($leader->sql('SELECT count(*) FROM paxos.lock'), 2, 'all locks of the transaction are released');

done_testing;
