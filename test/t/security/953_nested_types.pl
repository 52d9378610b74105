# Every node looks for the tables that use a type that is altered.  That takes no longer if many ways lead to them
# (src/tables/object_use.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n1) = $c->nodes;
my %app = (user => 'app');
$n1->sql('CREATE ROLE app LOGIN; SELECT paxos_replicate_database()');
$n1->sql('GRANT CREATE ON SCHEMA public TO app');

# There are 2 ** 30 ways from the last type to the first.
$n1->sql(join('; ', map { "CREATE TYPE c$_ AS ()" } 0 .. 30), %app);
my $result = $n1->try(
	join('; ', q{SET statement_timeout = '20s'},
		map { sprintf 'ALTER TYPE c%d ADD ATTRIBUTE a c%d, ADD ATTRIBUTE b c%2$d', $_, $_ + 1 } 0 .. 29), %app);
ok($result->{ok}, 'each type gets two attributes of the next') or diag $result->{err};

$n1->sql('CREATE TABLE t (id int PRIMARY KEY)');
is($n1->try(q{SET statement_timeout = '20s'; CREATE VIEW v AS TABLE t; SELECT paxos_barrier()})->{err}, '', "they do not delay another role's view");

done_testing;
