# A role cannot choose a lock whose waiters keep those of another role's lock from being woken (src/features/leases/lock_wait.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;
use Time::HiRes qw(time);

# As a lock for paxos.connection_lock, this has the same hash_bytes_extended() as "leader".
my $NAMESAKE = 'xxxxxxxxxxxxxxxxxx]D;lvW=?PP{B';

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
$_->sql('CREATE ROLE guest LOGIN') for $c->nodes;
my ($holder, $waiter) = map { $_->session(user => 'guest') } $n2, $n1;
$holder->query($_) for "SET paxos.connection_lock = '$NAMESAKE'", 'SELECT 1';
$waiter->ask("SET paxos.connection_lock = '$NAMESAKE';\nSELECT 1");
$n1->poll_sql('SELECT count(*) FROM paxos.lock', 2);
is($n1->sql(qq{SELECT count(*), count(*) FILTER (WHERE (classid::bigint << 32 | objid::bigint) = hashtextextended('$NAMESAKE', 0)) FROM pg_locks WHERE objsubid = 3}),
	'1|0', 'pg_locks does not confirm a guessed name');

my ($leader, $successor) = map { $n1->session } 1, 2;
my $token = $leader->query(q{SELECT paxos_lock('leader')});
$successor->ask(q{SELECT paxos_lock('leader')});
$n1->poll_sql(qq{SELECT count(*) FROM paxos.lock_waits WHERE pid = $successor->{pid}}, 1);
my $began = time;
$leader->query("SELECT paxos_unlock($token)");
cmp_ok($successor->answer, '>', $token, 'the next session gets the lock');
cmp_ok(time - $began, '<', 5, 'before it would look by itself, after 10 seconds');

$holder->close;
$waiter->answer;
done_testing;
