# A subscription of version 1.3 runs through a rolling upgrade, and then becomes part of the cluster.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or plan skip_all => 'no build of the previous version';
my $old = PaxosCluster->new(nodes => 1, extension => 0, conf => "wal_level = logical\nshared_preload_libraries = ''")->node(1);
my $c = PaxosCluster->new(nodes => 3, builds => [ ($previous) x 3 ], conf => 'wal_retrieve_retry_interval = 200ms');
my ($n1, $n2, $n3) = $c->nodes;

$n1->sql('SELECT paxos_replicate_database()');
$_->sql('CREATE TABLE event (n int)') for $old, $n1;
$old->sql('CREATE PUBLICATION p FOR TABLE event');
$n1->sql('CREATE SUBSCRIPTION s CONNECTION $$' . $old->conninfo . '$$ PUBLICATION p');
$n1->poll_sql('SELECT srsubstate FROM pg_subscription_rel', 'r');
my $load = $old->{cluster}->start_load(statement => 'INSERT INTO event SELECT $1::int + $2::int FROM pg_sleep(0.05) RETURNING true');

sub goes_on
{
	my $rows = $old->sql('SELECT count(*) FROM event');
	return $n2->poll_sql("SELECT count(*) > $rows FROM event");
}

sub upgrade
{
	my ($node) = @_;
	$node->restart_with(undef);
	$node->sql('ALTER EXTENSION paxos_ext UPDATE');
	$c->await_followers;
	return ok(goes_on(), 'it runs after the upgrade of node ' . $node->id);
}

upgrade($n1);
like(
	$n1->try(q{CREATE SUBSCRIPTION t CONNECTION '' PUBLICATION p WITH (connect = false, slot_name = NONE); DROP SUBSCRIPTION t})->{err},
	qr/"t" exists on this node only.*version 1\.4/s, 'beside version 1.3, a new one is local');
upgrade($_) for $n2, $n3;
$n1->poll_sql('SELECT protocol_version > 5 FROM paxos.status');
is($n2->sql('SELECT count(*) FROM pg_subscription'), 0, 'it stays local');
$n1->sql('SELECT paxos_replicate_database()');
is($n2->sql_after_barrier('SELECT subname, (SELECT count(*) FROM paxos.logical_progress) FROM pg_subscription'), 's|0', 'until the call is repeated');
$n1->kill9;
ok(goes_on(), 'another node continues');
$old->{cluster}->finish_load($load);
$old->sql('INSERT INTO event VALUES (-1)');
$n2->poll_sql('SELECT min(n) FROM event', -1);
is($n2->sql('SELECT count(*), sum(n) FROM event'), $old->sql('SELECT count(*), sum(n) FROM event'), 'each row has arrived once');
done_testing();
