# A request ID is a secret, which only a role that may read paxos.request finds in paxos.log.  Statistics have none.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->await_leader;
my $id = '5ec2e700-0000-0000-0000-00000000000';
$n->sql($_) for 'CREATE ROLE auditor LOGIN IN ROLE pg_read_all_data', 'CREATE ROLE backup LOGIN BYPASSRLS IN ROLE pg_read_all_data',
  map({ "SELECT paxos_kv_put('k', '1', '$id$_')" } 1 .. 3), 'ANALYZE paxos.request';

my $logged = "SELECT count(*) FROM paxos.log WHERE description ~ '$id'";
is($n->sql($logged, user => $_), 3, "$_ sees them in paxos.log") for 'postgres', 'backup';
is($n->sql($logged, user => 'auditor'), 0, 'pg_read_all_data without BYPASSRLS does not');
is($n->sql("SELECT count(*) FROM pg_stats s WHERE s::text ~ '$id'", user => 'auditor'), 0, 'nor in pg_stats');

done_testing;
