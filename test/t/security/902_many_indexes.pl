# One table can have more indexes than the server's lock table has room for.  That keeps no other role waiting.
#
# Fails without each of these:
#	the search for an ended lease unlocks the indexes that it does not use (find_index) ("is not filled")
#	a command that fills the lock table on all nodes fails (is_full_lock_table) ("can write")
use strict;
use warnings;
use List::Util qw(max);
use PaxosCluster;
use PaxosLocks;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, extension => 0, conf => "max_locks_per_transaction = 10\nmax_connections = 20\nautovacuum = off\n");
$_->create_extension for $c->nodes;
$c->form;
my ($n) = $c->nodes;
$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO alice, bob') for $c->nodes;
$n->sql('GRANT INSERT, REFERENCES ON paxos.session TO alice, bob');
my $key = 's bigint REFERENCES paxos.session ON DELETE CASCADE';
$n->sql("CREATE TABLE alice (id int PRIMARY KEY, $key) USING paxos", user => 'alice');

my $room = max(map { room_for_locks($_) } $c->nodes);
my $bob = $n->session(user => 'bob');
$bob->query("CREATE TABLE t (id int PRIMARY KEY, $key) USING paxos");
$bob->query('CREATE INDEX ON t (id)') for 1 .. $room + 60;
my $log = $n->log_size;
$n->sql($_, user => 'alice')
  for q{SELECT paxos_session_open('1h', session => 1)}, 'INSERT INTO alice VALUES (1, 1)', 'SELECT paxos_session_close(1)';
my $full = qr/out of shared memory/;
PaxosCluster::poll('the lease is swept',
	sub { $n->log_since($log) =~ $full || $n->sql('SELECT count(*) FROM paxos.session') == 0 });
unlike($n->log_since($log), $full, 'the lock table is not filled');
is($n->sql('SELECT count(*) FROM alice'), 0, "another role's rows are deleted");

$n->sql('ALTER TABLE t DROP CONSTRAINT t_s_fkey');
like($bob->query(q{SELECT paxos_upsert('t', '{"id": 1}')}), qr/53200/, 'a write to the table fails as in PostgreSQL');
is($_->try('INSERT INTO alice VALUES (' . $_->{number} . ')', user => 'alice')->{err}, '', 'another role can write') for $c->nodes;
done_testing;
