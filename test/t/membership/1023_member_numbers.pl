# Members named by their numbers, and DROP EXTENSION on a member while the log advances.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.yield_timeout = '100ms'");
my ($n1, $n2, $n3) = $c->nodes;
my $voters = q{SELECT string_agg(node_id::text, ' ' ORDER BY node_id) FROM paxos.members WHERE voter};
$c->await_equal;

is($n1->sql('SELECT paxos_transfer_leadership(1)'), 1, 'leadership goes to a number');
$n1->sql(q{SELECT paxos_alter_member(2, name => '3')});
is($n1->sql("SELECT FROM paxos_demote_member(3); $voters"), '1 2', 'a number is not taken for the name of another member');
is($n1->sql("SELECT FROM paxos_promote_member(3, force => true); $voters"), '1 2 3', 'named arguments work');
$n1->fails('SELECT paxos_remove_member(9)', '42704', qr/no member/, 'an unknown number');
$n1->fails('SELECT paxos_remove_member(NULL)', '22004', qr/must not be null/, 'NULL is not ambiguous');
is($n1->sql(q{PREPARE p AS SELECT paxos_transfer_leadership($1); EXECUTE p('node1')}), 1, 'an untyped parameter is text');

$n1->sql('CREATE ROLE admin');
my $as_admin = 'SET ROLE admin; SELECT paxos_transfer_leadership(1)';
$n1->fails("SET ROLE admin; SELECT paxos_$_(1)", '42501', qr/permission denied/, "paxos_$_() needs a privilege")
  for qw(remove_member promote_member demote_member alter_member transfer_leadership);
is($n1->sql("GRANT EXECUTE ON FUNCTION paxos_transfer_leadership(text) TO admin; $as_admin"), 1, 'GRANT covers both forms');
$n1->fails("REVOKE ALL ON FUNCTION paxos_transfer_leadership(text) FROM admin; $as_admin", '42501', qr/permission denied/, 'REVOKE covers both forms');

my $learner = $n1->worker_pid('learner');
$n1->fails('SET ROLE admin; DROP EXTENSION paxos_ext', '42501', qr/must be owner/, 'only its owner drops the extension');
is($n1->worker_pid('learner'), $learner, 'and others stop no worker by trying');

# The statement has locked the extension's tables, or is queued for one, when the next entry arrives.
my ($reader, $dropper) = ($n3->session, $n3->session);
$reader->query('BEGIN; LOCK TABLE paxos.kv IN ACCESS SHARE MODE');
$dropper->ask('DROP EXTENSION paxos_ext');
$n3->poll_sql(q{SELECT count(*) = 1 FROM pg_stat_activity WHERE query LIKE 'DROP EXT%' AND wait_event = 'relation'});
$n1->sql(q{SELECT paxos_kv_put('k', '1')});
is($n3->sql(q{SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'paxos learner'}), 0, 'no learner can cancel DROP EXTENSION');
$reader->query('COMMIT');
is($dropper->answer, '', 'which succeeds');
is($n1->sql("SELECT FROM paxos_remove_member(3); $voters"), '1 2', 'the member is removed by its number');
done_testing;
