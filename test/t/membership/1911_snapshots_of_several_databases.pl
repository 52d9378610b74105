# A server joins with several databases that take long to copy.  No snapshot has to begin again (src/features/snapshot/progress.c, src/features/roles/ddl_pause.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = whole_cluster(room => 3);
my $n1 = $c->node(1);
my $root = $c->{database};
my @names = qw(a b c);

my $n4 = $c->add_server;
$n4->conf("paxos.max_databases = 3\npaxos.yield_timeout = '200ms'");
$n4->start;
$n4->create_extension;

$n1->sql('CREATE ROLE clerk LOGIN; CREATE ROLE doomed');
$n1->sql("CREATE DATABASE $_; ALTER ROLE clerk IN DATABASE $_ SET work_mem = '5MB'") for @names;
for my $name ($root, @names)
{
	slow_table($n1, $n4, database => $name);
	$n1->sql('INSERT INTO item VALUES (1)', database => $name);
}

sub on_n4 { return $n4->sql($_[0], database => 'template1'); }
sub await_n4 { await_in($n4, 'template1', @_); }
sub loads { return scalar(() = $n4->log_since(0) =~ /loading a snapshot/g); }

my $adding = $n1->start_sql("SELECT paxos_add_member('" . $n4->member_conninfo . "', 'node4')");
my @held = hold_slow_learners($n4, 1);
is($n1->sql('SELECT inet_server_port()', user => $_, database => "a host=127.0.0.1,127.0.0.1 port=$n4->{port},$n1->{port}"), $n1->{port},
	"while the root is copied, $_ goes on to the next host of a further database") for qw(clerk postgres);
kill 'CONT', @held;
PaxosCluster::poll('the root has been copied', sub { $n4->log_since(0) =~ /loaded a snapshot/ });
@held = hold_slow_learners($n4, 2);

# ---- roles change meanwhile ----
$n1->sql(q{ALTER ROLE clerk SET work_mem = '6MB'; ALTER ROLE clerk SET temp_buffers = '7MB'});
await_n4(q{SELECT count(*) FROM pg_db_role_setting WHERE setconfig::text ~ '7MB'}, 1);
pass('the root changes the settings of a role beside two snapshots');
$n1->sql('DROP ROLE doomed');
PaxosCluster::poll('the root waits', sub { $n4->log_since(0) =~ /waiting for database "\w" before a role is changed/ });
is(on_n4(q{SELECT count(*) FROM pg_roles WHERE rolname = 'doomed'}), 1, 'DROP ROLE waits for them');
is(loads(), 3, 'and so does the third database');

kill 'CONT', @held;
await_databases('a b c', $n4);
await_n4(q{SELECT count(*) FROM pg_roles WHERE rolname = 'doomed'}, 0);
PaxosCluster::poll("$_ serves", sub { $n4->sql(q{SELECT count(*), current_setting('work_mem') FROM item}, database => $_, user => 'clerk') eq '1|5MB' }) for @names;
ok($n1->finish_sql($adding)->{ok}, 'the server has joined');
is(scalar(() = $n4->log_since(0) =~ /loaded a snapshot/g), 4, 'with one snapshot of each database');
unlike($n4->log_since(0), qr/canceling statement|terminating background worker|roles have changed since/, 'and none was canceled');

done_testing;
