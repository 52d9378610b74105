# A node learns the protocol versions of members that it has never heard from the others
# (src/workers/proposer/member_version.c).
use strict;
use warnings;
use PaxosCluster;
use PaxosServer;
use Test::More;

my $c = PaxosCluster->new(nodes => 3);
my ($n1, $n2, $n3) = $c->nodes;
my %app = (user => 'app');
my $role = 'CREATE ROLE app LOGIN; GRANT CREATE ON SCHEMA public TO app';
my $version = 'SELECT protocol_version FROM paxos.status';
$_->sql($role) for $c->nodes;
$n1->sql('GRANT ALL ON paxos.subscription TO app');
$n1->sql(<<'SQL', %app);
SET paxos.ddl = 'all';
CREATE FUNCTION spy(int) RETURNS bool LANGUAGE plpgsql AS $$BEGIN RAISE NOTICE 'as %', current_user; RETURN true; END$$;
CREATE DOMAIN d AS int CHECK (public.spy(VALUE));
CREATE TABLE t (id d PRIMARY KEY) USING paxos;
CREATE FUNCTION put() RETURNS void LANGUAGE sql SECURITY DEFINER AS 'INSERT INTO public.t VALUES (1)';
SQL
$c->await_equal;
$_->poll_sql("SELECT count(*) FROM paxos.member_memory WHERE version = $PaxosCluster::PROTOCOL", 2) for $c->nodes;

# ---- a node joins while a member is down ----

$n3->stop;
$c->await_leader;
my $n4 = $c->add_server;
$n4->start;
$n4->create_extension;
$n4->sql($role);
$n1->sql("SELECT paxos_add_member('" . $n4->member_conninfo . "', 'four')");
$n4->poll_sql(q{SELECT state = 'member' AND voter FROM paxos.status});
$n4->sql('SELECT paxos_barrier()');
$n4->sql(q{INSERT INTO paxos.subscription VALUES ('s', 0)}, %app);
is($n4->sql('SELECT owner FROM paxos.subscriptions'), 'app', "a newcomer's subscriptions have owners");
ok($n4->poll_sql($version, $PaxosCluster::PROTOCOL), 'it gets the version of the cluster in use');

# ---- that member returns while the newcomer is down ----

$_->poll_sql('SELECT protocol_speaks FROM paxos.members WHERE node_id = 4', $PaxosCluster::PROTOCOL) for $n1, $n2;
$n4->stop;
$n3->start;
$c->await_leader;
$n3->poll_sql('SELECT count(*) FROM paxos.members', 4);
$n3->sql(q{INSERT INTO paxos.subscription VALUES ('missed', 0)}, %app);
is($n3->sql(q{SELECT owner FROM paxos.subscriptions WHERE name = 'missed'}), 'app', 'so have those of a member that has missed the join');
ok($n3->poll_sql($version, $PaxosCluster::PROTOCOL), 'which also gets that version');

# ---- a cluster that has had many members ----

sub restart_remembering
{
	my ($sql) = @_;
	$n1->poll_sql("SELECT count(*) FROM paxos.member_memory WHERE node_id = 4 AND version = $PaxosCluster::PROTOCOL", 1);
	PaxosCluster::stand_still($n1->worker_pid('learner'));    # it writes that table
	$n1->sql("SET allow_system_table_mods = on; $sql");
	$n1->kill9;
	$n1->start;
	$c->await_leader;
	return;
}

restart_remembering(<<'SQL');
INSERT INTO paxos.member_memory SELECT g, 1, 0, 0, 0, 4 FROM generate_series(100, 140) g;
UPDATE paxos.member_memory SET version = version WHERE node_id < 100
SQL
is($n1->sql($version), $PaxosCluster::PROTOCOL, 'former members do not displace what is known of the present ones');

# ---- the older version ----

my $refused = $PaxosCluster::PROTOCOL - 2;
restart_remembering("UPDATE paxos.member_memory SET version = $refused WHERE node_id = 4");
is($n1->sql($version), $refused + 1, 'a member that is remembered with an unsupported version puts the oldest supported version into use');
is($n1->try("SELECT paxos.pre_vote(cluster_id, $refused, 2, 0) FROM paxos.status")->{err},
	'', 'that version is answered, because a node of the previous release names it while it has not heard a member');
my $r = $n1->try('SELECT put()');
is(join(' ', $r->{sqlstate}, $r->{err} =~ /NOTICE: .* as (\w+)/g), '00000 app', "the constraint of a key's domain does not run as the role that commits");
$c->stop_all;

# ---- a further database gets a member, and only its leader has heard of the version ----

$c = whole_cluster(room => 1);
($n1, $n2, $n3) = $c->nodes;
my @shop = (database => 'shop');
$n1->sql(q{SELECT paxos_transfer_leadership('node1'); CREATE DATABASE shop});
await_in($_, 'shop', 'SELECT paxos_barrier() > 0') for $c->nodes;
$n4 = $c->add_server;
$n4->conf("paxos.max_databases = 1");
$n4->start;
$n4->create_extension;
my @held = (launcher_of($n4), worker_of($n3, 'proposer', 'shop'));
PaxosCluster::stand_still(@held);
$n2->stop;
my $adding = $n1->start_sql("SELECT paxos_add_member('" . $n4->member_conninfo . "', 'four', voter => false)");
await_in($n1, 'shop', 'SELECT count(*) FROM paxos.members', 4);
$n1->kill9;
$n1->finish_sql($adding);
kill 'CONT', $held[1];
$n2->start;
await_in($n3, 'shop', 'SELECT paxos_barrier() > 0');
is($n3->sql("SELECT count(*), min(($version)) FROM paxos.members", @shop), "4|$PaxosCluster::PROTOCOL", 'a further database does not fall back to a version before its founding');
kill 'CONT', $held[0];
done_testing;
