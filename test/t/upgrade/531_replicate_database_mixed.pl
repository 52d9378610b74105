# paxos_replicate_database() is refused until every member has the library and the script of 1.2.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $released = $ENV{PAXOS_RELEASED_BINDIR} or plan skip_all => 'no build of the last release';
my $c = PaxosCluster->new(nodes => 2, builds => [ $released, $released ]);
my ($n1, $n2) = $c->nodes;
my $call = 'SELECT paxos_replicate_database()';

$n1->restart_with(undef);
$c->await_followers;
$n1->sql('ALTER EXTENSION paxos_ext UPDATE');
$n1->fails($call, '55000', qr/replicated databases/, 'refused while a member runs 1.1');
$n2->restart_with(undef);
$c->await_followers;
$n1->poll_sql('SELECT min(protocol_speaks) >= 4 FROM paxos.members');
$n1->fails($call, '55000', qr/ALTER EXTENSION paxos_ext UPDATE/, 'refused while a member has the script of 1.1');
my $session = $n2->session;
is($session->query('SHOW paxos.ddl'), 'tables', 'the library works without the table');
$n2->sql('ALTER EXTENSION paxos_ext UPDATE');
$n1->sql($call);
is($session->query('SHOW paxos.ddl'), 'database', 'a connection from before the update gets the new defaults');

done_testing;
