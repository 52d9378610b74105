# A bound in a condition is compared as in SQL, even if the column cannot hold it exactly (src/features/keyed/json.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my ($n) = PaxosCluster->new(nodes => 1)->nodes;
$n->sql(<<'SQL');
SET paxos.ddl = 'all';
CREATE DOMAIN amount AS numeric(5, 2);
CREATE TABLE t (id int PRIMARY KEY, v int, n numeric(5, 2), d amount, t time(0), s timestamp(0), z timestamptz(0)) USING paxos;
INSERT INTO t VALUES (1, 0, 1, -1, '00:00:01', '2020-01-01 00:00:01', '2020-01-01 00:00:01');
SQL
my @numbers = qw(0.994 0.996 1 1.004 1.006);
my @times = map { "00:00:0$_" } qw(0.4 0.6 1 1.4 1.6);
my @moments = map { "2020-01-01 $_" } @times;
my %bounds = (n => \@numbers, d => [ map { "-$_" } @numbers ], t => \@times, s => \@moments, z => \@moments);

for my $column (sort keys %bounds)
{
	for my $op (qw(< <= > >=))
	{
		my @calls = map { qq{SELECT applied FROM paxos_update_if('t', '{"id": 1}', '{"v +=": 1}', '{"$column $op": "$_"}');} } @{ $bounds{$column} };
		my @queries = map { "SELECT $column $op '$_' FROM t;" } @{ $bounds{$column} };
		is($n->sql("@calls"), $n->sql("@queries"), "$column $op");
	}
}
is($n->sql(q{SELECT applied FROM paxos_cas('t', '{"id": 1}', '{"n": 1.004}', '{"v": 0}')}), 'f', 'an expected value is not rounded either');

done_testing;
