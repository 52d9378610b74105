# A subscription of version 1.3 goes on after an upgrade, and then becomes part of the cluster.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $release = $ENV{PAXOS_1_3_BINDIR} or die "PAXOS_1_3_BINDIR is not set (run scripts/test)\n";
my $old = PaxosCluster->new(nodes => 1, extension => 0, conf => "wal_level = logical\nshared_preload_libraries = ''")->node(1);
my $c = PaxosCluster->new(nodes => 3, builds => [ ($release) x 3 ], conf => 'wal_retrieve_retry_interval = 200ms');
my ($n1, $n2) = $c->nodes;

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

goes_on();
$c->restart_all_with(undef);
ok(goes_on(), 'it runs after the upgrade');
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
