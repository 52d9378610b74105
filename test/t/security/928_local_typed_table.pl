# ALTER TYPE ... RENAME ATTRIBUTE ... CASCADE also renames the column of typed tables.  A local one on another node must
# belong to the owner of the type (src/features/ddl/apply/object.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my ($n1, $n2) = $c->nodes;
my %alice = (user => 'alice');
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO alice, bob');
$n1->sql('CREATE TYPE pair AS (a int, b int)', %alice);
$c->await_equal;
$n2->sql('SET paxos.ddl = tables; CREATE TABLE typed OF pair USING heap', user => 'bob');

my $rename = 'ALTER TYPE pair RENAME ATTRIBUTE a TO z CASCADE';
my $column = q{SELECT attname FROM pg_attribute WHERE attrelid = 'typed'::regclass AND attnum = 1};
like($n1->try($rename, %alice)->{err}, qr/table (public\.)?typed/, "another role's table is in the way");
is($n2->sql_after_barrier($column), 'a', 'and keeps its column');

$n2->sql('ALTER TABLE typed OWNER TO alice');
$n1->sql($rename, %alice);
is($n2->sql_after_barrier($column), 'z', "the role's own table follows the type");
done_testing;
