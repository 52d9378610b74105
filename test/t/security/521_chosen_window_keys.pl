# A role can choose primary keys with any digests.  They must not fill one hash bucket of the window
# (src/core/px_window.c), or every node would take quadratic time to apply them, and again at each restart.
use strict;
use warnings;
use Math::BigInt;
use PaxosCluster;
use Test::More;

plan skip_all => 'there is no /proc' if !-e "/proc/$$/stat";

my $words = Math::BigInt->new(2)**64;
sub signed { my ($word) = @_; return ($word < $words / 2 ? $word : $word - $words)->bstr + 0; }
sub inverse { my ($hex) = @_; return signed(Math::BigInt->from_hex($hex)->bmodinv($words)); }

# The constants of px_fold(), and the multiplier of a window without a secret.
my @hex = qw(87C37B91114253D5 4CF5AD432745937F 52DCE72938495AB5);
my ($first, $second, $addend) = map { signed(Math::BigInt->from_hex($_)) } @hex;
my ($by_first, $by_second, $by_five, $by_multiplier) = map { inverse($_) } @hex[ 0, 1 ], '5', '9E3779B97F4A7C15';

use integer;
sub rotate { my ($word, $bits) = @_; return $word << $bits | $word >> 64 - $bits & (1 << $bits) - 1; }
sub fold { my ($digest, $value) = @_; return rotate($digest ^ rotate($value * $first, 31) * $second, 27) * 5 + $addend; }

# The value of a bigint primary key in the first column that has this digest in that table.
sub key_with
{
	my ($digest, $table) = @_;
	my $mixed = rotate(($digest - $addend) * $by_five, 64 - 27) ^ fold(fold(0, $table), 1);
	return rotate($mixed * $by_second, 64 - 31) * $by_first;
}

my $c = PaxosCluster->new(nodes => 2);
my ($near, $far) = $c->nodes;
$_->sql('CREATE ROLE app LOGIN') for $c->nodes;
$near->sql($_) for 'CREATE TABLE t (id bigint PRIMARY KEY) USING paxos', 'GRANT INSERT ON t TO app';
my $table = $near->sql("SELECT table_id FROM paxos.tables WHERE relid = 't'::regclass");
my $app = $near->session(user => 'app');

# Processor time of the other node's learner.  Unlike elapsed time, it hardly depends on the machine's load.
sub ticks
{
	$c->await_equal;
	my $pid = $far->worker_pid('learner');
	open my $file, '<', "/proc/$pid/stat" or die "/proc/$pid/stat: $!\n";
	my @fields = split ' ', <$file> =~ s/.*\)//r;
	close $file;
	return $fields[11] + $fields[12];
}

# The transactions are small, because a large one counts as a change of the whole table.
sub ticks_to_apply
{
	my ($digest_of) = @_;
	my $before = ticks();
	for my $batch (0 .. 7)
	{
		my $keys = join ',', map { key_with($digest_of->(2000 * $batch + $_), $table) } 1 .. 2000;
		my $error = $app->query("INSERT INTO t SELECT unnest('{$keys}'::bigint[])");
		die "$error\n" if $error ne '';
	}
	return ticks() - $before;
}

my $limit = 4 * ticks_to_apply(sub { fold(0, $_[0]) }) + 50;
cmp_ok(ticks_to_apply(sub { $_[0] * $by_multiplier }), '<', $limit, 'digests that collide under a known multiplier');
cmp_ok(ticks_to_apply(sub { $_[0] << 48 }), '<', $limit, 'digests that differ in their highest bits only');

done_testing;
