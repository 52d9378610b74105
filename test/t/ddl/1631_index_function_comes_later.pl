# A session remembers that a table's indexes and partition keys have no users' code (paxos_rows_need_code), until DDL adds some.
#
# Fails without forget_without_code().
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $node = $c->node(1);
$node->sql(<<'END');
SELECT paxos_replicate_database();
CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE RETURN 2 * $1;
CREATE TABLE top (id int, n int) PARTITION BY RANGE (twice(n));
CREATE TABLE middle (id int PRIMARY KEY, n int) PARTITION BY RANGE (id);
CREATE TABLE leaf PARTITION OF middle DEFAULT;
END
my $session = $node->session;

# On an absent row, only a keyed operation has a slot.
my $IS_KEYED = q{SELECT slot IS NOT NULL FROM paxos_update_if('leaf', '{"id": 1}', '{"n": 1}', '{}')};

for (
	[ 'CREATE INDEX by_twice ON leaf (twice(n))', 'DROP INDEX by_twice' ],
	[ 'CREATE INDEX CONCURRENTLY by_twice ON leaf (n) WHERE twice(n) > 0', 'DROP INDEX by_twice' ],
	[ 'ALTER TABLE top ATTACH PARTITION middle DEFAULT', 'ALTER TABLE top DETACH PARTITION middle' ])
{
	my ($add, $remove) = @$_;
	is($session->query($IS_KEYED), 't', 'a call is a keyed operation');
	$node->sql($add);
	is($session->query($IS_KEYED), 'f', "but not after $add");
	$node->sql($remove);
}
$session->close;

done_testing();
