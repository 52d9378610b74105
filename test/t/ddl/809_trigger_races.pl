# A statement about a trigger can lose a race with CREATE or DROP TRIGGER.  Its error is the result of the command, so no
# operator is needed even while a member is down (src/features/ddl/apply/trigger.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosSchema;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
sub create { my ($name) = @_; return "CREATE OR REPLACE TRIGGER $name BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()"; }

$n1->sql('CREATE TABLE t (id int PRIMARY KEY) USING paxos');
$c->await_equal;
$n3->stop;
$c->await_leader;
for my $case (
	[ 'DROP TRIGGER one ON t', q{COMMENT ON TRIGGER one ON t IS 'x'}, '42704' ],
	[ 'DROP TRIGGER one ON t', 'ALTER TRIGGER one ON t RENAME TO two', '42704' ],
	[ 'DROP TRIGGER one ON t', 'ALTER TABLE t DISABLE TRIGGER one', '42704' ],
	[ create('two'), 'ALTER TRIGGER one ON t RENAME TO two', '42710' ])
{
	my ($first, $second, $state) = @$case;
	$n1->sql(create('one'));
	is($c->overtake($n1, $first, $n2, $second)->{sqlstate}, $state, $second) or BAIL_OUT('the nodes are stuck');
}
is($n2->try('ALTER TRIGGER one ON t RENAME TO one')->{err}, '', 'its own name is not taken');
$n3->start;
PaxosSchema::same_after_snapshot($c);

done_testing;
