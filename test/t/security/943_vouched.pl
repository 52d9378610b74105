# The function behind paxos.sessions.vouched tells no more than the view.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
$node->sql('CREATE ROLE nobody LOGIN; CREATE ROLE reader LOGIN; CREATE ROLE by_columns LOGIN');
$node->sql('GRANT SELECT ON paxos.session TO reader');
$node->sql('GRANT SELECT (id, role, label, node, connection, ttl_ms, ended) ON paxos.session TO by_columns');
$node->sql(q{SELECT paxos_session_open('1h', session => 4611)});

is($node->sql('SELECT paxos.session_vouched(4611) IS NULL', user => 'nobody'), 't', 'a role without SELECT learns nothing');
is($node->sql(q{SELECT vouched > '0' FROM paxos.sessions}, user => $_), 't', "$_ sees the column") for qw(reader by_columns);
done_testing();
