# A replicated database of the previous release is upgraded to this build: node by node under TPC-B and DDL, and with all nodes stopped.
use strict;
use warnings;
use PaxosCluster;
use PaxosCtl;
use PaxosUpgrade qw(upgrade_node_by_node upgrade_all_at_once);
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or die "PAXOS_PREVIOUS_BINDIR is not set (run scripts/test)\n";
upgrade_node_by_node($previous, $PaxosCluster::PROTOCOL - 1);
upgrade_all_at_once($previous, $PaxosCluster::PROTOCOL - 1);

# ---- the settings that 1.5 has removed, wherever they can be stored ----
my %removed = (transparent_reads => 'off', advisory_lock_upgrade => 'off', notify_always => 'on', table_locks => 'local');
my @assignments = map { "paxos.$_ = $removed{$_}" } sort keys %removed;
my $c = PaxosCluster->new(nodes => 3, builds => [ ($previous) x 3 ], conf => join("\n", @assignments));
my ($n1, $n2, $n3) = $c->nodes;
$_->poll_sql('SELECT protocol_version FROM paxos.status', $PaxosCluster::PROTOCOL - 1) for $c->nodes;
$n1->sql('CREATE TABLE t (id serial PRIMARY KEY) USING paxos');
$c->await_equal;
for my $n ($c->nodes)
{
	$n->sql('CREATE ROLE app LOGIN; CREATE FUNCTION f() RETURNS int LANGUAGE plpgsql ' . join(' ', map { "SET $_" } @assignments) . q{ AS 'BEGIN RETURN 1; END'});
	$n->sql("ALTER ROLE app SET $_; ALTER DATABASE postgres SET $_") for @assignments;
}

# The last node misses the shared values, and so gets them from an upgraded one.
$n3->stop;
$c->await_followers;
$n1->sql("SELECT paxos.share_setting('paxos.$_', '$removed{$_}')") for keys %removed;
my $in_file = q{SELECT count(*) FROM pg_file_settings WHERE sourcefile ~ 'auto.conf$' AND name ~ '} . join('|', keys %removed) . q{'};
$n2->poll_sql($in_file, 4);

# Shared settings can be secrets.
my $analyzed = q{SELECT count(*) FROM pg_stats WHERE (schemaname, tablename) = ('paxos', 'setting') AND attname IN ('value', 'error')};
is($n1->sql("ANALYZE paxos.setting; $analyzed"), 2, 'version 1.4 has statistics of their values and errors');

sub is_unharmed
{
	my ($n, $name) = @_;
	my $result = $n->try('SELECT f()', user => 'app');
	return is($result->{out} . $result->{err}, 1, "node $n->{number}, $name: a role logs in and calls a function, without a warning");
}

for my $n ($n1, $n3, $n2)
{
	$n->restart_with(undef);
	$c->await_followers;
	is_unharmed($n, 'old script');
	$n->sql('ALTER EXTENSION paxos_ext UPDATE');
	is_unharmed($n, 'new script');
}
is($n1->sql($analyzed), 0, 'the update deletes the statistics of shared settings');
is($n1->sql("ANALYZE paxos.setting; $analyzed"), 0, '... and ANALYZE gathers no new ones');
my $n4 = $c->add_server;
$n4->run_build(undef);
$n4->start;
$n4->create_extension;
$n1->sql(q{SELECT paxos_add_member('} . $n4->member_conninfo . q{', 'node4')});
for my $n ($c->nodes)
{
	$n->poll_sql('SELECT count(*), count(error) FROM paxos.setting', '4|0');
	ok($n->poll_sql("SELECT count(*) FROM $PaxosCluster::OWN_ALARMS", 0), "node $n->{number} keeps no alarm");
}
ctl_ok($n1, [ qw(config reset), "paxos.$_" ], "paxosctl resets $_") for sort keys %removed;
ok($_->poll_sql($in_file, 0), "node $_->{number} has none left in its file") for $c->nodes;

my $ordered = 'SELECT count(*) FROM paxos.ordered_sequence';
$_->sql('INSERT INTO t DEFAULT VALUES') for $n1, $n1, $n2;
is($n1->sql("SELECT count(DISTINCT id % 32), ($ordered) FROM t"), '2|0', 'an existing sequence stays interleaved');
$n1->sql('CREATE TABLE u (id serial PRIMARY KEY) USING paxos');
is($n1->sql($ordered), 1, 'a new one is ordered');
done_testing;
