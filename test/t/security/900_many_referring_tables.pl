# The tables that refer to paxos.session, with their indexes, can be more than the server's lock table has room for.
# The search for an ended lease must not keep them all locked (leases/removal.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosLocks;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, conf => "max_locks_per_transaction = 10\nmax_connections = 20\nautovacuum = off\n");
$c->await_leader;
my ($n) = $c->nodes;
$n->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO alice, bob');
$n->sql('GRANT INSERT, REFERENCES ON paxos.session TO alice, bob');
my $key = 's bigint REFERENCES paxos.session ON DELETE CASCADE';
$n->sql("CREATE TABLE alice (id int PRIMARY KEY, $key) USING paxos", user => 'alice');

my $room = room_for_locks($n);
my $columns = join ', ', map { "c$_ int UNIQUE" } 1 .. 50;
my $bob = $n->session(user => 'bob');
$bob->query("CREATE TABLE t$_ (id int PRIMARY KEY, $key, $columns) USING paxos") for 1 .. $room / 40;
is($n->sql("SELECT count(*) > $room FROM pg_indexes WHERE schemaname = 'public'"), 't', 'the indexes do not all fit');
my $log = $n->log_size;
$n->sql($_, user => 'alice')
  for q{SELECT paxos_session_open('1h', session => 1)}, 'INSERT INTO alice VALUES (1, 1)', 'SELECT paxos_session_close(1)';
my $full = qr/out of shared memory/;
PaxosCluster::poll('the lease is swept',
	sub { $n->log_since($log) =~ $full || $n->sql('SELECT count(*) FROM paxos.session') == 0 });
unlike($n->log_since($log), $full, 'the lock table is not filled');
is($n->sql('SELECT count(*) FROM alice'), 0, "another role's rows are deleted");
done_testing;
