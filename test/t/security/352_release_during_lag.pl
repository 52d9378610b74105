# Releases of advisory locks neither hold up the learner, nor give up too much while it lags (src/features/leases/advisory.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.session_ttl = 10min\n");
my $n2 = $c->await_followers;
my ($n1) = grep { $_ != $n2 } $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');

# ---- A downgrade whose result is late
my $s = $n1->session;
$s->query('SELECT pg_advisory_lock(0), pg_advisory_lock_shared(0)');
$n1->held_back(sub {
	$s->query('SELECT pg_advisory_unlock(0)');
	$s->query(q{SET statement_timeout = '10s'});
	is($s->query('SELECT pg_advisory_xact_lock_shared(0)'), '', 'a lock that is still shared needs no request');
});
$s->query('RESET statement_timeout; BEGIN; SELECT pg_advisory_xact_lock(0)');
is($n2->sql('SELECT pg_try_advisory_xact_lock_shared(0)'), 'f', '... can be upgraded');
$s->query('ROLLBACK');
is($n2->sql('SELECT pg_try_advisory_xact_lock(0), pg_try_advisory_xact_lock_shared(0)'), 'f|t', '... and is then shared again');

# ---- A local lock on the same key does not stand in for a release or an upgrade whose result is unknown
sub locally { return "SET paxos.advisory_locks = local; SELECT $_[0]; RESET paxos.advisory_locks"; }
my $other = $n2->session;
$s->query('SELECT pg_advisory_lock(-1)');
$n1->held_back(sub { $s->query('SELECT pg_advisory_unlock(-1); ' . locally('pg_advisory_lock_shared(-1)')) });
$other->query('SELECT pg_advisory_lock(-1)');
$s->query('SELECT paxos_barrier()');
is($s->query('SELECT pg_try_advisory_xact_lock_shared(-1), pg_try_advisory_xact_lock(-1)'), 'f|f', 'a released lock is not taken for a shared one');

$_->query('SELECT pg_advisory_lock_shared(-2)') for $s, $other;
$s->query(locally('pg_advisory_lock(-2)'));
$s->ask('SELECT pg_advisory_lock(-2)');
my $requests = q{SELECT count(*) FROM paxos.lock WHERE name LIKE '%(-2)%'};
$n1->poll_sql("SELECT ($requests) = 3");
my $proposer = $n1->worker_pid('proposer');
PaxosCluster::stand_still($proposer);
$other->query('SELECT pg_advisory_unlock_shared(-2)');
$n1->poll_sql("SELECT waits_for IN ('queue', 'leader') FROM paxos.activity WHERE pid = $s->{pid}");
$n1->sql("SELECT pg_cancel_backend($s->{pid})");
like($s->answer, qr/57014/, 'an upgrade is canceled before it is sent');
kill 'CONT', $proposer;
$s->query('SELECT 1');
$other->query('SELECT pg_advisory_lock_shared(-2)');
is($s->query('SELECT pg_try_advisory_xact_lock(-2)'), 'f', '... and does not count');
$_->query('SELECT pg_advisory_unlock_all()') for $s, $other;

# ---- Each cursor has a resource owner, and each attempt to release waits for half a second
$s->query(join ';', 'SELECT pg_advisory_lock(0); BEGIN; SELECT pg_advisory_xact_lock(1)', map { "DECLARE c$_ CURSOR FOR SELECT 1" } 1 .. 100);
my $began = PaxosCluster::now();
$n1->held_back(sub { $s->query('ROLLBACK') });
cmp_ok(PaxosCluster::now() - $began, '<', 25, 'a rollback does not wait once for each cursor');

# ---- A lock in each savepoint of a transaction that blocks the learner
$s->query(join ';', 'BEGIN; TABLE t', map { "SAVEPOINT s; SELECT pg_advisory_xact_lock($_)" } 1 .. 200);
$n2->sql('SET paxos.row_locks = local; TRUNCATE t');
is($n1->try(q{SET statement_timeout = '20s'; SELECT paxos_barrier()})->{err}, '', 'the node goes on');
$n2->poll_sql('SELECT count(*) <= 1 FROM paxos.lock');

done_testing;
