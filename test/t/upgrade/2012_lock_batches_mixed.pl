# A member that runs the last release holds a batch of table locks, also as the arbiter (src/features/table_locks/proxy_link.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or die "PAXOS_PREVIOUS_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 2, builds => [ $previous, $previous ]);
my ($old, $new) = $c->nodes;
$old->sql("CREATE TABLE $_ (id serial PRIMARY KEY) USING paxos; INSERT INTO $_ DEFAULT VALUES") for qw(a b c);
$new->restart_with(undef);
$c->await_followers;
$c->await_equal;

my ($here, $there) = map { $_->session } $new, $old;
my $locked = q{SELECT count(*) FROM pg_locks WHERE locktype = 'relation' AND mode = 'AccessExclusiveLock' AND granted
	AND relation = ANY ('{a, b, c, a_id_seq, b_id_seq, c_id_seq}'::regclass[])};

# A node that has just restarted can count as unfit for a moment.
PaxosCluster::poll('the old member holds the tables and their sequences', sub {
	$here->query('BEGIN; TRUNCATE a, b, c RESTART IDENTITY');
	my $n = $old->sql($locked);
	$here->query($n == 6 ? 'COMMIT' : 'ROLLBACK');
	return $n == 6;
});
is($old->sql_after_barrier('SELECT count(*) FROM b'), 0, 'the statement takes effect there');

$there->query('BEGIN; SELECT FROM b');
like($new->try('BEGIN; LOCK a, b, c NOWAIT')->{err}, qr/could not obtain lock on relation "b"/, 'it refuses a batch with a busy table');
$there->query('COMMIT');
is($new->sql('BEGIN; LOCK a, b, c; COMMIT'), '', 'and grants it afterwards');

done_testing();
