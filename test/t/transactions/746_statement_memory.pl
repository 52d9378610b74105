# The memory of a session does not grow with the number of rows that one statement changes.
#
# Fails if tables/own_triggers.c gives new tables the capture trigger, whose events PostgreSQL queues in memory.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $ROWS = 400_000;
my $HALF = $ROWS / 2;
my $MOST_GROWTH = 4 * $HALF;    # an event of a trigger takes 12 bytes or more

my $c = PaxosCluster->new(nodes => 1, conf => "paxos.statement_timeout = '5min'\n");
my $n1 = $c->node(1);
$c->await_leader;
$n1->sql(<<"SQL");
CREATE TABLE t (id int PRIMARY KEY, memory bigint) USING paxos;
CREATE FUNCTION memory() RETURNS bigint LANGUAGE sql AS 'SELECT sum(total_bytes) FROM pg_backend_memory_contexts';
SQL

my $sample = 'CASE WHEN id % 1000 = 0 THEN memory() END';
my $growth = "SELECT max(memory) FILTER (WHERE id > $HALF) - max(memory) FILTER (WHERE id <= $HALF) FROM t";
for my $case ([ INSERT => "INSERT INTO t SELECT id, $sample FROM generate_series(1, $ROWS) id" ], [ UPDATE => "UPDATE t SET memory = $sample" ])
{
	my ($name, $sql) = @$case;
	my $result = $n1->finish_sql($n1->start_sql($sql), 600);
	is($result->{err}, '', "$name succeeds");
	like(my $bytes = $n1->sql($growth), qr/^-?\d+$/, 'both halves have samples');
	cmp_ok($bytes, '<', $MOST_GROWTH, 'the second half of the rows needs no more memory than the first');
}
done_testing;
