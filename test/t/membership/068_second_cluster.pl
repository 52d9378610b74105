# A server whose cluster is given up, and that forms another one without a restart: nothing of
# the first one's log counts in the second.
#
# Fails without paxos_queue_forget_definitions(): each refused definition waits for the slot of
# the first cluster's last definition, five seconds in vain.  Fails also if a node remembers
# which DDL has been announced to it: it then takes itself for out of date.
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

my $pair = PaxosCluster->new(nodes => 2);
my ($origin, $other) = $pair->nodes;
$origin->sql($_) for 'SELECT paxos_replicate_database()', map { "CREATE SCHEMA s$_" } 1 .. 40;
$_->sql('SELECT paxos_leave_cluster(force => true)') for $pair->nodes;
$_->poll_sql("SELECT state = 'no cluster' FROM paxos.status") for $pair->nodes;
$origin->sql('SELECT paxos_create_cluster(ARRAY[' . join(', ', map { "'" . $_->member_conninfo . "'" } $pair->nodes) . '])');
$_->poll_sql("SELECT state = 'member' AND leader IS NOT NULL AND learner_running FROM paxos.status") for $pair->nodes;
$origin->sql("DROP SCHEMA " . join ', ', map { "s$_" } 1 .. 40) if $origin->sql(q{SELECT to_regnamespace('s1') IS NOT NULL}) eq 't';
$origin->sql('SELECT paxos_replicate_database()');
$other->sql('SELECT paxos_barrier()');
my $count = 'SELECT read_indexes FROM paxos.stats';
my $session = $other->session;
my $before = $session->query($count);
$session->query('SELECT 1') for 1 .. 20;
cmp_ok($session->query($count) - $before, '<', 20, 'a node does not wait for DDL of the first cluster');

done_testing;
