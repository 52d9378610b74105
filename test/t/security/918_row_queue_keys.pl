# Sessions that want the same row queue for a lock that every role sees in pg_locks (src/features/row_locks/queue.c).
# Its number tells nothing about the row's key, and no key of another table has the same.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->await_leader;
$n->sql($_) for 'CREATE ROLE app LOGIN', map({ "CREATE TABLE $_ (id bigint PRIMARY KEY, n int) USING paxos" } qw(open closed)),
  'GRANT ALL ON open TO app';
my ($open, $closed) = map { $n->sql("SELECT table_id FROM paxos.tables WHERE relid = '$_'::regclass") } qw(open closed);
my $queue = q{FROM pg_locks WHERE locktype = 'advisory' AND objsubid = x'5059'::int};

use integer;
sub rotate { my ($word, $bits) = @_; return $word << $bits | $word >> 64 - $bits & (1 << $bits) - 1; }

# px_fold(), and the key of table "open" that has the digest of this key of table "closed".
my ($first, $second, $addend) = map { unpack 'q>', pack 'H*', $_ } qw(87C37B91114253D5 4CF5AD432745937F 52DCE72938495AB5);
sub mix { my ($value) = @_; return rotate($value * $first, 31) * $second; }
sub fold { my ($digest, $value) = @_; return rotate($digest ^ mix($value), 27) * 5 + $addend; }
sub inverse { my ($odd) = @_; my $x = $odd; $x *= 2 - $odd * $x for 1 .. 5; return $x; }
sub prefix { my ($table) = @_; return fold(fold(0, $table), 1); }
my $digest = fold(prefix($closed), 7);
my $twin = rotate((prefix($open) ^ prefix($closed) ^ mix(7)) * inverse($second), 64 - 31) * inverse($first);
is(fold(prefix($open), $twin), $digest, 'the test has a key with the same digest');
$n->sql($_) for 'INSERT INTO closed VALUES (7)', "INSERT INTO open VALUES ($twin)";

# One session has the row, and another waits for it.
sub contend
{
	my ($table, @user) = @_;
	my $waiting = q{SELECT count(*) FROM pg_locks WHERE NOT granted};
	my $before = $n->sql($waiting);
	my ($has, $wants) = map { $n->session(@user) } 1, 2;
	$has->query("BEGIN; UPDATE $table SET n = 1");
	$wants->ask("BEGIN; UPDATE $table SET n = 2; COMMIT");
	$n->poll_sql($waiting, $before + 1);
	return sub { $has->query('ROLLBACK'); $wants->answer; };
}

my $end = contend('closed');
my $seen = $n->sql("SELECT classid::bigint << 32 | objid::bigint $queue", user => 'app');
like($seen, qr/^-?\d+$/, 'a role without privileges on the table sees the lock');
isnt($seen, $digest, 'but not the digest of the key');

my $guess = $n->session(user => 'app');
$guess->query(sprintf q{SET paxos.connection_lock = '%s %u'}, $n->sql(q{SELECT 'closed'::regclass::oid}), $digest);
isnt($guess->query('SELECT classid::bigint << 32 | objid::bigint FROM pg_locks WHERE objsubid = 3'), $seen, 'nor can it get that number for a guess');

my $end_of_app = contend('open', user => 'app');
is($n->sql("SELECT count(*) $queue AND granted"), 2, 'rows of different tables have different queues');
$_->() for $end, $end_of_app;

done_testing;
