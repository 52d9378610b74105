# CREATE INDEX on a partitioned table needs CREATE on the schemas of the partitions that get an index.  The origin must
# check that itself: there may be no other member to ask.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($n1) = $c->nodes;
my %alice = (user => 'alice');
$n1->sql('CREATE ROLE alice LOGIN; CREATE SCHEMA closed; GRANT ALL ON SCHEMA public, closed TO alice');
my %tables = (here => 'heap', everywhere => 'paxos');
for my $t (sort keys %tables)
{
	$n1->sql($_, %alice)
	  for "SET default_table_access_method = $tables{$t}; CREATE TABLE $t (id int PRIMARY KEY, v int) PARTITION BY LIST (id)",
	  "CREATE TABLE closed.$t PARTITION OF $t DEFAULT";
}
$n1->sql('REVOKE CREATE ON SCHEMA closed FROM alice');
for my $t (sort keys %tables)
{
	like($n1->try("CREATE INDEX ON $t (v)", %alice)->{err}, qr/permission denied for schema closed/, "an index for a partition, $tables{$t}");
	ok($n1->try("CREATE INDEX ON ONLY $t (v)", %alice)->{ok}, "none for the partition, $tables{$t}");
}
done_testing;
