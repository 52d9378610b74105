# The target schema is exchanged between a script's CREATE FUNCTION and its REVOKE (src/sql/1.2/96-captured-names.sql).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1, extension => 0);
my $n = $c->node(1);
$n->sql(q{CREATE EXTENSION paxos_ext VERSION '1.1'});
$n->sql('CREATE SCHEMA other');
$n->sql("CREATE FUNCTION other.$_ RETURNS int RETURN 1")
  for 'paxos_fail_command(bigint)', 'paxos_table_definition(regclass)', 'paxos_verify(regclass)', 'paxos_add_member(text, text, boolean)',
  'paxos_remove_member(text, boolean)';

my $blocker = $n->session;
$blocker->query('BEGIN; CREATE FUNCTION public.paxos_fail_command(bigint) RETURNS int RETURN 1');
my $update = $n->start_sql('ALTER EXTENSION paxos_ext UPDATE');
$n->poll_sql(q{SELECT count(*) FROM pg_locks WHERE locktype = 'transactionid' AND NOT granted}, 1);

# This is what ALTER SCHEMA ... RENAME does in the minor releases in which it takes no lock.
$n->sql(q{UPDATE pg_namespace SET nspname = 'former' WHERE nspname = 'public'; UPDATE pg_namespace SET nspname = 'public' WHERE nspname = 'other'});
$blocker->query('ROLLBACK');
$blocker->close;

like($n->finish_sql($update)->{err}, qr/renamed concurrently.*former\.paxos_fail_command/s, 'the update fails');
is($n->try('ALTER EXTENSION paxos_ext UPDATE')->{sqlstate}, '00000', 'it can be repeated');
is($n->sql(q{SELECT has_function_privilege('public', 'former.paxos_fail_command(bigint)', 'EXECUTE')}), 'f', 'and the function is restricted');

done_testing;
