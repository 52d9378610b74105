# REASSIGN OWNED can list the new owner among the old ones (src/features/roles/owned.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 2);
my $n = $c->node(1);
$n->sql('SELECT paxos_replicate_database()');
$n->sql("CREATE ROLE $_; CREATE FUNCTION of_$_() RETURNS int RETURN 1; ALTER FUNCTION of_$_ OWNER TO $_") for qw(alice bob);
is($n->try("REASSIGN OWNED BY $_ TO alice")->{err}, '', "by $_") for 'alice', 'alice, bob';
is($c->same_everywhere(q{SELECT DISTINCT proowner::regrole FROM pg_proc WHERE proname ~ '^of_'}, 'the nodes agree'), 'alice', 'on the new owner');

done_testing;
