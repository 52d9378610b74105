# A node uses more ordered sequences than some of its sets of counters have room for.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $cluster = PaxosCluster->new(nodes => 2, conf => "paxos.sequences = 'ordered'\npaxos.ddl = 'database'");
$cluster->await_followers;
my ($one, $two) = $cluster->nodes;
my $columns = join ', ', map { "c$_ serial" } 1 .. 50;
$one->sql("CREATE TABLE t$_ ($columns)") for 1 .. 44;

my $draw = "SELECT string_agg(DISTINCT nextval(seqrelid)::text, ','), count(*) FROM pg_sequence";
is($one->sql($draw), '1|2200', 'each sequence has a counter of its own');
cmp_ok($one->sql('SELECT count(*) FROM paxos.sequence_range WHERE holder = 0'), '>', 0, 'some have had to make room');
is($one->sql($draw), '2|2200', 'without a gap');
is($two->sql_after_barrier($draw), '3|2200', 'also for another node');

done_testing();
