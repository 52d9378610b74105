# A snapshot of a database that is no longer replicated has no roles.  A node that may have missed changes says so.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
$c->await_followers;
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('SELECT paxos_replicate_database()');
$n1->sql('CREATE ROLE admin LOGIN SUPERUSER');
$c->await_equal;

$c->misses_the_log($n3, sub { $n1->sql($_) for 'DROP ROLE admin', 'SELECT paxos_unreplicate_database()' });
is($n3->sql(q{SELECT count(*) FROM pg_roles WHERE rolname = 'admin'}), 1, 'the node keeps its copy of the role');
like(join('', $n3->log_since(0)), qr/WARNING:.*roles of this node may be outdated/, 'and logs a warning');

done_testing;
