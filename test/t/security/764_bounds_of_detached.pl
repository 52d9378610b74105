# DETACH PARTITION CONCURRENTLY adds a constraint without reading the rows.  One that they violate would keep nodes from
# joining (src/features/ddl/origin/partition.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %app = (user => 'app');
$n1->sql($_) for 'CREATE ROLE app LOGIN; SELECT paxos_replicate_database()', 'GRANT CREATE ON SCHEMA public TO app';

my $cases = 0;

sub detach
{
	my ($type, $key, $bounds, $value, $constraints) = @_;
	my $t = 't' . ++$cases;
	$n1->sql($_, %app)
	  for "CREATE TABLE $t (k $type) PARTITION BY $key", "CREATE TABLE ${t}_part PARTITION OF $t FOR VALUES $bounds",
	  "INSERT INTO $t VALUES ($value)";
	my $result = $n1->try("ALTER TABLE $t DETACH PARTITION ${t}_part CONCURRENTLY", %app);
	ok($result->{ok}, "$type, $key: the partition is detached") or diag $result->{err};
	is($n2->sql("SELECT count(*) FROM pg_constraint WHERE conrelid = '${t}_part'::regclass"),
		$constraints, "with $constraints constraints");
	ok($n2->try("UPDATE ${t}_part SET k = k", %app)->{ok}, 'its row is valid');
	return;
}

$n1->sql($_, %app)
  for q{CREATE TYPE mood AS ENUM ('z', 'm', 'a')}, 'CREATE DOMAIN feeling AS mood',
  'CREATE CAST (mood AS text) WITH INOUT AS IMPLICIT';
detach('feeling', 'RANGE (k)', q{FROM ('z') TO ('a')}, q{'m'}, 0);

if (PaxosCluster::has_icu())
{
	$n1->sql(q{CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false)}, %app);
	detach('text', 'LIST (k COLLATE caseless)', q{IN ('a', 'b')}, q{'A'}, 0);
}

detach('varchar(5)', 'LIST (k)', q{IN ('a', 'b', NULL)}, q{'a'}, 1);
detach('varchar(5)', 'RANGE (k)', q{FROM ('a') TO ('c')}, q{'b'}, 1);
detach('numeric(5, 2)', 'RANGE (k)', 'FROM (-1) TO (MAXVALUE)', 1, 1);
detach('bigint', 'LIST (k)', 'IN (' . join(', ', 1 .. 200) . ')', 1, 1);

PaxosSchema::same_after_snapshot($c);

done_testing;
