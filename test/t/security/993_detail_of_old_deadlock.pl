# The DETAIL of a deadlock is made for its victim.  A later session in the same process slot does not get it.
use strict;
use warnings;
use PaxosCluster;
use PaxosDeadlock;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_leader;
my ($node, $other) = $c->nodes;
$node->sql('CREATE ROLE app LOGIN');

my ($survivor, $victim) = map { session_on($_) } $other, $node;
my ($first, $second) = map { "SELECT pg_advisory_xact_lock($_)" } 1, 2;
like(cycle('a deadlock across nodes', [ $survivor, $first, $second ], [ $victim, $second, $first ]),
	qr/DETAIL: .*waits/, 'its victim is told about it');
$victim->close;
$node->poll_sql("SELECT count(*) FROM pg_stat_activity WHERE pid = $victim->{pid}", 0);

my @sessions = map { $node->session(user => 'app') } 1 .. 6;
my $raise = q{DO $$BEGIN RAISE USING ERRCODE = '40P01', DETAIL = ''; END$$};
unlike(join("\n", map { $_->query($raise) } @sessions), qr/waits/, 'later sessions are not');
done_testing();
