# While a role keeps the keeper busy, its closed leases do not hold up those of other roles (src/keeper/renew_ahead.c).
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $c = PaxosCluster->new(nodes => 3, conf => "max_connections = 200\npaxos.session_ttl = 10s\n");
$c->await_followers;
my $node = $c->leader;
my ($down) = grep { $_ != $node } $c->nodes;
my $id = $node->id;
$_->sql('CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN') for $c->nodes;
$node->sql('GRANT INSERT ON paxos.session, paxos.lock TO bob');
$down->stop;
my @holders = map { $node->session(user => 'alice') } 0 .. 5;
$holders[$_]->query("SELECT pg_advisory_lock($_)") for 0 .. $#holders;

# While a member does not report, deadlock detection reads the queue once for each of these leases.
$node->sql(<<"SQL");
SET allow_system_table_mods = on;
BEGIN;
INSERT INTO paxos.session SELECT s, '', $id, 0, false, 3600000, 'bob' FROM generate_series(1, 30000) s;
INSERT INTO paxos.lock SELECT s, 'shared', s, 2147483647, 0, false, now(), NULL, 0 FROM generate_series(1, 30000) s;
COMMIT
SQL
my $waiter = $node->session(user => 'bob');
$waiter->ask(q{SELECT paxos_lock('shared', '10min')});

my $open = q{SELECT count(*) FROM paxos.session WHERE connection AND ended = '' AND role = };
PaxosCluster::poll(
	'the keeper ends no more leases',
	sub {
		$node->sql('SELECT paxos_session(); DISCARD ALL;' x 20, user => 'bob');
		return $node->sql("$open 'bob'") > 190;
	});
$_->close for @holders;
$node->poll_sql("$open 'alice'", 0);
cmp_ok($node->sql("$open 'bob'"), '>', 120, 'the other role has not waited for the backlog');
$c->stop_all;

done_testing;
