# A transaction and a converted table of more than 4 GB, which release 1.1 could not send.  Their values compress to almost nothing.
#
# Takes long: both nodes read and write every byte several times.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $ROWS = 8500;    # each needs a part of its own, and 1.1 allows 8192

my $c = PaxosCluster->new(nodes => 2, conf => "paxos.statement_timeout = '5min'\n");
my ($n1, $n2) = $c->nodes;
$c->await_leader;
$n1->sql(q{CREATE TABLE doc (id int PRIMARY KEY, t text COMPRESSION lz4) USING paxos;
	CREATE TABLE sample (t text COMPRESSION lz4);
	INSERT INTO sample VALUES (repeat('x', 510000))});
$n1->sql("CREATE TABLE converted (id int PRIMARY KEY, t text COMPRESSION lz4);
	INSERT INTO converted SELECT i, t FROM sample, generate_series(1, $ROWS) i");

for my $case ([ doc => 'INSERT INTO doc SELECT * FROM converted' ], [ converted => 'ALTER TABLE converted SET ACCESS METHOD paxos' ])
{
	my ($table, $sql) = @{$case};
	is($n1->finish_sql($n1->start_sql($sql), 900)->{sqlstate}, '00000', "$sql commits");
	my $bytes = $n2->sql_after_barrier("SELECT sum(octet_length(t)) FROM $table");
	is($bytes, $ROWS * 510_000, 'the other node has all rows');
	cmp_ok($bytes, '>', 2**32, 'which exceed 4 GB');
	is($n2->sql("SELECT t = repeat('x', 510000) FROM $table WHERE id = $ROWS"), 't', 'the last one is right');
}
done_testing;
