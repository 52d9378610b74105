# A node that skips DROP SCHEMA public does not keep the privileges on it (src/features/snapshot/objects.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, form => 0);
for my $node ($c->nodes)
{
	$node->sql($_)
	  for 'DROP EXTENSION paxos_ext CASCADE', 'CREATE SCHEMA consensus; GRANT USAGE ON SCHEMA consensus TO PUBLIC',
	  'CREATE EXTENSION paxos_ext SCHEMA consensus', 'ALTER DATABASE postgres SET search_path = public, consensus';
}
$c->form;
$c->await_followers;
my ($n1, undef, $n3) = $c->nodes;
$n1->sql($_) for 'SELECT paxos_replicate_database()', 'GRANT CREATE ON SCHEMA public TO PUBLIC', 'CREATE TABLE t (n int)';
$c->await_equal;
$c->misses_the_log($n3, sub { $n1->sql('DROP SCHEMA public CASCADE') });
$c->await_equal;
is($n3->sql(q{SELECT to_regnamespace('public')}), '', 'the schema is dropped');
is($n1->try('CREATE SCHEMA public')->{err}, '', 'and can be created again');

done_testing;
