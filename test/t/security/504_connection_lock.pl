# A role that may not take advisory locks cannot hold the lock of paxos.connection_lock either.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my ($node) = $c->nodes;
my $held = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()";

$node->sql("CREATE ROLE app LOGIN; ALTER ROLE app SET paxos.connection_lock = 'migrate'");
is($node->sql($held, user => 'app'), 1, 'by default every role can');
$node->sql('REVOKE EXECUTE ON FUNCTION pg_advisory_lock(bigint) FROM PUBLIC');
$node->fails($held, '42501', qr/pg_advisory_lock/, 'but not without EXECUTE on pg_advisory_lock()', user => 'app');

done_testing();
