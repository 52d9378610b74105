# Logins that take longer than paxos.connect_timeout keep no node out (src/log/net/login.c, src/log/net/connection.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "paxos.connect_timeout = '300ms'");
my ($n1, $n2, $n3) = $c->nodes;
$n1->sql('CREATE TABLE t (id int PRIMARY KEY, n int) USING paxos');
$c->await_equal;
$n3->stop;
$c->await_leader;
$n1->sql('INSERT INTO t VALUES (1, 0)');
$_->conf('pre_auth_delay = 1') for $c->nodes;
$_->reload for $n1, $n2;
$n3->start;
$n3->poll_sql('SELECT can_write AND (SELECT bool_and(connected) FROM paxos.members) FROM paxos_health()');
is($n3->sql_after_barrier('TABLE t'), '1|0', 'a node that returns catches up');
is($n3->sql('SET paxos.row_locks = cluster; BEGIN; UPDATE t SET n = n + 1 RETURNING n; COMMIT'), 1, 'it locks a row and writes');
is($n3->sql(q{SELECT count(row_count) FROM paxos_verify('t')}), 3, 'its sessions reach the other members');

my $new = $c->add_server;
$new->start;
$new->create_extension;
$n1->sql("SELECT paxos_add_member('${\$new->member_conninfo}')");
$new->poll_sql('SELECT can_write FROM paxos_health()');
is($new->sql_after_barrier('TABLE t'), '1|1', 'a new node joins');

$new->conf('pre_auth_delay = 60');
my $observer = $new->session;
$new->reload;
PaxosCluster::poll('the new delay', sub { $observer->query('SHOW pre_auth_delay') eq '1min' });
ok($n1->try(q{SET statement_timeout = '30s'; BEGIN; LOCK TABLE t; COMMIT})->{ok},
	'a table lock, which stops writers, does not wait for a slow login');

$new->sigstop;
is($n1->sql(q{SET statement_timeout = '50s'; SET paxos.statement_timeout = '5s'; SELECT count(row_count) FROM paxos_verify('t')}),
	3, 'a frozen member is not taken for a slow one');
done_testing;
