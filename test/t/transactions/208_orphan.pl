# A session that waits in the commit of a large transaction when its server is killed ends in good
# order.  Only a server with assertions says if it does not.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my $leader = $c->await_followers;
$leader->sql("CREATE TABLE t (id int PRIMARY KEY, v int) USING paxos");

my $s = $leader->session;
$s->query("SET paxos.statement_timeout = 0; BEGIN; INSERT INTO t SELECT g, g FROM generate_series(1, 50000) g");
$_->kill9 for grep { $_ != $leader } $c->nodes;
$s->ask('COMMIT');
$leader->poll_sql("SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = $s->{pid}");
kill 'KILL', $leader->postmaster_pid;
PaxosCluster::poll('the session has ended', sub { !kill 0, $s->{pid} });
is(join("\n", grep { /TRAP/ } split /\n/, PaxosCluster::Node::slurp($leader->logfile)), '', 'nothing was left out');
done_testing;
