# A cluster of 1.1 that is stuck at a deeply nested JSON value comes free when its libraries are
# upgraded.
use strict;
use warnings;
use PaxosCluster;
use PaxosFailing qw(await_promise await_stuck await_free);
use Test::More;

my $released = $ENV{PAXOS_RELEASED_BINDIR} or die "PAXOS_RELEASED_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 3, prepare => sub { $_[0]->run_build($released) });
my @all = my ($n1, $n2, $n3) = $c->nodes;
my $id = '7f3a6f0e-1111-4222-8333-444455556666';

$n1->sql('CREATE TABLE t (id int PRIMARY KEY, raw text, doc jsonb) USING paxos');
$n1->sql("INSERT INTO t VALUES (1, repeat('[', 500000))");
$c->await_equal;
my $client = $n1->start_sql('UPDATE t SET doc = raw::jsonb WHERE id = 1');
my $slot = await_stuck(@all);
like($n1->sql('SELECT stuck_why FROM paxos.status'), qr/stack depth/, '1.1 is stuck');
my $later = $n2->start_sql("SELECT paxos_kv_put('later', '1', request_id => '$id')");
$_->poll_sql("SELECT count(*) > 0 FROM paxos.log_entry WHERE position(uuid_send('$id') IN value) > 0") for @all;

$_->kill9 for @all;
for my $n ($n1, $n2)
{
	$n->run_build(undef);
	$n->start;
}
await_promise($n1, $n2);
$n1->finish_sql($client);
$n2->finish_sql($later);
$n1->poll_sql("SELECT stuck_why LIKE 'waiting for node 3 to%' FROM paxos.status");
pass('nothing is decided while a member is down');

$n3->run_build(undef);
$n3->start;
await_free(@all);
is($c->same_everywhere('SELECT doc IS NULL FROM t', 'the tables are equal'), 't', 'the command has failed');
is($n3->sql("SELECT outcome FROM paxos_outcome('$id')"), 'applied', 'the one after it has not');
is($n2->sql("INSERT INTO t VALUES (2) RETURNING id"), 2, 'writes go on');

# On PostgreSQL 18, the primary key has a not-null constraint that each node has named.
my $alarms = "SELECT detail FROM $PaxosCluster::OWN_ALARMS WHERE alarm <> 'constraints unchecked'";
like($_->sql($alarms), qr/\Acommand 0 of slot $slot failed with SQLSTATE 54001/, 'the alarm') for @all;

done_testing();
