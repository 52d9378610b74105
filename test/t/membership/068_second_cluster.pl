# A server whose cluster is given up, and that forms another one without a restart: nothing of
# the first one's log counts in the second.
#
# Fails without paxos_queue_forget_definitions(): each refused definition waits for the slot of
# the first cluster's last definition, five seconds in vain.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 1);
my $n = $c->node(1);
$n->sql("CREATE TABLE early (id int PRIMARY KEY) USING paxos; INSERT INTO early SELECT generate_series(1, 3)");
$n->sql("INSERT INTO early VALUES ($_)") for 10 .. 60;
$n->sql("CREATE TABLE late (id int PRIMARY KEY) USING paxos");
$n->sql("SELECT paxos_leave_cluster(force => true)");
$n->poll_sql("SELECT state = 'no cluster' FROM paxos.status");
$n->sql("SELECT paxos_create_cluster(ARRAY['" . $n->member_conninfo . "'])");
$n->poll_sql("SELECT state = 'member' AND leader IS NOT NULL AND learner_running FROM paxos.status");

my $begun = PaxosCluster::now();
$n->fails("CREATE TABLE refused (id int PRIMARY KEY, m aclitem) USING paxos", '0A000', qr/type aclitem is not supported/, "definition $_ is refused") for 1 .. 12;
cmp_ok(PaxosCluster::now() - $begun, '<', 55, 'none of them waits for a slot of the first cluster');
$n->sql("CREATE TABLE early (id int PRIMARY KEY) USING paxos; INSERT INTO early VALUES (1)");
is($n->sql("SELECT count(*) FROM early"), 1, 'a table can have the name of one that was given up');
done_testing;
