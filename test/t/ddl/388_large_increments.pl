# An interleaved sequence has the same step on all nodes, whatever its INCREMENT (src/features/sequences/catalog.c).
use strict;
use warnings;
use List::Util qw(uniq);
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2, conf => 'paxos.sequences = interleaved');
my %step = (50 => 1600, 64 => 64, 1024 => 1024, 32768 => 32768);
my @increments = sort keys %step;
$c->node(1)->sql("SET paxos.ddl = 'all'; CREATE SEQUENCE s$_ INCREMENT $_ START 3") for @increments;
$c->await_equal;
$c->add_newcomer('n3', cut => -1);

for my $increment (@increments)
{
	my $query = "SELECT seqincrement FROM pg_sequence WHERE seqrelid = 's$increment'::regclass";
	is_deeply([ map { $_->sql($query) } $c->nodes ], [ ($step{$increment}) x 3 ], "the step for INCREMENT $increment");
	my @numbers = map { split /\n/, $_->sql("SELECT nextval('s$increment') FROM generate_series(1, 200)") } $c->nodes;
	is(scalar(uniq(@numbers)), 600, '... and no number is returned twice');
}

done_testing;
