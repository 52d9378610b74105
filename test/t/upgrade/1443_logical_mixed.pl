# Beside a member of 1.2, a write set has only the net effect, and a subscription waits.  Both change after the upgrade.
use strict;
use warnings;
use PaxosCluster;
use Test::More;

my $previous = $ENV{PAXOS_PREVIOUS_BINDIR} or die "PAXOS_PREVIOUS_BINDIR is not set (run scripts/test)\n";
my $c = PaxosCluster->new(nodes => 3, builds => [ ($previous) x 3 ], conf => "wal_level = logical\nwal_retrieve_retry_interval = 200ms\nmax_worker_processes = 16");
my ($new, $other, $old) = $c->nodes;
$new->sql('CREATE TABLE outbox (id int PRIMARY KEY) USING paxos; CREATE TABLE event (n int) USING paxos');

sub upgrade
{
	my ($node) = @_;
	$node->restart_with(undef);
	$c->await_followers;
	return $node->sql('ALTER EXTENSION paxos_ext UPDATE');
}

sub decoded_order
{
	$new->sql(q{BEGIN; INSERT INTO outbox VALUES (1); SELECT pg_logical_emit_message(true, 'shop', ''); DELETE FROM outbox; COMMIT});
	return $old->sql_after_barrier(q{CHECKPOINT;
		SELECT string_agg(substring(data, 'INSERT|DELETE|message'), ' ') FROM pg_logical_slot_get_changes('events', NULL, NULL) WHERE data ~ 'outbox|shop'});
}

upgrade($_) for $new, $other;
$old->sql(q{SELECT FROM pg_create_logical_replication_slot('events', 'test_decoding')});
is(decoded_order(), '', 'a member of 1.2 gets the net effect');

$other->sql('CREATE DATABASE source');
$other->sql(q{CREATE TABLE event AS SELECT 1 AS n; CREATE PUBLICATION p FOR TABLE event}, database => 'source');
my $log = $new->log_size;
$new->sql('CREATE SUBSCRIPTION s CONNECTION $$' . $other->conninfo . ' dbname=source$$ PUBLICATION p');
ok(PaxosCluster::poll('the error', sub { $new->log_since($log) =~ /a subscription to consensus tables requires version 1\.3/ }), 'a subscription says why it waits');
is($c->same_everywhere('SELECT count(*) FROM event', 'all members go on'), 0, '... without its rows');

upgrade($old);
$old->poll_sql('SELECT count(*) FROM event', 1);
is(decoded_order(), 'INSERT message DELETE', 'after the upgrade, the subscription runs, and a slot gets every change');
done_testing();
