# Rows are locked by a digest of their key, and a role can choose a key with any digest.  That locks nothing but its
# own row (src/core/px_lock_table.c).
use strict;
use warnings;
use Math::BigInt;
use PaxosCluster;
use Test::More;

# px_fold() and its inverse.
my $words = Math::BigInt->new(2)**64;
my ($first, $second, $addend) = map { Math::BigInt->from_hex($_) } qw(87C37B91114253D5 4CF5AD432745937F 52DCE72938495AB5);
sub rotate { my ($word, $bits) = @_; $word %= $words; return ($word << $bits | $word >> 64 - $bits) % $words; }
sub divide { my ($word, $by) = @_; return $word * Math::BigInt->new($by)->bmodinv($words) % $words; }

sub digest
{
	my @values = @_;
	my $digest = 0;
	$digest = (rotate($digest ^ rotate($_ * $first, 31) * $second % $words, 27) * 5 + $addend) % $words for @values;
	return $digest;
}

# The value of a bigint primary key in the first column that has this digest in that table.
sub key_with
{
	my ($digest, $table) = @_;
	my $mixed = rotate(divide($digest - $addend, 5), 64 - 27) ^ digest($table, 1);
	my $key = divide(rotate(divide($mixed, $second), 64 - 31), $first);
	return $key < $words / 2 ? $key : $key - $words;
}

my $c = PaxosCluster->new(nodes => 2);
my ($near, $far) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
$near->sql($_) for map({ "CREATE TABLE $_ (id bigint PRIMARY KEY, n int) USING paxos" } qw(open closed)),
  'INSERT INTO closed VALUES (1)', 'GRANT INSERT ON open TO app';
$c->await_equal;
my ($open, $closed) = map { $near->sql("SELECT table_id FROM paxos.tables WHERE relid = '$_'::regclass") } qw(open closed);
my $app = $near->session(user => 'app');

# The SQLSTATE of an insert on the other node, while the role has inserted a row whose key has this digest.
sub outcome
{
	my ($digest, $insert, $timeout) = @_;
	my $error = $app->query('BEGIN; INSERT INTO open VALUES (' . key_with($digest, $open) . ')');
	die $error if $error ne '';
	my $sqlstate = $far->try("BEGIN; $insert; ROLLBACK", options => '-c lock_timeout=' . ($timeout // '5s'))->{sqlstate};
	$app->query('ROLLBACK');
	return $sqlstate;
}

is(outcome(digest($open, 1, 7), 'INSERT INTO open VALUES (7)', '100ms'), '55P03', 'an insert waits for one with the same key');
is(key_with(digest($open, 1, 7), $open), 7, 'the test can invert digests');
is(outcome(digest($closed, 1, 7), 'INSERT INTO closed VALUES (7)'), '00000', 'a key does not lock a row of another table');
is(outcome(digest($closed, -1), 'INSERT INTO closed VALUES (7)'), '00000', 'nor all of that table');
is(outcome(digest($open, -1), 'INSERT INTO open VALUES (7)'), '00000', 'nor all of its own');

done_testing;
